//go:build servers

package compat_test

import (
	"database/sql"
	"fmt"
	"regexp"
	"testing"

	"github.com/jackc/pgx/v5/stdlib"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/mysql/mysqltest"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
)

// databases is an entente up that syncs a table between real servers of PostgreSQL and MySQL, and reads their logs.
type databases struct {
	t               *testing.T
	up              *rig.Server
	postgres, mysql *sql.DB
}

// writeDatabases archives the directory of a sync that has a position in each database's log. The servers are not archived.
func writeDatabases(t *testing.T, r release) {
	d := startDatabases(t, r)
	must(t, d.up.Stop(rig.Timeout))
	r.pack(t, "databases", map[string]string{"up": d.up.Dir})
}

// startDatabases sets the sync up, and changes rows on both sides.
func startDatabases(t *testing.T, r release) *databases {
	const table = "CREATE TABLE items (sku varchar(20) PRIMARY KEY, name varchar(50), price numeric(8, 2))"
	postgres, err := pgtest.Start(15)
	must(t, err)
	t.Cleanup(postgres.Close)
	shop, err := postgres.NewDatabase(t.Context(), table+"; INSERT INTO items VALUES ('a', 'Apple', 1.5), ('b', 'Bread', 3), ('c', 'Cake', 9)", "items")
	must(t, err)
	t.Cleanup(shop.Close)
	mysql, err := mysqltest.Start(mysqltest.MySQL)
	must(t, err)
	t.Cleanup(mysql.Close)
	depot, err := mysql.NewDatabase(t.Context(), table, "items")
	must(t, err)
	t.Cleanup(depot.Close)

	d := &databases{t, startUp(t, r, rig.Dir(t), nil), stdlib.OpenDBFromPool(shop.Admin), depot.Admin}
	d.up.Write("shop.password", pgtest.Password)
	d.up.Write("depot.password", mysqltest.Password)
	create := []string{
		"sync", "create", "shop", "depot",
		"--set", "shop.connector=postgres", "--url", "shop=" + shop.URL(postgres.Addr), "--username", "shop=" + shop.Name, "--secret-file", "shop=shop.password",
		"--set", "depot.connector=mysql", "--url", "depot=" + depot.URL(mysql.Addr), "--username", "depot=" + depot.Name, "--secret-file", "depot=depot.password",
	}
	// Without a terminal, the command only prints any statements that the administrators must run first.
	if out, err := d.up.Try(create...); err != nil {
		for _, m := range regexp.MustCompile(`(?s)-- (\w+) needs these statements:\n(.*?);\n\n`).FindAllStringSubmatch(out, -1) {
			d.exec(map[string]*sql.DB{"shop": d.postgres, "depot": d.mysql}[m[1]], m[2])
		}
		d.up.Entente(create...)
	}
	d.await("[a Apple 1.50 b Bread 3.00 c Cake 9.00]")
	d.exec(d.postgres, "UPDATE items SET price = 2 WHERE sku = 'a'")
	d.exec(d.mysql, "UPDATE items SET name = 'Bun' WHERE sku = 'b'")
	d.await("[a Apple 2.00 b Bun 3.00 c Cake 9.00]")
	awaitInSync(t, d.up)
	return d
}

func (d *databases) exec(db *sql.DB, statements string) {
	d.t.Helper()
	_, err := db.ExecContext(d.t.Context(), statements)
	must(d.t, err)
}

// await waits until both databases have the values in want, row by row.
func (d *databases) await(want string) {
	d.t.Helper()
	for _, db := range []*sql.DB{d.postgres, d.mysql} {
		rig.Eventually(d.t, "the items", func() error {
			rows, err := db.QueryContext(d.t.Context(), "SELECT sku, name, price FROM items ORDER BY sku")
			if err != nil {
				return err
			}
			defer rows.Close()
			var got []string
			for rows.Next() {
				var sku, name, price string
				if err := rows.Scan(&sku, &name, &price); err != nil {
					return err
				}
				got = append(got, sku, name, price)
			}
			if fmt.Sprint(got) != want {
				return fmt.Errorf("%v, want %s", got, want)
			}
			return rows.Err()
		})
	}
}
