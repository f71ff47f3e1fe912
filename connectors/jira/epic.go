package jira

import (
	"context"
	"net/url"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
)

// On Data Center, only a subtask has the field parent. A standard issue has the key of its epic in the custom field
// Epic Link, which the connector reads and writes as the parent too.

// The types of the custom fields that Jira Software adds for epics.
const (
	epicLinkType = "com.pyxis.greenhopper.jira:gh-epic-link"
	epicNameType = "com.pyxis.greenhopper.jira:gh-epic-label"
)

// customFieldID returns the id of the custom field of a type, or "" if there is none.
func (c *connection) customFieldID(ctx context.Context, customType string) (string, error) {
	table, err := c.customFields.Get(ctx, c.loadCustomFields)
	for _, f := range table {
		if f.customType == customType {
			return f.id, nil
		}
	}
	return "", err
}

// findEpicType returns the index of the epic among the types of Data Center, or -1. If that type has been
// renamed or translated, it is the one whose create screen has the Epic Name.
func (o *object) findEpicType(ctx context.Context, types hierarchy) (int, error) {
	link, err := o.customFieldID(ctx, epicLinkType)
	if err != nil {
		return -1, err
	}
	if link == "" { // Jira Software is not installed
		return -1, nil
	}
	if i := slices.IndexFunc(types, func(t issueType) bool { return t.Name == "Epic" }); i >= 0 {
		return i, nil
	}
	name, err := o.customFieldID(ctx, epicNameType)
	if err != nil {
		return -1, err
	}
	for i, t := range types {
		screen, err := o.createScreen(ctx, t.ID)
		if err != nil {
			return -1, err
		}
		if screen[name].Required {
			return i, nil
		}
	}
	return -1, nil
}

// setEpicName gives a new epic its summary as the Epic Name, if Jira requires that field and the write lacks it.
func (o *object) setEpicName(ctx context.Context, e *edit, issueType string) error {
	id, err := o.customFieldID(ctx, epicNameType)
	if err != nil {
		return err
	}
	if id == "" || e.fields[id] != nil {
		return nil
	}
	screen, err := o.screens.Get(ctx, issueType, func(ctx context.Context) (map[string]fieldMeta, error) { return o.createScreenOf(ctx, issueType) })
	if screen[id].Required {
		e.fields[id] = e.fields["summary"]
	}
	return err
}

// epicKey returns the Epic Link of an issue that has no other parent, or "".
func (i *issue) epicKey(parent field) string {
	key, _ := i.Fields.raw[parent.epicLink].(string)
	if i.Fields.Parent.ID != "" || !issueKeyPattern.MatchString(key) {
		return ""
	}
	return key
}

// setEpic sets the parent of a record to its epic. The field stays unknown if the account cannot see the epic.
func (r *reader) setEpic(ctx context.Context, rec *connectors.Record, iss *issue) error {
	key := iss.epicKey(r.table[fieldParent])
	if key == "" {
		return nil
	}
	id, err := r.epicIDs.Get(ctx, key, func(ctx context.Context) (string, error) {
		var epic struct{ ID string }
		err := r.get(ctx, "read epic "+key, "issue/"+key, url.Values{"fields": {"project"}}, &epic)
		if httpx.IsHidden(err) {
			return "", nil
		}
		return epic.ID, err
	})
	if isID(id) {
		rec.Fields[fieldParent] = value.Text(id)
	}
	return err
}
