package core

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// reconcileCollections makes the logs of a record show what others wrote: the oldest entry
// first, one write under way per record.
func (s *step) reconcileCollections(v *recordCtx) error {
	if s.budgetExhausted() { // what capture has not reached would seem to be missing
		return s.enqueueNow(v.system, keyItem(v.rec.Key))
	}
	for _, rule := range v.sys.Binding.Collections() {
		if !rule.Receives() || !v.sys.Capabilities.Collections[rule.Collection()].Add {
			continue
		}
		known, err := s.loadEntries(v, rule)
		if err != nil {
			return err
		}
		for i := range known {
			if last, err := s.reconcileEntry(v, rule, &known[i]); err != nil || last {
				return err
			}
			if s.budgetExhausted() { // the rest in a transaction of its own
				return s.enqueueNow(v.system, keyItem(v.rec.Key))
			}
		}
	}
	return nil
}

// reconcileEntry opens the write that one entry needs, if any; last says that no other
// entry has its turn in this step.
func (s *step) reconcileEntry(v *recordCtx, rule CollectionRule, e *entry) (last bool, err error) {
	link, linked, err := shadow.EntryLinkOf(s.tx, v.system, v.shadow.ID, e.child)
	if err != nil {
		return false, err
	}
	w := connectors.Write{Key: v.rec.Key, Collection: rule.Collection(), Entry: entryInputOf(rule, e)}
	if !linked {
		if e.deleted {
			return false, nil
		}
		if old, err := s.beforeCutoff(v, e.child, e.atMillis); err != nil || old {
			return false, err
		}
		w.Kind, w.Correlation = connectors.WriteAddEntry, e.child.String()
	} else {
		observed := v.rec.Children[rule.Collection()]
		at := slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == link.Key })
		if link.Key == "" || link.Gone || link.ObservedDigest == "" || at < 0 || s.isLocalOriginal(v, &link) {
			return false, nil // nothing to write to, or not ours
		}
		w.Entry.Key, w.Entry.Internal = link.Key, w.Entry.Internal || observed[at].Internal // who made it so here had his reasons
		switch {
		case e.deleted:
			w.Kind = connectors.WriteDeleteEntry
		case link.SharedDigest == digest(e.content):
			return false, nil
		default:
			w.Kind = connectors.WriteUpdateEntry
		}
	}
	if held, err := s.holdUnwritableEntry(v, rule, e, &w); err != nil || held {
		return false, err
	}
	if w.Kind == connectors.WriteAddEntry {
		if available, err := s.ensureFileFetched(v, rule, e); err != nil || !available {
			return false, err
		}
		if wait, err := s.writeImagesFirst(v, rule, e); err != nil || wait {
			return wait, err
		}
	}
	if stopped, err := s.brakeIncomingEntry(v, e, w.Kind); err != nil || stopped {
		return false, err
	}
	in := &intent{
		Kind: w.Kind, Record: v.shadow.ID, Child: e.child, Key: v.rec.Key, Revision: v.rec.Revision,
		Mark: lastEntryKey(v.rec.Children[rule.Collection()]), Collection: rule.Collection(), Entry: w.Entry, ContentDigest: digest(e.content), EntryVersion: e.version,
	}
	return true, s.startWrite(v.system, in, w)
}

// holdUnwritableEntry holds a write to a log that the system cannot do, and reports whether
// it waits. What came of a newer version is asked again.
func (s *step) holdUnwritableEntry(v *recordCtx, rule CollectionRule, e *entry, w *connectors.Write) (bool, error) {
	if h, held, err := s.loadHold(v.system, e.child, ""); err != nil || held && h.Version == e.version {
		return held, err
	}
	if _, held, err := s.loadHold(v.system, e.child, rule.Field()); err != nil || held && w.Kind == connectors.WriteUpdateEntry {
		return held, err // somebody changed our copy: nothing runs over that
	}
	h := Hold{System: v.system, Record: e.child, Key: v.shadow.Key, Version: e.version}
	c := v.sys.Capabilities.Collections[w.Collection]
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
	return true, s.openHold(h)
}

func lastEntryKey(observed []connectors.Entry) string {
	if len(observed) == 0 {
		return ""
	}
	return observed[len(observed)-1].Key
}

// mayBeAddedBy reports whether c may be what a write of ours left in the log: by our
// account, newer than what was shown before it, and of equal content or with that inside.
func (v *recordCtx) mayBeAddedBy(in *intent, c *connectors.Entry) bool {
	if c.Correlation != "" && c.Correlation == in.Child.String() {
		return true
	}
	return c.Author.Self && isAfterMark(v.rec.Children[in.Collection], in.Mark, c.Key) &&
		(v.entryMatches(in.Collection, c, &in.Entry) || enclosesEntry(in.Collection, c, &in.Entry) || isTruncatedCopy(in.Collection, c, &in.Entry))
}

// isAfterMark reports whether an entry stands behind mark; if mark is gone, every entry
// does.
func isAfterMark(observed []connectors.Entry, mark, key string) bool {
	at := func(k string) int {
		return slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == k })
	}
	return at(key) > at(mark)
}

// confirmEntryWrite decides what became of a write to a log. It returns the intent while
// that is open.
func (s *step) confirmEntryWrite(v *recordCtx, in *intent) (*intent, error) {
	v.entryFailed = true // until finishEntryWrite
	if in.Kind == connectors.WriteAddEntry {
		return s.confirmEntryAdd(v, in)
	}
	link, linked, err := shadow.EntryLinkOf(s.tx, v.system, v.shadow.ID, in.Child)
	if err != nil || !linked {
		return nil, errors.Join(err, s.deleteIntent(v.system, in))
	}
	observed := v.rec.Children[in.Collection]
	at := slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == in.Entry.Key })
	switch {
	case in.Kind == connectors.WriteDeleteEntry && (at < 0 || in.State == stateDone):
		err = shadow.UnlinkEntry(s.tx, v.system, v.shadow.ID, &link)
	case in.Kind == connectors.WriteUpdateEntry && at >= 0 && (in.State == stateDone || v.entryMatches(in.Collection, &observed[at], &in.Entry)):
		link.ObservedDigest, link.SharedDigest = digest(entryContent(in.Collection, &observed[at])), in.ContentDigest
		err = shadow.PutEntryLink(s.tx, v.system, v.shadow.ID, &link)
	default:
		return nil, s.abandonIntent(v.system, in) // it did not happen: doing it again is harmless
	}
	return nil, errors.Join(err, s.finishEntryWrite(v, in))
}

// finishEntryWrite ends a write to a log that happened.
func (s *step) finishEntryWrite(v *recordCtx, in *intent) error {
	v.entryFailed = false
	v.resetReverts()
	s.addEffect(Notice{Kind: NoticeEntryWritten, System: v.system, Pact: v.pact.Name, Record: in.Child})
	return errors.Join(s.closeHold(v.system, in.Child, ""), s.dropBrakePass(v.system, in.Child, ""), s.clearFetchedFile(v.system, in), s.deleteIntent(v.system, in))
}

// confirmEntryAdd looks for the entry that a write was to append.
func (s *step) confirmEntryAdd(v *recordCtx, in *intent) (*intent, error) {
	key, observed := in.Receipt.Entry, v.rec.Children[in.Collection]
	entryLinks, err := shadow.EntryLinks(s.tx, v.system, v.shadow.ID, in.Collection)
	if err != nil {
		return nil, err
	}
	var unrecognized []string // by our account, behind the mark, of other content
	for i := range observed {
		c := &observed[i]
		if key != "" {
			break
		}
		link, linked := entryLinks[c.Key]
		switch {
		case linked && !entryKeyReused(&link, c), v.addedEarlier(in, c):
		case v.mayBeAddedBy(in, c):
			key = c.Key
		case c.Author.Self && isAfterMark(observed, in.Mark, c.Key):
			unrecognized = append(unrecognized, c.Key)
		}
	}
	if key == "" && in.State == stateDone && len(unrecognized) == 1 {
		key = unrecognized[0] // the system rewrote it beyond recognition
	}
	if err := s.clampIntentTime(v.system, in); err != nil {
		return nil, err
	}
	wait := s.ambiguityDeadline(v.system, in) - s.now
	if s.readStart > 0 && s.readStart <= s.now {
		wait = s.ambiguityDeadline(v.system, in) - s.readStart // what was read may be as old as that
	}
	switch {
	case key == "" && wait > 0:
		at := s.now + min(wait, max(s.cfg.backoffMin().Milliseconds(), wait/4))
		return in, s.enqueueAt(v.system, keyItem(v.rec.Key), at)
	case key == "" && in.State == stateInDoubt:
		v.unconfirmed = append(v.unconfirmed, in)
		return nil, s.abandonIntent(v.system, in) // reconcile appends again
	}
	// A write that happened, though the system never showed it, is not repeated.
	link := shadow.EntryLink{Collection: in.Collection, Key: key, Child: in.Child, SharedDigest: in.ContentDigest}
	if at := slices.IndexFunc(observed, func(c connectors.Entry) bool { return c.Key == key }); at >= 0 {
		link.ObservedDigest, link.AtMillis = digest(entryContent(in.Collection, &observed[at])), millis(observed[at].At)
	}
	if err := s.markCommentsMissingImages(v, in); err != nil {
		return nil, err
	}
	return nil, errors.Join(shadow.PutEntryLink(s.tx, v.system, v.shadow.ID, &link), s.finishEntryWrite(v, in))
}

// holdRejectedEntry parks a write to a log that the system refuses, until the entry
// changes again. It reads the record again, so that the entries behind it are written.
func (s *step) holdRejectedEntry(e Written, in *intent) error {
	link, _, err := shadow.EntryLinkOf(s.tx, e.System, in.Record, in.Child)
	if err != nil {
		return err
	}
	if err := s.enqueueNow(e.System, s.itemOfIntent(in)); err != nil {
		return err
	}
	if link.Duplicate {
		return s.holdDuplicateEntry(e.System, in.Key, &link, "the system refused the delete: "+e.Fault.Message)
	}
	return s.openHold(Hold{
		System: e.System, Record: in.Child, Key: in.Key, Code: "system." + string(e.Fault.Class), Message: e.Fault.Message,
		Version: in.EntryVersion,
	})
}

// isEntryWrite reports whether a write is to an entry of a log.
func (in *intent) isEntryWrite() bool {
	return in.Kind == connectors.WriteAddEntry || in.Kind == connectors.WriteUpdateEntry || in.Kind == connectors.WriteDeleteEntry
}

// childNeedsSync reports whether a child record that a system shows is to be looked at
// there again.
func (s *step) childNeedsSync(system string, parent crdt.RecordID, content *crdt.Register, life *crdt.Register) (bool, error) {
	link, linked, err := shadow.EntryLinkOf(s.tx, system, parent, content.Op.Key.Record)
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
