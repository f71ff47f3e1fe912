package jira

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/connectors/kit/condition"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const fieldResolution = "resolution"

// statusCategories groups the statuses of a project. Those of the issue type typeID are the best to write.
func statusCategories(types []issueTypeStatuses, typeID string) map[connectors.Category][]string {
	known := map[string]connectors.Category{
		"new": connectors.CategoryOpen, "indeterminate": connectors.CategoryInProgress, "done": category.Finished,
	}
	var own, others []category.Status
	for _, t := range types {
		for _, s := range t.Statuses {
			status := category.Status{Value: s.Name, Known: known[s.StatusCategory.Key], Avoid: t.ID != typeID}
			if status.Avoid {
				others = append(others, status)
			} else {
				own = append(own, status)
			}
		}
	}
	return category.Statuses(append(own, others...))
}

// newIssueType returns the type of the issues that the agent creates: Scope.IssueType, or one that
// Scope.JQL requires, or Task. In a project that is known to have no Task, it is the first type that is
// neither an epic nor a subtask.
func (o *object) newIssueType() string {
	types, name := o.statuses.Peek(), o.issueType
	for _, t := range condition.Terms(o.filter) {
		if name == "" && jqlFields[strings.ToLower(t.Field)] == fieldIssueType {
			name = t.Values[0]
		}
	}
	i := slices.IndexFunc(types, func(t issueTypeStatuses) bool { return strings.EqualFold(t.Name, cmp.Or(name, "Task")) || t.ID == name })
	if i < 0 && name == "" {
		i = slices.IndexFunc(types, func(t issueTypeStatuses) bool { return !t.Subtask && t.Name != "Epic" })
	}
	if i < 0 {
		return cmp.Or(name, "Task")
	}
	return types[i].Name
}

// DefaultType returns the type of an issue whose create has none, for the setup's preview.
func (o *object) DefaultType() string { return o.newIssueType() }

// needsScreen reports whether Jira accepts the field only if the create or edit screen has it.
func (f field) needsScreen() bool {
	isOrdinary := f.id == f.Name && f.link == nil && !f.ReadOnly
	return isOrdinary && !slices.Contains([]string{fieldStatus, fieldResolution, fieldIssueType, fieldParent, fieldComment}, f.Name)
}

// lacks reports whether a screen is known and does not have a field. Every screen has the summary.
func lacks(screen map[string]fieldMeta, id string) bool {
	_, known := screen["summary"]
	_, has := screen[id]
	return known && !has
}

// editScreen returns the fields of the edit screen by id. Jira describes it only for an existing
// issue, and a workflow may forbid edits of a finished one. The result is empty if there is no open
// issue of the type, or the account may not edit it.
func (o *object) editScreen(ctx context.Context, typeID string) (map[string]fieldMeta, error) {
	if !isID(typeID) {
		return nil, nil
	}
	page, err := o.searchPage(ctx, search{jql: o.projectJQL() + " AND issuetype = " + typeID + " AND resolution IS EMPTY", limit: 1}, position{})
	if httpx.IsInvalid(err) || err == nil && len(page.issues) == 0 {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var meta struct{ Fields map[string]fieldMeta }
	err = o.get(ctx, "read edit screen", "issue/"+page.issues[0].ID+"/editmeta", nil, &meta)
	if !httpx.IsHidden(err) && err != nil {
		return nil, err
	}
	return meta.Fields, nil
}

// jqlFields has the fields whose names in JQL differ from their own names and labels.
var jqlFields = map[string]string{
	"type": fieldIssueType, "issuetype": fieldIssueType, "component": "components", "fixversion": "fixVersions", "affectedversion": "versions",
}

// withScope returns the fields of a create with the values that Scope.JQL requires.
func (o *object) withScope(ctx context.Context, fields map[string]value.Value) (map[string]value.Value, error) {
	terms := condition.Terms(o.filter)
	if len(terms) == 0 {
		return fields, nil
	}
	table, err := o.fields(ctx, nil)
	if err != nil {
		return nil, err
	}
	names := lists.SortedKeys(table)
	for _, t := range terms {
		wanted, _, _ := strings.Cut(strings.Replace(strings.ToLower(t.Field), "cf[", customPrefix, 1), "[") // as in "Team[Dropdown]"
		wanted = cmp.Or(jqlFields[wanted], strings.TrimSuffix(wanted, "]"))
		i := slices.IndexFunc(names, func(name string) bool {
			return strings.EqualFold(name, wanted) || strings.EqualFold(table[name].Label, wanted)
		})
		// The workflow sets the status and the resolution, and newIssueType the type.
		if i >= 0 && !slices.Contains([]string{fieldStatus, fieldResolution, fieldIssueType}, names[i]) {
			f := table[names[i]].FieldSchema
			fields = t.Satisfy(fields, &f)
		}
	}
	return fields, nil
}
