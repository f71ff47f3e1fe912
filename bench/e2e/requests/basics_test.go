//go:build servers && long

package requests

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestRequest02FilesAndNumber(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.start()
		key := s.acme.create(fields{"title": "Printer jams"})
		s.must(s.acme.System.Attach(s.Context(), key, simkit.File{Name: "trace.txt", Content: []byte("tray 2"), Shown: true}))
		copied := s.globex.await("Printer jams", func(t day.Ticket) bool { return len(t.Files) == 1 && string(t.Files[0].Content) == "tray 2" })
		s.acme.await("Printer jams", func(t day.Ticket) bool {
			for _, link := range t.Links {
				if strings.Contains(link.Title, copied.Number) {
					return true
				}
			}
			return countComments(t, copied.Number, true) == 1
		})
		s.finish()
	}, "zendesk-jira", "redmine-rt")
}

func TestRequest20Schedule(t *testing.T) {
	forPairs(t, func(s *setup) {
		berlin, err := time.LoadLocation("Europe/Berlin")
		s.must(err)
		next := time.Now().Add(3 * time.Minute).Truncate(time.Minute).In(berlin) // after the end of the first run
		s.globex.addConnectionRecipe("schedule", "0 2 * * MON-FRI", next.Format("4 15 * * Mon"))
		s.acme.create(fields{"title": "Old ticket"})
		s.start()
		old := s.globex.await("Old ticket")
		rig.Eventually(s, "the end of the first run", func() error {
			if out := s.acme.Agent.Entente("status", "--details"); !strings.Contains(out, "globex syncs jira on a schedule") {
				return errors.New(out)
			}
			return nil
		})
		s.acme.create(fields{"title": "New ticket"})
		s.globex.reply(old.Key, "Fixed in 4.2")
		time.Sleep(time.Second) // a poll may have been in progress
		s.globex.Sim.ResetCounts()
		time.Sleep(time.Until(next.Add(-2 * time.Second)))
		if calls := s.globex.Sim.Counts(); len(calls.ByPattern) > 0 {
			s.Errorf("the agent called the system between two runs: %+v", calls)
		}
		s.globex.Agent.Entente("status", "--exit-code")
		s.globex.wantNone("New ticket")
		s.acme.await("Old ticket", lacksComment("Fixed in 4.2"))
		s.globex.await("New ticket")
		s.acme.await("Old ticket", func(t day.Ticket) bool { return !lacksComment("Fixed in 4.2")(t) })
	}, "zendesk-jira")
}

func TestRequest16NumberInTitle(t *testing.T) {
	forPairs(t, func(s *setup) {
		s.addPactRecipe("numbered-title-pact")
		s.acme.addRecipe("numbered-title")
		s.start()
		key := s.acme.create(fields{"title": "Printer jams"})
		prefix := "[" + strings.TrimPrefix(s.acme.await("Printer jams").Number, "#") + "] "
		if s.acme.Redmine != nil { // its numbers begin with that sign
			prefix = "[#" + prefix[1:]
		}
		s.globex.await("Printer jams", hasField("title", prefix+"Printer jams"))
		s.acme.edit(key, fields{"title": "Printer jams daily"})
		s.globex.await("Printer jams", hasField("title", prefix+"Printer jams daily"))
		s.finish()
		s.acme.await("Printer jams", hasField("title", "Printer jams daily"))
	}, "zendesk-jira", "redmine-rt")
}
