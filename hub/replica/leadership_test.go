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
	var blockApply, blocked atomic.Bool
	gate := make(chan struct{})
	open := sync.OnceFunc(func() { close(gate) })
	defer open()
	c := prepareCluster(t, 1, func(cfg *Config) { cfg.AuditInterval = time.Hour })
	c.onAdvance = func([]crdt.Pact) {
		if blockApply.Load() {
			blocked.Store(true)
			<-gate
		}
	}
	c.startAll()
	c.bootstrap()
	r := c.leader()
	blockApply.Store(true)
	if _, err := r.ProposeAsync(publishBatch(1, 1)); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a blocked FSM", blocked.Load)
	applied := r.fsm.Index()
	if _, err := r.ProposeAsync(publishBatch(2, 1)); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a commit", func() bool { return r.raft.CommitIndex() > applied })
	time.AfterFunc(50*time.Millisecond, open)
	if ok := r.ReadBarrier(); !ok || r.fsm.Index() == applied {
		t.Errorf("ReadBarrier = %t at entry %d, commit index %d", ok, r.fsm.Index(), r.raft.CommitIndex())
	}
}
