package metrics

import (
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// newScraper returns a collector, and a function that returns its metrics as text.
func newScraper() (*Metrics, func() string) {
	m, registry := NewMetrics(func() Process { return Process{} }, func() []*adminv1.Problem { return nil }), prometheus.NewRegistry()
	registry.MustRegister(m)
	return m, func() string {
		w := httptest.NewRecorder()
		MetricsHandler(registry).ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		return w.Body.String()
	}
}

func TestSeriesNameTheirSyncAndAddUp(t *testing.T) {
	m, scrape := newScraper()
	status := &Status{
		Agent: &adminv1.AgentStatus{
			Pacts: []*adminv1.PactStatus{{Pact: "tickets", Partners: []*adminv1.PartnerStatus{{Site: "globex"}}}},
			Systems: []*adminv1.SystemStatus{
				{Pact: "tickets", System: "desk", Job: &adminv1.JobProgress{Listed: 10, Done: 4, Waiting: 6}}, {Pact: "contacts", System: "crm"},
			},
			Connections: []*adminv1.ConnectionStatus{{Webhooks: &adminv1.WebhookStatus{Registrations: []*adminv1.WebhookRegistration{{System: "desk"}}}}},
		},
		Holds: map[string]map[string]int{"desk": {"value.unmapped": 2, "system.denied": 1}, "": {"op.forged": 5}},
	}
	m.Attach(func() (*Status, error) { return status, nil }, Scope{Systems: map[string]crdt.Pact{"desk": "tickets", "crm": "contacts"}})
	m.Count(effect.Notice{Kind: effect.NoticeShared, System: "desk"})
	text := scrape()
	for _, want := range []string{
		`holds{pact="tickets",system="desk"} 3`, `holds{pact="contacts",system="crm"} 0`, `holds{pact="",system=""} 5`,
		`holds_by_code{code="value.unmapped",pact="tickets",system="desk"} 2`, `events_total{kind="shared",pact="tickets",system="desk"} 1`,
		`webhook_registered{pact="tickets",system="desk"} 0`,
		`backfill_records{pact="tickets",state="done",system="desk"} 4`, `backfill_records{pact="tickets",state="waiting",system="desk"} 6`,
	} {
		if !strings.Contains(text, "\n"+prefix+want+"\n") {
			t.Errorf("there is no %s", want)
		}
	}
	// Nothing has happened yet, so there is no time to report. A total beside its parts would count twice.
	for _, unwanted := range []string{"_timestamp_seconds", `state="listed"`} {
		if strings.Contains(text, unwanted) {
			t.Errorf("the metrics have %s:\n%s", unwanted, text)
		}
	}
}

func TestAScrapeDoesNotWaitForAStuckAgent(t *testing.T) {
	m, scrape := newScraper()
	want := func(stale string, steps bool) {
		t.Helper()
		if body := scrape(); !strings.Contains(body, "\nentente_agent_status_stale "+stale) || strings.Contains(body, "\nentente_agent_steps_total 7") != steps {
			t.Errorf("want status_stale %s and steps %v:\n%s", stale, steps, body)
		}
	}
	var calls atomic.Int32
	release := make(chan struct{})
	m.Attach(func() (*Status, error) {
		if calls.Add(1) > 1 {
			<-release
		}
		return &Status{Agent: &adminv1.AgentStatus{Steps: 7}}, nil
	}, Scope{})
	m.timeout = time.Minute
	want("0", true)
	m.timeout = time.Millisecond
	want("1", true)
	want("1", true)
	close(release)
	m.Detach()
	if n := calls.Load(); n != 2 {
		t.Errorf("%d calls, want 2: scrapes must share a call that is stuck", n)
	}
	want("1", true)
	m.Forget()
	want("0", false)
}
