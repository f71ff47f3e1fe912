package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// matched is a calm world in which acme shares what is for Globex only.
func matched(t *testing.T) (w *world, acme, globex *site, a, b connectors.Key) {
	t.Helper()
	w, acme, globex, a, b = newSharedTicket(t, nil)
	acme.sys.SetFaults()
	sys := acme.cfg.Systems["desk"]
	sys.Binding = testBinding{enters: func(local map[string]value.Value) bool { return local["labels"].Equal(forGlobex) }}
	acme.cfg.Systems["desk"] = sys
	acme.label(a, true)
	w.runUntilIdle()
	return w, acme, globex, a, b
}

var forGlobex = value.List(value.Text("globex"))

func (s *site) label(key connectors.Key, on bool) {
	s.w.t.Helper()
	s.w.now += 1000
	v := value.List()
	if on {
		v = forGlobex
	}
	s.w.must(s.sys.Edit("jane", key, map[string]value.Value{"labels": v}, time.Time{}))
}

func (s *site) roadOf(key connectors.Key) (out []journal.Line) {
	s.view(func(tx store.Tx) error {
		id, _, err := shadow.ByKey(tx, "desk", key)
		if err != nil {
			return err
		}
		return journal.Scan(tx, "ops", id, 0, func(l journal.Line) error { out = append(out, l); return nil })
	})
	return out
}

func (s *site) noted(key connectors.Key, what journal.Kind) (n int) {
	for _, l := range s.roadOf(key) {
		if l.Kind == what {
			n++
		}
	}
	return n
}

func TestWhatLeavesTheMatchStaysAndIsAlone(t *testing.T) {
	w, acme, globex, a, b := matched(t)
	acme.label(a, false)
	acme.edit(a, "title", "private now")
	w.runUntilIdle()
	globex.edit(b, "description", "goes on there")
	w.runUntilIdle()
	globex.wantField(b, "title", "printer")
	acme.wantField(a, "description", "smokes")
	if acme.noted(a, journal.LeftScope) != 1 || globex.noted(b, journal.LeftScope) != 1 {
		t.Errorf("acme %+v\nglobex %+v", acme.roadOf(a), globex.roadOf(b))
	}
	if len(acme.holds())+len(globex.holds()) > 0 {
		t.Errorf("holds %+v %+v", acme.holds(), globex.holds())
	}

	acme.label(a, true) // the same record again: each side's edits cross, and nothing is made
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
	if acme.noted(a, journal.ReenteredScope) != 1 {
		t.Errorf("%+v", acme.roadOf(a))
	}
}

// Both sides changed a field while the record was away: an ordinary conflict.
func TestAReturnIsNoOverwrite(t *testing.T) {
	w, acme, globex, a, b := matched(t)
	acme.label(a, false)
	w.runUntilIdle()
	editConcurrently(acme, globex, a, b, "title", "mine", "theirs")
	w.runUntilIdle()
	acme.label(a, true)
	w.runUntilIdle()
	acme.wantField(a, "title", "theirs")
	if open := acme.openConflictValues(); len(open) != 1 || open[0] != "mine" {
		t.Errorf("conflicts %q", open)
	}
}

// What happens to a local record that is away is nobody else's business, and a store
// that was lost does not bring it back.
func TestADeletedLeaverSaysNothing(t *testing.T) {
	for _, lost := range []bool{false, true} {
		w, acme, globex, a, _ := matched(t)
		grant(w, core.DeletePolicy{Delete: true}, "acme", "globex")
		acme.label(a, false)
		w.runUntilIdle()
		if lost {
			acme.store = store.NewMemory()
			acme.restart()
			w.runUntilIdle()
			if _, linked := acme.linked(a); linked || len(acme.sys.Keys()) != 1 {
				t.Errorf("a lost store took the record in again; %d tickets", len(acme.sys.Keys()))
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

// grant lets deletes of some sites travel, and says what every system does then.
func grant(w *world, ending core.DeletePolicy, sites ...crdt.Site) {
	for _, s := range w.sites {
		p := *s.cfg.Pacts["ops"]
		p.Deletes = sites
		s.cfg.Pacts["ops"] = &p
		sys := s.cfg.Systems["desk"]
		sys.OnDelete = ending
		s.cfg.Systems["desk"] = sys
	}
}

func TestOnDelete(t *testing.T) {
	closes := core.DeletePolicy{Comment: "deleted by the partner", Set: fields("status", "done")}
	for name, tc := range map[string]struct {
		ending   core.DeletePolicy
		faults   []memory.Fault
		keys     int
		status   string
		comments int
	}{
		"ignored":             {ending: core.DeletePolicy{Ignore: true}, keys: 1, status: "new"},
		"closed":              {ending: closes, keys: 1, status: "done", comments: 1},
		"closed, with doubts": {ending: closes, faults: flakyFaults, keys: 1, status: "done", comments: 1},
		"deleted":             {ending: core.DeletePolicy{Delete: true}},
		"deleted, with doubts": {ending: core.DeletePolicy{Delete: true}, faults: []memory.Fault{
			{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallDelete}, Times: 1},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.MaxStaleness = 4 * time.Second }, tc.faults...)
			grant(w, tc.ending, "acme")
			w.must(acme.sys.Delete(a))
			w.toil(300)
			w.clearFaults()
			w.runUntilIdle()
			if n := len(globex.sys.Keys()); n < tc.keys || tc.keys == 0 && n > 0 && globex.has(b) {
				t.Fatalf("globex has %d tickets", n)
			}
			if tc.keys > 0 {
				globex.wantField(b, "status", tc.status)
				rec, _ := globex.sys.Get(b)
				said := 0
				for _, c := range rec.Comments() {
					if c.Body == closes.Comment {
						said++
					}
				}
				if said != tc.comments {
					t.Errorf("%d comments", said)
				}
			}
		})
	}
}

// toil lets everything but people go on, in any order, and agents crash.
func (w *world) toil(n int) {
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
			s.step(core.Woken{NowMillis: s.clock()})
		default:
			s.work()
		}
	}
}

func (s *site) has(key connectors.Key) bool {
	rec, ok := s.sys.Get(key)
	return ok && !rec.Deleted
}

// A delete never goes over what whoever deleted the record had not seen.
func TestDeleteAgainstEditAsks(t *testing.T) {
	for name, edit := range map[string]func(w *world, s *site, key connectors.Key){
		"a field":      func(_ *world, s *site, key connectors.Key) { s.edit(key, "title", "still burning") },
		"a held field": func(_ *world, s *site, key connectors.Key) { s.edit(key, "status", "escalated") },
		"a field that is not shared": func(w *world, s *site, key connectors.Key) {
			w.now += 1000
			w.must(s.sys.Edit("jane", key, fields("assignee", "ana@globex.example"), time.Time{}))
		},
		"a comment that no clock shows to be later": func(w *world, s *site, key connectors.Key) {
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
			grant(w, core.DeletePolicy{Delete: true}, "acme")
			w.must(acme.sys.Delete(a))
			edit(w, globex, b)
			w.runUntilIdle()
			if h := globex.holds()[""]; !globex.has(b) || h.Code != "record.deleted_elsewhere" {
				t.Fatalf("there %v, holds %+v", globex.has(b), globex.holds())
			}
			globex.skipHold("") // it lives on here alone
			w.runUntilIdle()
			if !globex.has(b) || len(globex.holds()) > 0 {
				t.Errorf("there %v, holds %+v", globex.has(b), globex.holds())
			}
		})
	}
}

// People who restore what they deleted bring it back everywhere, once.
func TestRevival(t *testing.T) {
	for name, ending := range map[string]core.DeletePolicy{
		"asked": {}, "ignored": {Ignore: true}, "deleted": {Delete: true}, "closed": {Set: fields("status", "done")},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, _ := newSharedTicket(t, nil)
			grant(w, ending, "acme")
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
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	grant(w, core.DeletePolicy{Delete: true}, "acme")
	for range 20 {
		acme.sys.Create("jane", fields("title", "one of many", "status", "new"), time.Time{})
	}
	w.runUntilIdle()
	sys := acme.cfg.Systems["desk"]
	sys.Brakes = map[core.BrakeKind]int{core.BrakeDeleteOut: -1}
	acme.cfg.Systems["desk"] = sys
	acme.sys.DeleteAll()
	w.runUntilIdle()
	if n := len(globex.sys.Keys()); n != 11 { // of 21, ten in an hour
		t.Fatalf("globex has %d tickets", n)
	}
	globex.step(core.ResolveBrakeCommand{NowMillis: w.now, System: "desk", Kind: core.BrakeDeleteIn})
	w.runUntilIdle()
	if n := len(globex.sys.Keys()); n != 0 || len(globex.holds()) > 0 {
		t.Errorf("released: globex has %d tickets, holds %+v", n, globex.holds())
	}
}
