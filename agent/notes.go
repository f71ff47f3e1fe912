package agent

import (
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/notes"
	"github.com/entente-sync/entente/connectors"
)

// openNotes creates a writer of links and notes for each system that can be read and written.
func (a *Agent) openNotes() {
	c := &a.config
	for _, s := range c.Systems {
		object, ok := s.Object.(notes.Object)
		if !ok {
			continue
		}
		a.systems[s.Name].notes = notes.New(notes.Config{
			Site: c.Site, System: s.Name, Pact: a.pact(s.Binding.Pact()), Object: object, Store: a.store, Gate: a.gates[s.Connection],
			Settings: func() binding.Notes { return a.binding(s.Name).Notes() },
			Binding: func() (*binding.Binding, *connectors.Schema) {
				schema := a.schemas[s.Name].Load()
				b, _ := a.forSystem(s.Name, a.binding(s.Name))
				return b, schema
			},
			Delay: min(max(s.Poll, 100*time.Millisecond), PollDefault), AmbiguousWait: s.AmbiguousWait, Now: c.Now, Log: c.Log,
		})
	}
}

// committed passes the feeds to the writers of notes.
func (a *Agent) committed(ev event.Event) {
	if fed, ok := ev.(event.FeedBatch); ok {
		for _, s := range a.systems {
			s.notes.Fed(&fed)
		}
	}
}

// checkNotes returns a remark if the binding asks for notes that the system cannot show.
func checkNotes(s *System) []string {
	settings := s.Binding.Notes()
	_, writable := s.Object.(notes.Object)
	if !writable || notes.CanComment(s.capabilities(), settings) || !s.Object.Capabilities().Collections[connectors.Comments].Add {
		return nil
	}
	const advice = "; the system has no internal comments (see notes.public in docs/ticket-users.md)"
	_, native := s.Object.(connectors.Linker)
	switch {
	case settings.Links && !native && settings.LinkField == "":
		return []string{"users see no partner links and no notes about lost or held edits" + advice}
	case settings.Edits:
		return []string{"users see no notes about lost or held edits" + advice}
	}
	return nil
}
