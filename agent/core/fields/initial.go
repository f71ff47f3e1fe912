package fields

import (
	"time"

	"github.com/entente-sync/entente/agent/core/conflicts"
	"github.com/entente-sync/entente/agent/core/fields/rules"
	"github.com/entente-sync/entente/agent/core/fields/sets"
	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

const codeInitialMismatch = "initial_sync.mismatch"

func (scalar) initialSync(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, val value.Value) error {
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	when := editTimeOf(rc, f, observed)
	if decided, err := recoverField(t, rc, f, observed, val, &want, when); err != nil || decided {
		return err
	}
	if decided, err := syncNewColumn(t, rc, f, observed, val, &want); err != nil || decided {
		return err
	}
	facts := rules.InitialScalar{
		Policy: rc.Sys.OnInitialSync, Pact: pactValueOf(t, rc, &want), Local: !val.IsNull(),
		Newer: !when.At.IsZero() && isAfter(t, rc, when.At, &want), ByAgent: writtenByAgent(rc, f), NumberOrURL: rc.Sys.Binding.UsesNumberOrURL(f),
		Rebuilt: rc.IsRebuilding(), Unpublished: mayBeUnpublishedEdit(t, rc, f, val, when),
		LocalUnsubscribed: showsUnsubscribe(rc, f, observed), PactUnsubscribed: t.IsUnsubscribe(&want),
	}
	switch facts.Decide() {
	case rules.InitialUseLocal:
		return replaceShared(t, rc, f, observed, val, &want, when)
	case rules.InitialEmitUnbased:
		return emitEdit(t, rc, f, observed, val, editBase{}, when)
	case rules.InitialHold:
		return holdMismatch(t, rc, f)
	}
	SetFirstValue(t, rc, f, observed, initialReason(rc, f)) // Plan writes the pact's value, if any
	return closeHoldIfReverted(t, rc, f)
}

func holdMismatch(t *txn.Txn, rc *record.Context, f crdt.Field) error {
	return record.HoldLocalEdit(t, rc, f, codeInitialMismatch, "the two sides have different values at initial sync; make them equal, or skip the hold to use the pact's value", false)
}

// replaceShared emits a local value over the version in r, which its user has never seen, and keeps that for restoring.
func replaceShared(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, val value.Value, r *crdt.Register, when history.EditTime) error {
	if replaced, ok := txn.ReadableValue(t, rc.Pact, r); ok && !rc.IsRebuilding() && !rc.Sys.Binding.UsesNumberOrURL(f) {
		if err := conflicts.KeepReplaced(t, rc, f, replaced); err != nil {
			return err
		}
	}
	return emitEditOver(t, rc, f, observed, val, r, when)
}

func (element) initialSync(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, val value.Value) error {
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	when := editTimeOf(rc, f, observed)
	if decided, err := recoverField(t, rc, f, observed, val, &want, when); err != nil || decided {
		return err
	}
	set := sets.StateOf(rc, f)
	if !set.BothFilled { // a mismatch stays held if a set has become empty since, as by this agent's write
		h, _, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
		if err != nil {
			return err
		}
		set.BothFilled = h.Code == codeInitialMismatch
	}
	hasShadow := rc.Shadow.Fields.Has(f)
	last, changed := history.LastChange(rc.Rec.History, rc.Sys.Binding.Locals(f))
	facts := rules.InitialElement{
		Policy: rc.Sys.OnInitialSync, Local: !val.IsNull(), Registered: !want.IsZero(),
		Newer:      changed && !last.Actor.Self && last.New.Equal(observed[last.Field]) && isAfter(t, rc, last.At, &want),
		BothFilled: set.BothFilled, SetSynced: set.Synced && !hasShadow, Rebuilt: rc.IsRebuilding(),
	}
	switch facts.Decide() {
	case rules.InitialUseLocal:
		return emitEditOver(t, rc, f, observed, val, &want, when)
	case rules.InitialHold:
		return record.HoldLocalEdit(t, rc, f, codeInitialMismatch, "only one side's set has this element at initial sync; make the sets equal, or skip the hold to use the pact's set", false)
	case rules.InitialRemove:
		_, _, err = emitFieldOp(t, rc, f, crdt.Absent(), editBase{}, when)
	case rules.InitialNothing, rules.InitialUsePact:
		err = closeHoldIfReverted(t, rc, f)
	}
	SetFirstValue(t, rc, f, observed, initialReason(rc, f)) // Plan writes the pact's value, if any
	return err
}

// initialReason returns why the local value of a field without a shadow is not shared. After a lost
// store, it is usually an older version.
func initialReason(rc *record.Context, f crdt.Field) shadow.Unshared {
	switch {
	case !rc.IsRebuilding():
		return shadow.UnsharedInitial
	case writtenByAgent(rc, f):
		return ""
	}
	return shadow.UnsharedDefault
}

// pactValueOf classifies the value of a register.
func pactValueOf(t *txn.Txn, rc *record.Context, r *crdt.Register) rules.PactValue {
	switch val, ok := txn.ReadableValue(t, rc.Pact, r); {
	case r.IsZero():
		return rules.PactUnwritten
	case !ok:
		return rules.PactUnreadable
	case val.IsNull():
		return rules.PactNull
	}
	return rules.PactSet
}

// isAfter reports whether a time on the system's clock is later than the version in r.
func isAfter(t *txn.Txn, rc *record.Context, at time.Time, r *crdt.Register) bool {
	return at.Add(-rc.ClockAhead).UnixMilli()-t.Self.AheadMillis > r.Op.Stamp.Millis()
}

// mayBeUnpublishedEdit reports whether a value may be a user's edit that was never published
// because the store was lost. Such a value is emitted without a base and with its own edit time, so
// that the merge decides and the loser is kept as a conflict.
func mayBeUnpublishedEdit(t *txn.Txn, rc *record.Context, f crdt.Field, val value.Value, when history.EditTime) bool {
	field, ok := rc.Pact.Field(f)
	last, changed := history.LastChange(rc.Rec.History, rc.Sys.Binding.Locals(f))
	isUserValue := !val.IsNull() || changed && !last.Actor.Automation // only a history distinguishes cleared from never set
	return ok && field.MayWrite(t.Config.Site) && isUserValue && !when.At.IsZero() && !writtenByAgent(rc, f)
}

// writtenByAgent reports whether the system attributes the current value of a field to the agent's
// account.
func writtenByAgent(rc *record.Context, f crdt.Field) bool {
	last, changed := history.LastChange(rc.Rec.History, rc.Sys.Binding.Locals(f))
	if changed {
		return last.Actor.Self
	}
	return rc.Rec.CreatedBy.Self && history.Covers(&rc.Sys.Capabilities, rc.Sys.Binding.Locals(f))
}
