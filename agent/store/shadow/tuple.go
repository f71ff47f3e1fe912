package shadow

import (
	"cmp"
	"crypto/sha256"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Tuple has the local values that make up one shared field. A tuple from a read has them at the indexes that the field's rule has for its
// local fields; most have one. Each keeps its name, because a stored tuple may be from an earlier binding, and a write may have only some.
// Two tuples may have the same values in another order. A nil Tuple means that there is no local record.
type Tuple []Local

// Local is the value of a local field.
type Local struct {
	Name  string
	Value value.Value
}

// TupleFrom returns all of a record's fields as a tuple, in the order of their names. It returns nil for nil.
func TupleFrom(fields map[string]value.Value) Tuple {
	if fields == nil {
		return nil
	}
	t := make(Tuple, 0, len(fields))
	for name, v := range fields {
		t = append(t, Local{name, v})
	}
	slices.SortFunc(t, byName)
	return t
}

func byName(a, b Local) int { return strings.Compare(a.Name, b.Name) }

// At returns the value with a name, which is expected at index i.
func (t Tuple) At(i int, name string) (v value.Value, ok bool) {
	if i >= len(t) || t[i].Name != name {
		if i = t.index(name); i < 0 {
			return v, false
		}
	}
	return t[i].Value, true
}

func (t Tuple) index(name string) int {
	return slices.IndexFunc(t, func(l Local) bool { return l.Name == name })
}

// Lookup returns the value with a name.
func (t Tuple) Lookup(name string) (v value.Value, ok bool) { return t.At(0, name) }

// Get is Lookup, and returns null for a missing value.
func (t Tuple) Get(name string) value.Value {
	v, _ := t.At(0, name)
	return v
}

// Set adds or replaces a value. t must not share its elements with another tuple.
func (t *Tuple) Set(name string, v value.Value) {
	if i := t.index(name); i >= 0 {
		(*t)[i].Value = v
	} else {
		*t = append(*t, Local{name, v})
	}
}

// SetAll calls Set for each value of other.
func (t *Tuple) SetAll(other Tuple) {
	for _, l := range other {
		t.Set(l.Name, l.Value)
	}
}

// Only returns the values with the given names, in that order. ok is false if one is missing.
func (t Tuple) Only(names []string) (only Tuple, ok bool) {
	only = make(Tuple, 0, len(names))
	for i, name := range names {
		v, ok := t.At(i, name)
		if !ok {
			return nil, false
		}
		only.Set(name, v)
	}
	return only, true
}

// Names returns the names of the local fields.
func (t Tuple) Names() []string { return lists.Map(t, func(l Local) string { return l.Name }) }

// Digest returns a SHA-256 hash that does not depend on the order.
func (t Tuple) Digest() string {
	sum := sha256.Sum256([]byte(cmp.Or(ValuesOf(t), ValuesOf(Tuple{}))))
	return string(sum[:])
}

// All returns the names and values, as for maps.Insert.
func (t Tuple) All() iter.Seq2[string, value.Value] {
	return func(yield func(string, value.Value) bool) {
		for _, l := range t {
			if !yield(l.Name, l.Value) {
				return
			}
		}
	}
}

// Map is the inverse of [TupleFrom].
func (t Tuple) Map() map[string]value.Value {
	if t == nil {
		return nil
	}
	return maps.Collect(t.All())
}
