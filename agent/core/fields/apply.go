package fields

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// run computes a plan for the record in rc, and applies it. The caller starts the plan's write.
func run(t *txn.Txn, rc *record.Context, decide func(*plan.State) plan.Plan) (plan.Plan, error) {
	s := newState(t, rc)
	return runOn(t, rc, s, decide)
}

// runOn is run for a state that the caller has prepared.
func runOn(t *txn.Txn, rc *record.Context, s *plan.State, decide func(*plan.State) plan.Plan) (plan.Plan, error) {
	p := decide(s)
	for len(p.Needs) > 0 {
		if err := load(t, rc, s, p.Needs); err != nil {
			return plan.Plan{}, err
		}
		p = decide(s)
	}
	return p, apply(t, rc, s.Shadow, &p)
}

// apply makes the changes of a plan that was computed for the shadow sh. No other function changes the store on
// behalf of package plan.
func apply(t *txn.Txn, rc *record.Context, sh *shadow.Record, p *plan.Plan) error {
	for _, a := range p.Actions {
		if err := applyAction(t, rc, sh, a); err != nil {
			return err
		}
	}
	if p.Shadow != nil {
		*sh = *p.Shadow // in place, because the step's cache and the caller share sh
		t.MarkShadowDirty(rc.System, sh)
	}
	return nil
}

func applyAction(t *txn.Txn, rc *record.Context, sh *shadow.Record, action plan.Action) error {
	system, id := rc.System, sh.ID
	switch a := action.(type) {
	case plan.Emit:
		return record.EmitPlanned(t, system, a.Op)
	case plan.OpenHold:
		return waits.OpenHold(t, holdOf(system, id, a.Hold))
	case plan.RefuseWrite:
		return waits.Refuse(t, holdOf(system, id, a.Hold), model.RefusalCause{Parent: id, Subject: string(a.Field)})
	case plan.CloseHold:
		return closeHold(t, system, id, a)
	case plan.CountChange:
		return waits.CountForBrake(t, system, a.Brake)
	case plan.SetPass:
		if a.Pass == nil {
			return waits.DropPass(t, system, id, a.Field)
		}
		d := *a.Pass
		d.Field = a.Field
		return waits.Decide(t, system, id, d)
	case plan.SetLoop:
		return setLoop(t, system, id, a.Field, a.Loop)
	case plan.SetDefended:
		return SetDefended(t, system, id, a.Field, a.Edit)
	case plan.KeepOverwritten:
		if sh.IsFollower() {
			a.Reason = shadow.UnsharedFollower
		}
		return KeepOverwritten(t, rc, &Overwritten{
			Field: a.Field, Reason: a.Reason, User: a.User, Locals: a.Locals, Value: a.Value, Converted: a.Converted,
		})
	case plan.SaveUnconfirmed:
		return saveUnconfirmed(t, rc, a.Write)
	case plan.AwaitHub:
		return AwaitHub(t, rc.Pact.Name, a.Position)
	case plan.Reread:
		if a.AtMillis == 0 {
			return waits.EnqueueNow(t, system, model.KeyItem(sh.Key))
		}
		return waits.EnqueueAt(t, system, model.KeyItem(sh.Key), a.AtMillis)
	case plan.RereadLater:
		return waits.RetryLater(t, system, model.KeyItem(sh.Key), rc.Attempts, 0)
	case plan.RereadIfConflicted:
		return EnqueueIfConflicted(t, system, sh, rc.Key(""))
	case plan.WakeOtherSystems:
		return waits.EnqueueInOtherSystems(t, system, rc.Pact, id)
	case plan.Notify:
		t.AddEffect(effect.Notice{Kind: a.Kind, System: system, Pact: rc.Pact.Name, Record: id, Field: a.Field})
	case plan.Note:
		rc.JournalField(t, a.Field, a.Kind, a.Op, a.Code)
	case plan.ReportLateWrite:
		record.ReportLateWrite(t, rc, id, a.Field, "a write that had timed out took effect")
	default:
		return fmt.Errorf("agent core: unknown action %T", action)
	}
	return nil
}

func closeHold(t *txn.Txn, system string, id crdt.RecordID, a plan.CloseHold) error {
	if !a.Retry {
		return waits.CloseHold(t, system, id, a.Field)
	}
	h, _, err := waits.LoadHold(t, system, id, a.Field)
	if err != nil {
		return err
	}
	return waits.CloseForRetry(t, &h)
}

// saveUnconfirmed applies a [plan.SaveUnconfirmed], also to rc.Unconfirmed.
func saveUnconfirmed(t *txn.Txn, rc *record.Context, late *plan.Intent) error {
	if i := slices.IndexFunc(rc.Unconfirmed, func(in *plan.Intent) bool { return in.ID == late.ID }); i >= 0 {
		*rc.Unconfirmed[i] = *late
		late = rc.Unconfirmed[i]
	}
	if late.Fields.Len() == 0 {
		return record.DropUnconfirmed(t, rc, late)
	}
	return intents.SaveUnconfirmed(t, rc.System, late)
}

func holdOf(system string, id crdt.RecordID, h model.Hold) model.Hold {
	h.System, h.Record = system, id
	return h
}
