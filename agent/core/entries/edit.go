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

// This file captures the edits and deletes of comments, worklogs and files that are linked already. [Capture] calls compareEntry
// for each linked entry that the read has, and captureMissingEntries for the entries that the read lacks.
//
// Only the original of an entry can change it. For example, if a comment was written in Jira, an edit in Jira updates the copy in
// ServiceNow. An edit of the copy is not synced, and gets a quiet hold. An original that is deleted or made internal is
// withdrawn, which makes the other systems remove their copies.

// isLocalOriginal reports whether the linked local entry is the original of its child record, as
// opposed to a copy.
func isLocalOriginal(p *Planner, link *shadow.EntryLink) bool {
	if link.AtMillis != 0 {
		return link.CreatedHere // the check below would mistake a copy for the original if it reuses a lost original's key
	}
	return link.CreatedHere || p.EntryID(p.Shadow.Key, link.Collection, link.Key) == link.Child
}

// compareEntry captures the changes of the linked local entry c. A change of an original is shared. A user's change of a copy is
// held. in is the record's open write, or nil.
func compareEntry(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry, link *shadow.EntryLink) {
	observed := localDigest(link.Collection, c)
	// rebuilding is true if the record's shadow was lost with a store, and is not recovered yet.
	original, rebuilding := isLocalOriginal(p, link), p.IsRebuilding()
	// A change of a file's content cannot sync, and is held. But an original that must no longer be shared goes on, to be withdrawn.
	if l.replaced[c.Key] && !link.Gone && !(original && l.excludes(c)) {
		problem := replacedProblem(original)
		holdEntry(p, l.rule, link.Child, problem.Code, problem.Message, problem.Keep)
		return
	}
	unchanged := link.ObservedDigest == observed && link.MissingMillis == 0 && !link.Gone
	// An unchanged original may still need work, because the digest covers neither the binding nor everything else that decides
	// whether an entry is sent.
	if unchanged && original {
		h, _ := p.Hold(link.Child, l.field)
		// A user may have undone a withdrawal that is held.
		withdrawalHeld := h.Code == model.CodeEntryDeleteDenied || h.Code == model.BrakeDeleteOut.Code()
		// The entry is also checked during a rebuild, and if the hold for a replaced content may have to close. The last term requires
		// that the entry is withdrawn exactly if the binding excludes it.
		unchanged = !rebuilding && !withdrawalHeld && h.Code != model.CodeFileReplaced && l.excludes(c) == (link.SharedDigest == digestWithdrawn)
	}
	if unchanged || in != nil && in.Child == link.Child {
		return // ConfirmWrite handles an entry that has an open write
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
	// The copy was made internal and is otherwise unchanged, as after a removal that hid the copy and was then refused.
	if c.Internal && localDigest(link.Collection, &public) == link.ObservedDigest {
		link.ObservedDigest = observed
		putEntryLink(p, link)
		p.CloseHold(link.Child, l.field) // see holdIfPublished
		return
	}
	// The agent could not remove the copy of a withdrawn entry, and the copy has changed since.
	if h, _ := p.Hold(link.Child, ""); e.deleted && h.Code == model.CodeEntryNotRemoved && link.ObservedDigest != "" && link.ObservedDigest != observed {
		link.ObservedDigest, link.SharedDigest = observed, digestWithdrawn // an operator overwrote the copy, as the hold asks
		putEntryLink(p, link)
		return
	}
	// Users may edit a copy that a correction has superseded, for example to strike it out.
	if link.Superseded {
		link.ObservedDigest = observed
		putEntryLink(p, link)
		return
	}
	input := entryInputOf(l.rule, e.shownBy(p, c))
	// The copy has changed since the last read, and does not show the shared content. Usually a user has edited it.
	if link.ObservedDigest != "" && link.ObservedDigest != observed && !entryMatches(p, link.Collection, c, &input) {
		// The shadow was lost, so the change may be an update by the agent that the store has forgotten.
		if rebuilding {
			linkEntry(p, l, c, link.Child, "")
			return
		}
		if undoLateEntryUpdate(p, l.field, c, link) {
			return
		}
		holdEntry(p, l.rule, link.Child, model.CodeEntryCopyChanged, "a user changed the copy of an entry from another system; the change is not synced", true)
		return
	}
	// The copy counts as current if it shows the shared content, or if the link does not say which content it stands for.
	if link.SharedDigest == "" || entryMatches(p, link.Collection, c, &input) {
		link.SharedDigest = e.digest()
	}
	link.ObservedDigest = observed
	putEntryLink(p, link)
	p.CloseHold(link.Child, l.field)
}

// captureEntryChange emits the update or the withdrawal of the original c. e is the shared entry as the pact has it now.
func captureEntryChange(p *Planner, l *collectionCtx, in *plan.Intent, c *connectors.Entry, e *entry, link *shadow.EntryLink) {
	rule := l.rule
	sends, problem := l.sends(c)
	// This file was withdrawn together with its comment. It stays withdrawn even if a new store no longer knows that comment.
	if e.deleted && e.text("name") == nameWithComment && c.Comment == "" {
		sends = false
	}
	content := sharedEntryContent(p, rule, c)
	changed := model.Digest(content) != e.digest()
	switch {
	case problem != nil:
		holdEntry(p, rule, e.child, problem.Code, problem.Message, problem.Keep)
		return
	case !sends && !e.deleted: // the entry became internal, or the binding no longer sends such entries
		if !emitWithdrawal(p, l, e, link, causeHidden) {
			return
		}
	case sends && (changed || e.deleted):
		if emitFilesOf(p, l, in, c, e.child) || !emitEntryUpdate(p, rule, c, e, content, changed) {
			return
		}
	}
	if sends {
		// If the pact forbids a withdrawal, the agent only flags the entry as no longer shared. That flag is cleared here.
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

// emitEntryUpdate emits the new content of an entry, and undeletes the entry if it was deleted. changed is true if content
// differs from the content of e. The function reports false if the update is held or not permitted.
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
	// The undelete goes first, because the hub takes an edit of a deleted entry for a conflict.
	if e.deleted {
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

// entryEditTime returns when an entry was changed or deleted. That is the time edited, if the system reports it. Otherwise it is
// the time of the record's last update, with an uncertainty that reaches back to the update that the previous read showed.
func entryEditTime(p *Planner, edited time.Time) plan.EditTime {
	switch updated := model.Millis(p.Rec.Updated); {
	case !edited.IsZero():
		return plan.EditTime{At: edited, Class: crdt.EvidenceHistory}
	case updated > p.Shadow.Updated && p.Shadow.Updated > 0:
		return plan.EditTime{At: p.Rec.Updated, Class: crdt.EvidenceCommit, Uncertainty: time.Duration(updated-p.Shadow.Updated) * time.Millisecond}
	}
	return plan.EditTime{Class: crdt.EvidencePoll}
}

// These limits tell a user's deletes from a fault. If all entries of a collection are missing, for example, the agent's account
// may just have lost access to them.
const (
	// maxRemovedTogether is the number of missing entries above which each delete counts toward the brake. If a record has lost
	// all of its files, and more than this number, an operator must decide. Users add and remove files in batches.
	maxRemovedTogether = 20
	// If a record has lost all of its comments or worklogs, and more than maxEmptiedByUser, an operator must decide.
	maxEmptiedByUser = 3
	// emptiedWait is the time between the two reads that confirm the deletes, if a collection has lost all of its few entries.
	emptiedWait = 30 * time.Second
)

// captureMissingEntries handles the linked entries that the read lacks, and that a user may have deleted. It does nothing unless
// the system returns the whole collection, or at least all of its public entries.
func captureMissingEntries(p *Planner, l *collectionCtx, in *plan.Intent) {
	collection := l.collection
	// A collection is in p.Rec.Partial if the read may lack some of its entries, and also in PublicOnly if it can lack only internal
	// entries.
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
				continue // the entry may only be hidden from the agent's account
			}
		}
		missing = append(missing, link)
	}
	// wait is the time between the two reads that must both lack an entry. It does not depend on the connector's MaxStaleness, which
	// is the lag of its lists of changes and not of reads.
	why, wait := causeMissing, model.MinAmbiguousWait
	switch emptied := len(missing) == known; {
	case emptied && (known > maxRemovedTogether || known > maxEmptiedByUser && collection != connectors.Attachments):
		why = causeAllMissing
	case len(missing) > maxRemovedTogether:
		why = causeManyMissing
	case emptied && known > 1:
		wait = emptiedWait
	}
	for i := range missing {
		// The last few entries are handled even without budget. Otherwise the next step would take so few for a user's deletes.
		if p.BudgetExhausted() && len(missing)-i > maxEmptiedByUser {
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

// captureRemovedEntry handles a linked entry that is certainly gone. An original is withdrawn. The delete of a copy is not
// synced, and gets a quiet hold unless the shared entry is deleted too.
func captureRemovedEntry(p *Planner, l *collectionCtx, link *shadow.EntryLink, why cause) {
	e, ok := loadEntry(p, l.rule, link.Child)
	link.Gone = true
	switch {
	case link.Duplicate:
		p.CloseHold(link.Child, "")
	// There is nothing to report if the shared entry is unknown, or if the user has deleted an old copy that a newer copy has
	// replaced.
	case !ok, link.Superseded && !e.deleted:
	case isLocalOriginal(p, link):
		if !e.deleted && !emitWithdrawal(p, l, &e, link, why) {
			return
		}
		p.CloseHold(link.Child, l.field)
	case e.deleted: // a user deleted a copy that the agent could not delete
		p.SpendRow()
		unlinkEntry(p, link)
		p.CloseHold(link.Child, "")
		return
	default:
		holdEntry(p, l.rule, link.Child, model.CodeEntryCopyChanged, "a user deleted the copy of an entry from another system; the delete is not synced", true)
	}
	putEntryLink(p, link)
}
