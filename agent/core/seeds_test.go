package core_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Each test here is the shortest form of a run that the simulation found.

// tell lets an agent read one record, and bring the hub what it found.
func (s *site) tell(key connectors.Key) {
	s.observe(key)
	for s.publish() {
	}
}

// urgent is a match that a low priority leaves.
func urgent(local map[string]value.Value) bool { return local["priority"].AsText() != "low" }

func TestNumberInDoubtStaysSoWhileItsRecordIsAway(t *testing.T) {
	w, acme, globex, a, b := calm(t, counters["compare-and-set"])
	globex.bound(testBinding{enters: urgent})
	acme.stock(a, 10)
	w.rest()
	acme.stock(a, 13)
	acme.tell(a)
	globex.untilWrite(b)
	globex.doTask()
	globex.open()
	for _, priority := range []string{"high", "low", "high"} {
		globex.edit(b, "priority", priority)
		w.rest()
	}
	acme.stocks(a, 13)
	if globex.holds()["stock"].Code != "counter.doubt" {
		t.Errorf("holds %+v", globex.holds())
	}
}

func TestCoarseRevisionDoesNotDisproveAMovement(t *testing.T) {
	w, acme, globex, a, b := calm(t, counters["deltas"], memory.Fault{Kind: memory.ClockCoarse, Duration: time.Minute})
	acme.stock(a, 10)
	acme.tell(a)
	w.rest()
	acme.stock(a, 13)
	acme.tell(a)
	globex.untilWrite(b)
	globex.doTask()
	globex.open()
	w.rest()
	acme.stocks(a, 13)
	globex.stocks(b, 13)
}

func TestStampThatIsSaidAgainStaysAboveItsBase(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	base := acme.register(a, "title").Op
	w.hub.drift, w.ahead = 5000, 600_000
	acme.edit(a, "title", "mine")
	acme.observe(a)
	globex.edit(b, "title", "theirs")
	globex.tell(b)
	for acme.feed() {
	}
	w.ahead = -180_000
	for acme.publish() {
	}
	ops := acme.pending()
	if len(ops) != 1 || ops[0].Op.Base.Pred != base.ID() || ops[0].Op.Stamp <= base.Stamp {
		t.Errorf("on %d it says %+v", base.Stamp, ops)
	}
}

func TestDeleteSparesAnEditThatLost(t *testing.T) {
	for _, judged := range []bool{false, true} {
		w, acme, globex, a, b := calm(t, nil)
		grant(w, core.DeletePolicy{Delete: true}, "acme")
		globex.edit(b, "title", "older")
		acme.edit(a, "title", "newer")
		acme.tell(a)
		if judged {
			w.rest()
		}
		w.must(acme.sys.Delete(a))
		acme.tell(a)
		w.rest()
		if !globex.has(b) || globex.holds()[""].Code != "record.deleted_elsewhere" {
			t.Errorf("judged %v: there %v, holds %+v", judged, globex.has(b), globex.holds())
		}
	}
}

func TestWhatWeDeletedIsNotMissed(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	grant(w, core.DeletePolicy{Delete: true}, "acme")
	w.must(acme.sys.Delete(a))
	w.rest()
	globex.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1})
	globex.observe(b)
	if globex.has(b) || len(globex.holds()) > 0 {
		t.Errorf("there %v, holds %+v", globex.has(b), globex.holds())
	}
}

func TestReturnOutlastsAFailedRead(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	acme.bound(testBinding{enters: urgent})
	acme.edit(a, "priority", "low")
	w.rest()
	acme.edit(a, "priority", "high", "title", "back")
	acme.list()
	acme.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1})
	for acme.work() {
	}
	acme.sys.SetFaults()
	w.rest()
	globex.shows(b, "title", "back")
}

func TestMoveWhoseOldPlaceIsReadFirst(t *testing.T) {
	w, acme, globex := keyed(t, 1, nil)
	grant(w, core.DeletePolicy{}, "acme")
	old := acme.thing("b-1", "bolt")
	w.rest()
	acme.thing("b-1", "moved")
	w.must(acme.sys.Delete(old))
	acme.tell(old)
	w.rest()
	globex.shows(globex.sys.Keys()[0], "title", "moved")
	if len(acme.holds())+len(globex.holds()) > 0 {
		t.Errorf("holds %+v and %+v", acme.holds(), globex.holds())
	}
}

func TestLabelHidesNoPersonBehindAnAutomation(t *testing.T) {
	w := newWorld(t, 1, memory.All(), memory.Fault{
		Kind: memory.Automation, Field: "description", Form: memory.FormMarkup, Duration: time.Minute,
	})
	acme, globex := w.sites[0], w.sites[1]
	a := acme.sys.Create("jane", fields("title", "printer", "description", "smokes"), time.Time{})
	w.rest()
	b := globex.sys.Keys()[0]
	globex.edit(b, "description", "**out**")
	globex.tag(b, "hot")
	w.now += 60_000
	w.rest()
	acme.shows(a, "description", "__out__")
}

func TestWordOnARestoredRecordOutlastsAFailedRead(t *testing.T) {
	w, acme, _, a, _ := calm(t, nil)
	backup := acme.sys.Snapshot()
	acme.edit(a, "title", "newer")
	w.rest()
	acme.sys.Restore(backup)
	acme.observe(a)
	acme.sys.SetFaults(memory.Fault{Kind: memory.Hidden, Share: 1})
	acme.step(core.ResolveBrakeCommand{NowMillis: w.now, System: "desk", Kind: core.BrakeRestored, Discard: true})
	acme.idle(1)
	acme.sys.SetFaults()
	w.rest()
	acme.shows(a, "title", "newer")
}

func TestLabelTakenOffWhileTheDiskIsLost(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	acme.bound(trimming{})
	acme.tag(a, " hot")
	w.rest()
	globex.tagged(b, "hot")
	acme.store = newStore()
	acme.tag(a)
	acme.open()
	w.rest()
	globex.tagged(b)
}

// trimming reads labels without the space around them, as real bindings do.
type trimming struct{ testBinding }

func (b trimming) Get(f crdt.Field, local map[string]value.Value) (value.Value, *core.Problem) {
	v, problem := b.testBinding.Get(f, local)
	if f == "labels" {
		v = listOf(strings.Fields(strings.Join(texts(v), " "))...)
	}
	return v, problem
}

func TestRespelledLabelTakenOffWhileItIsWritten(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Normalise, Field: "labels", Form: memory.FormFold})
	acme.tag(a, "Hot")
	acme.tell(a)
	globex.untilWrite(b)
	acme.tag(a)
	acme.tell(a)
	for globex.feed() {
	}
	w.rest()
	acme.tagged(a)
	globex.tagged(b)
}

// firstStatus is a system that gives every new record its first status.
type firstStatus struct{ memory.Client }

func (c firstStatus) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if w.Kind == connectors.WriteCreate {
		w.Fields["status"] = value.Text("new")
	}
	return c.Client.WriteOne(ctx, w)
}

func TestWhatACreateDroppedIsWrittenWithoutHistory(t *testing.T) {
	w, acme, globex, _, _ := calm(t, func(c *connectors.Capabilities) { c.History = false })
	globex.conn = firstStatus{globex.conn}
	a := acme.sys.Create("jane", fields("title", "old", "status", "done"), time.Time{})
	w.rest()
	globex.shows(globex.twin(acme, a), "status", "done")
}

func TestRespellingThatIsRunOverIsNoEdit(t *testing.T) {
	w, acme, globex, a, b := calm(t, counters["journal"], memory.Fault{
		Kind: memory.Automation, Field: "description", Form: memory.FormMarkup, Duration: time.Minute,
	})
	acme.edit(a, "description", "**out**")
	w.rest()
	acme.edit(a, "description", "cold")
	acme.tell(a)
	globex.untilWrite(b)
	w.now += 60_000
	w.rest()
	acme.shows(a, "description", "cold")
	if len(w.hub.lost) > 0 {
		t.Errorf("conflicts %v", w.hub.lost)
	}
}

func TestLostDiskTellsTwoEqualMovementsFromOne(t *testing.T) {
	for _, arrived := range []bool{false, true} {
		w, acme, globex, a, b := calm(t, nil)
		globex.stock(b, 10)
		w.rest()
		globex.stock(b, 14)
		globex.tell(b)
		if arrived {
			w.rest()
		} else {
			acme.stock(a, 14)
		}
		acme.store = newStore()
		acme.open()
		w.rest()
		if _, held := acme.holds()["stock"]; held == arrived {
			t.Errorf("arrived %v, holds %+v", arrived, acme.holds())
		}
	}
}
