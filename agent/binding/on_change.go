package binding

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file implements the key on_change, which adds a note to a ticket when another system changes a field. For example, the
// template "{$ticket} is now {status}" tells a help desk that engineering has finished. loader.onChange loads the key, and
// ChangeNote.Text renders a note.

// maxNoteBytes limits the template of a note.
const maxNoteBytes = 1000

// otherTicket is the placeholder for the name of the ticket that was changed, such as "OPS-1".
const otherTicket = "$ticket"

// placeholder matches {{ EXPRESSION }} and {NAME} in a template.
var placeholder = regexp.MustCompile(`(?s)\{\{(.+?)\}\}|\{[^{}\s]*\}`)

// ChangeNote is an element of the key on_change: a note for a record's users when another system changes a field.
type ChangeNote struct {
	Field crdt.Field
	// To has the new values that get the note. If it is empty, every new value gets the note.
	To []string
	// Template is CommonMark with placeholders; see [ChangeNote.Text].
	Template string
	// Public is true if the note is a comment that the ticket's requester can read.
	Public bool
	// AtStart is true if a new copy also gets the note when it is created with one of the values.
	AtStart bool
	// Needs lists the shared fields whose current values Text reads.
	Needs model.Needs
	// Previous lists the shared fields whose values before the change Text reads.
	Previous []crdt.Field

	// when is a further condition for the note, or nil.
	when *expr.Program
	// expressions has the compiled expression for each {{ EXPRESSION }} in Template, by its whole text.
	expressions map[string]*expr.Program
	// computed is the part of Needs that when and expressions read.
	computed model.Needs
}

// Applies reports whether a change to v gets the note.
func (n *ChangeNote) Applies(v value.Value) bool {
	return len(n.To) == 0 || slices.Contains(n.To, v.AsText())
}

// Change describes a received change to the placeholders and expressions of a [ChangeNote].
type Change struct {
	model.Inputs
	// Previous has a value for each of ChangeNote.Previous.
	Previous map[crdt.Field]value.Value
	// Site names the side that has made the change, and Ticket the record there. Both are CommonMark.
	Site, Ticket string
	// Show returns the CommonMark for the value of a field, or for the result of an expression if the field is "".
	Show func(crdt.Field, value.Value) string
}

// Text returns the template with its placeholders filled in, or "" if the condition under when is false.
func (n *ChangeNote) Text(c Change) (text string, problem *model.Problem) {
	it, variables := mapping.Canonical(c.Record[n.Field]), mapping.Variables(n.computed, c.Inputs)
	variables[expr.Previous] = mapping.MapOf(n.Previous, c.Previous)
	if c.Problem != nil && (n.when != nil || len(n.expressions) > 0) {
		return "", c.Problem
	}
	if n.when != nil {
		if applies, p := n.when.With(variables).EvalBool(it); !applies {
			return "", p
		}
	}
	text = placeholder.ReplaceAllStringFunc(n.Template, func(p string) string {
		if program := n.expressions[p]; program != nil {
			v, failure := program.With(variables).Eval(it)
			problem = cmp.Or(problem, failure)
			return c.Show("", v)
		}
		switch name := crdt.Field(strings.Trim(p, "{}")); name {
		case sharedSite:
			return c.Site
		case otherTicket:
			return c.Ticket
		default:
			return c.Show(name, c.Record[name])
		}
	})
	return wording.Sentence(text), problem
}

// Condition returns the expression under when, or "".
func (n *ChangeNote) Condition() string { return n.when.Source() }

// noteInputs compiles the condition of a note and the placeholders of its template, which is at n.
func noteInputs(l *loader, note *ChangeNote, n, when yamlfile.Node) {
	compiler, shown := l.compiler.With(expr.Record, expr.Previous, expr.Linked), []crdt.Field{note.Field}
	add := func(at yamlfile.Node, p *expr.Program) *expr.Program {
		if addNeeds(l, at, p, &note.computed); p != nil {
			note.Previous = append(note.Previous, previousFields(l, at, p)...)
		}
		return p
	}
	if present(when) {
		note.when = add(when, compiler.Test(when, "when"))
	}
	note.expressions = map[string]*expr.Program{}
	for _, match := range placeholder.FindAllStringSubmatch(note.Template, -1) {
		if name := crdt.Field(strings.Trim(match[0], "{}")); match[1] != "" {
			note.expressions[match[0]] = add(n, compiler.Value(n, "note", match[1]))
		} else if name != sharedSite && name != otherTicket && l.shownField(n, name) != nil {
			shown = append(shown, name)
		}
	}
	note.Needs = note.computed
	note.Needs.Record = append(shown, note.Needs.Record...)
}

// previousFields returns the fields whose previous values p, the expression at n, reads.
func previousFields(l *loader, n yamlfile.Node, p *expr.Program) (names []crdt.Field) {
	for _, name := range p.NamesIn(expr.Previous) {
		switch f := l.shownField(n, crdt.Field(name)); {
		case f == nil:
		case f.Type.IsSet():
			n.Fail("binding.expression", "name a field with one value", "previous cannot read %s, which is a %s", name, f.Type)
		case l.pact.Limits.HistoryDays == pact.HistoryNone:
			n.Fail("binding.expression", "let the sync's terms keep a history", "the sync keeps no previous values")
		default:
			names, l.b.readFields[f.Name] = append(names, f.Name), true
		}
	}
	return names
}

// onChange loads the key on_change.
func (l *loader) onChange(list yamlfile.Node) {
	if !wantOptional(list, yamlfile.List) {
		return
	}
	if l.b.readOnly || l.b.writeOnly {
		list.FailKey("binding.invalid", "remove on_change", "a binding with read_only or write_only cannot add notes")
	}
	for _, item := range list.Items() {
		var in onChangeFile
		if !item.Decode(&in) {
			continue
		}
		note := ChangeNote{Field: crdt.Field(in.Field), Template: strings.TrimSpace(in.Note), Public: in.Public, AtStart: in.AtStart}
		at := item.Child("field")
		if f := l.shownField(at, note.Field); f != nil {
			if note.To = changedTo(in.To, f); f.Type.IsSet() {
				at.Fail("binding.invalid", "name a field with one value", "on_change cannot follow %s, which is a %s", f.Name, f.Type)
			}
		}
		at = item.Child("note")
		if note.Template == "" || len(note.Template) > maxNoteBytes {
			at.Fail("binding.invalid", "", "the note must have 1 to %d bytes", maxNoteBytes)
		}
		noteInputs(l, &note, at, in.When)
		l.b.onChange = append(l.b.onChange, note)
	}
}

// shownField returns a field that a note or an expression can show, or adds a finding at n and returns nil.
func (l *loader) shownField(n yamlfile.Node, name crdt.Field) *pact.Field {
	f, known := l.pact.Field(name)
	switch {
	case !known:
		n.Fail("binding.pact", yamlfile.DidYouMean(string(name), append(FieldNames(l.pact), sharedSite)), "%s has no field %q", DescribeRecord(l.pact), name)
	case !isTestable(f):
		n.Fail("binding.invalid", "name another field", "an expression or a note cannot show %s, which is a %s", name, f.Type)
	default:
		return f
	}
	return nil
}

// changedTo loads the key to, which is one value of the enum f or a list of them.
func changedTo(n yamlfile.Node, f *pact.Field) (values []string) {
	for _, item := range oneOrMany(n) {
		text := item.AsText()
		if len(f.Choices()) == 0 {
			item.Fail("binding.invalid", "remove to", "to applies only to a field with fixed values, and %s is a %s", f.Name, f.Type)
		} else if !slices.Contains(f.Choices(), text) {
			item.Fail("binding.invalid", yamlfile.DidYouMean(text, f.Choices()), "in the sync, %s is never %q", f.Name, text)
		}
		values = append(values, text)
	}
	return values
}
