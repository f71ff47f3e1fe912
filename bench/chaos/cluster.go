package chaos

import (
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/entente-sync/entente/bench/chaos/disk"
	"github.com/entente-sync/entente/bench/chaos/load"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/bench/rig/tcpproxy"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// settings are those of each node, for the directory of its disk. The election timeout is short, so that a round of
// faults takes seconds. Sizes are small, so that log segments are sealed, checkpoints truncate the log, and a node that
// was down needs a snapshot.
const settings = `dir: %s
admin: admin.sock
timing: {heartbeat_timeout: 300ms, rpc_timeout: 1s, audit_interval: 400ms, checkpoint_interval: 700ms, feed_heartbeat: 400ms, drain_timeout: 500ms}
storage: {checkpoint_bytes: 98304, trailing_log_bytes: 196608, segment_bytes: 65536, memtable_bytes: 2097152}`

// cluster is a hub whose nodes have disks that can lose power, and whose connections all go through proxies.
type cluster struct {
	*rig.Cluster
	nodes []*node
	t     *testing.T
}

// node is a hub node with its disk and proxies.
type node struct {
	*rig.Node
	t          *testing.T
	disk       *disk.FS
	agentProxy *tcpproxy.Proxy           // agents connect through it
	proxyTo    map[*node]*tcpproxy.Proxy // this node dials the others through them
}

// startCluster runs a hub until the test ends.
func startCluster(t *testing.T, size int) *cluster {
	processes, err := rig.NewCluster(t.TempDir(), rig.Binary(t), size)
	must(t, err)
	c := &cluster{Cluster: processes, t: t}
	for _, n := range c.Nodes {
		c.nodes = append(c.nodes, &node{Node: n, t: t, disk: disk.New(), agentProxy: rig.StartProxy(t, n.Agents), proxyTo: map[*node]*tcpproxy.Proxy{}})
	}
	for _, n := range c.nodes {
		c.start(n)
	}
	return c
}

func (c *cluster) start(n *node) {
	// A node announces its own entry, and the others dial that address too. If it worked, they would bypass their proxies.
	closed := rig.FreeAddress(c.t)
	var route []rig.Addresses
	for _, other := range c.nodes {
		to := rig.Addresses{Agents: other.agentProxy.Address(), Nodes: closed}
		if other != n {
			p := rig.StartProxy(c.t, other.Nodes)
			n.proxyTo[other], to.Nodes = p, p.Address()
		}
		route = append(route, to)
	}
	must(c.t, os.Mkdir(n.mountPoint(), 0o700))
	n.mount()
	c.t.Cleanup(n.unmount)
	must(c.t, c.Configure(n.Node, fmt.Sprintf(settings, n.mountPoint()), route))
	n.start()
}

// found gives the hub a pact, from the text of its file. Each member has the named agents.
func (c *cluster) found(ctx context.Context, text string, agents ...crdt.AgentName) {
	p := rig.CompanyOptions{Pact: text}.LoadPact(c.t)
	must(c.t, c.Found(ctx, ledgertest.FoundWithoutKeys(p, agents...)))
}

// tlsFor returns the TLS configuration of an agent.
func (c *cluster) tlsFor(who identity.Agent) *tls.Config {
	config, err := c.TLS(who)
	must(c.t, err)
	return config
}

// peers returns the nodes' addresses for agents.
func (c *cluster) peers() []load.Peer { return lists.Map(c.nodes, (*node).peer) }

// leader returns nil if no node reports that it leads.
func (c *cluster) leader(ctx context.Context) *node {
	if i := slices.Index(c.Nodes, c.CurrentLeader(ctx)); i >= 0 {
		return c.nodes[i]
	}
	return nil
}

// heal ends all faults. It does not restart processes.
func (c *cluster) heal() {
	for _, n := range c.nodes {
		n.healNetwork()
		n.disk.Slow(0)
		n.disk.FailSyncs(0)
		n.disk.Unfill()
		must(c.t, n.Resume())
	}
}

func (n *node) peer() load.Peer { return load.Peer{Name: n.Name, Address: n.agentProxy.Address()} }

func (n *node) mountPoint() string { return filepath.Join(n.Dir, "disk") }

// start starts the process unless it is running.
func (n *node) start() {
	if !n.Running() {
		must(n.t, n.Start())
	}
}

func (n *node) kill() { must(n.t, n.Kill()) }

// powerOff kills the process and simulates a power loss on its disk.
func (n *node) powerOff(tear disk.Tear, rng *rand.Rand) {
	n.unmount()
	n.disk.PowerOff(tear, rng)
	n.mount()
}

// newDisk gives a stopped node an empty disk.
func (n *node) newDisk() {
	n.unmount()
	n.disk.Wipe()
	n.mount()
}

func (n *node) mount() { must(n.t, n.disk.Mount(n.mountPoint())) }

// unmount kills the process, and retries while the kernel is still releasing its files.
func (n *node) unmount() {
	n.kill()
	rig.Eventually(n.t, "unmount the disk", n.disk.Unmount)
}

// cut blocks all traffic from n to other, on connections dialed by either.
func (n *node) cut(other *node) {
	n.proxyTo[other].Block(tcpproxy.Upstream)
	other.proxyTo[n].Block(tcpproxy.Downstream)
}

// proxies returns those of all connections of the node.
func (n *node) proxies() []*tcpproxy.Proxy {
	all := []*tcpproxy.Proxy{n.agentProxy}
	for other, p := range n.proxyTo {
		all = append(all, p, other.proxyTo[n])
	}
	return all
}

func (n *node) healNetwork() {
	for _, p := range n.proxies() {
		p.Heal()
	}
}

var must = rig.Must
