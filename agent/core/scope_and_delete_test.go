package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// newScopedWorld is newSharedTicket, except that acme shares only tickets with the label "globex".
func newScopedWorld(t *testing.T) (w *world, acme, globex *site, a, b connectors.Key) {
	t.Helper()
	w, acme, globex, a, b = newSharedTicket(t, nil)
	acme.sys.SetFaults()
	sys := acme.cfg.Systems["desk"]
	sys.Binding = testBinding{inScope: func(local map[string]value.Value) bool { return local["labels"].Equal(forGlobex) }}
	acme.cfg.Systems["desk"] = sys
	acme.setInScope(a, true)
	w.runUntilIdle()
	return w, acme, globex, a, b
}

var forGlobex = value.List(value.Text("globex"))

func (s *site) setInScope(key connectors.Key, on bool) {
	s.w.t.Helper()
	s.w.now += 1000
	v := value.List()
	if on {
		v = forGlobex
	}
	s.w.must(s.sys.Edit("jane", key, map[string]value.Value{"labels": v}, time.Time{}))
}

func (s *site) journalLines(key connectors.Key) (out []journal.Line) {
	s.view(func(tx store.Tx) error {
		id, _, err := shadow.ByKey(tx, "desk", key)
		if err != nil {
			return err
		}
		return journal.Scan(tx, "ops", id, 0, func(l journal.Line) error { out = append(out, l); return nil })
	})
	return out
}

func (s *site) countJournalLines(key connectors.Key, kind journal.Kind) (n int) {
	for _, l := range s.journalLines(key) {
		if l.Kind == kind {
			n++
		}
	}
	return n
}

func TestOutOfScopeRecordStopsAndResumesSyncing(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newScopedWorld(t)
	acme.setInScope(a, false)
	acme.edit(a, "title", "private now")
	w.runUntilIdle()
	globex.edit(b, "description", "goes on there")
	w.runUntilIdle()
	globex.wantField(b, "title", "printer")
	acme.wantField(a, "description", "smokes")
	if acme.countJournalLines(a, journal.LeftScope) != 1 || globex.countJournalLines(b, journal.LeftScope) != 1 {
		t.Errorf("acme %+v\nglobex %+v", acme.journalLines(a), globex.journalLines(b))
	}
	if len(acme.holds())+len(globex.holds()) > 0 {
		t.Errorf("holds %+v %+v", acme.holds(), globex.holds())
	}

	acme.setInScope(a, true) // back in scope: both edits are synced, and nothing is created
	w.runUntilIdle()
	for _, s := range w.sites {
		key := map[*site]connectors.Key{acme: a, globex: b}[s]
		s.wantField(key, "title", "private now")
		s.wantField(key, "description", "goes on there")
		s.wantWrites(connectors.WriteCreate, 0)
		if len(s.sys.Keys()) != 1 || len(s.openConflictValues()) > 0 {
			t.Errorf("%s has %d tickets, conflicts %q", s.name, len(s.sys.Keys()), s.openConflictValues())
		}
	}
	if acme.countJournalLines(a, journal.ReenteredScope) != 1 {
		t.Errorf("%+v", acme.journalLines(a))
	}
}

// If both sides change a field while the record is out of scope, that is an ordinary conflict.
func TestEditsWhileOutOfScopeConflict(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newScopedWorld(t)
	acme.setInScope(a, false)
	w.runUntilIdle()
	editConcurrently(acme, globex, a, b, "title", "mine", "theirs")
	w.runUntilIdle()
	acme.setInScope(a, true)
	w.runUntilIdle()
	acme.wantField(a, "title", "theirs")
	if open := acme.openConflictValues(); len(open) != 1 || open[0] != "mine" {
		t.Errorf("conflicts %q", open)
	}
}

// The deletion of an out-of-scope record is not synced, and a lost store does not share it again.
func TestDeleteOfOutOfScopeRecordIsNotSynced(t *testing.T) {
	t.Parallel()
	for _, lost := range []bool{false, true} {
		w, acme, globex, a, _ := newScopedWorld(t)
		allowDeletes(w, model.DeletePolicy{Delete: true}, "acme", "globex")
		acme.setInScope(a, false)
		w.runUntilIdle()
		if lost {
			acme.store = store.NewMemory()
			acme.restart()
			w.runUntilIdle()
			if _, linked := acme.linked(a); linked || len(acme.sys.Keys()) != 1 {
				t.Errorf("the rebuilt store linked the record again; %d tickets", len(acme.sys.Keys()))
			}
		}
		w.must(acme.sys.Delete(a))
		w.runUntilIdle()
		if len(globex.sys.Keys()) != 1 || len(globex.holds()) > 0 || len(acme.holds()) > 0 {
			t.Errorf("lost store %v: globex has %d tickets, holds %+v and %+v", lost, len(globex.sys.Keys()), acme.holds(), globex.holds())
		}
	}
}

func (s *site) linked(key connectors.Key) (id crdt.RecordID, ok bool) {
	s.view(func(tx store.Tx) (err error) { id, ok, err = shadow.ByKey(tx, "desk", key); return err })
	return id, ok
}

// allowDeletes lets the given sites delete records, and sets the delete policy of every system.
func allowDeletes(w *world, policy model.DeletePolicy, sites ...crdt.Site) {
	for _, s := range w.sites {
		p := *s.cfg.Pacts["ops"]
		p.Deletes = sites
		s.cfg.Pacts["ops"] = &p
		sys := s.cfg.Systems["desk"]
		sys.OnDelete = policy
		s.cfg.Systems["desk"] = sys
	}
}

func TestOnDelete(t *testing.T) {
	t.Parallel()
	closes := model.DeletePolicy{Comment: "deleted by the partner", Set: textFields("status", "done")}
	for name, tc := range map[string]struct {
		policy   model.DeletePolicy
		faults   []memory.Fault
		keys     int
		status   string
		comments int
	}{
		"ignored":                  {policy: model.DeletePolicy{Ignore: true}, keys: 1, status: "new"},
		"closed":                   {policy: closes, keys: 1, status: "done", comments: 1},
		"closed, ambiguous writes": {policy: closes, faults: flakyFaults, keys: 1, status: "done", comments: 1},
		"deleted":                  {policy: model.DeletePolicy{Delete: true}},
		"deleted, ambiguous writes": {policy: model.DeletePolicy{Delete: true}, faults: []memory.Fault{
			{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallDelete}, Times: 1},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.MaxStaleness = 4 * time.Second }, tc.faults...)
			allowDeletes(w, tc.policy, "acme")
			w.must(acme.sys.Delete(a))
			w.runWithCrashes(300)
			w.clearFaults()
			w.runUntilIdle()
			if n := len(globex.sys.Keys()); n < tc.keys || tc.keys == 0 && n > 0 && globex.hasLiveRecord(b) {
				t.Fatalf("globex has %d tickets", n)
			}
			if tc.keys > 0 {
				globex.wantField(b, "status", tc.status)
				rec, _ := globex.sys.Get(b)
				count := 0
				for _, c := range rec.Comments() {
					if c.Body == closes.Comment {
						count++
					}
				}
				if count != tc.comments {
					t.Errorf("%d comments", count)
				}
			}
		})
	}
}

// runWithCrashes runs n random agent actions, including restarts, without any user edits.
func (w *world) runWithCrashes(n int) {
	for range n {
		s := w.sites[w.rng.IntN(len(w.sites))]
		switch w.rng.IntN(40) {
		case 0:
			s.restart()
		case 1, 2, 3, 4:
			s.list()
		case 5, 6, 7, 8, 9:
			s.publish()
		case 10, 11, 12, 13, 14:
			s.feed()
		case 15, 16, 17, 18:
			w.now += int64(w.rng.IntN(1500))
			s.step(event.Woken{NowMillis: s.clock()})
		default:
			s.work()
		}
	}
}

func (s *site) hasLiveRecord(key connectors.Key) bool {
	rec, ok := s.sys.Get(key)
	return ok && !rec.Deleted
}

// A delete never destroys a change that its author had not seen.
func TestDeleteAgainstUnseenEditIsHeld(t *testing.T) {
	t.Parallel()
	for name, edit := range map[string]func(w *world, s *site, key connectors.Key){
		"a field":      func(_ *world, s *site, key connectors.Key) { s.edit(key, "title", "still burning") },
		"a held field": func(_ *world, s *site, key connectors.Key) { s.edit(key, "status", "escalated") },
		"a field that is not shared": func(w *world, s *site, key connectors.Key) {
			w.now += 1000
			w.must(s.sys.Edit("jane", key, textFields("assignee", "ana@globex.example"), time.Time{}))
		},
		"a comment in the same millisecond": func(w *world, s *site, key connectors.Key) {
			_, err := s.sys.AddComment("jane", key, "still burning", false, time.Time{})
			w.must(err)
		},
		"a comment": func(w *world, s *site, key connectors.Key) {
			w.now += 1000
			_, err := s.sys.AddComment("jane", key, "still burning", false, time.Time{})
			w.must(err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
			w.must(acme.sys.Delete(a))
			edit(w, globex, b)
			w.runUntilIdle()
			if h := globex.holds()[wholeRecord]; !globex.hasLiveRecord(b) || h.Code != "record.deleted_elsewhere" {
				t.Fatalf("exists %v, holds %+v", globex.hasLiveRecord(b), globex.holds())
			}
			globex.skipHold(wholeRecord) // keep the local record
			w.runUntilIdle()
			if !globex.hasLiveRecord(b) || len(globex.holds()) > 0 {
				t.Errorf("exists %v, holds %+v", globex.hasLiveRecord(b), globex.holds())
			}
		})
	}
}

// The edit is older than the delete, so only the versions that the delete lists reveal that its
// author had not seen the edit.
func TestDeleteAfterUnseenEditIsHeld(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
	globex.edit(b, "title", "still burning")
	w.now += 60_000
	w.must(acme.sys.Delete(a))
	acme.readAndPublish(a)
	w.runUntilIdle()
	if !globex.hasLiveRecord(b) || globex.holds()[wholeRecord].Code != "record.deleted_elsewhere" {
		t.Errorf("record exists %v, holds %+v", globex.hasLiveRecord(b), globex.holds())
	}
}

// The estimate of a system's clock is off by up to half a round trip. That must not make the agent's
// own write look like a user's later edit.
func TestDeleteAppliesAfterOwnWriteDespiteClockError(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.History = false })
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
	globex.skewError = -7 * time.Millisecond
	w.now += 1000
	acme.edit(a, "title", "still burning")
	acme.readAndPublish(a)
	w.now += 1000
	w.must(acme.sys.Delete(a))
	w.now += 1000
	for busy := true; busy; { // Globex writes the title before it receives the delete
		busy = globex.feed() || globex.work()
	}
	w.runUntilIdle()
	if globex.hasLiveRecord(b) || len(globex.holds()) > 0 {
		t.Errorf("record exists %v, holds %+v", globex.hasLiveRecord(b), globex.holds())
	}
}

// Restoring a deleted record brings it back at every site, exactly once.
func TestUndeleteIsSynced(t *testing.T) {
	t.Parallel()
	for name, policy := range map[string]model.DeletePolicy{
		"held": {}, "ignored": {Ignore: true}, "deleted": {Delete: true}, "closed": {Set: textFields("status", "done")},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, _ := newSharedTicket(t, nil)
			allowDeletes(w, policy, "acme")
			w.must(acme.sys.Delete(a))
			w.runUntilIdle()
			w.now += 5000
			w.must(acme.sys.Undelete(a))
			w.runUntilIdle()
			keys := globex.sys.Keys()
			if len(keys) != 1 || len(acme.holds())+len(globex.holds()) > 0 {
				t.Fatalf("globex has %d tickets, holds %+v and %+v", len(keys), acme.holds(), globex.holds())
			}
			globex.wantField(keys[0], "status", "new")
			acme.edit(a, "title", "back again")
			w.runUntilIdle()
			globex.wantField(keys[0], "title", "back again")
		})
	}
}

func TestBrakeOnDeletesIn(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
	for range 20 {
		acme.sys.Create("jane", textFields("title", "one of many", "status", "new"), time.Time{})
	}
	w.runUntilIdle()
	sys := acme.cfg.Systems["desk"]
	sys.Brakes = map[model.BrakeKind]int{model.BrakeDeleteOut: -1}
	acme.cfg.Systems["desk"] = sys
	acme.sys.DeleteAll()
	w.runUntilIdle()
	if n := len(globex.sys.Keys()); n != 11 { // 10 of the 21 deletes pass the brake
		t.Fatalf("globex has %d tickets", n)
	}
	globex.step(event.ResolveBrakeCommand{NowMillis: w.now, System: "desk", Kind: model.BrakeDeleteIn})
	w.runUntilIdle()
	if n := len(globex.sys.Keys()); n != 0 || len(globex.holds()) > 0 {
		t.Errorf("released: globex has %d tickets, holds %+v", n, globex.holds())
	}
}
