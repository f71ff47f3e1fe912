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

// ConfirmInput is what [Confirm] reads.
type ConfirmInput struct {
	*Planners
	// NewLink describes a link that [Identify] or [WriteEnded] has just made. It is zero for an older link.
	NewLink NewLink
	// Owner is loaded only if the system may have answered a create with an older record.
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
	// Findings is for the rules for fields.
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

// Confirm decides whether the read of a linked record may be synced. It then settles the agent's open and unconfirmed writes by
// what the read shows.
func Confirm(in *ConfirmInput) Confirmed {
	p := &confirmation{ConfirmInput: in, linkDue: in.NewLink.Due}
	p.Fields.Recreated, p.out.shadowDigest.published = in.NewLink.Recreated, in.NewLink.DigestPublished
	if p.linkDue != LinkNotDue {
		lifecycle.AdmitLinked(p.Planner) // the link then has its final exemption, and is published only once
	}
	if p.out.Mode = screen(p); p.out.Mode == Synced {
		p.out.Mode = confirmWrites(p)
	}
	publishDueLink(p)
	p.out.Findings = p.Fields.Findings
	return p.out
}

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
// the pact is decided by the record's shadow digest and the system's history.
func discardStaleShadow(p *Planners) {
	if p.IsRebuilding() || p.Shadow.Generation >= p.Self.Generation {
		return
	}
	plan.ForgetStale(p.Fields)
	p.EditShadow().Generation = 0
	in := p.OpenWrite()
	if in != nil && !in.AwaitsDriver() && !in.IsEntryWrite() && !in.AppliesDelete() {
		p.CloseWrite(in)
	}
	entries.UnlinkMissingCopies(p.Entries)
	plan.ExpandSets(p.Fields)
}

// resetRecreatedShadow drops the parts of an inherited shadow that do not apply to a recreated
// record. An empty field clears nothing at other sites, a different counter value is held instead
// of sent as a delta, and any System.OnInitialSync other than newest applies.
func resetRecreatedShadow(p *confirmation) {
	in := p.OpenWrite()
	plan.ExpandSets(p.Fields)
	b := p.Sys.Binding
	for _, f := range b.Fields() {
		observed, complete := p.Observed(f)
		was, written := p.Shadow.Field(f).Observed, in != nil && in.Fields.Get(f).Writes != nil
		if !complete || was == "" || was.Equal(observed) && !written {
			continue
		}
		switch val, problem := b.Get(f, observed); {
		case p.NewLink.Revived && !model.IsCounter(p.Pact, f): // revive emits it
		case problem == nil && val.IsNull(), p.Sys.OnInitialSync != "" && p.Sys.OnInitialSync != model.InitialSyncNewest:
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

// screen returns what may be done with a read, as far as that does not depend on the agent's writes or on the gate.
func screen(p *confirmation) Mode {
	if p.IsErased(p.Key("")) {
		publishDueLink(p) // the erasure replaces it
		p.Do(plan.EraseAgain)
		return Ignored
	}
	adopt(p)
	collectCommands(p.Planner, false)
	switch {
	case unfollowIfGone(p.Planner), repeatUnlink(p.Planner):
		return Ignored
	case lifecycle.RevokeIfUpserted(p.Planner, p.Owner):
		p.linkDue = LinkNotDue
		return Ignored
	case !isComparable(p):
		return Paused
	case p.Rec.Deleted:
		return Deleted
	case lifecycle.MarkPresent(p.Planner), releaseIfReinserted(p):
		return Ignored
	}
	discardStaleShadow(p.Planners)
	p.Do(plan.IndexReferences)
	return Synced
}

// adopt finishes what [Identify] has decided for a record with the natural key of one that was deleted or is missing.
func adopt(p *confirmation) {
	if p.NewLink.Recreated {
		resetRecreatedShadow(p)
	}
	switch {
	case p.NewLink.Revived && p.NewLink.Inherited && !p.NewLink.Recreated: // it has only moved
		lifecycle.EmitUndelete(p.Planner, new(p.Life(p.ID)))
	case p.NewLink.Revived:
		revive(p)
	}
}

// revive undeletes a shared record because a new local record has its natural key. It emits every mapped field, including empty ones,
// on top of the known versions, so that no value of the deleted record survives.
func revive(p *confirmation) {
	lifecycle.EmitCreated(p.Planner, new(p.Life(p.ID))) // first, because the hub treats an edit of a deleted record as a conflict
	plan.ExpandSets(p.Fields)
	if in := p.OpenWrite(); in != nil {
		confirmWrite(p, in)
	}
	plan.EmitRevived(p.Fields)
	p.linkDue = PlainLinkDue
	reportShared(p.Planner)
}

// isComparable prepares a read for comparison with the shadow. It reports false if the record is restricted, may be another record
// than the linked one, or was restored from a backup.
func isComparable(p *confirmation) bool {
	if p.Leftover { // an earlier link's entries are deleted in batches
		p.Do(plan.DropLeftovers)
		p.Requeue()
		return false
	}
	if p.Shadow.Generation < p.Self.Generation && p.LacksKeys(p.ID) { // recovering the shadow needs the pact's values
		return false
	}
	if plan.SaveNumber(p.Planner); lifecycle.ApplyRestriction(p.Planner) {
		return false
	}
	if plan.ExpandSets(p.Fields); lifecycle.HoldReusedKey(p.Planner) {
		return false
	}
	if plan.ForgetRecreatedFields(p.Fields) {
		plan.ExpandSets(p.Fields)
	}
	restore := lifecycle.DetectRestore(&lifecycle.RestoreInput{Planner: p.Planner, Fields: p.Fields, Entries: p.Entries, KeyUsedBefore: p.KeyUsedBefore})
	p.Fields.RestoreAccepted = restore == lifecycle.RestoreAccepted
	return restore != lifecycle.RestorePending
}

// releaseIfReinserted handles a linked record that exists again after another site's delete was applied, in a system that reuses local
// keys. With a natural key, it revives the deleted one. With a primary key it is a new record, and the result is true.
func releaseIfReinserted(p *confirmation) bool {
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
		lifecycle.ConfirmOwnDelete(p.Fields)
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
func confirmWrites(p *confirmation) Mode {
	p.out.shadowDigest.before = fieldStates(p.Planner) // no later stage changes the binding's fields
	if p.Shadow.State().IsOutOfScope() {               // its write may have been suspended
		p.ResumeWrite()
	}
	ownAccount, wait := plan.Attribute(p.Fields)
	if wait {
		p.WaitBriefly("the feed may show that a change under Entente's account was its own")
		return Ignored
	}
	p.Fields.OwnAccount = ownAccount
	wasExempt := p.Shadow.Exempt
	admission := lifecycle.AdmitLinked(p.Planner)
	if admission.Verdict == plan.Admitted {
		confirmAdmitted(p, p.OpenWrite())
	} else {
		confirmSilently(p, p.OpenWrite())
	}
	p.out.shadowDigest.needed = p.out.shadowDigest.needed || wasExempt != p.Shadow.Exempt // the link register has that flag
	if p.linkDue == ShadowDigestDue {
		emitFirstShadowDigest(p.Planner)
		p.linkDue, p.out.shadowDigest.published = LinkNotDue, true
		p.out.shadowDigest.needed = p.out.shadowDigest.needed && !p.KeepsPosition(p.System) // a plain link has nothing else that could change
		p.out.shadowDigest.before = fieldStates(p.Planner)
	}
	scope := lifecycle.UpdateScope(p.Fields, admission, p.OpenWrite())
	if p.out.reentered = scope == lifecycle.Reentered; scope == lifecycle.Excluded {
		if p.linkDue == PlainLinkDue && p.Shadow.State().IsOutOfScope() { // it has a null link
			p.linkDue = LinkNotDue
		}
		return Paused
	}
	return Synced
}

// confirmAdmitted settles the unconfirmed writes, and then the open write in, which may be nil.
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
	if in.Kind == connectors.WriteCreate && p.IsRebuilding() { // the intent is from a backup, and other writes followed
		plan.ReplayForgottenWrites(p.Fields, nil)
	}
}

// confirmSilently is confirmWrite for a record that the gate does not admit. If confirming would send or write anything, the write is
// suspended until the record is back in scope.
func confirmSilently(p *confirmation, in *plan.Intent) {
	switch {
	case in == nil || in.AwaitsDriver():
	case p.Shadow.State().IsOutOfScope(), !in.IsEntryWrite() && !in.AppliesDelete() && (p.CanRepeat(p.System, in) || plan.ConfirmMayEmit(p.Fields, in)):
		p.SuspendWrite(in)
	default:
		confirmWrite(p, in)
	}
}

// confirmWrite determines the outcome of a write from the record's current state. The write stays open if that shows none yet.
func confirmWrite(p *confirmation, in *plan.Intent) {
	p.Fields.LastWrite = in
	switch {
	case in.IsEntryWrite():
		p.out.entryWriteFailed = !entries.ConfirmWrite(p.Entries, in)
	case in.AppliesDelete():
		lifecycle.ConfirmDeleteWrite(p.Planner, in)
	case in.MayExist:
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

// publishDueLink publishes a new link without a shadow digest, unless that is done.
func publishDueLink(p *confirmation) {
	if p.linkDue != LinkNotDue {
		p.linkDue = LinkNotDue
		p.Do(plan.PublishPlainLink)
	}
}

// CompareFields returns the result of [plan.Compare] for a read of a linked record. Its actions must be discarded.
func CompareFields(p *plan.FieldPlanner) []plan.Difference {
	plan.ExpandSets(p)
	p.OwnAccount, _ = plan.Attribute(p) // an unknown author changes a reason, but hides no difference
	return plan.Compare(p, p.OpenWrite())
}
