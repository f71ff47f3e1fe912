package builtin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file handles the optional parts of the ticket pact, called extras, such as a due date or a waiting status. PactWith adds
// the requested extras to the pact. A ready binding has rules for all extras that its system supports, and fitToExtras removes
// the rules that a pact does not need.

// Extra is a field or status that the ticket pact has only on request. An extra either shares more about people, or needs
// permissions and settings that not every account has. A ready binding has a rule for it if the system supports it.
type Extra struct {
	// Name is the name of the field, or "waiting" for the extra status.
	Name    string
	Summary string
	// definition is the field's YAML.
	definition string
}

const waiting = string(connectors.CategoryWaiting)

// Extras returns the extras of a built-in pact.
func Extras(builtinName string) []Extra {
	if builtinName != Ticket {
		return nil
	}
	return []Extra{
		{"type", "The kind of ticket, such as bug or task.", "{type: enum, values: [task, bug, feature, question, epic, subtask]}"},
		{"reporter", "The e-mail address of the person who asked. Some help desks then send mail to it.", "{type: person, share: [email]}"},
		{"due_date", "The day on which the ticket is due.", "{type: date}"},
		{"parent", "The epic or the ticket that this one is part of, if that is shared too.", "{type: ref}"},
		{"links", "The related tickets that are shared too.", "{type: set<ref>}"},
		{"resolution", "Why the ticket is done.", "{type: enum, values: [fixed, wont_fix, duplicate]}"},
		{"status_name", "The status and resolution in the system's own words, which an escalation quotes in its notes.", "{type: text}"},
		{"milestone", "The release that the ticket is planned for, which the template Track maps to a version.", "{type: text}"},
		{waiting, "A status for tickets that are waiting. A system without one shows them as in progress.", ""},
	}
}

// ExtraNames returns the names of [Extras].
func ExtraNames(builtinName string) []string {
	return lists.Map(Extras(builtinName), func(e Extra) string { return e.Name })
}

// ExtraFields returns the fields that the extras of the ticket pact add. The caller must not modify them.
func ExtraFields() []pact.Field { return extraFields() }

var extraFields = sync.OnceValue(func() (fields []pact.Field) {
	for _, e := range Extras(Ticket) {
		if _, p, err := PactWith(Ticket, []string{e.Name}, Ticket, "site"); err == nil && e.Name != waiting {
			f, _ := p.Field(crdt.Field(e.Name))
			fields = append(fields, *f)
		}
	}
	return fields
})

// withExtras adds the named extras to the body of a built-in pact.
func withExtras(builtinName, body string, names []string) (string, error) {
	known := ExtraNames(builtinName)
	for _, e := range Extras(builtinName) {
		switch {
		case !slices.Contains(names, e.Name):
		case e.Name == waiting:
			body = strings.Replace(body, "in_progress, done]", "in_progress, waiting, done]", 1)
		default:
			body = strings.Replace(body, "  comments:", "  "+e.Name+": "+e.definition+"\n  comments:", 1)
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return "", fmt.Errorf("the pact %s does not offer %q; %s", builtinName, name, yamlfile.DidYouMean(name, known))
		}
	}
	return body, nil
}

// baseOf returns the built-in pact builtinName with the name, the members and the extras of p. A field of p that is named like
// an extra but is defined differently does not count as that extra.
func baseOf(builtinName string, p *pact.Pact) (*pact.Pact, error) {
	names := ExtraNames(builtinName)
	_, full, err := PactWith(builtinName, names, p.Name, p.Members...)
	if err != nil || len(names) == 0 {
		return full, err
	}
	own := p.Whole()
	names = slices.DeleteFunc(names, func(name string) bool {
		field := crdt.Field(name)
		if name == waiting {
			field = "status"
		}
		want, _ := full.Field(field)
		got, ok := own.Field(field)
		return !ok || !fits(got, want)
	})
	_, base, err := PactWith(builtinName, names, p.Name, p.Members...)
	return base, err
}

// fits reports whether got has the type and the target of want, a field of a built-in pact, and all of its values.
func fits(got, want *pact.Field) bool {
	return got.Type == want.Type && got.To == want.To && !slices.ContainsFunc(want.Values, func(v string) bool { return !slices.Contains(got.Values, v) })
}

// WaitingConstants returns the values that a system requires in other local fields when a ticket is put on hold, such as a
// reason. It returns nil unless status is the local status that the ready binding has for waiting. stock is the result of
// [StockTicketRules].
func WaitingConstants(stock ruletree.Rules, account connectors.Schema, status string) map[string]string {
	if !slices.Equal(texts(stock.Rule("status", "map", waiting)), []string{status}) {
		return nil
	}
	constants := map[string]string{}
	for _, e := range stock.Rule("status", "with", waiting).Entries() {
		if f, _ := account.Field(e.Key); slices.Contains(f.Values, e.Value.AsText()) {
			constants[e.Key] = e.Value.AsText()
		}
	}
	return constants
}

// fitToExtras fits a ready ticket binding, which has rules for all extras, to the extras that the pact base has.
//
// In the binding, each status in the row waiting is also listed in another row. If the pact has no waiting status, the row waiting
// is removed. Otherwise its statuses are removed from the other rows.
func (f fitter) fitToExtras(base *pact.Pact) {
	for _, e := range Extras(Ticket) {
		if _, ok := base.Field(crdt.Field(e.Name)); !ok {
			f.dropRule(e.Name) // no test case depends on it
		}
	}
	if status, _ := base.Field("status"); !slices.Contains(status.Values, waiting) {
		f.RemoveRule("status", "map", waiting)
		f.RemoveRule("status", "with", waiting)
		return
	}
	if !f.HasRule("status", "map") {
		return
	}
	stock := parseRows(f.Rule("status", "map"), 1)
	cellsOf := func(name string) [][]string {
		return lists.Find(stock, func(r row) bool { return r.name == name && !r.writeOnly }).cells
	}
	var rows []row
	for _, name := range waitingStatusRows {
		rows = append(rows, row{name: name, cells: lists.Without(cellsOf(name), func(cell []string) bool {
			return name != waiting && slices.Contains(slices.Concat(cellsOf(waiting)...), cell[0])
		})})
	}
	f.setRows("status", fillEmptyRows(rows), make([]connectors.FieldSchema, 1))
}

// fitAddedValues fits the map of a field to the values that a sync has added to the built-in pact. An added value gets the
// account's value of the same name, unless another row writes that. Any other added value waits in the inbox for its counterpart.
func (f fitter) fitAddedValues(name string, values, original []string) {
	if len(values) == len(original) || !f.HasRule(name, "map") {
		return
	}
	if !f.HasRule(name, "unmapped") {
		f.SetInRule(name, "hold", "unmapped")
	}
	local, isKnown := f.account.Field(f.Local(name))
	if !isKnown {
		return
	}
	rows := parseRows(f.Rule(name, "map"), 1)
	for _, added := range lists.Without(values, func(v string) bool { return slices.Contains(original, v) }) {
		same := lists.Find(local.Values, func(v string) bool { return strings.EqualFold(cmp.Or(local.ValueLabels[v], v), added) })
		if same == "" || slices.ContainsFunc(rows, func(r row) bool { return len(r.cells) > 0 && r.cells[0][0] == same }) {
			continue
		}
		for i := range rows {
			rows[i].cells = lists.Without(rows[i].cells, func(cell []string) bool { return cell[0] == same })
		}
		rows = append(rows, row{name: added, cells: [][]string{{same}}})
		f.setRows(name, rows, []connectors.FieldSchema{local})
		f.RemoveTests()
	}
}

// fitChoices fits the map of the type or the resolution to the account. It removes the values that the account lacks. For the
// type, it also adds the account's other types. A row that has no value left writes the value of the first row that still has a
// value. If no row has a value, the whole rule is removed.
func (f fitter) fitChoices(name string, rows []row, field connectors.FieldSchema) {
	if len(field.Values) == 0 {
		return
	}
	for i := range rows {
		rows[i].cells = slices.DeleteFunc(rows[i].cells, func(cell []string) bool { return !slices.Contains(field.Values, cell[0]) })
	}
	if name == "type" {
		addOtherTypes(rows, &field)
		f.SetInRule(name, "hold", "unmapped") // a type that is added later waits for its counterpart
	}
	first := slices.IndexFunc(rows, func(r row) bool { return len(r.cells) > 0 && !r.writeOnly })
	if first < 0 {
		f.dropRule(name)
		return
	}
	for i := range rows {
		if len(rows[i].cells) == 0 {
			rows[i].cells, rows[i].writeOnly = rows[first].cells[:1], true
		}
	}
	f.setRows(name, rows, []connectors.FieldSchema{field})
}
