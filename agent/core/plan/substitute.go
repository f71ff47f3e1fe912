package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles a system that stores a substitute: the nearest value that it allows, in place of the value that the agent
// wrote. Jira, for example, makes a subtask of an issue whose parent is a story. A substitute is not a user's edit.

// takesSubstitutes reports whether the system may store the nearest value of f in place of the written value; see
// connectors.Capabilities.Substitutes.
func takesSubstitutes(p *FieldPlanner, f crdt.Field) bool {
	all := p.Sys.Capabilities.Substitutes
	return len(all) > 0 && slices.ContainsFunc(p.Locals(f), func(local string) bool { return slices.Contains(all, local) })
}

// isSubstitute reports whether the pact value stored may be the system's substitute for wanted. The substitute for a status must
// have the same general meaning. For example, New is no substitute for Closed.
func isSubstitute(p *FieldPlanner, f crdt.Field, stored, wanted value.Value) bool {
	field := p.PactField(f)
	return takesSubstitutes(p, f) && (!isStatus(p, f) || field.General(stored).Equal(field.General(wanted)))
}

// wasSubstituted reports whether f has changed only as the effect of the agent's write of another field. For example, a
// task in Jira has become a subtask, because the agent has given it a story as its parent.
func wasSubstituted(p *FieldPlanner, f crdt.Field) bool {
	if !takesSubstitutes(p, f) || changedByUser(p, p.Locals(f)) {
		return false
	}
	last, changed := lastChangeOf(p, f)
	// [Attribute], which tells the agent's writes from a person's edits under the same account, has checked only the new changes.
	// An older change under the agent's account may be a person's edit that was held.
	return changed && (last.Actor == OwnRule || last.Actor.Self && len(ownAccountChanges(p, last.Field)) > 0)
}

// adoptSubstitute accepts the local values of a field for which wasSubstituted is true. If the earlier values were a substitute
// too, the record may be able to have the pact's value now, like a bug that is no longer under a story. Update then writes the
// pact's value again.
func adoptSubstitute(p *FieldPlanner, f crdt.Field, observed model.Tuple, want *Register) {
	sh := p.Shadow.Fields.Get(f)
	version := sh.Version
	// Neither the earlier nor the present values are the pact's value. Without a version in the shadow, Update writes that value.
	if !want.IsZero() && !mapsTo(p, f, sh.Observed.Tuple(), want) && !mapsTo(p, f, observed, want) {
		version = shadow.Version{}
	}
	setSynced(p, f, observed, version)
}
