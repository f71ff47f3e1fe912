package health

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/service"
)

// maxPacts limits the values of the pact label. Pacts beyond it, in name order, are
// reported together as "other".
const maxPacts = 100

// pactCollector reports each pact's size and the lag of its subscribers.
type pactCollector struct {
	src                                            Sources
	head, registers, lagOffsets, lagTime, progress *prometheus.Desc
	stored, storedLimit, full                      *prometheus.Desc
}

func newPactCollector(src Sources) pactCollector {
	return pactCollector{
		src:        src,
		head:       newDesc("hub_pact_head_offset", "Last offset of the pact's feed on this node.", "pact"),
		registers:  newDesc("hub_pact_registers", "Registers of the pact in the merged state.", "pact"),
		lagOffsets: newDesc("hub_feed_lag_offsets", "Offsets not yet sent to the site's slowest subscriber on this node. Absent without a subscriber.", "pact", "site"),
		lagTime:    newDesc("hub_feed_lag_seconds", "How long the site's slowest subscriber on this node has been behind. Absent without a subscriber.", "pact", "site"),
		progress: newDesc("hub_feed_last_progress_timestamp_seconds",
			"Time when this node last sent the site ops or a feed heartbeat, or 0. Use the maximum over all nodes.", "pact", "site"),
		stored:      newDesc("hub_stored_bytes", "Bytes that the site stores in the pact, including conflict records and history.", "pact", "site"),
		storedLimit: newDesc("hub_stored_limit_bytes", "The pact's limit for the bytes that the site stores.", "pact", "site"),
		full:        newDesc("hub_storage_full", "1 while the site's ops are refused because of a storage limit.", "pact", "site"),
	}
}

func (c pactCollector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.head, c.registers, c.lagOffsets, c.lagTime, c.progress, c.stored, c.storedLimit, c.full} {
		out <- d
	}
}

// pactSeries identifies a series. site is empty for metrics of a whole pact.
type pactSeries struct {
	desc *prometheus.Desc
	pact crdt.Pact
	site crdt.Site
}

func (c pactCollector) Collect(out chan<- prometheus.Metric) {
	for s, v := range c.measure() {
		if s.site == "" {
			out <- gauge(s.desc, v, string(s.pact))
		} else {
			out <- gauge(s.desc, v, string(s.pact), string(s.site))
		}
	}
}

// measure returns all series. For "other", sizes are sums, and lag and progress are maxima.
func (c pactCollector) measure() map[pactSeries]float64 {
	lags := c.src.Fanout.Lags() // read before the heads, so that no sent offset is beyond its head
	progress := c.src.Fanout.ProgressMillis()
	_, digests := c.src.Replica.State().Digests()
	values := map[pactSeries]float64{}
	raise := func(s pactSeries, v float64) { values[s] = max(values[s], v) }
	for i, d := range digests {
		info, err := c.src.Replica.State().Pact(d.Pact)
		if err != nil {
			continue // a snapshot replaced the state meanwhile
		}
		name := d.Pact
		if i >= maxPacts {
			name = otherLabel
		}
		values[pactSeries{c.head, name, ""}] += float64(d.Head)
		values[pactSeries{c.registers, name, ""}] += float64(d.Registers.Count())
		for _, s := range c.src.Replica.State().Storage(d.Pact) {
			if i >= maxPacts {
				s.Site = otherLabel
			}
			full := 0.0
			if s.Full {
				full = 1
			}
			values[pactSeries{c.stored, name, s.Site}] += float64(s.Bytes)
			values[pactSeries{c.storedLimit, name, s.Site}] += float64(s.Limit)
			raise(pactSeries{c.full, name, s.Site}, full)
		}
		for _, site := range info.Pact.Members {
			member := service.MemberLag{Pact: d.Pact, Site: site}
			if i >= maxPacts {
				site = otherLabel
			}
			raise(pactSeries{c.progress, name, site}, float64(progress[member])/1000)
			if lag, subscribed := lags[member]; subscribed {
				if lag.Sent >= d.Head {
					lag = service.Lag{Sent: d.Head}
				}
				raise(pactSeries{c.lagOffsets, name, site}, float64(d.Head-lag.Sent))
				raise(pactSeries{c.lagTime, name, site}, lag.Behind.Seconds())
			}
		}
	}
	return values
}
