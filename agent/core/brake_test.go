package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// many is a calm world whose sites share n more tickets, and acme's deletes travel.
func many(t *testing.T, n int, change func(*connectors.Capabilities)) (w *world, acme, globex *site, keys []connectors.Key) {
	t.Helper()
	w, acme, globex, a, _ := newSharedTicket(t, change)
	for _, s := range w.sites {
		p := tickets()
		p.Deletes = []crdt.Site{"acme"}
		s.cfg.Pacts["ops"] = p
	}
	keys = append(keys, a)
	for i := range n {
		keys = append(keys, acme.sys.Create("jane", fields("title", fmt.Sprint("more ", i), "status", "new"), time.Time{}))
	}
	w.runUntilIdle()
	if len(globex.sys.Keys()) != n+1 {
		t.Fatalf("globex has %d tickets", len(globex.sys.Keys()))
	}
	for _, s := range w.sites {
		s.sys.ResetCounts()
		s.notices = nil
	}
	return w, acme, globex, keys
}

// limit sets a brake of a site.
func (s *site) limit(kind core.BrakeKind, n int) {
	sys := s.cfg.Systems["desk"]
	sys.Brakes = map[core.BrakeKind]int{kind: n}
	s.cfg.Systems["desk"] = sys
}

// braked returns how a site's brake stands; zero if it is neither engaged nor holds
// anything.
func (s *site) braked(kind core.BrakeKind) (found core.Brake) {
	s.view(func(tx store.Tx) error {
		all, err := core.Brakes(tx, []string{"desk"})
		for _, b := range all {
			if b.Kind == kind {
				found = b
			}
		}
		return err
	})
	return found
}

// told says a word on all that a brake holds.
func (s *site) told(kind core.BrakeKind, discard bool) (done int) {
	s.w.t.Helper()
	e := core.ResolveBrakeCommand{NowMillis: s.clock(), System: "desk", Kind: kind, Discard: discard, By: "ana"}
	for range 100 {
		for _, effect := range s.stepEffects(e) {
			if answer, ok := effect.(core.ResolveBrakeResult); ok {
				done += answer.Done
				e.After = answer.Next
			}
		}
		if e.After == nil {
			return done
		}
	}
	s.w.fatalf("a brake's word does not end")
	return 0
}

// twins returns the local keys of what another site calls keys.
func (s *site) twins(of *site, keys []connectors.Key) (out []connectors.Key) {
	for _, key := range keys {
		var id crdt.RecordID
		of.view(func(tx store.Tx) (err error) { id, _, err = shadow.ByKey(tx, "desk", key); return err })
		s.view(func(tx store.Tx) error {
			r, ok, err := shadow.Get(tx, "desk", id)
			if ok {
				out = append(out, r.Key)
			}
			return err
		})
	}
	return out
}

// deletedIn counts the pact's deleted records that a site knows.
func (s *site) deletedIn(keys []connectors.Key) (n int) {
	for _, key := range keys {
		if l, err := crdt.DecodeLifecycle(s.register(key, crdt.FieldLifecycle).Op.Value); err == nil && l.Deleted {
			n++
		}
	}
	return n
}

// Mass deletion: at most the limit travels, and everything else goes on, over a
// restart.
func TestBrakeStopsMassDeletion(t *testing.T) {
	for _, discard := range []bool{false, true} {
		t.Run(fmt.Sprint("discard ", discard), func(t *testing.T) {
			w, acme, globex, keys := many(t, 30, nil)
			for _, key := range keys[1:30] {
				w.must(acme.sys.Delete(key))
			}
			w.runUntilIdle()
			acme.restart()
			w.now += 3 * 3_600_000 // it does not let go by itself
			w.must(acme.sys.Delete(keys[30]))
			w.runUntilIdle()
			if n := acme.deletedIn(keys); n != 10 {
				t.Fatalf("%d deletes travelled", n)
			}
			if b := acme.braked(core.BrakeDeleteOut); b.Waiting != 20 || b.SinceMillis == 0 {
				t.Fatalf("brake %+v", b)
			}
			acme.edit(keys[0], "title", "alive")
			w.runUntilIdle()
			globex.wantField(globex.sys.Keys()[0], "title", "alive")
			if n := acme.told(core.BrakeDeleteOut, discard); n != 20 {
				t.Errorf("a word on %d", n)
			}
			w.runUntilIdle()
			want := 30
			if discard {
				want = 10
			}
			if n := acme.deletedIn(keys); n != want {
				t.Errorf("%d deletes travelled, want %d", n, want)
			}
			if b := acme.braked(core.BrakeDeleteOut); b != (core.Brake{}) {
				t.Errorf("brake %+v after the word", b)
			}
			globex.edit(globex.sys.Keys()[30], "title", "goes on") // a detached one is not made again
			w.runUntilIdle()
			if n := len(acme.sys.Keys()); n != 1 {
				t.Errorf("acme has %d tickets", n)
			}
		})
	}
}

func TestBrakeStopsMassCreation(t *testing.T) {
	for _, kind := range []core.BrakeKind{core.BrakeCreateOut, core.BrakeCreateIn} {
		for _, discard := range []bool{false, true} {
			t.Run(fmt.Sprint(kind, " discard ", discard), func(t *testing.T) {
				w, acme, globex, a, b := newSharedTicket(t, nil)
				at := globex
				if kind == core.BrakeCreateOut {
					at = acme
				}
				at.limit(kind, 4) // with the one that is there
				for i := range 9 {
					acme.sys.Create("jane", fields("title", fmt.Sprint("new ", i)), time.Time{})
				}
				w.runUntilIdle()
				acme.edit(a, "title", "alive")
				at.restart()
				w.runUntilIdle()
				globex.wantField(b, "title", "alive")
				if n := len(globex.sys.Keys()); n != 4 || at.braked(kind).Waiting != 6 {
					t.Fatalf("globex has %d tickets, brake %+v", n, at.braked(kind))
				}
				at.told(kind, discard)
				w.now += 3 * 3_600_000
				w.runUntilIdle()
				want := 10
				if discard {
					want = 4
				}
				if n := len(globex.sys.Keys()); n != want || at.braked(kind).Waiting != 0 {
					t.Errorf("globex has %d tickets after the word, brake %+v", n, at.braked(kind))
				}
			})
		}
	}
}

func TestBrakeStopsMassChange(t *testing.T) {
	for _, kind := range []core.BrakeKind{core.BrakeChangeOut, core.BrakeChangeIn} {
		for _, discard := range []bool{false, true} {
			t.Run(fmt.Sprint(kind, " discard ", discard), func(t *testing.T) {
				w, acme, globex, keys := many(t, 8, nil)
				at := globex
				if kind == core.BrakeChangeOut {
					at = acme
				}
				at.limit(kind, 3)
				theirs := globex.twins(acme, keys)
				for i, key := range keys {
					acme.edit(key, "status", "done")
					if i == 5 {
						w.runUntilIdle()
					}
				}
				w.runUntilIdle()
				at.restart()
				globex.edit(theirs[8], "description", "the other way")
				acme.sys.Create("jane", fields("title", "alive"), time.Time{})
				w.runUntilIdle()
				arrived := func() (n int) {
					for _, key := range theirs {
						if rec, _ := globex.sys.Get(key); rec.Fields["status"].AsText() == "done" {
							n++
						}
					}
					return n
				}
				if n := arrived(); n != 3 || at.braked(kind).Waiting != 6 || len(globex.sys.Keys()) != 10 {
					t.Fatalf("%d changes arrived, brake %+v", n, at.braked(kind))
				}
				if kind == core.BrakeChangeOut { // inbound is of another kind
					acme.wantField(keys[8], "description", "the other way")
				}
				at.told(kind, discard)
				w.runUntilIdle()
				want := 9
				if discard {
					want = 3
				}
				if n := arrived(); n != want || at.braked(kind).Waiting != 0 {
					t.Errorf("%d changes arrived after the word, brake %+v", n, at.braked(kind))
				}
				for i, key := range keys { // the partner's values are back, or the changes crossed
					twin, _ := globex.sys.Get(theirs[i])
					if rec, _ := acme.sys.Get(key); kind == core.BrakeChangeOut && !rec.Fields["status"].Equal(twin.Fields["status"]) {
						t.Errorf("acme's ticket %d shows %s", i, rec.Fields["status"])
					}
				}
			})
		}
	}
}

// A system that was restored from a backup: nothing older than what is known
// travels, nothing that is missing is deleted, and a person decides.
func TestRestoredSystemIsHeld(t *testing.T) {
	for _, history := range []bool{true, false} {
		for _, discard := range []bool{false, true} {
			t.Run(fmt.Sprintf("history %v, discard %v", history, discard), func(t *testing.T) {
				w, acme, globex, keys := many(t, 4, func(c *connectors.Capabilities) { c.History = history })
				backup := acme.sys.Snapshot()
				theirs := globex.twins(acme, keys)
				w.now += 60_000
				for i, key := range keys[:3] {
					acme.edit(key, "title", fmt.Sprint("newer ", i))
				}
				lost := acme.sys.Create("jane", fields("title", "made since"), time.Time{})
				w.runUntilIdle()
				w.now += 60_000
				acme.sys.Restore(backup)
				for _, key := range append(keys, lost) {
					acme.observe(key)
				}
				if h := acme.holds()[""]; h.Code != "record.not_found" && h.Code != "brake.restored" {
					t.Errorf("holds %+v", acme.holds())
				}
				globex.edit(theirs[0], "title", "newest")
				again := acme.sys.Create("jane", fields("title", "another"), time.Time{}) // under the lost one's key
				w.now += 600_000
				w.runUntilIdle()
				for i := range 3 {
					want := fmt.Sprint("newer ", i)
					if i == 0 {
						want = "newest"
					}
					globex.wantField(theirs[i], "title", want)
				}
				if len(globex.sys.Keys()) != 6 || acme.deletedIn(append(keys, lost)) != 0 || again != lost {
					t.Errorf("globex has %d tickets", len(globex.sys.Keys()))
				}
				globex.wantField(globex.sys.Keys()[5], "title", "made since")
				if b := acme.braked(core.BrakeRestored); b.Waiting != 3 {
					t.Fatalf("brake %+v, holds %+v", b, acme.holds())
				}
				acme.told(core.BrakeRestored, discard)
				w.runUntilIdle()
				for i := range 3 {
					want := "newest"
					if i > 0 {
						want = fmt.Sprint("newer ", i)
					}
					if !discard {
						want = []string{"newest", "more 0", "more 1"}[i] // of ticket 0, a conflict
					}
					globex.wantField(theirs[i], "title", want)
					acme.wantField(keys[i], "title", want)
				}
				if b := acme.braked(core.BrakeRestored); b != (core.Brake{}) {
					t.Errorf("brake %+v after the word", b)
				}
			})
		}
	}
}

// ackAll says of every hold that it is known.
func (s *site) ackAll() {
	var all []core.Hold
	s.view(func(tx store.Tx) (err error) { all, err = core.Holds(tx, ""); return err })
	for _, h := range all {
		s.ask(core.ResolveHoldCommand{NowMillis: s.clock(), System: h.System, Record: h.Record, Field: h.Field})
	}
}

// To know of a hold decides nothing: it still waits for a word on its brake, and what
// was discarded stays so.
func TestAckIsNoWordOnABrake(t *testing.T) {
	for _, discard := range []bool{false, true} {
		w, acme, globex, _ := many(t, 1, nil)
		acme.limit(core.BrakeCreateOut, 1)
		for i := range 5 {
			acme.sys.Create("jane", fields("title", fmt.Sprint("script ", i), "status", "new"), time.Time{})
		}
		w.runUntilIdle()
		acme.ackAll()
		if b := acme.braked(core.BrakeCreateOut); b.Waiting != 5 || b.Discarded != 0 {
			t.Errorf("known: %+v", b)
		}
		if done := acme.told(core.BrakeCreateOut, discard); done != 5 {
			t.Fatalf("discard %v: of %d", discard, done)
		}
		w.runUntilIdle()
		acme.ackAll()
		acme.told(core.BrakeCreateOut, false)
		w.runUntilIdle()
		if got, want := len(globex.sys.Keys()), map[bool]int{false: 7, true: 2}[discard]; got != want {
			t.Errorf("discard %v: globex has %d tickets, want %d", discard, got, want)
		}
	}
}

// What a brake stops while a word on its plan is carried out was in no plan, and stays held.
func TestWordOnAPlanLeavesWhatCameSince(t *testing.T) {
	w, acme, globex, _ := many(t, 1, nil)
	acme.limit(core.BrakeCreateOut, 1)
	script := func(n int) {
		for range n {
			acme.sys.Create("jane", fields("title", "script", "status", "new"), time.Time{})
		}
		w.runUntilIdle()
	}
	script(3)
	var plan core.BrakeContents
	acme.view(func(tx store.Tx) (err error) {
		plan, err = core.BrakeContentsOf(tx, "desk", core.BrakeCreateOut, 0)
		return err
	})
	w.now += 1000
	script(4)
	acme.step(core.ResolveBrakeCommand{NowMillis: acme.clock(), System: "desk", Kind: core.BrakeCreateOut, BeforeMillis: plan.NewestMillis + 1})
	w.runUntilIdle()
	if b, got := acme.braked(core.BrakeCreateOut), len(globex.sys.Keys()); plan.Count != 3 || b.Waiting != 4 || got != 2+3 {
		t.Errorf("%d planned, %d wait, globex has %d", plan.Count, b.Waiting, got)
	}
}
