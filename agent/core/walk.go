package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// A status that requires workflow transitions is written one transition at a time, each an ordinary
// write with its own intent. The shadow stores an intermediate status with the version from before
// the path. So capture sees no edit, reconcile sees a newer register and writes the next
// transition, and a user's edit meanwhile is based on the old version.

// codeStuck is the code of the hold of a transition that the system accepted and then reverted.
const codeStuck = "value.stuck"

// nextTransition returns the next write on the path to the version toward, whose final values are
// goal, and records it in the shadow. A path never visits a status twice, so it always ends.
func (t *step) nextTransition(rc *recordCtx, f crdt.Field, toward crdt.OpID, goal tuple) (tuple, *Problem) {
	b := rc.sys.Binding
	if !b.UsesTransitions(f) {
		return goal, nil
	}
	sh, local := rc.shadow.Fields[f], b.Locals(f)[0]
	path := &shadow.Transition{Target: toward}
	if sh.Transition != nil && sh.Transition.Target == toward {
		path.Visited = sh.Transition.Visited
	}
	if current := rc.rec.Fields[local]; !slices.ContainsFunc(path.Visited, current.Equal) {
		path.Visited = append(slices.Clip(path.Visited), current)
	}
	writes, problem := b.NextTransition(f, goal, rc.rec, path.Visited)
	switch {
	case problem != nil:
		path.Visited = nil // a retry may take any path
	case !writes[local].Equal(goal[local]):
		path.Via = writes[local]
	}
	if sh.Transition != nil || !path.Via.IsNull() {
		sh.Transition = path
		rc.shadow.Fields[f] = sh
		t.markShadowDirty(rc.system, rc.shadow)
	}
	return changedValues(writes, rc.rec.Fields), problem
}

// atIntermediateStatus reports whether local has the intermediate status that the latest transition
// of f leads to.
func (rc *recordCtx) atIntermediateStatus(f crdt.Field, local tuple) bool {
	path := rc.shadow.Fields[f].Transition
	return path != nil && !path.Via.IsNull() && path.Via.Equal(rc.statusValue(f, local))
}

// statusValue returns the status in local, or null if the active binding does not map f.
func (rc *recordCtx) statusValue(f crdt.Field, local tuple) value.Value {
	if locals := rc.sys.Binding.Locals(f); len(locals) > 0 {
		return local[locals[0]]
	}
	return value.Null()
}

// recordIntermediateStatus stores observed in the shadow as an intermediate status, written at
// atMillis on the system's clock.
func (t *step) recordIntermediateStatus(rc *recordCtx, f crdt.Field, observed tuple, atMillis int64) {
	sh := rc.shadow.Fields[f]
	if sh.Transition.Target != sh.Version.ID { // the shadow of a revert keeps its goal
		sh.Observed = observed
	}
	sh.WroteMillis = atMillis
	rc.shadow.Fields[f] = sh
	t.markShadowDirty(rc.system, rc.shadow)
	rc.journalField(t, f, journal.Echo, sh.Transition.Target, "echo.transition")
}

// transitionReverted reports whether the field is back at a visited status without a user's edit in
// the history.
func (rc *recordCtx) transitionReverted(f crdt.Field, observed tuple, t writeTrace) bool {
	path := rc.shadow.Fields[f].Transition
	return path != nil && !t.editedBefore && !t.editedAfter && slices.ContainsFunc(path.Visited, rc.statusValue(f, observed).Equal)
}

// holdStuckTransition holds a field whose transition was reverted. It clears the visited statuses,
// so that a retry may take the same path.
func (t *step) holdStuckTransition(rc *recordCtx, f crdt.Field, w intentField, observed tuple) error {
	t.recordIntermediateStatus(rc, f, observed, t.systemNow(rc.clockAhead))
	sh := rc.shadow.Fields[f]
	sh.Transition = &shadow.Transition{Target: sh.Transition.Target, Via: sh.Transition.Via}
	rc.shadow.Fields[f] = sh
	return t.openHold(Hold{
		System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Code: codeStuck, Version: w.Version.ID,
		Message: "the system took a transition, and shows an earlier status of the way again",
	})
}

// isInitialStatus reports whether observed is the status at which the transition path of a record
// created by the agent starts: the one in on_create, or any if that sets none.
func (rc *recordCtx) isInitialStatus(f crdt.Field, observed tuple) bool {
	return rc.sys.Binding.UsesTransitions(f) && equalTuple(observed, overlay(observed, rc.sys.Binding.OnCreate()))
}
