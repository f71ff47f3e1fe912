package core_test

import (
	"context"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// appendingClient is a system that appends to the description on every write, without declaring it.
type appendingClient struct {
	memory.Client
	suffix string
}

func (d appendingClient) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if v, ok := w.Fields["description"]; ok {
		w.Fields["description"] = value.Text(v.AsText() + d.suffix)
	}
	return d.Client.WriteOne(ctx, w)
}

// Two systems that keep rewriting a field stop within loopRounds. That field is held and the
// others keep syncing. After a release it syncs again.
func TestReadBackLoopHoldsOneField(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) {
		c.History, c.WriteRevision, c.Conditional, c.Revisions = false, false, false, false
	})
	for i, s := range w.sites {
		s.conn = appendingClient{Client: s.sys.Connector(), suffix: string(rune('x' + i))}
	}
	acme.edit(a, "description", "it smokes ")
	w.runUntilIdle()
	n := acme.sys.Counts().Kinds[connectors.WriteUpdate] + globex.sys.Counts().Kinds[connectors.WriteUpdate]
	if n > loopRounds*2 { // a round is one write on each side
		t.Errorf("%d writes for one edit", n)
	}
	heldAt := globex
	if _, ok := acme.holds()["description"]; ok {
		heldAt = acme
	}
	h, ok := heldAt.holds()["description"]
	if !ok || h.Code != "brake.sync_loop" {
		t.Fatalf("held: %v and %v", acme.holds(), globex.holds())
	}
	acme.edit(a, "title", "fire")
	w.runUntilIdle()
	globex.wantField(b, "title", "fire")
	for _, s := range w.sites {
		s.conn = s.sys.Connector()
	}
	heldAt.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: "description"})
	w.runUntilIdle()
	if _, ok := heldAt.holds()["description"]; ok {
		t.Error("the field is still held after the release")
	}
	w.runSeconds(120) // an immediate edit would count as another round of the loop
	acme.edit(a, "description", "out")
	w.runUntilIdle()
	globex.wantField(b, "description", "out")
}
