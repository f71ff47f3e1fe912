package setup

import (
	"database/sql"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sqlite"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestPactFromFile(t *testing.T) {
	f := newFixture(t)
	connect := func(name string) []*adminv1.Problem {
		settings := map[string]string{"url": "file://" + f.filesURLPath() + name}
		return must(f.save(&adminv1.SaveConnectionRequest{Name: "csv", Connector: "csv", Settings: settings})).Problems
	}
	wantProblem(t, connect("/assets.csv"), "url", "put your file into") // and creates the directory
	must(0, os.WriteFile(f.path("files/assets.csv"), []byte("Asset tag,cost,bought\nA1,1.50,2026-01-31\n"), 0o600))
	must(0, os.WriteFile(f.path("files/other.csv"), []byte("id;name\n1;a\n"), 0o600))
	wantProblem(t, connect("/assets.csv"), "url", "enter its directory")
	if problems := connect(""); len(problems) > 0 {
		t.Fatal(problems)
	}
	if scopes := must(f.ListScopes(t.Context(), &adminv1.ListScopesRequest{Connection: "csv"})).Scopes; len(scopes) != 2 {
		t.Errorf("listed %v", scopes)
	}

	scope := map[string]string{"file": "assets.csv", "key": "Asset tag", "types/cost": "decimal 0,", "types/bought": "date", "complete": "atomic"}
	for _, c := range []struct{ setting, value, key, message string }{
		{"key", "", "key", "identifies a row"},
		{"file", "gone.csv", "file", "has no file gone.csv"},
		{"file", "other.csv", "key", "identifies a row"},
		{"time_zone", "Mars", "time_zone", "unknown zone"},
		{"types/a/b", "date", "types/a/b", "YAML of the rules"},
	} {
		wrong := maps.Clone(scope)
		wrong[c.setting] = c.value
		wantProblem(t, must(f.ListColumns(t.Context(), &adminv1.ListColumnsRequest{Connection: "csv", Scope: wrong})).Problems, c.key, c.message)
		wantProblem(t, f.create("csv", wrong).Problems, c.key, c.message)
	}

	req := &adminv1.ListColumnsRequest{Connection: "csv", Scope: scope}
	if _, err := f.ListColumns(adminrpc.WithCaller(t.Context(), adminrpc.Caller{ReadOnly: true}), req); err == nil {
		t.Error("a viewer has read the file")
	}
	resp := must(f.ListColumns(t.Context(), req))
	if len(resp.Problems) > 0 || len(resp.Columns) != 3 || resp.Columns[0].Field != "asset_tag" || resp.Columns[1].DetectedType != "decimal 0.00" {
		t.Fatal(resp)
	}
	terms := f.created[crdt.Pact(f.createNew(&adminv1.SyncChange{Partner: "globex"}, &adminv1.SetupSide{Connection: "csv", Scope: scope}).Pact)]
	got := []string{fmt.Sprint(terms.Members, terms.Record, terms.Key)}
	for _, field := range terms.Fields {
		got = append(got, string(field.Name)+" "+string(field.Type))
	}
	if want := []string{"[acme]asset[asset_tag]", "asset_tag text", "bought date", "cost decimal"}; !slices.Equal(got, want) {
		t.Errorf("drafted %q, want %q", got, want)
	}

	if text := string(must(os.ReadFile(f.path("bindings/acme-csv.yaml")))); !strings.Contains(text, "\n  cost: cost\n") || !strings.Contains(text, "\n  bought: bought\n") {
		t.Errorf("the typed columns are not mapped:\n%s", text)
	}
}

func TestPactFromTable(t *testing.T) {
	f := newFixture(t)
	f.config.Runtime.Specs["sqlite"] = sqlite.Spec()
	must(0, os.Mkdir(f.path(filesDir), 0o700))
	db := must(sql.Open("sqlite", f.path("files/a.db")))
	must(db.ExecContext(t.Context(), "CREATE TABLE assets (id integer PRIMARY KEY, tag text NOT NULL UNIQUE); CREATE TABLE notes (body text)"))
	must(0, db.Close())
	connect := func(name string) []*adminv1.Problem {
		settings := map[string]string{"url": "file://" + f.filesURLPath() + name}
		return must(f.save(&adminv1.SaveConnectionRequest{Name: "db", Connector: "sqlite", Settings: settings})).Problems
	}
	wantProblem(t, connect(""), "url", "this is a directory")
	connect("/a.db")
	f.connect(jirasim.Cloud())
	create := func(table string) *adminv1.Proposal {
		return f.createNew(&adminv1.SyncChange{Prepare: adminv1.SyncChange_PREPARE_SKIP},
			&adminv1.SetupSide{Connection: "db", Scope: map[string]string{"table": table}}, jiraSide(jirasim.Project, ""))
	}
	wantProblem(t, create("gone").Problems, "table", "does not exist")
	wantProblem(t, create("notes").Problems, "key", "no primary key")
	if terms := f.created[crdt.Pact(create("assets").Pact)]; terms == nil || terms.Record != "asset" || !slices.Equal(terms.Key, []crdt.Field{"tag"}) {
		t.Errorf("drafted %+v", terms)
	}
}

func TestNewDatabaseIsCreatedOnRequest(t *testing.T) {
	f := newFixture(t)
	f.config.Runtime.Specs["sqlite"] = sqlite.Spec()
	connect := func(path string, create bool) *adminv1.SaveConnectionResponse {
		return must(f.save(&adminv1.SaveConnectionRequest{Name: "db", Connector: "sqlite", Settings: map[string]string{"url": path}, CreateDatabase: create}))
	}
	for path, create := range map[string]bool{"copy.db": false, "../copy.db": true} {
		resp := connect(path, create)
		if _, err := os.Stat(f.path("files/" + path)); err == nil || len(resp.Problems) == 0 || resp.LacksDatabase == create {
			t.Errorf("%s: got %v, and the file: %v", path, resp, err)
		}
	}
	if resp := connect("copy.db", true); len(resp.Problems) > 0 || len(f.list().Connections) != 1 {
		t.Errorf("got %v", resp)
	}
}
