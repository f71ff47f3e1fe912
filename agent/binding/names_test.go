package binding_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func groupSchema(groups ...string) connectors.Schema {
	return connectors.Schema{Fields: []connectors.FieldSchema{
		{Name: "summary", Kind: connectors.FieldText},
		{Name: "data", Kind: connectors.FieldJSON},
		{Name: "state", Kind: connectors.FieldEnum, Values: []string{"7"}, ValueLabels: map[string]string{"7": "Closed"}},
		{Name: "group", Kind: connectors.FieldEnum, Values: groups, Paths: true, Lookup: &connectors.Lookup{
			Noun: "group", Retired: []string{"Old"}, NameKey: "name", IDKey: "sys_id", Creatable: true, Aliases: []string{"team_id"},
		}},
		{Name: "item", Kind: connectors.FieldEnum, Paths: true, Lookup: &connectors.Lookup{Noun: "item", Unlisted: true, NameKey: "name", IDKey: "sys_id"}},
	}}
}

func TestCheckSchemaOfNames(t *testing.T) {
	const title = "fields: {title: summary}\nmatch: "
	for src, want := range map[string]string{
		title + `it.group in ["Network", "Old", ""]`:                                           "",
		title + `it.group.name == "Network" && it.data.a == 1`:                                 "",
		title + `it.group.lowerAscii() == "network"`:                                           "",
		title + `it.item == "Any" && it.item.sys_id != "1"`:                                    "",
		title + `it.group == "Netwrk"`:                                                         `no group is named "Netwrk" (did you mean`,
		title + `it.group.name != "Database"`:                                                  `no group is named "Database"`,
		title + `it.item != "Payroll"`:                                                         "compare it.item.sys_id",
		title + `it.state != "Closed"`:                                                         `compare with its value, "7"`,
		"fields: {title: group.name}":                                                          "",
		"fields: {title: group.manager.email}":                                                 "is read-only",
		"fields: {title: summary.name}":                                                        "has no field",
		"fields: {title: {field: group, unmapped: hold, map: {a: Network}}}":                   "",
		"fields: {title: {field: group, unmapped: hold, map: {a: New}}}":                       `has no value "New"`,
		"fields: {title: {field: group, unmapped: hold, map: {a: New}, create_missing: true}}": "",
		"fields: {title: {field: item, create_missing: true}}":                                 "cannot create values",
		"fields: {title: {field: summary, create_missing: true}}":                              "cannot create values",
		"fields: {title: summary}\non_create: {group: Network, item.sys_id: abc}":              "",
	} {
		got := ""
		for _, f := range load(t, src).Checks().CheckSchema(groupSchema("Network", "Storage")) {
			got += f.Error()
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", src, got, want)
		}
	}
}

func TestMatchReadsPaths(t *testing.T) {
	b := load(t, `fields: {title: summary}
match: '"é" != it.group && it.group.manager.email == "a@b" && it["item.name"] == "PC" && it.data.a == "it.group.name"'`)
	if paths := b.Selection().Paths; !slices.Contains(paths, "group.manager.email") || !slices.Contains(paths, "item.name") {
		t.Errorf("the selection has the paths %v", paths)
	}
	matches, p := b.ForSystem(groupSchema("é", "Network"), connectors.Capabilities{}).InScope(locals{
		"group": value.Text("Network"), "group.manager.email": value.Text("a@b"), "item.name": value.Text("PC"),
		"data": value.Map(locals{"a": value.Text("it.group.name")}),
	})
	if !matches || p != nil {
		t.Errorf("got %t, %v", matches, p)
	}
}

func TestARenameDoesNotShareAnExcludedGroup(t *testing.T) {
	before, after := groupSchema("Database", "Network"), groupSchema("DB", "Network")
	for _, field := range []string{"group", "group.name"} {
		b := load(t, "fields: {title: summary}\nmatch: it."+field+` != "Database"`)
		for _, c := range []struct {
			schema       connectors.Schema
			group        string
			shared, held bool
		}{
			{before, "Network", true, false},
			{before, "Old", true, false},
			{before, "Database", false, false},
			{before, "DB", false, true},
			{after, "DB", false, true},
			{after, "", true, false},
		} {
			shared, p := b.ForSystem(c.schema, connectors.Capabilities{}).InScope(locals{field: value.Text(c.group)})
			if shared != c.shared || (p != nil) != c.held {
				t.Errorf("%s = %q: got %t, %v", field, c.group, shared, p)
			}
		}
		if got := b.UnknownValues(before, locals{field: value.Text("DB")}); len(got) != 1 {
			t.Errorf("%s: a new name does not reload the schema: %v", field, got)
		}
		if got := b.UnknownValues(after, locals{field: value.Text("Network")}); len(got) != 1 {
			t.Errorf("%s: a match that is newer than the schema does not reload it: %v", field, got)
		}
	}
}

func TestConditionFollowsARenamedStatus(t *testing.T) {
	const rules = "fields: {title: summary, status: {field: state, ids: {New: 1, Ready: 2}, unmapped: hold, map: {new: New, in_progress: Ready, closed: Done}}}\nmatch: "
	schema := connectors.Schema{Fields: []connectors.FieldSchema{{Name: "summary", Kind: connectors.FieldText}, {
		Name: "state", Kind: connectors.FieldEnum, Values: []string{"New", "Escalated", "Done"}, ValueIDs: map[string]string{"New": "1", "Escalated": "2", "Done": "3"},
	}}}
	for match, want := range map[string]bool{`it.state == "Ready"`: true, `it.state != "Ready"`: false, `it.state == "Escalated"`: true, `it.state == "New"`: false} {
		b := load(t, rules+match).ForSystem(schema, connectors.Capabilities{})
		if got, p := b.InScope(locals{"state": value.Text("Escalated")}); got != want || p != nil {
			t.Errorf("%s: got %t, %v", match, got, p)
		}
	}
}

func TestConditionFollowsARenamedGroup(t *testing.T) {
	schemaWith := func(ids map[string]string) connectors.Schema {
		schema := groupSchema(lists.SortedKeys(ids)...)
		schema.Fields[3].ValueIDs = ids
		teams := schema.Fields[3]
		teams.Name, teams.Kind, teams.Paths = "teams", connectors.FieldSet, false
		schema.Fields = append(schema.Fields, teams)
		return schema
	}
	recordOf := func(group string) locals {
		return locals{"group": value.Text(group), "group.name": value.Text(group), "teams": connectors.SetOf([]string{group, "Old"})}
	}
	for match, selects := range map[string]bool{
		`it.group == "Database"`: true, `it.group.name in ["Database"]`: true, `("Database" in it.teams)`: true,
		`it.group != "Database"`: false, `it.group.name != "Database"`: false, `(!("Database" in it.teams))`: false,
	} {
		b := load(t, "fields: {title: summary}\nmatch: "+match)
		before, after := schemaWith(map[string]string{"Database": "1", "Network": "2"}), schemaWith(map[string]string{"DB": "1", "Network": "2"})
		if got := b.UnknownValues(before, recordOf("DB")); len(got) != 1 {
			t.Errorf("%s: the new name does not reload the schema: %v", match, got)
		}
		binding.IDsOfMatch(b, before).AddTo(&after)
		for group, want := range map[string]bool{"DB": selects, "Database": selects, "Network": !selects} {
			if got, p := b.ForSystem(after, connectors.Capabilities{}).InScope(recordOf(group)); got != want || p != nil {
				t.Errorf("%s: got %t and %v for %s", match, got, p, group)
			}
		}
		if missing, unknown := b.Checks().MissingNames(after), b.UnknownValues(after, recordOf("DB")); len(missing)+len(unknown) > 0 {
			t.Errorf("%s: the rename is reported: %v, %v", match, missing, unknown)
		}
		if got, want := binding.IDsOfMatch(b, after), binding.IDsOfMatch(b, before); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the ids to keep are %v after the rename, want %v", match, got, want)
		}

		// A new group takes the former name, and is later renamed too. Each schema is that of a new start.
		for _, ids := range []map[string]string{{"DB": "1", "Network": "2", "Database": "3"}, {"DB": "1", "Network": "2", "Data": "3"}} {
			stored := binding.IDsOfMatch(b, after)
			after = schemaWith(ids)
			stored.AddTo(&after)
			for group := range ids {
				if got, p := b.ForSystem(after, connectors.Capabilities{}).InScope(recordOf(group)); got != (selects == (group != "Network")) || p != nil {
					t.Errorf("%s: got %t and %v for %s among %v", match, got, p, group, ids)
				}
			}
		}
	}
}

func TestMissingGroupOfAConditionIsReported(t *testing.T) {
	checks := load(t, "fields: {title: summary}\nmatch: it.group == 'Database'").Checks()
	if before, after := checks.MissingNames(groupSchema("Database")), checks.MissingNames(groupSchema("DB")); len(before) != 0 || len(after) != 1 {
		t.Errorf("got %v before the rename, and %v after it", before, after)
	}
}
