package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

func (s *site) overwritten() (all []fields.Overwritten) {
	s.view(func(tx store.Tx) error {
		return fields.ScanOverwritten(tx, "desk", crdt.RecordID{}, func(o fields.Overwritten) error {
			all = append(all, o)
			return nil
		})
	})
	return all
}

// restoreOverwritten restores the only overwritten value of the site, which must be of the given record
// and field, or of an element of that field.
func (s *site) restoreOverwritten(key connectors.Key, field string, why shadow.Unshared) {
	s.w.t.Helper()
	all := s.overwritten()
	if len(all) != 1 || all[0].Record != s.recordOf(key) || all[0].Reason != why || !strings.HasPrefix(string(all[0].Field), field) {
		s.w.fatalf("overwritten values: %+v, want one of %s with %s", all, field, why)
	}
	o := &all[0]
	if r := s.runRestoreCommand(event.RestoreCommand{NowMillis: s.clock(), Pact: "ops", Record: o.Record, Field: o.Field, Op: o.ID(s.cfg)}); r.Refusal.Code != "" {
		s.w.fatalf("restore: %+v", r.Refusal)
	}
	s.w.runUntilIdle()
	if slices.ContainsFunc(s.overwritten(), func(left fields.Overwritten) bool { return left.Number == o.Number }) {
		s.w.fatalf("the value is still listed after its restore")
	}
}

func TestOrdinarySyncingOverwritesNothingUnshared(t *testing.T) {
	t.Parallel()
	for _, caps := range []connectors.Capabilities{memory.All(), withoutHistory()} {
		w, acme, globex := newTicketWorld(t, caps, "")
		a, b := w.share("status", "open")
		acme.edit(a, "title", "scanner", "assignee", ana)
		globex.edit(b, "title", "copier", "status", "done")
		w.runUntilIdle()
		acme.edit(a, "title", "fax", "status", "open")
		w.runUntilIdle()
		if all := append(acme.overwritten(), globex.overwritten()...); len(all) > 0 {
			t.Errorf("overwritten values: %+v", all)
		}
	}
}

func TestOverwrittenEditOfAOneWayFieldIsRestoredLocally(t *testing.T) {
	t.Parallel()
	for _, race := range []bool{false, true} {
		caps := memory.All()
		caps.Conditional = false
		w, acme, globex := newYAMLWorld(t, 1, caps, ticketPact, ticketRules, "title: {field: title, direction: receive}")
		a, b := w.share()
		why := shadow.UnsharedUnsendable
		if !race {
			globex.edit(b, "title", "mine")
			w.runUntilIdle()
			why = shadow.UnsharedOneWay
		}
		acme.edit(a, "title", "theirs")
		acme.readAndPublish(a)
		if race {
			globex.runUntilWrite(b)
			globex.edit(b, "title", "mine")
		}
		w.runUntilIdle()
		w.wantEverywhere(a, b, "title", "theirs")
		globex.restoreOverwritten(b, "title", why)
		globex.wantField(b, "title", "mine")
		acme.wantField(a, "title", "theirs")

		acme.edit(a, "title", "again")
		w.runUntilIdle()
		w.wantEverywhere(a, b, "title", "again")
		globex.restoreOverwritten(b, "title", why)
	}
}

func TestEditOfADiscardedBrakeCanBeRestored(t *testing.T) {
	t.Parallel()
	for _, field := range []string{"title", "labels"} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		acme.setLabels(a, "vip")
		w.runUntilIdle()
		globex.setBrakeLimit(model.BrakeChangeOut, 1)
		globex.edit(b, "description", "first")
		w.runUntilIdle()
		if field == "title" {
			globex.edit(b, "title", "mine")
		} else {
			globex.setLabels(b)
		}
		w.runUntilIdle()
		globex.discardBrake(model.BrakeChangeOut)
		w.runUntilIdle()
		w.wantEverywhere(a, b, "title", "printer")
		globex.wantLabels(b, "vip")
		globex.restoreOverwritten(b, field, shadow.UnsharedDiscarded)
		if field == "title" {
			w.wantEverywhere(a, b, "title", "mine")
		} else {
			acme.wantLabels(a)
			globex.wantLabels(b)
		}
	}
}

func TestDiscardedStateOfARestoredSystemCanBeRestored(t *testing.T) {
	t.Parallel()
	w, acme, _, a, b := newSharedTicket(t, nil)
	backup := acme.sys.Snapshot()
	acme.edit(a, "title", "lost")
	w.runUntilIdle()
	acme.sys.Restore(backup)
	acme.observe(a)
	acme.discardBrake(model.BrakeRestored)
	w.runUntilIdle()
	w.wantEverywhere(a, b, "title", "lost")
	acme.restoreOverwritten(a, "title", shadow.UnsharedDiscarded)
	w.wantEverywhere(a, b, "title", "printer")
}

func TestEditOfASkippedHoldIsRestoredLocally(t *testing.T) {
	t.Parallel()
	w, acme, globex := newYAMLWorld(t, 1, memory.All(), "status: {type: enum, values: [new, open, done]}",
		"title: title, status: status", "title: title, status: {field: status, map: {new: new, open: open, done: done}}")
	a, b := w.share("status", "open")
	globex.edit(b, "status", "waiting")
	w.runUntilIdle()
	globex.skipHold("status")
	w.runUntilIdle()
	acme.edit(a, "status", "done")
	w.runUntilIdle()
	w.wantEverywhere(a, b, "status", "done")
	globex.restoreOverwritten(b, "status", shadow.UnsharedDiscarded)
	globex.wantField(b, "status", "waiting")
	acme.wantField(a, "status", "done")
	globex.wantHolds()
}

func TestValueThatLostTheInitialSyncCanBeRestored(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	globex.configure(func(s *model.System) { s.OnInitialSync = model.InitialSyncPact })
	a := acme.createRecord("A-1", "theirs")
	acme.readAndPublish(a)
	globex.applyFeedOnly()
	b := globex.createRecord("A-1", "mine")
	globex.observe(b)
	w.runUntilIdle()
	w.wantEverywhere(a, b, "title", "theirs")
	globex.restoreOverwritten(b, "title", shadow.UnsharedInitial)
	w.wantEverywhere(a, b, "title", "mine")
}

func TestLocalChangeOfARuleIsKeptWhenItIsOverwritten(t *testing.T) {
	t.Parallel()
	w, acme, globex := newTicketWorld(t, memory.All(), model.AutomationLocal)
	a, b := w.share()
	for i := range 7 {
		w.must(globex.sys.Edit("automation", b, textFields("title", fmt.Sprint("rule ", i)), time.Time{}))
		w.runUntilIdle()
		acme.edit(a, "title", fmt.Sprint("user ", i))
		w.runUntilIdle()
		w.wantEverywhere(a, b, "title", fmt.Sprint("user ", i))
	}
	var kept []string
	for _, o := range globex.overwritten() {
		kept = append(kept, o.Value.AsText())
		globex.runRestoreCommand(event.RestoreCommand{NowMillis: w.now, Pact: "ops", Record: o.Record, Field: o.Field, Op: o.ID(globex.cfg), Keep: true})
	}
	if want := []string{"rule 2", "rule 3", "rule 4", "rule 5", "rule 6"}; !slices.Equal(kept, want) || len(globex.overwritten()) > 0 {
		t.Errorf("kept %q, want %q; %d are left after keep", kept, want, len(globex.overwritten()))
	}
}

func TestErasureRemovesOverwrittenValues(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.onAutomation(model.AutomationRevert)
	w.must(globex.sys.Edit("automation", b, textFields("title", "private"), time.Time{}))
	w.runUntilIdle()
	before := len(globex.overwritten())
	acme.erase(a, false)
	w.runWithPurges()
	if after := len(globex.overwritten()); before != 1 || after != 0 {
		t.Errorf("%d values before the erasure and %d after it, want 1 and 0", before, after)
	}
}

func TestEditBackToTheSyncedValueIsAnEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex := newTicketWorld(t, memory.All(), "")
	a, b := w.share("status", "new")
	globex.edit(b, "status", "done")
	globex.readAndPublish(b)
	w.now += 60_000
	acme.edit(a, "status", "waiting")
	acme.edit(a, "status", "new")
	acme.restart()
	w.runUntilIdle()
	acme.wantField(a, "status", "new")
	globex.wantField(b, "status", "new")
	if lost := w.losers(); !slices.Equal(lost, []string{"done"}) {
		t.Errorf("conflicts: %q, want done", lost)
	}
}

func TestRoutineOverwritesCanBeRestored(t *testing.T) {
	t.Parallel()
	t.Run("a reaction to the comment of a resolution", func(t *testing.T) {
		w, acme, globex := newTicketWorld(t, memory.All(), "", trigger(memory.CallAddEntry, "status", "open"))
		a, b := w.share("status", "waiting")
		acme.edit(a, "status", "done")
		acme.comment(a, "Fixed.")
		globex.restoreOverwritten(b, "status", shadow.UnsharedReaction)
		w.wantEverywhere(a, b, "status", "open")
	})
	t.Run("a default", func(t *testing.T) {
		w, acme, globex := newTicketWorld(t, memory.All(), model.AutomationLocal, trigger(memory.CallCreate, "assignee", kim))
		a, b := w.share()
		acme.edit(a, "assignee", ana)
		w.runUntilIdle()
		w.wantEverywhere(a, b, "assignee", ana)
		globex.restoreOverwritten(b, "assignee", shadow.UnsharedDefault)
		w.wantEverywhere(a, b, "assignee", kim)
	})
	t.Run("a field under with", func(t *testing.T) {
		w, acme, globex := newYAMLWorld(t, 1, memory.All(), ticketPact, ticketRules,
			"title: title, status: {field: status, with: {waiting: {description: paused}, done: {description: fixed}}}")
		a, b := w.share("status", "open")
		globex.edit(b, "description", "paused")
		acme.edit(a, "status", "done")
		w.runUntilIdle()
		globex.wantField(b, "description", "fixed")
		globex.restoreOverwritten(b, "status", shadow.UnsharedWith)
		globex.wantField(b, "description", "paused")
		w.wantEverywhere(a, b, "status", "done")
	})
}

// observeStale lets the agent read a record whose system marks one field as stale.
func (s *site) observeStale(key connectors.Key, field string) {
	s.observeAs(key, func(rec *connectors.Record) { rec.Stale = []string{field} })
}

// observeAs lets an idle agent read a record, which change alters on the way.
func (s *site) observeAs(key connectors.Key, change func(*connectors.Record)) {
	s.step(event.Hinted{NowMillis: s.w.now, System: "desk", Keys: []connectors.Key{key}})
	_, ev := s.tasks[0]()
	read := ev.(event.Observed)
	s.tasks = nil
	change(&read.Record)
	s.step(s.withCurrentTime(read))
}

func TestStaleValueIsKeptAsAConflict(t *testing.T) {
	t.Parallel()
	w, acme, globex := newTicketWorld(t, withoutHistory(), "")
	a, b := w.share("status", "open")
	acme.edit(a, "title", "scanner")
	w.runUntilIdle()
	globex.edit(b, "title", "old", "status", "done")
	globex.observeStale(b, "title")
	w.runUntilIdle()
	w.wantEverywhere(a, b, "title", "scanner")
	w.wantEverywhere(a, b, "status", "done")
	globex.restoreOverwritten(b, "title", shadow.UnsharedStale)
	w.wantEverywhere(a, b, "title", "old")
}
