//go:build servers

package up_test

import (
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the application's driver

	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
)

const shopSchema = `CREATE TABLE customers (id INTEGER PRIMARY KEY, name TEXT NOT NULL);
	CREATE TABLE orders (id INTEGER PRIMARY KEY, customer_id INTEGER NOT NULL REFERENCES customers, note TEXT);
	INSERT INTO customers VALUES (1, 'Ana'), (7, 'Zoë');
	INSERT INTO orders VALUES (1, 7, NULL), (2, 1, 'gift'), (3, 1, 'late')`

// database is an application's connection.
type database struct {
	*sql.DB
	t *testing.T
}

func openSQLite(t *testing.T, path string) database {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	db, err := sql.Open("sqlite", path+"?_pragma=busy_timeout(30000)")
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return database{db, t}
}

func (d database) run(statements string) {
	d.t.Helper()
	_, err := d.ExecContext(d.t.Context(), statements)
	must(d.t, err)
}

// await waits until the orders are as listed, each as ID:CUSTOMER:NOTE.
func (d database) await(want string) {
	d.t.Helper()
	rig.Eventually(d.t, "the orders", func() error {
		var got sql.NullString
		err := d.QueryRowContext(d.t.Context(), `SELECT string_agg(o.id || ':' || name || ':' || coalesce(note, '-'), ' ' ORDER BY o.id)
			FROM orders o JOIN customers c ON c.id = customer_id`).Scan(&got)
		if err == nil && got.String != want {
			return fmt.Errorf("%q, want %q", got.String, want)
		}
		return err
	})
}

// editBoth checks that two databases that began with shopSchema get each other's edits and deletes.
func editBoth(first, second database) {
	first.t.Helper()
	second.await("1:Zoë:- 2:Ana:gift 3:Ana:late")
	first.run("UPDATE customers SET name = 'Anna' WHERE id = 1; DELETE FROM orders WHERE id = 3")
	second.run("UPDATE orders SET note = 'urgent' WHERE id = 1; DELETE FROM orders WHERE id = 2; INSERT INTO orders VALUES (9, 1, 'new')")
	first.await("1:Zoë:urgent 9:Anna:new")
	second.await("1:Zoë:urgent 9:Anna:new")
}

func (in *instance) wantFailure(message string, args ...string) {
	in.t.Helper()
	if out, err := in.Try(args...); err == nil || !strings.Contains(out, message) {
		in.t.Errorf("entente %v: %v, want %q:\n%s", args, err, message, out)
	}
}

func (in *instance) wantNoSyncs() {
	in.t.Helper()
	if out := in.Entente("sync", "list", "--json"); out != "[]\n" {
		in.t.Errorf("the syncs are %s", out)
	}
}

func TestTwoSQLiteFilesNeedOneMoreCommand(t *testing.T) {
	t.Parallel()
	dir := rig.Dir(t)
	shop := openSQLite(t, filepath.Join(dir, "shop.db"))
	shop.run(shopSchema)
	in := start(t, rig.Binary(t), dir)
	in.wantFailure("no such file", "sync", "create", "typo.db", "copy.db")
	wantText(t, in.Entente("sync", "create", "shop.db", "copy.db", "--yes"), "started SQLite (shop) ⇄ SQLite (copy)")
	copied := openSQLite(t, filepath.Join(dir, "copy.db"))
	editBoth(shop, copied)

	in.wantFailure("already sync in shop-copy", "sync", "create", "copy.db", "shop.db", "--yes")
	wantText(t, in.Entente("sync", "list"), "shop-copy", "syncing")
	wantText(t, in.Entente("doctor", "--check", "binding"), tables.Inseparable)
	wantText(t, strings.Join(strings.Fields(in.Entente("sync", "show", "shop-copy")), " "), "customer.name name <-> name")

	// A hold ends with its sync.
	in.Entente("sync", "pause", "shop-copy")
	shop.run("INSERT INTO customers VALUES (8, 'Ben')")
	copied.run("INSERT INTO customers VALUES (8, 'Cy')")
	in.Entente("sync", "resume", "shop-copy")
	countHolds := func() uint32 {
		status, err := in.API().Status(t.Context())
		must(t, err)
		return status.Holds
	}
	rig.Eventually(t, "the hold", func() error {
		if countHolds() == 0 {
			return errors.New("none")
		}
		return nil
	})
	if in.Entente("sync", "remove", "shop-copy", "--yes"); countHolds() > 0 {
		t.Error("the hold has outlived its sync")
	}
	in.wantNoSyncs()
	shop.await("1:Zoë:urgent 9:Anna:new")
}

// An administrator tries the backup right after the setup, within the hour of the hub's first backup.
func TestNewSyncIsInTheBackup(t *testing.T) {
	t.Parallel()
	binary, dir := rig.Binary(t), rig.Dir(t)
	shop := openSQLite(t, filepath.Join(dir, "shop.db"))
	shop.run(shopSchema)
	in := start(t, binary, dir)
	awaitBackup(t, dir)
	in.Entente("sync", "create", "shop.db", "copy.db", "--yes")
	copied := openSQLite(t, filepath.Join(dir, "copy.db"))
	copied.await("1:Zoë:- 2:Ana:gift 3:Ana:late")
	must(t, in.Stop(time.Minute))

	in = start(t, binary, rig.Dir(t), "restore", filepath.Join(dir, "backups"), "--recovery-key-file", only(t, dir, "entente-recovery-*"))
	wantText(t, in.output, "entente sync resume --all")
	rig.Eventually(t, "the plan", func() error {
		status, err := in.API().Status(t.Context())
		if err != nil || len(status.Systems) < 4 {
			return errors.Join(err, errors.New("systems are missing"))
		}
		_, err = in.Try("sync", "plan", status.Systems[0].System)
		return err
	})
	in.Entente("sync", "resume", "--all")
	editBoth(shop, copied)

	// The pause of the restore has ended, also for later syncs.
	openSQLite(t, filepath.Join(in.Dir, "north.db")).run(shopSchema)
	in.Entente("sync", "create", "north.db", "south.db", "--yes")
	openSQLite(t, filepath.Join(in.Dir, "south.db")).await("1:Zoë:- 2:Ana:gift 3:Ana:late")
}

func TestSyncCreateConnectsBothSystems(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
	in := start(t, rig.Binary(t), rig.Dir(t))
	args := []string{"sync", "create", "jira:" + team.Scope["project"], "zendesk"}
	in.wantFailure("run entente sync connect jira --url ADDRESS", args...)
	for _, c := range []*day.Company{desk, team} {
		rig.WriteFile(t, filepath.Join(in.Dir, c.Connector+".txt"), c.Secret)
		args = append(args, "--url", c.Connector+"="+c.Connect[1], c.Connect[4], c.Connector+"="+c.Connect[5], "--secret-file", c.Connector+"="+c.Connector+".txt")
	}
	in.wantFailure("credentials", append(args, "--secret-file", "jira=zendesk.txt")...)
	wantText(t, in.Entente(append(args, "--no-start")...), "Zendesk → Jira OPS")
	wantText(t, in.Entente("sync", "list"), "not started")
	wantText(t, in.Entente(args...), "started Zendesk → Jira OPS", "sync show zendesk-jira\n")
	_, err := desk.System.Create(t.Context(), map[string]string{"title": "private"})
	must(t, err)
	key, err := desk.System.Create(t.Context(), map[string]string{"title": "escalated", "labels": "escalate"})
	must(t, err)
	must(t, desk.System.Comment(t.Context(), key, "It is urgent", false))
	awaitTitles(t, team, "escalated")
	rig.Eventually(t, "a byline with the system's name", func() error {
		tickets, err := team.System.Tickets(t.Context())
		if text := fmt.Sprint(tickets); err == nil && !strings.Contains(text, "Zendesk): It is urgent") {
			return errors.New(text)
		}
		return err
	})
	wantText(t, strings.Join(strings.Fields(in.Entente("sync", "show", "zendesk-jira")), " "), "title subject -> summary")

	// A team-managed project has no priority.
	files, _ := filepath.Glob(filepath.Join(in.Dir, "bindings", "*jira.yaml")) // the pattern is valid
	text, err := os.ReadFile(files[0])
	must(t, err)
	rig.WriteFile(t, files[0], string(text)+"routes: [{scope: {project: KAN}}]\n")
	rig.Eventually(t, "the route's warning", func() error {
		if out, _ := in.Try("status", "--details"); !strings.Contains(out, `local field "priority" is not on`) {
			return errors.New(out)
		}
		return nil
	})
}

// revision opens the preview of a sync, and returns the revision that its start needs.
func (in *instance) revision(sync string) string {
	in.t.Helper()
	_, rest, _ := strings.Cut(in.read(in.console.Get(in.console.URL+"/setup/preview?sync="+sync)), `name="revision" value="`)
	revision, _, _ := strings.Cut(rest, `"`)
	return revision
}

func TestWizardSharesADatabaseWithAPartner(t *testing.T) {
	t.Parallel()
	binary := rig.Binary(t)
	// setUp takes the second step, and returns the revision on the preview.
	setUp := func(in *instance, query, preview string, system []string) string {
		path := "/setup/connect?" + query
		wantText(t, in.post(path, system...), "Show a preview")
		form := []string{"a", "use:sqlite", "partner", "globex", "template", "mirror"}
		wantText(t, in.post(path, form...), `value="PREPARE_RUN"`)
		wantText(t, in.post(path, append(form, "prepare", "PREPARE_RUN")...), "/setup/preview?")
		return in.revision(preview)
	}
	connect := func(in *instance, statements string) (database, []string) {
		path := filepath.Join(in.Dir, "files", "shop.db")
		db := openSQLite(t, path)
		db.run(statements)
		return db, []string{"a", "new:sqlite", "a.url", "file://" + filepath.ToSlash(path)}
	}
	inviter := start(t, binary, rig.Dir(t), "--site", "acme")
	first, form := connect(inviter, shopSchema)
	const sync = "acme-sqlite-globex"
	revision := setUp(inviter, "job=partner", sync+"&partner=globex", form)
	wantText(t, inviter.post("/setup/preview?partner=globex&sync="+sync, "revision", revision), "/invite?partner=globex")
	page := inviter.post("/syncs/"+sync+"/invite", "partner", "globex")
	code, _, _ := strings.Cut(rig.InvitationCode(page), "<")

	partner := start(t, binary, rig.Dir(t), code)
	second, form := connect(partner, "VACUUM")
	_, hash, _ := strings.Cut(partner.post("/setup/invitation"), `name="hash" value="`)
	hash, _, _ = strings.Cut(hash, `"`)
	wantText(t, partner.post("/setup/invitation", "hash", hash), "/setup/connect?")
	partner.awaitActive(sync)
	wantText(t, partner.post("/setup/preview?sync="+sync, "revision", setUp(partner, "sync="+sync, sync, form)), "/syncs/"+sync)
	editBoth(first, second)
}

func TestDeleteAtACopyStaysThere(t *testing.T) {
	t.Parallel()
	dir := rig.Dir(t)
	shop := openSQLite(t, filepath.Join(dir, "shop.db"))
	shop.run(shopSchema)
	in := start(t, rig.Binary(t), dir)
	in.Entente("sync", "create", "shop.db", "copy.db", "--template", "copy", "--yes")
	copied := openSQLite(t, filepath.Join(dir, "copy.db"))
	copied.await("1:Zoë:- 2:Ana:gift 3:Ana:late")
	copied.run("UPDATE orders SET note = 'mine' WHERE id = 3; DELETE FROM orders WHERE id = 1")
	in.awaitHold("record.deleted_here")
	rig.Eventually(t, "the edit to show", func() error {
		if out := in.Entente("record", "why", "copy-shop-copy-order:3", "note"); !strings.Contains(out, "copy-shop-copy-order has a different version") {
			return errors.New(out)
		}
		return nil
	})
	shop.run("DELETE FROM orders WHERE id = 3")
	copied.await("2:Ana:gift")
	shop.await("1:Zoë:- 2:Ana:gift")
	in.Entente("inbox", "resolve", "record.deleted_here", "skip")
	copied.await("1:Zoë:- 2:Ana:gift")
}

func TestDeletedIssueIsReplaced(t *testing.T) {
	t.Parallel()
	desk, team := day.Simulate(t, "zendesk", false), day.Simulate(t, "jira", false)
	in := start(t, rig.Binary(t), rig.Dir(t))
	in.Entente("sync", "create", in.addSystem("desk", desk), in.addSystem("team", team))
	key, err := desk.System.Create(t.Context(), map[string]string{"title": "Crash", "labels": "escalate"})
	must(t, err)
	awaitTitles(t, team, "Crash")
	status, err := in.API().Status(t.Context())
	must(t, err)
	for _, s := range status.Systems {
		if s.SentFields == 0 || s.ReceivedFields == 0 {
			t.Errorf("%s is shown as one-way, although comments go both ways", s.System)
		}
	}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, team.Connect[1]+"/rest/api/3/issue/OPS-1", nil)
	must(t, err)
	req.SetBasicAuth(team.Connect[5], team.Secret)
	resp, err := http.DefaultClient.Do(req)
	must(t, err)
	must(t, resp.Body.Close())
	awaitTitles(t, team, "")
	must(t, desk.System.Comment(t.Context(), key, "/escalate", true)) // nothing has shown the deletion yet
	awaitTitles(t, team, "Crash")
	rig.Eventually(t, "the answer", func() error {
		tickets, err := desk.System.Tickets(t.Context())
		if text := fmt.Sprint(tickets); err == nil && !strings.Contains(text, "Escalated to Jira OPS-2") {
			return errors.New(text)
		}
		return err
	})
}

func TestChainOfSyncsNeedsPassTo(t *testing.T) {
	t.Parallel()
	dir := rig.Dir(t)
	shop := openSQLite(t, filepath.Join(dir, "shop.db"))
	shop.run(shopSchema)
	in := start(t, rig.Binary(t), dir)
	in.Entente("sync", "create", "shop.db", "copy.db", "--template", "copy", "--yes")
	openSQLite(t, filepath.Join(dir, "copy.db")).await("1:Zoë:- 2:Ana:gift 3:Ana:late")
	in.Entente("sync", "create", "copy.db", "third.db", "--template", "copy", "--yes")
	in.awaitHold("record.other_pact")
	third := openSQLite(t, filepath.Join(dir, "third.db"))
	third.await("")

	file := only(t, dir, "bindings", "*-copy-shop-copy.yaml")
	text, err := os.ReadFile(file)
	must(t, err)
	must(t, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), "\nfields:", "\npass_to: [copy-third]\nfields:")), 0o600))
	in.Entente("agent", "reload")
	third.await("1:Zoë:- 2:Ana:gift 3:Ana:late")
	shop.run("UPDATE customers SET name = 'Anna' WHERE id = 1; DELETE FROM orders WHERE id = 3; INSERT INTO orders VALUES (9, 7, 'new')")
	third.await("1:Zoë:- 2:Anna:gift 9:Zoë:new")
}

func (in *instance) awaitHold(code string) {
	in.t.Helper()
	rig.Eventually(in.t, "the hold "+code, func() error {
		if out := in.Entente("inbox", "--all", "--kind=change,approval", "-o=wide"); !strings.Contains(out, code) {
			return errors.New(out)
		}
		return nil
	})
}

// The hold's advice is to give one of the rows another key.
func TestRowsWithOneKeyArriveAfterOneGetsAnother(t *testing.T) {
	t.Parallel()
	binary := rig.Binary(t)
	acme := start(t, binary, rig.Dir(t), "--site", "acme")
	first := openSQLite(t, filepath.Join(acme.Dir, "shop.db"))
	first.run(shopSchema)
	acme.Entente("sync", "connect", "shop.db")
	acme.Entente("config", "init", "--from", "shop", "--new-pact", "shop.yaml", "--partner", "globex")
	first.run(acme.Entente("config", "prepare", "--from", "shop", "--pact", "shop.yaml"))
	globex := start(t, binary, rig.Dir(t), "--site", "globex")
	second := openSQLite(t, filepath.Join(globex.Dir, "shop.db"))
	second.run("VACUUM")
	globex.Entente("sync", "connect", "shop.db")
	invitation := acme.Entente("sync", "invite", "globex", "--pact", "shop.yaml")
	if strings.Contains(invitation, "nothing syncs") {
		t.Errorf("the binding is not recognized:\n%s", invitation)
	}
	globex.Entente("sync", "accept", "--yes", rig.InvitationCode(invitation))
	second.run(globex.Entente("config", "prepare", "--from", "shop", "--pact", "shop"))
	globex.Entente("config", "init", "--from", "shop", "--pact", "shop")
	second.await("1:Zoë:- 2:Ana:gift 3:Ana:late")

	first.run("INSERT INTO orders (customer_id, note) VALUES (1, 'first')")
	second.run("INSERT INTO orders (customer_id, note) VALUES (1, 'second')")
	held, want := second, "4:Ana:first 5000:Ana:second"
	rig.Eventually(t, "the hold", func() error {
		if strings.Contains(acme.Entente("inbox", "--all", "--kind=change,approval", "-o=wide"), "key.collision") { // Globex's row was faster
			held, want = first, "4:Ana:second 5000:Ana:first"
		} else if out := globex.Entente("inbox", "--all", "--kind=change,approval", "-o=wide"); !strings.Contains(out, "key.collision") {
			return errors.New(out)
		}
		return nil
	})
	held.run("UPDATE orders SET id = 5000 WHERE id = 4")
	for _, db := range []database{first, second} {
		db.await("1:Zoë:- 2:Ana:gift 3:Ana:late " + want)
	}
	must(t, errors.Join(acme.CheckNoHolds(), globex.CheckNoHolds()))
}
