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

// This file has the Confirm stage, which gets every read of a linked record. It has two halves. First, screen sorts out the reads
// that cannot be synced as usual, such as the read of a deleted or restricted ticket. Then confirmWrites finds out which of the
// agent's own writes the read shows, and whether the record is still in scope.

// ConfirmInput is what [Confirm] reads.
type ConfirmInput struct {
	*Planners
	// NewLink describes a link that [Identify] or [WriteEnded] has just made. It is zero for an older link.
	NewLink NewLink
	// Owner has the signs that the record does not belong to this sync. It is loaded only if the system may have answered a create
	// with an older record.
	Owner plan.Ownership
	// Leftover is true if entry links of an earlier link remain to be deleted.
	Leftover bool
	// KeyUsedBefore is as in [lifecycle.RestoreInput].
	KeyUsedBefore bool
}

// Confirmed is the result of [Confirm].
type Confirmed struct {
	// Mode is what the later stages do with the read.
	Mode Mode
	// View is the record as the later stages see it. In the mode Synced, it has a field for each element of a set, and the true
	// actors in its history. In the other modes, Confirm may have stopped before either step.
	View plan.View
	// Findings is what the rules for fields need to tell a user's edit from other changes, such as the write that this read shows.
	Findings plan.Findings

	reentered        bool         // the record was out of scope until this read
	replaced         []crdt.Field // the fields for which the system has stored another value than the agent wrote
	entryWriteFailed bool         // the last write was of a comment or file, and had no effect
	shadowDigest     shadowDigestState
}

// A confirmation is one call of [Confirm], with the result so far.
type confirmation struct {
	*ConfirmInput
	out Confirmed
	// linkDue says whether a new link is still to be published.
	linkDue LinkDue
}

// Confirm decides whether the read of a linked record may be synced. It then finds out from the read which of the agent's open and
// unconfirmed writes have taken effect.
func Confirm(in *ConfirmInput) Confirmed {
	p := &confirmation{ConfirmInput: in, linkDue: in.NewLink.Due}
	p.Fields.Recreated, p.out.shadowDigest.published = in.NewLink.Recreated, in.NewLink.DigestPublished
	if p.linkDue != LinkNotDue {
		// A record that the agent has created is exempt: it syncs without matching the binding, until it first matches. The link
		// register has that flag. Deciding the flag now means that the link is published only once.
		lifecycle.AdmitLinked(p.Planner)
	}
	if p.out.Mode = screen(p); p.out.Mode == Synced {
		p.out.Mode = confirmWrites(p)
	}
	publishDueLink(p)
	p.out.View, p.out.Findings = p.View, p.Fields.Findings
	return p.out
}

// unfollowIfGone unlinks a follower, which is a ticket that only receives the status and the comments of another shared record.
// It does so if the follower was deleted or the followed record was erased, and reports whether it did.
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

// discardStaleShadow drops a record's field shadows, and its open write of fields, if they date from before the store was
// restored from a backup. A lost, a damaged and a stale store then recover in the same way. The record is rebuilding: it has a
// link but no field shadows, which generation 0 stands for. Each field that differs from the pact is decided by the record's
// shadow digest and the system's history.
func discardStaleShadow(p *Planners) {
	if p.IsRebuilding() || p.Shadow.Generation >= p.Self.Generation {
		return
	}
	plan.ForgetStale(p.Fields)
	p.EditShadow().Generation = 0
	in := p.OpenWrite()
	// A write in flight stays open, because its result is still to come. The write of an entry or of a delete stays open too.
	if in != nil && !in.AwaitsDriver() && !in.IsEntryWrite() && !in.AppliesDelete() {
		p.CloseWrite(in)
	}
	entries.UnlinkMissingCopies(p.Entries)
	p.View = plan.ExpandSets(p.Fields)
}

// resetRecreatedShadow adjusts the shadow that a recreated record has inherited, as when a user has deleted a contact and entered
// it again. The new record's values must not all count as edits of the old record:
//
// An empty field loses its shadow, so that it clears nothing at other sites. If System.OnInitialSync is set to a policy other
// than newest, every differing field loses its shadow, so that the policy decides. Otherwise a differing counter is held, and is
// not sent as a delta.
func resetRecreatedShadow(p *confirmation) {
	in := p.OpenWrite()
	p.View = plan.ExpandSets(p.Fields)
	b := p.Sys.Binding
	for _, f := range b.Fields() {
		observed, complete := p.Observed(f)
		was, written := p.Shadow.Field(f).Observed, in != nil && in.Fields.Get(f).Writes != nil
		// Skip a field that the read lacks, or that has no shadow. Also skip an unchanged field, unless the open write sets it.
		if !complete || was == "" || was.Equal(observed) && !written {
			continue
		}
		switch val, problem := b.Get(f, observed); {
		case p.NewLink.Revived && !model.IsCounter(p.Pact, f):
			// revive emits this field.
		case problem == nil && val.IsNull(), p.Sys.OnInitialSync.IsChosen():
			p.EditShadow().Fields.Delete(f)
			if written {
				in.Fields.Delete(f)
				p.SaveWrite(in)
			}
		case model.IsCounter(p.Pact, f):
			plan.HoldAmbiguousCounter(p.Fields, f, crdt.OpID{})
		}
	}
}

// screen returns the mode of a read, as far as the mode depends neither on the agent's writes nor on the gate. The result Synced
// is provisional: confirmWrites then decides.
func screen(p *confirmation) Mode {
	if p.IsErased(p.Key("")) {
		// The link is published first, so that the erasure replaces it.
		publishDueLink(p)
		p.Do(plan.EraseAgain)
		return Ignored
	}
	adopt(p)
	collectCommands(p.Planner, false)
	switch {
	case unfollowIfGone(p.Planner), repeatUnlink(p.Planner):
		return Ignored
	case lifecycle.RevokeIfUpserted(p.Planner, p.Owner):
		// The system has answered a create with an older record that must not sync. Its link has ended, and is not published.
		p.linkDue = LinkNotDue
		return Ignored
	case !isComparable(p):
		return Paused
	case p.Rec.Deleted:
		return Deleted
	case lifecycle.MarkPresent(p.Planner), releaseIfReinserted(p):
		// The read predates the record's deletion, or a new row has taken the key of the deleted row.
		return Ignored
	}
	discardStaleShadow(p.Planners)
	// Store which records this record refers to, so that they are deleted only after it.
	p.Do(plan.IndexReferences)
	return Synced
}

// adopt finishes the link of a record that has the natural key of a deleted or missing record. [Identify] has decided whether the
// record was recreated or has only moved, and whether it brings the shared record back.
func adopt(p *confirmation) {
	if p.NewLink.Recreated {
		resetRecreatedShadow(p)
	}
	switch {
	case p.NewLink.Revived && p.NewLink.Inherited && !p.NewLink.Recreated:
		// The record has only moved, so the agent takes back the delete, and the fields keep their shadows.
		lifecycle.EmitUndelete(p.Planner, new(p.Life(p.ID)))
	case p.NewLink.Revived:
		revive(p)
	}
}

// revive undeletes a shared record because a new local record has its natural key. It emits every mapped field, including empty ones,
// on top of the known versions, so that no value of the deleted record survives.
func revive(p *confirmation) {
	// The lifecycle goes first, because the hub treats an edit of a deleted record as a conflict.
	lifecycle.EmitCreated(p.Planner, new(p.Life(p.ID)))
	p.View = plan.ExpandSets(p.Fields)
	if in := p.OpenWrite(); in != nil {
		confirmWrite(p, in)
	}
	plan.EmitRevived(p.Fields)
	p.linkDue = PlainLinkDue
	reportShared(p.Planner)
}

// isComparable prepares a read for the comparison with the shadow, and reports whether that comparison may go ahead. It may not
// if the record is restricted, if its key may belong to another record now, or if the system seems to have been restored from a
// backup. The record also waits while entry links of an earlier link remain, or while a stale shadow lacks an encryption key.
func isComparable(p *confirmation) bool {
	if p.Leftover { // an earlier link's entries are deleted in batches
		p.Do(plan.DropLeftovers{Record: p.ID})
		p.Requeue()
		return false
	}
	if plan.AwaitColumns(p.Planner) {
		return false
	}
	if p.Shadow.Generation < p.Self.Generation && p.LacksKeys(p.ID) { // recovering the shadow needs the pact's values
		return false
	}
	if plan.SaveNumber(p.Planner); lifecycle.ApplyRestriction(p.Planner) {
		return false
	}
	p.View = plan.ExpandSets(p.Fields)
	if lifecycle.HoldReusedKey(p.Planner) {
		return false
	}
	// A column that was dropped and added again loses its shadow. ExpandSets, which presents each element of a set as a field,
	// depends on the shadow and must then run again.
	if plan.ForgetRecreatedFields(p.Fields) {
		p.View = plan.ExpandSets(p.Fields)
	}
	restore := lifecycle.DetectRestore(&lifecycle.RestoreInput{Planner: p.Planner, Fields: p.Fields, Entries: p.Entries, KeyUsedBefore: p.KeyUsedBefore})
	p.Fields.RestoreAccepted = restore == lifecycle.RestoreAccepted
	return restore != lifecycle.RestorePending
}

// releaseIfReinserted handles a linked record that exists again after the agent has applied another site's delete, in a system
// that reuses local keys. For example, the agent deleted row 7, and a user has inserted a row 7 again.
//
// If the pact has a primary key, the row is a new record. releaseIfReinserted then ends the link, and returns true. With any
// other natural key, the row revives the deleted shared record, and the result is false.
func releaseIfReinserted(p *confirmation) bool {
	if len(p.Pact.Key) == 0 || p.Sys.Capabilities.Archives || !p.Rec.Created.IsZero() {
		// Without a natural key, or in a system with an archive or with creation times, a record that is back was restored.
		return false
	}
	switch in := p.OpenWrite(); {
	case in == nil:
	case in.Kind != connectors.WriteDelete || in.AwaitsDriver():
		return false
	case p.Shadow.State() == shadow.Detached:
		// A tombstone has confirmed the agent's delete already.
		p.CloseWrite(in)
	case in.State == plan.IntentDone && in.Revision != p.Rec.Revision:
		// The delete has succeeded, and the row has another revision than the row that was deleted. So it was inserted since.
		lifecycle.ConfirmOwnDelete(p.Fields)
	}
	if p.Shadow.State() != shadow.Detached {
		return false
	}
	// Go on only if the shared record is deleted, and another agent has deleted it.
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

// confirmWrites passes the record through the gate, and finds out which of the agent's writes the read shows. It returns Synced
// if the record is in scope, and Paused if it is not. It returns Ignored if the agent must read more of the feed first.
func confirmWrites(p *confirmation) Mode {
	// The list of the binding's fields is final here, so saveShadowDigest can compare these states at the end of the read.
	p.out.shadowDigest.before = fieldStates(p.Planner)
	if p.Shadow.State().IsOutOfScope() {
		// The record's write may have been suspended when the record left the scope.
		p.ResumeWrite()
	}
	// A person may edit under the agent's account, as with a personal token. ownAccount lists the fields with such edits.
	corrected, ownAccount, wait := plan.Attribute(p.Fields)
	if wait {
		p.WaitBriefly("the feed may show that a change under Entente's account was its own")
		return Ignored
	}
	p.Rec, p.Fields.OwnAccount = corrected, ownAccount
	wasExempt := p.Shadow.Exempt
	admission := lifecycle.AdmitLinked(p.Planner)
	if admission.Verdict == plan.Admitted {
		confirmAdmitted(p, p.OpenWrite())
	} else {
		confirmSilently(p, p.OpenWrite())
	}
	// The link register has the flag Exempt, so a change of the flag must be published.
	p.out.shadowDigest.needed = p.out.shadowDigest.needed || wasExempt != p.Shadow.Exempt
	if p.linkDue == ShadowDigestDue {
		emitFirstShadowDigest(p.Planner)
		p.linkDue, p.out.shadowDigest.published = LinkNotDue, true
		// A table that keeps a position has links without shadow digests. The link that was just published is then complete.
		p.out.shadowDigest.needed = p.out.shadowDigest.needed && !p.KeepsPosition(p.System)
		p.out.shadowDigest.before = fieldStates(p.Planner)
	}
	scope := lifecycle.UpdateScope(p.Fields, admission, p.OpenWrite())
	if p.out.reentered = scope == lifecycle.Reentered; scope == lifecycle.Excluded {
		if p.linkDue == PlainLinkDue && p.Shadow.State().IsOutOfScope() {
			// A record that is out of scope has a null link register, which the new link must not replace.
			p.linkDue = LinkNotDue
		}
		return Paused
	}
	return Synced
}

// confirmAdmitted determines the outcome of the writes of a record that the gate admits. It first looks for the effects of updates
// that timed out earlier, and then confirms the open write (the intent in), which may be nil. If the open write is in doubt, and
// the system would apply it only once however often it is sent, the write is simply sent again.
func confirmAdmitted(p *confirmation, in *plan.Intent) {
	if in != nil && p.CanRepeat(p.System, in) {
		p.Do(plan.RepeatWrite{Intent: in})
		return
	}
	late := plan.DetectLateUpdates(p.Fields, in)
	for _, f := range late.Overwritten {
		in.Fields.Delete(f)
	}
	p.out.replaced = late.Replaced
	if plan.ReplayForgottenWrites(p.Fields, in); in == nil || in.AwaitsDriver() {
		return
	}
	needed := needsShadowDigest(p.Planner, in)
	confirmWrite(p, in)
	p.out.shadowDigest.needed = needed && p.OpenWrite() == nil
	if in.Kind == connectors.WriteCreate && p.IsRebuilding() {
		// The create's intent comes from a backup of the store, and the agent may have made further writes after that backup.
		plan.ReplayForgottenWrites(p.Fields, nil)
	}
}

// confirmSilently is confirmWrite for a record that the gate does not admit. Nothing may be sent from such a record or written to
// it. So if confirming would do either, the write is suspended until the record is back in scope. The intent in may be nil.
func confirmSilently(p *confirmation, in *plan.Intent) {
	maySendOrWrite := func() bool {
		writesFields := !in.IsEntryWrite() && !in.AppliesDelete()
		return writesFields && (p.CanRepeat(p.System, in) || plan.ConfirmMayEmit(p.Fields, in))
	}
	switch {
	case in == nil || in.AwaitsDriver():
	case p.Shadow.State().IsOutOfScope(), maySendOrWrite():
		p.SuspendWrite(in)
	default:
		confirmWrite(p, in)
	}
}

// confirmWrite determines the outcome of a write (the intent in) from the read. The write of an entry or of a delete stays open if
// the read shows no outcome yet.
func confirmWrite(p *confirmation, in *plan.Intent) {
	p.Fields.LastWrite = in
	switch {
	case in.IsEntryWrite():
		p.out.entryWriteFailed = !entries.ConfirmWrite(p.Entries, in)
	case in.AppliesDelete():
		lifecycle.ConfirmDeleteWrite(p.Planner, in)
	case in.MayExist:
		// No create was sent. The agent only looked for a copy that a lost store may have created, and has found this record.
		p.CloseWrite(in)
	case in.Kind == connectors.WriteCreate:
		lifecycle.SwapLateCreate(p.Fields, in)
		p.out.replaced = append(p.out.replaced, plan.Confirm(p.Fields, in)...)
		p.Notify(effect.Notice{Kind: effect.NoticeCreated, Record: p.ID})
		p.Note("", journal.Created, crdt.OpID{}, "")
		p.CloseWrite(in)
	default:
		p.out.replaced = append(p.out.replaced, plan.Confirm(p.Fields, in)...)
		p.Notify(effect.Notice{Kind: effect.NoticeUpdated, Record: p.ID})
		p.CloseWrite(in)
	}
}

// publishDueLink publishes a new link without a shadow digest, unless the link is published already.
func publishDueLink(p *confirmation) {
	if p.linkDue != LinkNotDue {
		p.linkDue = LinkNotDue
		p.Do(plan.PublishPlainLink)
	}
}

// CompareFields returns the fields in which the read of a linked record differs from the pact; see [plan.Compare]. The caller
// must discard the planner's actions.
func CompareFields(p *plan.FieldPlanner) []plan.Difference {
	p.View = plan.ExpandSets(p)
	// There is no need to wait for the feed. If the author of a change is unknown, only the reason for a difference may be wrong.
	p.Rec, p.OwnAccount, _ = plan.Attribute(p)
	return plan.Compare(p, p.OpenWrite())
}
