package wire_test

import (
	"context"
	"errors"
	"testing"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
	"github.com/entente-sync/entente/proto/wire"
)

// A hub sends canonical bytes to whom says that he reads them, and messages to agents
// of an older version.
func TestOlderSubscribersGetMessages(t *testing.T) {
	o := op(1)
	conn := dial(t, hub{subscribe: func(ctx context.Context, _ crdt.Pact, _ crdt.Position, s wire.FeedStream) error {
		var p wire.PackedEntries
		p.Add(1, crdt.Position{}, o.AppendCanonical(nil))
		return errors.Join(s.Send(wire.FeedBatch{Packed: &p, Cursor: crdt.Position{Epoch: 7, Offset: 1}, Head: 1}), ctx.Err())
	}})
	for _, reads := range []uint32{0, crdt.OpFormat, crdt.OpFormat + 1} {
		stream, err := syncv1.NewSyncServiceClient(conn).Subscribe(testContext(t))
		if err != nil {
			t.Fatal(err)
		}
		if err := stream.Send(&syncv1.SubscribeRequest{Pact: string(helpdesk), Credits: 1, Canonical: reads}); err != nil {
			t.Fatal(err)
		}
		m, err := stream.Recv()
		if err != nil || len(m.GetEntries()) != 1 {
			t.Fatalf("got %v, %v", m, err)
		}
		if e := m.GetEntries()[0]; (e.GetOp() == nil) != (reads > 0) || (len(e.GetCanonical()) == 0) != (reads == 0) {
			t.Errorf("who reads format %d gets %v", reads, e)
		}
	}
}
