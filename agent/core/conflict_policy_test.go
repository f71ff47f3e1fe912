package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// newPolicyWorld is newSharedTicket with a conflict policy for title and description.
func newPolicyWorld(t *testing.T, policy pact.Policy) (w *world, acme, globex *site, a, b connectors.Key) {
	t.Helper()
	w, acme, globex, a, b = newSharedTicket(t, nil)
	w.setConflictPolicy(policy)
	return w, acme, globex, a, b
}

func (w *world) setConflictPolicy(policy pact.Policy) {
	for _, s := range w.sites {
		p := tickets()
		pactField(p, "description").Conflict, pactField(p, "title").Conflict = policy, policy
		s.cfg.Pacts["ops"] = p
	}
}

// editConcurrently edits a field at both sites without syncing. The edit at acme is older and
// loses.
func editConcurrently(acme, globex *site, a, b connectors.Key, field, mine, theirs string) {
	acme.edit(a, field, mine)
	globex.edit(b, field, theirs)
}

func TestPreferredSiteWins(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newPolicyWorld(t, pact.Prefer("acme"))
	editConcurrently(acme, globex, a, b, "title", "mine", "theirs")
	w.runUntilIdle()
	acme.wantField(a, "title", "mine")
	globex.wantField(b, "title", "mine")
	acme.wantWrites(connectors.WriteUpdate, 0)
	for _, s := range w.sites { // the overridden value is kept as a conflict
		if open := s.openConflictValues(); len(open) != 1 || open[0] != "theirs" {
			t.Errorf("%s: open conflicts %q", s.name, open)
		}
	}
	globex.edit(b, "title", "seen and changed") // not a conflict, so the preference does not apply
	w.runUntilIdle()
	acme.wantField(a, "title", "seen and changed")
}

// Under the policy "ask", the losing site keeps its value and holds the field until someone chooses
// a value.
func TestAskHoldsTheLosingSide(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		decide func(w *world, acme, globex *site, a, b connectors.Key)
		want   string
	}{
		"theirs, by skipping the hold": {func(_ *world, acme, _ *site, _, _ connectors.Key) { acme.skipHold("title") }, "theirs"},
		"theirs, by typing it":         {func(_ *world, acme, _ *site, a, _ connectors.Key) { acme.edit(a, "title", "theirs") }, "theirs"},
		"mine, by restoring it here": {func(_ *world, acme, _ *site, _, _ connectors.Key) {
			acme.restore(&acme.openConflicts()[0])
		}, "mine"},
		"mine, by restoring it there": {func(_ *world, _, globex *site, _, _ connectors.Key) {
			globex.restore(&globex.openConflicts()[0])
		}, "mine"},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newPolicyWorld(t, pact.PolicyAsk)
			editConcurrently(acme, globex, a, b, "title", "mine", "theirs")
			w.runUntilIdle()
			acme.wantField(a, "title", "mine") // the losing edit is not overwritten
			globex.wantField(b, "title", "theirs")
			if h := acme.holds()["title"]; h.Code != "conflict.ask" || !h.Outgoing || len(acme.holds()) != 1 || len(globex.holds()) > 0 {
				t.Fatalf("holds %+v and %+v", acme.holds(), globex.holds())
			}
			acme.retryHold("title") // a retry changes nothing
			w.runUntilIdle()
			if h := acme.holds()["title"]; h.Code != "conflict.ask" || len(acme.pending()) > 0 {
				t.Fatalf("hold after a retry = %+v, want conflict.ask and no ops", h)
			}
			for _, s := range w.sites {
				if open := s.openConflictValues(); len(open) != 1 || open[0] != "mine" {
					t.Errorf("%s: open conflicts %q", s.name, open)
				}
			}
			tc.decide(w, acme, globex, a, b)
			w.runUntilIdle()
			acme.wantField(a, "title", tc.want)
			globex.wantField(b, "title", tc.want)
			for _, s := range w.sites {
				if open := s.openConflictValues(); len(open) != 0 || len(s.holds()) > 0 {
					t.Errorf("%s: open conflicts %q, holds %+v", s.name, open, s.holds())
				}
			}
		})
	}
}

func (s *site) openConflictValues() (out []string) {
	for _, c := range s.openConflicts() {
		v, err := openOp(c.Loser)
		s.w.must(err)
		out = append(out, v.AsText())
	}
	return out
}

func (s *site) skipHold(field string) {
	s.w.t.Helper()
	h := s.holds()[field]
	for _, e := range s.stepEffects(event.ResolveHoldCommand{NowMillis: s.clock(), System: "desk", Record: h.Record, Field: h.Field, Skip: true}) {
		if answer, ok := e.(effect.CommandResult); ok && answer.Refusal.Code != "" {
			s.w.fatalf("%s: skip %s: %+v", s.name, field, answer.Refusal)
		}
	}
}

func (s *site) retryHold(field string) {
	h := s.holds()[field]
	s.step(event.ReleaseHoldCommand{NowMillis: s.clock(), System: "desk", Record: h.Record, Field: h.Field})
}

const threeLines = "Printer on floor 3\nSmokes since noon\nCall Bob"

func TestTextsAreMerged(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newPolicyWorld(t, pact.PolicyMerge)
	acme.edit(a, "description", threeLines)
	w.runUntilIdle()
	editConcurrently(acme, globex, a, b, "description", strings.Replace(threeLines, "Smokes", "Burns", 1), threeLines+" or Ann")
	w.runUntilIdle()
	const both = "Printer on floor 3\nBurns since noon\nCall Bob or Ann"
	acme.wantField(a, "description", both)
	globex.wantField(b, "description", both)
	for _, s := range w.sites {
		if open := s.openConflictValues(); len(open) != 0 || len(s.holds()) > 0 {
			t.Errorf("%s: open conflicts %q, holds %+v", s.name, open, s.holds())
		}
	}
}

// One site edits several times while the other is offline, so the common ancestor is not the
// winner's direct base.
func TestTextsAreMergedAfterSeveralUnseenEdits(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newPolicyWorld(t, pact.PolicyMerge)
	acme.edit(a, "description", threeLines)
	w.runUntilIdle()
	acme.edit(a, "description", "Urgent!\n"+threeLines)
	acme.observe(a)
	acme.edit(a, "description", "Urgent!!\n"+threeLines)
	for _, text := range []string{threeLines + "\nCall Ann", threeLines + "\nCall Ann\nCall Eve"} {
		globex.edit(b, "description", text)
		globex.observe(b)
		for globex.publish() {
			continue
		}
		for globex.feed() {
			continue
		}
	}
	w.runUntilIdle()
	want := "Urgent!!\n" + threeLines + "\nCall Ann\nCall Eve"
	acme.wantField(a, "description", want)
	globex.wantField(b, "description", want)
}

func TestOverlappingTextEditsAreHeld(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newPolicyWorld(t, pact.PolicyMerge)
	editConcurrently(acme, globex, a, b, "title", "printer on fire", "printer on holiday")
	w.runUntilIdle()
	acme.wantField(a, "title", "printer on fire")
	globex.wantField(b, "title", "printer on holiday")
	if h := acme.holds()["title"]; h.Code != "conflict.merge" || !strings.Contains(h.Message, "line 1") {
		t.Fatalf("holds %+v", acme.holds())
	}
	acme.skipHold("title")
	w.runUntilIdle()
	acme.wantField(a, "title", "printer on holiday")
}

// If the other site keeps writing, an edit is merged three times and then held.
func TestRepeatedTextMergesEndInAHold(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newPolicyWorld(t, pact.PolicyMerge)
	acme.edit(a, "description", threeLines)
	w.runUntilIdle()
	acme.edit(a, "description", "Urgent\n"+threeLines)
	text := threeLines
	for range 6 {
		text += "\nAnd another thing"
		globex.edit(b, "description", text) // before globex receives any merge
		globex.observe(b)
		for globex.publish() {
			continue
		}
		acme.observe(a)
		for range 3 {
			for acme.feed() || acme.publish() {
				continue
			}
			acme.observe(a)
		}
		if acme.holds()["description"].Code != "" {
			break
		}
	}
	if h := acme.holds()["description"]; h.Code != "conflict.merge" || !strings.Contains(h.Message, "3 times") {
		t.Fatalf("holds %+v", acme.holds())
	}
	w.runUntilIdle()
	if open := acme.openConflictValues(); len(open) != 1 || !strings.HasPrefix(open[0], "Urgent") {
		t.Errorf("open conflicts %q", open)
	}
}

// Equal concurrent edits leave no open conflict under any policy.
func TestConflictOfEqualValuesCloses(t *testing.T) {
	t.Parallel()
	for _, policy := range []pact.Policy{pact.PolicyNewest, pact.PolicyAsk, pact.PolicyMerge, pact.Prefer("acme"), pact.Prefer("globex")} {
		w, acme, globex, a, b := newPolicyWorld(t, policy)
		editConcurrently(acme, globex, a, b, "title", "the same", "the same")
		for _, s := range w.sites {
			s.list()
			for s.work() {
				continue
			}
		}
		if len(acme.pending()) != 1 || len(globex.pending()) != 1 {
			t.Fatal("want one pending op at each site")
		}
		w.runUntilIdle()
		if !w.hub.lostValues["the same"] {
			t.Fatal("there was no conflict record")
		}
		for _, s := range w.sites {
			if open := s.openConflictValues(); len(open) != 0 || len(s.holds()) > 0 || len(s.pending()) > 0 {
				t.Errorf("%s, %s: open conflicts %q, holds %+v", policy, s.name, open, s.holds())
			}
		}
		if n := w.writes(); n > 1 { // the create
			t.Errorf("%s: %d writes", policy, n)
		}
		globex.edit(b, "title", "later")
		w.runUntilIdle()
		acme.wantField(a, "title", "later")
	}
}

// addLine inserts a unique line at a random position of a description.
func (w *world) addLine(s *site, key connectors.Key, text string) {
	line := fmt.Sprintf("%s-l%d", s.name, w.editCount)
	lines := strings.Split(text, "\n")
	lines = slices.Insert(lines, w.rng.IntN(len(lines)+1), line)
	w.addedLines = append(w.addedLines, line)
	w.must(s.sys.Edit("jane", key, textFields("description", strings.Join(lines, "\n")), time.Time{}))
	w.logf("%s user adds %s to %s", s.name, line, key)
}

// checkLines checks that every added line is in a current text or in an open conflict.
func (w *world) checkLines() {
	var texts []string
	for key, r := range w.hub.registers {
		op := &r.Op
		if l, err := crdt.DecodeConflict(op); err == nil {
			if l.State != crdt.ConflictOpen {
				continue
			}
			op = &l.Loser
		}
		if v, err := openOp(*op); err == nil && key.Type == "ticket" {
			texts = append(texts, v.AsText())
		}
	}
	for _, line := range w.addedLines {
		if !slices.ContainsFunc(texts, func(text string) bool { return slices.Contains(strings.Fields(text), line) }) {
			w.fatalf("the line %q is lost", line)
		}
	}
}

// A newer remote edit does not overwrite a local one before the hub has acknowledged the local one,
// because the conflict policy may keep it.
func TestPolicyFieldWaitsForHubDecision(t *testing.T) {
	t.Parallel()
	for _, policy := range []pact.Policy{pact.PolicyAsk, pact.PolicyMerge, pact.Prefer("acme")} {
		w, acme, globex, a, b := newPolicyWorld(t, policy)
		editConcurrently(acme, globex, a, b, "title", "mine", "theirs")
		acme.observe(a)
		globex.observe(b)
		for globex.publish() || acme.feed() || acme.work() {
			continue
		}
		acme.observe(a)
		for acme.work() {
			continue
		}
		acme.wantWrites(connectors.WriteUpdate, 0)
		w.runUntilIdle()
		acme.wantField(a, "title", "mine")
		acme.wantWrites(connectors.WriteUpdate, 0)
	}
}

// "Urgent" loses to a concurrent edit, so globex's later versions never contained it. Using it as
// the base of a three-way merge would treat its line as deleted.
func TestLosingTextIsNoMergeBase(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newPolicyWorld(t, pact.PolicyMerge)
	editAndPublish := func(s *site, key connectors.Key, text string) {
		s.edit(key, "description", text)
		s.observe(key)
		for s.publish() || s.feed() {
			continue
		}
	}
	editAndPublish(acme, a, threeLines)
	w.runUntilIdle()
	editAndPublish(acme, a, "Urgent\n"+threeLines)
	globex.edit(b, "description", threeLines+"\nCall Ann") // newer, and concurrent with "Urgent"
	globex.observe(b)
	acme.edit(a, "description", "Urgent\n"+threeLines+"\nCall Eve")
	acme.observe(a)
	for globex.publish() || globex.feed() {
		continue
	}
	editAndPublish(globex, b, threeLines+"\nCall Ann\nCall Joe")
	w.runUntilIdle()
	if h := acme.holds()["description"]; h.Code != "conflict.merge" {
		rec, _ := acme.sys.Get(a)
		t.Fatalf("acme has %s, holds %+v", rec.Fields["description"], acme.holds())
	}
	acme.wantField(a, "description", "Urgent\n"+threeLines+"\nCall Eve")
}

func TestKeepClosesConflict(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		policy  pact.Policy
		keeper  int // 0 is the site whose edit lost
		refusal string
	}{{pact.PolicyNewest, 0, ""}, {pact.PolicyNewest, 1, ""}, {pact.PolicyAsk, 0, ""}, {pact.PolicyAsk, 1, effect.RefusedOtherDecides}} {
		t.Run(fmt.Sprint(test.policy, test.keeper), func(t *testing.T) {
			w, acme, globex, a, b := newPolicyWorld(t, test.policy)
			editConcurrently(acme, globex, a, b, "title", "mine", "theirs")
			w.runUntilIdle()
			keeper := []*site{acme, globex}[test.keeper]
			c := keeper.openConflicts()[0]
			keep := event.RestoreCommand{Pact: "ops", Record: c.Loser.Key.Record, Field: "title", Op: c.Loser.ID(), Current: c.Current.Op.ID(), Keep: true}
			if result := keeper.runRestoreCommand(keep); result.Refusal.Code != test.refusal {
				t.Fatalf("keep = %+v, want the refusal %q", result, test.refusal)
			}
			if test.refusal != "" {
				return
			}
			if result := keeper.restore(&c); result.Refusal.Code != effect.RefusedResolved {
				t.Errorf("restore after keep = %+v", result)
			}
			w.runUntilIdle()
			acme.wantField(a, "title", "theirs")
			globex.wantField(b, "title", "theirs")
			for _, s := range w.sites {
				if open := s.openConflictValues(); len(open) > 0 || len(s.holds()) > 0 {
					t.Errorf("%s: open conflicts %q, holds %+v", s.name, open, s.holds())
				}
			}
		})
	}
}

func TestKeepClosesConflictOfDeletedRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newPolicyWorld(t, pact.PolicyNewest)
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
	editConcurrently(acme, globex, a, b, "title", "mine", "theirs")
	w.runUntilIdle()
	w.must(acme.sys.Delete(a))
	w.runUntilIdle()
	for _, s := range w.sites {
		c := s.openConflicts()[0]
		keep := event.RestoreCommand{Pact: "ops", Record: c.Loser.Key.Record, Field: "title", Op: c.Loser.ID(), Current: c.Current.Op.ID(), Keep: true}
		if result := s.runRestoreCommand(keep); result.Refusal.Code != effect.RefusedChanged {
			t.Errorf("%s: keep from a page that is older than the delete = %+v", s.name, result)
		}
		s.view(func(tx store.Tx) error {
			deleted, err := localfeed.Register(tx, c.Key.Sibling(crdt.FieldLifecycle))
			keep.Current = deleted.Op.ID()
			return err
		})
		if result := s.runRestoreCommand(keep); result.Refusal.Code != "" {
			t.Fatalf("%s: keep = %+v", s.name, result)
		}
		w.runUntilIdle()
		if len(s.openConflicts()) > 0 || !s.allConflicts()[0].Hidden {
			t.Errorf("%s: the conflict is still open", s.name)
		}
	}
	if acme.hasLiveRecord(a) || globex.hasLiveRecord(b) {
		t.Error("the record exists")
	}
}

func TestThreeSitesMergeDifferentParagraphs(t *testing.T) {
	t.Parallel()
	const text = "First%s paragraph.\n\nSecond%s paragraph.\n\nThird%s paragraph."
	for seed := range uint64(60) {
		w := newWorld(t, seed, memory.All())
		w.admit("initech", func(p *pact.Pact) { pactField(p, "description").Conflict = pact.PolicyMerge })
		w.sites[0].sys.Create("jane", textFields("title", "printer", "description", fmt.Sprintf(text, "", "", "")), time.Time{})
		w.runUntilIdle()
		for _, i := range w.rng.Perm(3) {
			words := []any{"", "", ""}
			words[i] = " edited"
			w.sites[i].edit(w.sites[i].sys.Keys()[0], "description", fmt.Sprintf(text, words...))
		}
		for _, s := range w.sites {
			s.observe(s.sys.Keys()[0])
		}
		w.runShuffled()
		for _, s := range w.sites {
			if len(s.holds()) > 0 || len(s.openConflicts()) > 0 {
				w.fatalf("seed %d: %s has holds %+v and %d conflicts", seed, s.name, s.holds(), len(s.openConflicts()))
			}
		}
		for _, s := range w.sites {
			s.wantField(s.sys.Keys()[0], "description", fmt.Sprintf(text, " edited", " edited", " edited"))
		}
	}
}
