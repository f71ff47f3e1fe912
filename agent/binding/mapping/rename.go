package mapping

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file lets a rule keep working after an administrator has renamed a status or another choice. A binding names such values,
// but it also records their IDs, which a rename does not change.

// Renames maps the former names of a local field's values to their current names.
type Renames map[string]string

// FindRenames returns the values of f that have been renamed. ids has the ID that each name had earlier.
//
// A former name that f still has does not count as renamed. Neither does a value whose new name has another ID in ids. In both
// cases, ids probably comes from another account, from which the binding was copied.
func FindRenames(ids map[string]string, f *connectors.FieldSchema) Renames {
	renames, exists, names := Renames{}, map[string]bool{}, map[string]string{}
	for _, name := range f.Values {
		exists[name], names[f.ValueIDs[name]] = true, name
	}
	for old, id := range ids {
		name := names[id]
		if earlier, known := ids[name]; !exists[old] && name != "" && id != "" && (!known || earlier == id) {
			renames[old] = name
		}
	}
	return renames
}

// Name returns the current form of a name.
func (r Renames) Name(name string) string {
	if current, ok := r[name]; ok {
		return current
	}
	return name
}

// Value returns the current form of a local value.
func (r Renames) Value(v value.Value) value.Value {
	if current, ok := r[v.AsText()]; ok {
		return value.Text(current)
	}
	return v
}

// WithRenames returns a copy of r, which has one local field, that writes the current names. It still reads the former
// names, which shadows and histories may have.
func (r *Rule) WithRenames(renames Renames) *Rule {
	out := *r
	out.renames = renames
	if r.Table != nil {
		rows := slices.Clone(r.Table.Rows)
		for i, row := range rows {
			rows[i].Tuples = lists.Map(row.Tuples, func(tuple []value.Value) []value.Value { return lists.Map(tuple, renames.Value) })
			if row.Keep != nil {
				rows[i].Keep = lists.Map(row.Keep, renames.Value)
			}
		}
		out.Table = NewTable(rows)
	}
	if r.Workflow != nil {
		out.Workflow = connectors.Workflow{}
		for _, from := range lists.SortedKeys(r.Workflow) {
			out.Workflow[renames.Name(from)] = lists.Map(r.Workflow[from], renames.Name)
		}
	}
	return &out
}
