// Command agent benchmarks one agent. The agent runs in its own process with its store on disk, and
// syncs an in-memory stub system through a one-node hub. It measures how throughput, memory and disk space
// depend on the number of records. With -cost, it compares pairs of agents with and without encryption and
// signatures instead. See docs/develop/benchmarks.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"time"

	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
)

func main() {
	runIfChild()
	nodes.RunIfChild()
	report.Main("agent", run)
}

// settings are the flags of one run.
type settings struct {
	report.Flags
	Records int           `json:"records"` // linked records; edits are also measured at a tenth of this
	Large   int           `json:"large"`   // linked records at the end; 0 ends at -records
	Singles int           `json:"singles"` // edits that are timed individually
	Window  time.Duration `json:"window_ns"`

	// Cost compares agents with and without keys instead; see runCost. Limit is its time limit.
	Cost  bool          `json:"cost,omitempty"`
	Limit time.Duration `json:"limit_ns,omitempty"`
}

// minRecords is the least number of records with which every part has work.
const minRecords = 100

func parse(args []string) (*settings, error) {
	s := &settings{}
	f := flag.NewFlagSet("agent", flag.ContinueOnError)
	f.IntVar(&s.Records, "records", 100_000, "linked records of 5 fields")
	f.IntVar(&s.Large, "large", 1_000_000, "linked records at the end; 0 ends at -records")
	f.IntVar(&s.Singles, "singles", 200, "number of edits that are timed individually")
	f.DurationVar(&s.Window, "window", 25*time.Second, "idle time before memory at rest is measured")
	f.BoolVar(&s.Cost, "cost", false, "measure only the cost of encryption and signatures")
	f.DurationVar(&s.Limit, "limit", 2*time.Minute, "with -cost: stop after this time, and report the complete rounds")
	if err := s.Parse(f, args); err != nil {
		return nil, err
	}
	if s.Records < minRecords || s.Singles < 1 {
		return nil, errors.New("-singles must be positive, and -records at least 100")
	}
	if s.Cost && s.Records > costRecordsMax {
		return nil, fmt.Errorf("-cost needs -records of at most %d", costRecordsMax)
	}
	if !s.Cost {
		s.Rounds = 1
	}
	return s, nil
}

func run(ctx context.Context, args []string, out io.Writer) error {
	s, err := parse(args)
	if err != nil {
		return err
	}
	r := &report.Run{Benchmark: "bench/perf/agent", Settings: s, Durability: "fsync of the agent's store before each effect, and of the hub's before each ack"}
	measure, format := s.scale, table
	if s.Cost {
		measure, format = s.runCost, costTable
	}
	if err := s.Measure(ctx, r, measure); err != nil {
		return err
	}
	return s.Write(out, r, format(s, r))
}

func table(s *settings, r *report.Run) string {
	text := fmt.Sprintf("%s.\n%d rounds, %s records of %d fields. Durability: %s.\n\n", r.Machine, s.Rounds, report.Short(float64(s.Records)), len(fieldNames), r.Durability)
	return text + r.Table()
}
