package agent

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

func TestReseedIsShownInStatusReadinessAndMetrics(t *testing.T) {
	t.Parallel()
	op := crdttest.Op(crdt.StampOf(1000, 0), "globex", 1, "printer")
	op.Key.Pact, op.Key.Type, op.Key.Field = "tickets", "ticket", "title"
	h := &hub{initial: []wire.Entry{{Offset: 1, Register: crdt.NewRegister(op, crdt.Position{Epoch: 1, Offset: 1})}}}
	h.head.Store(1)
	h.deferReseed.Store(true)
	a := start(t, newConfig(t, h, newDesk()))
	a.waitFor("the feed, including the agent's lease", func(s *adminv1.AgentStatus) bool {
		return s.Ready && s.Pacts[0].Cursor == 2 && s.Pacts[0].Outbox == 0
	})

	h.restores.Store(1)
	s := a.waitFor("a deferred reseed", func(s *adminv1.AgentStatus) bool {
		// The counts come from the store, which a status reads before it asks the uplink.
		return s.Pacts[0].Reseeding && strings.Contains(admin.ProblemText(s), "the hub defers the upload: "+string(wire.ReasonMemberOutdated))
	})
	if p := s.Pacts[0]; !p.Reseeding || p.ReseedRemaining != 2 || p.ReseedAccepted != 0 || s.Problems[0].Code != admin.CodeReseeding {
		t.Errorf("status = %v", s)
	}
	a.wantMetrics(`entente_agent_reseeding{pact="tickets"} 1`, `entente_agent_reseed_remaining_registers{pact="tickets"} 2`)

	h.deferReseed.Store(false)
	a.waitFor("the end of the reseed", func(s *adminv1.AgentStatus) bool { return !s.Pacts[0].Reseeding })
	a.wantMetrics(`entente_agent_reseeding{pact="tickets"} 0`, `entente_agent_reseed_accepted_registers{pact="tickets"} 2`,
		`entente_agent_reseed_remaining_registers{pact="tickets"} 0`, `entente_agent_reseed_refused_registers{pact="tickets"} 0`)
}
