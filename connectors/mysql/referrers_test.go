//go:build servers

package mysql_test

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/mysql"
)

func TestReferrers(t *testing.T) {
	onEachServer(t, binlogMode, sqltest.ReferrersSchema("bigint AUTO_INCREMENT PRIMARY KEY"), func(f *fixture) {
		sqltest.RunReferrers(func(s sqltest.ReferrersScope) *sqltest.Table {
			o, err := f.conn.Object(connectors.ObjectConfig{Name: s.Table, Scope: mysql.Scope{Table: s.Table, Cascades: s.Cascades, Children: s.Children}})
			f.Must(err)
			return &sqltest.Table{T: f.T, Object: o.(sqltest.Object), Exec: f.Exec}
		})
	})
}

func TestReferrersThatTheUserCannotSee(t *testing.T) {
	onEachServer(t, binlogMode, "CREATE TABLE `my-items` (id int PRIMARY KEY); INSERT INTO `my-items` VALUES (1), (2), (3)", func(f *fixture) {
		other := f.db.Name + "-é"
		f.Exec(strings.ReplaceAll("CREATE DATABASE `OTHER`; CREATE TABLE `OTHER`.`my bills` (item int, FOREIGN KEY (item) REFERENCES $USER.`my-items` (id) ON DELETE CASCADE);"+
			"INSERT INTO `OTHER`.`my bills` VALUES (1)", "OTHER", other))
		account := " TO `" + f.db.Name + "`@`%`"
		grant := "GRANT SELECT ON `" + other + "`.`my bills`" + account
		want := connectors.Referrer{Name: other + ".my bills.item", Cascades: true, Grant: grant}
		f.WantReferrer(f.Do(sqltest.Delete("2")).Err, want)
		f.Exec(want.Grant)
		f.Must(f.Do(sqltest.Delete("2")).Err)
		want.Grant = ""
		f.WantReferrer(f.Do(sqltest.Delete("1")).Err, want)

		f.Exec("REVOKE PROCESS ON *.* FROM $USER; REVOKE SELECT ON `" + other + "`.`my bills` FROM $USER")
		f.scope.StableKeys = true
		f.reopen()
		if want.Grant = grant; !f.isMySQL() { // MySQL shows its foreign keys anyway
			want.Name, want.Grant = "*", "GRANT PROCESS ON *.*"+account
		}
		f.WantReferrer(f.Do(sqltest.Delete("3")).Err, want)
		f.scope.Cascades = []string{"*"}
		f.reopen()
		f.Must(f.Do(sqltest.Delete("3")).Err)
	})
}

// The insert locks only the entry of the unique index, and not the row.
func TestReferenceThatCommitsDuringADelete(t *testing.T) {
	const schema = `CREATE TABLE items (id int PRIMARY KEY, code int UNIQUE); INSERT INTO items VALUES (1, 7), (2, 8);
		CREATE TABLE part (code int, FOREIGN KEY (code) REFERENCES items (code) ON DELETE CASCADE)`
	onEachServer(t, binlogMode, schema, func(f *fixture) {
		user, err := f.db.Admin.BeginTx(f.Context(), nil)
		f.Must(err)
		_, err = user.ExecContext(f.Context(), "INSERT INTO part VALUES (7)")
		f.Must(err)
		done := make(chan error, 1)
		go func() { done <- f.Do(sqltest.Delete("1")).Err }()
		for name, waits := "", 0; waits == 0 && len(done) == 0; time.Sleep(10 * time.Millisecond) {
			f.Must(user.QueryRowContext(f.Context(), "SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'").Scan(&name, &waits))
		}
		if f.Must(user.Commit()); <-done == nil {
			f.Error("the row was deleted")
		}
		f.want("SELECT count(*) FROM part", "1")
	})
}

func TestLogNamesTheNewKey(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema+"; INSERT INTO items (id) VALUES (1)", func(f *fixture) {
		f.Await("the first listing", func(item connectors.Item) bool { return item.Key == "1" })
		f.Exec("UPDATE items SET id = 11")
		f.Await("the new key", func(item connectors.Item) bool {
			return item.Key == "1" && item.Deleted != nil && item.Deleted.Successor != nil && item.Deleted.Successor.Key == "11"
		})
	})
}
