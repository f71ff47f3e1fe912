package servicedeskplussim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Tickets returns the requests that are not in the trash. An assignee is a name such
// as "alice", and a link is the content of LinkField.
func (d *Desk) Tickets() (tickets []simkit.Ticket) {
	for _, r := range d.modules[0].records {
		if !r.trashed.IsZero() {
			continue
		}
		text := func(name string) string { return searchText(r.values[name]) }
		t := simkit.Ticket{Key: connectors.Key(r.id), Number: d.byEdition(strconv.Itoa(r.number), r.id), Fields: map[string]string{
			"title": text("subject"), "description": simkit.PlainText(markup.HTML, text("description")), "status": text("status"), "priority": text("priority"),
			"assignee": "",
		}}
		if u, ok := r.values["technician"].(*user); ok {
			t.Fields["assignee"] = u.name
		}
		for _, n := range r.notes {
			t.Comments = append(t.Comments, simkit.Comment{Author: n.author.displayName, Text: simkit.PlainText(markup.HTML, n.description), Internal: !n.public})
		}
		t.Links = simkit.LinksIn(text(LinkField))
		tickets = append(tickets, t)
	}
	return tickets
}

// Choices implements simkit.Tracker.
func (d *Desk) Choices() map[string][]string {
	options := func(name string) []string { return slices.Clone(d.modules[0].field(name).options) }
	return map[string][]string{"status": options("status"), "priority": options("priority"), "assignee": d.server.People().Logins()}
}

func (d *Desk) personCall() *call { return &call{Desk: d, module: d.modules[0], user: d.users[1]} }

func (d *Desk) ticket(key connectors.Key) (*record, error) {
	if r := d.modules[0].byID[string(key)]; r != nil && r.trashed.IsZero() {
		return r, nil
	}
	return nil, fmt.Errorf("no request %q", key)
}

// Create adds a request.
func (d *Desk) Create(fields map[string]string) (connectors.Key, error) {
	body, err := d.ticketBody(fields)
	if err != nil {
		return "", err
	}
	body["requester"] = object{"id": d.users[1].id}
	r, err := d.personCall().create(body)
	if err != nil {
		return "", err
	}
	return connectors.Key(r.id), nil
}

// Edit implements simkit.Tracker. Tags are not simulated, so it ignores labels.
func (d *Desk) Edit(key connectors.Key, fields map[string]string) error {
	r, err := d.ticket(key)
	if err != nil {
		return err
	}
	body, err := d.ticketBody(fields)
	if err != nil {
		return err
	}
	return d.personCall().update(r, body)
}

// Comment adds a note that is shown to the requester.
func (d *Desk) Comment(key connectors.Key, text string) error {
	return d.addTicketNote(key, text, true)
}

// Note implements simkit.NoteTaker.
func (d *Desk) Note(key connectors.Key, text string) error { return d.addTicketNote(key, text, false) }

// AttachFile implements simkit.FileKeeper. The files of notes are not simulated.
func (d *Desk) AttachFile(key connectors.Key, f simkit.File) error {
	r, err := d.ticket(key)
	if err != nil {
		return err
	}
	if f.Internal {
		return errors.ErrUnsupported
	}
	c := d.personCall()
	r.attachments = append(r.attachments, &attachment{
		id: c.nextID(), name: f.Name, contentType: "application/octet-stream", content: f.Content, author: c.user, added: c.now(),
	})
	c.touch(r)
	if f.Shown {
		return d.Comment(key, "See "+f.Name)
	}
	return nil
}

// Files implements simkit.FileKeeper.
func (d *Desk) Files(key connectors.Key) (files []simkit.File) {
	if r, err := d.ticket(key); err == nil {
		for _, a := range r.attachments {
			files = append(files, simkit.File{Name: a.name, Content: a.content})
		}
	}
	return files
}

// Paste sets the description, and adds a note that the requester does not see. Both are HTML.
func (d *Desk) Paste(key connectors.Key, description, internalNote string) error {
	r, err := d.ticket(key)
	if err != nil {
		return err
	}
	if err := d.personCall().update(r, object{"description": description}); err != nil {
		return err
	}
	d.personCall().appendNote(r, &note{description: internalNote})
	return nil
}

// MoveNotes moves the notes of a request to another one, as a merge does. It leaves the first request in place.
func (d *Desk) MoveNotes(key, into connectors.Key) error {
	from, err := d.ticket(key)
	if err != nil {
		return err
	}
	to, err := d.ticket(into)
	if err != nil {
		return err
	}
	for _, n := range from.notes {
		author, added := n.author, n.added
		d.personCall().appendNote(to, n)
		n.author, n.added = author, added
	}
	from.notes = nil
	return nil
}

func (d *Desk) addTicketNote(key connectors.Key, text string, public bool) error {
	r, err := d.ticket(key)
	if err != nil {
		return err
	}
	html, err := simkit.ConvertMarkup(text, markup.Plain, markup.HTML)
	if err != nil {
		return err
	}
	d.personCall().appendNote(r, &note{description: html, public: public})
	return nil
}

func (d *Desk) ticketBody(fields map[string]string) (object, error) {
	body := object{}
	for name, text := range fields {
		reference := func(member, value string) any {
			if text == "" {
				return nil
			}
			return object{member: value}
		}
		switch name {
		case "title":
			body["subject"] = text
		case "description":
			html, err := simkit.ConvertMarkup(text, markup.Plain, markup.HTML)
			if err != nil {
				return nil, err
			}
			body[name] = html
		case "status":
			body[name] = object{"name": cmp.Or(text, "Open")}
		case "priority":
			body[name] = reference("name", text)
		case "assignee":
			u := lists.Find(d.users, func(u *user) bool { return u.name == text })
			body["technician"] = reference("id", cmp.Or(u, &user{}).id)
		case "labels":
		default:
			return nil, fmt.Errorf("unknown field %q", name)
		}
	}
	return body, nil
}
