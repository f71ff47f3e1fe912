package httpx

import (
	"cmp"
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/connectors"
)

// metrics records one connection's metrics. Clients with the same registry share
// the collectors. All labels come from the configuration or from fixed sets.
type metrics struct {
	connection string

	requests, waited, deferred, notModified *prometheus.CounterVec
	duration                                *prometheus.HistogramVec
	clockOffset                             *prometheus.GaugeVec
	quotaLimit, quotaRemaining, quotaReset  *prometheus.GaugeVec
}

func newMetrics(r prometheus.Registerer, connection string) *metrics {
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return register(r, prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels))
	}
	gauge := func(name, help string, labels ...string) *prometheus.GaugeVec {
		return register(r, prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels))
	}
	return &metrics{
		connection: connection,
		requests: counter("entente_connector_requests_total",
			"HTTP requests to a business system, by verb (read, write) and outcome (ok or error class).", "connection", "verb", "class"),
		duration: register(r, prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "entente_connector_request_seconds",
			Help:    "Time from sending a request to having read its response.",
			Buckets: []float64{.005, .02, .05, .1, .25, .5, 1, 2.5, 5, 10, 30},
		}, []string{"connection", "verb"})),
		notModified: counter("entente_connector_not_modified_total", "Conditional requests that were answered with 304.", "connection"),
		waited: counter("entente_connector_rate_limit_wait_seconds_total",
			"Time that requests waited for the rate limit, the quota or a Retry-After.", "connection"),
		deferred: counter("entente_connector_rate_limit_deferred_total",
			"Requests that were postponed because the wait would have been too long.", "connection", "priority"),
		quotaLimit:     gauge("entente_connector_quota_limit", "Size of the API quota, as last reported by the system.", "connection", "bucket"),
		quotaRemaining: gauge("entente_connector_quota_remaining", "Unused part of the API quota, as last reported by the system.", "connection", "bucket"),
		quotaReset:     gauge("entente_connector_quota_reset_timestamp_seconds", "When the API quota is refilled. Absent if that is unknown.", "connection", "bucket"),
		clockOffset:    gauge("entente_connector_clock_offset_seconds", "How far the system's clock is ahead of the agent's.", "connection"),
	}
}

// register returns c, or the equal collector that another client has registered.
func register[C prometheus.Collector](r prometheus.Registerer, c C) C {
	if r == nil {
		return c
	}
	var duplicate prometheus.AlreadyRegisteredError
	if errors.As(r.Register(c), &duplicate) {
		if existing, ok := duplicate.ExistingCollector.(C); ok {
			return existing
		}
	}
	return c
}

// createSeries creates the series that every connection has, so that they start at zero.
func (m *metrics) createSeries() {
	for _, verb := range []string{"read", "write"} {
		m.requests.WithLabelValues(m.connection, verb, "ok")
		m.requests.WithLabelValues(m.connection, verb, string(connectors.ClassUnavailable))
		m.duration.WithLabelValues(m.connection, verb)
	}
	m.waited.WithLabelValues(m.connection)
	m.notModified.WithLabelValues(m.connection)
}

// DeleteMetrics deletes the series of a connection that was opened with r as its Env.Metrics and no
// longer exists.
func DeleteMetrics(r prometheus.Registerer, connection string) {
	m := newMetrics(r, connection)
	for _, vec := range []*prometheus.MetricVec{
		m.requests.MetricVec, m.waited.MetricVec, m.deferred.MetricVec, m.notModified.MetricVec, m.duration.MetricVec,
		m.clockOffset.MetricVec, m.quotaLimit.MetricVec, m.quotaRemaining.MetricVec, m.quotaReset.MetricVec,
	} {
		vec.DeletePartialMatch(prometheus.Labels{"connection": connection})
	}
}

func (m *metrics) countRequest(r Request, e *connectors.Error, took time.Duration) {
	verb, class := "write", "ok"
	if r.isRead() {
		verb = "read"
	}
	if e != nil {
		class = string(e.Class)
	}
	m.requests.WithLabelValues(m.connection, verb, class).Inc()
	m.duration.WithLabelValues(m.connection, verb).Observe(took.Seconds())
}

func (m *metrics) countWait(d time.Duration) {
	if d > 0 {
		m.waited.WithLabelValues(m.connection).Add(d.Seconds())
	}
}

func (m *metrics) countDeferred(p connectors.Priority) {
	names := [...]string{connectors.PriorityLive: "live", connectors.PriorityBackfill: "backfill", connectors.PrioritySweep: "sweep"}
	m.deferred.WithLabelValues(m.connection, names[min(p, connectors.PrioritySweep)]).Inc()
}

func (m *metrics) countNotModified() { m.notModified.WithLabelValues(m.connection).Inc() }

func (m *metrics) setQuota(bucket string, q quotaState) {
	bucket = cmp.Or(bucket, "default")
	m.quotaLimit.WithLabelValues(m.connection, bucket).Set(float64(q.limit))
	m.quotaRemaining.WithLabelValues(m.connection, bucket).Set(float64(q.remaining))
	if q.reset.IsZero() {
		m.quotaReset.DeleteLabelValues(m.connection, bucket)
	} else {
		m.quotaReset.WithLabelValues(m.connection, bucket).Set(float64(q.reset.Unix()))
	}
}

func (m *metrics) setClockOffset(d time.Duration) {
	m.clockOffset.WithLabelValues(m.connection).Set(d.Seconds())
}
