package binding

import (
	"slices"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file loads the rules for structured values: money, addresses, and items such as the lines of an order. Such a rule has a
// nested rule for each part. The file also loads the rule for a consent, which says whether a contact has subscribed to mail. A
// function with a boolean result reports whether the rule is valid, and adds a finding if it is not.

// partsOf returns the parts of a money, address or items field, or nil for another type.
func partsOf(f *pact.Field) []pact.Field {
	switch f.Type {
	case pact.TypeMoney:
		return []pact.Field{{Name: pact.PartAmount, Type: pact.TypeDecimal}, {Name: pact.PartCurrency, Type: pact.TypeText}}
	case pact.TypeAddress:
		var parts []pact.Field
		for _, name := range pact.AddressParts() {
			parts = append(parts, pact.Field{Name: crdt.Field(name), Type: pact.TypeText})
		}
		return parts
	}
	return f.Parts
}

// checkTypedKeys rejects the keys that belong to another type of field.
func checkTypedKeys(n yamlfile.Node, t pact.FieldType) bool {
	valid := true
	for _, k := range []struct {
		key, types string
		applies    bool
	}{
		{"currency", "money", t == pact.TypeMoney},
		{"in_force", "money", t == pact.TypeMoney},
		{"parts", "money and addresses", t == pact.TypeMoney || t == pact.TypeAddress},
		{"items", "items", t == pact.TypeItems},
		{"fallback", "people", t == pact.TypePerson},
		{"opt_out", "consent", t == pact.TypeConsent},
		{"empty", "consent", t == pact.TypeConsent},
	} {
		if node, ok := n.Get(k.key); ok && !k.applies {
			node.FailKey("binding.invalid", "remove the key", "%s applies only to %s, but the shared field is %s", k.key, k.types, t)
			valid = false
		}
	}
	return valid
}

// structured loads the rule of a money, address or items field.
func (l *loader) structured(n yamlfile.Node, r *mapping.Rule, in *fieldFile) bool {
	r.Currency, r.Nested = in.Currency, in.Field != ""
	hasParts := present(in.Parts)
	switch {
	case in.Currency != "" && hasParts:
		n.Fail("binding.invalid", "remove one of them", "currency cannot be combined with parts")
	case in.Currency != "" && !pact.IsCurrency(in.Currency):
		l.doc.Fail("binding.invalid", n.Path+"/currency", "write an ISO 4217 code, such as USD", "invalid currency %q", in.Currency)
	case hasParts:
		return l.parts(in.Parts, r)
	case present(in.Items):
		return l.parts(in.Items, r)
	default:
		for i := range r.Field.Parts { // the local items have the pact's names
			f := &r.Field.Parts[i]
			// This cannot fail, because r.Checker was built from the same parts.
			check, _ := pact.NewChecker(withTextRefs(f))
			zone, err := wallZone(f)
			if err != nil {
				n.Fail("binding.pact", "", "field %s: %s", f.Name, err)
			}
			r.Parts = append(r.Parts, &mapping.Rule{
				Field: f, Checker: check, Path: n.Path, Locals: []string{string(f.Name)}, Direction: r.Direction, Zone: r.Zone, WallZone: zone, IsPart: true,
			})
		}
		return true
	}
	return false
}

// parts loads the nested rules at n into r.
func (l *loader) parts(n yamlfile.Node, r *mapping.Rule) bool {
	if !n.Want(yamlfile.Mapping) {
		return false
	}
	parts, valid := partsOf(r.Field), true
	var names, locals []string
	for i := range parts {
		f := &parts[i]
		names = append(names, string(f.Name))
		node, mapped := n.Get(string(f.Name))
		if !mapped {
			if f.Required || r.Field.Type == pact.TypeMoney || slices.Contains(r.Field.Key, f.Name) {
				n.Fail("binding.required", "add "+string(f.Name)+": LOCAL_NAME", "%s of %s must be mapped", f.Name, r.Field.Name)
				valid = false
			}
			continue
		}
		if r.Field.Type == pact.TypeAddress && f.Name == "line2" && node.AsText() != "" && node.AsText() == n.Child("line1").AsText() {
			r.JoinsLines = true
			continue
		}
		part := l.part(node, f, r.Direction)
		if part == nil {
			valid = false
			continue
		}
		for _, name := range part.Locals {
			if slices.Contains(locals, name) && r.Direction != mapping.Send {
				node.Fail("binding.local_field", "map each part to a local field of its own", "local field %q is also written by another part", name)
				valid = false
			}
			locals = append(locals, name)
		}
		r.Parts = append(r.Parts, part)
	}
	for _, e := range n.Entries() {
		if !slices.Contains(names, e.Key) {
			e.Value.FailKey("binding.pact", yamlfile.DidYouMean(e.Key, names), "%s has no part %q", r.Field.Name, e.Key)
			valid = false
		}
	}
	if valid && len(r.Parts) == 0 {
		n.Fail("binding.required", "add a rule, such as "+names[0]+": LOCAL_NAME", "no part of %s is mapped", r.Field.Name)
		return false
	}
	if !r.Nested {
		r.Locals = locals
	}
	return valid
}

// part loads the rule for one part, or returns nil.
func (l *loader) part(n yamlfile.Node, f *pact.Field, direction mapping.Direction) *mapping.Rule {
	var p partFile
	if text, isShortForm := n.Text(); isShortForm {
		p.Field = text
	} else if !n.Decode(&p) {
		return nil
	}
	in := &fieldFile{
		Field: p.Field, Map: p.Map, Read: p.Read, Write: p.Write, Default: p.Default, Unmapped: p.Unmapped,
		Currency: p.Currency, Parts: p.Parts, Direction: direction,
	}
	if !checkTypedKeys(n, f.Type) || !checkLocals(n, in) {
		return nil
	}
	checkUnmapped(n, f, in)
	r := l.rule(n, f, in)
	if r != nil {
		r.IsPart = true
	}
	return r
}

// consent loads the keys opt_out and `empty` of a consent field. It must run after the field's table is loaded.
func (l *loader) consent(n yamlfile.Node, r *mapping.Rule, in *fieldFile) bool {
	hasEmpty := present(in.Empty)
	switch {
	case present(in.Default):
		in.Default.FailKey("binding.invalid", "remove the key", "consent cannot have a default, because only the person can give it")
		return false
	case in.OptOut && (r.ExplicitTable || r.Read != nil || hasEmpty), hasEmpty && r.Table == nil:
		n.Fail("binding.invalid", "use opt_out for a boolean, or map and empty for a status", "opt_out, empty, and read or write cannot be combined in this way")
		return false
	case in.OptOut:
		r.Table, r.OptOut = mapping.OptOutTable(n.Path), true
	case hasEmpty:
		row := mapping.Row{Path: in.Empty.Path, Tuples: l.cells(oneOrMany(in.Empty), len(r.Locals))}
		if len(row.Tuples) > 0 {
			r.Table = mapping.NewTable(append(r.Table.Rows, row))
			l.createEmpty(r, row.Tuples[0])
		}
	}
	unsubscribed := value.Text(pact.Unsubscribed)
	if r.Table == nil {
		return true
	}
	if _, ok := r.Table.Write(unsubscribed); !ok || r.IsWriteOnly(unsubscribed) {
		in.Map.Fail("binding.invalid", "add unsubscribed: LOCAL_VALUE", "the table must read and write unsubscribed")
		return false
	}
	return true
}

// createEmpty adds to on_create the local values that mean "no consent is recorded", which are in empty. Otherwise a contact
// that is created without a consent would get the system's default, which may be subscribed. A value that on_create already has
// stays.
func (l *loader) createEmpty(r *mapping.Rule, empty []value.Value) {
	for i, name := range r.Locals {
		if _, isSet := l.b.onCreate[name]; !isSet && r.Direction != mapping.Send && !empty[i].IsNull() {
			l.b.onCreate[name] = empty[i]
		}
	}
}

// withParts returns r and the rules that are nested in it.
func withParts(r *mapping.Rule) []*mapping.Rule {
	out := []*mapping.Rule{r}
	for _, part := range r.Parts {
		out = append(out, withParts(part)...)
	}
	return out
}
