package binding

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file generates the JSON Schemas of binding, test and people files, with which an editor completes and checks them. The
// keys come from the tags of the structs in file.go. A schema for a specific system also embeds that system's fields, so that a
// binding can be checked offline.

// SchemaOptions restricts the JSON Schema of a binding file. A nil field imposes no restriction.
type SchemaOptions struct {
	Pact       *pact.Pact         // the pact whose fields may be mapped
	System     *connectors.Schema // the discovered fields of the system
	Connectors []string           // the names of the available connectors
}

// Schema returns the JSON Schema of a binding file. With options, an editor can complete the fields
// and values of a specific pact and system.
func (o SchemaOptions) Schema() (*yamlfile.Schema, error) {
	shapes := o.shapes()
	out := shapes.Describe(Kind, "maps the fields of one system to the fields of a pact; private to one site", file{})
	if o.System == nil {
		return out, nil
	}
	out.Definitions = map[string]*yamlfile.Schema{"local": localNames(o.System), "locals": localValues(o.System), "options": enumConstraints(o.System)}
	system, err := json.Marshal(savedSystem{Version: savedSystemVersion, Fields: o.System.Fields})
	out.System = system
	return out, err
}

// TestSchema returns the JSON Schema of a test file.
func TestSchema() *yamlfile.Schema {
	return SchemaOptions{}.shapes().Describe(KindTest, "additional test cases for a binding, usually in NAME_test.yaml next to it", testFile{})
}

// PeopleSchema returns the JSON Schema of a people file.
func PeopleSchema() *yamlfile.Schema {
	return SchemaOptions{}.shapes().Describe(KindPeople, "maps people whose email address or user name differs between systems; a binding refers to the file under people", peopleFile{})
}

// shapes returns the schema for each name that a struct tag `as` can have.
func (o SchemaOptions) shapes() yamlfile.Shapes {
	text, anything := &yamlfile.Schema{Type: "string"}, &yamlfile.Schema{}
	anyMap := yamlfile.MapOf(anything)
	positive := &yamlfile.Schema{Type: "integer", Minimum: new(1)}
	s := yamlfile.Shapes{
		"pact":            text.WithTitle("NAME@VERSION"),
		"connector":       text,
		"scope":           yamlfile.MapOf(yamlfile.AnyOf(text, &yamlfile.Schema{Type: "boolean"}, yamlfile.ListOf(text), anyMap)),
		"expression":      text.WithTitle("CEL expression"),
		"local":           text.WithTitle("local field"),
		"locals":          anyMap.WithTitle("local fields"),
		"record":          anyMap.WithTitle("local fields"),
		"shared":          anyMap.WithTitle("pact fields"),
		"tables":          anyMap.WithTitle("name: table"),
		"word":            text,
		"scalar":          {Title: "value"},
		"bool":            {Type: "boolean"},
		"elements":        yamlfile.ListOf(text),
		"on_existing":     yamlfile.Enum(existingValues...),
		"on_automation":   yamlfile.Enum(automationValues...),
		"on_out_of_scope": yamlfile.Enum(outOfScopeValues...),
		"on_initial_sync": yamlfile.AnyOf(yamlfile.Enum(initialSyncNewest, initialSyncHold), &yamlfile.Schema{Type: "string", Title: "prefer SITE", Pattern: "^" + preferPrefix + "."}),
		"direction":       yamlfile.Enum(directions...),
		"role":            yamlfile.Enum(roleValues...),
		"receive_as":      yamlfile.Enum(mapping.Internal, mapping.Public),
		"format":          yamlfile.Enum(markup.Formats()...),
		"via":             yamlfile.Enum(viaTransition),
		"statuses":        yamlfile.MapOf(yamlfile.ListOf(yamlfile.AnyOf(text, &yamlfile.Schema{Type: "integer"}))).WithTitle("lists of statuses"),
		"debounce":        {Type: "string", Title: "duration, such as 30s", Pattern: "^([0-9.]+(ms|s|m|h))+$"},
		"match_by":        yamlfile.Enum("email"),
		"unmapped":        yamlfile.Enum(unmappedValues...),
		"zone":            {Type: "string", Title: "time zone, such as Europe/Berlin"},
		"size":            yamlfile.AnyOf(&yamlfile.Schema{Type: "string", Pattern: "^[0-9]+ ?([KMG]iB)?$"}, positive).WithTitle("size, such as 25 MiB"),
		"table":           yamlfile.MapOf(yamlfile.AnyOf(text, yamlfile.ListOf(text))).WithTitle("table"),
		"map":             yamlfile.MapOf(rowSchema(anything)).WithTitle("table"),
	}
	s["currency"] = &yamlfile.Schema{Type: "string", Title: "ISO 4217 code", Pattern: "^[A-Z]{3}$"}
	s["money"] = anyMap.WithTitle("part: rule")
	s["parts"] = yamlfile.MapOf(yamlfile.AnyOf(text, s.Struct(partFile{}))).WithTitle("part: rule")
	s["people"] = yamlfile.AnyOf(text, s["table"]).WithTitle("path or table")
	s["brakes"] = yamlfile.Object()
	for _, kind := range brakeKinds {
		limit := yamlfile.AnyOf(positive, yamlfile.Enum(noLimit)).WithTitle("number, or none")
		if kind == editBrake {
			limit = yamlfile.AnyOf(positive, yamlfile.Enum(noLimit, mostRows)).WithTitle("number, none, or " + mostRows)
		}
		s["brakes"].Add(kind, brakeDoc(kind), limit)
	}
	if len(o.Connectors) > 0 {
		s["connector"] = yamlfile.Enum(o.Connectors...)
	}
	if o.System != nil {
		for _, name := range []string{"local", "locals"} {
			s[name] = &yamlfile.Schema{Title: s[name].Title, AllOf: []*yamlfile.Schema{{Ref: "#/definitions/" + name}}}
		}
	}
	s["ids"] = yamlfile.MapOf(yamlfile.AnyOf(text, &yamlfile.Schema{Type: "integer"})).WithTitle("name: id")
	s["with"] = yamlfile.MapOf(s["locals"])
	s["on_delete"] = yamlfile.AnyOf(yamlfile.Enum(deleteValues...), s.Struct(onDeleteFile{})).WithTitle("keyword or mapping")
	s["values"] = yamlfile.AnyOf(text, yamlfile.ListOf(text)).WithTitle("value or list")
	s["on_change"] = yamlfile.ListOf(s.Struct(onChangeFile{}))
	s["routes"] = yamlfile.ListOf(s.Struct(routeFile{}))
	s["tests"] = yamlfile.ListOf(s.Struct(testCaseFile{}))
	s["fields"] = o.fields(s)
	return s
}

// fields returns the schema of the fields key.
func (o SchemaOptions) fields(s yamlfile.Shapes) *yamlfile.Schema {
	if o.Pact == nil || len(o.Pact.Related) > 0 { // with several record types, the fields depend on the key "record"
		return yamlfile.MapOf(o.field(s, nil)).WithTitle("field: rule")
	}
	out := yamlfile.Object().WithTitle("field: rule")
	for _, f := range o.Pact.Fields {
		out.Add(string(f.Name), describeField(&f), o.field(s, &f))
	}
	out.Required = lists.Strings(o.Pact.Key)
	return out
}

// describeField summarizes the definition of a pact field.
func describeField(f *pact.Field) string {
	parts := []string{string(f.Type)}
	if len(f.Values) > 0 {
		parts[0] += " of " + strings.Join(f.Values, ", ")
	}
	if f.Required {
		parts = append(parts, "required")
	}
	if len(f.Writers) > 0 {
		parts = append(parts, fmt.Sprintf("written by %v", f.Writers))
	}
	return strings.Join(parts, "; ")
}

// field returns the schema of the rule for f, or for any field if f is nil.
func (o SchemaOptions) field(s yamlfile.Shapes, f *pact.Field) *yamlfile.Schema {
	rule := s.Struct(fieldFile{})
	if o.System != nil {
		rule.AllOf = []*yamlfile.Schema{{Ref: "#/definitions/options"}}
	}
	if f != nil && len(partsOf(f)) > 0 {
		parts := rule.Properties.Get("parts")
		if f.Type == pact.TypeItems {
			parts = rule.Properties.Get("items")
		}
		for _, part := range partsOf(f) {
			parts.Add(string(part.Name), describeField(&part), parts.AdditionalProperties)
		}
		parts.AdditionalProperties = yamlfile.Never()
	}
	if f != nil && len(f.Choices()) > 0 {
		for _, key := range []string{"map", "with"} {
			table := rule.Properties.Get(key)
			for _, v := range f.Choices() {
				table.Add(v, "", table.AdditionalProperties)
			}
			// In a sync within one site, the table of an enum may also have keys that the pact does not list, such as
			// "done/redmine/Rejected". See pact.OwnValue.
			if f.Type != pact.TypeEnum || len(o.Pact.Members) > 1 {
				table.AdditionalProperties = yamlfile.Never()
			}
		}
		rule.Properties.Get("default").Enum = yamlfile.Enum(f.Choices()...).Enum
	}
	return yamlfile.AnyOf(s["local"], rule)
}

// rowSchema returns the schema of the local side of a table row.
func rowSchema(cell *yamlfile.Schema) *yamlfile.Schema {
	keyed := func(key, description string) *yamlfile.Schema {
		row := yamlfile.Object().Add(key, description, yamlfile.AnyOf(cell))
		row.Required = []string{key}
		return row
	}
	return yamlfile.AnyOf(cell, yamlfile.ListOf(cell),
		keyed("write", "a local value that is written for this pact value, but read as another").
			Add(keyKeep, "a local value that stays when this pact value is received", yamlfile.AnyOf(cell)),
		keyed("set", "like write, and it also replaces the other values of its list"),
		keyed("send", "a local value that is sent as this pact value, although a list has it"))
}

// localNames returns a schema that allows the names of the system's fields.
func localNames(system *connectors.Schema) *yamlfile.Schema {
	out := &yamlfile.Schema{Type: "string"}
	for _, f := range slices.Concat(system.Fields, numberAndURLFields) {
		out.Enum = append(out.Enum, f.Name)
		out.EnumDescriptions = append(out.EnumDescriptions, describeLocal(f))
	}
	return out
}

func describeLocal(f connectors.FieldSchema) string {
	note := string(f.Kind)
	if f.Label != "" && f.Label != f.Name {
		note = f.Label + ": " + note
	}
	if f.ReadOnly {
		note += ", read-only"
	}
	if f.Required {
		note += ", required"
	}
	return note
}

// localValues returns the schema of a mapping from the system's fields to values.
func localValues(system *connectors.Schema) *yamlfile.Schema {
	out := yamlfile.Object()
	for _, f := range system.Fields {
		out.Add(f.Name, describeLocal(f), enumSchema(f))
	}
	return out
}

// enumSchema returns the schema of a local field's values. Numeric options may be written without
// quotes.
func enumSchema(f connectors.FieldSchema) *yamlfile.Schema {
	out := &yamlfile.Schema{}
	if f.Kind != connectors.FieldEnum || len(f.Values) == 0 || f.Lookup != nil {
		return out
	}
	for _, v := range f.Values {
		out.Enum = append(out.Enum, v)
		if n, err := strconv.ParseInt(v, 10, 64); err == nil {
			out.Enum = append(out.Enum, n)
		}
	}
	out.Enum = append(out.Enum, nil)
	return out
}

// enumConstraints returns a schema that restricts a rule's table and workflow to the options of its
// local field.
func enumConstraints(system *connectors.Schema) *yamlfile.Schema {
	out := &yamlfile.Schema{}
	for _, f := range system.Fields {
		if values := enumSchema(f); values.Enum != nil {
			out.When("field", f.Name, "field").
				Add("map", "", yamlfile.MapOf(rowSchema(values))).
				Add("workflow", "", yamlfile.MapOf(yamlfile.ListOf(values)))
		}
	}
	return out
}

// savedSystem is the system's schema as embedded in a JSON Schema, for offline linting.
type savedSystem struct {
	Version int                      `json:"version"`
	Fields  []connectors.FieldSchema `json:"fields"`
}

// savedSystemVersion is incremented for incompatible changes to savedSystem.
const savedSystemVersion = 1

// Errors of ParseSystemSchema.
var (
	ErrNoSystem      = errors.New("the JSON Schema does not contain a system's fields")
	ErrSchemaVersion = errors.New("the JSON Schema was written by an incompatible version of entente")
)

// ParseSystemSchema returns the system's fields from a JSON Schema that SchemaOptions.Schema
// produced.
func ParseSystemSchema(schema []byte) (connectors.Schema, error) {
	var in struct {
		System *savedSystem `json:"x-entente-system"`
	}
	err := json.Unmarshal(schema, &in)
	switch {
	case err != nil:
		return connectors.Schema{}, fmt.Errorf("invalid JSON Schema: %w", err)
	case in.System == nil:
		return connectors.Schema{}, ErrNoSystem
	case in.System.Version != savedSystemVersion:
		return connectors.Schema{}, fmt.Errorf("%w: version %d", ErrSchemaVersion, in.System.Version)
	}
	return connectors.Schema{Fields: in.System.Fields}, nil
}
