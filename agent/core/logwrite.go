package core

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// reconcileCollections writes remote entries to a record's child collections, oldest first. It
// starts at most one write.
func (t *step) reconcileCollections(rc *recordCtx) error {
	if t.budgetExhausted() { // entries that capture has not reached would look missing
		return t.enqueueNow(rc.system, keyItem(rc.rec.Key))
	}
	for _, rule := range rc.sys.Binding.Collections() {
		if !rule.Receives() || !rc.sys.Capabilities.Collections[rule.Collection()].Add {
			continue
		}
		known, err := t.loadEntries(rc, rule)
		if err != nil {
			return err
		}
		for i := range known {
			if last, err := t.reconcileEntry(rc, rule, &known[i]); err != nil || last {
				return err
			}
			if t.budgetExhausted() { // continue in another transaction
				return t.enqueueNow(rc.system, keyItem(rc.rec.Key))
			}
		}
	}
	return nil
}

// reconcileEntry starts the write that one entry needs, if any. last means that no further entry
// may be processed in this step.
func (t *step) reconcileEntry(rc *recordCtx, rule CollectionRule, e *entry) (last bool, err error) {
	link, linked, err := shadow.EntryLinkOf(t.tx, rc.system, rc.shadow.ID, e.child)
	if err != nil {
		return false, err
	}
	w := connectors.Write{Key: rc.rec.Key, Collection: rule.Collection(), Entry: entryInputOf(rule, e)}
	if !linked {
		if e.deleted {
			return false, nil
		}
		if old, err := t.beforeCutoff(rc, e.child, e.atMillis); err != nil || old {
			return false, err
		}
		w.Kind, w.Correlation = connectors.WriteAddEntry, e.child.String()
	} else {
		observed := rc.rec.Children[rule.Collection()]
		at := slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == link.Key })
		if link.Key == "" || link.Gone || link.ObservedDigest == "" || at < 0 || t.isLocalOriginal(rc, &link) {
			return false, nil // no copy to write to, or the entry is the original
		}
		w.Entry.Key, w.Entry.Internal = link.Key, w.Entry.Internal || observed[at].Internal // a copy that a user made internal stays internal
		switch {
		case e.deleted:
			w.Kind = connectors.WriteDeleteEntry
		case link.SharedDigest == digest(e.content):
			return false, nil
		default:
			w.Kind = connectors.WriteUpdateEntry
		}
	}
	if held, err := t.holdUnwritableEntry(rc, rule, e, &w); err != nil || held {
		return false, err
	}
	if w.Kind == connectors.WriteAddEntry {
		if available, err := t.ensureFileFetched(rc, rule, e); err != nil || !available {
			return false, err
		}
		if wait, err := t.writeImagesFirst(rc, rule, e); err != nil || wait {
			return wait, err
		}
	}
	if stopped, err := t.brakeIncomingEntry(rc, e, w.Kind); err != nil || stopped {
		return false, err
	}
	in := &intent{
		Kind: w.Kind, Record: rc.shadow.ID, Child: e.child, Key: rc.rec.Key, Revision: rc.rec.Revision,
		Mark: lastEntryKey(rc.rec.Children[rule.Collection()]), Collection: rule.Collection(), Entry: w.Entry, ContentDigest: digest(e.content), EntryVersion: e.version,
	}
	return true, t.startWrite(rc.system, in, w)
}

// holdUnwritableEntry holds an entry write that the system cannot perform, and reports whether the
// write is held. A hold on an older version of the entry is evaluated again.
func (t *step) holdUnwritableEntry(rc *recordCtx, rule CollectionRule, e *entry, w *connectors.Write) (bool, error) {
	if h, held, err := t.loadHold(rc.system, e.child, ""); err != nil || held && h.Version == e.version {
		return held, err
	}
	if _, held, err := t.loadHold(rc.system, e.child, rule.Field()); err != nil || held && w.Kind == connectors.WriteUpdateEntry {
		return held, err // never overwrite a copy that a user changed
	}
	h := Hold{System: rc.system, Record: e.child, Key: rc.shadow.Key, Version: e.version}
	c := rc.sys.Capabilities.Collections[w.Collection]
	switch {
	case w.Kind == connectors.WriteDeleteEntry && !c.Delete:
		h.Code, h.Message = codeEntryDeleteUnsupported, "its author took it back; this system does not let the agent delete the copy: do it by hand"
	case w.Kind == connectors.WriteUpdateEntry && !c.Update:
		h.Code, h.Message, h.Quiet = codeEntryUpdateUnsupported, "its author changed it; this system does not let the agent change the copy", true
	case w.Kind != connectors.WriteDeleteEntry && e.internal() && !c.Internal:
		h.Code, h.Message = codeEntryInternal, "it is internal, and this system cannot keep it so"
	case w.Kind != connectors.WriteDeleteEntry && w.Entry.Body == "" && e.text("body") != "":
		h.Code, h.Message = codeTooComplex, "its text cannot be converted to this system's format; ask its author to simplify it"
	default:
		return false, nil
	}
	return true, t.openHold(h)
}

func lastEntryKey(observed []connectors.Entry) string {
	if len(observed) == 0 {
		return ""
	}
	return observed[len(observed)-1].Key
}

// mayBeAddedBy reports whether the write in may have added c. Either c has its correlation key, or
// c is by the agent's account, follows the entries that existed before the write, and has equal,
// enclosing or truncated content.
func (rc *recordCtx) mayBeAddedBy(in *intent, c *connectors.Entry) bool {
	if c.Correlation != "" && c.Correlation == in.Child.String() {
		return true
	}
	return c.Author.Self && isAfterMark(rc.rec.Children[in.Collection], in.Mark, c.Key) &&
		(rc.entryMatches(in.Collection, c, &in.Entry) || enclosesEntry(in.Collection, c, &in.Entry) || isTruncatedCopy(in.Collection, c, &in.Entry))
}

// isAfterMark reports whether the entry key follows the entry mark. If mark is gone, every entry
// does.
func isAfterMark(observed []connectors.Entry, mark, key string) bool {
	at := func(k string) int {
		return slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == k })
	}
	return at(key) > at(mark)
}

// confirmEntryWrite determines the outcome of an entry write. It returns the intent if that stays
// open.
func (t *step) confirmEntryWrite(rc *recordCtx, in *intent) (*intent, error) {
	rc.entryFailed = true // reset by finishEntryWrite
	if in.Kind == connectors.WriteAddEntry {
		return t.confirmEntryAdd(rc, in)
	}
	link, linked, err := shadow.EntryLinkOf(t.tx, rc.system, rc.shadow.ID, in.Child)
	if err != nil || !linked {
		return nil, errors.Join(err, t.deleteIntent(rc.system, in))
	}
	observed := rc.rec.Children[in.Collection]
	at := slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == in.Entry.Key })
	switch {
	case in.Kind == connectors.WriteDeleteEntry && (at < 0 || in.State == stateDone):
		err = shadow.UnlinkEntry(t.tx, rc.system, rc.shadow.ID, &link)
	case in.Kind == connectors.WriteUpdateEntry && at >= 0 && (in.State == stateDone || rc.entryMatches(in.Collection, &observed[at], &in.Entry)):
		link.ObservedDigest, link.SharedDigest = digest(entryContent(in.Collection, &observed[at])), in.ContentDigest
		err = shadow.PutEntryLink(t.tx, rc.system, rc.shadow.ID, &link)
	default:
		return nil, t.abandonIntent(rc.system, in) // it had no effect, and is safe to repeat
	}
	return nil, errors.Join(err, t.finishEntryWrite(rc, in))
}

// finishEntryWrite closes the intent of an entry write that took effect.
func (t *step) finishEntryWrite(rc *recordCtx, in *intent) error {
	rc.entryFailed = false
	rc.resetReverts()
	t.addEffect(Notice{Kind: NoticeEntryWritten, System: rc.system, Pact: rc.pact.Name, Record: in.Child})
	return errors.Join(t.closeHold(rc.system, in.Child, ""), t.dropBrakePass(rc.system, in.Child, ""), t.clearFetchedFile(rc.system, in), t.deleteIntent(rc.system, in))
}

// confirmEntryAdd looks for the entry that a write should have added. It returns the intent if that
// stays open.
func (t *step) confirmEntryAdd(rc *recordCtx, in *intent) (*intent, error) {
	key, observed := in.Receipt.Entry, rc.rec.Children[in.Collection]
	entryLinks, err := shadow.EntryLinks(t.tx, rc.system, rc.shadow.ID, in.Collection)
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
		case linked && !entryKeyReused(&link, c), rc.addedEarlier(in, c):
		case rc.mayBeAddedBy(in, c):
			key = c.Key
		case c.Author.Self && isAfterMark(observed, in.Mark, c.Key):
			unrecognized = append(unrecognized, c.Key)
		}
	}
	if key == "" && in.State == stateDone && len(unrecognized) == 1 {
		key = unrecognized[0] // the system rewrote it beyond recognition
	}
	if err := t.clampIntentTime(rc.system, in); err != nil {
		return nil, err
	}
	wait := t.ambiguityDeadline(rc.system, in) - t.now
	if t.readStart > 0 && t.readStart <= t.now {
		wait = t.ambiguityDeadline(rc.system, in) - t.readStart // the data may be as old as the start of the read
	}
	switch {
	case key == "" && wait > 0:
		at := t.now + min(wait, max(t.cfg.MinRetryDelay().Milliseconds(), wait/4))
		return in, t.enqueueAt(rc.system, keyItem(rc.rec.Key), at)
	case key == "" && in.State == stateInDoubt:
		rc.unconfirmed = append(rc.unconfirmed, in)
		return nil, t.abandonIntent(rc.system, in) // reconcile adds it again
	}
	// A successful write is not repeated, even if the system never returned the entry.
	link := shadow.EntryLink{Collection: in.Collection, Key: key, Child: in.Child, SharedDigest: in.ContentDigest}
	if at := slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == key }); at >= 0 {
		link.ObservedDigest, link.AtMillis = digest(entryContent(in.Collection, &observed[at])), millis(observed[at].At)
	}
	if err := t.markCommentsMissingImages(rc, in); err != nil {
		return nil, err
	}
	return nil, errors.Join(shadow.PutEntryLink(t.tx, rc.system, rc.shadow.ID, &link), t.finishEntryWrite(rc, in))
}

// holdRejectedEntry holds an entry write that the system rejected, until the entry changes again.
// It enqueues a read of the record, so that later entries are written.
func (t *step) holdRejectedEntry(e Written, in *intent) error {
	link, _, err := shadow.EntryLinkOf(t.tx, e.System, in.Record, in.Child)
	if err != nil {
		return err
	}
	if err := t.enqueueNow(e.System, t.itemOfIntent(in)); err != nil {
		return err
	}
	if link.Duplicate {
		return t.holdDuplicateEntry(e.System, in.Key, &link, "the system refused the delete: "+e.Fault.Message)
	}
	return t.openHold(Hold{
		System: e.System, Record: in.Child, Key: in.Key, Code: "system." + string(e.Fault.Class), Message: e.Fault.Message,
		Version: in.EntryVersion,
	})
}

// isEntryWrite reports whether the intent writes a child entry.
func (in *intent) isEntryWrite() bool {
	return in.Kind == connectors.WriteAddEntry || in.Kind == connectors.WriteUpdateEntry || in.Kind == connectors.WriteDeleteEntry
}

// childNeedsSync reports whether a system must read the parent again to sync a child record.
func (t *step) childNeedsSync(system string, parent crdt.RecordID, content *crdt.Register, life *crdt.Register) (bool, error) {
	link, linked, err := shadow.EntryLinkOf(t.tx, system, parent, content.Op.Key.Record)
	if err != nil || !linked {
		return true, err
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		return !link.Gone, nil
	}
	val, err := crdt.OpenPlain(content.Op.Value)
	if err != nil || link.SharedDigest == "" {
		return false, nil
	}
	e := decodeEntry(content.Op.Key.Record, content, val)
	return link.Gone || link.SharedDigest != digest(e.content), nil
}
