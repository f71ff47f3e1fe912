package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// label is one label that somebody added once.
type label struct {
	by    *site
	key   connectors.Key
	taken bool // somebody who saw it took it out
}

// label lets somebody add a label that never was, or take out one that he sees.
func (w *world) label(s *site, key connectors.Key, shown value.Value) {
	now := texts(shown)
	if len(now) > 0 && w.rng.IntN(3) == 0 {
		i := w.rng.IntN(len(now))
		w.logf("%s user takes %s off %s", s.name, now[i], key)
		if l := w.labels[strings.ToLower(now[i])]; l != nil {
			l.taken = true
		}
		now = slices.Delete(now, i, i+1)
	} else {
		name := fmt.Sprintf("L%d", w.editCount)
		w.labels[strings.ToLower(name)] = &label{by: s, key: key}
		w.logf("%s user puts %s on %s", s.name, name, key)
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

// checkLabels asks of every label whether it is everywhere, or nowhere once
// somebody who saw it took it out.
func (w *world) checkLabels() {
	for _, s := range w.sites {
		shown := map[string]bool{}
		for _, key := range s.sys.Keys() {
			rec, _ := s.sys.Get(key)
			for _, text := range texts(rec.Fields["labels"]) {
				shown[strings.ToLower(text)] = true
			}
		}
		for name, l := range w.labels {
			if shown[name] == l.taken {
				w.fatalf("label %s of %s on %s, taken out %v, is shown by %s: %v", name, l.by.name, l.key, l.taken, s.name, shown[name])
			}
		}
	}
}

func (s *site) tag(key connectors.Key, labels ...string) {
	s.w.t.Helper()
	s.w.now += 1000
	s.w.must(s.sys.Edit("jane", key, map[string]value.Value{"labels": listOf(labels...)}, time.Time{}))
}

func (s *site) tagged(key connectors.Key, want ...string) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	if got := texts(rec.Fields["labels"]); !slices.Equal(got, want) {
		s.w.fatalf("%s shows labels %q, want %q", s.name, got, want)
	}
}

// moves lets a system add and remove elements; without it a set is replaced.
func moves(c *connectors.Capabilities) { c.Deltas = []string{"labels"} }

func TestLabelsOfTwoPeopleAreBothKept(t *testing.T) {
	for name, caps := range map[string]func(*connectors.Capabilities){"replaced": nil, "moved": moves} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, caps)
			acme.tag(a, "old")
			w.runUntilIdle()
			acme.tag(a, "old", "red")
			globex.tag(b, "blue", "private")
			w.runUntilIdle()
			acme.tagged(a, "blue", "red")
			globex.tagged(b, "blue", "private", "red")
			if len(w.hub.lost) > 0 {
				t.Errorf("conflicts %v", w.hub.lost)
			}
			acme.tag(a, "blue", "private", "red") // a private one of its own
			w.runUntilIdle()
			globex.tag(b, "red")
			w.runUntilIdle()
			acme.tagged(a, "private", "red")
		})
	}
}

// Somebody adds a label between our read and our write.
func TestLabelAddedBesideOurWrite(t *testing.T) {
	for name, caps := range map[string]func(*connectors.Capabilities){"replaced": nil, "moved": moves} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, caps)
			acme.tag(a, "red")
			acme.observe(a)
			for acme.publish() {
			}
			globex.runUntilWrite(b)
			globex.tag(b, "blue")
			w.runUntilIdle()
			acme.tagged(a, "blue", "red")
			globex.tagged(b, "blue", "red")
		})
	}
}

// A system that can neither add an element nor guard the whole set is not written.
func TestSetsAreNeverWrittenBlindly(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.Conditional = false })
	acme.tag(a, "red")
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteUpdate, 0)
	globex.tag(b, "blue")
	w.runUntilIdle()
	if v, err := crdt.OpenPlain(acme.register(a, crdt.ElementField("ops", "labels", "blue")).Op.Value); err != nil || v.AsText() != "blue" {
		t.Errorf("%v (%v)", v, err)
	}
}

// Two registers show as one label, which leaves with the last of them.
func TestRule13OneLabelShowsTwoRegisters(t *testing.T) {
	for _, silent := range []bool{false, true} {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		globex.sys.SetFaults(lowercasesLabels)
		if sys := globex.cfg.Systems["desk"]; !silent {
			sys.Capabilities = globex.sys.Capabilities()
			globex.cfg.Systems["desk"] = sys
		}
		acme.tag(a, "Bug")
		w.runUntilIdle()
		globex.tagged(b, "bug")
		acme.tag(a, "Bug", "bug")
		w.runUntilIdle()
		globex.tagged(b, "bug")
		acme.tag(a, "Bug")
		w.runUntilIdle()
		globex.tagged(b, "bug")
		acme.tagged(a, "Bug") // no echo came back
		acme.tag(a, "Bug", "bug")
		w.runUntilIdle()
		acme.tag(a, "bug")
		w.runUntilIdle()
		globex.tagged(b, "bug")
		acme.tag(a, "Bug", "bug")
		w.runUntilIdle()
		globex.tag(b)
		w.runUntilIdle()
		acme.tagged(a)
	}
}

// A label that came with the record, and that the system spells in its own way, leaves
// with the one that it is an image of: nobody wrote it there.
func TestRespelledLabelOfACreateLeaves(t *testing.T) {
	for _, silent := range []bool{false, true} {
		w, acme, globex, _, _ := newSharedTicket(t, nil)
		globex.sys.SetFaults(lowercasesLabels)
		if sys := globex.cfg.Systems["desk"]; !silent {
			sys.Capabilities = globex.sys.Capabilities()
			globex.cfg.Systems["desk"] = sys
		}
		a := acme.sys.Create("jane", map[string]value.Value{"title": value.Text("new"), "labels": listOf("Big One")}, time.Time{})
		w.runUntilIdle()
		b := globex.counterpart(acme, a)
		globex.tagged(b, "big one")
		acme.tag(a)
		w.runUntilIdle()
		acme.tagged(a)
		globex.tagged(b)
	}
}

func TestOversizeSetIsHeld(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.tag(a, "red")
	w.runUntilIdle()
	var many []string
	for i := range 1001 {
		many = append(many, fmt.Sprint("l", i))
	}
	acme.tag(a, many...)
	w.runUntilIdle()
	if h := acme.holds()["labels"]; h.Code != "set.oversize" {
		t.Fatalf("holds %+v", acme.holds())
	}
	globex.tagged(b, "red")
	acme.tag(a, "blue")
	w.runUntilIdle()
	globex.tagged(b, "blue")
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// A label that the pact does not allow waits alone, and its hold goes with it.
func TestOneElementIsHeldAlone(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	for _, s := range w.sites {
		p := tickets()
		p.Fields[2].MaxLength = 5
		s.cfg.Pacts["ops"] = p
	}
	acme.tag(a, "red", "much too long")
	w.runUntilIdle()
	globex.tagged(b, "red")
	if len(acme.holds()) != 1 {
		t.Fatalf("holds %+v", acme.holds())
	}
	acme.tag(a, "red")
	w.runUntilIdle()
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
}

// Two records are tied by hand; both systems went on while they were apart.
func TestSetsMeet(t *testing.T) {
	for policy, want := range map[core.InitialSyncPolicy][]string{
		"": {"both", "here", "there"}, core.InitialSyncLocal: {"both", "here"}, core.InitialSyncPact: {"both", "there"},
	} {
		t.Run(string(policy), func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			id := acme.recordOf(a)
			acme.unlink(id, a)
			globex.tag(b, "both", "there")
			for globex.list(); globex.work() || globex.publish(); {
			}
			acme.tag(a, "both", "here")
			sys := acme.cfg.Systems["desk"]
			sys.OnInitialSync = policy
			acme.cfg.Systems["desk"] = sys
			w.runUntilIdle()
			acme.link(id, a)
			w.runUntilIdle()
			acme.tagged(a, want...)
			globex.tagged(b, want...)
			if len(w.hub.lost) > 0 {
				t.Errorf("conflicts %v", w.hub.lost)
			}
		})
	}
}
