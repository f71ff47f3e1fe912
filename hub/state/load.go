package state

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/table"
	"github.com/entente-sync/entente/proto/pact"
)

// ErrDamaged means that stored state is malformed or does not match its Meta, for example because
// rows are missing, duplicated or stale.
var ErrDamaged = table.ErrDamaged

// Restore replaces the state by an image, after verifying it against its Meta. An error wraps
// ErrDamaged or comes from package pact, and leaves the Machine unchanged. The next TakeChanges
// returns all registers, but no ledger, pact or author rows.
func (m *Machine) Restore(img *Image) error {
	l, err := NewImageLoader(img)
	if err != nil {
		return err
	}
	byOffset := func(a, b *StoredRegister) int { return cmp.Compare(a.Offset, b.Offset) }
	registers := img.Registers
	if !slices.IsSortedFunc(registers, byOffset) { // the offsets of several pacts overlap
		registers = slices.Clone(registers)
		slices.SortStableFunc(registers, byOffset)
	}
	for _, s := range registers {
		if err := l.addRegister(s); err != nil {
			return err
		}
	}
	return m.replace(l, img.History, nil, 0)
}

// FullChanges verifies an image and returns the Changes that write all of it to an empty store.
func FullChanges(img *Image) (*Changes, error) {
	m := New()
	if err := m.Restore(img); err != nil {
		return nil, err
	}
	c := m.TakeChanges()
	c.Membership, c.Pacts, c.Authors = img.Membership, slices.Clone(img.Pacts), slices.Clone(img.Authors)
	c.Ledgers = img.Ledgers
	sortRows(c.Pacts, c.Authors)
	return c, nil
}

// Loader builds a state from stored rows. Add pacts first, then authors, then each pact's pages in
// ascending order. It is not safe for concurrent use.
type Loader struct {
	meta       Meta
	membership *Membership
	ledgers    *Ledgers
	pacts      map[crdt.Pact]*pactState
}

// NewLoader returns a Loader for the state that meta describes.
func NewLoader(meta Meta) *Loader {
	return &Loader{meta: meta, membership: &Membership{}, ledgers: newLedgers(nil), pacts: make(map[crdt.Pact]*pactState, len(meta.Pacts))}
}

// NewImageLoader returns a Loader with the membership, ledgers, pacts and authors of img already added.
func NewImageLoader(img *Image) (*Loader, error) {
	l := NewLoader(img.Meta)
	l.setMembership(img.Membership)
	var err error
	if l.ledgers, err = decodeLedgers(img.Ledgers); err != nil {
		return nil, err
	}
	for i := range img.Pacts {
		if err := l.AddPact(&img.Pacts[i]); err != nil {
			return nil, err
		}
	}
	for i := range img.Authors {
		if err := l.AddAuthor(&img.Authors[i]); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// setMembership sets the membership. nil means empty.
func (l *Loader) setMembership(r *Membership) { l.membership = cmp.Or(r, l.membership) }

// AddPact adds a pact.
func (l *Loader) AddPact(row *PactRow) error {
	decoded, err := pact.Decode(row.Document)
	if err != nil {
		return fmt.Errorf("pact %s: %w", row.Pact, err)
	}
	if decoded.Name != row.Pact || l.pacts[row.Pact] != nil {
		return fmt.Errorf("%w: the row of pact %s is a duplicate or contains pact %s", ErrDamaged, row.Pact, decoded.Name)
	}
	p := newPactState()
	p.document, p.lineage = row.Document, row.Lineage
	if err := p.storage.load(row.Accounts); err != nil {
		return err
	}
	s := l.ledgers.Get(row.Pact)
	if s == nil || s.Erased || s.Active() == nil || !bytes.Equal(s.Active().Document, row.Document) {
		return fmt.Errorf("%w: pact %s does not match its ledger", ErrDamaged, row.Pact)
	}
	p.pact, p.ledger = s.Active().Pact, s.Ledger // unlike decoded, it has the earlier versions
	p.updateRequired()
	if row.HistoryMillis > 0 {
		p.history = newHistory(row.HistoryMillis, row.HistoryHead, decoded.Limits.HistoryDays)
	}
	for _, d := range l.meta.Pacts {
		if d.Pact == row.Pact {
			p.table.Reserve(int(min(d.Registers.Count()/registersPerRecord, maxReservedRecords)))
		}
	}
	l.pacts[row.Pact] = p
	return nil
}

// Meta has no record count, so the index is sized by an estimate and grows if that is too low.
// maxReservedRecords limits the allocation that a damaged count can cause.
const (
	registersPerRecord = 8
	maxReservedRecords = 1 << 20
)

// AddAuthor adds an author.
func (l *Loader) AddAuthor(row *AuthorRow) error {
	p, ok := l.pacts[row.Pact]
	if !ok || p.authors[row.State.Author] != nil {
		return fmt.Errorf("%w: author %s of pact %s is a duplicate or its pact is missing", ErrDamaged, row.State.Author, row.Pact)
	}
	a := p.addAuthor(row.State.Author)
	if row.State.Seen > 0 {
		p.activate(a)
	}
	a.seen, a.applied, a.reseeded = row.State.Seen, row.State.Applied, row.State.Reseeded
	a.refused = slices.Clone(row.Refused)
	p.sumSeen += uint64(a.seen) + uint64(a.reseeded)
	p.sumRefused += a.numRefused()
	return nil
}

// addRegister adds a register whose offset is the highest of its pact so far.
func (l *Loader) addRegister(s *StoredRegister) error {
	p, ok := l.pacts[s.Register.Op.Key.Pact]
	if !ok {
		return fmt.Errorf("%w: the pact of register %s is missing", ErrDamaged, s.Register.Op.Key)
	}
	op := &s.Register.Op
	if p.table.Locate(&op.Key).Row != 0 {
		return fmt.Errorf("%w: duplicate register %s", ErrDamaged, op.Key)
	}
	if s.Offset <= p.table.Head() {
		return fmt.Errorf("%w: duplicate offset %d", ErrDamaged, s.Offset)
	}
	return p.load(&s.Register, s.Offset, func(loc table.Location, v table.Version) table.RowID {
		row, _, _ := p.table.Append(loc, v, crdt.EncodeOp(op))
		return row
	})
}

// DecodedPage is the input of Loader.AddPage. Decoding is the expensive part of loading, and can be
// done for several pages in parallel. A DecodedPage can be reused.
type DecodedPage struct {
	versions []decodedVersion
	names    crdt.Interner
}

type decodedVersion struct {
	crdt.Register // the value aliases the page
	offset        crdt.Offset
}

// Decode decodes a page and hashes its ops. data must not change while c is in use.
func (c *DecodedPage) Decode(data []byte) error {
	c.versions = c.versions[:0]
	for len(data) > 0 {
		e, rest, err := table.ParseEntry(data)
		if err != nil {
			return err
		}
		c.versions = slices.Grow(c.versions, 1)[:len(c.versions)+1]
		v := &c.versions[len(c.versions)-1]
		if err := c.names.DecodeOp(&v.Op, e.Op); err != nil {
			return fmt.Errorf("%w: offset %d: %w", ErrDamaged, e.Offset, err)
		}
		v.Digest, v.Origin, v.offset = v.Op.DigestFrom(e.Op), e.Origin, e.Offset
		data = rest
	}
	return nil
}

// AddPage adds a page. Its content is not retained; it is read from the source when needed.
func (l *Loader) AddPage(name table.PageKey, c *DecodedPage) error {
	p, ok := l.pacts[name.Pact]
	if !ok {
		return fmt.Errorf("%w: page %d belongs to missing pact %s", ErrDamaged, name.First, name.Pact)
	}
	if len(c.versions) == 0 || name.First <= p.table.Head() {
		return fmt.Errorf("%w: page %d of pact %s is empty or out of order", ErrDamaged, name.First, name.Pact)
	}
	p.table.LoadPage(name.First)
	for i := range c.versions {
		v := &c.versions[i]
		if err := p.load(&v.Register, v.offset, p.table.LoadEntry); err != nil {
			return err
		}
	}
	return nil
}

// load adds a stored version to the table with add, and rebuilds the state derived from its value.
// Versions come in offset order, so open conflicts keep the order in which they were opened.
func (p *pactState) load(r *crdt.Register, offset crdt.Offset, add func(table.Location, table.Version) table.RowID) error {
	if p.author(r.Op.Author) == nil {
		return fmt.Errorf("%w: register %s has unknown author %s", ErrDamaged, r.Op.Key, r.Op.Author)
	}
	loc := p.table.Ensure(&r.Op.Key, table.Location{})
	stored := p.tableVersion(r, offset)
	p.account(loc, &stored, 0)
	row := add(loc, stored)
	switch field := r.Op.Key.Field; {
	case row == 0:
		return fmt.Errorf("%w: offset %d of pact %s is out of order", ErrDamaged, offset, p.pact.Name)
	case field == crdt.FieldLifecycle:
		lifecycle, err := crdt.DecodeLifecycle(r.Op.Value)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		p.table.SetDeleted(loc.Record, lifecycle.Deleted)
	case field.IsTombstone(): // its checkpoint has removed the other registers
		p.table.SetErased(loc.Record)
	case field.IsConflict():
		conflict, err := crdt.DecodeConflict(&r.Op)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		p.indexConflict(loc.Record, row, &conflict)
	}
	return nil
}

// Check verifies the loaded rows against Meta. Load does this too.
func (l *Loader) Check() error {
	for _, d := range l.meta.Pacts {
		if digestOf(d.Pact, l.pacts[d.Pact], l.ledgers) != d {
			return fmt.Errorf("%w: pact %s does not match its recorded digest", ErrDamaged, d.Pact)
		}
	}
	if n := len(l.ledgers.byName); n != len(l.meta.Pacts) {
		return fmt.Errorf("%w: found %d pacts, want %d", ErrDamaged, n, len(l.meta.Pacts))
	}
	for _, p := range l.pacts {
		if p.history != nil && (l.meta.ClockMillis < p.history.since || p.pact.Limits.HistoryDays <= 0) {
			return fmt.Errorf("%w: pact %s has an invalid history start", ErrDamaged, p.pact.Name)
		}
	}
	if l.membership.sum() != l.meta.MembershipDigest || !l.membership.valid() {
		return fmt.Errorf("%w: the membership does not match its recorded digest", ErrDamaged)
	}
	return nil
}

// Load replaces the state by a loaded one whose pages are in source. It keeps at most cacheBytes of
// persisted pages in memory. Errors are as for Restore. Afterwards there are no pending changes.
func (m *Machine) Load(l *Loader, source Source, cacheBytes int) error {
	if err := m.replace(l, nil, source, cacheBytes); err != nil {
		return err
	}
	m.takenIndex = m.index
	return nil
}

// replace replaces the state by a loaded one. archive is history that source does not have, or nil.
func (m *Machine) replace(l *Loader, archive Archive, source Source, cacheBytes int) error {
	if err := l.Check(); err != nil {
		return err
	}
	m.evictMu.Lock()
	defer m.evictMu.Unlock()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.index, m.hub, m.epoch, m.pacts = l.meta.Index, l.meta.Hub, l.meta.Epoch, l.pacts
	m.membership, m.ledgers = l.membership, l.ledgers
	m.auditIndex, m.auditPacts = l.meta.AuditIndex, l.meta.AuditPacts
	m.clock, m.historyPacts, m.archive, m.archiveTaken = l.meta.ClockMillis, 0, archive, false
	for name, p := range l.pacts {
		m.fullPacts[name] = true // until the next entry
		if p.history != nil {
			m.historyPacts++
		}
	}
	m.dirty, m.takenIndex, m.applyErr = dirty{}, 0, nil
	m.erasures, m.unsavedErasures = l.meta.Erasures, nil
	m.generation++
	m.source, m.savedIndex = source, l.meta.Index
	m.cache = table.Cache{MaxBytes: cacheBytes}
	return nil
}
