package authoring

import (
	"bytes"
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/profiles"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// compileSchemas returns the compiled JSON Schema of each kind of file.
func compileSchemas(t *testing.T) map[string]*jsonschema.Schema {
	t.Helper()
	out := map[string]*jsonschema.Schema{}
	specs, err := all.Specs()
	if err != nil {
		t.Fatal(err)
	}
	bindingSchema, err := binding.SchemaOptions{Connectors: slices.Sorted(maps.Keys(specs))}.Schema()
	if err != nil {
		t.Fatal(err)
	}
	for kind, s := range map[string]*yamlfile.Schema{
		pactfile.Kind: pactfile.Schema(), binding.Kind: bindingSchema, binding.KindTest: binding.TestSchema(), binding.KindPeople: binding.PeopleSchema(),
		profiles.Kind: profiles.Schema(),
	} {
		out[kind] = compile(t, s)
	}
	return out
}

func compile(t *testing.T, s *yamlfile.Schema) *jsonschema.Schema {
	t.Helper()
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	if err := c.AddResource("schema.json", doc); err != nil {
		t.Fatal(err)
	}
	out, err := c.Compile("schema.json")
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// untyped converts a node to generic maps, slices and scalars.
func untyped(n yamlfile.Node) any {
	switch n.Shape() {
	case yamlfile.Mapping:
		out := map[string]any{}
		for _, e := range n.Entries() {
			out[e.Key] = untyped(e.Value)
		}
		return out
	case yamlfile.List:
		out := []any{}
		for _, item := range n.Items() {
			out = append(out, untyped(item))
		}
		return out
	case yamlfile.Scalar:
		v, _ := n.Scalar()
		return v
	}
	return nil
}

func TestDocsMatchSchemas(t *testing.T) {
	found, err := walk([]string{"../../../../docs", "../../../../deploy", "../../../../connectors/profiles"})
	if err != nil {
		t.Fatal(err)
	}
	byKind, validated := compileSchemas(t), map[string]int{}
	for _, s := range found.sources {
		doc, findings := yamlfile.Parse(s.file, s.src)
		if doc == nil {
			t.Fatal(findings)
		}
		if err := byKind[s.kind].Validate(untyped(doc.Root())); err != nil {
			t.Errorf("%s: %v", s.file, err)
		}
		validated[s.kind]++
	}
	if validated[pactfile.Kind] < 6 || validated[binding.Kind] < 12 || validated[profiles.Kind] < 8 {
		t.Errorf("too few documents were validated: %v", validated)
	}
}

// The schemas reject the key, type and enum errors that lint finds, so that editors show them.
func TestSchemasRejectWhatLintRejects(t *testing.T) {
	const dir = "../testdata/broken"
	found, err := walk([]string{dir})
	if err != nil {
		t.Fatal(err)
	}
	all := compileSchemas(t)
	for _, name := range []string{ // the errors of the other files depend on a pact, or on several keys
		"attachments-max", "brake-misspelled", "brake-zero", "colon-without-space", "comments-format", "connector-misspelled",
		"delete-key", "delete-word", "direction-misspelled", "except-text", "fields-list", "format-misspelled", "initial-sync-word",
		"key-misspelled", "out-of-scope-delete", "pact-enum-of-numbers", "pact-required-word", "pact-type-missing",
		"pact-version-missing", "pact-version-text", "scope-number", "system-missing", "value-missing",
		"version-of-the-future",
	} {
		at := slices.IndexFunc(found.sources, func(s source) bool { return filepath.Base(s.file) == name+".yaml" })
		if at < 0 {
			t.Fatalf("there is no broken file %s", name)
		}
		doc, _ := yamlfile.Parse(name, found.sources[at].src)
		if all[found.sources[at].kind].Validate(untyped(doc.Root())) == nil {
			t.Errorf("the schema accepts %s", name)
		}
	}
}

// A schema for a specific system and pact rejects fields and values that they do not have.
func TestSchemaOfSystem(t *testing.T) {
	p, findings := pactfile.Load("p.yaml", []byte(`apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
fields: {title: {type: text, required: true}, status: {type: enum, values: [new, closed]}}
`))
	if p == nil {
		t.Fatal(findings)
	}
	schema, err := binding.SchemaOptions{Pact: p, System: &connectors.Schema{Fields: []connectors.FieldSchema{
		{Name: "cf_7", Label: "Impact", Kind: connectors.FieldText, Custom: true},
		{Name: "status_id", Label: "Status", Kind: connectors.FieldEnum, Values: []string{"1", "5"}},
		{Name: "subject", Kind: connectors.FieldText, Required: true},
	}}}.Schema()
	if err != nil {
		t.Fatal(err)
	}
	s := compile(t, schema)
	for fields, good := range map[string]bool{
		`{title: subject, status: {field: status_id, map: {new: 1, closed: [5, null]}}}`: true,
		`{title: cf_7}`:       true,
		`{title: summary}`:    false,
		`{titel: subject}`:    false,
		`{title: {field: x}}`: false,
		`{status: {field: status_id, map: {new: 2, closed: 5}}}`:                                   false,
		`{status: {field: status_id, map: {open: 1}}}`:                                             false,
		`{status: {field: status_id, with: {closed: {status_id: 5, cf_7: done}}}}`:                 true,
		`{status: {field: status_id, with: {closed: {resolution: done}}}}`:                         false,
		`{status: {field: status_id, map: {new: {write: 1}, closed: {write: 5}}, unmapped: hold}}`: true,
	} {
		doc, findings := yamlfile.Parse("b.yaml", []byte("apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: tickets@1\nsystem: {name: s}\nfields: "+fields))
		if doc == nil {
			t.Fatal(findings)
		}
		if err := s.Validate(untyped(doc.Root())); (err == nil) != good {
			t.Errorf("%s: %v", fields, err)
		}
	}
}
