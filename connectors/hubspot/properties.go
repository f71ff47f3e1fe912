package hubspot

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// maxTextLength limits a text property and a note, in characters.
const maxTextLength = 65536

// property is the definition of a property.
type property struct {
	Name, Label, Type, FieldType, ReferencedObjectType string
	Description                                        string
	Options                                            []struct{ Value, Label string }
	Calculated, HubspotDefined, HasUniqueValue, Hidden bool
	ModificationMetadata                               struct{ ReadOnlyValue bool }
}

// field converts a property. The API has every value as a string, and "" clears it.
func (o *object) field(m *metadata, p property) schema.Field {
	f := schema.Field{FieldSchema: connectors.FieldSchema{
		Name: p.Name, Label: p.Label, Kind: connectors.FieldText, Custom: !p.HubspotDefined,
		ReadOnly: p.Calculated || p.ModificationMetadata.ReadOnlyValue || p.Name == o.pipeline && o.scope.Pipeline != "",
	}}
	switch {
	case p.Name == propertyOwner || p.ReferencedObjectType == "OWNER" && p.FieldType != "checkbox":
		f.Kind, f.Codec = connectors.FieldPerson, ownerCodec(m.owners)
	case p.Name == propertyTeam:
		f.Kind, f.ReadOnly, f.Codec.Decode = connectors.FieldEnum, true, teamDecoder(m.owners.teams())
		lookup.Describe(&f.FieldSchema, "team", m.owners.teams())
	case p.Name == o.pipeline || p.Name == o.stage:
		f.Kind = connectors.FieldEnum
		for _, pl := range m.pipelines {
			choices := pl.Stages
			if p.Name == o.pipeline {
				choices = []pipeline{pl}
			}
			for _, c := range choices {
				addValue(&f, c.ID, c.Label)
			}
		}
	case p.Type == "bool" || p.FieldType == "booleancheckbox":
		f.Kind, f.Codec.Decode = connectors.FieldBool, decodeBool
	case p.Type == "number":
		f.Kind = connectors.FieldNumber
	case p.Type == "date":
		f.Kind, f.Codec.Decode = connectors.FieldDate, timeDecoder(value.Date)
	case p.Type == "datetime":
		f.Kind, f.Codec = connectors.FieldTime, schema.Time("2006-01-02T15:04:05.000Z")
		f.Codec.Decode = timeDecoder(value.Time)
	case p.Type == "enumeration" && p.FieldType == "checkbox":
		f.Kind, f.Codec = connectors.FieldSet, schema.Codec{Decode: decodeSet, Encode: encodeSet}
	case p.Type == "enumeration" && len(p.Options) > 0:
		f.Kind = connectors.FieldEnum
		for _, option := range p.Options {
			addValue(&f, option.Value, option.Label)
		}
	case p.FieldType == "html":
		f.Kind, f.Format, f.MaxLength = connectors.FieldRichText, connectors.FormatHTML, maxTextLength
	case p.FieldType == "textarea":
		f.Kind, f.Format, f.MaxLength = connectors.FieldRichText, connectors.FormatPlain, maxTextLength
	default:
		f.MaxLength, f.Syntax.SingleLine = maxTextLength, p.FieldType == "text"
	}
	switch p.Name {
	case "hs_ticket_priority":
		f.Categories = category.Priorities(&f.FieldSchema, category.LowestFirst)
	case "hs_pipeline_stage":
		f.Categories = ticketStages(m.pipelines)
	}
	return f
}

// ticketStages groups the stages of ticket pipelines. New tickets go to the first pipeline.
func ticketStages(pipelines []pipeline) map[connectors.Category][]string {
	known := map[string]connectors.Category{"OPEN": category.Unfinished, "CLOSED": category.Finished}
	var all []category.Status
	for i, p := range pipelines {
		for j, s := range p.Stages {
			all = append(all, category.Status{Value: s.ID, Label: s.Label, Known: known[s.Metadata.TicketState], Initial: j == 0, Avoid: i > 0})
		}
	}
	return category.Statuses(all)
}

func addValue(f *schema.Field, text, label string) {
	if f.ValueLabels == nil {
		f.ValueLabels = map[string]string{}
	}
	f.Values, f.ValueLabels[text] = append(f.Values, text), label
}

func decode(f schema.Field, text string) (value.Value, error) {
	if text == "" {
		return value.Null(), nil
	}
	return f.Decode(text)
}

// encode converts fields to the properties of a request.
func (m *metadata) encode(system string, fields map[string]value.Value) (map[string]string, error) {
	raw, err := m.table.Write(system, fields)
	if err != nil {
		return nil, err
	}
	properties := make(map[string]string, len(raw))
	for name, v := range raw {
		if properties[name] = ""; v != nil {
			properties[name] = fmt.Sprint(v)
		}
	}
	return properties, nil
}

func decodeBool(raw any) (value.Value, error) {
	b, err := strconv.ParseBool(fmt.Sprint(raw))
	if err != nil {
		return value.Null(), errors.New("want true or false")
	}
	return value.Bool(b), nil
}

// timeDecoder accepts ISO 8601 and Unix milliseconds. HubSpot sends both.
func timeDecoder(wrap func(time.Time) value.Value) func(any) (value.Value, error) {
	return func(raw any) (value.Value, error) {
		text := fmt.Sprint(raw)
		if ms, err := strconv.ParseInt(text, 10, 64); err == nil {
			return wrap(time.UnixMilli(ms).UTC()), nil
		}
		return schema.TimeDecoder(wrap, time.RFC3339, time.DateOnly)(text)
	}
}

func decodeSet(raw any) (value.Value, error) {
	return connectors.SetOf(strings.Split(fmt.Sprint(raw), ";")), nil
}

// encodeSet refuses empty elements: a first one would make HubSpot append the others instead of replacing the set.
var encodeSet = schema.JoinedEncoder(";", func(e string) bool { return e != "" && !strings.Contains(e, ";") },
	"an element is empty or contains a semicolon")

// propertyTeam is the primary team of a record's owner, which HubSpot sets itself. It is read as the team's name.
const propertyTeam = "hubspot_team_id"

func teamDecoder(teams []lookup.Item) func(any) (value.Value, error) {
	return func(raw any) (value.Value, error) {
		i := slices.IndexFunc(teams, func(t lookup.Item) bool { return t.ID == raw })
		if i < 0 {
			return value.Null(), errors.New("no owner is in this team")
		}
		return value.Text(teams[i].Name), nil
	}
}

func ownerCodec(all owners) schema.Codec {
	return schema.Codec{
		Decode: func(raw any) (value.Value, error) {
			p, _ := all.find(fmt.Sprint(raw)) // a deactivated owner is not listed
			return value.Text(p.Ref()), nil
		},
		Encode: func(v value.Value) (any, error) {
			p, ok := all.find(v.AsText())
			if !ok && !v.IsNull() && !isID(p.ID) {
				return nil, errors.New("no HubSpot owner has this e-mail address")
			}
			return p.ID, nil
		},
	}
}
