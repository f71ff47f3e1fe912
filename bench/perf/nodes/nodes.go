// Package nodes runs hubs for benchmarks as in production: each node is a process that runs
// "entente hub run" with a configuration file, mutual TLS on both ports and data on disk.
//
// The nodes are child processes of the calling program, whose main function must call RunIfChild
// first. This ensures that the current build is measured, and allows profiling each node.
package nodes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/platform/porttest"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/wire"
)

// Cluster is a hub on this machine. Only Connect and Found are safe for concurrent use.
type Cluster struct {
	Nodes []*Node

	dir        string
	id         string
	ca         *authority.Authority
	kind       string        // kindHub or kindCeiling
	checkpoint time.Duration // checkpoint interval; 0 for the default
	shared     bool          // add OtherPact and keep the default limits
	env        []string      // additional environment variables of the nodes
}

// New writes the certificates and configuration of a hub with size nodes below dir, without
// starting it. checkpoint is the checkpoint interval, or 0 for the default.
func New(dir string, size int, checkpoint time.Duration) (*Cluster, error) {
	return createFiles(&Cluster{dir: dir, kind: kindHub, checkpoint: checkpoint}, size)
}

// OtherPact is a copy of the workload's pact with another name.
const OtherPact = "other"

// NewShared is like New, but the hub also has OtherPact and uses the default limits.
func NewShared(dir string, size int) (*Cluster, error) {
	return createFiles(&Cluster{dir: dir, kind: kindHub, shared: true}, size)
}

func createFiles(c *Cluster, size int) (*Cluster, error) {
	caDir := cluster.CADir(filepath.Join(c.dir, "ca"))
	id, err := caDir.Create(func(string) error { return nil })
	if err != nil {
		return nil, err
	}
	ca, err := caDir.Load()
	if err != nil {
		return nil, err
	}
	ports, err := porttest.Reserve(4 * size)
	if err != nil {
		return nil, err
	}
	c.id, c.ca = id, ca
	for i := range size {
		c.Nodes = append(c.Nodes, &Node{
			Name: fmt.Sprintf("n%d", i+1), cluster: c,
			Agents: ports[4*i], nodes: ports[4*i+1], metrics: ports[4*i+2], pprof: ports[4*i+3],
		})
	}
	for _, n := range c.Nodes {
		if err := c.writeNode(n); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func pactText(name string, members, fields []string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "apiVersion: entente/v1\nkind: Pact\nmetadata: {name: %s, version: 1}\nmembers: [%s]\nrecord: %s\ndelete: {grant: []}\nfields:\n",
		name, strings.Join(members, ", "), workload.Type)
	for _, f := range fields {
		fmt.Fprintf(&b, "  %s: {type: text, max: 255}\n", f)
	}
	// The limit is raised because the workload creates no lifecycle registers.
	fmt.Fprintf(&b, "limits: {history_days: %d, member_stored_bytes: %d}\n", workload.HistoryDays, int64(pact.StoredBytesMax))
	return b.String()
}

// opsPerSecond is a quota so high that admission control runs but rejects nothing.
const opsPerSecond = 100_000_000

// writeNode writes a node's files. It issues the certificate, so that the name has no random suffix and
// a ceiling node knows the names of its peers.
func (c *Cluster) writeNode(n *Node) error {
	pair, err := c.ca.Issue(identity.Node{Hub: c.id, Name: n.Name}, "127.0.0.1")
	if err != nil {
		return err
	}
	var b strings.Builder
	fmt.Fprintf(&b, "apiVersion: entente/v1\nkind: Hub\ndir: .\n"+
		"listen: {agents: %q, nodes: %q}\nmetrics: %q\n", n.Agents, n.nodes, n.metrics)
	if !c.shared {
		fmt.Fprintf(&b, "limits: {ops_per_second: %[1]d, bytes_per_second: %[2]d, pact_ops_per_second: %[1]d, pact_bytes_per_second: %[2]d}\n",
			opsPerSecond, opsPerSecond*wire.MaxBatchBytes/wire.MaxBatchOps)
	}
	fmt.Fprintf(&b, "cluster:\n  ca: ../ca\n  name: %s\n  nodes:\n", n.Name)
	for _, p := range c.Nodes {
		fmt.Fprintf(&b, "    %s: {agents: %q, nodes: %q}\n", p.Name, p.Agents, p.nodes)
	}
	if c.checkpoint > 0 {
		fmt.Fprintf(&b, "timing: {checkpoint_interval: %s}\n", c.checkpoint)
	}
	if err := os.MkdirAll(n.Dir(), 0o700); err != nil {
		return err
	}
	for name, text := range map[string][]byte{
		"hub.yaml": []byte(b.String()), "node.crt": pair.CertPEM, "node.key": pair.KeyPEM,
	} {
		if err := os.WriteFile(filepath.Join(n.Dir(), name), text, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// Start starts all nodes, waits until they are ready, and founds the pacts.
func (c *Cluster) Start(ctx context.Context) error {
	for _, n := range c.Nodes {
		if err := n.Start(); err != nil {
			return errors.Join(err, c.Kill())
		}
	}
	for _, n := range c.Nodes {
		if err := n.WaitReady(ctx); err != nil {
			return errors.Join(err, c.Kill())
		}
	}
	pacts := []string{workload.Pact}
	if c.shared {
		pacts = append(pacts, OtherPact)
	}
	for _, name := range pacts {
		l, err := c.ledger(name)
		if err == nil {
			err = c.Found(ctx, l)
		}
		if err != nil {
			return errors.Join(fmt.Errorf("found pact %s: %w", name, err), c.Kill())
		}
	}
	return nil
}

// ledger returns a pact's ledger, which is the same in every call. Each member has the agents "main"
// and "reader", and one more for each node, which is named like the node.
func (c *Cluster) ledger(name string) (*ledger.Ledger, error) {
	agents := []crdt.AgentName{"main", "reader"}
	for _, n := range c.Nodes {
		agents = append(agents, crdt.AgentName(n.Name))
	}
	return NewLedger(name, workload.Sites(), workload.Fields(), agents...)
}

// NewLedger returns the ledger of a pact with the given text fields, in which each member has the given
// agents.
func NewLedger(name string, members, fields []string, agents ...crdt.AgentName) (*ledger.Ledger, error) {
	p, findings := pactfile.Load("pact.yaml", []byte(pactText(name, members, fields)))
	if len(findings) > 0 {
		return nil, yamlfile.Err(findings)
	}
	return ledgertest.FoundWithoutKeys(p, agents...), nil
}

// Sealer returns the sealer of one of the workload's writers, for its pact or OtherPact.
func (c *Cluster) Sealer(pact string, writer int) (*workload.Sealer, error) {
	l, err := c.ledger(pact)
	if err != nil {
		return nil, err
	}
	return workload.NewSealer(l, workload.Author(writer))
}

// Found uploads a pact's ledger as the agent "main" of its first member.
func (c *Cluster) Found(ctx context.Context, l *ledger.Ledger) error {
	var conns []*grpc.ClientConn
	for _, n := range c.Nodes {
		conn, err := c.Connect(n, identity.Agent{Site: l.Active().Pact.Members[0], Name: "main"})
		if err != nil {
			return err
		}
		defer conn.Close()
		conns = append(conns, conn)
	}
	return hubtest.UploadVia(ctx, l, conns...)
}

// Kill kills all nodes.
func (c *Cluster) Kill() error {
	var errs []error
	for _, n := range c.Nodes {
		errs = append(errs, n.Kill())
	}
	return errors.Join(errs...)
}

// Leader waits until a node is the leader and returns it.
func (c *Cluster) Leader(ctx context.Context) (*Node, error) {
	for {
		for _, n := range c.Nodes {
			if n.isLeader(ctx) {
				return n, nil
			}
		}
		if err := Sleep(ctx, pollInterval); err != nil {
			return nil, fmt.Errorf("no leader was elected: %w", err)
		}
	}
}

// Follower returns a node other than n, or n if there is none.
func (c *Cluster) Follower(n *Node) *Node {
	for _, m := range c.Nodes {
		if m != n {
			return m
		}
	}
	return n
}

// Connect dials a node as the given agent.
func (c *Cluster) Connect(n *Node, agent identity.Agent) (*grpc.ClientConn, error) {
	pair, err := c.ca.Issue(agent)
	if err != nil {
		return nil, err
	}
	settings, err := authority.TLSConfig(pair, c.ca.CertPEM())
	if err != nil {
		return nil, err
	}
	return grpc.NewClient(n.Agents, append(wire.DialOptions(), grpc.WithTransportCredentials(credentials.NewTLS(settings)))...)
}

// WriteAgentFiles writes agent.crt, agent.key, ca.crt and ledger.json for an agent into dir. The last
// has the entries of l.
func (c *Cluster) WriteAgentFiles(agent identity.Agent, l *ledger.Ledger, dir string) error {
	pair, err := c.ca.Issue(agent)
	if err != nil {
		return err
	}
	entries, err := json.Marshal(l.Entries())
	if err != nil {
		return err
	}
	for name, text := range map[string][]byte{
		"agent.crt": pair.CertPEM, "agent.key": pair.KeyPEM, "ca.crt": c.ca.CertPEM(), "ledger.json": entries,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			return err
		}
	}
	return nil
}

const pollInterval = 5 * time.Millisecond

// Sleep waits for d. If ctx ends first, it returns the cause.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
