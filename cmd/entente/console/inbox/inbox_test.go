package inbox

import (
	"context"
	"net/http"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

type fake struct {
	adminv1.PactServiceClient
	adminv1.SetupServiceClient
	items    []*adminv1.GetInboxItemResponse
	resolved *adminv1.ResolveInboxItemRequest
	err      error // of ResolveInboxItem
}

func (f *fake) ListInbox(context.Context, *adminv1.ListInboxRequest) (*adminv1.ListInboxResponse, error) {
	return &adminv1.ListInboxResponse{Items: lists.Map(f.items, (*adminv1.GetInboxItemResponse).GetItem)}, nil
}

func (f *fake) GetInboxItem(_ context.Context, req *adminv1.GetInboxItemRequest) (*adminv1.GetInboxItemResponse, error) {
	for _, resp := range f.items {
		if resp.Item.Id == req.Id {
			return proto.CloneOf(resp), nil
		}
	}
	return nil, admin.NoItemError(req.Id)
}

func (f *fake) ResolveInboxItem(_ context.Context, req *adminv1.ResolveInboxItemRequest) (*adminv1.ResolveInboxItemResponse, error) {
	f.resolved = req
	if req.Action == admin.Link && req.Revision == "" {
		change := &adminv1.LinkFieldChange{Field: "title", Value: &adminv1.FieldValue{Text: webtest.Hostile}}
		return &adminv1.ResolveInboxItemResponse{Preview: &adminv1.ChangeLinkResponse{Hash: "previewed", Changes: []*adminv1.LinkFieldChange{change}}}, nil
	}
	return &adminv1.ResolveInboxItemResponse{Resolved: 14}, f.err
}

func (*fake) ListPacts(context.Context, *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	return nil, adminrpc.Unavailablef("", "the list of syncs is not needed")
}

func (*fake) ListConnections(context.Context, *adminv1.ListConnectionsRequest) (*adminv1.ListConnectionsResponse, error) {
	return &adminv1.ListConnectionsResponse{Connections: []*adminv1.ConnectionInfo{{Name: "cloud", Connector: "jira"}}}, nil
}

func (*fake) ListConnectors(context.Context, *adminv1.ListConnectorsRequest) (*adminv1.ListConnectorsResponse, error) {
	return &adminv1.ListConnectorsResponse{Connectors: []*adminv1.ConnectorInfo{{Name: "jira", Auth: []*adminv1.ConnectorAuth{{SecretLabel: "API token"}}}}}, nil
}

// add adds an item with one record, whose texts are hostile.
func (f *fake) add(id string, kind adminv1.InboxItem_Kind, code string, actions ...adminv1.InboxAction) *adminv1.GetInboxItemResponse {
	since, field := timestamppb.New(webtest.Now()), &adminv1.InboxField{Name: "status", Label: "status", Type: string(pact.TypeEnum)}
	system := &adminv1.InboxSystem{Name: "jira", Connection: "cloud", Title: "Jira"}
	record := &adminv1.InboxRecord{
		Id: "r1", Title: webtest.Hostile, Since: since, Field: field, Actions: actions, Waiting: &adminv1.InboxValue{Text: webtest.Hostile},
		Copies: []*adminv1.InboxCopy{{System: system, Key: "7", Number: "IT-7", Present: &adminv1.InboxValue{Text: "In Review"}}},
	}
	resp := &adminv1.GetInboxItemResponse{Revision: "seen", Records: []*adminv1.InboxRecord{record}, Item: &adminv1.InboxItem{
		Id: id, Kind: kind, Severity: adminv1.InboxItem_SEVERITY_ACT, Code: code, Pacts: []string{"tickets"}, Noun: "ticket", Records: 14, Changes: 14, Since: since,
		System: system, Other: &adminv1.InboxSystem{Title: "ServiceNow"}, Field: field, Actions: actions, Message: "the binding has a hold",
	}}
	f.items = append(f.items, resp)
	return resp
}

func serve(t *testing.T) (*fake, *webtest.Client) {
	f, c := &fake{}, webtest.New(t)
	Register(c.Site, &admin.API{InboxServiceClient: f, PactServiceClient: f, SetupServiceClient: f})
	return f, c
}

func TestEmptyInbox(t *testing.T) {
	_, c := serve(t)
	c.Get("/inbox").Want("Nothing needs you", "data-live")
	c.Get("/inbox/gone").Follow().Want("has been resolved")
	c.Post("/inbox/gone", "do", "retry").Follow().Want("resolved already")
}

func TestValueIsPaired(t *testing.T) {
	f, c := serve(t)
	item := f.add("a", adminv1.InboxItem_KIND_CHANGE, "system.invalid", admin.Pair, admin.Retry, admin.Skip, admin.Acknowledge)
	item.Item.Values, item.NextPageToken = []*adminv1.InboxValue{{Text: "Resolved", Key: "resolved", Missing: "Fixed"}}, "next"
	item.Choices = &adminv1.InboxChoices{Values: []*adminv1.ValueChoice{{Value: "3", Label: "Done"}, {Value: "4", Label: "Fixed"}}}
	c.Get("/inbox").Want("Jira no longer has the status “Fixed”", "14 tickets are waiting.", "When ServiceNow says", "Save and retry 14 tickets",
		"IT-7 in Jira still has “In Review”", "Show 9 more", "Skip these changes", "system.invalid").WantNot(`value="4"`)
	c.Viewer().Get("/inbox/a").Want("Only an administrator").WantNot(`name="do"`)
	if r := c.Viewer().Post("/inbox/a", "do", "retry"); r.Status != http.StatusForbidden {
		t.Errorf("a viewer got status %d", r.Status)
	}
	c.Post("/inbox/a", "do", "pair", "key", "resolved").Want("This field is required")
	c.Post("/inbox/a", "do", "skip").Want("incomplete")
	if f.resolved != nil {
		t.Fatalf("an invalid request has resolved %v", f.resolved)
	}
	if c.Post("/inbox/a", "do", "pair", "key", "resolved", "target-0", "3").Follow().Want("Saved. Retrying 14 tickets."); f.resolved.Pairs["resolved"] != "3" {
		t.Errorf("request = %v", f.resolved)
	}
	c.Get("/inbox/a?more=1").Want("Next page")
	item.NextPageToken, item.Choices.ReadOnly = "", "the file cannot be written"
	c.Get("/inbox/a").Want("The file cannot be written.", "Retry 14 tickets").WantNot("Save and retry")
	c.Get("/inbox/a/export").Want("'=cmd", "IT-7 in Jira")
}

func TestDecisionsApplyToWhatWasSeen(t *testing.T) {
	f, c := serve(t)
	f.add("a", adminv1.InboxItem_KIND_APPROVAL, "brake.delete_out", admin.Approve, admin.Reject)
	conflict := f.add("b", adminv1.InboxItem_KIND_CONFLICT, admin.CodeConflictsOpen, admin.Keep).Records[0]
	conflict.Actions, conflict.Revision = []adminv1.InboxAction{admin.Keep, admin.Restore}, "op1"
	conflict.Current = &adminv1.InboxValue{Text: "Done", Author: "Tom", Origin: "Jira"}
	c.Get("/inbox/a").Want("Delete them in ServiceNow too", "Keep them in ServiceNow", `value="seen"`).WantNot("data-live")
	c.Get("/inbox/b").Want("Tom in Jira", "Use this status on both sides", "Keep all current values", `value="op1"`).WantNot("data-live")
	if c.Post("/inbox/b", "do", "restore", "record", "r1", "revision", "op1").Follow().Want("Restored the status."); f.resolved.Revision != "op1" {
		t.Errorf("request = %v", f.resolved)
	}
	f.err = adminrpc.Refusedf(admin.CodeItemChanged, "the item has changed")
	c.Post("/inbox/a", "do", "approve", "revision", "seen").Follow().Want("The item has changed. Check it again.")
}

func TestTokenIsReplaced(t *testing.T) {
	f, c := serve(t)
	f.add("a", adminv1.InboxItem_KIND_CREDENTIALS, admin.CodeAuthFailed, admin.Secret, admin.Retry).Records = nil
	c.Get("/inbox/a").Want("Jira no longer accepts", "API token", "Save and resume")
	c.Viewer().Get("/inbox/a").WantNot("API token")
	f.err = adminrpc.Invalidf("Jira rejects this token")
	if c.Post("/inbox/a", "do", "secret", "secret", "s3cret").Want("Jira rejects this token.").WantNot("s3cret"); f.resolved.Secret != "s3cret" {
		t.Error("the secret was not sent")
	}
}

func TestLinkHasAPreview(t *testing.T) {
	f, c := serve(t)
	item := f.add("a", adminv1.InboxItem_KIND_CHANGE, "create.refused", admin.Retry)
	item.Item.Reason, item.Records[0].Actions = webtest.Hostile, []adminv1.InboxAction{admin.Link, admin.Retry}
	c.Get("/inbox/a").Want("Jira says: “=cmd", "Preview the link")
	c.Post("/inbox/a", "do", "link", "record", "r1", "target", "IT-9").Want("Nothing has changed yet", `value="previewed"`, `value="IT-9"`)
	c.Post("/inbox/a", "do", "link", "record", "r1", "target", "IT-9", "revision", "previewed").Follow().Want("are linked")
	if !slices.Equal(f.resolved.Records, []string{"r1"}) || f.resolved.Target != "IT-9" {
		t.Errorf("request = %v", f.resolved)
	}
}

func TestDiffWords(t *testing.T) {
	a, b := diffWords("the export is very slow since Monday", "the export is very slow since last Friday")
	if want := []part{{"the export is very slow since ", false}, {"Monday", true}}; !slices.Equal(a, want) || len(b) != 2 {
		t.Errorf("got %v and %v", a, b)
	}
}

func TestBothRowsAreKept(t *testing.T) {
	f, c := serve(t)
	item := f.add("a", adminv1.InboxItem_KIND_CHANGE, "key.collision", admin.Mine, admin.Theirs, admin.Both, admin.Retry)
	item.Item.ReusedIds, item.Records[0].Rows = true, []*adminv1.InboxRow{
		{System: item.Item.System, Columns: []*adminv1.InboxColumn{{Name: "customer", Text: "Bob"}, {Name: "note", Text: webtest.Hostile}}},
		{System: item.Item.Other, Columns: []*adminv1.InboxColumn{{Name: "customer", Text: "Ann"}, {Name: "note"}}},
	}
	c.Get("/inbox/a").Want("failover", "In Jira: customer “Bob”", "In ServiceNow: customer “Ann”, note (empty)", `value="both" class="primary"`, "Keep both")
	c.Post("/inbox/a", "do", "both").Want("incomplete")
	if c.Post("/inbox/a", "do", "both", "revision", "seen").Follow().Want("Both sides get both rows."); f.resolved.Action != admin.Both {
		t.Errorf("request = %v", f.resolved)
	}
}

func TestCascadeIsAllowed(t *testing.T) {
	f, c := serve(t)
	item := f.add("a", adminv1.InboxItem_KIND_CHANGE, "record.referenced", admin.Retry, admin.Skip, admin.Always)
	item.Item.ForeignKey, item.Item.Grant = "invoices.customer", "GRANT SELECT ON invoices TO entente"
	c.Get("/inbox/a").Want("in use by invoices.customer", "GRANT SELECT ON invoices TO entente;", "Always allow")
	if c.Post("/inbox/a", "do", "always", "revision", "seen").Follow().Want("Saved."); f.resolved.Action != admin.Always {
		t.Errorf("request = %v", f.resolved)
	}
}
