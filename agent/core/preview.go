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

// forkDryRun returns this step on a copy of the store that is thrown away.
func (s *step) forkDryRun() *step {
	return &step{
		tx: &overlayTx{base: s.tx, changed: map[string][]byte{}}, cfg: s.cfg, now: s.now, self: s.self,
		shadows: map[shadowKey]*cachedShadow{}, attempts: s.attempts, readStart: s.readStart,
	}
}

// PreviewResult is what taking in a record would do.
type PreviewResult struct {
	JobCount // one record
	// Busy: a write of the record is under way, so that nobody can know yet.
	Busy bool
	// Record is the pact's record that it would be; zero for none.
	Record crdt.RecordID
	// Actions are what would happen, Writes what the system would be called with first.
	Actions []PlannedAction
	Writes  []connectors.Write
	// In counts all writes that would create the record in the system, and Out those
	// that would create it in each other system.
	In, Out WriteCount
}

// Preview says what taking a record in would do under cfg, which may have another
// binding than the one in force, and does nothing: tx is only read. ahead is how far
// the system's clock is ahead of nowMillis.
func Preview(tx store.Tx, cfg *Config, nowMillis int64, system string, rec *connectors.Record, clockAhead time.Duration) (PreviewResult, error) {
	s, err := newDryRun(tx, cfg, nowMillis)
	if err != nil {
		return PreviewResult{}, err
	}
	return s.previewRecord(system, rec, clockAhead)
}

// PreviewChanges is Preview of only what changed since the record was taken in last: as if
// the binding of cfg had been in force then.
func PreviewChanges(tx store.Tx, cfg *Config, e *Observed) (PreviewResult, error) {
	s, err := newDryRun(tx, cfg, e.NowMillis)
	if err != nil {
		return PreviewResult{}, err
	}
	id, _, err := s.recordByKey(e.System, e.Record.Key)
	if err != nil {
		return PreviewResult{}, err
	}
	if sh, err := s.loadShadow(e.System, id); err != nil {
		return PreviewResult{}, err
	} else if sh != nil {
		sh.Binding = cfg.Systems[e.System].Binding.Revision()
	}
	return s.previewRecord(e.System, &e.Record, e.ClockAhead)
}

// PreviewCreate says how a record of the pact would be created in a system, given that
// no local record turns out to be it.
func PreviewCreate(tx store.Tx, cfg *Config, nowMillis int64, system string, id crdt.RecordID) (out PreviewResult, err error) {
	s, err := newDryRun(tx, cfg, nowMillis)
	if err != nil {
		return out, err
	}
	v := &recordCtx{system: system, sys: cfg.Systems[system], pact: s.pactOf(system), rec: &connectors.Record{}}
	if needed, err := s.needsCreate(v, id); err != nil || !needed {
		return out, err
	}
	in, err := s.planCreate(v, id)
	if err == nil && in != nil {
		err = s.startCreate(v, in)
	}
	if err == nil && in != nil {
		v.shadow = &shadow.Record{ID: id}
		out.In, err = s.incomingWrites(v)
	}
	out.Record = id
	err = errors.Join(err, s.refErr, s.collectPlannedActions(system, &out))
	return out, err
}

// needsCreate reports whether a record is alive in the pact, and was never in a system.
func (s *step) needsCreate(v *recordCtx, id crdt.RecordID) (bool, error) {
	if sh, err := s.loadShadow(v.system, id); err != nil || sh != nil {
		return false, err
	}
	if target, _, err := s.mergeTargetOf(v.pact, id); err != nil || !target.IsZero() {
		return false, err
	}
	life, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if l, unreadable := crdt.DecodeLifecycle(life.Op.Value); err != nil || unreadable != nil || l.Deleted {
		return false, err
	}
	linked, err := s.checkEarlierLink(v, id, &life)
	return !linked, err
}

// QueuedRecords returns the records of the pact that wait to be brought into a system.
func QueuedRecords(tx store.Tx, system string) (out []crdt.RecordID, err error) {
	err = tx.Scan(pack.Key(tableWork, system), nil, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 2)
		if err != nil {
			return err
		}
		it, err := parseWorkItem(parts[1])
		if err == nil && it.kind == itemRecord {
			out = append(out, crdt.RecordID([]byte(it.name)))
		}
		return err
	})
	return out, err
}

// RecordOfIntent returns the record of an open write; zero if it is not open.
func RecordOfIntent(tx store.Tx, id IntentID) (crdt.RecordID, error) {
	_, in, err := (&step{tx: tx}).loadIntentByID(id)
	if in == nil {
		return crdt.RecordID{}, err
	}
	return in.Record, err
}

// newDryRun returns a step whose writes stay in memory, and that keeps what it says.
func newDryRun(tx store.Tx, cfg *Config, nowMillis int64) (*step, error) {
	s := &step{tx: &overlayTx{base: tx, changed: map[string][]byte{}}, cfg: cfg, now: nowMillis, shadows: map[shadowKey]*cachedShadow{}, collectOps: true}
	if known, err := s.loadIdentity(); err != nil || !known {
		return nil, cmp.Or(err, ErrUnopened)
	}
	return s, nil
}

func (s *step) previewRecord(system string, rec *connectors.Record, clockAhead time.Duration) (out PreviewResult, err error) {
	if out.Busy, err = s.writeInFlight(system, rec.Key); err != nil || out.Busy {
		return out, err
	}
	f, err := s.ingestAndReport(system, rec, clockAhead)
	if err != nil {
		return out, err
	}
	out.add(f)
	out.Out = f.writes
	out.Record, _, err = s.recordByKey(system, rec.Key)
	err = errors.Join(err, s.collectPlannedActions(system, &out))
	return out, err
}

// ingestOutcome is what became of one record of a job.
type ingestOutcome struct {
	linkedBefore, linked, shared, changed, held bool
	writes                                      WriteCount // if born
}

// ingestAndReport is ingestRecord, and says what it did.
func (s *step) ingestAndReport(system string, rec *connectors.Record, clockAhead time.Duration) (out ingestOutcome, err error) {
	if _, out.linkedBefore, err = s.recordByKey(system, rec.Key); err != nil {
		return out, err
	}
	before := len(s.effects)
	if err := errors.Join(s.ingestRecord(system, rec, clockAhead), s.refErr); err != nil {
		return out, err
	}
	for _, e := range s.effects[before:] {
		switch e := e.(type) {
		case Write:
			out.changed = true
		case Notice:
			out.shared = out.shared || e.Kind == NoticeShared
			out.changed = out.changed || e.Kind == NoticeEdit
			out.held = out.held || e.Kind == NoticeHoldOpened
		}
	}
	if out.shared {
		out.writes = outgoingWrites(s.cfg.Systems[system].Binding, rec)
	}
	_, out.linked, err = s.recordByKey(system, rec.Key)
	return out, err
}

// overlayTx is a transaction whose writes stay in memory.
type overlayTx struct {
	base    store.Tx
	changed map[string][]byte // nil: deleted
}

func (o *overlayTx) Get(key []byte) ([]byte, bool, error) {
	if v, ok := o.changed[string(key)]; ok {
		return slices.Clone(v), v != nil, nil
	}
	return o.base.Get(key)
}

func (o *overlayTx) Set(key, value []byte) error {
	o.changed[string(key)] = append([]byte{}, value...)
	return nil
}

func (o *overlayTx) Delete(key []byte) error {
	o.changed[string(key)] = nil
	return nil
}

// Scan implements store.Tx. It lists the keys first: what fn writes behind its
// place may be missed, which nobody here depends on.
func (o *overlayTx) Scan(prefix, from []byte, fn func(key, value []byte) error) error {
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
