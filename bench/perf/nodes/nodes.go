// Package nodes adds to a rig.Cluster what benchmarks need: the workload's pact and its clients.
//
// The nodes are child processes of the calling program, whose main function must call RunIfChild
// first. This ensures that the current build is measured.
package nodes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/wire"
)

// Cluster is a running hub with the workload's pact.
type Cluster struct {
	*rig.Cluster
	// Leading is the node that was the leader at the start.
	Leading *rig.Node

	ledger *ledger.Ledger
}

// opsPerSecond is a quota so high that admission control runs but rejects nothing.
const opsPerSecond = 100_000_000

// NoLimits is a line of hub.yaml that raises the rate limits out of reach.
var NoLimits = fmt.Sprintf("limits: {ops_per_second: %[1]d, bytes_per_second: %[2]d, pact_ops_per_second: %[1]d, pact_bytes_per_second: %[2]d}\n",
	opsPerSecond, opsPerSecond*wire.MaxBatchBytes/wire.MaxBatchOps)

// startTimeout limits Start.
const startTimeout = 5 * time.Minute

// Start runs a hub with size nodes below dir, waits until they are ready, and founds the pact. settings has further
// keys of hub.yaml. The caller must kill the nodes.
func Start(ctx context.Context, dir string, size int, settings string) (*Cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	c := &Cluster{}
	if c.Cluster, err = rig.NewCluster(dir, self, size); err != nil {
		return nil, err
	}
	if err := c.start(ctx, settings); err != nil {
		return nil, errors.Join(err, c.Kill())
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context, settings string) (err error) {
	agents := []crdt.AgentName{"main", Reader} // each member also has one that is named like each node
	for _, n := range c.Nodes {
		agents = append(agents, crdt.AgentName(n.Name))
		n.Env = []string{envNode + "=1"}
		if err := c.Configure(n, "dir: .\n"+settings, nil); err != nil {
			return err
		}
		if err := n.Start(); err != nil {
			return err
		}
	}
	for _, n := range c.Nodes {
		if err := n.WaitReady(ctx); err != nil {
			return err
		}
	}
	if c.ledger, err = NewLedger(workload.Pact, workload.Sites(), workload.Fields(), agents...); err != nil {
		return err
	}
	if err := c.Found(ctx, c.ledger); err != nil {
		return fmt.Errorf("found pact %s: %w", workload.Pact, err)
	}
	c.Leading, err = c.Leader(ctx)
	return err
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

// NewLedger returns the ledger of a pact with the given text fields, in which each member has the given
// agents.
func NewLedger(name string, members, fields []string, agents ...crdt.AgentName) (*ledger.Ledger, error) {
	p, findings := pactfile.Load("pact.yaml", []byte(pactText(name, members, fields)))
	if len(findings) > 0 {
		return nil, yamlfile.Err(findings)
	}
	return ledgertest.FoundWithoutKeys(p, agents...), nil
}

// Reader is the name of an agent that does not publish.
const Reader = "reader"

// Dial connects to n as an agent, until ctx ends.
func (c *Cluster) Dial(ctx context.Context, n *rig.Node, site crdt.Site, name crdt.AgentName) (*grpc.ClientConn, error) {
	conn, err := c.Connect(n, identity.Agent{Site: site, Name: name})
	if err == nil {
		context.AfterFunc(ctx, func() { conn.Close() })
	}
	return conn, err
}

// Load is the publishers of a workload, and one subscriber.
type Load struct {
	client.Publishers
	Subscriber *client.Subscriber
	Clock      *client.Clock
}

// ConnectLoad connects each writer of the shape and a subscriber to the leader, until ctx ends.
func (c *Cluster) ConnectLoad(ctx context.Context, shape workload.Shape) (*Load, error) {
	l := &Load{Publishers: make(client.Publishers, shape.Writers), Clock: client.NewClock()}
	for i := range l.Publishers {
		author := workload.Author(i)
		conn, err := c.Dial(ctx, c.Leading, author.Site, author.Agent)
		if err != nil {
			return nil, err
		}
		sealer, err := workload.NewSealer(c.ledger, author)
		if err != nil {
			return nil, err
		}
		if l.Publishers[i], err = client.NewPublisher(ctx, wire.NewClient(conn), sealer, shape, i, l.Clock); err != nil {
			return nil, err
		}
	}
	reader, err := c.Client(ctx, c.Leading, Reader)
	if err != nil {
		return nil, err
	}
	l.Subscriber, err = client.Subscribe(ctx, reader, workload.Pact, crdt.Position{}, l.Clock)
	return l, err
}

// Client is like Dial for an agent of the workload's first site.
func (c *Cluster) Client(ctx context.Context, n *rig.Node, name crdt.AgentName) (*wire.Client, error) {
	conn, err := c.Dial(ctx, n, workload.Author(0).Site, name)
	if err != nil {
		return nil, err
	}
	return wire.NewClient(conn), nil
}

// WaitCheckpoint waits until a node has checkpointed every applied entry. No load may be running.
func WaitCheckpoint(ctx context.Context, n *rig.Node) error {
	return n.WaitFor(ctx, func() error {
		m, err := n.Scrape(ctx)
		if applied := m["entente_hub_raft_applied_index"]; err == nil && (applied == 0 || applied != m["entente_hub_checkpoint_index"]) {
			return fmt.Errorf("node %s did not checkpoint", n.Name)
		}
		return err
	})
}
