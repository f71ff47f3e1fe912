package scaffold_test

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

var update = flag.Bool("update", false, "rewrite the golden files")

func field(name, label string, kind connectors.FieldKind, values ...string) connectors.FieldSchema {
	return connectors.FieldSchema{Name: name, Label: label, Kind: kind, Values: values}
}

func required(f connectors.FieldSchema) connectors.FieldSchema { f.Required = true; return f }
func custom(f connectors.FieldSchema) connectors.FieldSchema   { f.Custom = true; return f }

// systems returns schemas like those that the connectors discover.
func systems() map[string]scaffold.System {
	return map[string]scaffold.System{
		"redmine": {
			Site: "acme", Name: "tracker", Connector: "redmine", Scope: map[string]string{"project": "shop"},
			Capabilities: connectors.Capabilities{Collections: collections(connectors.Comments), History: true},
			Schema: connectors.Schema{Fields: []connectors.FieldSchema{
				custom(field("Billed", "Billed", connectors.FieldText)),
				custom(field("Impact", "Impact", connectors.FieldText)),
				field("assigned_to", "Assignee", connectors.FieldPerson),
				field("description", "Description", connectors.FieldRichText),
				field("done_ratio", "% Done", connectors.FieldNumber),
				field("due_date", "Due date", connectors.FieldDate),
				field("priority", "Priority", connectors.FieldEnum, "Low", "Normal", "High", "Urgent", "Immediate"),
				field("status", "Status", connectors.FieldEnum, "New", "In Progress", "Resolved", "Feedback", "Closed", "Rejected"),
				required(field("subject", "Subject", connectors.FieldText)),
				required(field("tracker", "Tracker", connectors.FieldEnum, "Bug", "Feature")),
			}},
		},
		"rt": {
			Site: "globex", Name: "desk", Connector: "rt", Scope: map[string]string{"queue": "Service desk"},
			Capabilities: connectors.Capabilities{Collections: collections(connectors.Comments), Conditional: true, Revisions: true},
			Schema: connectors.Schema{Fields: []connectors.FieldSchema{
				{Name: "Content", Label: "First message", Kind: connectors.FieldRichText, ReadOnly: true},
				custom(field("Fixed in", "Fixed in", connectors.FieldText)),
				field("Owner", "Owner", connectors.FieldPerson),
				field("Priority", "Priority", connectors.FieldNumber),
				field("Status", "Status", connectors.FieldEnum, "new", "open", "stalled", "resolved", "rejected", "deleted"),
				field("Subject", "Subject", connectors.FieldText),
			}},
		},
		"jira": {
			Site: "acme", Name: "ops", Connector: "jira", Capabilities: connectors.Capabilities{Collections: collections(connectors.Comments, connectors.Attachments), Conditional: true, Revisions: true},
			Schema: connectors.Schema{Fields: []connectors.FieldSchema{
				field("assignee", "Assignee", connectors.FieldPerson),
				custom(field("customfield_10231", "Impact note", connectors.FieldText)),
				custom(field("customfield_10300", "Summary", connectors.FieldText)),
				custom(field("customfield_10400", "Billed", connectors.FieldEnum, "Yes", "No")),
				field("labels", "Labels", connectors.FieldSet),
				field("priority", "Priority", connectors.FieldEnum, "Highest", "High", "Medium", "Low", "Lowest"),
				field("status", "Status", connectors.FieldEnum, "Backlog", "To Do", "In Progress", "Blocked", "Done"),
				required(field("summary", "Summary", connectors.FieldText)),
			}},
		},
	}
}

func samplePact(t testing.TB) *pact.Pact {
	t.Helper()
	src, err := os.ReadFile("testdata/pact.yaml")
	if err != nil {
		t.Fatal(err)
	}
	p, findings := pactfile.Load("pact.yaml", src)
	if p == nil {
		t.Fatal(findings)
	}
	return p
}

// TestGeneratedFiles compares generated bindings and pacts with testdata.
func TestGeneratedFiles(t *testing.T) {
	for name, s := range systems() {
		golden(t, filepath.Join("bindings", name+".yaml"), scaffold.New(&s, samplePact(t)).Text)
		golden(t, filepath.Join("pacts", name+".yaml"), scaffold.NewPact("tickets", &s, "initech"))
	}
}

func golden(t *testing.T, name string, got []byte) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(path, got, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("%s: run with -update and read the difference; got\n%s", name, got)
	}
}

func TestMatch(t *testing.T) {
	text, enum, person, rich := connectors.FieldText, connectors.FieldEnum, connectors.FieldPerson, connectors.FieldRichText
	for _, c := range []struct {
		field  string
		local  []connectors.FieldSchema
		want   string // the local field, with "?" if uncertain; "" for no match
		reason string
	}{
		{"title: {type: text}", []connectors.FieldSchema{field("title", "", text)}, "title", "same name"},
		{"title: {type: text}", []connectors.FieldSchema{field("subject", "", text)}, "subject", "synonym"},
		{"title: {type: text}", []connectors.FieldSchema{field("short_description", "", text)}, "short_description", "synonym"},
		{"title: {type: text}", []connectors.FieldSchema{field("f17", "Title", text)}, "f17", "its label"},
		{"title: {type: text}", []connectors.FieldSchema{field("customfield_1", "Summary", text)}, "customfield_1", "synonym"},
		{"title: {type: text}", []connectors.FieldSchema{field("subject", "", text), field("summary", "", text)}, "subject?", "summary is equally likely"},
		{"title: {type: text}", []connectors.FieldSchema{field("subject", "", text), field("title", "", text)}, "title", "same name"},
		{"title: {type: text}", []connectors.FieldSchema{field("colour", "", text)}, "", "no similar"},
		{"orderNumber: {type: text}", nil, "", ""}, // not a valid pact field name
		{"order_number: {type: text}", []connectors.FieldSchema{field("OrderNumber", "", text)}, "OrderNumber", "same name"},
		{"order_number: {type: text}", []connectors.FieldSchema{field("u_order_no", "", text)}, "u_order_no?", `both names contain order`},
		{"status: {type: enum, values: [open, closed]}", []connectors.FieldSchema{field("state", "", enum, "Open", "Closed")}, "state", "synonym"},
		{"status: {type: enum, values: [open, closed]}", []connectors.FieldSchema{field("phase", "", enum, "Open", "Closed")}, "phase?", "its options"},
		{"status: {type: enum, values: [open, closed]}", []connectors.FieldSchema{field("status", "", text)}, "status?", "no list of options"},
		{"status: {type: enum, values: [open, closed]}", []connectors.FieldSchema{field("status", "", enum, "Red", "Blue")}, "status?", "none of its options"},
		{"priority: {type: enum, values: [high, low]}", []connectors.FieldSchema{field("priority", "", enum, "1", "2", "3", "4")}, "priority?", "plain numbers"},
		{"priority: {type: enum, values: ['1', '2']}", []connectors.FieldSchema{field("priority", "", enum, "1", "2")}, "priority", "same name"},
		{"priority: {type: enum, values: [high, low]}", []connectors.FieldSchema{field("priority", "", connectors.FieldNumber)}, "priority?", "number field with no list"},
		{"expert: {type: person, share: [email]}", []connectors.FieldSchema{field("who", "", person)}, "who?", "the only person"},
		{"expert: {type: person, share: [email]}", []connectors.FieldSchema{field("who", "", person), field("whom", "", person)}, "", "no similar"},
		{"report: {type: richtext}", []connectors.FieldSchema{field("words", "", rich), field("subject", "", text)}, "words?", "the only richtext"},
		{"paid: {type: bool}", []connectors.FieldSchema{field("paid", "", enum, "Yes", "No")}, "paid", "same name"},
		{"due: {type: date}", []connectors.FieldSchema{field("deadline", "", text)}, "deadline?", "needs read and write"},
		{"serial: {type: text}", []connectors.FieldSchema{{Name: "serial", Kind: text, ReadOnly: true}}, "serial?", "read-only"},
		{"stock: {type: counter}", []connectors.FieldSchema{field("quantity", "", connectors.FieldNumber)}, "quantity?", "concurrent edits"},
	} {
		p, findings := pactfile.Load("pact.yaml", []byte("apiVersion: entente/v1\nkind: Pact\nmetadata: {name: p, version: 1}\nmembers: [acme, globex]\nrecord: r\nfields:\n  "+c.field+"\n"))
		if p == nil {
			if c.local != nil {
				t.Errorf("%s: %v", c.field, findings)
			}
			continue
		}
		b := scaffold.New(&scaffold.System{Site: "acme", Name: "s", Connector: "c", Schema: connectors.Schema{Fields: c.local}}, p)
		m := b.Matches[0]
		got := m.Local
		if !m.Certain && got != "" {
			got += "?"
		}
		if got != c.want || !strings.Contains(m.Reason, c.reason) {
			t.Errorf("%s: got %q because %q; want %q because %q", c.field, got, m.Reason, c.want, c.reason)
		}
	}
}

func TestRulesForStructuredValues(t *testing.T) {
	text := func(name string) connectors.FieldSchema {
		return connectors.FieldSchema{Name: name, Kind: connectors.FieldText}
	}
	p, findings := pactfile.Load("pact.yaml", []byte(`apiVersion: entente/v1
kind: Pact
metadata: {name: p, version: 1}
members: [acme, globex]
record: r
fields:
  address: {type: address}
  consent: {type: consent}
  total: {type: money}
  lines: {type: items, key: [sku], fields: {sku: {type: text}, price: {type: money}}}
`))
	if p == nil {
		t.Fatal(findings)
	}
	b := scaffold.New(&scaffold.System{Site: "acme", Name: "s", Connector: "c", Schema: connectors.Schema{Fields: []connectors.FieldSchema{
		text("city"),
		{Name: "consent", Kind: connectors.FieldBool},
		{Name: "total", Kind: connectors.FieldMoney},
		{Name: "lines", Kind: connectors.FieldItems, Items: []connectors.FieldSchema{{Name: "price", Kind: connectors.FieldNumber}, text("SKU")}},
	}}}, p)
	for _, want := range []string{
		"  # address:\n  #   parts:\n", "\n  #     city: city\n", "  # consent: {field: consent, opt_out: true}\n", "\n  total: total\n",
		"\n  lines:\n    field: lines\n    items:\n", "\n      # price: {field: price, currency: CODE}\n      sku: SKU\n",
	} {
		if !strings.Contains(string(b.Text), want) || len(b.Findings) > 0 {
			t.Fatalf("findings %v; want %q in\n%s", b.Findings, want, b.Text)
		}
	}
}

// For any schema, the output is deterministic, and it is either valid or has findings.
func TestAnySchemaGivesValidBinding(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawSystem(t)
		p := drawPact(t, &s)
		generated := scaffold.New(&s, p)
		if again := scaffold.New(&s, p); !bytes.Equal(again.Text, generated.Text) {
			t.Fatalf("the output is not deterministic:\n%s\n%s", generated.Text, again.Text)
		}
		b, findings := binding.Load("draft.yaml", generated.Text, p)
		anyCertain := slices.ContainsFunc(generated.Matches, func(m scaffold.Match) bool { return m.Certain })
		switch {
		case b == nil && anyCertain && len(p.Key) == 0:
			t.Fatalf("%v\n%s", findings, generated.Text)
		case b == nil && len(generated.Findings) == 0:
			t.Fatalf("the binding is invalid, but has no findings: %v\n%s", findings, generated.Text)
		case b != nil:
			left := b.Checks().CheckSchema(s.Schema)
			if len(left) != len(generated.MissingRequired) || slices.ContainsFunc(left, func(f binding.Finding) bool { return f.Code != "binding.required" }) {
				t.Fatalf("MissingRequired is %q, but CheckSchema reports %v\n%s", generated.MissingRequired, left, generated.Text)
			}
		}
	})
}

// words generates field names that match, do not match, or need quoting.
var words = rapid.OneOf(
	rapid.SampledFrom([]string{
		"title", "Subject", "summary", "status", "State", "priority", "Severity", "owner", "assigned_to", "labels", "Tags", "due", "u_due_date",
		"note", "customfield_17", "yes", "null", "12", "a: b", "x #y", "- z", "{", "it's", "two\nlines", " ", "Größe",
	}),
	rapid.StringN(1, 12, 40),
)

var labels = rapid.OneOf(
	rapid.SampledFrom([]string{
		"New", "Open", "In Progress", "Pending", "On Hold", "Done", "Closed", "High", "Urgent", "Normal", "Low", "1", "2", "3", "Yes", "No", "true", "~", "'", "a, b",
	}),
	rapid.StringN(1, 8, 20),
)

func drawSystem(t *rapid.T) scaffold.System {
	kinds := []connectors.FieldKind{
		connectors.FieldText, connectors.FieldRichText, connectors.FieldEnum, connectors.FieldNumber, connectors.FieldBool,
		connectors.FieldDate, connectors.FieldTime, connectors.FieldPerson, connectors.FieldSet,
	}
	s := scaffold.System{Site: "acme", Name: rapid.SampledFrom([]string{"jira", "no", "007", "a-1"}).Draw(t, "system"), Connector: "c"}
	for _, name := range rapid.SliceOfNDistinct(words, 1, 8, rapid.ID).Draw(t, "fields") {
		f := connectors.FieldSchema{
			Name: name, Label: words.Draw(t, "label"), Kind: rapid.SampledFrom(kinds).Draw(t, "kind"),
			Required: rapid.Bool().Draw(t, "required"), ReadOnly: rapid.Bool().Draw(t, "read only"), Custom: rapid.Bool().Draw(t, "custom"),
		}
		if f.Kind == connectors.FieldEnum {
			f.Values = rapid.SliceOfNDistinct(labels, 0, 6, rapid.ID).Draw(t, "options")
		}
		s.Schema.Fields = append(s.Schema.Fields, f)
	}
	s.Capabilities.Conditional = rapid.Bool().Draw(t, "conditional")
	if rapid.Bool().Draw(t, "comments") {
		s.Capabilities.Collections = collections(connectors.Comments)
	}
	return s
}

// drawPact returns either the pact that NewPact proposes for s, or a random one.
func drawPact(t *rapid.T, s *scaffold.System) *pact.Pact {
	if rapid.Bool().Draw(t, "proposed") {
		text := scaffold.NewPact("tickets", s, "globex")
		p, findings := pactfile.Load("pact.yaml", text)
		if p == nil {
			t.Fatalf("%v\n%s", findings, text)
		}
		return p
	}
	types := []pact.FieldType{
		pact.TypeText, pact.TypeRichText, pact.TypeEnum, pact.TypeNumber, pact.TypeDecimal, pact.TypeBool, pact.TypeDate,
		pact.TypeDateTime, pact.TypePerson, pact.TypeJSON, pact.TypeCounter, pact.TypeTextSet, pact.TypeComments,
	}
	names := []string{"assignee", "due", "kind", "labels", "name", "note", "priority", "status", "title"}
	p := &pact.Pact{Name: "tickets", Version: 1, Members: []crdt.Site{"acme", "globex"}, Record: "ticket"}
	for _, name := range names[:rapid.IntRange(1, len(names)).Draw(t, "count")] {
		f := pact.Field{Name: crdt.Field(name), Type: rapid.SampledFrom(types).Draw(t, "type")}
		if f.Type == pact.TypeEnum {
			f.Values = rapid.SliceOfNDistinct(labels, 1, 5, rapid.ID).Draw(t, "values")
		}
		if writer := rapid.SampledFrom([]crdt.Site{"", "acme", "globex"}).Draw(t, "writer"); writer != "" {
			f.Writers = []crdt.Site{writer}
		}
		if f.Type == pact.TypeText && f.Writers == nil && len(p.Key) == 0 && rapid.Bool().Draw(t, "key") {
			f.Required, p.Key = true, []crdt.Field{f.Name}
		}
		p.Fields = append(p.Fields, f)
	}
	if err := p.Validate(); err != nil {
		t.Fatal(fmt.Errorf("the test's own pact: %w", err))
	}
	return p
}

// A field with thousands of options must not make the output long.
func TestLongLists(t *testing.T) {
	f := field("status", "Status", connectors.FieldEnum, "New")
	for i := range 5000 {
		f.Values = append(f.Values, fmt.Sprint("Component ", i))
	}
	s := scaffold.System{Site: "acme", Name: "s", Connector: "c", Schema: connectors.Schema{Fields: []connectors.FieldSchema{f}}}
	for _, text := range [][]byte{scaffold.New(&s, samplePact(t)).Text, scaffold.NewPact("tickets", &s, "globex")} {
		if len(text) > 4<<10 {
			t.Errorf("%d bytes:\n%.2000s", len(text), text)
		}
	}
}

func collections(names ...connectors.Collection) map[connectors.Collection]connectors.CollectionCapabilities {
	all := map[connectors.Collection]connectors.CollectionCapabilities{}
	for _, name := range names {
		all[name] = connectors.CollectionCapabilities{Add: true}
	}
	return all
}
