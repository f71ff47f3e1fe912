package salesforce

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// field is a field as the agent sees it. Most are one column under its API name. A
// lookup to users is also a person field under its relationship name ("Owner").
type field struct {
	connectors.FieldSchema
	column *column
	// parts holds the columns of an address or a location by key ("postalCode"). Such a
	// field can only be written through its parts.
	parts map[string]*field
	// notProvided is set for the fields in Scope.NotProvided.
	notProvided bool
}

// notProvidedText is what Web-to-Lead also stores in a required field that a form leaves empty.
const notProvidedText = "[not provided]"

func newField(c *column) *field {
	f := &field{column: c, FieldSchema: connectors.FieldSchema{
		Name: c.Name, Label: c.Label, Kind: connectors.FieldText, Custom: c.Custom,
		ReadOnly: !c.Createable && !c.Updateable, Required: c.Createable && !c.Nillable && !c.DefaultedOnCreate,
	}}
	switch c.Type {
	case "textarea":
		f.Kind, f.Format, f.MaxLength = connectors.FieldRichText, connectors.FormatPlain, c.Length
		if c.HTMLFormatted {
			f.Format = connectors.FormatHTML
		}
	case "picklist":
		f.Kind = connectors.FieldEnum
	case "multipicklist":
		f.Kind, f.Syntax.Forbidden = connectors.FieldSet, ";"
	case "boolean":
		f.Kind = connectors.FieldBool
	case "int", "long", "double", "currency", "percent":
		f.Kind = connectors.FieldNumber
	case "date":
		f.Kind = connectors.FieldDate
	case "datetime":
		f.Kind = connectors.FieldTime
	case "reference":
		if !slices.Contains(c.ReferenceTo, "User") && !slices.Contains(c.ReferenceTo, "RecordType") {
			f.Kind = connectors.FieldRef
			if len(c.ReferenceTo) == 1 {
				f.Target = c.ReferenceTo[0]
			}
		}
	default:
		f.MaxLength, f.Syntax.SingleLine = c.Length, c.Type == "string"
	}
	for _, v := range c.PicklistValues {
		if v.Active && (f.Kind == connectors.FieldEnum || f.Kind == connectors.FieldSet) {
			f.Values = append(f.Values, v.Value)
		}
	}
	return f
}

// newFields returns the fields that a column provides.
func newFields(c *column, d description) []*field {
	f := newField(c)
	switch {
	case slices.Contains([]string{"base64", "anyType", "complexvalue", "encryptedstring"}, c.Type):
		return nil
	case c.Type == "address" || c.Type == "location":
		f.Kind, f.parts = connectors.FieldJSON, compoundParts(c, d)
		for _, part := range f.parts {
			f.ReadOnly = f.ReadOnly && part.ReadOnly
		}
	case slices.Contains(c.ReferenceTo, "User") && c.RelationshipName != "":
		person := newField(c)
		person.Name, person.Kind = c.RelationshipName, connectors.FieldPerson
		return []*field{f, person}
	}
	return []*field{f}
}

func compoundParts(c *column, d description) map[string]*field {
	suffixes := map[string]string{"street": "Street", "city": "City", "state": "State", "postalCode": "PostalCode", "country": "Country"}
	if c.Type == "location" {
		suffixes = map[string]string{"latitude": "Latitude", "longitude": "Longitude"}
	}
	parts := map[string]*field{}
	for i, part := range d.Fields {
		for key, suffix := range suffixes {
			if part.CompoundFieldName == c.Name && strings.HasSuffix(strings.TrimSuffix(part.Name, "__s"), suffix) {
				parts[key] = newField(&d.Fields[i])
			}
		}
	}
	return parts
}

// columnNames returns the columns that hold the field's value.
func (f *field) columnNames() []string {
	if f.parts == nil {
		return []string{f.column.Name}
	}
	var names []string
	for _, part := range f.parts {
		names = append(names, part.column.Name)
	}
	return names
}

var errType = errors.New("the value has the wrong type")

// read returns the field's value in r. A person is returned as an id.
func (f *field) read(r row) (value.Value, error) {
	if f.parts == nil {
		return f.decode(r[f.column.Name])
	}
	parts := map[string]value.Value{}
	for key, part := range f.parts {
		v, err := part.read(r)
		if err != nil {
			return v, err
		}
		if !v.IsNull() {
			parts[key] = v
		}
	}
	if len(parts) == 0 {
		return value.Null(), nil
	}
	return value.Map(parts), nil
}

func (f *field) decode(raw json.RawMessage) (value.Value, error) {
	switch {
	case string(raw) == "null" || string(raw) == `""` || f.notProvided && string(raw) == `"`+notProvidedText+`"`:
		return value.Null(), nil
	case f.Kind == connectors.FieldBool:
		b, err := strconv.ParseBool(string(raw))
		return value.Bool(b), err
	case f.Kind == connectors.FieldNumber:
		return f.decodeNumber(string(raw))
	}
	var s string
	if err := json.Unmarshal(raw, &s); err != nil {
		return value.Null(), err
	}
	switch f.Kind {
	case connectors.FieldSet:
		return connectors.SetOf(strings.Split(s, ";")), nil
	case connectors.FieldDate:
		t, err := time.Parse(time.DateOnly, s)
		return value.Date(t), err
	case connectors.FieldTime:
		t, err := parseTime(s)
		return value.Time(t), err
	}
	return value.Text(s), nil
}

// decodeNumber accepts Java's forms of a double, such as 10.0 and 1.5E7.
func (f *field) decodeNumber(s string) (value.Value, error) {
	if strings.ContainsAny(s, "eE") {
		n, err := strconv.ParseFloat(s, 64)
		if err != nil {
			return value.Null(), err
		}
		s = strconv.FormatFloat(n, 'f', -1, 64)
	}
	v, ok := value.ParseDecimal(s)
	if !ok {
		return v, errType
	}
	if n, err := strconv.ParseInt(v.AsDecimal(), 10, 64); err == nil && f.column.Scale == 0 {
		return value.Int(n), nil
	}
	return v, nil
}

// write adds the columns for v to a request. A person must be given as an id.
func (f *field) write(into map[string]any, v value.Value) (err error) {
	if f.parts == nil {
		into[f.column.Name], err = f.encode(v)
		return err
	}
	unknown := func(key string) bool { return f.parts[key] == nil }
	if !v.IsNull() && (v.Kind() != value.KindMap || slices.ContainsFunc(v.Keys(), unknown)) {
		return fmt.Errorf("want a map with the keys %s", strings.Join(lists.SortedKeys(f.parts), ", "))
	}
	for key, part := range f.parts {
		element, _ := v.Get(key)
		if err := part.write(into, element); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
	}
	return nil
}

func (f *field) encode(v value.Value) (any, error) {
	switch kind := v.Kind(); {
	case f.Kind == connectors.FieldBool && (kind == value.KindBool || v.IsNull()):
		return v.AsBool(), nil
	case v.IsNull() && f.notProvided:
		return notProvidedText, nil
	case v.IsNull():
		return nil, nil
	case f.Kind == connectors.FieldNumber && kind == value.KindInt:
		return v.AsInt(), nil
	case f.Kind == connectors.FieldNumber && kind == value.KindDecimal:
		return json.Number(v.AsDecimal()), nil
	case f.Kind == connectors.FieldDate && kind == value.KindDate:
		return v.String(), nil
	case f.Kind == connectors.FieldTime && kind == value.KindTime:
		return v.AsTime().Format(time.RFC3339), nil
	case f.Kind == connectors.FieldSet && kind == value.KindList:
		elements := connectors.Elements(v)
		return strings.Join(elements, ";"), f.checkChoices(elements...)
	case kind != value.KindText:
		return nil, errType
	}
	// A value of the wrong JSON type would fail the whole request, not only its record.
	switch s := v.AsText(); f.Kind {
	case connectors.FieldEnum:
		return s, f.checkChoices(s)
	case connectors.FieldText, connectors.FieldRichText, connectors.FieldRef, connectors.FieldPerson:
		if f.column.Type == "reference" && !idSyntax.MatchString(s) {
			return nil, errors.New("want a record id of 18 characters")
		}
		if f.MaxLength > 0 && utf8.RuneCountInString(s) > f.MaxLength { // Salesforce's message would quote the text
			return nil, fmt.Errorf("the text is longer than %d characters", f.MaxLength)
		}
		return s, nil
	}
	return nil, errType
}

// checkChoices is needed because the API stores any value in a picklist that is not restricted.
func (f *field) checkChoices(choices ...string) error {
	for _, choice := range choices {
		if !slices.Contains(f.Values, choice) {
			return errors.New("the picklist has no such active value")
		}
	}
	return nil
}
