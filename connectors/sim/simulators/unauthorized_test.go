package simulators_test

import (
	"net/http"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt/value"
)

// These vendors also answer 401 to valid credentials that lack a scope, a policy or a permission.
func TestUnauthorizedCallPausesOnlyIfTheCredentialsAreBad(t *testing.T) {
	specs, err := all.Specs()
	if err != nil {
		t.Fatal(err)
	}
	for name, title := range map[string]string{
		"azuredevops": "System.Title", "jira": "summary", "jira-datacenter": "summary", "servicedeskplus": "subject",
		"servicenow": "short_description", "woocommerce": "name",
	} {
		t.Run(name, func(t *testing.T) {
			def, _ := simulators.Lookup(name)
			d, sim := conformance.Simulated(t, specs[def.Connector], def, simkit.Config{Quota: -1}, func(h http.Handler) http.Handler { return h })
			conn, err := d.Spec.Open(d.Scope.Env)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			o, err := conn.Object(d.Scope.Object)
			if err != nil {
				t.Fatal(err)
			}
			create := connectors.Write{Kind: connectors.WriteCreate, Fields: map[string]value.Value{title: value.Text("Printer")}}
			for kind, want := range map[simkit.Kind]connectors.Class{simkit.KindWrite: connectors.ClassDenied, "": connectors.ClassUnauthenticated} {
				sim.SetFaults(simkit.Fault{Type: simkit.FaultUnauthorized, Kind: kind})
				if err := connectors.WriteOne(t.Context(), o.(connectors.Sink), create).Err; connectors.ClassOf(err) != want {
					t.Errorf("401 for the calls of kind %q: got %v, want %s", kind, err, want)
				}
			}
		})
	}
}
