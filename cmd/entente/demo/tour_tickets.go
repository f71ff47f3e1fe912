package demo

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// tickets returns the side's tickets, oldest first.
func (s *company) tickets() []simkit.Ticket {
	if !s.HasTickets {
		return nil
	}
	return s.server.Tickets()
}

// ticket returns one ticket, or one without a key if there is none.
func (s *company) ticket(key connectors.Key) simkit.Ticket {
	return lists.Find(s.tickets(), func(t simkit.Ticket) bool { return t.Key == key })
}

// save edits a ticket as a user, or creates one if key is "". It returns the ticket's key.
func (s *company) save(ctx context.Context, key connectors.Key, fields fieldMap, comment string) (_ connectors.Key, err error) {
	if title, ok := fields["title"]; (ok || key == "") && strings.TrimSpace(title) == "" {
		return "", errors.New("nothing was saved, because a ticket needs a title")
	}
	s.server.Use(func(t simkit.Tracker) {
		if key == "" {
			key, err = t.Create(fields)
		} else if len(fields) > 0 {
			err = t.Edit(key, fields)
		}
		if err == nil && comment != "" {
			err = t.Comment(key, comment)
		}
	})
	// A connection from the setup wizard polls only once a minute while nothing changes.
	_ = s.api.Poll(ctx) // the next regular poll finds the edit too
	return key, err
}

// commentAs adds a comment by any author to an existing ticket, if the system allows that.
func (s *company) commentAs(author string, key connectors.Key, text string) error {
	err := errors.New("nothing was saved, because only the simulator of Jira accepts a comment's author")
	s.server.Use(func(t simkit.Tracker) {
		if t, ok := t.(interface {
			CommentAs(key connectors.Key, p simkit.Person, text string) error
		}); ok {
			err = t.CommentAs(key, simkit.Person{Login: "guest", Name: author, Email: "guest@example.org"}, text)
		}
	})
	return err
}

// withTickets calls h with the side that the path names.
func (s *server) withTickets(h func(http.ResponseWriter, *http.Request, *company)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if side := s.side(r.PathValue("site")); side != nil && side.HasTickets {
			h(w, r, side)
		} else {
			http.NotFound(w, r)
		}
	}
}

// ticketJSON returns a ticket's key, number, comments and fields as one object.
func ticketJSON(t simkit.Ticket) map[string]any {
	comments := []string{}
	for _, c := range t.Comments {
		comments = append(comments, c.Text)
	}
	out := map[string]any{"key": t.Key, "number": t.Number, "comments": comments}
	for name, text := range t.Fields {
		out[name] = text
	}
	return out
}

func listTickets(w http.ResponseWriter, _ *http.Request, side *company) {
	all := []map[string]any{}
	for _, t := range side.tickets() {
		all = append(all, ticketJSON(t))
	}
	simkit.WriteJSON(w, http.StatusOK, all)
}

// saveTicket takes the form of simkit.FormFields, "key", "comment" and the comment's "author".
func saveTicket(w http.ResponseWriter, r *http.Request, side *company) {
	key, comment, author := connectors.Key(r.PostFormValue("key")), r.PostFormValue("comment"), r.PostFormValue("author")
	var err error
	if author != "" {
		err, comment = side.commentAs(author, key, comment), ""
	}
	if err == nil {
		key, err = side.save(r.Context(), key, simkit.FormFields(r), comment)
	}
	respond(w, r, ticketJSON(side.ticket(key)), err)
}
