package entries

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file removes content from copies after its author has taken it back. For example, a user pastes a password into a comment,
// and then deletes the comment, makes it internal, or edits the password out. A copy that still shows such content is exposed.
// [Reconcile] calls removeWithdrawn for it.
//
// The agent tries the system's ways to remove the content in turn, such as a delete and then an update. The copy's hold records
// that the first way was refused. If no way works, the agent publishes a report in the entry's crdt.HeldField. The author's agent
// then opens a hold too; see [ReceiveCopyReport].

// rejectedPrefix starts the code of a hold for a write that the system rejected.
const rejectedPrefix = "system."

// exposesWithdrawn reports whether the copy c shows content that the author has taken back from the shared entry e. That is the
// case if e is deleted, has become internal, or has lost a significant part of its text. c is nil if the read lacks the copy.
func exposesWithdrawn(p *Planner, rule model.CollectionRule, e *entry, link *shadow.EntryLink, c *connectors.Entry) bool {
	switch {
	// The copy was overwritten already.
	case link.SharedDigest == digestWithdrawn:
		return false
	case c == nil:
		return e.deleted && e.site != p.Config.Site
	case e.deleted:
		return true
	// The copy has the current content, at most without the URL of an image.
	case link.SharedDigest == e.digest() || link.SharedDigest == digestMissingImages:
		return false
	}
	return e.content["internal"].AsBool() && !c.Internal || editOf(p, rule, e, c).Loss >= plan.TextCut
}

// exposingCopies returns the copies of e for which exposesWithdrawn is true.
func exposingCopies(p *Planner, rule model.CollectionRule, e *entry, copies []localCopy) []localCopy {
	return lists.Without(copies, func(c localCopy) bool { return !exposesWithdrawn(p, rule, e, &c.link, c.entry) })
}

// bringsNewWords reports whether e has words that its newest copy c lacks. The result is false if the edit has concealed a
// secret.
func bringsNewWords(p *Planner, rule model.CollectionRule, e *entry, c localCopy) bool {
	if e.deleted || c.entry == nil || c.link.SharedDigest == e.digest() {
		return false
	}
	edit := editOf(p, rule, e, c.entry)
	return edit.Adds && edit.Loss < plan.TextConcealed
}

// editOf classifies the edit that leads from the text of the copy c to the text of e.
func editOf(p *Planner, rule model.CollectionRule, e *entry, c *connectors.Entry) plan.TextEdit {
	return plan.CompareTexts(rule.Text(c.Body, c.Format), rule.Text(entryInputOf(rule, e.shownBy(p, c)).Body, ""))
}

// removals returns the writes that can take withdrawn content out of the copy c, best first. An update usually comes before a
// delete. The delete comes first if e is deleted, or if the system would keep the removed text as an old version. If e is not
// deleted, its copy is added again after a delete.
func removals(p *Planner, rule model.CollectionRule, e *entry, c *connectors.Entry) (writes []connectors.Write) {
	caps := capabilitiesOf(p, rule.Collection())
	w := connectors.Write{Key: p.Rec.Key, Collection: rule.Collection(), Entry: entryInputOf(rule, e.shownBy(p, c))}
	w.Entry.Key, w.Entry.Internal = c.Key, c.Internal || e.internal() && !e.deleted
	edit := editOf(p, rule, e, c)
	// A redaction can only take words out. It can neither add words nor change the visibility.
	w.Redact = caps.Redact && !e.deleted && !edit.Adds && w.Entry.Internal == c.Internal
	// An update that makes the copy internal needs a system with internal entries.
	canUpdate := w.Redact || caps.Update && (!w.Entry.Internal || c.Internal || caps.Internal)
	if e.deleted {
		w.Entry.Body = rule.Body(e.shownBy(p, c).author, wording.Withdrawn)
		canUpdate = canUpdate && w.Collection == connectors.Comments
	}
	// An empty body for a text that is not empty means that the text could not be converted.
	if canUpdate && (w.Entry.Body != "" || e.text("body") == "") {
		w.Kind = connectors.WriteUpdateEntry
		writes = append(writes, w)
	}
	if caps.Delete {
		w.Kind, w.Entry.Body, w.Redact = connectors.WriteDeleteEntry, "", false
		writes = append(writes, w)
	}
	if e.deleted || caps.KeepsVersions && edit.Loss >= plan.TextCut {
		slices.Reverse(writes)
	}
	return writes
}

// removeWithdrawn starts the next write that takes withdrawn content out of the exposed copies of e, and reports whether it
// started a write. If no write is left to try, it opens a hold and tells the author's agent. A comment may have several copies,
// because a system that cannot edit comments gets each edit as a further comment, a correction. newest is the copy that e is
// linked to.
func removeWithdrawn(p *Planner, rule model.CollectionRule, e *entry, exposed []localCopy, newest localCopy) (started bool) {
	c := exposed[0].entry
	old, held := p.Hold(e.child, "")
	// A hold under the collection's field means that a user has changed the copy.
	_, changedHere := p.Hold(e.child, rule.Field())
	held = held && old.Version == e.version
	if held && old.Code == model.CodeEntryNotRemoved && !old.Refusal.Due {
		holdCopy(p, rule, e, c, old)
		return false
	}
	var version crdt.OpID // zero if the obstacle may go away without an operator
	var reason string
	switch {
	case !mayWriteEntries(p, rule):
		reason = "Entente no longer writes to this record"
	case c == nil:
		reason = "Entente cannot find it"
	case changedHere && !e.deleted:
		reason = "a user changed it here"
	default:
		writes := removals(p, rule, e, c)
		if len(writes) == 0 && rule.Collection() == connectors.Comments && bringsNewWords(p, rule, e, newest) {
			return updateCopy(p, rule, e, newest) // the correction is added first, and the hold opens afterward
		}
		reason, version = "the system's API cannot do that", e.version
		// The system has refused the first way, so the next way is tried.
		if held && strings.HasPrefix(old.Code, rejectedPrefix) && len(writes) > 0 {
			writes, reason = writes[1:], refusedReason+old.Message
		}
		if len(writes) > 0 {
			return startEntryWrite(p, e, writes[0])
		}
	}
	h := model.Hold{
		Record: e.child, Key: p.Shadow.Key, Version: version,
		Code: model.CodeEntryNotRemoved, Message: notRemovedMessage(exposed, e.atMillis, reason),
	}
	if held && !version.IsZero() && !old.Refusal.Due {
		h.Refusal = old.Refusal // a refused removal is retried
	}
	holdCopy(p, rule, e, c, h)
	return false
}

// holdCopy opens the hold h for the copy c, which may be nil, and reports it to the author.
func holdCopy(p *Planner, rule model.CollectionRule, e *entry, c *connectors.Entry, h model.Hold) {
	if h.Subject = rule.Field(); c != nil {
		h.Value = c.Name
	}
	p.OpenHold(h)
	reportCopy(p, rule, e, true)
}

const refusedReason = "the system refused: "

// notRemovedMessage returns the message of the hold for copies that keep withdrawn content. atMillis is the time of their
// original.
func notRemovedMessage(copies []localCopy, atMillis int64, reason string) string {
	var names []string
	for i := range copies {
		names = append(names, describeEntry(&copies[i].link, atMillis))
	}
	return strings.Join(names, ", as well as ") + " has content that its author withdrew or edited out, and Entente could not remove it (" + reason +
		"); have an administrator remove it, and acknowledge this if it stays open"
}

// reportCopy publishes whether this system's copy of e keeps withdrawn content. It emits an op only if the report changes.
func reportCopy(p *Planner, rule model.CollectionRule, e *entry, keeps bool) {
	// No other site knows of a file that the agent attached for an over-long text. Nor does it know of the copies in a follower,
	// which is a ticket that only receives another record's status and comments.
	if isOverflow(e.child) || p.Shadow.IsFollower() {
		return
	}
	key := p.ChildKey(rule.Field(), e.child, crdt.HeldField(p.Config.Site, p.System))
	r := p.Desired(key)
	report := value.Null()
	if keeps {
		// The report names the version, so that a further withdrawal reopens a hold that an operator has acknowledged.
		report = value.Text(e.version.String())
	} else if r.IsZero() {
		return
	}
	if old, unreadable := p.Open(&r.Op); unreadable == nil && old.Equal(report) {
		return
	}
	p.Do(plan.RecheckSoon) // to notice that an operator removes the copy
	p.Overwrite(&r, plan.PolledOp(key, report))
}

// IsCopyReport reports whether f, a register of an entry, is a system's report that its copy keeps withdrawn content. The
// author's hold for that report has f as its field.
func IsCopyReport(f crdt.Field) bool {
	_, _, ok := f.HeldOf()
	return ok
}

// ReceiveCopyReport opens a hold if the register at key reports that a copy keeps withdrawn content, and this system has the
// entry's original. Otherwise it closes that hold. A report is untrusted, so only its presence counts, and not its value.
func ReceiveCopyReport(p *Planner, key crdt.Key) {
	r := p.Desired(key)
	content := p.Desired(key.Sibling(pact.FieldEntry))
	link, linked := p.Links.Of(key.Record)
	report, unreadable := p.Open(&r.Op)
	isReported := unreadable == nil && !report.IsNull() && p.Pact.CheckFeedOp(&r.Op) == ""
	isCopyHere := linked && !link.CreatedHere
	if !isReported || !p.IsOwnAuthor(content.Op.Author) || isCopyHere {
		p.CloseHold(key.Record, key.Field)
		return
	}
	link.Collection = cmp.Or(link.Collection, "entry") // the collection is unknown if the link was lost with a store
	val, _ := p.Readable(&content)
	site, remote, _ := key.Field.HeldOf()
	p.OpenHold(model.Hold{
		Record: key.Record, Field: key.Field, Subject: collectionField(p.Pact, key), Key: p.Shadow.Key, Code: model.CodeEntryKeptElsewhere, Version: r.Op.ID(),
		Message: fmt.Sprintf("%s was withdrawn or edited here, but its copy at %s (system %s) still has the old content; ask that side to remove it",
			describeEntry(&link, decodeEntry(key.Record, &content, val).atMillis), site, remote),
	})
}

// collectionField returns the pact's field for the collection that has the entry at key, or "".
func collectionField(view *pact.Pact, key crdt.Key) crdt.Field {
	for i := range view.Fields {
		if name := view.Fields[i].Name; view.EntriesType(name) == key.Type {
			return name
		}
	}
	return ""
}

// recoverCopyReports opens the holds for the reports that arrived while a lost store was being rebuilt, before the record had its
// link again.
func recoverCopyReports(p *Planner, rule model.CollectionRule) {
	if !p.IsRebuilding() {
		return
	}
	for _, child := range p.Children[p.Shadow.ID] {
		for _, f := range p.Registers(p.ChildKey(rule.Field(), child, "")).Received.Fields(IsCopyReport) {
			ReceiveCopyReport(p, p.ChildKey(rule.Field(), child, f))
		}
	}
}
