package metrics

import (
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestAScrapeDoesNotWaitForAStuckAgent(t *testing.T) {
	m, registry := NewMetrics(func() Process { return Process{} }, func() []*adminv1.Problem { return nil }), prometheus.NewRegistry()
	registry.MustRegister(m)
	scrape := func() string {
		w := httptest.NewRecorder()
		MetricsHandler(registry).ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		return w.Body.String()
	}
	want := func(stale string, holds bool) {
		t.Helper()
		if body := scrape(); !strings.Contains(body, "\nentente_agent_status_stale "+stale) || strings.Contains(body, "\nentente_agent_holds 7") != holds {
			t.Errorf("want status_stale %s and holds %v:\n%s", stale, holds, body)
		}
	}
	var calls atomic.Int32
	release := make(chan struct{})
	m.Attach(func() (*adminv1.AgentStatus, error) {
		if calls.Add(1) > 1 {
			<-release
		}
		return &adminv1.AgentStatus{Holds: 7}, nil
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
