package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles a status that can only be reached through workflow transitions, as when a Jira issue must pass In Progress on
// its way from To Do to Done.
//
// The agent writes one transition at a time, each as an ordinary write with its own intent. The shadow stores an intermediate
// status with the version from before the first transition. So Capture sees no edit, and Update sees a newer register and writes
// the next transition. If a user edits the status meanwhile, that edit is based on the old version.
//
// The shadow also has the path (a shadow.Transition): Target is the version to reach, Visited lists the statuses passed so far, and
// Via is the intermediate status of the latest step.

// nextTransition returns the next write on the path to a version, and records the step in the shadow. toward is the ID of that
// version, and goal has its local values. For a field without transitions, the result is goal. A path never visits a status
// twice, so it always ends.
func nextTransition(p *FieldPlanner, f crdt.Field, toward crdt.OpID, goal model.Tuple) (model.Tuple, *model.Problem) {
	b := p.Sys.Binding
	if !b.UsesTransitions(f) {
		return goal, nil
	}
	sh, local := p.Shadow.Fields.Get(f), b.Locals(f)[0]
	path := &shadow.Transition{Target: toward}
	if sh.Transition != nil && sh.Transition.Target == toward {
		path.Visited = sh.Transition.Visited
	}
	if current := p.Rec.Fields[local]; !slices.ContainsFunc(path.Visited, current.Equal) {
		path.Visited = append(slices.Clip(path.Visited), current)
	}
	writes, problem := b.NextTransition(f, goal, p.Rec, path.Visited)
	switch {
	case problem != nil:
		path.Visited = nil // a retry may take any path
	case !writes.Get(local).Equal(goal.Get(local)):
		path.Via = writes.Get(local)
	}
	// A goal that is reached in a single step needs no path.
	if sh.Transition != nil || !path.Via.IsNull() {
		sh.Transition = path
		setShadow(p, f, sh)
	}
	return model.ChangedValues(writes, p.Rec.Fields), problem
}

// atIntermediateStatus reports whether local has the intermediate status that the latest transition
// of f leads to.
func atIntermediateStatus(p *FieldPlanner, f crdt.Field, local model.Tuple) bool {
	path := p.Shadow.Field(f).Transition
	return path != nil && !path.Via.IsNull() && path.Via.Equal(statusValue(p, f, local))
}

// statusValue returns the status in local, or null if the active binding does not map f.
func statusValue(p *FieldPlanner, f crdt.Field, local model.Tuple) value.Value {
	if locals := p.Locals(f); len(locals) > 0 {
		return local.Get(locals[0])
	}
	return value.Null()
}

// recordIntermediateStatus stores observed in the shadow as an intermediate status, written at
// atMillis on the system's clock.
func recordIntermediateStatus(p *FieldPlanner, f crdt.Field, observed model.Tuple, atMillis int64) {
	sh := editField(p, f)
	// During a revert, the target is the shadow's own version. The shadow then keeps the values that are to be written back.
	if sh.Transition.Target != sh.Version.ID {
		sh.Observed, sh.Unshared, sh.Reverting = shadow.ValuesOf(observed), "", ""
	} else {
		sh.Reverting = observed.Digest()
	}
	sh.WroteMillis = atMillis
	p.Note(f, journal.Echo, sh.Transition.Target, "echo.transition")
}

// isVisitedStatus reports whether observed is a status that the transition path of f has left.
func isVisitedStatus(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	path := p.Shadow.Field(f).Transition
	return path != nil && slices.ContainsFunc(path.Visited, statusValue(p, f, observed).Equal)
}

// holdStuckTransition holds a field whose transition the system has undone. It clears the visited statuses, so that a retry may
// take the same path.
func holdStuckTransition(p *FieldPlanner, f crdt.Field, w FieldWrite, observed model.Tuple) {
	recordIntermediateStatus(p, f, observed, p.systemNow())
	sh := editField(p, f)
	sh.Transition = &shadow.Transition{Target: sh.Transition.Target, Via: sh.Transition.Via}
	openFieldHold(p, model.Hold{
		Field: f, Code: model.CodeStuck, Version: w.Version.ID,
		Message: "the system accepted a transition but returned to an earlier status; check its workflow rules",
	})
}

// isInitialStatus reports whether observed is the status at which a copy starts its path of transitions. That is the status under
// the binding's key on_create. If on_create sets no status, any status counts.
func isInitialStatus(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	return p.Sys.Binding.UsesTransitions(f) && model.EqualTuple(observed, model.Overlay(observed, shadow.TupleFrom(p.Sys.Binding.OnCreate())))
}
