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

// This file has the last part of [Identify], for a record that is in scope and new to the pact, such as a new ticket. deferSharing
// checks whether the record must wait, and share adds it to the pact.
//
// An operator decides once for the system whether existing records are copied, or are linked to copies that were made by hand. The
// phase says how far that has come.

// deferSharing reports whether a record that is in scope must not be shared yet. Usually the record then gets a hold. It gets no
// hold if the binding sends nothing, or if the record only awaits a backfill or the decision about existing records.
func deferSharing(p *IdentifyInput) bool {
	if lifecycle.IsRejectedRow(p.Planner) { // it is shared as deleted, so it needs no other record
		return false
	}
	unshared := awaitsBackfill(p) || sendsNoFields(p)
	// No shared record has this row's primary key any more, so an earlier collision is over.
	p.CloseHoldWithCode(p.LocalID(), model.CodeKeyCollision)
	if awaitDecision(p, unshared) || unshared || lifecycle.HoldAddedRow(p.Planner) || deferRow(p) || plan.HoldShareForMigration(p.Fields) {
		return true
	}
	held := lifecycle.HoldPossibleDuplicate(p.Planner, p.LocalID(), p.Local.OwnCreates) || holdIfLinksUnreadable(p) || awaitReference(p) ||
		p.ApplyBrake(model.BrakeCreateOut, p.LocalHold(p.LocalID(), "", "more records were to be shared within an hour than the limit allows"))
	if held && len(p.Pact.Key) == 0 {
		rememberExisting(p)
	}
	return held
}

// awaitDecision handles a record that is older than the sync and has no natural key. The partner may have a copy of such a ticket
// that somebody made by hand, so an operator must decide whether existing records are copied or linked. awaitDecision reports
// whether the record is kept back, either for that decision or for the linking that follows it.
//
// unshared is true if the record is not to be shared anyway, because it is too old or the binding sends nothing. Such a record
// can still be linked.
func awaitDecision(p *IdentifyInput, unshared bool) bool {
	isOld := func() bool { return p.Local.Existing || unshared && p.Sys.PredatesBackfill(p.Rec) }
	// A system is guarded if it takes part in that decision.
	if !p.IsGuarded(p.System) || p.DryRun || !isOld() {
		return false
	}
	switch phase := model.Phase(p.State.GetExisting().GetPhase()); {
	case phase.IsUndecided() && unshared:
		// The time of connection is 0 in a store that replaces a lost store. The decision was then made in the lost store.
		// Otherwise the record is listed as passive: it is not shared, but may be linked after the decision.
		if p.Times.GetConnectedMillis() != 0 {
			p.Do(plan.AwaitDecision{Kind: model.ExistingPassive, Item: p.Item()})
		}
	case phase.IsUndecided():
		// Tell the other sites that this system has existing records. The order of these announcements decides which system goes
		// first.
		if p.Do(plan.AnnounceExisting); p.Sys.OnExisting == model.ChooseCopy {
			// The binding says to copy, so it does not matter which system's records go first.
			p.Do(plan.CopyExisting)
			return false
		}
		p.Do(plan.AwaitDecision{Kind: model.ExistingWaiting, Item: p.Item()})
	case !phase.Links() || phase == model.PhaseLinked && !unshared:
		// Existing records are copied, or the linking is over and the remaining records are shared.
		return false
	default:
		// Existing records are being linked. The record is indexed by the values that it is to be linked by, such as its title. If
		// it finds no counterpart, it is shared afterward, unless it is not to be shared anyway.
		if p.Do(plan.IndexExisting); !unshared {
			p.Do(plan.AwaitDecision{Kind: model.ExistingIndexed, Item: p.Item()})
		}
	}
	return true
}

// holdIfLinksUnreadable holds a new record while the pact has link registers that a lost store has sealed with a key that the
// agent lacks. The record may be shared already. The result is true if the record is held, which an operator's approval ends.
func holdIfLinksUnreadable(p *IdentifyInput) bool {
	return p.HasUnreadableLinks(p.System, p.State) && p.HoldUnlessApproved(p.LocalHold(p.LocalID(), model.CodeLinkUnreadable,
		"the record may be shared already: the links of a lost store cannot be read without its recovery key"))
}

// awaitReference asks for the unshared records that this record refers to, and reports whether this record waits for one of them.
// Those targets are its parent, and records of a type that precedes its own type. For example, a subtask waits for its parent.
//
// The hold is quiet while the agent reads the target. If the target turns out not to be shared, the record stays held only if the
// reference is required or is part of an item, such as the product in an order line.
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
	// The index of natural keys now gets the shared record in place of the unlinked local record.
	p.Do(plan.UnindexUnlinked)
	life := crdt.Lifecycle{Deleted: lifecycle.IsRejectedRow(p.Planner)}
	held, _ := p.Hold(p.LocalID(), "")
	p.Link(p.ID, p.Rec.Key, p.Self.Generation)
	p.View = plan.ExpandSets(p.Fields)
	plan.Share(p.Fields)
	p.Do(plan.IndexShared)
	emitFirstShadowDigest(p.Planner)
	markBackfill(p)
	if p.Sys.ShareNumber && (p.Local.Existing || p.Sys.HasTickets()) {
		// Another site may link the record by its number, or name that number in the copy.
		key, number := plan.NumberOf(p.Planner)
		p.Do(plan.EmitAfter{Op: plan.PolledOp(key, number)})
	}
	if life.Deleted {
		life.Seen = plan.SeenVersions(p.Fields)
	}
	created := plan.EditTime{At: p.Rec.Created, Class: crdt.EvidenceHistory}
	if p.Rec.Created.IsZero() && !p.Pact.PrimaryKey { // a later sync must not take the record for one that was entered again
		created.Class = crdt.EvidencePoll
	}
	p.Do(plan.EmitAfter{Op: &plan.Op{Key: p.Key(crdt.FieldLifecycle), Value: life.Value(), Ahead: p.ClockAhead, When: created, Old: life.Deleted || !isNewRecord(p)}})
	if life.Deleted {
		p.Do(plan.NoteRejected{FoundMillis: held.SinceMillis})
	}
	reportShared(p.Planner)
}

// isNewRecord reports whether the record being shared is known to have been added to its system since the sync began.
func isNewRecord(p *IdentifyInput) bool {
	switch {
	case p.Local.Existing, p.Local.Selected, p.Backfill:
		return false
	case p.Rec.Created.IsZero():
		// With a condition, the record may be an old record that an edit has brought into scope.
		return p.State.InitialScanDone && !p.Sys.HasMatch
	}
	return model.Millis(p.Rec.Created)-p.ClockAhead.Milliseconds() >= p.Times.GetConnectedMillis()
}

// markBackfill tells the other sites that the record being shared is old, by setting its backfill register. It does nothing if a
// recent edit, and not a backfill, has caused the sharing. The other sites write an old record without notifying their users. An
// existing record that may have a handmade copy always gets the register, with a special value.
func markBackfill(p *IdentifyInput) {
	updatedMillis := model.Millis(p.Rec.Updated)
	if p.ClockAhead.Abs() >= plan.MinClockCorrection {
		updatedMillis -= p.ClockAhead.Milliseconds()
	}
	mark := value.Bool(true)
	if p.Local.Existing && p.IsGuarded(p.System) && !p.DryRun {
		// Other sites recognize an existing record by this value.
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
