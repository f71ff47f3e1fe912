//go:build servers

package up_test

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// addSystem connects a company's system under a name, and returns it as an argument of "sync create".
func (in *instance) addSystem(name string, c *day.Company) string {
	in.t.Helper()
	rig.WriteFile(in.t, filepath.Join(in.Dir, name+".txt"), c.Secret)
	args := []string{"sync", "connect", name, "--connector", c.Connector, "--secret-file", name + ".txt"}
	in.Entente(append(args, c.Connect...)...)
	for _, key := range []string{"project", "repository", "table", "sobject", "queue"} {
		if value := c.Scope[key]; value != "" {
			return name + ":" + value
		}
	}
	return name
}

// try runs a command that must succeed, and returns both of its outputs.
func (in *instance) try(args ...string) string {
	in.t.Helper()
	out, err := in.Try(args...)
	if err != nil {
		in.t.Fatalf("entente %v: %v\n%s", args, err, out)
	}
	return out
}

// wantNoTrace checks that a trial has left nothing that needs attention.
func (in *instance) wantNoTrace() {
	in.t.Helper()
	in.Entente("verify")
	if err := in.CheckNoHolds(); err != nil {
		in.t.Errorf("the trial has left holds: %v", err)
	}
}

func TestTrialGoesThroughTheSync(t *testing.T) {
	t.Parallel()
	desk, team, other := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false), day.Simulate(t, "servicenow", false)
	in := start(t, rig.Binary(t), rig.Dir(t))
	args := []string{"sync", "create", in.addSystem("desk", desk), in.addSystem("team", team), "--try"}
	wantText(t, in.try(append(args, "--no-start")...), "skipped: all steps", "started")
	in.Entente("sync", "create", "desk", in.addSystem("other", other), "--template", "mirror")
	wantText(t, in.try(args...),
		"Jira OPS: skipped: a new record, because no other system receives", "Jira OPS: the copy of 1 arrived from Zendesk as OPS-1",
		"Jira OPS: the edit of title arrived from Zendesk", "Jira OPS: the comment arrived from Zendesk", "Jira OPS: the file arrived from Zendesk",
		"Jira OPS: skipped: the edit", "Zendesk: the file arrived from Jira OPS", "Zendesk: the comment arrived from Jira OPS",
		"Zendesk: deleted 1", "Jira OPS: deleted OPS-1")
	for _, c := range []*day.Company{desk, team, other} {
		awaitTitles(t, c, "")
	}
	if writes := other.Sim.Counts().ByKind[simkit.KindWrite]; writes > 0 {
		t.Errorf("the trial has caused %d writes in another sync", writes)
	}
	in.wantNoTrace()

	// Both systems take a file, but the sync does not.
	path := only(t, in.Dir, "bindings", "*team.yaml")
	text := in.Read(filepath.Join("bindings", filepath.Base(path)))
	before, _, _ := strings.Cut(text, "  attachments:")
	rig.WriteFile(t, path, before+"  attachments: {field: attachments, direction: receive, max: 10}\n")
	in.Entente("agent", "reload")
	in.wantFailure(": system team has stopped", "doctor", "--check", "sync", "--trial", "team")
	awaitTitles(t, team, "")
	in.wantNoTrace()
}

func TestTrialPassesWithEveryTicketSystem(t *testing.T) {
	for _, d := range simulators.All() {
		t.Run(d.Name, func(t *testing.T) {
			t.Parallel()
			first, second := day.Simulate(t, d.Name, false), day.Simulate(t, "jira", false)
			in := start(t, rig.Binary(t), rig.Dir(t))
			args := []string{"sync", "create", in.addSystem("first", first), in.addSystem("second", second), "--template", "mirror", "--try"}
			if d.Name == "jsm-datacenter" { // its creates need a setting that only the binding's file can have
				in.wantFailure("request type key", args...)
				return
			}
			out := in.try(args...)
			t.Log(out)
			for _, step := range []string{"edit of title", "comment", "status done"} {
				if n := strings.Count(out, "the "+step+" arrived from "); n != 2 {
					t.Errorf("the %s has arrived %d times, want once in each system", step, n)
				}
			}
			in.wantNoTrace()
		})
	}
}

func TestTrialOfDatabases(t *testing.T) {
	t.Parallel()
	dir := rig.Dir(t)
	shop, source := openSQLite(t, filepath.Join(dir, "shop.db")), openSQLite(t, filepath.Join(dir, "source.db"))
	shop.run(shopSchema)
	source.run(shopSchema + "; CREATE TRIGGER untouched BEFORE INSERT ON customers BEGIN SELECT RAISE(ABORT, 'written'); END")
	in := start(t, rig.Binary(t), dir)
	out := in.try("sync", "create", "source.db", "report.db", "--template", "copy", "--yes", "--try")
	if wantText(t, out, "only sends"); strings.Contains(out, "created") {
		t.Errorf("the trial of a copy has written:\n%s", out)
	}

	wantText(t, in.try("sync", "create", "shop.db", "copy.db", "--yes", "--try"), "the edit of name arrived", "the deletion arrived", "skipped: the sync's other 1")
	// SQLite gives the next row the id that the trial's row had.
	shop.run("INSERT INTO customers (name) VALUES ('Ben'); INSERT INTO orders VALUES (4, last_insert_rowid(), NULL)")
	openSQLite(t, filepath.Join(dir, "copy.db")).await("1:Zoë:- 2:Ana:gift 3:Ana:late 4:Ben:-")
	in.wantNoTrace()
}

func TestTrialAsksBeforeItReachesThePublic(t *testing.T) {
	t.Parallel()
	repository := day.SimulateWith(t, "github", false, simkit.Config{Quota: -1}, func(sim http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			response := httptest.NewRecorder()
			sim.ServeHTTP(response, r)
			maps.Copy(w.Header(), response.Header())
			w.WriteHeader(response.Code)
			_, _ = io.WriteString(w, strings.ReplaceAll(response.Body.String(), `"private":true`, `"private":false`))
		})
	})
	in := start(t, rig.Binary(t), rig.Dir(t))
	args := []string{"sync", "create", in.addSystem("code", repository), in.addSystem("team", day.Simulate(t, "jira", false)), "--template", "mirror"}
	wantText(t, in.try(append(args, "--public", "--yes", "--try")...), "skipped: all steps", "public in code")
	awaitTitles(t, repository, "")
	wantText(t, in.try("doctor", "--check", "sync", "--trial", "code", "--outside"), "code: the comment arrived from team")
}

func TestTrialAsksBeforeItReachesAPartner(t *testing.T) {
	t.Parallel()
	binary := rig.Binary(t)
	acme, globex := day.Simulate(t, "jira", false), day.Simulate(t, "jira", false)
	inviter := start(t, binary, rig.Dir(t))
	inviter.connect(acme)
	partner := start(t, binary, rig.Dir(t), rig.InvitationCode(acme.Pact("invite", "globex", "--pact", "ticket")))
	_, err := partner.API().AcceptInvitation(t.Context(), &adminv1.AcceptInvitationRequest{})
	must(t, err)
	partner.awaitActive("ticket")
	partner.connect(globex)
	partner.Entente("config", "init", "--pact", "ticket", "--from", "jira", "--scope", "project="+globex.Scope["project"], "--existing", "copy")
	_, err = globex.System.Create(t.Context(), map[string]string{"title": "first"})
	must(t, err)
	awaitTitles(t, acme, "first")

	args := []string{"doctor", "--check", "sync", "--trial", "jira"}
	inviter.wantFailure("reach globex", args...)
	awaitTitles(t, acme, "first")
	wantText(t, inviter.Entente(append(args, "--outside")...), "the copy of OPS-2 arrived at globex as OPS-2", "skipped: the file for globex", "left the copy at globex")
	inviter.wantNoTrace()
	partner.wantNoTrace()
}
