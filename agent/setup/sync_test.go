package setup

import (
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/connectors/servicenow"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/connectors/zendesk"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func (f *fixture) createNew(req *adminv1.SyncChange, sides ...*adminv1.SetupSide) *adminv1.Proposal {
	req.Sides = sides
	return must(f.apply(f.t.Context(), req))
}

func jiraSide(project, template string) *adminv1.SetupSide {
	return &adminv1.SetupSide{Connection: "jira", Scope: map[string]string{"project": project}, Template: template}
}

func (f *fixture) wantInBinding(name string, texts ...string) {
	f.t.Helper()
	got := string(must(os.ReadFile(f.path("bindings/" + name))))
	for _, text := range texts {
		if !strings.Contains(got, text) {
			f.t.Errorf("%s lacks %q:\n%s", name, text, got)
		}
	}
}

func TestAllFilesAreSentUnaskedOnlyFromATrackerToOwnStaff(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.config.Runtime.Specs["zendesk"], f.config.Runtime.Specs["servicenow"] = zendesk.Spec(), servicenow.Spec()
	scopes := map[string]map[string]string{}
	for _, name := range []string{"jira", "zendesk", "servicenow"} {
		d, _ := simulators.Lookup(name)
		f.connect(d)
		scopes[name] = d.Scope
	}
	side := func(name, template string, allFiles bool) *adminv1.SetupSide {
		return &adminv1.SetupSide{Connection: name, Scope: scopes[name], Template: template, AllFiles: allFiles}
	}
	for name, c := range map[string]struct {
		first, second *adminv1.SetupSide
		sendsAll      bool
		offer         string
	}{
		"as internal files":   {side("jira", "escalate-to", false), side("zendesk", "escalate-from", false), true, ""},
		"to a caller":         {side("jira", "mirror", false), side("servicenow", "mirror", false), false, "restricted comment"},
		"to a partner":        {side("jira", "mirror", false), nil, false, "restricted comment"},
		"from ServiceNow":     {side("servicenow", "escalate-from", false), side("jira", "escalate-to", false), false, "work note"},
		"as a stated choice":  {side("servicenow", "mirror", true), nil, true, ""},
		"without loose files": {side("zendesk", "mirror", true), nil, false, ""},
	} {
		req := &adminv1.SyncChange{Builtin: "ticket", Sides: []*adminv1.SetupSide{c.first, c.second}}
		if c.second == nil {
			req.Sides, req.Partner = req.Sides[:1], "globex"
		}
		got := must(f.Propose(t.Context(), &adminv1.ProposeRequest{Change: req})).Proposal
		sendsAll := slices.ContainsFunc(got.Files, func(file *adminv1.Proposal_Text) bool {
			return strings.Contains(file.Name, c.first.Connection) && sendsAllFiles(must(ruletree.Parse([]byte(file.After))))
		})
		offer := got.AllFilesOffers[0]
		if len(got.Problems) > 0 || sendsAll != c.sendsAll || (offer == "") != (c.offer == "") || !strings.Contains(offer, c.offer) {
			t.Errorf("%s: all files are sent: %t; the offer is %q; problems: %v", name, sendsAll, offer, got.Problems)
		}
	}
}

func TestSyncOfTwoProjects(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	f.connect(jirasim.Cloud())
	before := f.text()
	scopes := must(f.ListScopes(ctx, &adminv1.ListScopesRequest{Connection: "jira"})).Scopes
	other := scopes[slices.IndexFunc(scopes, func(s *adminv1.ScopeChoice) bool { return s.Value != jirasim.Project })].Value
	create := func(second string) *adminv1.Proposal {
		first := jiraSide(jirasim.Project, "escalate-from")
		first.Label = "to-dev"
		return f.createNew(&adminv1.SyncChange{Builtin: "ticket"}, first, jiraSide(second, "escalate-to"))
	}
	resp := create("NOPE")
	if wantProblem(t, resp.Problems, "project", "NOPE"); resp.Problems[0].Side != 1 || len(f.created) > 0 || f.text() != before {
		t.Fatalf("a mistake in the second side has left %v behind: %v", f.created, resp)
	}
	wantProblem(t, create(jirasim.Project).Problems, "", "has the same records")

	name := create(other).Pact
	f.wantInBinding("acme-jira.yaml", `to-dev`, "pact: "+name+"@1")
	f.wantInBinding("acme-jira-2.yaml", `sync_with: [jira]`, "manual: true")
	if text := string(must(os.ReadFile(f.path("bindings/acme-jira.yaml")))); strings.Contains(text, "on_change") {
		t.Errorf("the template asks for notes, which this Jira cannot add:\n%s", text)
	}
	wantProblem(t, create(other).Problems, "", "you have begun to set up "+name)

	revision := must(f.propose(ctx, &adminv1.SyncChange{Sample: true, Pact: name})).Revision
	must(f.apply(ctx, &adminv1.SyncChange{Pact: name, Revision: revision, Start: &adminv1.Start{Existing: true, Distinct: true}}))
	if got := f.waiting(); len(got) > 0 {
		t.Errorf("did not start %v", got)
	}
	f.wantInBinding("acme-jira-2.yaml", "\non_existing: copy\n")
	wantProblem(t, create(other).Problems, "", "already sync in "+name)

	wantCode(t, adminrpc.CodeInvalid)(f.apply(ctx, &adminv1.SyncChange{Remove: adminv1.SyncChange_REMOVE_SYNC, Pact: name, Reason: strings.Repeat("x", 60_000)}))
	wantCode(t, adminrpc.CodeInvalid)(f.apply(ctx, &adminv1.SyncChange{Remove: adminv1.SyncChange_REMOVE_SYNC}))
	removal := &adminv1.SyncChange{Remove: adminv1.SyncChange_REMOVE_SYNC, Pact: name}
	wantCode(t, adminrpc.CodeReadOnly)(f.propose(adminrpc.WithCaller(ctx, adminrpc.Caller{ReadOnly: true}), removal))
	if files := must(f.propose(ctx, removal)).Files; len(files) != 2 || files[0].After != "" || len(f.left) > 0 {
		t.Errorf("the proposed removal has the files %v, and has left the pacts %v", files, f.left)
	}
	must(f.apply(ctx, removal))
	if files := must(filepath.Glob(f.path("bindings/*"))); len(files) > 0 || !slices.Equal(f.left, []string{name}) {
		t.Errorf("after the removal, the files are %v and the pacts %v were left", files, f.left)
	}
	if again := create(other).Pact; again == "" || again == name {
		t.Errorf("the next sync is named %q", again)
	}
}

func TestSecondEscalationGetsItsOwnLabel(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.connect(jirasim.Cloud())
	f.createNew(&adminv1.SyncChange{Builtin: "ticket", Partner: "globex"}, jiraSide(jirasim.Project, "escalate-from"))
	resp := f.createNew(&adminv1.SyncChange{Builtin: "ticket", Partner: "initech"}, jiraSide(jirasim.Project, "escalate-from"))
	f.wantInBinding("acme-jira.yaml", `'"escalate" in it.labels'`)
	f.wantInBinding("acme-jira-2.yaml", `'"escalate-initech" in it.labels'`)
	if !strings.Contains(resp.String(), "the label escalate-initech") {
		t.Errorf("the user is not told: %v", resp)
	}
}

func TestSameLabelForTwoSyncsGetsAWarning(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.connect(jirasim.Cloud())
	for partner, want := range []bool{false, true} {
		side := jiraSide(jirasim.Project, "escalate-from")
		side.Label = "vendor"
		resp := f.createNew(&adminv1.SyncChange{Builtin: "ticket", Partner: []string{"globex", "initech"}[partner]}, side)
		if strings.Contains(resp.String(), "GOES TO BOTH") != want {
			t.Errorf("sync %d: %v", partner+1, resp)
		}
	}
}

func TestPreviewIsReusedUntilTheStart(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	sim := f.connect(jirasim.Cloud())
	f.create("jira", map[string]string{"project": jirasim.Project})
	revision := f.preview().Revision
	sim.Use(func(tracker simkit.Tracker) { must(tracker.Create(map[string]string{"title": "Printer jams"})) })
	if read := f.preview().Previews[0].Read; read != 0 {
		t.Errorf("the second preview has read %d records", read)
	}
	f.config.Now = func() time.Time { return time.Now().Add(previewLifetime) }
	if read := f.preview().Previews[0].Read; read != 1 {
		t.Errorf("a later preview has read %d records", read)
	}
	must(f.start(revision, false))
}

func TestSyncOfTwoDatabases(t *testing.T) {
	f := newDatabaseFixture(t)
	must(0, os.WriteFile(f.path(filesDir+"/empty.db"), nil, 0o600))
	must(f.save(&adminv1.SaveConnectionRequest{Name: "copy", Connector: "sqlite", Settings: map[string]string{"url": "file://" + f.filesURLPath() + "/empty.db"}}))
	create := func(prepare adminv1.SyncChange_Prepare) *adminv1.Proposal {
		return f.createNew(&adminv1.SyncChange{Prepare: prepare}, &adminv1.SetupSide{Connection: "db"}, &adminv1.SetupSide{Connection: "copy"})
	}
	asked := create(adminv1.SyncChange_PREPARE_UNSPECIFIED)
	if !strings.Contains(asked.String(), "CREATE TABLE") || len(f.created) > 0 || must(os.Stat(f.path(filesDir+"/empty.db"))).Size() > 0 {
		t.Fatalf("without consent, the result is %v, and the pacts are %v", asked, f.created)
	}
	resp := create(adminv1.SyncChange_PREPARE_RUN)
	if p := f.created[crdt.Pact(resp.Pact)]; p == nil || !p.PrimaryKey || len(p.Members) != 1 || !p.MayDelete("acme") {
		t.Fatalf("got %v with the pact %+v", resp, p)
	}
	f.wantInBinding("acme-db.yaml", "on_delete: delete")
	f.wantInBinding("acme-copy.yaml", "on_delete: delete")
}

func TestPreviewOfManyTables(t *testing.T) {
	allocations := func(tables int) float64 {
		f := newDatabaseFixture(t)
		db := must(sql.Open("sqlite", f.path(filesDir+"/many.db")))
		for i := range tables {
			must(db.ExecContext(t.Context(), fmt.Sprintf("CREATE TABLE t%d (id INTEGER PRIMARY KEY, name TEXT)", i)))
		}
		must(0, db.Close())
		must(f.save(&adminv1.SaveConnectionRequest{Name: "many", Connector: "sqlite", Settings: map[string]string{"url": "file://" + f.filesURLPath() + "/many.db"}}))
		req := &adminv1.SyncChange{Partner: "globex", Prepare: adminv1.SyncChange_PREPARE_RUN}
		name := f.createNew(req, &adminv1.SetupSide{Connection: "many"}).Pact
		return testing.AllocsPerRun(1, func() { must(f.propose(t.Context(), &adminv1.SyncChange{Sample: true, Pact: name})) })
	}
	if few, many := allocations(4), allocations(24); many > 12*few {
		t.Errorf("six times the tables take %.0f times the work", many/few)
	}
}
