package simulators_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
	"github.com/entente-sync/entente/crdt/value"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestWebhooksOmitContentAndAreDeleted(t *testing.T) {
	specs, err := all.Specs()
	must(t, err)
	registrars := map[string]bool{}
	for _, name := range simulators.Names(simulators.All(), simulators.Editors()) {
		t.Run(name, func(t *testing.T) {
			def, _ := simulators.Lookup(name)
			d, sim := conformance.Simulated(t, specs[def.Connector], def, simkit.Config{Quota: -1, Admin: true}, nil)
			conn, err := d.Spec.Open(d.Scope.Env)
			must(t, err)
			defer conn.Close()
			object, err := conn.Object(d.Scope.Object)
			must(t, err)
			if r, ok := object.(connectors.WebhookRegistrar); ok {
				registrars[def.Connector] = true
				testWebhooks(t, sim, r, connectors.CanOmitWebhookContent(conn, false))
			}
		})
	}
	if len(registrars) < 9 {
		t.Errorf("only %v register webhooks", registrars)
	}
}

func testWebhooks(t *testing.T, sim *simkit.Server, r connectors.WebhookRegistrar, omits bool) {
	requests := make(chan [2]string, 100)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		dump, _ := httputil.DumpRequest(r, true)
		requests <- [2]string{r.URL.Path, string(dump)}
	}))
	defer listener.Close()
	records := 0
	// deliveries creates a record, and returns the resulting requests by path.
	deliveries := func() map[string]string {
		records++
		must(t, createRecord(sim, fmt.Sprint("private", records)))
		sim.Deliver(listener.URL+"/end", nil, nil) // deliveries are in order
		byPath := map[string]string{}
		for r := <-requests; r[0] != "/end"; r = <-requests {
			byPath[r[0]] += r[1]
		}
		return byPath
	}
	register := func(path string, omit bool) {
		_, err := r.RegisterWebhook(t.Context(), connectors.Webhook{URL: listener.URL + path, Secret: connectors.NewSecret("s3cret" + path), OmitContent: omit})
		must(t, err)
	}
	register("/other", false)
	register("/relay", false)
	if got := deliveries()["/relay"]; got == "" || omits && !strings.Contains(got, "private") {
		t.Fatalf("an ordinary webhook got %q, want the record", got)
	}
	if omits {
		register("/relay", true)
		register("/relay", true)
		if got := deliveries()["/relay"]; got == "" || strings.Contains(got, "private") || strings.Contains(got, "s3cret") {
			t.Errorf("got %q, want a delivery without content", got)
		}
	}
	for range 2 {
		must(t, r.UnregisterWebhook(t.Context(), listener.URL+"/relay"))
	}
	if got := deliveries(); got["/relay"] != "" || got["/other"] == "" {
		t.Errorf("after the deletion got %q, want deliveries only to /other", got)
	}
	sim.Use(func(tracker simkit.Tracker) {
		if a, ok := tracker.(*zendesksim.Account); ok && a.TriggerCount() > 0 {
			t.Error("a trigger is left")
		}
	})
}

// createRecord creates a record of the connector's default object.
func createRecord(sim *simkit.Server, text string) (err error) {
	if sim.HasTracker() {
		sim.Use(func(tracker simkit.Tracker) {
			_, err = tracker.Create(map[string]string{"title": text, "description": text})
		})
		return err
	}
	sim.Edit(func(e simkit.Editor) {
		for _, kind := range e.Types() {
			if kind.Record == "product" {
				_, err = e.CreateRow(kind.Pact, kind.Record, map[string]value.Value{"title": value.Text(text)})
				return
			}
		}
		_, err = e.CreateRow("contact", "contact", map[string]value.Value{"email": value.Text(text + "@example.org")})
	})
	return err
}
