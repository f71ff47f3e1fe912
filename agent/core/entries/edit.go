package entries

import (
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// An entry has a single writer: changes and deletes sync only from the system in which it was
// created. Its copies in other systems follow it.

// isLocalOriginal reports whether the linked local entry is the original of its child record, as
// opposed to a copy.
func isLocalOriginal(t *txn.Txn, rc *record.Context, link *shadow.EntryLink) bool {
	if link.AtMillis != 0 {
		return link.CreatedHere // the ID check would mistake a copy for a lost original whose key it reuses
	}
	return link.CreatedHere || t.EntryID(rc.System, rc.Shadow.Key, link.Collection, link.Key) == link.Child
}

// compareEntry captures changes of an entry that is already linked.
func compareEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, in *plan.Intent, c *connectors.Entry, link *shadow.EntryLink) error {
	observed := model.Digest(entryContent(link.Collection, c))
	original, rebuilding := isLocalOriginal(t, rc, link), rc.IsRebuilding()
	if l.replaced[c.Key] && !link.Gone && !(original && l.excludes(c)) {
		problem := replacedProblem(original)
		return holdEntry(t, rc, l.rule, link.Child, problem.Code, problem.Message, problem.Keep)
	}
	unchanged := link.ObservedDigest == observed && link.MissingMillis == 0 && !link.Gone
	if unchanged && original { // the digest covers neither the binding nor all that decides whether an entry is sent
		h, _, err := waits.LoadHold(t, rc.System, link.Child, l.rule.Field())
		if err != nil {
			return err
		}
		withdrawalHeld := h.Code == model.CodeEntryDeleteDenied || h.Code == model.BrakeDeleteOut.Code() // and perhaps undone since
		unchanged = !rebuilding && !withdrawalHeld && h.Code != model.CodeFileReplaced && l.excludes(c) == (link.SharedDigest == digestWithdrawn)
	}
	if unchanged || in != nil && in.Child == link.Child {
		return nil // unchanged, or left to the confirmation of its open write
	}
	if link.Gone && !original {
		return nil // a stale read of a copy that the agent deleted
	}
	e, ok, err := loadEntry(t, rc, l.rule, link.Child)
	if err != nil || !ok {
		return err
	}
	link.MissingMillis, link.Gone, link.AtMillis = 0, false, model.Millis(c.At)
	if link.CreatedHere = original; original {
		return captureEntryChange(t, rc, l, c, &e, link)
	}
	public := *c
	public.Internal = false
	if c.Internal && model.Digest(entryContent(link.Collection, &public)) == link.ObservedDigest { // only hidden, as by a removal that was then refused
		link.ObservedDigest = observed
		if err := putEntryLink(t, rc, link); err != nil {
			return err
		}
		return waits.CloseHold(t, rc.System, link.Child, l.rule.Field()) // see holdIfPublished
	}
	if h, _, err := waits.LoadHold(t, rc.System, link.Child, ""); err != nil {
		return err
	} else if e.deleted && h.Code == model.CodeEntryNotRemoved && link.ObservedDigest != "" && link.ObservedDigest != observed {
		link.ObservedDigest, link.SharedDigest = observed, digestWithdrawn // an operator overwrote it, as the hold asks
		return putEntryLink(t, rc, link)
	}
	if link.Superseded { // users may strike it out
		link.ObservedDigest = observed
		return putEntryLink(t, rc, link)
	}
	input := entryInputOf(l.rule, e.shownBy(c))
	if link.ObservedDigest != "" && link.ObservedDigest != observed && !entryMatches(rc, link.Collection, c, &input) {
		if rebuilding { // it may be the agent's own update
			return linkEntry(t, rc, l, c, link.Child, "")
		}
		if late, err := undoLateEntryUpdate(t, rc, l.rule.Field(), c, link); err != nil || late {
			return err
		}
		return holdEntry(t, rc, l.rule, link.Child, model.CodeEntryCopyChanged, "a user changed the copy of an entry from another system; the change is not synced", true)
	}
	if link.SharedDigest == "" || entryMatches(rc, link.Collection, c, &input) {
		link.SharedDigest = model.Digest(e.content)
	}
	link.ObservedDigest = observed
	if err := putEntryLink(t, rc, link); err != nil {
		return err
	}
	return waits.CloseHold(t, rc.System, link.Child, l.rule.Field())
}

// captureEntryChange emits the update or withdrawal of an original entry. e is its shared version.
func captureEntryChange(t *txn.Txn, rc *record.Context, l *collectionCtx, c *connectors.Entry, e *entry, link *shadow.EntryLink) error {
	rule := l.rule
	sends, problem := l.sends(c)
	if e.deleted && e.text("name") == nameWithComment && c.Comment == "" { // a lost store knew its deleted comment
		sends = false
	}
	content := sharedEntryContent(rule, c)
	changed := model.Digest(content) != model.Digest(e.content)
	switch {
	case problem != nil:
		return holdEntry(t, rc, rule, e.child, problem.Code, problem.Message, problem.Keep)
	case !sends && !e.deleted: // it became internal, or the binding no longer sends such entries
		if done, err := emitWithdrawal(t, rc, l, e, link, causeHidden); err != nil || !done {
			return err
		}
	case sends && (changed || e.deleted):
		if done, err := emitEntryUpdate(t, rc, rule, c, e, content, changed); err != nil || !done {
			return err
		}
	}
	if sends {
		if err := record.SetUnshared(t, rc.System, rc.ChildKey(rule.Field(), e.child, ""), false); err != nil {
			return err
		}
	}
	t.SpendBytes(len(c.Body))
	link.ObservedDigest, link.SharedDigest = model.Digest(entryContent(link.Collection, c)), model.Digest(content)
	if l.excludes(c) {
		link.SharedDigest = digestWithdrawn
	}
	if *link != l.entryLinks[link.Key] {
		if err := putEntryLink(t, rc, link); err != nil {
			return err
		}
	}
	return waits.CloseHold(t, rc.System, e.child, rule.Field())
}

// emitEntryUpdate emits the new content of an entry, and undeletes the entry if it was deleted. It
// reports false if the update is held or not permitted.
func emitEntryUpdate(t *txn.Txn, rc *record.Context, rule model.CollectionRule, c *connectors.Entry, e *entry, content model.Tuple, changed bool) (bool, error) {
	field, ok := rc.Pact.Field(rule.Field())
	if !ok || !field.MayWrite(t.Config.Site) {
		return false, nil
	}
	at, when := rc.ChildKey(rule.Field(), e.child, pact.FieldEntry), entryEditTime(rc, c.Edited)
	previous, err := t.DesiredRegister(at)
	if err != nil {
		return false, err
	}
	val := withContent(t, rc, &previous, content)
	if changed {
		if err := pact.CheckValue(field, val); err != nil {
			return false, holdEntry(t, rc, rule, e.child, pact.ReasonValue, err.Error(), false)
		}
		if stopped, err := brakeOutgoingEntry(t, rc, rule, e.child); err != nil || stopped {
			return false, err
		}
	}
	if e.deleted { // first, because the hub takes an edit of a deleted entry for a conflict
		life, err := t.DesiredRegister(at.Sibling(crdt.FieldLifecycle))
		if err != nil {
			return false, err
		}
		if ok, err := emitEntryRegister(t, rc, &life, crdt.Lifecycle{}.Value(), when); err != nil || !ok {
			return false, err
		}
	}
	if changed {
		if ok, err := emitEntryRegister(t, rc, &previous, val, when); err != nil || !ok {
			return false, err
		}
	}
	t.AddEffect(effect.Notice{Kind: effect.NoticeEdit, System: rc.System, Pact: rc.Pact.Name, Record: e.child, Field: rule.Field()})
	return true, waits.EnqueueInOtherSystems(t, rc.System, rc.Pact, rc.Shadow.ID)
}

// withContent returns the value of an entry's register with its editable parts replaced.
func withContent(t *txn.Txn, rc *record.Context, r *crdt.Register, content model.Tuple) value.Value {
	whole, _ := txn.ReadableValue(t, rc.Pact, r)
	parts := maps.Clone(content)
	for _, part := range whole.Keys() {
		if isImmutablePart(part) {
			parts[part], _ = whole.Get(part)
		}
	}
	return value.Map(parts)
}

// emitEntryRegister emits an op for a register of an original entry, replacing previous. A version
// from another site is not used as the base, because no local user has seen it. It reports false if
// the op is held.
func emitEntryRegister(t *txn.Txn, rc *record.Context, previous *crdt.Register, val value.Value, when plan.EditTime) (bool, error) {
	version, err := t.ShadowVersionOf(previous)
	if err != nil {
		return false, err
	}
	if previous.Op.Author.Site != t.Config.Site {
		version = shadow.Version{}
	}
	_, ok, err := record.EmitOp(t, record.OpSpec{
		Key: previous.Op.Key, Value: val, System: rc.System, Base: version.Base(), Above: previous.Op.Stamp, When: when, Ahead: rc.ClockAhead,
	})
	return ok, err
}

// entryEditTime returns when an entry was changed or deleted: the time that the system reports, or
// else an estimate since the previous read of the record.
func entryEditTime(rc *record.Context, edited time.Time) plan.EditTime {
	switch updated := model.Millis(rc.Rec.Updated); {
	case !edited.IsZero():
		return plan.EditTime{At: edited, Class: crdt.EvidenceHistory}
	case updated > rc.Shadow.Updated && rc.Shadow.Updated > 0:
		return plan.EditTime{At: rc.Rec.Updated, Class: crdt.EvidenceCommit, Uncertainty: time.Duration(updated-rc.Shadow.Updated) * time.Millisecond}
	}
	return plan.EditTime{Class: crdt.EvidencePoll}
}

// If all entries of a collection are missing, the account may have lost access to them. Up to
// maxEmptiedByUser of them count as deleted after emptiedWait; more need an operator. For files the limit
// is maxRemovedTogether, because users add and remove them in batches.
const (
	maxRemovedTogether = 20
	maxEmptiedByUser   = 3
	emptiedWait        = 30 * time.Second
)

// captureMissingEntries handles linked entries that are no longer in their collection.
func captureMissingEntries(t *txn.Txn, rc *record.Context, l *collectionCtx, in *plan.Intent) error {
	collection := l.rule.Collection()
	publicOnly := slices.Contains(rc.Rec.PublicOnly, collection)
	if len(l.entryLinks) == 0 || !rc.Sys.Capabilities.Collections[collection].Complete || slices.Contains(rc.Rec.Partial, collection) && !publicOnly {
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
		if known++; present[key] || in != nil && in.Child == link.Child {
			continue
		}
		if publicOnly {
			if e, _, err := loadEntry(t, rc, l.rule, link.Child); err != nil {
				return err
			} else if e.content["internal"].AsBool() || !isLocalOriginal(t, rc, &link) {
				continue // it may only be hidden from the account
			}
		}
		missing = append(missing, link)
	}
	why, wait := causeMissing, model.MinAmbiguousWait // MaxStaleness is the lag of listings, not of reads
	switch emptied := len(missing) == known; {
	case emptied && (known > maxRemovedTogether || known > maxEmptiedByUser && collection != connectors.Attachments):
		why = causeAllMissing
	case len(missing) > maxRemovedTogether:
		why = causeManyMissing
	case emptied && known > 1:
		wait = emptiedWait
	}
	for i := range missing {
		if t.BudgetExhausted() && len(missing)-i > maxEmptiedByUser { // the next step must not take the rest for a user's deletes
			return waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key))
		}
		var err error
		if link := &missing[i]; slices.Contains(rc.Rec.Redacted[collection], link.Key) {
			err = captureRemovedEntry(t, rc, l, link, causeRedacted)
		} else {
			err = captureMissingEntry(t, rc, l, link, why, wait)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// captureMissingEntry treats an entry as deleted once it is missing from two complete reads that
// started at least wait apart.
func captureMissingEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, link *shadow.EntryLink, why cause, wait time.Duration) error {
	if link.MissingMillis == 0 || link.MissingMillis > t.Now {
		link.MissingMillis = t.Now
		if err := putEntryLink(t, rc, link); err != nil {
			return err
		}
	}
	readStart := t.Now
	if rc.ReadStartMillis > 0 {
		readStart = min(readStart, rc.ReadStartMillis)
	}
	if confirmAt := link.MissingMillis + wait.Milliseconds(); readStart < confirmAt {
		return waits.EnqueueAt(t, rc.System, model.KeyItem(rc.Rec.Key), confirmAt)
	}
	return captureRemovedEntry(t, rc, l, link, why)
}

// captureRemovedEntry withdraws an original that is gone, or records that a copy is.
func captureRemovedEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, link *shadow.EntryLink, why cause) error {
	e, ok, err := loadEntry(t, rc, l.rule, link.Child)
	if err != nil {
		return err
	}
	link.Gone = true
	switch {
	case link.Duplicate:
		err = waits.CloseHold(t, rc.System, link.Child, "")
	case !ok, link.Superseded && !e.deleted:
	case isLocalOriginal(t, rc, link):
		if !e.deleted {
			if done, err := emitWithdrawal(t, rc, l, &e, link, why); err != nil || !done {
				return err
			}
		}
		err = waits.CloseHold(t, rc.System, link.Child, l.rule.Field())
	case e.deleted: // a user deleted the copy that the agent could not
		t.SpendRow()
		if err := shadow.UnlinkEntry(t.Tx, rc.System, rc.Shadow.ID, link); err != nil {
			return err
		}
		return waits.CloseHold(t, rc.System, link.Child, "")
	default:
		err = holdEntry(t, rc, l.rule, link.Child, model.CodeEntryCopyChanged, "a user deleted the copy of an entry from another system; the delete is not synced", true)
	}
	if err != nil {
		return err
	}
	return putEntryLink(t, rc, link)
}
