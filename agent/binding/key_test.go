package binding_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

func TestNaturalKeyMustBeMapped(t *testing.T) {
	p := &pact.Pact{
		Name: "stock", Version: 1, Members: []crdt.Site{"acme", "globex"}, Record: "item", Key: []crdt.Field{"sku"},
		Fields: []pact.Field{{Name: "name", Type: pact.TypeText}, {Name: "sku", Type: pact.TypeText, Required: true}},
	}
	text := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: stock@1\nsystem: {name: shop}\nfields:\n  name: label\n"
	b, findings := binding.Load("b.yaml", []byte(text), p)
	if b != nil || !slices.ContainsFunc(findings, func(f binding.Finding) bool {
		return f.Code == "binding.required" && strings.HasPrefix(f.Message, "sku ")
	}) {
		t.Errorf("findings %+v", findings)
	}
	if _, findings = binding.Load("b.yaml", []byte(text+"  sku: number\n"), p); len(findings) > 0 {
		t.Errorf("findings %+v", findings)
	}
}
