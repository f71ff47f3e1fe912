package binding

import (
	"slices"
	"strconv"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file loads the keys of a rule that are tables: `map`, which pairs pact values with local values, `with`, and `workflow`.

// identityTable returns the table of an enum whose local values equal the pact's values.
func identityTable(f *pact.Field, path string) *mapping.Table {
	var rows []mapping.Row
	for _, v := range f.Choices() {
		rows = append(rows, mapping.Row{Value: value.Text(v), Tuples: [][]value.Value{{value.Text(v)}}, Path: path})
	}
	return mapping.NewTable(rows)
}

// table loads the map key. A row is `value: cell`, `value: [cells]` or `value: {KIND: cell}`,
// where a cell is a local value. With several local fields, a cell is a list with one element per
// field.
func (l *loader) table(r *mapping.Rule, in *fieldFile) {
	if !in.Map.Want(yamlfile.Mapping) {
		return
	}
	var rows []mapping.Row
	for _, e := range in.Map.Entries() {
		v, ok := rowKey(r.Field, e)
		if !ok {
			continue
		}
		row := mapping.Row{Value: v, Path: e.Value.Path}
		cells := oneOrMany(e.Value)
		if keys := e.Value.Entries(); len(keys) > 0 {
			row.Kind, cells[0] = rowKind(r.Field, keys), keys[0].Value
			if keep, ok := e.Value.Get(keyKeep); ok {
				row.Keep = slices.Concat(l.cells([]yamlfile.Node{keep}, len(r.Locals))...)
			}
		}
		if len(r.Locals) > 1 && len(cells) == len(r.Locals) && !lists.ContainsBy(cells, yamlfile.Node.Shape, yamlfile.List) {
			e.Value.Fail("binding.map", "write [[A, B]]: a list of combinations, each with one value per local field",
				"the row for %s needs combinations of %d local values", e.Key, len(r.Locals))
			continue
		}
		row.Tuples = l.cells(cells, len(r.Locals))
		if len(row.Tuples) == 0 {
			if len(cells) == 0 {
				e.Value.Fail("binding.map", "", "the row is empty")
			}
			continue
		}
		rows = append(rows, row)
	}
	r.Table, r.ExplicitTable = mapping.NewTable(rows), true
}

// keyKeep is the second key of a row such as {write: VALUE, keep: VALUE}.
const keyKeep = "keep"

// rowKind returns the kind of a row such as {write: VALUE}, and validates the row's keys.
func rowKind(f *pact.Field, keys []yamlfile.Entry) mapping.RowKind {
	for i, e := range keys {
		switch {
		case e.Key == keyKeep && keys[0].Key == string(mapping.RowWrite):
		case e.Key == keyKeep:
			e.Value.FailKey("binding.map", "write {write: VALUE, keep: VALUE}", "keep must follow write")
		case !slices.Contains(mapping.RowKeys(), e.Key):
			e.Value.UnknownKey(e.Key, mapping.RowKeys())
		case i > 0:
			e.Value.FailKey("binding.map", "remove the key", "a row has only one of write, set and send")
		case f.Type != pact.TypeEnum && e.Key != string(mapping.RowWrite):
			e.Value.FailKey("binding.map", "use write", "%s applies only to enum fields", e.Key)
		}
	}
	return mapping.RowKind(keys[0].Key)
}

// rowKey parses the pact value of a table row according to the field's type. If the value is invalid, it adds a finding and
// returns false.
func rowKey(f *pact.Field, e yamlfile.Entry) (value.Value, bool) {
	v := value.Text(e.Key)
	switch f.Type {
	case pact.TypeNumber:
		if n, err := strconv.ParseInt(e.Key, 10, 64); err == nil {
			v = value.Int(n)
		}
	case pact.TypeBool:
		if e.Key == "true" || e.Key == "false" {
			v = value.Bool(e.Key == "true")
		}
	}
	if len(f.Choices()) > 0 && !checkChoice(f, e) {
		return v, false
	}
	if err := pact.CheckValue(f, v); err != nil {
		e.Value.FailKey("binding.pact", "", "the sync does not allow this value: %s", err)
		return v, false
	}
	return v, true
}

// checkChoice reports whether the key of e is a value of f, and adds a finding if not.
func checkChoice(f *pact.Field, e yamlfile.Entry) bool {
	_, isOwn := f.OwnValue(e.Key)
	ok := isOwn || slices.Contains(f.Choices(), e.Key)
	if !ok {
		e.Value.FailKey("binding.pact", yamlfile.DidYouMean(e.Key, f.Choices()), "shared field %s has no value %q", f.Name, e.Key)
	}
	return ok
}

// cells returns a tuple for each valid cell. width is the number of local fields.
func (l *loader) cells(cells []yamlfile.Node, width int) (tuples [][]value.Value) {
	for _, n := range cells {
		switch s := n.Shape(); {
		case width == 1 && s != yamlfile.Scalar && s != yamlfile.Null:
			n.Fail("binding.map", "write one value, or a list of equivalent values", "is %s, want one local value", s)
		case width != 1 && len(n.Items()) != width:
			n.Fail("binding.map", "write [[a, b], [c, d]]: one inner list per combination",
				"want a list of %d local values, one per local field", width)
		default:
			tuples = append(tuples, lists.Map(oneOrMany(n), l.value))
		}
	}
	return tuples
}

// with loads the extra local fields that are written together with each enum value.
func (l *loader) with(f *pact.Field, n yamlfile.Node) map[string]map[string]value.Value {
	if len(f.Choices()) == 0 {
		n.Fail("binding.invalid", "", "with applies only to enum fields")
		return nil
	}
	out := map[string]map[string]value.Value{}
	for _, e := range n.Entries() {
		if checkChoice(f, e) {
			out[e.Key] = l.values(e.Value)
		}
	}
	return out
}

// statuses loads a mapping from names to lists of statuses, which may be numbers. It returns nil if
// n is absent.
func (l *loader) statuses(n yamlfile.Node) map[string][]string {
	if !wantOptional(n, yamlfile.Mapping) {
		return nil
	}
	out := map[string][]string{}
	for _, e := range n.Entries() {
		out[e.Key] = nil
		e.Value.Want(yamlfile.List)
		for _, item := range e.Value.Items() {
			if item.Want(yamlfile.Scalar) {
				out[e.Key] = append(out[e.Key], mapping.StatusText(l.value(item)))
			}
		}
	}
	return out
}
