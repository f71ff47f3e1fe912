package replica

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
)

// What is committed a follower may have served already.
func TestNewestWaitsForWhatIsCommitted(t *testing.T) {
	var hold, held atomic.Bool
	gate := make(chan struct{})
	open := sync.OnceFunc(func() { close(gate) })
	defer open()
	c := prepareCluster(t, 1, func(cfg *Config) { cfg.AuditInterval = time.Hour })
	c.advanced = func([]crdt.Pact) {
		if hold.Load() {
			held.Store(true)
			<-gate
		}
	}
	c.startAll()
	c.found()
	r := c.leader()
	hold.Store(true)
	if _, err := r.ProposeAsync(publish(1, 1)); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a machine that stands still", held.Load)
	applied := r.fsm.index.Load()
	if _, err := r.ProposeAsync(publish(2, 1)); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a commit", func() bool { return r.raft.CommitIndex() > applied })
	time.AfterFunc(50*time.Millisecond, open)
	if newest := r.ReadBarrier(); !newest || r.fsm.index.Load() == applied {
		t.Errorf("newest %t at entry %d, committed is %d", newest, r.fsm.index.Load(), r.raft.CommitIndex())
	}
}
