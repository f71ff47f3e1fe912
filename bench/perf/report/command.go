package report

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// Main calls run with the program's arguments and a context that SIGINT or SIGTERM
// cancels. If run fails, Main prints the error and exits with status 1.
func Main(name string, run func(ctx context.Context, args []string, out io.Writer) error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
		os.Exit(1)
	}
}

// Flags are the flags that the hub, agent and peers benchmarks share.
type Flags struct {
	Rounds int `json:"rounds"`

	dir, json string
}

// Parse adds the shared flags to set and parses args.
func (f *Flags) Parse(set *flag.FlagSet, args []string) error {
	set.IntVar(&f.Rounds, "rounds", 3, "number of rounds; the report shows their medians")
	set.StringVar(&f.dir, "dir", "", "parent directory for temporary data (default: the system's)")
	set.StringVar(&f.json, "json", "", "write all figures to this file")
	if err := set.Parse(args); err != nil {
		return err
	}
	if set.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", set.Arg(0))
	}
	if f.Rounds < 1 {
		return errors.New("-rounds must be positive")
	}
	return nil
}

// Begin creates the data directory of a run, which the caller must remove, and sets
// r.Machine. If the directory is not on a disk, it corrects r.Durability.
func (f *Flags) Begin(r *Run) (dir string, err error) {
	if dir, err = os.MkdirTemp(f.dir, "entente-bench-"); err != nil {
		return "", err
	}
	if r.Machine, err = describeMachine(dir); err != nil {
		return "", errors.Join(err, os.RemoveAll(dir))
	}
	if !r.Machine.onDisk() {
		r.Durability = "NONE: the directories are on " + r.Machine.FileSystem
	}
	r.dir = dir
	return dir, nil
}

// Measure calls Begin, runs measure as a step of r, and removes the data directory.
func (f *Flags) Measure(ctx context.Context, r *Run, measure func(*Step)) error {
	dir, err := f.Begin(r)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	return r.Try(ctx, measure)
}

// Write prints text and the notes of r to out, and writes the file that -json names.
func (f *Flags) Write(out io.Writer, r *Run, text string) error {
	for _, note := range r.Notes {
		text += "\n" + note + ".\n"
	}
	fmt.Fprint(out, text)
	if f.json == "" {
		return nil
	}
	return r.WriteJSON(f.json)
}
