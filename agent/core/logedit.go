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
func (t *step) isLocalOriginal(rc *recordCtx, link *shadow.EntryLink) bool {
	if link.AtMillis != 0 {
		return link.CreatedHere // the ID check would mistake a copy for a lost original whose key it reuses
	}
	return link.CreatedHere || t.entryID(rc.system, rc.shadow.Key, link.Collection, link.Key) == link.Child
}

// compareEntry captures changes of an entry that is already linked.
func (t *step) compareEntry(rc *recordCtx, l *collectionCtx, in *intent, c *connectors.Entry, link *shadow.EntryLink) error {
	observed := digest(entryContent(link.Collection, c))
	original, stale := t.isLocalOriginal(rc, link), rc.shadow.Generation == 0
	if link.ObservedDigest == observed && link.MissingMillis == 0 && !link.Gone && (!stale || !original) || in != nil && in.Child == link.Child {
		return nil // unchanged, or left to the confirmation of its open write
	}
	if link.Gone && !original {
		return nil // a stale read of a copy that the agent deleted
	}
	e, ok, err := t.loadEntry(rc, l.rule, link.Child)
	if err != nil || !ok {
		return err
	}
	link.MissingMillis, link.Gone, link.AtMillis = 0, false, millis(c.At)
	if link.CreatedHere = original; original {
		return t.captureEntryChange(rc, l.rule, c, &e, link)
	}
	input := entryInputOf(l.rule, &e)
	if link.ObservedDigest != "" && !rc.entryMatches(link.Collection, c, &input) {
		if stale { // it may be the agent's own update
			return t.linkEntry(rc, l, c, link.Child, "")
		}
		if late, err := t.undoLateEntryUpdate(rc, l.rule.Field(), c, link); err != nil || late {
			return err
		}
		return t.holdEntry(rc, l.rule, link.Child, codeEntryCopyChanged, "somebody changed the copy of an entry from elsewhere; that stays here", true)
	}
	if link.SharedDigest == "" || rc.entryMatches(link.Collection, c, &input) {
		link.SharedDigest = digest(e.content)
	}
	link.ObservedDigest = observed
	return errors.Join(t.putEntryLink(rc, link), t.closeHold(rc.system, link.Child, l.rule.Field()))
}

// captureEntryChange emits the update or withdrawal of an original entry. e is its shared version.
func (t *step) captureEntryChange(rc *recordCtx, rule CollectionRule, c *connectors.Entry, e *entry, link *shadow.EntryLink) error {
	sends, problem := rule.Sends(*c)
	content := sharedEntryContent(rule, c)
	changed := digest(content) != digest(e.content)
	switch {
	case problem != nil:
		return t.holdEntry(rc, rule, e.child, problem.Code, problem.Message, problem.Keep)
	case !sends && !e.deleted: // it became internal, or the binding no longer sends such entries
		if done, err := t.emitEntryDelete(rc, rule, e, BrakeDeleteOut, true); err != nil || !done {
			return err
		}
	case sends && (changed || e.deleted):
		if done, err := t.emitEntryUpdate(rc, rule, c, e, content, changed); err != nil || !done {
			return err
		}
	}
	t.usedBytes += len(c.Body)
	link.ObservedDigest, link.SharedDigest = digest(entryContent(link.Collection, c)), digest(content)
	return errors.Join(t.putEntryLink(rc, link), t.closeHold(rc.system, e.child, rule.Field()))
}

// emitEntryUpdate emits the new content of an entry, and undeletes the entry if it was deleted. It
// reports false if the update is held or not permitted.
func (t *step) emitEntryUpdate(rc *recordCtx, rule CollectionRule, c *connectors.Entry, e *entry, content tuple, changed bool) (bool, error) {
	field, ok := rc.pact.Field(rule.Field())
	if !ok || !field.MayWrite(t.cfg.Site) {
		return false, nil
	}
	at, when := rc.childKey(rule.Field(), e.child, pact.FieldEntry), entryEditTime(rc, c.Edited)
	if changed {
		previous, err := t.desiredRegister(at)
		if err != nil {
			return false, err
		}
		whole, _ := readableValue(rc.pact, &previous)
		parts := maps.Clone(content)
		for _, part := range whole.Keys() {
			if isImmutablePart(part) {
				parts[part], _ = whole.Get(part)
			}
		}
		val := value.Map(parts)
		if err := pact.CheckValue(field, val); err != nil {
			return false, t.holdEntry(rc, rule, e.child, pact.ReasonValue, err.Error(), false)
		}
		if stopped, err := t.brakeOutgoingEntry(rc, rule, e.child); err != nil || stopped {
			return false, err
		}
		if ok, err := t.emitEntryRegister(rc, &previous, val, when); err != nil || !ok {
			return false, err
		}
	}
	if e.deleted {
		life, err := t.desiredRegister(at.Sibling(crdt.FieldLifecycle))
		if err != nil {
			return false, err
		}
		if ok, err := t.emitEntryRegister(rc, &life, crdt.Lifecycle{}.Value(), when); err != nil || !ok {
			return false, err
		}
	}
	t.addEffect(Notice{Kind: NoticeEdit, System: rc.system, Pact: rc.pact.Name, Record: e.child, Field: rule.Field()})
	return true, t.enqueueInOtherSystems(rc.system, rc.pact.Name, rc.shadow.ID)
}

// emitEntryRegister emits an op for a register of an original entry, replacing previous. A version
// from another site is not used as the base, because no local user has seen it. It reports false if
// the op is held.
func (t *step) emitEntryRegister(rc *recordCtx, previous *crdt.Register, val value.Value, when editTime) (bool, error) {
	version, err := t.shadowVersionOf(previous)
	if err != nil {
		return false, err
	}
	if previous.Op.Author.Site != t.cfg.Site {
		version = shadow.Version{}
	}
	_, ok, err := t.emitOp(opSpec{
		key: previous.Op.Key, value: val, system: rc.system, base: version.Base(), above: previous.Op.Stamp, when: when, ahead: rc.clockAhead,
	})
	return ok, err
}

// entryEditTime returns when an entry was changed or deleted: the time that the system reports, or
// else an estimate since the previous read of the record.
func entryEditTime(rc *recordCtx, edited time.Time) editTime {
	switch updated := millis(rc.rec.Updated); {
	case !edited.IsZero():
		return editTime{at: edited, class: crdt.EvidenceHistory}
	case updated > rc.shadow.Updated && rc.shadow.Updated > 0:
		return editTime{at: rc.rec.Updated, class: crdt.EvidenceCommit, uncertainty: time.Duration(updated-rc.shadow.Updated) * time.Millisecond}
	}
	return editTime{class: crdt.EvidencePoll}
}

// emitEntryDelete emits the delete of an entry that was deleted locally or, if hidden is set,
// became internal. done is false if the delete is held.
func (t *step) emitEntryDelete(rc *recordCtx, rule CollectionRule, e *entry, brake BrakeKind, hidden bool) (done bool, err error) {
	field, ok := rc.pact.Field(rule.Field())
	if !ok || !field.MayWrite(t.cfg.Site) || !field.Withdraw && !rc.pact.MayDelete(t.cfg.Site) {
		message := "it was deleted here; the pact does not let that travel"
		if hidden {
			message = "it is not for others any more; the pact does not let it be taken back from them"
		}
		return false, t.holdEntry(rc, rule, e.child, codeEntryDeleteDenied, message, !hidden)
	}
	if h, _, err := t.loadHold(rc.system, e.child, rule.Field()); err != nil {
		return false, err
	} else if h.Code == BrakeRestored.Code() && !hidden {
		brake = BrakeRestored // only an operator can release this hold
	}
	if stopped, err := t.applyBrake(brake, Hold{
		System: rc.system, Record: e.child, Field: rule.Field(), Key: rc.shadow.Key, Outgoing: true, Version: e.version,
		Message: "more was deleted here at once than the brake lets travel",
	}); err != nil || stopped {
		return false, err
	}
	at := rc.childKey(rule.Field(), e.child, pact.FieldEntry)
	content, err := t.desiredRegister(at)
	if err != nil {
		return false, err
	}
	seen, err := t.shadowVersionOf(&content)
	if err != nil {
		return false, err
	}
	life, err := t.desiredRegister(at.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return false, err
	}
	deleted := crdt.Lifecycle{Deleted: true, Seen: map[crdt.Field]crdt.Base{pact.FieldEntry: seen.Base()}}
	if ok, err := t.emitEntryRegister(rc, &life, deleted.Value(), entryEditTime(rc, time.Time{})); err != nil || !ok {
		return false, err
	}
	return true, t.enqueueInOtherSystems(rc.system, rc.pact.Name, rc.shadow.ID)
}

// captureMissingEntries handles linked entries that are no longer in their collection.
func (t *step) captureMissingEntries(rc *recordCtx, l *collectionCtx, in *intent) error {
	if collection := l.rule.Collection(); len(l.entryLinks) == 0 || !rc.sys.Capabilities.Collections[collection].Complete || slices.Contains(rc.rec.Partial, collection) {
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
		if t.budgetExhausted() && i < len(missing)-1 { // a single remaining entry would escape the check above
			return t.enqueueNow(rc.system, keyItem(rc.rec.Key))
		}
		if err := t.captureMissingEntry(rc, l, &missing[i], brake); err != nil {
			return err
		}
	}
	return nil
}

// captureMissingEntry treats an entry as deleted once it is missing from two complete reads that
// started at least the system's staleness bound apart.
func (t *step) captureMissingEntry(rc *recordCtx, l *collectionCtx, link *shadow.EntryLink, brake BrakeKind) error {
	if link.MissingMillis == 0 || link.MissingMillis > t.now {
		link.MissingMillis = t.now
		if err := t.putEntryLink(rc, link); err != nil {
			return err
		}
	}
	readStart := t.now
	if t.readStart > 0 {
		readStart = min(readStart, t.readStart)
	}
	stale := max(rc.sys.Capabilities.MaxStaleness, t.cfg.MinAmbiguousWaitOrDefault()).Milliseconds()
	if confirmAt := link.MissingMillis + stale; readStart < confirmAt {
		return t.enqueueAt(rc.system, keyItem(rc.rec.Key), confirmAt)
	}
	e, ok, err := t.loadEntry(rc, l.rule, link.Child)
	if err != nil {
		return err
	}
	link.Gone = true
	switch {
	case link.Duplicate:
		err = t.closeHold(rc.system, link.Child, "")
	case !ok:
	case t.isLocalOriginal(rc, link):
		if !e.deleted {
			if done, err := t.emitEntryDelete(rc, l.rule, &e, brake, false); err != nil || !done {
				return err
			}
		}
		err = t.closeHold(rc.system, link.Child, l.rule.Field())
	case e.deleted: // a user deleted the copy that the agent could not
		t.usedBytes += opOverheadBytes
		return errors.Join(shadow.UnlinkEntry(t.tx, rc.system, rc.shadow.ID, link), t.closeHold(rc.system, link.Child, ""))
	default:
		err = t.holdEntry(rc, l.rule, link.Child, codeEntryCopyChanged, "somebody deleted the copy of an entry from elsewhere; that stays here", true)
	}
	return errors.Join(err, t.putEntryLink(rc, link))
}
