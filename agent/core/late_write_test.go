package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

const ambiguousWait = 2 * time.Minute

// newLateWriteWorld is newSharedTicket for tests of late writes: the next call of the given kind at
// globex times out, but takes effect after delay. The agent waits ambiguousWait before it retries a
// create or a new entry.
func newLateWriteWorld(t *testing.T, change func(*connectors.Capabilities), call memory.Call, delay time.Duration) (w *world, acme, globex *site, a, b connectors.Key) {
	t.Helper()
	w, acme, globex, a, b = newSharedTicket(t, change)
	system := globex.cfg.Systems["desk"]
	system.AmbiguousWait = ambiguousWait
	globex.cfg.Systems["desk"] = system
	globex.sys.SetFaults(memory.Fault{Kind: memory.Late, Calls: []memory.Call{call}, Duration: delay, Times: 1})
	return w, acme, globex, a, b
}

// runFor lets both agents work for d of simulated time.
func (w *world) runFor(d time.Duration) {
	for end := w.now + d.Milliseconds(); w.now < end; w.now += 2000 {
		for _, s := range w.sites {
			s.step(event.Woken{NowMillis: s.clock()})
			s.list()
			for s.feed() || s.publish() || s.work() {
				continue
			}
		}
	}
}

func (s *site) wantTitles(want ...string) {
	s.w.t.Helper()
	var got []string
	for _, key := range s.sys.Keys() {
		rec, _ := s.sys.Get(key)
		got = append(got, rec.Fields["title"].AsText())
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		s.w.fatalf("%s has the tickets %q, want %q", s.name, got, want)
	}
}

func (s *site) wantHoldCodes(want ...string) {
	s.w.t.Helper()
	var got []string
	for _, h := range s.holds() {
		got = append(got, h.Code)
	}
	if !slices.Equal(got, want) {
		s.w.fatalf("%s has the holds %+v, want %q", s.name, s.holds(), want)
	}
}

func (s *site) retryHolds() {
	for _, h := range s.holds() {
		s.step(event.ReleaseHoldCommand{NowMillis: s.clock(), System: h.System, Record: h.Record, Field: h.Field})
	}
}

func (s *site) waitingWrites() (all []intents.WaitingWrite) {
	s.view(func(tx store.Tx) (err error) { all, err = intents.WaitingWrites(tx, s.cfg, "desk"); return err })
	return all
}

func (s *site) createTicket(title string) connectors.Key {
	return s.sys.Create("jane", textFields("title", title, "status", "new"), time.Time{})
}

var correlationModes = map[string]func(*connectors.Capabilities){
	"correlation":    nil,
	"no correlation": func(c *connectors.Capabilities) { c.Correlation = false },
}

func TestCreateThatLandsDuringTheWaitIsNotRepeated(t *testing.T) {
	t.Parallel()
	for name, change := range correlationModes {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, _, _ := newLateWriteWorld(t, change, memory.CallCreate, 30*time.Second)
			key := acme.createTicket("fan")
			w.runFor(10 * time.Second)
			acme.edit(key, "title", "loud fan")
			w.runFor(40 * time.Second) // less than the wait
			globex.wantTitles("loud fan", "printer")
			w.runFor(2 * ambiguousWait)
			acme.wantTitles("loud fan", "printer")
			globex.wantWrites(connectors.WriteCreate, 1)
		})
	}
}

func TestOnlyTheAmbiguousRecordWaitsAndARestartKeepsItsWait(t *testing.T) {
	t.Parallel()
	for name, change := range correlationModes {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newLateWriteWorld(t, change, memory.CallCreate, 1000*time.Hour)
			acme.createTicket("fan")
			w.runFor(4 * time.Second)
			waiting := globex.waitingWrites()
			if len(waiting) != 1 || waiting[0].RetryMillis < w.now+(ambiguousWait-4*time.Second).Milliseconds() {
				t.Fatalf("waiting writes at %d: %+v", w.now, waiting)
			}
			acme.createTicket("lamp")
			acme.edit(a, "description", "burns")
			w.runFor(40 * time.Second)
			globex.restart()
			w.runFor(time.Minute)
			globex.wantTitles("lamp", "printer")
			globex.wantField(b, "description", "burns")
			if got := globex.waitingWrites(); !slices.Equal(got, waiting) {
				t.Errorf("after a restart %+v wait, want %+v", got, waiting)
			}
			w.runFor(40 * time.Second)
			globex.wantTitles("fan", "lamp", "printer")
		})
	}
}

func TestIdempotentCreateIsRetriedWithoutTheWait(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newLateWriteWorld(t, func(c *connectors.Capabilities) { c.IdempotentCreate = true }, memory.CallCreate, 1000*time.Hour)
	acme.createTicket("fan")
	w.runFor(20 * time.Second)
	globex.wantTitles("fan", "printer")
}

func TestCreateThatLandsAfterItsRetryIsDeleted(t *testing.T) {
	t.Parallel()
	for name, change := range correlationModes {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, _, _ := newLateWriteWorld(t, change, memory.CallCreate, 4*time.Minute)
			key := acme.createTicket("fan")
			w.runFor(time.Minute)
			acme.edit(key, "title", "loud fan")
			w.runFor(2 * time.Minute)
			globex.restart()
			w.runFor(2 * time.Minute)
			globex.wantWrites(connectors.WriteCreate, 2)
			for _, s := range w.sites {
				s.wantTitles("loud fan", "printer")
				s.wantHoldCodes()
			}
		})
	}
}

// Equal creation times could mean that the linked copy has moved, but not if the other record has never changed.
func TestCreatesThatLandAtTheSameTimeLeaveOneRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newLateWriteWorld(t, nil, memory.CallCreate, 0)
	globex.sys.SetFaults(memory.Fault{Kind: memory.Late, Calls: []memory.Call{memory.CallCreate}, Duration: 5 * time.Minute, Times: 2})
	acme.createTicket("fan")
	w.runFor(3 * time.Minute)
	if n := globex.sys.LateWrites(); n != 2 {
		t.Fatalf("%d creates are under way, want 2", n)
	}
	w.now += 10 * time.Minute.Milliseconds()
	w.runFor(2 * time.Minute)
	globex.wantTitles("fan", "printer")
	globex.wantHoldCodes()
}

func TestFirstAttemptThatLandsWhileTheRetryIsAmbiguousIsUpdated(t *testing.T) {
	t.Parallel()
	for _, call := range []memory.Call{memory.CallCreate, memory.CallAddEntry} {
		t.Run(string(call), func(t *testing.T) {
			w, acme, globex, a, b := newLateWriteWorld(t, nil, call, 0)
			globex.sys.SetFaults(memory.Fault{Kind: memory.Late, Calls: []memory.Call{call}, Duration: 3 * time.Minute, Times: 2})
			key := acme.createTicket("fan")
			entry, err := acme.sys.AddComment("jane", a, "smokes", false, time.Time{})
			w.must(err)
			w.runFor(time.Minute)
			acme.edit(key, "title", "loud fan")
			w.must(acme.sys.UpdateEntry(a, comments, connectors.EntryInput{Key: entry, Body: "burns"}))
			w.runFor(6 * time.Minute)
			for _, s := range w.sites {
				s.wantTitles("loud fan", "printer")
				s.wantHoldCodes()
			}
			acme.wantEntries(a, comments, "burns")
			globex.wantEntries(b, comments, "burns")
		})
	}
}

func TestDuplicateRecordThatCannotBeDeletedIsHeld(t *testing.T) {
	t.Parallel()
	cases := map[string]struct {
		change func(*connectors.Capabilities)
		faults []memory.Fault
		edited bool
	}{
		"no deletes":     {change: func(c *connectors.Capabilities) { c.Deletes, c.DeleteEvidence = false, false }},
		"delete refused": {faults: []memory.Fault{{Kind: memory.Denied, Calls: []memory.Call{memory.CallDelete}}}},
		"edited":         {edited: true},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, _, _ := newLateWriteWorld(t, c.change, memory.CallCreate, 4*time.Minute)
			acme.createTicket("fan")
			w.runFor(3 * time.Minute)
			globex.sys.SetFaults(c.faults...)
			w.now += 2 * time.Minute.Milliseconds()
			if globex.sys.LateWrites() > 0 {
				t.Fatal("the create has not taken effect")
			}
			duplicate := globex.sys.Keys()[2]
			if c.edited {
				globex.edit(duplicate, "description", "on it")
			}
			w.runFor(time.Minute)
			globex.retryHolds()
			w.runFor(time.Minute)
			acme.wantTitles("fan", "printer")
			globex.wantTitles("fan", "fan", "printer")
			globex.wantHoldCodes("write.duplicate")

			w.must(globex.sys.Delete(duplicate))
			globex.retryHolds()
			w.runUntilIdle()
			acme.wantTitles("fan", "printer")
			globex.wantHoldCodes()
		})
	}
}

var addEntry = map[connectors.Collection]func(*site, connectors.Key) (string, error){
	comments: func(s *site, key connectors.Key) (string, error) {
		return s.sys.AddComment("jane", key, "smokes", false, time.Time{})
	},
	worklogs: func(s *site, key connectors.Key) (string, error) {
		return s.sys.AddWorklog("jane", key, time.Hour, "new fan", time.Time{})
	},
	connectors.Attachments: func(s *site, key connectors.Key) (string, error) {
		return s.sys.AddAttachment("jane", key, "log.txt", []byte("boom"), false, time.Time{})
	},
}

func TestLateEntryIsNeverExported(t *testing.T) {
	t.Parallel()
	noDeletes := func(c *connectors.Capabilities) {
		c.EditCollections(func(_ connectors.Collection, entries *connectors.CollectionCapabilities) bool {
			entries.Delete = false
			return true
		})
	}
	cases := map[string]struct {
		change       func(*connectors.Capabilities)
		delay        time.Duration
		adds, copies int
		holds        []string
	}{
		"during the wait":            {delay: 8 * time.Second, adds: 1, copies: 1},
		"after the retry":            {delay: 3 * time.Minute, adds: 2, copies: 1},
		"after the retry, no delete": {change: noDeletes, delay: 3 * time.Minute, adds: 2, copies: 2, holds: []string{"write.duplicate"}},
	}
	for collection, add := range addEntry {
		for name, c := range cases {
			t.Run(string(collection)+" "+name, func(t *testing.T) {
				w, acme, globex, a, b := newLateWriteWorld(t, c.change, memory.CallAddEntry, c.delay)
				_, err := add(acme, a)
				w.must(err)
				w.runFor(4 * time.Minute)
				globex.wantWrites(connectors.WriteAddEntry, c.adds)
				globex.wantHoldCodes(c.holds...)
				origin, _ := acme.sys.Get(a)
				copied, _ := globex.sys.Get(b)
				if len(origin.Children[collection]) != 1 || len(copied.Children[collection]) != c.copies {
					t.Fatalf("acme has %+v, globex %+v", origin.Children[collection], copied.Children[collection])
				}
				if c.copies > 1 && collection != connectors.Attachments {
					globex.deleteEntry(b, collection, copied.Children[collection][1].Key)
					globex.wantHoldCodes()
				}
			})
		}
	}
}

func TestUnknownEntryOfTheAgentsAccountIsHeldAfterAnAmbiguousWrite(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newLateWriteWorld(t, nil, memory.CallAddEntry, 1000*time.Hour)
	acme.comment(a, "smokes")
	_, err := globex.conn.WriteOne(t.Context(), connectors.Write{
		Kind: connectors.WriteAddEntry, Key: b, Collection: comments, Entry: connectors.EntryInput{Body: "rewritten"},
	})
	w.must(err)
	w.runUntilIdle()
	acme.wantEntries(a, comments, "smokes")
	globex.wantHoldCodes("write.unrecognized")
	globex.retryHolds()
	w.runUntilIdle()
	acme.wantEntries(a, comments, "smokes", "rewritten")
}

func TestLateUpdateOfAnEntryIsUndone(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newLateWriteWorld(t, nil, memory.CallUpdateEntry, 3*time.Minute)
	entry := acme.comment(a, "smokes")
	acme.editEntry(a, comments, connectors.EntryInput{Key: entry, Body: "burns"})
	acme.editEntry(a, comments, connectors.EntryInput{Key: entry, Body: "exploded"})
	w.runFor(4 * time.Minute)
	globex.wantEntries(b, comments, "exploded")
	globex.wantHoldCodes()
}

// unconditional removes conditional writes, with which the system would reject a late update.
func unconditional(c *connectors.Capabilities) {
	c.Conditional, c.Deltas = false, []string{"effort", "labels"}
}

func unconditionalWithoutHistory(c *connectors.Capabilities) {
	unconditional(c)
	c.History = false
}

func TestLateUpdateDoesNotReplaceANewerEdit(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*connectors.Capabilities){"history": unconditional, "no history": unconditionalWithoutHistory} {
		for editor := range 2 {
			t.Run(name+" "+[]string{"remote", "local"}[editor], func(t *testing.T) {
				w, acme, globex, a, b := newLateWriteWorld(t, change, memory.CallUpdate, time.Minute)
				acme.edit(a, "title", "v1")
				w.runFor(10 * time.Second)
				globex.wantField(b, "title", "v1") // an update is retried at once
				w.sites[editor].edit([]connectors.Key{a, b}[editor], "title", "v2")
				w.runFor(20 * time.Second)
				globex.restart()
				w.runFor(time.Minute)
				for _, s := range w.sites {
					s.wantTitles("v2")
					s.wantHoldCodes()
				}
				acme.wantWrites(connectors.WriteUpdate, editor)
			})
		}
	}
}

func TestLateUpdateDoesNotBringBackARespelledLabel(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newLateWriteWorld(t, func(c *connectors.Capabilities) {
		unconditional(c)
		c.Normalizes = []string{"labels"}
	}, memory.CallUpdate, 0)
	globex.sys.SetFaults(
		memory.Fault{Kind: memory.Late, Calls: []memory.Call{memory.CallUpdate}, Duration: time.Minute, Times: 1},
		memory.Fault{Kind: memory.Normalize, Field: "labels", Form: memory.FormLower})
	acme.setLabels(a, "Urgent")
	w.runFor(10 * time.Second)
	globex.wantLabels(b, "urgent")
	acme.setLabels(a)
	w.runFor(2 * time.Minute)
	acme.wantLabels(a)
	globex.wantLabels(b)
}

func TestEditThatALateUpdateOverwroteUnreadIsRecovered(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newLateWriteWorld(t, unconditional, memory.CallUpdate, time.Minute)
	acme.edit(a, "title", "v1")
	w.runFor(10 * time.Second)
	globex.edit(b, "title", "v2")
	w.now += time.Minute.Milliseconds()
	globex.wantField(b, "title", "v1")
	w.runUntilIdle()
	acme.wantTitles("v2")
	globex.wantTitles("v2")
}

func TestLateStatusWithoutHistoryIsHeld(t *testing.T) {
	t.Parallel()
	for _, want := range []string{"done", "open"} {
		t.Run(want, func(t *testing.T) {
			w, acme, globex, a, b := newLateWriteWorld(t, unconditionalWithoutHistory, memory.CallUpdate, time.Minute)
			acme.edit(a, "status", "open")
			w.runFor(10 * time.Second)
			acme.edit(a, "status", "done")
			w.runFor(2 * time.Minute)
			acme.wantField(a, "status", "done")
			globex.wantHoldCodes("write.unrecognized")
			if h := globex.holds()["status"]; want == "done" {
				globex.step(event.ResolveHoldCommand{NowMillis: w.now, System: h.System, Record: h.Record, Field: h.Field, Skip: true})
			} else {
				globex.retryHolds()
			}
			w.runUntilIdle()
			acme.wantField(a, "status", want)
			globex.wantField(b, "status", want)
			globex.wantHoldCodes()
		})
	}
}

func TestLateCounterDeltaIsNotExported(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*connectors.Capabilities){"history": unconditional, "no history": unconditionalWithoutHistory} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newLateWriteWorld(t, change, memory.CallUpdate, time.Minute)
			globex.sys.SetFaults(memory.Fault{Kind: memory.Late, Calls: []memory.Call{memory.CallUpdate}, Duration: time.Minute, Skip: 1, Times: 1})
			for _, n := range []int64{1, 5} {
				w.must(acme.sys.Edit("jane", a, map[string]value.Value{"effort": value.Int(n)}, time.Time{}))
				w.runFor(10 * time.Second)
			}
			w.runFor(2 * time.Minute)
			origin, _ := acme.sys.Get(a)
			copied, _ := globex.sys.Get(b)
			if got := origin.Fields["effort"].AsInt(); got != 5 {
				t.Errorf("acme counts %d, want 5", got)
			}
			if strings.HasPrefix(name, "no") {
				globex.wantHoldCodes("counter.ambiguous")
			} else if got := copied.Fields["effort"].AsInt(); got != 5 {
				t.Errorf("globex counts %d, want 5", got)
			}
		})
	}
}
