package records

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const (
	id      = "0123456789abcdef0123456789abcdef"
	hostile = webtest.Hostile
)

// fakeAgent has one shared record, OPS-1, and the unlinked record OPS-2.
type fakeAgent struct {
	adminv1.AgentServiceClient
	adminv1.ConflictServiceClient
	adminv1.HistoryServiceClient
	adminv1.PactServiceClient
	adminv1.RecordServiceClient
	adminv1.InboxServiceClient

	eraser  fakeEraser
	changes []string
	undo    *adminv1.UndoEditsRequest
	// record and fields, if set, replace the default ones.
	record *adminv1.SharedRecord
	fields []*adminv1.ExplainFieldResponse

	unapplied []*adminv1.UnappliedChange
	items     []*adminv1.InboxItem
	checked   *adminv1.CheckRecordResponse // if set, the answer for any record
}

func newClient(t *testing.T) (*webtest.Client, *fakeAgent) {
	c, f := webtest.New(t), &fakeAgent{}
	c.Names = names.New("acme", []*adminv1.PactInfo{{Name: "ops"}}, []*adminv1.Mapping{{System: "jira", Connection: "cloud", Pact: "ops"}}, []*adminv1.ConnectionInfo{{Name: "cloud", Title: "jira"}})
	Register(c.Site, &admin.API{
		AgentServiceClient: f, ConflictServiceClient: f, HistoryServiceClient: f, PactServiceClient: f, RecordServiceClient: f, UndoServiceClient: f,
		ErasureServiceClient: &f.eraser, InboxServiceClient: f,
	})
	return c, f
}

func version(op, site, text string) *adminv1.FieldVersion {
	return &adminv1.FieldVersion{Op: op, Site: site, At: timestamppb.New(webtest.Now().Add(-5 * time.Minute)), Value: &adminv1.FieldValue{Text: text}}
}

func sharedRecord() *adminv1.SharedRecord {
	return &adminv1.SharedRecord{
		Pact: "ops", Record: id, Title: hostile, Conflicts: 1, Changed: timestamppb.New(webtest.Now()),
		Holds: []*adminv1.Hold{{System: "jira", Field: "files", Item: "0a1b2c3d", Message: hostile}},
		Copies: []*adminv1.SystemCopy{
			{Site: "acme", System: "jira", Key: "10", Number: "OPS-1", State: adminv1.SystemCopy_STATE_SYNCING, Url: "javascript:alert(1)"},
			{Site: "globex", System: "snow", Number: "INC-7", Url: "https://snow.example/7"},
		},
	}
}

func (*fakeAgent) GetAgentStatus(context.Context, *adminv1.GetAgentStatusRequest) (*adminv1.GetAgentStatusResponse, error) {
	return &adminv1.GetAgentStatusResponse{Status: &adminv1.AgentStatus{Systems: []*adminv1.SystemStatus{{System: "jira"}}}}, nil
}

func (*fakeAgent) ListPacts(context.Context, *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	return &adminv1.ListPactsResponse{Pacts: []*adminv1.PactInfo{{Name: "ops", Active: &adminv1.PactVersion{Members: []string{"acme", "globex"}}}, {Name: "new"}}}, nil
}

func (f *fakeAgent) ListRecords(_ context.Context, req *adminv1.ListRecordsRequest) (*adminv1.ListRecordsResponse, error) {
	if f.record != nil {
		return &adminv1.ListRecordsResponse{Records: []*adminv1.SharedRecord{f.record}}, nil
	}
	if req.Query != "" && req.Query != "INC-7" && req.Query != id {
		return &adminv1.ListRecordsResponse{}, nil
	}
	return &adminv1.ListRecordsResponse{Records: []*adminv1.SharedRecord{sharedRecord()}, NextPageToken: "older"}, nil
}

func (f *fakeAgent) ExplainRecord(_ context.Context, req *adminv1.ExplainRecordRequest) (*adminv1.ExplainRecordResponse, error) {
	if f.record != nil {
		return &adminv1.ExplainRecordResponse{Record: f.record, Fields: f.fields, Unapplied: f.unapplied}, nil
	}
	if req.Record != id {
		return nil, adminrpc.Errorf(adminrpc.NotFound, codeUnknown, "no such record")
	}
	current := version("3", "acme", "closed")
	return &adminv1.ExplainRecordResponse{Record: sharedRecord(), KeepsHistory: true, Fields: []*adminv1.ExplainFieldResponse{
		{
			Field: "status", Shape: adminv1.ExplainFieldResponse_SHAPE_SCALAR, Current: &adminv1.TraceEvent{Version: current, By: "ana", System: "jira"},
			Systems: []*adminv1.FieldInSystem{{System: "jira", State: adminv1.FieldInSystem_STATE_CURRENT}},
		},
		{
			Field: "priority", Current: &adminv1.TraceEvent{Version: version("7", "globex", "urgent")},
			Systems: []*adminv1.FieldInSystem{{System: "jira", State: adminv1.FieldInSystem_STATE_DIFFERENT}},
		},
		{Field: "due_date", Shape: adminv1.ExplainFieldResponse_SHAPE_SCALAR},
		{
			Field: "comments", Shape: adminv1.ExplainFieldResponse_SHAPE_COLLECTION, Parts: []*adminv1.TraceEvent{{Version: version("4", "globex", hostile), By: hostile}},
			Systems: []*adminv1.FieldInSystem{{System: "jira", State: adminv1.FieldInSystem_STATE_DIFFERENT, Rule: "jira.yaml:3"}},
		},
	}}, nil
}

func (*fakeAgent) TraceRecord(context.Context, *adminv1.TraceRecordRequest) (*adminv1.TraceRecordResponse, error) {
	first := version("1", "globex", "open")
	return &adminv1.TraceRecordResponse{JournalRetention: durationpb.New(720 * time.Hour), CopyFields: []*adminv1.FieldInCopy{
		{System: "jira", Field: "status", Type: "enum", Label: "State", Value: &adminv1.FieldValue{Text: "Done"}, Op: "3", Sends: true, Receives: true},
		{System: "jira", Field: "priority", Type: "enum", Label: "Urgency", Value: &adminv1.FieldValue{Text: "High"}, Unshared: "overwritten.one_way", Receives: true},
		{System: "jira", Field: "comments", Type: "collection<comment>", Label: "comments", Sends: true, Receives: true},
		{System: "jira", Field: "status_name", Type: "text", Label: "status", Noted: true},
		{System: "jira", Field: "assignee", Type: "person", Label: "Assignee", Sends: true},
	}, Events: []*adminv1.TraceEvent{
		{Kind: "received", Field: "~number/globex/snow", Version: version("0", "globex", "internal")},
		{Kind: "received", Field: "status", Version: first},
		{Kind: "writing", Field: "status", System: "jira", Version: first, Write: 1, Binding: "0a1b2c3d"},
		{Kind: "called", System: "jira", Write: 1, Note: "PUT /issue 204"},
		{Kind: "confirmed", Field: "status", System: "jira", Version: first},
		{Kind: "edited", Field: "status", System: "jira", By: "ana", Version: version("3", "acme", "closed"), Base: "1", Evidence: "poll"},
		{Kind: "conflict", Field: "status", Version: version("2", "globex", "waiting"), Base: "3"},
		{Kind: "received", Field: "comments", Part: "c", Lifecycle: true, Version: version("5", "globex", "internal")},
		{Kind: "received", Field: "comments", Part: "c", By: hostile, Version: version("4", "globex", hostile)},
		{Kind: "writing", Field: "comments", Part: "c", System: "jira", Write: 2},
		{Kind: "failed", Field: "comments", Part: "c", System: "jira", Write: 2, Code: "system.denied", Note: "no permission"},
		{Kind: "held", System: "jira", Code: "record.denied"},
		{Kind: "edited", Field: "assignee", System: "jira", By: "ana", Version: version("6", "acme", ""), Code: "person.unidentified"},
	}}, nil
}

func (f *fakeAgent) ListInbox(context.Context, *adminv1.ListInboxRequest) (*adminv1.ListInboxResponse, error) {
	return &adminv1.ListInboxResponse{Items: f.items}, nil
}

func (*fakeAgent) GetInboxItem(_ context.Context, req *adminv1.GetInboxItemRequest) (*adminv1.GetInboxItemResponse, error) {
	file, actions := &adminv1.InboxField{Name: "files", Type: "collection<attachment>"}, []adminv1.InboxAction{admin.Retry, admin.Skip}
	return &adminv1.GetInboxItemResponse{
		Item: &adminv1.InboxItem{
			Id: req.Id, Kind: adminv1.InboxItem_KIND_CHANGE, Code: "attachment.size", System: &adminv1.InboxSystem{Name: "jira", Title: "Jira OPS"}, Field: file, Actions: actions,
		},
		Records: []*adminv1.InboxRecord{{Id: "change", Field: file, Waiting: &adminv1.InboxValue{Text: "trace.har", Bytes: 48e6}, Actions: actions}},
	}, nil
}

func (f *fakeAgent) CheckRecord(_ context.Context, req *adminv1.CheckRecordRequest) (*adminv1.CheckRecordResponse, error) {
	if f.checked != nil {
		return f.checked, nil
	}
	if req.Record == "OPS-3" {
		return &adminv1.CheckRecordResponse{Result: &adminv1.SyncRecordResponse{
			LocalRecord: &adminv1.LocalRecord{System: "jira", Number: "OPS-3"}, Cause: adminv1.SyncRecordResponse_CAUSE_NO_MATCH,
			BindingFile: "bindings/jira.yaml", Match: "size(it.labels) == 1",
		}}, nil
	}
	if req.Record == "OPS-4" {
		return &adminv1.CheckRecordResponse{Result: &adminv1.SyncRecordResponse{
			LocalRecord: &adminv1.LocalRecord{System: "jira", Number: "OPS-4"},
			Holds:       []*adminv1.Hold{{System: "jira", Code: "brake.create_out", Outgoing: true, Item: "0a1b2c3d"}},
		}}, nil
	}
	if req.Record != "OPS-2" {
		return nil, adminrpc.Errorf(adminrpc.NotFound, codeUnknown, "no such record")
	}
	return &adminv1.CheckRecordResponse{UnlinkedFrom: id, Result: &adminv1.SyncRecordResponse{
		Pact: "ops", LocalRecord: &adminv1.LocalRecord{System: "jira", Key: "11", Number: "OPS-2"}, Cause: adminv1.SyncRecordResponse_CAUSE_UNLINKED,
	}}, nil
}

func (f *fakeAgent) SyncRecord(context.Context, *adminv1.SyncRecordRequest) (*adminv1.SyncRecordResponse, error) {
	f.changes = append(f.changes, "sync")
	return &adminv1.SyncRecordResponse{
		LocalRecord: &adminv1.LocalRecord{System: "jira", Key: "10"}, State: adminv1.SyncRecordResponse_STATE_NOT_SHARED, Cause: adminv1.SyncRecordResponse_CAUSE_PAUSED,
	}, nil
}

// confirm returns the state for a request's hash, and records a change that is made.
func (f *fakeAgent) confirm(hash, change string) adminv1.ChangeState {
	switch hash {
	case "":
		return adminv1.ChangeState_CHANGE_STATE_PLANNED
	case "current":
		f.changes = append(f.changes, change)
		return adminv1.ChangeState_CHANGE_STATE_DONE
	}
	return adminv1.ChangeState_CHANGE_STATE_STALE
}

func (f *fakeAgent) ChangeLink(_ context.Context, req *adminv1.ChangeLinkRequest) (*adminv1.ChangeLinkResponse, error) {
	if req.Other == "OPS-9" {
		return nil, adminrpc.Errorf(adminrpc.NotFound, "link.unknown_local", "no such record")
	}
	return &adminv1.ChangeLinkResponse{
		Action: req.Action, Pact: "ops", Record: id, System: req.System, Hash: "current", State: f.confirm(req.Hash, req.Action.String()),
		Changes: []*adminv1.LinkFieldChange{{System: "jira", Field: "title", Value: &adminv1.FieldValue{Text: hostile}}},
	}, nil
}

func (f *fakeAgent) UndoEdits(_ context.Context, req *adminv1.UndoEditsRequest) (*adminv1.UndoEditsResponse, error) {
	f.undo = req
	own := version("3", "acme", hostile)
	own.System = "jira"
	return &adminv1.UndoEditsResponse{Pact: "ops", Hash: "current", State: f.confirm(req.Hash, "undo"), Reverted: 1, Skipped: 1, Records: 1, Fields: []*adminv1.UndoField{
		{Record: id, Field: "title", Current: own, Previous: &adminv1.FieldValue{Text: "null", Empty: true}},
		{Record: id, Field: "comments", Current: version("4", "globex", hostile), Code: "undo.entry", LocalRecords: []*adminv1.LocalRecord{{Key: "10"}}},
	}}, nil
}

func (*fakeAgent) ListUndos(context.Context, *adminv1.ListUndosRequest) (*adminv1.ListUndosResponse, error) {
	return &adminv1.ListUndosResponse{Undos: []*adminv1.Undo{{Number: 1, By: "alice", Reason: hostile, Fields: 3, Pact: "ops"}}, Reach: map[string]*timestamppb.Timestamp{"ops": timestamppb.Now()}}, nil
}

func (f *fakeAgent) wantChanges(t *testing.T, want string) {
	t.Helper()
	if got := strings.Join(f.changes, " "); got != want {
		t.Errorf("changes = %q, want %q", got, want)
	}
}

func TestSearch(t *testing.T) {
	c, _ := newClient(t)
	c.Get("/records").Want("Recently changed", "OPS-1 jira", "INC-7 globex", "Needs you", "page=older")
	c.Get("/records/view?record=INC-7").Follow().Want("1 record found")
	c.Get("/records?q=OPS-2").Want("No shared record has the number", "Enter words of the title", "Look it up in jira")
	c.Get("/records/view?record=OPS-2&system=jira").Want("It was unlinked or excluded.", "Link it again").WantNot("Share now")
	c.Get("/records/view?record=OPS-9&system=jira").Follow().Want("jira has no record OPS-9")
}

func TestRecordPage(t *testing.T) {
	c, _ := newClient(t)
	page := c.Get("/records/view?record="+id).Want(
		`href="https://snow.example/7"`, "Check now", "Unlink", "Raise the size limit", `action="/inbox/0a1b2c3d?back=%2Frecords%2Fview`, `value="retry"`, `value="skip"`,
	).WantNot("javascript:", "Due date")
	rest := page.Text
	for _, text := range []string{
		"File A file is too large to be copied to Jira OPS.", "Waiting", "File trace.har (48 MB)", "Comments The latest change has not arrived.", "Syncing",
		"Urgency High Changes here don’t sync back.", "Differs", "Priority urgent", "State Done", "In sync", "Status closed",
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, text); !found {
			t.Fatalf("%q is missing or out of order: %s", text, page.Text)
		}
	}
	c.Viewer().Get("/records/view?record="+id).Want("View in the inbox").WantNot(`name="do"`, "Check now", "Unlink", "Erase")
	c.Post("/records/sync", "system", "jira", "record", id).Follow().Want("It does not sync with jira: the system is paused.")
}

func TestUnsharedRecordShowsTheCondition(t *testing.T) {
	c, _ := newClient(t)
	c.Get("/records/view?record=OPS-3&system=jira").Want("size(it.labels) == 1", `href="/mappings/jira"`).WantNot("jira.yaml")
}

func TestUnsharedRecordOffersOnlyWhatWorks(t *testing.T) {
	c, f := newClient(t)
	const path = "/records/view?record=printer&system=jira"
	result := &adminv1.SyncRecordResponse{Pact: "ops", LocalRecord: &adminv1.LocalRecord{System: "jira", Key: "12", Number: "OPS-5"}}
	f.checked = &adminv1.CheckRecordResponse{Result: result, Title: "Printer jams"}
	c.Get(path).Want("Printer jams", "OPS-5 in jira", "Share now", "local=OPS-5")
	f.checked.Effect = adminv1.CheckRecordResponse_EFFECT_OFFER
	c.Get(path).Want("Offer it for linking").WantNot("Share now")
	f.checked.Effect = adminv1.CheckRecordResponse_EFFECT_NONE
	c.Get(path).Want("does not copy the records that begin in jira", "Link to a shared record").WantNot("/records/sync")
	result.Cause, result.Match = adminv1.SyncRecordResponse_CAUSE_NO_MATCH, "it.x"
	f.checked.Tested = []*adminv1.CheckRecordResponse_Tested{{Label: "Priority", Value: "Low"}}
	c.Get(path).Want("Priority Low")
	f.checked.MissingLabel = "escalate"
	c.Get(path).Want("It does not have the label escalate").WantNot("it.x")
	f.checked = &adminv1.CheckRecordResponse{Matches: []*adminv1.CheckRecordResponse_Match{{Key: "12", Number: "OPS-5", Title: hostile}, {Key: "13", Number: "OPS-6", Title: "Printer"}}}
	c.Get(path).Want("OPS-5", "OPS-6", "record=13")
}

func TestUndoNamesTheSystemOfAnEdit(t *testing.T) {
	c, _ := newClient(t)
	c.Post("/records/undo", "since", "2026-03-02T10:00").Want("in jira, 5 min ago", "at globex, 5 min ago").WantNot("at acme")
}

func TestUnsharedRecordLeadsToItsItemInTheInbox(t *testing.T) {
	c, _ := newClient(t)
	c.Get("/records/view?record=OPS-4&system=jira").Want("It waits in the inbox.", `href="/inbox/0a1b2c3d`)
}

func TestPartnerNoLongerSyncs(t *testing.T) {
	c, f := newClient(t)
	f.record = &adminv1.SharedRecord{Pact: "ops", Record: id, Copies: sharedRecord().Copies}
	c.Get("/records").Want("In sync")
	for stop, reason := range map[adminv1.SystemCopy_Stop]string{
		adminv1.SystemCopy_STOP_OUT_OF_SCOPE: "globex no longer shares it", adminv1.SystemCopy_STOP_MISSING: "was deleted, moved",
	} {
		f.record.Copies[1].Stop = stop
		c.Get("/records").WantNot("In sync")
		c.Get("/records/view?record="+id).Want(reason, "do not reach").WantNot("In sync")
	}
}

func TestFieldsAreNotInSyncWhileASideDoesNotSync(t *testing.T) {
	for name, stop := range map[string]func(own, partner *adminv1.SystemCopy){
		"unlinked":         func(own, _ *adminv1.SystemCopy) { own.State, own.Key = adminv1.SystemCopy_STATE_NOT_LINKED, "" },
		"private":          func(own, _ *adminv1.SystemCopy) { own.State = adminv1.SystemCopy_STATE_RESTRICTED },
		"deleted":          func(own, _ *adminv1.SystemCopy) { own.State = adminv1.SystemCopy_STATE_DELETED_HERE },
		"no longer shared": func(_, partner *adminv1.SystemCopy) { partner.Stop = adminv1.SystemCopy_STOP_OUT_OF_SCOPE },
	} {
		t.Run(name, func(t *testing.T) {
			c, f := newClient(t)
			f.record = &adminv1.SharedRecord{Pact: "ops", Record: id, Copies: sharedRecord().Copies}
			f.fields = []*adminv1.ExplainFieldResponse{{
				Field: "status", Current: &adminv1.TraceEvent{Version: version("7", "globex", "open")},
				Systems: []*adminv1.FieldInSystem{{System: "jira", State: adminv1.FieldInSystem_STATE_CURRENT}},
			}}
			c.Get("/records/view?record="+id).Want("Status open", "In sync")
			stop(f.record.Copies[0], f.record.Copies[1])
			c.Get("/records/view?record=" + id).Want("Status open").WantNot("In sync")
		})
	}
}

func TestRecordWithAQuietHoldIsNotInSync(t *testing.T) {
	c, f := newClient(t)
	c.Names = names.New("acme", []*adminv1.PactInfo{{Name: "ops"}}, []*adminv1.Mapping{{System: "jira", Connection: "cloud", Pact: "ops"}}, []*adminv1.ConnectionInfo{{Name: "cloud", Title: "Tracker"}})
	hold := &adminv1.Hold{System: "jira", Field: "status", Code: "system.invalid", Quiet: true, Item: "0a1b2c3d"}
	f.record = &adminv1.SharedRecord{Pact: "ops", Record: id, Copies: sharedRecord().Copies, Holds: []*adminv1.Hold{hold}}
	f.fields = []*adminv1.ExplainFieldResponse{{
		Field: "status", Current: &adminv1.TraceEvent{Version: version("7", "globex", "open")}, Systems: []*adminv1.FieldInSystem{{System: "jira", Hold: hold}},
	}}
	c.Get("/records").Want("Waiting").WantNot("In sync")
	c.Get("/records/view?record="+id).Want("Tracker rejected a change of the status.", `href="/inbox/0a1b2c3d?all=1"`).WantNot("In sync")
	hold.Code = "value.unmapped" // the rules keep the local value
	c.Get("/records").Want("In sync")
}

func TestRecordOfAStoppedSyncIsNotSyncing(t *testing.T) {
	c, f := newClient(t)
	f.items = []*adminv1.InboxItem{{Id: "token", Severity: adminv1.InboxItem_SEVERITY_STOPPED}}
	c.Get("/records/view?record="+id).Want("Stopped", `href="/inbox/token?all=1"`).WantNot("Syncing")
}

func TestSyncedStatusIsNotAlsoSeparate(t *testing.T) {
	c, f := newClient(t)
	current := &adminv1.TraceEvent{Version: version("7", "globex", "open")}
	f.record, f.fields = sharedRecord(), []*adminv1.ExplainFieldResponse{{Field: "status_name", Current: current}}
	c.Get("/records/view?record=" + id).Want("Keeps its own")
	f.fields = append(f.fields, &adminv1.ExplainFieldResponse{Field: "status", Current: current})
	c.Get("/records/view?record=" + id).WantNot("Keeps its own")
}

func TestUnidentifiedPerson(t *testing.T) {
	c, f := newClient(t)
	f.record, f.fields = sharedRecord(), []*adminv1.ExplainFieldResponse{{
		Field: "assignee", Shape: adminv1.ExplainFieldResponse_SHAPE_SCALAR,
		Systems: []*adminv1.FieldInSystem{{System: "jira", UnidentifiedPerson: true}},
	}}
	c.Get("/records/view?record="+id).Want("Entente cannot identify this person", "Separate")
}

func TestTimeline(t *testing.T) {
	c, _ := newClient(t)
	page := c.Get("/records/timeline?record="+id).Want("ana changed the state of OPS-1 to Done.", "The edit in globex was replaced.", "PUT /issue 204", "0a1b2c3d").WantNot("internal")
	if n := strings.Count(page.Body, `name="op"`); n != 1 {
		t.Errorf("%d edits can be undone, want only the current status", n)
	}
	c.Viewer().Get("/records/timeline?record=" + id).WantNot("no permission")
	c.Get("/records/timeline?field=status&record=" + id).Want("to Done")
}

func TestRelinkNeedsTwoConfirmations(t *testing.T) {
	c, f := newClient(t)
	post := func(path string, pairs ...string) *webtest.Result {
		return c.Post(path, append(pairs, "pact", "ops", "record", id, "system", "jira", "relink", "true")...)
	}
	post("/records/unlink").Want("Unlink OPS-1?", `value="current"`)
	post("/records/unlink", "hash", "current", "local", "OPS-5").Want("Nothing was changed")
	f.wantChanges(t, "")
	post("/records/unlink", "hash", "current", "local", "OPS-1").Follow().Want("OPS-1 is now unlinked", "Number in jira")
	post("/records/link", "local", "OPS-9").Want("has no record with this number", `value="OPS-9"`)
	c.Post("/records/link", "shared", "INC-8", "local", "OPS-2").Want("No shared record has this number")
	c.Post("/records/link", "shared", "INC-7", "local", "OPS-2").Want("Linking changes 1 field")
	post("/records/link", "local", "OPS-2", "hash", "old").Want("Nothing was changed")
	post("/records/link", "local", "OPS-2", "hash", "current").Follow().Want("is now linked to OPS-2 in jira")
	f.wantChanges(t, "LINK_ACTION_UNLINK LINK_ACTION_LINK")
}

func TestUndoNeedsACurrentPreview(t *testing.T) {
	c, f := newClient(t)
	c.Get("/records/undo").Want("Any side", "globex", "3 changes in jira", "undo reaches back")
	c.Post("/records/undo", "since", "soon", "user", "ana").Want("Enter a date and a time", `value="ana"`)
	c.Post("/records/undo", "since", "2026-03-02T10:00", "until", "2026-03-02T09:00").Want("The end must be later")
	c.Post("/records/undo", "since", "2026-03-02T10:00").Want("1 change of 2 can be reverted", "Put 1 record back as it was on March 2 at 10:00 UTC", "does not revert comments", `value="2026-03-02T10:00"`).WantNot("null")
	if !f.undo.AnyAuthor || f.undo.Since.AsTime().Hour() != 10 {
		t.Errorf("the request is %v", f.undo)
	}
	c.Post("/records/undo", "since", "2026-03-02T10:00", "hash", "current", "change", "true").Want("Only this user")
	c.Post("/records/undo", "since", "2026-03-02T10:00", "hash", "current", "download", "true").Want("after the undo", "undo.entry")
	c.Post("/records/undo", "op", "3", "record", id, "hash", "old").Want("Nothing was changed")
	f.wantChanges(t, "")
	c.Post("/records/undo", "op", "3", "record", id, "hash", "current").Follow().Want("Reverted 1 field and skipped 1.")
	f.wantChanges(t, "undo")
}

func TestViewerGetsNoActions(t *testing.T) {
	c, f := newClient(t)
	for _, path := range []string{"/view?record=" + id, "/view?record=OPS-2&system=jira", "/timeline?record=" + id, "/link?record=" + id, "/undo"} {
		c.Viewer().Get("/records" + path).WantNot(`method="post" action="/records`)
	}
	for _, action := range []string{"sync", "link", "unlink", "undo"} {
		c.Viewer().Post(fmt.Sprint("/records/", action), "hash", "current").Want("Not allowed")
	}
	f.wantChanges(t, "")
}

func TestALinkNeedsANumberAndNotWordsOfATitle(t *testing.T) {
	r := &adminv1.SharedRecord{Title: "Order 12 monitors for 7", Copies: []*adminv1.SystemCopy{{Number: "#7"}, {Number: "OPS-3"}}}
	for query, want := range map[string]bool{"12": true, "monitors order": true, "7": false, "ops-3": false, r.Title: false} {
		if got := isFoundByTitle(r, query); got != want {
			t.Errorf("%q: got %t, want %t", query, got, want)
		}
	}
}
