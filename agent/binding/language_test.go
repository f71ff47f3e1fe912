package binding_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// The examples in testdata/language use most of the binding language.
func TestLanguageExamples(t *testing.T) {
	p, findings := pactfile.Load("pact.yaml", readFile(t, "testdata/language/pact.yaml"))
	if p == nil {
		t.Fatal(findings)
	}
	from := binding.Sources{Read: func(string) ([]byte, error) {
		return []byte("apiVersion: entente/v1\nkind: People\npeople: {ann@globex.example: ann@acme.example}\n"), nil
	}}
	from.Pacts = append(from.Pacts, p)
	for _, name := range []string{"jira", "servicenow"} {
		b, findings := binding.LoadFrom(name, readFile(t, "testdata/language/"+name+".yaml"), from)
		if len(findings) > 0 {
			t.Fatal(findings)
		}
		if failed := b.Checks().TestFindings(); len(failed) > 0 || b.System() != name {
			t.Errorf("system %s: %v", b.System(), failed)
		}
	}
}

func TestNextTransition(t *testing.T) {
	b := load(t, `match: it.s != 9
fields:
  status:
    field: s
    via: transition
    workflow: {1: [9, 2, 3], 2: [6], 3: [6], 6: [7], 9: [7], 7: []}
    map: {new: 1, in_progress: 2, on_hold: 3, resolved: 6, closed: 7}
    with: {resolved: {code: 5}}
tests:
  - {name: right, local: {s: 1}, receive: {status: closed}, expect: {steps: {status: [2, 6, 7]}}}
  - {name: wrong, local: {s: 1}, receive: {status: closed}, expect: {steps: {status: [7]}}}`)
	if got := b.Checks().Test(); len(got[0].Failures) != 0 || len(got[1].Failures) != 1 {
		t.Errorf("cases: %+v", got)
	}
	for name, c := range map[string]struct {
		from, passed int64
		reported     connectors.Workflow
		want         string
	}{
		"stays in scope":         {from: 1, want: "map[s:2]"},
		"skips passed statuses":  {from: 1, passed: 2, want: "map[s:3]"},
		"extras of a step":       {from: 2, want: "map[code:5 s:6]"},
		"system's workflow wins": {from: 1, reported: connectors.Workflow{"1": {"3"}}, want: "map[s:3]"},
		"unknown status":         {from: 4, want: "map[s:7]"},
		"no path":                {from: 2, passed: 6, want: mapping.CodeNoPath},
	} {
		rec := &connectors.Record{Fields: locals{"s": value.Int(c.from)}, Workflows: map[string]connectors.Workflow{"s": c.reported}}
		writes, p := b.NextTransition("status", shadow.TupleFrom(locals{"s": value.Int(7)}), rec, []value.Value{value.Int(c.passed)})
		got := fmt.Sprint(writes.Map())
		if p != nil {
			got = p.Code
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestChecksAgainstASystem(t *testing.T) {
	schema := connectors.Schema{Fields: []connectors.FieldSchema{
		{Name: "labels", Kind: connectors.FieldSet},
		{Name: "s", Kind: connectors.FieldEnum, Values: []string{"A", "B"}},
		{Name: "why", Kind: connectors.FieldEnum, Values: []string{"Fixed"}},
	}}
	const title, status = "\nfields: {title: s}", "fields: {status: {field: s, map: {new: A, closed: B}, unmapped: hold, "
	for src, want := range map[string]string{
		`match: 'has(it.s) && it.s != null && "x" in it.labels'` + title:                        "",
		`match: '"x" in it.lables'` + title:                                                     `no field "lables"`,
		`match: it.labels == "x"` + title:                                                       "list(string), string",
		status + "via: transition, workflow: {A: [C]}}}":                                        `no value "C"`,
		status + "with: {closed: {why: Fixd}}}}":                                                `no value "Fixd"`,
		"fields: {impact_note: {field: $url, direction: send}}":                                 "",
		"fields: {impact_note: {fields: [s, labels], direction: send, read: it.s + it.labels}}": "string, list(string)",
	} {
		got := load(t, src).Checks().CheckSchema(schema)
		if len(got) != min(len(want), 1) || want != "" && !strings.Contains(got[0].Message, want) {
			t.Errorf("%s: got %v, want %q", src, got, want)
		}
	}
}

func TestNumberAndURL(t *testing.T) {
	b := load(t, `fields: {impact_note: {fields: [$number, $url], direction: send, read: 'it["$number"] + " " + it["$url"]'}}`)
	rec := &connectors.Record{Key: "7", URL: "https://desk.example/7", Fields: locals{}}
	if got, p := b.Get("impact_note", shadow.TupleFrom(b.WithNumberAndURL(rec).Fields)); p != nil || got.AsText() != "7 https://desk.example/7" || len(rec.Fields) > 0 {
		t.Errorf("got %s, %v; the record has %v", got, p, rec.Fields)
	}
}

func TestUnparsableCommentIsHeld(t *testing.T) {
	rule := load(t, "fields: {comments: {field: comments, format: adf}}").CollectionRules()[0]
	if sends, p := rule.Sends(connectors.Entry{Body: "{no json"}); sends || p == nil {
		t.Errorf("sends %t, %v", sends, p)
	}
}
