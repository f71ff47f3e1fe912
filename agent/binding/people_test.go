package binding_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const peopleText = `apiVersion: entente/v1
kind: People
people:
  ann@acme.example: [asmith, Ann.Smith@old.example]   # the first is written
  bob@acme.example: bob@corp.example
`

func header(fields string) []byte {
	return []byte("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops-incidents\nsystem: {name: s}\n" + fields)
}

// loadFiles compiles a binding that may refer to the given files.
func loadFiles(t testing.TB, fields string, files map[string]string) (*binding.Binding, []binding.Finding) {
	t.Helper()
	from := binding.Sources{Read: func(path string) ([]byte, error) {
		if text, ok := files[path]; ok {
			return []byte(text), nil
		}
		return nil, errors.New("no such file")
	}}
	from.Pacts = append(from.Pacts, samplePact(t))
	return binding.LoadFrom("b.yaml", header(fields), from)
}

func TestPeople(t *testing.T) {
	fields := "fields: {assignee: {field: a, match_by: email, people: people.yaml}}"
	b, findings := loadFiles(t, fields, map[string]string{"people.yaml": peopleText})
	if len(findings) > 0 {
		t.Fatal(yamlfile.Err(findings))
	}
	for local, want := range map[string]string{
		"asmith": "ann@acme.example", "ann.smith@OLD.example": "ann@acme.example", "bob@corp.example": "bob@acme.example",
		"Eve@acme.example": "eve@acme.example", "bob@acme.example": "bob@acme.example",
	} {
		got, p := b.Get("assignee", shadow.TupleFrom(locals{"a": value.Text(local)}))
		if p != nil || got.AsText() != want {
			t.Errorf("%s reads as %s %v", local, got, p)
		}
		if writes, p := b.Put("assignee", got, locals{"a": value.Text(local)}); p != nil || len(writes) > 0 {
			t.Errorf("the current value %s is written again: %v %v", local, writes, p)
		}
	}
	for person, want := range map[string]string{
		"ann@acme.example": "asmith", "bob@acme.example": "bob@corp.example", "eve@acme.example": "eve@acme.example",
	} {
		if writes, p := b.Put("assignee", value.Text(person), locals{"a": value.Null()}); p != nil || writes.Get("a").AsText() != want {
			t.Errorf("%s is written as %v %v", person, writes, p)
		}
	}
	// This address is Bob's local name, so writing it would assign Bob.
	writes, p := b.Put("assignee", value.Text("bob@corp.example"), locals{"a": value.Text("asmith")})
	if p == nil || !p.UnknownPerson {
		t.Errorf("a person whose address is another user's local name is written as %v, %+v; want an unknown person", writes, p)
	}
	if _, p := b.Get("assignee", shadow.TupleFrom(locals{"a": value.Text("nobody")})); p == nil || !p.UnknownPerson {
		t.Errorf("no person: %+v", p)
	}
	other, _ := loadFiles(t, fields, map[string]string{"people.yaml": strings.Replace(peopleText, "asmith", "ann", 1)})
	if other.Revision() == b.Revision() {
		t.Error("changing the people table did not change the revision")
	}
	// The stored source compiles to the same binding without the people file.
	_, text := b.Source()
	again, findings := binding.Load("b.yaml", text, samplePact(t))
	if len(findings) > 0 || again.Revision() != b.Revision() {
		t.Fatalf("%s\n%v", text, findings)
	}
	if got, p := again.Get("assignee", shadow.TupleFrom(locals{"a": value.Text("ASMITH")})); p != nil || got.AsText() != "ann@acme.example" {
		t.Errorf("%s %v", got, p)
	}
}

func TestInvalidPeopleFiles(t *testing.T) {
	for text, want := range map[string]string{
		"people: [a]": `p.yaml:3:1: yaml.value: /people: is a list, want a mapping (write KEY: VALUE, without dashes)`,
		"people: {Ann@acme.example: ann, bob: b}": `p.yaml:3:10: binding.people: /people/Ann@acme.example: "Ann@acme.example" is not a valid email address for a sync (write an email address in lower case)
p.yaml:3:33: binding.people: /people/bob: "bob" is not a valid email address for a sync (write an email address in lower case)`,
		"people: {a@x.example: ann, b@x.example: [bob, ANN]}": `p.yaml:3:47: binding.people: /people/b@x.example/1: "ANN" is already mapped to a@x.example (remove one of them)`,
		"people: {a@x.example: 7}":                            `p.yaml:3:23: yaml.value: /people/a@x.example: must be a user name or email address`,
	} {
		p, findings := binding.LoadPeople("p.yaml", []byte("apiVersion: entente/v1\nkind: People\n"+text))
		if got := yamlfile.Err(findings); p != nil || got == nil || got.Error() != want {
			t.Errorf("got %v\nwant %s", got, want)
		}
	}
	_, findings := loadFiles(t, "fields: {assignee: {field: a, match_by: email, people: none.yaml}}", nil)
	if len(findings) != 1 || findings[0].Code != "binding.people" || !strings.Contains(findings[0].Message, "no such file") {
		t.Errorf("%v", findings)
	}
}

// With unmapped: clear, an unknown value empties the field.
func TestUnmappedClear(t *testing.T) {
	b := load(t, "fields: {status: {field: s, map: {new: New, closed: Shut}, unmapped: clear}, assignee: {field: a, match_by: email, unmapped: clear}}")
	if got, p := b.Get("status", shadow.TupleFrom(locals{"s": value.Text("Odd")})); p != nil || !got.IsNull() {
		t.Errorf("%s %v", got, p)
	}
	if got, p := b.Get("assignee", shadow.TupleFrom(locals{"a": value.Text("nobody")})); p != nil || !got.IsNull() {
		t.Errorf("%s %v", got, p)
	}
	writes, p := b.Put("status", value.Text("on_hold"), locals{"s": value.Text("New")})
	if v, ok := writes.Lookup("s"); p != nil || !ok || !v.IsNull() {
		t.Errorf("%v %v", writes, p)
	}
	if writes, p := b.Put("status", value.Null(), locals{"s": value.Text("Odd")}); p != nil || len(writes) > 0 {
		t.Errorf("a value that reads as empty was cleared: %v %v", writes, p)
	}
}

// An empty field reads as the default, and receiving the default does not fill it.
func TestDefault(t *testing.T) {
	b := load(t, "fields: {priority: {field: p, map: {p1: High, p2: Mid, p3: Low}, default: p3, unmapped: hold}, urgent: {field: u, default: false}}")
	if got, p := b.Get("priority", shadow.TupleFrom(locals{"p": value.Null()})); p != nil || got.AsText() != "p3" {
		t.Errorf("%s %v", got, p)
	}
	if got, p := b.Get("urgent", shadow.TupleFrom(locals{"u": value.Text("")})); p != nil || !got.Equal(value.Bool(false)) {
		t.Errorf("%s %v", got, p)
	}
	if writes, p := b.Put("priority", value.Text("p3"), locals{"p": value.Null()}); p != nil || len(writes) > 0 {
		t.Errorf("%v %v", writes, p)
	}
	if writes, p := b.Put("priority", value.Text("p3"), nil); p != nil || writes.Get("p").AsText() != "Low" {
		t.Errorf("%v %v", writes, p)
	}
}

// An expensive expression gets a warning with the reason at load time.
func TestExpensiveExpressionWarns(t *testing.T) {
	_, findings := loadFiles(t, `match: it.labels.exists(a, it.labels.exists(b, it.labels.exists(c, a + b == c)))
fields: {title: t}`, nil)
	if len(findings) != 1 || !findings[0].Warning || findings[0].Code != "binding.expression" || !strings.Contains(findings[0].Message, "3 loops are nested") {
		t.Errorf("%v", yamlfile.Err(findings))
	}
	for _, cheap := range []string{`"todev" in it.labels`, `it.labels.exists(l, l == "todev")`, `it.a != "" && it.b.startsWith("x") || it.c.matches("^a.*b$")`} {
		if _, findings := loadFiles(t, "match: '"+cheap+"'\nfields: {title: t}", nil); len(findings) > 0 {
			t.Errorf("%s: %v", cheap, yamlfile.Err(findings))
		}
	}
}

func TestUnbundleRestoresOnlyUnchangedPeopleFiles(t *testing.T) {
	const original = "fields:\n  assignee: {field: assignee, people: 'people.yaml'}  # staff\n"
	reader := func(name string) func(string) ([]byte, error) {
		return func(string) ([]byte, error) {
			return []byte("apiVersion: entente/v1\nkind: People\npeople: {ana@acme.example: " + name + "}\n"), nil
		}
	}
	bundled, findings := binding.Bundle("b.yaml", []byte(original), reader("ana"))
	if got := string(binding.Unbundle(bundled, []byte(original), reader("ana"))); got != original || len(findings) > 0 {
		t.Errorf("got %q, %v", got, findings)
	}
	if got := binding.Unbundle(bundled, []byte(original), reader("other")); string(got) != string(bundled) {
		t.Errorf("with a changed people file: got %q, want the table inline", got)
	}
}

func TestAsAuthorNeedsSharedAddresses(t *testing.T) {
	for fields, want := range map[string]string{
		"fields: {comments: {field: comments, as_author: true}}": "the sync does not share",
		"fields: {title: {field: a, live_mentions: true}}":       "only to comments",
	} {
		if _, findings := loadFiles(t, fields, nil); len(findings) != 1 || !strings.Contains(findings[0].Message, want) {
			t.Errorf("%s: got %v, want %q", fields, findings, want)
		}
	}
}
