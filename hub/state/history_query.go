package state

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/proto/wire"
)

// Errors returned by History and AsOf.
var (
	ErrNoHistory     = errors.New("the pact keeps no history")
	ErrBeforeHistory = errors.New("the time is before the start of the pact's history")
)

// History returns the versions of a register in a time range, oldest first. For a register that has
// not changed since the history started, it returns the current version. A page has at most q.Limit
// versions and maxBytes bytes of ops, but at least one version. History returns ErrPactUnknown,
// ErrNoHistory, ErrBeforeHistory or a read error.
func (m *Machine) History(q wire.HistoryQuery, maxBytes int) (wire.HistoryPage, error) {
	t, err := m.openTimeline(q.Key.Pact, q.FromMillis)
	if err != nil {
		return wire.HistoryPage{}, err
	}
	defer t.view.Close()
	page, err := t.history(&q, maxBytes)
	return page, m.reportDamage(err)
}

func (t *timeline) history(q *wire.HistoryQuery, maxBytes int) (wire.HistoryPage, error) {
	out := wire.HistoryPage{Bounds: t.bounds}
	rec, err := readRecord(t.view, &q.Key)
	if err != nil {
		return wire.HistoryPage{}, err
	}
	reg, err := rec.readRegister(t.view, q.Key.Field)
	if err != nil {
		return wire.HistoryPage{}, err
	}
	if reg == nil || reg.at.offset <= q.After {
		return out, nil
	}
	if !t.covers(rec, reg) {
		v, err := t.readUntimed(reg.at)
		out.Versions = []wire.Version{v}
		return out, err
	}
	refs, err := t.oldestVersions(reg.at, q)
	if err != nil {
		return wire.HistoryPage{}, err
	}
	var bytes int64
	for n, ref := range refs {
		v, err := t.readTimed(ref)
		if err != nil {
			return wire.HistoryPage{}, err
		}
		if bytes += quota.Size(&v.Register.Op); n > 0 && (n >= q.Limit || bytes > int64(maxBytes)) {
			out.Next = out.Versions[n-1].Offset
			break
		}
		out.Versions = append(out.Versions, v)
	}
	return out, nil
}

// oldestVersions returns the first versions that q selects, one more than fit in a page. ref is the
// current version.
func (t *timeline) oldestVersions(ref versionRef, q *wire.HistoryQuery) (refs []versionRef, err error) {
	for ref.offset > max(q.After, t.start) {
		millis, replaced, err := t.readLink(ref)
		if err != nil {
			return nil, err
		}
		if q.ToMillis == 0 || millis <= q.ToMillis {
			refs = append(refs[max(0, len(refs)-max(q.Limit, 1)):], ref)
		}
		if millis <= max(q.FromMillis, t.bounds.HorizonMs) {
			break
		}
		ref = replaced
	}
	slices.Reverse(refs)
	return refs, nil
}

// AsOf returns the versions that were current at a time, including conflict records. Registers that
// did not exist yet are omitted. For a time at or after the latest in the log it returns the current
// versions. Limits and errors are as for History.
func (m *Machine) AsOf(q wire.AsOfQuery, maxBytes int) (wire.AsOfPage, error) {
	t, err := m.openTimeline(q.Key.Pact, max(q.Millis, 1))
	if err != nil {
		return wire.AsOfPage{}, err
	}
	defer t.view.Close()
	page, err := t.asOf(&q, maxBytes)
	return page, m.reportDamage(err)
}

func (t *timeline) asOf(q *wire.AsOfQuery, maxBytes int) (wire.AsOfPage, error) {
	rec, err := readRecord(t.view, &q.Key)
	if err != nil {
		return wire.AsOfPage{}, err
	}
	registers, err := t.selectRegisters(rec, q)
	if err != nil {
		return wire.AsOfPage{}, err
	}
	out := wire.AsOfPage{Bounds: t.bounds}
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
			return wire.AsOfPage{}, err
		case found:
			if bytes += len(v.Register.Op.Value); i > 0 && bytes > maxBytes {
				out.Next = registers[i-1].field
				return out, nil
			}
			out.Versions = append(out.Versions, v)
		}
	}
	return out, nil
}

// selectRegisters returns the registers that q asks for, sorted by field.
func (t *timeline) selectRegisters(rec *record, q *wire.AsOfQuery) ([]*register, error) {
	if q.Key.Field != "" {
		reg, err := rec.readRegister(t.view, q.Key.Field)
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
func (t *timeline) versionAt(rec *record, reg *register, at int64) (v wire.Version, found bool, err error) {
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
	bounds *wire.HistoryBounds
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
	bounds := &wire.HistoryBounds{HorizonMs: p.history.horizon(m.clock), ClockMs: m.clock, Head: uint64(p.head)}
	if from != 0 && from < bounds.HorizonMs {
		return nil, fmt.Errorf("%w (earliest: %d)", ErrBeforeHistory, bounds.HorizonMs)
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
func (t *timeline) readUntimed(ref versionRef) (wire.Version, error) {
	v, err := t.version(ref)
	if err != nil {
		return wire.Version{}, err
	}
	return wire.Version{Entry: *v}, nil
}

func (t *timeline) readTimed(ref versionRef) (wire.Version, error) {
	v, err := t.readUntimed(ref)
	if err != nil {
		return wire.Version{}, err
	}
	millis, replaced, err := t.readLink(ref)
	v.Millis, v.Replaced = millis, replaced.offset
	return v, err
}
