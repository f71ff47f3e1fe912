package fields

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/fields/counters"
	"github.com/entente-sync/entente/agent/core/fields/rules"
	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

func (c counter) Capture(t *txn.Txn, rc *record.Context, f crdt.Field) error {
	b, sh := rc.Sys.Binding, rc.Shadow.Fields.Get(f)
	observed, ok := model.TupleOf(rc.Rec.Fields, b.Locals(f))
	if !ok {
		return nil
	}
	val, problem := b.Get(f, observed)
	if problem != nil {
		return holdOutgoing(t, rc, f, problem)
	}
	if val.IsNull() {
		return nil // an empty number is not a delta; Plan writes the sum
	}
	h, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err != nil || held && h.Code == holds.CodeCounterAmbiguous {
		return err
	}
	if sh.Observed == "" || isCounterStale(t, rc, f) {
		return c.initialSync(t, rc, f, observed, val)
	}
	if isStale(rc, f) && !sh.Observed.Equal(observed) { // no delta; Plan writes the sum
		record.SetUnsharedField(t, rc, f, observed, sh.Version, shadow.UnsharedStale)
		return nil
	}
	change := rules.CounterChange{Sends: b.Sends(f), Previous: numberOf(rc, f, sh.Observed.Tuple()), Current: val.AsInt(), History: counterHistory(rc, f)}
	for _, late := range rc.Unconfirmed {
		if late.Updates(f) {
			change.LateDeltas = append(change.LateDeltas, numberOf(rc, f, late.Fields.Get(f).Writes)-numberOf(rc, f, late.Fields.Get(f).Before))
		}
	}
	switch action, delta := change.Decide(); action {
	case rules.CounterEmit:
		// If the delta is held, the next read no longer has its history, and must find it as the difference.
		record.SetShadowField(t, rc, f, model.Tuple{b.Locals(f)[0]: value.Int(change.Current - delta)}, sh.Version)
		return emitCounterDelta(t, rc, f, observed, delta)
	case rules.CounterAmbiguous:
		return counters.HoldAmbiguous(t, rc, f, crdt.OpID{})
	}
	if !sh.Observed.Equal(observed) {
		record.SetShadowField(t, rc, f, observed, sh.Version)
	}
	return closeHoldIfReverted(t, rc, f)
}

// isCounterStale reports whether the store was lost or restored since f was captured, and the
// record may have changed.
func isCounterStale(t *txn.Txn, rc *record.Context, f crdt.Field) bool {
	hasShadow := rc.Shadow.Fields.Has(f)
	return rc.Shadow.Generation < t.Self.Generation && !(hasShadow && hasShadowRevision(rc))
}

// numberOf converts the local values of a counter. It returns 0 if they are empty or invalid.
func numberOf(rc *record.Context, f crdt.Field, local model.Tuple) int64 {
	val, _ := rc.Sys.Binding.Get(f, local)
	return val.AsInt()
}

// counterHistory returns the changes of a counter since it was last captured.
func counterHistory(rc *record.Context, f crdt.Field) rules.CounterHistory {
	locals, mark := rc.Sys.Binding.Locals(f), rc.Shadow.HistoryID
	if rc.LastWrite.Updates(f) {
		mark = rc.LastWrite.Mark // the reads while the write was open have skipped f
	}
	changes, complete := changesAfter(rc, mark, locals)
	h := rules.CounterHistory{Complete: complete}
	for _, c := range changes {
		if slices.Contains(locals, c.Field) {
			h.Steps = append(h.Steps, rules.Step{Old: c.Old.AsInt(), New: c.New.AsInt(), ByAgent: c.Actor.Self})
		}
	}
	return h
}

// emitCounterDelta adds delta to this agent's share, unless the brake stops it.
func emitCounterDelta(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, delta int64) error {
	if stopped, err := applyOutgoingBrake(t, rc, f); err != nil || stopped {
		return err
	}
	share := crdt.ShareField(f, t.Author())
	r, err := t.DesiredRegister(rc.Key(share))
	if err != nil {
		return err
	}
	val, _ := txn.ReadableValue(t, rc.Pact, &r)
	own := crdt.Counter{Shares: map[crdt.Author]int64{t.Author(): val.AsInt()}}
	sum, overflow := own.ShareAfter(t.Author(), delta)
	if overflow != nil {
		return record.HoldLocalEdit(t, rc, f, "counter.overflow", overflow.Error(), false)
	}
	return emitCounterRegister(t, rc, f, share, value.Int(sum), observed, &r)
}

// emitCounterRegister emits one register of a counter and records the observed number as accounted
// for.
func emitCounterRegister(t *txn.Txn, rc *record.Context, f, register crdt.Field, val value.Value, observed model.Tuple, base *crdt.Register) error {
	if field, ok := rc.Pact.Field(f); !ok || !field.MayWrite(t.Config.Site) {
		return holdNotWriter(t, rc, f)
	}
	version, err := t.ShadowVersionOf(base)
	if err != nil {
		return err
	}
	when := history.EstimateEditTime(&rc.Sys.Capabilities, rc.Rec, rc.Sys.Binding.Locals(f), observed, rc.Shadow.Updated)
	emitted, ok, err := emitFieldOp(t, rc, register, val, editBase{version: version}, when)
	if err != nil || !ok {
		return err
	}
	rc.Shadow.Fields.Set(register, shadow.Field{Version: emitted})
	record.SetShadowField(t, rc, f, observed, emitted)
	return finishEdit(t, rc, f)
}

// initialSync also handles a number whose hold was released, and one in a stale store.
func (counter) initialSync(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, val value.Value) error {
	c, problem, err := counters.Load(t, rc.Pact, rc.Shadow.ID, f)
	if err != nil {
		return err
	}
	if awaitsKey(problem) {
		return nil
	}
	if problem != nil {
		return holdOutgoing(t, rc, f, problem)
	}
	sh, stale := rc.Shadow.Fields.Get(f), isCounterStale(t, rc, f)
	facts := rules.InitialCounter{
		Policy: rc.Sys.OnInitialSync, Sends: rc.Sys.Binding.Sends(f),
		HasSum: !c.Newest.IsZero(), Released: !sh.Version.ID.IsZero(),
		// A number that has never been synced does not have the safety stock subtracted yet.
		Equal: counters.ShowsSum(rc, f, c.Sum, observed) || !stale && c.Sum == val.AsInt(),
		Stale: stale, Unaccounted: stale && (sh.Observed != "" || counters.Lags(t, rc, f, &c, observed)),
	}
	switch facts.Decide() {
	case rules.InitialUseLocal:
		return emitCounterRegister(t, rc, f, crdt.BaselineField(f), c.NewBaseline(val.AsInt()).Value(), observed, &c.BaselineRegister)
	case rules.InitialHold:
		return counters.HoldAmbiguous(t, rc, f, c.Newest.Op.ID())
	}
	version, err := t.ShadowVersionOf(&c.Newest)
	if err != nil {
		return err
	}
	record.SetShadowField(t, rc, f, observed, version)
	return closeHoldIfReverted(t, rc, f)
}

func (counter) Plan(t *txn.Txn, rc *record.Context, f crdt.Field) (w intents.Field, ok bool, err error) {
	b, caps := rc.Sys.Binding, &rc.Sys.Capabilities
	locals := b.Locals(f)
	observed, complete := model.TupleOf(rc.Rec.Fields, locals)
	c, problem, err := counters.Load(t, rc.Pact, rc.Shadow.ID, f)
	if err != nil {
		return w, false, err
	}
	if awaitsKey(problem) {
		return w, false, nil
	}
	h, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err != nil {
		return w, false, err
	}
	newest := c.Newest.Op.ID()
	keepsEdits := caps.Conditional || slices.Contains(caps.Deltas, locals[0]) || history.Covers(caps, locals)
	blocked, err := holds.BlocksVersion(t, &h, newest)
	if err != nil {
		return w, false, err
	}
	pending := rules.Pending{Receives: b.Receives(f) && keepsEdits, Observed: complete, Held: held && blocked}
	if !c.Newest.IsZero() {
		pending.Version = rules.VersionNewer // the shadow's version does not identify a sum
	}
	if pending.Decide() != rules.PlanApply {
		return w, false, nil
	}
	var writes model.Tuple
	if problem == nil {
		writes, problem = b.Put(f, value.Int(c.Sum), rc.Rec.Fields)
	}
	changed := model.ChangedValues(writes, rc.Rec.Fields)
	switch (rules.Write{Unmappable: problem != nil, Changes: len(changed) > 0}).Decide() {
	case rules.WriteHold:
		return w, false, holdIncoming(t, rc, f, newest, problem)
	case rules.WriteAdopt:
		return w, false, record.CloseIncomingHold(t, rc, f)
	}
	return admitWrite(t, rc, f, observed, changed, &c.Newest)
}

func (counter) Confirm(t *txn.Txn, rc *record.Context, f crdt.Field, in *intents.Intent) error {
	w := in.Fields.Get(f)
	observed, complete := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(f))
	if !complete {
		return nil
	}
	facts := rules.CounterReadBack{
		Create: in.Kind == connectors.WriteCreate, Done: in.State == intents.StateDone,
		// A coarse revision alone would not prove that nothing was written.
		Untouched: in.Revision != "" && in.Revision == rc.Rec.Revision && model.EqualTuple(observed, w.Before),
	}
	// Capture follows the history from the shadow's number, which is not w.Before if a user had emptied the field.
	if last := rc.Shadow.Fields.Get(f).Observed; last == "" || last.Equal(w.Before) {
		_, facts.InHistory = counterHistory(rc, f).Delta(numberOf(rc, f, w.Before), numberOf(rc, f, observed))
	}
	switch facts.Decide() {
	case rules.CounterNothing:
		return nil
	case rules.CounterAmbiguous:
		return counters.HoldAmbiguous(t, rc, f, w.Version.ID)
	case rules.CounterFromWritten:
		record.SetShadowField(t, rc, f, writtenValues(w, observed), w.Version)
	case rules.CounterFromHistory:
		if rc.Shadow.Fields.Get(f).Observed == "" {
			record.SetShadowField(t, rc, f, w.Before, w.Version)
		}
	}
	return record.CloseIncomingHold(t, rc, f)
}

func (c counter) Share(t *txn.Txn, rc *record.Context, f crdt.Field, _ model.Tuple) error {
	return c.Capture(t, rc, f)
}

func (counter) PlanCreate(t *txn.Txn, rc *record.Context, f crdt.Field, in *intents.Intent) (wait bool, err error) {
	c, problem, err := counters.Load(t, rc.Pact, in.Record, f)
	if err != nil || problem != nil || c.Newest.IsZero() {
		return false, err // Plan reports the problem once the record exists
	}
	writes, problem := rc.Sys.Binding.Put(f, value.Int(c.Sum), nil)
	if problem != nil || len(writes) == 0 {
		return false, nil
	}
	return false, addToCreate(t, in, f, writes, &c.Newest)
}

func (counter) DiscardLocal(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	return revertToPactValue(t, rc, f, observed)
}

func (counter) addSeen(t *txn.Txn, rc *record.Context, f crdt.Field, seen map[crdt.Field]crdt.Base) error {
	return counters.AddSeen(t, rc, f, seen)
}

// awaitsKey reports whether a problem, which may be nil, ends when an encryption key arrives.
func awaitsKey(p *model.Problem) bool { return p != nil && p.Code == txn.CodeKeyMissing }
