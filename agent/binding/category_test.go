package binding_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// forAccount returns a binding with one rule for the status, for a system with the field f.
func forAccount(t *testing.T, unmapped string, f connectors.FieldSchema) *binding.Binding {
	t.Helper()
	p, findings := pactfile.Load("pact.yaml", []byte(`apiVersion: entente/v1
kind: Pact
metadata: {name: support, version: 1}
members: [acme, globex]
record: ticket
fields: {status: {type: enum, values: [open, in_progress, done]}}
`))
	if p == nil {
		t.Fatal(findings)
	}
	b, findings := binding.Load("binding.yaml", []byte(`apiVersion: entente/v1
kind: Binding
metadata: {name: acme}
pact: support@1
system: {connector: jira}
fields:
  status: {field: status, via: transition, map: {open: To Do, in_progress: In Progress, done: [Done, Released]}, unmapped: `+unmapped+`}
`), p)
	if b == nil {
		t.Fatal(findings)
	}
	return b.ForSystem(connectors.Schema{Fields: []connectors.FieldSchema{f}}, connectors.Capabilities{})
}

// grownStatus is the field after an administrator has added statuses, and renamed To Do.
func grownStatus() connectors.FieldSchema {
	f := connectors.FieldSchema{Name: "status", Kind: connectors.FieldEnum, Categories: map[connectors.Category][]string{
		"open": {"Backlog", "Reopened"}, "in_progress": {"In Progress", "In Review"}, "waiting": {"Blocked"},
		"done": {"Done", "Released"}, "closed": {"Closed"}, "canceled": {"Won't Do"},
	}}
	for _, values := range f.Categories {
		f.Values = append(f.Values, values...)
	}
	return f
}

func statusIs(name string) map[string]value.Value {
	return map[string]value.Value{"status": value.Text(name)}
}

func TestUnmappedValueIsReadByCategory(t *testing.T) {
	b := forAccount(t, "category", grownStatus())
	for local, want := range map[string]string{"Backlog": "open", "In Review": "in_progress", "Blocked": "in_progress", "Won't Do": "done"} {
		if got, problem := b.Get("status", shadow.TupleFrom(statusIs(local))); problem != nil || got.AsText() != want {
			t.Errorf("%s reads as %v (%v), want %s", local, got, problem, want)
		}
	}
	if writes, _ := b.Put("status", value.Text("open"), statusIs("Done")); writes.Get("status").AsText() != "Backlog" {
		t.Errorf("open writes %v, want the status that replaced To Do", writes)
	}
	if _, problem := b.Get("status", shadow.TupleFrom(statusIs("Newer"))); problem == nil {
		t.Error("a status without a category was read")
	}
	account := connectors.Schema{Fields: []connectors.FieldSchema{grownStatus()}}
	if got := slices.Concat(b.UnknownValues(account, statusIs("Newer")), b.UnknownValues(account, statusIs("Blocked"))); !slices.Equal(got, []string{"status=Newer"}) {
		t.Errorf("the unknown values are %v", got)
	}
	if _, problem := forAccount(t, "hold", grownStatus()).Get("status", shadow.TupleFrom(statusIs("Blocked"))); problem == nil {
		t.Error("unmapped: hold read a status by its category")
	}
}

func TestDetourWithoutKnownPath(t *testing.T) {
	b := forAccount(t, "category", grownStatus())
	for _, c := range []struct{ from, next, goal, want string }{
		{"In Progress", "Won't Do, Closed, Released", "Done", "Released"},
		{"Backlog", "Won't Do, Closed, In Progress", "Done", "In Progress"},
		{"In Progress", "Backlog, Blocked, In Review", "Done", "In Review"},
		{"Blocked", "In Progress", "Done", "In Progress"},
		{"In Review", "In Progress, Closed", "Done", "Closed"},
		{"In Review", "Backlog, In Progress, Won't Do", "Done", ""},
		{"Done", "Closed, Reopened", "In Progress", "Reopened"},
		{"Done", "Reopened", "Backlog", "Reopened"},
		{"Backlog", "Done", "In Progress", ""},
	} {
		rec := &connectors.Record{Fields: statusIs(c.from), Workflows: map[string]connectors.Workflow{"status": {c.from: strings.Split(c.next, ", ")}}}
		writes, problem := b.NextTransition("status", shadow.TupleFrom(statusIs(c.goal)), rec, []value.Value{value.Text(c.from)})
		if got := writes.Get("status").AsText(); got != c.want || (problem != nil) != (c.want == "") {
			t.Errorf("from %s to %s with %s: got %q (%v), want %q", c.from, c.goal, c.next, got, problem, c.want)
		}
	}
}

func TestFieldOffScreenIsOneWarning(t *testing.T) {
	f := grownStatus()
	f.Values, f.NoUpdate = nil, true
	b := forAccount(t, "hold", f)
	findings := b.Checks().CheckSchema(connectors.Schema{Fields: []connectors.FieldSchema{f}})
	if len(findings) != 1 || findings[0].Code != "binding.not_on_screen" || !findings[0].Warning {
		t.Errorf("got %v, want one warning", findings)
	}
	update, problem := b.Put("status", value.Text("done"), statusIs("To Do"))
	if create, _ := b.Put("status", value.Text("done"), nil); len(update) > 0 || problem != nil || len(create) != 1 {
		t.Errorf("an update writes %v (%v) and a create %v, want only the create to write", update, problem, create)
	}
}

func TestRenamedStatusTakesThePlaceOfItsOldName(t *testing.T) {
	f := connectors.FieldSchema{
		Name: "status", Kind: connectors.FieldEnum, Values: []string{"To Do", "In Progress", "Released", "Complete"},
		Categories: map[connectors.Category][]string{"open": {"To Do"}, "in_progress": {"In Progress"}, "done": {"Released", "Complete"}},
	}
	b := forAccount(t, "category", f)
	if writes, _ := b.Put("status", value.Text("done"), statusIs("To Do")); writes.Get("status").AsText() != "Complete" {
		t.Errorf("done writes %v, want the new name of Done", writes)
	}
	// An error would refuse every edit of the sync.
	for unmapped, wantWarning := range map[string]bool{"category": true, "hold": false} {
		findings := forAccount(t, unmapped, f).Checks().CheckSchema(connectors.Schema{Fields: []connectors.FieldSchema{f}})
		if len(findings) != 1 || findings[0].Warning != wantWarning {
			t.Errorf("with unmapped: %s, the findings are %+v", unmapped, findings)
		}
	}
}
