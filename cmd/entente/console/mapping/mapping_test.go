package mapping

import (
	"context"
	"net/http"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const hostile = webtest.Hostile

type fake struct {
	webtest.Systems
	adminv1.PactServiceClient
	adminv1.BindingServiceClient
	adminv1.ScanServiceClient
	mappings []*adminv1.Mapping
	errors   []*adminv1.Problem
	plan     *adminv1.Scan
	planErr  error

	edits []*adminv1.DraftEdit
}

func serve(t *testing.T) (*webtest.Client, *fake) {
	c, f := webtest.New(t), &fake{plan: &adminv1.Scan{Id: "p", State: adminv1.Scan_STATE_RUNNING, Done: 1, Total: 2}}
	f.mappings = []*adminv1.Mapping{{System: "desk", Connection: "desk", Connector: "jira", Pact: "tickets", RecordType: "ticket", Scope: map[string]string{"project": hostile}, Version: 2, NeedsPlan: true}}
	Register(c.Site, &admin.API{MappingServiceClient: f, BindingServiceClient: f, ScanServiceClient: f, PactServiceClient: f, SetupServiceClient: f})
	return c, f
}

func (*fake) ListPacts(context.Context, *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	return &adminv1.ListPactsResponse{Pacts: []*adminv1.PactInfo{{Name: "tickets"}}}, nil
}

func (*fake) ListConnectors(context.Context, *adminv1.ListConnectorsRequest) (*adminv1.ListConnectorsResponse, error) {
	return &adminv1.ListConnectorsResponse{Connectors: []*adminv1.ConnectorInfo{{Name: "jira", Scope: []*adminv1.ConnectorSetting{{Key: "project"}}}}}, nil
}

func (*fake) ListScopes(context.Context, *adminv1.ListScopesRequest) (*adminv1.ListScopesResponse, error) {
	return &adminv1.ListScopesResponse{Scopes: []*adminv1.ScopeChoice{{Value: "SUP", Title: "Support"}}}, nil
}

func (f *fake) ListMappings(context.Context, *adminv1.ListMappingsRequest) (*adminv1.ListMappingsResponse, error) {
	return &adminv1.ListMappingsResponse{Mappings: f.mappings}, nil
}

func (f *fake) EditDraft(_ context.Context, req *adminv1.EditDraftRequest) (*adminv1.EditDraftResponse, error) {
	f.edits = req.Edits
	both, option := []string{"both"}, &adminv1.ValueChoice{Value: hostile, Label: hostile}
	resp := &adminv1.EditDraftResponse{
		Source: "old\n", FileSource: "old\n", FileHash: "h", Errors: f.errors, SchemaError: hostile, CreateValues: map[string]string{"tags": hostile},
		LocalFields: []*adminv1.LocalField{{Name: "prio", Label: hostile, Kind: "enum", Options: []*adminv1.ValueChoice{option}}, {Name: "tags", Label: "Tags", Kind: "set"}},
		Trigger: &adminv1.Trigger{Conditions: []*adminv1.TriggerCondition{
			{Field: "tags", Operator: adminv1.TriggerCondition_OPERATOR_IS, Value: hostile}, {Field: "prio", Operator: adminv1.TriggerCondition_OPERATOR_EMPTY},
		}},
		Accept: &adminv1.Trigger{Expression: hostile, Custom: true}, Switches: map[string]bool{"manual": true}, RouteKeys: []string{"project"},
		SharedFields: []*adminv1.LocalField{{Name: "priority", Kind: "enum", Options: []*adminv1.ValueChoice{option}}},
		Routes:       []*adminv1.DraftRoute{{When: &adminv1.Trigger{}, Scope: map[string]string{"project": hostile}, Set: map[string]string{"prio": hostile}}},
		Notes:        []*adminv1.DraftNote{{Field: "priority", To: []string{hostile}, Text: hostile}},
		Rules: []*adminv1.FieldRule{
			{
				Field: "priority", Type: "enum", Source: "x", Directions: []string{"both", "send"}, LocalFields: []string{"prio"}, PactValues: []string{hostile}, OtherKeys: []string{"with"},
				Send: []*adminv1.ValueRow{{From: option}}, Receive: []*adminv1.ValueRow{{From: option, To: hostile}},
			},
			{Field: "title", Type: "text", Source: "x", Directions: both, LocalFields: []string{"title"}, Keys: map[string]string{"read": hostile}},
			{Field: "assignee", Type: "person", Source: "x", Directions: both, LocalFields: []string{"owner"}},
			{Field: "comments", Collection: true, Source: "x", Directions: both, LocalFields: []string{"comments"}},
			{Field: "address", Source: hostile, Custom: true, Directions: both},
			{Field: "labels", Directions: both, Suggestion: "tags", SuggestionReason: hostile},
		},
	}
	for _, m := range f.mappings {
		if m.System == req.System {
			resp.Mapping = m
		}
	}
	if req.Source != nil {
		resp.Source = *req.Source
	}
	if resp.Source == "my draft\n" {
		resp.Rules[0].Send[0].To, resp.Trigger.Any, resp.Trigger.Expression = "very_high", true, "any"
	}
	if req.Preview.GetRecord() == "gone" {
		resp.PreviewError = "no such record"
	} else if req.Preview != nil {
		resp.Preview = previewOf(req.Preview)
	}
	return resp, nil
}

func previewOf(req *adminv1.PreviewQuery) *adminv1.RecordPreview {
	if sharing, ok := adminv1.RecordPreview_Sharing_value[req.Record]; ok {
		return &adminv1.RecordPreview{Record: "T-1", Matches: true, Sharing: adminv1.RecordPreview_Sharing(sharing)}
	}
	return &adminv1.RecordPreview{Record: "3", Examples: map[string]string{hostile: hostile}, Title: hostile, Matches: true, Fields: []*adminv1.FieldPreview{
		{Field: "priority", Sends: true, Receives: true, Local: hostile, SendProblem: hostile, Received: req.Received["priority"], Written: hostile},
		{Field: "assignee", Sends: true, Local: "5b10a28"},
	}}
}

func (f *fake) Propose(_ context.Context, req *adminv1.ProposeRequest) (*adminv1.ProposeResponse, error) {
	p := &adminv1.Proposal{Revision: "r"}
	for _, e := range req.Change.Bindings {
		if e.FileHash == "older" {
			return nil, bindingfile.ErrStale()
		}
		p.Bindings = append(p.Bindings, &adminv1.Proposal_Text{Name: e.System, Before: "old\n", After: e.GetSource()})
		if f.mappings[0].NeedsPlan {
			p.Plans = append(p.Plans, f.plan)
		}
	}
	return &adminv1.ProposeResponse{Proposal: p}, f.planErr
}

func (f *fake) ListScans(context.Context, *adminv1.ListScansRequest) (*adminv1.ListScansResponse, error) {
	return &adminv1.ListScansResponse{Scans: []*adminv1.Scan{f.plan}}, nil
}

func (*fake) SetScanState(context.Context, *adminv1.SetScanStateRequest) (*adminv1.SetScanStateResponse, error) {
	return &adminv1.SetScanStateResponse{}, nil
}

func (*fake) ListBindings(context.Context, *adminv1.ListBindingsRequest) (*adminv1.ListBindingsResponse, error) {
	return &adminv1.ListBindingsResponse{Versions: []*adminv1.BindingVersion{
		{System: "desk", Number: 1, Source: "first\n"}, {System: "desk", Number: 2, Active: true, Source: hostile, By: hostile, Reason: hostile},
	}}, nil
}

func TestPages(t *testing.T) {
	c, f := serve(t)
	f.errors = []*adminv1.Problem{{Path: "/fields/title/read", Message: "bad read", Remedy: hostile}, {Path: "/brakes", Line: 7, Message: "bad limit"}}
	for path, want := range map[string]string{
		"/desk":                   "Ticket #3 would be shared",
		"/desk?tab=":              "No person is sent, because the person cannot be identified",
		"/desk?tab=other":         "Share a record only on request",
		"/desk?tab=receive":       "You can change this expression in the YAML view",
		"/desk?tab=routes":        `<option value="SUP">Support`,
		"/desk?tab=notes":         "Note 1: text",
		"/desk?mode=expression":   "Bad limit.",
		"/desk?tab=yaml":          "Line 7, column 0: Bad limit.",
		"/desk?way=receive":       "Incoming Priority",
		"/desk?record=gone":       "The preview returns when",
		"/desk/history":           "Removed: − first",
		"/desk/history?version=1": "Roll back to version 1",
		"/other/history":          "No versions",
	} {
		c.Get("/mappings" + path).Want(want)
		c.Viewer().Get("/mappings"+path).WantNot("Review changes", "Roll back", "remove=")
	}
	if to := c.Get("/mappings/desk?field=priority&value=New").Header.Get("Location"); to != "/syncs/tickets/fields/edit?field=priority&type=ticket" {
		t.Errorf("the link of a hold leads to %q", to)
	}
}

func TestReadOnlyMappingHasNoChanges(t *testing.T) {
	c, f := serve(t)
	f.mappings[0].ReadOnly = hostile
	for _, path := range []string{"", "?tab=yaml", "?tab=routes", "?tab=notes", "/history?version=1"} {
		c.Get("/mappings/desk"+path).Want("cannot be changed here").WantNot(`id="submit"`, "Roll back", "remove=")
	}
}

func TestOnlyChangedControlsAreEdits(t *testing.T) {
	c, f := serve(t)
	create, manual := editName(adminv1.DraftEdit_KIND_CREATE_VALUE, "a/b %"), editName(adminv1.DraftEdit_KIND_SWITCH, "manual")
	match, same := editName(adminv1.DraftEdit_KIND_MATCH, ""), func(name, value string) []string { return []string{name, value, "was:" + name, value} }
	c.Post("/mappings/desk", slices.Concat(
		[]string{"source", "old\n", "hash", "h", create, "high", "was:" + create, "", match, "a\r\nb", "was:" + match, "a\nb", manual, "true", manual, "", "was:" + manual, ""},
		same("match.field.0", "prio"), same("match.field.1", "tags"), same("match.value.1", "x"), same("match.field.2", ""), []string{"action", "remove=match.0"},
		same("accept.field.0", "priority"), same("note0.field", "priority"),
		same("route0.scope.project", "A"), same("route1.scope.project", "B"), same("route1.expression", "custom"), same("route2.scope.project", ""), []string{"action", "remove=route0."},
	)...)
	want := &adminv1.EditDraftRequest{Edits: []*adminv1.DraftEdit{
		{Kind: adminv1.DraftEdit_KIND_SWITCH, Key: "manual", Value: "true"},
		{Kind: adminv1.DraftEdit_KIND_CREATE_VALUE, Key: "a/b %", Value: "high"},
		{Kind: adminv1.DraftEdit_KIND_CONDITIONS, Trigger: &adminv1.Trigger{
			Conditions: []*adminv1.TriggerCondition{{Field: "tags", Operator: adminv1.TriggerCondition_OPERATOR_IS, Value: "x"}},
		}},
		{Kind: adminv1.DraftEdit_KIND_ROUTES, Routes: []*adminv1.DraftRoute{{When: &adminv1.Trigger{Custom: true, Expression: "custom"}, Scope: map[string]string{"project": "B"}}}},
	}}
	if got := (&adminv1.EditDraftRequest{Edits: f.edits}); !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestReview(t *testing.T) {
	c, f := serve(t)
	post := func(confirmed string, pairs ...string) *webtest.Result {
		change := `{"bindings": [{"system": "desk", "source": "my draft\n"}], "revision": "r", "confirmed": "` + confirmed + `"}`
		return c.Post("/mappings/desk/review", append(pairs, "change", change, "plan", "p", "step", "status")...)
	}
	c.Post("/mappings/desk/save", "source", "my draft\n", "hash", "older").Want("changed elsewhere", "my draft")
	if c.Post("/mappings/desk/review", "step", "apply").Status != http.StatusBadRequest || c.Viewer().Post("/mappings/desk/review").Status != http.StatusForbidden {
		t.Fatal("continued without a review or an administrator")
	}
	c.Post("/mappings/desk/save", "source", "my draft\n", "hash", "h").Want("Added: + my draft", "1 of 2 records", "as Not set Very high", "All records Tags include “", "” or ")
	c.Post("/mappings/desk/rollback", "version", "1").Want("Added: + first", "back to version 1")
	post("", "step", "apply", "impact", "seen").Want("Checking that the effect is still the same")

	done := &adminv1.Scan{State: adminv1.Scan_STATE_DONE, Hash: "impact", Paused: true, Outcome: &adminv1.PlanOutcome{Effects: []*adminv1.PlanEffect{{
		Action: &adminv1.PlanAction{Kind: "edited"}, Count: 1200,
		Examples: []*adminv1.PlanExample{{Key: hostile, From: &adminv1.FieldValue{}, To: &adminv1.FieldValue{Text: hostile}}},
	}}}}
	f.plan = &adminv1.Scan{State: adminv1.Scan_STATE_FAILED, ErrorMessage: hostile}
	post("impact").Want("Nothing was changed", "my draft")
	f.plan = done
	if post("seen").Want("Nothing was applied", "Sent to the other sides", "1,200", `value="impact"`); len(f.Saved) > 0 {
		t.Fatalf("applied %v without a confirmation of its effect", f.Saved)
	}
	if post("impact").Follow().Want("Saved the change"); len(f.Saved) != 1 || f.Saved[0].Revision != "r" {
		t.Errorf("applied %v", f.Saved)
	}
	f.planErr = adminrpc.Errorf(adminrpc.Refused, "plan.running", "busy")
	c.Post("/mappings/desk/rollback", "version", "1").Want("Stop the other check")
}

func TestSavingReturnsToTheWizard(t *testing.T) {
	c, f := serve(t)
	f.mappings[0].NeedsPlan = false
	const query = "?back=%2Fsyncs%2Ftickets%2Ffields%3Fsetup%3D1"
	c.Get("/mappings/desk" + query).Want("/mappings/desk/save" + query)
	for _, source := range []string{"new\n", "old\n"} {
		if got := c.Post("/mappings/desk/save"+query, "source", source, "hash", "h").Header.Get("Location"); got != "/syncs/tickets/fields?setup=1" {
			t.Errorf("saving leads to %q", got)
		}
	}
	if got := f.Saved[0].Bindings[0]; got.GetSource() != "new\n" || got.FileHash != "h" {
		t.Errorf("saved %v", got)
	}
}

// The form of a field may change two systems. Only a change that alters records waits for the user.
func TestReviewOfSeveralSystems(t *testing.T) {
	c, f := serve(t)
	post := func(step string) *webtest.Result {
		return c.Post("/mappings/desk/review", "step", step, "plan", "p1", "plan", "p2", "change", `{"bindings": [{"system": "desk"}, {"system": "jira"}]}`, "done", "/mappings/desk")
	}
	for _, outcome := range []*adminv1.PlanOutcome{{Effects: []*adminv1.PlanEffect{{Action: &adminv1.PlanAction{Kind: "edited"}}}}, {Busy: 1}} {
		f.plan = &adminv1.Scan{State: adminv1.Scan_STATE_DONE, Hash: "impact", Outcome: outcome}
		post("status").Want("Apply changes")
	}
	if post("leave").Follow().Want("The change was not made.", "notice warn"); len(f.Saved) > 0 {
		t.Fatalf("applied a change that may alter records: %v", f.Saved)
	}
	f.plan.Outcome.Busy = 0
	if post("status").Follow().Want("Saved the change"); len(f.Saved) != 1 || len(f.Saved[0].Bindings) != 2 {
		t.Errorf("applied %v, want one change of both systems", f.Saved)
	}
}

// Each plan has the other system's present rules, so none finds the records that get the new pairs.
func TestNewPairsAreReviewedAlthoughThePlansFindNothing(t *testing.T) {
	c, f := serve(t)
	f.plan = &adminv1.Scan{State: adminv1.Scan_STATE_DONE, Hash: "impact", Outcome: &adminv1.PlanOutcome{}}
	c.Post("/mappings/desk/review", "step", "status", "plan", "p1", "change", `{"bindings": [{"system": "desk"}]}`, "done", "/mappings/desk", "partial", "true").
		Want("Apply changes", "existing records get the values", `name="partial"`).WantNot("No record changes now")
	if len(f.Saved) > 0 {
		t.Errorf("applied %v without a review", f.Saved)
	}
}

func TestPreviewCallsOnlySharedRecordsShared(t *testing.T) {
	c, _ := serve(t)
	c.Get("/mappings/desk?record=SHARING_SHARED").Want("T-1 is shared")
	for sharing, want := range map[string]string{
		"UNSPECIFIED": "T-1 would be shared", "AWAITS_REQUEST": "only on request", "AWAITS_BACKFILL": "before the sync began", "ENDED": "T-1 is no longer shared",
	} {
		c.Get("/mappings/desk?record=SHARING_" + sharing).Want(want).WantNot("T-1 is shared")
	}
}
