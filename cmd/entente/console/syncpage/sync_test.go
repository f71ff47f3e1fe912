package syncpage

import (
	"context"
	"net/http"
	"net/url"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

func jiraSystem() webtest.Systems {
	row := func(from, to string) *adminv1.ValueRow {
		return &adminv1.ValueRow{From: &adminv1.ValueChoice{Value: from, Label: from}, To: to}
	}
	return webtest.Systems{
		Connections: []*adminv1.ConnectionInfo{{Name: "cloud", Title: "Jira", Settings: map[string]string{}}},
		Drafts: []*adminv1.EditDraftResponse{{
			Mapping:     &adminv1.Mapping{System: "jira", Connection: "cloud", Pact: "tickets", RecordType: "ticket", Noun: "issue", Scope: map[string]string{"project": "OPS"}},
			LocalFields: []*adminv1.LocalField{{Name: "summary", Label: webtest.Hostile}, {Name: "cf_1", Label: "External ID"}},
			Rules: []*adminv1.FieldRule{
				{Field: "title", Source: "x", LocalFields: []string{"summary"}, Directions: []string{"both"}, Keys: map[string]string{"direction": "send"}},
				{
					Field: "status", Source: "x", LocalFields: []string{"status"}, Directions: []string{"both"},
					Send:    []*adminv1.ValueRow{row("To Do", "open"), row("Backlog", "open"), row(webtest.Hostile, "")},
					Receive: []*adminv1.ValueRow{row("open", "To Do")},
				},
			},
		}},
	}
}

func (f *fake) GetPact(context.Context, *adminv1.GetPactRequest) (*adminv1.GetPactResponse, error) {
	return &adminv1.GetPactResponse{Pact: f.pact, Self: &adminv1.PactAgent{Site: "acme"}}, nil
}

func (f *fake) ListScans(_ context.Context, req *adminv1.ListScansRequest) (*adminv1.ListScansResponse, error) {
	if req.Name == "" {
		return &adminv1.ListScansResponse{Scans: f.jobs}, f.err
	}
	return proto.CloneOf(&adminv1.ListScansResponse{Scans: f.verifications}), nil
}

func (f *fake) StartScan(_ context.Context, req *adminv1.StartScanRequest) (*adminv1.StartScanResponse, error) {
	f.verifications = []*adminv1.Scan{{System: "jira", Pact: req.Name, State: adminv1.Scan_STATE_RUNNING, Done: 10, Total: 1200}}
	return &adminv1.StartScanResponse{}, nil
}

func (f *fake) ListDifferingRecords(_ context.Context, req *adminv1.ListDifferingRecordsRequest) (*adminv1.ListDifferingRecordsResponse, error) {
	if req.Intended {
		f.findingReads++
		row := &adminv1.DifferingRecord{Record: "07", Differences: []*adminv1.RecordDifference{{Outcome: adminv1.RecordDifference_OUTCOME_DIFFERING}}}
		return &adminv1.ListDifferingRecordsResponse{Records: []*adminv1.DifferingRecord{row}}, nil
	}
	return &adminv1.ListDifferingRecordsResponse{Records: []*adminv1.DifferingRecord{{Key: "7", Number: "OPS-7"}}}, nil
}

func (f *fake) Apply(ctx context.Context, req *adminv1.ApplyRequest) (*adminv1.ApplyResponse, error) {
	if req.Change.Remove == adminv1.SyncChange_REMOVE_SYNC {
		f.removed = req.Change.Pact
	}
	return f.Systems.Apply(ctx, req)
}

func (f *fake) SaveConnection(_ context.Context, req *adminv1.SaveConnectionRequest) (*adminv1.SaveConnectionResponse, error) {
	f.connection, f.Systems.Connections[0].Settings = req, req.Settings
	return &adminv1.SaveConnectionResponse{}, nil
}

func TestFieldTable(t *testing.T) {
	f := newFake()
	c := f.serve(t)
	c.Get("/syncs/tickets/fields").Want("Agreed with globex", "Only from Jira OPS", "To Do corresponds to Open", "Backlog becomes Open", "Not mapped comes from In progress, Done",
		"/syncs/tickets/fields/new", "/syncs/tickets/fields/edit?field=status").WantNot("Not synced", "field=priority")
	c.Get("/syncs/other").Want("There is no sync")
	f.Drafts[0].Mapping.ReadOnly = "Entente cannot write the file of these rules"
	c.Get("/syncs/tickets/fields").WantNot("Add a field")
}

func TestFieldsOfASyncThatHasNotStartedLeadBackToItsPreview(t *testing.T) {
	f := newFake()
	f.Drafts[0].Mapping.AwaitStart = true
	back := "back=" + url.QueryEscape("/setup/preview?sync=tickets&partner=initech")
	f.serve(t).Get("/syncs/tickets/fields?partner=initech").Want("/fields/new?"+back, "/mappings/jira?"+back, `href="/setup/preview?sync=tickets&amp;partner=initech"`).
		WantNot("Setup steps")
}

func TestEscalationWithoutTicketsSaysHowToShareOne(t *testing.T) {
	f := newFake()
	f.Drafts[0].Mapping.Template, f.Drafts[0].Switches = "escalate-from", map[string]bool{"manual": true, "notes/commands": true}
	c := f.serve(t)
	c.Get("/syncs/tickets").WantNot("/escalate")
	f.AgentStatus.Systems[0].Linked = 0
	c.Get("/syncs/tickets").Want("No issues yet", "internal note in Jira OPS with /escalate alone on its first line")
}

func TestNotesHaveAnArrow(t *testing.T) {
	f := newFake()
	f.Drafts[0].Notes = []*adminv1.DraftNote{{Field: "priority"}}
	f.serve(t).Get("/syncs/tickets/fields").Want("Changes arrive as notes Only to Jira OPS")
}

func TestProposals(t *testing.T) {
	f := newFake()
	terms, err := pact.Decode(f.pact.Active.Document)
	if err != nil {
		t.Fatal(err)
	}
	terms.Version, terms.Fields = 2, append(terms.Fields, pact.Field{Name: "zone", Type: pact.TypeText})
	v := &adminv1.PactVersion{Number: 2, Hash: "h2", Document: terms.Encode(), Members: f.pact.Active.Members, Proposer: "globex", NeedsAcceptance: true}
	f.pact.Proposals = []*adminv1.PactVersion{v}
	c := f.serve(t)
	c.Get("/syncs/tickets/fields").Want("globex proposes to add the field Zone", `href="/partners/tickets/proposals/h2">Review the change`)

	v.Proposer, v.NeedsAcceptance, v.Missing = "acme", false, []string{"globex"}
	f.Drafts[0].Rules = append(f.Drafts[0].Rules, &adminv1.FieldRule{Field: "zone", Source: "x", LocalFields: []string{"cf_1"}})
	c.Get("/syncs/tickets/fields").Want("The sync keeps running", "External ID", "Zone Waiting for an answer")

	v.Rejection = &adminv1.PactRejection{Signature: &adminv1.PactSignature{Signer: &adminv1.PactAgent{Site: "globex"}}, Reason: webtest.Hostile}
	p := f.report(problem.Warning, "ledger.rejected", "tickets")
	p.Instance, p.Dismissible, p.Step = "h", true, &adminv1.PartnerStep{Site: "globex", Fields: []string{"zone"}, Reason: webtest.Hostile}
	c.Get("/syncs/tickets/fields").Want("Your proposal to add the field Zone was rejected by globex").WantNot("External ID")
	c.Get("/syncs/tickets").Want("globex rejected the field Zone", `value="dismiss"`)
	c.Viewer().Get("/syncs/tickets").WantNot("Dismiss")
	f.Problems = nil
	c.Get("/syncs/tickets/fields").WantNot("rejected")
}

func TestVerification(t *testing.T) {
	f := newFake()
	c := f.serve(t)
	c.Get("/syncs/tickets/records").Want("Not verified yet", "Verify now")
	c.Post("/syncs/tickets/verify").Follow().Want("Verifying: 0% done").WantNot("Verify now")
	v := f.verifications[0]
	v.State, v.Finished, v.Equal, v.Noun = adminv1.Scan_STATE_DONE, at(-3*time.Hour), 1198, "ticket"
	c.Get("/syncs/tickets/records").Want("Verified 3 hours ago. 1,198 tickets in sync.")
	f.report(problem.Warning, admin.CodeRowsHidden, "jira")
	c.Get("/syncs/tickets/records").Want("1,198 tickets in sync. Row security may hide rows of 1 table")
	v.Differing = 1
	c.Get("/syncs/tickets/records").Want("1,198 tickets in sync, 1 differs.")
	v.State, v.ErrorMessage = adminv1.Scan_STATE_FAILED, webtest.Hostile
	c.Get("/syncs/tickets/records").Want("The last verification of Jira OPS failed").WantNot("Verified ")
}

func TestVerificationCountsCopiedRowsOnce(t *testing.T) {
	f := newFake()
	f.verifications = []*adminv1.Scan{
		{System: "east", RecordType: "orders", Noun: "row", State: adminv1.Scan_STATE_DONE, Finished: at(-2 * time.Hour), Equal: 99, Differing: 1},
		{System: "west", RecordType: "orders", Noun: "row", State: adminv1.Scan_STATE_DONE, Finished: at(-3 * time.Hour), Equal: 99, Differing: 1},
	}
	c := f.serve(t)
	for range 2 {
		c.Get("/syncs/tickets/records").Want("Verified 3 hours ago. 99 rows in sync, 1 differs.")
	}
	if f.findingReads != 2 {
		t.Errorf("the findings were read %d times, want once for each table", f.findingReads)
	}
}

func TestRemove(t *testing.T) {
	f := newFake()
	f.Pacts[0].Outbox = 3
	c := f.serve(t)
	c.Get("/syncs/tickets/remove").Want("Remove Jira OPS ⇄ globex?", "3 edits of yours will not be delivered")
	for _, path := range []string{"/syncs/tickets/remove", "/syncs/tickets/schedule?connection=cloud"} {
		if get, post := c.Viewer().Get(path), c.Viewer().Post(path); get.Status != http.StatusForbidden || post.Status != http.StatusForbidden || f.removed != "" {
			t.Fatalf("%s: a viewer got status %d and %d", path, get.Status, post.Status)
		}
	}
	if c.Post("/syncs/tickets/remove").Follow().Want("Removed the sync"); f.removed != "tickets" {
		t.Errorf("removed %q", f.removed)
	}
}

func TestSchedule(t *testing.T) {
	f := newFake()
	c := f.serve(t)
	const path = "/syncs/tickets/schedule?connection=cloud"
	c.Get(path).Want("All the time").WantNot("Time zone")
	c.Post(path, "kind", "between").Want("Until", "Time zone")
	if c.Post(path, "kind", "between", "from", "9", "until", "8", "save", "true").Want("Choose a later hour"); f.connection != nil {
		t.Fatalf("saved %v", f.connection)
	}
	for _, test := range []struct{ kind, cron, text string }{
		{"between", "* 8-17 * * MON-FRI", "Syncs from 8:00 to 18:00 from Monday to Friday (Europe/Berlin)"},
		{"daily", "0 8 * * MON-FRI", "Syncs at 8:00"},
		{"quarter", "*/15 * * * MON-FRI", "every 15 minutes"},
		{"", "", "Saved the schedule"},
	} {
		c.Post(path, "kind", test.kind, "from", "8", "until", "18", "days", "MON-FRI", "time_zone", "Europe/Berlin", "save", "true").Follow().Want(test.text)
		if got := f.connection.Settings; got["schedule"] != test.cron || (got["time_zone"] == "") != (test.cron == "") {
			t.Errorf("%s: saved %v", test.kind, got)
		}
	}
	f.Systems.Connections[0].Settings = map[string]string{"schedule": "5 4 1 * *"}
	c.Get(path).Want("As in Entente's configuration: 5 4 1 * *")
	c.Post(path, "kind", "custom", "save", "true").Follow()
	if _, changed := f.connection.Settings["schedule"]; changed {
		t.Errorf("replaced a schedule that the form cannot show: %v", f.connection)
	}
}

func TestEndedSyncKeepsItsRecordsAndOffersOnlyItsRemoval(t *testing.T) {
	f := newFake()
	f.Pacts, f.AgentStatus.Systems, f.StoppedSystems = nil, nil, f.AgentStatus.Systems
	f.pact.State, f.pact.Ending = adminv1.PactState_PACT_STATE_ENDED, &adminv1.PartnerStep{Site: "globex", At: at(0), Reason: "over", Ends: true}
	f.records = []*adminv1.SharedRecord{{Title: "Printer", Copies: []*adminv1.SystemCopy{{System: "jira", Number: "OPS-7", State: adminv1.SystemCopy_STATE_PAUSED}}}}
	c := f.serve(t)
	c.Get("/").Want("Nothing syncs now").WantNot("Everything is working")
	c.Get("/syncs/tickets/fields").Follow().Want("1,200 issues were linked", "globex ended this sync on 2 March. Reason: “over”")
	c.Get("/syncs/tickets/records").Want("Printer", "OPS-7")
	for _, tab := range []string{"", "/records", "/settings"} {
		c.Get("/syncs/tickets"+tab).Want("Remove the sync").WantNot("/fields", "/verify", "/schedule", "/invite", "/backfills", "/records/", "Shared with")
	}
	f.pact.Ending.Site = "acme"
	c.Get("/syncs/tickets").Want("You ended this sync on 2 March.")
}
