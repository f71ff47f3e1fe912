package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// shareUnprocessed creates a ticket at one site and delivers it to the other agent, without running
// that agent's calls.
func shareUnprocessed(from, to *site, pairs ...string) {
	from.sys.Create("jane", textFields(pairs...), time.Time{})
	from.list()
	for from.work() {
		continue
	}
	for from.publish() {
		continue
	}
	for to.feed() {
		continue
	}
}

// runUntilResult runs a site until the next result to deliver has type E.
func runUntilResult[E event.Event](t *testing.T, s *site) {
	t.Helper()
	for range 100 {
		if len(s.results) > 0 {
			if _, ok := s.results[0].(E); ok {
				return
			}
		}
		if !s.work() {
			s.step(event.Woken{NowMillis: s.w.now})
		}
		s.w.now += 100
	}
	t.Fatal("the expected result event never came")
}

// Without correlation keys and history, an unlinked record that the agent's account created is
// assumed to be the result of the create in doubt, even if a user has edited it since.
func TestCreateWithoutCorrelationIsMatchedByAccount(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, func(c *connectors.Capabilities) { c.Correlation, c.History = false, false })
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallCreate}, Times: 1})
	shareUnprocessed(acme, globex, "title", "second", "status", "open")
	acme.sys.Create("jane", textFields("title", "third", "status", "open"), time.Time{})
	runUntilResult[event.Written](t, globex)
	keys := globex.sys.Keys()
	globex.edit(keys[len(keys)-1], "title", "changed", "status", "done")
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteCreate, 2)
	if n, m := len(globex.sys.Keys()), len(acme.sys.Keys()); n != 3 || m != 3 {
		t.Errorf("%d and %d tickets, want 3 at each site", m, n)
	}
	for _, key := range acme.sys.Keys()[1:2] {
		acme.wantField(key, "title", "changed")
	}
}

// Two ops stamped by a fast clock are both reissued, even if their refusals arrive in reverse
// order.
func TestRefusalsOutOfOrderHoldNothing(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	w.clockAhead, w.hub.maxClockDrift = 60_000, 5000
	acme.edit(a, "title", "one")
	acme.observe(a)
	w.now -= 1000 // edit adds a second, so both edits get the same time
	acme.edit(a, "title", "two")
	acme.observe(a)
	all := acme.pending()
	if len(all) != 2 {
		t.Fatalf("%d pending ops, want 2", len(all))
	}
	var results []event.OpResult
	for _, e := range acme.outbox() {
		results = append(results, w.hub.publish(e, w.now))
	}
	for _, r := range slices.Backward(results) {
		acme.step(event.Acked{NowMillis: acme.clock(), HubMillis: w.now, Pact: "ops", Epoch: w.hub.epoch, Results: []event.OpResult{r}})
		if h := acme.holds(); len(h) > 0 {
			t.Fatalf("held: %v", h)
		}
	}
	w.runUntilIdle()
	globex.wantField(b, "title", "two")
}

// After a fast clock is corrected, stamps have the right time again, and work scheduled by the
// wrong clock is not delayed for years.
func TestSyncRecoversAfterClockCorrection(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	w.clockAhead, w.hub.maxClockDrift = 10*365*24*3600*1000, 5000
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassUnavailable, Calls: []memory.Call{memory.CallRead}, Times: 1})
	acme.edit(a, "title", "early")
	acme.observe(a) // fails, and the retry is scheduled by the wrong clock
	w.clockAhead = 0
	w.runUntilIdle()
	globex.wantField(b, "title", "early")

	w.clockAhead = 60_000
	acme.edit(a, "title", "ahead")
	w.runUntilIdle() // refused, and reissued
	globex.wantField(b, "title", "ahead")
	w.clockAhead = 0
	acme.handshake()
	acme.edit(a, "title", "right")
	w.runUntilIdle()
	if at := acme.register(a, "title").Op.Stamp.Millis(); at < w.now-60_000 {
		t.Errorf("the stamp is %d ms behind", w.now-at)
	}
}

// An edit whose stamp no correction makes acceptable is held, and sent again by itself.
func TestEditRefusedForItsStampIsSentAgain(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	w.hub.refusesStamps = true
	acme.edit(a, "title", "refused")
	for acme.list(); acme.feed() || acme.publish() || acme.work(); {
		if len(w.hub.refused) > 10 {
			t.Fatal("the edit is sent again without a pause")
		}
	}
	acme.wantHoldCodes("stamp.future")
	w.hub.refusesStamps = false
	w.now += 60_000
	w.runUntilIdle()
	globex.wantField(b, "title", "refused")
	acme.wantHoldCodes()
}
