package mapping

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const hostileName = webtest.Hostile

// formAgent is the agent of acme, which syncs one system with globex.
type formAgent struct {
	adminv1.PactServiceClient
	webtest.Systems
	info *adminv1.PactInfo

	edits []*adminv1.DraftEdit
}

func serveForms(t *testing.T) (*webtest.Client, *formAgent) {
	_, terms, err := builtin.Pact(builtin.Ticket, "tickets", "acme", "globex")
	if err != nil {
		t.Fatal(err)
	}
	f := &formAgent{info: &adminv1.PactInfo{Name: "tickets", Active: &adminv1.PactVersion{Number: 1, Document: terms.Encode(), Members: []string{"acme", "globex"}}}}
	all, option := []string{"both", "send", "receive"}, &adminv1.ValueChoice{Value: hostileName, Label: hostileName}
	f.Drafts = []*adminv1.EditDraftResponse{{
		Mapping: &adminv1.Mapping{System: "desk", Connection: "desk", Pact: "tickets", RecordType: "ticket"}, FileHash: "h", SchemaError: hostileName,
		LocalFields: []*adminv1.LocalField{
			{Name: "prio", Label: "Urgency", Kind: "enum", Options: []*adminv1.ValueChoice{option}}, {Name: "order", Label: "Order", Kind: "text"}, {Name: "tags", Label: hostileName, Kind: "set"},
		},
		Errors: []*adminv1.Problem{{Path: "/fields/title/read", Message: "bad read", Remedy: hostileName}},
		Rules: []*adminv1.FieldRule{
			{
				Field: "priority", Source: "x", Directions: all, LocalFields: []string{"prio"}, OtherKeys: []string{"via"}, OfferedKeys: []string{"unmapped", "default", "with"},
				Send: []*adminv1.ValueRow{{From: option}}, Receive: []*adminv1.ValueRow{{From: &adminv1.ValueChoice{Value: "low"}}},
				Constants: []*adminv1.DraftConstant{{When: "low", LocalField: "order", Value: hostileName}},
			},
			{Field: "title", Source: "x", Directions: all, LocalFields: []string{"title"}, OfferedKeys: []string{"numbered"}},
			{Field: "assignee", Source: "x", Directions: all, LocalFields: []string{"owner"}, OfferedKeys: []string{"unmapped", "fallback"}},
			{Field: "comments", Collection: true, Source: "x", Directions: all, LocalFields: []string{"comments"}, OfferedKeys: []string{"send_internal", "as_author"}},
			{Field: "description", Source: hostileName, Custom: true, Directions: all},
			{Field: "labels", Directions: all, Suggestion: "tags", SuggestionReason: hostileName, CompatibleFields: []string{"tags"}},
		},
	}}
	c := webtest.New(t)
	Register(c.Site, &admin.API{PactServiceClient: f, MappingServiceClient: f, SetupServiceClient: f})
	return c, f
}

func (f *formAgent) ListPacts(context.Context, *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	return &adminv1.ListPactsResponse{Pacts: []*adminv1.PactInfo{f.info}, Self: &adminv1.PactAgent{Site: "acme"}}, nil
}

func (f *formAgent) GetPact(context.Context, *adminv1.GetPactRequest) (*adminv1.GetPactResponse, error) {
	return &adminv1.GetPactResponse{Pact: f.info, Self: &adminv1.PactAgent{Site: "acme"}}, nil
}

func (f *formAgent) EditDraft(ctx context.Context, req *adminv1.EditDraftRequest) (*adminv1.EditDraftResponse, error) {
	f.edits = req.Edits
	return f.Systems.EditDraft(ctx, req)
}

func (*formAgent) Propose(context.Context, *adminv1.ProposeRequest) (*adminv1.ProposeResponse, error) {
	return nil, bindingfile.ErrStale()
}

func (f *formAgent) Apply(_ context.Context, req *adminv1.ApplyRequest) (*adminv1.ApplyResponse, error) {
	f.Saved = append(f.Saved, req.Change)
	return &adminv1.ApplyResponse{Proposal: &adminv1.Proposal{WaitingFor: []string{"globex"}}}, nil
}

func TestFormPages(t *testing.T) {
	c, f := serveForms(t)
	for field, want := range map[string]string{
		"priority": "status changes follow the workflow", "title": "Bad read.", "assignee": "Each side keeps its own person",
		"comments": "Also send internal entries", "description": "This rule is kept as it is", "labels": "Accept the suggestion for desk",
	} {
		path := "/syncs/tickets/fields/edit?field=" + field
		c.Get(path).Want(want, `id="save"`)
		c.Viewer().Get(path).Want(`<fieldset class="stack" disabled>`).WantNot(`id="save"`, "/fields/option", "/fields/value")
	}
	c.Get("/syncs/tickets/fields/edit?field=other").Want("no such field")
	c.Get("/syncs/tickets/fields/value?field=priority").Want("Add a value to Priority", "Propose to globex")
	for _, form := range []string{"new", "value", "edit", "option"} {
		if status := c.Viewer().Post("/syncs/tickets/fields/" + form + "?field=priority").Status; status != http.StatusForbidden {
			t.Errorf("%s: a viewer got status %d", form, status)
		}
	}
	f.Drafts[0].Mapping.ReadOnly = hostileName
	for _, form := range []string{"new", "edit?field=title"} {
		c.Get("/syncs/tickets/fields/"+form).Want("cannot be changed here").WantNot(`id="save"`, "/fields/option")
	}
}

func TestNotesAboutTheStatusLeadToItsForm(t *testing.T) {
	c, f := serveForms(t)
	_, terms, err := builtin.PactWith(builtin.Ticket, []string{"status_name"}, "tickets", "acme", "globex")
	if err != nil {
		t.Fatal(err)
	}
	f.info.Active.Document, f.Drafts[0].Notes = terms.Encode(), []*adminv1.DraftNote{{Field: "status_name"}}
	c.Get("/syncs/tickets/fields/edit?field=status_name").Follow().Want("<h1>Status</h1>")
}

func TestNewFieldSuggestsValuesOfTheSameName(t *testing.T) {
	c, f := serveForms(t)
	_, terms, err := builtin.Pact(builtin.Ticket, "tickets", "acme")
	if err != nil {
		t.Fatal(err)
	}
	f.info.Active.Document, f.info.Active.Members, f.Drafts = terms.Encode(), []string{"acme"}, nil
	row := func(from, to string) *adminv1.ValueRow {
		return &adminv1.ValueRow{From: &adminv1.ValueChoice{Value: from, Label: from}, To: to}
	}
	for system, values := range map[string][2]string{"desk": {"resolved", "rejected"}, "team": {"Closed", "Rejected"}} {
		f.Drafts = append(f.Drafts, &adminv1.EditDraftResponse{
			Mapping: &adminv1.Mapping{System: system, Connection: system, Pact: "tickets", RecordType: "ticket"},
			Rules: []*adminv1.FieldRule{{
				Field: "status", Source: "x", Directions: []string{"both"}, LocalFields: []string{"status"},
				Send: []*adminv1.ValueRow{row(values[0], "done"), row(values[1], "done")}, Receive: []*adminv1.ValueRow{row("done", values[0])},
			}},
		})
	}
	const path = "/syncs/tickets/fields/edit?field=status"
	c.Get(path).Want(`value="Rejected" selected`, `value="rejected" selected`)
	for _, d := range f.Drafts {
		d.FileSource = "fields:\n  status: status\n"
	}
	c.Get(path).WantNot(`value="Rejected" selected`, `value="rejected" selected`)
}

func TestOnlyChangedFormControlsAreEdits(t *testing.T) {
	c, f := serveForms(t)
	form := []string{"source/desk", "draft", "hash/desk", "h", "local/desk", "comments", "flow/0", "both"}
	if c.Post("/syncs/tickets/fields/edit?field=comments", form...); len(f.edits) > 0 {
		t.Errorf("got %v for an unchanged form", f.edits)
	}
	check := func(want string, pairs ...string) {
		t.Helper()
		c.Post("/syncs/tickets/fields/edit?field=comments", append(pairs, form...)...)
		if len(f.edits) != 1 || f.edits[0].Key != "send_internal" || f.edits[0].Value != want {
			t.Errorf("got %v, want send_internal to be %q", f.edits, want)
		}
	}
	check("true", "key/desk/send_internal", "true")
	f.Drafts[0].Rules[3].Keys = map[string]string{"send_internal": "true"}
	check("")
	c.Post("/syncs/tickets/fields/edit?field=comments", "hash/desk", "older", "save", "true").Want("was changed in the meantime")
}

func TestFormsSendFieldEdits(t *testing.T) {
	c, f := serveForms(t)
	const path = "/syncs/tickets/fields/new?back=%2Fsyncs%2Ftickets%2Ffields%3Fsetup%3D1"
	c.Post(path, "field.0", "prio", "save", "true").Want("Choose a field")
	if to := c.Post(path, "field.0", "order", "save", "true").Header.Get("Location"); to != "/syncs/tickets/fields?setup=1" || len(f.Saved) != 1 {
		t.Fatalf("got %d proposals, and a redirect to %q", len(f.Saved), to)
	}
	c.Post("/syncs/tickets/fields/option?field=comments", "system", "desk", "key", "as_author").Follow().Want("Proposed the change to globex")
	if added, option := f.Saved[0].Fields[0], f.Saved[1].Fields[0]; added.Choices[0].Value != "order" || option.Field != "comments" || option.Key != "as_author" {
		t.Errorf("applied %v", f.Saved)
	}
	f.info.Proposals = []*adminv1.PactVersion{{Proposer: "globex"}}
	c.Get(path).Want("waiting for an answer").WantNot(`id="save"`)
}

func TestReviewUsesTheConsolesWords(t *testing.T) {
	n := names.New("acme", []*adminv1.PactInfo{{Name: "bugs"}}, []*adminv1.Mapping{{System: "rt", Connection: "rt", Pact: "bugs"}}, []*adminv1.ConnectionInfo{{Name: "rt", Title: "Request Tracker"}})
	got := (&editor{EditDraftResponse: &adminv1.EditDraftResponse{Rules: []*adminv1.FieldRule{{
		Field: "status", Type: "enum", PactValues: []string{"open"}, Keys: map[string]string{"unmapped": "hold"},
		Receive: []*adminv1.ValueRow{{From: &adminv1.ValueChoice{Value: "open/rt/stalled"}}},
	}}}}).settings(n)
	for _, want := range []setting{{"Status", "If a value is not mapped", "Send it to the inbox"}, {"Status", "Receive “stalled” from Request Tracker as", ""}} {
		if !slices.Contains(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestExplainUnfit(t *testing.T) {
	column := &fieldtable.Column{Draft: &adminv1.EditDraftResponse{LocalFields: []*adminv1.LocalField{{Name: "cost", Label: "cost", Kind: "text"}}}}
	for rule, want := range map[*adminv1.FieldRule]string{
		{Field: "cost", Type: "decimal"}:                                  "its type is text, and the sync needs decimal",
		{Field: "due", Type: "date"}:                                      "None of your fields fits",
		{Field: "notes", Type: "comments", Collection: true}:              "has no comments",
		{Field: "cost", Type: "text", CompatibleFields: []string{"cost"}}: "",
	} {
		if got := explainUnfit(fieldtable.Cell{Column: column, Rule: rule}); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%v: got %q, want %q", rule, got, want)
		}
	}
}
