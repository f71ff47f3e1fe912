package core_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt/value"
)

// TestEveryLifecycleTransitionIsDefined changes one ticket in random order, in all the ways that
// affect its lifecycle state. An undefined transition would fail a step, and with it the test. The
// runs together must reach every state.
func TestEveryLifecycleTransitionIsDefined(t *testing.T) {
	t.Parallel()
	policies := []model.DeletePolicy{{}, {Ignore: true}, {Delete: true}, {Comment: "deleted", Set: textFields("status", "done")}}
	reached := map[shadow.State]bool{}
	for seed := range uint64(100) {
		w, acme, globex, a, b := newScopedWorld(t)
		allowDeletes(w, policies[seed%4], "acme", "globex")
		id, _ := acme.linked(a)
		setLabels := func(v value.Value) error {
			return acme.sys.Edit("jane", a, map[string]value.Value{"labels": v}, time.Time{})
		}
		actions := []func() error{
			func() error { return acme.sys.SetRestricted(a, true) },
			func() error { return acme.sys.SetRestricted(a, false) },
			func() error { return setLabels(value.List()) },
			func() error { return setLabels(forGlobex) },
			func() error { return acme.sys.Delete(a) },
			func() error { return acme.sys.Undelete(a) },
			func() error { return globex.sys.Delete(b) },
			func() error { return globex.sys.Undelete(b) },
			func() error { acme.trySkipHold(wholeRecord); return nil },
			func() error {
				acme.step(event.ReleaseHoldCommand{NowMillis: acme.clock(), System: "desk", Record: id})
				return nil
			},
		}
		if seed%20 == 0 { // too rare to reach by chance: the operator skips the hold of a delete that a newer one has replaced
			w.must(globex.sys.Delete(b))
			w.runUntilIdle()
			w.must(globex.sys.Undelete(b))
			globex.readAndPublish(b)
			w.must(acme.sys.Delete(a))
			for acme.feed() {
			}
			w.runUntilIdle()
			acme.trySkipHold(wholeRecord)
		}
		rng := rand.New(rand.NewPCG(seed, 0))
		for range 20 {
			w.now += 1000
			_ = actions[rng.IntN(len(actions))]() // it may not apply, like an edit of a deleted ticket
			for range rng.IntN(4) {               // the agents often stop halfway
				w.now += 1000
				for _, s := range w.sites {
					s.step(event.Woken{NowMillis: s.clock()})
					s.list()
					for n := rng.IntN(12); n > 0 && (s.feed() || s.publish() || s.work()); n-- {
					}
				}
			}
			acme.view(func(tx store.Tx) error {
				sh, ok, err := localfeed.Shadow(tx, "desk", id)
				if ok {
					reached[sh.State()] = true
				}
				return err
			})
		}
	}
	for state := shadow.Synced; state <= shadow.DetachedDeletedElsewhere; state++ {
		if !reached[state] {
			t.Errorf("no run reached the state %q", state)
		}
	}
}
