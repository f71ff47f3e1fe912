// Command peers runs the same load (bench/perf/workload) against a hub and against alternative
// systems on this machine, in interleaved rounds: A B C, A B C, and so on. In every round each
// system starts with an empty directory, with each node in its own process on loopback. Every
// register is written once before the window starts. Afterwards, systems that merge by version must
// return the expected winners for a sample of registers.
//
// Rates are in fields per second. Every system gets the same changes, each of several fields of a
// record. The others store one key for each field, because that keeps concurrent edits of a record.
//
// One second after that burst, the hub, etcd and NATS KV get a window of single ops, whose latency is
// measured.
//
// The hub does more work than the others: it uses mutual TLS on every connection, its values are
// encrypted and signed, which makes them larger, and an op counts only once a subscriber has
// received it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
)

func main() {
	nodes.RunIfChild()
	runIfChild()
	report.Main("peers", run)
}

// settings are the flags of one run.
type settings struct {
	report.Flags
	Registers int           `json:"registers"`
	Window    time.Duration `json:"window_ns"`
	Seed      uint64        `json:"seed"`
	Only      string        `json:"only"`
	Short     bool          `json:"short"`
}

func (s *settings) shape() workload.Shape {
	return workload.Shape{Registers: s.Registers, Writers: workload.MaxWriters, Seed: s.Seed}
}

func parse(args []string) (*settings, error) {
	s := &settings{}
	f := flag.NewFlagSet("peers", flag.ContinueOnError)
	f.IntVar(&s.Registers, "registers", 20_000, "number of registers, a multiple of 8")
	f.DurationVar(&s.Window, "window", 5*time.Second, "duration of each measurement")
	f.Uint64Var(&s.Seed, "seed", 1, "seed of the workload")
	f.StringVar(&s.Only, "only", "", "run only systems with these name prefixes, separated by semicolons")
	f.BoolVar(&s.Short, "short", false, "run only the hub, etcd, and NATS KV with fsync always")
	if err := s.Parse(f, args); err != nil {
		return nil, err
	}
	if s.Window <= 0 {
		return nil, errors.New("-window must be positive")
	}
	return s, s.shape().Validate()
}

func (s *settings) selects(name string) bool {
	for _, prefix := range strings.Split(s.Only, ";") {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// system is one row of the comparison.
type system struct {
	name       string
	nodes      int
	durability string // which disks are synced before an ack
	short      bool   // selected by -short
	// measure runs the system in an empty directory.
	measure func(*trial) result
}

// result holds the figures of one system in one round.
type result struct {
	rate      float64           // fields/s
	latencies *client.Latencies // nil if they were not measured
}

// latencyPrefix precedes the name of a system in the figures of its latency.
const latencyPrefix = "at 1 k ops/s: "

// setupTimeout is the time allowed for one system in one round, in addition to the window.
const setupTimeout = 3 * time.Minute

func run(ctx context.Context, args []string, out io.Writer) error {
	s, err := parse(args)
	if err != nil {
		return err
	}
	r := &report.Run{Benchmark: "bench/perf/peers", Settings: s, Durability: "stated per system"}
	all := slices.DeleteFunc(systems(), func(system system) bool { return !s.selects(system.name) || s.Short && !system.short })
	if len(all) == 0 {
		return fmt.Errorf("no system matches %q", s.Only)
	}
	r.Note("%s", client.SealingNote)
	r.Note("%s", latencyNote)
	err = s.Measure(ctx, r, func(t *report.Step) {
		for i := range s.Rounds {
			for _, system := range all {
				fmt.Fprintf(os.Stderr, "round %d of %d: %s\n", i+1, s.Rounds, system.name)
				t.Phase = system.name
				t.Within(2*s.Window+setupTimeout, func(t *report.Step) {
					got := system.measure(&trial{Step: t, s: s, dir: t.TempDir()})
					t.Add(system.name, "fields/s", got.rate)
					if got.latencies != nil {
						got.latencies.AddTo(t, latencyPrefix+system.name)
					}
				})
			}
		}
	})
	if err != nil {
		return err
	}
	return s.Write(out, r, table(s, r, all))
}

func systems() []system {
	return slices.Concat(hubSystems(), etcdSystems(), natsSystems())
}

// table compares each system with the hub's result in the same rounds.
func table(s *settings, r *report.Run, all []system) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s.\n%d writers, %s registers, keys of %d and values of %d bytes, %d rounds, windows of %s.\n\n",
		r.Machine, workload.MaxWriters, report.Short(float64(s.Registers)), workload.KeyBytes, workload.ValueBytes, s.Rounds, s.Window)
	rows := [][]string{{"system", "nodes", "durability before the ack", "fields/s", "spread", "hub/system", "p50 after the burst", "p99 after the burst"}}
	hub := r.Figure(hubName)
	for _, system := range all {
		f, ratio := r.Figure(system.name), ""
		if hub != nil {
			ratio = fmt.Sprintf("%.2f", hub.Median/f.Median)
		}
		row := []string{system.name, fmt.Sprint(system.nodes), system.durability, report.Short(f.Median), f.FormatSpread(), ratio}
		for _, p := range []string{"p50 ", "p99 "} {
			if f := r.Figure(p + latencyPrefix + system.name); f != nil {
				row = append(row, f.String()+" "+f.FormatSpread())
			}
		}
		rows = append(rows, row)
	}
	b.WriteString(report.Table(rows))
	return b.String()
}
