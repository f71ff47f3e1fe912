//go:build servers && long

package sqlpages

import (
	"database/sql"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/mysql"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
	"github.com/entente-sync/entente/connectors/sqlite"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// example returns a file of the example.
func example(t *testing.T, name string) string {
	text, err := os.ReadFile("../../../deploy/examples/orders/" + name)
	must(t, err)
	return string(text)
}

// site is one database and its agent.
type site struct {
	*testing.T
	db     *sql.DB
	spec   connectors.Spec
	env    connectors.Env
	config agent.Config
	agent  *agent.Agent
	stop   func()
}

func newSite(t *testing.T, hub *hubtest.Cluster, name crdt.Site, spec connectors.Spec, env connectors.Env, db *sql.DB) *site {
	env.State = &connectors.MemoryState{}
	s, config := &site{T: t, db: db, spec: spec, env: env}, hub.TLS(identity.Agent{Site: name, Name: "main"})
	s.config = agent.Config{
		Site: name, Name: "main", Dir: filepath.Join(t.TempDir(), "store"), Hub: hub.Addresses(), Software: "test",
		Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError})),
		Dial: func(address string) (*grpc.ClientConn, error) {
			return grpc.NewClient(address, append(wire.DialOptions(), grpc.WithTransportCredentials(credentials.NewTLS(config)))...)
		},
	}
	agreed, findings := pactfile.Load("pact.yaml", []byte(example(t, "pact.yaml")))
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	text := strings.ReplaceAll(example(t, "bindings.yaml"), "connector: mysql", "connector: "+spec.Name)
	bindings, findings := binding.LoadAll("binding.yaml", []byte(text), agreed)
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	s.config.Pacts = append(s.config.Pacts, agreed)
	for _, b := range bindings {
		const poll = 50 * time.Millisecond
		s.config.Systems = append(s.config.Systems, agent.System{Name: b.System(), Connection: "db", Binding: b, Poll: poll, IdlePoll: poll, Sweep: time.Second})
	}
	s.config.Keyring = rig.Keyring(hub, &s.config)
	s.start()
	return s
}

func (s *site) start() {
	conn, err := s.spec.Open(s.env)
	must(s.T, err)
	s.config.Connections, s.config.Systems = []agent.Connection{{Name: "db", Connection: conn}}, slices.Clone(s.config.Systems)
	for i := range s.config.Systems {
		system := &s.config.Systems[i]
		scope, problems := options.Parse(s.spec.Scope, system.Binding.Scope())
		system.Object, err = conn.Object(connectors.ObjectConfig{Name: system.Name, Scope: scope})
		must(s.T, err)
		schema, err := system.Object.(connectors.Discoverer).Discover(s.Context())
		must(s.T, errors.Join(err, system.Object.(connectors.Checker).Check(s.Context())))
		if findings := system.Binding.Checks().CheckSchema(schema); len(findings)+len(problems) > 0 {
			s.Fatal(findings, problems)
		}
	}
	s.agent, s.stop = rig.RunAgent(s.T, s.config)
}

func (s *site) exec(statements string) {
	s.Helper()
	_, err := s.db.ExecContext(s.Context(), statements)
	must(s.T, err)
}

// lines returns the order lines as "CUSTOMER CENTS SKU*QUANTITY".
func (s *site) lines() string {
	rows, err := s.db.QueryContext(s.Context(), `SELECT name, round(total * 100), sku, quantity FROM order_lines
		JOIN orders ON orders.id = order_id JOIN customers ON customers.id = customer_id ORDER BY 1, 2, 3`)
	must(s.T, err)
	defer rows.Close()
	var lines []string
	for rows.Next() {
		var name, cents, sku, quantity string
		must(s.T, rows.Scan(&name, &cents, &sku, &quantity))
		lines = append(lines, name+" "+cents+" "+sku+"*"+quantity)
	}
	must(s.T, rows.Err())
	return strings.Join(lines, ", ")
}

// holds returns the open holds as "KEY CODE".
func (s *site) holds() string {
	holds, err := s.agent.Admin().Holds(s.Context(), nil)
	must(s.T, err)
	var list []string
	for _, h := range holds {
		list = append(list, h.Key+" "+h.Code)
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

func (s *site) await(get func(*site) string, want string) {
	s.Helper()
	if !rig.Reaches(time.Minute, func() bool { return get(s) == want }) {
		s.Fatalf("%s has %q, want %q; holds: %s", s.config.Site, get(s), want, s.holds())
	}
}

func TestMySQLWithSQLite(t *testing.T) {
	for _, flavor := range []mysqltest.Flavor{mysqltest.MySQL, mysqltest.MariaDB} {
		t.Run(string(flavor), func(t *testing.T) {
			server, err := mysqltest.Start(flavor)
			if errors.Is(err, mysqltest.ErrNotInstalled) {
				t.Skip(err)
			}
			must(t, err)
			t.Cleanup(server.Close)
			db, err := server.NewDatabase(t.Context(), strings.TrimSuffix(example(t, "mysql.sql"), ";\n"), "customers", "orders", "order_lines")
			must(t, err)
			t.Cleanup(db.Close)
			address := "file://" + filepath.Join(t.TempDir(), "shop.db")
			file, err := sql.Open("sqlite", address+"?_pragma=busy_timeout(60000)&_txlock=immediate")
			must(t, err)
			t.Cleanup(func() { _ = file.Close() })
			_, err = file.ExecContext(t.Context(), example(t, "sqlite.sql"))
			must(t, err)

			hub := hubtest.Start(t, 1, nil, nil)
			acme := newSite(t, hub, "acme", mysql.Spec(), db.Env(), db.Admin)
			globex := newSite(t, hub, "globex", sqlite.Spec(), connectors.Env{Name: "db", URL: address}, file)
			testPair(server, acme, globex)
		})
	}
}

func testPair(server *mysqltest.Server, acme, globex *site) {
	both := func(want string) {
		acme.Helper()
		acme.await((*site).lines, want)
		globex.await((*site).lines, want)
	}
	acme.exec(`BEGIN; INSERT INTO customers VALUES (10, 'ann@example.com', 'Ann'); INSERT INTO orders VALUES (10, 10, 19.99), (11, 10, 1), (12, 10, 2);
		INSERT INTO order_lines (order_id, sku, quantity) VALUES (10, 'A', 1), (10, 'B', 1), (11, 'A', 1), (12, 'A', 1); COMMIT`)
	both("Ann 100 A*1, Ann 200 A*1, Ann 1999 A*1, Ann 1999 B*1")
	globex.exec(`BEGIN IMMEDIATE; INSERT INTO customers VALUES (50, 'bob@example.com', 'Bob'); INSERT INTO orders VALUES (50, 50, 0.1);
		INSERT INTO order_lines (order_id, sku, quantity) VALUES (50, 'C', 1); COMMIT`)
	both("Ann 100 A*1, Ann 200 A*1, Ann 1999 A*1, Ann 1999 B*1, Bob 10 C*1")

	// Concurrent edits of different lines merge, and a delete travels.
	acme.stop()
	acme.exec("UPDATE order_lines SET quantity = 2 WHERE order_id = 10 AND sku = 'A'; BEGIN; DELETE FROM order_lines WHERE order_id = 11; DELETE FROM orders WHERE id = 11; COMMIT")
	globex.exec("UPDATE order_lines SET quantity = 3 WHERE sku = 'B'")
	acme.start()
	both("Ann 200 A*1, Ann 1999 A*2, Ann 1999 B*3, Bob 10 C*1")

	// A delete and an edit in a purged log are found.
	acme.stop()
	acme.exec("DELETE FROM order_lines WHERE order_id = 12; DELETE FROM orders WHERE id = 12; UPDATE order_lines SET quantity = 4 WHERE sku = 'C'")
	must(acme.T, server.PurgeBinlog(acme.Context()))
	acme.start()
	const kept = "Ann 1999 A*2, Ann 1999 B*3, Bob 10 C*4"
	globex.await((*site).lines, kept)

	// Neither a truncated child table nor a truncated parent removes anything.
	acme.exec("TRUNCATE order_lines")
	acme.await((*site).holds, "10 record.key_reused, 13 record.key_reused")
	acme.exec("SET foreign_key_checks = 0; TRUNCATE orders; SET foreign_key_checks = 1; UPDATE customers SET name = 'Bobby' WHERE name = 'Bob'")
	acme.await((*site).holds, "10 brake.restored, 13 brake.restored")
	globex.await((*site).lines, strings.Replace(kept, "Bob", "Bobby", 1))
}
