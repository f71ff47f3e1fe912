package stages

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// unfollowIfGone unlinks a follower that is deleted, or whose followed record is erased, and reports whether it did.
func unfollowIfGone(p *plan.Planner) bool {
	if !p.Shadow.IsFollower() {
		return false
	}
	if p.Rec.Deleted {
		p.Do(plan.Unfollow{Reason: "it was deleted"})
		return true
	}
	if !p.IsErased(p.KeyOf(p.Shadow.Follows.Record, "")) {
		return false
	}
	p.Do(plan.Unfollow{Reason: "the shared record was erased"})
	return true
}

// discardStaleShadow drops a record's field shadows, and its open field write, if they date from
// before the store was restored from a backup. A lost, a damaged and a stale store then recover in
// the same way: the record has a link but no shadow (generation 0), and each field that differs from
// the pact is decided by the record's checkpoint and the system's history.
func discardStaleShadow(p *plan.Planner) {
	if p.IsRebuilding() || p.Shadow.Generation >= p.Self.Generation {
		return
	}
	plan.ForgetStale(p)
	p.EditShadow().Generation = 0
	in := p.OpenWrite()
	if in != nil && !in.AwaitsDriver() && !in.IsEntryWrite() && !in.AppliesDelete() {
		p.CloseWrite(in)
	}
	entries.UnlinkMissingCopies(p)
	plan.ExpandSets(p)
}

// resetRecreatedShadow drops the parts of an inherited shadow that do not apply to a recreated
// record. An empty field clears nothing at other sites, a different counter value is held instead
// of sent as a delta, and any System.OnInitialSync other than newest applies.
func resetRecreatedShadow(p *plan.Planner) {
	in := p.OpenWrite()
	plan.ExpandSets(p)
	b := p.Sys.Binding
	for _, f := range b.Fields() {
		observed, complete := p.Observed(f)
		was, written := p.Shadow.Field(f).Observed, in != nil && in.Fields.Get(f).Writes != nil
		if !complete || was == "" || was.Equal(observed) && !written {
			continue
		}
		switch val, problem := b.Get(f, observed); {
		case p.Revived && !model.IsCounter(p.Pact, f): // revive emits it
		case problem == nil && val.IsNull(), p.Sys.OnInitialSync != "" && p.Sys.OnInitialSync != model.InitialSyncNewest:
			p.EditShadow().Fields.Delete(f)
			if written {
				in.Fields.Delete(f)
				p.SaveWrite(in)
			}
		case model.IsCounter(p.Pact, f):
			plan.HoldAmbiguousCounter(p, f, crdt.OpID{})
		}
	}
}

// screen returns what may be done with a read, as far as that does not depend on the agent's writes or on the gate.
func screen(p *plan.Planner) plan.Mode {
	if p.IsErased(p.Key("")) {
		publishDueLink(p) // the erasure replaces it
		p.Do(plan.EraseAgain)
		return plan.Ignored
	}
	adopt(p)
	collectCommands(p)
	switch {
	case unfollowIfGone(p), repeatUnlink(p), lifecycle.RevokeIfUpserted(p):
		return plan.Ignored
	case !isComparable(p):
		return plan.Paused
	case p.Rec.Deleted:
		return plan.Deleted
	case lifecycle.MarkPresent(p), releaseIfReinserted(p):
		return plan.Ignored
	}
	discardStaleShadow(p)
	p.Do(plan.IndexReferences)
	return plan.Synced
}

// adopt finishes what [Identify] has decided for a record with the natural key of one that was deleted or is missing.
func adopt(p *plan.Planner) {
	if p.Recreated {
		resetRecreatedShadow(p)
	}
	switch {
	case p.Revived && p.Inherited && !p.Recreated: // it has only moved
		lifecycle.EmitUndelete(p, new(p.Life(p.ID)))
	case p.Revived:
		revive(p)
	}
}

// revive undeletes a shared record because a new local record has its natural key. It emits every mapped field, including empty ones,
// on top of the known versions, so that no value of the deleted record survives.
func revive(p *plan.Planner) {
	lifecycle.EmitCreated(p, new(p.Life(p.ID))) // first, because the hub treats an edit of a deleted record as a conflict
	plan.ExpandSets(p)
	if in := p.OpenWrite(); in != nil {
		confirmWrite(p, in)
	}
	plan.EmitRevived(p)
	p.LinkDue = plan.PlainLinkDue
	reportShared(p)
}

// isComparable prepares a read for comparison with the shadow. It reports false if the record is restricted, may be another record
// than the linked one, or was restored from a backup.
func isComparable(p *plan.Planner) bool {
	if p.Leftover { // an earlier link's entries are deleted in batches
		p.Do(plan.DropLeftovers)
		p.Requeue()
		return false
	}
	if p.Shadow.Generation < p.Self.Generation && p.LacksKeys(p.ID) { // recovering the shadow needs the pact's values
		return false
	}
	if plan.SaveNumber(p); lifecycle.ApplyRestriction(p) {
		return false
	}
	if plan.ExpandSets(p); lifecycle.HoldReusedKey(p) {
		return false
	}
	if plan.ForgetRecreatedFields(p) {
		plan.ExpandSets(p)
	}
	restore := lifecycle.DetectRestore(p)
	p.Released = restore == lifecycle.RestoreAccepted
	return restore != lifecycle.RestorePending
}

// releaseIfReinserted handles a linked record that exists again after another site's delete was applied, in a system that reuses local
// keys. With a natural key, it revives the deleted one. With a primary key it is a new record, and the result is true.
func releaseIfReinserted(p *plan.Planner) bool {
	if len(p.Pact.Key) == 0 || p.Sys.Capabilities.Archives || !p.Rec.Created.IsZero() { // such a record was restored
		return false
	}
	switch in := p.OpenWrite(); {
	case in == nil:
	case in.Kind != connectors.WriteDelete || in.AwaitsDriver():
		return false
	case p.Shadow.State() == shadow.Detached: // a tombstone has confirmed it
		p.CloseWrite(in)
	case in.State == plan.IntentDone && in.Revision != p.Rec.Revision:
		lifecycle.ConfirmOwnDelete(p)
	}
	if p.Shadow.State() != shadow.Detached {
		return false
	}
	if life := p.Life(p.ID); life.IsZero() || !plan.IsDeleted(&life) || p.IsOwnAuthor(life.Op.Author) {
		return false
	}
	if p.Pact.PrimaryKey {
		p.Do(plan.Unlink{Record: p.ID, Reason: "a new row has its primary key"})
		return true
	}
	if plan.Admit(p.Context, plan.Claim{}).Verdict == plan.Admitted {
		p.Transition(shadow.OnLocalUndelete)
		revive(p)
	}
	return false
}

// confirmWrites finds out which of the agent's writes the read shows, and passes it through the gate.
func confirmWrites(p *plan.Planner) plan.Mode {
	p.Before = appendStates(p.Before[:0], p) // no later stage changes the binding's fields
	if p.Shadow.State().IsOutOfScope() {     // its write may have been suspended
		p.ResumeWrite()
	}
	if plan.Attribute(p) {
		p.WaitBriefly("the feed may show that a change under Entente's account was its own")
		return plan.Ignored
	}
	wasExempt := p.Shadow.Exempt
	admission := lifecycle.AdmitLinked(p)
	if admission.Verdict == plan.Admitted {
		confirmAdmitted(p, p.OpenWrite())
	} else {
		confirmSilently(p, p.OpenWrite())
	}
	p.NeedsCheckpoint = p.NeedsCheckpoint || wasExempt != p.Shadow.Exempt // the link register has that flag
	if p.LinkDue == plan.CheckpointDue {
		emitFirstCheckpoint(p)
		p.NeedsCheckpoint = p.NeedsCheckpoint && !p.KeepsPosition(p.System) // a plain link has nothing else that could change
		p.Before = appendStates(p.Before[:0], p)
	}
	scope := lifecycle.UpdateScope(p, admission, p.OpenWrite())
	if p.Reentered = scope == lifecycle.Reentered; scope == lifecycle.Excluded {
		if p.LinkDue == plan.PlainLinkDue && p.Shadow.State().IsOutOfScope() { // it has a null link
			p.LinkDue = plan.LinkNotDue
		}
		return plan.Paused
	}
	return plan.Synced
}

// confirmAdmitted settles the unconfirmed writes, and then the open write in, which may be nil.
func confirmAdmitted(p *plan.Planner, in *plan.Intent) {
	if in != nil && p.CanRepeat(p.System, in) {
		p.Do(plan.RepeatWrite{Intent: in})
		return
	}
	late := plan.DetectLateUpdates(p, in)
	for _, f := range late.Overwritten {
		in.Fields.Delete(f)
	}
	p.Replaced = late.Replaced
	if plan.ReplayForgottenWrites(p, in); in == nil || in.AwaitsDriver() {
		return
	}
	needed := needsCheckpoint(p, in)
	confirmWrite(p, in)
	p.NeedsCheckpoint = needed && p.OpenWrite() == nil
	if in.Kind == connectors.WriteCreate && p.IsRebuilding() { // the intent is from a backup, and other writes followed
		plan.ReplayForgottenWrites(p, nil)
	}
}

// confirmSilently is confirmWrite for a record that the gate does not admit. If confirming would send or write anything, the write is
// suspended until the record is back in scope.
func confirmSilently(p *plan.Planner, in *plan.Intent) {
	switch {
	case in == nil || in.AwaitsDriver():
	case p.Shadow.State().IsOutOfScope(), !in.IsEntryWrite() && !in.AppliesDelete() && (p.CanRepeat(p.System, in) || plan.ConfirmMayEmit(p, in)):
		p.SuspendWrite(in)
	default:
		confirmWrite(p, in)
	}
}

// confirmWrite determines the outcome of a write from the record's current state. The write stays open if that shows none yet.
func confirmWrite(p *plan.Planner, in *plan.Intent) {
	p.LastWrite = in
	switch {
	case in.IsEntryWrite():
		entries.ConfirmWrite(p, in)
	case in.AppliesDelete():
		lifecycle.ConfirmDeleteWrite(p, in)
	case in.MayExist:
		p.CloseWrite(in)
	case in.Kind == connectors.WriteCreate:
		lifecycle.SwapLateCreate(p, in)
		p.Replaced = append(p.Replaced, plan.Confirm(p, in)...)
		p.Notify(effect.Notice{Kind: effect.NoticeCreated, Record: p.ID})
		p.Note("", journal.Created, crdt.OpID{}, "")
		p.CloseWrite(in)
	default:
		p.Replaced = append(p.Replaced, plan.Confirm(p, in)...)
		p.Notify(effect.Notice{Kind: effect.NoticeUpdated, Record: p.ID})
		p.CloseWrite(in)
	}
}

// publishDueLink publishes a new link without a checkpoint, unless that is done.
func publishDueLink(p *plan.Planner) {
	if p.LinkDue != plan.LinkNotDue {
		p.LinkDue = plan.LinkNotDue
		p.Do(plan.PublishPlainLink)
	}
}

// CompareFields returns the result of [plan.Compare] for a read of a linked record. Its actions must be discarded.
func CompareFields(p *plan.Planner) []plan.Difference {
	plan.ExpandSets(p)
	plan.Attribute(p) // an unknown author changes a reason, but hides no difference
	return plan.Compare(p, p.OpenWrite())
}
