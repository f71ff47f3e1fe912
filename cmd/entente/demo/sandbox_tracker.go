package demo

import (
	"fmt"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// sandboxTracker implements simkit.Tracker for a side's first user, with the pact's field names.
type sandboxTracker struct{ *Side }

// Tickets implements simkit.Tracker.
func (s sandboxTracker) Tickets() (tickets []simkit.Ticket) {
	for _, key := range s.Sandbox.System().Keys() {
		r, ok := s.Sandbox.System().Get(key)
		if !ok || r.Deleted {
			continue
		}
		t := simkit.Ticket{Key: key, Number: r.Number, Fields: map[string]string{}}
		for field, local := range s.translation.fields {
			t.Fields[field] = r.Fields[local].AsText()
		}
		for _, c := range r.Comments() {
			t.Comments = append(t.Comments, simkit.Comment{Author: c.Author.Name, Text: c.Body, Internal: c.Internal})
		}
		tickets = append(tickets, t)
	}
	return tickets
}

// Choices implements simkit.Tracker.
func (s sandboxTracker) Choices() map[string][]string {
	choices := map[string][]string{}
	for _, f := range s.vocabulary.Fields {
		if f.Kind == connectors.FieldEnum {
			choices[f.Name] = f.Values
		}
	}
	return choices
}

// Create implements simkit.Tracker.
func (s sandboxTracker) Create(fields map[string]string) (connectors.Key, error) {
	values, err := s.localValues(fields)
	if err != nil {
		return "", err
	}
	return s.Sandbox.Seed(s.users[0], values), nil
}

// Edit implements simkit.Tracker.
func (s sandboxTracker) Edit(key connectors.Key, fields map[string]string) error {
	values, err := s.localValues(fields)
	if err != nil {
		return err
	}
	return s.Sandbox.System().Edit(s.users[0], key, values, time.Time{})
}

// Comment implements simkit.Tracker.
func (s sandboxTracker) Comment(key connectors.Key, text string) error {
	return s.CommentAs(s.users[0], key, text)
}

// CommentAs is like Comment for any author.
func (s sandboxTracker) CommentAs(author string, key connectors.Key, text string) error {
	_, err := s.Sandbox.System().AddComment(author, key, text, false, time.Time{})
	return err
}

func (s sandboxTracker) localValues(fields map[string]string) (map[string]value.Value, error) {
	values := map[string]value.Value{}
	for field, text := range fields {
		switch local := s.translation.local(field); {
		case local == "":
			return nil, fmt.Errorf("unknown field %q", field)
		case text == "":
			values[local] = value.Null()
		default:
			values[local] = value.Text(text)
		}
	}
	return values, nil
}
