package agent

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/hubsync"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pauses"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
)

// metrics of one agent. Labels come from its own configuration and from
// constants, never from what a partner or a record says.
type metrics struct {
	agent   *Agent
	notices *prometheus.CounterVec

	outbox, linked, reads, intents, doubt, holds *prometheus.Desc
	connected, heard, listed, feedLag, steps     *prometheus.Desc
	offering, offered, offerRefused, offerLeft   *prometheus.Desc
	brakes, detached, paused                     *prometheus.Desc
	authPaused, deliveries, registered           *prometheus.Desc
	diskFull                                     *prometheus.Desc
}

func newMetrics(a *Agent, r prometheus.Registerer) (*metrics, error) {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("entente_agent_"+name, help, labels, nil)
	}
	m := &metrics{
		agent: a,
		notices: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "entente_agent_events_total",
			Help: "What the agent decided, by kind: edits captured, records born or created, writes settled or in doubt, holds.",
		},
			[]string{"system", "kind"}),
		outbox:   desc("outbox_ops", "Ops that the hub's feed does not cover yet.", "pact"),
		feedLag:  desc("feed_behind_offsets", "How far the agent's cursor is behind the feed's head, as last heard.", "pact"),
		offering: desc("offering", "1 while a hub that was restored, or lost what it had, is brought what this agent holds; edits wait.", "pact"),
		offered:  desc("offer_taken_registers", "Registers that a hub of this epoch took back from this agent.", "pact"),
		offerRefused: desc("offer_refused_registers",
			"Registers that it does not take back; this agent keeps them.", "pact"),
		offerLeft: desc("offer_left_registers", "Registers that are to be offered yet, at most.", "pact"),
		linked:    desc("linked_records", "Records tied to a local record.", "system"),
		detached:  desc("detached_records", "Of the linked records, those between which and their local ones nothing travels any more.", "system"),
		paused:    desc("paused", "1 while a person has paused a system: nothing enters or leaves it.", "system"),
		reads:     desc("reads_waiting", "Records that wait to be read.", "system"),
		intents:   desc("writes_waiting", "Writes that are not settled.", "system"),
		doubt:     desc("writes_in_doubt", "Writes that may have happened and are looked up.", "system"),
		listed:    desc("last_listed_timestamp_seconds", "When the listing of a system last reached its end; 0 for never.", "system"),
		brakes: prometheus.NewDesc("entente_brake_engaged",
			"1 while a brake of a pact's systems stops something, or holds what asks for a person's word.", []string{"pact", "kind"}, nil),
		holds:      desc("holds", "Fields and records that wait for a person."),
		connected:  desc("connected", "1 while a session with the hub is up."),
		heard:      desc("last_heard_timestamp_seconds", "When the hub was last heard; 0 for never."),
		authPaused: desc("connection_auth_paused", "1 while a connection is paused because its credentials are rejected.", "connection"),
		deliveries: desc("webhook_deliveries_total", "Webhook deliveries, by result: accepted, or the cause of the rejection.", "connection", "result"),
		registered: desc("webhook_registered", "1 if the last attempt to register a system's webhook succeeded.", "system"),
		diskFull:   prometheus.NewDesc(diskFullOpts.Name, diskFullOpts.Help, nil, nil),
		steps:      desc("steps_total", "Events that the core has decided and committed."),
	}
	if err := r.Register(m.notices); err != nil {
		return nil, fmt.Errorf("agent metrics: %w", err)
	}
	if err := r.Register(m); err != nil {
		r.Unregister(m.notices)
		return nil, fmt.Errorf("agent metrics: %w", err)
	}
	return m, nil
}

// withdraw ends the scrapes: they read a store that is about to close.
func (m *metrics) withdraw(r prometheus.Registerer) {
	r.Unregister(m)
	r.Unregister(m.notices)
}

func (m *metrics) notice(n effect.Notice) {
	m.notices.WithLabelValues(n.System, string(n.Kind)).Inc()
}

// Describe implements prometheus.Collector.
func (m *metrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		m.outbox, m.feedLag, m.linked, m.reads, m.intents, m.doubt,
		m.listed, m.holds, m.connected, m.heard, m.steps,
		m.offering, m.offered, m.offerRefused, m.offerLeft, m.brakes, m.detached, m.paused,
		m.authPaused, m.deliveries, m.registered, m.diskFull,
	} {
		out <- d
	}
}

// Collect implements prometheus.Collector: it reads the store at each scrape.
func (m *metrics) Collect(out chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	up := m.agent.uplink.Status()
	gauge(m.diskFull, 0) // during the pause, pausedHandler serves the metrics
	gauge(m.connected, one(up.Connected))
	gauge(m.heard, float64(m.agent.uplink.LastContactUnix()))
	steps, _ := m.agent.engine.Progress()
	out <- prometheus.MustNewConstMetric(m.steps, prometheus.CounterValue, float64(steps))
	for _, s := range m.agent.config.Systems {
		gauge(m.listed, float64(m.agent.systems[s.Name].capture.ListedUnix()), s.Name)
	}
	for _, p := range m.agent.config.Pacts {
		at := up.Pacts[p.Name]
		gauge(m.feedLag, float64(at.Head-min(at.Head, at.Cursor)), string(p.Name))
	}
	m.collectConnections(out)
	err := m.agent.store.View(func(tx store.Tx) error { return m.collectStore(tx, gauge) })
	if err != nil { // a failing scrape says so instead of showing zeros
		out <- prometheus.NewInvalidMetric(m.outbox, err)
	}
}

func (m *metrics) collectConnections(out chan<- prometheus.Metric) {
	for _, c := range m.agent.connectionStatus() {
		out <- prometheus.MustNewConstMetric(m.authPaused, prometheus.GaugeValue, one(c.Paused != nil), c.Connection)
		if c.Webhooks == nil {
			continue
		}
		out <- prometheus.MustNewConstMetric(m.deliveries, prometheus.CounterValue, float64(c.Webhooks.Accepted), c.Connection, "accepted")
		for cause, n := range c.Webhooks.Rejected {
			out <- prometheus.MustNewConstMetric(m.deliveries, prometheus.CounterValue, float64(n), c.Connection, cause)
		}
		for _, r := range c.Webhooks.Registrations {
			out <- prometheus.MustNewConstMetric(m.registered, prometheus.GaugeValue, one(r.State == admin.RegistrationActive), r.System)
		}
	}
}

func (m *metrics) collectStore(tx store.Tx, gauge func(*prometheus.Desc, float64, ...string)) error {
	for _, p := range m.agent.config.Pacts {
		state, err := outbox.GetState(tx, p.Name)
		if err != nil {
			return err
		}
		gauge(m.outbox, float64(state.Len), string(p.Name))
		offer, err := hubsync.ReseedStatusOf(tx, p.Name)
		if err != nil {
			return err
		}
		gauge(m.offering, one(offer.Open), string(p.Name))
		gauge(m.offered, float64(offer.Accepted), string(p.Name))
		gauge(m.offerRefused, float64(offer.Refused), string(p.Name))
		gauge(m.offerLeft, float64(offer.Remaining), string(p.Name))
	}
	for _, s := range m.agent.config.Systems {
		st, err := core.StatusOf(tx, s.Name)
		if err != nil {
			return err
		}
		gauge(m.linked, float64(st.Linked), s.Name)
		gauge(m.detached, float64(st.Detached), s.Name)
		_, paused, err := pauses.Get(tx, s.Name)
		if err != nil {
			return err
		}
		gauge(m.paused, one(paused), s.Name)
		gauge(m.reads, float64(st.Reads), s.Name)
		gauge(m.intents, float64(st.Intents), s.Name)
		gauge(m.doubt, float64(st.InDoubt), s.Name)
	}
	holds, err := holds.CountAlerting(tx)
	if err != nil {
		return err
	}
	gauge(m.holds, float64(holds))
	return m.collectBrakes(tx, gauge)
}

// one is 1 for what holds.
func one(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}

// collectBrakes shows every kind of brake for every pact, engaged or not.
func (m *metrics) collectBrakes(tx store.Tx, gauge func(*prometheus.Desc, float64, ...string)) error {
	for _, p := range m.agent.config.Pacts {
		for _, kind := range model.BrakeKinds() {
			engaged := 0.0
			for _, s := range m.agent.config.Systems {
				stops, err := brakes.IsBraking(tx, s.Name, kind)
				if err != nil {
					return err
				}
				if stops && s.Binding.Pact() == p.Name {
					engaged = 1
				}
			}
			gauge(m.brakes, engaged, string(p.Name), string(kind))
		}
	}
	return nil
}
