package event

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Names of the fields. A time in a schedule or an occurrence keeps its stored form: 2027-01-04 (all day),
// 2027-01-04T09:00:00 (floating), or the latter followed by Z or by a zone in brackets.
const (
	Attendees   = "attendees"
	Description = "description"
	Exceptions  = "exceptions"
	Free        = "free"
	Location    = "location"
	Organizer   = "organizer"
	Other       = "other"
	Schedule    = "schedule"
	Status      = "status"
	TimeZones   = "time_zones"
	Title       = "title"
	UID         = "uid"
)

// Schema describes the fields of an event.
func Schema() connectors.Schema {
	type fields = []connectors.FieldSchema
	text := func(name string) connectors.FieldSchema {
		return connectors.FieldSchema{Name: name, Kind: connectors.FieldText}
	}
	return connectors.Schema{Fields: fields{
		{Name: Attendees, Kind: connectors.FieldItems, Items: fields{
			text("email"), text("name"), text("parameters"),
			{Name: "response", Kind: connectors.FieldEnum, Values: lists.SortedKeys(responses)},
			text("role"),
		}},
		text(Description),
		{Name: Exceptions, Kind: connectors.FieldItems, Items: fields{
			{Name: partAvailability, Kind: connectors.FieldJSON},
			{Name: "canceled", Kind: connectors.FieldBool},
			text(Description), text(Location), text("occurrence"),
			{Name: Other, Kind: connectors.FieldJSON},
			{Name: Schedule, Kind: connectors.FieldJSON},
			text(Title),
		}},
		{Name: Free, Kind: connectors.FieldBool, ReadOnly: true}, // the event blocks no time: it is marked so in Other, or the calendar's owner has declined it
		text(Location),
		text(Organizer),
		{Name: Other, Kind: connectors.FieldItems, Items: fields{text("lines"), text("name")}},
		{Name: Schedule, Kind: connectors.FieldJSON, Required: true},
		{Name: Status, Kind: connectors.FieldEnum, Values: []string{"tentative", "confirmed", "canceled"}},
		{Name: TimeZones, Kind: connectors.FieldItems, Items: fields{text("definition"), text("id")}},
		text(Title),
		text(UID),
	}}
}

// checkValue returns an error unless v is null or has the kind of the named field.
func checkValue(fields []connectors.FieldSchema, name string, v value.Value) error {
	i := slices.IndexFunc(fields, func(f connectors.FieldSchema) bool { return f.Name == name })
	if i < 0 {
		return errors.New("events have no such field or part")
	}
	f := fields[i]
	want := map[connectors.FieldKind]value.Kind{
		connectors.FieldText: value.KindText, connectors.FieldEnum: value.KindText, connectors.FieldBool: value.KindBool,
		connectors.FieldJSON: value.KindMap, connectors.FieldItems: value.KindList,
	}[f.Kind]
	items, areItems := connectors.ItemsOf(v)
	switch {
	case v.IsNull(), f.ReadOnly:
		return nil
	case v.Kind() != want, f.Kind == connectors.FieldItems && !areItems:
		return fmt.Errorf("%s has a value of the wrong type", name)
	case f.Kind == connectors.FieldEnum && !slices.Contains(f.Values, v.AsText()):
		return fmt.Errorf("%s must be one of %s", name, strings.Join(f.Values, ", "))
	}
	for _, item := range items {
		for part, v := range item {
			if err := checkValue(f.Items, part, v); err != nil {
				return err
			}
		}
	}
	return nil
}

// parts is one item of a child collection.
type parts = map[string]value.Value

// sortedItems returns the items in the order of their keys.
func sortedItems(byKey map[string]parts) value.Value {
	var items []parts
	for _, key := range lists.SortedKeys(byKey) {
		items = append(items, byKey[key])
	}
	return connectors.Items(items)
}

func textOrNull(s string) value.Value {
	if s == "" {
		return value.Null()
	}
	return value.Text(s)
}

// keyOf returns the enum value that stands for an iCalendar keyword, or "".
func keyOf(keywords map[string]string, keyword string) string {
	for key, candidate := range keywords {
		if strings.EqualFold(candidate, keyword) {
			return key
		}
	}
	return ""
}
