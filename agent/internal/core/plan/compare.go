package plan

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/internal/store/verified"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// Difference is a field whose local value does not represent the pact's.
type Difference struct {
	Field  crdt.Field // for a set, the register of the element
	Reason verified.Reason
	Code   string // the shadow.Unshared for verified.Kept; otherwise ""
	// Outgoing means that the local value is to be sent, for verified.Drifted.
	Outgoing bool
	Hold     Hold // for verified.Held; it may not be open yet
}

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
		differing[i] = explain(p, differing[i].Field, open)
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
func explain(p *planner, f crdt.Field, open *Intent) Difference {
	b, sh, r := p.Sys.Binding, p.Shadow.Fields.Get(f), p.register(f)
	problem, version, versioned := r.Problem, compareVersion(r, sh.Version), KindOf(p.Pact, f).Versioned()
	if !versioned {
		_, problem = sumOf(p, f)
	}
	observed, _ := model.TupleOf(p.Rec.Fields, b.Locals(f))
	emitted := slices.ContainsFunc(p.ops, func(op *Op) bool { return op.Key.Field == f || model.VisibleField(op.Key.Field) == f })
	d := Difference{Field: f}
	switch h, held := p.hold(f); {
	case isWriting(open, f):
		d.Reason = verified.Unwritten
	case held:
		d.Reason, d.Hold = verified.Held, h
	case emitted, slices.Contains(p.unsettled.Debounced, f), version == VersionOlder:
		d.Reason = verified.Unsent
	case awaitsKey(problem):
		d.Reason = verified.KeyMissing
	case p.plan.Write.Has(f), version == VersionNewer && b.Receives(f):
		d.Reason = verified.Unwritten
	case sh.Unshared != "", sh.Person != shadow.PersonShared, isUnidentified(p, f, observed), isPerson(p, f) && hasUnmappedPerson(p, f, observed):
		d.Reason, d.Code = verified.Kept, string(cmp.Or(sh.Unshared, shadow.UnsharedPerson))
	case isStatus(p, f) && r.IsZero() && sh.Version.ID.IsZero() && sh.Observed != "": // a copy's first status, while no site has sent one
		d.Reason, d.Code = verified.Kept, string(shadow.UnsharedDefault)
	case versioned && r.IsZero() && b.Sends(f), version == VersionSame && !b.Receives(f) && p.Agent.isAuthor(r.Op.Author):
		d.Reason, d.Outgoing = verified.Drifted, true
	case !b.Receives(f), versioned && r.IsZero():
		d.Reason = verified.OneWay
	case !versioned, isLocalForm(p, f, observed, r):
		d.Reason = verified.Converted
	default:
		d.Reason = verified.Drifted
	}
	return d
}

// isLocalForm reports whether observed is as close as the system gets to the value in r. The shadow claims that
// already, so this tests the values.
func isLocalForm(p *planner, f crdt.Field, observed model.Tuple, r *Register) bool {
	val, ok := r.readable()
	if !ok {
		return false
	}
	writes, problem := p.put(f, val, p.Rec.Fields)
	if problem != nil {
		return problem.Keep
	}
	want, _ := model.TupleOf(model.Overlay(observed, writes), p.Sys.Binding.Locals(f))
	if model.EqualTuple(observed, want) || sameConverted(p, f, observed, want) || truncatedBySystem(p, f, want, observed) {
		return true
	}
	if hasParts(p, f) { // systems normalize parts, and fill in defaults
		return !valueIgnored(p, f, observed, want)
	}
	stored, problem := p.get(f, observed)
	if problem != nil {
		return false
	}
	if written, problem := p.get(f, want); problem == nil {
		val = written
	}
	return isNormalForm(val, stored, isExact(p, f))
}

// isNormalForm reports whether a system may turn the pact value written into stored: by rounding it, or unless it is
// exact, by changing its case, spacing or markup.
func isNormalForm(written, stored value.Value, exact bool) bool {
	switch kind := written.Kind(); {
	case written.Equal(stored):
		return true
	case kind == value.KindDecimal && stored.Kind() == kind:
		return isRounded(written.AsDecimal(), stored.AsDecimal())
	case kind == value.KindTime && stored.Kind() == kind:
		return slices.ContainsFunc([]time.Duration{time.Millisecond, time.Second, time.Minute, 24 * time.Hour}, func(unit time.Duration) bool {
			return stored.AsTime().Truncate(unit).Equal(stored.AsTime()) && written.AsTime().Sub(stored.AsTime()).Abs() < unit
		})
	case exact && literal.KindOf(written) == literal.Wall: // in an array, each site gives it the offset of its own zone
		return literal.InZone(written, time.UTC).Equal(literal.InZone(stored, time.UTC))
	case exact && kind == value.KindList && stored.Kind() == kind && written.Len() == stored.Len():
		for i := range written.Len() {
			if !isNormalForm(written.At(i), stored.At(i), exact) {
				return false
			}
		}
		return true
	case kind == value.KindMap && slices.Equal(written.Keys(), stored.Keys()): // such as an amount of money
		return !slices.ContainsFunc(written.Keys(), func(name string) bool {
			a, _ := written.Get(name)
			b, _ := stored.Get(name)
			return !isNormalForm(a, b, exact)
		})
	case exact:
		return model.TrimTextValue(written).Equal(model.TrimTextValue(stored))
	}
	return model.NormalizeText(written).Equal(model.NormalizeText(stored))
}

// isRounded reports whether the decimal stored is written with fewer places.
func isRounded(written, stored string) bool {
	_, long, _ := strings.Cut(written, ".")
	_, short, _ := strings.Cut(stored, ".")
	a, errA := strconv.ParseFloat(written, 64)
	b, errB := strconv.ParseFloat(stored, 64)
	return errA == nil && errB == nil && len(short) < len(long) && math.Abs(a-b) < math.Pow10(-len(short))
}

// Distrust clears what the shadow claims about a field with the reason [verified.Drifted], so that the next read
// sends the local value if outgoing is set. Otherwise that read writes the pact's value, and keeps the local one for a restore.
func Distrust(s State, f crdt.Field, outgoing bool) Plan {
	p := &planner{State: s}
	old := p.Shadow.Fields.Get(f)
	if outgoing {
		p.setShadow(f, shadow.Field{Version: old.Version})
	} else {
		p.setShadow(f, shadow.Field{Observed: old.Observed, Unshared: shadow.UnsharedDiscarded})
	}
	return p.finish()
}
