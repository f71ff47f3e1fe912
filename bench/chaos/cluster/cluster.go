// Package cluster runs hub nodes as processes of the real binary. Each node has its own disk that
// can lose power, and all connections go through proxies that inject network faults.
package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/chaos/disk"
	"github.com/entente-sync/entente/bench/chaos/load"
	"github.com/entente-sync/entente/bench/rig/tcpproxy"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Heartbeat is the nodes' election timeout. It is short so that a round of faults takes seconds.
const Heartbeat = 300 * time.Millisecond

// Cluster is a hub of several processes. Only its TLS method is safe for concurrent use.
type Cluster struct {
	Nodes []*Node

	dir       string
	binary    string
	authority *authority.Authority
}

// Start creates and starts a hub of size nodes in dir.
func Start(dir, binary string, size int) (*Cluster, error) {
	caDir := cluster.CADir(filepath.Join(dir, "ca"))
	if _, err := caDir.Create(func(string) error { return nil }); err != nil {
		return nil, err
	}
	ca, err := caDir.Load()
	if err != nil {
		return nil, err
	}
	c := &Cluster{dir: dir, binary: binary, authority: ca}
	for i := range size {
		n := &Node{cluster: c, index: i, Name: fmt.Sprintf("n%d", i+1), disk: disk.New()}
		c.Nodes = append(c.Nodes, n)
	}
	for _, n := range c.Nodes {
		if err := n.prepare(); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	for _, n := range c.Nodes {
		if err := n.configure(); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	for _, n := range c.Nodes {
		if err := n.Start(); err != nil {
			return nil, errors.Join(err, c.Close())
		}
	}
	return c, nil
}

// TLS returns the TLS configuration for an agent.
func (c *Cluster) TLS(who identity.Agent) (*tls.Config, error) {
	pair, err := c.authority.Issue(who, "127.0.0.1")
	if err != nil {
		return nil, err
	}
	return authority.TLSConfig(pair, c.authority.CertPEM())
}

// Found gives the hub a pact, from the text of its file. Each member has the named agents. It waits
// for a leader until ctx ends.
func (c *Cluster) Found(ctx context.Context, text string, agents ...crdt.AgentName) error {
	p, findings := pactfile.Load("pact.yaml", []byte(text))
	if len(findings) > 0 {
		return yamlfile.Err(findings)
	}
	settings, err := c.TLS(identity.Agent{Site: p.Members[0], Name: agents[0]})
	if err != nil {
		return err
	}
	var conns []*grpc.ClientConn
	for _, peer := range c.Peers() {
		conn, err := load.Dial(settings, peer.Address)
		if err != nil {
			return err
		}
		defer conn.Close()
		conns = append(conns, conn)
	}
	return hubtest.UploadVia(ctx, ledgertest.FoundWithoutKeys(p, agents...), conns...)
}

// Peers returns the nodes' addresses for agents.
func (c *Cluster) Peers() []load.Peer {
	var out []load.Peer
	for _, n := range c.Nodes {
		out = append(out, n.Peer())
	}
	return out
}

// Heal ends all faults. It does not restart processes.
func (c *Cluster) Heal() error {
	var errs []error
	for _, n := range c.Nodes {
		n.agentProxy.Heal()
		for _, l := range n.peerProxies {
			if l != nil {
				l.Heal()
			}
		}
		n.disk.Slow(0)
		n.disk.FailSyncs(0)
		n.disk.Unfill()
		errs = append(errs, n.Resume())
	}
	return errors.Join(errs...)
}

// Leader returns the node that reports leadership with the greatest term, or nil.
func (c *Cluster) Leader(ctx context.Context) *Node {
	var leader *Node
	var term float64
	for _, n := range c.Nodes {
		m, err := n.Metrics(ctx)
		if err == nil && m["entente_hub_raft_is_leader"] == 1 && m["entente_hub_raft_term"] > term {
			leader, term = n, m["entente_hub_raft_term"]
		}
	}
	return leader
}

// Close kills the nodes and releases their disks and proxies. It may be called twice.
func (c *Cluster) Close() error {
	var errs []error
	for _, n := range c.Nodes {
		errs = append(errs, n.close())
	}
	return errors.Join(errs...)
}

// proxiesBetween returns the proxy through which a dials b, and the one through which b dials a.
func proxiesBetween(a, b *Node) (fromA, fromB *tcpproxy.Proxy) {
	return a.peerProxies[b.index], b.peerProxies[a.index]
}

// Cut blocks all traffic from a to b, on connections dialed by either.
func (c *Cluster) Cut(a, b *Node) {
	fromA, fromB := proxiesBetween(a, b)
	fromA.Block(tcpproxy.Upstream)
	fromB.Block(tcpproxy.Downstream)
}
