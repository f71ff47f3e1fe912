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
func Differing(s *State, origin crdt.Site) (differing []crdt.Field, _ Plan) {
	p, b := newPlanner(s), s.Sys.Binding
	for _, f := range b.Fields() {
		field, known := p.Pact.Field(f)
		observed, complete := model.TupleOf(p.Rec.Fields, b.Locals(f))
		if !known || !complete || field.Type.IsSet() || model.IsCounter(p.Pact, f) || b.UsesNumberOrURL(f) {
			continue
		}
		want := p.register(f)
		local, problem := p.get(f, observed)
		shared, readable := want.readable()
		switch {
		case problem != nil:
		case want.IsZero():
			if !local.IsNull() && b.Receives(f) && field.MayWrite(origin) {
				differing = append(differing, f)
			}
		case readable && !shared.Equal(local):
			if writes, problem := p.put(f, shared, observed); problem != nil || len(model.ChangedValues(writes, observed)) > 0 || !b.Receives(f) {
				differing = append(differing, f)
			}
		}
	}
	return differing, p.finish()
}

// IsLocalNewer reports whether the unlinked row s.Rec was changed after the last edit of the given fields of the
// shared record. It is false for a row without a time. The plan has only needs.
func IsLocalNewer(s *State, compared []crdt.Field) (bool, Plan) {
	p := newPlanner(s)
	older := slices.ContainsFunc(compared, func(f crdt.Field) bool { return p.Rec.Updated.IsZero() || !isAfter(p, p.Rec.Updated, p.register(f)) })
	return !older, p.finish()
}

// TakeSide gives the differing fields of a newly linked row the local values if mine is set, and otherwise the
// pact's, even if they are empty. The replaced values are kept for restoring.
func TakeSide(s *State, differing []crdt.Field, mine bool) Plan {
	p := newPlanner(s)
	b := p.Sys.Binding
	for _, f := range differing {
		observed, _ := model.TupleOf(p.Rec.Fields, b.Locals(f))
		want := p.register(f)
		local, _ := p.get(f, observed)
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
	return p.finish()
}
