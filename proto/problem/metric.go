package problem

import (
	"github.com/prometheus/client_golang/prometheus"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Collector serves a list of problems as the metric entente_problem.
type Collector struct {
	desc *prometheus.Desc
	list func() []*adminv1.Problem
}

// NewCollector returns the collector for a role, "agent" or "hub". Each scrape calls list.
func NewCollector(role string, list func() []*adminv1.Problem) *Collector {
	const help = "Number of current problems with this code, severity (info, warning or critical) and subject. Absent if there is none."
	return &Collector{prometheus.NewDesc("entente_problem", help, []string{"code", "severity", "subject"}, prometheus.Labels{"role": role}), list}
}

// Describe implements prometheus.Collector.
func (c *Collector) Describe(out chan<- *prometheus.Desc) { out <- c.desc }

// Collect implements prometheus.Collector.
func (c *Collector) Collect(out chan<- prometheus.Metric) {
	counts := map[[3]string]float64{}
	for _, p := range c.list() {
		counts[[3]string{printable(p.Code), SeverityName(p.Severity), printable(p.Subject)}]++
	}
	for labels, n := range counts {
		out <- prometheus.MustNewConstMetric(c.desc, prometheus.GaugeValue, n, labels[:]...)
	}
}
