package state

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
)

// Errors returned by History and AsOf.
var (
	ErrNoHistory     = errors.New("the pact keeps no history")
	ErrBeforeHistory = errors.New("the time is before the start of the pact's history")
)

// TimedVersion is a current or past version of a register.
type TimedVersion struct {
	StoredRegister
	// Millis is the log time at which the version became current, or 0 if that was before the
	// history started or the register has no history. Log time never decreases.
	Millis   int64
	Replaced crdt.Offset // offset of the previous version; 0 if there is none or Millis is 0
}

// HistoryBounds is the range that a pact's history covers.
type HistoryBounds struct {
	// Horizon is the earliest time that can be queried, and Clock is the latest time in the log,
	// both in Unix milliseconds. All replicas give the same answer for a time in between.
	Horizon, Clock int64
	Head           crdt.Offset
}

// HistoryQuery selects versions of one register.
type HistoryQuery struct {
	Key crdt.Key
	// From and To select the versions that were current in this range of Unix milliseconds,
	// inclusive. Zero means unbounded.
	From, To int64
	After    crdt.Offset // cursor from HistoryPage.Next, or 0
	// A page has at most Limit versions and MaxBytes bytes of ops, but at least one version.
	Limit, MaxBytes int
}

// HistoryPage is one page of a register's versions.
type HistoryPage struct {
	HistoryBounds
	Versions []TimedVersion // ascending by offset
	Next     crdt.Offset    // cursor for the next page, or 0 on the last page
}

// History returns the versions of a register in a time range, oldest first. For a register that has
// not changed since the history started, it returns the current version. It returns ErrPactUnknown,
// ErrNoHistory, ErrBeforeHistory or a read error.
func (m *Machine) History(q HistoryQuery) (HistoryPage, error) {
	t, err := m.openTimeline(q.Key.Pact, q.From)
	if err != nil {
		return HistoryPage{}, err
	}
	defer t.view.Close()
	page, err := t.history(&q)
	return page, m.reportDamage(err)
}

func (t *timeline) history(q *HistoryQuery) (HistoryPage, error) {
	out := HistoryPage{HistoryBounds: t.HistoryBounds}
	rec, err := readRecord(t.view, &q.Key)
	if err != nil {
		return HistoryPage{}, err
	}
	reg, err := rec.readRegister(t.view, q.Key.Field)
	if err != nil {
		return HistoryPage{}, err
	}
	if reg == nil || reg.at.offset <= q.After {
		return out, nil
	}
	if !t.covers(rec, reg) {
		v, err := t.readUntimed(reg.at)
		out.Versions = []TimedVersion{v}
		return out, err
	}
	refs, err := t.oldestVersions(reg.at, q)
	if err != nil {
		return HistoryPage{}, err
	}
	var bytes int64
	for n, ref := range refs {
		v, err := t.readTimed(ref)
		if err != nil {
			return HistoryPage{}, err
		}
		if bytes += quota.Size(&v.Register.Op); n > 0 && (n >= q.Limit || bytes > int64(q.MaxBytes)) {
			out.Next = out.Versions[n-1].Offset
			break
		}
		out.Versions = append(out.Versions, v)
	}
	return out, nil
}

// oldestVersions returns the first versions that q selects, one more than fit in a page. ref is the
// current version.
func (t *timeline) oldestVersions(ref versionRef, q *HistoryQuery) (refs []versionRef, err error) {
	for ref.offset > max(q.After, t.start) {
		millis, replaced, err := t.readLink(ref)
		if err != nil {
			return nil, err
		}
		if q.To == 0 || millis <= q.To {
			refs = append(refs[max(0, len(refs)-max(q.Limit, 1)):], ref)
		}
		if millis <= max(q.From, t.Horizon) {
			break
		}
		ref = replaced
	}
	slices.Reverse(refs)
	return refs, nil
}

// AsOfQuery selects a record, or one of its registers, at a point in time.
type AsOfQuery struct {
	Pact   crdt.Pact
	Type   crdt.Type
	Record crdt.RecordID
	Field  crdt.Field // empty for all registers of the record
	Millis int64
	After  crdt.Field // cursor from AsOfPage.Next, or empty
	// A page has at most Limit registers and MaxBytes bytes of values, but at least one register.
	Limit, MaxBytes int
}

// AsOfPage is one page of a record's registers at a point in time.
type AsOfPage struct {
	HistoryBounds
	Versions []TimedVersion // sorted by field
	// Unknown lists the registers whose version at that time predates the history and has since
	// been replaced.
	Unknown []crdt.Field
	Next    crdt.Field // cursor for the next page, or empty on the last page
}

// AsOf returns the versions that were current at a time, including conflict records. Registers that
// did not exist yet are omitted. For a time at or after Clock it returns the current versions.
// Errors are as for History.
func (m *Machine) AsOf(q AsOfQuery) (AsOfPage, error) {
	t, err := m.openTimeline(q.Pact, max(q.Millis, 1))
	if err != nil {
		return AsOfPage{}, err
	}
	defer t.view.Close()
	page, err := t.asOf(&q)
	return page, m.reportDamage(err)
}

func (t *timeline) asOf(q *AsOfQuery) (AsOfPage, error) {
	rec, err := readRecord(t.view, &crdt.Key{Pact: q.Pact, Type: q.Type, Record: q.Record})
	if err != nil {
		return AsOfPage{}, err
	}
	registers, err := t.selectRegisters(rec, q)
	if err != nil {
		return AsOfPage{}, err
	}
	out := AsOfPage{HistoryBounds: t.HistoryBounds}
	bytes := 0
	for i, reg := range registers {
		if i == max(q.Limit, 1) {
			out.Next = registers[i-1].field
			break
		}
		v, found, err := t.versionAt(rec, reg, q.Millis)
		switch {
		case errors.Is(err, errPredatesHistory):
			out.Unknown = append(out.Unknown, reg.field)
		case err != nil:
			return AsOfPage{}, err
		case found:
			if bytes += len(v.Register.Op.Value); i > 0 && bytes > q.MaxBytes {
				out.Next = registers[i-1].field
				return out, nil
			}
			out.Versions = append(out.Versions, v)
		}
	}
	return out, nil
}

// selectRegisters returns the registers that q asks for, sorted by field.
func (t *timeline) selectRegisters(rec *record, q *AsOfQuery) ([]*register, error) {
	if q.Field != "" {
		reg, err := rec.readRegister(t.view, q.Field)
		if reg == nil {
			return nil, err
		}
		return []*register{reg}, nil
	}
	all, err := rec.readRegisters(t.view)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(reg *register) bool { return reg.field <= q.After })
	slices.SortFunc(all, func(a, b *register) int { return cmp.Compare(a.field, b.field) })
	return all, nil
}

// errPredatesHistory means that the requested version predates the history and has since been replaced.
var errPredatesHistory = errors.New("version predates the history")

// versionAt returns the version that was current at a time, which must not be before the horizon.
func (t *timeline) versionAt(rec *record, reg *register, at int64) (v TimedVersion, found bool, err error) {
	if !t.covers(rec, reg) {
		v, err = t.readUntimed(reg.at)
		return v, true, err
	}
	for ref := reg.at; ref.offset != 0; {
		if ref.offset <= t.start {
			return v, false, errPredatesHistory
		}
		millis, replaced, err := t.readLink(ref)
		if err != nil {
			return v, false, err
		}
		if millis <= at {
			v, err = t.readTimed(ref)
			return v, true, err
		}
		ref = replaced
	}
	return v, false, nil
}

// timeline is the history of one pact at one log index, for reading without the lock.
type timeline struct {
	HistoryBounds
	reader
	start crdt.Offset // see history.head
}

// openTimeline returns the history of a pact. from is the earliest time queried, or 0 to skip the
// horizon check. The caller must close the view.
func (m *Machine) openTimeline(name crdt.Pact, from int64) (*timeline, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	p, err := m.readablePact(name)
	if err != nil {
		return nil, err
	}
	if p.history == nil {
		return nil, ErrNoHistory
	}
	bounds := HistoryBounds{Horizon: p.history.horizon(m.clock), Clock: m.clock, Head: p.head}
	if from != 0 && from < bounds.Horizon {
		return nil, fmt.Errorf("%w (earliest: %d)", ErrBeforeHistory, bounds.Horizon)
	}
	return &timeline{bounds, reader{view: m.store.View(), pact: name}, p.history.head}, nil
}

// covers reports whether the history has the current version of a register.
func (t *timeline) covers(rec *record, reg *register) bool {
	key := rec.key.Sibling(reg.field)
	return reg.at.offset > t.start && rec.hasHistory(&key)
}

// readLink returns the time at which a version became current, and the version that it replaced.
func (t *timeline) readLink(ref versionRef) (millis int64, replaced versionRef, err error) {
	c, err := t.change(ref.change)
	if err != nil {
		return 0, versionRef{}, err
	}
	i, err := c.find(ref.offset)
	if err != nil {
		return 0, versionRef{}, err
	}
	return c.millis, c.versions[i].replaced, nil
}

// readUntimed reads a version that the history does not cover.
func (t *timeline) readUntimed(ref versionRef) (TimedVersion, error) {
	v, err := t.version(ref)
	if err != nil {
		return TimedVersion{}, err
	}
	return TimedVersion{StoredRegister: *v.register()}, nil
}

func (t *timeline) readTimed(ref versionRef) (TimedVersion, error) {
	v, err := t.readUntimed(ref)
	if err != nil {
		return TimedVersion{}, err
	}
	millis, replaced, err := t.readLink(ref)
	v.Millis, v.Replaced = millis, replaced.offset
	return v, err
}
