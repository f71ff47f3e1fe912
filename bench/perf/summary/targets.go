package main

import (
	"fmt"
	"math"

	"github.com/entente-sync/entente/bench/perf/report"
)

// Names of figures in the results of bench/perf/peers.
const (
	hub          = "Entente, batches of 256"
	etcdPut      = "etcd, put, 256 clients"
	etcdBatches  = "etcd, transactions of 128 puts"
	natsPut      = "NATS JetStream, KV, 1 op per message"
	natsBatches  = "NATS JetStream, KV, atomic batches of 256"
	latencyOfAny = "p99 at 1 k ops/s: "
)

// target is a limit for the greatest median of some figures. If against is set, the limit applies to the
// ratio to the greatest median of those figures.
type target struct {
	name             string
	figures, against []string
	atMost           bool
	required, goal   float64
}

var targets = []target{
	{name: "Inserts per second, ratio to Bucardo", figures: []string{"Entente: inserts"}, against: []string{"Bucardo: inserts"}, required: 0.25, goal: 1},
	{name: "Updates per second, ratio to Bucardo", figures: []string{"Entente: updates"}, against: []string{"Bucardo: updates"}, required: 0.4, goal: 1.5},
	{
		name: "Time of one edit, ratio to Bucardo", figures: []string{"Entente: one edit"}, against: []string{"Bucardo: one edit"},
		atMost: true, required: 0.1, goal: 0.025,
	},
	{name: "Rows of 100 that keep two concurrent edits", figures: []string{"Entente: rows that keep two concurrent edits"}, required: 100, goal: 100},
	{
		name:    "Agent's memory at rest with 100,000 records, MB",
		figures: []string{"Entente: memory of source agent at rest", "Entente: memory of target agent at rest"}, atMost: true, required: 80, goal: 48,
	},
	{
		name:    "Agent's peak memory with 100,000 records, MB",
		figures: []string{"Entente: memory of source agent at its peak", "Entente: memory of target agent at its peak"}, atMost: true, required: 200, goal: 100,
	},
	{
		name:    "Agent's changes per second with 1 million records, ratio to 10,000",
		figures: []string{"scale: changes at 1 M linked records, ratio to 10 k"}, required: 0.7, goal: 0.9,
	},
	{name: "Hub's fields per second, ratio to etcd's best", figures: []string{hub}, against: []string{etcdPut, etcdBatches}, required: 3, goal: 7},
	{name: "Hub's fields per second, ratio to NATS KV's best", figures: []string{hub}, against: []string{natsPut, natsBatches}, required: 3, goal: 7},
	{
		name: "Hub's p99 latency at 1,000 ops/s after a burst, ratio to etcd", figures: []string{latencyOfAny + hub}, against: []string{latencyOfAny + etcdPut},
		atMost: true, required: 1, goal: 0.4,
	},
}

// targetTable returns a Markdown table with a verdict for each target.
func targetTable(results *report.Run) string {
	rows := [][]string{{"Measure", "Required", "Goal", "Measured", "Verdict"}}
	for _, t := range targets {
		value := greatest(results, t.figures)
		if t.against != nil {
			value /= greatest(results, t.against)
		}
		bound, measured := "at least", fmt.Sprintf("%.3g", value)
		if t.atMost {
			bound = "at most"
		}
		if math.IsNaN(value) {
			measured = ""
		}
		rows = append(rows, []string{t.name, fmt.Sprint(bound, " ", t.required), fmt.Sprint(t.goal), measured, t.verdict(value)})
	}
	return report.Table(rows)
}

// greatest returns the greatest median of the named figures, or NaN if one is missing.
func greatest(results *report.Run, names []string) (value float64) {
	for _, name := range names {
		f := results.Figure(name)
		if f == nil {
			return math.NaN()
		}
		value = max(value, f.Median)
	}
	return value
}

func (t *target) verdict(value float64) string {
	reaches := func(limit float64) bool { return value == limit || value < limit == t.atMost }
	switch {
	case math.IsNaN(value):
		return "not measured"
	case reaches(t.goal):
		return "goal met"
	case reaches(t.required):
		return "met"
	}
	return "**missed**"
}
