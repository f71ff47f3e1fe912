// Package sandboxsim runs a sandbox as a simkit simulator, so that it can take the
// place of any vendor simulator.
//
// Within connectors, it may import connectors, sandbox and simkit.
package sandboxsim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sandbox"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	syncToken = "simulated-sync-token"
	userToken = "simulated-user-token"
	company   = "tailspin"
)

// Definition returns a sandbox with the tracker vocabulary, whose field names are
// those of simkit.Tracker.
func Definition() simkit.Definition {
	return simkit.Definition{
		Name: "sandbox", Connector: "sandbox", Company: company,
		SyncAuth: connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(syncToken)},
		UserAuth: connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret(userToken)},
		Terms: simkit.Terms{
			"status":   {"open": "New", "in_progress": "In Progress", "done": "Resolved"},
			"priority": {"low": "Low", "normal": "Normal", "high": "High", "urgent": "Urgent"},
		},
		New: newTracker,
	}
}

type tracker struct {
	server *sandbox.Server
	people simkit.People
}

func newTracker(s *simkit.Server) simkit.Tracker {
	server := sandbox.New(sandbox.Config{
		Vocabulary: sandbox.Tracker(), Token: connectors.NewSecret(syncToken), UserTokens: map[string]string{userToken: s.People().User().Email}, Now: s.Now,
	})
	s.Handle("GET /api/v1/tickets", simkit.KindList, server.ServeHTTP)
	s.Handle("GET /api/", simkit.KindRead, server.ServeHTTP)
	s.Handle("/api/", simkit.KindWrite, server.ServeHTTP)
	return tracker{server, s.People()}
}

// Tickets implements simkit.Tracker.
func (t tracker) Tickets() []simkit.Ticket {
	var tickets []simkit.Ticket
	for _, key := range t.server.System().Keys() {
		r, ok := t.server.System().Get(key)
		if !ok || r.Deleted {
			continue
		}
		ticket := simkit.Ticket{Key: key, Number: r.Number, Fields: map[string]string{
			"labels": strings.Join(connectors.Elements(r.Fields["labels"]), ","),
		}}
		for _, name := range []string{"title", "description", "status", "priority", "assignee"} {
			ticket.Fields[name] = r.Fields[name].AsText()
		}
		for _, c := range r.Comments() {
			ticket.Comments = append(ticket.Comments, simkit.Comment{Author: c.Author.Name, Text: c.Body, Internal: c.Internal})
		}
		tickets = append(tickets, ticket)
	}
	return tickets
}

// Choices implements simkit.Tracker.
func (t tracker) Choices() map[string][]string {
	choices := map[string][]string{"assignee": t.people.Emails()}
	for _, f := range sandbox.Tracker().Fields {
		if f.Kind == connectors.FieldEnum {
			choices[f.Name] = f.Values
		}
	}
	return choices
}

// Create implements simkit.Tracker.
func (t tracker) Create(fields map[string]string) (connectors.Key, error) {
	values, err := t.parse(fields)
	if err != nil {
		return "", err
	}
	return t.server.Seed(t.people.User().Email, values), nil
}

// Edit implements simkit.Tracker.
func (t tracker) Edit(key connectors.Key, fields map[string]string) error {
	values, err := t.parse(fields)
	if err != nil {
		return err
	}
	return t.server.System().Edit(t.people.User().Email, key, values, time.Time{})
}

// Comment implements simkit.Tracker.
func (t tracker) Comment(key connectors.Key, text string) error {
	_, err := t.server.System().AddComment(t.people.User().Email, key, text, false, time.Time{})
	return err
}

// Note implements simkit.NoteTaker.
func (t tracker) Note(key connectors.Key, text string) error {
	_, err := t.server.System().AddComment(t.people.User().Email, key, text, true, time.Time{})
	return err
}

// AttachFile implements simkit.FileKeeper.
func (t tracker) AttachFile(key connectors.Key, f simkit.File) error {
	_, err := t.server.System().AddAttachment(t.people.User().Email, key, f.Name, f.Content, f.Internal, time.Time{})
	return err
}

// Files implements simkit.FileKeeper.
func (t tracker) Files(key connectors.Key) (files []simkit.File) {
	r, _ := t.server.System().Get(key) // without it, there are no files
	for _, a := range r.Attachments() {
		files = append(files, simkit.File{Name: a.Name, Content: t.server.System().Content(key, a.Key), Internal: a.Internal})
	}
	return files
}

func (t tracker) parse(fields map[string]string) (map[string]value.Value, error) {
	values := map[string]value.Value{}
	for name, text := range fields {
		choices, limited := t.Choices()[name]
		switch {
		case name == "labels":
			var labels []string
			for label := range strings.SplitSeq(text, ",") {
				labels = append(labels, strings.TrimSpace(label))
			}
			values[name] = connectors.SetOf(labels)
		case !limited && name != "title" && name != "description":
			return nil, fmt.Errorf("unknown field %q", name)
		case text == "":
			values[name] = value.Null()
		case limited && !slices.Contains(choices, text):
			return nil, fmt.Errorf("%s must be one of: %s", name, strings.Join(choices, ", "))
		default:
			values[name] = value.Text(text)
		}
	}
	return values, nil
}
