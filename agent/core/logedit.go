package core

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Codes of holds of entries of logs.
const (
	codeEntryInternal = "comment.internal"  // this system cannot keep one so
	codeTooComplex    = "value.too_complex" // its text exceeds the limits of conversion
	codeEntryKept     = "entry.kept"        // the pact does not let it be taken back
	codeEntryCopy     = "entry.copy"        // somebody changed or deleted our copy here
	codeEntryAmend    = "entry.amended"     // elsewhere; our copy cannot follow
	codeEntryWithdraw = "entry.withdrawn"   // elsewhere; our copy cannot be deleted
)

// An entry is its author's: what becomes of it travels from the place where it was
// written, and from nowhere else. Copies follow.

// writtenHere reports whether a child record was born of the entry that it is tied to.
func (s *step) writtenHere(v *view, tie *shadow.EntryLink) bool {
	if tie.AtMillis != 0 {
		return tie.CreatedHere // the id would take a copy for the lost original whose key it has
	}
	return tie.CreatedHere || s.entryID(v.system, v.sh.Key, tie.Collection, tie.Key) == tie.Child
}

// compareEntry looks at an entry that is tied already.
func (s *step) compareEntry(v *view, l *logView, in *intent, c *connectors.Entry, tie *shadow.EntryLink) error {
	shown := digest(contentOf(tie.Collection, c))
	here, stale := s.writtenHere(v, tie), v.sh.Generation == 0
	if tie.ObservedDigest == shown && tie.MissingMillis == 0 && !tie.Gone && (!stale || !here) || in != nil && in.Child == tie.Child {
		return nil // or its open write settles it
	}
	if tie.Gone && !here {
		return nil // an old look at what we took back
	}
	e, ok, err := s.entry(v, l.rule, tie.Child)
	if err != nil || !ok {
		return err
	}
	tie.MissingMillis, tie.Gone, tie.AtMillis = 0, false, millis(c.At)
	if tie.CreatedHere = here; here {
		return s.amended(v, l.rule, c, &e, tie)
	}
	draft := draftOf(l.rule, &e)
	if tie.ObservedDigest != "" && !v.shows(tie.Collection, c, &draft) {
		if stale { // it may be our own update
			return s.tie(v, l, c, tie.Child, "")
		}
		if late, err := s.undoLateEntryUpdate(v, l.rule.Field(), c, tie); err != nil || late {
			return err
		}
		return s.holdEntry(v, l.rule, tie.Child, codeEntryCopy, "somebody changed the copy of an entry from elsewhere; that stays here", true)
	}
	if tie.SharedDigest == "" || v.shows(tie.Collection, c, &draft) {
		tie.SharedDigest = digest(e.content)
	}
	tie.ObservedDigest = shown
	return errors.Join(s.putTie(v, tie), s.free(v.system, tie.Child, l.rule.Field()))
}

// amended says what became of an entry that was written here; e is what the pact
// has of it.
func (s *step) amended(v *view, rule CollectionRule, c *connectors.Entry, e *entry, tie *shadow.EntryLink) error {
	sends, problem := rule.Sends(*c)
	content := saidOf(rule, c)
	changed := digest(content) != digest(e.content)
	switch {
	case problem != nil:
		return s.holdEntry(v, rule, e.child, problem.Code, problem.Message, problem.Keep)
	case !sends && !e.deleted: // it became internal, or the binding keeps such entries at home
		if done, err := s.withdraw(v, rule, e, BrakeDeleteOut, true); err != nil || !done {
			return err
		}
	case sends && (changed || e.deleted):
		if done, err := s.amend(v, rule, c, e, content, changed); err != nil || !done {
			return err
		}
	}
	s.saidBytes += len(c.Body)
	tie.ObservedDigest, tie.SharedDigest = digest(contentOf(tie.Collection, c)), digest(content)
	return errors.Join(s.putTie(v, tie), s.free(v.system, e.child, rule.Field()))
}

// amend says the new content of an entry, and that it lives if it was taken back.
func (s *step) amend(v *view, rule CollectionRule, c *connectors.Entry, e *entry, content tuple, changed bool) (bool, error) {
	field, ok := v.pact.Field(rule.Field())
	if !ok || !field.MayWrite(s.cfg.Site) {
		return false, nil
	}
	at, when := v.childKey(rule.Field(), e.child, pact.FieldEntry), entryMoment(v, c.Edited)
	if changed {
		was, err := s.desired(at)
		if err != nil {
			return false, err
		}
		whole, _ := readable(v.pact, &was)
		parts := maps.Clone(content)
		for _, part := range whole.Keys() {
			if framed(part) {
				parts[part], _ = whole.Get(part)
			}
		}
		val := value.Map(parts)
		if err := pact.CheckValue(field, val); err != nil {
			return false, s.holdEntry(v, rule, e.child, pact.ReasonValue, err.Error(), false)
		}
		if stopped, err := s.entryBrakedOut(v, rule, e.child); err != nil || stopped {
			return false, err
		}
		if ok, err := s.sayEntry(v, &was, val, when); err != nil || !ok {
			return false, err
		}
	}
	if e.deleted {
		life, err := s.desired(at.Sibling(crdt.FieldLifecycle))
		if err != nil {
			return false, err
		}
		if ok, err := s.sayEntry(v, &life, crdt.Lifecycle{}.Value(), when); err != nil || !ok {
			return false, err
		}
	}
	s.emit(Notice{Kind: NoticeEdit, System: v.system, Pact: v.pact.Name, Record: e.child, Field: rule.Field()})
	return true, s.spread(v.system, v.pact.Name, v.sh.ID)
}

// sayEntry says a register of an entry that was written here, on the version was.
// What another site put there nobody here had seen.
func (s *step) sayEntry(v *view, was *crdt.Register, val value.Value, when moment) (bool, error) {
	version, err := s.versionOf(was)
	if err != nil {
		return false, err
	}
	if was.Op.Author.Site != s.cfg.Site {
		version = shadow.Version{}
	}
	_, ok, err := s.say(draft{
		key: was.Op.Key, value: val, system: v.system, base: version.Base(), above: was.Op.Stamp, when: when, ahead: v.ahead,
	})
	return ok, err
}

// entryMoment is when an entry was changed or deleted: as the system tells, or since
// the record was read before.
func entryMoment(v *view, edited time.Time) moment {
	switch updated := millis(v.rec.Updated); {
	case !edited.IsZero():
		return moment{at: edited, class: crdt.EvidenceHistory}
	case updated > v.sh.Updated && v.sh.Updated > 0:
		return moment{at: v.rec.Updated, class: crdt.EvidenceCommit, uncertain: time.Duration(updated-v.sh.Updated) * time.Millisecond}
	}
	return moment{class: crdt.EvidencePoll}
}

// withdraw tells the pact that an entry is no more, or is for nobody outside any
// more; done is false while that is held.
func (s *step) withdraw(v *view, rule CollectionRule, e *entry, brake BrakeKind, hidden bool) (done bool, err error) {
	field, ok := v.pact.Field(rule.Field())
	if !ok || !field.MayWrite(s.cfg.Site) || !field.Withdraw && !v.pact.MayDelete(s.cfg.Site) {
		message := "it was deleted here; the pact does not let that travel"
		if hidden {
			message = "it is not for others any more; the pact does not let it be taken back from them"
		}
		return false, s.holdEntry(v, rule, e.child, codeEntryKept, message, !hidden)
	}
	if h, _, err := s.holdOf(v.system, e.child, rule.Field()); err != nil {
		return false, err
	} else if h.Code == BrakeRestored.Code() && !hidden {
		brake = BrakeRestored // only a person lets go of it
	}
	if stopped, err := s.braked(brake, Hold{
		System: v.system, Record: e.child, Field: rule.Field(), Key: v.sh.Key, Outgoing: true, Version: e.standing,
		Message: "more was deleted here at once than the brake lets travel",
	}); err != nil || stopped {
		return false, err
	}
	at := v.childKey(rule.Field(), e.child, pact.FieldEntry)
	content, err := s.desired(at)
	if err != nil {
		return false, err
	}
	seen, err := s.versionOf(&content)
	if err != nil {
		return false, err
	}
	life, err := s.desired(at.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return false, err
	}
	dead := crdt.Lifecycle{Deleted: true, Seen: map[crdt.Field]crdt.Base{pact.FieldEntry: seen.Base()}}
	if ok, err := s.sayEntry(v, &life, dead.Value(), entryMoment(v, time.Time{})); err != nil || !ok {
		return false, err
	}
	return true, s.spread(v.system, v.pact.Name, v.sh.ID)
}

// captureMissing looks at what a log showed before and does not show any more.
func (s *step) captureMissing(v *view, l *logView, in *intent) error {
	if log := l.rule.Collection(); len(l.ties) == 0 || !v.sys.Capabilities.Collections[log].Complete || slices.Contains(v.rec.Partial, log) {
		return nil
	}
	there := make(map[string]bool, len(l.shown))
	for i := range l.shown {
		there[l.shown[i].Key] = true
	}
	known := 0
	var missing []shadow.EntryLink
	for _, key := range slices.Sorted(maps.Keys(l.ties)) {
		tie := l.ties[key]
		if tie.Gone || tie.ObservedDigest == "" {
			continue
		}
		if known++; !there[key] && (in == nil || in.Child != tie.Child) {
			missing = append(missing, tie)
		}
	}
	brake := BrakeDeleteOut
	if known > 1 && len(missing) == known {
		brake = BrakeRestored // nobody deletes a whole log: the account may have lost the right to see it
	}
	for i := range missing {
		if s.full() && i < len(missing)-1 { // one that is left alone would not look like a whole log
			return s.look(v.system, keyItem(v.rec.Key))
		}
		if err := s.goneEntry(v, l, &missing[i], brake); err != nil {
			return err
		}
	}
	return nil
}

// goneEntry believes that an entry was deleted when a read of the whole log does not
// have it that began a staleness bound after the first such read.
func (s *step) goneEntry(v *view, l *logView, tie *shadow.EntryLink, brake BrakeKind) error {
	if tie.MissingMillis == 0 || tie.MissingMillis > s.now {
		tie.MissingMillis = s.now
		if err := s.putTie(v, tie); err != nil {
			return err
		}
	}
	began := s.now
	if s.began > 0 {
		began = min(began, s.began)
	}
	stale := max(v.sys.Capabilities.MaxStaleness, s.cfg.doubtMin()).Milliseconds()
	if sure := tie.MissingMillis + stale; began < sure {
		return s.lookAt(v.system, keyItem(v.rec.Key), sure)
	}
	e, ok, err := s.entry(v, l.rule, tie.Child)
	if err != nil {
		return err
	}
	tie.Gone = true
	switch {
	case tie.Duplicate:
		err = s.free(v.system, tie.Child, "")
	case !ok:
	case s.writtenHere(v, tie):
		if !e.deleted {
			if done, err := s.withdraw(v, l.rule, &e, brake, false); err != nil || !done {
				return err
			}
		}
		err = s.free(v.system, tie.Child, l.rule.Field())
	case e.deleted: // a person did what the system does not let us do
		s.saidBytes += opBytes
		return errors.Join(shadow.UnlinkEntry(s.tx, v.system, v.sh.ID, tie), s.free(v.system, tie.Child, ""))
	default:
		err = s.holdEntry(v, l.rule, tie.Child, codeEntryCopy, "somebody deleted the copy of an entry from elsewhere; that stays here", true)
	}
	return errors.Join(err, s.putTie(v, tie))
}
