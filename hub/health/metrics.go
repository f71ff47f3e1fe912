package health

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/service"
	"github.com/entente-sync/entente/proto/build"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
	"github.com/entente-sync/entente/proto/wire"
)

// Sources are the parts of a node that are read at scrape time.
type Sources struct {
	Replica  *replica.Replica
	Fanout   *service.Fanout
	Agents   *service.Server
	Backups  *backup.Runner
	Presence *service.Presence

	Dir      string
	Ready    func() bool
	Problems func() []*adminv1.Problem
	// Certificate returns the node's current certificate, which chains to Roots.
	Certificate func() *tls.Certificate
	Roots       *x509.CertPool
	// Issuer returns the certificate of the node's intermediate CA, which is nil if it has none.
	Issuer func() (*x509.Certificate, error)
}

// Metrics holds the metrics of one node. It is a prometheus.Collector and is safe for
// concurrent use.
type Metrics struct {
	src        Sources // set by Register
	now        func() time.Time
	lastCommit atomic.Int64 // Unix milliseconds

	mu     sync.Mutex
	events Events

	ops, reseeded, webhooks, evictions         *prometheus.CounterVec
	reseedsCompleted, entries, attachmentBytes prometheus.Counter
	commit, fsync                              prometheus.Histogram

	collectors []prometheus.Collector
}

// NewMetrics returns unregistered metrics.
func NewMetrics(now func() time.Time) *Metrics {
	m := &Metrics{now: now}
	vec := func(name, help string, labels ...string) *prometheus.CounterVec {
		c := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "entente_hub_" + name, Help: help}, labels)
		m.collectors = append(m.collectors, c)
		return c
	}
	histogram := func(name, help string) prometheus.Histogram {
		h := prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "entente_hub_" + name, Help: help, Buckets: prometheus.ExponentialBuckets(0.00025, 2, 16),
		})
		m.collectors = append(m.collectors, h)
		return h
	}
	m.ops = vec("ops_total", "Ops that agents published to this node, by outcome and reason.", "outcome", "reason")
	m.reseeded = vec("reseeded_registers_total", "Registers that agents uploaded after a hub restore, by outcome and reason.", "outcome", "reason")
	m.webhooks = vec("webhook_relay_requests_total", "Webhook relay requests by result: relayed, or unknown if no agent on this node has the URL.", "result")
	m.evictions = vec("agent_port_refusals_total", "Agent port connections closed because of a connection limit.", "code")
	m.reseedsCompleted = vec("reseeds_completed_total", "Reseeds of a pact that an agent completed while this node was the leader.").WithLabelValues()
	m.entries = vec("raft_entries_committed_total", "Log entries that this node committed as the leader.").WithLabelValues()
	m.attachmentBytes = vec("attachment_bytes_total", "Attachment bytes relayed between agents.").WithLabelValues()
	m.commit = histogram("raft_commit_seconds", "Time from proposing a log entry to applying it, on the leader.")
	m.fsync = histogram("fsync_seconds", "Time to write and sync log entries to this node's disk.")
	for _, c := range []*prometheus.CounterVec{m.ops, m.reseeded} {
		c.WithLabelValues(wire.OutcomeApplied.String(), "")
	}
	return m
}

// Register adds the metrics that read src and registers m. Call it once.
func (m *Metrics) Register(r prometheus.Registerer, src Sources) error {
	m.src = src
	m.collectors = append(m.collectors, build.NewCollector("hub"), problem.NewCollector("hub", src.Problems))
	if err := r.Register(m); err != nil {
		return fmt.Errorf("register hub metrics: %w", err)
	}
	return nil
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(out chan<- *prometheus.Desc) {
	for _, c := range m.collectors {
		c.Describe(out)
	}
	for _, d := range []*prometheus.Desc{
		portRefusalsDesc,
		headDesc, registersDesc, lagOffsetsDesc, lagTimeDesc, progressDesc, storedDesc, storedLimitDesc, fullDesc,
		connectedDesc, expiryDesc, agentExpiryDesc,
	} {
		out <- d
	}
	for _, s := range m.samples(replica.Status{}) {
		out <- newDesc(s.name, s.help)
	}
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(out chan<- prometheus.Metric) {
	for _, c := range m.collectors {
		c.Collect(out)
	}
	m.collectNode(out)
	m.collectPacts(out)
	m.collectSites(out)
}

// ObserveEvent records that an event has just occurred.
func (m *Metrics) ObserveEvent(e Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.events[e] = m.now()
}

// Events returns when each event last occurred.
func (m *Metrics) Events() Events {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.events
}

// ObserveCommit records a log entry that this node committed as the leader.
func (m *Metrics) ObserveCommit(took time.Duration) {
	m.commit.Observe(took.Seconds())
	m.entries.Inc()
	m.lastCommit.Store(m.now().UnixMilli())
	if took > SlowCommit {
		m.ObserveEvent(EventSlowCommit)
	}
}

// ObserveSync records a write to the log.
func (m *Metrics) ObserveSync(took time.Duration) {
	m.fsync.Observe(took.Seconds())
	if took > SlowSync {
		m.ObserveEvent(EventSlowSync)
	}
}

// ObserveAttachmentChunk records relayed attachment bytes.
func (m *Metrics) ObserveAttachmentChunk(bytes int) { m.attachmentBytes.Add(float64(bytes)) }

// ObserveEviction records an agent port connection that was closed because of a limit.
func (m *Metrics) ObserveEviction(code string) { m.evictions.WithLabelValues(code).Inc() }

// ObserveWebhook records a request to the webhook relay.
func (m *Metrics) ObserveWebhook(result string) { m.webhooks.WithLabelValues(result).Inc() }

// ObservePublish records the results of a published batch.
func (m *Metrics) ObservePublish(b wire.BatchResult) { m.countResults(m.ops, b.Results) }

// ObserveReseed records the results of a reseed batch.
func (m *Metrics) ObserveReseed(b wire.BatchResult, completed bool) {
	m.countResults(m.reseeded, b.Results)
	if completed {
		m.reseedsCompleted.Inc()
	}
}

// countResults adds each run of equal results at once. Most batches are a single run.
func (m *Metrics) countResults(counter *prometheus.CounterVec, results []wire.OpResult) {
	for from := 0; from < len(results); {
		r, to := results[from], from+1
		for to < len(results) && results[to].Outcome == r.Outcome && results[to].Reason == r.Reason {
			to++
		}
		reason := r.Reason
		switch {
		case reason == wire.ReasonHubBusy:
			m.ObserveEvent(EventBusy)
		case reason == wire.ReasonStampFuture:
			m.ObserveEvent(EventFutureStamp)
		case reason != "" && !reason.Known():
			reason = otherLabel
		}
		counter.WithLabelValues(r.Outcome.String(), string(reason)).Add(float64(to - from))
		from = to
	}
}

// otherLabel is the label value for everything beyond a label's limit.
const otherLabel = "other"

func newDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("entente_"+name, help, labels, nil)
}

func gauge(desc *prometheus.Desc, value float64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, labels...)
}

// timestamp returns t in Unix seconds, or NaN for the zero time. A 0 would make the event seem decades old.
func timestamp(t time.Time) float64 {
	if t.IsZero() {
		return math.NaN()
	}
	return float64(t.UnixMilli()) / 1e3
}

// omitZero returns v, or NaN if v is 0. It is for values in which 0 means "never" or "none".
func omitZero(v float64) float64 {
	if v == 0 {
		return math.NaN()
	}
	return v
}
