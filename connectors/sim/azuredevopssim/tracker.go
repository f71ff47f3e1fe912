package azuredevopssim

import (
	"cmp"
	"fmt"
	"html"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// trackerFields maps the fields of a simkit.Ticket to reference names.
var trackerFields = map[string]string{
	"title": fieldTitle, "description": fieldDescription, "status": fieldState, "priority": fieldPriority, "assignee": fieldAssignee, "labels": fieldTags,
}

// Tickets returns the work items of the default project. Organization is not a
// simkit.NoteTaker, because work items have no internal comments.
func (o *Organization) Tickets() (tickets []simkit.Ticket) {
	for _, it := range o.items {
		if it.project.name != Project || it.current().deleted {
			continue
		}
		t := simkit.Ticket{Key: connectors.Key(strconv.Itoa(it.id)), Number: strconv.Itoa(it.id), Fields: map[string]string{}}
		for name, ref := range trackerFields {
			t.Fields[name] = o.queryValue(it, ref)
		}
		t.Fields["labels"] = strings.ReplaceAll(t.Fields["labels"], "; ", ",")
		t.Fields["description"] = plainText(t.Fields["description"], it.current().formats[fieldDescription] == "markdown")
		for _, m := range it.visibleComments() {
			t.Comments = append(t.Comments, simkit.Comment{Author: cmp.Or(m.onBehalfOf, m.author).displayName, Text: plainText(m.text, m.markdown)})
		}
		for _, r := range it.relations {
			// A link to the project's own list of work items does not refer to another system.
			if r.rel == relHyperlink && !strings.Contains(r.url, "/"+Project+"/_workitems#") {
				t.Links = append(t.Links, simkit.Link{Title: r.comment, URL: r.url})
			}
		}
		tickets = append(tickets, t)
	}
	return tickets
}

// Choices implements simkit.Tracker. An assignee is a sign-in name.
func (o *Organization) Choices() map[string][]string {
	var assignees []string
	for _, u := range o.users[1:] {
		if !u.removed {
			assignees = append(assignees, o.uniqueName(u))
		}
	}
	return map[string][]string{
		"status": slices.Clone(projects[0].states), "priority": slices.Clone(findField(fieldPriority).values),
		"assignee": assignees,
	}
}

// Create adds an Issue. A work item starts in the first state, so a status is a second revision.
func (o *Organization) Create(values map[string]string) (connectors.Key, error) {
	status := values["status"]
	if status != "" && !slices.Contains(projects[0].states, status) {
		return "", unsupportedValue(findField(fieldState), status)
	}
	values = maps.Clone(values)
	delete(values, "status")
	if err := o.Edit("$Issue", values); err != nil {
		return "", err
	}
	key := connectors.Key(strconv.Itoa(len(o.items)))
	return key, o.Edit(key, map[string]string{"status": status})
}

// Edit implements simkit.Tracker.
func (o *Organization) Edit(key connectors.Key, values map[string]string) error {
	var ops []operation
	for name, v := range values {
		ref, known := trackerFields[name]
		switch {
		case !known:
			return fmt.Errorf("unknown field %q", name)
		case v == "" && (name == "status" || name == "priority"):
			continue
		case name == "description":
			it, err := o.lookup(string(key), false)
			v = formatText(v, err == nil && it.current().formats[ref] == "markdown")
		}
		ops = append(ops, operation{"replace", "/fields/" + ref, v})
	}
	if ops == nil && key != "$Issue" {
		return nil
	}
	return o.patchAsUser(key, ops)
}

// Comment implements simkit.Tracker.
func (o *Organization) Comment(key connectors.Key, text string) error {
	return o.patchAsUser(key, []operation{{"add", "/fields/" + fieldDiscussion, formatText(text, false)}})
}

func (o *Organization) patchAsUser(key connectors.Key, ops []operation) error {
	_, err := (&call{Organization: o, Call: &simkit.Call{}, user: o.person(), project: projects[0]}).patch(string(key), patchMediaType, ops)
	return err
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
