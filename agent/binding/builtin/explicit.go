package builtin

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file fits ticket rules that a user has written in a connector's profile. Unlike the rules that come with a connector,
// they are taken as intended, and are only completed.

const explicitComment = `# The rules of the profile of %s for the built-in %s pact.
# In a map, all values of a list are read, and the first is written. Other members never see this file.`

// fitExplicit is like fitToAccount for ticket rules that a user has written. It adds only the statuses and IDs that the user's rules
// leave open. A rule that does not fit the account stays, so that the checks report it. The account may be unknown.
func (f fitter) fitExplicit(base *pact.Pact) {
	f.fitToExtras(base)
	status, _ := base.Field("status")
	for _, e := range f.Clone().Node("fields").Entries() {
		locals := localsOf(e.Value)
		if len(locals) != 1 {
			continue
		}
		local, _ := f.account.Field(locals[0])
		hasMap := e.Value.Child("map").Shape() != yamlfile.Absent
		if e.Key == "status" && len(local.Categories) > 0 && f.completeStatuses(e.Value, status.Values, &local) {
			hasMap = true
		}
		if _, hasIDs := e.Value.Get("ids"); hasMap && !hasIDs && len(local.ValueIDs) > 0 && slices.Contains(followedByID, e.Key) {
			f.SetInRule(e.Key, local.ValueIDs, "ids")
		}
	}
}

// followedByID are the fields whose maps survive the renaming of a value.
var followedByID = []string{"status", "priority", "type", "resolution"}

// completeStatuses adds each status that a rule does not name to the row of the status's category. A rule without a map gets a
// complete map. names lists the statuses of the pact. The result is true if the rule was changed.
func (f fitter) completeStatuses(rule yamlfile.Node, names []string, local *connectors.FieldSchema) bool {
	if slices.ContainsFunc(rule.Entries(), func(e yamlfile.Entry) bool { return slices.Contains([]string{"unmapped", "read", "write"}, e.Key) }) {
		return false // the author has decided about the other statuses
	}
	table, hasMap := rule.Get("map")
	if !hasMap {
		rows := categoryRows(names, local)
		if rows == nil {
			return false
		}
		if rule.Shape() != yamlfile.Mapping {
			f.SetRule("status", yamlfile.Block{{Key: "field", Value: local.Name}})
		}
		f.setRows("status", rows, []connectors.FieldSchema{*local})
	}
	var named []string
	for _, e := range table.Entries() {
		named = append(named, texts(e.Value)...)
	}
	// The row waiting comes first, so that in_progress gets the waiting statuses only if they have no row of their own.
	for _, name := range []string{waiting, "open", "in_progress", "done"} {
		cells := texts(table.Child(name))
		if len(cells) == 0 { // the row is missing, or is only written
			continue
		}
		for _, c := range rowCategories[name] {
			added := lists.Without(local.Categories[c], func(v string) bool { return slices.Contains(named, v) })
			if cells, named = append(cells, added...), append(named, added...); len(added) > 0 {
				f.SetInRule("status", cells, "map", name)
			}
		}
	}
	f.SetInRule("status", "category", "unmapped")
	return true
}
