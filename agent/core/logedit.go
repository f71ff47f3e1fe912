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

// Codes of the holds of child entries.
const (
	codeEntryInternal          = "comment.internal"         // the system has no internal entries
	codeTooComplex             = "value.too_complex"        // the text exceeds the limits of conversion
	codeEntryDeleteDenied      = "entry.delete_denied"      // the pact does not allow deleting the entry
	codeEntryCopyChanged       = "entry.copy_changed"       // a user changed or deleted the local copy
	codeEntryUpdateUnsupported = "entry.update_unsupported" // the original changed, but the copy cannot be updated
	codeEntryDeleteUnsupported = "entry.delete_unsupported" // the original was deleted, but the copy cannot be
)

// An entry has a single writer: changes and deletes sync only from the system in which it was
// created. Its copies in other systems follow it.

// isLocalOriginal reports whether the linked local entry is the original of its child record, as
// opposed to a copy.
func (s *step) isLocalOriginal(v *recordCtx, link *shadow.EntryLink) bool {
	if link.AtMillis != 0 {
		return link.CreatedHere // the ID check would mistake a copy for a lost original whose key it reuses
	}
	return link.CreatedHere || s.entryID(v.system, v.shadow.Key, link.Collection, link.Key) == link.Child
}

// compareEntry captures changes of an entry that is already linked.
func (s *step) compareEntry(v *recordCtx, l *collectionCtx, in *intent, c *connectors.Entry, link *shadow.EntryLink) error {
	observed := digest(entryContent(link.Collection, c))
	original, stale := s.isLocalOriginal(v, link), v.shadow.Generation == 0
	if link.ObservedDigest == observed && link.MissingMillis == 0 && !link.Gone && (!stale || !original) || in != nil && in.Child == link.Child {
		return nil // unchanged, or left to the confirmation of its open write
	}
	if link.Gone && !original {
		return nil // a stale read of a copy that the agent deleted
	}
	e, ok, err := s.loadEntry(v, l.rule, link.Child)
	if err != nil || !ok {
		return err
	}
	link.MissingMillis, link.Gone, link.AtMillis = 0, false, millis(c.At)
	if link.CreatedHere = original; original {
		return s.captureEntryChange(v, l.rule, c, &e, link)
	}
	input := entryInputOf(l.rule, &e)
	if link.ObservedDigest != "" && !v.entryMatches(link.Collection, c, &input) {
		if stale { // it may be the agent's own update
			return s.linkEntry(v, l, c, link.Child, "")
		}
		if late, err := s.undoLateEntryUpdate(v, l.rule.Field(), c, link); err != nil || late {
			return err
		}
		return s.holdEntry(v, l.rule, link.Child, codeEntryCopyChanged, "somebody changed the copy of an entry from elsewhere; that stays here", true)
	}
	if link.SharedDigest == "" || v.entryMatches(link.Collection, c, &input) {
		link.SharedDigest = digest(e.content)
	}
	link.ObservedDigest = observed
	return errors.Join(s.putEntryLink(v, link), s.closeHold(v.system, link.Child, l.rule.Field()))
}

// captureEntryChange emits the update or withdrawal of an original entry. e is its shared version.
func (s *step) captureEntryChange(v *recordCtx, rule CollectionRule, c *connectors.Entry, e *entry, link *shadow.EntryLink) error {
	sends, problem := rule.Sends(*c)
	content := sharedEntryContent(rule, c)
	changed := digest(content) != digest(e.content)
	switch {
	case problem != nil:
		return s.holdEntry(v, rule, e.child, problem.Code, problem.Message, problem.Keep)
	case !sends && !e.deleted: // it became internal, or the binding no longer sends such entries
		if done, err := s.emitEntryDelete(v, rule, e, BrakeDeleteOut, true); err != nil || !done {
			return err
		}
	case sends && (changed || e.deleted):
		if done, err := s.emitEntryUpdate(v, rule, c, e, content, changed); err != nil || !done {
			return err
		}
	}
	s.usedBytes += len(c.Body)
	link.ObservedDigest, link.SharedDigest = digest(entryContent(link.Collection, c)), digest(content)
	return errors.Join(s.putEntryLink(v, link), s.closeHold(v.system, e.child, rule.Field()))
}

// emitEntryUpdate emits the new content of an entry, and undeletes the entry if it was deleted. It
// reports false if the update is held or not permitted.
func (s *step) emitEntryUpdate(v *recordCtx, rule CollectionRule, c *connectors.Entry, e *entry, content tuple, changed bool) (bool, error) {
	field, ok := v.pact.Field(rule.Field())
	if !ok || !field.MayWrite(s.cfg.Site) {
		return false, nil
	}
	at, when := v.childKey(rule.Field(), e.child, pact.FieldEntry), entryEditTime(v, c.Edited)
	if changed {
		previous, err := s.desiredRegister(at)
		if err != nil {
			return false, err
		}
		whole, _ := readableValue(v.pact, &previous)
		parts := maps.Clone(content)
		for _, part := range whole.Keys() {
			if isImmutablePart(part) {
				parts[part], _ = whole.Get(part)
			}
		}
		val := value.Map(parts)
		if err := pact.CheckValue(field, val); err != nil {
			return false, s.holdEntry(v, rule, e.child, pact.ReasonValue, err.Error(), false)
		}
		if stopped, err := s.brakeOutgoingEntry(v, rule, e.child); err != nil || stopped {
			return false, err
		}
		if ok, err := s.emitEntryRegister(v, &previous, val, when); err != nil || !ok {
			return false, err
		}
	}
	if e.deleted {
		life, err := s.desiredRegister(at.Sibling(crdt.FieldLifecycle))
		if err != nil {
			return false, err
		}
		if ok, err := s.emitEntryRegister(v, &life, crdt.Lifecycle{}.Value(), when); err != nil || !ok {
			return false, err
		}
	}
	s.addEffect(Notice{Kind: NoticeEdit, System: v.system, Pact: v.pact.Name, Record: e.child, Field: rule.Field()})
	return true, s.enqueueInOtherSystems(v.system, v.pact.Name, v.shadow.ID)
}

// emitEntryRegister emits an op for a register of an original entry, replacing previous. A version
// from another site is not used as the base, because no local user has seen it. It reports false if
// the op is held.
func (s *step) emitEntryRegister(v *recordCtx, previous *crdt.Register, val value.Value, when editTime) (bool, error) {
	version, err := s.shadowVersionOf(previous)
	if err != nil {
		return false, err
	}
	if previous.Op.Author.Site != s.cfg.Site {
		version = shadow.Version{}
	}
	_, ok, err := s.emitOp(opSpec{
		key: previous.Op.Key, value: val, system: v.system, base: version.Base(), above: previous.Op.Stamp, when: when, ahead: v.clockAhead,
	})
	return ok, err
}

// entryEditTime returns when an entry was changed or deleted: the time that the system reports, or
// else an estimate since the previous read of the record.
func entryEditTime(v *recordCtx, edited time.Time) editTime {
	switch updated := millis(v.rec.Updated); {
	case !edited.IsZero():
		return editTime{at: edited, class: crdt.EvidenceHistory}
	case updated > v.shadow.Updated && v.shadow.Updated > 0:
		return editTime{at: v.rec.Updated, class: crdt.EvidenceCommit, uncertainty: time.Duration(updated-v.shadow.Updated) * time.Millisecond}
	}
	return editTime{class: crdt.EvidencePoll}
}

// emitEntryDelete emits the delete of an entry that was deleted locally or, if hidden is set,
// became internal. done is false if the delete is held.
func (s *step) emitEntryDelete(v *recordCtx, rule CollectionRule, e *entry, brake BrakeKind, hidden bool) (done bool, err error) {
	field, ok := v.pact.Field(rule.Field())
	if !ok || !field.MayWrite(s.cfg.Site) || !field.Withdraw && !v.pact.MayDelete(s.cfg.Site) {
		message := "it was deleted here; the pact does not let that travel"
		if hidden {
			message = "it is not for others any more; the pact does not let it be taken back from them"
		}
		return false, s.holdEntry(v, rule, e.child, codeEntryDeleteDenied, message, !hidden)
	}
	if h, _, err := s.loadHold(v.system, e.child, rule.Field()); err != nil {
		return false, err
	} else if h.Code == BrakeRestored.Code() && !hidden {
		brake = BrakeRestored // only an operator can release this hold
	}
	if stopped, err := s.applyBrake(brake, Hold{
		System: v.system, Record: e.child, Field: rule.Field(), Key: v.shadow.Key, Outgoing: true, Version: e.version,
		Message: "more was deleted here at once than the brake lets travel",
	}); err != nil || stopped {
		return false, err
	}
	at := v.childKey(rule.Field(), e.child, pact.FieldEntry)
	content, err := s.desiredRegister(at)
	if err != nil {
		return false, err
	}
	seen, err := s.shadowVersionOf(&content)
	if err != nil {
		return false, err
	}
	life, err := s.desiredRegister(at.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return false, err
	}
	deleted := crdt.Lifecycle{Deleted: true, Seen: map[crdt.Field]crdt.Base{pact.FieldEntry: seen.Base()}}
	if ok, err := s.emitEntryRegister(v, &life, deleted.Value(), entryEditTime(v, time.Time{})); err != nil || !ok {
		return false, err
	}
	return true, s.enqueueInOtherSystems(v.system, v.pact.Name, v.shadow.ID)
}

// captureMissingEntries handles linked entries that are no longer in their collection.
func (s *step) captureMissingEntries(v *recordCtx, l *collectionCtx, in *intent) error {
	if collection := l.rule.Collection(); len(l.entryLinks) == 0 || !v.sys.Capabilities.Collections[collection].Complete || slices.Contains(v.rec.Partial, collection) {
		return nil
	}
	present := make(map[string]bool, len(l.observed))
	for i := range l.observed {
		present[l.observed[i].Key] = true
	}
	known := 0
	var missing []shadow.EntryLink
	for _, key := range slices.Sorted(maps.Keys(l.entryLinks)) {
		link := l.entryLinks[key]
		if link.Gone || link.ObservedDigest == "" {
			continue
		}
		if known++; !present[key] && (in == nil || in.Child != link.Child) {
			missing = append(missing, link)
		}
	}
	brake := BrakeDeleteOut
	if known > 1 && len(missing) == known {
		brake = BrakeRestored // users rarely delete every entry; the account may have lost read access
	}
	for i := range missing {
		if s.budgetExhausted() && i < len(missing)-1 { // a single remaining entry would escape the check above
			return s.enqueueNow(v.system, keyItem(v.rec.Key))
		}
		if err := s.captureMissingEntry(v, l, &missing[i], brake); err != nil {
			return err
		}
	}
	return nil
}

// captureMissingEntry treats an entry as deleted once it is missing from two complete reads that
// started at least the system's staleness bound apart.
func (s *step) captureMissingEntry(v *recordCtx, l *collectionCtx, link *shadow.EntryLink, brake BrakeKind) error {
	if link.MissingMillis == 0 || link.MissingMillis > s.now {
		link.MissingMillis = s.now
		if err := s.putEntryLink(v, link); err != nil {
			return err
		}
	}
	readStart := s.now
	if s.readStart > 0 {
		readStart = min(readStart, s.readStart)
	}
	stale := max(v.sys.Capabilities.MaxStaleness, s.cfg.minAmbiguousWait()).Milliseconds()
	if confirmAt := link.MissingMillis + stale; readStart < confirmAt {
		return s.enqueueAt(v.system, keyItem(v.rec.Key), confirmAt)
	}
	e, ok, err := s.loadEntry(v, l.rule, link.Child)
	if err != nil {
		return err
	}
	link.Gone = true
	switch {
	case link.Duplicate:
		err = s.closeHold(v.system, link.Child, "")
	case !ok:
	case s.isLocalOriginal(v, link):
		if !e.deleted {
			if done, err := s.emitEntryDelete(v, l.rule, &e, brake, false); err != nil || !done {
				return err
			}
		}
		err = s.closeHold(v.system, link.Child, l.rule.Field())
	case e.deleted: // a user deleted the copy that the agent could not
		s.usedBytes += opOverheadBytes
		return errors.Join(shadow.UnlinkEntry(s.tx, v.system, v.shadow.ID, link), s.closeHold(v.system, link.Child, ""))
	default:
		err = s.holdEntry(v, l.rule, link.Child, codeEntryCopyChanged, "somebody deleted the copy of an entry from elsewhere; that stays here", true)
	}
	return errors.Join(err, s.putEntryLink(v, link))
}
