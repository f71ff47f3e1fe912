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

// A copy must not keep content that its author has taken back. The agent tries the system's ways to
// remove it in turn, and the copy's hold records which one was refused. If none works, it reports that
// in the entry's crdt.HeldField, and the author's agent opens a hold too.

// rejectedPrefix starts the code of a hold for a write that the system rejected.
const rejectedPrefix = "system."

// exposesWithdrawn reports whether the copy c shows something that e no longer does. c is nil if the
// read lacks the copy.
func exposesWithdrawn(p *Planner, rule model.CollectionRule, e *entry, link *shadow.EntryLink, c *connectors.Entry) bool {
	switch {
	case link.SharedDigest == digestWithdrawn:
		return false
	case c == nil:
		return e.deleted && e.site != p.Config.Site
	case e.deleted:
		return true
	case link.SharedDigest == e.digest() || link.SharedDigest == digestMissingImages:
		return false
	}
	return e.content["internal"].AsBool() && !c.Internal || editOf(p, rule, e, c).Loss >= plan.TextCut
}

// exposingCopies returns those of the copies of e for which exposesWithdrawn is true.
func exposingCopies(p *Planner, rule model.CollectionRule, e *entry, copies []localCopy) []localCopy {
	return lists.Without(copies, func(c localCopy) bool { return !exposesWithdrawn(p, rule, e, &c.link, c.entry) })
}

// bringsNewWords reports whether e has words that its newest copy c lacks, other than in place of a secret.
func bringsNewWords(p *Planner, rule model.CollectionRule, e *entry, c localCopy) bool {
	if e.deleted || c.entry == nil || c.link.SharedDigest == e.digest() {
		return false
	}
	edit := editOf(p, rule, e, c.entry)
	return edit.Adds && edit.Loss < plan.TextConcealed
}

// editOf classifies the change that makes the copy c show e.
func editOf(p *Planner, rule model.CollectionRule, e *entry, c *connectors.Entry) plan.TextEdit {
	return plan.CompareTexts(rule.Text(c.Body, c.Format), rule.Text(entryInputOf(rule, e.shownBy(p, c)).Body, ""))
}

// removals returns the writes that can take withdrawn content out of the copy c, best first. The copy of
// a live entry is added again after its delete.
func removals(p *Planner, rule model.CollectionRule, e *entry, c *connectors.Entry) (writes []connectors.Write) {
	caps := capabilitiesOf(p, rule.Collection())
	w := connectors.Write{Key: p.Rec.Key, Collection: rule.Collection(), Entry: entryInputOf(rule, e.shownBy(p, c))}
	w.Entry.Key, w.Entry.Internal = c.Key, c.Internal || e.internal() && !e.deleted
	edit := editOf(p, rule, e, c)
	w.Redact = caps.Redact && !e.deleted && !edit.Adds && w.Entry.Internal == c.Internal
	canUpdate := w.Redact || caps.Update && (!w.Entry.Internal || c.Internal || caps.Internal)
	if e.deleted {
		w.Entry.Body = rule.Body(e.shownBy(p, c).author, wording.Withdrawn)
		canUpdate = canUpdate && w.Collection == connectors.Comments
	}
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

// removeWithdrawn starts the next write that takes withdrawn content out of the exposed copies, and reports
// whether it did. If there is none, it holds them and reports that to the author. newest is the entry's linked copy.
func removeWithdrawn(p *Planner, rule model.CollectionRule, e *entry, exposed []localCopy, newest localCopy) (started bool) {
	c := exposed[0].entry
	old, held := p.Hold(e.child, "")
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
			return updateCopy(p, rule, e, newest) // the hold follows the correction
		}
		reason, version = "the system's API cannot do that", e.version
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

func notRemovedMessage(copies []localCopy, atMillis int64, reason string) string {
	var names []string
	for i := range copies {
		names = append(names, describeEntry(&copies[i].link, atMillis))
	}
	return strings.Join(names, ", as well as ") + " has content that its author withdrew or edited out, and Entente could not remove it (" + reason +
		"); have an administrator remove it, and acknowledge this if it stays open"
}

// reportCopy publishes whether this system's copy of e keeps withdrawn content.
func reportCopy(p *Planner, rule model.CollectionRule, e *entry, keeps bool) {
	if isOverflow(e.child) || p.Shadow.IsFollower() { // no other site knows of this copy
		return
	}
	key := p.ChildKey(rule.Field(), e.child, crdt.HeldField(p.Config.Site, p.System))
	r := p.Desired(key)
	report := value.Null()
	if keeps {
		report = value.Text(e.version.String()) // so that a further withdrawal reopens an acknowledged hold
	} else if r.IsZero() {
		return
	}
	if old, unreadable := p.Open(&r.Op); unreadable == nil && old.Equal(report) {
		return
	}
	p.Do(plan.RecheckSoon) // to notice that an operator removes the copy
	p.Overwrite(&r, plan.PolledOp(key, report))
}

// IsCopyReport reports whether f, a register of an entry, is a system's report about its copy. The hold
// for it has the same field name.
func IsCopyReport(f crdt.Field) bool {
	_, _, ok := f.HeldOf()
	return ok
}

// ReceiveCopyReport opens or closes the hold for the report at key, if system has the entry's original
// in the record sh. A report is untrusted, so only its presence counts.
func ReceiveCopyReport(p *Planner, key crdt.Key) {
	r := p.Desired(key)
	content := p.Desired(key.Sibling(pact.FieldEntry))
	link, linked := p.Links.Of(key.Record)
	report, unreadable := p.Open(&r.Op)
	if unreadable != nil || report.IsNull() || p.Pact.CheckFeedOp(&r.Op) != "" || !p.IsOwnAuthor(content.Op.Author) || linked && !link.CreatedHere {
		p.CloseHold(key.Record, key.Field)
		return
	}
	link.Collection = cmp.Or(link.Collection, "entry") // the link was lost with a store
	val, _ := p.Readable(&content)
	site, remote, _ := key.Field.HeldOf()
	p.OpenHold(model.Hold{
		Record: key.Record, Field: key.Field, Subject: collectionField(p.Pact, key), Key: p.Shadow.Key, Code: model.CodeEntryKeptElsewhere, Version: r.Op.ID(),
		Message: fmt.Sprintf("%s was withdrawn or edited here, but its copy at %s (system %s) still has the old content; ask that side to remove it",
			describeEntry(&link, decodeEntry(key.Record, &content, val).atMillis), site, remote),
	})
}

// collectionField returns the field of p that has the entry at key, or "".
func collectionField(view *pact.Pact, key crdt.Key) crdt.Field {
	for i := range view.Fields {
		if name := view.Fields[i].Name; view.EntriesType(name) == key.Type {
			return name
		}
	}
	return ""
}

// recoverCopyReports opens the holds for the reports that a rebuilt store received before the record's link.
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
