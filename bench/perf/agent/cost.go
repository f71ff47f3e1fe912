package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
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
	run  func(context.Context, *testbed) (sample, error)
}{
	{"capture of new records", func(ctx context.Context, b *testbed) (sample, error) { return sampleCapture(ctx, b, "fill") }},
	{"apply of new records", sampleApply},
	{"capture of updates", func(ctx context.Context, b *testbed) (sample, error) { return sampleCapture(ctx, b, "edit") }},
	{"apply of updates", sampleApply},
	{"single edits", sampleSingles},
}

// runCost measures the cost of encryption and signatures. At settings.Limit, it discards the
// unfinished round.
func runCost(ctx context.Context, s *settings, r *report.Run, dir string) error {
	if s.Records > costRecordsMax {
		return fmt.Errorf("-cost needs -records of at most %d", costRecordsMax)
	}
	ctx, cancel := context.WithTimeout(ctx, s.Limit)
	defer cancel()
	for i := range s.Rounds {
		fmt.Fprintf(os.Stderr, "round %d of %d\n", i+1, s.Rounds)
		figures, roundDir := new(report.Run), filepath.Join(dir, "round")
		err := errors.Join(costRound(ctx, s, figures, roundDir, i), os.RemoveAll(roundDir))
		switch timedOut := errors.Is(ctx.Err(), context.DeadlineExceeded); {
		case err == nil:
			r.Merge(figures)
		case !timedOut:
			return fmt.Errorf("round %d: %w", i+1, err)
		case i == 0:
			return fmt.Errorf("no round finished within %s; raise -limit or lower -records", s.Limit)
		default:
			return nil
		}
	}
	return nil
}

// costRound runs each workload on a plain and on a secured testbed, one right after the other, so that
// both meet the same load on the machine. Their order alternates between rounds.
func costRound(ctx context.Context, s *settings, r *report.Run, dir string, round int) error {
	const plain, secured = 0, 1
	var beds [2]*testbed
	for i, name := range []string{plain: "plain", secured: "secured"} {
		beds[i] = &testbed{s: s}
		defer beds[i].close()
		if err := beds[i].open(ctx, filepath.Join(dir, name), i == plain); err != nil {
			return err
		}
	}
	for _, w := range costWorkloads {
		var samples [2]sample
		for _, i := range []int{round % 2, 1 - round%2} {
			var err error
			if samples[i], err = w.run(ctx, beds[i]); err != nil {
				return fmt.Errorf("%s: %w", w.name, err)
			}
		}
		add := func(metric, unit string, of func(sample) float64) {
			name, without, with := w.name+": "+metric, of(samples[plain]), of(samples[secured])
			r.Add(name+suffixPlain, unit, without)
			r.Add(name+suffixSecured, unit, with)
			r.Add(name+suffixRatio, "", with/without)
		}
		add("throughput", "records/s", func(s sample) float64 { return s.records / s.seconds })
		add("CPU time per record", "µs", func(s sample) float64 { return 1e6 * s.cpuSeconds / s.records })
		if samples[plain].bytesPerOp > 0 {
			add("bytes per op at the hub", "B", func(s sample) float64 { return s.bytesPerOp })
		}
	}
	return nil
}

// bytesPerOp returns the growth of the hub's Raft log during send, for each op of the source.
func (b *testbed) bytesPerOp(ctx context.Context, send func() error) (float64, error) {
	totals := func() (bytes float64, ops int64, err error) {
		idle, err := b.source.call("idle", 1)
		if err != nil {
			return 0, 0, err
		}
		metrics, err := b.hub.Leading.Scrape(ctx)
		return metrics["entente_hub_raft_log_bytes"], idle.Ops, err
	}
	bytesBefore, opsBefore, err := totals()
	if err != nil {
		return 0, err
	}
	if err := send(); err != nil {
		return 0, err
	}
	bytes, ops, err := totals()
	return (bytes - bytesBefore) / float64(ops-opsBefore), err
}

// sampleCapture measures the source until the hub has acked all records. The target is stopped.
func sampleCapture(ctx context.Context, b *testbed, action string) (sample, error) {
	if b.target != nil {
		if err := b.target.stop(); err != nil {
			return sample{}, err
		}
	}
	var a response
	size, err := b.bytesPerOp(ctx, func() (err error) {
		a, err = b.source.call(action, b.s.Records)
		return err
	})
	return sample{float64(b.s.Records), a.Acked, a.CPU, size}, err
}

// sampleApply starts the target and measures it until its last write. That includes reading and
// verifying the feed.
func sampleApply(ctx context.Context, b *testbed) (_ sample, err error) {
	if b.target, err = start(ctx, b.configs[1]); err != nil {
		return sample{}, err
	}
	a, err := b.target.call("apply", b.s.Records)
	return sample{records: float64(b.s.Records), seconds: a.SinceStart, cpuSeconds: a.CPUSinceStart}, err
}

// sampleSingles measures edits that each get a signature of their own. The time is the median from an
// edit to the other system's write, and the CPU time is that of both agents.
func sampleSingles(ctx context.Context, b *testbed) (sample, error) {
	s := sample{records: float64(b.s.Singles)}
	var latencies []float64
	var cpu [2][]float64 // of each agent since its start, after each edit
	size, err := b.bytesPerOp(ctx, func() error {
		for range b.s.Singles + 1 { // the first edit marks the beginning
			ack, err := b.source.call("edit-one", 1)
			if err != nil {
				return err
			}
			write, err := b.target.call("time-write", 1)
			if err != nil {
				return err
			}
			latencies, cpu[0], cpu[1] = append(latencies, write.Latency), append(cpu[0], ack.CPUSinceStart), append(cpu[1], write.CPUSinceStart)
		}
		return nil
	})
	if err != nil {
		return s, err
	}
	for _, each := range cpu {
		s.cpuSeconds += each[len(each)-1] - each[0]
	}
	slices.Sort(latencies)
	s.seconds, s.bytesPerOp = s.records*latencies[len(latencies)/2], size
	return s, nil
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
