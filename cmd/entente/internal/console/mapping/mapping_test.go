package mapping

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web/webtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const hostile = webtest.Hostile

type fake struct {
	adminv1.MappingServiceClient
	adminv1.BindingServiceClient
	mappings []*adminv1.Mapping
	errors   []*adminv1.ConfigFinding
	plan     *adminv1.Plan
	planErr  error

	edits   []*adminv1.DraftEdit
	saved   []*adminv1.SaveDraftRequest
	started []*adminv1.StartPlanRequest
}

func serve(t *testing.T) (*webtest.Client, *fake) {
	c, f := webtest.New(t), &fake{plan: &adminv1.Plan{Id: "p", State: adminv1.Plan_STATE_RUNNING, Done: 1, Total: 2}}
	f.mappings = []*adminv1.Mapping{{System: "desk", Pact: "tickets", RecordType: "ticket", Scope: map[string]string{"project": hostile}, Version: 2, NeedsPlan: true, TotalFields: 3}}
	Register(c.Site, &admin.API{MappingServiceClient: f, BindingServiceClient: f})
	return c, f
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
	return resp, nil
}

func (*fake) PreviewDraft(_ context.Context, req *adminv1.PreviewDraftRequest) (*adminv1.PreviewDraftResponse, error) {
	if req.Record == "gone" {
		return nil, adminrpc.Errorf(adminrpc.NotFound, "admin.not_found", "no such record")
	}
	if sharing, ok := adminv1.PreviewDraftResponse_Sharing_value[req.Record]; ok {
		return &adminv1.PreviewDraftResponse{Record: "T-1", Matches: true, Sharing: adminv1.PreviewDraftResponse_Sharing(sharing)}, nil
	}
	return &adminv1.PreviewDraftResponse{Record: "T-1", Examples: []string{hostile}, Matches: true, Fields: []*adminv1.FieldPreview{
		{Field: "priority", Sends: true, Receives: true, Local: hostile, SendProblem: hostile, Received: req.Received["priority"], Written: hostile},
		{Field: "assignee", Sends: true, Local: "5b10a28"},
	}}, nil
}

func (f *fake) SaveDraft(_ context.Context, req *adminv1.SaveDraftRequest) (*adminv1.SaveDraftResponse, error) {
	f.saved = append(f.saved, req)
	return &adminv1.SaveDraftResponse{}, nil
}

func (f *fake) StartPlan(_ context.Context, req *adminv1.StartPlanRequest) (*adminv1.StartPlanResponse, error) {
	if f.started = append(f.started, req); f.planErr != nil {
		return nil, f.planErr
	}
	return &adminv1.StartPlanResponse{Plan: f.plan}, nil
}

func (f *fake) GetPlan(context.Context, *adminv1.GetPlanRequest) (*adminv1.GetPlanResponse, error) {
	return &adminv1.GetPlanResponse{Plan: f.plan}, nil
}

func (*fake) ListBindings(context.Context, *adminv1.ListBindingsRequest) (*adminv1.ListBindingsResponse, error) {
	return &adminv1.ListBindingsResponse{Versions: []*adminv1.BindingVersion{
		{System: "desk", Number: 1, Source: "first\n"}, {System: "desk", Number: 2, Active: true, Source: hostile, By: hostile, Reason: hostile},
	}}, nil
}

func TestPages(t *testing.T) {
	c, f := serve(t)
	f.errors = []*adminv1.ConfigFinding{{Path: "/fields/title/read", Message: "bad read", Suggestion: hostile}, {Path: "/brakes", Line: 7, Message: "bad brake"}}
	for path, want := range map[string]string{
		"":                               "0 of 3 mapped",
		"/desk":                          "Accept the suggestion for Labels",
		"/desk?field=priority":           "1 value not mapped",
		"/desk?field=priority&value=New": `value="New"`,
		"/desk?field=assignee":           "No person is sent, because the person cannot be identified",
		"/desk?field=labels":             "If a person is not found, each side keeps its own",
		"/desk?field=title":              "Bad read.",
		"/desk?field=comments":           "Entries to send",
		"/desk?field=address":            "This rule is kept as it is",
		"/desk?mode=expression":          "Bad brake.",
		"/desk?tab=yaml":                 "Line 7, column 0: Bad brake.",
		"/desk?way=receive":              "Incoming Priority",
		"/desk?record=gone":              "The preview returns when",
		"/desk/history":                  "Removed: − first",
		"/desk/history?version=1":        "Roll back to version 1",
		"/other/history":                 "No versions",
	} {
		c.Get("/mappings" + path).Want(want)
		c.Viewer().Get("/mappings"+path).WantNot("Review changes", "Roll back", "Accept")
	}
	f.mappings = nil
	c.Get("/mappings").Want("No mappings yet")
}

func TestReadOnlyMappingHasNoChanges(t *testing.T) {
	c, f := serve(t)
	f.mappings[0].ReadOnly = hostile
	for _, path := range []string{"", "?tab=yaml", "?setup=1", "/history?version=1"} {
		c.Get("/mappings/desk"+path).Want("cannot be changed here").WantNot(`id="submit"`, "Roll back", "Accept")
	}
}

func TestOnlyChangedControlsAreEdits(t *testing.T) {
	c, f := serve(t)
	send, key := editName(adminv1.DraftEdit_KIND_SEND_VALUE, "priority", "a/b %"), editName(adminv1.DraftEdit_KIND_RULE_KEY, "title", "read")
	c.Post("/mappings/desk", "source", "old\n", "hash", "h", send, "high", "was:"+send, "", key, "a\r\nb", "was:"+key, "a\nb",
		"field.0", "prio", "was:field.0", "prio", "field.1", "tags", "was:field.1", "tags", "value.1", "x", "was:value.1", "x", "field.2", "",
		"action", "remove=0", "action", "accept=labels")
	want := &adminv1.EditDraftRequest{Edits: []*adminv1.DraftEdit{
		{Kind: adminv1.DraftEdit_KIND_SEND_VALUE, Field: "priority", Key: "a/b %", Value: "high"},
		{Kind: adminv1.DraftEdit_KIND_CONDITIONS, Trigger: &adminv1.Trigger{
			Conditions: []*adminv1.TriggerCondition{{Field: "tags", Operator: adminv1.TriggerCondition_OPERATOR_IS, Value: "x"}},
		}},
		{Kind: adminv1.DraftEdit_KIND_ACCEPT_SUGGESTION, Field: "labels"},
	}}
	if got := (&adminv1.EditDraftRequest{Edits: f.edits}); !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestReview(t *testing.T) {
	c, f := serve(t)
	post := func(pairs ...string) *webtest.Result {
		return c.Post("/mappings/desk/review", append(pairs, "source", "my draft\n", "hash", "h")...)
	}
	post("hash", "older").Want("changed elsewhere", "my draft")
	if post("step", "apply").Status != http.StatusBadRequest || c.Viewer().Post("/mappings/desk/review").Status != http.StatusForbidden || len(f.started) > 0 {
		t.Fatalf("started %v without a current file, a review or an administrator", f.started)
	}
	post().Want("Added: + my draft", "1 of 2 records", "as Not set Very high", "All records Tags include “", "” or ")
	f.plan = &adminv1.Plan{State: adminv1.Plan_STATE_STALE, Hash: "impact", Paused: true, Outcome: &adminv1.PlanOutcome{Effects: []*adminv1.PlanEffect{{
		Action: &adminv1.PlanAction{Kind: "edited"}, Count: 1200,
		Examples: []*adminv1.PlanExample{{Key: hostile, From: &adminv1.FieldValue{}, To: &adminv1.FieldValue{Text: hostile}}},
	}}}}
	post("step", "apply", "impact", "seen").Want("Nothing was applied", "Sent to the other sites", "1,200", `value="impact"`)
	want := &adminv1.StartPlanRequest{System: "desk", Source: "my draft\n", FileHash: "h", Apply: true, Hash: "seen"}
	if !proto.Equal(f.started[1], want) {
		t.Errorf("got %v, want %v", f.started[1], want)
	}
	f.plan = &adminv1.Plan{State: adminv1.Plan_STATE_FAILED, Error: hostile}
	post("step", "status").Want("Nothing was changed", "my draft")
	f.plan = &adminv1.Plan{State: adminv1.Plan_STATE_APPLIED, Version: 3}
	post("step", "status").Follow().Want("Version 3 is active")
	f.planErr = adminrpc.Errorf(adminrpc.Refused, "plan.running", "busy")
	c.Post("/mappings/desk/review", "version", "1").Want("Added: + first", "Stop the other check")
}

func TestSetupLeadsThroughItsRecordTypes(t *testing.T) {
	c, f := serve(t)
	f.mappings = []*adminv1.Mapping{
		{System: "customers", Pact: "shop"}, {System: "desk", Pact: "tickets"}, {System: "live", Pact: "shop", NeedsPlan: true}, {System: "orders", Pact: "shop", Stopped: true},
	}
	c.Get("/mappings/orders?setup=1").Want("Setup steps", "Continue")
	for _, step := range []struct{ path, source, next string }{
		{"/mappings/orders/save?setup=1", "new\n", "/mappings/customers?first=orders&setup=1"},
		{"/mappings/customers/save?first=orders&setup=1", "old\n", "/setup/preview?system=orders"},
	} {
		if got := c.Post(step.path, "source", step.source, "hash", "h").Header.Get("Location"); got != step.next {
			t.Errorf("%s leads to %q, want %q", step.path, got, step.next)
		}
	}
	if len(f.saved) != 1 || f.saved[0].System != "orders" {
		t.Errorf("saved %v, want only the changed draft", f.saved)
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

func TestExplainUnfit(t *testing.T) {
	e := &editor{EditDraftResponse: &adminv1.EditDraftResponse{LocalFields: []*adminv1.LocalField{{Name: "cost", Label: "cost", Kind: "text"}}}}
	for rule, want := range map[*adminv1.FieldRule]string{
		{Field: "cost", Type: "decimal"}:                                  "its type is text, and the pact needs decimal",
		{Field: "due", Type: "date"}:                                      "None of your fields fits",
		{Field: "notes", Type: "comments", Collection: true}:              "has no comments",
		{Field: "cost", Type: "text", CompatibleFields: []string{"cost"}}: "",
	} {
		if got := e.explainUnfit(rule); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%v: got %q, want %q", rule, got, want)
		}
	}
}

func TestCheckBoxSetsAndClearsSendInternal(t *testing.T) {
	c, f := serve(t)
	name := editName(adminv1.DraftEdit_KIND_RULE_KEY, "comments", "send_internal")
	for want, fields := range map[string][]string{"true": {name, "true", name, "", "was:" + name, ""}, "": {name, "", "was:" + name, "true"}} {
		page := c.Post("/mappings/desk", append(fields, "source", "old\n", "hash", "h", "field", "comments")...)
		if len(f.edits) != 1 || f.edits[0].Value != want {
			t.Errorf("got the edits %v, want the value %q", f.edits, want)
		}
		page.Want("Also send internal entries")
	}
}
