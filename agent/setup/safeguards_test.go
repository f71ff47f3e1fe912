package setup

import (
	"database/sql"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sqlite"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// newDatabase creates an SQLite file whose table t has one row, and returns its address.
func (f *fixture) newDatabase(name string) string {
	must(0, os.MkdirAll(f.path(filesDir), 0o700))
	db := must(sql.Open("sqlite", f.path(filesDir+"/"+name)+"?_pragma=synchronous(0)"))
	defer db.Close()
	must(db.ExecContext(f.t.Context(), "CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, title TEXT); INSERT INTO t (title) VALUES ('a')"))
	return "file://" + f.filesURLPath() + "/" + name
}

// newDatabaseFixture returns a fixture with the SQLite connection db.
func newDatabaseFixture(t *testing.T) *fixture {
	f := newFixture(t)
	f.config.Runtime.Specs["sqlite"] = sqlite.Spec()
	must(f.save(&adminv1.SaveConnectionRequest{Name: "db", Connector: "sqlite", Settings: map[string]string{"url": f.newDatabase("first.db")}}))
	return f
}

func (f *fixture) create(connection string, scope map[string]string) *adminv1.Proposal {
	return must(f.apply(f.t.Context(), &adminv1.SyncChange{
		Pact: "ticket", Sides: []*adminv1.SetupSide{{Connection: connection, Scope: scope}}, Prepare: adminv1.SyncChange_PREPARE_SKIP,
	}))
}

func (f *fixture) preview() *adminv1.Proposal {
	return must(f.propose(f.t.Context(), &adminv1.SyncChange{Sample: true, Pact: "ticket"}))
}

func (f *fixture) start(revision string, existing bool) (any, error) {
	return f.apply(f.t.Context(), &adminv1.SyncChange{Pact: "ticket", Revision: revision, Start: &adminv1.Start{Existing: existing}})
}

func TestRequestsCannotContainSQL(t *testing.T) {
	f := newDatabaseFixture(t)
	if slices.ContainsFunc(f.describeConnector(sqlite.Spec()).Scope, func(s *adminv1.ConnectorSetting) bool { return s.Key == "filter" }) {
		t.Error("the form has the filter")
	}
	wantProblem(t, f.create("db", map[string]string{"table": "t", "filter": "1 = 1"}).Problems, "", "add it to the rules")
	f.create("db", map[string]string{"table": "t", "no_refs": `a], filter: "1 = 1", counters: [b`})
	for _, h := range must(f.read()).Bindings {
		if h.Scope()["filter"] != "" {
			t.Errorf("a binding has the scope %v", h.Scope())
		}
	}
}

func TestMovingAStartedConnectionNeedsConfirmation(t *testing.T) {
	f := newFixture(t)
	_, req := f.simulate(jirasim.Cloud())
	must(f.save(req))
	f.create("jira", map[string]string{"project": jirasim.Project})
	must(f.start(f.preview().Revision, true))
	change := func(settings map[string]string, same bool) []*adminv1.Problem {
		return must(f.save(&adminv1.SaveConnectionRequest{Name: "jira", Settings: settings, Secret: "x", SkipTest: true, SameSystem: same})).Problems
	}
	before := f.text()
	for _, settings := range []map[string]string{
		{"url": "https://staging.example"},
		{"options.cloud_id": "other"},
		{"auth.username": "other"},
		{keyMethod: "oauth2_client_credentials", "auth.client_id": "x"},
	} {
		if wantProblem(t, change(settings, false), "same_system", "as a new one"); f.text() != before {
			t.Fatalf("%v was saved", settings)
		}
	}
	harmless := maps.Clone(f.list().Connections[0].Settings)
	harmless["options.search_lag"] = "1m"
	if got := append(change(harmless, false), change(map[string]string{"url": "https://new.example"}, true)...); len(got) > 0 || !strings.Contains(f.text(), "new.example") {
		t.Errorf("got the problems %v and\n%s", got, f.text())
	}
}

func TestStartNeedsACurrentPreview(t *testing.T) {
	for name, change := range map[string]func(*fixture){
		"address": func(f *fixture) {
			must(f.save(&adminv1.SaveConnectionRequest{Name: "db", Settings: map[string]string{"url": f.newDatabase("second.db")}}))
		},
		"pact": func(f *fixture) { f.amend = func(p *pact.Pact) { p.Members = append(p.Members, "initech") } },
		"binding": func(f *fixture) {
			file := must(f.read()).Bindings[0].File()
			must(0, os.WriteFile(file, append(must(os.ReadFile(file)), "# edited\n"...), 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newDatabaseFixture(t)
			f.create("db", map[string]string{"table": "t"})
			stale := f.preview().Revision
			change(f)
			wantCode(t, adminrpc.CodeStale)(f.start(stale, true))
			wantCode(t, "")(f.start(f.preview().Revision, true))
		})
	}
}

func TestOnlyFromNowOnNeedsTimes(t *testing.T) {
	f := newDatabaseFixture(t)
	f.create("db", map[string]string{"table": "t"})
	preview := f.preview()
	if !preview.Previews[0].Untimed {
		t.Errorf("the preview is not untimed: %v", preview)
	}
	wantCode(t, "setup.untimed")(f.start(preview.Revision, false))
	must(0, os.Remove(f.path(filesDir+"/first.db")))
	f.config.Now = func() time.Time { return time.Now().Add(previewLifetime) }
	wantCode(t, codeSystem)(f.start(preview.Revision, false))
}

func TestAuditHasTestsAndAddresses(t *testing.T) {
	f := newFixture(t)
	_, req := f.simulate(jirasim.Cloud())
	first, secret := req.Settings["url"], req.Secret
	must(f.save(req))
	must(f.TestConnection(t.Context(), &adminv1.TestConnectionRequest{Name: "jira"}))
	must(f.save(&adminv1.SaveConnectionRequest{Name: "jira", Secret: "wrong", Settings: map[string]string{
		keyMethod: "oauth2_client_credentials", "auth.client_id": "x", "options.cloud_id": "x", "options.gateway_url": first,
		"auth.token_url": first + "/probe?key=hunter2",
	}}))
	must(f.save(&adminv1.SaveConnectionRequest{Name: "jira", Secret: secret, SkipTest: true, Settings: map[string]string{"url": "https://new.example"}}))
	events := must(f.config.Audit.ListAuditEvents(t.Context(), &adminv1.ListAuditEventsRequest{}))
	for _, want := range []struct{ action, key, value string }{
		{"system tested", "result", "passed"},
		{"system tested", "result", "failed"},
		{"system tested", "url", first},
		{"system tested", "auth.token_url", first + "/probe"},
		{"system saved", "old url", first},
		{"system saved", "url", "https://new.example"},
	} {
		if !slices.ContainsFunc(events.Events, func(e *adminv1.AuditEvent) bool { return e.Action == want.action && e.Details[want.key] == want.value }) {
			t.Errorf("no event %v in %v", want, events)
		}
	}
	if strings.Contains(fmt.Sprint(events, target{"url": "https://hunter2:hunter2@host.example"}.details("")), "hunter2") {
		t.Errorf("the audit log has credentials: %v", events)
	}
}
