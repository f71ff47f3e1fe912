package day

import (
	"context"
	"fmt"
	"html"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// RealRedmine starts a real Redmine for the duration of the test.
func RealRedmine(t *testing.T) *Company {
	t.Helper()
	rm := realtest.Redmine(t)
	people, err := rm.Members(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c := &Company{
		Site: Site{Profile: Profiles()["redmine"], System: &redmine{rm, people, cache{}}}, Redmine: rm,
		Connector: "redmine", Secret: rm.Service.Token, Connect: []string{"--url", rm.URL}, Scope: map[string]string{"project": rm.Project},
	}
	return c.prepareSite(t, rm.URL, simkit.TokenAuth(rm.Human.Token), nil)
}

// RealRT starts a real Request Tracker for the duration of the test.
func RealRT(t *testing.T) *Company {
	t.Helper()
	tracker := realtest.RT(t)
	c := &Company{
		Site: Site{Profile: Profiles()["rt"], System: &rt{tracker, cache{}}}, RT: tracker,
		Connector: "rt", Secret: tracker.Service.Token, Connect: []string{"--url", tracker.URL}, Scope: map[string]string{"queue": tracker.Queue},
	}
	return c.prepareSite(t, tracker.URL, connectors.Auth{}, nil)
}

// text returns a member of a JSON object as text. Each further name selects a member of that one.
func text(v any, path ...string) string {
	for _, name := range path {
		object, _ := v.(map[string]any)
		v = object[name]
	}
	if v == nil {
		return ""
	}
	return strings.ReplaceAll(fmt.Sprint(v), "\r\n", "\n")
}

func fileList(byName map[string][][]byte) (files []simkit.File) {
	for _, name := range lists.SortedKeys(byName) {
		for _, content := range byName[name] {
			files = append(files, simkit.File{Name: name, Content: content})
		}
	}
	return files
}

// cache has the tickets that were read, by ID. Reading all of them every second would starve the agents.
type cache map[string]cachedTicket

const rereadInterval = 20 * time.Second

type cachedTicket struct {
	Ticket
	readAt time.Time
}

// tickets returns the ticket of each row of a listing. It reads those that may have changed according to the
// member updated, which has whole seconds and is set before the commit. An edit of a comment does not set it, so it also reads each
// ticket again after rereadInterval.
func (c cache) tickets(ctx context.Context, rows []map[string]any, updated string, read func(context.Context, string) (Ticket, error)) (tickets []Ticket, _ error) {
	for _, row := range rows {
		id := text(row, "id")
		at, err := time.Parse(time.RFC3339, text(row, updated))
		if err != nil {
			return nil, err
		}
		if now := time.Now(); c[id].readAt.Before(at.Add(4*time.Second)) || now.Sub(c[id].readAt) > rereadInterval {
			t, err := read(ctx, id)
			if err != nil {
				return nil, err
			}
			c[id] = cachedTicket{t, now}
		}
		tickets = append(tickets, c[id].Ticket)
	}
	return tickets, nil
}

// redmine is a System on a real Redmine with its default data.
type redmine struct {
	*realtest.RedmineServer
	people map[string]int // user IDs by name
	cache  cache
}

func (r *redmine) Choices() map[string][]string {
	return map[string][]string{ // in the order of their IDs
		fieldStatus:   {"New", "In Progress", "Resolved", "Feedback", "Closed", "Rejected"},
		fieldPriority: {"Low", "Normal", "High", "Urgent", "Immediate"},
		fieldAssignee: {r.Human.Name, r.Colleague.Name},
	}
}

// redmineFields decodes character references, as Redmine does when it shows a text.
func redmineFields(issue map[string]any) map[string]string {
	return map[string]string{
		fieldTitle: text(issue, "subject"), fieldDescription: html.UnescapeString(text(issue, "description")), fieldStatus: text(issue, "status", "name"),
		fieldPriority: text(issue, "priority", "name"), fieldAssignee: text(issue, "assigned_to", "name"),
	}
}

func (r *redmine) Fields(ctx context.Context, key connectors.Key) (map[string]string, error) {
	issue, err := r.Issue(ctx, r.Human, string(key))
	return redmineFields(issue), err
}

func (r *redmine) Tickets(ctx context.Context) ([]Ticket, error) {
	rows, err := r.Issues(ctx, r.Human)
	if err != nil {
		return nil, err
	}
	return r.cache.tickets(ctx, rows, "updated_on", r.readTicket)
}

func (r *redmine) readTicket(ctx context.Context, id string) (Ticket, error) {
	issue, err := r.Issue(ctx, r.Human, id)
	if err != nil {
		return Ticket{}, err
	}
	files, err := r.Files(ctx, r.Human, id)
	t := Ticket{simkit.Ticket{Key: connectors.Key(id), Number: id, Fields: redmineFields(issue)}, fileList(files)}
	journals, _ := issue["journals"].([]any)
	for _, j := range journals {
		t.Comments = append(t.Comments, simkit.Comment{Text: text(j, "notes"), Internal: text(j, "private_notes") == "true"})
	}
	return t, err
}

func (r *redmine) form(fields map[string]string) map[string]any {
	form := map[string]any{}
	for name, value := range fields {
		switch name {
		case fieldTitle:
			form["subject"] = value
		case fieldDescription:
			form[name] = value
		case fieldAssignee:
			form["assigned_to_id"] = r.people[value]
		default:
			form[name+"_id"] = 1 + slices.Index(r.Choices()[name], value)
		}
	}
	return form
}

func (r *redmine) Create(ctx context.Context, fields map[string]string) (connectors.Key, error) {
	id, err := r.RedmineServer.Create(ctx, r.Human, r.form(fields))
	return connectors.Key(id), err
}

func (r *redmine) Edit(ctx context.Context, key connectors.Key, fields map[string]string) error {
	return r.RedmineServer.Edit(ctx, r.Human, string(key), r.form(fields))
}

func (r *redmine) Comment(ctx context.Context, key connectors.Key, body string, internal bool) error {
	return r.RedmineServer.Comment(ctx, r.Human, string(key), body, internal)
}

func (r *redmine) Attach(ctx context.Context, key connectors.Key, f simkit.File) error {
	if f.Internal {
		return r.AttachWithNote(ctx, r.Human, string(key), f.Name, f.Content, "See the attached file.", true)
	}
	return r.RedmineServer.Attach(ctx, r.Human, string(key), f.Name, f.Content)
}

// rt is a System on a real Request Tracker.
type rt struct {
	*realtest.RTServer
	cache cache
}

func (r *rt) Choices() map[string][]string {
	return map[string][]string{fieldPriority: {"0", "50", "100"}, fieldAssignee: {r.Human.Login, r.Colleague.Login}}
}

func (r *rt) Fields(ctx context.Context, key connectors.Key) (map[string]string, error) {
	t, err := r.Ticket(ctx, r.Human, string(key))
	return map[string]string{
		fieldTitle: text(t, "Subject"), fieldStatus: text(t, "Status"), fieldPriority: text(t, "Priority"),
		fieldAssignee: strings.TrimPrefix(text(t, "Owner", "id"), "Nobody"),
	}, err
}

func (r *rt) Tickets(ctx context.Context) ([]Ticket, error) {
	rows, err := r.RTServer.Tickets(ctx, r.Human)
	if err != nil {
		return nil, err
	}
	return r.cache.tickets(ctx, rows, "LastUpdated", r.readTicket)
}

func (r *rt) readTicket(ctx context.Context, id string) (Ticket, error) {
	history, err := r.History(ctx, r.Human, id, "Type")
	if err != nil {
		return Ticket{}, err
	}
	fields, err := r.Fields(ctx, connectors.Key(id))
	if err != nil {
		return Ticket{}, err
	}
	bodies, err := r.Messages(ctx, r.Human, id)
	if err != nil {
		return Ticket{}, err
	}
	files, err := r.Files(ctx, r.Human, id)
	if err != nil {
		return Ticket{}, err
	}
	addedBy, err := r.FileTransactions(ctx, r.Human, id)
	if err != nil {
		return Ticket{}, err
	}
	t := Ticket{simkit.Ticket{Key: connectors.Key(id), Number: id, Fields: fields}, fileList(files)}
	for _, transaction := range history {
		for i, f := range t.Files {
			if addedBy[f.Name] == text(transaction, "id") {
				t.Files[i].Internal = text(transaction, "Type") == "Comment"
			}
		}
		switch kind, body := text(transaction, "Type"), bodies[text(transaction, "id")]; kind {
		case "Create":
			fields[fieldDescription] = body
		case "Correspond", "Comment":
			t.Comments = append(t.Comments, simkit.Comment{Text: body, Internal: kind == "Comment"})
		}
	}
	return t, nil
}

func rtForm(fields map[string]string) map[string]any {
	names := map[string]string{fieldTitle: "Subject", fieldDescription: "Content", fieldStatus: "Status", fieldPriority: "Priority", fieldAssignee: "Owner"}
	form := map[string]any{}
	for name, value := range fields {
		form[names[name]] = value
	}
	return form
}

func (r *rt) Create(ctx context.Context, fields map[string]string) (connectors.Key, error) {
	form := rtForm(fields)
	form["ContentType"] = "text/plain"
	id, err := r.RTServer.Create(ctx, r.Human, form)
	return connectors.Key(id), err
}

func (r *rt) Edit(ctx context.Context, key connectors.Key, fields map[string]string) error {
	return r.RTServer.Edit(ctx, r.Human, string(key), rtForm(fields))
}

func (r *rt) Comment(ctx context.Context, key connectors.Key, body string, internal bool) error {
	return r.RTServer.Comment(ctx, r.Human, string(key), body, internal)
}

func (r *rt) Attach(ctx context.Context, key connectors.Key, f simkit.File) error {
	return r.RTServer.Attach(ctx, r.Human, string(key), f.Name, f.Content, f.Internal)
}
