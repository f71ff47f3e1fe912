//go:build servers && long

package replica

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/replica/failstop"
	"github.com/entente-sync/entente/hub/replica/raftlog"
)

// stallingWAL is a WAL whose writes can be blocked.
type stallingWAL struct {
	raftlog.WAL

	mu      sync.Mutex
	gate    chan struct{} // nil while writes pass
	blocked atomic.Bool   // a write is blocked
}

func (s *stallingWAL) StoreLogs(entries []*raft.Log) error {
	s.mu.Lock()
	gate := s.gate
	s.mu.Unlock()
	if gate != nil {
		s.blocked.Store(true)
		<-gate
		s.blocked.Store(false)
	}
	return s.WAL.StoreLogs(entries)
}

func (s *stallingWAL) stall() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.gate = make(chan struct{})
}

func (s *stallingWAL) resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.gate != nil {
		close(s.gate)
		s.gate = nil
	}
}

// newStallingCluster starts three nodes whose disks can stall. The test ticks their watchdogs by hand,
// because the machine's real disk may be slow too.
func newStallingCluster(t *testing.T) (*cluster, map[string]*stallingWAL) {
	t.Helper()
	disks := map[string]*stallingWAL{}
	c := newStableCluster(t, 3, func(cfg *Config) {
		cfg.wrapWAL = func(w raftlog.WAL) raftlog.WAL {
			disks[cfg.Node] = &stallingWAL{WAL: w}
			return disks[cfg.Node]
		}
		cfg.DiskStall = 24 * time.Hour
	})
	t.Cleanup(func() { // runs before the nodes are closed, which waits for their writes
		for _, d := range disks {
			d.resume()
		}
	})
	c.bootstrap()
	return c, disks
}

// A leader that stalls with a command in flight is replaced, loses nothing, and follows once its
// disk recovers. If the disk does not recover, the node stops.
func TestLeaderWithStalledDisk(t *testing.T) {
	c, disks := newStallingCluster(t)
	tickWhileBlocked := func(r *Replica, ticks int) {
		eventually(t, "write that hangs", disks[r.cfg.Node].blocked.Load)
		for range ticks {
			r.checkStall()
		}
	}
	c.publish(1, 10)
	c.waitConverged(10)
	old := c.leader()
	disks[old.cfg.Node].stall()
	stuck, err := old.ProposeAsync(publishBatch(11, 10))
	if err != nil {
		t.Fatal(err)
	}
	tickWhileBlocked(old, stallTicks)
	newLeader := c.leaderOtherThan(old)
	if old.Leading() || !old.Status().DiskStalled {
		t.Errorf("stalled node: leading %v, stalled %v", old.Leading(), old.Status().DiskStalled)
	}
	if _, err := stuck(t.Context()); !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("the command that is stuck: %v", err)
	}
	c.publish(11, 10)
	disks[old.cfg.Node].resume()
	c.waitConverged(20)
	eventually(t, "recovery of the disk", func() bool { old.checkStall(); return !old.Status().DiskStalled })

	disks[newLeader.cfg.Node].stall()
	if _, err := newLeader.ProposeAsync(publishBatch(21, 10)); err != nil {
		t.Fatal(err)
	}
	tickWhileBlocked(newLeader, stallTicks)
	c.leaderOtherThan(newLeader)
	c.publish(21, 10)
	tickWhileBlocked(newLeader, (stallExitFactor-1)*stallTicks)
	if err := c.exited(newLeader.cfg.Node); !errors.Is(err, disk.ErrStalled) || !errors.Is(err, failstop.ErrStopped) {
		t.Errorf("exit error: %v, want ErrStalled", err)
	}
	disks[newLeader.cfg.Node].resume()
	c.stop(newLeader.cfg.Node)
	if err := c.start(newLeader.cfg.Node); err != nil {
		t.Fatal(err)
	}
	c.waitConverged(30)
}

// The watchdog ticks automatically.
func TestHungWriteStopsNode(t *testing.T) {
	c := newCluster(t, 1, func(cfg *Config) { cfg.DiskStall, cfg.HeartbeatTimeout = 20*time.Millisecond, time.Hour })
	c.nodes["n1"].watchdog.Begin("write forever")
	eventually(t, "exit of the node", func() bool { return errors.Is(c.exited("n1"), disk.ErrStalled) })
}

func TestFollowerWithStalledDisk(t *testing.T) {
	c, disks := newStallingCluster(t)
	leader := c.leader()
	slow := "n1"
	if leader.cfg.Node == slow {
		slow = "n2"
	}
	disks[slow].stall()
	for i := range 20 {
		if _, err := leader.Propose(t.Context(), publishBatch(crdt.Seq(1+5*i), 5)); err != nil {
			t.Fatalf("batch %d: %v", i, err)
		}
	}
	disks[slow].resume()
	c.waitConverged(100)
}
