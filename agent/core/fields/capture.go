package fields

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/conflicts"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/loops"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Capture turns local edits into ops. It skips the fields of the open write in, which may be
// nil.
func Capture(t *txn.Txn, rc *record.Context, in *intents.Intent) error {
	if err := updateOversizeSetHolds(t, rc); err != nil {
		return err
	}
	for _, f := range rc.Sys.Binding.Fields() {
		if in != nil {
			if _, open := in.Fields[f]; open {
				continue
			}
		}
		if err := captureField(t, rc, f); err != nil {
			return err
		}
	}
	return nil
}

// captureField compares one field with its shadow.
func captureField(t *txn.Txn, rc *record.Context, f crdt.Field) error {
	if model.IsCounter(rc.Pact, f) {
		return CaptureCounter(t, rc, f)
	}
	b := rc.Sys.Binding
	observed, ok := model.TupleOf(rc.Rec.Fields, b.Locals(f))
	if !ok {
		return nil // the system did not return the field
	}
	if found, err := captureSideEffect(t, rc, f, observed); err != nil || found {
		return err
	}
	return captureValue(t, rc, f, observed)
}

// captureValue compares the local values of a field with its shadow.
func captureValue(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	b, sh := rc.Sys.Binding, rc.Shadow.Fields[f]
	if sh.Observed != nil && model.EqualTuple(observed, sh.Observed) {
		if sh.Debounce != nil { // the debounced edit was reverted
			record.SetShadowField(t, rc, f, observed, sh.Version)
		}
		return closeCaptureHold(t, rc, f, false)
	}
	if sh.Debounce == nil && atIntermediateStatus(rc, f, observed) && !changedByUser(rc, b.Locals(f)) { // a transition of ours that took effect late
		recordIntermediateStatus(t, rc, f, observed, t.SystemNow(rc.ClockAhead))
		return nil
	}
	if waits, err := debounceEdit(t, rc, f, observed); err != nil || waits {
		return err
	}
	return captureChange(t, rc, f, observed)
}

// captureChange handles a field whose local values differ from its shadow.
func captureChange(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	b, sh := rc.Sys.Binding, rc.Shadow.Fields[f]
	val, problem := OutgoingValue(rc, f, observed)
	if problem != nil && sh.Observed == nil && !b.Sends(f) {
		// The value would not be sent anyway. A write-only system is empty after a lost store.
		record.SetShadowField(t, rc, f, observed, sh.Version)
		return nil
	}
	if problem != nil {
		return refs.HoldUnmappableEdit(t, rc, f, problem)
	}
	hidden, err := addressHidden(t, rc, f, observed)
	if err != nil {
		return err
	}
	if hidden {
		record.SetShadowField(t, rc, f, observed, sh.Version)
		return nil
	}
	if sh.Observed != nil {
		if old, problem := b.Get(f, sh.Observed); problem == nil && old.Equal(val) {
			record.SetShadowField(t, rc, f, observed, sh.Version)
			return closeCaptureHold(t, rc, f, false)
		}
	}
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	if val, err = restoreTruncatedEnd(t, rc, f, observed, val); err != nil {
		return err
	}
	if wanted, ok := txn.ReadableValue(rc.Pact, &want); ok && wanted.Equal(val) {
		return errors.Join(record.AdoptRegister(t, rc, f, observed, &want), conflicts.CloseIfAgreed(t, rc, f), closeCaptureHold(t, rc, f, true)) // equal values do not conflict
	}
	if late, err := captureLateValue(t, rc, f, observed); err != nil || late {
		return err
	}
	if !b.Sends(f) {
		if sh.Observed != nil && !isEchoOfOwnWrite(t, rc, f, sh, observed) { // never drop an edit silently
			rc.JournalField(t, f, journal.Unsent, sh.Version.ID, "")
			t.AddEffect(effect.Notice{Kind: effect.NoticeUnsent, System: rc.System, Pact: rc.Pact.Name, Record: rc.Shadow.ID, Field: f})
		}
		record.SetShadowField(t, rc, f, observed, sh.Version)
		return nil
	}
	if isEchoOfOwnWrite(t, rc, f, sh, observed) {
		rc.JournalField(t, f, journal.Echo, sh.Version.ID, "echo.consequence")
		record.SetShadowField(t, rc, f, observed, sh.Version) // an echo updates only the shadow
		return closeCaptureHold(t, rc, f, true)
	}
	when := editTimeOf(rc, f, observed)
	if sh.Observed == nil && sh.Version.ID.IsZero() {
		return initialSyncField(t, rc, f, observed, val, &want, when)
	}
	if val, problem = mergeLossyEdit(rc, f, sh, observed, val, &want); problem != nil {
		return record.HoldLocalEdit(t, rc, f, problem.Code, problem.Message, problem.Keep)
	}
	if held, err := loops.Detect(t, rc, f, observed, val, when); err != nil || held {
		return err
	}
	if stopped, err := brakes.Apply(t, model.BrakeChangeOut, holds.Hold{
		System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Outgoing: true,
		Message: "more fields were changed here within an hour than the brake lets travel",
	}); err != nil || stopped {
		return err
	}
	return captureEdit(t, rc, f, observed, val, EditBase{Version: sh.Version}, when)
}

// closeCaptureHold closes the hold of a field whose local edit was emitted or reverted. The hold of
// an op that the hub refused stays until the field is edited again.
func closeCaptureHold(t *txn.Txn, rc *record.Context, f crdt.Field, edited bool) error {
	h, ok, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err != nil || !ok {
		return err
	}
	if !edited && (!h.Outgoing || !h.Version.IsZero()) {
		return closeRevertHold(t, rc, &h)
	}
	return holds.Close(t, rc.System, rc.Shadow.ID, f)
}

// isEchoOfOwnWrite reports whether the agent's account wrote the observed value, or an automation
// normalized the agent's write. Other changes are edits or side effects; see captureSideEffect.
func isEchoOfOwnWrite(t *txn.Txn, rc *record.Context, f crdt.Field, sh shadow.Field, observed model.Tuple) bool {
	locals := rc.Sys.Binding.Locals(f)
	if !model.HistoryCovers(&rc.Sys.Capabilities, locals) || sh.Observed == nil && sh.Version.ID.IsZero() {
		return false
	}
	if sh.Debounce != nil || rc.Released {
		return false // the change began as a user's edit
	}
	if !rc.Sys.Binding.Receives(f) {
		return false // the system is the only source of the field
	}
	last, ok := model.LastChange(rc.Rec.History, locals)
	if !ok || !last.New.Equal(observed[last.Field]) {
		return false
	}
	if last.Actor.Self {
		return true
	}
	since := last.At.UnixMilli() - sh.WroteMillis
	return last.Actor.Automation && sh.WroteMillis > 0 && since <= t.Config.EchoWindowOrDefault().Milliseconds() && normalized(rc, f, observed, sh.Observed)
}

// changedByUser reports whether the history shows that a user changed locals after both the last
// capture and the agent's last write. Changes by automations are skipped, because they may have
// reacted to the user's edit.
func changedByUser(rc *record.Context, locals []string) bool {
	for _, c := range slices.Backward(rc.Rec.History) {
		switch {
		case c.ID == rc.Shadow.HistoryID && c.ID != "": // changes of set elements have no ID
			return false
		case !slices.Contains(locals, c.Field), c.Actor.Automation:
			continue
		}
		return !c.Actor.Self
	}
	return false
}

// initialSyncField decides between the local value and the pact's value of a field that has no
// shadow yet. It causes no conflict record: a winning local value is emitted on top of the pact's
// version.
func initialSyncField(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, val value.Value, want *crdt.Register, when model.EditTime) error {
	if rc.Shadow.Generation == 0 {
		decided, err := recoverField(t, rc, f, observed, val, want, when)
		if err != nil {
			return err
		}
		if decided {
			return nil
		}
	}
	if _, element := f.ElementOf(); element {
		return initialSyncElement(t, rc, f, observed, val, want, when)
	}
	if rc.Shadow.Generation == 0 && MayBeUnpublishedEdit(t, rc, f, val, when) {
		return captureEdit(t, rc, f, observed, val, EditBase{}, when)
	}
	if want.IsZero() {
		if val.IsNull() {
			record.SetShadowField(t, rc, f, observed, shadow.Version{})
			return closeCaptureHold(t, rc, f, false)
		}
		return captureEdit(t, rc, f, observed, val, EditBase{}, when)
	}
	wanted, ok := txn.ReadableValue(rc.Pact, want)
	localWins := false
	policy := rc.Sys.OnInitialSync
	if rc.Shadow.Generation == 0 && writtenByAgent(rc, f) {
		policy = model.InitialSyncPact // the agent wrote this value before its store was lost
	}
	if rc.Sys.Binding.UsesNumberOrURL(f) {
		policy = model.InitialSyncLocal // only this system knows its number and URL
	}
	switch policy {
	case model.InitialSyncLocal:
		localWins = !val.IsNull()
	case model.InitialSyncPact:
	case model.InitialSyncHold:
		if ok && !wanted.IsNull() && !val.IsNull() {
			return record.HoldLocalEdit(t, rc, f, "initial_sync.mismatch", "both sides had a value when they first met", false)
		}
		localWins = ok && wanted.IsNull()
	default:
		at := when.At.Add(-rc.ClockAhead).UnixMilli() - t.Self.AheadMillis
		localWins = !val.IsNull() && !when.At.IsZero() && at > want.Op.Stamp.Millis()
		localWins = localWins && !writtenByAgent(rc, f) // the agent's write of an older version
	}
	if !localWins {
		record.SetShadowField(t, rc, f, observed, shadow.Version{}) // pipeline.reconcileRecord writes the pact's value
		return closeCaptureHold(t, rc, f, false)
	}
	version, err := t.ShadowVersionOf(want)
	if err != nil {
		return err
	}
	return captureEdit(t, rc, f, observed, val, EditBase{Version: version}, when)
}

// MayBeUnpublishedEdit reports whether a value may be a user's edit that was never published
// because the store was lost. Such a value is emitted without a base and with its own edit time, so
// that the merge decides and the loser is kept as a conflict.
func MayBeUnpublishedEdit(t *txn.Txn, rc *record.Context, f crdt.Field, val value.Value, when model.EditTime) bool {
	field, ok := rc.Pact.Field(f)
	last, changed := model.LastChange(rc.Rec.History, rc.Sys.Binding.Locals(f))
	isUserValue := !val.IsNull() || changed && !last.Actor.Automation // only a history distinguishes cleared from never set
	return ok && field.MayWrite(t.Config.Site) && isUserValue && !when.At.IsZero() && !writtenByAgent(rc, f)
}

// writtenByAgent reports whether the system attributes the current value of a field to the agent's
// account.
func writtenByAgent(rc *record.Context, f crdt.Field) bool {
	last, changed := model.LastChange(rc.Rec.History, rc.Sys.Binding.Locals(f))
	if changed {
		return last.Actor.Self
	}
	return rc.Rec.CreatedBy.Self && model.HistoryCovers(&rc.Sys.Capabilities, rc.Sys.Binding.Locals(f))
}

// EditBase is the version that an edit was made on.
type EditBase struct {
	Version shadow.Version
	// inDoubt means that it is unknown which version the user saw. The op gets the lowest possible
	// base, no predecessor, and a stamp above every candidate version.
	inDoubt bool
	Above   crdt.Stamp
}

// captureEdit emits a local edit and records the new version in the shadow.
func captureEdit(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, val value.Value, base EditBase, when model.EditTime) error {
	op, ok, err := EmitEdit(t, rc, f, val, base, when)
	if err != nil || !ok {
		return err
	}
	rc.Shadow.Fields[f] = keepEchoPair(rc, f, shadow.Field{Observed: observed, Version: op})
	t.MarkShadowDirty(rc.System, rc.Shadow)
	t.AddEffect(effect.Notice{Kind: effect.NoticeEdit, System: rc.System, Pact: rc.Pact.Name, Record: rc.Shadow.ID, Field: f})
	return errors.Join(closeCaptureHold(t, rc, f, true), queue.EnqueueInOtherSystems(t, rc.System, rc.Pact.Name, rc.Shadow.ID))
}

// EmitEdit validates a local edit and emits its op. It returns false if it opened a hold instead.
func EmitEdit(t *txn.Txn, rc *record.Context, f crdt.Field, val value.Value, base EditBase, when model.EditTime) (shadow.Version, bool, error) {
	field, ok := rc.Pact.FieldForRegister(f)
	if !ok || !field.MayWrite(t.Config.Site) {
		return shadow.Version{}, false, record.HoldLocalEdit(t, rc, f, pact.ReasonWriter, "the pact does not let this site write the field", false)
	}
	if err := pact.CheckRegister(field, rc.Key(f), val); err != nil {
		return shadow.Version{}, false, record.HoldLocalEdit(t, rc, f, pact.ReasonValue, err.Error(), false)
	}
	version, err := t.FillVersionOrigin(rc.Key(f), base.Version)
	if err != nil {
		return shadow.Version{}, false, err
	}
	d := ops.Spec{
		Key: rc.Key(f), Value: val, System: rc.System, Ahead: rc.ClockAhead, When: when,
		Base: version.Base(), Above: max(version.Stamp, base.Above),
	}
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return shadow.Version{}, false, err
	}
	saw, err := t.BaseCovers(d.Base, &want)
	if err != nil {
		return shadow.Version{}, false, err
	}
	if saw || base.inDoubt {
		d.Above = max(d.Above, want.Op.Stamp)
	}
	if base.inDoubt {
		d.Base.Pred, version = crdt.OpID{}, shadow.Version{}
	}
	op, ok, err := ops.Emit(t, d)
	if err != nil || !ok {
		return op, ok, err
	}
	return op, true, conflicts.RecordDefendedEdit(t, rc, field, op.ID, version)
}
