package entries

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// A withdrawal is two ops. The first replaces the entry's content with a blank one, so that no current
// register has the text. The second deletes the entry. Its author and time stay, because a store that
// was lost recognizes a copy by its byline.

// digestWithdrawn is the SharedDigest of an original that is no longer sent, and of a copy that was
// overwritten with withdrawnNotice. It equals no real digest.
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

func mayWithdraw(p *pact.Pact, field *pact.Field, site crdt.Site) bool {
	return field.Withdraw || p.MayDelete(site)
}

// isBlank reports whether an entry has no text, time spent or file.
func (e *entry) isBlank() bool {
	return e.text("body") == "" && e.content["seconds"].AsInt() == 0 &&
		!slices.ContainsFunc(e.content["sha256"].AsBytes(), func(b byte) bool { return b != 0 })
}

// emitWithdrawal withdraws an original entry. done is false if that is held.
func emitWithdrawal(t *txn.Txn, rc *record.Context, l *collectionCtx, e *entry, link *shadow.EntryLink, why cause) (done bool, err error) {
	if held, err := holdWithdrawal(t, rc, l, e, link, why); err != nil || held {
		return false, err
	}
	at, when := rc.ChildKey(l.rule.Field(), e.child, pact.FieldEntry), entryEditTime(rc, time.Time{})
	content, err := t.DesiredRegister(at)
	if err != nil {
		return false, err
	}
	blank := connectors.Entry{Name: nameWithdrawn}
	if l.withheld[link.Key].excluded {
		blank.Name = nameWithComment
	}
	if ok, err := emitEntryRegister(t, rc, &content, withContent(t, rc, &content, entryContent(link.Collection, &blank)), when); err != nil || !ok {
		return false, err
	}
	if content, err = t.DesiredRegister(at); err != nil {
		return false, err
	}
	seen, err := t.ShadowVersionOf(&content)
	if err != nil {
		return false, err
	}
	life, err := t.DesiredRegister(at.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return false, err
	}
	deleted := crdt.Lifecycle{Deleted: true, Seen: map[crdt.Field]crdt.Base{pact.FieldEntry: seen.Base()}}
	if ok, err := emitEntryRegister(t, rc, &life, deleted.Value(), when); err != nil || !ok {
		return false, err
	}
	if link.Gone && link.Collection == connectors.Comments && len(rc.Rec.Attachments()) > 0 { // its files follow
		if err := waits.EnqueueNow(t, rc.System, model.KeyItem(rc.Rec.Key)); err != nil {
			return false, err
		}
	}
	return true, waits.EnqueueInOtherSystems(t, rc.System, rc.Pact, rc.Shadow.ID)
}

// holdWithdrawal holds a withdrawal that the pact or a brake stops, and reports whether it did. The
// withdrawals of one read count once unless many entries are missing, because a user often removes several
// together. A redaction does not count, because no outage or wrong binding looks like one.
func holdWithdrawal(t *txn.Txn, rc *record.Context, l *collectionCtx, e *entry, link *shadow.EntryLink, why cause) (bool, error) {
	field, ok := rc.Pact.Field(l.rule.Field())
	if !ok || !field.MayWrite(t.Config.Site) || !mayWithdraw(rc.Pact, field, t.Config.Site) {
		if ok {
			if err := record.SetUnshared(t, rc.System, rc.ChildKey(l.rule.Field(), e.child, ""), true); err != nil {
				return true, err
			}
		}
		return true, holdEntry(t, rc, l.rule, e.child, model.CodeEntryDeleteDenied, describeEntry(link, e.atMillis)+
			" was deleted or is no longer sent, but the pact does not allow withdrawing it; ask the other sites to delete their copies", false)
	}
	h, held, err := waits.LoadHold(t, rc.System, e.child, l.rule.Field())
	if err != nil {
		return false, err
	}
	if !held && (why == causeRedacted || why <= causeMissing && l.counted) {
		return false, nil
	}
	brake := model.BrakeDeleteOut
	if why == causeAllMissing || why >= causeMissing && h.Code == model.BrakeRestored.Code() {
		brake = model.BrakeRestored // only an operator can release this hold
	}
	stopped, err := waits.ApplyBrake(t, brake, model.Hold{
		System: rc.System, Record: e.child, Field: l.rule.Field(), Key: rc.Shadow.Key, Outgoing: true, Version: e.version,
		Message: "the delete is not sent, because too many entries or records were deleted here at once",
	})
	l.counted = !stopped
	return stopped, err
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
func foreignEntries(t *txn.Txn, rc *record.Context, l *collectionCtx) (map[string]bool, error) {
	copies, err := rc.Origin.Copies(t, l.rule.Collection())
	foreign := map[string]bool{}
	for i := range l.observed {
		c := &l.observed[i]
		if passes, known := copies[c.Key]; !passes && (known || c.Author.Self && c.Correlation != "" && l.isUnlinked(c)) {
			foreign[c.Key] = true
		}
	}
	return foreign, err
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
func trackFileComments(t *txn.Txn, rc *record.Context) (map[string]withholding, error) {
	rule := ruleOf(t, rc.System, connectors.Comments)
	if rule == nil || len(rc.Rec.Attachments()) == 0 {
		return nil, nil
	}
	commentLinks, err := shadow.EntryLinks(t.Tx, rc.System, rc.Shadow.ID, connectors.Comments)
	if err != nil {
		return nil, err
	}
	withheld, comments := map[string]withholding{}, rc.Rec.Comments()
	for _, file := range rc.Rec.Attachments() {
		key, err := rememberComment(t, rc, &file)
		if err != nil {
			return nil, err
		}
		if key == "" {
			continue
		}
		var w withholding
		switch at := slices.IndexFunc(comments, func(c connectors.Entry) bool { return c.Key == key }); {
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
	return withheld, nil
}

// rememberComment stores a file's Comment, or returns the stored one if the read has none.
func rememberComment(t *txn.Txn, rc *record.Context, file *connectors.Entry) (string, error) {
	row := table.FileSums.At(rc.System, string(rc.Shadow.Key), file.Key)
	stored, err := row.Load(t.Tx)
	if err != nil {
		return "", err
	}
	if file.Comment == "" || file.Comment == stored.Comment || t.BudgetExhausted() {
		return cmp.Or(file.Comment, stored.Comment), nil
	}
	stored.Comment = file.Comment
	t.SpendRow()
	return file.Comment, row.Put(t.Tx, stored)
}

// WithdrawPaused handles the withdrawals of a paused record's entries. It sends no content, and writes
// nothing to the record: a copy that should be removed is held.
func WithdrawPaused(t *txn.Txn, rc *record.Context) error {
	var attachments *collectionCtx
	for _, rule := range rc.Sys.Binding.Collections() {
		l, err := loadCollection(t, rc, rule)
		if err != nil {
			return err
		}
		if rule.Collection() == connectors.Attachments {
			attachments = l
		}
		for i := 0; i < len(l.observed) && !t.BudgetExhausted(); i++ {
			if err := withdrawPausedEntry(t, rc, l, &l.observed[i]); err != nil {
				return err
			}
		}
		if err := captureMissingEntries(t, rc, l, nil); err != nil {
			return err
		}
	}
	if len(rc.Sys.Binding.Collections()) == 0 {
		return nil
	}
	if err := captureFullTexts(t, rc, nil, attachments); err != nil {
		return err
	}
	return Reconcile(t, rc)
}

// withdrawPausedEntry withdraws an original that is hidden or has lost text. The edit itself is sent
// when the record resumes.
func withdrawPausedEntry(t *txn.Txn, rc *record.Context, l *collectionCtx, c *connectors.Entry) error {
	link := l.entryLinks[c.Key]
	if l.isUnlinked(c) || link.Duplicate || !isLocalOriginal(t, rc, &link) {
		return nil
	}
	e, ok, err := loadEntry(t, rc, l.rule, link.Child)
	if err != nil || !ok {
		return err
	}
	edited := link.ObservedDigest != model.Digest(entryContent(link.Collection, c))
	if !e.deleted && (l.excludes(c) || edited && plan.CompareTexts(e.text("body"), l.rule.Text(c.Body, c.Format)).Loss >= plan.TextCut) {
		if done, err := emitWithdrawal(t, rc, l, &e, &link, causeHidden); err != nil || !done {
			return err
		}
		link.SharedDigest = digestWithdrawn
	}
	if link.MissingMillis = 0; link == l.entryLinks[c.Key] {
		return nil
	}
	return putEntryLink(t, rc, &link)
}
