package entries

import (
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Reconcile writes remote entries to a record's child collections, oldest first. It
// starts at most one write.
func Reconcile(t *txn.Txn, rc *record.Context) error {
	if t.BudgetExhausted() { // entries that capture has not reached would look missing
		return waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key))
	}
	for _, rule := range rc.Sys.Binding.Collections() {
		if !rc.Sys.Capabilities.Collections[rule.Collection()].Add {
			continue
		}
		known, err := loadEntries(t, rc, rule)
		if err != nil {
			return err
		}
		superseded, err := supersededCopies(t, rc, rule.Collection())
		if err != nil {
			return err
		}
		for i := range known {
			if last, err := reconcileEntry(t, rc, rule, &known[i], superseded[known[i].child]); err != nil || last {
				return err
			}
			if t.BudgetExhausted() { // continue in another transaction
				return waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key))
			}
		}
	}
	return nil
}

// reconcileEntry starts the write that one entry needs, if any. copies are its superseded ones. last
// means that no further entry may be processed in this step.
func reconcileEntry(t *txn.Txn, rc *record.Context, rule model.CollectionRule, e *entry, copies []localCopy) (last bool, err error) {
	link, linked, err := shadow.EntryLinkOf(t.Tx, rc.System, rc.Shadow.ID, e.child)
	if err != nil {
		return false, err
	}
	if linked && isLocalOriginal(t, rc, &link) {
		return false, nil
	}
	var c *connectors.Entry // the copy
	if linked && !link.Gone {
		if link.MissingMillis != 0 {
			return false, nil // a later read decides whether it is gone
		}
		copies = append(copies, copyOf(rc, link))
		c = copies[len(copies)-1].entry
	}
	if exposed := exposingCopies(t, rule, e, copies); len(exposed) > 0 {
		return removeWithdrawn(t, rc, rule, e, exposed, localCopy{link, c})
	}
	if err := waits.CloseHoldWithCode(t, rc.System, e.child, model.CodeEntryNotRemoved); err != nil {
		return false, err
	}
	if err := reportCopy(t, rc, rule, e, false); err != nil {
		return false, err
	}
	if e.deleted { // nothing is left to write
		return false, waits.CloseHold(t, rc.System, e.child, "")
	}
	if linked && c == nil {
		return false, waits.CloseHoldWithCode(t, rc.System, e.child, model.CodeFailed) // it took effect late
	}
	if linked && link.SharedDigest == model.Digest(e.content) { // likewise, or the author has undone a held edit
		return false, waits.CloseHold(t, rc.System, e.child, "")
	}
	if !mayWriteEntries(rc, rule) {
		return false, nil
	}
	if c != nil {
		return updateCopy(t, rc, rule, e, localCopy{link, c})
	}
	return addCopy(t, rc, rule, e)
}

func mayWriteEntries(rc *record.Context, rule model.CollectionRule) bool {
	return rule.Receives() && !rc.Shadow.State().IsPaused()
}

// addCopy adds the first copy of e. last is as for reconcileEntry.
func addCopy(t *txn.Txn, rc *record.Context, rule model.CollectionRule, e *entry) (last bool, err error) {
	if original, err := relinkFullText(t, rc, e); err != nil || original {
		return false, err
	}
	if old, err := beforeCutoff(t, rc, e.child, e.atMillis); err != nil || old {
		return false, err
	}
	if end, err := txn.SharingEnd(t, rc.ChildKey(rule.Field(), e.child, ""), ""); err != nil || end != nil {
		return false, err
	}
	return copyEntry(t, rc, rule, e, connectors.WriteAddEntry, entryInputOf(rule, e))
}

// updateCopy makes the copy c show e, or adds a correction if c cannot be edited. last is as for reconcileEntry.
func updateCopy(t *txn.Txn, rc *record.Context, rule model.CollectionRule, e *entry, c localCopy) (last bool, err error) {
	if _, held, err := waits.LoadHold(t, rc.System, e.child, rule.Field()); err != nil || held {
		return false, err // never overwrite a copy that a user changed
	}
	editable, err := mayUpdateCopy(t, rc, rule.Collection(), e)
	if err != nil {
		return false, err
	}
	kind, input := connectors.WriteUpdateEntry, entryInputOf(rule, e.shownBy(c.entry))
	input.Key = c.entry.Key
	switch {
	case editable:
	case entryMatches(rc, rule.Collection(), c.entry, &input): // the edit changes nothing that the copy shows
		c.link.SharedDigest = model.Digest(e.content)
		if err := putEntryLink(t, rc, &c.link); err != nil {
			return false, err
		}
		return false, waits.CloseHold(t, rc.System, e.child, "")
	case rule.Collection() == connectors.Comments:
		e = e.asCorrection()
		kind, input = connectors.WriteAddEntry, entryInputOf(rule, e)
		input.At = time.UnixMilli(t.Now).UTC() // so that it is no part of a backfill
	case rc.Sys.Capabilities.Collections[rule.Collection()].Delete: // a second worklog would count its time twice
		kind, input.Body = connectors.WriteDeleteEntry, "" // it is then added again
	}
	input.Internal = input.Internal || c.entry.Internal // a copy that a user made internal stays internal
	return copyEntry(t, rc, rule, e, kind, input)
}

// copyEntry starts a write of a copy of e, unless it is held or must wait. last is as for reconcileEntry.
func copyEntry(t *txn.Txn, rc *record.Context, rule model.CollectionRule, e *entry, kind connectors.WriteKind, input connectors.EntryInput) (last bool, err error) {
	w := connectors.Write{Kind: kind, Key: rc.Rec.Key, Collection: rule.Collection(), Entry: input}
	if kind == connectors.WriteAddEntry {
		if at, err := intents.TakeoverDeadline(t, rc.System, rc.ChildKey(rule.Field(), e.child, pact.FieldEntry)); err != nil {
			return false, err
		} else if at != 0 {
			return false, waits.EnqueueAt(t, rc.System, model.KeyItem(rc.Rec.Key), at)
		}
		w.Correlation = t.Correlation(rc.Pact, e.child)
	}
	if held, err := holdUnwritableEntry(t, rc, e, &w); err != nil || held {
		return false, err
	}
	if kind == connectors.WriteAddEntry {
		if wait, err := retryEarlierComments(t, rc, rule, e); err != nil || wait {
			return false, err
		}
		if available, err := ensureFileFetched(t, rc, rule, e); err != nil || !available {
			return false, err
		}
		if wait, err := writeImagesFirst(t, rc, rule, e); err != nil || wait {
			return wait, err
		}
	}
	return startEntryWrite(t, rc, e, w)
}

// startEntryWrite starts a write for e unless a brake holds it, and reports whether it did.
func startEntryWrite(t *txn.Txn, rc *record.Context, e *entry, w connectors.Write) (bool, error) {
	if stopped, err := brakeIncomingEntry(t, rc, e, w.Kind); err != nil || stopped {
		return false, err
	}
	in := &plan.Intent{
		Kind: w.Kind, Record: rc.Shadow.ID, Child: e.child, Key: rc.Rec.Key, Revision: rc.Rec.Revision,
		Mark: LastEntryKey(rc.Rec.Children[w.Collection]), Collection: w.Collection, Entry: w.Entry, ContentDigest: model.Digest(e.content), EntryVersion: e.version,
	}
	if e.deleted {
		in.ContentDigest = digestWithdrawn
	}
	if w.Kind == connectors.WriteAddEntry && e.overflow != "" { // not in the intent, which is stored
		w.Entry.Content = strings.NewReader(e.overflow)
	}
	return true, intents.StartWrite(t, rc.System, rc.Attempts, in, w)
}

// holdUnwritableEntry holds an entry write that the system cannot perform, and reports whether the
// write is held. A hold on an older version of the entry is evaluated again.
func holdUnwritableEntry(t *txn.Txn, rc *record.Context, e *entry, w *connectors.Write) (bool, error) {
	if h, held, err := waits.LoadHold(t, rc.System, e.child, ""); err != nil {
		return false, err
	} else if held && h.Version == e.version && !(e.correction && isDeniedUpdate(&h)) {
		skipped, err := waits.IsSkipped(t.Tx, &h)
		return h.Blocks(e.version, skipped), err
	}
	h := model.Hold{System: rc.System, Record: e.child, Key: rc.Shadow.Key, Version: e.version}
	c := rc.Sys.Capabilities.Collections[w.Collection]
	switch {
	case w.Kind == connectors.WriteUpdateEntry && !c.Update:
		h.Code, h.Message = model.CodeEntryUpdateUnsupported, "the original of entry "+w.Entry.Key+" in "+string(w.Collection)+
			" changed, but this system can neither update nor delete it; correct it by hand, and acknowledge this hold"
	case e.internal() && !c.Internal:
		h.Code, h.Message = model.CodeEntryInternal, "the entry is not copied, because it is internal and this system has no internal entries"
	case w.Kind != connectors.WriteDeleteEntry && w.Entry.Body == "" && e.text("body") != "":
		h.Code, h.Message = model.CodeTooComplex, "the entry's text cannot be converted to this system's format; ask its author to simplify it"
	default:
		return false, nil
	}
	return true, waits.OpenHold(t, h)
}

// isDeniedUpdate reports whether h only records that the account may not edit a copy; see HoldRejectedEntry.
func isDeniedUpdate(h *model.Hold) bool {
	return h.Code == rejectedPrefix+string(connectors.ClassDenied) && h.Quiet && h.Refusal.AlertMillis == 0
}

// linkOfWrite returns the link of the entry that the write in concerns.
func linkOfWrite(t *txn.Txn, system string, in *plan.Intent) (link shadow.EntryLink, linked bool, err error) {
	link, linked, err = shadow.EntryLinkOf(t.Tx, system, in.Record, in.Child)
	if err != nil || in.Entry.Key == "" || in.Entry.Key == link.Key {
		return link, linked, err
	}
	all, err := shadow.EntryLinks(t.Tx, system, in.Record, in.Collection)
	if superseded := all[in.Entry.Key]; superseded.Superseded {
		return superseded, true, err
	}
	return link, linked, err
}

// LastEntryKey returns the key of the newest entry, or "" if there is none.
func LastEntryKey(observed []connectors.Entry) string {
	if len(observed) == 0 {
		return ""
	}
	return observed[len(observed)-1].Key
}

// mayBeAddedBy reports whether a write may have added c. Either c has its correlation key, or c is
// by the agent's account, follows the entries that existed before the write, and has equal,
// enclosing or truncated content.
func mayBeAddedBy(t *txn.Txn, rc *record.Context, in *plan.Intent, c *connectors.Entry) bool {
	if c.Correlation != "" && c.Correlation == t.Correlation(rc.Pact, in.Child) {
		return true
	}
	return c.Author.Self && isAfterMark(rc.Rec.Children[in.Collection], in.Mark, c.Key) &&
		(entryMatches(rc, in.Collection, c, &in.Entry) || enclosesEntry(in.Collection, c, &in.Entry) || isTruncatedCopy(in.Collection, c, &in.Entry))
}

// isAfterMark reports whether the entry key follows the entry mark. If mark is gone, every entry
// does.
func isAfterMark(observed []connectors.Entry, mark, key string) bool {
	at := func(k string) int {
		return slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == k })
	}
	return at(key) > at(mark)
}

// ConfirmWrite determines the outcome of an entry write. It returns the intent if that stays
// open.
func ConfirmWrite(t *txn.Txn, rc *record.Context, in *plan.Intent) (*plan.Intent, error) {
	rc.EntryFailed = true // reset by finishEntryWrite
	if in.Kind == connectors.WriteAddEntry {
		return confirmEntryAdd(t, rc, in)
	}
	link, linked, err := linkOfWrite(t, rc.System, in)
	if err != nil {
		return nil, err
	}
	if !linked {
		return nil, intents.Delete(t, rc.System, in)
	}
	observed := rc.Rec.Children[in.Collection]
	at := slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == in.Entry.Key })
	switch {
	case in.Kind == connectors.WriteDeleteEntry && (at < 0 || in.State == plan.IntentDone):
		err = shadow.UnlinkEntry(t.Tx, rc.System, rc.Shadow.ID, &link)
	case in.Kind == connectors.WriteUpdateEntry && at >= 0 && (in.State == plan.IntentDone || entryMatches(rc, in.Collection, &observed[at], &in.Entry)):
		link.ObservedDigest, link.SharedDigest = model.Digest(entryContent(in.Collection, &observed[at])), in.ContentDigest
		err = shadow.PutEntryLink(t.Tx, rc.System, rc.Shadow.ID, &link)
	default:
		return nil, intents.Abandon(t, rc.System, in) // it had no effect, and is safe to repeat
	}
	if err != nil {
		return nil, err
	}
	return nil, finishEntryWrite(t, rc, in)
}

// finishEntryWrite closes the intent of an entry write that took effect.
func finishEntryWrite(t *txn.Txn, rc *record.Context, in *plan.Intent) error {
	rc.EntryFailed = false
	if err := fields.ResetReverts(t, rc); err != nil {
		return err
	}
	t.AddEffect(effect.Notice{Kind: effect.NoticeEntryWritten, System: rc.System, Pact: rc.Pact.Name, Record: in.Child, Parent: in.Record})
	if err := waits.CloseHold(t, rc.System, in.Child, ""); err != nil {
		return err
	}
	if err := waits.DropPass(t, rc.System, in.Child, ""); err != nil {
		return err
	}
	if err := ClearFetchedFile(t, rc.System, in); err != nil {
		return err
	}
	return intents.Delete(t, rc.System, in)
}

// confirmEntryAdd looks for the entry that a write should have added. It returns the intent if that
// stays open.
func confirmEntryAdd(t *txn.Txn, rc *record.Context, in *plan.Intent) (*plan.Intent, error) {
	key, observed := in.Receipt.Entry, rc.Rec.Children[in.Collection]
	entryLinks, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, in.Collection)
	if err != nil {
		return nil, err
	}
	var unrecognized []string // new entries by the agent's account with other content
	for i := range observed {
		c := &observed[i]
		if key != "" {
			break
		}
		link, linked := entryLinks[c.Key]
		switch {
		case linked && !entryKeyReused(&link, c), addedEarlier(t, rc, in, c):
		case mayBeAddedBy(t, rc, in, c):
			key = c.Key
		case c.Author.Self && isAfterMark(observed, in.Mark, c.Key):
			unrecognized = append(unrecognized, c.Key)
		}
	}
	if key == "" && in.State == plan.IntentDone && len(unrecognized) == 1 {
		key = unrecognized[0] // the system rewrote it beyond recognition
	}
	if err := intents.ClampTime(t, rc.System, in); err != nil {
		return nil, err
	}
	wait := intents.AmbiguityDeadline(t, rc.System, in) - t.Now
	if rc.ReadStartMillis > 0 && rc.ReadStartMillis <= t.Now {
		wait = intents.AmbiguityDeadline(t, rc.System, in) - rc.ReadStartMillis // the data may be as old as the start of the read
	}
	switch {
	case key == "" && in.State == plan.IntentInDoubt && keepsFailing(rc, in):
		return holdFailedAdd(t, rc, in)
	case key == "" && wait > 0:
		return in, waits.EnqueueAt(t, rc.System, model.KeyItem(rc.Rec.Key), intents.NextCheckTime(t, wait))
	case key == "" && in.State == plan.IntentInDoubt:
		rc.Unconfirmed = append(rc.Unconfirmed, in)
		return nil, intents.Abandon(t, rc.System, in) // Reconcile adds it again
	}
	// A successful write is not repeated, even if the system never returned the entry.
	link := shadow.EntryLink{Collection: in.Collection, Key: key, Child: in.Child, SharedDigest: in.ContentDigest}
	if at := slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == key }); at >= 0 {
		link.ObservedDigest, link.AtMillis = model.Digest(entryContent(in.Collection, &observed[at])), model.Millis(observed[at].At)
		if err := holdIfPublished(t, rc, in, &observed[at]); err != nil {
			return nil, err
		}
	}
	if err := markCommentsMissingImages(t, rc, in); err != nil {
		return nil, err
	}
	if err := shadow.PutEntryLink(t.Tx, rc.System, rc.Shadow.ID, &link); err != nil {
		return nil, err
	}
	return nil, finishEntryWrite(t, rc, in)
}

// holdIfPublished alerts the operator if in has added an internal entry, and the system shows it as the public entry c.
// The hold closes when a user makes c internal.
func holdIfPublished(t *txn.Txn, rc *record.Context, in *plan.Intent, c *connectors.Entry) error {
	rules := rc.Sys.Binding.Collections()
	i := slices.IndexFunc(rules, func(rule model.CollectionRule) bool { return rule.Collection() == in.Collection })
	if !in.Entry.Internal || c.Internal || i < 0 {
		return nil
	}
	return holdEntry(t, rc, rules[i], in.Child, model.CodeEntryCopyChanged, "the agent added entry "+c.Key+" as internal, but the system made it public; "+
		"make it internal, and check the system's rules and the permissions of the agent's account", false)
}

// keepsFailing reports whether the entry of an ambiguous add may be the cause: the system reported an
// internal error, or an earlier attempt had no effect either.
func keepsFailing(rc *record.Context, in *plan.Intent) bool {
	return in.Reply == plan.ReplyFailed || in.Reply != plan.ReplyBounced && slices.ContainsFunc(rc.Unconfirmed, func(earlier *plan.Intent) bool {
		return earlier.Child == in.Child && earlier.Reply != plan.ReplyBounced
	})
}

// holdFailedAdd lets the record's fields and files go ahead of an entry that keeps failing. The entry is held,
// and is not sent again before its deadline. It returns the intent if that stays open.
func holdFailedAdd(t *txn.Txn, rc *record.Context, in *plan.Intent) (*plan.Intent, error) {
	if at := in.SinceMillis + model.MinAmbiguousWait.Milliseconds(); t.Now < at {
		return in, waits.EnqueueAt(t, rc.System, model.KeyItem(rc.Rec.Key), at)
	}
	rc.Unconfirmed = append(rc.Unconfirmed, in)
	if err := intents.Abandon(t, rc.System, in); err != nil {
		return nil, err
	}
	return nil, waits.Refuse(t, model.Hold{
		System: rc.System, Record: in.Child, Key: in.Key, Code: model.CodeFailed, Version: in.EntryVersion,
		Message: "the system failed to store an entry in " + string(in.Collection) + ", with a server error or no response; it is retried",
	}, model.RefusalCause{Parent: in.Record, Subject: string(in.Collection), NotBeforeMillis: intents.AmbiguityDeadline(t, rc.System, in)})
}

// HoldRejectedEntry holds an entry write that the system rejected, until its retry.
// It enqueues a read of the record, so that later entries are written.
func HoldRejectedEntry(t *txn.Txn, e event.Written, in *plan.Intent) error {
	link, _, err := linkOfWrite(t, e.System, in)
	if err != nil {
		return err
	}
	if err := waits.EnqueueNow(t, e.System, intents.WorkItem(in)); err != nil {
		return err
	}
	if link.Duplicate {
		return holdDuplicateEntry(t, e.System, in.Key, &link, "the system refused the delete: "+e.Fault.Message)
	}
	old, held, err := waits.LoadHold(t, e.System, in.Child, "")
	if err != nil {
		return err
	}
	parent, err := t.LoadShadow(e.System, in.Record)
	if err != nil {
		return err
	}
	h := model.Hold{System: e.System, Record: in.Child, Key: in.Key, Code: rejectedPrefix + string(e.Fault.Class), Message: e.Fault.Message, Version: in.EntryVersion}
	cause := model.RefusalCause{Parent: in.Record, Subject: string(in.Collection), Denied: e.Fault.Class == connectors.ClassDenied}
	switch same := held && old.Version == h.Version; {
	case same && old.Code == model.CodeEntryNotRemoved: // a retry
		h, cause.Urgent = old, true
	case same && in.Kind != connectors.WriteAddEntry && !old.Refusal.Due && strings.HasPrefix(old.Code, rejectedPrefix): // only removeWithdrawn tries a second write
		h.Code, h.Message = model.CodeEntryNotRemoved, notRemovedMessage([]localCopy{{link: link}}, model.Millis(in.Entry.At), refusedReason+e.Fault.Message)
		cause.Urgent = true
	default:
		// The read decides what follows a removal, and adds a correction to a comment that the account may not edit.
		isComment := in.Collection == connectors.Comments
		h.Quiet = in.Kind == connectors.WriteDeleteEntry && (isComment || in.ContentDigest == digestWithdrawn) ||
			in.Kind == connectors.WriteUpdateEntry && isComment && cause.Denied
		// A follower that refuses a comment needs no operator: help desks close tickets for good long before a bug is quiet.
		h.Quiet = h.Quiet || parent.IsFollower() && e.Fault.Class == connectors.ClassInvalid
	}
	return waits.Refuse(t, h, cause)
}

// NeedsSync reports whether a system must read the parent again to sync a child record.
func NeedsSync(t *txn.Txn, system string, parent crdt.RecordID, content *crdt.Register, life *crdt.Register) (bool, error) {
	link, linked, err := shadow.EntryLinkOf(t.Tx, system, parent, content.Op.Key.Record)
	if err != nil || !linked {
		return true, err
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		return !link.Gone, nil
	}
	val, err := t.Open(&content.Op)
	if err != nil || link.SharedDigest == "" {
		return false, nil
	}
	e := decodeEntry(content.Op.Key.Record, content, val)
	return link.Gone || link.SharedDigest != model.Digest(e.content), nil
}

// WriteEntriesFirst starts the write of a pending comment or file ahead of a pending enum, and
// reports whether it did. The enum is often a status: an entry may reopen the ticket, or a closed
// ticket may refuse it. After a failed write, fields go first again, so that one bad entry does not
// block them. reverting means that a field is to be set back, which counts as a pending enum.
func WriteEntriesFirst(t *txn.Txn, rc *record.Context, reverting bool) (opened bool, err error) {
	if rc.Attempts > 0 || rc.EntryFailed || len(rc.Sys.Binding.Collections()) == 0 {
		return false, nil
	}
	pending := reverting
	for _, f := range rc.Sys.Binding.Fields() {
		if field, ok := rc.Pact.Field(f); pending || !ok || field.Type != pact.TypeEnum {
			continue
		}
		r, err := t.DesiredRegister(rc.Key(f))
		if err != nil {
			return false, err
		}
		pending = r.Op.ID() != rc.Shadow.Fields.Get(f).Version.ID
	}
	if !pending {
		return false, nil
	}
	if err := Reconcile(t, rc); err != nil {
		return false, err
	}
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	return in != nil, err
}

// CountIncoming adds the entries that would be copied to a newly created record to count.
func CountIncoming(t *txn.Txn, rc *record.Context, count *intents.WriteCount) error {
	for _, rule := range rc.Sys.Binding.Collections() {
		entries, err := loadEntries(t, rc, rule)
		if err != nil {
			return err
		}
		for i := range entries {
			if !entries[i].deleted {
				count.AddEntry(rule.Collection())
			}
		}
	}
	return nil
}
