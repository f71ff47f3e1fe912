package metrics

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/build"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// statusTimeout is how long a scrape waits for the agent's status. Prometheus gives up after 10 s.
const statusTimeout = 3 * time.Second

// Process is the state of an agent's process that does not depend on its store.
type Process struct {
	Site  crdt.Site
	Agent crdt.AgentName
	// CertificateExpiry and RootExpiry are zero if they are unknown.
	CertificateExpiry, RootExpiry time.Time
	Pacts                         PactCounts
}

// PactCounts counts an agent's pacts by state.
type PactCounts struct {
	// Pending pacts wait for a signature, a key or an invitation, or are suspended. Ended ones include
	// those that the agent has left or was removed from.
	Active, Pending, Ended int
	// Proposals counts the proposed versions that need this site's answer.
	Proposals int
}

var (
	infoDesc   = desc("info", "Always 1. The labels name the agent.", "site", "agent")
	expiryDesc = desc("certificate_expiry_timestamp_seconds", "Expiry time of the agent's certificate (agent) or of the hub's root CA (root).", "certificate")
	pactsDesc  = desc("pacts", "Pacts by state: active, pending or ended.", "state")
	staleDesc  = desc("status_stale", "1 if the agent is reloading, or its state could not be read within 3 seconds. Gauges then repeat their last values.")

	proposalsDesc = desc("proposals_pending", "Proposed versions of pacts that need this site's answer.")
)

// Status is the state of an agent that is read from its store.
type Status struct {
	Agent *adminv1.AgentStatus
	// Holds counts the holds that need an operator, by system and then by code.
	Holds map[string]map[string]int
	// Inbox has the items that need a person.
	Inbox []*adminv1.InboxItem
}

// Scope names what an agent runs, and thereby the series of its counters.
type Scope struct {
	Pacts   []crdt.Pact
	Systems map[string]crdt.Pact
}

// Metrics is the prometheus.Collector of an agent's process. It outlives the agents that the process
// builds one after another, so that counters survive a reload. It is safe for concurrent use.
type Metrics struct {
	process  func() Process
	problems *problem.Collector
	build    prometheus.Collector
	timeout  time.Duration

	events, sent, received, conflicts *prometheus.CounterVec
	lag                               *prometheus.HistogramVec

	mu      sync.Mutex
	scope   Scope
	status  func() (*Status, error) // nil while no agent is attached
	reading *read                   // the call of status in progress, or nil
	last    *Status                 // nil if there is none
}

// read is one call for the status, which concurrent scrapes share.
type read struct {
	done chan struct{}
	ok   bool
}

// NewMetrics returns the collector. Each scrape calls process and, after it has read the status, problems.
// Neither may block.
func NewMetrics(process func() Process, problems func() []*adminv1.Problem) *Metrics {
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: prefix + name, Help: help}, labels)
	}
	return &Metrics{
		process: process, problems: problem.NewCollector("agent", problems), build: build.NewCollector("agent"), timeout: statusTimeout,
		events:    counter("events_total", "Sync events by kind, such as edited, shared, created, confirmed, held and braked.", "pact", "system", "kind"),
		sent:      counter("ops_sent_total", "Ops of this agent that the hub has acknowledged.", "pact"),
		received:  counter("ops_received_total", "Ops of other agents that this agent has read from the feed.", "pact"),
		conflicts: counter("conflicts_total", "Conflicts that this agent has learned of, whichever site lost.", "pact"),
		lag: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    prefix + "sync_lag_seconds",
			Help:    "Time from an edit in its source system to the confirmed write to this system. Only live changes count.",
			Buckets: []float64{.25, .5, 1, 2.5, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600, 4 * 3600, 24 * 3600},
		}, []string{"pact", "system"}),
	}
}

// Attach makes scrapes read an agent's status. It creates the counters of scope, and deletes those of
// other pacts and systems. No other agent may be attached.
func (m *Metrics) Attach(status func() (*Status, error), scope Scope) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for system, pact := range m.scope.Systems {
		if scope.Systems[system] != pact {
			m.events.DeletePartialMatch(prometheus.Labels{"system": system})
			m.lag.DeleteLabelValues(string(pact), system)
		}
	}
	for system, pact := range scope.Systems {
		m.lag.WithLabelValues(string(pact), system)
		for _, kind := range []effect.NoticeKind{
			effect.NoticeEdit, effect.NoticeShared, effect.NoticeCreated, effect.NoticeUpdated, effect.NoticeEntryWritten, effect.NoticeHoldOpened, effect.NoticeBraked,
		} {
			m.events.WithLabelValues(string(pact), system, string(kind))
		}
	}
	for _, pact := range m.scope.Pacts {
		if !slices.Contains(scope.Pacts, pact) {
			for _, counter := range []*prometheus.CounterVec{m.events, m.sent, m.received, m.conflicts} {
				counter.DeletePartialMatch(prometheus.Labels{"pact": string(pact)})
			}
		}
	}
	for _, counter := range []*prometheus.CounterVec{m.sent, m.received, m.conflicts} {
		for _, pact := range scope.Pacts {
			counter.WithLabelValues(string(pact))
		}
	}
	m.status, m.scope = status, scope
}

// Detach undoes Attach, and returns when no scrape reads the agent's store anymore. Scrapes repeat the
// last status until the next Attach or Forget.
func (m *Metrics) Detach() {
	m.mu.Lock()
	m.status = nil
	r := m.reading
	m.mu.Unlock()
	if r != nil {
		<-r.done
	}
}

// Forget drops the last status, when no agent is going to be attached soon.
func (m *Metrics) Forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.last = nil
}

// Count counts a notice of the core.
func (m *Metrics) Count(n effect.Notice) {
	switch n.Kind {
	case effect.NoticeQueued:
	case effect.NoticeConflict:
		m.conflicts.WithLabelValues(string(n.Pact)).Inc()
	default:
		m.mu.Lock()
		pact := cmp.Or(m.scope.Systems[n.System], n.Pact) // not every notice of a system names its pact
		m.mu.Unlock()
		m.events.WithLabelValues(string(pact), n.System, string(n.Kind)).Inc()
	}
}

// CountOps counts the ops in a committed event of the agent with the given names.
func (m *Metrics) CountOps(committed event.Event, site crdt.Site, agent crdt.AgentName) {
	n := 0
	switch e := committed.(type) {
	case event.Acked:
		for _, r := range e.Results {
			if r.Outcome == event.OutcomeApplied {
				n++
			}
		}
		m.sent.WithLabelValues(string(e.Pact)).Add(float64(n))
	case event.FeedBatch:
		for i := range e.Entries {
			if author := e.Entries[i].Op.Author; author.Site != site || author.Agent != agent {
				n++
			}
		}
		m.received.WithLabelValues(string(e.Pact)).Add(float64(n))
	}
}

// ObserveLag records the time from a live edit to its confirmed write.
func (m *Metrics) ObserveLag(pact crdt.Pact, system string, lag time.Duration) {
	m.lag.WithLabelValues(string(pact), system).Observe(lag.Seconds())
}

// Events returns the event counters alone. Collecting them does not read the store.
func (m *Metrics) Events() prometheus.Collector { return m.events }

func (m *Metrics) counters() []prometheus.Collector {
	return []prometheus.Collector{m.events, m.sent, m.received, m.conflicts, m.lag}
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(out chan<- *prometheus.Desc) {
	m.build.Describe(out)
	m.problems.Describe(out)
	for _, c := range m.counters() {
		c.Describe(out)
	}
	for _, d := range descs {
		out <- d
	}
}

// Collect implements prometheus.Collector. It returns within three seconds, even if the agent is stuck.
func (m *Metrics) Collect(out chan<- prometheus.Metric) {
	m.build.Collect(out)
	collectProcess(out, m.process())
	s, stale := m.snapshot()
	sink(out).gauge(staleDesc, flag(stale))
	if s != nil {
		collectStatus(out, s)
	}
	m.problems.Collect(out)
	for _, c := range m.counters() {
		c.Collect(out)
	}
}

func collectProcess(out sink, p Process) {
	out.gauge(infoDesc, 1, string(p.Site), string(p.Agent))
	out.gauge(proposalsDesc, float64(p.Pacts.Proposals))
	for certificate, expiry := range map[string]time.Time{"agent": p.CertificateExpiry, "root": p.RootExpiry} {
		if !expiry.IsZero() {
			out.gauge(expiryDesc, float64(expiry.Unix()), certificate)
		}
	}
	for state, n := range map[string]int{"active": p.Pacts.Active, "pending": p.Pacts.Pending, "ended": p.Pacts.Ended} {
		out.gauge(pactsDesc, float64(n), state)
	}
}

// snapshot returns the current status or, if that cannot be read in time, the last one or nil.
func (m *Metrics) snapshot() (s *Status, stale bool) {
	m.mu.Lock()
	if m.status == nil {
		defer m.mu.Unlock()
		return m.last, m.last != nil
	}
	if m.reading == nil {
		m.reading = &read{done: make(chan struct{})}
		go m.readStatus(m.reading, m.status)
	}
	r := m.reading
	m.mu.Unlock()
	select {
	case <-r.done:
		stale = !r.ok
	case <-time.After(m.timeout):
		stale = true
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.last, stale
}

func (m *Metrics) readStatus(r *read, get func() (*Status, error)) {
	defer close(r.done)
	status, err := get()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.reading, r.ok = nil, err == nil; r.ok {
		if m.last != nil {
			inheritTimes(status.Agent, m.last.Agent)
		}
		m.last = status
	}
}

// inheritTimes takes the times that a reload has reset from the previous status.
func inheritTimes(status, previous *adminv1.AgentStatus) {
	for _, h := range admin.Hubs(status) {
		if old := admin.HubNamed(previous, h.GetName()); h != nil && old.GetName() == h.Name {
			h.LastContact = cmp.Or(h.LastContact, old.GetLastContact())
		}
	}
	before := map[string]*adminv1.SystemStatus{}
	for _, s := range previous.GetSystems() {
		before[s.System] = s
	}
	for _, s := range status.Systems {
		s.LastPoll = cmp.Or(s.LastPoll, before[s.System].GetLastPoll())
	}
}
