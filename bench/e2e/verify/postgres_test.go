//go:build long

package verify

import (
	"database/sql"
	"fmt"
	"maps"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

const shopSchema = `
CREATE TYPE state AS ENUM ('new', 'paid', 'shipped');
CREATE TABLE customers (id int PRIMARY KEY, name text NOT NULL);
CREATE TABLE orders (
  id int PRIMARY KEY, customer_id int NOT NULL REFERENCES customers, title text NOT NULL, note text, status state NOT NULL,
  total numeric(10, 2), tags text[], invoice bytea
);
INSERT INTO customers VALUES (1, 'Ada'), (2, 'Grace');
INSERT INTO orders SELECT n, 1, 'Order ' || n, 'Ring twice', 'new', 19.90, '{gift,express}', 'PDF 1' FROM generate_series(100, 199) n`

// rowKind is a kind of difference in the table orders.
type rowKind struct {
	name      string
	site      int    // 0 has the originals
	statement string // ID stands for the row's id
	found     string
}

func rowKinds() []rowKind {
	update := func(assignment string) string { return "UPDATE orders SET " + assignment + " WHERE id = ID" }
	const remove = "DELETE FROM orders WHERE id = ID"
	return []rowKind{
		{kindField, 0, update("title = 'Planted'"), "field title: unsent"},
		{kindCopyField, 1, update("title = 'Planted'"), "field title: unsent"},
		{kindCase, 1, update("title = upper(title)"), "field title: unsent"},
		{kindEmptied, 1, update("note = NULL"), "field note: unsent"},
		{"field, a number by one cent", 0, update("total = total + 0.01"), "field total: unsent"},
		{kindStatus, 1, update("status = 'paid'"), "field status: unsent"},
		{kindLabelAdded, 0, update("tags = tags || '{fragile}'"), "field tags: unsent"},
		{kindLabelRemoved, 1, update("tags = '{gift}'"), "field tags: unsent"},
		{kindReference, 1, update("customer_id = 2"), "field customer_id: unsent"}, // a copied table shares its keys as values
		{kindSameSize, 0, update("invoice = 'PDF 2'"), "field invoice: unsent"},
		{kindMissingRecord, 0, remove, "missing_record: unsent"},
		{kindMissingCopy, 1, remove, "missing_record: unsent"},
		{kindExtraRecord, 1, "INSERT INTO orders (id, customer_id, title, status) VALUES (ID, 2, 'Planted', 'new')", "extra_record: unsent"},
	}
}

// unpublished returns a transaction that hides a statement from logical replication. It edits the catalog, because the
// agent notices ALTER PUBLICATION, and then lists all rows again.
func unpublished(statement string) string {
	const shift = "UPDATE pg_publication_rel SET prrelid = prrelid::bigint %+d;"
	return "BEGIN;" + fmt.Sprintf(shift, 1_000_000) + statement + ";" + fmt.Sprintf(shift, -1_000_000) + "COMMIT"
}

// database is a real PostgreSQL server with the database shop.
type database struct {
	t      *testing.T
	server *pgtest.Server
	db     *sql.DB
	agent  *rig.Server
}

func (d *database) adminURL() string {
	return "postgres://postgres@" + d.server.Addr + "/shop?sslmode=disable"
}

// startDatabase follows bench/e2e/legacy/testdata/share-a-database.md up to a running agent.
func startDatabase(t *testing.T, hub *rig.Server, site string) *database {
	t.Helper()
	server, err := pgtest.Start(15)
	must(t, err)
	t.Cleanup(server.Close)
	must(t, server.Exec(t.Context(), "CREATE DATABASE shop", "CREATE ROLE entente LOGIN PASSWORD '"+pgtest.Password+"'"))
	d := &database{t: t, server: server}
	d.db, err = sql.Open("pgx", d.adminURL())
	must(t, err)
	t.Cleanup(func() { must(t, d.db.Close()) })
	c := &day.Company{Connector: "postgres", Secret: pgtest.Password, Connect: []string{"--url", "postgres://" + server.Addr + "/shop?sslmode=disable", "--username", "entente"}}
	c.Join(t, hub, site)
	d.agent = c.Agent
	return d
}

// administer runs a script as a superuser.
func (d *database) administer(script string) {
	d.t.Helper()
	cmd := exec.CommandContext(d.t.Context(), d.server.Program("psql"), "-q", "-v", "ON_ERROR_STOP=1", d.adminURL())
	cmd.Stdin = strings.NewReader(script)
	if out, err := cmd.CombinedOutput(); err != nil {
		d.t.Fatalf("%v: %s\n%s", err, out, script)
	}
}

// orders returns the text of each row by its id.
func (d *database) orders() map[string]string {
	d.t.Helper()
	rows, err := d.db.QueryContext(d.t.Context(), "SELECT id::text, o::text FROM orders o")
	must(d.t, err)
	defer rows.Close()
	all := map[string]string{}
	for rows.Next() {
		var id, text string
		must(d.t, rows.Scan(&id, &text))
		all[id] = text
	}
	must(d.t, rows.Err())
	return all
}

// startDatabases copies a database to an empty one.
func startDatabases(t *testing.T, hub *rig.Server) *scene {
	t.Helper()
	a, b := startDatabase(t, hub, "acme"), startDatabase(t, hub, "globex")
	a.administer(shopSchema)
	a.agent.Entente("config", "init", "--from", "postgres", "--new-pact", "shop.yaml", "--partner", "globex")
	a.administer(a.agent.Entente("config", "prepare", "--from", "postgres", "--pact", "shop.yaml"))
	b.agent.Entente("sync", "accept", rig.InvitationCode(a.agent.Entente("sync", "invite", "globex", "--pact", "shop.yaml")), "--yes")
	b.administer(b.agent.Entente("config", "prepare", "--from", "postgres", "--pact", "shop"))
	b.agent.Entente("config", "init", "--from", "postgres", "--pact", "shop")
	rig.Eventually(t, "the first load", func() error {
		if copied := b.orders(); !maps.Equal(copied, a.orders()) {
			return fmt.Errorf("%d rows", len(copied))
		}
		return nil
	})

	// An agent looks for deleted rows once, about 70 seconds after its start, and then hourly.
	unwatched := time.Now().Add(90 * time.Second)
	var rows [2]map[string]string
	const system = "PostgreSQL (real)"
	s := &scene{sites: [2]site{{system: system, agent: a.agent}, {system: system, agent: b.agent}}, read: func() any {
		rows = [2]map[string]string{a.orders(), b.orders()}
		return rows
	}}
	for i, k := range rowKinds() {
		d, id, planted := []*database{a, b}[k.site], strconv.Itoa(100+i), ""
		if k.name == kindExtraRecord {
			id = "200"
		}
		var holds [2]string
		if strings.HasPrefix(k.statement, "DELETE") { // no change in the stream proves the delete
			holds[k.site] = notFound
		}
		original := a.orders()[id]
		s.plants = append(s.plants, &plant{
			kind: k.name, site: k.site, found: []string{k.found}, holds: holds,
			do: func() [2]string {
				if holds[k.site] != "" {
					time.Sleep(time.Until(unwatched))
				}
				d.administer(unpublished(strings.ReplaceAll(k.statement, "ID", id)))
				planted = d.orders()[id]
				return [2]string{id, id}
			},
			check: func() error {
				want := [2]string{planted, planted}
				if holds[k.site] != "" {
					want[1-k.site] = original
				}
				if got := [2]string{rows[0][id], rows[1][id]}; got != want {
					return fmt.Errorf("the rows are %q, want %q", got, want)
				}
				return nil
			},
		})
	}
	return s
}
