package records

import (
	"context"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type fakeEraser struct {
	erased  *adminv1.EraseRecordsRequest
	address string // that was erased
}

var traces = []*adminv1.AddressTrace{{Kind: adminv1.AddressTrace_KIND_HISTORY, Count: 3}, {Kind: adminv1.AddressTrace_KIND_RULES, Count: 1, Kept: true}}

func (f *fakeEraser) EraseAddress(_ context.Context, req *adminv1.EraseAddressRequest) (*adminv1.EraseAddressResponse, error) {
	if req.Confirm {
		f.address = req.Email
	}
	return &adminv1.EraseAddressResponse{Traces: traces}, nil
}

func (*fakeEraser) FindPerson(_ context.Context, req *adminv1.FindPersonRequest) (*adminv1.FindPersonResponse, error) {
	if req.Email == "editor@example.org" {
		return &adminv1.FindPersonResponse{Traces: traces}, nil
	}
	return &adminv1.FindPersonResponse{
		Gaps: []*adminv1.SearchGap{{Kind: adminv1.SearchGap_KIND_SYSTEM, Subject: "crm"}},
		Records: []*adminv1.PersonRecord{{
			Pact: "ops", Type: "ticket", Record: id, LocalRecords: []*adminv1.LocalRecord{{Number: hostile}},
			Matches: []*adminv1.PersonMatch{{Kind: adminv1.PersonMatch_KIND_AUTHOR, Field: "comments"}},
		}},
	}, nil
}

func (f *fakeEraser) EraseRecords(_ context.Context, req *adminv1.EraseRecordsRequest) (*adminv1.EraseRecordsResponse, error) {
	resp := &adminv1.EraseRecordsResponse{Hash: "current", State: adminv1.ChangeState_CHANGE_STATE_STALE, Records: []*adminv1.ErasurePlan{
		{Pact: "ops", Record: id, Title: hostile, Copies: []*adminv1.PlannedCopy{{Site: "globex", Number: hostile, Action: adminv1.PlannedCopy_ACTION_TASK}}},
	}}
	switch req.Hash {
	case "":
		resp.State = adminv1.ChangeState_CHANGE_STATE_PLANNED
	case resp.Hash:
		resp.State, f.erased = adminv1.ChangeState_CHANGE_STATE_DONE, req
	}
	return resp, nil
}

func (f *fakeEraser) ListErasures(context.Context, *adminv1.ListErasuresRequest) (*adminv1.ListErasuresResponse, error) {
	if f.erased == nil {
		return &adminv1.ListErasuresResponse{}, nil
	}
	return &adminv1.ListErasuresResponse{Total: 1, Erasures: []*adminv1.Erasure{{
		Pact: "ops", Record: id, EraseTime: timestamppb.New(webtest.Now()), Reports: []*adminv1.ErasureReport{{Site: "globex", Agent: "main"}},
	}}}, nil
}

func TestErasureNeedsAnAdministratorsConfirmation(t *testing.T) {
	c, f := webtest.New(t), &fakeEraser{}
	Register(c.Site, &admin.API{ErasureServiceClient: f, PersonServiceClient: f})
	const record = "ops/" + id
	c.Get("/records/person?email=ann@example.org").WantNot(record)
	c.Post("/records/person", "email", "ann@example.org").Want(record, "author of comments", "system crm")
	c.Post("/records/erase", "records", record).Want("cannot be undone", "gets a task", `value="current"`)
	c.Post("/records/erase", "records", record, "hash", "old").Want("Nothing was changed")
	c.Post("/records/erase", "records", record, "hash", "current", "reason", "for ann@example.org").Want("must not contain")
	c.Viewer().Post("/records/person", "email", "ann@example.org").WantNot(record)
	c.Viewer().Post("/records/erase", "records", record, "hash", "current")
	if f.erased != nil {
		t.Fatalf("erased without a confirmation: %v", f.erased)
	}
	c.Post("/records/erase", "records", record, "hash", "current", "local", "delete", "reason", "case 17").Follow().Want("has started", "In progress", "no report yet")
	if r := f.erased; !r.DeleteLocal || r.Reason != "case 17" || r.Records[0].Pact != "ops" || r.Records[0].Record != id {
		t.Errorf("request = %v", r)
	}
}

func TestAddressIsErasedOnlyAfterAConfirmation(t *testing.T) {
	c, f := webtest.New(t), &fakeEraser{}
	Register(c.Site, &admin.API{ErasureServiceClient: f, PersonServiceClient: f})
	const address, record = "editor@example.org", "ops/" + id
	c.Post("/records/person", "email", address).Want("removed from 3 events", "stays in 1 place", "Review the erasure").WantNot("No record was found")
	c.Post("/records/erase", "address", address).Want("Remove the address?", "removed from 3 events", `value="none"`)
	c.Post("/records/erase", "address", address, "records", record, "hash", "old").Want("Nothing was changed", "removed from 3 events")
	c.Post("/records/erase", "address", address, "records", record, "hash", "none")
	c.Post("/records/erase", "address", address, "hash", "none", "reason", "for "+address).Want("must not contain")
	c.Viewer().Post("/records/erase", "address", address, "hash", "none")
	if f.address != "" {
		t.Fatal("erased without a confirmation")
	}
	c.Post("/records/erase", "address", address, "hash", "none").Follow().Want("The address was removed")
	if f.address != address || f.erased != nil {
		t.Errorf("erased %q and %v", f.address, f.erased)
	}
	c.Post("/records/erase", "address", "ann@example.org", "records", record, "hash", "current")
	if f.address != "ann@example.org" || f.erased == nil {
		t.Errorf("erased %q and %v", f.address, f.erased)
	}
}

func TestPageOfErasedRecordShowsTheProgress(t *testing.T) {
	c, f := newClient(t)
	f.record = &adminv1.SharedRecord{Pact: "ops", Record: id}
	c.Get(display.RecordPath("ops", id)).Want("Erase…")
	c.Viewer().Get(display.RecordPath("ops", id)).WantNot("Erase…")
	f.eraser.erased = &adminv1.EraseRecordsRequest{}
	c.Get(display.RecordPath("ops", id)).Want("This record was erased", "no report yet")
}
