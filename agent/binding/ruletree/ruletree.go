// Package ruletree holds the bindings that Entente generates as trees, which the setup fits to a sync and a system before it prints
// them. A user's existing file is edited as text instead, by package bindingfile.
//
// Within agent, it imports nothing.
package ruletree

import (
	"bytes"

	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Rules is one binding. [yamlfile.Tree] lists the types that its values can have.
type Rules struct{ *yamlfile.Tree }

// Parse returns the rules of one document. It may lack the keys that name the system, as the body of a ready binding does.
func Parse(document []byte) (Rules, error) {
	tree, err := yamlfile.ParseTree(document)
	return Rules{tree}, err
}

// Clone returns a copy that later changes of r do not affect.
func (r Rules) Clone() Rules { return Rules{r.Tree.Clone()} }

// SetKey sets a key of the whole binding. A new key comes before the rules of the fields.
func (r Rules) SetKey(key string, value any) { r.SetBefore("fields", value, key) }

// Rule returns the rule of a pact's field, or the value under the keys of path in that rule.
func (r Rules) Rule(field string, path ...string) yamlfile.Node {
	return r.Node("fields", field).Child(path...)
}

// HasRule reports whether [Rules.Rule] finds a value.
func (r Rules) HasRule(field string, path ...string) bool {
	return r.Rule(field, path...).Shape() != yamlfile.Absent
}

// Local returns the local field of a pact's field, or "" unless its rule has exactly one.
func (r Rules) Local(field string) string {
	if rule := r.Rule(field); rule.Shape() != yamlfile.Mapping {
		return rule.AsText()
	}
	return r.Rule(field, "field").AsText()
}

// SetRule adds or replaces the rule of a field.
func (r Rules) SetRule(field string, rule any) { r.Set(rule, "fields", field) }

// SetInRule sets a value under the keys of path in the rule of a field, if there is such a rule. A rule in the short form, such as
// `title: summary`, gets the long form.
func (r Rules) SetInRule(field string, value any, path ...string) {
	if !r.HasRule(field) {
		return
	}
	if local, isShort := r.Rule(field).Text(); isShort {
		r.SetRule(field, yamlfile.Line{{Key: "field", Value: local}})
	}
	r.Set(value, append([]string{"fields", field}, path...)...)
}

// RemoveRule removes the rule of a field, or the last key of path in that rule.
func (r Rules) RemoveRule(field string, path ...string) {
	r.Remove(append([]string{"fields", field}, path...)...)
}

// RemoveTests removes the binding's test cases, which expect the rules as they were.
func (r Rules) RemoveTests() { r.Remove("tests") }

// File is the bindings of one file, one for each record type.
type File []Rules

// ParseFile returns the bindings in the documents of a file.
func ParseFile(src []byte) (File, error) {
	var all File
	for _, document := range yamlfile.Split(src) {
		rules, err := Parse(document)
		if err != nil {
			return nil, err
		}
		all = append(all, rules)
	}
	return all, nil
}

// SetKey is [Rules.SetKey] for each binding.
func (f File) SetKey(key string, value any) {
	for _, rules := range f {
		rules.SetKey(key, value)
	}
}

// Bytes prints the file.
func (f File) Bytes() []byte { return bytes.Join(lists.Map(f, Rules.Bytes), []byte("---\n")) }
