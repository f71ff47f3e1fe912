package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// A derived field is a field that the system only receives, and whose local value an expression computes; see model.Deriver. The
// expression may read other fields and other records, so the local value can become outdated without a new version of the field's
// register. The field's shadow therefore has a digest of the last result. When the result changes, refreshDerived clears the
// shadow's version, and the usual rules then write the field.

func isDerived(p *FieldPlanner, f crdt.Field) bool {
	_, ok := p.Sys.Derived[f]
	return ok
}

// put converts the pact value v to the local values of f, as Binding.Put does. For a derived field, it also passes the
// expression's inputs.
func put(p *FieldPlanner, f crdt.Field, v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	if !isDerived(p, f) {
		return p.Sys.Binding.Put(f, v, local)
	}
	if sale := runningSale(p, f); !sale.IsNull() {
		v = sale
	}
	in, loaded := p.Inputs[f]
	if !loaded {
		p.lacks("the inputs of an expression")
	}
	return model.ForRecord(p.BindingOf(p.System), p.Rec).(model.Deriver).Derive(f, v, in, local)
}

// sourceRegister returns the version of f that a write is to represent. That is usually desiredRegister. A derived field may have
// a result although its register is unwritten. The record's lifecycle then stands in as the field's version.
func sourceRegister(p *FieldPlanner, f crdt.Field) *Register {
	r := desiredRegister(p, f)
	if r.IsZero() && isDerived(p, f) {
		return &Register{Register: p.Life(p.Shadow.Shared())}
	}
	return r
}

// refreshDerived makes a derived field outdated if its result has changed. It also has the record queued again when another
// record that the expression reads is edited.
func refreshDerived(p *FieldPlanner, f crdt.Field) {
	for _, id := range p.Inputs[f].Targets {
		p.Do(Await{SharedPlace(p.System, id).Until(wait.Edited), SharedPlace(p.System, p.Shadow.ID)})
	}
	awaitSale(p, f)
	r, sh := sourceRegister(p, f), p.Shadow.Fields.Get(f)
	writes, problem := put(p, f, r.Value, nil)
	result := writes.Digest()
	if problem != nil {
		// A failure counts as a result too, so that the field is tried again when the outcome changes.
		result = problem.Code
	}
	switch isFirst := sh.Derived == ""; {
	case result == sh.Derived:
		return
	case slices.ContainsFunc(formerNames(p, writes), func(former model.Tuple) bool { return former.Digest() == sh.Derived }):
		// The result is the same value under a new name, as after an administrator has renamed a status, so the version stays.
	case isFirst && sh.Unshared == shadow.UnsharedOneWay:
		// A user has edited the value that the create wrote, and that edit stays.
	case isFirst && problem == nil && isEmpty(writes) && desiredRegister(p, f).IsZero():
		// The first result is empty. It counts as written, so that it does not clear the system's default.
		sh.Version = p.VersionOf(&r.Register)
	default:
		// Without a version, the field is written again. The workflow steps toward the old result, and any hold about converting
		// that result, no longer apply.
		if sh.Version, sh.Transition = (shadow.Version{}), nil; !isFirst {
			closeMappingHold(p, f)
		}
	}
	sh.Derived = result
	setShadow(p, f, sh)
}
