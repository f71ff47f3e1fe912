package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// addedLabel is a unique label that a user added.
type addedLabel struct {
	by      *site
	key     connectors.Key
	removed bool // a user removed it
}

// editLabelsAtRandom adds a new label or removes an existing one, as a user would.
func (w *world) editLabelsAtRandom(s *site, key connectors.Key, current value.Value) {
	now := texts(current)
	if len(now) > 0 && w.rng.IntN(3) == 0 {
		i := w.rng.IntN(len(now))
		w.logf("%s user removes %s from %s", s.name, now[i], key)
		if l := w.labels[strings.ToLower(now[i])]; l != nil {
			l.removed = true
		}
		now = slices.Delete(now, i, i+1)
	} else {
		name := fmt.Sprintf("L%d", w.editCount)
		w.labels[strings.ToLower(name)] = &addedLabel{by: s, key: key}
		w.logf("%s user adds %s to %s", s.name, name, key)
		now = append(now, name)
	}
	w.must(s.sys.Edit("jane", key, map[string]value.Value{"labels": listOf(now...)}, time.Time{}))
}

func texts(v value.Value) (out []string) {
	for i := range v.Len() {
		out = append(out, v.At(i).AsText())
	}
	return out
}

func listOf(all ...string) value.Value {
	var out []value.Value
	for _, text := range all {
		out = append(out, value.Text(text))
	}
	return value.List(out...)
}

// checkLabels checks that every added label is at all sites, or at none if it was removed.
func (w *world) checkLabels() {
	for _, s := range w.sites {
		current := map[string]bool{}
		for _, key := range s.sys.Keys() {
			rec, _ := s.sys.Get(key)
			for _, text := range texts(rec.Fields["labels"]) {
				current[strings.ToLower(text)] = true
			}
		}
		for name, l := range w.labels {
			if current[name] == l.removed {
				w.fatalf("label %s of %s on %s, removed %v, present at %s: %v", name, l.by.name, l.key, l.removed, s.name, current[name])
			}
		}
	}
}

func (s *site) setLabels(key connectors.Key, labels ...string) {
	s.w.t.Helper()
	s.w.now += 1000
	s.w.must(s.sys.Edit("jane", key, map[string]value.Value{"labels": listOf(labels...)}, time.Time{}))
}

func (s *site) wantLabels(key connectors.Key, want ...string) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	if got := texts(rec.Fields["labels"]); !slices.Equal(got, want) {
		s.w.fatalf("%s has labels %q, want %q", s.name, got, want)
	}
}

// withSetDeltas lets a system add and remove elements. Without it, the whole set is replaced.
func withSetDeltas(c *connectors.Capabilities) { c.Deltas = []string{"labels"} }

func TestConcurrentLabelsAreBothKept(t *testing.T) {
	t.Parallel()
	for name, caps := range map[string]func(*connectors.Capabilities){"replaced": nil, "deltas": withSetDeltas} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, caps)
			acme.setLabels(a, "old")
			w.runUntilIdle()
			acme.setLabels(a, "old", "red")
			globex.setLabels(b, "blue", "private")
			w.runUntilIdle()
			acme.wantLabels(a, "blue", "red")
			globex.wantLabels(b, "blue", "private", "red")
			if len(w.hub.lostValues) > 0 {
				t.Errorf("conflicts %v", w.hub.lostValues)
			}
			acme.setLabels(a, "blue", "private", "red") // acme's own private label
			w.runUntilIdle()
			globex.setLabels(b, "red")
			w.runUntilIdle()
			acme.wantLabels(a, "private", "red")
		})
	}
}

// A user adds a label between the agent's read and its write.
func TestLabelAddedDuringWriteIsKept(t *testing.T) {
	t.Parallel()
	for name, caps := range map[string]func(*connectors.Capabilities){"replaced": nil, "deltas": withSetDeltas} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, caps)
			acme.setLabels(a, "red")
			acme.observe(a)
			for acme.publish() {
			}
			globex.runUntilWrite(b)
			globex.setLabels(b, "blue")
			w.runUntilIdle()
			acme.wantLabels(a, "blue", "red")
			globex.wantLabels(b, "blue", "red")
		})
	}
}

// In a case-folding system, two elements share one label. It is removed with the last of them.
func TestCaseFoldedLabelRepresentsTwoElements(t *testing.T) {
	t.Parallel()
	for _, undeclared := range []bool{false, true} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		globex.sys.SetFaults(lowercasesLabels)
		if sys := globex.cfg.Systems["desk"]; !undeclared {
			sys.Capabilities = globex.sys.Capabilities()
			globex.cfg.Systems["desk"] = sys
		}
		acme.setLabels(a, "Bug")
		w.runUntilIdle()
		globex.wantLabels(b, "bug")
		writes := w.writes()
		acme.setLabels(a, "Bug", "bug")
		w.runUntilIdle()
		globex.wantLabels(b, "bug")
		acme.setLabels(a, "Bug")
		w.runUntilIdle()
		globex.wantLabels(b, "bug")
		acme.wantLabels(a, "Bug") // no echo
		acme.setLabels(a, "Bug", "bug")
		w.runUntilIdle()
		acme.setLabels(a, "bug")
		w.runUntilIdle()
		globex.wantLabels(b, "bug")
		if n := w.writes() - writes; n != 0 {
			t.Errorf("undeclared %t: %d writes although the label stayed, want none", undeclared, n)
		}
		acme.setLabels(a, "Bug", "bug")
		w.runUntilIdle()
		globex.setLabels(b)
		w.runUntilIdle()
		acme.wantLabels(a)
	}
}

// A label that the system respelled during a create is removed with the element that it represents.
func TestLabelRespelledByCreateCanBeRemoved(t *testing.T) {
	t.Parallel()
	for _, undeclared := range []bool{false, true} {
		w, acme, globex, _, _ := newSharedTicket(t, nil)
		globex.sys.SetFaults(lowercasesLabels)
		if sys := globex.cfg.Systems["desk"]; !undeclared {
			sys.Capabilities = globex.sys.Capabilities()
			globex.cfg.Systems["desk"] = sys
		}
		a := acme.sys.Create("jane", map[string]value.Value{"title": value.Text("new"), "labels": listOf("Big One")}, time.Time{})
		w.runUntilIdle()
		b := globex.counterpart(acme, a)
		globex.wantLabels(b, "big one")
		acme.setLabels(a)
		w.runUntilIdle()
		acme.wantLabels(a)
		globex.wantLabels(b)
	}
}

// A label that violates the pact is held alone, and removing it closes the hold.
func TestOneElementIsHeldAlone(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	for _, s := range w.sites {
		p := tickets()
		pactField(p, "labels").MaxLength = 5
		s.cfg.Pacts["ops"] = p
	}
	acme.setLabels(a, "red", "much too long")
	w.runUntilIdle()
	globex.wantLabels(b, "red")
	if len(acme.holds()) != 1 {
		t.Fatalf("holds %+v", acme.holds())
	}
	acme.setLabels(a, "red")
	w.runUntilIdle()
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// An operator relinks two records whose labels both changed while they were unlinked.
func TestSetInitialSync(t *testing.T) {
	t.Parallel()
	for policy, want := range map[model.InitialSyncPolicy][]string{
		"": {"both", "here", "there"}, model.InitialSyncLocal: {"both", "here"}, model.InitialSyncPact: {"both", "there"},
	} {
		t.Run(string(policy), func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			id := acme.recordOf(a)
			acme.unlink(id, a)
			globex.setLabels(b, "both", "there")
			for globex.list(); globex.work() || globex.publish(); {
			}
			acme.setLabels(a, "both", "here")
			sys := acme.cfg.Systems["desk"]
			sys.OnInitialSync = policy
			acme.cfg.Systems["desk"] = sys
			w.runUntilIdle()
			acme.link(id, a)
			w.runUntilIdle()
			acme.wantLabels(a, want...)
			globex.wantLabels(b, want...)
			if len(w.hub.lostValues) > 0 {
				t.Errorf("conflicts %v", w.hub.lostValues)
			}
		})
	}
}

// The agent's own write empties the local set. That does not decide the element that is held.
func TestSetMismatchStaysHeldWhenSetBecomesEmpty(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	id := acme.recordOf(a)
	acme.unlink(id, a)
	globex.setLabels(b, "both", "there")
	acme.setLabels(a, "both")
	sys := acme.cfg.Systems["desk"]
	sys.OnInitialSync = model.InitialSyncHold
	acme.cfg.Systems["desk"] = sys
	w.runUntilIdle()
	acme.link(id, a)
	w.runUntilIdle()
	globex.setLabels(b, "there")
	w.runUntilIdle()
	acme.edit(a, "title", "causes another read")
	w.runUntilIdle()
	acme.wantLabels(a)
	if h := acme.holds(); len(h) != 1 {
		t.Errorf("holds %+v", h)
	}
}

func TestAdaptedLabelDoesNotFlowBack(t *testing.T) {
	t.Parallel()
	for _, deltas := range [][]string{nil, {"labels"}} {
		caps := memory.All()
		caps.Deltas = deltas
		const rules = "title: title, labels: labels"
		w, acme, globex := newYAMLWorld(t, 1, caps, "labels: {type: set<text>}", rules, rules)
		globex.loadBinding(rules, connectors.FieldSchema{Name: "labels", Syntax: connectors.Syntax{Space: "_", Lower: true}})
		a, b := w.share()
		want := func(atAcme []string, atGlobex ...string) {
			t.Helper()
			w.runUntilIdle()
			acme.wantLabels(a, atAcme...)
			globex.wantLabels(b, atGlobex...)
			globex.wantHoldCodes()
		}
		acme.setLabels(a, "Needs Review", "On Site", "needs review")
		want([]string{"Needs Review", "On Site", "needs review"}, "needs_review", "on_site")
		globex.loseStore()
		want([]string{"Needs Review", "On Site", "needs review"}, "needs_review", "on_site")
		acme.setLabels(a, "Needs Review", "On Site")
		want([]string{"Needs Review", "On Site"}, "needs_review", "on_site")
		globex.setLabels(b, "needs_review")
		want([]string{"Needs Review"}, "needs_review")
		acme.setLabels(a)
		want(nil)
	}
}
