package syncpage

import (
	"context"
	"errors"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type fakeInbox struct {
	adminv1.HoldServiceClient
	adminv1.ConflictServiceClient
	adminv1.HistoryServiceClient
	groups    []*adminv1.HoldGroup
	holds     []*adminv1.Hold
	conflicts []*adminv1.Conflict
	unapplied []*adminv1.UnappliedChange
	records   []*adminv1.SharedRecord
	err       error
}

func (f *fakeInbox) ListHoldGroups(context.Context, *adminv1.ListHoldGroupsRequest) (*adminv1.ListHoldGroupsResponse, error) {
	return &adminv1.ListHoldGroupsResponse{Groups: f.groups}, f.err
}

func (f *fakeInbox) ListHolds(context.Context, *adminv1.ListHoldsRequest) (*adminv1.ListHoldsResponse, error) {
	return &adminv1.ListHoldsResponse{Holds: f.holds}, f.err
}

func (f *fakeInbox) ListConflicts(context.Context, *adminv1.ListConflictsRequest) (*adminv1.ListConflictsResponse, error) {
	return &adminv1.ListConflictsResponse{Conflicts: f.conflicts}, f.err
}

func (f *fakeInbox) ListUnapplied(context.Context, *adminv1.ListUnappliedRequest) (*adminv1.ListUnappliedResponse, error) {
	return &adminv1.ListUnappliedResponse{Changes: f.unapplied}, f.err
}

func (f *fakeInbox) ListRecords(context.Context, *adminv1.ListRecordsRequest) (*adminv1.ListRecordsResponse, error) {
	return &adminv1.ListRecordsResponse{Records: f.records}, f.err
}

func TestRecordsThatAreNotInSync(t *testing.T) {
	f := newFake()
	c := f.serve(t)
	f.inbox.groups = []*adminv1.HoldGroup{{Pact: "other", Waiting: 1}}
	f.inbox.holds = []*adminv1.Hold{{System: "jira", Record: "r1", Key: "1", Number: "OPS-1", Field: "priority", Code: "value.unmapped"}}
	c.Get("/syncs/tickets").WantNot("Not in sync")

	f.inbox.groups[0].Pact, f.Pacts[0].Outbox = "tickets", 1
	f.inbox.conflicts = []*adminv1.Conflict{{Record: "r1", Field: "title"}}
	f.inbox.unapplied = []*adminv1.UnappliedChange{{
		Partner: "globex", Record: "r2", Number: webtest.Hostile, Reason: adminv1.UnappliedReason_UNAPPLIED_REASON_WRITES_FAILING,
	}}
	f.inbox.records = []*adminv1.SharedRecord{{Record: "r3", Pending: true}, {Record: "r4"}}
	c.Get("/syncs/tickets").Want("Not in sync: 3 records", "OPS-1 in jira Priority: a value has no counterpart. Title: edited on both sides at once.",
		"Not applied by globex", "system are failing", "An edit waits to be sent").WantNot("or more")

	f.inbox = fakeInbox{err: errors.New("busy")}
	c.Get("/syncs/tickets").Want("cannot be loaded now")
}

func TestWhichRecordsAreShared(t *testing.T) {
	f := newFake()
	c, d := f.serve(t), f.Drafts[0]
	c.Get("/syncs/tickets").Want("Jira OPS: Shares all records.").WantNot("as notes")
	d.Mapping.Template, d.Rules, d.Notes = "escalate-from", d.Rules[:1], []*adminv1.DraftNote{{Field: "status"}}
	d.Trigger = &adminv1.Trigger{Expression: "x", Conditions: []*adminv1.TriggerCondition{{Field: "cf_1", Operator: adminv1.TriggerCondition_OPERATOR_IS, Value: "a"}}}
	for _, path := range []string{"/syncs/tickets", "/syncs/tickets/fields?setup=1"} {
		c.Get(path).Want("Escalates tickets. Shares all records where External ID is “a”.", "Changes arrive as notes")
	}
}
