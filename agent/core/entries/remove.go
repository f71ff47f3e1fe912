package entries

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// A copy must not keep content that its author has taken back. The agent tries the system's ways to
// remove it in turn, and the copy's hold records which one was refused. If none works, it reports that
// in the entry's crdt.HeldField, and the author's agent opens a hold too.

// withdrawnNotice replaces the text of a copy that cannot be deleted.
const withdrawnNotice = "(withdrawn)"

// rejectedPrefix starts the code of a hold for a write that the system rejected.
const rejectedPrefix = "system."

// exposesWithdrawn reports whether the copy c shows something that e no longer does. c is nil if the
// read lacks the copy.
func exposesWithdrawn(t *txn.Txn, rule model.CollectionRule, e *entry, link *shadow.EntryLink, c *connectors.Entry) bool {
	switch {
	case link.SharedDigest == digestWithdrawn:
		return false
	case c == nil:
		return e.deleted && e.site != t.Config.Site
	case e.deleted:
		return true
	case link.SharedDigest == model.Digest(e.content) || link.SharedDigest == digestMissingImages:
		return false
	}
	return e.content["internal"].AsBool() && !c.Internal || editOf(rule, e, c).Loss >= plan.TextCut
}

// exposingCopies returns those of the copies of e for which exposesWithdrawn is true.
func exposingCopies(t *txn.Txn, rule model.CollectionRule, e *entry, copies []localCopy) []localCopy {
	return slices.DeleteFunc(slices.Clone(copies), func(c localCopy) bool { return !exposesWithdrawn(t, rule, e, &c.link, c.entry) })
}

// bringsNewWords reports whether e has words that its newest copy c lacks, other than in place of a secret.
func bringsNewWords(rule model.CollectionRule, e *entry, c localCopy) bool {
	if e.deleted || c.entry == nil || c.link.SharedDigest == model.Digest(e.content) {
		return false
	}
	edit := editOf(rule, e, c.entry)
	return edit.Adds && edit.Loss < plan.TextConcealed
}

// editOf classifies the change that makes the copy c show e.
func editOf(rule model.CollectionRule, e *entry, c *connectors.Entry) plan.TextEdit {
	return plan.CompareTexts(rule.Text(c.Body, c.Format), rule.Text(entryInputOf(rule, e.shownBy(c)).Body, ""))
}

// removals returns the writes that can take withdrawn content out of the copy c, best first. The copy of
// a live entry is added again after its delete.
func removals(rc *record.Context, rule model.CollectionRule, e *entry, c *connectors.Entry) (writes []connectors.Write) {
	caps := rc.Sys.Capabilities.Collections[rule.Collection()]
	w := connectors.Write{Key: rc.Rec.Key, Collection: rule.Collection(), Entry: entryInputOf(rule, e.shownBy(c))}
	w.Entry.Key, w.Entry.Internal = c.Key, c.Internal || e.internal() && !e.deleted
	edit := editOf(rule, e, c)
	w.Redact = caps.Redact && !e.deleted && !edit.Adds && w.Entry.Internal == c.Internal
	canUpdate := w.Redact || caps.Update && (!w.Entry.Internal || c.Internal || caps.Internal)
	if e.deleted {
		w.Entry.Body = rule.Body(e.author, e.source, w.Entry.At, withdrawnNotice)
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
func removeWithdrawn(t *txn.Txn, rc *record.Context, rule model.CollectionRule, e *entry, exposed []localCopy, newest localCopy) (started bool, err error) {
	c := exposed[0].entry
	old, held, err := waits.LoadHold(t, rc.System, e.child, "")
	if err != nil {
		return false, err
	}
	_, changedHere, err := waits.LoadHold(t, rc.System, e.child, rule.Field())
	if err != nil {
		return false, err
	}
	held = held && old.Version == e.version
	if held && old.Code == model.CodeEntryNotRemoved && !old.Refusal.Due {
		return false, holdCopy(t, rc, rule, e, c, old)
	}
	var version crdt.OpID // zero if the obstacle may go away without an operator
	var reason string
	switch {
	case !mayWriteEntries(rc, rule):
		reason = "the agent no longer writes to this record"
	case c == nil:
		reason = "the agent cannot find it"
	case changedHere && !e.deleted:
		reason = "a user changed it here"
	default:
		writes := removals(rc, rule, e, c)
		if len(writes) == 0 && rule.Collection() == connectors.Comments && bringsNewWords(rule, e, newest) {
			return updateCopy(t, rc, rule, e, newest) // the hold follows the correction
		}
		reason, version = "the system's API cannot do that", e.version
		if held && strings.HasPrefix(old.Code, rejectedPrefix) && len(writes) > 0 {
			writes, reason = writes[1:], refusedReason+old.Message
		}
		if len(writes) > 0 {
			return startEntryWrite(t, rc, e, writes[0])
		}
	}
	h := model.Hold{
		System: rc.System, Record: e.child, Key: rc.Shadow.Key, Version: version,
		Code: model.CodeEntryNotRemoved, Message: notRemovedMessage(exposed, e.atMillis, reason),
	}
	if held && !version.IsZero() && !old.Refusal.Due {
		h.Refusal = old.Refusal // a refused removal is retried
	}
	return false, holdCopy(t, rc, rule, e, c, h)
}

// holdCopy opens the hold h for the copy c, which may be nil, and reports it to the author.
func holdCopy(t *txn.Txn, rc *record.Context, rule model.CollectionRule, e *entry, c *connectors.Entry, h model.Hold) error {
	if h.Subject = rule.Field(); c != nil {
		h.Value = c.Name
	}
	if err := waits.OpenHold(t, h); err != nil {
		return err
	}
	return reportCopy(t, rc, rule, e, true)
}

const refusedReason = "the system refused: "

func notRemovedMessage(copies []localCopy, atMillis int64, reason string) string {
	var names []string
	for i := range copies {
		names = append(names, describeEntry(&copies[i].link, atMillis))
	}
	return strings.Join(names, ", as well as ") + " has content that its author withdrew or edited out, and the agent could not remove it (" + reason +
		"); have an administrator remove it, and acknowledge this hold if it stays open"
}

// reportCopy publishes whether this system's copy of e keeps withdrawn content.
func reportCopy(t *txn.Txn, rc *record.Context, rule model.CollectionRule, e *entry, keeps bool) error {
	if isOverflow(e.child) || rc.Shadow.IsFollower() { // no other site knows of this copy
		return nil
	}
	key := rc.ChildKey(rule.Field(), e.child, crdt.HeldField(t.Config.Site, rc.System))
	r, err := t.DesiredRegister(key)
	if err != nil {
		return err
	}
	report := value.Null()
	if keeps {
		report = value.Text(e.version.String()) // so that a further withdrawal reopens an acknowledged hold
	} else if r.IsZero() {
		return nil
	}
	if old, unreadable := t.Open(&r.Op); unreadable == nil && old.Equal(report) {
		return nil
	}
	if err := recheckSoon(t, rc); err != nil { // to notice that an operator removes the copy
		return err
	}
	_, err = record.Overwrite(t, &r, record.OpSpec{Key: key, Value: report, System: rc.System, When: plan.EditTime{Class: crdt.EvidencePoll}})
	return err
}

// IsCopyReport reports whether f, a register of an entry, is a system's report about its copy. The hold
// for it has the same field name.
func IsCopyReport(f crdt.Field) bool {
	_, _, ok := f.HeldOf()
	return ok
}

// ReceiveCopyReport opens or closes the hold for the report at key, if system has the entry's original
// in the record sh. A report is untrusted, so only its presence counts.
func ReceiveCopyReport(t *txn.Txn, system string, sh *shadow.Record, key crdt.Key) error {
	r, err := t.DesiredRegister(key)
	if err != nil {
		return err
	}
	content, err := t.DesiredRegister(key.Sibling(pact.FieldEntry))
	if err != nil {
		return err
	}
	link, linked, err := shadow.EntryLinkOf(t.Tx, system, sh.ID, key.Record)
	if err != nil {
		return err
	}
	report, unreadable := t.Open(&r.Op)
	if unreadable != nil || report.IsNull() || t.PactOf(system).CheckFeedOp(&r.Op) != "" || !t.IsOwnAuthor(content.Op.Author) || linked && !link.CreatedHere {
		return waits.CloseHold(t, system, key.Record, key.Field)
	}
	link.Collection = cmp.Or(link.Collection, "entry") // the link was lost with a store
	val, _ := txn.ReadableValue(t, t.PactOf(system), &content)
	site, remote, _ := key.Field.HeldOf()
	return waits.OpenHold(t, model.Hold{
		System: system, Record: key.Record, Field: key.Field, Subject: collectionField(t.PactOf(system), key), Key: sh.Key, Code: model.CodeEntryKeptElsewhere, Version: r.Op.ID(),
		Message: fmt.Sprintf("%s was withdrawn or edited here, but its copy at %s (system %s) still has the old content; ask that site to remove it",
			describeEntry(&link, decodeEntry(key.Record, &content, val).atMillis), site, remote),
	})
}

// collectionField returns the field of p that has the entry at key, or "".
func collectionField(p *pact.Pact, key crdt.Key) crdt.Field {
	for i := range p.Fields {
		if name := p.Fields[i].Name; p.EntriesType(name) == key.Type {
			return name
		}
	}
	return ""
}

// recoverCopyReports opens the holds for the reports that a rebuilt store received before the record's link.
func recoverCopyReports(t *txn.Txn, rc *record.Context, rule model.CollectionRule) error {
	if !rc.IsRebuilding() {
		return nil
	}
	ids, err := inbox.Children(t.Tx, rc.Pact.Name, rc.Shadow.ID)
	if err != nil {
		return err
	}
	for _, child := range ids {
		reports, err := inbox.FieldsOf(t.Tx, rc.ChildKey(rule.Field(), child, ""), IsCopyReport)
		if err != nil {
			return err
		}
		for _, f := range reports {
			if err := ReceiveCopyReport(t, rc.System, rc.Shadow, rc.ChildKey(rule.Field(), child, f)); err != nil {
				return err
			}
		}
	}
	return nil
}
