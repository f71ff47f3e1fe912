package simkit

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// The old tickets were last changed at even intervals, from oldestAge to newestAge before the start.
const (
	oldestAge = 5 * 365 * 24 * time.Hour
	newestAge = 24 * time.Hour
)

// OldLabel is the label of one old ticket in ten, in a system that has labels.
const OldLabel = "archive"

// OldTicketTitle returns the title of the nth ticket of Config.OldTickets. The oldest one is number 1.
func OldTicketTitle(n int) string { return "Old ticket " + strconv.Itoa(n) }

// Archive is a Tracker that can add many old tickets cheaply.
type Archive interface {
	// CopyTicket adds a ticket like the one that Tracker.Create has made, with another title and the current time.
	// The copy has no history, and sets off no rules or webhooks.
	CopyTicket(original connectors.Key, title string)
}

// addOldTickets adds the tickets of Config.OldTickets, which the person of the Tracker has created in the five years
// up to the day before now. 19 in 20 are closed, and the newest one is open. They have no comments.
func (s *Server) addOldTickets() error {
	type kind struct {
		closed bool
		label  string
	}
	originals := map[kind]connectors.Key{}
	d := s.Definition
	newest, step := s.Now().Add(-newestAge), (oldestAge-newestAge)/time.Duration(s.OldTickets)
	defer s.frozen.Store(nil)
	archive, copies := s.tracker.(Archive)
	for left := s.OldTickets - 1; left >= 0; left-- {
		// Jira Data Center's connector takes a time in whole seconds for a rounded one.
		at := newest.Add(-step * time.Duration(left)).Truncate(time.Second).Add(time.Millisecond)
		s.frozen.Store(&at)
		title, k := OldTicketTitle(s.OldTickets-left), kind{closed: left%20 != 0}
		if left%10 == 5 && !d.NoLabels {
			k.label = OldLabel
		}
		if original, ok := originals[k]; ok && copies {
			archive.CopyTicket(original, title)
			continue
		}
		fields := map[string]string{"title": title, "description": "The monthly report is missing a page."}
		if k.closed {
			fields["status"] = cmp.Or(d.ClosedStatus, d.Terms.Local("status", "done"))
		}
		if k.label != "" {
			fields["labels"] = k.label
		}
		var err error
		if originals[k], err = s.tracker.Create(fields); err != nil {
			return fmt.Errorf("simulator %s: create an old ticket: %w", d.Name, err)
		}
	}
	return nil
}
