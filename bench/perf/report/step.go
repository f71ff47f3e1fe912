package report

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"
)

// Step is to a benchmark program what a testing.T is to a test. Unlike a test, it also cleans up after Ctrl-C, and its
// caller gets the error and can repeat it. Only the step's own goroutine may call its methods, except those of Context.
type Step struct {
	// Context is canceled when the step ends, before its cleanups run.
	context.Context
	// Run collects the figures and notes of this step.
	*Run
	// Phase, if set, names the current work in the error of Must.
	Phase string

	err      error
	cleanups []func() error
}

// Try runs f as a step, and returns its error and those of its cleanups. Only a step without an error adds its figures
// and notes to r.
func (r *Run) Try(ctx context.Context, f func(*Step)) error {
	ctx, cancel := context.WithCancel(ctx)
	t := &Step{Context: ctx, Run: &Run{dir: r.dir}}
	var running sync.WaitGroup
	running.Go(func() { f(t) })
	running.Wait()
	cancel()
	for _, cleanup := range slices.Backward(t.cleanups) {
		t.err = errors.Join(t.err, cleanup())
	}
	if t.err == nil {
		r.Merge(t.Run)
	}
	return t.err
}

// Within runs f as a step with a time limit. If that fails, t does too.
func (t *Step) Within(limit time.Duration, f func(*Step)) {
	ctx, cancel := context.WithTimeout(t, limit)
	defer cancel()
	t.Must(t.Try(ctx, f))
}

// Must ends the step unless err is nil. Deferred calls still run.
func (t *Step) Must(err error) {
	if err == nil {
		return
	}
	t.err = err
	if t.Phase != "" {
		t.err = fmt.Errorf("%s: %w", t.Phase, err)
	}
	runtime.Goexit()
}

// Cleanup registers a function for the end of the step. The last one runs first.
func (t *Step) Cleanup(f func() error) { t.cleanups = append(t.cleanups, f) }

// TempDir returns a new directory, which is removed when the step ends. After Flags.Begin, it is in the data directory
// of the run.
func (t *Step) TempDir() string {
	dir, err := os.MkdirTemp(t.dir, "e-") // short, because it gets Unix sockets
	t.Must(err)
	t.Cleanup(func() error { return os.RemoveAll(dir) })
	return dir
}
