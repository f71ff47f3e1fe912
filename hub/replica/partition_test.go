//go:build servers

package replica

import (
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica/raftlog"
)

// network routes each pair of nodes through a proxy, so that tests can partition them.
type network struct {
	resolve func(node string) (string, error) // resolves a node's real address

	mu    sync.Mutex
	links map[[2]string]*link
	cut   func(from, to string) bool
}

// link is the proxy from one node to another.
type link struct {
	from, to string
	listener net.Listener
	conns    map[net.Conn]bool // guarded by network.mu
}

// newPartitionableCluster starts a cluster whose nodes connect through a network.
func newPartitionableCluster(t testing.TB, size int, configure func(*Config)) (*cluster, *network) {
	t.Helper()
	n := &network{links: map[[2]string]*link{}, cut: func(string, string) bool { return false }}
	c := prepareCluster(t, size, func(cfg *Config) {
		cfg.AddressOf = n.addressFor(cfg.Node)
		if configure != nil {
			configure(cfg)
		}
	})
	n.resolve = c.address
	c.startAll()
	t.Cleanup(func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, l := range n.links {
			l.listener.Close()
			for conn := range l.conns {
				conn.Close()
			}
		}
	})
	return c, n
}

// addressFor returns the AddressOf function of one node.
func (n *network) addressFor(from string) func(string) (string, error) {
	return func(to string) (string, error) {
		n.mu.Lock()
		defer n.mu.Unlock()
		l := n.links[[2]string{from, to}]
		if l == nil {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				return "", err
			}
			l = &link{from: from, to: to, listener: listener, conns: map[net.Conn]bool{}}
			n.links[[2]string{from, to}] = l
			go n.serve(l)
		}
		return l.listener.Addr().String(), nil
	}
}

func (n *network) serve(l *link) {
	for {
		conn, err := l.listener.Accept()
		if err != nil {
			return
		}
		go n.forward(l, conn)
	}
}

func (n *network) forward(l *link, client net.Conn) {
	defer client.Close()
	address, err := n.resolve(l.to)
	if err != nil {
		return
	}
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer server.Close()
	n.mu.Lock()
	if n.cut(l.from, l.to) {
		n.mu.Unlock()
		return
	}
	l.conns[client], l.conns[server] = true, true
	n.mu.Unlock()
	done := make(chan struct{}, 2)
	copyTo := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // ends when either side is closed
		done <- struct{}{}
	}
	go copyTo(server, client)
	go copyTo(client, server)
	<-done
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(l.conns, client)
	delete(l.conns, server)
}

// partition disconnects the links for which cut returns true, including their open connections, and
// restores all others.
func (n *network) partition(cut func(from, to string) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut = cut
	for _, l := range n.links {
		if cut(l.from, l.to) {
			for conn := range l.conns {
				conn.Close()
			}
		}
	}
}

func (n *network) heal() { n.partition(func(string, string) bool { return false }) }

func (n *network) isolate(node string) {
	n.partition(func(from, to string) bool { return from == node || to == node })
}

// Leaders are partitioned and reconnected while both sides receive commands. Logs and states must
// end up identical.
func TestPartitionedLeadersConverge(t *testing.T) {
	t.Parallel()
	c, net := newPartitionableCluster(t, 3, nil)
	c.bootstrap()
	c.publish(1, 1)
	seq := crdt.Seq(1)
	for round := range 5 {
		old, first := c.leader(), seq+1
		stop := make(chan struct{})
		var proposer sync.WaitGroup
		proposer.Go(func() { // keeps proposing to the old leader only
			for {
				if wait, err := old.ProposeAsync(publishBatch(first, 1)); err == nil {
					_, _ = wait(t.Context()) // any outcome is acceptable
				}
				select {
				case <-stop:
					return
				case <-time.After(time.Millisecond):
				}
			}
		})
		if round%2 == 0 {
			net.isolate(old.cfg.Node)
		} else { // one-way partition: it can receive but not send
			net.partition(func(from, _ string) bool { return from == old.cfg.Node })
		}
		c.leaderOtherThan(old)
		for i := range 20 {
			if i == 10 {
				net.heal()
			}
			c.publish(seq+1, 4)
			seq += 4
		}
		close(stop)
		proposer.Wait()
		c.waitConverged(seq)
		var logs []*raftlog.Log
		committed := old.raft.CommitIndex() // later entries may belong to an election in progress
		for _, r := range c.running() {
			logs, committed = append(logs, r.log), min(committed, r.raft.CommitIndex())
		}
		if found := differences(t, logs, committed); len(found) > 0 {
			t.Fatalf("round %d: %v", round, found)
		}
	}
	for _, name := range c.names {
		if err := c.exited(name); err != nil {
			t.Error(errors.Join(errors.New(name), err))
		}
	}
}
