//go:build servers

package sharing

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/bench/rig"
)

func TestPartnerLearnsOfAReassignmentToAnotherGroup(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.join("acme", "servicenow"), w.join("globex", "jira")
	globex.accept(acme.invite(globex, "network", "--from", "servicenow", "--scope", "table=incident", "--scope", "query=assignment_group.name=Network"),
		"--from", "jira:"+globex.sim.Definition.Scope["project"]) // without a role for internal comments
	key := acme.create("Router down", "group", "Network")
	copied := globex.awaitTicket("Router down")

	acme.edit(key, "group", "Database")
	acme.comment(key, "for the database team")
	w.await("the note", func() bool { return rig.Shows(globex.content(), wording.Ended(rig.AnyTicket, wording.Moved, true)) })
	globex.mustLack("for the database team")
	for _, s := range w.sites {
		for _, h := range s.holds() {
			if !h.GetQuiet() {
				t.Errorf("%s has a hold that alerts: %v", s.name, h)
			}
		}
	}

	globex.comment(copied, "Any news?")
	acme.edit(key, "group", "Network")
	acme.awaitText("Any news?")
	globex.awaitText(" again, including")
}
