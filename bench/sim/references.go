package sim

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// parentEdit records that a user set the parent of a record. An empty key clears it.
type parentEdit struct {
	place  place
	parent connectors.Key
}

// pickParent returns the parent of a new record, or "" for none.
func (w *world) pickParent(sys *system) connectors.Key {
	keys := sys.editableKeys()
	if !w.plan.Policies.References || len(keys) == 0 || w.rng.IntN(3) == 0 {
		return ""
	}
	return oneOf(w, keys)
}

// setParent sets the parent of a record to any record, including itself, or clears it.
func (w *world) setParent(p place, rec *connectors.Record) {
	name := p.system.profile.Parent
	next := parentEdit{place: p}
	if keys := p.system.editableKeys(); w.rng.IntN(5) > 0 {
		next.parent = oneOf(w, keys)
	}
	if rec.Fields[name].AsText() == string(next.parent) {
		return // not an observable change
	}
	w.truth.parentEdits = append(w.truth.parentEdits, next)
	v := value.Text(string(next.parent))
	if next.parent == "" {
		v = value.Null()
	}
	w.set(p, name, v)
}

// parentOf returns the parent of a record in the pact, or zero.
func (f *finalState) parentOf(id crdt.RecordID) (parent crdt.RecordID) {
	r := f.registers[crdt.Key{Pact: scenario.PactName, Type: f.config.Pact.Record, Record: id, Field: "parent"}]
	if r == nil {
		return parent
	}
	v, err := f.open(r.Op)
	if err != nil {
		f.fail("hub", f.traceFilter(id), "%s: %v", r.Op.Key, err)
	}
	copy(parent[:], v.AsBytes())
	return parent
}

// isDanglingRef reports whether a hold on the parent field is justified: the record or its parent
// was deleted in some system, possibly before it was shared.
func (f *finalState) isDanglingRef(sys *system, h *model.Hold) bool {
	if h.Field != "parent" {
		return false
	}
	if f.deleted[h.Record] || f.truth.deleted[place{sys, f.links[sys][h.Record]}] {
		return true
	}
	if h.Outgoing {
		rec, _ := sys.mem.Get(f.links[sys][h.Record])
		return f.truth.deleted[place{sys, connectors.Key(rec.Fields[sys.profile.Parent].AsText())}]
	}
	parent := f.parentOf(h.Record)
	return f.deleted[parent] || f.truth.deleted[place{sys, f.links[sys][parent]}] || f.isNeverCopied(sys, parent)
}

// linkedID returns the shared record that a local one is linked to, or was until the agent deleted
// it.
func (f *finalState) linkedID(sys *system, key connectors.Key) (id crdt.RecordID) {
	sys.agent.view(func(tx store.Tx) (err error) {
		id, _, err = shadow.ByKey(tx, sys.name, key)
		return err
	})
	return id
}

// checkParents checks that each record has the same parent in every system, and that a parent that
// was set only once is kept.
func (f *finalState) checkParents() {
	edits := map[crdt.RecordID][]parentEdit{}
	for _, e := range f.truth.parentEdits {
		id := f.ids[e.place]
		edits[id] = append(edits[id], e)
	}
	for _, id := range f.records {
		if f.deleted[id] {
			continue
		}
		want, held := f.parentOf(id), false
		for _, sys := range f.systems {
			key := f.links[sys][id]
			if _, hasHold := f.holds[sys][sharedField{id, "parent"}]; hasHold || f.truth.deleted[place{sys, key}] || f.isNeverCopied(sys, id) {
				held = true
				continue
			}
			rec, _ := sys.mem.Get(key)
			observed := connectors.Key(rec.Fields[sys.profile.Parent].AsText())
			if got := f.linkedID(sys, observed); got != want {
				f.fail("convergence", f.traceFilter(id), "%s has parent %q (%s), but the register has %s",
					sys.recordName(key), observed, shortID(got), shortID(want))
			}
		}
		if all := edits[id]; len(all) == 1 && !held && f.linkedID(all[0].place.system, all[0].parent) != want {
			f.fail("no lost update", f.traceFilter(id), "the parent of %s was set to %q, but the register has %s",
				all[0].place.system.recordName(all[0].place.key), all[0].parent, shortID(want))
		}
	}
}
