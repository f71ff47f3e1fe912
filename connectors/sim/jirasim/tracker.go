package jirasim

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Tickets returns the issues of the default project. A ticket's Key is the
// issue's numeric ID, and its assignee is a user name such as "alice".
func (s *Site) Tickets() []simkit.Ticket {
	return each(filter(s.issues, func(is *issue) bool { return is.project == s.home }), func(is *issue) simkit.Ticket {
		description, _ := is.values["description"].(richText)
		t := simkit.Ticket{Key: connectors.Key(strconv.Itoa(is.id)), Number: is.key, Fields: map[string]string{
			"title": display(is.values["summary"]), "description": s.plainText(description),
			"status": display(is.values["status"]), "priority": display(is.values["priority"]),
			"labels": strings.Join(each(elements(is.values["labels"]), display), ","), "assignee": "",
		}}
		if u, ok := is.values["assignee"].(*user); ok {
			t.Fields["assignee"] = u.name
		}
		for _, n := range is.comments {
			t.Comments = append(t.Comments, simkit.Comment{Author: n.author.displayName, Text: s.plainText(n.body), Internal: n.internal() || n.visibility != nil && is.project.deskID == ""})
		}
		for _, l := range is.remoteLinks {
			t.Links = append(t.Links, simkit.Link{Title: l.title, URL: l.url})
		}
		return t
	})
}

// Choices implements simkit.Tracker.
func (s *Site) Choices() map[string][]string {
	name := func(it *item) string { return it.name }
	choices := map[string][]string{
		"status": each(s.home.statuses, name), "priority": each(priorities, name),
		"assignee": s.server.People().Logins(),
	}
	if !s.hasField(s.fieldByID("priority"), s.home, issueTypes[0]) {
		delete(choices, "priority")
	}
	return choices
}

// Create adds an issue to the default project. In a service project, its reporter is the customer. values may
// also have a "type", which is Task by default, and the Key of a "parent".
func (s *Site) Create(values map[string]string) (connectors.Key, error) {
	req, err := s.ticketRequest(values)
	if err != nil {
		return "", err
	}
	c := s.asPerson()
	issueType, parent, err := c.placementOf(values, issueTypes[0], nil)
	if err != nil {
		return "", err
	}
	req.Fields["project"], req.Fields["issuetype"] = object{"key": s.home.key}, object{"id": issueType.id}
	switch {
	case parent == nil:
	case s.cloud || issueType.hierarchyLevel() < 0:
		req.Fields["parent"] = object{"key": parent.key}
	default:
		req.Fields[epicLinkField.id] = parent.key
	}
	if !s.cloud && issueType.hierarchyLevel() == 1 {
		req.Fields[epicNameField.id] = values["title"]
	}
	if s.home.deskID != "" {
		req.Fields[requestTypeField.id] = s.requestTypeRef(s.home, s.home.requestTypes[0])
		req.Fields["reporter"] = object{"accountId": s.customer.accountID, "name": s.customer.name}
	}
	is, err := c.create(req)
	if err != nil {
		return "", err
	}
	return connectors.Key(strconv.Itoa(is.id)), c.moveTo(is, values["status"])
}

// AddComponent adds a component to the default project.
func (s *Site) AddComponent(name string) {
	s.home.components = append(s.home.components, newItems("component", s.nextID("component"), nil, name)...)
}

// Edit implements simkit.Tracker. values may also have a "type" and the Key of a "parent", or "" for none. They must
// fit each other afterward, so a Task gets a Story as its parent only together with the type Subtask.
func (s *Site) Edit(key connectors.Key, values map[string]string) error {
	return s.asPerson().editTicket(key, values)
}

func (s *session) editTicket(key connectors.Key, values map[string]string) error {
	req, err := s.ticketRequest(values)
	if err != nil {
		return err
	}
	if is := s.visibleIssue(string(key)); is != nil {
		old, _ := is.values["parent"].(*issue)
		issueType, parent, err := s.placementOf(values, is.issueType(), old)
		if err == nil && (issueType != is.issueType() || parent != old) {
			err = s.move(is, issueType, parent)
		}
		if err != nil {
			return err
		}
	}
	return s.submit(key, req, values["status"])
}

// submit edits the issue with a key of the Tracker, and then moves it to a status unless that is "".
func (s *session) submit(key connectors.Key, req editRequest, status string) error {
	is := s.visibleIssue(string(key))
	if is == nil {
		return s.issueNotFound()
	}
	if err := s.update(is, req); err != nil {
		return err
	}
	return s.moveTo(is, status)
}

// Comment implements simkit.Tracker.
func (s *Site) Comment(key connectors.Key, text string) error {
	return s.asPerson().addComment(key, text, s.audience(false))
}

// CommentAs adds an unrestricted comment as a person, who gets an account if necessary.
func (s *Site) CommentAs(key connectors.Key, p simkit.Person, text string) error {
	u := find(s.users, func(u *user) bool { return u.email == p.Email })
	if u == nil {
		u = newUser(p, len(s.users))
		s.users = append(s.users, u)
	}
	return s.newSession(u, "").addComment(key, text, object{})
}

// Note implements simkit.NoteTaker. It adds an internal note in a service project, and
// restricts the comment to [InternalRole] elsewhere.
func (s *Site) Note(key connectors.Key, text string) error {
	return s.asPerson().addComment(key, text, s.audience(true))
}

// audience returns the members of a request that make a comment in the default project internal or public.
func (s *Site) audience(internal bool) object {
	switch {
	case s.home.deskID != "":
		return object{"properties": []property{{publicCommentProperty, object{"internal": internal}}}}
	case internal:
		return object{"visibility": object{"type": "role", "value": InternalRole}}
	}
	return object{}
}

// addComment adds a comment with the other members of its request.
func (s *session) addComment(key connectors.Key, text string, comment object) error {
	body, err := s.formatText(text)
	if err != nil {
		return err
	}
	comment["body"] = body
	return s.submit(key, editRequest{Update: map[string][]object{"comment": {{"add": comment}}}}, "")
}

// ticketRequest converts the Tracker's fields, except for the type, the parent and the status.
func (s *Site) ticketRequest(values map[string]string) (editRequest, error) {
	req := editRequest{Fields: object{}}
	for name, text := range values {
		if choices, limited := s.Choices()[name]; limited && text != "" && !slices.Contains(choices, text) {
			return req, fmt.Errorf("%s must be one of: %s", name, strings.Join(choices, ", "))
		}
		switch name {
		case "title":
			req.Fields["summary"] = text
		case "description":
			body, err := s.formatText(text)
			if err != nil {
				return req, err
			}
			req.Fields[name] = body
		case "labels":
			req.Fields[name] = each(splitList([]string{text}), func(label string) any { return label })
		case "priority":
			if text != "" {
				req.Fields[name] = object{"name": text}
			}
		case "assignee":
			req.Fields[name] = nil
			if u := find(s.users, func(u *user) bool { return u.name == text }); u != nil {
				req.Fields[name] = object{"accountId": u.accountID, "name": u.name}
			}
		case "status", "type", "parent":
		default:
			return req, fmt.Errorf("unknown field %q", name)
		}
	}
	return req, nil
}

// moveTo takes the transition to a status, unless the issue already has it.
func (s *session) moveTo(is *issue, status string) error {
	if status == "" || status == display(is.values["status"]) {
		return nil
	}
	for _, t := range is.transitions() {
		if t.to.name == status {
			req := editRequest{Transition: object{"id": t.id}}
			if t.needsResolution {
				req.Fields = object{"resolution": object{"id": resolutions[0].id}}
			}
			if t.needsComment {
				body, err := s.formatText("Moved to " + status + ".")
				if err != nil {
					return err
				}
				req.Update = map[string][]object{"comment": {{"add": object{"body": body}}}}
			}
			return s.transition(is, req)
		}
	}
	return fmt.Errorf("%s has no transition to %q", is.key, status)
}

// formatText converts plain text to the JSON value of a rich text field.
func (s *Site) formatText(text string) (any, error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	if !s.cloud {
		return simkit.ConvertMarkup(text, markup.Plain, markup.Wiki)
	}
	source, err := simkit.ConvertMarkup(text, markup.Plain, markup.ADF)
	if err != nil {
		return nil, err
	}
	var doc any
	err = json.Unmarshal([]byte(source), &doc)
	return doc, err
}

// plainText returns the words of a text without its markup.
func (s *Site) plainText(text richText) string {
	if s.cloud {
		return text.plain
	}
	if _, ok := s.plainTexts[text.source]; !ok {
		plain, err := simkit.ConvertMarkup(text.source, markup.Wiki, markup.Plain)
		if err != nil {
			return text.plain
		}
		s.plainTexts[text.source] = strings.TrimSpace(plain)
	}
	return s.plainTexts[text.source]
}

// RestrictToRole uses "Restrict to" of a team-managed project on Cloud. The sync account has the role.
func (s *Site) RestrictToRole(key connectors.Key) error {
	c := s.asPerson()
	is := c.visibleIssue(string(key))
	if is == nil {
		return c.issueNotFound()
	}
	is.restricted = true
	c.commit(is)
	return nil
}

// Reply answers an issue's latest comment in its thread, as on Cloud. The reply has no visibility of its
// own in responses. That is an assumption: the API reference only states that it is inherited.
func (s *Site) Reply(key connectors.Key, text string) error {
	c := s.asPerson()
	is := c.visibleIssue(string(key))
	if is == nil || len(is.comments) == 0 {
		return c.issueNotFound()
	}
	body, err := s.formatText(text)
	if err != nil {
		return err
	}
	n, err := c.parseNote(comments, &note{parent: is.comments[len(is.comments)-1].id}, noteRequest{Body: body})
	if err != nil {
		return err
	}
	c.saveNote(comments, is, n)
	return nil
}
