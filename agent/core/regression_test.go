package core_test

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Each test in this file is a minimized failure that the simulator found.

// readAndPublish makes the agent read one record and publish the resulting ops.
func (s *site) readAndPublish(key connectors.Key) {
	s.observe(key)
	for s.publish() {
	}
}

// notLowPriority is a scope that excludes records with low priority.
func notLowPriority(local map[string]value.Value) bool { return local["priority"].AsText() != "low" }

func TestCounterHoldSurvivesLeavingScope(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, counterCapabilities["compare-and-set"])
	globex.setBinding(testBinding{inScope: notLowPriority})
	acme.setStock(a, 10)
	w.runUntilIdle()
	acme.setStock(a, 13)
	acme.readAndPublish(a)
	globex.runUntilWrite(b)
	globex.runCallDroppingResult()
	globex.restart()
	for _, priority := range []string{"high", "low", "high"} {
		globex.edit(b, "priority", priority)
		w.runUntilIdle()
	}
	acme.wantStock(a, 13)
	if globex.holds()["stock"].Code != "counter.ambiguous" {
		t.Errorf("holds %+v", globex.holds())
	}
}

func TestCoarseRevisionDoesNotRepeatADelta(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, counterCapabilities["deltas"], memory.Fault{Kind: memory.ClockCoarse, Duration: time.Minute})
	acme.setStock(a, 10)
	acme.readAndPublish(a)
	w.runUntilIdle()
	acme.setStock(a, 13)
	acme.readAndPublish(a)
	globex.runUntilWrite(b)
	globex.runCallDroppingResult()
	globex.restart()
	w.runUntilIdle()
	acme.wantStock(a, 13)
	globex.wantStock(b, 13)
}

func TestReissuedStampStaysAboveItsBase(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	base := acme.register(a, "title").Op
	w.hub.maxClockDrift, w.clockAhead = 5000, 600_000
	acme.edit(a, "title", "mine")
	acme.observe(a)
	globex.edit(b, "title", "theirs")
	globex.readAndPublish(b)
	for acme.feed() {
	}
	w.clockAhead = -180_000
	for acme.publish() {
	}
	ops := acme.pending()
	if len(ops) != 1 || ops[0].Op.Base.Pred != base.ID() || ops[0].Op.Stamp <= base.Stamp {
		t.Errorf("base stamp is %d, pending ops are %+v; want one op above it", base.Stamp, ops)
	}
}

func TestDeleteIsHeldAfterLosingLocalEdit(t *testing.T) {
	t.Parallel()
	for _, acked := range []bool{false, true} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
		globex.edit(b, "title", "older")
		acme.edit(a, "title", "newer")
		acme.readAndPublish(a)
		if acked {
			w.runUntilIdle()
		}
		w.must(acme.sys.Delete(a))
		acme.readAndPublish(a)
		w.runUntilIdle()
		if !globex.hasLiveRecord(b) || globex.holds()[wholeRecord].Code != "record.deleted_elsewhere" {
			t.Errorf("acked %v: record exists %v, holds %+v", acked, globex.hasLiveRecord(b), globex.holds())
		}
	}
}

func TestOwnDeleteOpensNoHold(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
	w.must(acme.sys.Delete(a))
	w.runUntilIdle()
	globex.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1})
	globex.observe(b)
	if globex.hasLiveRecord(b) || len(globex.holds()) > 0 {
		t.Errorf("record exists %v, holds %+v", globex.hasLiveRecord(b), globex.holds())
	}
}

func TestReenteringScopeSurvivesAFailedRead(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.setBinding(testBinding{inScope: notLowPriority})
	acme.edit(a, "priority", "low")
	w.runUntilIdle()
	acme.edit(a, "priority", "high", "title", "back")
	acme.list()
	acme.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1})
	for acme.work() {
	}
	acme.sys.SetFaults()
	w.runUntilIdle()
	globex.wantField(b, "title", "back")
}

func TestMoveSyncsWhenOldKeyIsReadFirst(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	allowDeletes(w, model.DeletePolicy{}, "acme")
	old := acme.createRecord("b-1", "bolt")
	w.runUntilIdle()
	acme.createRecord("b-1", "moved")
	w.must(acme.sys.Delete(old))
	acme.readAndPublish(old)
	w.runUntilIdle()
	globex.wantField(globex.sys.Keys()[0], "title", "moved")
	if len(acme.holds())+len(globex.holds()) > 0 {
		t.Errorf("holds %+v and %+v", acme.holds(), globex.holds())
	}
}

func TestRestoredBrakeResolutionSurvivesAFailedRead(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	backup := acme.sys.Snapshot()
	acme.edit(a, "title", "newer")
	w.runUntilIdle()
	acme.sys.Restore(backup)
	acme.observe(a)
	acme.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1})
	acme.step(event.ResolveBrakeCommand{NowMillis: w.now, System: "desk", Kind: model.BrakeRestored, Discard: true})
	acme.runWithoutPolling(time.Second)
	acme.sys.SetFaults()
	w.runUntilIdle()
	acme.wantField(a, "title", "newer")
}

func TestLabelRemovedDuringStoreLossIsSynced(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.setBinding(trimmingBinding{})
	acme.setLabels(a, " hot")
	w.runUntilIdle()
	globex.wantLabels(b, "hot")
	acme.store = newStore()
	acme.setLabels(a)
	acme.restart()
	w.runUntilIdle()
	globex.wantLabels(b)
}

// trimmingBinding trims the whitespace around labels, as real bindings do.
type trimmingBinding struct{ testBinding }

func (b trimmingBinding) Get(f crdt.Field, local model.Tuple) (value.Value, *model.Problem) {
	v, problem := b.testBinding.Get(f, local)
	if f == "labels" {
		v = listOf(strings.Fields(strings.Join(texts(v), " "))...)
	}
	return v, problem
}

func TestNormalizedLabelRemovedDuringItsWrite(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Normalize, Field: "labels", Form: memory.FormLower})
	acme.setLabels(a, "Hot")
	acme.readAndPublish(a)
	globex.runUntilWrite(b)
	acme.setLabels(a)
	acme.readAndPublish(a)
	for globex.feed() {
	}
	w.runUntilIdle()
	acme.wantLabels(a)
	globex.wantLabels(b)
}

func TestLostStoreDistinguishesTwoEqualDeltas(t *testing.T) {
	t.Parallel()
	for _, arrived := range []bool{false, true} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		globex.setStock(b, 10)
		w.runUntilIdle()
		globex.setStock(b, 14)
		globex.readAndPublish(b)
		if arrived {
			w.runUntilIdle()
		} else {
			acme.setStock(a, 14)
		}
		acme.store = newStore()
		acme.restart()
		w.runUntilIdle()
		if _, held := acme.holds()["stock"]; held == arrived {
			t.Errorf("arrived %v, holds %+v", arrived, acme.holds())
		}
	}
}
