package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles an existing row that has the same primary key as a shared record, but other values. [Differing] compares the
// two before they are linked, and [TakeSide] makes one side win afterward.
//
// A scalar field has one register, unlike a set or a counter. A register is unwritten if no site has sent a value for it.

// Differing returns the scalar fields in which the unlinked row p.Rec differs from the shared record. origin is the site from
// which the shared record came. An unwritten field counts as empty. A value that cannot be read or converted does not count as a
// difference, because the field is held after linking.
func Differing(p *FieldPlanner, origin crdt.Site) (differing []crdt.Field) {
	p = newPass(p)
	b := p.Sys.Binding
	for _, f := range b.Fields() {
		field, known := p.Pact.Field(f)
		observed, complete := p.Observed(f)
		// A field that is computed from the record's own number or URL is skipped too, because it says nothing about the row's
		// content.
		if !known || !complete || field.Type.IsSet() || model.IsCounter(p.Pact, f) || b.UsesNumberOrURL(f) {
			continue
		}
		want := desiredRegister(p, f)
		local, problem := p.Sys.Binding.Get(f, observed)
		shared, readable := want.readable()
		switch {
		case problem != nil:
		case want.IsZero():
			// An unwritten field shows that the other row is empty there only if that row's site may write the field.
			if !local.IsNull() && b.Receives(f) && field.MayWrite(origin) {
				differing = append(differing, f)
			}
		case readable && !shared.Equal(local):
			// The values count as equal if writing the shared value would not change the row.
			if !needsNoWrite(p, f, shared, observed) || !b.Receives(f) {
				differing = append(differing, f)
			}
		}
	}
	return differing
}

// IsLocalNewer reports whether the unlinked row p.Rec was changed after the shared record's last edit of each compared field. A
// row without an update time is not newer.
func IsLocalNewer(p *FieldPlanner, compared []crdt.Field) bool {
	p = newPass(p)
	older := slices.ContainsFunc(compared, func(f crdt.Field) bool {
		return p.Rec.Updated.IsZero() || !isAfter(p, p.Rec.Updated, desiredRegister(p, f))
	})
	return !older
}

// TakeSide resolves the differing fields of a newly linked row. If mine is true, the row's values win, in the fields that the
// binding sends. Otherwise the pact's values win, even if they are empty. The replaced values are kept, so that an operator can
// restore them.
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
		if want.IsZero() && b.Sends(f) {
			// Update writes only a version to the system, so the unwritten register gets a null.
			emitFieldOp(p, f, value.Null(), editBase{}, when)
		}
		setFirstValue(p, f, observed, shadow.UnsharedInitial)
	}
}
