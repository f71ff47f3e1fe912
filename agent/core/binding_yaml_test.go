package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// eachSystem runs a test with fully capable systems, and with systems that have no history, write
// revisions or conditional writes.
func eachSystem(t *testing.T, test func(*testing.T, connectors.Capabilities)) {
	limited := memory.All()
	limited.History, limited.WriteRevision, limited.Conditional = false, false, false
	t.Run("history", func(t *testing.T) { test(t, memory.All()) })
	t.Run("no history", func(t *testing.T) { test(t, limited) })
}

// newYAMLWorld returns a world that is configured from YAML. shared holds the pact's fields other
// than the title, and rules holds the fields of acme's and globex's bindings.
func newYAMLWorld(t *testing.T, seed uint64, caps connectors.Capabilities, shared string, rules ...string) (w *world, acme, globex *site) {
	t.Helper()
	p, findings := pactfile.Load("p.yaml", []byte("apiVersion: entente/v1\nkind: Pact\nmetadata: {name: ops, version: 1}\n"+
		"members: [acme, globex]\nrecord: ticket\nfields: {title: {type: text, required: true, writers: [acme, globex]}, "+shared+"}"))
	if p == nil {
		t.Fatal(findings)
	}
	w = newWorld(t, seed, caps)
	for i, s := range w.sites {
		s.cfg.Pacts["ops"] = p
		s.loadBinding(rules[i])
	}
	return w, w.sites[0], w.sites[1]
}

// loadBinding sets the site's binding from YAML, with the formats and limits of the given fields.
func (s *site) loadBinding(rules string, schema ...connectors.FieldSchema) {
	b, findings := binding.Load("b.yaml", []byte("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: ops\n"+
		"system: {name: desk}\nfields: {"+rules+"}"), s.cfg.Pacts["ops"])
	if b == nil {
		s.w.t.Fatal(findings)
	}
	sys := s.cfg.Systems["desk"]
	b = b.ForSystem(connectors.Schema{Fields: schema}, sys.Capabilities)
	sys.Binding, sys.Derived = b, binding.Derived(b)
	s.cfg.Systems["desk"] = sys
}

// share creates the world's first ticket at acme and waits for its copy.
func (w *world) share(pairs ...string) (a, b connectors.Key) {
	w.t.Helper()
	a = w.sites[0].sys.Create("jane", textFields(append(pairs, "title", "printer")...), time.Time{})
	w.runUntilIdle()
	keys := w.sites[1].sys.Keys()
	if len(keys) != 1 {
		w.fatalf("globex has %d tickets", len(keys))
	}
	return a, keys[0]
}

// losers returns the texts that lost a conflict.
func (w *world) losers() (texts []string) {
	for key, r := range w.hub.registers {
		if key.Field.IsConflict() {
			lost, err := crdt.DecodeConflict(&r.Op)
			w.must(err)
			v, err := openOp(lost.Loser)
			w.must(err)
			texts = append(texts, v.AsText())
		}
	}
	return texts
}

// Each side receives the other's ticket number. A site that sends only its number shares no
// records.
func TestTicketNumbersAreExchanged(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newYAMLWorld(t, 1, caps, "ours: {type: text, writer: acme}, theirs: {type: text, writer: globex}",
			"title: title, ours: {field: $number, direction: send}, theirs: {field: description, direction: receive}",
			"title: {field: title, direction: receive}, theirs: {field: $number, direction: send}, ours: {field: description, direction: receive}")
		globex.sys.Create("joe", textFields("title", "our own"), time.Time{})
		a := acme.sys.Create("jane", textFields("title", "printer"), time.Time{})
		w.runUntilIdle()
		acme.wantField(a, "description", "T-2")
		globex.wantField("2", "description", "T-1")
		shared := acme.register(a, "title").Op.Key.Record
		for key := range w.hub.registers {
			if key.Field == "theirs" && key.Record != shared {
				t.Error("globex's own ticket was shared")
			}
		}
	})
}
