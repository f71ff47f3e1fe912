package binding

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file lets a binding keep working after an administrator has renamed a status or another choice. A renamed value keeps its
// ID (see connectors.FieldSchema.ValueIDs), and the key `ids` of a rule records the ID of each name. withRenames replaces the
// former names in the binding's tables and constants with the current names.

// loadIDs loads the ids key of a rule.
func (l *loader) loadIDs(r *mapping.Rule, n yamlfile.Node) {
	if !wantOptional(n, yamlfile.Mapping) {
		return
	}
	if len(r.Locals)-r.Added != 1 {
		n.FailKey("binding.invalid", "remove the key", "ids applies only to a rule with one local field")
		return
	}
	r.IDs = map[string]string{}
	for _, e := range n.Entries() {
		if e.Value.Want(yamlfile.Scalar) {
			r.IDs[e.Key] = mapping.LabelText(l.value(e.Value))
		}
	}
}

// findRenames returns the renamed values, by local field. It takes the former names from the rules' key `ids`, and from the
// names that the schema remembers (see KeepFormerNames).
//
// It skips a field that has neither categories nor a table. The options of such a field sync as plain texts, so the other side
// needs their new names.
func findRenames(b *Binding, schema connectors.Schema) map[string]mapping.Renames {
	all := map[string]mapping.Renames{}
	for i := range schema.Fields {
		f := &schema.Fields[i]
		hasTable := func(name crdt.Field) bool { return b.fields[name].Table != nil && b.fields[name].Locals[0] == f.Name }
		if len(f.ValueIDs) == 0 || len(f.Categories) == 0 && !slices.ContainsFunc(b.names, hasTable) {
			continue
		}
		renames := mapping.FindRenames(f.ValueIDs, f)
		for _, name := range b.names {
			if r := b.fields[name]; r.IDs != nil && r.Locals[0] == f.Name {
				maps.Copy(renames, mapping.FindRenames(r.IDs, f))
			}
		}
		if len(renames) > 0 {
			all[f.Name] = renames
		}
	}
	return all
}

// withRenames returns a binding whose tables and constants have the names that schema has now.
func withRenames(b *Binding, schema connectors.Schema) *Binding {
	all := findRenames(b, schema)
	if len(all) == 0 {
		return b
	}
	rename := func(constants map[string]value.Value) map[string]value.Value {
		out := maps.Clone(constants)
		for name, v := range constants {
			out[name] = all[name].Value(v)
		}
		return out
	}
	out := withRules(b, func(r *mapping.Rule) *mapping.Rule {
		if len(r.Locals) != 1 || r.Parts != nil {
			return r
		}
		r = r.WithRenames(all[r.Locals[0]])
		r.With = maps.Clone(r.With)
		for when, constants := range r.With {
			r.With[when] = rename(constants)
		}
		return r
	}, func(r mapping.CollectionRule) mapping.CollectionRule { return r })
	out.renames, out.onCreate, out.onDelete.Set = all, rename(b.onCreate), rename(b.onDelete.Set)
	return out
}

// FormerNames returns the forms that local had before an administrator renamed some of its values. It implements
// model.EnumBinding.
func (b *Binding) FormerNames(local model.Tuple) []model.Tuple {
	if len(b.renames) == 0 {
		return nil
	}
	all := []model.Tuple{local}
	for field, v := range local.All() {
		current := all
		for _, old := range lists.SortedKeys(b.renames[field]) {
			if b.renames[field][old] != v.AsText() {
				continue
			}
			for _, tuple := range current {
				former := slices.Clone(tuple)
				former.Set(field, value.Text(old))
				all = append(all, former)
			}
		}
	}
	return all[1:]
}

// KeepFormerNames copies to schema the names and IDs of the values that only old, the previous schema, has. A binding can then
// follow a rename although its file has no ID for the former name.
func KeepFormerNames(schema *connectors.Schema, old connectors.Schema) {
	schema.Fields = slices.Clone(schema.Fields)
	for i, f := range schema.Fields {
		if before, _ := old.Field(f.Name); len(f.ValueIDs) > 0 && len(before.ValueIDs) > 0 {
			schema.Fields[i].ValueIDs = maps.Clone(before.ValueIDs)
			maps.Copy(schema.Fields[i].ValueIDs, f.ValueIDs)
			for name, id := range before.ValueIDs {
				if now := f.ValueIDs[name]; now != "" && now != id {
					schema.Fields[i].ValueIDs[displacedKey(name, id)] = id
				}
			}
		}
	}
}

// UnknownStatuses returns the statuses in a record's workflows that schema lacks, each as FIELD=VALUE.
func UnknownStatuses(schema connectors.Schema, workflows map[string]connectors.Workflow) (unknown []string) {
	for _, name := range lists.SortedKeys(workflows) {
		f, _ := schema.Field(name)
		for _, from := range lists.SortedKeys(workflows[name]) {
			for _, status := range workflows[name][from] {
				if mayBeRenamed(&f, status) {
					unknown = append(unknown, name+"="+status)
				}
			}
		}
	}
	return unknown
}

// mayBeRenamed reports whether name may be the new name of one of the values of f.
func mayBeRenamed(f *connectors.FieldSchema, name string) bool {
	return len(f.ValueIDs) > 0 && name != "" && !hasOption(f, name)
}
