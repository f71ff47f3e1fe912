//go:build servers

package tickets_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

// onTicket lets a user act on the only ticket of a side.
func (s *fixture) onTicket(side int, act func(simkit.Tracker, connectors.Key) error) {
	s.t.Helper()
	var err error
	s.sims[side].Use(func(tracker simkit.Tracker) { err = act(tracker, tracker.Tickets()[0].Key) })
	s.must(err)
}

// awaitBoth waits until the agents are idle, and each side has one ticket with the given value and number of public
// comments.
func (s *fixture) awaitBoth(field, want string, comments int) {
	s.t.Helper()
	s.must(rig.Await(s.ctx, func() error {
		if err := s.rig.CheckIdle(); err != nil {
			return err
		}
		for side, sim := range s.sims {
			local := sim.Definition.Terms.Local(field, want)
			all, isNote := s.tickets(side), func(c simkit.Comment) bool { return c.Internal }
			if len(all) != 1 || all[0].Fields[field] != local || len(slices.DeleteFunc(slices.Clone(all[0].Comments), isNote)) != comments {
				return fmt.Errorf("side %d has %+v, want %s %q and %d comments", side, all, field, local, comments)
			}
		}
		return nil
	}))
}

func TestStockRuleStartsAnAssignedIncidentButUndoesNoEdit(t *testing.T) {
	s := newFixture(t, jirasim.Cloud(), servicenowsim.Definition(), 20*time.Millisecond)
	s.start()
	terms := s.sims[0].Definition.Terms
	edit := func(fields map[string]string) {
		s.onTicket(0, func(tracker simkit.Tracker, key connectors.Key) error { return tracker.Edit(key, fields) })
	}
	s.create(0, "Printer")
	s.awaitBoth("status", "open", 1)
	edit(map[string]string{"assignee": terms.Local("assignee", simkit.Contractor.Email)})
	s.awaitBoth("status", "in_progress", 1)
	edit(map[string]string{"title": "Scanner", "status": terms.Local("status", "open")})
	s.awaitBoth("title", "Scanner", 1)
	edit(map[string]string{"title": "Copier"})
	s.awaitBoth("title", "Copier", 1)
	if issue, incident := s.tickets(0)[0].Fields["status"], s.tickets(1)[0].Fields["status"]; issue != "To Do" || incident != "In Progress" {
		t.Errorf("the issue is %s and the incident %s, want To Do and In Progress", issue, incident)
	}
}

// The agent of the second side has the token of the person who works there.
func TestPersonalTokenUndoesNothing(t *testing.T) {
	for _, name := range []string{"jira", "jsm", "jsm-datacenter", "servicenow", "zendesk", "azuredevops", "github", "salesforce"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, ok := simulators.Lookup(name)
			if !ok {
				t.Fatalf("no simulator %q", name)
			}
			d.SyncAuth = d.UserAuth
			s := newFixture(t, jirasim.Cloud(), d, 20*time.Millisecond)
			s.start()
			s.create(0, "Printer")
			s.awaitBoth("title", "Printer", 1)
			s.onTicket(1, func(tracker simkit.Tracker, key connectors.Key) error {
				if err := tracker.Edit(key, map[string]string{"title": "Scanner"}); err != nil {
					return err
				}
				return tracker.Comment(key, "Renamed.")
			})
			s.awaitBoth("title", "Scanner", 2)
			s.onTicket(0, func(tracker simkit.Tracker, key connectors.Key) error {
				if err := tracker.Edit(key, map[string]string{"status": s.sims[0].Definition.Terms.Local("status", "done")}); err != nil {
					return err
				}
				return tracker.Comment(key, "Fixed.")
			})
			s.awaitBoth("status", "done", 3)
		})
	}
}
