package plan

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Difference is a field whose local value does not represent the pact's.
type Difference struct {
	Field  crdt.Field // for a set, the register of the element
	Reason Reason
	Code   string // of the hold for ReasonHeld, or the shadow.Unshared for ReasonKept; otherwise ""
}

// Reason explains a [Difference].
type Reason string

// Reasons for a difference. Syncing the record removes the first three.
const (
	ReasonEdited     Reason = "edited"      // a local edit is not sent yet
	ReasonOutdated   Reason = "outdated"    // a newer version is not written yet
	ReasonWriting    Reason = "writing"     // a write is not confirmed yet
	ReasonHeld       Reason = "held"        // the field has a hold, or would get one
	ReasonKeyMissing Reason = "key missing" // the key of the pact's value has not arrived
	ReasonKept       Reason = "kept"        // the local value is deliberately not shared
	ReasonOneWay     Reason = "one way"     // the agent does not write the field
	ReasonConverted  Reason = "converted"   // the system has stored the written value in another form
)

// Compare returns the mapped fields in which a read differs from the pact, and explains each by what [Capture] and
// [Update] would do about it. open is the record's open write, or nil. Fields that the read lacks are left out. The
// plan has only needs.
func Compare(s State, open *Intent) ([]Difference, Plan) {
	p := &planner{State: s}
	var differing []Difference
	for _, f := range p.Sys.Binding.Fields() {
		if observed, complete := model.TupleOf(p.Rec.Fields, p.Sys.Binding.Locals(f)); complete && !KindOf(p.Pact, f).agrees(p, f, observed) {
			differing = append(differing, Difference{Field: f})
		}
	}
	for _, set := range p.record(FactSets).Sets {
		if set.TooLarge {
			differing = append(differing, Difference{Field: set.Name})
		}
	}
	if len(differing) == 0 || len(p.plan.Needs) > 0 {
		return nil, Plan{Needs: p.plan.Needs}
	}
	captureFields(p, open)
	p.Outdated = slices.Clone(p.record(FactOutdated).Outdated)
	for i := range differing { // capturing may have cleared the version in a shadow
		p.Outdated = append(p.Outdated, differing[i].Field)
	}
	p.editShadow().SplitWrites = false
	updateFields(p, nil)
	for i := range differing {
		d := &differing[i]
		d.Reason, d.Code = explain(p, d.Field, open)
	}
	return differing, Plan{Needs: p.plan.Needs}
}

func (scalar) agrees(p *planner, f crdt.Field, observed model.Tuple) bool {
	r := p.register(f)
	if r.IsZero() {
		return isEmpty(observed) || convertsTo(p, f, observed, value.Null())
	}
	return mapsTo(p, f, observed, r)
}

// explain returns why f differs, once p has captured and updated the record.
func explain(p *planner, f crdt.Field, open *Intent) (_ Reason, code string) {
	sh, problem, version := p.Shadow.Fields.Get(f), p.register(f).Problem, compareVersion(p.register(f), p.Shadow.Fields.Get(f).Version)
	if !KindOf(p.Pact, f).Versioned() {
		_, problem = sumOf(p, f)
	}
	emitted := slices.ContainsFunc(p.ops, func(op *Op) bool { return op.Key.Field == f || model.VisibleField(op.Key.Field) == f })
	switch h, held := p.hold(f); {
	case isWriting(open, f):
		return ReasonWriting, ""
	case held:
		return ReasonHeld, h.Code
	case emitted, slices.Contains(p.unsettled.Debounced, f):
		return ReasonEdited, ""
	case awaitsKey(problem):
		return ReasonKeyMissing, ""
	case p.plan.Write.Has(f), version == VersionNewer && p.Sys.Binding.Receives(f):
		return ReasonOutdated, ""
	case sh.Unshared != "", sh.Person != shadow.PersonShared:
		return ReasonKept, string(cmp.Or(sh.Unshared, shadow.UnsharedPerson))
	case !p.Sys.Binding.Receives(f):
		return ReasonOneWay, ""
	}
	return ReasonConverted, ""
}
