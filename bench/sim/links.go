package sim

import (
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// link is what somebody said once of a record: which one it belongs to, "" for none.
type link struct {
	place  place
	parent connectors.Key
}

// parent is what a new record belongs to, "" for nothing.
func (w *world) parent(d *desk) connectors.Key {
	keys := d.workable()
	if !w.plan.terms.links || len(keys) == 0 || w.rng.IntN(3) == 0 {
		return ""
	}
	return keys[w.rng.IntN(len(keys))]
}

// belong says of a record which one it belongs to, which may be itself, or that it
// belongs to none.
func (w *world) belong(p place, rec *connectors.Record) {
	name := p.desk.words.parent
	next := link{place: p}
	if keys := p.desk.workable(); w.rng.IntN(5) > 0 {
		next.parent = keys[w.rng.IntN(len(keys))]
	}
	if rec.Fields[name].AsText() == string(next.parent) {
		return // nobody could see that
	}
	w.truth.links = append(w.truth.links, next)
	v := value.Text(string(next.parent))
	if next.parent == "" {
		v = value.Null()
	}
	w.save(p, map[string]value.Value{name: v})
}

// parentOf returns what the pact says that a record belongs to, zero for nothing.
func (f *final) parentOf(id crdt.RecordID) (parent crdt.RecordID) {
	r := f.registers[crdt.Key{Pact: pactName, Type: f.agreed.pact.Record, Record: id, Field: "parent"}]
	if r == nil {
		return parent
	}
	v, err := crdt.OpenPlain(r.Op.Value)
	if err != nil {
		f.fail("hub", f.names(id), "%s: %v", r.Op.Key, err)
	}
	copy(parent[:], v.AsBytes())
	return parent
}

// loose reports whether a hold of a link is explained: the record was deleted, or what
// it names was, here or elsewhere, maybe before anybody heard of it.
func (f *final) loose(d *desk, h *holds.Hold) bool {
	if h.Field != "parent" {
		return false
	}
	if f.deleted[h.Record] || f.truth.deleted[place{d, f.links[d][h.Record]}] {
		return true
	}
	if h.Outgoing {
		rec, _ := d.sys.Get(f.links[d][h.Record])
		return f.truth.deleted[place{d, connectors.Key(rec.Fields[d.words.parent].AsText())}]
	}
	parent := f.parentOf(h.Record)
	return f.deleted[parent] || f.truth.deleted[place{d, f.links[d][parent]}]
}

// standsFor returns the record of the pact that a local one is, or was before its agent
// deleted it.
func (f *final) standsFor(d *desk, key connectors.Key) (id crdt.RecordID) {
	d.agent.view(func(tx store.Tx) (err error) {
		id, _, err = shadow.ByKey(tx, d.name, key)
		return err
	})
	return id
}

// belongs checks that a record belongs to the same one everywhere, each system naming
// its own, and that what was said once of a record stands.
func (f *final) belongs() {
	said := map[crdt.RecordID][]link{}
	for _, l := range f.truth.links {
		id := f.ids[l.place]
		said[id] = append(said[id], l)
	}
	for _, id := range f.records {
		if f.deleted[id] {
			continue
		}
		want, held := f.parentOf(id), false
		for _, d := range f.desks {
			key := f.links[d][id]
			if _, waits := f.holds[d][heldAt{id, "parent"}]; waits || f.truth.deleted[place{d, key}] {
				held = true
				continue
			}
			rec, _ := d.sys.Get(key)
			shown := connectors.Key(rec.Fields[d.words.parent].AsText())
			if got := f.standsFor(d, shown); got != want {
				f.fail("1 convergence", f.names(id), "%s belongs to %q, which is %s; the register is %s", d.at(key), shown, short(got), short(want))
			}
		}
		if all := said[id]; len(all) == 1 && !held && f.standsFor(all[0].place.desk, all[0].parent) != want {
			f.fail("2 no lost update", f.names(id), "%s was said to belong to %q, the register is %s", all[0].place.desk.at(all[0].place.key), all[0].parent, short(want))
		}
	}
}
