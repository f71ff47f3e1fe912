package jirasim

import (
	"encoding/json"
	"fmt"
	"html"
	"slices"
	"strings"
)

// The ids of the fields that [Site.InstallApps] adds.
const (
	CascadeField = "customfield_10070"
	ProjectField = "customfield_10071"
	AssetsField  = "customfield_10072"
	TeamField    = "customfield_10073" // only on Cloud
	// AppField belongs to an app, and stores any JSON object.
	AppField = "customfield_10074"
)

// AssetsWorkspace is the workspace of the Assets objects on Cloud. They have the ids 1 to 3, and the keys ITSM-1
// to ITSM-3.
const AssetsWorkspace = "5f0c1d52-7a3e-4b8f-9d21-6c4e8a7b3f10"

var (
	assets = newItems("asset", 1, nil, "Mail server", "Printer (2nd floor)", "VPN gateway")
	teams  = []*item{
		{"team", "36885b3c-1bf0-4f85-a357-c5b858c31de4", "R&D", nil},
		{"team", "8c1f6a7e-52d4-4c0b-b6a9-0e3d7f2a9c11", "R&D Berlin", nil},
		{"team", "b2e7d9c4-3a61-4f58-8d07-5c9a1e6f4b22", "Support", nil},
		{"team", "d4a0f3b8-9e25-4716-a1c3-7b8e2d5c6f33", "Support", nil},
	}
)

// cascade is the value of a cascading select. child may be nil.
type cascade struct{ parent, child *item }

// document is the value of a field whose type the simulator does not interpret, as JSON.
type document string

// InstallApps adds a cascading select, a project picker, Assets, teams, time tracking and the field of an app.
// Those of required become required.
func (s *Site) InstallApps(required ...string) {
	added := []*field{
		{id: CascadeField, name: "Category", kind: "option-with-child", custom: "cascadingselect", options: newItems("customFieldOption", 10040, nil, "Hardware", "Software")},
		{id: ProjectField, name: "Affected project", kind: "project", custom: "project"},
		{id: AppField, name: "Checklist", kind: "any", custom: "com.example.checklist:items"},
		{id: "timetracking", name: "Time tracking", kind: "timetracking", unsearchable: true},
	}
	added[0].children = map[*item][]*item{
		added[0].options[0]: newItems("customFieldOption", 10042, nil, "Laptop", "Printer"),
		added[0].options[1]: newItems("customFieldOption", 10044, nil, "Mail"),
	}
	if s.cloud {
		added = append(added,
			&field{id: AssetsField, name: "Affected assets", kind: "cmdb-object-field", array: true, custom: "com.atlassian.jira.plugins.cmdb:cmdb-object-cftype"},
			&field{id: TeamField, name: "Team", kind: "team", custom: "atlassian-team"})
	} else {
		added = append(added,
			&field{id: AssetsField, name: "Affected assets", kind: "any", array: true, custom: "com.riadalabs.jira.plugins.insight:rlabs-customfield-default-object"})
	}
	for _, f := range added {
		f.onScreen, f.required = true, slices.Contains(required, f.id)
	}
	s.fields = append(slices.Clip(s.fields), added...)
}

// RequireComment adds a validator and a screen to the default project's transitions to a status, so that they
// need a comment.
func (s *Site) RequireComment(status string) {
	s.home.transitions = slices.Clone(s.home.transitions)
	for i := range s.home.transitions {
		if t := &s.home.transitions[i]; t.to.name == status {
			t.needsComment = true
		}
	}
}

// parseAppElement is parseElement for the fields of InstallApps. known is false for other fields.
func (s *session) parseAppElement(f *field, v any) (parsed any, known bool, err error) {
	ref, _ := v.(object)
	switch f.id {
	case CascadeField:
		c := cascade{parent: findItem(f.options, ref, "value")}
		child, hasChild := ref["child"].(object)
		if c.child = findItem(f.children[c.parent], child, "value"); c.parent != nil && hasChild == (c.child != nil) {
			return c, true, nil
		}
	case ProjectField:
		if p := s.project(identifier(ref, "id", "key")); p != nil {
			return p, true, nil
		}
	case AssetsField:
		if it := find(assets, func(it *item) bool {
			return s.cloud && ref["id"] == AssetsWorkspace+":"+it.id || !s.cloud && ref["key"] == "ITSM-"+it.id
		}); it != nil {
			return it, true, nil
		}
	case TeamField: // the bare id, unlike in a response
		if it := find(teams, func(it *item) bool { return v == it.id }); it != nil {
			return it, true, nil
		}
	case AppField, "timetracking":
		if text, err := json.Marshal(ref); ref != nil && err == nil {
			return document(text), true, nil
		}
	default:
		return nil, false, nil
	}
	return nil, true, invalid("Specify a valid value for %s", f.name)
}

// appValueJSON is valueJSON for the fields of InstallApps.
func (s *session) appValueJSON(v any) (rendered any, known bool) {
	switch v := v.(type) {
	case document:
		return json.RawMessage(v), true
	case cascade:
		o := s.itemJSON(v.parent)
		if v.child != nil {
			o["child"] = s.itemJSON(v.child)
		}
		return o, true
	case *item:
		switch {
		case v.resource == "team":
			return object{"id": v.id, "name": v.name, "title": v.name, "isVisible": true, "isShared": true}, true
		case v.resource == "asset" && s.cloud:
			return object{"workspaceId": AssetsWorkspace, "id": AssetsWorkspace + ":" + v.id, "objectId": v.id}, true
		case v.resource == "asset":
			return fmt.Sprintf("%s (ITSM-%s)", v.name, v.id), true
		}
	}
	return nil, false
}

// cascadeOptionsJSON returns the allowed values of a cascading select.
func (s *session) cascadeOptionsJSON(f *field) []object {
	return each(f.options, func(parent *item) object {
		o := s.itemJSON(parent)
		o["children"] = each(f.children[parent], s.itemJSON)
		return o
	})
}

// suggestValues completes a value in JQL, only for teams. It highlights the text that was typed.
func suggestValues(c *call) (any, error) {
	typed, results := c.Param("fieldValue"), []object{}
	if f := c.fieldByID(TeamField); f != nil && slices.Contains(f.clauseNames(), c.Param("fieldName")) {
		for _, team := range teams {
			if rest, ok := strings.CutPrefix(team.name, typed); ok {
				results = append(results, object{"value": team.id, "displayName": "<b>" + html.EscapeString(typed) + "</b>" + html.EscapeString(rest)})
			}
		}
	}
	return object{"results": results}, nil
}
