package plan

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file merges two concurrent edits, a and b, of a structured value: an address, or a list of items such as the lines of an
// order. An address or an item is a map, whose entries are called parts. base is the value that both edits started from.

// MergeParts merges two edits of a map, such as an address or one item, part by part. Null is the same as an empty map. If both
// edits have changed a part differently, the result has the value from a, and clashes lists the part's name.
func MergeParts(base, a, b value.Value) (merged value.Value, clashes []string) {
	out := map[string]value.Value{}
	for _, name := range lists.SortedSet(slices.Concat(a.Keys(), b.Keys())) {
		old, _ := base.Get(name)
		inA, _ := a.Get(name)
		inB, _ := b.Get(name)
		switch out[name] = inA; {
		case inA.Equal(old):
			out[name] = inB
		case !inB.Equal(old) && !inB.Equal(inA):
			clashes = append(clashes, name)
		}
	}
	maps.DeleteFunc(out, func(_ string, v value.Value) bool { return v.IsNull() })
	if len(out) == 0 {
		return value.Null(), clashes
	}
	return value.Map(out), clashes
}

// RemovedParts stands in a list of clashes for an item that one side removed and the other side changed.
const RemovedParts = ""

// MergeItems merges two edits of a list of maps. It matches the items with [PairItems], and merges each item with [MergeParts].
// key names the parts that identify an item.
//
// If both sides have added an item, the two become one item if they are equal, or have the same key and that key is not empty.
//
// clashes lists the names of the parts that both sides have changed differently. It has [RemovedParts] if one side removed an
// item that the other side changed. In each clash, the result follows a.
func MergeItems(key []crdt.Field, base, a, b []value.Value) (merged []value.Value, clashes []string) {
	add := func(item value.Value, names []string) {
		if clashes = append(clashes, names...); !item.IsNull() {
			merged = append(merged, item)
		}
	}
	inA, inB := PairItems(key, base, a), PairItems(key, base, b)
	for i, old := range base {
		// An item that has merely lost parts does not count as changed. A site that maps only some parts cannot restore the
		// unmapped parts of an item that the pact no longer has.
		switch x, y := inA[i], inB[i]; {
		case x >= 0 && y >= 0:
			add(MergeParts(old, a[x], b[y]))
		case x >= 0 && !includes(old, a[x]):
			add(a[x], []string{RemovedParts})
		case y >= 0 && !includes(old, b[y]):
			add(value.Null(), []string{RemovedParts})
		}
	}
	// The remaining items are new. Two new items without a key are the same only if they are equal.
	a, b = unpaired(a, inA), unpaired(b, inB)
	inB = PairItems(key, a, b)
	for i, item := range a {
		if y := inB[i]; y >= 0 && (keyOf(key, item) != keyOf(key, value.Null()) || item.Equal(b[y])) {
			add(MergeParts(value.Null(), item, b[y]))
			continue
		}
		inB[i] = -1
		add(item, nil)
	}
	return append(merged, unpaired(b, inB)...), lists.SortedSet(clashes)
}

// PairItems returns for each item of from the index of the same item in to, or -1. Two items are the same if they have equal
// values for the parts in key. If several items have the same key, the items that also agree in their other parts are paired
// first. The rest are paired in order of occurrence.
func PairItems(key []crdt.Field, from, to []value.Value) []int {
	free := map[string][]int{}
	for j, item := range to {
		k := keyOf(key, item)
		free[k] = append(free[k], j)
	}
	out := slices.Repeat([]int{-1}, len(from))
	for _, same := range []func(a, b value.Value) bool{
		value.Value.Equal,
		func(a, b value.Value) bool { return includes(a, b) || includes(b, a) },
		func(_, _ value.Value) bool { return true },
	} {
		for i, item := range from {
			if out[i] >= 0 {
				continue
			}
			k := keyOf(key, item)
			if at := slices.IndexFunc(free[k], func(j int) bool { return same(item, to[j]) }); at >= 0 {
				out[i] = free[k][at]
				free[k] = slices.Delete(free[k], at, at+1)
			}
		}
	}
	return out
}

// MergeElements returns the elements of a list, or nil for another value.
func MergeElements(list value.Value) []value.Value {
	if list.Kind() != value.KindList {
		return nil
	}
	out := make([]value.Value, list.Len())
	for i := range out {
		out[i] = list.At(i)
	}
	return out
}

// keyOf returns the values of an item's key parts, encoded as one string.
func keyOf(key []crdt.Field, item value.Value) string {
	var b []byte
	for _, name := range key {
		part, _ := item.Get(string(name))
		b = part.Append(b)
	}
	return string(b)
}

// includes reports whether the map whole has every entry of the map some.
func includes(whole, some value.Value) bool {
	return !slices.ContainsFunc(some.Keys(), func(name string) bool {
		a, _ := whole.Get(name)
		b, _ := some.Get(name)
		return !a.Equal(b)
	})
}

// unpaired returns the items whose indexes are not in paired.
func unpaired(items []value.Value, paired []int) (out []value.Value) {
	for i, item := range items {
		if !slices.Contains(paired, i) {
			out = append(out, item)
		}
	}
	return out
}
