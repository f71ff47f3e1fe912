package agent

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

func TestMetricsPassLintAndDoNotGrowWithRecords(t *testing.T) {
	desk, registry := newDesk(), prometheus.NewRegistry()
	c := newConfig(t, &hub{}, desk)
	c.Metrics = registry
	a := start(t, c)
	a.waitUntilIdle(0)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	before := countSeries(families)
	for range 50 {
		desk.Create("ana", titled("printer"), time.Time{})
	}
	a.waitUntilIdle(50)
	eventually(t, "50 counted events", func() bool { // they are counted after the commit
		_, body := a.get("/metrics")
		return strings.Contains(body, fmt.Sprintf(`entente_agent_events_total{kind=%q,pact="tickets",system="desk"} 50`, effect.NoticeShared))
	})
	a.wantMetrics(`entente_agent_linked_records{pact="tickets",system="desk"} 50`, `entente_agent_brake_engaged{kind="create_out",pact="tickets",system="desk"} 0`)
	families, err = registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	if problems, err := promlint.NewWithMetricFamilies(families).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("lint: %v, %v", problems, err)
	}
	if series := countSeries(families); series != before {
		t.Errorf("%d series with records, %d without", series, before)
	}
	a.stop()
	if families, err := registry.Gather(); err != nil || len(families) != 0 {
		t.Errorf("after Close: %v, %v", families, err)
	}
}

// countSeries leaves out times, which appear with their first event.
func countSeries(families []*dto.MetricFamily) (n int) {
	for _, f := range families {
		if !strings.HasSuffix(f.GetName(), "_timestamp_seconds") {
			n += len(f.GetMetric())
		}
	}
	return n
}

// metric returns the value of a series, whose name lacks the prefix "entente_agent_", or NaN.
func (a *runningAgent) metric(series string) float64 {
	_, body := a.get("/metrics")
	_, rest, _ := strings.Cut(body, "\nentente_agent_"+series+" ")
	text, _, _ := strings.Cut(rest, "\n")
	if v, err := strconv.ParseFloat(text, 64); err == nil {
		return v
	}
	return math.NaN()
}

func (a *runningAgent) awaitMetric(series string, want float64) {
	a.t.Helper()
	eventually(a.t, fmt.Sprintf("%s to be %v", series, want), func() bool { return a.metric(series) == want })
}

func (a *runningAgent) awaitMetricAbove(series string, limit float64) {
	a.t.Helper()
	eventually(a.t, fmt.Sprintf("%s to exceed %v", series, limit), func() bool { return a.metric(series) > limit })
}

// awaitProblem waits until the metrics have a problem. A severity of "" waits until they have none with that code.
func (a *runningAgent) awaitProblem(severity, code string) {
	a.t.Helper()
	eventually(a.t, fmt.Sprintf("%s with the severity %q", code, severity), func() bool {
		_, body := a.get("/metrics")
		_, rest, _ := strings.Cut(body, `entente_problem{code="`+code+`",role="agent",severity="`)
		got, _, _ := strings.Cut(rest, `"`)
		return got == severity
	})
}

// outage is a system that can be switched off.
type outage struct {
	*memory.Connector
	down atomic.Bool
}

func (o *outage) Check(context.Context) error {
	if o.down.Load() {
		return &connectors.Error{Class: connectors.ClassUnavailable, Status: 503}
	}
	return nil
}

func (o *outage) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	if err := o.Check(ctx); err != nil {
		return connectors.Page{}, err
	}
	return o.Connector.Changes(ctx, q)
}

func (o *outage) Write(ctx context.Context, writes []connectors.Write) []connectors.WriteResult {
	if err := o.Check(ctx); err != nil {
		return slices.Repeat([]connectors.WriteResult{{Err: err}}, len(writes))
	}
	return o.Connector.Write(ctx, writes)
}

const (
	ofDesk     = `{pact="tickets",system="desk"}`
	pendingAge = "pending_oldest_age_seconds" + ofDesk
	lagCount   = "sync_lag_seconds_count" + ofDesk
)

func TestLagMetricsFollowAChangeFromThePartner(t *testing.T) {
	t.Parallel()
	h, theirs := &hub{}, memory.New(memory.Config{Name: "desk", Now: time.Now})
	ours := &outage{Connector: memory.New(memory.Config{Name: "desk", Now: time.Now}).Connector()}
	c, partner := newConfig(t, h, newDesk()), newConfig(t, h, theirs)
	c.Systems[0].Object, partner.Site = ours, "globex"
	a, b := start(t, c), start(t, partner)
	a.waitUntilIdle(0)
	b.waitUntilIdle(0)
	a.wantMetrics("entente_agent_"+lagCount+" 0", "entente_agent_holds"+ofDesk+" 0", `entente_agent_conflicts_total{pact="tickets"} 0`)
	if at := a.metric("last_write_timestamp_seconds" + ofDesk); !math.IsNaN(at) {
		t.Errorf("the last write was at %v, but there was none", at)
	}

	theirs.Create("ana", titled("printer"), time.Time{})
	a.awaitMetric(lagCount, 1)
	a.awaitMetric(pendingAge, 0)
	a.awaitMetricAbove("last_write_timestamp_seconds"+ofDesk, 0)
	a.awaitMetricAbove(`ops_received_total{pact="tickets"}`, 0)
	b.awaitMetricAbove(`ops_sent_total{pact="tickets"}`, 0)

	ours.down.Store(true)
	a.awaitMetric("system_up"+ofDesk, 0)
	a.awaitProblem("info", "system.unavailable")
	theirs.Create("ana", titled("scanner"), time.Time{})
	a.awaitMetricAbove(pendingAge, 2)
	ours.down.Store(false)
	a.awaitMetric(lagCount, 2)
	if sum := a.metric("sync_lag_seconds_sum" + ofDesk); sum < 2 {
		t.Errorf("the lag adds up to %v s, but one change waited for 2 s", sum)
	}
	a.awaitMetric(pendingAge, 0)

	h.deferOps.Store(true)
	theirs.Create("ana", titled("monitor"), time.Time{})
	b.awaitMetricAbove(`outbox_oldest_age_seconds{pact="tickets"}`, 0)

	// A change that is stuck still shows after a restart.
	ours.down.Store(true)
	h.deferOps.Store(false)
	b.awaitMetric(`outbox_oldest_age_seconds{pact="tickets"}`, 0)
	a.awaitMetricAbove(pendingAge, 0)
	a.stop()
	a = start(t, c)
	a.awaitMetricAbove(pendingAge, 0)
	a.wantMetrics("entente_agent_system_up" + ofDesk + " 0")
}

// brokenWrites is a system that answers every write with an empty HTTP 500 while broken is set.
type brokenWrites struct {
	*memory.Connector
	broken atomic.Bool
}

func (b *brokenWrites) Write(ctx context.Context, writes []connectors.Write) []connectors.WriteResult {
	if !b.broken.Load() {
		return b.Connector.Write(ctx, writes)
	}
	return slices.Repeat([]connectors.WriteResult{{Err: &connectors.Error{Class: connectors.ClassAmbiguous, Status: 500}}}, len(writes))
}

func TestASystemThatFailsEveryWriteIsReported(t *testing.T) {
	t.Parallel()
	h, theirs := &hub{}, memory.New(memory.Config{Name: "desk", Now: time.Now})
	ours := &brokenWrites{Connector: memory.New(memory.Config{Name: "desk", Now: time.Now}).Connector()}
	ours.broken.Store(true)
	c, partner := newConfig(t, h, newDesk()), newConfig(t, h, theirs)
	c.Systems[0].Object, partner.Site = ours, "globex"
	var ahead atomic.Int64
	c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	a, b := start(t, c), start(t, partner)
	a.waitUntilIdle(0)
	b.waitUntilIdle(0)

	theirs.Create("ana", titled("printer"), time.Time{})
	a.awaitMetricAbove(`events_total{kind="in_doubt",pact="tickets",system="desk"}`, 0)
	a.awaitProblem("info", "system.ambiguous")
	theirs.Create("ana", titled("scanner"), time.Time{})
	theirs.Create("ana", titled("monitor"), time.Time{})
	a.waitFor("failing writes", func(s *adminv1.AgentStatus) bool {
		return strings.Contains(admin.ProblemText(s), "all recent writes failed")
	})
	ahead.Store(int64(20 * time.Second))
	a.awaitProblem("critical", "system.ambiguous")
	status, err := a.agent.status.Status()
	if err != nil {
		t.Fatal(err)
	}
	if got := status.Systems[0].LastFailure.GetMessage(); got != "HTTP 500" {
		t.Errorf("the cause of the last failure is %q", got)
	}
	if got := problem.Line(status.Problems[0]); status.Ready || !strings.Contains(got, "critical: system desk: all recent writes failed") {
		t.Errorf("ready: %v, first problem: %s", status.Ready, got)
	}
	if a.agent.status.Syncing(a.agent.hubs[0].Uplink.Status())["tickets"] {
		t.Error("the agent reports to its partners that it syncs")
	}

	ours.broken.Store(false)
	theirs.Create("ana", titled("keyboard"), time.Time{})
	a.waitFor("a successful write", func(s *adminv1.AgentStatus) bool { return s.Ready && !s.Systems[0].WritesFailing })
}

// writeOnly hides all methods of a system but those of a Sink and a Checker.
type writeOnly struct {
	connectors.Object
	connectors.Sink
	connectors.Checker
}

func TestAnIdleWriteOnlySystemIsProbed(t *testing.T) {
	t.Parallel()
	system := &outage{Connector: newDesk().Connector()}
	system.down.Store(true)
	c := newConfig(t, &hub{}, newDesk())
	c.ProbeInterval = 10 * time.Millisecond
	c.Systems[0].Object, c.Systems[0].Binding = writeOnly{system, system, system}, loadBinding(t, bindingText+"write_only: true\n", c.Pacts[0])
	a := start(t, c)
	a.awaitMetric("system_up"+ofDesk, 0)
	system.down.Store(false)
	a.awaitMetric("system_up"+ofDesk, 1)
}

func TestSeriesOfARemovedSystemDisappear(t *testing.T) {
	t.Parallel()
	s := startSite(t, nil)
	if metrics := s.metrics(); !strings.Contains(metrics, `entente_agent_info{agent="main",site="acme"} 1`) {
		t.Errorf("an agent without pacts lacks its basic metrics:\n%s", metrics)
	}
	s.mu.Lock()
	s.pacts = append(s.pacts, ticketsPact(t))
	s.mu.Unlock()
	s.changed <- struct{}{}
	s.save("crm", bindingOf("crm"))
	eventually(t, "the series of crm", func() bool {
		return strings.Contains(s.metrics(), `sync_lag_seconds_count{pact="tickets",system="crm"}`)
	})
	const unbound = `entente_problem{code="binding.none",role="agent",severity="warning",subject="tickets"} 1`
	eventually(t, "one binding", func() bool { return !strings.Contains(s.metrics(), unbound) })
	s.save("crm", "")
	eventually(t, "no binding", func() bool { return strings.Contains(s.metrics(), unbound) })
	eventually(t, "the series of crm to disappear", func() bool { return !strings.Contains(s.metrics(), `"crm"`) })
}

// hiddenComments is a system whose ACLs hide the comments while hidden is set.
type hiddenComments struct {
	*memory.Connector
	hidden atomic.Bool
}

func (h *hiddenComments) Check(context.Context) error {
	if h.hidden.Load() {
		return &connectors.Error{Class: connectors.ClassInvalid, Message: "ACLs hide rows of the journal"}
	}
	return nil
}

func (h *hiddenComments) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	page, err := h.Connector.Changes(ctx, q)
	for i := range page.Items {
		page.Items[i].Record = nil // so that it is read
	}
	return page, err
}

func (h *hiddenComments) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	results := h.Connector.Read(ctx, keys, sel)
	for i := range results {
		results[i].Record.Partial = []connectors.Collection{connectors.Comments}
	}
	return results
}

func TestHiddenCommentsAreAProblem(t *testing.T) {
	t.Parallel()
	desk := newDesk()
	ours := &hiddenComments{Connector: desk.Connector()}
	ours.hidden.Store(true)
	h := &hub{}
	c := newConfig(t, h, desk)
	p := c.Pacts[0]
	p.Fields = append([]pact.Field{{Name: "comments", Type: pact.TypeComments, Since: 1}}, p.Fields...)
	h.document, c.Systems[0].Binding = p.Encode(), loadBinding(t, bindingText+"  comments: comments\n", p)
	c.Systems[0].Object, c.ProbeInterval = ours, 30*time.Millisecond
	a := start(t, c)
	desk.Create("ana", titled("printer"), time.Time{})
	a.waitFor("the vendor's reason", func(s *adminv1.AgentStatus) bool { return strings.Contains(admin.ProblemText(s), "ACLs hide rows") })
	a.awaitProblem("warning", admin.CodeEntriesHidden)
	ours.hidden.Store(false)
	a.awaitProblem("", admin.CodeEntriesHidden)
}
