//go:build servers

package replica

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica/recovery"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/hub/store"
)

// exportedState returns the state of a cluster that holds ops 1..seq.
func exportedState(t *testing.T, seq int) (m *state.Machine, term uint64) {
	t.Helper()
	c := newCluster(t, 1, nil)
	c.bootstrap()
	c.publish(1, seq)
	e, err := c.leader().Export()
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	img, err := state.ReadImage(store.SnapshotRows(e.Body))
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(e.Voters, []string{"n1"}) || e.Meta.Index != img.Meta.Index || e.Meta.Hub != (command.HubID{1}) {
		t.Fatalf("export has meta %+v, its image %+v", e.Meta, img.Meta)
	}
	m = state.New()
	if err := m.Restore(img); err != nil {
		t.Fatal(err)
	}
	return m, e.Term
}

// A seeded directory starts as a one-node cluster that continues from the seeded index and term.
func TestSeededNodeStarts(t *testing.T) {
	t.Parallel()
	m, term := exportedState(t, 20)
	c := prepareCluster(t, 1, nil)
	o := recovery.SeedOptions{Dir: c.dirs["n1"], Node: "n1", State: m, Term: term + 100, MemTableBytes: 1 << 20}
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(o.Dir, "restoring"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := c.start("n1"); !errors.Is(err, recovery.ErrRestoreIncomplete) {
		t.Fatalf("start after an interrupted Seed: %v, want ErrRestoreIncomplete", err)
	}
	if err := recovery.Seed(o); err != nil {
		t.Fatal(err)
	}
	if err := c.start("n1"); err != nil {
		t.Fatal(err)
	}
	c.publish(21, 5)
	c.waitConverged(25)
	status := c.leader().Status()
	if status.Term <= term+100 || status.AppliedIndex <= m.Index() {
		t.Errorf("status %+v, want it past entry %d and term %d", status, m.Index(), term+100)
	}
	c.stop("n1")
	if err := c.start("n1"); err != nil {
		t.Fatal(err)
	}
	c.leader()
	c.waitConverged(25)
}

// An export contains everything that the node has applied, on followers too.
func TestExport(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, nil)
	c.leader()
	empty := c.running()[0]
	if e, err := empty.Export(); err == nil {
		e.Close()
		if e.Meta.Hub != (command.HubID{}) {
			t.Error("a cluster that was not bootstrapped exported a hub ID")
		}
	} else if !errors.Is(err, ErrNoState) {
		t.Fatal(err)
	}
	c.bootstrap()
	for round := range 3 {
		c.publish(crdt.Seq(1+10*round), 10)
		c.waitConverged(crdt.Seq(10 * (round + 1)))
		for _, r := range c.running() {
			e, err := r.Export()
			if err != nil {
				t.Fatal(err)
			}
			summary, err := state.Verify(store.SnapshotRows(e.Body), nil)
			if err := errors.Join(err, e.Close()); err != nil {
				t.Fatal(err)
			}
			if got := int(summary.Registers); got != 10*(round+1) || len(e.Voters) != 3 || e.Term == 0 {
				t.Errorf("round %d: %d registers, voters %v, term %d", round, got, e.Voters, e.Term)
			}
		}
	}
	r := c.leader()
	e, err := r.Export()
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	c.publish(31, 10) // must not affect the open export
	if err := r.Checkpoint(); err != nil {
		t.Fatal(err)
	}
	whole, err := io.ReadAll(e.Body)
	if err != nil || len(whole) == 0 {
		t.Fatalf("%d bytes, %v", len(whole), err)
	}
	c.stop(r.cfg.Node)
	if _, err := r.Export(); err == nil {
		t.Error("Export succeeded on a closed replica")
	}
}
