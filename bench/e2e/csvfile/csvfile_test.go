//go:build servers

package csvfile_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent"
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

func (w *world) holds() (text string) {
	resp, err := w.files.Admin().ListHolds(w.t.Context(), &adminv1.ListHoldsRequest{})
	check(w.t, err)
	for _, h := range resp.Holds {
		text += h.Code + ": " + h.Message + "\n"
	}
	return text
}

func (w *world) problems() string { return fmt.Sprint(w.files.Status().Problems) }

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
	for _, bad := range []struct{ content, message string }{
		{header + a + "B;Bol", "ends in the middle of line 3"},
		{header + a + b2 + "C;\"Cap;\r\n", "ends inside the quoted field that starts on line 4"},
		{header, "has no rows any more"},
		{"", "is empty"},
	} {
		w.put("items.csv", bad.content)
		w.await(w.problems, strings.Contains, bad.message)
	}
	check(t, os.Remove(filepath.Join(w.sftp.Dir, "items.csv")))
	w.await(w.problems, strings.Contains, "does not exist")
	if got, holds := w.table(), w.holds(); got != rows || holds != "" {
		t.Fatalf("after incomplete files, the table has %q and the holds are %q", got, holds)
	}

	// Missing last rows wait by themselves.
	w.put("items.csv", header+a+b2)
	w.await(w.holds, strings.Contains, "may be cut off")
	if got := w.table(); got != rows {
		t.Fatalf("after a file that may be cut off, the table has %q", got)
	}

	// Bad rows are held, and the others sync.
	w.put("items.csv", header+"A;Saw;12,50\r\n"+"B;Bolt\r\n"+c+d+d+";nameless;1\r\n")
	w.await(w.table, equal, strings.Replace(rows, "Säge", "Saw", 1))
	for _, message := range []string{"line 3: the row has 2 fields", "line 7: the row has the same key as line 6", "line 8: a key column is empty"} {
		w.await(w.holds, strings.Contains, "items.csv, "+message)
	}

	// A missing column changes nothing.
	w.put("items.csv", "sku;price\r\nA;13\r\nB;0,20\r\nC;3\r\nD;4\r\n")
	w.await(w.table, equal, strings.Replace(rows, "Säge:12.50", "Saw:13.00", 1))
	w.put("items.csv", whole)
	w.await(w.table, equal, rows)
	w.await(w.holds, equal, "")

	// A character that the encoding lacks holds only its field.
	w.exec("UPDATE items SET name = '螺栓', price = 0.1 WHERE sku = 'B'")
	w.await(w.file, equal, header+a+b+c+d)
	w.await(w.holds, strings.Contains, "the file's encoding lacks")
	w.files.WaitIdle()

	// Deletions sync both ways, also one that is made while the agent is stopped.
	w.files.Stop()
	w.put("items.csv", header+b+c+d)
	w.reopen()
	w.files.Run()
	w.exec("DELETE FROM items WHERE sku = 'D'")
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
	w.await(w.file, equal, "\ufeffsku,name,price\n010,Nut,4\n009,Cap,3.5\n008,1-2,99.00\n007,01067,\"1,234.50\"\n011,Saw,5.00\n")
	const rows = "007:01067:1234.50 008:1-2:99.00 009:Cap:3.50 010:Nut:4.00 011:Saw:5.00"
	w.await(w.table, equal, rows)
	w.files.WaitIdle()
	conflicts, err := w.files.Admin().ListConflicts(t.Context(), &adminv1.ListConflictsRequest{})
	check(t, err)
	if len(conflicts.Conflicts) != 1 || !strings.Contains(conflicts.String(), "overwritten.stale") || w.holds() != "" {
		t.Errorf("the conflicts are %v, and the holds %q", conflicts, w.holds())
	}

	// Deleting the last row delays only that.
	w.put("items.csv", "sku,name,price\n7,1067,1234.5\n8,2-Jan,99\n9,Cap,3.5\n10,Bolt,4\n")
	w.await(w.table, equal, strings.Replace(rows, "Nut", "Bolt", 1))
	w.put("items.csv.done", "")
	w.await(w.table, equal, "007:01067:1234.50 008:1-2:99.00 009:Cap:3.50 010:Bolt:4.00")
	w.await(w.holds, equal, "")
}
