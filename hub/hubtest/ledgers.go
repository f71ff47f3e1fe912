package hubtest

import (
	"context"
	"maps"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// Agent is the name of each member's only agent in the pacts that Start and Found create.
const Agent crdt.AgentName = "main"

// Upload adds what a hub lacks of l, on behalf of an agent of its active version. h must be the leader.
// It is for tests whose agents do not sync their ledgers themselves.
func Upload(ctx context.Context, h *hub.Hub, l *ledger.Ledger) error {
	stored := ledger.New(l.Name)
	if s := h.State().Registry().Ledgers.Get(l.Name); s != nil {
		stored = s.Ledger
	}
	key := l.Active().Agents[0]
	for _, entries := range wire.SplitAppend(l.Lacking(stored)) {
		if err := h.Ledgers().Append(ctx, identity.Agent{Site: key.Site, Name: key.Agent}, l.Name, entries); err != nil {
			return err
		}
	}
	return nil
}

// UploadVia uploads l to a hub in other processes. conns are the connections of an agent of l to its
// nodes. It retries until a leader has answered or ctx ends.
func UploadVia(ctx context.Context, l *ledger.Ledger, conns ...*grpc.ClientConn) error {
	for turn := 0; ; turn++ {
		err := wire.NewPactClient(conns[turn%len(conns)]).Append(ctx, l.Name, l.Entries()...)
		if err == nil || !wire.Describe(wire.ReasonOf(err)).Retryable || !retry.Sleep(ctx, 20*time.Millisecond) {
			return err
		}
	}
}

// Activate makes the cluster upload l, as the members' agents would: whenever its leader lacks one of
// l's versions, also after a restore. It replaces an earlier ledger of the same name. Leader waits for
// the upload.
func (c *Cluster) Activate(l *ledger.Ledger) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ledgers[l.Name] = l
}

// Found activates a ledger whose first version is p, unless the cluster has one of that name, and
// returns the ledger. Its keys are those of package ledgertest.
func (c *Cluster) Found(p *pact.Pact) *ledger.Ledger {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ledgers[p.Name] == nil {
		c.ledgers[p.Name] = ledgertest.Found(p, Agent)
	}
	return c.ledgers[p.Name]
}

// missingLedgers returns the activated ledgers of which h lacks a version.
func (c *Cluster) missingLedgers(h *hub.Hub) []*ledger.Ledger {
	c.mu.Lock()
	defer c.mu.Unlock()
	stored := h.State().Registry().Ledgers
	return slices.DeleteFunc(slices.Collect(maps.Values(c.ledgers)), func(l *ledger.Ledger) bool {
		s := stored.Get(l.Name)
		return s != nil && len(s.Versions) >= len(l.Versions)
	})
}

// uploadLedgers uploads the activated ledgers to n while it is the leader, until ctx ends.
func (c *Cluster) uploadLedgers(ctx context.Context, n *Node) {
	for retry.Sleep(ctx, 5*time.Millisecond) {
		h := n.Hub()
		if h == nil {
			continue
		}
		for _, l := range c.missingLedgers(h) {
			err := Upload(ctx, h, l)
			if err != nil && !wire.Describe(wire.ReasonOf(err)).Retryable {
				c.tb.Errorf("upload the ledger of pact %s: %v", l.Name, err)
				return
			}
		}
	}
}
