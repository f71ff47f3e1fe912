package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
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
	w.ahead = 600_000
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
		grant(w, core.Ending{Delete: true}, "acme")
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
	grant(w, core.Ending{Delete: true}, "acme")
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
