package core_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// mergeRace has three sites whose users add names to one merged field: a text with a line for each
// name, or items.
type mergeRace struct {
	*world
	acme, globex, initech *site
	field                 string
}

// eachMergedField runs a test in which all sites start with the name "a".
func eachMergedField(t *testing.T, caps connectors.Capabilities, test func(w *mergeRace)) {
	for _, field := range []string{"title", "guests"} {
		t.Run(field, func(t *testing.T) {
			w := newContactWorld(t, 1, caps, allGuestParts, allGuestParts, allGuestParts)
			pactField(w.sites[0].cfg.Pacts["ops"], "title").Conflict = pact.PolicyMerge // the sites share the pact
			r := &mergeRace{w, w.sites[0], w.sites[1], w.sites[2], field}
			r.acme.createAnn(field, r.valueOf("a"))
			w.runUntilIdle()
			test(r)
		})
	}
}

func (w *mergeRace) valueOf(names ...string) value.Value {
	if w.field == "title" {
		return value.Text(strings.Join(names, "\n"))
	}
	var items []string
	for _, name := range names {
		items = append(items, "name="+name)
	}
	return guests(items...)
}

func (w *mergeRace) names(s *site) []string {
	rec, _ := s.sys.Get(ann)
	names := strings.Fields(rec.Fields[w.field].AsText())
	for _, item := range plan.MergeElements(rec.Fields[w.field]) {
		name, _ := item.Get("name")
		names = append(names, name.AsText())
	}
	return names
}

func (w *mergeRace) add(s *site, name string) {
	s.setAnn(w.field, w.valueOf(append(w.names(s), name)...))
}

// exchange runs a site's exchange with the hub, but no calls to its system.
func (w *mergeRace) exchange(s *site) {
	for s.publish() || s.feed() {
	}
}

// workUntilOp runs a site's calls until it has emitted an op for the field, and no further.
func (w *mergeRace) workUntilOp(s *site) crdt.OpID {
	w.t.Helper()
	newest := func() (id crdt.OpID) {
		for _, e := range s.pending() {
			if string(e.Op.Key.Field) == w.field {
				id = e.Op.ID()
			}
		}
		return id
	}
	before := newest()
	s.step(event.Hinted{NowMillis: s.clock(), System: "desk", Keys: s.sys.Keys()})
	for range 20 {
		if id := newest(); id != before && !id.IsZero() {
			return id
		}
		if !s.work() {
			w.now += 1000
			s.step(event.Woken{NowMillis: s.clock()})
		}
	}
	w.fatalf("%s emits no op", s.name)
	return before
}

// startMerge leaves acme with a merge of its "b" and globex's "c" that is neither published nor
// written.
func (w *mergeRace) startMerge() {
	w.add(w.acme, "b")
	w.add(w.globex, "c")
	w.acme.readAndPublish(ann)
	w.globex.readAndPublish(ann)
	w.exchange(w.acme)
	w.workUntilOp(w.acme)
}

func (w *mergeRace) wantEverywhere(want ...string) {
	w.t.Helper()
	w.runUntilIdle()
	for _, s := range w.sites {
		if got := slices.Sorted(slices.Values(w.names(s))); !slices.Equal(got, want) || len(s.holds())+len(s.openConflicts()) > 0 {
			w.fatalf("%s has %q, want %q; holds %+v, %d conflicts", s.name, got, want, s.holds(), len(s.openConflicts()))
		}
	}
}

// A user edits a value that lacks the other site's edit, because the merge is not written yet.
func TestEditBeforeMergeIsWritten(t *testing.T) {
	t.Parallel()
	for _, published := range []bool{false, true} {
		t.Run(fmt.Sprint("published ", published), func(t *testing.T) {
			eachMergedField(t, memory.All(), func(w *mergeRace) {
				w.startMerge()
				for _, name := range []string{"d", "e"} {
					if published {
						w.exchange(w.acme)
					}
					w.add(w.acme, name)
					w.workUntilOp(w.acme)
				}
				w.wantEverywhere("a", "b", "c", "d", "e")
			})
		})
	}
}

func TestEditBeforeLosingMergeIsWritten(t *testing.T) {
	t.Parallel()
	eachMergedField(t, memory.All(), func(w *mergeRace) {
		w.startMerge()
		w.add(w.initech, "d")
		w.exchange(w.acme)
		w.initech.readAndPublish(ann)
		w.exchange(w.acme)
		w.add(w.acme, "e")
		w.workUntilOp(w.acme)
		w.runUntilIdle()
		held := len(w.acme.holds())+len(w.initech.holds()) > 0
		if got := w.names(w.acme); len(got) < 4 || !slices.Contains(got, "c") || !held && len(got) != 5 {
			w.fatalf("acme has %q; held: %t", got, held)
		}
	})
}

func TestWriteOfMergeOverwritesEdit(t *testing.T) {
	t.Parallel()
	unconditional := memory.All()
	unconditional.Conditional = false
	eachMergedField(t, unconditional, func(w *mergeRace) {
		w.startMerge()
		w.add(w.acme, "d")
		w.wantEverywhere("a", "b", "c", "d")
	})
}

func TestRefusedEditOnMergeIsHeld(t *testing.T) {
	t.Parallel()
	eachMergedField(t, memory.All(), func(w *mergeRace) {
		w.startMerge()
		w.exchange(w.acme)
		w.add(w.acme, "d")
		refusal := event.OpResult{Op: w.workUntilOp(w.acme), Outcome: event.OutcomeRefused, Reason: pact.ReasonWriter}
		w.acme.step(event.Acked{NowMillis: w.now, Pact: "ops", Epoch: w.hub.epoch, Results: []event.OpResult{refusal}})
		if h := w.acme.holds()[w.field]; h.Code != pact.ReasonWriter {
			w.fatalf("holds %+v", w.acme.holds())
		}
	})
}

// The hub acknowledges a repeated op with its current offset. The feed may have delivered all
// changes of the record by then, so that no further one triggers the write.
func TestMergeIsWrittenAfterLateAcknowledgment(t *testing.T) {
	t.Parallel()
	eachMergedField(t, memory.All(), func(w *mergeRace) {
		w.add(w.acme, "b")
		w.add(w.globex, "c")
		w.acme.readAndPublish(ann)
		w.globex.observe(ann)
		for _, e := range w.globex.pending() { // the acknowledgment is lost
			w.hub.publish(e, w.now)
		}
		w.exchange(w.acme)
		w.workUntilOp(w.acme)
		w.exchange(w.acme)
		for w.globex.feed() || w.globex.work() {
		}
		w.initech.sys.Create("jane", textFields("email", "bob@example.com"), time.Time{})
		w.initech.list()
		for w.initech.feed() || w.initech.work() || w.initech.publish() {
		}
		for w.globex.publish() || w.globex.work() {
		}
		w.now += 1000
		for w.globex.feed() || w.globex.work() {
		}
		if got := w.names(w.globex); len(got) != 3 {
			w.fatalf("globex has %q", got)
		}
	})
}

// Both sites edit twice, starting from the same version. The conflict of their first edits does not
// make that version an uncertain base.
func TestRepeatedEditsOfOneVersionAreMerged(t *testing.T) {
	t.Parallel()
	eachMergedField(t, memory.All(), func(w *mergeRace) {
		for i, name := range []string{"b", "c", "d", "e"} {
			w.add(w.sites[i%2], name)
			w.sites[i%2].readAndPublish(ann)
		}
		w.wantEverywhere("a", "b", "c", "d", "e")
	})
}

// A site receives several edits before it reads its user's earlier one. The version that the user had
// edited is then no longer current, and is not the winner's direct base either.
func TestEditReadAfterSeveralRemoteEditsIsMerged(t *testing.T) {
	t.Parallel()
	for name, late := range map[string]int{"on its own version": 0, "on the other site's version": 1} {
		t.Run(name, func(t *testing.T) {
			eachMergedField(t, memory.All(), func(w *mergeRace) {
				slow, fast := w.sites[late], w.sites[1-late]
				w.add(slow, "b")
				for _, name := range []string{"c", "d", "e"} {
					w.add(fast, name)
					fast.observe(ann)
					w.exchange(fast)
					w.exchange(slow)
				}
				w.wantEverywhere("a", "b", "c", "d", "e")
			})
		})
	}
}

// wantKept checks that acme's user still sees a name, whether or not the field is held.
func (w *mergeRace) wantKept(name string) {
	w.t.Helper()
	w.runUntilIdle()
	if !slices.Contains(w.names(w.acme), name) {
		w.fatalf("acme has %q, without %q; holds %+v", w.names(w.acme), name, w.acme.holds())
	}
}

// Acme's ancestors are a, its own c, and globex's e, which never contained c. So c is no base for a merge with f.
func TestEditThatTheMergedWinnerLacksIsNoMergeBase(t *testing.T) {
	t.Parallel()
	eachMergedField(t, memory.All(), func(w *mergeRace) {
		w.add(w.initech, "b")
		w.initech.observe(ann)
		w.add(w.acme, "c")
		w.acme.observe(ann)
		w.exchange(w.acme)
		w.initech.readAndPublish(ann) // b loses to c
		w.add(w.acme, "d")
		w.acme.readAndPublish(ann)
		w.add(w.globex, "e")
		w.globex.readAndPublish(ann) // d loses to e
		w.exchange(w.acme)
		w.workUntilOp(w.acme) // the merge is not published yet
		w.exchange(w.initech)
		w.workUntilOp(w.initech)
		w.exchange(w.initech) // its merge of b and e resolves the conflict that c won
		w.exchange(w.globex)
		for w.globex.work() {
		}
		w.add(w.globex, "f")
		w.workUntilOp(w.globex)
		w.exchange(w.globex)
		w.wantKept("c")
	})
}

// An edit that has lost has only the origin of its base, also after a merge has resolved its conflict.
func TestLoserOfResolvedConflictIsNoMergeBase(t *testing.T) {
	t.Parallel()
	world := newContactWorld(t, 1, memory.All(), allGuestParts, allGuestParts)
	w := &mergeRace{world: world, acme: world.sites[0], globex: world.sites[1], field: "guests"}
	w.acme.createAnn("guests", guests("name=a"))
	w.runUntilIdle()
	w.add(w.acme, "b")
	w.globex.setAnn("guests", guests("name=a reply=maybe"))
	w.globex.readAndPublish(ann)
	w.acme.readAndPublish(ann) // b loses
	w.exchange(w.acme)
	w.workUntilOp(w.acme)
	w.exchange(w.acme) // the merge is published, but not written
	w.acme.setAnn("guests", guests("name=a reply=yes", "name=b"))
	w.workUntilOp(w.acme)
	w.globex.setAnn("guests", guests("name=a reply=yes"))
	w.globex.readAndPublish(ann) // globex has not read the feed
	w.wantKept("b")
}

// Users only add items, and each agent reads, publishes, receives and writes in a random order. Whether the
// edits are merged or held, each of two sites keeps its own.
func TestRandomAdditionsOfTwoSitesAreKept(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		world := newContactWorld(t, 1, memory.All(), allGuestParts, allGuestParts)
		w := &mergeRace{world: world, field: "guests"}
		w.sites[0].createAnn("guests", guests("name=a"))
		w.runUntilIdle()
		added := map[*site][]string{}
		for i := range 50 {
			switch s := w.sites[random.IntN(len(w.sites))]; random.IntN(7) {
			case 0:
				added[s] = append(added[s], fmt.Sprint("n", i))
				w.add(s, fmt.Sprint("n", i))
			case 1, 2:
				s.observe(ann)
			case 3:
				s.publish()
			case 4:
				s.feed()
			case 5:
				w.exchange(s)
			default:
				s.work()
			}
		}
		w.runUntilIdle()
		for _, s := range w.sites {
			for _, name := range added[s] {
				if !slices.Contains(w.names(s), name) {
					t.Errorf("seed %d: %s has %q, without %q; %d conflicts", seed, s.name, w.names(s), name, len(s.openConflicts()))
				}
			}
		}
	}
}
