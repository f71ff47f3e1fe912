package connectors

import (
	"slices"

	"github.com/entente-sync/entente/crdt/value"
)

// SetOf returns the value of a set field: the non-empty elements, sorted and
// without duplicates, or null if there are none.
func SetOf(elements []string) value.Value {
	var out []value.Value
	for _, text := range slices.Compact(slices.Sorted(slices.Values(elements))) {
		if text != "" {
			out = append(out, value.Text(text))
		}
	}
	if out == nil {
		return value.Null()
	}
	return value.List(out...)
}

// Elements returns the elements of a set field's value.
func Elements(v value.Value) []string {
	out := make([]string, v.Len())
	for i := range out {
		out[i] = v.At(i).AsText()
	}
	return out
}

// Rewind fills in Old and New of set changes in r.History, for systems that record
// only the added and removed elements. deltas holds those elements by Change.ID.
// It works backward from the current values in r.Fields.
func (r *Record) Rewind(deltas map[string]Delta) {
	values := map[string]value.Value{}
	for i := len(r.History) - 1; i >= 0; i-- {
		c := &r.History[i]
		d, ok := deltas[c.ID]
		if !ok {
			continue
		}
		current, seen := values[c.Field]
		if !seen {
			current = r.Fields[c.Field]
		}
		c.New = current
		c.Old = SetOf(Elements(Delta{Add: d.Remove, Remove: d.Add}.Apply(current)))
		values[c.Field] = c.Old
	}
}
