package sim

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// outage records what users changed while an agent was stopped. The world was drained before, so a
// field that was edited in at most one system has no conflict.
type outage struct {
	before   *finalState
	editors  map[sharedField][]*system
	observed map[place]connectors.Record // at the end of the outage
}

// runStoreRecovery copies an agent's store, continues the run, and stops the agent. Users keep
// working, and some revert a field to its value at the time of the copy. The agent then starts on
// the copy, or on an empty store.
func (f *followUp) runStoreRecovery(sys *system) {
	a := sys.agent
	if f.rng.IntN(2) == 0 {
		f.runFaults(nil) // the copy has work in progress
	}
	backup := a.store.(*store.Memory).Clone()
	old := f.focusRecords()
	if f.rng.IntN(2) == 0 {
		f.runFaultsAndDrain(nil)
	} else {
		f.receiveOnly(a)
	}
	o := f.stopAgent(a, old)
	if f.rng.IntN(3) == 0 {
		a.loseStore()
	} else {
		a.restoreStore(backup)
	}
	f.drain()
	after := f.checkInvariants()
	after.checkNoFalseConflict(o)
	after.checkNoOverwrittenEdit(o)
}

// focusRecords returns the local records that users edit in a follow-up.
func (f *followUp) focusRecords() map[place]connectors.Record {
	records := map[place]connectors.Record{}
	for _, sys := range f.systems {
		for _, id := range f.focus {
			p := place{sys, f.links[sys][id]}
			records[p], _ = sys.mem.Get(p.key)
		}
	}
	return records
}

// receiveOnly lets users work in all systems except those of a, without faults.
func (f *followUp) receiveOnly(a *agent) {
	f.heal()
	for range 12 {
		if sys := f.randomSystem(); sys.agent != a {
			f.changeRecord(place{sys, f.links[sys][oneOf(f.world, f.focus)]})
		}
	}
	f.drain()
}

// stopAgent lets users and the other agents work while a is stopped. old has the records as they
// were when the store was copied.
func (f *followUp) stopAgent(a *agent, old map[place]connectors.Record) *outage {
	o := &outage{before: f.checkInvariants(), editors: map[sharedField][]*system{}}
	f.tracef("%s stops", a.site())
	a.disconnect()
	all := f.agents
	f.agents = slices.DeleteFunc(slices.Clone(all), func(other *agent) bool { return other == a })
	for i := range 8 {
		sys, id := f.randomSystem(), oneOf(f.world, f.focus)
		p := place{sys, f.links[sys][id]}
		was, _ := sys.mem.Get(p.key)
		if f.advance(1000); f.rng.IntN(3) == 0 {
			f.revert(p, was.Fields, old[p].Fields)
		} else {
			f.changeRecord(p)
		}
		now, _ := sys.mem.Get(p.key)
		for _, field := range sys.binding.Fields() {
			if at := (sharedField{id, field}); !sameLocals(sys, field, &was, &now) && !slices.Contains(o.editors[at], sys) {
				o.editors[at] = append(o.editors[at], sys)
			}
		}
		if i%4 == 3 {
			f.drain()
		}
	}
	f.agents, o.observed = all, f.focusRecords()
	return o
}

// revert sets a field back to an older value. All other edits of a text are unique, so only
// this one can look like no change to a stale store.
func (w *world) revert(p place, now, old map[string]value.Value) {
	profile := p.system.profile
	names := slices.DeleteFunc([]string{profile.Title, profile.Description, profile.Status, profile.Due}, func(name string) bool {
		return now[name].Equal(old[name])
	})
	if len(names) == 0 {
		return
	}
	name := oneOf(w, names)
	for _, id := range markers(now[name]) {
		w.truth.seen[id] = true
	}
	for _, id := range markers(old[name]) {
		w.truth.reemitted[emission{p.system.agent, id}] = true
	}
	w.set(p, name, old[name])
}

// sameLocals reports whether two states of a record agree in the local fields that make up a pact
// field. Texts are compared by their markers, since automations rewrite them.
func sameLocals(sys *system, field crdt.Field, a, b *connectors.Record) bool {
	return !slices.ContainsFunc(sys.binding.Locals(field), func(name string) bool {
		x, y := a.Fields[name], b.Fields[name]
		if slices.Contains(sys.textFields(), name) {
			return !slices.Equal(markers(x), markers(y))
		}
		return !x.Equal(y)
	})
}

// contested reports whether a field may have a conflict after the outage: it was edited in
// several systems, a system held its own value before, or an undeclared normalizer rewrites it.
func (o *outage) contested(at sharedField) bool {
	return len(o.editors[at]) > 1 || slices.ContainsFunc(o.before.systems, func(sys *system) bool {
		_, held := o.before.holds[sys][at]
		return held || at.field == "description" && !sys.echoDetectable(sys.profile.Description)
	})
}

// checkNoFalseConflict fails on a new conflict record of a field that is not contested.
func (f *finalState) checkNoFalseConflict(o *outage) {
	var wrong []crdt.Key
	for key := range f.registers {
		field, isConflict := key.Field.ConflictOf()
		if set, isElement := field.ElementOf(); isElement {
			field = set
		}
		if isConflict && !f.revivesComment(key) && o.before.registers[key] == nil && key.Record != crdt.LeaseRecord() && !o.contested(sharedField{key.Record, field}) {
			wrong = append(wrong, key)
		}
	}
	if len(wrong) > 0 {
		key := slices.MinFunc(wrong, func(a, b crdt.Key) int { return strings.Compare(a.String(), b.String()) })
		f.fail("no false conflict", f.traceFilter(key.Record), "recovery opened %s, but at most one system edited the field", key)
	}
}

// revivesComment reports whether a conflict record keeps the new text of a comment that was
// withdrawn and is public again. That text is published before the revival, so that the withdrawn
// one never shows, and the hub records it as an edit of a deleted comment with or without a recovery.
func (f *finalState) revivesComment(key crdt.Key) bool {
	conflict, err := crdt.DecodeConflict(&f.registers[key].Op)
	lifecycle := f.registers[key.Sibling(crdt.FieldLifecycle)]
	return err == nil && key.Type != f.config.Pact.Record && conflict.Winner.Field == crdt.FieldLifecycle &&
		lifecycle != nil && lifecycle.Op.Base.Pred == conflict.Winner.ID
}

// checkNoOverwrittenEdit fails if recovery changed a field in the only system that edited it.
func (f *finalState) checkNoOverwrittenEdit(o *outage) {
	for _, id := range o.before.records {
		for _, sys := range f.systems {
			p := place{sys, f.links[sys][id]}
			was := o.observed[p]
			now, _ := sys.mem.Get(p.key)
			for _, field := range sys.binding.Fields() {
				at := sharedField{id, field}
				if slices.Contains(o.editors[at], sys) && !o.contested(at) && !sameLocals(sys, field, &was, &now) {
					f.fail("no lost update", f.traceFilter(id), "recovery overwrote %s in %s, the only system that edited it",
						field, sys.recordName(p.key))
				}
			}
		}
	}
}
