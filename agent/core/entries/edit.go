package entries

import (
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// An entry has a single writer: changes and deletes sync only from the system in which it was
// created. Its copies in other systems follow it.

// isLocalOriginal reports whether the linked local entry is the original of its child record, as
// opposed to a copy.
func isLocalOriginal(p *Planner, link *shadow.EntryLink) bool {
	if link.AtMillis != 0 {
		return link.CreatedHere // the ID check would mistake a copy for a lost original whose key it reuses
	}
	return link.CreatedHere || p.EntryID(p.Shadow.Key, link.Collection, link.Key) == link.Child
}

// compareEntry captures changes of an entry that is already linked.
func compareEntry(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry, link *shadow.EntryLink) {
	observed := localDigest(link.Collection, c)
	original, rebuilding := isLocalOriginal(p, link), p.IsRebuilding()
	if l.replaced[c.Key] && !link.Gone && !(original && l.excludes(c)) {
		problem := replacedProblem(original)
		holdEntry(p, l.rule, link.Child, problem.Code, problem.Message, problem.Keep)
		return
	}
	unchanged := link.ObservedDigest == observed && link.MissingMillis == 0 && !link.Gone
	if unchanged && original { // the digest covers neither the binding nor all that decides whether an entry is sent
		h, _ := p.Hold(link.Child, l.field)
		withdrawalHeld := h.Code == model.CodeEntryDeleteDenied || h.Code == model.BrakeDeleteOut.Code() // and perhaps undone since
		unchanged = !rebuilding && !withdrawalHeld && h.Code != model.CodeFileReplaced && l.excludes(c) == (link.SharedDigest == digestWithdrawn)
	}
	if unchanged || in != nil && in.Child == link.Child {
		return // unchanged, or left to the confirmation of its open write
	}
	if link.Gone && !original {
		return // a stale read of a copy that the agent deleted
	}
	e, ok := loadEntry(p, l.rule, link.Child)
	if !ok {
		return
	}
	link.MissingMillis, link.Gone, link.AtMillis = 0, false, model.Millis(c.At)
	if link.CreatedHere = original; original {
		captureEntryChange(p, l, in, c, &e, link)
		return
	}
	public := *c
	public.Internal = false
	if c.Internal && localDigest(link.Collection, &public) == link.ObservedDigest { // only hidden, as by a removal that was then refused
		link.ObservedDigest = observed
		putEntryLink(p, link)
		p.CloseHold(link.Child, l.field) // see holdIfPublished
		return
	}
	if h, _ := p.Hold(link.Child, ""); e.deleted && h.Code == model.CodeEntryNotRemoved && link.ObservedDigest != "" && link.ObservedDigest != observed {
		link.ObservedDigest, link.SharedDigest = observed, digestWithdrawn // an operator overwrote it, as the hold asks
		putEntryLink(p, link)
		return
	}
	if link.Superseded { // users may strike it out
		link.ObservedDigest = observed
		putEntryLink(p, link)
		return
	}
	input := entryInputOf(l.rule, e.shownBy(p, c))
	if link.ObservedDigest != "" && link.ObservedDigest != observed && !entryMatches(p, link.Collection, c, &input) {
		if rebuilding { // it may be the agent's own update
			linkEntry(p, l, c, link.Child, "")
			return
		}
		if undoLateEntryUpdate(p, l.field, c, link) {
			return
		}
		holdEntry(p, l.rule, link.Child, model.CodeEntryCopyChanged, "a user changed the copy of an entry from another system; the change is not synced", true)
		return
	}
	if link.SharedDigest == "" || entryMatches(p, link.Collection, c, &input) {
		link.SharedDigest = e.digest()
	}
	link.ObservedDigest = observed
	putEntryLink(p, link)
	p.CloseHold(link.Child, l.field)
}

// captureEntryChange emits the update or withdrawal of an original entry. e is its shared version.
func captureEntryChange(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry, e *entry, link *shadow.EntryLink) {
	rule := l.rule
	sends, problem := l.sends(c)
	if e.deleted && e.text("name") == nameWithComment && c.Comment == "" { // a lost store knew its deleted comment
		sends = false
	}
	content := sharedEntryContent(p, rule, c)
	changed := model.Digest(content) != e.digest()
	switch {
	case problem != nil:
		holdEntry(p, rule, e.child, problem.Code, problem.Message, problem.Keep)
		return
	case !sends && !e.deleted: // it became internal, or the binding no longer sends such entries
		if !emitWithdrawal(p, l, e, link, causeHidden) {
			return
		}
	case sends && (changed || e.deleted):
		if emitFilesOf(p, l, in, c, e.child) || !emitEntryUpdate(p, rule, c, e, content, changed) {
			return
		}
	}
	if sends {
		p.SetUnshared(p.ChildKey(rule.Field(), e.child, ""), false)
	}
	p.SpendBytes(len(c.Body))
	link.ObservedDigest, link.SharedDigest = localDigest(link.Collection, c), model.Digest(content)
	if l.excludes(c) {
		link.SharedDigest = digestWithdrawn
	}
	if *link != l.entryLinks[link.Key] {
		putEntryLink(p, link)
	}
	p.CloseHold(e.child, rule.Field())
}

// emitEntryUpdate emits the new content of an entry, and undeletes the entry if it was deleted. It
// reports false if the update is held or not permitted.
func emitEntryUpdate(p *Planner, rule model.CollectionRule, c *connectors.Entry, e *entry, content map[string]value.Value, changed bool) bool {
	field, ok := p.Pact.Field(rule.Field())
	if !ok || !field.MayWrite(p.Config.Site) {
		return false
	}
	at, when := p.ChildKey(rule.Field(), e.child, pact.FieldEntry), entryEditTime(p, c.Edited)
	previous := p.Desired(at)
	val := withContent(p, &previous, content)
	if changed {
		if invalid := pact.CheckValue(field, val); invalid != nil {
			holdEntry(p, rule, e.child, pact.ReasonValue, invalid.Error(), false)
			return false
		}
		if brakeOutgoingEntry(p, rule, e.child) {
			return false
		}
	}
	if e.deleted { // first, because the hub takes an edit of a deleted entry for a conflict
		life := p.Desired(at.Sibling(crdt.FieldLifecycle))
		if !emitEntryRegister(p, &life, crdt.Lifecycle{}.Value(), when) {
			return false
		}
	}
	if changed && !emitEntryRegister(p, &previous, val, when) {
		return false
	}
	p.Notify(effect.Notice{Kind: effect.NoticeEdit, Record: e.child, Field: rule.Field()})
	p.Do(plan.WakeOtherSystems)
	return true
}

// withContent returns the value of an entry's register with its editable parts replaced.
func withContent(p *Planner, r *crdt.Register, content map[string]value.Value) value.Value {
	whole, _ := p.Readable(r)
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
func emitEntryRegister(p *Planner, previous *crdt.Register, val value.Value, when plan.EditTime) bool {
	version := p.VersionOf(previous)
	if previous.Op.Author.Site != p.Config.Site {
		version = shadow.Version{}
	}
	_, ok := p.Emit(&plan.Op{
		Key: previous.Op.Key, Value: val, Base: version.Base(), Above: previous.Op.Stamp, When: when, Ahead: p.ClockAhead,
	})
	return ok
}

// entryEditTime returns when an entry was changed or deleted: the time that the system reports, or
// else an estimate since the previous read of the record.
func entryEditTime(p *Planner, edited time.Time) plan.EditTime {
	switch updated := model.Millis(p.Rec.Updated); {
	case !edited.IsZero():
		return plan.EditTime{At: edited, Class: crdt.EvidenceHistory}
	case updated > p.Shadow.Updated && p.Shadow.Updated > 0:
		return plan.EditTime{At: p.Rec.Updated, Class: crdt.EvidenceCommit, Uncertainty: time.Duration(updated-p.Shadow.Updated) * time.Millisecond}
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
func captureMissingEntries(p *Planner, l *collectionCtx, in *plan.Intent) {
	collection := l.collection
	publicOnly := slices.Contains(p.Rec.PublicOnly, collection)
	if len(l.entryLinks) == 0 || !capabilitiesOf(p, collection).Complete || slices.Contains(p.Rec.Partial, collection) && !publicOnly {
		return
	}
	present := make(map[string]bool, len(l.observed))
	for i := range l.observed {
		present[l.observed[i].Key] = true
	}
	known := 0
	var missing []shadow.EntryLink
	for _, key := range lists.SortedKeys(l.entryLinks) {
		link := l.entryLinks[key]
		if link.Gone || link.ObservedDigest == "" {
			continue
		}
		if known++; present[key] || in != nil && in.Child == link.Child {
			continue
		}
		if publicOnly {
			if e, _ := loadEntry(p, l.rule, link.Child); e.content["internal"].AsBool() || !isLocalOriginal(p, &link) {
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
		if p.BudgetExhausted() && len(missing)-i > maxEmptiedByUser { // the next step must not take the rest for a user's deletes
			p.Requeue()
			return
		}
		if link := &missing[i]; slices.Contains(p.Rec.Redacted[collection], link.Key) {
			captureRemovedEntry(p, l, link, causeRedacted)
		} else {
			captureMissingEntry(p, l, link, why, wait)
		}
	}
}

// captureMissingEntry treats an entry as deleted once it is missing from two complete reads that
// started at least wait apart.
func captureMissingEntry(p *Planner, l *collectionCtx, link *shadow.EntryLink, why cause, wait time.Duration) {
	if link.MissingMillis == 0 || link.MissingMillis > p.Now {
		link.MissingMillis = p.Now
		putEntryLink(p, link)
	}
	readStart := p.Now
	if p.ReadStartMillis > 0 {
		readStart = min(readStart, p.ReadStartMillis)
	}
	if confirmAt := link.MissingMillis + wait.Milliseconds(); readStart < confirmAt {
		p.WaitUntil(confirmAt, "a second read must confirm that an entry was deleted")
		return
	}
	captureRemovedEntry(p, l, link, why)
}

// captureRemovedEntry withdraws an original that is gone, or records that a copy is.
func captureRemovedEntry(p *Planner, l *collectionCtx, link *shadow.EntryLink, why cause) {
	e, ok := loadEntry(p, l.rule, link.Child)
	link.Gone = true
	switch {
	case link.Duplicate:
		p.CloseHold(link.Child, "")
	case !ok, link.Superseded && !e.deleted:
	case isLocalOriginal(p, link):
		if !e.deleted && !emitWithdrawal(p, l, &e, link, why) {
			return
		}
		p.CloseHold(link.Child, l.field)
	case e.deleted: // a user deleted the copy that the agent could not
		p.SpendRow()
		unlinkEntry(p, link)
		p.CloseHold(link.Child, "")
		return
	default:
		holdEntry(p, l.rule, link.Child, model.CodeEntryCopyChanged, "a user deleted the copy of an entry from another system; the delete is not synced", true)
	}
	putEntryLink(p, link)
}
