package builtin

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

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
		return !ok || !sameDefinition(got, want)
	})
	_, base, err := PactWith(builtinName, names, p.Name, p.Members...)
	return base, err
}

// sameDefinition reports whether got has the same type, target and values as want, a field of a built-in pact.
func sameDefinition(got, want *pact.Field) bool {
	return got.Type == want.Type && got.To == want.To && slices.Equal(got.Values, want.Values)
}

// WaitingConstants returns the values that a system requires in other local fields when a ticket is put on hold, such as a
// reason. It returns nil unless status is the local status that the ready binding has for waiting. stock is the result of
// [StockTicketRules].
func WaitingConstants(stock string, account connectors.Schema, status string) map[string]string {
	doc, _ := yamlfile.Parse("", []byte(stock))
	if doc == nil || !slices.Equal(texts(doc.Node("/fields/status/map/"+waiting)), []string{status}) {
		return nil
	}
	constants := map[string]string{}
	for _, e := range doc.Node("/fields/status/with/" + waiting).Entries() {
		if f, _ := account.Field(e.Key); slices.Contains(f.Values, e.Value.AsText()) {
			constants[e.Key] = e.Value.AsText()
		}
	}
	return constants
}

// waitingRow matches the row of the waiting status under map and under with.
var waitingRow = regexp.MustCompile(`(?m)^      waiting:.*\n`)

// fitToExtras fits the body of a ready ticket binding, which has rules for all extras, to the extras that the pact base has.
//
// In the body, each status in the row waiting is also listed in another row. If the pact has no waiting status, the row waiting
// is removed. Otherwise its statuses are removed from the other rows.
func fitToExtras(body string, base *pact.Pact) (string, error) {
	for _, e := range Extras(Ticket) {
		if _, ok := base.Field(crdt.Field(e.Name)); !ok {
			body = rulePattern(crdt.Field(e.Name)).ReplaceAllString(body, "") // no test case depends on it
		}
	}
	if status, _ := base.Field("status"); !slices.Contains(status.Values, waiting) {
		return waitingRow.ReplaceAllString(body, ""), nil
	}
	doc, findings := yamlfile.Parse("", []byte(body))
	if doc == nil {
		return "", yamlfile.Err(findings)
	}
	table, ok := doc.Get("/fields/status/map")
	if !ok {
		return body, nil
	}
	stock := parseRows(table, 1)
	cellsOf := func(name string) [][]string {
		return lists.Find(stock, func(r row) bool { return r.name == name && !r.writeOnly }).cells
	}
	var rows []row
	for _, name := range waitingStatusRows {
		rows = append(rows, row{name: name, cells: lists.Without(cellsOf(name), func(cell []string) bool {
			return name != waiting && slices.Contains(slices.Concat(cellsOf(waiting)...), cell[0])
		})})
	}
	f := fitter{Editor: yamlfile.Editor{Text: body}}
	f.setRows("status", fillEmptyRows(rows), make([]connectors.FieldSchema, 1))
	return f.Text, f.Err
}

// fitChoices fits the map of the type or the resolution to the account. It removes the values that the account lacks. For the
// type, it also adds the account's other types. A row that has no value left writes the value of the first row that still has a
// value. If no row has a value, the whole rule is removed.
func (f *fitter) fitChoices(name string, rows []row, field connectors.FieldSchema) {
	if len(field.Values) == 0 {
		return
	}
	for i := range rows {
		rows[i].cells = slices.DeleteFunc(rows[i].cells, func(cell []string) bool { return !slices.Contains(field.Values, cell[0]) })
	}
	if name == "type" {
		addOtherTypes(rows, &field)
		f.Set("hold", "fields", name, "unmapped") // a type that is added later waits for its counterpart
	}
	first := slices.IndexFunc(rows, func(r row) bool { return len(r.cells) > 0 && !r.writeOnly })
	if first < 0 {
		f.Text = rulePattern(crdt.Field(name)).ReplaceAllString(f.Text, "")
		return
	}
	for i := range rows {
		if len(rows[i].cells) == 0 {
			rows[i].cells, rows[i].writeOnly = rows[first].cells[:1], true
		}
	}
	f.setRows(name, rows, []connectors.FieldSchema{field})
}
