//go:build servers && long

package requests

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
)

func TestRequest21Followers(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.acme.addRecipe("on-request")
		s.start()
		first := s.acme.create(fields{"title": "Printer jams", "description": "Call Jane on 555-0100."})
		s.acme.note(first, "/escalate")
		bug := s.globex.await("Printer jams")
		s.acme.reply(first, "Jane's invoice is attached.")
		s.globex.reply(bug.Key, "Reproduced with tray 2.")
		s.settle()

		s.acme.note(s.acme.create(fields{"title": "Paper is stuck"}), "/link "+bug.Number)
		s.acme.await("Paper is stuck", hasNote("Following "), hasNote("Reproduced with tray 2."))
		s.acme.create(fields{"title": "Tray is blocked"})
		args := []string{"record", "link", "--follow", bug.Number, s.acme.await("Tray is blocked").Number}
		plan := strings.Fields(s.acme.Agent.Entente(append(args, "--json")...))
		for i, word := range plan {
			if word == `"hash":` {
				s.acme.Agent.Entente(append(args, "--confirm", strings.Trim(plan[i+1], `",`))...)
			}
		}

		s.globex.reply(bug.Key, "Fixed in 2.1.")
		s.globex.edit(bug.Key, fields{"status": s.globex.Resolve})
		for _, title := range []string{"Paper is stuck", "Tray is blocked"} {
			s.acme.await(title, hasNote("Fixed in 2.1."), func(t day.Ticket) bool { return s.acme.Stages[t.Fields["status"]] == day.Done })
		}
		s.finish()
		for _, title := range []string{"Paper is stuck", "Tray is blocked"} {
			s.globex.wantNone(title)
			if got := fmt.Sprint(s.acme.await(title)); strings.Contains(got, "Jane") || strings.Contains(got, "Printer jams") {
				s.Errorf("a follower has text of the first customer: %s", got)
			}
		}
	}, "zendesk-jira", "rt-redmine")
}

func TestRequest24Commands(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.acme.addRecipe("on-request")
		s.start()
		key := s.acme.create(fields{"title": "Printer jams"})
		s.acme.reply(key, "/escalate")
		s.settle()
		s.globex.wantNone("Printer jams")

		s.acme.note(key, "/escalate")
		s.acme.await("Printer jams", hasNote(" to Globex "))
		bug := s.globex.await("Printer jams")
		s.globex.reply(bug.Key, "/unlink")
		s.settle()
		s.acme.note(key, "/sync")
		s.acme.await("Printer jams", hasAnswer(wording.UpToDate(rig.Tickets("globex", rig.Any), wording.Unsent{})), lacksComment("o longer synced"))
		s.acme.note(key, "/unlink")
		s.acme.await("Printer jams", hasAnswer(wording.UnlinkedFrom(rig.Tickets("globex", rig.Any))))
		s.globex.reply(bug.Key, "Not for the customer.")
		s.finish()
		s.acme.await("Printer jams", lacksComment("Not for the customer."))
		s.globex.await("Printer jams", lacksComment("/sync"))
	}, "zendesk-jira", "redmine-rt", "rt-redmine")
}

// With a match on a label, /escalate adds the label. /link makes the first ticket of an offered bug an ordinary copy.
func TestRequest24CommandsWithALabel(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.acme.addRecipe("escalate-by-label")
		s.start()
		s.acme.note(s.acme.create(fields{"title": "Printer jams"}), "/escalate")
		s.acme.await("Printer jams", hasNote(" to Globex "), hasField("labels", "escalate"))
		s.globex.await("Printer jams")

		key := s.globex.create(fields{"title": "Null pointer in the spooler"})
		bug := s.globex.await("Null pointer in the spooler")
		s.settle()
		ticket := s.acme.create(fields{"title": "Nothing prints"})
		s.acme.note(ticket, "/link "+bug.Number)
		s.acme.await("Nothing prints", hasNote("Linked to "))
		s.acme.reply(ticket, "It started on Monday.")
		s.globex.reply(key, "Fixed in 2.1.")
		s.acme.await("Nothing prints", func(t day.Ticket) bool { return !lacksComment("Fixed in 2.1.")(t) })
		s.globex.await("Null pointer in the spooler", hasReply("It started on Monday."))
		s.finish()
	}, "zendesk-jira")
}

// A note can show only those fields to a follower that it receives.
func TestRequest22NoteForAFollower(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.acme.addRecipe("on-request")
		s.acme.addRecipe("note-on-change", "the status to", "the status of {title} to")
		s.start()
		s.acme.note(s.acme.create(fields{"title": "Jane cannot print"}), "/escalate")
		bug := s.globex.await("Jane cannot print")
		s.settle()
		s.acme.note(s.acme.create(fields{"title": "Paper is stuck"}), "/link "+bug.Number)
		s.acme.await("Paper is stuck", hasNote("Following "))
		s.globex.edit(bug.Key, fields{"status": s.globex.Resolve})
		s.acme.await("Jane cannot print", hasNote("the status of Jane cannot print to done."))
		s.acme.await("Paper is stuck", hasNote("the status of (not shown) to done."))
		s.finish()
		s.acme.await("Paper is stuck", hasNote("has set the status"), lacksComment("Jane"))
	}, "zendesk-jira")
}
