package mailchimp

import (
	"context"
	"errors"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// Fields of a member besides its merge fields, whose names are in upper case.
const (
	fieldEmail  = "email_address"
	fieldStatus = "status"
	fieldTags   = "tags"
)

// Statuses of a member that the field status does not show.
const (
	// statusNone is "non-subscribed" in Mailchimp's pages: the person has never given consent.
	statusNone     = "transactional"
	statusArchived = "archived"
)

// maxMergeBytes limits the value of a text merge field.
const maxMergeBytes = 255

const statusUnsubscribed = "unsubscribed"

var writableStatuses = []string{"subscribed", statusUnsubscribed, "pending"}

func builtinFields() schema.Table {
	type fs = connectors.FieldSchema
	return schema.Table{
		{FieldSchema: fs{Name: fieldEmail, Label: "Email address", Kind: connectors.FieldText, Required: true}, Codec: textCodec(nil)},
		{
			FieldSchema: fs{Name: fieldStatus, Label: "Email marketing", Kind: connectors.FieldEnum, Values: append(slices.Clone(writableStatuses), "cleaned")},
			Codec:       schema.Codec{Decode: decodeStatus, Encode: textCodec(writableStatuses).Encode},
		},
		{FieldSchema: fs{Name: fieldTags, Label: "Tags", Kind: connectors.FieldSet}},
		{FieldSchema: fs{Name: "language", Label: "Language", Kind: connectors.FieldText}, Codec: textCodec(nil)},
		{FieldSchema: fs{Name: "vip", Label: "VIP", Kind: connectors.FieldBool}, Codec: schema.CodecOf(connectors.FieldBool).WithEmpty(false)},
		{FieldSchema: fs{Name: "member_rating", Label: "Contact rating", Kind: connectors.FieldNumber, ReadOnly: true}},
		{FieldSchema: fs{Name: "timestamp_opt", Label: "Opt-in time", Kind: connectors.FieldTime, ReadOnly: true}},
		{FieldSchema: fs{Name: "source", Label: "Source", Kind: connectors.FieldText, ReadOnly: true}},
	}
}

func decodeStatus(raw any) (value.Value, error) {
	if raw == statusNone || raw == statusArchived {
		return value.Null(), nil
	}
	return schema.CodecOf(connectors.FieldText).Decode(raw)
}

// textCodec returns the codec of a text that is one of choices, or any text if there are none. Like the
// other merge fields, it is cleared with "", because Mailchimp ignores or rejects null.
func textCodec(choices []string) schema.Codec {
	text := schema.CodecOf(connectors.FieldText)
	return schema.Codec{Decode: text.Decode, Encode: func(v value.Value) (any, error) {
		if len(choices) > 0 && !slices.Contains(choices, v.AsText()) {
			return nil, errors.New("the value is not one of those that can be written")
		}
		return text.Encode(v)
	}}.WithEmpty("")
}

// decodeAddress treats an address with only a country as empty, because Mailchimp's forms store
// their default country.
func decodeAddress(raw any) (value.Value, error) {
	parts, ok := raw.(map[string]any)
	if !ok && raw != "" {
		return value.Null(), errors.New("want an address")
	}
	text := func(key string) string {
		v, _ := schema.CodecOf(connectors.FieldText).Decode(parts[key]) // a missing part is empty
		return v.AsText()
	}
	a := connectors.Address{Line1: text("addr1"), Line2: text("addr2"), City: text("city"), Region: text("state"), PostalCode: text("zip")}
	if a != (connectors.Address{}) {
		a.Country = text("country")
	}
	return a.Value(), nil
}

// encodeAddress drops the recipient's name, company and phone, which Mailchimp does not store.
func encodeAddress(v value.Value) (any, error) {
	a, ok := connectors.AddressOf(v)
	if !ok {
		return nil, errors.New("want an address")
	}
	return map[string]any{"addr1": a.Line1, "addr2": a.Line2, "city": a.City, "state": a.Region, "zip": a.PostalCode, "country": a.Country}, nil
}

// mergeField is the definition of a field that an audience's administrator controls.
// https://mailchimp.com/developer/marketing/docs/merge-fields/
type mergeField struct {
	Tag, Name, Type string
	Options         struct{ Choices []string }
}

// field is never Required, because writes skip Mailchimp's check of required merge fields.
func (m mergeField) field() schema.Field {
	f := schema.Field{Path: "merge_fields." + m.Tag, FieldSchema: connectors.FieldSchema{
		Name: m.Tag, Label: m.Name, Custom: !slices.Contains([]string{"FNAME", "LNAME", "ADDRESS", "PHONE", "BIRTHDAY", "COMPANY"}, m.Tag),
	}}
	switch m.Type {
	case "address":
		f.Kind, f.Codec = connectors.FieldAddress, schema.Codec{Decode: decodeAddress, Encode: encodeAddress}.WithEmpty("")
	case "number":
		f.Kind, f.Codec = connectors.FieldNumber, schema.CodecOf(connectors.FieldNumber).WithEmpty("")
	case "date":
		f.Kind, f.Codec = connectors.FieldDate, schema.CodecOf(connectors.FieldDate).WithEmpty("")
	case "radio", "dropdown":
		f.Kind, f.Values, f.Codec = connectors.FieldEnum, m.Options.Choices, textCodec(m.Options.Choices)
	default:
		f.Kind, f.MaxBytes, f.Codec = connectors.FieldText, maxMergeBytes, textCodec(nil)
	}
	return f
}

func (m *members) loadFields(ctx context.Context) (schema.Table, error) {
	col := collection{op: "list merge fields", array: "merge_fields", path: apiPath("lists", m.id, "merge-fields")}
	defined, _, err := getAll[mergeField](ctx, m.connection, col, nil)
	if err != nil {
		return nil, m.explainMissing(col.op, err)
	}
	table := append(builtinFields(), m.leadFields()...)
	for _, f := range defined {
		table = append(table, f.field())
	}
	return table, nil
}

// Discover implements connectors.Discoverer.
func (m *members) Discover(ctx context.Context) (connectors.Schema, error) {
	table, err := m.fields.GetFresh(ctx, metadataRetry, m.loadFields)
	return table.Schema(), err
}
