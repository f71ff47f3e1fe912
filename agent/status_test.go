package agent

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/sim/memory"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestStatusShowsTrafficLagAndLastFailure(t *testing.T) {
	h, desk := &hub{}, newDesk()
	h.deferOps.Store(true)
	desk.SetFaults(memory.Fault{Kind: memory.Denied, Calls: []memory.Call{memory.CallList}})
	a := start(t, copyingExisting(t, newConfig(t, h, desk)))
	a.waitFor("the failure", func(s *adminv1.AgentStatus) bool {
		return s.Systems[0].LastFailure.GetCode() == "system.denied" && s.Systems[0].Sent == 0
	})

	desk.SetFaults()
	const age = 1000 * time.Hour
	desk.Create("ana", titled("printer"), time.Now().Add(-age))
	if err := a.Poll(t.Context()); err != nil {
		t.Fatal(err)
	}
	s := a.waitFor("a record in the outbox", func(s *adminv1.AgentStatus) bool { return s.Systems[0].Sent == 1 && s.Pacts[0].Lag.AsDuration() > 0 })
	if s.Systems[0].LastFailure == nil {
		t.Error("the last failure is no longer shown")
	}
	if lag := s.Pacts[0].Lag.AsDuration(); lag >= age {
		t.Errorf("lag = %s, which includes the age of the record", lag)
	}

	h.deferOps.Store(false)
	a.waitFor("an empty outbox", func(s *adminv1.AgentStatus) bool { return s.Pacts[0].Lag.AsDuration() == 0 && s.Pacts[0].Outbox == 0 })
}
