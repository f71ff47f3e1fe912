package stages

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// deferSharing reports whether a record that is in scope must not be shared yet. It then opens a hold, unless the binding sends nothing,
// or the record only awaits a backfill or the decision about existing records.
func deferSharing(p *IdentifyInput) bool {
	unshared := awaitsBackfill(p) || sendsNoFields(p)
	p.CloseHoldWithCode(p.LocalID(), model.CodeKeyCollision) // the other row is gone
	if awaitDecision(p, unshared) || unshared || deferRow(p) {
		return true
	}
	held := lifecycle.HoldPossibleDuplicate(p.Planner, p.LocalID(), p.Local.OwnCreates) || holdIfLinksUnreadable(p) || awaitReference(p) ||
		p.ApplyBrake(model.BrakeCreateOut, p.LocalHold(p.LocalID(), "", "more records were to be shared within an hour than the limit allows"))
	if held && len(p.Pact.Key) == 0 {
		rememberExisting(p)
	}
	return held
}

// awaitDecision reports whether an existing record without a key waits, because the partner may have a copy of it. unshared means that it is
// not to be shared anyway, because it is too old or the binding sends nothing.
func awaitDecision(p *IdentifyInput, unshared bool) bool {
	if !p.IsGuarded(p.System) || p.DryRun || !p.Local.Existing && (!unshared || !p.Sys.PredatesBackfill(p.Rec)) {
		return false
	}
	switch phase := model.Phase(p.State.GetExisting().GetPhase()); {
	case phase.IsUndecided() && unshared:
		if p.Times.GetConnectedMillis() != 0 { // otherwise the lost store had the decision
			p.Do(plan.AwaitDecision{Kind: model.ExistingPassive, Item: p.Item()})
		}
	case phase.IsUndecided():
		if p.Do(plan.AnnounceExisting); p.Sys.OnExisting == model.ChooseCopy { // whichever system goes first
			p.Do(plan.CopyExisting)
			return false
		}
		p.Do(plan.AwaitDecision{Kind: model.ExistingWaiting, Item: p.Item()})
	case !phase.Links() || phase == model.PhaseLinked && !unshared:
		return false
	default:
		if p.Do(plan.IndexExisting); !unshared {
			p.Do(plan.AwaitDecision{Kind: model.ExistingIndexed, Item: p.Item()})
		}
	}
	return true
}

// holdIfLinksUnreadable holds a new record while the pact has links that a lost store sealed with an unavailable key.
func holdIfLinksUnreadable(p *IdentifyInput) bool {
	return p.HasUnreadableLinks(p.System, p.State) && p.HoldUnlessApproved(p.LocalHold(p.LocalID(), model.CodeLinkUnreadable,
		"the record may be shared already: the links of a lost store cannot be read without its recovery key"))
}

// awaitReference reports whether the record refers to an unshared parent, or to an unshared record of a type that precedes its own.
// Its hold is quiet while the agent reads that record.
// A target that turns out not to be shared holds the record only if the reference is required or part of an item.
func awaitReference(p *IdentifyInput) bool {
	for _, target := range p.Local.Unshared {
		p.Do(plan.RequestTarget{Target: target, Referrer: plan.LocalPlace(p.System, p.Rec.Key), IsParent: target.System == p.System})
	}
	d := p.Local.Reference
	if d != nil {
		p.AwaitDependency(p.LocalHold(p.LocalID(), model.CodeRefWaiting, "not shared yet: field "+string(d.Field)+" refers to "), d)
	}
	return d != nil
}

// share adds the record to the pact as p.ID. It emits the fields, the link, and last the lifecycle register, so that no other site creates
// an incomplete copy.
func share(p *IdentifyInput) {
	p.Do(plan.UnindexUnlinked)
	p.Link(p.Rec.Key, p.Self.Generation)
	plan.ExpandSets(p.Fields)
	plan.Share(p.Fields)
	p.Do(plan.IndexShared)
	emitFirstShadowDigest(p.Planner)
	markBackfill(p)
	if p.Sys.ShareNumber && (p.Local.Existing || p.Sys.HasTickets()) { // another site may link it by its number, or name it in the copy
		key, number := plan.NumberOf(p.Planner)
		p.Do(plan.EmitAfter{Op: plan.PolledOp(key, number)})
	}
	p.Do(plan.EmitAfter{Op: &plan.Op{
		Key: p.Key(crdt.FieldLifecycle), Value: crdt.Lifecycle{}.Value(), Ahead: p.ClockAhead, When: plan.EditTime{At: p.Rec.Created, Class: crdt.EvidenceHistory},
	}})
	reportShared(p.Planner)
}

// markBackfill emits the backfill register of a record that is being shared, unless a live edit caused the sharing.
func markBackfill(p *IdentifyInput) {
	updatedMillis := model.Millis(p.Rec.Updated)
	if p.ClockAhead.Abs() >= plan.MinClockCorrection {
		updatedMillis -= p.ClockAhead.Milliseconds()
	}
	mark := value.Bool(true)
	if p.Local.Existing && p.IsGuarded(p.System) && !p.DryRun { // other sites need it to recognize an existing record
		mark = value.Text(model.ExistingMark)
	} else if p.Rec.Updated.IsZero() || updatedMillis >= p.Times.GetBeforeMillis() {
		return
	}
	if key := p.Key(crdt.BackfillField(p.Config.Site, p.Config.Agent)); p.DesiredID(key).IsZero() {
		p.Do(plan.EmitAfter{Op: plan.PolledOp(key, mark)})
	}
}

// reportShared reports a newly shared record, and queues it in the agent's other systems.
func reportShared(p *plan.Planner) {
	p.Notify(effect.Notice{Kind: effect.NoticeShared, Record: p.ID})
	p.Note("", journal.Shared, crdt.OpID{}, "")
	p.Do(plan.WakeOtherSystems)
}

// sendsNoFields reports whether the binding sends nothing except record numbers and URLs.
func sendsNoFields(p *IdentifyInput) bool {
	for _, f := range p.Sys.Binding.Fields() {
		if p.Sys.Binding.Sends(f) && !p.Sys.Binding.UsesNumberOrURL(f) {
			return false
		}
	}
	return true
}
