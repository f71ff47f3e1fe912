package demo

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
)

// TestMain runs more tests at once than there are cores, because they mostly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	m.Run()
}

const (
	stepTimeout = 60 * time.Second
	quietPeriod = 1500 * time.Millisecond // time without writes that counts as idle
)

// errSkipped is returned by a step that does not apply to the systems. Its detail gives the reason.
var errSkipped = errors.New("step skipped")

// step is one action of a check and the verification of its result.
type step[C any] struct {
	name string
	run  func(C, context.Context) (detail string, err error)
}

// runSteps runs steps in order, and ends the test at the first failure. It returns the names of the skipped steps.
func runSteps[C any](t *testing.T, c C, all []step[C]) (skipped []string) {
	t.Helper()
	for _, step := range all {
		ctx, cancel := context.WithTimeout(t.Context(), stepTimeout)
		start := time.Now()
		detail, err := step.run(c, ctx)
		cancel()
		if errors.Is(err, errSkipped) {
			skipped = append(skipped, step.name)
		} else if err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		t.Logf("%5d ms  %s: %s", time.Since(start).Milliseconds(), step.name, detail)
	}
	return skipped
}

// checkNoHolds returns an error if an agent has a hold.
func (h *Demo) checkNoHolds(ctx context.Context) error {
	for side, site := range sites {
		holds, err := admin.NewClient(h.sides[side].Socket).Holds(ctx, nil)
		if err != nil {
			return err
		}
		if len(holds) > 0 {
			first := holds[0]
			return fmt.Errorf("%s's %s has a hold on record %q, field %q: %s: %s", site, first.System, first.Key, first.Field, first.Code, first.Message)
		}
	}
	return nil
}

// checkIdle returns an error while an agent has work left.
func (h *Demo) checkIdle(ctx context.Context) error {
	statuses, err := h.statuses(ctx)
	if err != nil {
		return err
	}
	for _, st := range statuses {
		if !st.Ready {
			return fmt.Errorf("%s is not ready: %s", st.Site, admin.ProblemText(st))
		}
		for _, p := range st.Pacts {
			if p.Outbox > 0 || p.Cursor != p.Head {
				return fmt.Errorf("%s: outbox %d, feed %d of %d", st.Site, p.Outbox, p.Cursor, p.Head)
			}
		}
		for _, s := range st.Systems {
			if s.PendingNotes > 0 {
				return fmt.Errorf("%s: %d links or notes are pending", st.Site, s.PendingNotes)
			}
			if s.PendingReads+s.PendingWrites > 0 {
				return fmt.Errorf("%s: %d reads and %d writes are pending", st.Site, s.PendingReads, s.PendingWrites)
			}
		}
	}
	return nil
}

// socketDir returns a directory with a path short enough for sockets, unlike t.TempDir.
func socketDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "e-*")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return filepath.Join(dir, "s")
}

func get(t *testing.T, url string) string {
	t.Helper()
	resp, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
