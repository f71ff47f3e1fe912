//go:build servers && long

package mysql_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/mysql"
	"github.com/entente-sync/entente/crdt/value"
)

func TestTruncateDeletesNothing(t *testing.T) {
	const schema = "CREATE TABLE `my_größen-1` (id int AUTO_INCREMENT PRIMARY KEY, name text) PARTITION BY HASH (id) PARTITIONS 2; INSERT INTO `my_größen-1` VALUES (1, 'a'), (2, 'b')"
	onEachServer(t, bothModes, schema, func(f *fixture) {
		before, _ := f.AwaitRow("1")
		f.Exec("TRUNCATE `my_größen-1`; INSERT INTO `my_größen-1` (name) VALUES ('another')")
		r, err := connectors.ReadOne(f.Context(), f, "1", connectors.Selection{Fields: []string{"name"}})
		f.Must(err)
		if r.KeySpace == before[0].Record.KeySpace {
			f.Error("a reused key has the old key space")
		}
		if items, expired := f.AwaitRow("1"); !expired || tombstones(items) != nil {
			f.Errorf("expired: %t, tombstones: %v", expired, tombstones(items))
		}
	})
}

// These statements do not change the layout, so only the log reveals them.
func TestStatementsExpireTheCursor(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema+"; INSERT INTO items (id) VALUES (1), (2), (3)", func(f *fixture) {
		f.scope.StableKeys = true
		f.Exec("REVOKE PROCESS ON *.* FROM $USER")
		f.reopen()
		f.AwaitRow("1")
		f.Exec("DELETE FROM items WHERE id = 2; TRUNCATE items; INSERT INTO items (id) VALUES (4)")
		if items, expired := f.AwaitRow("4"); !expired || !slices.Equal(tombstones(items), []connectors.Key{"2"}) {
			f.Errorf("expired: %t, tombstones: %v", expired, tombstones(items))
		}
		for _, setting := range []string{"binlog_format = STATEMENT", "binlog_row_image = MINIMAL"} {
			f.Exec("SET " + setting + "; UPDATE items SET qty = coalesce(qty, 0) + 1; SET binlog_format = ROW, binlog_row_image = FULL")
			if items, expired := f.AwaitRow("4"); !expired || tombstones(items) != nil {
				f.Errorf("%s: expired: %t, tombstones: %v", setting, expired, tombstones(items))
			}
		}
	})
}

func TestPurgedBinlogDeletesNothing(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema+"; INSERT INTO items (id) VALUES (1), (2)", func(f *fixture) {
		f.AwaitRow("1")
		f.reopen()
		f.Exec("DELETE FROM items WHERE id = 2; UPDATE items SET name = 'missed'")
		f.Must(f.db.Server.PurgeBinlog(f.Context()))
		if items, expired := f.AwaitRow("1"); !expired || tombstones(items) != nil {
			f.Errorf("expired: %t, tombstones: %v", expired, tombstones(items))
		}
	})
}

// The log has no column names, so a stale layout would take another column for the key.
func TestChangedEnumLabelIsListed(t *testing.T) {
	const schema = "CREATE TABLE items (id int PRIMARY KEY, color enum('red', 'blue')); INSERT INTO items VALUES (1, 'blue')"
	onEachServer(t, bothModes, schema, func(f *fixture) {
		f.AwaitRow("1")
		before := f.Get("1").Revision
		f.Exec("ALTER TABLE items MODIFY color enum('red', 'BLUE')")
		f.reopen() // instead of waiting for the cached layout to expire
		f.AwaitRow("1")
		if r := f.Get("1"); r.Revision == before || r.Fields["color"].AsText() != "BLUE" {
			f.Errorf("the row has %s, and its revision went from %s to %s", r.Fields["color"], before, r.Revision)
		}
	})
}

func TestSchemaChange(t *testing.T) {
	onEachServer(t, bothModes, itemsSchema+"; INSERT INTO items VALUES (1, 'a', 2), (2, 'b', 1), (7, 'c', 1)", func(f *fixture) {
		f.AwaitRow("1")
		f.Exec("ALTER TABLE items ADD shelf int DEFAULT 9 FIRST, DROP qty; DELETE FROM items WHERE id = 7; UPDATE items SET name = 'new' WHERE id = 1")
		f.WantError(f.Do(sqltest.Update("1", fields{"qty": value.Int(1)})).Err, connectors.ClassInvalid, "qty", "no such column")
		if items, expired := f.AwaitRow("1"); !expired || tombstones(items) != nil {
			f.Errorf("expired: %t, tombstones: %v", expired, tombstones(items))
		}
		f.Exec("UPDATE items SET shelf = 3 WHERE id = 2")
		if _, expired := f.AwaitRow("2"); expired {
			f.Error("the cursor expired again")
		}
		f.Exec("ALTER TABLE items MODIFY id bigint, DROP PRIMARY KEY, ADD PRIMARY KEY (shelf)")
		f.WantError(f.Check(f.Context()), connectors.ClassUnavailable, "", "(id) to (shelf)")
	})
}

func TestServerRestart(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema+"; INSERT INTO items (id) VALUES (1), (2), (3)", func(f *fixture) {
		f.AwaitRow("1")
		rotate := func() error { return f.db.Server.Exec(f.Context(), "FLUSH BINARY LOGS") }
		for i, fault := range []func() error{rotate, f.db.Server.Restart, f.db.Server.Crash} {
			key := strconv.Itoa(i + 1)
			f.Exec("DELETE FROM items WHERE id = " + key)
			f.Must(fault())
			f.Exec("INSERT INTO items (id) VALUES (10" + key + ")")
			items, expired := f.Await("the insert", func(item connectors.Item) bool { return string(item.Key) == "10"+key })
			if expired || !slices.Equal(tombstones(items), []connectors.Key{connectors.Key(key)}) {
				f.Errorf("fault %d: expired: %t, tombstones: %v", i, expired, tombstones(items))
			}
		}
	})
}

func TestLargeTransactionResumesAfterEveryPage(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema+"; INSERT INTO items (id) VALUES (1)", func(f *fixture) {
		f.AwaitRow("1")
		compress := "SET GLOBAL log_bin_compress = ON"
		if f.isMySQL() {
			compress = "SET binlog_transaction_compression = ON"
		}
		insert := "INSERT INTO items (name) VALUES ('a long enough name')" + strings.Repeat(", ('a long enough name')", 499) + ";"
		f.Exec("BEGIN;" + insert + insert + "COMMIT;" + compress + ";" + insert + strings.Replace(compress, "= ON", "= OFF", 1))
		listed := map[connectors.Key]int{}
		for more := true; more; f.reopen() {
			page, err := f.Changes(f.Context(), connectors.Query{Cursor: f.Cursor, Limit: 170, KeysOnly: true})
			f.Must(err)
			for _, item := range page.Items {
				listed[item.Key]++
			}
			f.Cursor, more = page.Next, page.More
		}
		if len(listed) != 1500 || slices.Max(slices.Collect(maps.Values(listed))) != 1 {
			f.Errorf("listed %d of 1500 rows, or one twice", len(listed))
		}
	})
}

// A key must have the same text in the log and in a query.
func TestKeyTypes(t *testing.T) {
	const schema = `CREATE TABLE items (big bigint unsigned, medium mediumint unsigned, small tinyint, latin varchar(9) CHARACTER SET latin1,
		wide varchar(9) CHARACTER SET utf16, padded char(9), raw binary(4), number decimal(10, 0), day date, at timestamp(3), name text,
		PRIMARY KEY (big, medium, small, latin, wide, padded, raw, number, day, at))`
	const key = `18446744073709551615,16777215,-1,Grüße€,😀a,"a,b",\x01000000,-12,2026-03-01,2026-03-01 06:30:00.500`
	onEachServer(t, binlogMode, schema, func(f *fixture) {
		f.Exec("INSERT INTO items VALUES (0, 0, 0, '', '', '', '', 0, '0000-00-00', '2026-01-01', NULL)")
		f.Await("the first row", func(connectors.Item) bool { return true })
		f.Exec("INSERT INTO items VALUES (18446744073709551615, 16777215, -1, 'Grüße€', '😀a', 'a,b ', x'01', -12, '2026-03-01', '2026-03-01 12:00:00.5', NULL)")
		if _, expired := f.AwaitRow(key); expired {
			f.Error("the cursor expired")
		}
		f.Must(f.Do(sqltest.Update(key, named("x"))).Err)
		page, err := f.Scan(f.Context(), connectors.Query{Limit: 1})
		f.Must(err)
		if page, err = f.Scan(f.Context(), connectors.Query{Cursor: page.Next}); err != nil || len(page.Items) != 1 || page.Items[0].Key != key {
			f.Errorf("the second page is %v, %v", page.Items, err)
		}

		copied := f.Get(key).Fields
		copied["small"] = value.Int(2)
		f.Exec("UPDATE items SET small = 1 WHERE small = -1")
		items, _ := f.AwaitRow(connectors.Key(strings.Replace(key, ",-1,", ",1,", 1)))
		if !slices.Equal(tombstones(items), []connectors.Key{key}) {
			f.Errorf("tombstones after a change of the key: %v", tombstones(items))
		}
		if result := f.Do(sqltest.Create(copied)); string(result.Key) != strings.Replace(key, ",-1,", ",2,", 1) {
			f.Errorf("the copy has the key %s: %v", result.Key, result.Err)
		}
	})
}

// With this delay, MySQL sends a transaction well before it commits.
func TestCommitIsListedOnlyOnceVisible(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema+"; INSERT INTO items (id, name) VALUES (1, 'old')", func(f *fixture) {
		f.AwaitRow("1")
		if f.isMySQL() {
			f.Exec("SET GLOBAL binlog_group_commit_sync_delay = 300000")
			defer f.Exec("SET GLOBAL binlog_group_commit_sync_delay = 0")
		}
		committed := make(chan error, 1)
		go func() {
			_, err := f.db.Admin.ExecContext(f.Context(), "UPDATE items SET name = 'new'")
			committed <- err
		}()
		items, _ := f.Await("the update", func(connectors.Item) bool { return true })
		f.Must(<-committed)
		if name := items[0].Record.Fields["name"].AsText(); name != "new" {
			f.Errorf("the change was listed with the name %q", name)
		}
	})
}

func TestWatchSignalsACommit(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema+"; INSERT INTO items (id) VALUES (1)", func(f *fixture) {
		f.AwaitRow("1")
		ctx, cancel := context.WithTimeout(f.Context(), time.Minute)
		defer cancel()
		f.Exec("INSERT INTO items (id) VALUES (2)")
		if _ = f.Object.(connectors.Watcher).Watch(ctx, cancel); !errors.Is(ctx.Err(), context.Canceled) {
			f.Error("no signal")
		}
	})
}

func TestTablesShareOneStream(t *testing.T) {
	const schema = itemsSchema + "; CREATE TABLE others LIKE items; INSERT INTO items (id) VALUES (1); INSERT INTO others (id) VALUES (1)"
	onEachServer(t, binlogMode, schema, func(f *fixture) {
		others := &sqltest.Table{T: f.T}
		open := func() {
			o, err := f.conn.Object(connectors.ObjectConfig{Name: "others", Scope: mysql.Scope{Table: "others"}})
			f.Must(err)
			others.Object = o.(sqltest.Object)
		}
		open()
		f.AwaitRow("1")
		others.AwaitRow("1")
		f.Exec("BEGIN; INSERT INTO others (id) VALUES (2); INSERT INTO items (id) VALUES (3); COMMIT")
		f.AwaitRow("3")
		f.reopen()
		open()
		f.Exec("INSERT INTO items (id) VALUES (4)")
		for _, c := range []struct {
			table *sqltest.Table
			key   connectors.Key
		}{{f.Table, "4"}, {others, "2"}} {
			if items, expired := c.table.AwaitRow(c.key); expired || len(items) != 1 {
				f.Errorf("row %s: expired: %t, %d items", c.key, expired, len(items))
			}
		}
		f.awaitStreams(1)
	})
}

// The log has only the change of the row that starts a cascade.
func TestCascades(t *testing.T) {
	const schema = `CREATE TABLE items (id int PRIMARY KEY, box int, tag varchar(9));
		CREATE TABLE shelves (id int PRIMARY KEY);
		CREATE TABLE boxes (id int PRIMARY KEY, shelf int, FOREIGN KEY (shelf) REFERENCES shelves (id) ON DELETE CASCADE);
		CREATE TABLE tags (note text, name varchar(9) PRIMARY KEY);
		ALTER TABLE items ADD FOREIGN KEY (box) REFERENCES boxes (id) ON DELETE CASCADE,
			ADD FOREIGN KEY (tag) REFERENCES tags (name) ON DELETE SET NULL ON UPDATE CASCADE;
		INSERT INTO shelves VALUES (1), (2); INSERT INTO boxes VALUES (1, 1), (2, 2); INSERT INTO tags VALUES ('', 'a'), ('', 'b');
		INSERT INTO items VALUES (1, 1, 'a'), (2, 2, 'b'), (3, NULL, 'b')`
	onEachServer(t, binlogMode, schema, func(f *fixture) {
		awaitDeletes := func() {
			for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
				page, err := f.Changes(f.Context(), connectors.Query{Cursor: f.Cursor})
				f.Must(err)
				if f.Cursor = page.Next; len(page.Items) > 0 || time.Now().After(deadline) {
					f.Fatalf("listed %d items and no deletes", len(page.Items))
				}
				if page.UnlistedDeletes {
					return
				}
			}
		}
		f.AwaitRow("1")
		f.Exec("UPDATE tags SET note = 'not referenced'; DELETE FROM shelves WHERE id = 2")
		awaitDeletes()
		f.Exec("DELETE FROM tags WHERE name = 'b'")
		if items, expired := f.AwaitRow("3"); expired || len(items) != 1 {
			f.Errorf("after SET NULL: expired: %t, %d items", expired, len(items))
		}
		f.Exec("UPDATE tags SET name = 'c'")
		f.reopen()
		if _, expired := f.AwaitRow("1"); expired {
			f.Error("the cursor expired")
		}
		f.Exec("REVOKE ALL ON boxes FROM $USER; DELETE FROM shelves") // the way from shelves to items is hidden now
		f.reopen()
		awaitDeletes()
	})
}

func TestCheckNamesTheFix(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema, func(f *fixture) {
		for _, c := range []struct{ damage, message, fix string }{
			{"REVOKE REPLICATION SLAVE ON *.* FROM $USER", "GRANT REPLICATION SLAVE", "GRANT REPLICATION SLAVE ON *.* TO $USER"},
			{"REVOKE REPLICATION CLIENT ON *.* FROM $USER", "REPLICATION CLIENT", "GRANT REPLICATION CLIENT ON *.* TO $USER"},
			{"REVOKE PROCESS ON *.* FROM $USER", "GRANT PROCESS", "GRANT PROCESS ON *.* TO $USER"},
			{"REVOKE UPDATE ON items FROM $USER", "UPDATE command denied", "GRANT UPDATE ON items TO $USER"},
			{"REVOKE ALL ON entente_correlations FROM $USER", "entente_correlations", "GRANT ALL ON entente_correlations TO $USER"},
			{"REVOKE CREATE ON entente_correlations FROM $USER", "CREATE command denied", "GRANT CREATE ON entente_correlations TO $USER"},
			{"REVOKE INSERT ON entente_correlations FROM $USER", "INSERT command denied", "GRANT ALL ON entente_correlations TO $USER"},
			{"SET GLOBAL binlog_format = MIXED", "binlog_format = ROW", "SET GLOBAL binlog_format = ROW"},
			{"ALTER TABLE items ENGINE = MyISAM", "ENGINE = InnoDB", "ALTER TABLE items ENGINE = InnoDB"},
		} {
			check := func(statement string) error {
				f.Exec(statement)
				f.reopen() // a session keeps its global privileges
				errCheck := f.Check(f.Context())
				_, errWrites := f.CheckWrites(f.Context(), connectors.Needs{Fields: []string{"name"}, Deletes: true})
				return errors.Join(errCheck, errWrites)
			}
			if err := check(c.damage); err == nil || !strings.Contains(err.Error(), c.message) {
				f.Errorf("after %s: %v", c.damage, err)
			}
			f.Must(check(c.fix))
		}
	})
}

func TestReadOnlyServerIsNamedOnce(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema, func(f *fixture) {
		f.Exec("SET GLOBAL read_only = 1")
		defer f.Exec("SET GLOBAL read_only = 0")
		_, errWrites := f.CheckWrites(f.Context(), connectors.Needs{Fields: []string{"name"}, Deletes: true})
		e, ok := errors.AsType[*connectors.Error](errWrites)
		if !ok || strings.Count(e.Message, "read-only") != 1 || !strings.Contains(e.Hint, "primary") {
			f.Errorf("%#v", e)
		}
	})
}

// Its log would stay empty while its tables change.
func TestReplicaMustLogWhatItApplies(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema, func(f *fixture) {
		f.Must(f.Check(f.Context()))
		source := "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = 1"
		if f.isMySQL() {
			source = "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = 1"
		}
		f.Exec(source + "; START REPLICA SQL_THREAD")
		defer f.Exec("STOP REPLICA; RESET REPLICA ALL")
		f.WantError(f.Check(f.Context()), connectors.ClassUnavailable, "", "log_slave_updates")
		_, err := f.Changes(f.Context(), connectors.Query{})
		f.WantError(err, connectors.ClassUnavailable, "", "log_slave_updates")
	})
}

// MySQL generates a certificate of its own, and Debian's MariaDB has none.
func TestTLS(t *testing.T) {
	onEachServer(t, binlogMode, itemsSchema+"; INSERT INTO items (id) VALUES (1)", func(f *fixture) {
		f.env.URL, f.env.Options = strings.TrimSuffix(f.env.URL, "?sslmode=disable"), mysql.Options{}
		f.reopen()
		if !f.isMySQL() {
			f.WantError(f.Check(f.Context()), connectors.ClassUnavailable, "", "does not offer TLS")
			return
		}
		f.WantError(f.Check(f.Context()), connectors.ClassUnavailable, "", "not trusted")
		f.Exec("ALTER USER $USER REQUIRE SSL")
		f.env.URL += "?sslmode=require"
		f.reopen()
		f.AwaitRow("1")
	})
}

// A dump replaces a table before it reaches the correlations table, so only the log reveals it.
func TestDroppedTableCountsAsRestored(t *testing.T) {
	const (
		create  = "CREATE TABLE items (id int PRIMARY KEY, name text); INSERT INTO items VALUES (1, 'old')"
		replace = "DROP TABLE items; " + create
	)
	read := func(f *fixture) { f.Get("1") }
	for _, c := range []struct {
		name, statements string
		look             func(*fixture)
		want, stableKeys bool
	}{
		{"a read overtakes the cursor", replace, read, true, false},
		{"a read with stable keys overtakes the cursor", replace, read, true, true},
		{"a search for deleted rows overtakes the cursor", replace, func(f *fixture) {
			_, err := f.Object.(connectors.AbsenceChecker).Absent(f.Context(), []connectors.Key{"2"})
			f.Must(err)
		}, true, false},
		{"a new listing skips the statement", "OPTIMIZE TABLE items; " + replace, func(f *fixture) { f.AwaitRow("1") }, true, false},
		{"TRUNCATE", "/* job */ truncate items; INSERT INTO items VALUES (1, 'seed')", read, true, false},
		{"TRUNCATE with stable keys", "TRUNCATE TABLE items; INSERT INTO items VALUES (1, 'seed')", func(f *fixture) { f.AwaitRow("1") }, true, true},
		{"a swap", "CREATE TABLE fresh LIKE items; INSERT INTO fresh VALUES (1, 'seed'); RENAME TABLE items TO old, fresh TO items", read, true, false},
		{"a rewrite", "ALTER TABLE items FORCE", read, false, false},
		{"a rewrite with stable keys", "ALTER TABLE items FORCE", read, false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			onEachServer(t, binlogMode, create+", (2, 'new')", func(f *fixture) {
				f.scope.StableKeys = c.stableKeys
				f.reopen()
				table := f.Object.(interface {
					FindRollback(context.Context, bool) (*connectors.Rollback, error)
					AcceptRollback(context.Context, *connectors.Rollback) error
				})
				want := func(want bool) {
					got, err := table.FindRollback(f.Context(), false)
					if f.Must(err); (got != nil) != want {
						f.Errorf("the rollback is %v, want one: %t", got, want)
					}
				}
				f.AwaitRow("2")
				want(false)
				f.Exec(c.statements)
				c.look(f)
				want(c.want)
				f.Must(table.AcceptRollback(f.Context(), &connectors.Rollback{}))
				f.Exec("UPDATE items SET name = 'edited'")
				f.AwaitRow("1")
				want(false)
			})
		})
	}
}
