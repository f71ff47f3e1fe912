package binding_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

const treePact = `apiVersion: entente/v1
kind: Pact
metadata: {name: tree, version: 1}
members: [acme, globex]
record: item
delete: {grant: []}
fields:
  parent: {type: ref}
  blocks: {type: set<ref>}
`

const treeBinding = `apiVersion: entente/v1
kind: Binding
metadata: {name: board}
pact: tree@1
system: {name: board}
fields:
`

func loadTreeBinding(t *testing.T, fields string) (*binding.Binding, []binding.Finding) {
	t.Helper()
	p, findings := pactfile.Load("pact.yaml", []byte(treePact))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	return binding.Load("board.yaml", []byte(treeBinding+fields), p)
}

// A binding maps a reference to the local key of the target record.
func TestRefsAreLocalKeys(t *testing.T) {
	b, findings := loadTreeBinding(t, `  parent: {field: up, read: 'has(it.value) ? optional.of(it.value.replace("/i/", "")) : optional.none()', write: '"/i/" + it'}
  blocks: stops
`)
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	local := map[string]value.Value{"up": value.Text("/i/7"), "stops": value.List(value.Text("9"), value.Text("8"))}
	if v, p := b.Get("parent", shadow.TupleFrom(local)); p != nil || !v.Equal(value.Text("7")) {
		t.Errorf("parent is %s, %v", v, p)
	}
	if v, p := b.Get("blocks", shadow.TupleFrom(local)); p != nil || !v.Equal(value.List(value.Text("8"), value.Text("9"))) {
		t.Errorf("blocks is %s, %v", v, p)
	}
	if w, p := b.Put("parent", value.Text("7"), local); p != nil || len(w) > 0 {
		t.Errorf("the current value is written again: %v, %v", w, p)
	}
	if w, p := b.Put("parent", value.Text("8"), local); p != nil || !w.Get("up").Equal(value.Text("/i/8")) {
		t.Errorf("writes %v, %v", w, p)
	}
	for _, r := range b.Checks().RoundTrips() {
		if len(r.Failures) > 0 {
			t.Errorf("%s: %+v", r.Name, r.Failures)
		}
	}
}

func TestRefsNeedLinkFields(t *testing.T) {
	b, findings := loadTreeBinding(t, "  parent: up\n  blocks: stops\n")
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	schema := connectors.Schema{Fields: []connectors.FieldSchema{
		{Name: "stops", Kind: connectors.FieldRefs}, {Name: "up", Kind: connectors.FieldRef},
	}}
	if got := b.Checks().CheckSchema(schema); len(got) > 0 {
		t.Error(got)
	}
	schema.Fields[0].Kind, schema.Fields[1].Kind = connectors.FieldSet, connectors.FieldText
	if got := b.Checks().CheckSchema(schema); len(got) != 2 || got[0].Code != "binding.kind" {
		t.Errorf("text fields are accepted for references: %v", got)
	}
}

func TestRefsRejectTables(t *testing.T) {
	for _, field := range []string{`{field: up, map: {"1": "2"}}`, `{field: up, default: "1"}`, "{field: up, unmapped: clear}"} {
		_, findings := loadTreeBinding(t, "  parent: "+field+"\n")
		if len(findings) != 1 || findings[0].Code != "binding.invalid" || !strings.HasPrefix(findings[0].Message, "a ref field cannot have") {
			t.Errorf("%s: %v", field, findings)
		}
	}
}
