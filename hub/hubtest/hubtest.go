// Package hubtest runs hubs of one or more nodes in this process, over loopback
// and with certificates of a test authority, for the tests of other packages.
package hubtest

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/platform/porttest"
	"github.com/entente-sync/entente/proto/wire"
)

// Timeout bounds every wait of this package.
const Timeout = 2 * time.Minute

// Cluster is a hub of a few nodes, named n1, n2, ... Each can be stopped, killed
// and started again on its own directory and addresses.
type Cluster struct {
	tb        testing.TB
	authority *authority.Authority
	id        string
	pacts     []*pact.Pact
	configure func(*hub.Config)
	nodes     []*Node
	root      string
	log       *testLog
}

// Node is one node, running or not.
type Node struct {
	Name            string
	Dir             string
	peer            hub.Peer
	tls             *tls.Config
	joins           bool         // it was not among those that founded the hub
	listensForNodes bool         // it has a node port although it founded the hub alone
	nodeListener    net.Listener // taken before the others start; nil afterwards
	agentListener   net.Listener

	mu    sync.Mutex
	hub   *hub.Hub // nil while it is stopped
	fatal error
}

// Start runs a hub of size nodes until the test ends. tune may change what each
// node is opened with, or be nil.
func Start(tb testing.TB, size int, pacts []*pact.Pact, configure func(*hub.Config)) *Cluster {
	tb.Helper()
	ca, err := authority.New("hubtest", time.Now)
	check(tb, err)
	id, err := hub.NewID(rand.Reader)
	check(tb, err)
	c := &Cluster{tb: tb, authority: ca, id: id.String(), pacts: pacts, configure: configure, log: newTestLog(tb)}
	c.root = tb.TempDir()
	for i := range size {
		c.add(fmt.Sprintf("n%d", i+1))
	}
	for _, n := range c.nodes {
		c.Restart(n)
	}
	tb.Cleanup(func() {
		for _, n := range c.nodes {
			n.Kill()
		}
	})
	return c
}

// StartStable is Start for tests that count on who leads: n1 is elected at once and stays
// in office on a busy machine too. A node that dies is missed after ten seconds only.
func StartStable(tb testing.TB, size int, pacts []*pact.Pact, configure func(*hub.Config)) *Cluster {
	tb.Helper()
	c := Start(tb, size, pacts, func(cfg *hub.Config) {
		cfg.Timing.HeartbeatTimeout = 10 * time.Second
		if configure != nil {
			configure(cfg)
		}
	})
	check(tb, c.nodes[0].Hub().StartElection())
	return c
}

func (c *Cluster) add(name string) *Node {
	n := &Node{Name: name, Dir: filepath.Join(c.root, name), nodeListener: listen(c.tb, ""), agentListener: listen(c.tb, "")}
	n.peer = hub.Peer{Name: name, NodeAddress: n.nodeListener.Addr().String(), AgentAddress: n.agentListener.Addr().String()}
	n.tls = c.TLS(identity.Node{Hub: c.id, Name: name})
	c.nodes = append(c.nodes, n)
	return n
}

// Join lets one more node into the hub, in the place of another if replaces is
// not empty, and starts it.
func (c *Cluster) Join(name, replaces string) *Node {
	c.tb.Helper()
	Eventually(c.tb, "admission of "+name, func() bool {
		return c.Leader().Hub().Admit(context.Background(), name, replaces) == nil
	})
	n := c.add(name)
	n.joins = true
	c.Restart(n)
	return n
}

// Rejoin lets a node whose directory is gone join the hub that another node was
// restored as, under its old name, and starts it.
func (c *Cluster) Rejoin(n *Node) {
	c.tb.Helper()
	Eventually(c.tb, "admission of "+n.Name, func() bool {
		return c.Leader().Hub().Admit(context.Background(), n.Name, "") == nil
	})
	n.joins = true
	c.Restart(n)
}

// Move gives a node that is not running other addresses.
func (c *Cluster) Move(n *Node) {
	c.tb.Helper()
	n.nodeListener, n.agentListener = listen(c.tb, ""), listen(c.tb, "")
	n.peer.NodeAddress, n.peer.AgentAddress = n.nodeListener.Addr().String(), n.agentListener.Addr().String()
}

// TLS returns settings with a new certificate of the cluster's authority, valid
// at 127.0.0.1.
func (c *Cluster) TLS(id identity.Identity) *tls.Config {
	c.tb.Helper()
	pair, err := c.authority.Issue(id, "127.0.0.1")
	check(c.tb, err)
	settings, err := authority.TLSConfig(pair, c.authority.CertPEM())
	check(c.tb, err)
	return settings
}

// Authority returns the cluster's, for certificates that are wrong.
func (c *Cluster) Authority() *authority.Authority { return c.authority }

// NodeAddress returns where other nodes reach the node.
func (n *Node) NodeAddress() string { return n.peer.NodeAddress }

// Nodes returns all nodes.
func (c *Cluster) Nodes() []*Node { return c.nodes }

// Addresses returns where agents reach the nodes.
func (c *Cluster) Addresses() []string {
	var out []string
	for _, n := range c.nodes {
		out = append(out, n.peer.AgentAddress)
	}
	return out
}

// ID returns the hub's id.
func (c *Cluster) ID() string { return c.id }

// Restart starts a node that is not running, where it was before.
func (c *Cluster) Restart(n *Node) {
	c.tb.Helper()
	check(c.tb, c.TryRestart(n))
}

// OpenNodePort starts the stopped only node of a hub so that others can join it. Like a
// node made by "entente hub init", it has no other node in its configuration.
func (c *Cluster) OpenNodePort(n *Node) {
	c.tb.Helper()
	n.listensForNodes = true
	c.Restart(n)
}

// TryRestart is Restart for a start that may be refused.
func (c *Cluster) TryRestart(n *Node) error {
	c.tb.Helper()
	cfg := hub.Config{
		Dir: n.Dir, TLS: n.tls, AgentListener: n.takeListener(c.tb, &n.agentListener, n.peer.AgentAddress), Pacts: c.pacts,
		Log:     slog.New(slog.NewTextHandler(c.log, &slog.HandlerOptions{Level: slog.LevelWarn})).With("node", n.Name),
		OnFatal: n.recordFatal,
		Timing: hub.Timing{
			ReconcileInterval: 5 * time.Millisecond, DrainTimeout: 2 * time.Second,
			CatchUpTimeout: 2 * time.Second, DiskStallTimeout: Timeout,
		},
		Sizes: hub.Sizes{Segment: 1 << 20, MemTable: 2 << 20, Reserve: -1, Ballast: -1}, // whatever disk the test runs on
	}
	nodes := n.takeListener(c.tb, &n.nodeListener, n.peer.NodeAddress)
	if len(c.nodes) > 1 || n.joins || n.listensForNodes {
		cfg.NodeListener = nodes
		for _, m := range c.nodes {
			switch {
			case n.joins && m != n:
				cfg.Join = append(cfg.Join, m.peer.NodeAddress)
			case !n.joins && !m.joins:
				cfg.Peers = append(cfg.Peers, m.peer)
			}
		}
		if advertised := n.peer; n.joins {
			cfg.Advertise = &advertised
		}
		// A leader steps down after half of this without contact. With less, leaders on a
		// busy machine are deposed faster than they can commit.
		cfg.Timing.HeartbeatTimeout = 1500 * time.Millisecond
	} else {
		cfg.Timing.HeartbeatTimeout = 20 * time.Millisecond // alone, it cannot lose its office
		check(c.tb, nodes.Close())
	}
	if c.configure != nil {
		c.configure(&cfg)
	}
	h, err := hub.Open(context.Background(), cfg)
	if err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.hub = h
	return nil
}

func (n *Node) takeListener(tb testing.TB, reserved *net.Listener, address string) net.Listener {
	tb.Helper()
	if l := *reserved; l != nil {
		*reserved = nil
		return l
	}
	return listen(tb, address)
}

func listen(tb testing.TB, address string) net.Listener {
	tb.Helper()
	if address == "" {
		reserved, err := porttest.Reserve(1) // a node comes back at its address
		check(tb, err)
		address = reserved[0]
	}
	l, err := net.Listen("tcp", address)
	check(tb, err)
	return l
}

// Hub returns the running node, nil while it is stopped.
func (n *Node) Hub() *hub.Hub {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.hub
}

// Address returns where agents reach the node.
func (n *Node) Address() string { return n.peer.AgentAddress }

// FatalError returns why the node stopped itself, nil if it did not.
func (n *Node) FatalError() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.fatal
}

func (n *Node) recordFatal(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.fatal = err
}

// Stop ends the node as an operator does.
func (n *Node) Stop() error {
	if h := n.detach(); h != nil {
		return h.Close()
	}
	return nil
}

// Kill ends the node as nearly like a crash as one process allows.
func (n *Node) Kill() {
	if h := n.detach(); h != nil {
		h.Kill()
	}
}

func (n *Node) detach() *hub.Hub {
	n.mu.Lock()
	defer n.mu.Unlock()
	h := n.hub
	n.hub = nil
	return h
}

// Leader waits until a node leads and the hub holds its pacts.
func (c *Cluster) Leader() *Node {
	c.tb.Helper()
	var leader *Node
	Eventually(c.tb, "a leader of a hub that is ready", func() bool {
		for _, n := range c.nodes {
			if h := n.Hub(); h != nil && h.Status().Leading && len(h.State().Pacts()) >= len(c.pacts) {
				leader = n
				id, _ := h.State().Hub()
				return !id.IsZero()
			}
		}
		return false
	})
	return leader
}

// Dial connects an agent to a node. The connection ends with the test.
func (c *Cluster) Dial(n *Node, id identity.Identity) *grpc.ClientConn {
	c.tb.Helper()
	options := append(wire.DialOptions(), grpc.WithTransportCredentials(credentials.NewTLS(c.TLS(id))))
	conn, err := grpc.NewClient(n.peer.AgentAddress, options...)
	check(c.tb, err)
	c.tb.Cleanup(func() { conn.Close() })
	return conn
}

// Client is Dial for an agent of that site.
func (c *Cluster) Client(n *Node, agent identity.Agent) *wire.Client {
	c.tb.Helper()
	return wire.NewClient(c.Dial(n, agent))
}

// Eventually polls until ok, and fails the test after Timeout.
func Eventually(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	deadline := time.Now().Add(Timeout)
	for !ok() {
		if time.Now().After(deadline) {
			tb.Fatalf("no %s within %s", what, Timeout)
		}
		time.Sleep(5 * time.Millisecond)
	}
}

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// testLog sends what nodes log to the test, until it has ended.
type testLog struct {
	tb testing.TB

	mu    sync.Mutex
	ended bool
}

func newTestLog(tb testing.TB) *testLog {
	l := &testLog{tb: tb}
	tb.Cleanup(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.ended = true
	})
	return l
}

func (l *testLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.ended {
		l.tb.Logf("%s", bytes.TrimSpace(line))
	}
	return len(line), nil
}
