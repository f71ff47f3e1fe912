package simulators_test

import (
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

func TestOldTickets(t *testing.T) {
	const n = 60
	for _, d := range simulators.All() {
		t.Run(d.Name, func(t *testing.T) {
			s := simkit.New(d, simkit.Config{OldTickets: n})
			defer s.Close()
			s.Use(func(tracker simkit.Tracker) {
				tickets := tracker.Tickets()
				if len(tickets) != n {
					t.Fatalf("%d tickets, want %d", len(tickets), n)
				}
				open, numbers := 0, map[string]bool{}
				for i, ticket := range tickets {
					if got, want := ticket.Fields["title"], simkit.OldTicketTitle(i+1); got != want || numbers[ticket.Number] {
						t.Errorf("ticket %s has the title %q, want %q and a number of its own", ticket.Number, got, want)
					}
					if numbers[ticket.Number] = true; ticket.Fields["status"] == tickets[n-1].Fields["status"] {
						open++
					}
				}
				if open != n/20 {
					t.Errorf("%d tickets are open, want %d", open, n/20)
				}
				// The newest ticket is a copy, and must not share state with its original.
				if err := tracker.Edit(tickets[n-1].Key, map[string]string{"title": "Edited"}); err != nil {
					t.Fatal(err)
				}
				for i, ticket := range tracker.Tickets() {
					if edited := ticket.Fields["title"] == "Edited"; edited != (i == n-1) {
						t.Errorf("after an edit of the newest ticket, %s has the title %q", ticket.Number, ticket.Fields["title"])
					}
				}
			})
		})
	}
}

func TestRewriteMissingComment(t *testing.T) {
	for _, name := range []string{"jira", "servicenow", "zendesk"} {
		t.Run(name, func(t *testing.T) {
			d, _ := simulators.Lookup(name)
			s := simkit.New(d, simkit.Config{OldTickets: 1})
			defer s.Close()
			s.Tamper(func(b simkit.Backdoor) {
				for _, text := range []string{"Rewritten", ""} {
					if err := b.RewriteComment(b.Tickets()[0].Key, "no such word", text); err == nil {
						t.Errorf("with the text %q: got no error", text)
					}
				}
			})
		})
	}
}
