package binding_test

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

var update = flag.Bool("update", false, "rewrite the golden files")

func readFile(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func samplePact(t testing.TB) *pact.Pact {
	t.Helper()
	p, findings := pactfile.Load("ops-incidents.yaml", readFile(t, "testdata/ops-incidents.yaml"))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	return p
}

func sample(t testing.TB) *binding.Binding {
	t.Helper()
	b, findings := binding.Load("acme.yaml", readFile(t, "testdata/acme.yaml"), samplePact(t))
	if len(findings) > 0 {
		t.Fatal(yamlfile.Err(findings))
	}
	return b
}

// load compiles a binding for the sample pact from the lines that follow its header.
func load(t testing.TB, fields string) *binding.Binding {
	t.Helper()
	src := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops-incidents\nsystem: {name: s}\n" + fields
	b, findings := binding.Load("b.yaml", []byte(src), samplePact(t))
	if len(findings) > 0 {
		t.Fatal(yamlfile.Err(findings))
	}
	return b
}

type locals = map[string]value.Value

func sampleRecord() locals {
	return locals{
		"summary": value.Text("Disk full"), "description": value.Text("line\r\nline"), "status": value.Text("Backlog"),
		"impact": value.Int(2), "urgency": value.Int(1), "assignee": value.Text("Ann@Example.com"), "note": value.Null(),
		"points": value.Int(3), "is_urgent": value.Null(), "due_on": value.Date(time.Unix(0, 0).UTC()),
		"estimated": value.Int(2), "votes": value.Int(7), "seen_at": value.Millis(5), "resolution": value.Null(),
		"labels": value.List(value.Text("todev")),
	}
}

func TestAccessors(t *testing.T) {
	b := sample(t)
	if b.Name() != "acme-redmine" || b.Pact() != "ops-incidents" || b.System() != "redmine" || b.Connector() != "redmine" ||
		b.Scope()["project"] != "ops" || b.Revision() == 0 || len(b.Fields()) != 12 || b.Fields()[0] != "assignee" {
		t.Errorf("%v", b.Fields())
	}
	if b.Sends("impact_note") || !b.Receives("impact_note") || !b.Sends("title") || b.Sends("none") || len(b.Locals("priority")) != 2 {
		t.Error("Sends, Receives or Locals disagrees with the file")
	}
	if b.OnInitialSync("acme") != "local" || b.OnInitialSync("globex") != "pact" || load(t, "fields: {title: a}").OnInitialSync("acme") != "ask" {
		t.Error("OnInitialSync disagrees with the file")
	}
	if got := b.OnCreate()["tracker"]; !got.Equal(value.Text("Incident")) {
		t.Errorf("on_create: %s", got)
	}
	if findings := b.Checks().TestFindings(); len(findings) > 0 {
		t.Error(yamlfile.Err(findings))
	}
}

func TestGet(t *testing.T) {
	b := sample(t)
	two, _ := value.ParseDecimal("2")
	for f, want := range map[string]value.Value{
		"title": value.Text("Disk full"), "description": value.Text("line\nline"), "status": value.Text("new"),
		"priority": value.Text("p2"), "assignee": value.Text("ann@example.com"), "impact_note": value.Null(),
		"effort": value.Text("3 pts"), "urgent": value.Bool(false), "due": value.Date(time.Unix(0, 0).UTC()),
		"hours": two, "votes": value.Int(7), "seen": value.Millis(5),
	} {
		name := b.Fields()[0]
		for _, n := range b.Fields() {
			if string(n) == f {
				name = n
			}
		}
		if got, p := b.Get(name, shadow.TupleFrom(sampleRecord())); p != nil || !got.Equal(want) {
			t.Errorf("%s: %s, want %s (%v)", f, got, want, p)
		}
	}
}

func TestProblems(t *testing.T) {
	b := sample(t)
	for _, c := range []struct {
		field      string
		change     locals
		code, want string
		keep       bool
	}{
		{"status", locals{"status": value.Text("Weird")}, mapping.CodeUnmapped, `"Weird"`, false},
		{"priority", locals{"impact": value.Int(9)}, mapping.CodeUnmapped, "9, 1", false},
		{"assignee", locals{"assignee": value.Text("nobody")}, mapping.CodeUnmapped, "email", true},
		{"title", locals{"summary": value.Null()}, mapping.CodeInvalid, "required", false},
		{"title", locals{"summary": value.Int(1)}, mapping.CodeType, "int", false},
		{"title", locals{"summary": value.Text(strings.Repeat("x", 256))}, mapping.CodeInvalid, "256", false},
		{"effort", locals{"points": value.Text("secret")}, expr.CodeExpression, "read", false},
		{"effort", locals{"points": value.Int(-3)}, mapping.CodeInvalid, "pattern", false},
		{"effort", locals{"points": value.Text(strings.Repeat("secret", 1<<14))}, expr.CodeSize, "65536", false},
	} {
		local := sampleRecord()
		maps.Copy(local, c.change)
		for _, f := range b.Fields() {
			if string(f) != c.field {
				continue
			}
			_, p := b.Get(f, shadow.TupleFrom(local))
			if p == nil || p.Code != c.code || p.Keep != c.keep || !strings.Contains(p.Message, c.want) || strings.Contains(p.Message+p.Suggestion, "secret") {
				t.Errorf("%s: %+v", c.field, p)
			}
		}
	}
	if _, p := b.Get("title", shadow.TupleFrom(locals{})); p == nil || p.Code != mapping.CodeNotReturned || !p.Keep {
		t.Errorf("Get of a field that was not returned: %+v", p)
	}
	if _, p := b.Put("status", value.Text("invented"), sampleRecord()); p == nil || p.Code != mapping.CodeInvalid {
		t.Errorf("Put of a value that the pact does not allow: %+v", p)
	}
	if _, p := b.Put("title", value.Int(1), sampleRecord()); p == nil {
		t.Error("a value of another kind was written")
	}
	if _, p := b.Get("labels", shadow.TupleFrom(sampleRecord())); p == nil {
		t.Error("a field that is not mapped was read")
	}
}

func TestInScope(t *testing.T) {
	b := sample(t)
	if in, p := b.InScope(sampleRecord()); !in || p != nil {
		t.Errorf("%v %v", in, p)
	}
	if in, p := b.InScope(locals{"labels": value.List()}); in || p != nil {
		t.Errorf("%v %v", in, p)
	}
	if in, p := b.InScope(locals{}); in || p == nil || p.Code != expr.CodeExpression {
		t.Errorf("%v %v", in, p)
	}
}

func TestComments(t *testing.T) {
	rule := sample(t).CollectionRules()[0]
	if rule.Field() != "comments" || !rule.Receives() {
		t.Fatal("no rule")
	}
	for _, c := range []struct {
		comment connectors.Entry
		sends   bool
	}{
		{connectors.Entry{Body: "hello"}, true},
		{connectors.Entry{Body: "hello", Internal: true}, false},
		{connectors.Entry{Body: "[home] hello"}, false},
	} {
		if sends, p := rule.Sends(c.comment); sends != c.sends || p != nil {
			t.Errorf("%+v: %v", c.comment, p)
		}
	}
	if got := rule.Body(byAuthor("Ann"), "hi"); got != "**Ann** (A):\n\nhi" {
		t.Errorf("%q", got)
	}
	ignoresInternal := load(t, "fields: {comments: {field: c, send: 'true'}}").CollectionRules()[0]
	sends := func(r mapping.CollectionRule, c connectors.Entry) bool {
		ok, p := r.Sends(c)
		return ok && p == nil
	}
	if sends(ignoresInternal, connectors.Entry{Internal: true}) || !sends(ignoresInternal, connectors.Entry{}) {
		t.Error("an expression that ignores it.internal sent an internal comment")
	}
	withKey := load(t, "fields: {comments: {field: c, send_internal: true}}").CollectionRules()[0]
	if !sends(withKey, connectors.Entry{Internal: true}) {
		t.Error("an internal comment is not sent despite send_internal")
	}
	if got := ignoresInternal.Body(byAuthor("Ann"), "hi"); got != "Ann (A): hi" {
		t.Errorf("%q", got)
	}
}

// If the send expression fails for a comment, the comment is held.
func TestFailingSendExpressionHoldsComment(t *testing.T) {
	for _, c := range []struct {
		send, body, code string
	}{
		{`int(it.body) > 0`, "no number", expr.CodeExpression},
		{`it["missing"]`, "hello", expr.CodeExpression},
		{`dyn(it.body)`, "hello", expr.CodeExpression},
		{`it.body != ""`, strings.Repeat("x", 65<<10), expr.CodeSize},
	} {
		rule := load(t, "fields: {comments: {field: c, send: '"+c.send+"'}}").CollectionRules()[0]
		if sends, p := rule.Sends(connectors.Entry{Body: c.body}); sends || p == nil || p.Code != c.code || strings.Contains(p.Message, "hello") {
			t.Errorf("%s: %v %+v", c.send, sends, p)
		}
		if sends, p := rule.Sends(connectors.Entry{Body: c.body, Internal: true}); sends || p != nil {
			t.Errorf("%s: an internal comment: %v %+v", c.send, sends, p)
		}
	}
}

func TestExpressionsAreBounded(t *testing.T) {
	for _, source := range []string{
		`[1,2,3,4,5,6,7,8,9,10].map(a, [1,2,3,4,5,6,7,8,9,10].map(b, [1,2,3,4,5,6,7,8,9,10].map(c, [1,2,3,4,5,6,7,8,9,10].map(d, [1,2,3,4,5,6,7,8,9,10].map(e, [1,2,3,4,5,6,7,8,9,10].map(f, a)))))).size() > 0 ? it.value : ""`,
		`it.value + it.value + it.value`,
	} {
		b := load(t, "fields: {impact_note: {field: a, direction: send, read: '"+source+"'}}")
		_, p := b.Get("impact_note", shadow.TupleFrom(locals{"a": value.Text(strings.Repeat("x", 40<<10))}))
		if p == nil || p.Code != expr.CodeExpression && p.Code != expr.CodeSize {
			t.Errorf("%s: %+v", source[:20], p)
		}
	}
}

// An expression that iterates over a map returns the same result every time.
func TestMapIterationIsDeterministic(t *testing.T) {
	b := load(t, `fields: {impact_note: {field: a, direction: send, read: '{"q": 1, "w": 2, "e": 3, "r": 4, "t": 5}.map(k, k).join("") + it.value.map(k, k).join("")'}}`)
	in := value.Map(locals{"z": value.Null(), "y": value.Null(), "x": value.Null(), "w": value.Null()})
	for range 50 {
		if got, p := b.Get("impact_note", shadow.TupleFrom(locals{"a": in})); p != nil || got.AsText() != "eqrtwwxyz" {
			t.Fatalf("%s %v", got, p)
		}
	}
}

func TestFailingCases(t *testing.T) {
	b := load(t, `match: it.a != ""
fields: {title: a, status: {field: s, map: {new: New}, unmapped: hold}}
tests:
  - {name: one, local: {a: x, s: New}, expect: {sent: {title: y}}}
  - {name: two, local: {a: ""}, expect: {sent: {title: x}}}
  - {name: three, local: {s: New}, receive: {status: closed}, expect: {writes: {}}}
  - {name: four, local: {a: x}, expect: {matches: false}}
`)
	var got []string
	for _, f := range b.Checks().TestFindings() {
		got = append(got, f.Error())
	}
	want := []string{
		`b.yaml:9:63: binding.test: /tests/0/expect/sent/title: one: got "x", want "y"`,
		`b.yaml:10:42: binding.test: /tests/1/expect/sent: two: nothing is sent: the record does not satisfy match`,
		`b.yaml:10:56: binding.test: /tests/1/expect/sent/title: two: field title: is required and would become empty`,
		`b.yaml:11:36: binding.test: /tests/2/receive: three: status: no counterpart for received status "closed"`,
		`b.yaml:12:51: binding.test: /tests/3/expect/matches: four: got true, want false`,
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// CheckSchema finds type errors in expressions without evaluating them.
func TestCheckSchemaOfExpressions(t *testing.T) {
	b := load(t, `fields:
  title: {field: summary, read: it.value, write: it}
  votes: {field: done, read: 'int(it.value)', write: 'string(it)'}
`)
	var got []string
	for _, f := range b.Checks().CheckSchema(connectors.Schema{Fields: []connectors.FieldSchema{
		{Name: "done", Kind: connectors.FieldBool}, {Name: "summary", Kind: connectors.FieldText},
	}}) {
		got = append(got, f.Error())
	}
	want := []string{
		`b.yaml:8:30: binding.expression: /fields/votes/read: read: "done" is bool: found no matching overload for 'int' applied to '(bool)' ` +
			`(convert with string(), int(), double(), timestamp())`,
		`b.yaml:8:54: binding.expression: /fields/votes/write: write returns string, but "done" is bool (convert with string(), int(), double(), timestamp())`,
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestCheckSchema(t *testing.T) {
	b := load(t, `on_create: {tracker: Incidnt}
fields:
  title: sumary
  status: {field: status, map: {new: New, in_progress: Openned, on_hold: Hold, resolved: Done, closed: Shut}}
  votes: votes
  hours: summary
`)
	var got []string
	for _, f := range b.Checks().CheckSchema(connectors.Schema{Fields: []connectors.FieldSchema{
		{Name: "category", Kind: connectors.FieldText, Required: true},
		{Name: "status", Kind: connectors.FieldEnum, Values: []string{"New", "Opened", "Hold", "Done", "Shut"}},
		{Name: "summary", Kind: connectors.FieldText, Required: true},
		{Name: "tracker", Kind: connectors.FieldEnum, Values: []string{"Incident"}},
		{Name: "votes", Kind: connectors.FieldNumber, ReadOnly: true},
	}}) {
		got = append(got, f.Error())
	}
	want := []string{
		`b.yaml:6:1: binding.required: /on_create: local field "category" is required to create a record (give it a value for new records, or map it)`,
		`b.yaml:6:22: binding.local_field: /on_create/tracker: "tracker" has no value "Incidnt" (did you mean "Incident"?)`,
		`b.yaml:8:10: binding.local_field: /fields/title/field: the system has no field "sumary" (did you mean "summary"?)`,
		`b.yaml:9:3: binding.map: /fields/status: no counterpart for option "Opened" of local field "status" (choose its counterpart, or what happens to values without one)`,
		`b.yaml:9:56: binding.local_field: /fields/status/map/in_progress: "status" has no value "Openned" (did you mean "Opened"?)`,
		`b.yaml:10:10: binding.direction: /fields/votes/field: local field "votes" is read-only (set direction: send)`,
		`b.yaml:11:10: binding.kind: /fields/hours/field: shared type decimal is not compatible with local field "summary", which is text (add map, or read and write)`,
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// Rich text syncs as CommonMark, and an edit in a plain-text system is merged into it.
func TestMarkup(t *testing.T) {
	b := load(t, "fields:\n  description: {field: about, format: wiki}\n")
	local := map[string]value.Value{"about": value.Text("h1. Hi\n\n*now* {color:red}x{color}")}
	v, problem := b.Get("description", shadow.TupleFrom(local))
	if problem != nil || v.AsText() != "# Hi\n\n**now** x" {
		t.Errorf("%v %q", problem, v.AsText())
	}
	if writes, problem := b.Put("description", v, local); problem != nil || len(writes) != 0 {
		t.Errorf("the current value is written again: %v %v", problem, writes)
	}
	if writes, problem := b.Put("description", value.Text("__now__"), local); problem != nil || writes.Get("about").AsText() != "*now*" {
		t.Errorf("%v %v", problem, writes)
	}
	b = load(t, "fields:\n  description: {field: about, format: plain}\n")
	had := value.Text("The **printer** is [broken](https://example.com/)")
	writes, problem := b.Put("description", had, nil)
	if problem != nil || writes.Get("about").AsText() != "The printer is broken (https://example.com/)" {
		t.Fatalf("%v %v", problem, writes)
	}
	edited := map[string]value.Value{"about": value.Text("The plotter is broken (https://example.com/)")}
	if v, problem := b.Merge("description", had, writes, shadow.TupleFrom(edited)); problem != nil || v.AsText() != "The **plotter** is [broken](https://example.com/)" {
		t.Errorf("%v %q", problem, v.AsText())
	}
	for _, text := range []string{"title: {field: a, format: wiki}", "description: {field: a, format: wikki}", "description: {field: a, format: wiki, read: it.value, write: it}"} {
		if _, findings := binding.Load("b.yaml", header("fields:\n  "+text+"\n"), samplePact(t)); len(findings) != 1 || findings[0].Code != "binding.invalid" || !strings.Contains(findings[0].Message, "format") {
			t.Errorf("%s: %v", text, findings)
		}
	}
}

// TestInvalidFiles compares the findings of each file in testdata/broken with a golden file.
func TestInvalidFiles(t *testing.T) {
	files, err := filepath.Glob("testdata/broken/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("%v, %d files", err, len(files))
	}
	p := samplePact(t)
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			b, findings := binding.Load(filepath.Base(file), readFile(t, file), p)
			if b != nil || len(findings) == 0 {
				t.Fatal("a broken binding was compiled")
			}
			var got strings.Builder
			for _, f := range findings {
				got.WriteString(f.Error() + "\n")
			}
			golden := strings.TrimSuffix(file, ".yaml") + ".golden"
			if *update {
				if err := os.WriteFile(golden, []byte(got.String()), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if want := readFile(t, golden); got.String() != string(want) {
				t.Errorf("got  %swant %s", got.String(), want)
			}
		})
	}
}

func FuzzLoad(f *testing.F) {
	p := samplePact(f)
	f.Add(readFile(f, "testdata/acme.yaml"))
	f.Fuzz(func(t *testing.T, src []byte) {
		b, findings := binding.Load("fuzz.yaml", src, p)
		if (b == nil) == (len(findings) == 0) {
			t.Fatalf("binding %v with %d findings", b, len(findings))
		}
		if b == nil {
			return
		}
		for _, name := range b.Fields() {
			v, problem := b.Get(name, shadow.TupleFrom(sampleRecord()))
			if problem == nil && b.Receives(name) {
				if writes, problem := b.Put(name, v, sampleRecord()); problem == nil && len(writes) > 0 {
					t.Fatalf("%s: the current value is written again", name)
				}
			}
		}
		b.Checks().TestFindings()
	})
}

func TestNestedScope(t *testing.T) {
	h, findings := binding.LoadHeader("b.yaml", []byte(`apiVersion: entente/v1
kind: Binding
metadata: {name: b}
pact: order
system: {name: s, scope: {table: orders, children: {lines: {table: order_lines, key: [a, b]}}}}
fields: {lines: lines}
`), binding.Sources{})
	want := map[string]string{"table": "orders", "children/lines/table": "order_lines", "children/lines/key": "a,b"}
	if h == nil || !maps.Equal(h.Scope(), want) {
		t.Errorf("got %+v, %v; want the scope %v", h, findings, want)
	}
}
