package hub

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/fanout"
)

// pactsMax bounds the series that name a pact: pacts in force beyond that, in the
// order of names, are one series together.
const (
	pactsMax   = 100
	pactsOther = "other"
)

// pactMetrics say how each pact and its members stand. Labels are pacts in force and
// their members, never what a caller says.
type pactMetrics struct {
	hub                                            *Hub
	head, registers, lagOffsets, lagTime, progress *prometheus.Desc
}

func newPactMetrics(h *Hub) pactMetrics {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("entente_"+name, help+" Of many pacts the last are one: other.", labels, nil)
	}
	return pactMetrics{
		h,
		desc("hub_pact_head_offset", "Newest offset of a pact's feed in this node's state; of several pacts the sum.", "pact"),
		desc("hub_pact_registers", "Current versions of a pact in the merged state; of several pacts the sum.", "pact"),
		desc("lag_offsets", "Offsets that a member's slowest subscriber at this node was not yet sent; none without a subscriber.", "pact", "site"),
		desc("lag_seconds", "For how long a member's slowest subscriber at this node has not been sent all that was there; none without a subscriber.", "pact", "site"),
		desc("last_progress_timestamp_seconds", "When this node last sent a member ops or a heartbeat of its feed; 0 for not since the node started. "+
			"Take the newest of all nodes.", "pact", "site"),
	}
}

// Describe implements prometheus.Collector.
func (m pactMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{m.head, m.registers, m.lagOffsets, m.lagTime, m.progress} {
		out <- d
	}
}

// pactSeries is a metric with its labels; site is "" in those of a whole pact.
type pactSeries struct {
	desc *prometheus.Desc
	pact crdt.Pact
	site crdt.Site
}

// Collect implements prometheus.Collector.
func (m pactMetrics) Collect(out chan<- prometheus.Metric) {
	for s, v := range m.measure() {
		labels := []string{string(s.pact)}
		if s.site != "" {
			labels = append(labels, string(s.site))
		}
		out <- prometheus.MustNewConstMetric(s.desc, prometheus.GaugeValue, v, labels...)
	}
}

// measure returns all series. Of members that share one it has the greatest value.
func (m pactMetrics) measure() map[pactSeries]float64 {
	lags := m.hub.fanout.Lags() // before the heads: what was sent is never beyond them
	progress := m.hub.fanout.ProgressMillis()
	_, digests := m.hub.State().Digests()
	values := map[pactSeries]float64{}
	raise := func(s pactSeries, v float64) { values[s] = max(values[s], v) }
	for i, d := range digests {
		info, err := m.hub.State().Pact(d.Pact)
		if err != nil { // a restore came between
			continue
		}
		pact := d.Pact
		if i >= pactsMax {
			pact = pactsOther
		}
		values[pactSeries{m.head, pact, ""}] += float64(d.Head)
		values[pactSeries{m.registers, pact, ""}] += float64(d.Registers.Count())
		for _, site := range info.Pact.Members {
			member := fanout.Member{Pact: d.Pact, Site: site}
			if i >= pactsMax {
				site = pactsOther
			}
			raise(pactSeries{m.progress, pact, site}, float64(progress[member])/1000)
			if lag, served := lags[member]; served {
				if lag.Sent >= d.Head {
					lag = fanout.Lag{Sent: d.Head}
				}
				raise(pactSeries{m.lagOffsets, pact, site}, float64(d.Head-lag.Sent))
				raise(pactSeries{m.lagTime, pact, site}, lag.Behind.Seconds())
			}
		}
	}
	return values
}
