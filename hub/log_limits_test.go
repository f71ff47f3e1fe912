//go:build servers

package hub_test

import (
	"context"
	"strings"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/adminrpc"
	clusterv1 "github.com/entente-sync/entente/proto/entente/cluster/v1"
	"github.com/entente-sync/entente/proto/wire"
)

func TestInvalidMembershipRequestsAreRejected(t *testing.T) {
	c := hubtest.StartStable(t, 1, tickets(), nil)
	awaitEntry(t, c, "before")
	m, ctx := c.Leader().Hub().Cluster(), adminrpc.WithCaller(t.Context(), adminrpc.Caller{Name: "n1"})
	want := func(text string) func(any, error) {
		return func(_ any, err error) {
			t.Helper()
			if adminrpc.CodeOf(err) != adminrpc.CodeInvalid || !strings.Contains(err.Error(), text) {
				t.Fatalf("got %v, want an invalid request with %q", err, text)
			}
		}
	}
	long, features := strings.Repeat("n", crdt.NameBytesMax+1), uint32(command.CurrentFeatureVersion)
	want("software version")(m.Announce(ctx, &clusterv1.AnnounceRequest{
		Node: "n1", NodeAddress: "localhost:7001", AgentAddress: "localhost:7002", SoftwareVersion: long + long, FeatureVersion: features,
	}))
	want(replica.ErrInvalidCommand.Error())(m.Announce(adminrpc.WithCaller(ctx, adminrpc.Caller{Name: long}), &clusterv1.AnnounceRequest{
		Node: long, NodeAddress: "localhost:7001", AgentAddress: "localhost:7002", FeatureVersion: features, Empty: true,
	}))
	awaitEntry(t, c, "after")
}

// The leader proposes ops without decoding them again, so package wire must reject every op that
// the log format cannot hold. The test sends each name at its limit and one byte longer.
func TestAdmittedOpsFitTheLogFormat(t *testing.T) {
	c := hubtest.StartStable(t, 1, tickets(), nil)
	client, epoch := c.Client(c.Leader(), acme), epochOf(c)
	for name, text := range map[string]struct {
		limit int
		set   func(op *crdt.Op, after *crdt.OpID, s string)
	}{
		"type":        {crdt.TypeBytesMax, func(op *crdt.Op, _ *crdt.OpID, s string) { op.Key.Type = crdt.Type(s) }},
		"field":       {crdt.FieldBytesMax, func(op *crdt.Op, _ *crdt.OpID, s string) { op.Key.Field = crdt.Field(s) }},
		"site":        {crdt.NameBytesMax, func(op *crdt.Op, _ *crdt.OpID, s string) { op.Author.Site = crdt.Site(s) }},
		"agent":       {crdt.NameBytesMax, func(op *crdt.Op, _ *crdt.OpID, s string) { op.Author.Agent = crdt.AgentName(s) }},
		"base site":   {crdt.NameBytesMax, func(op *crdt.Op, _ *crdt.OpID, s string) { op.Base.Pred.Author.Site = crdt.Site(s) }},
		"base agent":  {crdt.NameBytesMax, func(op *crdt.Op, _ *crdt.OpID, s string) { op.Base.Pred.Author.Agent = crdt.AgentName(s) }},
		"after site":  {crdt.NameBytesMax, func(_ *crdt.Op, after *crdt.OpID, s string) { after.Author.Site = crdt.Site(s) }},
		"after agent": {crdt.NameBytesMax, func(_ *crdt.Op, after *crdt.OpID, s string) { after.Author.Agent = crdt.AgentName(s) }},
	} {
		for _, size := range []int{text.limit, text.limit + 1} {
			b := batch(acme, epoch, 1, 1)
			text.set(&b.Ops[0], &b.After, strings.Repeat("x", size))
			_, publishErr := publishOnce(t.Context(), client, b)
			reseedErr := reseedOneBatch(t.Context(), client, wire.ReseedBatch{
				ID: 1, Pact: b.Pact, Epoch: epoch, End: &wire.ReseedEnd{After: b.After},
				Registers: []wire.ReseedRegister{{Op: b.Ops[0], Origin: crdt.Position{Epoch: epoch, Offset: 1}}},
			})
			if tooLong := size > text.limit; (publishErr != nil) != tooLong || (reseedErr != nil) != tooLong {
				t.Fatalf("%s of %d bytes: publish: %v, reseed: %v", name, size, publishErr, reseedErr)
			}
		}
	}
	awaitEntry(t, c, "after") // the hub still commits
}

func reseedOneBatch(ctx context.Context, client *wire.Client, b wire.ReseedBatch) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := client.Reseed(ctx)
	if err != nil {
		return err
	}
	if err := stream.Send(b); err != nil {
		return err
	}
	_, err = stream.Recv()
	return err
}
