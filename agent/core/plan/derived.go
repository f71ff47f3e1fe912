package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// The local value of a derived field (see model.Deriver) can become outdated without a new version of its register. Its
// shadow therefore has a digest of the last result, and loses its version when that changes. The usual rules then write it.

func isDerived(p *FieldPlanner, f crdt.Field) bool {
	_, ok := p.Sys.Derived[f]
	return ok
}

// put is Binding.Put, with the inputs of a derived field.
func put(p *FieldPlanner, f crdt.Field, v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	if !isDerived(p, f) {
		return p.Sys.Binding.Put(f, v, local)
	}
	in, loaded := p.Inputs[f]
	if !loaded {
		p.lacks("the inputs of an expression")
	}
	return model.ForRecord(p.BindingOf(p.System), p.Rec).(model.Deriver).Derive(f, v, in, local)
}

// sourceRegister is desiredRegister for a write. A derived field may have a result although it is unwritten. The
// record's lifecycle then stands in as its version.
func sourceRegister(p *FieldPlanner, f crdt.Field) *Register {
	r := desiredRegister(p, f)
	if r.IsZero() && isDerived(p, f) {
		return &Register{Register: p.Life(p.Shadow.Shared())}
	}
	return r
}

// refreshDerived makes a derived field outdated if its result has changed.
func refreshDerived(p *FieldPlanner, f crdt.Field) {
	for _, id := range p.Inputs[f].Targets {
		p.Do(Await{SharedPlace(p.System, id).Until(wait.Edited), SharedPlace(p.System, p.Shadow.ID)})
	}
	r, sh := sourceRegister(p, f), p.Shadow.Fields.Get(f)
	writes, problem := put(p, f, r.Value, nil)
	result := writes.Digest()
	if problem != nil {
		result = problem.Code
	}
	switch isFirst := sh.Derived == ""; {
	case result == sh.Derived:
		return
	case slices.ContainsFunc(formerNames(p, writes), func(former model.Tuple) bool { return former.Digest() == sh.Derived }): // only renamed
	case isFirst && sh.Unshared == shadow.UnsharedOneWay: // a user has edited what the create wrote
	case isFirst && problem == nil && isEmpty(writes) && desiredRegister(p, f).IsZero(): // no value clears no default
		sh.Version = p.VersionOf(&r.Register)
	default:
		if sh.Version, sh.Transition = (shadow.Version{}), nil; !isFirst {
			closeMappingHold(p, f)
		}
	}
	sh.Derived = result
	setShadow(p, f, sh)
}
