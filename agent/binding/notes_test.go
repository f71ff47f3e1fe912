package binding_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/connectors"
)

func TestLinkFieldIsChecked(t *testing.T) {
	p, findings := pactfile.Load("pact.yaml", []byte(`apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
fields:
  title: {type: text}
`))
	if p == nil {
		t.Fatal(findings)
	}
	schema := connectors.Schema{Fields: []connectors.FieldSchema{
		{Name: "due", Kind: connectors.FieldDate},
		{Name: "id", Kind: connectors.FieldText, ReadOnly: true},
		{Name: "partner", Kind: connectors.FieldText},
		{Name: "summary", Kind: connectors.FieldText},
	}}
	for field, want := range map[string]string{
		"partner": "", "summary": "binding.local_field", "none": "binding.local_field", "id": "binding.direction", "due": "binding.kind",
	} {
		b, findings := binding.Load("binding.yaml", []byte(`apiVersion: entente/v1
kind: Binding
metadata: {name: desk}
pact: tickets@1
system: {name: desk}
fields: {title: summary}
notes: {link_field: `+field+"}\n"), p)
		if b != nil {
			findings = b.Checks().CheckSchema(schema)
		}
		got := ""
		if len(findings) > 0 {
			got = findings[0].Code
		}
		if got != want || b != nil && !b.Notes().Links {
			t.Errorf("link_field %s: got %v, want the code %q", field, findings, want)
		}
	}
}
