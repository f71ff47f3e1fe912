//go:build servers

package csvfile_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv"
	"github.com/entente-sync/entente/connectors/csv/sftptest"
	"github.com/entente-sync/entente/connectors/postgres"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const pactText = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: item
key: [sku]
delete: {grant: [acme, globex]}
fields:
  sku: {type: text, required: true}
  name: {type: text}
  price: {type: money}
`

const bindingText = `apiVersion: entente/v1
kind: Binding
metadata: {name: items}
pact: tickets
system: {name: items, connection: items}
on_delete: delete
fields: {sku: sku, name: name, price: {field: price, currency: EUR}}
`

const header = "sku;name;price\r\n"

// world has the file at the site acme, and the table at globex.
type world struct {
	t     *testing.T
	db    *pgtest.Database
	sftp  *sftptest.Server
	hub   *hubtest.Cluster
	files *rig.Company
	// reopen gives the next run of the agent of acme a new connection.
	reopen func()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func start(t *testing.T, access, content string) *world {
	server, err := pgtest.Start(17)
	if errors.Is(err, pgtest.ErrNotInstalled) && os.Getenv("CI") != "true" {
		t.Skipf("SKIPPED, NOTHING WAS TESTED: %v", err)
	}
	check(t, err)
	t.Cleanup(server.Close)
	w := &world{t: t, sftp: sftptest.Start(t)}
	w.db, err = server.NewDatabase(t.Context(), "CREATE TABLE items (sku text PRIMARY KEY, name text, price numeric(10,2))", "items")
	check(t, err)
	t.Cleanup(w.db.Close)
	p, findings := pactfile.Load("pact.yaml", []byte(pactText))
	if p == nil {
		t.Fatal(findings)
	}
	w.hub = hubtest.Start(t, 1, []*pact.Pact{p}, nil)
	w.run("globex", bindingText, postgres.Spec(), w.db.Env(), postgres.Scope{Table: "items"})
	text := bindingText
	if access == csv.WriteOnly {
		text += "write_only: true\n"
	} else {
		w.put("items.csv", content)
	}
	w.files, w.reopen = w.run("acme", text, csv.Spec(), w.sftp.Env.WithDefaults(), csv.Scope{
		File: "items.csv", Key: []string{"sku"}, Columns: []string{"sku", "name", "price"}, Access: access, Delimiter: ";",
		Encoding: "windows-1252", Types: map[string]string{"price": "decimal 0,00"}, Settle: 10 * time.Millisecond,
	})
	return w
}

func (w *world) run(site crdt.Site, text string, spec connectors.Spec, env connectors.Env, scope any) (c *rig.Company, reopen func()) {
	systems := []agent.System{{Name: "items", Poll: 10 * time.Millisecond, AmbiguousWait: time.Second}}
	reopen = func() {
		conn, err := spec.Open(env)
		check(w.t, err)
		w.t.Cleanup(func() { _ = conn.Close() })
		systems[0].Object, err = conn.Object(connectors.ObjectConfig{Name: "items", Scope: scope})
		check(w.t, err)
	}
	reopen()
	return rig.CompanyOptions{Pact: pactText, Binding: text, Configure: func(config *agent.Config) {
		systems[0].Binding, _ = binding.Load("items.yaml", []byte(text), config.Pacts[0])
		config.Systems = systems
	}}.Start(w.t, w.hub, site, w.hub.Addresses()...), reopen
}

func (w *world) put(name, content string) {
	check(w.t, os.WriteFile(filepath.Join(w.sftp.Dir, name), []byte(content), 0o600))
}

func (w *world) file() string {
	content, _ := os.ReadFile(filepath.Join(w.sftp.Dir, "items.csv"))
	return string(content)
}

func (w *world) exec(sql string) {
	_, err := w.db.Admin.Exec(w.t.Context(), sql)
	check(w.t, err)
}

func (w *world) table() (rows string) {
	const query = "SELECT coalesce(string_agg(concat_ws(':', sku, name, price), ' ' ORDER BY sku), '') FROM items"
	check(w.t, w.db.Admin.QueryRow(w.t.Context(), query).Scan(&rows))
	return rows
}

// await waits until get returns a text that matches.
func (w *world) await(get func() string, matches func(got, want string) bool, want string) {
	w.t.Helper()
	if !rig.Reaches(rig.Timeout, func() bool { return matches(get(), want) }) {
		w.t.Fatalf("got %q, want %q\nholds: %s\nproblems: %s", get(), want, w.holds(), w.problems())
	}
}

func equal(a, b string) bool { return a == b }

// holds returns the sorted codes of the holds.
func (w *world) holds() string {
	resp, err := w.files.Admin().ListHolds(w.t.Context(), &adminv1.ListHoldsRequest{})
	check(w.t, err)
	return strings.Join(slices.Sorted(slices.Values(lists.Map(resp.Holds, (*adminv1.Hold).GetCode))), " ")
}

// problems returns the codes of the problems.
func (w *world) problems() string {
	return strings.Join(lists.Map(w.files.Status().Problems, (*adminv1.Problem).GetCode), " ")
}

// answer resolves the inbox item with a code.
func (w *world) answer(code string, action adminv1.InboxAction) {
	w.t.Helper()
	w.files.WaitIdle()
	resolve(w.t, w.files.Admin(), code, action)
}

func TestFileWithPostgres(t *testing.T) {
	t.Parallel()
	const a, b, c = "A;S\xe4ge;12,50\r\n", "B;Bolt;0,10\r\n", "C;\"Cap;\r\nred\";3,00\r\n"
	w := start(t, csv.ReadWrite, header+a+b+c)
	w.await(w.table, equal, "A:Säge:12.50 B:Bolt:0.10 C:Cap;\nred:3.00")

	// The other direction, after a broken connection, with a formula.
	w.sftp.Disconnect()
	w.exec("INSERT INTO items VALUES ('D', '=cmd|€', 4); UPDATE items SET price = 0.2 WHERE sku = 'B'")
	const b2, d = "B;Bolt;0,20\r\n", "D;'=cmd|\x80;4,00\r\n"
	const whole, rows = header + a + b2 + c + d, "A:Säge:12.50 B:Bolt:0.20 C:Cap;\nred:3.00 D:=cmd|€:4.00"
	w.await(w.file, equal, whole)
	w.files.WaitIdle()

	// Incomplete files wait.
	for _, bad := range []string{header + a + "B;Bol", header + a + b2 + "C;\"Cap;\r\n", "", "gone"} {
		if w.put("items.csv", bad); bad == "gone" {
			check(t, os.Remove(filepath.Join(w.sftp.Dir, "items.csv")))
		}
		w.await(w.problems, strings.Contains, "system.needs_change")
		if got, holds := w.table(), w.holds(); got != rows || holds != "" {
			t.Fatalf("after the file %q, the table has %q and the holds are %q", bad, got, holds)
		}
		w.put("items.csv", whole)
		w.await(w.problems, equal, "")
	}

	// Missing rows ask.
	w.put("items.csv", header+a+b2)
	w.await(w.holds, equal, missing+" "+missing)
	if got := w.table(); got != rows {
		t.Fatalf("after a file that may be cut off, the table has %q", got)
	}

	// Bad rows are held, and the others sync: one that lacks a cell, a duplicate, and one without a key.
	w.put("items.csv", header+"A;Saw;12,50\r\n"+"B;Bolt\r\n"+c+d+d+";nameless;1\r\n")
	w.await(w.table, equal, strings.Replace(rows, "Säge", "Saw", 1))
	w.await(w.holds, equal, invalid+" "+invalid+" "+invalid)

	// A missing column changes nothing.
	w.put("items.csv", "sku;price\r\nA;13\r\nB;0,20\r\nC;3\r\nD;4\r\n")
	w.await(w.table, equal, strings.Replace(rows, "Säge:12.50", "Saw:13.00", 1))
	w.put("items.csv", whole)
	w.await(w.table, equal, rows)
	w.await(w.holds, equal, "")

	// A character that the encoding lacks holds only its field.
	w.exec("UPDATE items SET name = '螺栓', price = 0.1 WHERE sku = 'B'")
	w.await(w.file, equal, header+a+b+c+d)
	w.await(w.holds, equal, "system.invalid")
	w.files.WaitIdle()

	// Deletions sync both ways, also one that is made while the agent is stopped.
	w.files.Stop()
	w.put("items.csv", header+b+c+d)
	w.reopen()
	w.files.Run()
	w.exec("DELETE FROM items WHERE sku = 'D'")
	w.await(w.holds, strings.Contains, missing)
	w.answer(missing, admin.Approve)
	w.await(w.table, equal, "B:螺栓:0.10 C:Cap;\nred:3.00")
	w.await(w.file, equal, header+b+c)
}

func TestSpreadsheetWithPostgres(t *testing.T) {
	t.Parallel()
	w := start(t, csv.ReadWrite, header+"007;01067;1.234,50\r\n008;1-2;2,00\r\n009;Cap;3,00\r\n010;Nut;4,00")
	w.await(w.table, equal, "007:01067:1234.50 008:1-2:2.00 009:Cap:3.00 010:Nut:4.00")

	// A spreadsheet in another locale has opened the file before these writes.
	w.exec("UPDATE items SET price = 99 WHERE sku = '008'; INSERT INTO items VALUES ('011', 'Saw', 5)")
	w.await(w.file, strings.Contains, "008;1-2;99,00")
	w.await(w.file, strings.Contains, "011;Saw;5,00")
	w.files.WaitIdle()
	w.put("items.csv", "\ufeffsku,name,price\n10,Nut,4\n9,Cap,3.5\n8,2-Jan,2\n7,1067,\"1,234.50\"\n")
	w.await(w.file, strings.Contains, "011,Saw,5.00")
	const rows = "007:01067:1234.50 008:1-2:99.00 009:Cap:3.50 010:Nut:4.00 011:Saw:5.00"
	w.await(w.table, equal, rows)
	w.await(w.file, equal, "\ufeffsku,name,price\n10,Nut,4\n9,Cap,3.5\n8,2-Jan,99.00\n7,1067,\"1,234.50\"\n011,Saw,5.00\n")

	// It has changed four keys and two names.
	w.await(w.holds, equal, strings.TrimSpace(strings.Repeat(reformatted+" ", 6)))
	w.answer(reformatted, admin.Reject)
	w.await(w.file, equal, "\ufeffsku,name,price\n010,Nut,4\n009,Cap,3.5\n008,1-2,99.00\n007,01067,\"1,234.50\"\n011,Saw,5.00\n")
	w.await(w.holds, equal, "")
	conflicts, err := w.files.Admin().ListConflicts(t.Context(), &adminv1.ListConflictsRequest{})
	check(t, err)
	if got := w.table(); got != rows || strings.Count(conflicts.String(), `"overwritten.stale"`) != 1 {
		t.Errorf("the table has %q, and the conflicts are %v", got, conflicts)
	}

	// A missing row delays only its own deletion, until a marker confirms the file.
	w.put("items.csv", "sku,name,price\n007,01067,1234.5\n008,1-2,99\n009,Cap,3.5\n010,Bolt,4\n")
	w.await(w.table, equal, strings.Replace(rows, "Nut", "Bolt", 1))
	w.await(w.holds, equal, missing)
	w.put("items.csv.done", "")
	w.await(w.table, equal, "007:01067:1234.50 008:1-2:99.00 009:Cap:3.50 010:Bolt:4.00")
	w.await(w.holds, equal, "")
}
