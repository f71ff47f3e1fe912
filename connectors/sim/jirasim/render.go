package jirasim

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// view selects the parts of an issue that a response contains.
type view struct {
	fields             []*field
	expand, properties []string
	restriction        bool // the field issuerestriction is selected
	// maxComments and maxChanges truncate the embedded lists on Cloud.
	maxComments, maxChanges int
}

// newView interprets the "fields" parameter. It selects all fields if the parameter
// is empty or only excludes fields. Unknown names are ignored.
func (s *session) newView(names, expand, properties []string) view {
	if !slices.ContainsFunc(names, func(name string) bool { return !strings.HasPrefix(name, "-") }) {
		names = append(names, "*all")
	}
	has := func(name string) bool { return slices.Contains(names, name) }
	selected := filter(s.fields, func(f *field) bool {
		return !has("-"+f.id) && (has(f.id) || has("*all") || has("*navigable") && f.navigable())
	})
	return view{fields: selected, restriction: s.cloud && (has("issuerestriction") || has("*all")), expand: expand, properties: properties, maxComments: 100, maxChanges: 100}
}

func (v view) expands(name string) bool { return slices.Contains(v.expand, name) }

func formatTime(t time.Time) string { return t.In(siteZone).Format(timeLayout) }

// self returns the URL of a REST resource.
func (s *session) self(segments ...string) string {
	return s.base + s.apiPath + "/" + strings.Join(segments, "/")
}

func (s *session) issueRef(is *issue) object {
	id := strconv.Itoa(is.id)
	return object{"id": id, "key": is.key, "self": s.self("issue", id)}
}

func (s *session) issueJSON(is *issue, v view) object {
	o := s.issueRef(is)
	o["expand"] = "renderedFields,names,schema,operations,editmeta,changelog,versionedRepresentations"
	if len(v.fields) > 0 {
		values := make(object, len(v.fields))
		for _, f := range v.fields {
			// An issue without a parent has no such member. Other empty fields are null.
			if f.id != "parent" || is.values["parent"] != nil && !s.hasEpicLink(is) {
				values[f.id] = s.fieldJSON(is, f, v)
			}
		}
		if v.restriction {
			byKind := object{}
			if is.restricted {
				byKind["projectrole"] = []object{{"restrictionValue": "10002"}}
			}
			values["issuerestriction"] = object{"issuerestrictions": byKind, "shouldDisplay": true}
		}
		o["fields"] = values
		if v.expands("renderedFields") { // only the description, and without the text
			description, _ := json.Marshal(values["description"]) // it is plain data
			o["renderedFields"] = object{"description": s.renderFiles(string(description))}
		}
	}
	if len(v.properties) > 0 {
		selected := object{}
		for key, value := range is.properties {
			if slices.Contains(v.properties, key) || slices.Contains(v.properties, "*all") {
				selected[key] = value
			}
		}
		o["properties"] = selected
	}
	if v.expands("changelog") {
		history := slices.Clone(is.history)
		if s.cloud {
			slices.Reverse(history)
			history = history[:min(len(history), v.maxChanges)]
		}
		o["changelog"] = object{"startAt": 0, "maxResults": len(history), "total": len(is.history), "histories": each(history, s.changeJSON)}
	}
	if v.expands("transitions") || v.expands("transitions.fields") {
		o["transitions"] = s.transitionsJSON(is, v.expand)
	}
	if v.expands("editmeta") {
		o["editmeta"] = s.editMeta(is)
	}
	return o
}

func (s *session) fieldJSON(is *issue, f *field, v view) any {
	switch f.id {
	case "comment":
		all, start := s.visibleNotes(is.comments), 0
		if s.cloud {
			start = max(len(all)-v.maxComments, 0)
		}
		return object{
			"self": s.self("issue", strconv.Itoa(is.id), "comment"), "startAt": start, "maxResults": len(all) - start, "total": len(all),
			"comments": s.notesJSON(comments, all[start:], false),
		}
	case "worklog":
		all := s.visibleNotes(is.worklogs)
		return object{"startAt": 0, "maxResults": 20, "total": len(all), "worklogs": s.notesJSON(worklogs, all[:min(len(all), 20)], false)}
	case epicLinkField.id:
		if epic, ok := is.values["parent"].(*issue); ok && s.hasEpicLink(is) {
			return epic.key
		}
		return nil
	case "attachment":
		return each(is.attachments, s.attachmentJSON)
	case "subtasks":
		return each(filter(is.subtasks(), s.canSee), s.linkedIssueJSON)
	case "issuelinks":
		visible := filter(is.links, func(l *link) bool { return s.canSee(l.source) && s.canSee(l.destination) })
		return each(visible, func(l *link) object { return s.linkJSON(l, is) })
	}
	if value, ok := s.serviceFieldJSON(is, f); ok {
		return value
	}
	value := is.values[f.id]
	if value == nil && f.array && f.custom == "" {
		return []any{}
	}
	return s.valueJSON(value)
}

func (s *session) valueJSON(v any) any {
	if rendered, known := s.appValueJSON(v); known {
		return rendered
	}
	switch v := v.(type) {
	case []any:
		return each(v, s.valueJSON)
	case richText:
		if s.cloud {
			return json.RawMessage(v.source)
		}
		return v.source
	case time.Time:
		return formatTime(v)
	case *item:
		if v.resource == sprintResource {
			return s.sprintValue(v)
		}
		return s.itemJSON(v)
	case *user:
		return s.userJSON(v)
	case *project:
		return s.projectJSON(v)
	case *issue:
		return s.linkedIssueJSON(v)
	}
	return v
}

func (s *session) linkedIssueJSON(is *issue) object {
	values := object{}
	for _, id := range []string{"summary", "status", "priority", "issuetype"} {
		values[id] = s.valueJSON(is.values[id])
	}
	o := s.issueRef(is)
	o["fields"] = values
	return o
}

func (s *session) itemJSON(it *item) object {
	o := object{"self": s.self(it.resource, it.id), "id": it.id}
	if it.resource == "customFieldOption" {
		o["value"] = it.name
	} else {
		o["name"] = it.name
	}
	maps.Copy(o, it.extra)
	if !s.cloud {
		delete(o, "hierarchyLevel")
	}
	return o
}

func (s *session) projectJSON(p *project) object {
	o := object{"self": s.self("project", p.id), "id": p.id, "key": p.key, "name": p.name, "projectTypeKey": p.typeKey}
	if s.cloud {
		o["simplified"] = p.teamManaged
	}
	return o
}

func (s *session) userJSON(u *user) object {
	o := object{"displayName": u.displayName, "active": !u.inactive, "timeZone": userZone.String()}
	if s.cloud {
		o["self"], o["accountId"], o["accountType"] = s.self("user?accountId="+u.accountID), u.accountID, s.accountType(u)
	} else {
		o["self"], o["name"], o["key"] = s.self("user?username="+u.name), u.name, u.key
	}
	if !s.cloud || !u.hideEmail {
		o["emailAddress"] = u.email
	}
	return o
}

func (s *session) changeJSON(entry *change) object {
	return object{"id": strconv.Itoa(entry.id), "author": s.userJSON(entry.author), "created": formatTime(entry.at), "items": entry.items}
}

func (s *session) transitionsJSON(is *issue, expand []string) []object {
	return each(is.transitions(), func(t transition) object {
		o := object{"id": t.id, "name": t.name, "to": s.itemJSON(t.to)}
		if s.cloud {
			maps.Copy(o, object{"hasScreen": t.needsResolution || t.needsComment, "isGlobal": t.from == nil, "isInitial": false, "isAvailable": true, "isConditional": false})
		}
		if slices.Contains(expand, "transitions.fields") {
			o["fields"] = s.screenJSON(is.project, t.onScreen)
		}
		return o
	})
}

func (s *session) editMeta(is *issue) object {
	return object{"fields": s.screenJSON(is.project, func(f *field) bool { return f.id != "project" && s.onEditScreen(f, is) })}
}

func (s *session) screenJSON(p *project, onScreen func(*field) bool) object {
	o := object{}
	for _, f := range filter(s.fields, onScreen) {
		o[f.id] = s.fieldMeta(f, p)
	}
	return o
}

func (s *session) fieldMeta(f *field, p *project) object {
	o := object{
		"name": f.name, "schema": f.schema(), "operations": []string{"set"},
		"required": f.required || f.id == "resolution", "hasDefaultValue": f.id == "priority" || f.id == "reporter",
	}
	if s.cloud {
		o["key"] = f.id
	} else {
		o["fieldId"] = f.id
	}
	if f.array {
		o["operations"] = []string{"add", "set", "remove"}
	}
	if choices := f.choices(p); choices != nil && !strings.HasPrefix(f.kind, "sd-") {
		o["allowedValues"] = each(filter(choices, s.canChoose), s.itemJSON)
	}
	switch f.id {
	case CascadeField:
		o["allowedValues"] = s.cascadeOptionsJSON(f)
	case ProjectField:
		o["allowedValues"] = each(s.projects, s.projectJSON)
	case "comment":
		o["operations"] = []string{"add"}
	case "priority":
		o["defaultValue"] = s.itemJSON(defaultPriority)
	case "project":
		o["allowedValues"] = []object{s.projectJSON(p)}
	}
	return o
}
