package binding

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file handles the local fields that hold the names of groups, versions and the like (see connectors.Lookup). Such names
// are added and renamed in daily work, which is a risk for a match. The match it.group != "HR" would share all tickets of HR as
// soon as the group is renamed. Where the group's id is known, the match follows it (see findMatchRenames). Otherwise checkNames
// reports the unknown name when a binding is checked, and checkExclusions holds the affected records while it runs.
//
// The file also handles paths, such as assignment_group.manager.email, which read a field of a referenced record.

// CreateMissing returns the local fields for which a write may create a missing group, version or the like. The result is for
// connectors.Write.CreateMissing. The caller must not modify it.
func CreateMissing(b *Binding) []string { return b.createMissing }

// createMissing loads the create_missing key of a rule.
func (l *loader) createMissing(n yamlfile.Node, r *mapping.Rule, in *fieldFile) {
	switch node := n.Child("create_missing"); {
	case !in.CreateMissing:
	case r.Direction == mapping.Send || len(r.Locals) != 1 || r.Parts != nil:
		node.FailKey("binding.invalid", "remove the key", "create_missing applies only to a rule that writes one local field")
	default:
		l.b.createMissing = append(l.b.createMissing, r.Locals[0])
	}
}

// findPaths returns the paths that the connector must read, for connectors.Selection.Paths. fields lists the local fields that
// the binding names outside of its match.
func findPaths(fields []string, match *expr.Program) []string {
	if match != nil {
		fields = slices.Concat(fields, match.Names(), match.Paths())
	}
	return lists.SortedSet(lists.Filter(fields, func(name string) bool { return strings.Contains(name, ".") }))
}

// withPaths adds the paths that b uses to schema, as if they were fields. It also returns a copy of b whose match reads these
// paths as fields, and follows the renames in schema.
func withPaths(b *Binding, schema connectors.Schema) (*Binding, connectors.Schema) {
	var paths []string
	for _, path := range b.selection.Paths {
		if f, ok := schema.Path(path); ok {
			schema.Fields, paths = append(slices.Clip(schema.Fields), f), append(paths, path)
		}
	}
	out := *b
	out.match = b.match.WithPaths(func(path string) bool { return slices.Contains(paths, path) })
	out.matchRenames = findMatchRenames(b, schema)
	return &out, schema
}

// referenceNames returns the fields that a write to name sets. name is a local field or a path. The result has the field itself,
// or the field that the path begins with, followed by that field's aliases.
func referenceNames(schema map[string]connectors.FieldSchema, name string) []string {
	root, _, _ := strings.Cut(name, ".")
	if !schema[root].Paths {
		root = name
	}
	if lookup := schema[root].Lookup; lookup != nil {
		return append([]string{root}, lookup.Aliases...)
	}
	return []string{root}
}

// A nameTest is a part of a condition that compares a field which has options with literals, such as it.group == "HR".
type nameTest struct {
	field connectors.FieldSchema
	// negated is true if the test excludes the literals, as with !=.
	negated bool
	// unknown lists the literals that are not among the field's options.
	unknown []string
}

// nameTests returns the nameTests in a condition, which may be nil.
func nameTests(condition *expr.Program, fields map[string]connectors.FieldSchema) (all []nameTest) {
	if condition == nil {
		return nil
	}
	for _, t := range condition.Tests() {
		f := fields[t.Field]
		literals := lists.Without(t.Literals, func(text string) bool { return text == "" })
		hasOptions := f.Lookup != nil || f.Kind == connectors.FieldEnum && len(f.Values) > 0
		if t.Comparison != expr.Equals || len(literals) == 0 || !hasOptions {
			continue
		}
		loose := condition.Transforms(t.Field)
		all = append(all, nameTest{f, t.Negated, slices.DeleteFunc(literals, func(text string) bool {
			return slices.ContainsFunc(optionsOf(&f), func(name string) bool {
				return name == text || loose && strings.EqualFold(strings.TrimSpace(name), text)
			})
		})})
	}
	return all
}

// optionsOf returns the values that a record can have in f.
func optionsOf(f *connectors.FieldSchema) []string {
	if f.Lookup == nil {
		return f.Values
	}
	return slices.Concat(f.Values, f.Lookup.Retired)
}

// explain returns the message and the suggestion for a name in t.unknown.
func (t *nameTest) explain(name string) (message, suggestion string) {
	f := &t.field
	switch {
	case f.Lookup == nil:
		for _, v := range lists.SortedKeys(f.ValueLabels) {
			if strings.EqualFold(f.ValueLabels[v], name) {
				return fmt.Sprintf("%q is only a label in %q", name, f.Name), fmt.Sprintf("compare with its value, %q", v)
			}
		}
		return fmt.Sprintf("%q has no value %q", f.Name, name), yamlfile.DidYouMean(name, f.Values)
	case f.Lookup.Unlisted:
		suggestion = "name the ones to share instead"
		if root, _, _ := strings.Cut(f.Name, "."); f.Lookup.IDKey != "" {
			suggestion += ", or compare it." + root + "." + f.Lookup.IDKey
		}
		return fmt.Sprintf("it excludes the %s %q, but the system does not list all names, so a rename would share those records", f.Lookup.Noun, name), suggestion
	}
	return fmt.Sprintf("no %s is named %q", f.Lookup.Noun, name),
		cmp.Or(yamlfile.DidYouMean(name, f.Values), "if it was renamed, write its new name")
}

// checkNames reports the literals of the match that name nothing in the system.
func (c *schemaCheck) checkNames() {
	for _, t := range nameTests(c.b.match, c.fields) {
		if lookup := t.field.Lookup; lookup != nil && lookup.Unlisted && !t.negated {
			continue
		}
		for _, name := range t.unknown {
			if _, isFollowed := c.b.matchRenames[t.field.Name][name]; isFollowed {
				continue
			}
			message, suggestion := t.explain(name)
			c.fail("binding.local_field", "/match", suggestion, "match: %s", message)
			// In two cases the finding is only a warning. An enum lists only the values for new records, so old records may have
			// other values. And a name that the match asks for may be about to be created, or may exist in the project of a
			// route.
			elsewhere := slices.Contains(c.b.createMissing, t.field.Name) || len(c.b.Systems()) > 1
			c.findings[len(c.findings)-1].Warning = t.field.Lookup == nil || !t.negated && elsewhere
		}
	}
}

// MissingNames returns the findings for the groups and the like that the match names, and that the system does not have.
func (b Checks) MissingNames(schema connectors.Schema) []Finding {
	b.Binding, schema = withPaths(withRenames(b.Binding, schema), schema)
	c := newSchemaCheck(b.Binding, schema.Fields)
	c.checkNames()
	return yamlfile.Errors(c.findings)
}

// sets reports whether a create sets a field, perhaps through a path or an alias.
func (c *schemaCheck) sets(f *connectors.FieldSchema) bool {
	for name, written := range c.written {
		if written && slices.Contains(referenceNames(c.fields, name), f.Name) {
			return true
		}
	}
	return false
}

// checkCreateMissing reports a create_missing key that the local field does not support.
func (c *schemaCheck) checkCreateMissing(r *mapping.Rule, f connectors.FieldSchema) {
	if slices.Contains(c.b.createMissing, f.Name) && !c.inField && (f.Lookup == nil || !f.Lookup.Creatable) {
		c.fail("binding.invalid", r.Path+"/create_missing", "remove the key and add the values by hand, or let the account see the field's definition",
			"Entente cannot create values of local field %q", f.Name)
	}
}

// An exclusion is a test by which a match keeps the records of some group, or the like, from being shared, such as it.group !=
// "HR". After the group is renamed, the test is true for the very records that it should exclude. So the test is trusted only
// while the schema shows that the name exists.
type exclusion struct {
	nameTest
	known map[string]bool // the field's options
}

// findExclusions returns the exclusions in the match of b.
func findExclusions(b *Binding, fields map[string]connectors.FieldSchema) (all []exclusion) {
	for _, t := range nameTests(b.match, fields) {
		if t.negated && t.field.Lookup != nil {
			t.unknown = lists.Without(t.unknown, func(name string) bool { return b.matchRenames[t.field.Name][name] != "" })
			e := exclusion{t, map[string]bool{}}
			for _, name := range optionsOf(&t.field) {
				e.known[name] = true
			}
			all = append(all, e)
		}
	}
	return all
}

// namesIn returns the name or the names in a local value.
func namesIn(v value.Value) []string {
	if v.AsText() != "" {
		return []string{v.AsText()}
	}
	return mapping.Texts(v)
}

// checkExclusions returns a problem if a record may satisfy the match only because of a rename. That is so if an excluded name
// no longer exists, or if the record has a name that the schema does not list.
func checkExclusions(all []exclusion, local map[string]value.Value) *model.Problem {
	for i := range all {
		e := &all[i]
		switch names := namesIn(local[e.field.Name]); {
		case len(names) == 0:
		case len(e.unknown) > 0:
			message, suggestion := e.explain(e.unknown[0])
			return &model.Problem{Code: expr.CodeExpression, Message: "match: " + message + "; " + suggestion}
		case slices.ContainsFunc(names, func(name string) bool { return !e.known[name] }):
			return &model.Problem{Code: expr.CodeExpression, Message: fmt.Sprintf(
				"match: the system has not listed the record's %s, which may be an excluded one with a new name", e.field.Lookup.Noun)}
		}
	}
	return nil
}

// unknownNames returns the names that schema lacks in the fields that the match compares with names, each as FIELD=VALUE. It
// checks the names in the record local. It also checks the excluded names in the match, because the match may be newer than the
// schema.
func unknownNames(b *Binding, schema connectors.Schema, local map[string]value.Value) (unknown []string) {
	for _, t := range b.equalityTests {
		f := fieldOrPath(schema, t.Field)
		hasExclusion := t.Negated && f.Lookup != nil && !f.Lookup.Unlisted
		if !hasExclusion && len(f.ValueIDs) == 0 {
			continue
		}
		names := namesIn(local[t.Field])
		if hasExclusion {
			names = append(names, lists.Without(t.Literals, func(name string) bool { return f.ValueIDs[name] != "" })...)
		}
		for _, name := range names {
			if name != "" && !hasOption(&f, name) {
				unknown = append(unknown, t.Field+"="+name)
			}
		}
	}
	return unknown
}

// hasOption reports whether name is one of optionsOf(f).
func hasOption(f *connectors.FieldSchema, name string) bool {
	return slices.Contains(f.Values, name) || f.Lookup != nil && slices.Contains(f.Lookup.Retired, name)
}

// fieldOrPath describes a local field or a path. The result is zero if schema has neither.
func fieldOrPath(schema connectors.Schema, name string) connectors.FieldSchema {
	f, ok := schema.Field(name)
	if !ok {
		f, _ = schema.Path(name)
	}
	return f
}

// findEqualityTests returns the tests by which match may select or exclude names.
func findEqualityTests(match *expr.Program) []expr.Test {
	if match == nil {
		return nil
	}
	tests := match.WithPaths(func(string) bool { return true }).Tests()
	return slices.DeleteFunc(tests, func(t expr.Test) bool { return t.Comparison != expr.Equals })
}
