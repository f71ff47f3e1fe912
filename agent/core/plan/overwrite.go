package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// keepUnshared stores the local values that a write of f is about to replace, unless they are shared.
// observed holds the values of f, and writes may have further fields.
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
		keepOverwritten(p, f, observed, automationReason(p))
	case sh.Unshared != "" && sh.Observed.Equal(observed):
		keepOverwritten(p, f, observed, sh.Unshared)
	case isUnidentified(p, f, observed) && (sh.Person == shadow.PersonKept || sh.WroteMillis == 0):
		keepOverwritten(p, f, observed, shadow.UnsharedPerson)
	case !sh.Observed.Equal(observed) && !isEmpty(observed) && !atIntermediateStatus(p, f, observed): // its hold does not block writes
		keepOverwritten(p, f, observed, shadow.UnsharedUnsendable)
	}
}

// keepOverwritten stores local values of f that the agent overwrites, so that they can be restored.
func keepOverwritten(p *FieldPlanner, f crdt.Field, local model.Tuple, why shadow.Unshared) {
	if p.Sys.Role == model.RoleTracker && isStatus(p, f) { // its team moves an issue along until the source is closed
		why = shadow.UnsharedFollower
	}
	o := KeepOverwritten{Field: f, Reason: why, Locals: local}
	if val, problem := p.Sys.Binding.Get(f, local); problem == nil && !isDerived(p, f) {
		o.Value, o.Converted = val, true
	}
	if last, ok := lastChangeOf(p, f); ok && last.New.Equal(local.Get(last.Field)) {
		o.User = actorName(last.Actor)
	}
	p.Do(o)
}

// keepReplaced keeps a shared value of f that the initial sync gives up without a conflict, unless it is empty.
func keepReplaced(p *FieldPlanner, f crdt.Field, v value.Value) {
	if v.IsNull() {
		return
	}
	locals, _ := p.Sys.Binding.Put(f, v, p.Rec.Fields) // restoring needs only the value
	p.Do(KeepOverwritten{Field: f, Reason: shadow.UnsharedInitial, Locals: locals, Value: v, Converted: true})
}

// setFirstValue initializes the shadow of a field whose first local values are not sent. why applies
// unless they are empty.
func setFirstValue(p *FieldPlanner, f crdt.Field, observed model.Tuple, why shadow.Unshared) {
	if val, problem := p.Sys.Binding.Get(f, observed); isEmpty(observed) || problem == nil && val.IsNull() {
		why = ""
	}
	setUnshared(p, f, observed, shadow.Version{}, why)
}

func isEmpty(local model.Tuple) bool {
	for _, v := range local.All() {
		if !model.TrimTextValue(v).IsNull() {
			return false
		}
	}
	return true
}
