package core

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// reconcileLogs makes the logs of a record show what others wrote: the oldest entry
// first, one write under way per record.
func (s *step) reconcileLogs(v *view) error {
	if s.full() { // what capture has not reached would seem to be missing
		return s.look(v.system, keyItem(v.rec.Key))
	}
	for _, rule := range v.sys.Binding.Collections() {
		if !rule.Receives() || !v.sys.Capabilities.Collections[rule.Collection()].Add {
			continue
		}
		known, err := s.entries(v, rule)
		if err != nil {
			return err
		}
		for i := range known {
			if last, err := s.reconcileEntry(v, rule, &known[i]); err != nil || last {
				return err
			}
			if s.full() { // the rest in a transaction of its own
				return s.look(v.system, keyItem(v.rec.Key))
			}
		}
	}
	return nil
}

// reconcileEntry opens the write that one entry needs, if any; last says that no other
// entry has its turn in this step.
func (s *step) reconcileEntry(v *view, rule CollectionRule, e *entry) (last bool, err error) {
	tie, tied, err := shadow.EntryLinkOf(s.tx, v.system, v.sh.ID, e.child)
	if err != nil {
		return false, err
	}
	w := connectors.Write{Key: v.rec.Key, Collection: rule.Collection(), Entry: draftOf(rule, e)}
	if !tied {
		if e.deleted {
			return false, nil
		}
		if old, err := s.beforeCutoff(v, e.child, e.atMillis); err != nil || old {
			return false, err
		}
		w.Kind, w.Correlation = connectors.WriteAddEntry, e.child.String()
	} else {
		shown := v.rec.Children[rule.Collection()]
		at := slices.IndexFunc(shown, func(c connectors.Entry) bool { return c.Key == tie.Key })
		if tie.Key == "" || tie.Gone || tie.ObservedDigest == "" || at < 0 || s.writtenHere(v, &tie) {
			return false, nil // nothing to write to, or not ours
		}
		w.Entry.Key, w.Entry.Internal = tie.Key, w.Entry.Internal || shown[at].Internal // who made it so here had his reasons
		switch {
		case e.deleted:
			w.Kind = connectors.WriteDeleteEntry
		case tie.SharedDigest == digest(e.content):
			return false, nil
		default:
			w.Kind = connectors.WriteUpdateEntry
		}
	}
	if held, err := s.heldEntry(v, rule, e, &w); err != nil || held {
		return false, err
	}
	if w.Kind == connectors.WriteAddEntry {
		if here, err := s.fetched(v, rule, e); err != nil || !here {
			return false, err
		}
		if wait, err := s.writeImagesFirst(v, rule, e); err != nil || wait {
			return wait, err
		}
	}
	if stopped, err := s.entryBrakedIn(v, e, w.Kind); err != nil || stopped {
		return false, err
	}
	in := &intent{
		Kind: w.Kind, Record: v.sh.ID, Child: e.child, Key: v.rec.Key, Revision: v.rec.Revision,
		Mark: lastEntry(v.rec.Children[rule.Collection()]), Log: rule.Collection(), Entry: w.Entry, Means: digest(e.content), Standing: e.standing,
	}
	return true, s.open(v.system, in, w)
}

// heldEntry holds a write to a log that the system cannot do, and reports whether
// it waits. What came of a newer version is asked again.
func (s *step) heldEntry(v *view, rule CollectionRule, e *entry, w *connectors.Write) (bool, error) {
	if h, held, err := s.holdOf(v.system, e.child, ""); err != nil || held && h.Version == e.standing {
		return held, err
	}
	if _, held, err := s.holdOf(v.system, e.child, rule.Field()); err != nil || held && w.Kind == connectors.WriteUpdateEntry {
		return held, err // somebody changed our copy: nothing runs over that
	}
	h := Hold{System: v.system, Record: e.child, Key: v.sh.Key, Version: e.standing}
	c := v.sys.Capabilities.Collections[w.Collection]
	switch {
	case w.Kind == connectors.WriteDeleteEntry && !c.Delete:
		h.Code, h.Message = codeEntryWithdraw, "its author took it back; this system does not let the agent delete the copy: do it by hand"
	case w.Kind == connectors.WriteUpdateEntry && !c.Update:
		h.Code, h.Message, h.Quiet = codeEntryAmend, "its author changed it; this system does not let the agent change the copy", true
	case w.Kind != connectors.WriteDeleteEntry && e.internal() && !c.Internal:
		h.Code, h.Message = codeEntryInternal, "it is internal, and this system cannot keep it so"
	case w.Kind != connectors.WriteDeleteEntry && w.Entry.Body == "" && e.text("body") != "":
		h.Code, h.Message = codeTooComplex, "its text cannot be converted to this system's format; ask its author to simplify it"
	default:
		return false, nil
	}
	return true, s.hold(h)
}

func lastEntry(shown []connectors.Entry) string {
	if len(shown) == 0 {
		return ""
	}
	return shown[len(shown)-1].Key
}

// appended reports whether c may be what a write of ours left in the log: by our
// account, newer than what was shown before it, and of equal content or with that inside.
func (v *view) appended(in *intent, c *connectors.Entry) bool {
	if c.Correlation != "" && c.Correlation == in.Child.String() {
		return true
	}
	return c.Author.Self && newer(v.rec.Children[in.Log], in.Mark, c.Key) &&
		(v.shows(in.Log, c, &in.Entry) || encloses(in.Log, c, &in.Entry) || truncatedCopy(in.Log, c, &in.Entry))
}

// newer reports whether an entry stands behind mark; if mark is gone, every entry
// does.
func newer(shown []connectors.Entry, mark, key string) bool {
	at := func(k string) int {
		return slices.IndexFunc(shown, func(c connectors.Entry) bool { return c.Key == k })
	}
	return at(key) > at(mark)
}

// settleEntry decides what became of a write to a log. It returns the intent while
// that is open.
func (s *step) settleEntry(v *view, in *intent) (*intent, error) {
	v.entryFailed = true // until settledEntry
	if in.Kind == connectors.WriteAddEntry {
		return s.settleAppend(v, in)
	}
	tie, tied, err := shadow.EntryLinkOf(s.tx, v.system, v.sh.ID, in.Child)
	if err != nil || !tied {
		return nil, errors.Join(err, s.settled(v.system, in))
	}
	shown := v.rec.Children[in.Log]
	at := slices.IndexFunc(shown, func(c connectors.Entry) bool { return c.Key == in.Entry.Key })
	switch {
	case in.Kind == connectors.WriteDeleteEntry && (at < 0 || in.State == stateDone):
		err = shadow.UnlinkEntry(s.tx, v.system, v.sh.ID, &tie)
	case in.Kind == connectors.WriteUpdateEntry && at >= 0 && (in.State == stateDone || v.shows(in.Log, &shown[at], &in.Entry)):
		tie.ObservedDigest, tie.SharedDigest = digest(contentOf(in.Log, &shown[at])), in.Means
		err = shadow.PutEntryLink(s.tx, v.system, v.sh.ID, &tie)
	default:
		return nil, s.abandon(v.system, in) // it did not happen: doing it again is harmless
	}
	return nil, errors.Join(err, s.settledEntry(v, in))
}

// settledEntry ends a write to a log that happened.
func (s *step) settledEntry(v *view, in *intent) error {
	v.entryFailed = false
	v.resetReverts()
	s.emit(Notice{Kind: NoticeEntryWritten, System: v.system, Pact: v.pact.Name, Record: in.Child})
	return errors.Join(s.free(v.system, in.Child, ""), s.passedBy(v.system, in.Child, ""), s.spent(v.system, in), s.settled(v.system, in))
}

// settleAppend looks for the entry that a write was to append.
func (s *step) settleAppend(v *view, in *intent) (*intent, error) {
	key, shown := in.Receipt.Entry, v.rec.Children[in.Log]
	ties, err := shadow.EntryLinks(s.tx, v.system, v.sh.ID, in.Log)
	if err != nil {
		return nil, err
	}
	var strange []string // by our account, behind the mark, of other content
	for i := range shown {
		c := &shown[i]
		if key != "" {
			break
		}
		tie, tied := ties[c.Key]
		switch {
		case tied && !outlived(&tie, c), v.addedEarlier(in, c):
		case v.appended(in, c):
			key = c.Key
		case c.Author.Self && newer(shown, in.Mark, c.Key):
			strange = append(strange, c.Key)
		}
	}
	if key == "" && in.State == stateDone && len(strange) == 1 {
		key = strange[0] // the system rewrote it beyond recognition
	}
	if err := s.steppedBack(v.system, in); err != nil {
		return nil, err
	}
	wait := s.doubtUntil(v.system, in) - s.now
	if s.began > 0 && s.began <= s.now {
		wait = s.doubtUntil(v.system, in) - s.began // what was read may be as old as that
	}
	switch {
	case key == "" && wait > 0:
		at := s.now + min(wait, max(s.cfg.backoffMin().Milliseconds(), wait/4))
		return in, s.lookAt(v.system, keyItem(v.rec.Key), at)
	case key == "" && in.State == stateDoubt:
		v.unconfirmed = append(v.unconfirmed, in)
		return nil, s.abandon(v.system, in) // reconcile appends again
	}
	// A write that happened, though the system never showed it, is not repeated.
	tie := shadow.EntryLink{Collection: in.Log, Key: key, Child: in.Child, SharedDigest: in.Means}
	if at := slices.IndexFunc(shown, func(c connectors.Entry) bool { return c.Key == key }); at >= 0 {
		tie.ObservedDigest, tie.AtMillis = digest(contentOf(in.Log, &shown[at])), millis(shown[at].At)
	}
	if err := s.markUnlinkedComments(v, in); err != nil {
		return nil, err
	}
	return nil, errors.Join(shadow.PutEntryLink(s.tx, v.system, v.sh.ID, &tie), s.settledEntry(v, in))
}

// refusedEntry parks a write to a log that the system refuses, until the entry
// changes again. It reads the record again, so that the entries behind it are written.
func (s *step) refusedEntry(e Written, in *intent) error {
	tie, _, err := shadow.EntryLinkOf(s.tx, e.System, in.Record, in.Child)
	if err != nil {
		return err
	}
	if err := s.look(e.System, s.itemOf(in)); err != nil {
		return err
	}
	if tie.Duplicate {
		return s.holdDuplicateEntry(e.System, in.Key, &tie, "the system refused the delete: "+e.Fault.Message)
	}
	return s.hold(Hold{
		System: e.System, Record: in.Child, Key: in.Key, Code: "system." + string(e.Fault.Class), Message: e.Fault.Message,
		Version: in.Standing,
	})
}

// ofLog reports whether a write is to an entry of a log.
func (in *intent) ofLog() bool {
	return in.Kind == connectors.WriteAddEntry || in.Kind == connectors.WriteUpdateEntry || in.Kind == connectors.WriteDeleteEntry
}

// childChanged reports whether a child record that a system shows is to be looked at
// there again.
func (s *step) childChanged(system string, parent crdt.RecordID, content *crdt.Register, life *crdt.Register) (bool, error) {
	tie, tied, err := shadow.EntryLinkOf(s.tx, system, parent, content.Op.Key.Record)
	if err != nil || !tied {
		return true, err
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
		return !tie.Gone, nil
	}
	val, err := crdt.OpenPlain(content.Op.Value)
	if err != nil || tie.SharedDigest == "" {
		return false, nil
	}
	e := entryOf(content.Op.Key.Record, content, val)
	return tie.Gone || tie.SharedDigest != digest(e.content), nil
}
