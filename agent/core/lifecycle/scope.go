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

// A ScopeResult is the outcome of [UpdateScope].
type ScopeResult uint8

// The values of ScopeResult.
const (
	Excluded  ScopeResult = iota // this read must not be synced
	Included                     // this read is synced
	Reentered                    // like Included, but the record was out of scope until this read
)

// AdmitLinked passes a linked record through the gate. It ends the exemption of a record that matches,
// and of a user's copy that a lookup took for the result of a create.
func AdmitLinked(p *plan.Planner) plan.Admission {
	sh, by, in := p.Shadow, p.Rec.CreatedBy, p.OpenWrite()
	copied := in != nil && in.Kind == connectors.WriteCreate && in.Receipt.Key == "" && !by.Self && by != connectors.Actor{}
	a := plan.Admit(p.Context, plan.Claim{Linked: !copied && !sh.State().IsOutOfScope(), Exempt: sh.Exempt && !copied})
	if sh.Exempt && (a.Matches || copied) {
		p.EditShadow().Exempt = false
	}
	return a
}

// UpdateScope pauses or resumes a local record that exists and is not restricted. A record is
// paused while the gate does not admit it, and from the time that the delete policy was applied to it
// until it is undeleted. a is the result of [AdmitLinked], and in is the open write, or nil.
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
			return Excluded // pausing would close its hold
		}
	}
	leaveScope(p.Planner, a)
	return Excluded
}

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

// pause applies OnLeftScope or OnRemoteDelete, and closes the record's holds. They are opened again
// on resuming if they still apply. The hold of an ambiguous counter cannot be rediscovered, and stays
// while the record is out of scope: the difference would be taken for a delta.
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
	if trigger == shadow.OnRemoteDelete { // nothing else shows a rebuilt store that the row was kept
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

// syncHolds returns the holds of the linked record and of its fields, without those that only report something.
func syncHolds(p *plan.Planner) []*model.Hold {
	return lists.Without(p.Record(p.ID).Holds.Open, func(h *model.Hold) bool {
		return h.Field != "" && !p.Shadow.Fields.Has(h.Field) && !slices.Contains(p.Sys.Binding.Fields(), h.Field)
	})
}
