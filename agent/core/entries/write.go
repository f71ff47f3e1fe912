package entries

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file writes the comments, worklogs and files of other systems to a linked record, and finds out whether those writes have
// taken effect. [Reconcile] starts the next write. After the next read, [ConfirmWrite] links the new copy. [HoldRejectedEntry]
// handles a write that the system has refused.
//
// A correction is a further comment with the edited text, for a system that cannot edit the copy.

// Reconcile writes remote entries to a record's child collections, oldest first. It
// starts at most one write. busy is true if it has started a write, or if a comment waits for its files.
func Reconcile(p *Planner) (busy bool) {
	// Capture may have stopped early, and the entries that it has not reached would look missing.
	if p.BudgetExhausted() {
		p.Requeue()
		return false
	}
	for _, rule := range filesLast(p.Sys.Binding.Collections()) {
		if !capabilitiesOf(p, rule.Collection()).Add {
			continue
		}
		known := loadEntries(p, rule)
		superseded := supersededCopies(p, rule.Collection())
		for i := range known {
			// This call starts the entry's write, if it needs one. A record has only one open write, so the loop then ends.
			if reconcileEntry(p, rule, &known[i], superseded[known[i].child]) {
				return true
			}
			if p.BudgetExhausted() { // continue in another transaction
				p.Requeue()
				return false
			}
		}
	}
	return false
}

// reconcileEntry starts the write that the shared entry e needs, if any. copies are the earlier copies of e that a correction has
// superseded. last is true if no further entry may be processed in this step, because a write has started or e waits for its
// files.
func reconcileEntry(p *Planner, rule model.CollectionRule, e *entry, copies []localCopy) (last bool) {
	link, linked := p.Links.Of(e.child)
	if linked && isLocalOriginal(p, &link) {
		return false
	}
	var c *connectors.Entry // the copy
	if linked && !link.Gone {
		if link.MissingMillis != 0 {
			return false // a later read decides whether the copy is gone
		}
		copies = append(copies, copyOf(p, link))
		c = copies[len(copies)-1].entry
		if link.SharedDigest != e.digest() && awaitOriginal(p, e) {
			return false
		}
	}
	// A copy is exposed if it still shows content that its author has deleted, hidden or edited out. Removing that comes first.
	if exposed := exposingCopies(p, rule, e, copies); len(exposed) > 0 {
		return removeWithdrawn(p, rule, e, exposed, localCopy{link, c})
	}
	// No copy is exposed, so the hold and the report to the author about an exposed copy end.
	p.CloseHoldWithCode(e.child, model.CodeEntryNotRemoved)
	reportCopy(p, rule, e, false)
	if e.deleted { // nothing is left to write
		p.CloseHold(e.child, "")
		return false
	}
	if linked && c == nil {
		p.CloseHoldWithCode(e.child, model.CodeFailed) // the write that had seemed to fail took effect late
		return false
	}
	// The copy is up to date. A write that was held may have taken effect late, or the author may have undone a held edit.
	if linked && link.SharedDigest == e.digest() {
		p.CloseHold(e.child, "")
		return false
	}
	if !mayWriteEntries(p, rule) || plan.IsClosed(p.Planner) {
		return false
	}
	if c != nil {
		return updateCopy(p, rule, e, localCopy{link, c})
	}
	// The file that this system has sent for an over-long text needs no copy here. relinkFullText restores its link if that was lost.
	if relinkFullText(p, e) || !needsCopy(p, rule, e) || awaitOriginal(p, e) {
		return false
	}
	input := entryInputOf(rule, e.toWrite(p, rule, e.internal()))
	input.Internal = input.Internal || capabilitiesOf(p, rule.Collection()).Internal && !e.comment.IsZero() && hasInternalComment(p, e)
	return copyEntry(p, rule, e, connectors.WriteAddEntry, input)
}

// mayWriteEntries reports whether the binding receives the collection, and the record is not paused.
func mayWriteEntries(p *Planner, rule model.CollectionRule) bool {
	return rule.Receives() && !p.Shadow.State().IsPaused()
}

// needsCopy reports whether a shared entry without a link is to be copied to the system. It is not copied if the system has
// closed the record for good, if another tool had synced the entry already, or if its author no longer shares it. In a pact
// without a natural key, a file that came from this very system is not copied either: it was attached to a deleted record, and
// has gone with that record.
func needsCopy(p *Planner, rule model.CollectionRule, e *entry) bool {
	isGone := rule.Collection() == connectors.Attachments && e.site == p.Config.Site && e.system == p.System && len(p.Pact.Key) == 0
	return !isGone && !plan.IsClosed(p.Planner) && !beforeCutoff(p, p.Shadow.ID, e.child, e.atMillis) && p.SharingEnd(p.ChildKey(rule.Field(), e.child, ""), "") == nil
}

// updateCopy brings the copy c up to date with e. If the copy cannot be edited, a comment gets a correction, and any other entry
// is deleted and then added again. last is true if no further entry may be processed in this step.
func updateCopy(p *Planner, rule model.CollectionRule, e *entry, c localCopy) (last bool) {
	if _, held := p.Hold(e.child, rule.Field()); held {
		return false // never overwrite a copy that a user changed
	}
	editable := mayUpdateCopy(p, rule.Collection(), e)
	shown := e.shownBy(p, c.entry)
	kind, input := connectors.WriteUpdateEntry, entryInputOf(rule, shown.toWrite(p, rule, c.entry.Internal))
	input.Key = c.entry.Key
	switch {
	case editable:
	case entryMatches(p, rule.Collection(), c.entry, new(entryInputOf(rule, shown))): // the edit changes nothing that the copy shows
		c.link.SharedDigest = e.digest()
		putEntryLink(p, &c.link)
		p.CloseHold(e.child, "")
		return false
	case rule.Collection() == connectors.Comments:
		e = e.asCorrection()
		kind, input = connectors.WriteAddEntry, entryInputOf(rule, e.toWrite(p, rule, e.internal()))
		// The correction gets the current time, so that it is not written as old content of a backfill.
		input.At = time.UnixMilli(p.Now).UTC()
	// A worklog gets no correction, because its time would then count twice.
	case capabilitiesOf(p, rule.Collection()).Delete:
		kind, input.Body = connectors.WriteDeleteEntry, "" // a later step adds the entry again
	}
	input.Internal = input.Internal || c.entry.Internal // a copy that a user made internal stays internal
	return copyEntry(p, rule, e, kind, input)
}

// copyEntry starts a write of the copy of e, unless the write is held or must wait. last is true if no further entry may be
// processed in this step.
func copyEntry(p *Planner, rule model.CollectionRule, e *entry, kind connectors.WriteKind, input connectors.EntryInput) (last bool) {
	w := connectors.Write{Kind: kind, Key: p.Rec.Key, Collection: rule.Collection(), Entry: input}
	if kind == connectors.WriteAddEntry {
		w.Correlation = p.Correlation(p.Pact, e.child)
	}
	if holdUnwritableEntry(p, e, &w) {
		return false
	}
	if kind != connectors.WriteAddEntry {
		return startEntryWrite(p, e, w)
	}
	// A new copy waits for an earlier comment that was refused, for a write that timed out and may still add this file, and for the
	// download of its content. Each call also arranges what ends its wait.
	if retryEarlierComments(p, rule, e) || awaitLateFile(p, e) || !ensureFileFetched(p, rule, e) {
		return false
	}
	files, wait := gatherFiles(p, e, &w)
	return wait || startEntryWrite(p, e, w, files...)
}

// startEntryWrite starts a write for e unless a brake holds it, and reports whether it did. files are added together with a comment.
func startEntryWrite(p *Planner, e *entry, w connectors.Write, files ...*entry) bool {
	if brakeIncomingEntry(p, e, w.Kind) {
		return false
	}
	files = slices.DeleteFunc(files, func(file *entry) bool { return brakeIncomingEntry(p, file, w.Kind) })
	if len(files) > 0 {
		w.Entry.Body = bodyWithFiles(p, e, files)
	}
	in := &plan.Intent{
		Kind: w.Kind, Record: p.Shadow.ID, Child: e.child, Key: p.Rec.Key, Revision: p.Rec.Revision,
		Mark: LastEntryKey(p.Rec.Children[w.Collection]), Collection: w.Collection, Entry: w.Entry, ContentDigest: e.digest(), EntryVersion: e.version,
	}
	if e.deleted {
		in.ContentDigest = digestWithdrawn
	}
	// The content of the file for an over-long text goes only into the write, and not into the intent, which is stored.
	if w.Kind == connectors.WriteAddEntry && e.overflow != "" {
		w.Entry.Content = strings.NewReader(e.overflow)
	}
	addFiles(p, in, &w, files)
	p.StartWrite(in, w)
	return true
}

// holdUnwritableEntry holds an entry write that the system cannot perform, and reports whether the
// write is held. A hold on an older version of the entry is evaluated again.
func holdUnwritableEntry(p *Planner, e *entry, w *connectors.Write) bool {
	// An existing hold on this version decides. But a denied edit does not stop the correction that takes its place, and a file that
	// has stayed behind follows the present rules.
	switch h, held := p.Hold(e.child, ""); {
	case h.Code == model.CodeFileOfInternal && !isMoreVisibleThanComment(p, e):
		p.CloseHold(e.child, "")
	case held && h.Version == e.version && !(e.correction && isDeniedUpdate(&h)):
		return h.Blocks(e.version, p.IsSkipped(&h))
	}
	h := model.Hold{Record: e.child, Key: p.Shadow.Key, Version: e.version}
	c := capabilitiesOf(p, w.Collection)
	switch {
	case w.Kind == connectors.WriteUpdateEntry && !c.Update:
		h.Code, h.Message = model.CodeEntryUpdateUnsupported, "the original of entry "+w.Entry.Key+" in "+string(w.Collection)+
			" changed, but this system can neither update nor delete it; correct it by hand, and acknowledge this"
	case e.internal() && !c.Internal:
		h.Code, h.Message = model.CodeEntryInternal, "the entry is not copied, because it is internal and this system has no internal entries"
	case w.Kind == connectors.WriteAddEntry && isMoreVisibleThanComment(p, e):
		h.Code, h.Quiet = model.CodeFileOfInternal, true
		h.Message = "the file is not copied, because its comment is internal here, and this system would show the file to the ticket's requester"
	case w.Kind != connectors.WriteDeleteEntry && w.Entry.Body == "" && e.text("body") != "":
		h.Code, h.Message = model.CodeTooComplex, "the entry's text cannot be converted to this system's format; ask its author to simplify it"
	default:
		return false
	}
	p.OpenHold(h)
	return true
}

// isDeniedUpdate reports whether h only records that the account may not edit a copy; see HoldRejectedEntry.
func isDeniedUpdate(h *model.Hold) bool {
	return h.Code == rejectedPrefix+string(connectors.ClassDenied) && h.Quiet && h.Refusal.AlertMillis == 0
}

// linkOfWrite returns the link of the copy that is changed by the intent in. That is the entry's current link, unless the write
// names a superseded copy.
func linkOfWrite(p *Planner, in *plan.Intent) (link shadow.EntryLink, linked bool) {
	link, linked = p.Links.Of(in.Child)
	if in.Entry.Key == "" || in.Entry.Key == link.Key {
		return link, linked
	}
	if superseded := p.Links.In(in.Collection)[in.Entry.Key]; superseded.Superseded {
		return superseded, true
	}
	return link, linked
}

// LastEntryKey returns the key of the newest entry, or "" if there is none.
func LastEntryKey(observed []connectors.Entry) string {
	if len(observed) == 0 {
		return ""
	}
	return observed[len(observed)-1].Key
}

// mayBeAddedBy reports whether the local entry c may have been added by the intent in. That is true if c has the write's
// correlation key. Otherwise c must be by the agent's account, must follow the entries that existed before the write, and must have
// the written content. The system may have added a header or a footer to that content, or truncated it.
func mayBeAddedBy(p *Planner, in *plan.Intent, c *connectors.Entry) bool {
	if c.Correlation != "" && c.Correlation == p.Correlation(p.Pact, in.Child) {
		return true
	}
	return c.Author.Self && isAfterMark(p.Rec.Children[in.Collection], in.Mark, c.Key) &&
		(entryMatches(p, in.Collection, c, &in.Entry) || enclosesEntry(in.Collection, c, &in.Entry) || isTruncatedCopy(in.Collection, c, &in.Entry))
}

// isAfterMark reports whether the entry with the local key key comes after the entry with the local key mark in observed. mark is
// the Mark of an intent. If that entry is gone, the result is true for every observed entry.
func isAfterMark(observed []connectors.Entry, mark, key string) bool {
	return model.IndexOfEntry(observed, key) > model.IndexOfEntry(observed, mark)
}

// ConfirmWrite determines the outcome of an entry write, and reports whether the write has taken effect.
func ConfirmWrite(p *Planner, in *plan.Intent) (written bool) {
	if in.Kind == connectors.WriteAddEntry {
		return confirmEntryAdd(p, in)
	}
	link, linked := linkOfWrite(p, in)
	if !linked {
		p.CloseWrite(in)
		return false
	}
	observed := p.Rec.Children[in.Collection]
	at := model.IndexOfEntry(observed, in.Entry.Key)
	switch {
	// A write has taken effect if the read shows it, or if the system has reported its success (IntentDone).
	case in.Kind == connectors.WriteDeleteEntry && (at < 0 || in.State == plan.IntentDone):
		unlinkEntry(p, &link)
	case in.Kind == connectors.WriteUpdateEntry && at >= 0 && (in.State == plan.IntentDone || entryMatches(p, in.Collection, &observed[at], &in.Entry)):
		link.ObservedDigest, link.SharedDigest = localDigest(in.Collection, &observed[at]), in.ContentDigest
		setEntryLink(p, &link)
	default:
		p.Abandon(in) // the write had no effect, and is safe to repeat
		return false
	}
	finishEntryWrite(p, in)
	return true
}

// finishEntryWrite closes the intent of an entry write that took effect.
func finishEntryWrite(p *Planner, in *plan.Intent) {
	// The new entry may trigger the system's automations anew, so the count of how often they have set fields back starts again.
	plan.ResetReverts(p.Planner)
	markWritten(p, in)
	p.CloseWrite(in)
}

// markWritten notifies the driver that the entry of a write has arrived. It closes the entry's hold, and drops an operator's
// approval of the write, which is now used, and a file's downloaded content.
func markWritten(p *Planner, in *plan.Intent) {
	p.Notify(effect.Notice{Kind: effect.NoticeEntryWritten, Record: in.Child, Parent: in.Record})
	p.CloseHold(in.Child, "")
	p.DropApproval(in.Child, "")
	if in.Collection == connectors.Attachments {
		delete(p.Fetched, in.Child)
		p.Do(plan.ForgetFetched{Child: in.Child})
	}
}

// findAddedEntries returns, for each element of adds, the local key of the entry that it has added, or "" if the read lacks that
// entry. adds are the parts of one write that concern the same collection, such as the files of a comment. tookEffect is true if
// the write is known to have happened.
func findAddedEntries(p *Planner, adds []*plan.Intent, tookEffect bool) (keys []string) {
	if len(adds) == 0 {
		return nil
	}
	keys = lists.Map(adds, func(add *plan.Intent) string { return add.Receipt.Entry })
	observed, entryLinks := p.Rec.Children[adds[0].Collection], p.Links.In(adds[0].Collection)
	var unrecognized []string // new entries by the agent's account with other content
	for i := 0; i < len(observed) && slices.Contains(keys, ""); i++ {
		c := &observed[i]
		if link, linked := entryLinks[c.Key]; linked && !entryKeyReused(&link, c) {
			continue
		}
		at := slices.IndexFunc(adds, func(add *plan.Intent) bool { return !addedEarlier(p, add, c) && mayBeAddedBy(p, add, c) })
		switch {
		case at >= 0:
			keys[at] = cmp.Or(keys[at], c.Key)
		case c.Author.Self && isAfterMark(observed, adds[0].Mark, c.Key) && !addedEarlier(p, adds[0], c):
			unrecognized = append(unrecognized, c.Key)
		}
	}
	if tookEffect && len(unrecognized) == len(lists.Filter(keys, func(key string) bool { return key == "" })) {
		// As many entries have appeared as are missing, so the system has rewritten them beyond recognition.
		for _, key := range unrecognized {
			keys[slices.Index(keys, "")] = key
		}
	}
	return keys
}

// confirmEntryAdd looks for the entry that should have been added by the intent in, and for the files of a comment, and links them.
// written is false if the write has failed, or if the agent must wait longer for an entry to show.
func confirmEntryAdd(p *Planner, in *plan.Intent) (written bool) {
	key := findAddedEntries(p, []*plan.Intent{in}, in.State == plan.IntentDone)[0]
	var files []*plan.Intent
	if len(in.Files) > 0 {
		files = in.Adds(connectors.Attachments)
	}
	fileKeys := findAddedEntries(p, files, key != "" || in.State == plan.IntentDone)
	// If the clock was set back, the write's wait starts again.
	plan.ClampTime(p.Planner, in)
	wait := p.Deadline(in) - p.Now
	if p.ReadStartMillis > 0 && p.ReadStartMillis <= p.Now {
		wait = p.Deadline(in) - p.ReadStartMillis // the data may be as old as the start of the read
	}
	switch {
	case key == "" && in.State == plan.IntentInDoubt && keepsFailing(p, in):
		holdFailedAdd(p, in)
		return false
	case (key == "" || slices.Contains(fileKeys, "")) && wait > 0:
		p.WaitUntil(p.NextCheckTime(wait), "an entry that was sent is not visible yet")
		return false
	case key == "" && in.State == plan.IntentInDoubt:
		p.Abandon(in) // Reconcile adds it again
		return false
	}
	linkAddedEntry(p, in, key) // a successful write is not repeated, even if the system never returned the entry
	for i, file := range files {
		// A file counts as written if the read has it, or if the write has succeeded and the read may not show all files. A file that
		// the system has dropped from the write stays unlinked, and is later written by itself.
		if fileKeys[i] != "" || in.State == plan.IntentDone && slices.Contains(p.Rec.Partial, connectors.Attachments) {
			linkAddedEntry(p, file, fileKeys[i])
			markWritten(p, file)
		}
	}
	markCommentsMissingImages(p, in)
	finishEntryWrite(p, in)
	return true
}

// linkAddedEntry links the entry that a write has added. key is "" if the system never returned it.
func linkAddedEntry(p *Planner, in *plan.Intent, key string) {
	observed := p.Rec.Children[in.Collection]
	link := shadow.EntryLink{Collection: in.Collection, Key: key, Child: in.Child, SharedDigest: in.ContentDigest}
	if at := model.IndexOfEntry(observed, key); at >= 0 {
		link.ObservedDigest, link.AtMillis = localDigest(in.Collection, &observed[at]), model.Millis(observed[at].At)
		holdIfPublished(p, in, &observed[at])
	}
	if rule := RuleOf(p.Sys.Binding, in.Collection); rule != nil {
		original, _ := loadEntry(p, rule, in.Child)
		link.OriginalMillis = original.atMillis
	}
	setEntryLink(p, &link)
}

// holdIfPublished alerts the operator if the intent in was to add an internal entry, but the system shows it as the public entry c.
// The hold closes when a user makes c internal.
func holdIfPublished(p *Planner, in *plan.Intent, c *connectors.Entry) {
	rule := RuleOf(p.Sys.Binding, in.Collection)
	if !in.Entry.Internal || c.Internal || rule == nil {
		return
	}
	holdEntry(p, rule, in.Child, model.CodeEntryCopyChanged, "Entente added entry "+c.Key+" as internal, but the system made it public; "+
		"make it internal, and check the system's rules and the permissions of Entente's account", false)
}

// keepsFailing reports whether the entry itself may be the reason why its write, the intent in, had no clear result. The signs are
// that the system reported an internal error, or that an earlier attempt had no effect either. An attempt that bounced, because the
// whole system was down, does not count.
func keepsFailing(p *Planner, in *plan.Intent) bool {
	return in.Reply == plan.ReplyFailed || in.Reply != plan.ReplyBounced && slices.ContainsFunc(p.Unconfirmed(), func(earlier *plan.Intent) bool {
		return earlier.Child == in.Child && earlier.Reply != plan.ReplyBounced
	})
}

// holdFailedAdd holds an entry whose write keeps failing, so that the record's fields and files can go ahead. The entry is not
// sent again before the deadline until which the failed write may still take effect.
func holdFailedAdd(p *Planner, in *plan.Intent) {
	if at := in.SinceMillis + model.MinAmbiguousWait.Milliseconds(); p.Now < at {
		p.WaitUntil(at, "an entry that was sent is not visible yet")
		return
	}
	p.Abandon(in)
	SeparateFiles(p, in)
	p.Refuse(model.Hold{
		Record: in.Child, Key: in.Key, Code: model.CodeFailed, Version: in.EntryVersion,
		Message: "the system failed to store an entry in " + string(in.Collection) + ", with a server error or no response; it is retried",
	}, model.RefusalCause{Parent: in.Record, Subject: string(in.Collection), NotBeforeMillis: p.Deadline(in)})
}

// HoldRejectedEntry holds an entry write that the system rejected, until its retry.
// It enqueues a read of the record, so that later entries are written.
func HoldRejectedEntry(p *Planner, in *plan.Intent, fault *model.Fault) {
	link, _ := linkOfWrite(p, in)
	p.Enqueue(plan.WorkItem(in))
	if link.Duplicate {
		holdDuplicateEntry(p, in.Key, &link, "the system refused the delete: "+fault.Message)
		return
	}
	old, held := p.Hold(in.Child, "")

	h := model.Hold{Record: in.Child, Key: in.Key, Code: rejectedPrefix + string(fault.Class), Message: fault.Message, Version: in.EntryVersion}
	cause := model.RefusalCause{Parent: in.Record, Subject: string(in.Collection), Denied: fault.Class == connectors.ClassDenied}
	switch same := held && old.Version == h.Version; {
	// The retry of a removal was refused again, so its hold stays as it is.
	case same && old.Code == model.CodeEntryNotRemoved:
		h, cause.Urgent = old, true
	// Only removeWithdrawn tries a second write right after a refusal, so both ways to remove withdrawn content have failed.
	case same && in.Kind != connectors.WriteAddEntry && !old.Refusal.Due && strings.HasPrefix(old.Code, rejectedPrefix):
		h.Code, h.Message = model.CodeEntryNotRemoved, notRemovedMessage([]localCopy{{link: link}}, model.Millis(in.Entry.At), refusedReason+fault.Message)
		cause.Urgent = true
	default:
		// The hold is quiet if the next read has another way to try: it decides what follows a refused removal, and it adds a
		// correction to a comment that the account may not edit.
		isComment := in.Collection == connectors.Comments
		isRemoval := in.Kind == connectors.WriteDeleteEntry && (isComment || in.ContentDigest == digestWithdrawn)
		isDeniedEdit := in.Kind == connectors.WriteUpdateEntry && isComment && cause.Denied
		h.Quiet = isRemoval || isDeniedEdit
		// A follower is a ticket that only receives the status and the comments of a bug. If it refuses a comment, no operator is
		// needed, because help desks close tickets for good long before the comments on a bug end.
		h.Quiet = h.Quiet || p.Shadow.IsFollower() && fault.Class == connectors.ClassInvalid
	}
	p.Refuse(h, cause)
}

// WriteEntriesFirst starts the write of a pending comment or file ahead of a pending change of an enum field. The enum is often a
// status. If the ticket were closed first, it might refuse the comment, or the comment might reopen it. After a failed write, the
// fields go first again, so that one bad entry does not block them.
//
// reverting is true if the agent is about to set a field back to the pact's value, which counts as a pending enum. opened is true
// if a write has started, or if a comment waits for its files.
func WriteEntriesFirst(p *Planner, reverting bool) (opened bool) {
	if p.Attempts > 0 || p.LastWriteFailed || len(p.Sys.Binding.Collections()) == 0 {
		return false
	}
	pending := reverting
	for _, f := range p.Sys.Binding.Fields() {
		if !pending && p.PactField(f).Type == pact.TypeEnum {
			pending = p.DesiredID(p.Key(f)) != p.Shadow.Field(f).Version.ID
		}
	}
	if !pending {
		return false
	}
	return Reconcile(p) || p.OpenWrite() != nil
}

// CountIncoming calls add for each entry that would be copied to a newly created record.
func CountIncoming(p *Planner, add func(connectors.Collection)) {
	for _, rule := range p.Sys.Binding.Collections() {
		for _, e := range loadEntries(p, rule) {
			if !e.deleted {
				add(rule.Collection())
			}
		}
	}
}
