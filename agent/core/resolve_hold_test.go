package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

func (s *site) ackHold(field string) effect.CommandResult     { return s.resolveHold(field, false) }
func (s *site) trySkipHold(field string) effect.CommandResult { return s.resolveHold(field, true) }

// resolveHold acknowledges or skips the hold of a field.
func (s *site) resolveHold(field string, skip bool) effect.CommandResult {
	s.w.t.Helper()
	h := s.holds()[field]
	for _, eff := range s.stepEffects(event.ResolveHoldCommand{
		NowMillis: s.clock(), System: "desk", Record: h.Record, Field: crdt.Field(field), Skip: skip, By: "ana", Reason: "why",
	}) {
		if a, ok := eff.(effect.CommandResult); ok {
			return a
		}
	}
	s.w.fatalf("no CommandResult")
	return effect.CommandResult{}
}

func (s *site) holdGroups() (out []waits.HoldGroup) {
	s.view(func(tx store.Tx) (err error) { out, err = waits.HoldGroups(tx); return err })
	return out
}

func (s *site) countNotices(kind effect.NoticeKind) (n int) {
	for _, notice := range s.notices {
		if notice.Kind == kind {
			n++
		}
	}
	return n
}

// An acknowledged hold stays open through later reads, and does not alert.
func TestAckedHoldStays(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "status", "escalated")
	w.runUntilIdle()
	if got := acme.ackHold("status"); got != (effect.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	acme.edit(a, "title", "second")
	w.runUntilIdle()
	globex.wantField(b, "status", "new")
	groups := acme.holdGroups()
	if len(groups) != 1 || groups[0].Holds != 1 || groups[0].Resolved != 1 || groups[0].Code != "value.unmapped" || !groups[0].Outgoing ||
		groups[0].Example.Key != a {
		t.Errorf("%+v", groups)
	}
	h := acme.holds()["status"]
	acme.view(func(tx store.Tx) error {
		res, err := waits.DecisionOn(tx, &h)
		ok := res.Resolves(&h)
		if !ok || res.Kind == model.Skipped || res.By != "ana" || res.Reason != "why" || res.AtMillis == 0 {
			t.Errorf("%+v %v", res, ok)
		}
		return err
	})
	acme.edit(a, "status", "open") // fixes the cause
	w.runUntilIdle()
	globex.wantField(b, "status", "open")
	acme.edit(a, "status", "escalated") // the same problem again is a new hold
	w.runUntilIdle()
	if groups := acme.holdGroups(); len(groups) != 1 || groups[0].Resolved != 0 {
		t.Errorf("%+v", groups)
	}
}

// A skipped local edit is not sent, and no longer blocks the field.
func TestSkippedEditIsNotSent(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "status", "escalated")
	w.runUntilIdle()
	if got := acme.trySkipHold("status"); got != (effect.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	w.runUntilIdle()
	acme.wantField(a, "status", "escalated")
	globex.wantField(b, "status", "new")
	if len(acme.holds()) != 0 || len(acme.pending()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
	globex.edit(b, "status", "done")
	w.runUntilIdle()
	acme.wantField(a, "status", "done")
	acme.edit(a, "status", "open")
	w.runUntilIdle()
	globex.wantField(b, "status", "open")
}

// An edit that became valid before the agent read it again is sent despite the skip.
func TestSkipKeepsEditThatBecameValid(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "status", "escalated")
	w.runUntilIdle()
	acme.edit(a, "status", "done")
	acme.trySkipHold("status")
	w.runUntilIdle()
	globex.wantField(b, "status", "done")
	if len(acme.holds()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// A skipped incoming version is not written, but the next one is tried.
func TestSkippedVersionIsNotWritten(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title"})
	acme.edit(a, "title", "second")
	w.runUntilIdle()
	if got := globex.trySkipHold("title"); got != (effect.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	globex.sys.SetFaults()
	globex.observe(b)
	w.runUntilIdle()
	globex.wantField(b, "title", "printer")
	if groups := globex.holdGroups(); len(groups) != 1 || groups[0].Resolved != 1 || groups[0].Outgoing {
		t.Errorf("%+v", groups)
	}
	before := globex.countNotices(effect.NoticeHoldOpened)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title"})
	acme.edit(a, "title", "third")
	w.runUntilIdle()
	if groups := globex.holdGroups(); len(groups) != 1 || groups[0].Resolved != 0 { // another version is a new hold
		t.Errorf("%+v", groups)
	}
	if globex.countNotices(effect.NoticeHoldOpened) == before {
		t.Error("the new hold produced no notice")
	}
	globex.sys.SetFaults()
	acme.edit(a, "title", "fourth")
	w.runUntilIdle()
	globex.wantField(b, "title", "fourth")
	if len(globex.holds()) != 0 {
		t.Errorf("holds %+v", globex.holds())
	}
}

func TestInvalidResolutionIsRefused(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	if got := acme.ackHold("title"); got.Refusal.Code != "hold.unknown" {
		t.Errorf("%+v", got)
	}
	w.must(acme.sys.SetRestricted(a, true))
	w.runUntilIdle()
	if got := acme.trySkipHold(wholeRecord); got.Refusal.Code != "hold.not_skippable" {
		t.Errorf("%+v", got)
	}
	if got := acme.ackHold(wholeRecord); got != (effect.CommandResult{}) {
		t.Errorf("%+v", got)
	}
}

// Holds with the same cause form one group, across records.
func TestHoldsAreGroupedByCause(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	keys := []connectors.Key{a}
	for range 3 {
		keys = append(keys, acme.sys.Create("jane", textFields("title", "more", "description", "d", "status", "new"), time.Time{}))
	}
	w.runUntilIdle()
	for _, key := range keys {
		acme.edit(key, "status", "escalated")
	}
	w.runUntilIdle()
	groups := acme.holdGroups()
	if len(groups) != 1 || groups[0].Holds != 4 || groups[0].Field != "status" || groups[0].OldestMillis == 0 {
		t.Errorf("%+v", groups)
	}
}

func TestRetriedHoldKeepsItsAge(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	acme.edit(a, "status", "escalated")
	w.runUntilIdle()
	before := acme.holds()["status"]
	w.now += 60_000
	acme.step(event.ReleaseHoldCommand{NowMillis: acme.clock(), System: "desk", Record: before.Record, Field: "status"})
	w.runUntilIdle()
	if after := acme.holds()["status"]; after != before {
		t.Errorf("after the retry the hold is %+v, want %+v", after, before)
	}
	acme.edit(a, "status", "new")
	w.runUntilIdle()
	acme.edit(a, "status", "escalated")
	w.runUntilIdle()
	if again := acme.holds()["status"]; again.SinceMillis <= before.SinceMillis {
		t.Errorf("a new hold has the time of an old one: %+v", again)
	}
}
