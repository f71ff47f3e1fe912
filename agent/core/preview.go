package core

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// aside returns this step on a copy of the store that is thrown away.
func (s *step) aside() *step {
	return &step{
		tx: &scratch{base: s.tx, changed: map[string][]byte{}}, cfg: s.cfg, now: s.now, self: s.self,
		shadows: map[shadowKey]*cached{}, attempts: s.attempts, began: s.began,
	}
}

// Previewed is what taking in a record would do.
type Previewed struct {
	JobCount // one record
	// Busy: a write of the record is under way, so that nobody can know yet.
	Busy bool
	// Record is the pact's record that it would be; zero for none.
	Record crdt.RecordID
	// Deeds are what would happen, Writes what the system would be called with first.
	Deeds  []PlannedAction
	Writes []connectors.Write
	// In counts all writes that would create the record in the system, and Out those
	// that would create it in each other system.
	In, Out WriteCount
}

// Preview says what taking a record in would do under cfg, which may have another
// binding than the one in force, and does nothing: tx is only read. ahead is how far
// the system's clock is ahead of nowMillis.
func Preview(tx store.Tx, cfg *Config, nowMillis int64, system string, rec *connectors.Record, ahead time.Duration) (Previewed, error) {
	s, err := rehearsal(tx, cfg, nowMillis)
	if err != nil {
		return Previewed{}, err
	}
	return s.previewRecord(system, rec, ahead)
}

// PreviewNews is Preview of only what changed since the record was taken in last: as if
// the binding of cfg had been in force then.
func PreviewNews(tx store.Tx, cfg *Config, e *Observed) (Previewed, error) {
	s, err := rehearsal(tx, cfg, e.NowMillis)
	if err != nil {
		return Previewed{}, err
	}
	id, _, err := s.linked(e.System, e.Record.Key)
	if err != nil {
		return Previewed{}, err
	}
	if sh, err := s.shadow(e.System, id); err != nil {
		return Previewed{}, err
	} else if sh != nil {
		sh.Binding = cfg.Systems[e.System].Binding.Revision()
	}
	return s.previewRecord(e.System, &e.Record, e.ClockAhead)
}

// PreviewCreate says how a record of the pact would be created in a system, given that
// no local record turns out to be it.
func PreviewCreate(tx store.Tx, cfg *Config, nowMillis int64, system string, id crdt.RecordID) (out Previewed, err error) {
	s, err := rehearsal(tx, cfg, nowMillis)
	if err != nil {
		return out, err
	}
	v := &view{system: system, sys: cfg.Systems[system], pact: s.pactOf(system), rec: &connectors.Record{}}
	if lacks, err := s.lacks(v, id); err != nil || !lacks {
		return out, err
	}
	in, err := s.plan(v, id)
	if err == nil && in != nil {
		err = s.create(v, in)
	}
	if err == nil && in != nil {
		v.sh = &shadow.Record{ID: id}
		out.In, err = s.incomingWrites(v)
	}
	out.Record = id
	err = errors.Join(err, s.broken, s.deeds(system, &out))
	return out, err
}

// lacks reports whether a record is alive in the pact, and was never in a system.
func (s *step) lacks(v *view, id crdt.RecordID) (bool, error) {
	if sh, err := s.shadow(v.system, id); err != nil || sh != nil {
		return false, err
	}
	if leader, _, err := s.leads(v.pact, id); err != nil || !leader.IsZero() {
		return false, err
	}
	life, err := s.desired(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if l, unreadable := crdt.DecodeLifecycle(life.Op.Value); err != nil || unreadable != nil || l.Deleted {
		return false, err
	}
	tied, err := s.tiedBefore(v, id, &life)
	return !tied, err
}

// Coming returns the records of the pact that wait to be brought into a system.
func Coming(tx store.Tx, system string) (out []crdt.RecordID, err error) {
	err = tx.Scan(pack.Key(tableWork, system), nil, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 2)
		if err != nil {
			return err
		}
		it, err := itemOf(parts[1])
		if err == nil && it.kind == itemRecord {
			out = append(out, crdt.RecordID([]byte(it.name)))
		}
		return err
	})
	return out, err
}

// RecordOf returns the record of an open write; zero if it is not open.
func RecordOf(tx store.Tx, id IntentID) (crdt.RecordID, error) {
	_, in, err := (&step{tx: tx}).intentByID(id)
	if in == nil {
		return crdt.RecordID{}, err
	}
	return in.Record, err
}

// rehearsal returns a step whose writes stay in memory, and that keeps what it says.
func rehearsal(tx store.Tx, cfg *Config, nowMillis int64) (*step, error) {
	s := &step{tx: &scratch{base: tx, changed: map[string][]byte{}}, cfg: cfg, now: nowMillis, shadows: map[shadowKey]*cached{}, listen: true}
	if known, err := s.loadIdentity(); err != nil || !known {
		return nil, cmp.Or(err, ErrUnopened)
	}
	return s, nil
}

func (s *step) previewRecord(system string, rec *connectors.Record, ahead time.Duration) (out Previewed, err error) {
	if out.Busy, err = s.writing(system, rec.Key); err != nil || out.Busy {
		return out, err
	}
	f, err := s.watched(system, rec, ahead)
	if err != nil {
		return out, err
	}
	out.add(f)
	out.Out = f.writes
	out.Record, _, err = s.linked(system, rec.Key)
	err = errors.Join(err, s.deeds(system, &out))
	return out, err
}

// found is what became of one record of a job.
type found struct {
	linkedBefore, linked, born, changed, held bool
	writes                                    WriteCount // if born
}

// watched is takeIn, and says what it did.
func (s *step) watched(system string, rec *connectors.Record, ahead time.Duration) (out found, err error) {
	if _, out.linkedBefore, err = s.linked(system, rec.Key); err != nil {
		return out, err
	}
	before := len(s.out)
	if err := errors.Join(s.takeIn(system, rec, ahead), s.broken); err != nil {
		return out, err
	}
	for _, e := range s.out[before:] {
		switch e := e.(type) {
		case Write:
			out.changed = true
		case Notice:
			out.born = out.born || e.Kind == NoticeShared
			out.changed = out.changed || e.Kind == NoticeEdit
			out.held = out.held || e.Kind == NoticeHoldOpened
		}
	}
	if out.born {
		out.writes = outgoingWrites(s.cfg.Systems[system].Binding, rec)
	}
	_, out.linked, err = s.linked(system, rec.Key)
	return out, err
}

// scratch is a transaction whose writes stay in memory.
type scratch struct {
	base    store.Tx
	changed map[string][]byte // nil: deleted
}

func (o *scratch) Get(key []byte) ([]byte, bool, error) {
	if v, ok := o.changed[string(key)]; ok {
		return slices.Clone(v), v != nil, nil
	}
	return o.base.Get(key)
}

func (o *scratch) Set(key, value []byte) error {
	o.changed[string(key)] = append([]byte{}, value...)
	return nil
}

func (o *scratch) Delete(key []byte) error {
	o.changed[string(key)] = nil
	return nil
}

// Scan implements store.Tx. It lists the keys first: what fn writes behind its
// place may be missed, which nobody here depends on.
func (o *scratch) Scan(prefix, from []byte, fn func(key, value []byte) error) error {
	var keys []string
	err := o.base.Scan(prefix, from, func(key, _ []byte) error {
		keys = append(keys, string(key))
		return nil
	})
	if err != nil {
		return err
	}
	for key := range o.changed { // sorted below
		if strings.HasPrefix(key, string(prefix)) && key >= string(from) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		v, ok, err := o.Get([]byte(key))
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		if err := fn([]byte(key), v); errors.Is(err, store.ErrStop) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}
