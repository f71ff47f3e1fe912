//go:build servers || long

package sharing

import (
	"crypto/rand"
	"fmt"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func (s *site) tickets() (tickets []simkit.Ticket) {
	s.sim.Use(func(t simkit.Tracker) { tickets = t.Tickets() })
	return tickets
}

// fieldMap converts alternating names and values for a simkit.Tracker.
func fieldMap(pairs ...string) map[string]string {
	fields := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		fields[pairs[i]] = pairs[i+1]
	}
	return fields
}

// create adds a ticket as a user. fields are alternating names and values.
func (s *site) create(title string, fields ...string) (key connectors.Key) {
	s.w.Helper()
	var err error
	s.sim.Use(func(t simkit.Tracker) {
		key, err = t.Create(fieldMap(append([]string{"title", title, "description", "Please help"}, fields...)...))
	})
	s.w.must(err)
	return key
}

// edit changes a ticket as a user. fields are alternating names and values.
func (s *site) edit(key connectors.Key, fields ...string) {
	s.w.Helper()
	s.sim.Use(func(t simkit.Tracker) { s.w.must(t.Edit(key, fieldMap(fields...))) })
}

// comment adds a public comment as a user.
func (s *site) comment(key connectors.Key, text string) {
	s.w.Helper()
	s.sim.Use(func(t simkit.Tracker) { s.w.must(t.Comment(key, text)) })
}

// awaitTicket waits for a ticket with the given title, and returns its key.
func (s *site) awaitTicket(title string) (key connectors.Key) {
	s.w.Helper()
	s.w.await(fmt.Sprintf("the ticket %q at %s", title, s.name), func() bool {
		for _, t := range s.tickets() {
			if t.Fields["title"] == title {
				key = t.Key
			}
		}
		return key != ""
	})
	return key
}

// flush comments on a shared ticket, and waits until the comment has reached a partner. It does so
// twice, so that this site's earlier changes would have arrived too, even if they take several writes.
func (s *site) flush(shared connectors.Key, partner *site) {
	s.w.Helper()
	for range 2 {
		marker := "marker" + rand.Text()
		s.comment(shared, marker)
		partner.awaitText(marker)
	}
}
