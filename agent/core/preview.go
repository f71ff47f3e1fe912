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

// forkDryRun returns a copy of the step whose writes and effects are discarded.
func (t *step) forkDryRun() *step {
	return &step{
		tx: &overlayTx{base: t.tx, changed: map[string][]byte{}}, cfg: t.cfg, now: t.now, self: t.self,
		shadows: map[shadowKey]*cachedShadow{}, attempts: t.attempts, readStart: t.readStart,
	}
}

// PreviewResult describes what syncing a record would do.
type PreviewResult struct {
	JobCount // counts this one record
	// Busy means that a write of the record is in flight, so there is no result yet.
	Busy bool
	// Record is the shared record that it would be linked to, or zero.
	Record crdt.RecordID
	// Actions lists what would happen, and Writes the first calls that the system would get.
	Actions []PlannedAction
	Writes  []connectors.Write
	// In counts all writes that would create the record in the system, and Out those
	// that would create it in each other system.
	In, Out WriteCount
}

// Preview returns what syncing a record would do under cfg, which may have a different binding from
// the active one. It only reads tx. clockAhead is how far the system's clock is ahead of nowMillis.
func Preview(tx store.Tx, cfg *Config, nowMillis int64, system string, rec *connectors.Record, clockAhead time.Duration) (PreviewResult, error) {
	t, err := newDryRun(tx, cfg, nowMillis)
	if err != nil {
		return PreviewResult{}, err
	}
	return t.previewRecord(system, rec, clockAhead)
}

// PreviewChanges is like Preview, but covers only the changes since the record was last synced, as
// if cfg's binding had been active then.
func PreviewChanges(tx store.Tx, cfg *Config, e *Observed) (PreviewResult, error) {
	t, err := newDryRun(tx, cfg, e.NowMillis)
	if err != nil {
		return PreviewResult{}, err
	}
	id, _, err := t.recordByKey(e.System, e.Record.Key)
	if err != nil {
		return PreviewResult{}, err
	}
	if sh, err := t.loadShadow(e.System, id); err != nil {
		return PreviewResult{}, err
	} else if sh != nil {
		sh.Binding = cfg.Systems[e.System].Binding.Revision()
	}
	return t.previewRecord(e.System, &e.Record, e.ClockAhead)
}

// PreviewCreate returns how a shared record would be created in a system, assuming that no local
// record matches it.
func PreviewCreate(tx store.Tx, cfg *Config, nowMillis int64, system string, id crdt.RecordID) (out PreviewResult, err error) {
	t, err := newDryRun(tx, cfg, nowMillis)
	if err != nil {
		return out, err
	}
	rc := &recordCtx{system: system, sys: cfg.Systems[system], pact: t.pactOf(system), rec: &connectors.Record{}}
	if needed, err := t.needsCreate(rc, id); err != nil || !needed {
		return out, err
	}
	in, err := t.planCreate(rc, id)
	if err == nil && in != nil {
		err = t.startCreate(rc, in)
	}
	if err == nil && in != nil {
		rc.shadow = &shadow.Record{ID: id}
		out.In, err = t.incomingWrites(rc)
	}
	out.Record = id
	err = errors.Join(err, t.refErr, t.collectPlannedActions(system, &out))
	return out, err
}

// needsCreate reports whether a shared record is live and was never linked in v's system.
func (t *step) needsCreate(rc *recordCtx, id crdt.RecordID) (bool, error) {
	if sh, err := t.loadShadow(rc.system, id); err != nil || sh != nil {
		return false, err
	}
	if target, _, err := t.mergeTargetOf(rc.pact, id); err != nil || !target.IsZero() {
		return false, err
	}
	life, err := t.desiredRegister(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: id, Field: crdt.FieldLifecycle})
	if l, unreadable := crdt.DecodeLifecycle(life.Op.Value); err != nil || unreadable != nil || l.Deleted {
		return false, err
	}
	linked, err := t.checkEarlierLink(rc, id, &life)
	return !linked, err
}

// QueuedRecords returns the shared records that are queued for creation in a system.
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

// RecordOfIntent returns the record of an open intent, or zero if the intent is not open.
func RecordOfIntent(tx store.Tx, id IntentID) (crdt.RecordID, error) {
	_, in, err := (&step{tx: tx}).loadIntentByID(id)
	if in == nil {
		return crdt.RecordID{}, err
	}
	return in.Record, err
}

// newDryRun returns a step that keeps its writes in memory and collects the ops that it emits.
func newDryRun(tx store.Tx, cfg *Config, nowMillis int64) (*step, error) {
	t := &step{tx: &overlayTx{base: tx, changed: map[string][]byte{}}, cfg: cfg, now: nowMillis, shadows: map[shadowKey]*cachedShadow{}, collectOps: true}
	if known, err := t.loadIdentity(); err != nil || !known {
		return nil, cmp.Or(err, ErrUnopened)
	}
	return t, nil
}

func (t *step) previewRecord(system string, rec *connectors.Record, clockAhead time.Duration) (out PreviewResult, err error) {
	if out.Busy, err = t.writeInFlight(system, rec.Key); err != nil || out.Busy {
		return out, err
	}
	f, err := t.ingestAndReport(system, rec, clockAhead)
	if err != nil {
		return out, err
	}
	out.AddOutcome(f)
	out.Out = f.writes
	out.Record, _, err = t.recordByKey(system, rec.Key)
	err = errors.Join(err, t.collectPlannedActions(system, &out))
	return out, err
}

// ingestOutcome summarizes what ingestRecord did with one record.
type ingestOutcome struct {
	linkedBefore, linked, shared, changed, held bool
	writes                                      WriteCount // set if shared
}

// ingestAndReport calls ingestRecord and returns its outcome.
func (t *step) ingestAndReport(system string, rec *connectors.Record, clockAhead time.Duration) (out ingestOutcome, err error) {
	if _, out.linkedBefore, err = t.recordByKey(system, rec.Key); err != nil {
		return out, err
	}
	before := len(t.effects)
	if err := errors.Join(t.ingestRecord(system, rec, clockAhead), t.refErr); err != nil {
		return out, err
	}
	for _, e := range t.effects[before:] {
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
		out.writes = outgoingWrites(t.cfg.Systems[system].Binding, rec)
	}
	_, out.linked, err = t.recordByKey(system, rec.Key)
	return out, err
}

// overlayTx is a transaction that reads through to base and keeps its writes in memory.
type overlayTx struct {
	base    store.Tx
	changed map[string][]byte // nil means deleted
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

// Scan implements store.Tx. It collects the keys first, so it misses keys that fn adds. No caller
// depends on seeing them.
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
