package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// newManyTickets is newSharedTicket with n more shared tickets. The pact allows acme to delete.
func newManyTickets(t *testing.T, n int, change func(*connectors.Capabilities)) (w *world, acme, globex *site, keys []connectors.Key) {
	t.Helper()
	w, acme, globex, a, _ := newSharedTicket(t, change)
	for _, s := range w.sites {
		p := tickets()
		p.Deletes = []crdt.Site{"acme"}
		s.cfg.Pacts["ops"] = p
	}
	keys = append(keys, a)
	for i := range n {
		keys = append(keys, acme.sys.Create("jane", textFields("title", fmt.Sprint("more ", i), "status", "new"), time.Time{}))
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

// setBrakeLimit sets the hourly limit of one brake, and resets the others to their defaults.
func (s *site) setBrakeLimit(kind model.BrakeKind, n int) {
	sys := s.cfg.Systems["desk"]
	sys.Brakes = map[model.BrakeKind]int{kind: n}
	s.cfg.Systems["desk"] = sys
}

type brakeStatus struct {
	Engaged bool
	// Waiting counts the brake's holds, except those that stay open after an operator discarded the change.
	Waiting, Discarded int
}

// brakeStatus returns the status of a brake. It is zero if the brake is not engaged and has no
// holds.
func (s *site) brakeStatus(kind model.BrakeKind) (b brakeStatus) {
	s.view(func(tx store.Tx) error {
		groups, err := waits.HoldGroups(tx)
		if err != nil {
			return err
		}
		for _, g := range groups {
			undecided := kind == model.BrakeRestored && g.Quiet == g.Holds // the table is still being compared
			if g.System == "desk" && g.Code == kind.Code() && !undecided {
				b.Waiting, b.Discarded = b.Waiting+g.Holds-g.Skipped-g.Quiet, b.Discarded+g.Skipped+g.Quiet
			}
		}
		b.Engaged, err = waits.IsBraking(tx, "desk", kind)
		return err
	})
	return b
}

func (s *site) releaseBrake(kind model.BrakeKind) int { return s.resolveBrake(kind, false) }
func (s *site) discardBrake(kind model.BrakeKind) int { return s.resolveBrake(kind, true) }

// resolveBrake releases or discards all holds of a brake, and returns their number.
func (s *site) resolveBrake(kind model.BrakeKind, discard bool) (done int) {
	s.w.t.Helper()
	e := event.ResolveBrakeCommand{NowMillis: s.clock(), System: "desk", Kind: kind, Discard: discard, By: "ana"}
	for range 100 {
		for _, eff := range s.stepEffects(e) {
			if result, ok := eff.(effect.ResolveBrakeResult); ok {
				done += result.Done
				e.After = result.Next
			}
		}
		if e.After == nil {
			return done
		}
	}
	s.w.fatalf("resolving the brake does not finish")
	return 0
}

// counterparts returns this site's keys for the records that have the given keys at another site.
func (s *site) counterparts(of *site, keys []connectors.Key) (out []connectors.Key) {
	for _, key := range keys {
		var id crdt.RecordID
		of.view(func(tx store.Tx) (err error) { id, _, err = shadow.ByKey(tx, "desk", key); return err })
		s.view(func(tx store.Tx) error {
			r, ok, err := localfeed.Shadow(tx, "desk", id)
			if ok {
				out = append(out, r.Key)
			}
			return err
		})
	}
	return out
}

// countDeleted counts the given records that are deleted in the pact.
func (s *site) countDeleted(keys []connectors.Key) (n int) {
	for _, key := range keys {
		if l, err := crdt.DecodeLifecycle(s.register(key, crdt.FieldLifecycle).Op.Value); err == nil && l.Deleted {
			n++
		}
	}
	return n
}

// The brake stops deletes beyond its limit, survives a restart, and blocks nothing else.
func TestBrakeStopsMassDeletion(t *testing.T) {
	t.Parallel()
	for _, discard := range []bool{false, true} {
		t.Run(fmt.Sprint("discard ", discard), func(t *testing.T) {
			w, acme, globex, keys := newManyTickets(t, 30, nil)
			for _, key := range keys[1:30] {
				w.must(acme.sys.Delete(key))
			}
			w.runUntilIdle()
			acme.restart()
			w.now += 3 * 3_600_000 // the brake does not reset by itself
			w.must(acme.sys.Delete(keys[30]))
			w.runUntilIdle()
			if n := acme.countDeleted(keys); n != 10 { // the default limit
				t.Fatalf("%d deletes were synced", n)
			}
			if b := acme.brakeStatus(model.BrakeDeleteOut); b.Waiting != 20 || !b.Engaged {
				t.Fatalf("brake %+v", b)
			}
			acme.edit(keys[0], "title", "alive")
			w.runUntilIdle()
			globex.wantField(globex.sys.Keys()[0], "title", "alive")
			if n := acme.resolveBrake(model.BrakeDeleteOut, discard); n != 20 {
				t.Errorf("resolved %d holds, want 20", n)
			}
			w.runUntilIdle()
			want := 30
			if discard {
				want = 10
			}
			if n := acme.countDeleted(keys); n != want {
				t.Errorf("%d deletes were synced, want %d", n, want)
			}
			if b := acme.brakeStatus(model.BrakeDeleteOut); b != (brakeStatus{}) {
				t.Errorf("brake %+v after resolving the brake", b)
			}
			globex.edit(globex.sys.Keys()[30], "title", "goes on") // acme must not create its deleted ticket again
			w.runUntilIdle()
			if n := len(acme.sys.Keys()); n != 1 {
				t.Errorf("acme has %d tickets", n)
			}
		})
	}
}

func TestBrakeStopsMassCreation(t *testing.T) {
	t.Parallel()
	for _, kind := range []model.BrakeKind{model.BrakeCreateOut, model.BrakeCreateIn} {
		for _, discard := range []bool{false, true} {
			t.Run(fmt.Sprint(kind, " discard ", discard), func(t *testing.T) {
				w, acme, globex, a, b := newSharedTicket(t, nil)
				braked := globex
				if kind == model.BrakeCreateOut {
					braked = acme
				}
				braked.setBrakeLimit(kind, 4) // including the existing ticket
				for i := range 9 {
					acme.sys.Create("jane", textFields("title", fmt.Sprint("new ", i)), time.Time{})
				}
				w.runUntilIdle()
				acme.edit(a, "title", "alive")
				braked.restart()
				w.runUntilIdle()
				globex.wantField(b, "title", "alive")
				if n := len(globex.sys.Keys()); n != 4 || braked.brakeStatus(kind).Waiting != 6 {
					t.Fatalf("globex has %d tickets, brake %+v", n, braked.brakeStatus(kind))
				}
				braked.resolveBrake(kind, discard)
				w.now += 3 * 3_600_000
				w.runUntilIdle()
				want := 10
				if discard {
					want = 4
				}
				if n := len(globex.sys.Keys()); n != want || braked.brakeStatus(kind).Waiting != 0 {
					t.Errorf("globex has %d tickets after resolving the brake, brake %+v", n, braked.brakeStatus(kind))
				}
			})
		}
	}
}

func TestBrakeStopsMassChange(t *testing.T) {
	t.Parallel()
	for _, kind := range []model.BrakeKind{model.BrakeChangeOut, model.BrakeChangeIn} {
		for _, discard := range []bool{false, true} {
			t.Run(fmt.Sprint(kind, " discard ", discard), func(t *testing.T) {
				w, acme, globex, keys := newManyTickets(t, 8, nil)
				braked := globex
				if kind == model.BrakeChangeOut {
					braked = acme
				}
				braked.setBrakeLimit(kind, 3)
				theirs := globex.counterparts(acme, keys)
				for i, key := range keys {
					acme.edit(key, "status", "done")
					if i == 5 {
						w.runUntilIdle()
					}
				}
				w.runUntilIdle()
				braked.restart()
				globex.edit(theirs[8], "description", "the other way")
				acme.sys.Create("jane", textFields("title", "alive"), time.Time{})
				w.runUntilIdle()
				arrived := func() (n int) {
					for _, key := range theirs {
						if rec, _ := globex.sys.Get(key); rec.Fields["status"].AsText() == "done" {
							n++
						}
					}
					return n
				}
				if n := arrived(); n != 3 || braked.brakeStatus(kind).Waiting != 6 || len(globex.sys.Keys()) != 10 {
					t.Fatalf("%d changes arrived, brake %+v", n, braked.brakeStatus(kind))
				}
				if kind == model.BrakeChangeOut { // incoming changes have their own brake
					acme.wantField(keys[8], "description", "the other way")
				}
				braked.resolveBrake(kind, discard)
				w.runUntilIdle()
				want := 9
				if discard {
					want = 3
				}
				if n := arrived(); n != want || braked.brakeStatus(kind).Waiting != 0 {
					t.Errorf("%d changes arrived after resolving the brake, brake %+v", n, braked.brakeStatus(kind))
				}
				for i, key := range keys { // both sites agree, after a discard or a release
					counterpart, _ := globex.sys.Get(theirs[i])
					if rec, _ := acme.sys.Get(key); kind == model.BrakeChangeOut && !rec.Fields["status"].Equal(counterpart.Fields["status"]) {
						t.Errorf("acme's ticket %d has status %s", i, rec.Fields["status"])
					}
				}
			})
		}
	}
}

// After a system is restored from a backup, its older values are not sent and its missing records
// are not deleted elsewhere. An operator decides.
func TestRestoredSystemIsHeld(t *testing.T) {
	t.Parallel()
	for _, history := range []bool{true, false} {
		for _, discard := range []bool{false, true} {
			t.Run(fmt.Sprintf("history %v, discard %v", history, discard), func(t *testing.T) {
				w, acme, globex, keys := newManyTickets(t, 4, func(c *connectors.Capabilities) { c.History = history })
				backup := acme.sys.Snapshot()
				theirs := globex.counterparts(acme, keys)
				w.now += 60_000
				for i, key := range keys[:3] {
					acme.edit(key, "title", fmt.Sprint("newer ", i))
				}
				lost := acme.sys.Create("jane", textFields("title", "made since"), time.Time{})
				w.runUntilIdle()
				w.now += 60_000
				acme.sys.Restore(backup)
				for _, key := range append(keys, lost) {
					acme.observe(key)
				}
				if h := acme.holds()[wholeRecord]; h.Code != "record.not_found" && h.Code != "brake.restored" {
					t.Errorf("holds %+v", acme.holds())
				}
				globex.edit(theirs[0], "title", "newest")
				again := acme.sys.Create("jane", textFields("title", "another"), time.Time{}) // reuses the key of the lost ticket
				w.now += 600_000
				w.runUntilIdle()
				for i := range 3 {
					want := fmt.Sprint("newer ", i)
					if i == 0 {
						want = "newest"
					}
					globex.wantField(theirs[i], "title", want)
				}
				if len(globex.sys.Keys()) != 6 || acme.countDeleted(append(keys, lost)) != 0 || again != lost {
					t.Errorf("globex has %d tickets", len(globex.sys.Keys()))
				}
				globex.wantField(globex.sys.Keys()[5], "title", "made since")
				if b := acme.brakeStatus(model.BrakeRestored); b.Waiting != 3 {
					t.Fatalf("brake %+v, holds %+v", b, acme.holds())
				}
				acme.resolveBrake(model.BrakeRestored, discard)
				w.runUntilIdle()
				for i := range 3 {
					want := "newest"
					if i > 0 {
						want = fmt.Sprint("newer ", i)
					}
					if !discard {
						want = []string{"newest", "more 0", "more 1"}[i] // ticket 0 has a conflict
					}
					globex.wantField(theirs[i], "title", want)
					acme.wantField(keys[i], "title", want)
				}
				if b := acme.brakeStatus(model.BrakeRestored); b != (brakeStatus{}) {
					t.Errorf("brake %+v after resolving the brake", b)
				}
			})
		}
	}
}

// ackAll acknowledges every hold.
func (s *site) ackAll() {
	var all []model.Hold
	s.view(func(tx store.Tx) (err error) { all, err = waits.ListHolds(tx, ""); return err })
	for _, h := range all {
		s.runCommand(event.ResolveHoldCommand{NowMillis: s.clock(), System: h.System, Record: h.Record, Field: h.Field})
	}
}

// Acknowledging a brake's hold neither releases it nor undoes a discard.
func TestAckDoesNotResolveBrake(t *testing.T) {
	t.Parallel()
	for _, discard := range []bool{false, true} {
		w, acme, globex, _ := newManyTickets(t, 1, nil)
		acme.setBrakeLimit(model.BrakeCreateOut, 1)
		for i := range 5 {
			acme.sys.Create("jane", textFields("title", fmt.Sprint("script ", i), "status", "new"), time.Time{})
		}
		w.runUntilIdle()
		acme.ackAll()
		if b := acme.brakeStatus(model.BrakeCreateOut); b.Waiting != 5 || b.Discarded != 0 {
			t.Errorf("after the ack: %+v", b)
		}
		if done := acme.resolveBrake(model.BrakeCreateOut, discard); done != 5 {
			t.Fatalf("discard %v: resolved %d holds, want 5", discard, done)
		}
		w.runUntilIdle()
		acme.ackAll()
		acme.releaseBrake(model.BrakeCreateOut)
		w.runUntilIdle()
		if got, want := len(globex.sys.Keys()), map[bool]int{false: 7, true: 2}[discard]; got != want {
			t.Errorf("discard %v: globex has %d tickets, want %d", discard, got, want)
		}
	}
}

// Holds that a brake opens after the operator reviewed its contents are not released.
func TestBrakeReleaseExcludesNewerHolds(t *testing.T) {
	t.Parallel()
	w, acme, globex, _ := newManyTickets(t, 1, nil)
	acme.setBrakeLimit(model.BrakeCreateOut, 1)
	createMany := func(n int) {
		for range n {
			acme.sys.Create("jane", textFields("title", "script", "status", "new"), time.Time{})
		}
		w.runUntilIdle()
	}
	createMany(3)
	var plan waits.Contents
	acme.view(func(tx store.Tx) (err error) {
		plan, err = waits.ContentsOf(tx, "desk", model.BrakeCreateOut)
		return err
	})
	w.now += 1000
	createMany(4)
	acme.step(event.ResolveBrakeCommand{NowMillis: acme.clock(), System: "desk", Kind: model.BrakeCreateOut, BeforeMillis: plan.NewestMillis + 1})
	w.runUntilIdle()
	if b, got := acme.brakeStatus(model.BrakeCreateOut), len(globex.sys.Keys()); plan.Count != 3 || b.Waiting != 4 || got != 2+3 {
		t.Errorf("%d reviewed, %d held, globex has %d", plan.Count, b.Waiting, got)
	}
}

func TestHoldsOfABrakeAreRepeatedNotices(t *testing.T) {
	t.Parallel()
	w, acme, _, keys := newManyTickets(t, 4, nil)
	acme.setBrakeLimit(model.BrakeChangeOut, 1)
	for _, key := range keys {
		acme.edit(key, "title", "bulk")
	}
	w.runUntilIdle()
	repeated := map[effect.NoticeKind][]bool{}
	for _, n := range acme.notices {
		repeated[n.Kind] = append(repeated[n.Kind], n.Repeated)
	}
	if opened, braked := repeated[effect.NoticeHoldOpened], repeated[effect.NoticeBraked]; len(opened) == 0 ||
		slices.Contains(opened, false) || !slices.Equal(braked, []bool{false}) {
		t.Errorf("Repeated is %v for the holds and %v for the brake", opened, braked)
	}
}
