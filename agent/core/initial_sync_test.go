package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// runInitialSync lets globex match a record that acme has shared. globex's title is older or newer
// than acme's.
func runInitialSync(t *testing.T, policy model.InitialSyncPolicy, older bool) (w *world, acme, globex *site, a, b connectors.Key) {
	w, acme, globex = newKeyedWorld(t, 1, nil)
	globex.configure(func(sys *model.System) { sys.OnInitialSync = policy })
	if older {
		b, a = globex.createRecord("k", "globex"), acme.createRecord("k", "acme")
	} else {
		a, b = acme.createRecord("k", "acme"), globex.createRecord("k", "globex")
	}
	globex.pause(untilResumed)
	for acme.list(); acme.feed() || acme.work() || acme.publish() || globex.feed(); {
	}
	globex.resume()
	w.runUntilIdle()
	return w, acme, globex, a, b
}

func TestInitialSyncDecidesWithoutConflict(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		policy model.InitialSyncPolicy
		older  bool
		want   string
	}{{model.InitialSyncNewest, true, "acme"}, {model.InitialSyncNewest, false, "globex"}, {model.InitialSyncLocal, true, "globex"}, {model.InitialSyncPact, false, "acme"}} {
		w, acme, globex, a, b := runInitialSync(t, tc.policy, tc.older)
		acme.wantField(a, "title", tc.want)
		globex.wantField(b, "title", tc.want)
		if len(w.hub.lostValues) > 0 {
			t.Errorf("%s: conflicts %v", tc.policy, w.hub.lostValues)
		}
	}
}

func TestInitialSyncHoldClosesWhenValuesAgree(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"edit here", "skip", "edit there"} {
		w, acme, globex, a, b := runInitialSync(t, model.InitialSyncHold, false)
		globex.wantField(b, "title", "globex")
		if h := globex.holds(); len(h) != 1 || h["title"].Code != "initial_sync.mismatch" {
			t.Fatalf("holds %+v", h)
		}
		want := "acme"
		switch way {
		case "edit here":
			globex.edit(b, "title", want)
		case "skip":
			globex.skipHold("title")
		default:
			want = "globex"
			acme.edit(a, "title", want)
		}
		w.runUntilIdle()
		acme.wantField(a, "title", want)
		globex.wantField(b, "title", want)
		if h := globex.holds(); len(h) > 0 {
			t.Errorf("%s: holds %+v", way, h)
		}
	}
}

// By default, neither the newer nor the older value wins, whatever else happens to the two records.
func TestDifferencesOfMatchedRecordsWaitForAChoice(t *testing.T) {
	t.Parallel()
	for choice, want := range map[model.Choice]string{model.ChooseMine: "globex", model.ChooseTheirs: "acme"} {
		for _, older := range []bool{true, false} {
			w, acme, globex, a, b := runInitialSync(t, model.InitialSyncAsk, older)
			globex.retryHold("title")
			globex.restart()
			w.runUntilIdle()
			acme.wantField(a, "title", "acme")
			globex.wantField(b, "title", "globex")
			h := globex.holds()["title"]
			if h.Code != model.CodeInitialMismatch {
				t.Fatalf("holds %+v", globex.holds())
			}
			globex.runCommand(event.ResolveHoldCommand{NowMillis: globex.clock(), System: "desk", Record: h.Record, Field: h.Field, Choice: choice})
			w.runUntilIdle()
			acme.wantField(a, "title", want)
			globex.wantField(b, "title", want)
			if h := globex.holds(); len(h) > 0 {
				t.Errorf("%s: holds %+v", choice, h)
			}
		}
	}
}

func TestConcurrentCreateWaitsByDefault(t *testing.T) {
	t.Parallel()
	for seed := range uint64(10) {
		_, acme, globex, a, b := runConcurrentCreate(t, seed, model.InitialSyncAsk)
		acme.wantField(a, "title", "acme")
		globex.wantField(b, "title", "globex")
	}
}

// runConcurrentCreate lets both sites share the same natural key before either has seen the
// other's. acme's title is older. The seed determines the order of delivery.
func runConcurrentCreate(t *testing.T, seed uint64, policy model.InitialSyncPolicy) (w *world, acme, globex *site, a, b connectors.Key) {
	w, acme, globex = newKeyedWorld(t, seed, nil)
	acme.configure(func(sys *model.System) { sys.OnInitialSync = policy })
	w.runUntilIdle()
	a, b = acme.createRecord("k", "acme"), globex.createRecord("k", "globex")
	w.now += 1000
	acme.observe(a)
	globex.observe(b)
	for range 60 {
		s := w.sites[w.rng.IntN(2)]
		[]func() bool{s.publish, s.feed, s.work}[w.rng.IntN(3)]()
	}
	w.runUntilIdle()
	return w, acme, globex, a, b
}

// conflictFields returns the fields that have an open conflict.
func (s *site) conflictFields() (out []crdt.Field) {
	for _, c := range s.openConflicts() {
		out = append(out, c.Loser.Key.Field)
	}
	return out
}

func TestInitialSyncPolicyDecidesConcurrentCreate(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		for policy, want := range map[model.InitialSyncPolicy]string{model.InitialSyncLocal: "acme", model.InitialSyncPact: "globex"} {
			_, acme, globex, a, b := runConcurrentCreate(t, seed, policy)
			acme.wantField(a, "title", want)
			globex.wantField(b, "title", want)
			if open := acme.conflictFields(); len(open) > 0 {
				t.Errorf("seed %d, %s: conflicts %q", seed, policy, open)
			}
		}
	}
}

func TestInitialSyncPolicyHoldsConcurrentCreate(t *testing.T) {
	t.Parallel()
	for seed := range uint64(40) {
		w, acme, globex, a, b := runConcurrentCreate(t, seed, model.InitialSyncHold)
		acme.wantField(a, "title", "acme")
		globex.wantField(b, "title", "globex")
		if h := acme.holds(); len(h) != 1 || h["title"].Code != "conflict.ask" {
			t.Fatalf("seed %d: holds %+v", seed, h)
		}
		switch seed % 4 {
		case 0:
			acme.skipHold("title")
		case 1:
			acme.edit(a, "title", "globex")
		case 2:
			globex.edit(b, "title", "acme")
		default:
			globex.restore(&globex.openConflicts()[0])
		}
		w.runUntilIdle()
		want := []string{"globex", "acme"}[seed%4/2]
		acme.wantField(a, "title", want)
		globex.wantField(b, "title", want)
		if h, open := acme.holds(), acme.conflictFields(); len(h)+len(open) > 0 {
			t.Errorf("seed %d: holds %+v, conflicts %q", seed, h, open)
		}
	}
}

// An edit that a rebuilt store emits without a base must not be mistaken for a concurrent create.
func TestInitialSyncPolicyDoesNotRevertLaterEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	acme.configure(func(sys *model.System) { sys.OnInitialSync = model.InitialSyncLocal })
	a := acme.createRecord("k", "acme")
	w.runUntilIdle()
	globex.edit(globex.counterpart(acme, a), "title", "later")
	globex.store = newStore()
	globex.restart()
	w.runUntilIdle()
	acme.wantField(a, "title", "later")
}

func TestRestoredHubIsReseeded(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	backup := w.hub.clone()
	acme.edit(a, "title", "after the backup")
	for acme.readAndPublish(a); acme.feed() || acme.publish(); {
	}
	if n := len(acme.pending()); n > 0 {
		t.Fatalf("%d ops are still in the outbox", n)
	}
	w.restoreHub(backup)
	w.runUntilIdle()
	globex.wantField(b, "title", "after the backup")
}

func TestFieldClearedDuringStoreLossIsSynced(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	w.must(acme.sys.Edit("jane", a, map[string]value.Value{"description": value.Null()}, time.Time{}))
	acme.store = store.NewMemory()
	acme.restart()
	w.runUntilIdle()
	acme.wantField(a, "description", "")
	globex.wantField(b, "description", "")
}

func TestInitialSyncPolicyIgnoresLaterElements(t *testing.T) {
	t.Parallel()
	for _, policy := range []model.InitialSyncPolicy{model.InitialSyncLocal, model.InitialSyncPact, model.InitialSyncHold} {
		for name, had := range map[string][]string{"with an existing label": {"one"}, "without labels": nil} {
			t.Run(string(policy)+", "+name, func(t *testing.T) {
				w, acme, globex, a, b := newSharedTicket(t, nil)
				globex.configure(func(s *model.System) { s.OnInitialSync = policy })
				acme.setLabels(a, had...)
				w.runUntilIdle()
				acme.setLabels(a, append(had, "theirs")...)
				for acme.observe(a); acme.publish(); {
					continue
				}
				globex.setLabels(b, append(had, "ours")...)
				for globex.feed() {
					continue
				}
				w.runUntilIdle()
				acme.wantLabels(a, append(had, "ours", "theirs")...)
				globex.wantLabels(b, append(had, "ours", "theirs")...)
			})
		}
	}
}
