package azuredevopssim

import (
	"cmp"
	"fmt"
	"html"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// trackerFields maps the fields of a simkit.Ticket to reference names.
var trackerFields = map[string]string{
	"title": fieldTitle, "description": fieldDescription, "status": fieldState, "priority": fieldPriority, "assignee": fieldAssignee, "labels": fieldTags,
	"type": fieldType,
}

// trackerProject returns the project in the scope of the definition, or else the default project.
func (o *Organization) trackerProject() *project {
	return cmp.Or(findProject(o.server.Definition.Scope["project"]), projects[0])
}

// Tickets returns the work items of the definition's project, of all types. Their fields include "type" and "parent", and
// the description of a bug is its repro steps. Organization is not a simkit.NoteTaker, because work items have no
// internal comments.
func (o *Organization) Tickets() (tickets []simkit.Ticket) {
	for _, it := range o.items {
		if it.project != o.trackerProject() || it.current().deleted {
			continue
		}
		t := simkit.Ticket{Key: connectors.Key(strconv.Itoa(it.id)), Number: strconv.Itoa(it.id), Fields: map[string]string{}}
		for name, ref := range trackerFields {
			t.Fields[name] = o.queryValue(it, ref)
		}
		t.Fields["labels"] = strings.ReplaceAll(t.Fields["labels"], "; ", ",")
		shown := it.current().itemType().descriptionField()
		t.Fields["description"] = plainText(o.queryValue(it, shown), it.current().formats[shown] == "markdown")
		t.Fields["parent"] = parentKey(it)
		for _, m := range it.visibleComments() {
			t.Comments = append(t.Comments, simkit.Comment{Author: cmp.Or(m.onBehalfOf, m.author).displayName, Text: plainText(m.text, m.markdown)})
		}
		for _, r := range it.relations {
			// A link to the project's own list of work items does not refer to another system.
			if r.rel == relHyperlink && !strings.Contains(r.url, "/"+it.project.name+"/_workitems#") {
				t.Links = append(t.Links, simkit.Link{Title: r.comment, URL: r.url})
			}
		}
		tickets = append(tickets, t)
	}
	return tickets
}

// TicketTypes implements simkit.Backlog.
func (o *Organization) TicketTypes() []string {
	p := o.trackerProject()
	names := []string{p.requirementType().name}
	for _, t := range p.types {
		if !t.hidden && t != p.requirementType() {
			names = append(names, t.name)
		}
	}
	return names
}

// Type implements simkit.Backlog.
func (o *Organization) Type(key connectors.Key) string { return o.fieldOf(key, "type") }

// Parent implements simkit.Backlog.
func (o *Organization) Parent(key connectors.Key) connectors.Key {
	return connectors.Key(o.fieldOf(key, "parent"))
}

func (o *Organization) fieldOf(key connectors.Key, name string) string {
	return lists.Find(o.Tickets(), func(t simkit.Ticket) bool { return t.Key == key }).Fields[name]
}

// Choices implements simkit.Tracker. An assignee is a sign-in name, and the statuses are those of the backlog's type.
func (o *Organization) Choices() map[string][]string {
	var assignees []string
	for _, u := range o.users[1:] {
		if !u.removed {
			assignees = append(assignees, o.uniqueName(u))
		}
	}
	return map[string][]string{
		"status": o.trackerProject().requirementType().stateNames(), "priority": slices.Clone(findField(fieldPriority).values),
		"assignee": assignees,
	}
}

// Create adds a work item of the type in values, or else of the backlog's type. A work item starts in the first
// state, so a status is a second revision.
func (o *Organization) Create(values map[string]string) (connectors.Key, error) {
	p := o.trackerProject()
	t, err := p.itemType(cmp.Or(values["type"], p.requirementType().name))
	if err != nil {
		return "", err
	}
	status := values["status"]
	if status != "" && !slices.Contains(t.stateNames(), status) {
		return "", unsupportedValue(findField(fieldState), status)
	}
	values = maps.Clone(values)
	delete(values, "status")
	if err := o.Edit(connectors.Key("$"+t.name), values); err != nil {
		return "", err
	}
	key := connectors.Key(strconv.Itoa(len(o.items)))
	return key, o.Edit(key, map[string]string{"status": status})
}

// Edit implements simkit.Tracker. It also accepts "type", and "parent" with a key or "". As in the web portal, a change of
// type resets the state unless values has a status, and does not move the description to or from the repro steps.
// https://learn.microsoft.com/azure/devops/boards/backlogs/move-change-type
func (o *Organization) Edit(key connectors.Key, values map[string]string) error {
	d, err := o.userCall().newDraft(string(key))
	if err != nil {
		return err
	}
	var ops []operation
	t := d.itemType()
	if name := values["type"]; name != "" && name != t.name {
		if t, err = d.item.project.itemType(name); err != nil {
			return err
		}
		ops = append(ops, operation{"replace", "/fields/" + fieldType, t.name}, operation{"replace", "/fields/" + fieldState, t.states[0].name})
	}
	for name, v := range values {
		ref, known := trackerFields[name]
		switch {
		case name == "parent":
			ops = append(ops, o.parentOperations(d.item, v)...)
			continue
		case !known:
			return fmt.Errorf("unknown field %q", name)
		case name == "type", v == "" && (name == "status" || name == "priority"):
			continue
		case name == "description":
			ref = t.descriptionField()
			v = formatText(v, d.formats[ref] == "markdown")
		}
		ops = append(ops, operation{"replace", "/fields/" + ref, v})
	}
	if ops == nil && d.rev > 1 {
		return nil
	}
	return o.patchAsUser(key, ops)
}

// PickDueDate sets the due date of an issue as a user's date picker does: to the midnight at which the day begins in day's zone.
func (o *Organization) PickDueDate(key connectors.Key, day time.Time) error {
	midnight := time.Date(day.Year(), day.Month(), day.Day(), 0, 0, 0, 0, day.Location())
	return o.patchAsUser(key, []operation{{"add", "/fields/" + fieldDueDate, midnight.UTC().Format(time.RFC3339)}})
}

// parentOperations returns the patch that gives a work item another parent, or none for "".
func (o *Organization) parentOperations(it *item, parent string) (ops []operation) {
	if parent == parentKey(it) {
		return nil
	}
	if i := slices.IndexFunc(it.relations, func(r relation) bool { return r.rel == relParent }); i >= 0 {
		ops = append(ops, operation{Op: "remove", Path: "/relations/" + strconv.Itoa(i)})
	}
	if parent != "" {
		ops = append(ops, operation{"add", "/relations/-", object{"rel": relParent, "url": o.base + "/_apis/wit/workItems/" + parent}})
	}
	return ops
}

func parentKey(it *item) string {
	if parent := it.parent(); parent != nil {
		return strconv.Itoa(parent.id)
	}
	return ""
}

// Comment implements simkit.Tracker.
func (o *Organization) Comment(key connectors.Key, text string) error {
	return o.patchAsUser(key, []operation{{"add", "/fields/" + fieldDiscussion, formatText(text, false)}})
}

func (o *Organization) patchAsUser(key connectors.Key, ops []operation) error {
	_, err := o.userCall().patch(string(key), patchMediaType, ops)
	return err
}

func (o *Organization) userCall() *call {
	return &call{Organization: o, Call: &simkit.Call{}, user: o.person(), project: o.trackerProject()}
}

// formatText converts plain text as the web editor does.
func formatText(plain string, markdown bool) string {
	if markdown || plain == "" {
		return markup.Literal(plain)
	}
	return "<div>" + strings.ReplaceAll(html.EscapeString(plain), "\n", "<br>") + "</div>"
}

// plainText returns the words of a text, or its source if it is too complex to convert.
func plainText(source string, markdown bool) string {
	if markdown {
		return simkit.PlainText(markup.Markdown, html.UnescapeString(source))
	}
	return simkit.PlainText(markup.HTML, source)
}
