package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/entente-sync/entente/bench/perf/report"
)

// The suffixes of the three figures for each metric. The ratio is that of each round, secured to
// plain.
const suffixPlain, suffixSecured, suffixRatio = ", plain", ", encrypted and signed", ", ratio"

// costRecordsMax keeps a round below the size at which the hub truncates its log, which bytesPerOp
// measures.
const costRecordsMax = 10_000

// sample is one run of a workload.
type sample struct {
	records, seconds, cpuSeconds float64
	bytesPerOp                   float64 // 0 if the workload sends no ops
}

// costWorkloads run in this order; each continues with the records of the previous one.
var costWorkloads = []struct {
	name string
	run  func(*testbed) sample
}{
	{"capture of new records", func(b *testbed) sample { return sampleCapture(b, "fill") }},
	{"apply of new records", sampleApply},
	{"capture of updates", func(b *testbed) sample { return sampleCapture(b, "edit") }},
	{"apply of updates", sampleApply},
	{"single edits", sampleSingles},
}

// runCost measures the cost of encryption and signatures. At settings.Limit, it discards the
// unfinished round.
func (s *settings) runCost(t *report.Step) {
	ctx, cancel := context.WithTimeout(t, s.Limit)
	defer cancel()
	for i := range s.Rounds {
		fmt.Fprintf(os.Stderr, "round %d of %d\n", i+1, s.Rounds)
		switch err := t.Try(ctx, func(t *report.Step) { s.costRound(t, i) }); {
		case err == nil:
		case !errors.Is(ctx.Err(), context.DeadlineExceeded):
			t.Must(fmt.Errorf("round %d: %w", i+1, err))
		case i == 0:
			t.Must(fmt.Errorf("no round finished within %s; raise -limit or lower -records", s.Limit))
		default:
			return
		}
	}
}

// costRound runs each workload on a plain and on a secured testbed, one right after the other, so that
// both meet the same load on the machine. Their order alternates between rounds.
func (s *settings) costRound(t *report.Step, round int) {
	const plain, secured = 0, 1
	beds := [2]*testbed{plain: newTestbed(t, s, true), secured: newTestbed(t, s, false)}
	for _, w := range costWorkloads {
		t.Phase = w.name
		var samples [2]sample
		for _, i := range []int{round % 2, 1 - round%2} {
			samples[i] = w.run(beds[i])
		}
		add := func(metric, unit string, of func(sample) float64) {
			name, without, with := w.name+": "+metric, of(samples[plain]), of(samples[secured])
			t.Add(name+suffixPlain, unit, without)
			t.Add(name+suffixSecured, unit, with)
			t.Add(name+suffixRatio, "", with/without)
		}
		add("throughput", "records/s", func(s sample) float64 { return s.records / s.seconds })
		add("CPU time per record", "µs", func(s sample) float64 { return 1e6 * s.cpuSeconds / s.records })
		if samples[plain].bytesPerOp > 0 {
			add("bytes per op at the hub", "B", func(s sample) float64 { return s.bytesPerOp })
		}
	}
}

// bytesPerOp returns the growth of the hub's Raft log during send, for each op of the source.
func (b *testbed) bytesPerOp(send func()) float64 {
	totals := func() (bytes float64, ops int64) {
		idle := b.source.call("idle", 1)
		metrics, err := b.hub.Leading.Scrape(b)
		b.Must(err)
		return metrics["entente_hub_raft_log_bytes"], idle.Ops
	}
	bytesBefore, opsBefore := totals()
	send()
	bytes, ops := totals()
	return (bytes - bytesBefore) / float64(ops-opsBefore)
}

// sampleCapture measures the source until the hub has acked all records. The target is stopped.
func sampleCapture(b *testbed, action string) sample {
	if b.target != nil {
		b.target.stop()
	}
	var a response
	size := b.bytesPerOp(func() { a = b.source.call(action, b.s.Records) })
	return sample{float64(b.s.Records), a.Acked, a.CPU, size}
}

// sampleApply starts the target and measures it until its last write. That includes reading and
// verifying the feed.
func sampleApply(b *testbed) sample {
	b.target = start(b.Step, b.configs[1])
	a := b.target.call("apply", b.s.Records)
	return sample{records: float64(b.s.Records), seconds: a.SinceStart, cpuSeconds: a.CPUSinceStart}
}

// sampleSingles measures edits that each get a signature of their own. The time is the median from an
// edit to the other system's write, and the CPU time is that of both agents.
func sampleSingles(b *testbed) sample {
	var latencies []float64
	var cpu []float64 // of both agents since their start, after each edit
	size := b.bytesPerOp(func() {
		for range b.s.Singles + 1 { // the first edit marks the beginning
			ack := b.source.call("edit-one", 1)
			write := b.target.call("time-write", 1)
			latencies, cpu = append(latencies, write.Latency), append(cpu, ack.CPUSinceStart+write.CPUSinceStart)
		}
	})
	records := float64(b.s.Singles)
	return sample{records, records * report.Median(latencies), cpu[b.s.Singles] - cpu[0], size}
}

func costTable(s *settings, r *report.Run) string {
	rows := [][]string{{"metric", "plain", "encrypted and signed", "ratio", "spread of the ratio"}}
	for _, f := range r.Figures {
		if name, ok := strings.CutSuffix(f.Name, suffixRatio); ok {
			rows = append(rows, []string{name, r.Figure(name + suffixPlain).String(), r.Figure(name + suffixSecured).String(), fmt.Sprintf("%.2f", f.Median), f.FormatSpread()})
		}
	}
	return fmt.Sprintf("%s.\nMedians of %d rounds with %d records of %d fields and %d single edits. Durability: %s.\n\n%s",
		r.Machine, len(r.Figures[0].Rounds), s.Records, len(fieldNames), s.Singles, r.Durability, report.Table(rows))
}
