package yamlfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
)

// schemaDialect is the dialect that every editor reads.
const schemaDialect = "http://json-schema.org/draft-07/schema#"

// Schema is a JSON Schema, as much of it as files here need. The zero Schema
// allows everything.
type Schema struct {
	Draft                string             `json:"$schema,omitempty"`
	Title                string             `json:"title,omitempty"` // what such a value is called
	Description          string             `json:"description,omitempty"`
	Ref                  string             `json:"$ref,omitempty"` // stands alone: others of its level are not read
	Type                 string             `json:"type,omitempty"`
	Const                any                `json:"const,omitempty"`
	Enum                 []any              `json:"enum,omitempty"`
	EnumDescriptions     []string           `json:"enumDescriptions,omitempty"` // one for each of Enum; editors show them
	Pattern              string             `json:"pattern,omitempty"`
	Minimum              *int               `json:"minimum,omitempty"`
	Items                *Schema            `json:"items,omitempty"`
	Required             []string           `json:"required,omitempty"`
	Properties           Properties         `json:"properties,omitempty"`
	AdditionalProperties *Schema            `json:"additionalProperties,omitempty"` // values of all other keys
	AnyOf                []*Schema          `json:"anyOf,omitempty"`
	AllOf                []*Schema          `json:"allOf,omitempty"`
	If                   *Schema            `json:"if,omitempty"`
	Then                 *Schema            `json:"then,omitempty"`
	Definitions          map[string]*Schema `json:"definitions,omitempty"`
	// System is what a system says of its fields, in a form that its owner knows.
	System json.RawMessage `json:"x-entente-system,omitempty"`
	never  bool
}

// Property is one key of a mapping.
type Property struct {
	Name   string
	Schema *Schema
}

// Properties are keys in the order in which people write them.
type Properties []Property

// Get returns the schema under a key, nil if there is none.
func (p Properties) Get(name string) *Schema {
	for _, one := range p {
		if one.Name == name {
			return one.Schema
		}
	}
	return nil
}

// MarshalJSON keeps the order.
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

// MarshalJSON writes what allows nothing as false.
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

// Never allows no value.
func Never() *Schema { return &Schema{never: true} }

// Enum allows some texts.
func Enum[S ~string](words ...S) *Schema {
	s := &Schema{Type: "string"}
	for _, w := range words {
		s.Enum = append(s.Enum, string(w))
	}
	return s
}

// AnyOf allows what one of them allows.
func AnyOf(schemas ...*Schema) *Schema { return &Schema{AnyOf: schemas} }

// ListOf allows lists.
func ListOf(items *Schema) *Schema { return &Schema{Type: "array", Items: items} }

// MapOf allows mappings with any keys.
func MapOf(values *Schema) *Schema { return &Schema{Type: "object", AdditionalProperties: values} }

// WithTitle returns s with a name for such values.
func (s *Schema) WithTitle(title string) *Schema {
	out := *s
	out.Title = title
	return &out
}

// Shapes are schemas of what a struct's types don't tell, by the name under which
// tags ask for them.
type Shapes map[string]*Schema

// Describe returns the schema of the files of a kind that Load decodes into root;
// doc says what such a file is.
// Besides the names of keys, tags have a sentence on each, `doc:"..."`, and may name
// its shape, `as:"words"`. A key as:"-" is read but no file should have it.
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
	out := &Schema{Type: "object", AdditionalProperties: Never()}
	for i := range t.NumField() {
		f := t.Field(i)
		name, option, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		if name == "" || f.Tag.Get("as") == "-" {
			continue
		}
		if f.Tag.Get("doc") == "" {
			panic(fmt.Sprintf("yamlfile: %s.%s has no doc", t, f.Name)) // a mistake of the caller's type
		}
		value := *s.field(t, f)
		value.Description = f.Tag.Get("doc")
		out.Properties = append(out.Properties, Property{name, &value})
		if option == "required" {
			out.Required = append(out.Required, name)
		}
	}
	return out
}

func (s Shapes) field(t reflect.Type, f reflect.StructField) *Schema {
	as := f.Tag.Get("as")
	if as == "" {
		return s.forType(f.Type)
	}
	shape := s[as]
	if shape == nil {
		panic(fmt.Sprintf("yamlfile: %s.%s: no shape %q", t, f.Name, as)) // a mistake of the caller's type
	}
	if f.Type.Kind() == reflect.Slice {
		return ListOf(shape)
	}
	return shape
}

// forType says what Node.Decode reads into t.
func (s Shapes) forType(t reflect.Type) *Schema {
	switch {
	case t == durationType:
		return &Schema{Type: "string", Title: "duration", Pattern: `^([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+$`}
	case reflect.PointerTo(t).Implements(textType):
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
	case reflect.String:
		return &Schema{Type: "string"}
	case reflect.Bool:
		return &Schema{Type: "boolean"}
	case reflect.Float32, reflect.Float64:
		return &Schema{Type: "number"}
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return &Schema{Type: "integer", Minimum: new(int)}
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return &Schema{Type: "integer"}
	}
	panic(fmt.Sprintf("yamlfile: %s needs a shape", t)) // a mistake of the caller's type
}
