package binding

import (
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file lets a match keep selecting the same records after an administrator has renamed a group, a status or the like. The
// match still has the former name, so it sees each record with that name.

// NameIDs has the system's IDs of some names, by local field and then by name.
//
// A new value may take the name of a renamed value. The match then means both, so that neither changes sides. The renamed value's
// ID has the key that displacedKey returns, here and in a schema's ValueIDs.
type NameIDs map[string]map[string]string

// displacedMark separates the parts of a displacedKey.
const displacedMark = ", formerly with the id "

func displacedKey(name, id string) string { return name + displacedMark + id }

// nameOfKey returns the name that a key of [NameIDs] stands for.
func nameOfKey(key string) string {
	name, _, _ := strings.Cut(key, displacedMark)
	return name
}

// keysOfNames returns the keys of ids that stand for one of names.
func keysOfNames(ids map[string]string, names []string) []string {
	return lists.Filter(lists.SortedKeys(ids), func(key string) bool { return ids[key] != "" && slices.Contains(names, nameOfKey(key)) })
}

// IDsOfMatch returns the IDs of the names that the match of b compares with. A later schema that has been given these IDs with
// [NameIDs.AddTo] lets the match follow a rename.
func IDsOfMatch(b *Binding, schema connectors.Schema) NameIDs {
	all := NameIDs{}
	for _, t := range b.equalityTests {
		ids, field := fieldOrPath(schema, t.Field).ValueIDs, t.Field
		if _, isField := schema.Field(field); !isField {
			field, _, _ = strings.Cut(field, ".")
		}
		for _, key := range keysOfNames(ids, t.Literals) {
			if all[field] == nil {
				all[field] = map[string]string{}
			}
			all[field][key] = ids[key]
		}
	}
	return all
}

// AddTo adds the names that schema no longer has to its ValueIDs.
func (ids NameIDs) AddTo(schema *connectors.Schema) {
	var old connectors.Schema
	for _, field := range lists.SortedKeys(ids) {
		old.Fields = append(old.Fields, connectors.FieldSchema{Name: field, ValueIDs: ids[field]})
	}
	KeepFormerNames(schema, old)
}

// findMatchRenames returns the renamed values that the match of b calls by their former names, by local field or path. b must
// come from withRenames.
func findMatchRenames(b *Binding, schema connectors.Schema) map[string]mapping.Renames {
	all := map[string]mapping.Renames{}
	for _, t := range b.equalityTests {
		f := fieldOrPath(schema, t.Field)
		renames := mapping.FindRenames(f.ValueIDs, &f)
		maps.Copy(renames, b.renames[t.Field])
		for _, key := range keysOfNames(renames, t.Literals) {
			if all[t.Field] == nil {
				all[t.Field] = mapping.Renames{}
			}
			all[t.Field][key] = renames[key]
		}
	}
	return all
}

// withNamesOfMatch returns local with the former name of each renamed value that the match still calls by that name.
func withNamesOfMatch(b *Binding, local map[string]value.Value) map[string]value.Value {
	if len(b.matchRenames) == 0 {
		return local
	}
	out := maps.Clone(local)
	for field, renames := range b.matchRenames {
		back := mapping.Renames{}
		for _, former := range lists.SortedKeys(renames) {
			back[renames[former]] = nameOfKey(former)
		}
		if v, ok := local[field]; v.Kind() == value.KindList {
			out[field] = connectors.SetOf(lists.Map(connectors.Elements(v), back.Name))
		} else if ok {
			out[field] = back.Value(v)
		}
	}
	return out
}
