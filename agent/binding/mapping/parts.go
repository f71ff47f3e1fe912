package mapping

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file converts structured values: amounts of money, addresses, and items such as the lines of an order. The rule of such a
// field has one nested rule for each part, in Rule.Parts. decodeParts is the way to the pact, and putParts the way back.
//
// The parts may be separate fields of the local record, such as BillingStreet and BillingCity. If Rule.Nested is true, they are
// instead the entries of one local map, or of each local item.

// decodeParts is Decode for a rule with Parts.
func (r *Rule) decodeParts(current []value.Value) (value.Value, *model.Problem) {
	if r.Field.Type == pact.TypeItems {
		return r.decodeItems(current[0])
	}
	var local map[string]value.Value
	if r.Nested {
		v := Canonical(current[0])
		if v.Kind() != value.KindMap && !v.IsNull() {
			return value.Null(), typeProblem(v, r.Field.Type)
		}
		local = model.PartsOf(v)
	} else {
		local = make(map[string]value.Value, len(current))
		for i, name := range r.Locals {
			local[name] = current[i]
		}
	}
	v, p := r.decodeMap(local)
	if p != nil {
		return value.Null(), p
	}
	return Coerce(r.Field.Type, v)
}

// decodeMap converts local values to a map of the pact's parts, and omits the empty parts. If a part cannot be converted,
// decodeMap returns the first problem together with all the other parts.
func (r *Rule) decodeMap(local map[string]value.Value) (v value.Value, problem *model.Problem) {
	parts := make(map[string]value.Value, len(r.Parts))
	for _, part := range r.Parts {
		v, p := part.Decode(valuesOf(local, part.Locals))
		if p != nil && problem == nil {
			problem = within(string(part.Field.Name), p)
		}
		if p == nil && !v.IsNull() {
			parts[string(part.Field.Name)] = v
		}
	}
	return value.Map(parts), problem
}

// decodeItems converts a local list of items to the pact's sorted list.
func (r *Rule) decodeItems(list value.Value) (value.Value, *model.Problem) {
	local, ok := connectors.ItemsOf(Canonical(list))
	if !ok {
		return value.Null(), typeProblem(list, r.Field.Type)
	}
	var items []value.Value
	for i := range local {
		item, p := r.decodeMap(local[i])
		if p != nil {
			return value.Null(), within(fmt.Sprint("item ", i+1), p)
		}
		items = append(items, item)
	}
	return r.Field.SortItems(items), nil
}

// putParts is Put for a rule with Parts. It keeps the local parts that are unchanged or not mapped.
func (r *Rule) putParts(v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	if !r.Nested {
		return r.putMap(v, local)
	}
	name := r.Locals[0]
	put := r.putInto
	if r.Field.Type == pact.TypeItems {
		put = r.putItems
	}
	next, changed, p := put(v, literal.Plain(local[name]))
	if p != nil {
		return nil, p
	}
	if !changed {
		return model.Tuple{}, nil
	}
	return model.Tuple{{Name: name, Value: next}}, nil
}

// putMap returns the writes of all nested rules.
func (r *Rule) putMap(v value.Value, local map[string]value.Value) (model.Tuple, *model.Problem) {
	writes := model.Tuple{}
	for _, part := range r.Parts {
		name := string(part.Field.Name)
		e, _ := v.Get(name)
		if r.Field.Type == pact.TypeMoney && name == pact.PartCurrency {
			if current, _ := part.Get(model.Pick(local, part.Locals)); v.IsNull() || strings.EqualFold(current.AsText(), e.AsText()) {
				continue // the currency is never cleared, because other amounts of the record may depend on it
			}
		}
		w, p := part.Put(e, local)
		if p != nil {
			return nil, within(name, p)
		}
		writes.SetAll(w)
	}
	return writes, nil
}

// putInto writes the parts of v into old, which is a local map or item, and returns the result. changed is true if any part was
// written.
func (r *Rule) putInto(v, old value.Value) (next value.Value, changed bool, p *model.Problem) {
	parts := model.PartsOf(old)
	local := maps.Clone(parts)
	for _, part := range r.Parts {
		for _, name := range part.Locals {
			local[name] = parts[name] // an absent part is empty
		}
	}
	writes, p := r.putMap(v, local)
	for name, w := range writes.All() {
		if parts[name] = w; w.IsNull() {
			delete(parts, name)
		}
	}
	if len(parts) > 0 {
		next = value.Map(parts)
	}
	return next, len(writes) > 0, p
}

// putItems returns the local list of items that represents v. old is the current list. Existing items keep their order, new
// items follow them, and items that v lacks are dropped. changed is true if any item was added, edited or dropped.
func (r *Rule) putItems(v, old value.Value) (next value.Value, changed bool, p *model.Problem) {
	local, want := plan.MergeElements(old), plan.MergeElements(v)
	decoded := make([]value.Value, len(local))
	for i := range local {
		decoded[i], _ = r.decodeMap(model.PartsOf(local[i])) // an invalid part is overwritten
	}
	// sources has, for each local item, the index of its item in want, or -1 if the item is to be removed.
	sources := plan.PairItems(r.Field.Key, decoded, want)
	for j := range want {
		if !slices.Contains(sources, j) {
			local, sources, changed = append(local, value.Null()), append(sources, j), true
		}
	}
	var items []map[string]value.Value
	for i, j := range sources {
		if j < 0 {
			changed = true
			continue
		}
		item, edited, p := r.putInto(want[j], local[i])
		if p != nil {
			return next, false, within(fmt.Sprint("item ", j+1), p)
		}
		parts := model.PartsOf(item)
		for _, part := range r.Parts {
			if name := part.Locals[0]; local[i].IsNull() && parts[name].IsNull() && (exactRule{part}).defaultsNull() {
				// A new row needs an explicit NULL, because a part that is left out gets the column's default.
				parts[name] = literal.New(literal.Null, "")
			}
		}
		items, changed = append(items, parts), changed || edited
	}
	return connectors.Items(items), changed, nil
}

// MappedParts returns the names of the parts that the rule maps, or nil if it has no nested rules.
func (r *Rule) MappedParts() []string {
	names := lists.Map(r.Parts, func(part *Rule) string { return string(part.Field.Name) })
	if r.JoinsLines {
		names = append(names, "line2")
	}
	return names
}

// withoutUnmappedRefs clears, in each item of v, the references that the rule does not map. The core converts only mapped
// references to local keys. It leaves the other references as record IDs, which are not valid in a binding.
func (r *Rule) withoutUnmappedRefs(v value.Value) value.Value {
	mapped := r.MappedParts()
	isUnmapped := func(part *pact.Field) bool { return !slices.Contains(mapped, string(part.Name)) }
	if r.Parts == nil || !slices.ContainsFunc(r.Field.Refs(), isUnmapped) {
		return v
	}
	v, _ = r.Field.MapRefs(v, func(part *pact.Field, ref value.Value) (value.Value, error) {
		if isUnmapped(part) {
			return value.Null(), nil
		}
		return ref, nil
	})
	return v
}

// ForParts returns a copy of r whose nested rules use the types of the given local fields.
func (r *Rule) ForParts(fields []connectors.FieldSchema) *Rule {
	out := *r
	out.Parts = nil
	for _, part := range r.Parts {
		part = part.ForParts(fields)
		if at := slices.IndexFunc(fields, func(f connectors.FieldSchema) bool { return f.Name == part.Locals[0] }); at >= 0 {
			part.localKind, out.needsPlaceNames = fields[at].Kind, out.needsPlaceNames || fields[at].CountryName
			if part.Field.Exact || fields[at].Column != nil {
				part.account = &fields[at]
			}
		}
		out.Parts = append(out.Parts, part)
	}
	return &out
}

// encodeAmount returns the amount of v, which must be in the rule's fixed currency.
func (r *Rule) encodeAmount(v value.Value) ([]value.Value, *model.Problem) {
	if currency, _ := v.Get(pact.PartCurrency); currency.AsText() != r.Currency {
		return nil, &model.Problem{
			Code:       CodeCurrency,
			Message:    fmt.Sprintf("received an amount in %s, but the system stores only %s; amounts are never converted", currency.AsText(), r.Currency),
			Suggestion: "use the same currency in all systems, or map the currency to a local field with parts",
		}
	}
	amount, _ := v.Get(pact.PartAmount)
	return []value.Value{r.localForm(amount)}, nil
}

// within returns p with the name of the part or item that it concerns.
func within(name string, p *model.Problem) *model.Problem {
	out := *p
	out.Message = name + ": " + p.Message
	return &out
}

func valuesOf(local map[string]value.Value, names []string) []value.Value {
	out := make([]value.Value, len(names))
	for i, name := range names {
		out[i] = local[name]
	}
	return out
}

// CoerceField is Coerce for the type of f. It also converts items whose parts have the pact's names.
func CoerceField(f *pact.Field, v value.Value) (value.Value, *model.Problem) {
	if f.Exact && (literal.Contains(v) || f.Type == pact.TypeText && v.Kind() == value.KindText) {
		return v, nil
	}
	if f.Type != pact.TypeItems {
		return Coerce(f.Type, v)
	}
	r := &Rule{Field: f}
	for i := range f.Parts {
		r.Parts = append(r.Parts, &Rule{Field: &f.Parts[i], Locals: []string{string(f.Parts[i].Name)}, IsPart: true})
	}
	return r.decodeItems(v)
}

// coercePart is Coerce for a part of a structured value. Such values are often stored as JSON, where
// a number, boolean or time may be a string, and a code or key may be a number.
func coercePart(t pact.FieldType, v value.Value) (value.Value, *model.Problem) {
	v = literal.Plain(v)
	text := strings.TrimSpace(v.AsText())
	switch t {
	case pact.TypeNumber, pact.TypeDecimal:
		if d, ok := value.ParseDecimal(text); ok {
			v = d
		}
	case pact.TypeBool:
		if text == "true" || text == "false" {
			v = value.Bool(text == "true")
		}
	case pact.TypeDateTime:
		if text != "" {
			v = value.Text(strings.Replace(text, " ", "T", 1)) // RFC 3339, section 5.6, allows the space
		}
	case pact.TypeText, pact.TypeRef:
		if n, ok := asInt(v); ok {
			v = value.Text(n.String())
		}
	}
	return Coerce(t, v)
}

// coerceMoney converts a map with an amount and a currency. Without an amount it is empty.
func coerceMoney(v value.Value) (value.Value, *model.Problem) {
	if reason, ok := v.Get("unsupported"); ok { // a connector's explanation, such as "a tiered price"
		return value.Null(), &model.Problem{Code: CodeType, Message: "cannot sync " + reason.AsText()}
	}
	amount, hasAmount := v.Get(pact.PartAmount)
	currency, hasCurrency := v.Get(pact.PartCurrency)
	if !hasAmount && !hasCurrency && v.Len() > 0 {
		return value.Null(), &model.Problem{Code: CodeType, Message: "the value has neither amount nor currency", Suggestion: "name them under parts"}
	}
	amount, p := coercePart(pact.TypeDecimal, amount)
	if p != nil {
		return value.Null(), &model.Problem{Code: CodeType, Message: "the amount is not a decimal number, such as 12.50"}
	}
	if amount.IsNull() {
		return amount, nil
	}
	code := strings.ToUpper(strings.TrimSpace(currency.AsText()))
	return value.Map(map[string]value.Value{pact.PartAmount: amount, pact.PartCurrency: value.Text(code)}), nil
}

// coerceAddress converts a map with the parts of an address, and leaves out the empty parts.
func coerceAddress(v value.Value) (value.Value, *model.Problem) {
	parts := map[string]value.Value{}
	for _, name := range v.Keys() {
		e, _ := v.Get(name)
		e, p := coercePart(pact.TypeText, e)
		if p != nil {
			return value.Null(), within(name, p)
		}
		if !e.IsNull() {
			parts[name] = e
		}
	}
	if len(parts) == 0 {
		return value.Null(), nil
	}
	return value.Map(parts), nil
}

// coerceTextList converts a list of texts, and leaves out the empty texts.
func coerceTextList(v value.Value) (value.Value, *model.Problem) {
	var texts []value.Value
	for i := range v.Len() {
		e, p := coercePart(pact.TypeText, v.At(i))
		if p != nil {
			return value.Null(), within(fmt.Sprint("element ", i+1), p)
		}
		if !e.IsNull() {
			texts = append(texts, e)
		}
	}
	if len(texts) == 0 {
		return value.Null(), nil
	}
	return value.List(texts...), nil
}
