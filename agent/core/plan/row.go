package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Differing returns the scalar fields in which the unlinked row s.Rec differs from the shared record, whose
// origin is the given site. An unwritten field counts as empty. A value that cannot be read or converted differs
// from none, because it is held after linking. The plan has only needs.
func Differing(p *FieldPlanner, origin crdt.Site) (differing []crdt.Field) {
	p = newPass(p)
	b := p.Sys.Binding
	for _, f := range b.Fields() {
		field, known := p.Pact.Field(f)
		observed, complete := p.Observed(f)
		if !known || !complete || field.Type.IsSet() || model.IsCounter(p.Pact, f) || b.UsesNumberOrURL(f) {
			continue
		}
		want := desiredRegister(p, f)
		local, problem := p.Sys.Binding.Get(f, observed)
		shared, readable := want.readable()
		switch {
		case problem != nil:
		case want.IsZero():
			if !local.IsNull() && b.Receives(f) && field.MayWrite(origin) {
				differing = append(differing, f)
			}
		case readable && !shared.Equal(local):
			if !needsNoWrite(p, f, shared, observed) || !b.Receives(f) {
				differing = append(differing, f)
			}
		}
	}
	return differing
}

// IsLocalNewer reports whether the unlinked row s.Rec was changed after the last edit of the given fields of the
// shared record. It is false for a row without a time. The plan has only needs.
func IsLocalNewer(p *FieldPlanner, compared []crdt.Field) bool {
	p = newPass(p)
	older := slices.ContainsFunc(compared, func(f crdt.Field) bool {
		return p.Rec.Updated.IsZero() || !isAfter(p, p.Rec.Updated, desiredRegister(p, f))
	})
	return !older
}

// TakeSide gives the differing fields of a newly linked row the local values if mine is set, and otherwise the
// pact's, even if they are empty. The replaced values are kept for restoring.
func TakeSide(p *FieldPlanner, differing []crdt.Field, mine bool) {
	p = newPass(p)
	b := p.Sys.Binding
	for _, f := range differing {
		observed, _ := p.Observed(f)
		want := desiredRegister(p, f)
		local, _ := p.Sys.Binding.Get(f, observed)
		when := editTimeOf(p, f, observed)
		if mine && b.Sends(f) {
			replaceShared(p, f, observed, local, want, when)
			continue
		}
		if want.IsZero() && b.Sends(f) { // only a version is written to the system
			emitFieldOp(p, f, value.Null(), editBase{}, when)
		}
		setFirstValue(p, f, observed, shadow.UnsharedInitial)
	}
}
