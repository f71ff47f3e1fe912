package workspace

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/pactfile"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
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
	sources, _, err := walk([]string{"../../../docs", "../../../deploy"})
	if err != nil {
		t.Fatal(err)
	}
	byKind, validated := compileSchemas(t), map[string]int{}
	for _, s := range sources {
		doc, findings := yamlfile.Parse(s.file, s.src)
		if doc == nil {
			t.Fatal(findings)
		}
		if err := byKind[s.kind].Validate(untyped(doc.Root())); err != nil {
			t.Errorf("%s: %v", s.file, err)
		}
		validated[s.kind]++
	}
	if validated[pactfile.Kind] < 6 || validated[binding.Kind] < 12 {
		t.Errorf("too few documents were validated: %v", validated)
	}
}

// The schemas reject the key, type and enum errors that lint finds, so that editors show them.
func TestSchemasRejectWhatLintRejects(t *testing.T) {
	const dir = "../cli/testdata/broken"
	codes := []string{
		"yaml.unknown_key", "yaml.missing_key", "yaml.type", "yaml.null", "yaml.header", "binding.brake", "binding.connector", "binding.direction",
		"binding.format", "binding.max", "binding.on_delete", "binding.on_out_of_scope", "binding.on_initial_sync", "binding.unsupported",
	}
	w, err := Open([]string{dir}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	sources, _, err := walk([]string{dir})
	if err != nil {
		t.Fatal(err)
	}
	all, refused := compileSchemas(t), map[string]bool{}
	for _, f := range w.Findings() {
		at := slices.IndexFunc(sources, func(s source) bool { return s.file == f.File })
		if at < 0 || !slices.Contains(codes, f.Code) || strings.HasPrefix(f.Message, "format does not apply") || strings.Contains(f.Message, "is not a member") {
			continue // not a source, or the error depends on the pact
		}
		doc, _ := yamlfile.Parse(f.File, sources[at].src)
		if all[sources[at].kind].Validate(untyped(doc.Root())) == nil {
			t.Errorf("the schema accepts a file with the error %s", f.Error())
		}
		refused[f.Code] = true
	}
	for _, code := range codes {
		if !refused[code] {
			t.Errorf("no broken file has %s", code)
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
