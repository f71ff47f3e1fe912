package hub_test

import (
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/wire"
)

// rewriteTitle writes one title in the pact "kept" n times, with a checkpoint halfway.
func rewriteTitle(t *testing.T, c *hubtest.Cluster, n int) (ops []crdt.Op) {
	t.Helper()
	client := c.Client(c.Leader(), acme)
	stream, err := client.Publish(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for seq := range crdt.Seq(n) {
		o := op(acme, seq+1, "title")
		o.Key.Pact, o.Key.Record = "kept", crdt.RecordID{15: 1}
		if seq > 0 {
			o.Base.Pred = ops[seq-1].ID()
		}
		ops = append(ops, o)
		b := wire.Batch{ID: uint64(seq + 1), Pact: "kept", Epoch: epochOf(c), Ops: []crdt.Op{o}}
		if seq > 0 {
			b.After = ops[seq-1].ID()
		}
		if err := stream.Send(b); err != nil {
			t.Fatal(err)
		}
		if r, err := stream.Recv(); err != nil || r.Results[0].Outcome != wire.OutcomeApplied {
			t.Fatalf("op %d: %+v, %v", seq+1, r, err)
		}
		if int(seq) == n/2 {
			for _, n := range c.Nodes() {
				if err := n.Hub().Checkpoint(); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	return ops
}

// Every node serves the same history, only to members of the pact, and returns a reason code if
// there is none.
func TestHistoryOverTheWire(t *testing.T) {
	kept := *tickets()[0]
	kept.Name, kept.Limits = "kept", pact.Limits{HistoryDays: 30}
	withoutHistory := tickets()[0]
	c := hubtest.StartStable(t, 3, []*pact.Pact{withoutHistory, &kept}, nil)
	ctx := t.Context()
	hubtest.Eventually(t, "the pact to be active", func() bool {
		_, err := c.Leader().Hub().State().Pact("kept")
		return err == nil
	})
	ops := rewriteTitle(t, c, 5)
	key := ops[0].Key
	for _, n := range c.Nodes() {
		client := c.Client(n, globex)
		hubtest.Eventually(t, n.Name+" to have all versions", func() bool {
			got, err := client.History(ctx, wire.HistoryQuery{Key: key})
			return err == nil && len(got.Versions) == 5
		})
		var all []wire.Version
		query := wire.HistoryQuery{Key: key, Limit: 2}
		for {
			page, err := client.History(ctx, query)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, page.Versions...)
			if query.After = page.Next; query.After == 0 {
				break
			}
		}
		for i, v := range all {
			if v.Register.Op.ID() != ops[i].ID() {
				t.Fatalf("%s: version %d is op %s", n.Name, i, v.Register.Op.ID())
			}
			asOf, err := client.AsOf(ctx, wire.AsOfQuery{Key: crdt.Key{Pact: key.Pact, Type: key.Type, Record: key.Record}, Millis: v.Millis})
			if err != nil || len(asOf.Versions) != 1 || asOf.Versions[0].Offset < v.Offset || asOf.Versions[0].Millis != v.Millis {
				t.Fatalf("%s: as of version %d: %+v, %v", n.Name, i, asOf, err)
			}
		}
		checkHistoryRefusals(t, c, n, key, all[4].Millis)
	}
}

// checkHistoryRefusals sends history requests that the node must refuse.
func checkHistoryRefusals(t *testing.T, c *hubtest.Cluster, n *hubtest.Node, key crdt.Key, now int64) {
	t.Helper()
	ctx, client := t.Context(), c.Client(n, globex)
	otherKey := key
	otherKey.Pact = "tickets"
	before := wire.AsOfQuery{Key: key, Millis: 1}
	if _, err := client.AsOf(ctx, before); wire.ReasonOf(err) != wire.ReasonHistoryOutOfRange {
		t.Errorf("before the history: %v", err)
	}
	if _, err := client.History(ctx, wire.HistoryQuery{Key: otherKey}); wire.ReasonOf(err) != wire.ReasonHistoryDisabled {
		t.Errorf("a pact without history: %v", err)
	}
	if _, err := c.Client(n, outsider).History(ctx, wire.HistoryQuery{Key: key}); wire.ReasonOf(err) != wire.ReasonPactNotMember {
		t.Errorf("a site that is not a member: %v", err)
	}
	if _, err := c.Client(n, outsider).AsOf(ctx, wire.AsOfQuery{Key: key, Millis: now}); wire.ReasonOf(err) != wire.ReasonPactNotMember {
		t.Errorf("a site that is not a member: %v", err)
	}
	otherKey.Pact = "nothing"
	if _, err := client.History(ctx, wire.HistoryQuery{Key: otherKey}); wire.ReasonOf(err) != wire.ReasonPactUnknown {
		t.Errorf("an unknown pact: %v", err)
	}
}
