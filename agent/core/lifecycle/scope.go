package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file pauses a linked record that leaves the binding's scope, and resumes it when it comes back. For example, a user
// removes the label by which a ticket is shared, and later adds the label again. The gate (plan.Admit) decides whether a record
// may be shared. [AdmitLinked] asks the gate, and [UpdateScope] acts on the answer.

// A ScopeResult is the outcome of [UpdateScope].
type ScopeResult uint8

// The values of ScopeResult.
const (
	Excluded  ScopeResult = iota // this read must not be synced
	Included                     // this read is synced
	Reentered                    // like Included, but the record was out of scope until this read
)

// AdmitLinked passes a linked record through the gate, and ends the record's exemption if that no longer applies.
//
// A record that the agent created, or that an operator linked, is exempt: it syncs although it does not match the binding. The
// exemption ends when the record first matches. It also ends if a lookup took the record for the result of a create, but a user
// has made it, for example by cloning a ticket together with its correlation key.
func AdmitLinked(p *plan.Planner) plan.Admission {
	sh, by, in := p.Shadow, p.Rec.CreatedBy, p.OpenWrite()
	createUnanswered := in != nil && in.Kind == connectors.WriteCreate && in.Receipt.Key == ""
	// The system has not named the record as the create's result, and its creator is known and is not the agent.
	copied := createUnanswered && !by.Self && by != connectors.Actor{}
	a := plan.Admit(p.Context, plan.Claim{Linked: !copied && !sh.State().IsOutOfScope(), Exempt: sh.Exempt && !copied})
	if sh.Exempt && (a.Matches || copied) {
		p.EditShadow().Exempt = false
	}
	return a
}

// UpdateScope pauses or resumes a local record that exists and is not restricted. A record is paused while the gate does not
// admit it. A record that another side has deleted, and that on_delete has kept here, is paused until it is undeleted. a is the
// result of [AdmitLinked], and in is the open write, or nil.
func UpdateScope(p *plan.FieldPlanner, a plan.Admission, in *plan.Intent) ScopeResult {
	wasPaused := p.Shadow.State().IsPaused()
	if p.Shadow.State().IsDeletedElsewhere() {
		life := p.Life(p.ID)
		if plan.IsDeleted(&life) {
			plan.SaveRevisionOnly(p.Planner)
			return Excluded
		}
		resume(p.Planner, shadow.OnRemoteUndelete)
	}
	admitted := a.Verdict == plan.Admitted
	switch out := p.Shadow.State().IsOutOfScope(); {
	case admitted && !out:
		return Included
	case admitted:
		p.CloseHoldWithCode(p.Shadow.ID, model.CodeMatchFailed, model.CodeOtherPact)
		resume(p.Planner, shadow.OnEnteredScope)
		p.Do(plan.PublishPlainLink)
		return Reentered
	case out:
		plan.SaveRevisionOnly(p.Planner)
		ReportMatch(p.Planner, p.Shadow.ID, a)
		return Excluded
	case in != nil:
		return Excluded // confirm the open write first, and emit nothing meanwhile
	case !wasPaused:
		if plan.CaptureUnsubscribes(p) {
			// A contact's unsubscribe must be sent even if it takes the contact out of scope. It is still held or debounced, and
			// pausing the record would close its hold.
			return Excluded
		}
	}
	leaveScope(p.Planner, a)
	return Excluded
}

// leaveScope pauses a record that the gate no longer admits, and tells the other sites that the record is no longer synced here.
func leaveScope(p *plan.Planner, a plan.Admission) {
	plan.SaveRevisionOnly(p)
	p.Note("", journal.LeftScope, crdt.OpID{}, "")
	pause(p, shadow.OnLeftScope)
	ReportMatch(p, p.Shadow.ID, a)
	p.Do(plan.PublishNullLink)
}

// ReportMatch opens or closes the hold that shows why the gate refuses a record that a user may expect to be shared.
// id is the record's ID for holds.
func ReportMatch(p *plan.Planner, id crdt.RecordID, a plan.Admission) {
	switch a.Verdict {
	case plan.MatchFailed:
		p.OpenHold(p.LocalHold(id, model.CodeMatchFailed, a.Problem.Message+"; the record is not synced until the expression gives true"))
	case plan.OtherPact:
		h := p.LocalHold(id, model.CodeOtherPact, "the record is not shared in "+string(p.Pact.Name)+", because "+describeClaim(p))
		// The refusal is expected if the user has chosen to keep the two syncs apart. It still alerts if the record belongs to another
		// customer.
		h.Quiet = p.Origin.KeptApart && p.Origin.Customer == ""
		p.OpenHold(h)
	default:
		p.CloseHoldWithCode(id, model.CodeMatchFailed, model.CodeOtherPact)
	}
}

// describeClaim returns the reason for the verdict plan.OtherPact.
func describeClaim(p *plan.Planner) string {
	const remedy = "; to pass it on, share it by name"
	switch {
	case p.Claimant() != "":
		return "it belongs to " + string(p.Claimant())
	case p.Origin.FormerOwner != "":
		return "it came from " + p.Origin.FormerOwner + ", or was linked there" + remedy
	}
	return "Entente created it for an earlier sync, so it may be a former partner's" + remedy
}

// pause applies the trigger OnLeftScope or OnRemoteDelete, and closes the record's holds. The holds that still apply are opened
// again when the record resumes.
//
// A counter is ambiguous if the agent does not know whether its last write has changed the number. The hold of such a counter is an
// exception, and stays while the record is out of scope. The agent could not find its cause again, and would take the counter's
// difference for a user's change.
func pause(p *plan.Planner, trigger shadow.Trigger) {
	p.Transition(trigger)
	for _, h := range syncHolds(p) {
		if h.Code == model.CodeCounterAmbiguous {
			if trigger == shadow.OnLeftScope {
				continue
			}
			p.EditShadow().Fields.Delete(h.Field) // forces an initial sync if the record is undeleted
		}
		p.CloseHold(p.ID, h.Field)
	}
	p.DropApproval(p.ID, "")
	// The link register must exist, because nothing else would show a rebuilt store that the row was kept.
	if trigger == shadow.OnRemoteDelete {
		p.Do(plan.EnsureLink)
	}
	p.Do(plan.StopSyncing)
}

// resume ends a pause. Syncing continues as if the record had merely not been read for a while.
func resume(p *plan.Planner, trigger shadow.Trigger) {
	p.Transition(trigger)
	p.Note("", journal.ReenteredScope, crdt.OpID{}, "")
	p.Do(plan.ResumeSyncing)
}

// syncHolds returns the holds of the linked record and of its synced fields. It leaves out the holds on other registers, which
// only report something.
func syncHolds(p *plan.Planner) []*model.Hold {
	return lists.Without(p.Record(p.ID).Holds.Open, func(h *model.Hold) bool {
		return h.Field != "" && !p.Shadow.Fields.Has(h.Field) && !slices.Contains(p.Sys.Binding.Fields(), h.Field)
	})
}
