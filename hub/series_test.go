//go:build servers

package hub_test

import (
	"fmt"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// Pact and site names that a client invents create no metric series. The metrics also pass
// promlint.
func TestSeriesAreBounded(t *testing.T) {
	registry := prometheus.NewRegistry()
	c := hubtest.Start(t, 1, tickets(), func(cfg *hub.Config) { cfg.Metrics = registry })
	node := c.Leader()
	if err := newPublisher(c, acme).publish(t.Context(), 1, 7); err != nil {
		t.Fatal(err)
	}
	const names, publishes, sites = 100_000, 300, 20
	client := c.Client(node, acme)
	for from := 0; from < names; from += wire.MaxPacts {
		request := wire.HandshakeRequest{Incarnation: 1}
		for i := range min(wire.MaxPacts, names-from) {
			request.Pacts = append(request.Pacts, crdt.Pact(fmt.Sprintf("hostile-%d", from+i)))
		}
		if w, err := client.Handshake(t.Context(), request); err != nil || len(w.Pacts) != len(request.Pacts) {
			t.Fatalf("handshake at %d: %d results, %v", from, len(w.Pacts), err)
		}
	}
	refused := 0
	for i := range publishes {
		b := batch(acme, epochOf(c), 8, 1)
		b.Pact = crdt.Pact(fmt.Sprintf("hostile-%d", i))
		b.Ops[0].Key.Pact = b.Pact
		r, err := publishOnce(t.Context(), client, b)
		if err != nil || r.Results[0].Outcome != wire.OutcomeApplied {
			refused++
		}
	}
	for i := range sites {
		agent := identity.Agent{Site: crdt.Site(fmt.Sprintf("site-%d", i)), Name: "main"}
		if r, err := publishOnce(t.Context(), c.Client(node, agent), batch(agent, epochOf(c), 1, 1)); err != nil || r.Results[0].Outcome != wire.OutcomeApplied {
			refused++
		}
	}
	if refused != publishes+sites {
		t.Errorf("%d of %d made-up names were refused", refused, publishes+sites)
	}
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	if problems, err := promlint.NewWithMetricFamilies(families).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("promlint: %v, %v", problems, err)
	}
	series := 0
	for _, f := range families {
		series += len(f.GetMetric())
	}
	const maxSeries = 72 // a few dozen unlabeled metrics, plus the op outcomes that occurred
	if series > maxSeries || series < 20 {
		t.Errorf("%d series, want 20 to %d", series, maxSeries)
	}
	t.Logf("%d series after %d names", series, names)
}
