package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
)

// deliverAck passes the hub's result for one op to the agent.
func (s *site) deliverAck(r event.OpResult) {
	s.step(event.Acked{NowMillis: s.clock(), HubMillis: s.w.now, Pact: "ops", Epoch: s.w.hub.epoch, Results: []event.OpResult{r}})
}

// The hub refuses two consecutive edits because of a fast clock. The reissued second edit must not
// name the refused first one as its base.
func TestOpOnRefusedOpIsRebased(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	base := acme.register(a, "title").Op.ID()
	w.clockAhead, w.hub.maxClockDrift = 60_000, 5000
	for _, title := range []string{"one", "two"} {
		acme.edit(a, "title", title)
		acme.observe(a)
	}
	w.runUntilIdle()
	globex.wantField(b, "title", "two")
	if pred := acme.register(a, "title").Op.Base.Pred; pred != base {
		t.Errorf("the base is %s, want %s", pred, base)
	}
}

// Without a history, it is unknown whether the user saw the value of a write in doubt, so the edit
// names no predecessor.
func TestEditDuringAmbiguousWriteHasNoPred(t *testing.T) {
	t.Parallel()
	_, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.History = false })
	acme.edit(a, "title", "theirs")
	acme.readAndPublish(a)
	globex.runUntilWrite(b)
	globex.edit(b, "title", "before or after the write")
	globex.restart()
	globex.w.runUntilIdle()
	if op := globex.register(b, "title").Op; op.Author.Site != "globex" || !op.Base.Pred.IsZero() {
		t.Errorf("current op is %s with base %s, want an op of globex without a base", op.ID(), op.Base.Pred)
	}
}

// The hub reports a gap if it lacks an earlier op. The agent then sends its outbox again.
func TestGapRewindsOutbox(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "title", "scanner", "description", "burns")
	acme.observe(a)
	second := acme.pending()[1] // the first op is lost in transit
	acme.nextToPublish = second.Position + 1
	acme.deliverAck(w.hub.publish(second, w.now))
	w.runUntilIdle()
	globex.wantField(b, "description", "burns")
	globex.wantField(b, "title", "scanner")
}

func TestReleasedEditIsEmittedAgain(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "title", "refused once")
	acme.observe(a)
	op := acme.pending()[0].Op
	w.hub.authors[op.Author], w.hub.refused[op.ID()] = op.Seq, "pact.writer"
	w.runUntilIdle()
	globex.wantField(b, "title", "printer")
	acme.retryHold("title")
	w.runUntilIdle()
	globex.wantField(b, "title", "refused once")
}
