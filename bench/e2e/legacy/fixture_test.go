//go:build long

package legacy_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// schema has the words SERIAL, TIME and OPTIONS in place of each database's own syntax. The columns by_old and
// by_new are written only by the users of that site. No index prevents a duplicate order or line.
const schema = `
CREATE TABLE customers (
  id SERIAL, email varchar(100) NOT NULL UNIQUE, by_old varchar(100), by_new varchar(100),
  name varchar(100), credit decimal(20, 4), born date, seen_at TIME, referrer_id bigint,
  FOREIGN KEY (referrer_id) REFERENCES customers (id)) OPTIONS;
CREATE TABLE products (
  id SERIAL, sku varchar(100) NOT NULL UNIQUE, by_old varchar(100), by_new varchar(100),
  name varchar(100), price decimal(20, 4), stock int NOT NULL DEFAULT 0) OPTIONS;
CREATE TABLE orders (
  id SERIAL, number varchar(100) NOT NULL, by_old varchar(100), by_new varchar(100),
  customer_id bigint NOT NULL, placed_at TIME, total decimal(20, 4), note text,
  FOREIGN KEY (customer_id) REFERENCES customers (id)) OPTIONS;
CREATE TABLE order_lines (
  id SERIAL, code varchar(100) NOT NULL, order_id bigint NOT NULL, product_id bigint NOT NULL, price decimal(20, 4), note text,
  FOREIGN KEY (order_id) REFERENCES orders (id), FOREIGN KEY (product_id) REFERENCES products (id)) OPTIONS;
CREATE INDEX by_number ON orders (number);
CREATE INDEX by_code ON order_lines (code)`

// pact has the word KEY in place of the orders' natural key, if any.
const pact = `apiVersion: entente/v1
kind: Pact
metadata: {name: shop, version: 1}
members: [old, new]
record: order
KEY
delete: {grant: [old, new]}
fields:
  number: {type: text, required: true}
  by_old: {type: text}
  by_new: {type: text}
  customer: {type: ref, to: customer, required: true}
  placed_at: {type: datetime}
  total: {type: decimal}
  note: {type: text}
  lines:
    type: items
    key: [code]
    fields: {code: {type: text}, product: {type: ref, to: product}, price: {type: decimal}, note: {type: text}}
related:
  customer:
    key: [email]
    fields:
      email: {type: text, required: true}
      by_old: {type: text}
      by_new: {type: text}
      name: {type: text}
      credit: {type: decimal}
      born: {type: date}
      seen_at: {type: datetime}
      referrer: {type: ref}
  product:
    key: [sku]
    fields:
      sku: {type: text, required: true}
      by_old: {type: text}
      by_new: {type: text}
      name: {type: text}
      price: {type: decimal}
      stock: {type: counter}
`

// bindings returns the bindings of either site.
func bindings() string {
	one := func(record, scope, fields string) string {
		return fmt.Sprintf(`apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: %[1]ss}
pact: shop@1
record: %[1]s
system: {name: %[1]ss, connection: db, scope: {table: %[1]ss%s}}
on_delete: delete
fields: {by_old: by_old, by_new: by_new, %s}
`, record, scope, fields)
	}
	return strings.Join([]string{
		one("customer", "", "email: email, name: name, credit: credit, born: born, seen_at: seen_at, referrer: referrer_id"),
		one("product", ", counters: [stock]", "sku: sku, name: name, price: price, stock: stock"),
		one("order", ", children: {lines: {table: order_lines, parent: order_id}}", "number: number, customer: customer_id, placed_at: placed_at, "+
			"total: total, note: note, lines: {field: lines, items: {code: code, product: product_id, price: price, note: note}}"),
	}, "---\n")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startServers(t *testing.T, flavor mysqltest.Flavor) (*mysqltest.Server, *pgtest.Server) {
	t.Helper()
	my, err := mysqltest.Start(flavor)
	if errors.Is(err, mysqltest.ErrNotInstalled) {
		t.Skip(err)
	}
	must(t, err)
	t.Cleanup(my.Close)
	pg, err := pgtest.Start(15)
	if errors.Is(err, pgtest.ErrNotInstalled) {
		t.Skip(err)
	}
	must(t, err)
	t.Cleanup(pg.Close)
	return my, pg
}

// site is a database and its agent.
type site struct {
	t        *testing.T
	name     string // "old" has MySQL, and "new" has PostgreSQL
	postgres bool
	db       *sql.DB
	agent    *rig.Server
	other    *site
}

// world is two sites that share pact.
type world struct {
	t        *testing.T
	mysql    *mysqltest.Server
	old, new *site
}

func (w *world) sites() []*site { return []*site{w.old, w.new} }

type setup struct {
	flavor   mysqltest.Flavor
	mode     string // of the connector mysql
	orderKey string // a line of the pact
}

var hubSection = regexp.MustCompile(`(?m)^hub:.*\n(?: .*\n)*`)

// newWorld starts everything, with empty tables.
func newWorld(t *testing.T, c setup) *world {
	t.Helper()
	myServer, pgServer := startServers(t, c.flavor)
	names := []string{"customers", "products", "orders", "order_lines"}
	my, err := myServer.NewDatabase(t.Context(),
		strings.NewReplacer("SERIAL", "bigint AUTO_INCREMENT PRIMARY KEY", "TIME", "datetime(3)", "OPTIONS", "CHARSET utf8mb4").Replace(schema), names...)
	must(t, err)
	t.Cleanup(my.Close)
	// The two ranges of ids overlap, so that an id that is not translated leads to a wrong row.
	pg, err := pgServer.NewDatabase(t.Context(),
		strings.NewReplacer("SERIAL", "bigint GENERATED ALWAYS AS IDENTITY (START 8) PRIMARY KEY", "TIME", "timestamptz", "OPTIONS", "").Replace(schema)+
			"; CREATE INDEX ON order_lines (order_id); ALTER TABLE order_lines REPLICA IDENTITY FULL", names...)
	must(t, err)
	t.Cleanup(pg.Close)
	pgAdmin, err := sql.Open("pgx", "postgres://postgres@"+pgServer.Addr+"/"+pg.Name+"?sslmode=disable&timezone=UTC&default_query_exec_mode=simple_protocol")
	must(t, err)
	t.Cleanup(func() { _ = pgAdmin.Close() })

	binary := rig.Binary(t)
	hub := rig.StartHub(t, binary, "storage: {ballast_bytes: 0}", "timing: {heartbeat_timeout: 1s}")
	join := func(name string, db *sql.DB, connector, url, user, password, options string) *site {
		db.SetMaxIdleConns(8)
		agent := rig.NewServer(t, binary, "agent")
		agent.Entente("agent", "init", hub.Token(name))
		path := filepath.Join(agent.Dir, "agent.yaml")
		written, err := os.ReadFile(path)
		must(t, err)
		rig.WriteFile(t, filepath.Join(agent.Dir, "secret"), password)
		rig.WriteFile(t, filepath.Join(agent.Dir, "bindings", "shop.yaml"), bindings())
		rig.WriteFile(t, path, fmt.Sprintf(`apiVersion: entente/v1
kind: Agent
metadata: {site: %s, name: main}
dir: data
metrics: %s
%sbindings: [bindings]
connections:
  db: {connector: %s, url: %q, auth: {method: basic, username: %s, secret_file: secret}, options: {%s}, poll: 250ms, idle_poll: 250ms}
`, name, agent.Metrics, hubSection.Find(written), connector, url, user, options))
		agent.Start()
		rig.Eventually(t, "the agent's admin API", func() error {
			_, err := rig.Try(t, agent.Dir, binary, "sync", "list")
			return err
		})
		return &site{t: t, name: name, postgres: connector == "postgres", db: db, agent: agent}
	}
	w := &world{
		t: t, mysql: myServer,
		old: join("old", my.Admin, "mysql", my.URL(myServer.Addr), my.Name, mysqltest.Password, "mode: "+c.mode),
		new: join("new", pgAdmin, "postgres", pg.URL(pgServer.Addr), pg.Name, pgtest.Password, ""),
	}
	w.old.other, w.new.other = w.new, w.old
	rig.WriteFile(t, filepath.Join(w.old.agent.Dir, "pact.yaml"), strings.Replace(pact, "KEY", c.orderKey, 1))
	w.new.agent.Entente("sync", "accept", rig.InvitationCode(w.old.agent.Entente("sync", "invite", "new", "--pact", "pact.yaml")), "--yes")
	w.old.agent.Await("/readyz")
	w.new.agent.Await("/readyz")
	return w
}

func (s *site) exec(statements string) {
	s.t.Helper()
	_, err := s.db.ExecContext(s.t.Context(), statements)
	must(s.t, err)
}

// querier is a database or a transaction.
type querier interface {
	Query(query string, args ...any) (*sql.Rows, error)
}

// null stands for NULL in the result of query.
const null = "NULL"

// query returns the result of a statement as texts.
func query(q querier, format string, args ...any) (all [][]string, err error) {
	rows, err := q.Query(fmt.Sprintf(format, args...))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	for rows.Next() {
		values, targets := make([]sql.NullString, len(columns)), make([]any, len(columns))
		for i := range values {
			targets[i] = &values[i]
		}
		if err := rows.Scan(targets...); err != nil {
			return nil, err
		}
		row := make([]string, len(columns))
		for i, v := range values {
			if row[i] = v.String; !v.Valid {
				row[i] = null
			}
		}
		all = append(all, row)
	}
	return all, rows.Err()
}

type hold struct{ System, Record, Key, Field, Code, Message string }

func (s *site) holds() []hold {
	s.t.Helper()
	all, err := s.agent.API().Holds(s.t.Context(), nil)
	must(s.t, err)
	return lists.Map(all, func(h *adminv1.Hold) hold { return hold{h.System, h.Record, h.Key, h.Field, h.Code, h.Message} })
}

// metric returns the sum of the series of the agent's metric entente_agent_NAME.
func (s *site) metric(name string) (sum float64) {
	s.t.Helper()
	text, err := rig.Get("http://" + s.agent.Metrics + "/metrics")
	must(s.t, err)
	series := regexp.MustCompile(`(?m)^entente_agent_`+name+`(?:\{.*\})? (\S+)$`).FindAllStringSubmatch(text, -1)
	if len(series) == 0 && !strings.HasSuffix(name, "_timestamp_seconds") { // a time is absent before its first event
		s.t.Fatalf("the agent has no metric %s", name)
	}
	for _, m := range series {
		var v float64
		_, err := fmt.Sscan(m[1], &v)
		must(s.t, err)
		sum += v
	}
	return sum
}

// checkDrained returns an error if an agent has ops to send or to receive.
func (w *world) checkDrained() error {
	for _, s := range w.sites() {
		if n := s.metric("(?:outbox_ops|feed_behind_offsets|writes_in_doubt)"); n != 0 {
			return fmt.Errorf("%s has %v ops or writes on their way", s.name, n)
		}
	}
	return nil
}

// await waits until check returns nil. If it never does, the failure shows both agents' state.
func (w *world) await(what string, check func() error) {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), rig.Timeout)
	defer cancel()
	if err := rig.Await(ctx, check); err != nil {
		w.fail("waiting for %s: %v", what, err)
	}
}

func (w *world) fail(format string, args ...any) {
	w.t.Helper()
	for _, s := range w.sites() {
		w.t.Logf("%s:\n%s", s.name, s.agent.Entente("inbox", "--all", "--kind=change,approval", "-o=wide"))
		holds := s.holds()
		for _, h := range holds[:min(len(holds), 10)] {
			w.t.Log(h)
			w.logTraces(h.Record)
		}
	}
	w.t.Fatalf(format, args...)
}

// logTraces logs both agents' traces of the record with an ID.
func (w *world) logTraces(record string) {
	w.t.Helper()
	for _, s := range w.sites() {
		trace, _ := rig.Try(w.t, s.agent.Dir, rig.Binary(w.t), "record", "trace", record) // it may be unknown there
		w.t.Logf("at %s: %s", s.name, trace)
	}
}
