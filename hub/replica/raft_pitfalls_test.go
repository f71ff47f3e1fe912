//go:build servers

package replica

import (
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica/transport"
	"github.com/entente-sync/entente/hub/state/command"
)

// These tests cover known pitfalls of the Raft libraries.

// A batch may contain membership changes. Each needs a response, and the commands around them must
// be applied.
func TestMembershipChangeInABatch(t *testing.T) {
	c := newCluster(t, 1, nil)
	c.bootstrap()
	r := c.leader()
	from := r.State().Index()
	entry := func(i uint64, cmd command.Command) *raft.Log {
		b := command.NewBuilder(1_700_000_100_000, 60_000, 0)
		if !b.AddEncoded(command.EncodeCommand(cmd)) {
			t.Fatal("does not fit")
		}
		return &raft.Log{Index: from + i, Term: 9, Type: raft.LogCommand, Data: b.Bytes()}
	}
	change := &raft.Log{
		Index: from + 2, Term: 9, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(transport.Voters("n1", "n2")),
	}
	m := r.fsm // Raft is idle, so the test may call it
	responses := m.ApplyBatch([]*raft.Log{entry(1, publishBatch(1, 5)), change, entry(3, publishBatch(6, 5)), {Index: from + 4, Term: 9, Type: raft.LogBarrier}})
	if len(responses) != 4 || m.Index() != from+4 {
		t.Fatalf("%d responses, index %d", len(responses), m.Index())
	}
	if authors := r.State().Authors("tickets", "acme", "main"); len(authors) != 1 || authors[0].Applied != 10 {
		t.Fatalf("authors: %+v", authors)
	}
}

// After a snapshot is installed, the log continues without a gap, also across a restart (raft#159).
func TestNoLogGapAfterSnapshot(t *testing.T) {
	c := newStableCluster(t, 3, func(cfg *Config) { cfg.Sizes.TrailingLog, cfg.Sizes.Segment = 1, 8<<10 })
	c.bootstrap()
	c.publish(1, 10)
	c.waitConverged(10)
	down := c.running()[0]
	if down == c.leader() {
		down = c.running()[1]
	}
	name := down.cfg.Node
	c.stop(name)
	for i := range 20 {
		c.publish(crdt.Seq(11+10*i), 10)
	}
	for _, r := range c.running() {
		if err := r.Checkpoint(); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		if err := c.start(name); err != nil {
			t.Fatal(err)
		}
		c.publish(211, 10)
		c.waitConverged(220)
		checkNoGap(t, c.nodes[name])
		c.stop(name)
	}
}

// checkNoGap fails the test if there is a gap between the snapshot and the log, or within the log.
func checkNoGap(t *testing.T, r *Replica) {
	t.Helper()
	first, err := r.log.FirstIndex()
	if err != nil {
		t.Fatal(err)
	}
	last, err := r.log.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	if snapshot, _ := r.fsm.Snapshots.Checkpoint(); first > snapshot+1 || snapshot < 20 {
		t.Fatalf("the log begins at %d, the snapshot ends at %d", first, snapshot)
	}
	for i := first; i <= last; i++ {
		var entry raft.Log
		if err := r.log.GetLog(i, &entry); err != nil {
			t.Fatalf("entry %d of %d..%d: %v", i, first, last, err)
		}
	}
}

// leadershipChecks are the methods that must reach a majority of the voters.
var leadershipChecks = map[string]func(*Replica) bool{
	"ReadBarrier":       (*Replica).ReadBarrier,
	"ConfirmLeadership": func(r *Replica) bool { _, ok := r.ConfirmLeadership(); return ok },
}

// Raft's VerifyLeader counts learners, although the voters can elect another leader without them.
func TestLearnerDoesNotConfirmLeadership(t *testing.T) {
	t.Parallel()
	for name, confirms := range leadershipChecks {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newStableCluster(t, 3, nil)
			leader := c.leader()
			leader.membershipMu.Lock() // prevents a promotion
			defer leader.membershipMu.Unlock()
			if err := leader.raft.DemoteVoter("n3", 0, 0).Error(); err != nil {
				t.Fatal(err)
			}
			if !confirms(leader) {
				t.Fatal("not confirmed although all nodes are up")
			}
			c.stop("n2")
			if confirms(leader) {
				t.Error("confirmed by one of two voters and a learner")
			}
		})
	}
}

// Raft's VerifyLeader counts responses to earlier requests, although their senders may have elected
// another leader since.
func TestEarlierResponseDoesNotConfirmLeadership(t *testing.T) {
	t.Parallel()
	for name, confirms := range leadershipChecks {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			port := &delayingListener{release: make(chan struct{})}
			c := newStableCluster(t, 2, func(cfg *Config) {
				if cfg.Node == "n2" {
					port.Listener, cfg.Listener = cfg.Listener, port
				}
			})
			leader := c.leader()
			port.delaying.Store(true)
			eventually(t, "a delayed response", port.delayed.Load)
			port.broken.Store(true)
			time.AfterFunc(50*time.Millisecond, func() { close(port.release) })
			if confirms(leader) {
				t.Error("confirmed by a response that was sent before the call")
			}
		})
	}
}

// delayingListener delays or fails the writes to the connections that it accepts.
type delayingListener struct {
	net.Listener
	delaying atomic.Bool // writes wait for release
	delayed  atomic.Bool // a write has waited
	broken   atomic.Bool // new writes fail
	release  chan struct{}
}

func (l *delayingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return delayingConn{conn, l}, err
}

type delayingConn struct {
	net.Conn
	listener *delayingListener
}

func (c delayingConn) Write(b []byte) (int, error) {
	switch l := c.listener; {
	case l.broken.Load():
		return 0, errors.New("the network is down")
	case l.delaying.Load():
		l.delayed.Store(true)
		<-l.release
	}
	return c.Conn.Write(b)
}
