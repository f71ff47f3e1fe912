package hubspotsim

import (
	"fmt"
	"html"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// ticketProperties has the property of each field of a simkit.Ticket.
var ticketProperties = map[string]string{
	"title": "subject", "description": "content", "status": "hs_pipeline_stage", "priority": "hs_ticket_priority", "assignee": "hubspot_owner_id",
}

// choices returns the stored and the shown form of each value of a ticket's field.
func (a *Account) choices(field string) (list [][2]string) {
	switch t := a.types[Tickets]; field {
	case "status":
		return t.pipelines[0].stages
	case "priority":
		p, _ := t.property(ticketProperties[field])
		for _, option := range p.options {
			list = append(list, [2]string{option, option})
		}
	case "assignee":
		for _, o := range a.owners {
			list = append(list, [2]string{o.ID, o.Email})
		}
	}
	return list
}

// Choices implements simkit.Tracker.
func (a *Account) Choices() map[string][]string {
	all := map[string][]string{}
	for field := range ticketProperties {
		for _, c := range a.choices(field) {
			all[field] = append(all[field], c[1])
		}
	}
	return all
}

// Tickets implements simkit.Tracker. The comments are the notes, and Alice's are internal.
func (a *Account) Tickets() (tickets []simkit.Ticket) {
	for _, r := range a.types[Tickets].records {
		if !r.active() {
			continue
		}
		t := simkit.Ticket{Key: r.key(), Number: text(r.id), Fields: map[string]string{}}
		for field, property := range ticketProperties {
			t.Fields[field] = r.get(property)
			for _, c := range a.choices(field) {
				if c[0] == r.get(property) {
					t.Fields[field] = c[1]
				}
			}
		}
		for _, n := range r.linked(notes) {
			author, byPerson := "Entente", n.get("hs_object_source") == alice.kind
			if byPerson {
				author = a.server.People().User().Name
			}
			words := strings.Fields(simkit.StripTags(n.get("hs_note_body"), " "))
			t.Comments = append(t.Comments, simkit.Comment{Author: author, Text: strings.Join(words, " "), Internal: byPerson})
		}
		tickets = append(tickets, t)
	}
	return tickets
}

func (a *Account) ticketValues(fields, values map[string]string) (map[string]string, error) {
	for field, shown := range fields {
		if ticketProperties[field] == "" {
			return nil, fmt.Errorf("a HubSpot ticket has no field %s", field)
		}
		choices := a.choices(field)
		if i := slices.IndexFunc(choices, func(c [2]string) bool { return c[1] == shown }); i >= 0 {
			shown = choices[i][0]
		}
		values[ticketProperties[field]] = shown
	}
	return values, nil
}

// Create implements simkit.Tracker.
func (a *Account) Create(fields map[string]string) (connectors.Key, error) {
	values, err := a.ticketValues(fields, map[string]string{"hs_pipeline": "0", "hs_pipeline_stage": "1"})
	if err != nil {
		return "", err
	}
	r, err := a.insert(a.types[Tickets], input{Properties: values}, alice)
	if err != nil {
		return "", err
	}
	return r.key(), nil
}

// Edit implements simkit.Tracker.
func (a *Account) Edit(key connectors.Key, fields map[string]string) error {
	values, err := a.ticketValues(fields, map[string]string{})
	if err != nil {
		return err
	}
	return a.SetProperties(Tickets, key, values)
}

// SetProperties edits a record of an object type as Alice.
func (a *Account) SetProperties(objectType string, key connectors.Key, values map[string]string) error {
	return a.edit(a.find(a.types[objectType], string(key)), values, alice)
}

// Properties returns the given properties of each record of an object type that is neither deleted nor merged.
func (a *Account) Properties(objectType string, names ...string) (rows [][]string) {
	for _, r := range a.types[objectType].records {
		if r.active() {
			rows = append(rows, simkit.Map(names, r.get))
		}
	}
	return rows
}

// Delete moves a record of an object type to the recycle bin, as Alice.
func (a *Account) Delete(objectType string, key connectors.Key) error {
	r := a.find(a.types[objectType], string(key))
	if r == nil {
		return errNotFound()
	}
	a.archive(r, alice)
	return nil
}

// Comment implements simkit.Tracker.
func (a *Account) Comment(key connectors.Key, comment string) error {
	r := a.find(a.types[Tickets], string(key))
	if r == nil {
		return errNotFound()
	}
	values := map[string]string{"hs_note_body": "<p>" + html.EscapeString(comment) + "</p>", "hs_timestamp": formatTime(a.server.Now())}
	a.link(a.create(a.types[notes], values, alice), r, false, alice)
	return nil
}
