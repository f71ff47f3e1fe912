package slack

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/readable"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// These fields have a place of their own in the default message.
const (
	fieldRecordType = "record_type" // what the record is, such as "Lead"
	fieldName       = "name"        // in a template, it falls back on the record's headline
	fieldURL        = "url"         // the record's web address in its system
)

// headlineFields are the fields that can name a record, in order of preference. The fields of one entry form one name.
var headlineFields = [][]string{
	{"title"},
	{fieldName},
	{"subject"},
	{"summary"},
	{"dealname"},
	{"first_name", "last_name"},
	{"firstname", "lastname"},
	{"number"},
	{"order_number"},
	{"email"},
	{"sku"},
}

// headline returns the name of a record, and the fields that it is made of. The name is "" if no field has one.
func headline(fields map[string]value.Value) (name string, used []string) {
	for _, names := range headlineFields {
		if name = readable.JoinFilled(" ", lists.Map(names, func(name string) string { return readable.Text(fields[name]) })...); name != "" {
			return name, names
		}
	}
	return "", nil
}

// defaultMessage returns the message for a new record if there is no template:
//
//	Lead: Ada Lovelace
//	Company: Globex
//	Email: ada@example.com
//	https://app.hubspot.com/contacts/1/record/0-1/2
//
// It leaves out the fields that are empty, false or an amount of zero.
func defaultMessage(fields map[string]value.Value) *content {
	c := &content{}
	name, used := headline(fields)
	c.addText(clip(readable.JoinFilled(": ", readable.Text(fields[fieldRecordType]), name), maxValueLength), true)
	listed := lists.Without(lists.SortedKeys(fields), func(name string) bool {
		v := fields[name]
		amount, _, _ := connectors.SplitMoney(v)
		return slices.Contains(used, name) || name == fieldURL || isEmpty(v) || v.Kind() == value.KindBool && !v.AsBool() || amount == "0"
	})
	if c.length > 0 && slices.ContainsFunc(listed, func(name string) bool { return name != fieldRecordType }) {
		c.addText("\n", false)
	}
	c.addList(fields, listed)
	if address := readable.Text(fields[fieldURL]); address != "" { // it is its own label, so that nobody can disguise a link
		c.addText("\n", false)
		c.addLink(address, address, false)
	}
	return c
}

// addList adds a line for each named field. The title comes first, and long values last.
func (c *content) addList(fields map[string]value.Value, names []string) {
	rank := func(name string) int {
		switch text := readable.Text(fields[name]); {
		case name == "title":
			return 0
		case len(text) > 80 || strings.Contains(text, "\n"):
			return 2
		}
		return 1
	}
	names = lists.Without(names, func(name string) bool { return name == fieldRecordType })
	for i, name := range slices.SortedStableFunc(slices.Values(names), func(a, b string) int { return rank(a) - rank(b) }) {
		if i > 0 {
			c.addText("\n", false)
		}
		c.addText(readable.Label(name)+": ", true)
		c.addText(cmp.Or(clip(readable.Text(fields[name]), maxValueLength), emptyText), false)
	}
}

func isEmpty(v value.Value) bool { return readable.Text(v) == "" }
