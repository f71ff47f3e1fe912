package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// runSeconds runs both agents for the given simulated time. Unlike runUntilIdle, it returns while a
// read is backing off.
func (w *world) runSeconds(seconds int) {
	for range seconds {
		w.now += 1000
		for _, s := range w.sites {
			s.step(event.Woken{NowMillis: s.clock()})
			s.list()
			for s.feed() || s.publish() || s.work() {
			}
		}
	}
}

// newMovedOutWorld returns a world in which acme has noticed that its ticket is in another project.
func newMovedOutWorld(t *testing.T) (w *world, acme, globex *site, a, b connectors.Key) {
	t.Helper()
	w, acme, globex, a, b = newSharedTicket(t, nil)
	w.must(acme.sys.SetProject(a, "other"))
	globex.edit(b, "title", "edited meanwhile")
	w.runSeconds(5)
	if code := acme.holds()[wholeRecord].Code; code != "record.not_found" {
		t.Fatalf("acme holds %q, want record.not_found", code)
	}
	return w, acme, globex, a, b
}

func TestRecordThatMovesBackSyncsAtOnce(t *testing.T) {
	t.Parallel()
	for name, notice := range map[string]func(*site, connectors.Key){
		"retry": func(s *site, _ connectors.Key) { s.retryHold(wholeRecord) },
		"poll":  func(s *site, _ connectors.Key) { s.list() },
		"webhook": func(s *site, key connectors.Key) {
			s.step(event.Hinted{NowMillis: s.clock(), System: "desk", Keys: []connectors.Key{key}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, _, a, _ := newMovedOutWorld(t)
			w.must(acme.sys.SetProject(a, ""))
			notice(acme, a)
			acme.runWithoutPolling(2 * time.Second)
			acme.wantField(a, "title", "edited meanwhile")
			if holds := acme.holds(); len(holds) > 0 {
				t.Errorf("holds: %+v", holds)
			}
		})
	}
}

func TestRetryOfARecordThatIsStillMissingReopensItsHold(t *testing.T) {
	t.Parallel()
	_, acme, _, _, _ := newMovedOutWorld(t)
	acme.retryHold(wholeRecord)
	acme.runWithoutPolling(time.Second)
	if code := acme.holds()[wholeRecord].Code; code != "record.not_found" {
		t.Errorf("acme holds %q, want record.not_found", code)
	}
}

func TestRetryOfAFieldHoldResetsTheBackoff(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.sys.SetFaults(memory.Fault{Kind: memory.ReadOnly, Field: "title"})
	globex.edit(b, "title", "refused at first")
	w.runUntilIdle()
	if _, held := acme.holds()["title"]; !held {
		t.Fatalf("holds: %+v", acme.holds())
	}
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Calls: []memory.Call{memory.CallRead}})
	acme.edit(a, "description", "not readable now")
	w.runSeconds(70)
	acme.sys.SetFaults()
	acme.retryHold("title")
	acme.runWithoutPolling(2 * time.Second)
	acme.wantField(a, "title", "refused at first")
}

func TestListingKeepsTheBackoffOfFailingReads(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil, memory.Fault{Kind: memory.FailBefore, Calls: []memory.Call{memory.CallRead}})
	for range 60 {
		acme.edit(a, "title", "again")
		acme.step(event.Hinted{NowMillis: acme.clock(), System: "desk", Keys: []connectors.Key{a}})
		w.runSeconds(1)
	}
	if reads := acme.sys.Counts().Calls[memory.CallRead]; reads > 10 {
		t.Errorf("%d reads in two minutes, want an exponential backoff", reads)
	}
}

func TestProbeRepeatsOneWriteThatBacksOff(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	other := acme.createTicket("other")
	w.runUntilIdle()
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Calls: []memory.Call{memory.CallUpdate}})
	acme.edit(a, "title", "scanner")
	acme.edit(other, "title", "plotter")
	w.runSeconds(600)
	globex.sys.SetFaults()
	before := globex.sys.Counts().Calls[memory.CallUpdate]
	globex.step(event.Listed{NowMillis: globex.clock(), System: "desk", Probe: true})
	w.runSeconds(2)
	if n := globex.sys.Counts().Calls[memory.CallUpdate] - before; n != 1 {
		t.Errorf("a probe has led to %d updates", n)
	}
}

func TestAmbiguousUpdatesBackOff(t *testing.T) {
	t.Parallel()
	gateway := memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassAmbiguous, Calls: []memory.Call{memory.CallUpdate}, Times: 30}
	w, acme, globex, a, b := newSharedTicket(t, nil, gateway)
	acme.edit(a, "title", "scanner")
	w.runSeconds(120)
	if calls := globex.sys.Counts().Calls[memory.CallUpdate]; calls < 2 || calls > 10 {
		t.Errorf("%d updates in two minutes, want 2 to 10", calls)
	}
	globex.sys.SetFaults()
	w.runUntilIdle()
	globex.wantField(b, "title", "scanner")
}
