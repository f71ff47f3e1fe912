package entries

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file withdraws a shared comment, worklog or file when a user deletes its original, makes it internal, or when the binding
// no longer sends it. The other systems then remove their copies. It starts at emitWithdrawal. The file also decides which
// entries are not sent because of their origin or their comment; see collectionCtx.sends.
//
// A withdrawal is two ops. The first op replaces the entry's content with blank content, so that no current register has the
// text. The second op deletes the entry. The entry's author and time stay, because an agent that has lost its store recognizes a
// copy by the line that names them.

// digestWithdrawn is the SharedDigest of an original that is no longer sent, and of a copy that was
// overwritten with wording.Withdrawn. It equals no real digest.
const digestWithdrawn = "withdrawn"

// A withdrawn attachment gets one of these names in place of its own.
const (
	nameWithdrawn   = "withdrawn"
	nameWithComment = "withdrawn with its comment"
)

// cause is the evidence for a withdrawal. The order of the values matters: causeMissing and the causes after it may also result
// from a fault of the system.
type cause uint8

const (
	causeHidden      cause = iota // the read shows the entry as internal or filtered out
	causeRedacted                 // the read shows that a user redacted the entry
	causeMissing                  // two reads lack the entry
	causeManyMissing              // two reads lack more than maxRemovedTogether entries
	causeAllMissing               // two reads lack all of many entries
)

// mayWithdraw reports whether the pact lets site withdraw its entries in the collection field.
func mayWithdraw(view *pact.Pact, field *pact.Field, site crdt.Site) bool {
	return field.Withdraw || view.MayDelete(site)
}

// isBlank reports whether an entry has no text, time spent or file.
func (e *entry) isBlank() bool {
	return e.text("body") == "" && e.content["seconds"].AsInt() == 0 &&
		!slices.ContainsFunc(e.content["sha256"].AsBytes(), func(b byte) bool { return b != 0 })
}

// emitWithdrawal withdraws the shared entry e, whose original is in this system. done is false if the withdrawal is held.
func emitWithdrawal(p *Planner, l *collectionCtx, e *entry, link *shadow.EntryLink, why cause) (done bool) {
	if holdWithdrawal(p, l, e, link, why) {
		return false
	}
	at, when := p.ChildKey(l.field, e.child, pact.FieldEntry), entryEditTime(p, time.Time{})
	content := p.Desired(at)
	blank := connectors.Entry{Name: nameWithdrawn}
	if l.withheld[link.Key].excluded {
		blank.Name = nameWithComment
	}
	if !emitEntryRegister(p, &content, withContent(p, &content, entryContent(link.Collection, &blank)), when) {
		return false
	}
	content = p.Desired(at)
	// The delete names the blank content as seen, so that the blanking does not count as an edit that is concurrent with the delete.
	seen := p.VersionOf(&content)
	life := p.Desired(at.Sibling(crdt.FieldLifecycle))
	deleted := crdt.Lifecycle{Deleted: true, Seen: map[crdt.Field]crdt.Base{pact.FieldEntry: seen.Base()}}
	if !emitEntryRegister(p, &life, deleted.Value(), when) {
		return false
	}
	// The record is read again, so that the files of a deleted comment are withdrawn too.
	if link.Gone && link.Collection == connectors.Comments && len(p.Rec.Attachments()) > 0 {
		p.Requeue()
	}
	p.Do(plan.WakeOtherSystems)
	return true
}

// formerOriginals returns the comments that an earlier sync has sent from this record, as a map from the local key to the time in
// the shared entry. It returns nil for other collections, and unless the record has got its link back from that sync.
func formerOriginals(p *Planner, l *collectionCtx) map[string]int64 {
	if l.collection != connectors.Comments || p.Former.Record != p.Shadow.ID {
		return nil
	}
	return p.Former.Originals
}

// withdrawFormerOriginals handles the comments that an earlier sync has sent, and that a user has deleted or hidden since. It
// shares a blank entry for each such comment. The other systems match the blank entry with their copy by its time, and remove the
// copy; see isOutdatedFormerCopy.
func withdrawFormerOriginals(p *Planner, l *collectionCtx) {
	originals := formerOriginals(p, l)
	isComplete := capabilitiesOf(p, connectors.Comments).Complete && !slices.Contains(p.Rec.Partial, connectors.Comments)
	why := causeManyMissing
	if len(l.observed) == 0 && len(originals) > maxEmptiedByUser {
		why = causeAllMissing
	}
	for _, key := range lists.SortedKeys(originals) {
		if _, linked := l.entryLinks[key]; linked {
			continue
		}
		c, i := &connectors.Entry{Key: key}, model.IndexOfEntry(l.observed, key)
		if i >= 0 {
			c = &l.observed[i]
		}
		e := &entry{child: childIDOf(p, l, c), atMillis: originals[key]}
		link := &shadow.EntryLink{Collection: connectors.Comments, Key: key, Child: e.child, SharedDigest: digestWithdrawn, Gone: i < 0, CreatedHere: true}
		// A missing comment counts as deleted only if the read has all comments. A present comment is withdrawn only if it must not be
		// shared.
		if link.Gone && !isComplete || !link.Gone && !l.excludes(c) {
			continue
		}
		if p.BudgetExhausted() {
			p.Requeue()
			return
		}
		if holdWithdrawal(p, l, e, link, why) {
			continue
		}
		field, _ := p.Pact.Field(l.field)
		at := p.ChildKey(field.Name, e.child, pact.FieldEntry)
		blank := entryValue(p, l.rule, c, entryContent(link.Collection, &connectors.Entry{}), time.UnixMilli(e.atMillis))
		p.Emit(plan.PolledOp(at, blank))
		p.Emit(plan.PolledOp(at.Sibling(crdt.FieldLifecycle), crdt.Lifecycle{}.Value())) // a blank entry counts as deleted
		addChild(p, e.child)
		putEntryLink(p, link)
		p.CloseHold(e.child, field.Name)
		p.Do(plan.WakeOtherSystems)
	}
}

// holdWithdrawal holds a withdrawal that the pact or a brake stops, and reports whether it did.
//
// All withdrawals that one read finds in a collection count as one toward the brake, because a user often removes several entries
// together. If many entries are missing, each entry counts. A redaction does not count, because neither an outage nor a wrong
// binding can look like a redaction.
func holdWithdrawal(p *Planner, l *collectionCtx, e *entry, link *shadow.EntryLink, why cause) bool {
	field, ok := p.Pact.Field(l.field)
	if !ok || !field.MayWrite(p.Config.Site) || !mayWithdraw(p.Pact, field, p.Config.Site) {
		if ok {
			// The existing copies stay, but this flag keeps the other systems from making further copies.
			p.SetUnshared(p.ChildKey(l.field, e.child, ""), true)
		}
		holdEntry(p, l.rule, e.child, model.CodeEntryDeleteDenied, describeEntry(link, e.atMillis)+
			" was deleted or is no longer sent, but the sync does not allow withdrawing it; ask the other sides to delete their copies", false)
		return true
	}
	h, held := p.Hold(e.child, l.field)
	hold := model.Hold{
		Record: e.child, Field: l.field, Key: p.Shadow.Key, Outgoing: true, Version: e.version,
		Message: "the delete is not sent, because too many entries or records were deleted here at once",
	}
	// An operator's decision is lost with the store, so the entry's flag keeps it in the pact.
	key := p.ChildKey(l.field, e.child, "")
	if held && p.IsSkipped(&h) {
		p.SetUnshared(key, true)
	}
	if !held && why != causeRedacted && p.Self.IsRecovered() && plan.IsUnshared(p.Planner, key) {
		hold.Code = model.BrakeDeleteOut.Code()
		return p.HoldUnlessApproved(hold)
	}
	// l.counted is true if another withdrawal of this read has passed the brake already.
	if !held && (why == causeRedacted || why <= causeMissing && l.counted) {
		return false
	}
	brake := model.BrakeDeleteOut
	// The loss of all entries looks like a fault or a restored backup. An entry that has such a hold keeps it while it is missing.
	if why == causeAllMissing || why >= causeMissing && h.Code == model.BrakeRestored.Code() {
		brake = model.BrakeRestored // only an operator can release this hold
	}
	stopped := p.ApplyBrake(brake, hold)
	l.counted = !stopped
	return stopped
}

// describeEntry names a local entry for an operator, without any of its content.
func describeEntry(link *shadow.EntryLink, atMillis int64) string {
	name := strings.TrimSpace(strings.TrimSuffix(string(link.Collection), "s") + " " + link.Key)
	if atMillis = cmp.Or(link.AtMillis, atMillis); atMillis > 0 {
		name += time.UnixMilli(atMillis).UTC().Format(" of 2006-01-02 15:04 MST")
	}
	return name
}

// withholding is the reason why a file's comment keeps it from being sent.
type withholding struct {
	excluded bool           // the comment is deleted, internal or filtered out
	problem  *model.Problem // the comment is held
}

// foreignEntries returns the local keys of the entries that the agent wrote for another sync, and that this sync must not pass
// on. That includes every unlinked copy, because its sync may have been removed since, or a restore may have lost its original. It
// also includes an unlinked comment from an account that the agent used before; see account.go.
func foreignEntries(p *Planner, l *collectionCtx) map[string]bool {
	copies := p.Copies[l.collection]
	foreign := map[string]bool{}
	for i := range l.observed {
		c := &l.observed[i]
		isUnlinkedCopy := l.isUnlinked(c) &&
			(isOwnCopy(p, l.rule, c) && !isSent(p, l, c) || l.collection == connectors.Comments && isByEarlierAccount(p, c))
		if passes, known := copies[c.Key]; !passes && (known || isUnlinkedCopy) {
			foreign[c.Key] = true
		}
	}
	return foreign
}

// sends reports whether the local entry c is to be shared, or returns the problem for which c is held. Beyond the binding's rule,
// it considers whether c came from another sync, and whether the comment of a file is sent.
func (l *collectionCtx) sends(c *connectors.Entry) (bool, *model.Problem) {
	w := l.withheld[c.Key]
	if w.excluded || l.foreign[c.Key] {
		return false, nil
	}
	if sends, problem := l.rule.Sends(*c); !sends {
		return false, problem
	}
	return w.problem == nil, w.problem
}

// excludes reports whether the local entry c must not have copies, so that it is withdrawn if it was shared. Beyond the binding's
// rule, it considers whether c came from another sync, and whether the comment of a file is excluded.
func (l *collectionCtx) excludes(c *connectors.Entry) bool {
	return l.withheld[c.Key].excluded || l.foreign[c.Key] || l.rule.Excludes(*c)
}

// trackFileComments stores which comment each file belongs to, because some systems keep a file when its comment is deleted. It
// returns, by the local key of each file that has a comment, whether that comment keeps the file from being sent.
func trackFileComments(p *Planner) map[string]withholding {
	rule := RuleOf(p.Sys.Binding, connectors.Comments)
	if rule == nil || len(p.Rec.Attachments()) == 0 {
		return nil
	}
	commentLinks := p.Links.In(connectors.Comments)
	withheld, comments := map[string]withholding{}, p.Rec.Comments()
	for _, file := range p.Rec.Attachments() {
		key := rememberComment(p, &file)
		if key == "" {
			continue
		}
		var w withholding
		switch at := model.IndexOfEntry(comments, key); {
		case at < 0:
			link, shared := commentLinks[key]
			// The read lacks the comment. The file is then sent only if the comment was shared, and is neither deleted nor withdrawn.
			w.excluded = !shared || link.Gone || link.SharedDigest == digestWithdrawn
		// If both the file and its comment are internal, the rule for files decides whether the file is sent.
		case file.Internal && comments[at].Internal:
		default:
			_, w.problem = rule.Sends(comments[at])
			w.excluded = rule.Excludes(comments[at])
		}
		withheld[file.Key] = w
	}
	return withheld
}

// rememberComment returns the local key of a file's comment, and stores that key. If the read names no comment, it returns the
// key that was stored earlier, or "".
func rememberComment(p *Planner, file *connectors.Entry) string {
	stored := fileSum(p, file.Key)
	if file.Comment == "" || file.Comment == stored.Comment || p.BudgetExhausted() {
		return cmp.Or(file.Comment, stored.Comment)
	}
	stored.Comment = file.Comment
	p.SpendRow()
	setFileSum(p, p.Shadow.Key, file.Key, stored)
	return file.Comment
}

// WithdrawPaused handles the withdrawals of a paused record's entries. A comment that is deleted in a ticket out of scope, for
// example, is still withdrawn. The function sends no content, and writes nothing to the record: a copy that should be removed
// gets a hold.
func WithdrawPaused(p *Planner) {
	var attachments *collectionCtx
	for _, rule := range p.Sys.Binding.Collections() {
		l := loadCollection(p, rule)
		if rule.Collection() == connectors.Attachments {
			attachments = l
		}
		for i := 0; i < len(l.observed) && !p.BudgetExhausted(); i++ {
			withdrawPausedEntry(p, l, &l.observed[i])
		}
		captureMissingEntries(p, l, nil)
	}
	if len(p.Sys.Binding.Collections()) == 0 {
		return
	}
	captureFullTexts(p, nil, attachments)
	Reconcile(p)
}

// withdrawPausedEntry withdraws an original of a paused record if it was hidden, or if an edit has cut a significant part of its
// text. The edited text is sent when the record resumes.
func withdrawPausedEntry(p *Planner, l *collectionCtx, c *connectors.Entry) {
	link := l.entryLinks[c.Key]
	if l.isUnlinked(c) || link.Duplicate || !isLocalOriginal(p, &link) {
		return
	}
	e, ok := loadEntry(p, l.rule, link.Child)
	if !ok {
		return
	}
	edited := link.ObservedDigest != localDigest(link.Collection, c)
	if !e.deleted && (l.excludes(c) || edited && plan.CompareTexts(e.text("body"), l.rule.Text(c.Body, c.Format)).Loss >= plan.TextCut) {
		if !emitWithdrawal(p, l, &e, &link, causeHidden) {
			return
		}
		link.SharedDigest = digestWithdrawn
	}
	// The read has the entry, so it no longer counts as missing. The link is stored only if it has changed.
	if link.MissingMillis = 0; link == l.entryLinks[c.Key] {
		return
	}
	putEntryLink(p, &link)
}
