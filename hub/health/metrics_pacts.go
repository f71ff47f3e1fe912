package health

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/service"
)

// maxPacts limits the values of the pact label. Pacts beyond it, in name order, are
// reported together as "other".
const maxPacts = 100

var (
	headDesc       = newDesc("hub_pact_head_offset", "Last offset of the pact's feed on this node.", "pact")
	registersDesc  = newDesc("hub_pact_registers", "Registers of the pact in the merged state.", "pact")
	lagOffsetsDesc = newDesc("hub_feed_lag_offsets", "Offsets not yet sent to the site's slowest subscriber on this node. Absent without a subscriber.", "pact", "site")
	lagTimeDesc    = newDesc("hub_feed_lag_seconds", "How long the site's slowest subscriber on this node has been behind. Absent without a subscriber.", "pact", "site")
	progressDesc   = newDesc("hub_feed_last_progress_timestamp_seconds",
		"Time when this node last sent the site ops or a feed heartbeat. Absent before the first. Use the maximum over all nodes.", "pact", "site")
	storedDesc      = newDesc("hub_stored_bytes", "Bytes that the site stores in the pact, including conflict records and history.", "pact", "site")
	storedLimitDesc = newDesc("hub_stored_limit_bytes", "The pact's limit for the bytes that the site stores.", "pact", "site")
	fullDesc        = newDesc("hub_storage_full", "1 while the site's ops are refused because of a storage limit.", "pact", "site")
)

// pactSeries identifies a series. site is empty for metrics of a whole pact.
type pactSeries struct {
	desc *prometheus.Desc
	pact crdt.Pact
	site crdt.Site
}

func (m *Metrics) collectPacts(out chan<- prometheus.Metric) {
	for s, v := range m.measurePacts() {
		if s.site == "" {
			out <- gauge(s.desc, v, string(s.pact))
		} else {
			out <- gauge(s.desc, v, string(s.pact), string(s.site))
		}
	}
}

// measurePacts returns all series. For "other", sizes are sums, and lag and progress are maxima.
func (m *Metrics) measurePacts() map[pactSeries]float64 {
	lags := m.src.Fanout.Lags() // read before the heads, so that no sent offset is beyond its head
	progress := m.src.Fanout.ProgressMillis()
	_, digests := m.src.Replica.State().Digests()
	values := map[pactSeries]float64{}
	raise := func(s pactSeries, v float64) { values[s] = max(values[s], v) }
	for i, d := range digests {
		info, err := m.src.Replica.State().Pact(d.Pact)
		if err != nil {
			continue // a snapshot replaced the state meanwhile
		}
		name := d.Pact
		if i >= maxPacts {
			name = otherLabel
		}
		values[pactSeries{headDesc, name, ""}] += float64(d.Head)
		values[pactSeries{registersDesc, name, ""}] += float64(d.Registers.Count())
		for _, s := range m.src.Replica.State().Storage(d.Pact) {
			if i >= maxPacts {
				s.Site = otherLabel
			}
			values[pactSeries{storedDesc, name, s.Site}] += float64(s.Bytes)
			values[pactSeries{storedLimitDesc, name, s.Site}] += float64(s.Limit)
			raise(pactSeries{fullDesc, name, s.Site}, flag(s.Full))
		}
		for _, site := range info.Pact.Members {
			member := service.MemberLag{Pact: d.Pact, Site: site}
			if i >= maxPacts {
				site = otherLabel
			}
			if millis := progress[member]; millis > 0 {
				raise(pactSeries{progressDesc, name, site}, float64(millis)/1000)
			}
			if lag, subscribed := lags[member]; subscribed {
				if lag.Sent >= d.Head {
					lag = service.Lag{Sent: d.Head}
				}
				raise(pactSeries{lagOffsetsDesc, name, site}, float64(d.Head-lag.Sent))
				raise(pactSeries{lagTimeDesc, name, site}, lag.Behind.Seconds())
			}
		}
	}
	return values
}
