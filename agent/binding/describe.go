package binding

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/proto/pact"
)

// Around is what is known of the place of a binding; the zero Around is nothing.
type Around struct {
	Pact       *pact.Pact         // nil: any
	System     *connectors.Schema // what Discover said; nil: any
	Connectors []string           // nil: any
}

// Schema describes the files of a binding. What is known around it becomes part of
// it, so that an editor completes the fields and options of this very system.
func (a Around) Schema() (*yamlfile.Schema, error) {
	shapes := a.shapes()
	out := shapes.Describe(Kind, "one site's private mapping between a system and a pact", file{})
	if a.System == nil {
		return out, nil
	}
	out.Definitions = map[string]*yamlfile.Schema{"local": localNames(a.System), "locals": localValues(a.System), "options": options(a.System)}
	system, err := json.Marshal(discovered{Version: discoveredVersion, Fields: a.System.Fields})
	out.System = system
	return out, err
}

// TestSchema describes files of further cases.
func TestSchema() *yamlfile.Schema {
	return Around{}.shapes().Describe(KindTest, "further cases of a binding, which may stand beside it as NAME_test.yaml", testFile{})
}

// PeopleSchema describes tables of people.
func PeopleSchema() *yamlfile.Schema {
	return Around{}.shapes().Describe(KindPeople, "who is who where addresses differ; a binding names the file under people", peopleFile{})
}

func (a Around) shapes() yamlfile.Shapes {
	text, anything := &yamlfile.Schema{Type: "string"}, &yamlfile.Schema{}
	one := new(int)
	*one = 1
	s := yamlfile.Shapes{
		"pact":            text.As("NAME@VERSION"),
		"connector":       text,
		"scope":           yamlfile.MapOf(yamlfile.Either(text, &yamlfile.Schema{Type: "boolean"}, yamlfile.ListOf(text))),
		"expression":      text.As("CEL expression"),
		"local":           text.As("local field"),
		"locals":          yamlfile.MapOf(anything).As("local fields"),
		"shown":           yamlfile.MapOf(anything).As("local fields"),
		"shared":          yamlfile.MapOf(anything).As("fields of the pact"),
		"scalar":          {Title: "value"},
		"elements":        yamlfile.ListOf(text),
		"on_out_of_scope": yamlfile.Words(leaveWords...),
		"on_initial_sync": yamlfile.Either(yamlfile.Words(meetNewest, meetHold), &yamlfile.Schema{Type: "string", Title: "prefer SITE", Pattern: "^" + preferPrefix + "."}),
		"direction":       yamlfile.Words(directions...),
		"format":          yamlfile.Words(markup.Formats()...),
		"via":             yamlfile.Words(viaTransition),
		"statuses":        yamlfile.MapOf(yamlfile.ListOf(yamlfile.Either(text, &yamlfile.Schema{Type: "integer"}))).As("lists of statuses"),
		"debounce":        {Type: "string", Title: "time, such as 30s", Pattern: "^([0-9.]+(ms|s|m|h))+$"},
		"match_by":        yamlfile.Words("email"),
		"unmapped":        yamlfile.Words(unmappedWords...),
		"zone":            {Type: "string", Title: "time zone, such as Europe/Berlin"},
		"size":            yamlfile.Either(&yamlfile.Schema{Type: "string", Pattern: "^[0-9]+ ?([KMG]iB)?$"}, &yamlfile.Schema{Type: "integer", Minimum: one}).As("size, such as 25 MiB"),
		"table":           yamlfile.MapOf(yamlfile.Either(text, yamlfile.ListOf(text))).As("table"),
		"map":             yamlfile.MapOf(cells(anything)).As("table"),
	}
	s["with"] = yamlfile.MapOf(s["locals"])
	s["people"] = yamlfile.Either(text, s["table"]).As("path or table")
	s["brakes"] = &yamlfile.Schema{Type: "object", Others: yamlfile.Never()}
	for _, kind := range brakeKinds {
		limit := yamlfile.Either(&yamlfile.Schema{Type: "integer", Minimum: one}, yamlfile.Words(noLimit)).As("number, or none")
		limit.Description = brakeDoc(kind)
		s["brakes"].Properties = append(s["brakes"].Properties, yamlfile.Property{Name: kind, Schema: limit})
	}
	if len(a.Connectors) > 0 {
		s["connector"] = yamlfile.Words(a.Connectors...)
	}
	if a.System != nil {
		for _, name := range []string{"local", "locals"} {
			s[name] = &yamlfile.Schema{Title: s[name].Title, AllOf: []*yamlfile.Schema{{Ref: "#/definitions/" + name}}}
		}
		s["with"] = yamlfile.MapOf(s["locals"])
	}
	s["on_delete"] = yamlfile.Either(yamlfile.Words(deleteWords...), s.Struct(onDeleteFile{})).As("word or mapping")
	s["tests"] = yamlfile.ListOf(s.Struct(caseFile{}))
	s["fields"] = a.fields(s)
	return s
}

// fields are those of the pact, if it is known.
func (a Around) fields(s yamlfile.Shapes) *yamlfile.Schema {
	if a.Pact == nil {
		return yamlfile.MapOf(a.field(s, nil)).As("field: rule")
	}
	out := &yamlfile.Schema{Type: "object", Title: "field: rule", Others: yamlfile.Never()}
	for i := range a.Pact.Fields {
		f := &a.Pact.Fields[i]
		one := a.field(s, f)
		one.Description = about(f)
		out.Properties = append(out.Properties, yamlfile.Property{Name: string(f.Name), Schema: one})
	}
	for _, name := range a.Pact.Key {
		out.Required = append(out.Required, string(name))
	}
	return out
}

// about says what the pact has as f.
func about(f *pact.Field) string {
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

// field is a rule, for one field of the pact or any: a local field, or a mapping.
func (a Around) field(s yamlfile.Shapes, f *pact.Field) *yamlfile.Schema {
	rule := s.Struct(fieldFile{})
	if a.System != nil {
		rule.AllOf = []*yamlfile.Schema{{Ref: "#/definitions/options"}}
	}
	if f != nil && f.Type == pact.TypeEnum {
		for _, key := range []string{"map", "with"} {
			table := rule.Properties.Get(key)
			for _, v := range f.Values {
				table.Properties = append(table.Properties, yamlfile.Property{Name: v, Schema: table.Others})
			}
			table.Others = yamlfile.Never()
		}
		rule.Properties.Get("default").Enum = yamlfile.Words(f.Values...).Enum
	}
	return yamlfile.Either(s["local"], rule)
}

// cells are what a row of a table may have on the local side.
func cells(cell *yamlfile.Schema) *yamlfile.Schema {
	return yamlfile.Either(cell, yamlfile.ListOf(cell), &yamlfile.Schema{
		Type: "object", Required: []string{"write"}, Others: yamlfile.Never(),
		Properties: yamlfile.Properties{{Name: "write", Schema: &yamlfile.Schema{Description: "written, and never read", AnyOf: []*yamlfile.Schema{cell}}}},
	})
}

// localNames are the system's own fields, with what its people call them.
func localNames(system *connectors.Schema) *yamlfile.Schema {
	out := &yamlfile.Schema{Type: "string"}
	for _, f := range slices.Concat(system.Fields, references) {
		out.Enum = append(out.Enum, f.Name)
		out.Notes = append(out.Notes, localNote(f))
	}
	return out
}

func localNote(f connectors.FieldSchema) string {
	note := string(f.Kind)
	if f.Label != "" && f.Label != f.Name {
		note = f.Label + ": " + note
	}
	if f.ReadOnly {
		note += ", only read"
	}
	if f.Required {
		note += ", needed to create"
	}
	return note
}

// localValues is a mapping of the system's own fields to values.
func localValues(system *connectors.Schema) *yamlfile.Schema {
	out := &yamlfile.Schema{Type: "object", Others: yamlfile.Never()}
	for _, f := range system.Fields {
		value := optionsOf(f)
		value.Description = localNote(f)
		out.Properties = append(out.Properties, yamlfile.Property{Name: f.Name, Schema: value})
	}
	return out
}

// optionsOf are the values of one local field; a number may stand without quotes.
func optionsOf(f connectors.FieldSchema) *yamlfile.Schema {
	out := &yamlfile.Schema{}
	if f.Kind != connectors.FieldEnum || len(f.Values) == 0 {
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

// options says of a rule which values its table may name, by its local field.
func options(system *connectors.Schema) *yamlfile.Schema {
	out := &yamlfile.Schema{}
	for _, f := range system.Fields {
		values := optionsOf(f)
		if values.Enum == nil {
			continue
		}
		out.AllOf = append(out.AllOf, &yamlfile.Schema{
			If: &yamlfile.Schema{
				Required:   []string{"field"},
				Properties: yamlfile.Properties{{Name: "field", Schema: &yamlfile.Schema{Const: f.Name}}},
			},
			Then: &yamlfile.Schema{Properties: yamlfile.Properties{
				{Name: "map", Schema: yamlfile.MapOf(cells(values))},
				{Name: "workflow", Schema: yamlfile.MapOf(yamlfile.ListOf(values))},
			}},
		})
	}
	return out
}

// discovered is what a schema keeps of a system, for lint.
type discovered struct {
	Version int                      `json:"version"`
	Fields  []connectors.FieldSchema `json:"fields"`
}

// discoveredVersion grows when a reader of today would misread it.
const discoveredVersion = 1

// Errors of Discovered.
var (
	ErrNoSystem = errors.New("the schema knows no system")
	ErrNewer    = errors.New("the schema is of a newer entente")
)

// Discovered returns what a schema that was saved knows of the system.
func Discovered(schema []byte) (connectors.Schema, error) {
	var in struct {
		System *discovered `json:"x-entente-system"`
	}
	err := json.Unmarshal(schema, &in)
	switch {
	case err != nil:
		return connectors.Schema{}, fmt.Errorf("no JSON Schema: %w", err)
	case in.System == nil:
		return connectors.Schema{}, ErrNoSystem
	case in.System.Version != discoveredVersion:
		return connectors.Schema{}, fmt.Errorf("%w: version %d", ErrNewer, in.System.Version)
	}
	return connectors.Schema{Fields: in.System.Fields}, nil
}
