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

// nextTransition returns what to write next so that f comes to show a version, whose own writes
// are goal, and notes the step. No walk visits a status twice, so that each one ends.
func (s *step) nextTransition(v *recordCtx, f crdt.Field, toward crdt.OpID, goal tuple) (tuple, *Problem) {
	b := v.sys.Binding
	if !b.UsesTransitions(f) {
		return goal, nil
	}
	sh, local := v.shadow.Fields[f], b.Locals(f)[0]
	path := &shadow.Transition{Target: toward}
	if sh.Transition != nil && sh.Transition.Target == toward {
		path.Visited = sh.Transition.Visited
	}
	if current := v.rec.Fields[local]; !slices.ContainsFunc(path.Visited, current.Equal) {
		path.Visited = append(slices.Clip(path.Visited), current)
	}
	writes, problem := b.NextTransition(f, goal, v.rec, path.Visited)
	switch {
	case problem != nil:
		path.Visited = nil // a retry may go anywhere again
	case !writes[local].Equal(goal[local]):
		path.Via = writes[local]
	}
	if sh.Transition != nil || !path.Via.IsNull() {
		sh.Transition = path
		v.shadow.Fields[f] = sh
		s.markShadowDirty(v.system, v.shadow)
	}
	return changedValues(writes, v.rec.Fields), problem
}

// atIntermediateStatus reports whether local values are the status on the way that the newest step of
// f leads to.
func (v *recordCtx) atIntermediateStatus(f crdt.Field, local tuple) bool {
	path := v.shadow.Fields[f].Transition
	return path != nil && !path.Via.IsNull() && path.Via.Equal(v.statusValue(f, local))
}

// statusValue picks the value of a field that walks; null if the binding in force lacks it.
func (v *recordCtx) statusValue(f crdt.Field, local tuple) value.Value {
	if locals := v.sys.Binding.Locals(f); len(locals) > 0 {
		return local[locals[0]]
	}
	return value.Null()
}

// recordIntermediateStatus notes that shown is a status on the way, since atMillis on the system's clock.
func (s *step) recordIntermediateStatus(v *recordCtx, f crdt.Field, observed tuple, atMillis int64) {
	sh := v.shadow.Fields[f]
	if sh.Transition.Target != sh.Version.ID { // the shadow of a revert keeps its goal
		sh.Observed = observed
	}
	sh.WroteMillis = atMillis
	v.shadow.Fields[f] = sh
	s.markShadowDirty(v.system, v.shadow)
	v.journalField(s, f, journal.Echo, sh.Transition.Target, "echo.transition")
}

// transitionReverted reports whether a walk stands where it was before, by no person's doing as
// far as the history tells.
func (v *recordCtx) transitionReverted(f crdt.Field, observed tuple, t writeTrace) bool {
	path := v.shadow.Fields[f].Transition
	return path != nil && !t.editedBefore && !t.editedAfter && slices.ContainsFunc(path.Visited, v.statusValue(f, observed).Equal)
}

// holdStuckTransition holds a walk that was thrown back, and forgets where it was: a retry may take the same way.
func (s *step) holdStuckTransition(v *recordCtx, f crdt.Field, w intentField, observed tuple) error {
	s.recordIntermediateStatus(v, f, observed, s.systemNow(v.clockAhead))
	sh := v.shadow.Fields[f]
	sh.Transition = &shadow.Transition{Target: sh.Transition.Target, Via: sh.Transition.Via}
	v.shadow.Fields[f] = sh
	return s.openHold(Hold{
		System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key, Code: codeStuck, Version: w.Version.ID,
		Message: "the system took a transition, and shows an earlier status of the way again",
	})
}

// isInitialStatus reports whether shown is the status from which a record that we created is to
// walk: the one of on_create, or without that any.
func (v *recordCtx) isInitialStatus(f crdt.Field, observed tuple) bool {
	return v.sys.Binding.UsesTransitions(f) && equalTuple(observed, overlay(observed, v.sys.Binding.OnCreate()))
}
