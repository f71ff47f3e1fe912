package sim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// tag is one label that somebody put on a record, once.
type tag struct {
	id    string
	place place
	taken []place // where somebody who saw it took it off
	// raced: it was put on or taken off while a person stated all labels anew. The pact decides.
	raced bool
}

// vip is the label that one of the bindings keeps at home.
const vip = "vip"

// label puts a new label on a record, or takes one off that is shown there.
func (w *world) label(p place, rec *connectors.Record) {
	name := p.desk.words.labels
	var now []value.Value
	for i := range rec.Fields[name].Len() {
		now = append(now, rec.Fields[name].At(i))
	}
	switch {
	case len(now) > 0 && w.rng.IntN(3) == 0:
		i := w.rng.IntN(len(now))
		for _, t := range w.truth.tags {
			if t.id == marker(now[i]) {
				t.taken = append(t.taken, p)
			}
		}
		now = slices.Delete(now, i, i+1)
	case p.desk.words.vip && w.rng.IntN(6) == 0:
		now = append(now, value.Text(vip))
	default:
		t := &tag{id: w.truth.mark(), place: p}
		w.truth.tags = append(w.truth.tags, t)
		now = append(now, value.Text([]string{"", "Label ", " "}[w.rng.IntN(3)]+t.id))
	}
	w.save(p, map[string]value.Value{name: value.List(now...)})
}

// stockFirst is what every record has on stock when it is made.
const stockFirst = 10

// move takes something from a record's stock, or adds to it.
func (w *world) move(p place, rec *connectors.Record) {
	shown := rec.Fields[p.desk.words.stock]
	if shown.IsNull() {
		return // it was not brought here yet
	}
	by := int64(w.rng.IntN(9) - 4)
	w.truth.moved[p] += by
	w.save(p, map[string]value.Value{p.desk.words.stock: value.Int(shown.AsInt() + by)})
}

// takes reports whether an agent may write a set or a number of the system without
// running over people.
func (d *desk) takes(local string) bool {
	c := d.sys.Capabilities()
	return c.Conditional || slices.Contains(c.Deltas, local) || local == d.words.stock && d.remembers(local)
}

// tagged checks that a label is in every system, or in none once somebody took it
// off who saw it. A system without history cannot tell that from a write of the label
// that never came.
func (f *final) tagged() {
	shown := map[*tag]int{} // whatever became of a label, all systems agree
	for _, t := range f.truth.tags {
		id, known := f.ids[t.place]
		if !known || f.deleted[id] || f.truth.deleted[t.place] || id == f.follower {
			continue
		}
		taken := len(t.taken) > 0
		// What was done in a record that is deleted now, no agent may have come to see.
		sure := !f.forgetful() && slices.ContainsFunc(t.taken, func(p place) bool { return !f.truth.deleted[p] })
		disputed := f.disputed(id, t)
		if t.raced || disputed {
			taken = !f.labelled(id, t)
			sure = taken
		}
		for _, d := range f.desks {
			key := f.links[d][id]
			if f.truth.deleted[place{d, key}] || !d.takes(d.words.labels) || f.apart == (place{d, key}) || disputed && f.asked.desk == d {
				continue
			}
			rec, _ := d.sys.Get(key)
			n := strings.Count(strings.ToLower(fmt.Sprint(rec.Fields[d.words.labels])), t.id)
			if n > 1 || n == 1 && sure || n == 0 && !taken {
				f.fail("2 no lost update", f.names(id, t.id), "label %s of %s, taken off %v, is %d times in %s", t.id, t.place.desk.at(t.place.key), taken, n, d.at(key))
			}
			if other, ok := shown[t]; ok && other != n {
				f.fail("1 convergence", f.names(id, t.id), "label %s is %d times in %s, and %d times elsewhere", t.id, n, d.at(key), other)
			}
			shown[t] = n
			if !d.words.vip && strings.Contains(fmt.Sprint(rec.Fields[d.words.labels]), vip) {
				f.fail("14 privacy", f.names(id), "%s shows a label that stays at home", d.at(key))
			}
		}
	}
}

// labelled reports whether the pact has a label on a record.
func (f *final) labelled(id crdt.RecordID, t *tag) bool {
	for key, r := range f.registers { // any of them
		if _, element := key.Field.ElementOf(); element && key.Record == id {
			if v, err := crdt.OpenPlain(r.Op.Value); err == nil && marker(v) == t.id {
				return true
			}
		}
	}
	return false
}

// forgetful reports whether a system that was written in doubt has no history of
// its labels.
func (f *final) forgetful() bool {
	return slices.ContainsFunc(f.desks, func(d *desk) bool {
		return !d.remembers(d.words.labels) && (d.doubts > 0 || d.agent.crashes > 0)
	})
}

// counted checks that every system shows the sum of all movements, unless a person
// is asked.
func (f *final) counted() {
	moved := map[crdt.RecordID]int64{}
	for p, by := range f.truth.moved {
		moved[f.ids[p]] += by
	}
	for _, id := range f.records {
		if f.deleted[id] || id == f.follower || slices.ContainsFunc(f.desks, func(d *desk) bool {
			_, held := f.holds[d][heldAt{id, "stock"}]
			return held || f.truth.deleted[place{d, f.links[d][id]}]
		}) {
			continue
		}
		for _, d := range f.desks {
			rec, _ := d.sys.Get(f.links[d][id])
			want := stockFirst + moved[id]
			if got := rec.Fields[d.words.stock]; d.takes(d.words.stock) && f.apart != (place{d, rec.Key}) && !got.Equal(value.Int(want)) {
				f.fail("2 no lost update", f.names(id), "%s has %s on stock, the movements make %d", d.at(rec.Key), got, want)
			}
		}
	}
}
