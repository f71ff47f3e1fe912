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

// A withdrawal is two ops. The first replaces the entry's content with a blank one, so that no current
// register has the text. The second deletes the entry. Its author and time stay, because a store that
// was lost recognizes a copy by its byline.

// digestWithdrawn is the SharedDigest of an original that is no longer sent, and of a copy that was
// overwritten with wording.Withdrawn. It equals no real digest.
const digestWithdrawn = "withdrawn"

// The names of blank attachments.
const (
	nameWithdrawn   = "withdrawn"
	nameWithComment = "withdrawn with its comment"
)

// cause is the evidence for a withdrawal. Those from causeMissing on may also be a fault of the system.
type cause uint8

const (
	causeHidden      cause = iota // the read shows the entry as internal or filtered out
	causeRedacted                 // the read shows that a user redacted the entry
	causeMissing                  // two reads lack the entry
	causeManyMissing              // two reads lack more than maxRemovedTogether entries
	causeAllMissing               // two reads lack all of many entries
)

func mayWithdraw(view *pact.Pact, field *pact.Field, site crdt.Site) bool {
	return field.Withdraw || view.MayDelete(site)
}

// isBlank reports whether an entry has no text, time spent or file.
func (e *entry) isBlank() bool {
	return e.text("body") == "" && e.content["seconds"].AsInt() == 0 &&
		!slices.ContainsFunc(e.content["sha256"].AsBytes(), func(b byte) bool { return b != 0 })
}

// emitWithdrawal withdraws an original entry. done is false if that is held.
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
	seen := p.VersionOf(&content)
	life := p.Desired(at.Sibling(crdt.FieldLifecycle))
	deleted := crdt.Lifecycle{Deleted: true, Seen: map[crdt.Field]crdt.Base{pact.FieldEntry: seen.Base()}}
	if !emitEntryRegister(p, &life, deleted.Value(), when) {
		return false
	}
	if link.Gone && link.Collection == connectors.Comments && len(p.Rec.Attachments()) > 0 { // its files follow
		p.Requeue()
	}
	p.Do(plan.WakeOtherSystems)
	return true
}

// formerOriginals returns shadow.Former.Originals for the comments of an adopted record.
func formerOriginals(p *Planner, l *collectionCtx) map[string]int64 {
	if l.collection != connectors.Comments || p.Former.Record != p.Shadow.ID {
		return nil
	}
	return p.Former.Originals
}

// withdrawFormerOriginals shares a withdrawn entry for each comment that an earlier sync has sent, and that was deleted or hidden since.
// The other systems match it with their copies by its time; see isOutdatedFormerCopy.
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

// holdWithdrawal holds a withdrawal that the pact or a brake stops, and reports whether it did. The
// withdrawals of one read count once unless many entries are missing, because a user often removes several
// together. A redaction does not count, because no outage or wrong binding looks like one.
func holdWithdrawal(p *Planner, l *collectionCtx, e *entry, link *shadow.EntryLink, why cause) bool {
	field, ok := p.Pact.Field(l.field)
	if !ok || !field.MayWrite(p.Config.Site) || !mayWithdraw(p.Pact, field, p.Config.Site) {
		if ok {
			p.SetUnshared(p.ChildKey(l.field, e.child, ""), true)
		}
		holdEntry(p, l.rule, e.child, model.CodeEntryDeleteDenied, describeEntry(link, e.atMillis)+
			" was deleted or is no longer sent, but the sync does not allow withdrawing it; ask the other sides to delete their copies", false)
		return true
	}
	h, held := p.Hold(e.child, l.field)
	if !held && (why == causeRedacted || why <= causeMissing && l.counted) {
		return false
	}
	brake := model.BrakeDeleteOut
	if why == causeAllMissing || why >= causeMissing && h.Code == model.BrakeRestored.Code() {
		brake = model.BrakeRestored // only an operator can release this hold
	}
	stopped := p.ApplyBrake(brake, model.Hold{
		Record: e.child, Field: l.field, Key: p.Shadow.Key, Outgoing: true, Version: e.version,
		Message: "the delete is not sent, because too many entries or records were deleted here at once",
	})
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

// foreignEntries returns the value of collectionCtx.foreign. An entry with a correlation key was written by an agent,
// even if its sync has been removed since.
func foreignEntries(p *Planner, l *collectionCtx) map[string]bool {
	copies := p.Copies[l.collection]
	foreign := map[string]bool{}
	for i := range l.observed {
		c := &l.observed[i]
		if passes, known := copies[c.Key]; !passes && (known || c.Author.Self && c.Correlation != "" && l.isUnlinked(c)) {
			foreign[c.Key] = true
		}
	}
	return foreign
}

// sends is CollectionRule.Sends, and also considers an entry's origin and a file's comment.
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

// excludes is CollectionRule.Excludes, and considers what sends does.
func (l *collectionCtx) excludes(c *connectors.Entry) bool {
	return l.withheld[c.Key].excluded || l.foreign[c.Key] || l.rule.Excludes(*c)
}

// trackFileComments stores the comment of each file, because some systems keep a file when its comment
// is deleted. It returns the value of collectionCtx.withheld.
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
			w.excluded = !shared || link.Gone || link.SharedDigest == digestWithdrawn
		case file.Internal && comments[at].Internal: // the rule for files decides whether internal ones are sent
		default:
			_, w.problem = rule.Sends(comments[at])
			w.excluded = rule.Excludes(comments[at])
		}
		withheld[file.Key] = w
	}
	return withheld
}

// rememberComment stores a file's Comment, or returns the stored one if the read has none.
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

// WithdrawPaused handles the withdrawals of a paused record's entries. It sends no content, and writes
// nothing to the record: a copy that should be removed is held.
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

// withdrawPausedEntry withdraws an original that is hidden or has lost text. The edit itself is sent
// when the record resumes.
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
	if link.MissingMillis = 0; link == l.entryLinks[c.Key] {
		return
	}
	putEntryLink(p, &link)
}
