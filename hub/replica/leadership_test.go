package replica

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
)

// A follower may already have served a committed entry, so the leader must apply it before it
// reads.
func TestReadBarrierWaitsForCommittedEntries(t *testing.T) {
	var hold, held atomic.Bool
	gate := make(chan struct{})
	open := sync.OnceFunc(func() { close(gate) })
	defer open()
	c := prepareCluster(t, 1, func(cfg *Config) { cfg.AuditInterval = time.Hour })
	c.onAdvance = func([]crdt.Pact) {
		if hold.Load() {
			held.Store(true)
			<-gate
		}
	}
	c.startAll()
	c.bootstrap()
	r := c.leader()
	hold.Store(true)
	if _, err := r.ProposeAsync(publishBatch(1, 1)); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a blocked FSM", held.Load)
	applied := r.fsm.Index()
	if _, err := r.ProposeAsync(publishBatch(2, 1)); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a commit", func() bool { return r.raft.CommitIndex() > applied })
	time.AfterFunc(50*time.Millisecond, open)
	if newest := r.ReadBarrier(); !newest || r.fsm.Index() == applied {
		t.Errorf("ReadBarrier = %t at entry %d, commit index %d", newest, r.fsm.Index(), r.raft.CommitIndex())
	}
}
