package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file keeps the values that the agent overwrites although no other system has them, so that an operator can restore them. An
// example is a user's edit of a field that this system only receives.
//
// Such a value is called unshared, and a shadow.Unshared says why it was not sent.

// keepUnshared stores the local values that a write of f is about to replace, unless the pact has had these values. observed has
// the local values of f. writes may also set further local fields, such as the resolution that goes with a status. Their old
// values are stored too.
func keepUnshared(p *FieldPlanner, f crdt.Field, observed, writes model.Tuple) {
	others := model.Tuple{}
	for name := range writes.All() {
		if old := p.Rec.Fields[name]; !slices.Contains(p.Locals(f), name) && !model.TrimTextValue(old).IsNull() {
			others.Set(name, old)
		}
	}
	if len(others) > 0 {
		p.Do(KeepOverwritten{Field: f, Reason: shadow.UnsharedWith, Locals: others})
	}
	sh := p.Shadow.Fields.Get(f)
	switch {
	case sh.Reverting != "":
		// The write undoes an automation's change.
		keepOverwritten(p, f, observed, automationReason(p))
	case sh.Unshared != "" && sh.Observed.Equal(observed):
		// An earlier read has decided not to send this value, and has noted why.
		keepOverwritten(p, f, observed, sh.Unshared)
	case isUnidentified(p, f, observed) && (sh.Person == shadow.PersonKept || sh.WroteMillis == 0):
		// The value is a person whom the binding cannot map, and who is this site's own choice: the person was kept when a version
		// arrived, or the agent has not written the field.
		keepOverwritten(p, f, observed, shadow.UnsharedPerson)
	case !sh.Observed.Equal(observed) && !isEmpty(observed) && !atIntermediateStatus(p, f, observed):
		// The value is an edit that could not be sent, and whose hold does not block writes. A status that the agent is only
		// passing on its way through a workflow is no edit.
		keepOverwritten(p, f, observed, shadow.UnsharedUnsendable)
	}
}

// keepOverwritten stores local values of f that the agent overwrites, so that they can be restored.
func keepOverwritten(p *FieldPlanner, f crdt.Field, local model.Tuple, why shadow.Unshared) {
	if p.Sys.Role == model.RoleTracker && isStatus(p, f) {
		// The system tracks the issues of an upstream project. Its team moves an issue along until the upstream issue is closed.
		why = shadow.UnsharedFollower
	}
	o := KeepOverwritten{Field: f, Reason: why, Locals: local}
	// A derived field is computed from shared values by an expression, and has no pact value of its own.
	if val, problem := p.Sys.Binding.Get(f, local); problem == nil && !isDerived(p, f) {
		o.Value, o.Converted = val, true
	}
	if last, ok := lastChangeOf(p, f); ok && last.New.Equal(local.Get(last.Field)) {
		o.User = actorName(last.Actor)
	}
	p.Do(o)
}

// keepReplaced stores the shared value v of f, which the initial sync replaces without a conflict. It does not store an empty
// value.
func keepReplaced(p *FieldPlanner, f crdt.Field, v value.Value) {
	if v.IsNull() {
		return
	}
	// A problem is ignored, because a restore needs only the value.
	locals, _ := p.Sys.Binding.Put(f, v, p.Rec.Fields)
	p.Do(KeepOverwritten{Field: f, Reason: shadow.UnsharedInitial, Locals: locals, Value: v, Converted: true})
}

// setFirstValue initializes the shadow of a field whose first local values are not sent. why is the reason under which the values
// are kept if the agent overwrites them. Empty values are not kept.
func setFirstValue(p *FieldPlanner, f crdt.Field, observed model.Tuple, why shadow.Unshared) {
	if val, problem := p.Sys.Binding.Get(f, observed); isEmpty(observed) || problem == nil && val.IsNull() {
		why = ""
	}
	setUnshared(p, f, observed, shadow.Version{}, why)
}

// isEmpty reports whether all local values are null or blank.
func isEmpty(local model.Tuple) bool {
	for _, v := range local.All() {
		if !model.TrimTextValue(v).IsNull() {
			return false
		}
	}
	return true
}
