package rt

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// Standard fields. Custom fields use their names in RT.
const (
	fieldSubject   = "Subject"
	fieldStatus    = "Status"
	fieldPriority  = "Priority"
	fieldOwner     = "Owner"
	fieldRequestor = "Requestor"

	// These are fields of the requestor, so the history of a ticket lacks them.
	fieldRequestorName         = "RequestorName"
	fieldRequestorOrganization = "RequestorOrganization"

	fieldDue     = "Due"
	fieldContent = "Content" // the description; see description.go
)

const (
	statusDeleted = "deleted"
	// maxSubjectBytes is where RT silently truncates a subject.
	maxSubjectBytes = 200
	// customValues is the member of a request that holds custom fields by id.
	customValues = "CustomFields"
	// refreshInterval limits how often reads reload metadata that looks outdated.
	refreshInterval = time.Minute
)

// linkFieldByRef maps the ref of a hyperlink to its field. Each field is a set,
// because RT also allows several parents. Links to external URLs are not read, and
// deltas leave them in place.
var linkFieldByRef = map[string]string{"depends-on": "DependsOn", "parent": "MemberOf", "refers-to": "RefersTo"}

func linkFields() []string { return slices.Sorted(maps.Values(linkFieldByRef)) }

// metadata holds the ids and fields of a queue. It is immutable.
type metadata struct {
	queueID       string
	lifecycle     string
	login, zone   string            // of the connection's account
	correlationID string            // of the custom field, or ""
	custom        map[string]string // names by id
	table         schema.Table
}

// customField is a custom field, with its values if it comes from a ticket.
type customField struct {
	ID     json.Number `json:"id"`
	Name   string      `json:"name"`
	Values []any       `json:"values"`
}

// texts returns the non-empty values. ok is false for a field that holds files.
func (c customField) texts() (texts []any, ok bool) {
	texts = []any{}
	for _, v := range c.Values {
		if _, isFile := v.(map[string]any); isFile {
			return nil, false
		}
		if v != nil && v != "" {
			texts = append(texts, v)
		}
	}
	return texts, true
}

func (q *queue) loadMetadata(ctx context.Context) (*metadata, error) {
	const op = "read queue metadata"
	account, err := q.account(ctx)
	if err != nil {
		return nil, err
	}
	var out struct {
		ID        json.Number `json:"id"`
		Lifecycle string
		Custom    []customField `json:"TicketCustomFields"`
	}
	if err := q.Get(ctx, op, apiPath("queue", q.name), nil, &out); err != nil {
		return nil, err
	}
	if !schema.IsID(out.ID) {
		return nil, q.Missing(op, "id")
	}
	m := newMetadata(q.options, out.ID.String(), account.Login, out.Custom)
	m.lifecycle, m.zone = out.Lifecycle, account.Timezone
	return m, nil
}

func newMetadata(options Options, queueID, login string, custom []customField) *metadata {
	type def = connectors.FieldSchema
	text := schema.Untyped("true", "false")
	encodeStatus := func(v value.Value) (any, error) {
		if v.AsText() == "" || strings.EqualFold(v.AsText(), statusDeleted) { // RT itself rejects an unknown one
			return nil, errors.New("the status cannot be empty or deleted")
		}
		return v.AsText(), nil
	}
	encodePriority := func(v value.Value) (any, error) {
		if v.Kind() != value.KindInt {
			return nil, errors.New("the priority must be an integer and cannot be empty")
		}
		return v.AsInt(), nil
	}
	line := connectors.Syntax{SingleLine: true}
	m := &metadata{queueID: queueID, login: login, custom: map[string]string{}, table: schema.Table{
		{FieldSchema: def{Name: fieldSubject, Label: "Subject", Kind: connectors.FieldText, MaxLength: maxSubjectBytes, MaxBytes: maxSubjectBytes, Syntax: line}, Codec: text},
		{FieldSchema: def{Name: fieldStatus, Label: "Status", Kind: connectors.FieldEnum}, Codec: schema.Codec{Encode: encodeStatus}},
		{FieldSchema: def{Name: fieldPriority, Label: "Priority", Kind: connectors.FieldNumber}, Codec: schema.Codec{Encode: encodePriority}},
		{FieldSchema: def{Name: fieldOwner, Label: "Owner", Kind: connectors.FieldPerson}},
		{FieldSchema: def{Name: fieldContent, Label: "Description", Kind: connectors.FieldRichText, Format: connectors.FormatPlain}},
		{FieldSchema: def{Name: fieldRequestor, Label: "Requestor", Kind: connectors.FieldPerson}},
		{FieldSchema: def{Name: fieldRequestorName, Label: "Requestor name", Kind: connectors.FieldText, ReadOnly: true}},
		{FieldSchema: def{Name: fieldRequestorOrganization, Label: "Requestor organization", Kind: connectors.FieldText, ReadOnly: true}},
		{FieldSchema: def{Name: fieldDue, Label: "Due", Kind: connectors.FieldTime}, Codec: schema.Codec{Decode: decodeTime, Encode: encodeTime}},
	}}
	for _, name := range linkFields() {
		m.table = append(m.table, schema.Field{FieldSchema: def{Name: name, Label: name, Kind: connectors.FieldRefs}})
	}
	for _, c := range custom {
		m.custom[c.ID.String()] = c.Name
		f := schema.Field{FieldSchema: def{Name: c.Name, Label: c.Name, Kind: connectors.FieldText, Custom: true}, Path: customValues + "." + c.ID.String(), Codec: text}
		if slices.Contains(options.Sets, c.Name) {
			f.Kind, f.Codec, f.Syntax = connectors.FieldSet, schema.Codec{}, line
		}
		if _, taken := m.table.Lookup(c.Name); c.Name == options.CorrelationField {
			m.correlationID = c.ID.String()
		} else if !taken {
			m.table = append(m.table, f)
		}
	}
	return m
}

// decodeTime reads a time of a ticket (RFC 3339) or of a transaction (SQL, in UTC). RT
// stores an unset time as the start of 1970.
func decodeTime(raw any) (value.Value, error) {
	text, _ := raw.(string)
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		at, err = time.Parse(time.DateTime, text)
	}
	switch {
	case err != nil && text != "":
		return value.Null(), errors.New("the value is not a time")
	case at.Unix() <= 0:
		return value.Null(), nil
	}
	return value.Time(at), nil
}

func encodeTime(v value.Value) (any, error) {
	switch {
	case v.IsNull():
		return time.Unix(0, 0).UTC().Format(time.DateTime), nil
	case v.Kind() != value.KindTime || v.AsTime().Unix() <= 0:
		return nil, errors.New("the value must be a time after 1970")
	}
	return v.AsTime().Format(time.DateTime), nil
}

// covers reports whether m has the current names of the ticket's custom fields.
func (m *metadata) covers(t *ticket) bool {
	return !slices.ContainsFunc(t.Custom, func(c customField) bool { return m.custom[c.ID.String()] != c.Name })
}

// customField returns the table's row for a custom field id.
func (m *metadata) customField(id string) (schema.Field, bool) {
	f, ok := m.table.Lookup(m.custom[id])
	return f, ok && f.Path == customValues+"."+id
}

// addCorrelationField is a step of the preparation, and the remedy if it was left out.
const addCorrelationField = "Under Admin > Custom Fields > Create, add a field for tickets named EntenteKey, of the type “Enter one value”. " +
	"Under “Applies to”, add it to the queue. It prevents duplicates."

// correlationField returns the id of the custom field for correlation keys.
func (q *queue) correlationField(m *metadata, op string) (string, error) {
	if m.correlationID == "" {
		q.metadata.Invalidate() // so that a retry finds the field once it is added
		err := q.Rejected(op, q.options.CorrelationField, "the queue has no such custom field")
		err.Hint = addCorrelationField
		return "", err
	}
	return m.correlationID, nil
}

// Discover lists the standard fields and the queue's custom fields.
func (q *queue) Discover(ctx context.Context) (connectors.Schema, error) {
	m, err := q.metadata.GetFresh(ctx, refreshInterval, q.loadMetadata)
	if err != nil {
		return connectors.Schema{}, err
	}
	statuses, err := q.loadStatuses(ctx, m)
	if err != nil {
		return connectors.Schema{}, err
	}
	s := m.table.Schema()
	s.Zone = m.zone
	for i := range s.Fields {
		switch f := &s.Fields[i]; f.Name {
		case fieldPriority:
			f.Categories = priorityCategories()
		case fieldStatus:
			f.Categories = category.Statuses(statuses)
			for _, status := range statuses {
				f.Values = append(f.Values, status.Value)
			}
		}
	}
	return s, q.describeOptions(ctx, m, s.Fields)
}
