package day

import (
	"context"
	"fmt"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// The fields that the oracle checks, as simkit.Tracker names them.
const (
	fieldTitle       = "title"
	fieldDescription = "description"
	fieldStatus      = "status"
	fieldPriority    = "priority"
	fieldAssignee    = "assignee"
	fieldLabels      = "labels"
)

// Ticket is a ticket as the staff of its company see it.
type Ticket struct {
	simkit.Ticket
	Files []simkit.File
}

// System is a ticket system as a person uses it. Fields and choices are those of simkit.Tracker.
type System interface {
	Tickets(ctx context.Context) ([]Ticket, error)
	// Fields returns the current fields of one ticket. It may leave out the description.
	Fields(ctx context.Context, key connectors.Key) (map[string]string, error)
	Choices() map[string][]string
	Create(ctx context.Context, fields map[string]string) (connectors.Key, error)
	Edit(ctx context.Context, key connectors.Key, fields map[string]string) error
	Comment(ctx context.Context, key connectors.Key, text string, internal bool) error
	Attach(ctx context.Context, key connectors.Key, f simkit.File) error
}

// Simulated is a System on a simulator whose Tracker is a simkit.FileKeeper.
type Simulated struct{ Server *simkit.Server }

// Tickets implements System.
func (s Simulated) Tickets(context.Context) (tickets []Ticket, _ error) {
	s.Server.Use(func(t simkit.Tracker) {
		for _, ticket := range t.Tickets() {
			shown := Ticket{Ticket: ticket}
			if keeper, ok := t.(simkit.FileKeeper); ok {
				shown.Files = keeper.Files(ticket.Key)
			}
			tickets = append(tickets, shown)
		}
	})
	return tickets, nil
}

// Fields implements System.
func (s Simulated) Fields(_ context.Context, key connectors.Key) (map[string]string, error) {
	for _, ticket := range s.Server.Tickets() {
		if ticket.Key == key {
			return ticket.Fields, nil
		}
	}
	return nil, fmt.Errorf("no ticket %s", key)
}

// Choices implements System.
func (s Simulated) Choices() (choices map[string][]string) {
	s.Server.Use(func(t simkit.Tracker) { choices = t.Choices() })
	return choices
}

// Create implements System.
func (s Simulated) Create(_ context.Context, fields map[string]string) (key connectors.Key, err error) {
	s.Server.Use(func(t simkit.Tracker) { key, err = t.Create(fields) })
	return key, err
}

// Edit implements System.
func (s Simulated) Edit(_ context.Context, key connectors.Key, fields map[string]string) (err error) {
	s.Server.Use(func(t simkit.Tracker) { err = t.Edit(key, fields) })
	return err
}

// Comment implements System. For an internal comment, the Tracker must be a simkit.NoteTaker.
func (s Simulated) Comment(_ context.Context, key connectors.Key, text string, internal bool) (err error) {
	s.Server.Use(func(t simkit.Tracker) {
		if internal {
			err = t.(simkit.NoteTaker).Note(key, text)
		} else {
			err = t.Comment(key, text)
		}
	})
	return err
}

// Attach implements System.
func (s Simulated) Attach(_ context.Context, key connectors.Key, f simkit.File) (err error) {
	s.Server.Use(func(t simkit.Tracker) { err = t.(simkit.FileKeeper).AttachFile(key, f) })
	return err
}
