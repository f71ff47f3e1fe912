// Command agent measures one agent: the real one, in a process of its own with its
// store on disk, beside a system that costs next to nothing, and a hub of one real
// node. A second agent beside an empty system is who applies.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/entente-sync/entente/bench/perf/hub/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
)

func main() {
	child()
	nodes.Child()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "agent:", err)
		os.Exit(1)
	}
}

// settings of one measurement.
type settings struct {
	Rounds  int           `json:"rounds"`
	Records int           `json:"records"` // linked, beside a tenth of which the rest is measured first
	Large   int           `json:"large"`   // linked at the end of the last round; 0 for none
	Singles int           `json:"singles"` // edits whose way is timed one by one
	Window  time.Duration `json:"window_ns"`

	dir, json, markdown, profile string
}

func parse(args []string) (*settings, error) {
	s := &settings{}
	f := flag.NewFlagSet("agent", flag.ContinueOnError)
	f.IntVar(&s.Rounds, "rounds", 3, "rounds; figures are medians")
	f.IntVar(&s.Records, "records", 100_000, "linked records")
	f.IntVar(&s.Large, "large", 1_000_000, "linked records at the end of the last round; 0 for none")
	f.IntVar(&s.Singles, "singles", 200, "edits that are timed one by one")
	f.DurationVar(&s.Window, "window", 25*time.Second, "of idleness, before memory at rest is read: an agent gives back what it does not need each 10 s")
	f.StringVar(&s.dir, "dir", "", "where everything is kept, for as long as it takes; default a temporary one")
	f.StringVar(&s.json, "json", "", "file for all figures")
	f.StringVar(&s.markdown, "markdown", "", "file whose table to replace")
	f.StringVar(&s.profile, "profile", "", "directory for profiles of the agents")
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	if f.NArg() > 0 {
		return nil, fmt.Errorf("unexpected argument %q", f.Arg(0))
	}
	if s.Rounds < 1 || s.Records < 100 || s.Singles < 1 {
		return nil, errors.New("rounds and singles must be positive, and records at least 100")
	}
	return s, nil
}

func run(ctx context.Context, args []string, out *os.File) error {
	s, err := parse(args)
	if err != nil {
		return err
	}
	if s.profile != "" {
		if err := os.MkdirAll(s.profile, 0o700); err != nil {
			return err
		}
	}
	dir, err := os.MkdirTemp(s.dir, "entente-agent-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	r := &report.Run{What: "bench/perf/agent", Settings: s, Durability: "fsync of the agent's store before each effect, and of the hub's before each ack"}
	if r.Machine, err = report.ThisMachine(dir); err != nil {
		return err
	}
	if !r.Machine.OnDisk() {
		r.Durability = "NONE: the directories are on " + r.Machine.FileSystem
	}
	for i := range s.Rounds {
		fmt.Fprintf(os.Stderr, "round %d of %d\n", i+1, s.Rounds)
		at := filepath.Join(dir, "now")
		err := round(ctx, s, r, at, i == s.Rounds-1)
		if err = errors.Join(err, os.RemoveAll(at)); err != nil {
			return fmt.Errorf("round %d: %w", i+1, err)
		}
	}
	text := table(r)
	fmt.Fprint(out, text)
	if s.json != "" {
		if err := r.WriteJSON(s.json); err != nil {
			return err
		}
	}
	if s.markdown != "" {
		return report.Insert(s.markdown, "agent", text)
	}
	return nil
}

func table(r *report.Run) string {
	rows := [][]string{{"what", "median", "spread"}}
	for _, f := range r.Figures {
		rows = append(rows, []string{f.Name, f.String(), f.Around()})
	}
	s := r.Settings.(*settings)
	text := fmt.Sprintf("%s\n%d rounds, %s records of %d fields. Durability: %s.\n\n", r.Machine, s.Rounds, report.Short(float64(s.Records)), bound, r.Durability)
	return text + report.Table(rows)
}
