package hub_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
)

// A node reports each pact's head and subscriber lag, and aggregates pacts beyond the label limit.
// There is no lag series without a subscriber.
func TestPactMetrics(t *testing.T) {
	pacts := tickets()
	for i := range 150 { // "tickets" sorts after these, so it is aggregated
		p := *pacts[0]
		p.Name = crdt.Pact(fmt.Sprintf("pact-%03d", i))
		pacts = append(pacts, &p)
	}
	c := hubtest.Start(t, 1, pacts, nil)
	h := c.Leader().Hub()
	if err := newPublisher(c, acme).publish(t.Context(), 1, 7); err != nil { // to the pact "tickets"
		t.Fatal(err)
	}
	feed, err := c.Client(c.Nodes()[0], acme).Subscribe(t.Context(), "pact-007", crdt.Position{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := feed.Recv(); err != nil {
		t.Fatal(err)
	}
	var text string
	hubtest.Eventually(t, "subscriber that waits at the head", func() bool {
		text = scrape(h)
		return strings.Contains(text, `entente_hub_feed_lag_seconds{pact="pact-007",site="acme"} 0`+"\n") &&
			strings.Contains(text, `entente_hub_feed_last_progress_timestamp_seconds{pact="pact-007",site="acme"} `)
	})
	for _, want := range []string{
		`entente_hub_pact_head_offset{pact="pact-007"} 0`, `entente_hub_pact_registers{pact="other"} 7`,
		`entente_hub_feed_lag_offsets{pact="pact-007",site="acme"} 0`,
	} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no %s", want)
		}
	}
	for name, want := range map[string]int{
		"hub_pact_head_offset": 101, "hub_pact_registers": 101, "hub_feed_lag_offsets": 1, "hub_feed_lag_seconds": 1,
		"hub_feed_last_progress_timestamp_seconds": 1, // the other members were never sent anything
	} {
		if n := strings.Count(text, "\nentente_"+name+"{"); n != want {
			t.Errorf("%d series of %s for 151 pacts, want %d", n, name, want)
		}
	}
}
