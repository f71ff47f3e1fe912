package sim

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// drawRecovery gives half of the worlds that have no other sequel the recovery of a store.
// Unlike a restore in the middle of a run, it asks nothing of the system's capabilities.
func (p *plan) drawRecovery(seed uint64) {
	if p.sequel == "" && !p.torn && p.goesOn() && chance(seed, 1<<52).IntN(2) == 0 {
		p.sequel = sequelRecovered
	}
}

// outage records what people changed while an agent was stopped. The world was at rest
// before, so a field that was edited in at most one system has no conflict.
type outage struct {
	before  *final
	editors map[heldAt][]*desk
	shown   map[place]connectors.Record // at the end of the outage
}

// recovered copies an agent's store, lets work go on, and stops the agent. People keep working,
// and some set a field back to what it showed in the copy. The agent then starts on the copy, or
// with no store at all.
func (f *final) recovered(d *desk) {
	a := d.agent
	if f.rng.IntN(2) == 0 {
		f.gust(nil) // the copy has work in progress
	}
	backup := a.store.(*store.Memory).Clone()
	old := f.focused()
	if f.rng.IntN(2) == 0 {
		f.storm(nil)
	} else {
		f.receiveOnly(a)
	}
	o := f.stopAgent(a, old)
	if f.rng.IntN(3) == 0 {
		a.loseDisk()
	} else {
		a.goBack(backup)
	}
	f.rest()
	after := f.judge()
	after.checkNoFalseConflict(o)
	after.checkNoOverwrittenEdit(o)
}

// focused returns the records that people work on in a sequel.
func (f *final) focused() map[place]connectors.Record {
	records := map[place]connectors.Record{}
	for _, d := range f.desks {
		for _, id := range f.focus {
			p := place{d, f.links[d][id]}
			records[p], _ = d.sys.Get(p.key)
		}
	}
	return records
}

// receiveOnly lets people work everywhere but at the systems of a, without faults.
func (f *final) receiveOnly(a *agent) {
	f.heal()
	for range 12 {
		if d := f.anyDesk(); d.agent != a {
			f.work(place{d, f.links[d][f.focus[f.rng.IntN(len(f.focus))]]})
		}
	}
	f.rest()
}

// stopAgent lets people and the other agents work while a is stopped.
func (f *final) stopAgent(a *agent, old map[place]connectors.Record) *outage {
	o := &outage{before: f.judge(), editors: map[heldAt][]*desk{}}
	f.trace.logf(f.nowMillis, "%s stops", a.site())
	a.hangUp()
	all := f.agents
	f.agents = slices.DeleteFunc(slices.Clone(all), func(other *agent) bool { return other == a })
	for i := range 8 {
		d, id := f.anyDesk(), f.focus[f.rng.IntN(len(f.focus))]
		p := place{d, f.links[d][id]}
		was, _ := d.sys.Get(p.key)
		if f.pass(1000); f.rng.IntN(3) == 0 {
			f.revert(p, was.Fields, old[p].Fields)
		} else {
			f.work(p)
		}
		now, _ := d.sys.Get(p.key)
		for _, field := range d.binding.Fields() {
			if at := (heldAt{id, field}); !sameLocals(d, field, &was, &now) && !slices.Contains(o.editors[at], d) {
				o.editors[at] = append(o.editors[at], d)
			}
		}
		if i%4 == 3 {
			f.rest()
		}
	}
	f.agents, o.shown = all, f.focused()
	return o
}

// revert sets a field back to an older value. All other edits of a text are unique, so only
// this one can look like no change to a stale store.
func (w *world) revert(p place, now, old map[string]value.Value) {
	words := p.desk.words
	names := slices.DeleteFunc([]string{words.title, words.description, words.status, words.due}, func(name string) bool {
		return now[name].Equal(old[name])
	})
	if len(names) == 0 {
		return
	}
	name := names[w.rng.IntN(len(names))]
	for _, id := range markers(now[name]) {
		w.truth.seen[id] = true
	}
	for _, id := range markers(old[name]) {
		w.truth.again[saying{p.desk.agent, id}] = true
	}
	w.save(p, map[string]value.Value{name: old[name]})
}

// sameLocals reports whether two states of a record agree in a field. Texts are compared by
// their markers, since automations rewrite them.
func sameLocals(d *desk, field crdt.Field, a, b *connectors.Record) bool {
	return !slices.ContainsFunc(d.binding.Locals(field), func(name string) bool {
		x, y := a.Fields[name], b.Fields[name]
		if slices.Contains(d.texts(), name) {
			return !slices.Equal(markers(x), markers(y))
		}
		return !x.Equal(y)
	})
}

// contested reports whether a field may have a conflict after the outage: it was edited in
// several systems, a system held its own value before, or an undeclared normalizer rewrites it.
func (o *outage) contested(at heldAt) bool {
	return len(o.editors[at]) > 1 || slices.ContainsFunc(o.before.desks, func(d *desk) bool {
		_, held := o.before.holds[d][at]
		return held || at.field == "description" && !d.declared(d.words.description)
	})
}

// checkNoFalseConflict fails on a new conflict record of a field that is not contested.
func (f *final) checkNoFalseConflict(o *outage) {
	var wrong []crdt.Key
	for key := range f.registers {
		field, lost := key.Field.ConflictOf()
		if set, element := field.ElementOf(); element {
			field = set
		}
		if lost && !f.revivesComment(key) && o.before.registers[key] == nil && key.Record != crdt.LeaseRecord() && !o.contested(heldAt{key.Record, field}) {
			wrong = append(wrong, key)
		}
	}
	if len(wrong) > 0 {
		key := slices.MinFunc(wrong, func(a, b crdt.Key) int { return strings.Compare(a.String(), b.String()) })
		f.fail("19 no false conflict", f.names(key.Record), "recovery opened %s, but at most one system edited the field", key)
	}
}

// revivesComment reports whether a conflict record keeps the new text of a comment that was
// withdrawn and is public again. That text is published before the revival, so that the withdrawn
// one never shows, and the hub records it as an edit of a deleted comment with or without a recovery.
func (f *final) revivesComment(key crdt.Key) bool {
	l, err := crdt.DecodeConflict(&f.registers[key].Op)
	life := f.registers[key.Sibling(crdt.FieldLifecycle)]
	return err == nil && key.Type != f.agreed.pact.Record && l.Winner.Field == crdt.FieldLifecycle &&
		life != nil && life.Op.Base.Pred == l.Winner.ID
}

// checkNoOverwrittenEdit fails if recovery changed a field in the only system that edited it.
func (f *final) checkNoOverwrittenEdit(o *outage) {
	for _, id := range o.before.records {
		for _, d := range f.desks {
			p := place{d, f.links[d][id]}
			was := o.shown[p]
			now, _ := d.sys.Get(p.key)
			for _, field := range d.binding.Fields() {
				at := heldAt{id, field}
				if slices.Contains(o.editors[at], d) && !o.contested(at) && !sameLocals(d, field, &was, &now) {
					f.fail("2 no lost update", f.names(id), "recovery overwrote %s in %s, the only system that edited it", field, d.at(p.key))
				}
			}
		}
	}
}
