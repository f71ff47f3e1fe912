package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
)

// handle says a word on the one hold of a field.
func (s *site) handle(field string, skip bool) core.CommandResult {
	s.w.t.Helper()
	h := s.holds()[field]
	for _, effect := range s.stepEffects(core.ResolveHoldCommand{
		NowMillis: s.clock(), System: "desk", Record: h.Record, Field: crdt.Field(field), Skip: skip, By: "ana", Reason: "why",
	}) {
		if a, ok := effect.(core.CommandResult); ok {
			return a
		}
	}
	s.w.fatalf("no answer")
	return core.CommandResult{}
}

func (s *site) causes() (out []core.HoldGroup) {
	s.view(func(tx store.Tx) (err error) { out, err = core.HoldGroups(tx); return err })
	return out
}

func (s *site) notes(kind core.NoticeKind) (n int) {
	for _, note := range s.notices {
		if note.Kind == kind {
			n++
		}
	}
	return n
}

// A known hold goes on, through any number of reads, and asks nobody.
func TestAckedHoldStays(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "status", "escalated")
	w.runUntilIdle()
	if got := acme.handle("status", false); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	acme.edit(a, "title", "second")
	w.runUntilIdle()
	globex.wantField(b, "status", "new")
	causes := acme.causes()
	if len(causes) != 1 || causes[0].Holds != 1 || causes[0].Resolved != 1 || causes[0].Code != "value.unmapped" || !causes[0].Outgoing ||
		causes[0].Example.Key != a {
		t.Errorf("%+v", causes)
	}
	h := acme.holds()["status"]
	acme.view(func(tx store.Tx) error {
		word, ok, err := core.ResolutionOf(tx, &h)
		if !ok || word.Skip || word.By != "ana" || word.Reason != "why" || word.AtMillis == 0 {
			t.Errorf("%+v %v", word, ok)
		}
		return err
	})
	acme.edit(a, "status", "open") // mended
	w.runUntilIdle()
	globex.wantField(b, "status", "open")
	acme.edit(a, "status", "escalated") // the same again is a new hold
	w.runUntilIdle()
	if causes := acme.causes(); len(causes) != 1 || causes[0].Resolved != 0 {
		t.Errorf("%+v", causes)
	}
}

// A skipped local edit stays at home, and stops nothing any more.
func TestSkippedEditStaysAtHome(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "status", "escalated")
	w.runUntilIdle()
	if got := acme.handle("status", true); got != (core.CommandResult{}) {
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

// An edit that became good before the agent looked again crosses.
func TestSkipDropsNoGoodEdit(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "status", "escalated")
	w.runUntilIdle()
	acme.edit(a, "status", "done")
	acme.handle("status", true)
	w.runUntilIdle()
	globex.wantField(b, "status", "done")
	if len(acme.holds()) != 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// A skipped version from elsewhere is left out; the next one is tried.
func TestSkippedVersionIsLeftOut(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title"})
	acme.edit(a, "title", "second")
	w.runUntilIdle()
	if got := globex.handle("title", true); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	globex.sys.SetFaults()
	globex.observe(b)
	w.runUntilIdle()
	globex.wantField(b, "title", "printer")
	if causes := globex.causes(); len(causes) != 1 || causes[0].Resolved != 1 || causes[0].Outgoing {
		t.Errorf("%+v", causes)
	}
	before := globex.notes(core.NoticeHoldOpened)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title"})
	acme.edit(a, "title", "third")
	w.runUntilIdle()
	if causes := globex.causes(); len(causes) != 1 || causes[0].Resolved != 0 { // of another version: a new hold
		t.Errorf("%+v", causes)
	}
	if globex.notes(core.NoticeHoldOpened) == before {
		t.Error("nobody was told of the new hold")
	}
	globex.sys.SetFaults()
	acme.edit(a, "title", "fourth")
	w.runUntilIdle()
	globex.wantField(b, "title", "fourth")
	if len(globex.holds()) != 0 {
		t.Errorf("holds %+v", globex.holds())
	}
}

func TestWordIsRefused(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	if got := acme.handle("title", false); got.Refusal.Code != "hold.unknown" {
		t.Errorf("%+v", got)
	}
	w.must(acme.sys.Delete(a))
	w.runUntilIdle()
	if got := acme.handle("", true); got.Refusal.Code != "hold.whole" {
		t.Errorf("%+v", got)
	}
	if got := acme.handle("", false); got != (core.CommandResult{}) {
		t.Errorf("%+v", got)
	}
	_, _ = globex, b
}

// Holds with one cause are one line, however many records they stop.
func TestCausesAreGrouped(t *testing.T) {
	w, acme, _, a, _ := newSharedTicket(t, nil)
	keys := []connectors.Key{a}
	for range 3 {
		keys = append(keys, acme.sys.Create("jane", fields("title", "more", "description", "d", "status", "new"), time.Time{}))
	}
	w.runUntilIdle()
	for _, key := range keys {
		acme.edit(key, "status", "escalated")
	}
	w.runUntilIdle()
	causes := acme.causes()
	if len(causes) != 1 || causes[0].Holds != 4 || causes[0].Field != "status" || causes[0].OldestMillis == 0 {
		t.Errorf("%+v", causes)
	}
}
