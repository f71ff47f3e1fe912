package yamlfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
)

// schemaDialect is the JSON Schema version that editors support best.
const schemaDialect = "http://json-schema.org/draft-07/schema#"

// Schema is the subset of JSON Schema that Entente's files need. The zero Schema allows everything.
type Schema struct {
	Draft                string             `json:"$schema,omitempty"`
	Title                string             `json:"title,omitempty"` // a short name for the type of value
	Description          string             `json:"description,omitempty"`
	Ref                  string             `json:"$ref,omitempty"` // validators ignore its sibling keywords
	Type                 string             `json:"type,omitempty"`
	Const                any                `json:"const,omitempty"`
	Enum                 []any              `json:"enum,omitempty"`
	EnumDescriptions     []string           `json:"enumDescriptions,omitempty"` // one per element of Enum, for editors
	Pattern              string             `json:"pattern,omitempty"`
	Minimum              *int               `json:"minimum,omitempty"`
	Items                *Schema            `json:"items,omitempty"`
	Required             []string           `json:"required,omitempty"`
	Properties           Properties         `json:"properties,omitempty"`
	AdditionalProperties *Schema            `json:"additionalProperties,omitempty"`
	AnyOf                []*Schema          `json:"anyOf,omitempty"`
	AllOf                []*Schema          `json:"allOf,omitempty"`
	If                   *Schema            `json:"if,omitempty"`
	Then                 *Schema            `json:"then,omitempty"`
	Definitions          map[string]*Schema `json:"definitions,omitempty"`
	// System holds a system's discovered fields, in a format that package binding defines.
	System json.RawMessage `json:"x-entente-system,omitempty"`
	never  bool
}

// Property is one key of a mapping.
type Property struct {
	Name   string
	Schema *Schema
}

// Properties lists the keys of a mapping in their conventional order.
type Properties []Property

// Get returns the schema of a key, or nil.
func (p Properties) Get(name string) *Schema {
	for _, one := range p {
		if one.Name == name {
			return one.Schema
		}
	}
	return nil
}

// MarshalJSON encodes p as an object and keeps its order.
func (p Properties) MarshalJSON() ([]byte, error) {
	var b bytes.Buffer
	b.WriteByte('{')
	for i, one := range p {
		if i > 0 {
			b.WriteByte(',')
		}
		if err := encode(&b, one.Name); err != nil {
			return nil, err
		}
		b.WriteByte(':')
		if err := encode(&b, one.Schema); err != nil {
			return nil, err
		}
	}
	b.WriteByte('}')
	return b.Bytes(), nil
}

// MarshalJSON encodes s. The result of Never is encoded as false.
func (s *Schema) MarshalJSON() ([]byte, error) {
	if s.never {
		return []byte("false"), nil
	}
	type plain Schema
	var b bytes.Buffer
	err := encode(&b, (*plain)(s))
	return b.Bytes(), err
}

func encode(b *bytes.Buffer, v any) error {
	encoder := json.NewEncoder(b)
	encoder.SetEscapeHTML(false)
	return encoder.Encode(v)
}

// Never returns a schema that allows no value.
func Never() *Schema { return &Schema{never: true} }

// Enum returns a schema that allows the given strings.
func Enum[S ~string](words ...S) *Schema {
	s := &Schema{Type: "string"}
	for _, w := range words {
		s.Enum = append(s.Enum, string(w))
	}
	return s
}

// AnyOf returns a schema that allows the values of any of schemas.
func AnyOf(schemas ...*Schema) *Schema { return &Schema{AnyOf: schemas} }

// ListOf returns the schema of a list.
func ListOf(items *Schema) *Schema { return &Schema{Type: "array", Items: items} }

// MapOf returns the schema of a mapping with arbitrary keys.
func MapOf(values *Schema) *Schema { return &Schema{Type: "object", AdditionalProperties: values} }

// Object returns the schema of a mapping that has only the keys that are added to it.
func Object() *Schema { return MapOf(Never()) }

// Add adds a key, whose schema is a copy of value with a description, and returns s.
func (s *Schema) Add(key, description string, value *Schema) *Schema {
	described := *value
	described.Description = description
	s.Properties = append(s.Properties, Property{key, &described})
	return s
}

// When adds a condition on the value of a key. It returns the empty schema that applies if the key has that value,
// or if the key is missing and not among required.
func (s *Schema) When(key, value string, required ...string) *Schema {
	condition, then := &Schema{Required: required}, &Schema{}
	s.AllOf = append(s.AllOf, &Schema{If: condition.Add(key, "", &Schema{Const: value}), Then: then})
	return then
}

// WithTitle returns a copy of s with the given title.
func (s *Schema) WithTitle(title string) *Schema {
	out := *s
	out.Title = title
	return &out
}

// Shapes holds the schemas that cannot be derived from Go types, by the names used in `as` tags. It
// is unrelated to the Shape of a Node.
type Shapes map[string]*Schema

// Describe returns the schema of a kind of file that Load decodes into root. doc describes the
// file.
//
// Each struct field needs a `doc:"..."` tag with its description, and may select one of s with
// `as:"name"`. A string may list its values as `enum:"a,b"`.
func (s Shapes) Describe(kind, doc string, root any) *Schema {
	out := s.Struct(root)
	out.Draft, out.Title, out.Description = schemaDialect, kind, doc
	out.Properties = append(Properties{
		{"apiVersion", &Schema{Const: APIVersion, Description: "version of the file format"}},
		{"kind", &Schema{Const: kind, Description: "type of the file"}},
	}, out.Properties...)
	out.Required = append([]string{"apiVersion", "kind"}, out.Required...)
	return out
}

// Struct returns the schema of a mapping that decodes into v.
func (s Shapes) Struct(v any) *Schema { return s.structure(reflect.TypeOf(v)) }

func (s Shapes) structure(t reflect.Type) *Schema {
	out := Object()
	for _, f := range Keys(t) {
		if f.Tag.Get("doc") == "" {
			panic(fmt.Sprintf("yamlfile: %s.%s has no doc", t, f.Name)) // a bug in the caller
		}
		out.Add(f.Name, f.Tag.Get("doc"), s.field(t, f))
		if f.required {
			out.Required = append(out.Required, f.Name)
		}
	}
	return out
}

func (s Shapes) field(t reflect.Type, f Key) *Schema {
	if enum := f.Tag.Get("enum"); enum != "" && f.Type.Kind() == reflect.String {
		return Enum(strings.Split(enum, ",")...)
	}
	if f.single {
		element := s.forType(f.Type.Elem())
		return AnyOf(element, ListOf(element))
	}
	as := f.Tag.Get("as")
	if as == "" {
		return s.forType(f.Type)
	}
	shape := s[as]
	if shape == nil {
		panic(fmt.Sprintf("yamlfile: %s.%s: no shape %q", t, f.Name, as)) // a bug in the caller
	}
	if f.Type.Kind() == reflect.Slice {
		return ListOf(shape)
	}
	return shape
}

// forType returns the schema of the values that Node.Decode accepts for t.
func (s Shapes) forType(t reflect.Type) *Schema {
	switch {
	case t == anyType:
		return &Schema{}
	case t == durationType:
		return &Schema{Type: "string", Title: "duration", Pattern: `^([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+$`}
	case IsParsed(t), t.Kind() == reflect.String:
		return &Schema{Type: "string"}
	}
	switch t.Kind() {
	case reflect.Pointer:
		return s.forType(t.Elem())
	case reflect.Struct:
		return s.structure(t)
	case reflect.Slice:
		return ListOf(s.forType(t.Elem()))
	case reflect.Map:
		return MapOf(s.forType(t.Elem()))
	case reflect.Bool:
		return &Schema{Type: "boolean"}
	case reflect.Float32, reflect.Float64:
		return &Schema{Type: "number"}
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return &Schema{Type: "integer", Minimum: new(int)}
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return &Schema{Type: "integer"}
	}
	panic(fmt.Sprintf("yamlfile: %s needs a shape", t)) // a bug in the caller
}
