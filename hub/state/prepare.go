package state

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/state/table"
)

// ErrPartialApply means that Apply stopped within an entry because it needed a version that Prepare
// had not loaded. This is a bug. The stored state is intact, but the Machine must not be used.
var ErrPartialApply = errors.New("log entry was only partly applied: a required version is not in memory")

// notPreloaded is the panic value that Apply turns into ErrPartialApply.
type notPreloaded struct{ err error }

// Prepare loads the evicted versions that Apply may need for an entry, so that Apply does no I/O:
// versions that may lose a conflict, and conflict records that may be resolved. If the Machine has
// a Source, call Prepare before each Apply and done after it; no page is evicted in between. If a
// page cannot be read, Prepare returns an error and the entry must not be applied.
//
// Prepare looks only at the state before the entry, since versions that the entry writes are in
// memory. It reads one page at a time and retains at most three versions per op, plus the edits of
// each deleted record.
func (m *Machine) Prepare(e command.Entry) (done func(), err error) {
	m.evictMu.Lock()
	set := preloadSet{}
	lineageMayChange := false
	for _, c := range e.Commands {
		m.prepareCommand(c, set, lineageMayChange)
		switch c.(type) {
		case *command.Reseed, *command.Fork:
			lineageMayChange = true
		}
	}
	if err := m.preload(set); err != nil {
		m.finishEntry()
		return nil, err
	}
	return m.finishEntry, nil
}

func (m *Machine) finishEntry() {
	m.merger.preloaded = nil
	clear(m.located)
	m.located, m.locations = m.located[:0], m.locations[:0]
	m.evictMu.Unlock()
}

// prepareCommand adds the versions that c may need to set. lineageMayChange means that an earlier
// command of the entry may change which versions count as seen.
func (m *Machine) prepareCommand(c command.Command, set preloadSet, lineageMayChange bool) {
	if m.source == nil {
		return
	}
	switch c := c.(type) {
	case *command.Publish:
		p, ok := m.pacts[c.Pact]
		if !ok {
			return
		}
		locs := m.locate(p, c)
		m.locations = m.locations[:len(m.locations)+len(locs)]
		m.located = append(m.located, locatedBatch{c, locs})
		for i, loc := range locs {
			if op := &c.Ops[i]; !p.processed(op.ID()) { // a duplicate needs only the index
				set.addForOp(p, op, loc, crdt.Digest{}, lineageMayChange)
			}
		}
	case *command.Reseed:
		p, ok := m.pacts[c.Pact]
		for i := 0; ok && i < len(c.Registers); i++ {
			op := &c.Registers[i].Op
			set.addForOp(p, op, p.table.Locate(&op.Key), op.Digest(), lineageMayChange || len(c.Lineage) > 0)
		}
	}
}

// locatedBatch holds the lookups that Prepare made for a command, for reuse by Apply.
type locatedBatch struct {
	command   *command.Publish
	locations []table.Location
}

// locate returns the location of each op of c. Unless Prepare has saved it, the result is in the
// spare capacity of m.locations and is valid until the next call.
func (m *Machine) locate(p *pactState, c *command.Publish) []table.Location {
	for _, b := range m.located {
		if b.command == c {
			return b.locations
		}
	}
	m.locations = slices.Grow(m.locations, len(c.Ops))
	locs := m.locations[len(m.locations):][:len(c.Ops)]
	p.table.LocateBatch(locs, c.Ops)
	return locs
}

// preloadSet lists the offsets to load from each evicted page.
type preloadSet map[table.PageKey][]crdt.Offset

func (s preloadSet) add(p *pactState, row table.RowID) {
	if ref := p.table.Ref(row); ref.Evicted() {
		key := table.PageKey{Pact: p.pact.Name, First: ref.Page}
		s[key] = append(s[key], ref.Offset)
	}
}

// addForOp adds the versions that merging op may need. reseeded is the digest of a reseeded op, and
// zero for a published one.
func (s preloadSet) addForOp(p *pactState, op *crdt.Op, loc table.Location, reseeded crdt.Digest, lineageMayChange bool) {
	if loc.Record == 0 {
		return
	}
	if loc.Row != 0 {
		overwritesCurrent := !p.table.PredPending(loc.Row) && p.table.OpID(loc.Row) == op.Base.Pred && reseeded == crdt.Digest{}
		if !overwritesCurrent && p.table.OpDigest(loc.Row) != reseeded {
			s.add(p, loc.Row)
		}
	}
	for _, c := range p.table.Conflicts(loc.Record) {
		if c.Field == loc.Field && c.Loser == op.Base.Pred {
			s.add(p, c.Row)
		}
	}
	switch {
	case op.Key.Field == crdt.FieldLifecycle:
		s.addForDelete(p, op, loc.Record, lineageMayChange)
	case p.table.Deleted(loc.Record):
		s.add(p, p.table.Row(loc.Record, crdt.FieldLifecycle))
	}
}

// addForDelete adds the edits that a lifecycle op may conflict with: those that it has not seen, or
// all edits of the record if the lineage may change first.
func (s preloadSet) addForDelete(p *pactState, op *crdt.Op, rec table.RecordID, lineageMayChange bool) {
	lifecycle, err := crdt.DecodeLifecycle(op.Value)
	switch {
	case err != nil, !lifecycle.Deleted: // will be refused, or is not a delete
	case lineageMayChange:
		for field, row := range p.table.Registers(rec) {
			if !field.Reserved() {
				s.add(p, row)
			}
		}
	default:
		for _, row := range p.unseenEdits(rec, &lifecycle) {
			s.add(p, row)
		}
	}
}

// versionKey identifies a version within a hub.
type versionKey struct {
	pact   crdt.Pact
	offset crdt.Offset
}

func (m *Machine) preload(set preloadSet) error {
	byKey := func(a, b table.PageKey) int {
		return cmp.Or(cmp.Compare(a.Pact, b.Pact), cmp.Compare(a.First, b.First))
	}
	for _, key := range slices.SortedFunc(maps.Keys(set), byKey) {
		if err := m.preloadPage(key, set[key]); err != nil {
			return fmt.Errorf("read page %d of pact %s: %w", key.First, key.Pact, err)
		}
	}
	return nil
}

// preloadPage copies the ops at the given offsets from a page to m.merger.preloaded.
func (m *Machine) preloadPage(key table.PageKey, offsets []crdt.Offset) error {
	data, err := m.source.Page(key, m.savedIndex)
	if errors.Is(err, ErrPageGone) { // the newest checkpoint must contain the page
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if err != nil {
		return err
	}
	if m.merger.preloaded == nil {
		m.merger.preloaded = map[versionKey][]byte{}
	}
	slices.Sort(offsets)
	for _, offset := range slices.Compact(offsets) {
		e, err := table.FindEntry(data, offset)
		if err != nil {
			return err
		}
		m.merger.preloaded[versionKey{key.Pact, offset}] = slices.Clone(e.Op)
	}
	return nil
}

// encodedOp returns the current op of a register from its page or from mg.preloaded.
func (mg *merger) encodedOp(p *pactState, row table.RowID) ([]byte, error) {
	ref := p.table.Ref(row)
	if !ref.Evicted() {
		e, err := ref.Read(nil)
		return e.Op, err
	}
	op, ok := mg.preloaded[versionKey{p.pact.Name, ref.Offset}]
	if !ok {
		return nil, errors.New("its page is evicted and was not preloaded")
	}
	return op, nil
}
