package plan

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// This file compares values: local values with a pact value, or two local values of one field.
//
// Local values "convert to" the pact value that the binding's Get returns for them. A value of an enum may also "stand for"
// further pact values. For example, the status Waiting may stand for both "open" and "in progress".
//
// A system normalizes a value if it changes only its form, as when it trims a title. The parts of an address or of a list's item
// are its entries, such as the city.

// MapsTo reports whether local values of f convert to the pact's current value, or stand for it.
func MapsTo(p *FieldPlanner, f crdt.Field, local model.Tuple) bool {
	p = newPass(p)
	return mapsTo(p, f, local, desiredRegister(p, f))
}

// Equivalent reports whether two local values of f differ at most by a system's normalization. It compares references
// by their local keys, and needs no stored facts.
func Equivalent(p *FieldPlanner, f crdt.Field, a, b model.Tuple) bool {
	byKeys := p.View
	byKeys.Sys.Binding = withoutRefs(p.Sys.Binding)
	defer p.useView(byKeys)()
	return equivalent(p, f, a, b)
}

// equivalent is [Equivalent] with the planner's own binding, which translates references.
func equivalent(p *FieldPlanner, f crdt.Field, a, b model.Tuple) bool {
	return model.EqualNormalized(a, b, a.Names()) || sameConverted(p, f, a, b)
}

// hasValue reports whether the register r has the value val.
func hasValue(r *Register, val value.Value) bool {
	wanted, ok := r.readable()
	return ok && wanted.Equal(val)
}

// mapsTo reports whether local values of f convert to the value of r, or stand for it. A derived field, which an expression
// computes from shared values, maps to r if a write would not change it.
func mapsTo(p *FieldPlanner, f crdt.Field, local model.Tuple, r *Register) bool {
	wanted, ok := r.readable()
	if !ok {
		return false
	}
	if isDerived(p, f) {
		// The shared values that the expression reads are not loaded while an operator links a record.
		_, loaded := p.Inputs[f]
		return loaded && needsNoWrite(p, f, wanted, local)
	}
	val, problem := p.Sys.Binding.Get(f, local)
	if problem == nil && (wanted.Equal(withUnmappedParts(p, f, val, r)) || standsForVersion(p, f, local, r)) {
		return true
	}
	return convertedBeforeRename(p, f, local, wanted)
}

// convertsTo reports whether local values of f convert to val.
func convertsTo(p *FieldPlanner, f crdt.Field, local model.Tuple, val value.Value) bool {
	converted, problem := p.Sys.Binding.Get(f, local)
	return problem == nil && converted.Equal(val)
}

// meaningsOf returns the pact values that local values of f stand for, or nil if f is not an enum with a table.
func meaningsOf(p *FieldPlanner, f crdt.Field, local model.Tuple) []value.Value {
	if b, ok := enumBinding(p); ok {
		return b.Meanings(f, local)
	}
	return nil
}

// standsFor reports whether val is among the values of an enum that local values of f stand for.
func standsFor(p *FieldPlanner, f crdt.Field, local model.Tuple, val value.Value) bool {
	b, ok := enumBinding(p)
	return ok && slices.ContainsFunc(b.Meanings(f, local), b.Known(f, val).Equal)
}

// keepsMeaning reports whether the local values after still stand for every pact value that the local values before stood for.
// val is the pact value that after converts to.
func keepsMeaning(p *FieldPlanner, f crdt.Field, before, after model.Tuple, val value.Value) bool {
	old := meaningsOf(p, f, before)
	if len(old) == 0 {
		return convertsTo(p, f, before, val)
	}
	return !slices.ContainsFunc(old, func(v value.Value) bool { return !v.Equal(val) && !standsFor(p, f, after, v) })
}

// isFreeText reports whether f is a text or rich text that is not exact. In an exact field, every character counts, so no
// difference passes as a normalization.
func isFreeText(p *FieldPlanner, f crdt.Field) bool {
	field := p.PactField(f)
	return !field.Exact && (field.Type == pact.TypeText || field.Type == pact.TypeRichText)
}

// hasParts reports whether f is an address or a list of items.
func hasParts(p *FieldPlanner, f crdt.Field) bool {
	return p.PactField(f).Type.HasParts()
}

// differsOnlyInForm reports whether two local values of f differ at most in case, spacing or markup.
func differsOnlyInForm(p *FieldPlanner, f crdt.Field, a, b model.Tuple) bool {
	return model.EqualNormalized(a, b, p.Locals(f)) || sameConverted(p, f, a, b)
}

// sameConverted reports whether both local values convert to the same pact value, or are the same JSON document. It applies only
// to the types that systems parse and return in their own encoding: rich text, a structured value, a set element, or the value of
// an SQL column. For other types it is false.
func sameConverted(p *FieldPlanner, f crdt.Field, a, b model.Tuple) bool {
	field, ok := p.Pact.Field(f)
	parsed := ok && (hasParsedType(field) || hasSQLForm(a) || hasSQLForm(b))
	if _, isElement := f.ElementOf(); !parsed && !isElement {
		return false
	}
	first, problem := p.Sys.Binding.Get(f, a)
	return problem == nil && convertsTo(p, f, b, first) || sameDocuments(a, b)
}

// hasParsedType reports whether systems parse the values of a field, and may return them in another encoding.
func hasParsedType(field *pact.Field) bool {
	return field.Type == pact.TypeRichText || field.Type == pact.TypeMoney || field.Type.HasParts() || field.Exact
}

// hasSQLForm reports whether local values have a form that only a database returns: an SQL literal, or an empty text.
func hasSQLForm(local model.Tuple) bool {
	for _, v := range local.All() {
		if literal.Contains(v) || v.Kind() == value.KindText && v.AsText() == "" {
			return true
		}
	}
	return false
}

// sameDocuments reports whether local values are the same JSON documents, which a database may reformat.
func sameDocuments(a, b model.Tuple) bool {
	return len(a) > 0 && maps.EqualFunc(a.Map(), b.Map(), literal.SameJSON)
}

// valueIgnored reports whether the system has stored another value than the written value want, and not just a normalized form.
// For example, some systems give every new record the initial status, and accept another status only in an update.
func valueIgnored(p *FieldPlanner, f crdt.Field, observed, want model.Tuple) bool {
	if _, ok := p.Pact.FieldForRegister(f); !ok || isFreeText(p, f) || sameDocuments(observed, want) {
		return false
	}
	wanted, problem := p.Sys.Binding.Get(f, want)
	if problem != nil {
		return false
	}
	val, problem := p.Sys.Binding.Get(f, observed)
	if problem == nil && hasParts(p, f) {
		return val.IsNull() && !wanted.IsNull() // systems normalize parts, and fill in defaults
	}
	if problem != nil {
		// The stored value cannot be converted. With Keep, the binding accepts it as this site's own value.
		return !problem.Keep
	}
	// A substitute is the nearest value that the system allows, and does not count as ignoring the write.
	return !val.Equal(wanted) && !isSubstitute(p, f, val, wanted)
}

// differsInSubstance reports whether two local values of f are texts with other letters or digits, or other dates. No
// normalization explains such a difference.
func differsInSubstance(p *FieldPlanner, f crdt.Field, a, b model.Tuple) bool {
	field := p.PactField(f)
	if !isFreeText(p, f) && field.Type != pact.TypeDate {
		return false
	}
	first, problem := p.Sys.Binding.Get(f, a)
	if problem != nil {
		return false
	}
	second, problem := p.Sys.Binding.Get(f, b)
	if problem != nil {
		return false
	}
	if field.Type == pact.TypeDate {
		// Only the database knows which date it makes of a literal, such as one with a time of day.
		return !first.Equal(second) && !literal.Contains(first) && !literal.Contains(second)
	}
	return model.Letters(first.AsText()) != model.Letters(second.AsText())
}

// textWasDropped reports whether a text was written, but the system stored none.
func textWasDropped(p *FieldPlanner, f crdt.Field, stored, want model.Tuple) bool {
	for _, v := range stored.All() {
		if !v.IsNull() {
			return false
		}
	}
	return isFreeText(p, f) && differsInSubstance(p, f, stored, want)
}

func withUnmappedParts(p *FieldPlanner, f crdt.Field, val value.Value, r *Register) value.Value {
	return WithUnmappedParts(p.BindingOf(p.System), p.Pact, f, val, r)
}

// WithUnmappedParts returns val, a local address or list of items, with the parts that the binding
// does not map taken from the version in r. It returns the values of other fields unchanged.
func WithUnmappedParts(b model.Binding, p *pact.Pact, f crdt.Field, val value.Value, r *Register) value.Value {
	field, known := p.Field(f)
	mapper, ok := b.(model.PartMapper)
	if !known || !ok || !field.Type.HasParts() {
		return val
	}
	mapped := mapper.MappedParts(f)
	full, ok := r.readable()
	if !ok || mapped == nil {
		return val
	}
	if field.Type == pact.TypeAddress {
		if hasMoved(full, val) { // an apartment's number would be wrong at the new address
			mapped = append(slices.Clip(mapped), "line2", "city", "region", "postal_code", "country")
		}
		return addUnmapped(withSplitStreet(val, full), full, mapped)
	}
	items, others := MergeElements(val), MergeElements(full)
	for i, j := range PairItems(field.Key, items, others) {
		if j >= 0 {
			items[i] = addUnmapped(items[i], others[j], mapped)
		}
	}
	return field.SortItems(items)
}

// hasMoved reports whether an address has become another place, and was not merely corrected: the street has changed together with
// the city or the postal code.
func hasMoved(before, after value.Value) bool {
	changes := func(part string) bool {
		old, _ := before.Get(part)
		now, _ := after.Get(part)
		return !old.IsNull() && !now.IsNull() && !old.Equal(now)
	}
	return changes("line1") && (changes("city") || changes("postal_code"))
}

// withSplitStreet returns the address val with the two lines of full, if val has both of them in its first line. It returns
// any other value unchanged.
func withSplitStreet(val, full value.Value) value.Value {
	local, _ := connectors.AddressOf(val)
	shared, _ := connectors.AddressOf(full)
	if shared.Line2 == "" || local.Line2 != "" || local.Line1 != shared.Street() {
		return val
	}
	local.Line1, local.Line2 = shared.Line1, shared.Line2
	return local.Value()
}

// addUnmapped returns the map v, together with the entries of full that v lacks and whose names are not in mapped.
func addUnmapped(v, full value.Value, mapped []string) value.Value {
	parts := map[string]value.Value{}
	for _, name := range full.Keys() {
		if !slices.Contains(mapped, name) {
			parts[name], _ = full.Get(name)
		}
	}
	if len(parts) == 0 {
		return v
	}
	for _, name := range v.Keys() {
		parts[name], _ = v.Get(name)
	}
	return value.Map(parts)
}

// needsNoWrite reports whether the local values of f would stay as they are if the pact had the value v.
func needsNoWrite(p *FieldPlanner, f crdt.Field, v value.Value, observed model.Tuple) bool {
	local := observed.Map()
	writes, problem := put(p, f, v, local)
	return problem == nil && len(model.ChangedValues(writes, local)) == 0
}
