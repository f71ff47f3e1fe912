package notes

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/wire"
)

// The note of a binding's on_change belongs to the op that set the field. The op is in the local feed, and names the note's
// mark, so the note needs no stored event: after a crash, a scan of the records finds those that are missing.

// rebuildTime is how long before the writer first saw a rule its changes count. A rebuilt store has no
// ledger, and the writer must still add the notes for the changes that were made meanwhile.
const rebuildTime = 10 * time.Minute

// ruleTask returns the task whose row has the time at which the writer first saw a rule.
func ruleTask(rule *binding.ChangeNote) *task {
	var variant string
	if rule.Condition() != "" || rule.Public {
		variant = "/" + digestOf(rule.Condition(), strconv.FormatBool(rule.Public))
	}
	return &task{subject: "rule/" + string(rule.Field) + "/" + strings.Join(rule.To, ",") + variant, digest: digestOf(rule.Template)}
}

// registerRules stores the time of the binding's new rules, so that old changes get no notes.
func (w *Writer) registerRules() error {
	var added []*task
	err := w.config.Store.View(func(tx store.Tx) error {
		for _, rule := range w.config.OnChange {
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
	return slices.ContainsFunc(w.config.OnChange, func(rule binding.ChangeNote) bool { return rule.Field == f })
}

// enqueueIfChanged enqueues a record whose followed fields have a recent version.
func (w *Writer) enqueueIfChanged(tx store.Tx, id crdt.RecordID) error {
	if len(w.config.OnChange) == 0 {
		return nil
	}
	sh, linked, err := localfeed.Shadow(tx, w.config.System, id)
	if err != nil || !linked {
		return err
	}
	for _, rule := range w.config.OnChange {
		r, _, err := txn.Desired(tx, plan.RegisterKey(w.config.Pact, sh.Shared(), rule.Field))
		if err != nil {
			return err
		}
		if w.config.Now().Sub(time.UnixMilli(r.Op.Stamp.Millis())) <= maxEditAge {
			w.enqueueRecord(id, kindChanges)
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
		p.enqueueRecord(id, kindChanges)
	}
	sh, err := p.synced(tx, it.record)
	if err != nil || sh == nil {
		return nil, err
	}
	view, err := txn.NewDryRun(tx, p.config.Core(), p.config.Now().UnixMilli())
	if err != nil {
		return nil, err
	}
	var decided []crdt.Field
	for _, rule := range binding.OnChange(p.binding) {
		if !p.maySee(sh, rule.Field) || slices.Contains(decided, rule.Field) {
			continue
		}
		decided = append(decided, rule.Field)
		if t, err := p.changeTask(view, sh, rule.Field); err != nil || t != nil {
			return t, err
		}
	}
	return nil, nil
}

// candidate is a rule that applies to a change unless its condition is false.
type candidate struct {
	binding.ChangeNote
	inputs model.Inputs
	due    bool // the change is news to it, and the system takes its note
	// versions has the current version of each field in Previous that the record's users may see.
	versions []crdt.Op
}

// candidates returns the rules for a new value v, in their order. The first that applies is the only one.
func (p *planner) candidates(view *txn.Txn, sh *shadow.Record, op *crdt.Op, v value.Value) (all []candidate, err error) {
	for _, rule := range binding.OnChange(p.binding) {
		if rule.Field != op.Key.Field || !rule.Applies(v) {
			continue
		}
		c := candidate{ChangeNote: rule}
		if c.due, err = p.isNews(view, sh, &rule, op); err != nil {
			return nil, err
		}
		c.due = c.due && binding.TakesNotes(p.caps, binding.Notes{Public: rule.Public || p.binding.Notes().Public})
		if c.inputs, err = record.LoadInputs(view, p.config.Pact, sh.Shared(), sh.IsFollower(), rule.Needs); err != nil {
			return nil, err
		}
		for _, f := range rule.Previous {
			r, err := view.DesiredRegister(op.Key.Sibling(f))
			if err != nil {
				return nil, err
			}
			if !r.IsZero() && p.maySee(sh, f) {
				c.versions = append(c.versions, r.Op)
			}
		}
		if all = append(all, c); rule.Condition() == "" {
			break
		}
	}
	return all, nil
}

// changeTask returns the task for the note of the last change of f, or nil if that gets none or has it.
func (p *planner) changeTask(view *txn.Txn, sh *shadow.Record, f crdt.Field) (*task, error) {
	r, err := view.DesiredRegister(p.keyOf(sh.Shared()).Sibling(f))
	if err != nil {
		return nil, err
	}
	v, ok := txn.ReadableValue(view, p.config.Pact, &r)
	if !ok {
		return nil, nil
	}
	rules, err := p.candidates(view, sh, &r.Op, generalValue(p.config.Pact, f, v))
	if err != nil || !slices.ContainsFunc(rules, func(c candidate) bool { return c.due }) {
		return nil, err
	}
	other, err := p.ticketAt(view.Tx, sh, r.Op.Author.Site)
	if err != nil {
		return nil, err
	}
	change := binding.Change{
		Site: other.Side.String(), Ticket: other.Name(), Show: func(name crdt.Field, v value.Value) string { return p.showInNote(sh, name, v) },
	}
	var text string
	recovered := view.Self.IsRecovered()
	t := &task{record: sh.ID, key: sh.Key, subject: "change/" + string(f), digest: digestOf(r.Op.ID().String())}
	t.prepare = func(ctx context.Context) (err error) {
		text, t.public, err = p.chooseNote(ctx, rules, change)
		return err
	}
	t.compose = func(rec *connectors.Record) (*note, error) {
		// An adopted record shares its value again, and a restore repeats the changes since the backup.
		since := time.UnixMilli(r.Op.Stamp.Millis()).Add(systemio.ClockOffset(p.config.Object)).Truncate(time.Second)
		if text == "" || repeatsLastChange(rec, text, func(at time.Time) bool { return r.Op.Base.Pred.IsZero() || recovered && !at.Before(since) }) {
			return nil, nil
		}
		return &note{notemark.New(notemark.Change, r.Op.ID().String()), wording.Paragraph(text)}, nil
	}
	return p.ifPending(view.Tx, t)
}

// generalValue returns the value that the rules of notes see for the value v of the field f; see [pact.Field.General].
func generalValue(p *pact.Pact, f crdt.Field, v value.Value) value.Value {
	if field, ok := p.Field(f); ok {
		return field.General(v)
	}
	return v
}

// chooseNote returns the text of the first rule whose condition is true, or "". If an expression fails, it returns an
// internal note that says so, or else an error.
func (p *planner) chooseNote(ctx context.Context, rules []candidate, change binding.Change) (text string, public bool, err error) {
	for _, c := range rules {
		change.Inputs, change.Previous = c.inputs, map[crdt.Field]value.Value{}
		for _, op := range c.versions {
			if change.Previous[op.Key.Field], err = p.previousValue(ctx, &op); err != nil {
				return "", false, err
			}
		}
		switch text, problem := c.Text(change); {
		case problem == nil && text == "":
		case !c.due:
			return "", false, nil
		case problem == nil:
			return text, c.Public, nil
		case binding.TakesNotes(p.caps, binding.Notes{}):
			return wording.RuleFailed(string(c.Field), problem.Message), false, nil
		default:
			return "", false, &connectors.Error{Class: connectors.ClassInvalid, System: p.config.System, Op: "compose a note", Message: problem.Message}
		}
	}
	return "", false, nil
}

// previousValue returns the value that op has replaced. It is null if the hub no longer has that, or if this site may not read it.
func (p *planner) previousValue(ctx context.Context, op *crdt.Op) (previous value.Value, _ error) {
	for query := (wire.HistoryQuery{Key: op.Key}); ; {
		page, err := p.config.History(ctx, query)
		if err != nil && wire.ReasonOf(err) != wire.ReasonHistoryDisabled {
			return previous, err
		}
		for _, version := range page.Versions {
			if version.Register.Op.ID() == op.ID() {
				return previous, nil
			}
			v, code, _ := plan.CheckRegister(p.config.Keyring(), p.config.Pact, &version.Register)
			if previous = generalValue(p.config.Pact, op.Key.Field, v); code != "" {
				previous = value.Null()
			}
		}
		if query.After = page.Next; query.After == 0 {
			return previous, nil
		}
	}
}

// showInNote is binding.Change.Show.
func (p *planner) showInNote(sh *shadow.Record, name crdt.Field, v value.Value) string {
	field, isField := p.config.Pact.Field(name)
	switch {
	case !isField:
		return wording.Computed(showInline(&pact.Field{}, v))
	case !p.maySee(sh, name):
		return "(not shown)"
	}
	return wording.Value(showInline(field, v))
}

// repeatsLastChange reports whether the last note of a change in rec has the given CommonMark, and a time that counts.
func repeatsLastChange(rec *connectors.Record, markdown string, counts func(at time.Time) bool) bool {
	for _, c := range slices.Backward(rec.Comments()) {
		if notemark.Of(&c).Kind() == notemark.Change {
			shown, _ := markup.VisibleText(cmp.Or(markup.Format(c.Format), markup.Plain), c.Body) // an unreadable note repeats nothing
			text, err := markup.VisibleText(markup.Markdown, markdown)
			return err == nil && strings.HasPrefix(shown, text) && counts(c.At)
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
	at, createdMillis := op.Stamp.Millis(), sh.Created-systemio.ClockOffset(p.config.Object).Milliseconds()
	if rule.AtStart {
		at = max(at, createdMillis)
	}
	if since.row.AttemptMillis == 0 || at < since.row.AttemptMillis-rebuildTime.Milliseconds() || p.isOld(at) {
		return false, nil
	}
	life, err := txn.DesiredID(view, op.Key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return false, err
	}
	isInitial := !rule.AtStart && op.Base.Pred.IsZero() && op.Author == life.Author && op.Seq < life.Seq
	// Many systems report the time of an edit in whole seconds.
	if isInitial || at+time.Second.Milliseconds() < createdMillis {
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
