package binding_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// loadTicketRules loads a binding for a ticket pact. rest is its YAML from the key fields on.
func loadTicketRules(t *testing.T, rest string) *binding.Binding {
	t.Helper()
	p, findings := pactfile.Load("p.yaml", []byte(`apiVersion: entente/v1
kind: Pact
metadata: {name: ops, version: 1}
members: [acme, globex]
record: ticket
fields:
  title: {type: text}
  status: {type: enum, values: [open, in_progress, done]}
  labels: {type: set<text>}
  assignee: {type: person, share: [email]}
`))
	if p == nil {
		t.Fatal(findings)
	}
	b, findings := binding.Load("b.yaml", []byte("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops\nsystem: {name: desk}\n"+rest), p)
	if b == nil {
		t.Fatal(findings)
	}
	return b
}

func textLocals(pairs ...string) map[string]value.Value {
	out := map[string]value.Value{}
	for i := 0; i < len(pairs); i += 2 {
		out[pairs[i]] = value.Text(pairs[i+1])
	}
	return out
}

func TestTextsAreAdaptedToTheSyntaxOfTheirField(t *testing.T) {
	tag := connectors.FieldSchema{MaxLength: 12, Syntax: connectors.Syntax{Space: "_", Lower: true, Punctuation: "_:-"}}
	line := connectors.FieldSchema{MaxLength: 12, Syntax: connectors.Syntax{SingleLine: true, Forbidden: ",;", UTF16: true}}
	noEmoji := connectors.FieldSchema{Syntax: connectors.Syntax{NoEmoji: true}}
	for _, c := range []struct {
		field      crdt.Field
		schema     connectors.FieldSchema
		text, want string
	}{
		{"labels", tag, "area:db-1", "area:db-1"},
		{"labels", tag, "Needs  Review", "needs_review"},
		{"labels", tag, "C++", "c__"},
		{"labels", tag, "Größe", "größe"},
		{"labels", tag, "waiting for customer", "waiting_for_"},
		{"labels", tag, "Our Secret", ""},
		{"labels", line, "a, b; c", "a_ b_ c"},
		{"labels", line, "waiting for you", "waiting for"},
		{"labels", noEmoji, "🐛 bug", "bug"},
		{"labels", noEmoji, "needs ⚠️ care ✨", "needs care"},
		{"labels", noEmoji, "🔥", "U+1F525"},
		{"labels", noEmoji, "Größe  → 日本語", "Größe  → 日本語"},
		{"title", line, "one\n\n two\n", "one two"},
		{"title", line, strings.Repeat("🔥", 7), strings.Repeat("🔥", 6)},
	} {
		c.schema.Name = "local"
		rule, v, want := "title: local", value.Text(c.text), value.Text(c.want)
		if c.field == "labels" {
			rule, v, want = "labels: {field: local, except: [our_secret]}", value.List(v), connectors.SetOf([]string{c.want})
		}
		b := loadTicketRules(t, "fields: {"+rule+"}").ForSystem(connectors.Schema{Fields: []connectors.FieldSchema{c.schema}}, connectors.Capabilities{})
		writes, problem := b.Put(c.field, v, nil)
		if problem != nil || !writes.Get("local").Equal(want) {
			t.Errorf("%q is written as %v, %v; want %v", c.text, writes, problem, want)
		}
		if again, problem := b.Put(c.field, v, writes.Map()); problem != nil || len(again) != 0 {
			t.Errorf("%q is written again as %v, %v", c.text, again, problem)
		}
	}
}

func TestLocalValueInTheListOfTheWrittenOneStays(t *testing.T) {
	b := loadTicketRules(t, "fields: {status: {field: state, map: {open: [open, hold], in_progress: {write: open}, done: solved}}}")
	for local, want := range map[string]string{"open": "", "hold": "", "solved": "open"} {
		writes, problem := b.Put("status", value.Text("in_progress"), textLocals("state", local))
		if problem != nil || writes.Get("state").AsText() != want {
			t.Errorf("over %s, in_progress writes %v, %v; want %q", local, writes, problem, want)
		}
	}
}

func TestConstantReplacesAFieldOfTheMatch(t *testing.T) {
	b := loadTicketRules(t, `match: it.stage == "lead"
fields:
  status: {field: state, map: {open: new, in_progress: active, done: resolved}, with: {done: {stage: customer}}}
`)
	got, problem := b.Put("status", value.Text("done"), textLocals("state", "active", "stage", "lead"))
	if want := textLocals("state", "resolved", "stage", "customer"); problem != nil || !maps.EqualFunc(got.Map(), want, value.Value.Equal) {
		t.Errorf("done writes %v, %v; want %v", got, problem, want)
	}
}

func TestConstantsFillOnlyEmptyFields(t *testing.T) {
	b := loadTicketRules(t, `fields:
  status:
    field: state
    via: transition
    workflow: {new: [active], active: [resolved]}
    map: {open: new, in_progress: active, done: resolved}
    with: {in_progress: {code: Started}, done: {code: Solved, notes: See the linked ticket.}}
on_delete: {set: {state: resolved, code: Deleted, notes: Deleted elsewhere.}}
`)
	for _, c := range []struct{ local, want map[string]value.Value }{
		{textLocals("state", "active", "code", "", "notes", " "), textLocals("state", "resolved", "code", "Solved", "notes", "See the linked ticket.")},
		{textLocals("state", "active", "code", "Workaround", "notes", "Replaced the optic"), textLocals("state", "resolved")},
		{textLocals("state", "active", "code", "Started", "notes", "Replaced the optic"), textLocals("state", "resolved", "code", "Solved")},
	} {
		if got, problem := b.Put("status", value.Text("done"), c.local); problem != nil || !maps.EqualFunc(got.Map(), c.want, value.Value.Equal) {
			t.Errorf("over %v, done writes %v, %v; want %v", c.local, got, problem, c.want)
		}
	}
	rec := &connectors.Record{Fields: textLocals("state", "new", "code", "Workaround", "notes", "")}
	got, problem := b.NextTransition("status", shadow.TupleFrom(textLocals("state", "resolved")), rec, nil)
	if want := textLocals("state", "active"); problem != nil || !maps.EqualFunc(got.Map(), want, value.Value.Equal) {
		t.Errorf("an intermediate step writes %v, %v; want %v", got, problem, want)
	}
	policy := b.OnDelete()
	if got, want := policy.Writes(rec.Fields), textLocals("state", "resolved", "notes", "Deleted elsewhere."); !maps.EqualFunc(got, want, value.Value.Equal) {
		t.Errorf("a delete writes %v, want %v", got, want)
	}
}
