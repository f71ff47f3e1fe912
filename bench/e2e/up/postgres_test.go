//go:build servers

package up_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/stdlib"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

func TestOwnPostgreSQLDatabasesKeepTheirIDsApart(t *testing.T) {
	t.Parallel()
	server, err := pgtest.Start(15)
	must(t, err)
	t.Cleanup(server.Close)
	in := start(t, rig.Binary(t), rig.Dir(t))
	rig.WriteFile(t, filepath.Join(in.Dir, "password"), pgtest.Password)
	schema := strings.ReplaceAll(shopSchema, "id INTEGER PRIMARY KEY", "id serial PRIMARY KEY")
	args, databases := []string{"sync", "create", "eu", "us"}, map[string]database{}
	for name, schema := range map[string]string{
		"eu": schema + "; SELECT setval('customers_id_seq', 7), setval('orders_id_seq', 3)", "us": schema[:strings.Index(schema, "INSERT")] + "SELECT 1",
	} {
		db, err := server.NewDatabase(t.Context(), schema, "customers", "orders")
		must(t, err)
		t.Cleanup(db.Close)
		databases[name] = database{stdlib.OpenDBFromPool(db.Admin), t}
		args = append(args, "--set", name+".connector=postgres", "--url", name+"="+db.URL(server.Addr), "--username", name+"="+db.Name, "--secret-file", name+"=password")
	}

	// Without a terminal, the command only prints the statements, which the administrators run.
	out, _ := in.Try(args...)
	for _, m := range regexp.MustCompile(`(?s)-- (\w+) needs these statements:\n(.*?);\n\n`).FindAllStringSubmatch(out, -1) {
		databases[m[1]].run(m[2])
	}
	wantText(t, in.Entente(args...), "started PostgreSQL")
	editBoth(databases["eu"], databases["us"])
	for name, db := range databases {
		db.run("INSERT INTO orders (customer_id, note) VALUES (7, '" + name + "')")
	}
	for _, db := range databases {
		db.await("1:Zoë:urgent 4:Zoë:eu 9:Anna:new 1000000000:Zoë:us")
	}
	wantText(t, in.Entente("sync", "list"), "syncing")

	// A slot that nobody reads would make the server keep its WAL.
	in.Entente("sync", "remove", "eu-us", "--yes")
	var slots int
	must(t, databases["eu"].QueryRowContext(t.Context(), "SELECT count(*) FROM pg_replication_slots").Scan(&slots))
	if slots > 0 {
		t.Errorf("the removed sync has left %d replication slots", slots)
	}
}
