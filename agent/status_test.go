package agent

import (
	"testing"
	"time"

	sandbox "github.com/entente-sync/entente/connectors/memory"
)

// Status has what a live view needs: what left, how long an edit has been on its way,
// and the last failure, which stays known after the system works again.
func TestStatusOfTraffic(t *testing.T) {
	h, desk := &hub{}, sandbox.New(sandbox.Config{Name: "desk"})
	h.refuse.Store(true)
	c := configure(t, h, desk)
	desk.SetFaults(sandbox.Fault{Kind: sandbox.Denied, Calls: []sandbox.Call{sandbox.CallList}})
	a, stop := start(t, c)
	defer stop()
	eventually(t, "the failure is told", func() bool {
		s, err := a.Status()
		return err == nil && s.Systems[0].Failure != nil && s.Systems[0].Failure.Code == "system.denied" && s.Systems[0].Sent == 0
	})
	desk.SetFaults()
	const age = 1000 * time.Hour
	desk.Create("ana", text("printer"), time.Now().Add(-age))
	a.Poll()
	eventually(t, "a new record left, and waits for the hub", func() bool {
		s, err := a.Status()
		return err == nil && s.Systems[0].Sent == 1 && s.Systems[0].Failure != nil && s.Pacts[0].LagSeconds > 0
	})
	if s, err := a.Status(); err != nil || s.Pacts[0].LagSeconds >= age.Seconds() {
		t.Errorf("the age of a record counts as lag: %+v (%v)", s.Pacts, err)
	}
	h.refuse.Store(false)
	eventually(t, "nothing is on its way", func() bool {
		s, err := a.Status()
		return err == nil && s.Pacts[0].LagSeconds == 0 && s.Pacts[0].Outbox == 0
	})
}
