package builtin_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/connectors"
)

func TestBindingHasOneDocumentForEachRecordType(t *testing.T) {
	_, p, err := builtin.Pact("contact", "contact", "acme", "globex")
	check(t, err)
	spec := connectors.Spec{Name: "crm", Bindings: func(string, any) []connectors.ReadyBinding {
		return []connectors.ReadyBinding{
			{Body: "fields:\n  email: mail\n  company: account\n"},
			{Record: "company", Object: "account", Scope: map[string]string{"kind": "b2b"}, Body: "fields:\n  name: name\n"},
		}
	}}
	text, err := builtin.Binding(p, builtin.Target{Site: "acme", Name: "acme-crm", Connection: "crm", Spec: spec, Scope: map[string]string{"region": "eu"}})
	check(t, err)
	all, findings := binding.LoadAll("crm.yaml", text, p)
	var systems []string
	for _, b := range all {
		systems = append(systems, b.System())
	}
	if len(findings) > 0 || !slices.Equal(systems, []string{"crm-contact", "crm-contact-company"}) {
		t.Fatalf("systems %q, findings %v in\n%s", systems, findings, text)
	}
	if targets, _ := all[0].Targets(all); targets["company"] != systems[1] || all[1].Object() != "account" || len(all[1].Scope()) != 2 {
		t.Errorf("targets %v in\n%s", targets, text)
	}
	p.Related = p.Related[1:]
	if got := builtin.Identify(p); got != "" {
		t.Errorf("a pact without one of the types is identified as %q", got)
	}
}
