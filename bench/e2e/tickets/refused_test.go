//go:build servers

package tickets_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// The stock rule "Abort changes on group" refuses a new incident whose assignee is not in its group, and
// names no field.
func TestAssigneeOutsideGroupDoesNotStopTheCreate(t *testing.T) {
	s := newFixture(t, jirasim.Cloud(), servicenowsim.Definition(), 20*time.Millisecond)
	s.systems[1].Scope = map[string]string{"table": "incident", "query": "assignment_group.name=Network"}
	s.sims[0].Use(func(tracker simkit.Tracker) {
		assignee := s.sims[0].Definition.Terms.Local("assignee", simkit.Contractor.Email)
		_, err := tracker.Create(map[string]string{"title": "Printer", "description": "It smokes.", "assignee": assignee})
		s.must(err)
	})
	s.start()
	s.must(rig.Await(s.ctx, func() error {
		if all := s.tickets(1); len(all) != 1 || all[0].Fields["description"] != "It smokes." || all[0].Fields["group"] != "Network" {
			return fmt.Errorf("ServiceNow has %+v", all)
		}
		return s.rig.CheckIdle()
	}))
}
