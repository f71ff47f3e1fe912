package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// A status that is reached by transitions is written step by step, each an ordinary
// write with its own intent. A status on the way is an image of the version that was
// shown before the walk: capture finds no edit in it, reconcile finds the register still
// ahead and takes the next step, and what a person does meanwhile is made on what he saw.

// codeStuck is the code of a walk whose step the system took, and took back.
const codeStuck = "value.stuck"

// stride returns what to write next so that f comes to show a version, whose own writes
// are goal, and notes the step. No walk visits a status twice, so that each one ends.
func (s *step) stride(v *view, f crdt.Field, toward crdt.OpID, goal tuple) (tuple, *Problem) {
	b := v.sys.Binding
	if !b.UsesTransitions(f) {
		return goal, nil
	}
	sh, local := v.sh.Fields[f], b.Locals(f)[0]
	walk := &shadow.Transition{Target: toward}
	if sh.Transition != nil && sh.Transition.Target == toward {
		walk.Visited = sh.Transition.Visited
	}
	if here := v.rec.Fields[local]; !slices.ContainsFunc(walk.Visited, here.Equal) {
		walk.Visited = append(slices.Clip(walk.Visited), here)
	}
	writes, problem := b.NextTransition(f, goal, v.rec, walk.Visited)
	switch {
	case problem != nil:
		walk.Visited = nil // a retry may go anywhere again
	case !writes[local].Equal(goal[local]):
		walk.Via = writes[local]
	}
	if sh.Transition != nil || !walk.Via.IsNull() {
		sh.Transition = walk
		v.sh.Fields[f] = sh
		s.touch(v.system, v.sh)
	}
	return changes(writes, v.rec.Fields), problem
}

// atStop reports whether local values are the status on the way that the newest step of
// f leads to.
func (v *view) atStop(f crdt.Field, local tuple) bool {
	walk := v.sh.Fields[f].Transition
	return walk != nil && !walk.Via.IsNull() && walk.Via.Equal(v.status(f, local))
}

// status picks the value of a field that walks; null if the binding in force lacks it.
func (v *view) status(f crdt.Field, local tuple) value.Value {
	if locals := v.sys.Binding.Locals(f); len(locals) > 0 {
		return local[locals[0]]
	}
	return value.Null()
}

// stopped notes that shown is a status on the way, since atMillis on the system's clock.
func (s *step) stopped(v *view, f crdt.Field, shown tuple, atMillis int64) {
	sh := v.sh.Fields[f]
	if sh.Transition.Target != sh.Version.ID { // the shadow of a revert keeps its goal
		sh.Observed = shown
	}
	sh.WroteMillis = atMillis
	v.sh.Fields[f] = sh
	s.touch(v.system, v.sh)
	v.line(s, f, journal.Echo, sh.Transition.Target, "echo.transition")
}

// thrownBack reports whether a walk stands where it was before, by no person's doing as
// far as the history tells.
func (v *view) thrownBack(f crdt.Field, shown tuple, t trace) bool {
	walk := v.sh.Fields[f].Transition
	return walk != nil && !t.foreign && !t.after && slices.ContainsFunc(walk.Visited, v.status(f, shown).Equal)
}

// stuck holds a walk that was thrown back, and forgets where it was: a retry may take the same way.
func (s *step) stuck(v *view, f crdt.Field, w intentField, shown tuple) error {
	s.stopped(v, f, shown, s.systemNow(v.ahead))
	sh := v.sh.Fields[f]
	sh.Transition = &shadow.Transition{Target: sh.Transition.Target, Via: sh.Transition.Via}
	v.sh.Fields[f] = sh
	return s.hold(Hold{
		System: v.system, Record: v.sh.ID, Field: f, Key: v.sh.Key, Code: codeStuck, Version: w.Version.ID,
		Message: "the system took a transition, and shows an earlier status of the way again",
	})
}

// setsOut reports whether shown is the status from which a record that we created is to
// walk: the one of on_create, or without that any.
func (v *view) setsOut(f crdt.Field, shown tuple) bool {
	return v.sys.Binding.UsesTransitions(f) && equalTuple(shown, overlay(shown, v.sys.Binding.OnCreate()))
}
