package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles paired statuses, and statuses that an administrator renames.
//
// A pact has only general statuses, such as "in progress". Two systems of one site can also pair their own statuses directly,
// such as On Hold with Waiting. The same goes for the values of any other enum. The source, which is the system in which the
// status changed, sends a paired status as a pact.OwnValue. The receiver translates that value with the table of pairs that it
// has when it writes.
//
// A new or changed pair applies from a record's next change, with two exceptions. It applies at once to a change that the receiver
// has not written yet. It also applies to all records if the field's rule says so; see reappliesPairs.
//
// A counterpart is the record's shadow in another system of this agent. In a field's shadow, WroteMillis is 0 if a user has set the
// value, and otherwise the time of the agent's write. A local status stands for each general status that the binding lists it
// under.

// enumBinding returns the binding of the planner's system. It reports false if the binding has no tables of enum values.
func enumBinding(p *FieldPlanner) (model.EnumBinding, bool) {
	b, ok := p.BindingOf(p.System).(model.EnumBinding)
	return b, ok
}

// pairOf reports whether the local values of f are paired directly with a value of another system. listed is the pact value that
// they would convert to without the pair.
func pairOf(p *FieldPlanner, f crdt.Field, local model.Tuple) (listed value.Value, ok bool) {
	if b, ok := enumBinding(p); ok {
		return b.Paired(f, local)
	}
	return listed, false
}

// changesPair reports whether f has changed to or from a value that is paired directly. A change to a paired value does not count
// if the binding no longer knows the old value, because that may be a former name of the new value.
func changesPair(p *FieldPlanner, f crdt.Field, before, after model.Tuple) bool {
	_, was := pairOf(p, f, before)
	_, is := pairOf(p, f, after)
	return (was || is && len(meaningsOf(p, f, before)) > 0) && !model.EqualTuple(before, after)
}

// isPairAwaited reports whether the local values are paired, and another of the agent's systems has yet to write f. The source
// then sends its value again, as a paired value. Otherwise the receiver would write its counterpart of the general value, such as
// "resolved" for a rejected issue.
func isPairAwaited(p *FieldPlanner, f crdt.Field, local model.Tuple) bool {
	own := p.Shadow.Field(f)
	for system, other := range p.Counterparts {
		has := other.Fields.Get(f).Version.ID
		// The other system has yet to write f if it has no version at all, or if it lacks the version that a user has set here.
		if p.BindingOf(system).Receives(f) && (has.IsZero() || has != own.Version.ID && own.WroteMillis == 0) {
			_, paired := pairOf(p, f, local)
			return paired
		}
	}
	return false
}

// awaitsPair reports whether the write of the version in r should wait. That is so if this system only now begins to sync f, and
// the source of the version is about to send it again as a paired value, because the source's binding has changed.
func awaitsPair(p *FieldPlanner, f crdt.Field, r *Register) bool {
	for system, other := range p.Counterparts {
		b, sent := p.BindingOf(system), other.Fields.Get(f)
		enum, ok := b.(model.EnumBinding)
		if !ok || !p.Shadow.Field(f).Version.ID.IsZero() {
			continue
		}
		// The other system is the source of the version, and has not synced the record since its binding changed.
		isReboundSource := other.Binding != b.Revision() && sent.Version.ID == r.Op.ID() && b.Sends(f)
		if !isReboundSource {
			continue
		}
		if _, paired := enum.Paired(f, sent.Observed.Tuple()); paired {
			val, problem := b.Get(f, sent.Observed.Tuple())
			return problem == nil && !val.Equal(r.Value)
		}
	}
	return false
}

// standsForVersion is like standsFor for the readable version in r, with one exception. If that version is a paired status
// that the agent has yet to write, only the status that the agent would write stands for it. For example, a ticket that
// has just moved to In Progress still lacks the other system's On Hold, although both mean "in progress".
func standsForVersion(p *FieldPlanner, f crdt.Field, local model.Tuple, r *Register) bool {
	if !standsFor(p, f, local, r.Value) {
		return false
	}
	sh := p.Shadow.Field(f)
	// The agent has yet to write the version if the field has a usable shadow with an older version, and the binding receives it.
	awaitsWrite := sh.Observed != "" && !p.IsRebuilding() && compareVersion(r, sh.Version) == VersionNewer && p.Sys.Binding.Receives(f)
	return !awaitsWrite || !isOwnValue(p, f, r.Value) || needsNoWrite(p, f, r.Value, local)
}

// isOwnValue reports whether v is a paired value of f, and not one of the pact's general values.
func isOwnValue(p *FieldPlanner, f crdt.Field, v value.Value) bool {
	_, ok := p.PactField(f).OwnValue(v.AsText())
	return ok
}

// reappliesPairs reports whether the rule of f says that a changed pair also applies to existing records.
func reappliesPairs(p *FieldPlanner, f crdt.Field) bool {
	b, ok := enumBinding(p)
	return ok && b.ReappliesPairs(f)
}

// rewritesPair reports whether the receiver writes f again under a new rule. It does so if the agent has written the present
// local value for the paired value wanted, and the new rule translates wanted differently.
func rewritesPair(p *FieldPlanner, f crdt.Field, observed model.Tuple, wanted value.Value) bool {
	// The shadow says that the agent has written the value, and the history, if there is any, agrees.
	isAgents := p.Shadow.Field(f).WroteMillis > 0 && (!p.HasHistory(p.Locals(f)) || writtenByAgent(p, f))
	return reappliesPairs(p, f) && isAgents && isOwnValue(p, f, wanted) && !needsNoWrite(p, f, wanted, observed)
}

// resendsPair reports whether the source sends f again under a new rule. The source does so only if another system still has the
// value that the agent has written there for the pact value wanted, so that no person's choice is replaced.
func resendsPair(p *FieldPlanner, f crdt.Field, observed model.Tuple, wanted value.Value) bool {
	own := p.Shadow.Field(f)
	if _, paired := pairOf(p, f, observed); !paired || own.WroteMillis > 0 || !reappliesPairs(p, f) {
		return false
	}
	for system, other := range p.Counterparts {
		copied := other.Fields.Get(f)
		if copied.Version.ID != own.Version.ID || copied.WroteMillis == 0 {
			continue
		}
		written, problem := p.BindingOf(system).Put(f, wanted, nil)
		// The other system still has the agent's value if writing wanted there again would change nothing.
		if stored := copied.Observed.Tuple(); problem == nil && model.EqualTuple(stored, model.Overlay(stored, written)) {
			return true
		}
	}
	return false
}

// formerNames returns the forms that local values had before an administrator renamed some of them.
func formerNames(p *FieldPlanner, local model.Tuple) []model.Tuple {
	if b, ok := enumBinding(p); ok {
		return b.FormerNames(local)
	}
	return nil
}

// followRenamedValue gives the shadow of f the new name of its value, so that renaming a status does not count as an edit.
func followRenamedValue(p *FieldPlanner, f crdt.Field) {
	observed, ok := p.Observed(f)
	if ok && slices.ContainsFunc(formerNames(p, observed), p.Shadow.Field(f).Observed.Equal) {
		editField(p, f).Observed = shadow.ValuesOf(observed)
	}
}

// convertedBeforeRename reports whether local values of f converted to v under their former names. A shared text that
// quotes a status keeps the former name until the next change.
func convertedBeforeRename(p *FieldPlanner, f crdt.Field, local model.Tuple, v value.Value) bool {
	return slices.ContainsFunc(formerNames(p, local), func(former model.Tuple) bool { return convertsTo(p, f, former, v) })
}
