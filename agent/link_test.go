package agent

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// startWithDuplicates starts an agent that may merge, and shares the records T-1 and T-2.
func startWithDuplicates(t *testing.T, desk *memory.System) *runningAgent {
	t.Helper()
	h := &hub{}
	c := newConfig(t, h, desk)
	c.Pacts[0].Merges = []crdt.Site{"acme"}
	h.document = c.Pacts[0].Encode()
	for range 2 {
		desk.Create("ana", titled("printer"), time.Time{})
	}
	a := start(t, c)
	a.waitUntilIdle(2)
	return a
}

// applyLink previews a change and then makes it.
func (a *runningAgent) applyLink(req *adminv1.ChangeLinkRequest) {
	a.t.Helper()
	preview, err := a.ChangeLink(a.t.Context(), req)
	if err != nil {
		a.t.Fatalf("%v: %v", req, err)
	}
	req.Hash = preview.Hash
	if resp, err := a.ChangeLink(a.t.Context(), req); err != nil || resp.State != adminv1.ChangeState_CHANGE_STATE_DONE {
		a.t.Fatalf("%v: got %v, %v", req, resp, err)
	}
}

// A merge or an unlink can be reversed by the same record names, although it has unlinked one of
// the records.
func TestLinkChangeIsReversedWithTheSameNames(t *testing.T) {
	for _, prefix := range []string{"", "T-"} { // keys and numbers
		a, one, two := startWithDuplicates(t, newDesk()), prefix+"1", prefix+"2"
		for _, step := range []struct {
			action adminv1.LinkAction
			other  string
			linked uint32
		}{
			{adminv1.LinkAction_LINK_ACTION_MERGE, two, 1},
			{adminv1.LinkAction_LINK_ACTION_UNMERGE, two, 2},
			{adminv1.LinkAction_LINK_ACTION_UNLINK, "", 1},
			{adminv1.LinkAction_LINK_ACTION_LINK, one, 2},
		} {
			a.applyLink(&adminv1.ChangeLinkRequest{Action: step.action, Record: one, Other: step.other})
			a.waitUntilIdle(step.linked)
		}
	}
}

func TestKeyOfDeletedRecordNamesItsFormerLink(t *testing.T) {
	desk := newDesk()
	a := startWithDuplicates(t, desk)
	for _, key := range []string{"1", "2"} {
		a.applyLink(&adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_UNLINK, Record: key})
	}
	a.waitUntilIdle(0)
	if err := desk.Delete("1"); err != nil {
		t.Fatal(err)
	}
	a.applyLink(&adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_LINK, Record: "1", Other: "T-2"})
	a.waitUntilIdle(1)
}

func TestLinkReportsUnavailableSystemNotMissingRecord(t *testing.T) {
	desk := newDesk()
	a := startWithDuplicates(t, desk)
	desk.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassUnavailable})
	wantCode(t, "connection.failed")(a.ChangeLink(t.Context(), &adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_LINK, Record: "1", Other: "1"}))
}
