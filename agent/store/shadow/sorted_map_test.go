package shadow

import (
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

var keys = rapid.StringMatching("[a-f]{0,2}")

// change applies the same random change to m and to its model.
func change(t *rapid.T, m *SortedMap[string, int], model map[string]int) {
	key := keys.Draw(t, "key")
	if v := rapid.IntRange(0, 3).Draw(t, "value"); v == 0 {
		m.Delete(key)
		delete(model, key)
	} else {
		m.Set(key, v)
		model[key] = v
	}
}

func sortedMapOf[K ~string, V any](m map[K]V) (out SortedMap[K, V]) {
	for key, value := range m { // in any order
		out.Set(key, value)
	}
	return out
}

func TestMapBehavesLikeGoMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		model := rapid.MapOfN(keys, rapid.IntRange(1, 3), rapid.IntRange(0, 20).Draw(t, "size"), 40).Draw(t, "entries")
		m := sortedMapOf(model)
		clone, cloned := m.Clone(), maps.Clone(model)
		for range 20 {
			change(t, &m, model)
			key := keys.Draw(t, "key")
			if v, ok := m.Lookup(key); v != model[key] || ok != (v != 0) || m.Get(key) != v || m.Has(key) != ok {
				t.Fatalf("Lookup(%q) = %d, %v, want %d", key, v, ok, model[key])
			}
		}
		if !slices.Equal(m.Keys(), slices.Sorted(maps.Keys(model))) || m.Len() != len(model) || !maps.Equal(maps.Collect(clone.All()), cloned) {
			t.Fatalf("got %v and the clone %v, want %v and %v", m, clone, model, cloned)
		}
	})
}

func TestAllContinuesAfterChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		model := rapid.MapOf(keys, rapid.IntRange(1, 3)).Draw(t, "entries")
		m, rest := sortedMapOf(model), slices.Sorted(maps.Keys(model))
		for key, v := range m.All() {
			if len(rest) == 0 || key != rest[0] || v != model[key] {
				t.Fatalf("got %q, want the first of %q", key, rest)
			}
			change(t, &m, model)
			change(t, &m, model)
			rest = slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(other string) bool { return other <= key })
		}
		if len(rest) > 0 {
			t.Fatalf("%q were left out", rest)
		}
	})
}
