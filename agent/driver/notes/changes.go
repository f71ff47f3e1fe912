package notes

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// The note of a binding's on_change belongs to the op that set the field. The op is in the inbox, and names the note's
// mark, so the note needs no stored event: after a crash, a scan of the records finds those that are missing.

// takeoverTime is how long before the writer first saw a rule its changes count. A standby that takes over has no
// ledger, and must still add the notes for the changes that were made meanwhile.
const takeoverTime = 10 * time.Minute

// ruleTask returns the task whose row has the time at which the writer first saw a rule.
func ruleTask(rule *binding.ChangeNote) *task {
	return &task{subject: "rule/" + string(rule.Field) + "/" + strings.Join(rule.To, ","), digest: digestOf(rule.Template)}
}

// registerRules stores the time of the binding's new rules, so that old changes get no notes.
func (w *Writer) registerRules() error {
	var added []*task
	err := w.config.Store.View(func(tx store.Tx) error {
		for _, rule := range w.config.OnChange() {
			t := ruleTask(&rule)
			if err := w.loadRow(tx, t); err != nil {
				return err
			}
			if t.row.AttemptMillis == 0 {
				t.row.AttemptMillis, added = w.config.Now().UnixMilli(), append(added, t)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return w.saveRows(added...)
}

// isFollowed reports whether a change of f may get a note.
func (w *Writer) isFollowed(f crdt.Field) bool {
	return slices.ContainsFunc(w.config.OnChange(), func(rule binding.ChangeNote) bool { return rule.Field == f })
}

// enqueueIfChanged enqueues a record whose followed fields have a recent version.
func (w *Writer) enqueueIfChanged(tx store.Tx, id crdt.RecordID) error {
	if len(w.config.OnChange()) == 0 {
		return nil
	}
	sh, linked, err := inbox.Shadow(tx, w.config.System, id)
	if err != nil || !linked {
		return err
	}
	for _, rule := range w.config.OnChange() {
		r, _, err := txn.Desired(tx, plan.RegisterKey(w.config.Pact, sh.Shared(), rule.Field))
		if err != nil {
			return err
		}
		if w.config.Now().Sub(time.UnixMilli(r.Op.Stamp.Millis())) <= maxEditAge {
			w.enqueue(item{kind: kindChanges, record: id})
		}
	}
	return nil
}

// maySee reports whether the notes of a record may tell of the field f. Most fields are hidden from a follower, because
// they can contain the text of another customer.
func (p *planner) maySee(sh *shadow.Record, f crdt.Field) bool {
	return !sh.IsFollower() || plan.IsFollowed(p.config.Pact, f)
}

// planChanges returns the note for a change that another system has made to a record, and enqueues its followers.
func (p *planner) planChanges(tx store.Tx, it item) (*task, error) {
	followers, err := shadow.Followers(tx, p.config.System, it.record)
	if err != nil {
		return nil, err
	}
	for _, id := range followers {
		p.enqueue(item{kind: kindChanges, record: id})
	}
	sh, err := p.synced(tx, it.record)
	if err != nil || sh == nil || !CanComment(p.caps, p.binding.Notes()) {
		return nil, err
	}
	view, err := txn.NewDryRun(tx, p.config.Core(), p.config.Now().UnixMilli())
	if err != nil {
		return nil, err
	}
	var decided []crdt.Field // the first rule that applies to a field's value is its only one
	for _, rule := range binding.OnChange(p.binding) {
		r, err := view.DesiredRegister(p.keyOf(sh.Shared()).Sibling(rule.Field))
		if err != nil {
			return nil, err
		}
		if v, ok := txn.ReadableValue(view, p.config.Pact, &r); !ok || !p.maySee(sh, rule.Field) || !rule.Applies(v) || slices.Contains(decided, rule.Field) {
			continue
		}
		decided = append(decided, rule.Field)
		if t, err := p.changeTask(view, sh, &rule, &r.Op); err != nil || t != nil {
			return t, err
		}
	}
	return nil, nil
}

// changeTask returns the task for the note of op, or nil if op gets none or has it.
func (p *planner) changeTask(view *txn.Txn, sh *shadow.Record, rule *binding.ChangeNote, op *crdt.Op) (*task, error) {
	if isNews, err := p.isNews(view, sh, rule, op); err != nil || !isNews {
		return nil, err
	}
	values := map[crdt.Field]string{}
	for _, name := range rule.Fields() {
		if !p.maySee(sh, name) {
			values[name] = "(not shown)"
			continue
		}
		v, _, err := record.SharedValue(view, op.Key.Sibling(name)) // one that cannot be read shows as empty
		if err != nil {
			return nil, err
		}
		field, _ := p.config.Pact.Field(name)
		values[name] = markup.Literal(clip(showInline(field, v), maxExcerptLength))
	}
	side, err := p.sideOf(view.Tx, sh.Shared(), op.Author.Site)
	if err != nil {
		return nil, err
	}
	n := &note{notemark.New(notemark.Change, op.ID().String()), []block{paragraph("%s", rule.Text(side, values))}}
	return p.ifPending(view.Tx, &task{
		record: sh.ID, key: sh.Key, subject: "change/" + string(rule.Field), digest: digestOf(op.ID().String()),
		compose: func(rec *connectors.Record) (*note, error) {
			if op.Base.Pred.IsZero() && repeatsLastChange(rec, n) { // an adopted record has shared its value again
				return nil, nil
			}
			return n, nil
		},
	})
}

// repeatsLastChange reports whether the last note of a change in rec has the text of n.
func repeatsLastChange(rec *connectors.Record, n *note) bool {
	for _, c := range slices.Backward(rec.Comments()) {
		if mark := notemark.Of(&c); mark != "" && mark.Kind() == notemark.Change {
			shown, _ := markup.VisibleText(cmp.Or(markup.Format(c.Format), markup.Plain), c.Body) // an unreadable note repeats nothing
			text, err := markup.VisibleText(markup.Format(connectors.FormatMarkdown), n.blocks[0].text)
			return err == nil && strings.HasPrefix(shown, text)
		}
	}
	return false
}

// isNews reports whether op is a change by another system that was made after the record was shared, its local
// record was created, and the rule was added.
func (p *planner) isNews(view *txn.Txn, sh *shadow.Record, rule *binding.ChangeNote, op *crdt.Op) (bool, error) {
	since := ruleTask(rule)
	if err := p.loadRow(view.Tx, since); err != nil {
		return false, err
	}
	at := op.Stamp.Millis()
	if since.row.AttemptMillis == 0 || at < since.row.AttemptMillis-takeoverTime.Milliseconds() || p.isOld(at) {
		return false, nil
	}
	life, err := txn.DesiredID(view, op.Key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return false, err
	}
	isInitial := op.Base.Pred.IsZero() && op.Author == life.Author && op.Seq < life.Seq
	// Many systems report the time of an edit in whole seconds.
	if createdMillis := sh.Created - systemio.ClockOffset(p.config.Object).Milliseconds(); isInitial || at+time.Second.Milliseconds() < createdMillis {
		return false, nil
	}
	if op.Author.Site != p.config.Site {
		return true, nil
	}
	edit, err := p.userEdit(view.Tx, op)
	return edit == nil && op.Binding != p.binding.Revision(), err // the journal may be lost, and the binding may have changed
}

// showInline returns a value of the pact as one line of text.
func showInline(field *pact.Field, v value.Value) string {
	text := show(v)
	switch {
	case v.IsNull():
		return "(empty)"
	case field.Type == pact.TypeEnum:
		text = strings.ReplaceAll(text, "_", " ")
	case field.Type == pact.TypeRichText:
		text = typedText(connectors.FormatPlain, text)
	}
	return strings.Join(strings.Fields(text), " ")
}
