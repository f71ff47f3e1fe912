//go:build integration && long

package replica

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica/failstop"
)

// stalling is a log on a disk that can stop answering.
type stalling struct {
	WAL

	mu   sync.Mutex
	gate chan struct{} // nil: it answers
	held atomic.Bool   // a write waits at the gate
}

func (s *stalling) StoreLogs(entries []*raft.Log) error {
	s.mu.Lock()
	gate := s.gate
	s.mu.Unlock()
	if gate != nil {
		s.held.Store(true)
		<-gate
		s.held.Store(false)
	}
	return s.WAL.StoreLogs(entries)
}

func (s *stalling) stall() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.gate = make(chan struct{})
}

func (s *stalling) resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.gate != nil {
		close(s.gate)
		s.gate = nil
	}
}

// stallingCluster is three nodes whose disks can stall. Their watchdogs tick when the
// test says so: the machine's own disk may be slow too.
func stallingCluster(t *testing.T) (*cluster, map[string]*stalling) {
	t.Helper()
	disks := map[string]*stalling{}
	c := steadyCluster(t, 3, func(cfg *Config) {
		cfg.wrapWAL = func(w WAL) WAL {
			disks[cfg.Node] = &stalling{WAL: w}
			return disks[cfg.Node]
		}
		cfg.DiskStall = 24 * time.Hour
	})
	t.Cleanup(func() { // before the nodes are closed, which waits for their disks
		for _, d := range disks {
			d.resume()
		}
	})
	c.found()
	return c, disks
}

// A leader whose disk does not answer, with a command under way, is replaced
// while it is stuck, loses nothing, and follows when its disk is back. One whose
// disk stays away stops itself.
func TestLeaderWithStalledDisk(t *testing.T) {
	c, disks := stallingCluster(t)
	hangs := func(r *Replica, ticks int) {
		eventually(t, "write that hangs", disks[r.cfg.Node].held.Load)
		for range ticks {
			r.checkStall()
		}
	}
	c.publish(1, 10)
	c.equal(10)
	old := c.leader()
	disks[old.cfg.Node].stall()
	stuck, err := old.ProposeAsync(publish(11, 10))
	if err != nil {
		t.Fatal(err)
	}
	hangs(old, stallTicks)
	fresh := c.leaderBeside(old)
	if old.Leading() || !old.Status().DiskStalled {
		t.Errorf("the stalled node says: leading %v, stalled %v", old.Leading(), old.Status().DiskStalled)
	}
	if _, err := stuck(t.Context()); !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("the command that is stuck: %v", err)
	}
	c.publish(11, 10)
	disks[old.cfg.Node].resume()
	c.equal(20)
	eventually(t, "a disk that answers", func() bool { old.checkStall(); return !old.Status().DiskStalled })

	disks[fresh.cfg.Node].stall()
	if _, err := fresh.ProposeAsync(publish(21, 10)); err != nil {
		t.Fatal(err)
	}
	hangs(fresh, stallTicks)
	c.leaderBeside(fresh)
	c.publish(21, 10)
	hangs(fresh, (stallExits-1)*stallTicks)
	if err := c.exited(fresh.cfg.Node); !errors.Is(err, ErrDiskStalled) || !errors.Is(err, failstop.ErrStopped) {
		t.Errorf("it ended with %v", err)
	}
	disks[fresh.cfg.Node].resume()
	c.stop(fresh.cfg.Node)
	if err := c.start(fresh.cfg.Node); err != nil {
		t.Fatal(err)
	}
	c.equal(30)
}

// The watchdog ticks by itself.
func TestWriteThatNeverEnds(t *testing.T) {
	c := newCluster(t, 1, func(cfg *Config) { cfg.DiskStall, cfg.HeartbeatTimeout = 20*time.Millisecond, time.Hour })
	c.nodes["n1"].watchdog.begin("write for ever")
	eventually(t, "end of the node", func() bool { return errors.Is(c.exited("n1"), ErrDiskStalled) })
}

// A follower whose disk does not answer holds up nobody.
func TestFollowerWithStalledDisk(t *testing.T) {
	c, disks := stallingCluster(t)
	leader := c.leader()
	slow := "n1"
	if leader.cfg.Node == slow {
		slow = "n2"
	}
	disks[slow].stall()
	for i := range 20 {
		if _, err := leader.Propose(t.Context(), publish(crdt.Seq(1+5*i), 5)); err != nil {
			t.Fatalf("batch %d: %v", i, err)
		}
	}
	disks[slow].resume()
	c.equal(100)
}

// A process that was suspended finds its clock far ahead, and no stall.
func TestStallsAreCountedInTicks(t *testing.T) {
	w := newStallWatch()
	end := w.begin("write")
	other := w.begin("sync")
	for want := 1; want < 5; want++ {
		if _, ticks := w.tick(); ticks != want {
			t.Fatalf("%d ticks, want %d", ticks, want)
		}
	}
	end()
	late := w.begin("late")
	if what, ticks := w.tick(); what != "sync" || ticks != 5 {
		t.Fatalf("%s for %d ticks", what, ticks)
	}
	other()
	late()
	if _, ticks := w.tick(); ticks != 0 {
		t.Fatal("nothing is under way")
	}
}
