// Command hub benchmarks a hub of three nodes, each in its own process on this machine, with mutual
// TLS over loopback and data below -dir. This process generates the load with the agents' client,
// and encrypts and signs the ops as agents do.
// It measures what bench/perf/peers and the benchmarks of the hub's packages do not: CPU time, memory and
// disk space, many subscribers, and many sites.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
)

func main() {
	nodes.RunIfChild()
	report.Main("hub", run)
}

// settings are the flags and the fixed sizes of one run.
type settings struct {
	report.Flags
	Nodes     int           `json:"nodes"`
	Registers int           `json:"registers"`
	Writers   int           `json:"publishers"`
	Window    time.Duration `json:"window_ns"`        // duration of each throughput and latency measurement
	Contested int           `json:"contested_one_in"` // the share of concurrent changes in measureContested
	Seed      uint64        `json:"seed"`

	sites                    string
	checkpoint, warmUp, idle time.Duration
}

func parse(args []string) (*settings, error) {
	s := &settings{Nodes: 3, Writers: 4, Contested: 100, Seed: 1}
	f := flag.NewFlagSet("hub", flag.ContinueOnError)
	f.IntVar(&s.Registers, "registers", 1_000_000, "number of registers, a multiple of 8")
	f.DurationVar(&s.Window, "window", 5*time.Second, "duration of each measurement")
	f.DurationVar(&s.warmUp, "warm-up", time.Second, "warm-up time before each measurement")
	f.DurationVar(&s.idle, "idle", 25*time.Second, "idle time before memory at rest is measured; a hub releases unused memory every 10 s")
	f.StringVar(&s.sites, "sites", "100,1000", "numbers of sites for the sites part, which has a pact for each pair")
	f.DurationVar(&s.checkpoint, "checkpoint", 0, "checkpoint interval (default: the hub's)")
	if err := s.Parse(f, args); err != nil {
		return nil, err
	}
	if s.Window <= 0 {
		return nil, errors.New("-window must be positive")
	}
	return s, s.shape().Validate()
}

func (s *settings) shape() workload.Shape {
	return workload.Shape{Registers: s.Registers, Writers: s.Writers, Seed: s.Seed}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	s, err := parse(args)
	if err != nil {
		return err
	}
	r := &report.Run{
		Benchmark: "bench/perf/hub", Settings: s,
		Durability: "fsync on a majority of 3 nodes before each ack",
	}
	r.Note("%s", client.SealingNote)
	if err := s.Measure(ctx, r, s.measureRounds); err != nil {
		return err
	}
	return s.Write(out, r, table(s, r))
}

// table formats the figures as Markdown.
func table(s *settings, r *report.Run) string {
	return fmt.Sprintf("%s.\n%d nodes, %d publishers, %s registers, %d rounds, windows of %s. Durability: %s.\n\n%s",
		r.Machine, s.Nodes, s.Writers, report.Short(float64(s.Registers)), s.Rounds, s.Window, r.Durability, r.Table())
}
