package woocommerce

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/catalog"
	"github.com/entente-sync/entente/connectors/kit/sale"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// derived is the path of the fields that the API has in another form or not at all. The table checks
// their values, objectType.derive reads them, and objectType.save takes them from Write.Fields.
const derived = "$derived"

func derivedField(f connectors.FieldSchema) schema.Field {
	field := schema.Field{FieldSchema: f, Path: derived + "." + f.Name}
	switch f.Kind {
	case connectors.FieldEnum:
		field.Codec = enumField(f.Name, f.Values...).Codec
	case connectors.FieldList:
		field.Codec = catalog.ListCodec()
	case connectors.FieldMoney:
		field.Codec.Encode = sale.CheckAmount
	case connectors.FieldItems:
		field.Codec.Encode = func(v value.Value) (any, error) {
			if _, ok := connectors.ItemsOf(v); !ok {
				return nil, errors.New("want a list of items")
			}
			return "", nil
		}
	}
	return field
}

// derivedOfKind is short for a derivedField that has only a name, a kind, and perhaps the choices of an enum.
func derivedOfKind(name string, kind connectors.FieldKind, choices ...string) schema.Field {
	return derivedField(connectors.FieldSchema{Name: name, Kind: kind, Values: choices})
}

func listField(name string) schema.Field {
	return derivedOfKind(name, connectors.FieldList)
}

// textField returns a field of plain text, in which WordPress may store entities. It is cleared with "",
// because the API ignores null.
func textField(name, path string) schema.Field { return convertedField(name, path, unescape, nil) }

// nameField is like textField for a text that the API takes as HTML.
func nameField(name, path string) schema.Field {
	return convertedField(name, path, unescape, func(text string) (string, error) { return escapeName(text), nil })
}

// convertedField returns a text field that is converted by decode, and by encode unless that is nil.
func convertedField(name, path string, decode func(string) string, encode func(string) (string, error)) schema.Field {
	plain := schema.CodecOf(connectors.FieldText)
	return schema.Field{
		FieldSchema: connectors.FieldSchema{Name: name, Kind: connectors.FieldText}, Path: path,
		Codec: schema.Codec{
			Decode: func(raw any) (value.Value, error) {
				v, err := plain.Decode(raw)
				return schema.Text(decode(v.AsText())), err
			},
			Encode: func(v value.Value) (any, error) {
				if _, err := plain.Encode(v); err != nil || encode == nil {
					return v.AsText(), err
				}
				return encode(v.AsText())
			},
		},
	}
}

// timeField returns a member that ends in "_gmt". It is cleared with "".
func timeField(name, path string) schema.Field {
	codec := schema.Time(timeLayout).WithEmpty("")
	return schema.Field{FieldSchema: connectors.FieldSchema{Name: name, Kind: connectors.FieldTime}, Path: path, Codec: codec}
}

// htmlField returns a description. A text from which the API would remove content is not written.
func htmlField(name string) schema.Field {
	decode := func(text string) string { return strings.ReplaceAll(withParagraphs(text), backslash, `\`) }
	f := convertedField(name, name, decode, func(text string) (string, error) {
		if element := strippedElement(text); element != "" {
			return "", fmt.Errorf("WooCommerce's API would remove the element <%s> from this text; make the edit in WooCommerce, and skip this hold", element)
		}
		return strings.ReplaceAll(text, `\`, backslash), nil
	})
	f.Kind, f.Format = connectors.FieldRichText, connectors.FormatHTML
	return f
}

// enumField returns an enum. Null is written as its first value.
func enumField(name string, choices ...string) schema.Field {
	return schema.Field{
		FieldSchema: connectors.FieldSchema{Name: name, Kind: connectors.FieldEnum, Values: choices},
		Codec: schema.Codec{Encode: func(v value.Value) (any, error) {
			if v.IsNull() {
				return choices[0], nil
			}
			if !slices.Contains(choices, v.AsText()) {
				return nil, fmt.Errorf("want one of %s", strings.Join(choices, ", "))
			}
			return v.AsText(), nil
		}},
	}
}

// addressField returns the field of a "billing" or "shipping" member. A recipient's name is split at
// its last space.
func addressField(name, path string) schema.Field {
	members := func(a *connectors.Address) map[string]*string {
		return map[string]*string{
			"company": &a.Company, "phone": &a.Phone, "address_1": &a.Line1, "address_2": &a.Line2,
			"city": &a.City, "state": &a.Region, "postcode": &a.PostalCode, "country": &a.Country,
		}
	}
	decode := func(raw any) (value.Value, error) {
		doc, ok := raw.(document)
		if !ok {
			return value.Null(), errors.New("want a JSON object")
		}
		first, _ := doc["first_name"].(string)
		last, _ := doc["last_name"].(string)
		a := connectors.Address{Name: unescape(strings.TrimSpace(first + " " + last))}
		for member, part := range members(&a) {
			text, _ := doc[member].(string)
			*part = unescape(text)
		}
		return a.Value(), nil
	}
	encode := func(v value.Value) (any, error) {
		a, ok := connectors.AddressOf(v)
		if !ok {
			return nil, errors.New("want an address")
		}
		doc := document{"first_name": a.Name, "last_name": ""}
		if i := strings.LastIndexByte(a.Name, ' '); i >= 0 {
			doc["first_name"], doc["last_name"] = a.Name[:i], a.Name[i+1:]
		}
		for member, part := range members(&a) {
			doc[member] = *part
		}
		return doc, nil
	}
	return schema.Field{
		FieldSchema: connectors.FieldSchema{Name: name, Kind: connectors.FieldAddress}, Path: path,
		Codec: schema.Codec{Decode: decode, Encode: encode},
	}
}

// money converts an amount of the API, where "" means none.
func (c *connection) money(field, amount, currency string) (value.Value, error) {
	if strings.HasPrefix(amount, ".") { // as a person may enter it
		amount = "0" + amount
	}
	v, ok := connectors.Money(amount, currency)
	if !ok && amount != "" {
		return v, c.Failure("read", connectors.ClassMalformed, field, "the amount or its currency is malformed")
	}
	return v, nil
}
