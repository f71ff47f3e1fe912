package builtin_test

import (
	"net/http/httptest"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

func TestContactBindingsFitSimulators(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	_, p, err := builtin.Pact("contact", "contact", "acme", "globex")
	check(t, err)
	for name, want := range map[string]int{"hubspot": 2, "mailchimp": 3, "salesforce": 4} {
		t.Run(name, func(t *testing.T) {
			d, _ := simulators.Lookup(name)
			sim := simkit.New(d, simkit.Config{})
			defer sim.Close()
			server := httptest.NewServer(sim)
			defer server.Close()
			target := builtin.Target{Name: "main", Connection: "main", Spec: specs[name]}
			if !sim.HasTracker() {
				target.Scope = d.Scope
			}
			conn, err := target.Spec.Open(connectors.Env{Name: "main", URL: server.URL, Auth: d.SyncAuth, RatePerSecond: 1e6})
			check(t, err)
			defer conn.Close()

			text, err := builtin.Binding(p, target)
			check(t, err)
			bindings, findings := binding.LoadAll("binding.yaml", text, p)
			for _, b := range bindings {
				object, err := conn.Object(connectors.ObjectConfig{Type: b.Object(), Scope: parse(t, target.Spec.Scope, b.Scope())})
				check(t, err)
				schema, err := object.(connectors.Discoverer).Discover(t.Context())
				check(t, err)
				findings = append(findings, b.Checks().TestFindings()...)
				findings = append(findings, b.Checks().CheckSchema(schema)...)
				findings = append(findings, b.Checks().CheckWrites(object.Capabilities())...)
			}
			if len(findings) > 0 || len(bindings) != want {
				t.Errorf("got %d bindings, want %d; findings: %v", len(bindings), want, findings)
			}
		})
	}
}
