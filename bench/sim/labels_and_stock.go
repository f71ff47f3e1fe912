package sim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// label is the ground truth of a unique label that a user added to a record.
type label struct {
	marker    string
	place     place
	removedAt []place // where users removed it
	// raced is set if the label changed while all labels of the record were emitted again. The pact
	// then decides whether it is expected.
	raced bool
}

// localLabel is the label that one of the bindings does not share.
const localLabel = "vip"

// changeLabels adds a new label to a record, or removes one.
func (w *world) changeLabels(p place, rec *connectors.Record) {
	name := p.system.profile.Labels
	var now []value.Value
	for i := range rec.Fields[name].Len() {
		now = append(now, rec.Fields[name].At(i))
	}
	switch {
	case len(now) > 0 && w.rng.IntN(3) == 0:
		i := w.rng.IntN(len(now))
		for _, t := range w.truth.labels {
			if t.marker == marker(now[i]) {
				t.removedAt = append(t.removedAt, p)
			}
		}
		now = slices.Delete(now, i, i+1)
	case p.system.profile.HasLocalLabel && w.rng.IntN(6) == 0:
		now = append(now, value.Text(localLabel))
	default:
		t := &label{marker: w.truth.newMarker(), place: p}
		w.truth.labels = append(w.truth.labels, t)
		now = append(now, value.Text([]string{"", "Label ", " "}[w.rng.IntN(3)]+t.marker))
	}
	w.set(p, name, value.List(now...))
}

// initialStock is the value of the counter field in a new record.
const initialStock = 10

// changeStock adds a random delta to a record's counter field, the stock.
func (w *world) changeStock(p place, rec *connectors.Record) {
	observed := rec.Fields[p.system.profile.Stock]
	if observed.IsNull() {
		return // not synced to this system yet
	}
	delta := int64(w.rng.IntN(9) - 4)
	w.truth.stockDeltas[p] += delta
	w.set(p, p.system.profile.Stock, value.Int(observed.AsInt()+delta))
}

// canWriteSafely reports whether an agent can write a set or counter field without overwriting
// users' edits.
func (sys *system) canWriteSafely(local string) bool {
	c := sys.mem.Capabilities()
	return c.Conditional || slices.Contains(c.Deltas, local) || local == sys.profile.Stock && sys.hasHistory(local)
}

// checkLabels checks that each label is in every system, or in none if a user removed it. A removed
// label may return if a write had an unknown outcome in a system without a history, because the
// agent cannot distinguish the removal from a write of the label that was never applied.
func (f *finalState) checkLabels() {
	observed := map[*label]int{} // all systems must agree, whatever the outcome
	for _, t := range f.truth.labels {
		id, known := f.ids[t.place]
		if !known || f.deleted[id] || f.truth.deleted[t.place] || id == f.mergeSource {
			continue
		}
		removed := len(t.removedAt) > 0
		// A removal counts only if its record still exists: otherwise no agent may have seen it.
		mustBeAbsent := !f.labelWritesAmbiguous() && slices.ContainsFunc(t.removedAt, func(p place) bool { return !f.truth.deleted[p] })
		disputed := f.isLabelMismatchHeld(id, t)
		if t.raced || disputed {
			removed = !f.hasLabel(id, t)
			mustBeAbsent = removed
		}
		for _, sys := range f.systems {
			key := f.links[sys][id]
			if f.truth.deleted[place{sys, key}] || !sys.canWriteSafely(sys.profile.Labels) || f.unlinkedPlace == (place{sys, key}) ||
				f.isNeverCopied(sys, id) || disputed && f.mismatchPlace.system == sys {
				continue
			}
			rec, _ := sys.mem.Get(key)
			n := strings.Count(strings.ToLower(fmt.Sprint(rec.Fields[sys.profile.Labels])), t.marker)
			if n > 1 || n == 1 && mustBeAbsent || n == 0 && !removed {
				f.fail("no lost update", f.traceFilter(id, t.marker), "label %s of %s (removed: %v) appears %d times in %s",
					t.marker, t.place.system.recordName(t.place.key), removed, n, sys.recordName(key))
			}
			if other, ok := observed[t]; ok && other != n {
				f.fail("convergence", f.traceFilter(id, t.marker), "label %s appears %d times in %s, and %d times elsewhere",
					t.marker, n, sys.recordName(key), other)
			}
			observed[t] = n
			if !sys.profile.HasLocalLabel && strings.Contains(fmt.Sprint(rec.Fields[sys.profile.Labels]), localLabel) {
				f.fail("privacy", f.traceFilter(id), "%s has a label that must not be shared", sys.recordName(key))
			}
		}
	}
}

// hasLabel reports whether a record has the label in the pact.
func (f *finalState) hasLabel(id crdt.RecordID, t *label) bool {
	for key, r := range f.registers {
		if _, element := key.Field.ElementOf(); element && key.Record == id {
			if v, err := f.open(r.Op); err == nil && marker(v) == t.marker {
				return true
			}
		}
	}
	return false
}

// labelWritesAmbiguous reports whether a system without a label history had a failed write or an
// agent crash.
func (f *finalState) labelWritesAmbiguous() bool {
	return slices.ContainsFunc(f.systems, func(sys *system) bool {
		return !sys.hasHistory(sys.profile.Labels) && (sys.failedWrites > 0 || sys.agent.crashes > 0)
	})
}

// checkStock checks that the stock in every system includes all deltas, unless the field is held.
func (f *finalState) checkStock() {
	deltas := map[crdt.RecordID]int64{}
	for p, delta := range f.truth.stockDeltas {
		deltas[f.ids[p]] += delta
	}
	for _, id := range f.records {
		if f.deleted[id] || id == f.mergeSource || slices.ContainsFunc(f.systems, func(sys *system) bool {
			_, held := f.holds[sys][sharedField{id, "stock"}]
			return held || f.truth.deleted[place{sys, f.links[sys][id]}]
		}) {
			continue
		}
		for _, sys := range f.systems {
			rec, _ := sys.mem.Get(f.links[sys][id])
			want := initialStock + deltas[id]
			if got := rec.Fields[sys.profile.Stock]; sys.canWriteSafely(sys.profile.Stock) && f.unlinkedPlace != (place{sys, rec.Key}) && !got.Equal(value.Int(want)) {
				f.fail("no lost update", f.traceFilter(id), "%s has stock %s, want %d", sys.recordName(rec.Key), got, want)
			}
		}
	}
}

// in reports whether a record of sys has the label.
func (t *label) in(sys *system, rec *connectors.Record) bool {
	return strings.Contains(fmt.Sprint(rec.Fields[sys.profile.Labels]), t.marker)
}
