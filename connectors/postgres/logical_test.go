//go:build servers

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/postgres"
)

const confirmedSQL = "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE database = current_database()"

func TestSlotAdvancesOnlyAfterAck(t *testing.T) {
	onEachVersion(t, itemsSchema+"; INSERT INTO items VALUES (1); CREATE TABLE other (n int)", func(f *fixture) {
		f.until("1")
		start, confirmed := f.cursor, f.text(confirmedSQL)
		f.exec("INSERT INTO items VALUES (2)")
		f.until("2")
		f.reopen()
		f.want(confirmedSQL, confirmed)
		f.cursor = start
		f.until("2")

		f.exec("INSERT INTO other SELECT generate_series(1, 1000)")
		end := f.text("SELECT pg_current_wal_lsn()")
		f.eventually("the slot to pass changes of other tables", func() bool {
			f.drain()
			f.ack()
			return f.text("("+confirmedSQL+") >= '"+end+"'") == "true"
		})
		f.cursor = start
		f.untilExpired("ahead")
	})
}

func TestLargeTransactionResumesAfterEveryPage(t *testing.T) {
	onEachVersion(t, itemsSchema, func(f *fixture) {
		f.drain()
		f.exec("INSERT INTO items (id) SELECT generate_series(1, 50)")
		listed := 0
		all := listing{}
		f.eventually("all rows", func() bool {
			items := listing{}
			_, err := f.page(items, 20)
			must(f.T, err)
			for key, item := range items {
				all[key], listed = item, listed+1
			}
			if len(items) > 0 {
				f.ack()
				f.reopen()
			}
			return len(all) == 50
		})
		if listed != 50 {
			f.Errorf("listed %d items for 50 changes", listed)
		}
	})
}

func TestBacklogLargerThanTheBuffer(t *testing.T) {
	const rows = 60000
	f := newFixture(t, 17, itemsSchema)
	f.drain()
	f.exec(fmt.Sprintf("INSERT INTO items (id) SELECT generate_series(1, %d)", rows))
	if got := len(f.until(connectors.Key(fmt.Sprint(rows)))); got != rows {
		t.Errorf("listed %d of %d rows", got, rows)
	}
}

func TestWatchSignalsACommit(t *testing.T) {
	onEachVersion(t, itemsSchema, func(f *fixture) {
		f.drain()
		ctx, cancel := context.WithTimeout(f.Context(), time.Minute)
		defer cancel()
		f.exec("INSERT INTO items VALUES (1)")
		_ = f.object.(connectors.Watcher).Watch(ctx, cancel)
		if ctx.Err() != context.Canceled {
			f.Fatal("no signal")
		}
		if items := f.drain(); items["1"].Record == nil {
			f.Errorf("after the signal, Changes listed %v", items)
		}
	})
}

// A binding does not list its own writes, but their effects on other rows. It lists the writes with an origin unless
// skip_origins is all.
func TestOrigins(t *testing.T) {
	const schema = `CREATE TABLE items (id serial PRIMARY KEY, name text, parent int REFERENCES items ON DELETE SET NULL);
		INSERT INTO items VALUES (50, 'parent', NULL), (51, 'child', 50); GRANT USAGE ON SEQUENCE items_id_seq TO PUBLIC`
	for _, skip := range []string{postgres.SkipOwn, postgres.SkipAll} {
		t.Run(skip, func(t *testing.T) {
			onEachVersion(t, schema, func(f *fixture) {
				f.env.Options, f.scope.Cascades = postgres.Options{SkipOrigins: skip}, []string{"items.parent"}
				f.reopen()
				f.want("SELECT rolsuper OR has_function_privilege(oid, 'pg_replication_origin_create(text)', 'EXECUTE') FROM pg_roles WHERE rolname = current_database()", "false")
				f.drain()
				results := f.Write(f.Context(), []connectors.Write{f.create(named("own")), {Kind: connectors.WriteDelete, Key: "50"}})
				must(f.T, errors.Join(results[0].Err, results[1].Err))
				second, err := f.conn.Object(connectors.ObjectConfig{Name: "second", Scope: postgres.Scope{Table: "items"}})
				must(f.T, err)
				other := connectors.WriteOne(f.Context(), second.(connectors.Sink), f.create(named("another binding")))
				must(f.T, other.Err)
				f.exec("SELECT pg_replication_origin_create('$ROLE')")
				f.exec(`BEGIN; SELECT pg_replication_origin_session_setup('$ROLE'); INSERT INTO items VALUES (99); COMMIT;
					SELECT pg_replication_origin_session_reset()`)
				f.exec("INSERT INTO items VALUES (100)")

				items := f.until("100", "51", other.Key)
				if _, listed := items[results[0].Key]; listed {
					f.Error("the object's own write was listed")
				}
				if _, listed := items["99"]; listed != (skip == postgres.SkipOwn) {
					f.Errorf("write with an origin: listed = %t", listed)
				}
			})
		})
	}
}

// openTables returns a fixture with a connection in common for each of the tables t0, t1 and so on.
func (f *fixture) openTables(cursors []connectors.Cursor) []*fixture {
	tables := make([]*fixture, len(cursors))
	for i := range tables {
		name := fmt.Sprint("t", i)
		o, err := f.conn.Object(connectors.ObjectConfig{Name: name, Scope: postgres.Scope{Table: name}})
		must(f.T, err)
		tables[i] = &fixture{T: f.T, object: o.(object), db: f.db, cursor: cursors[i]}
	}
	return append(tables, f)
}

func TestTablesShareOneSlot(t *testing.T) {
	const n = 25 // more than the test server's max_wal_senders
	f := newFixture(t, 17, itemsSchema)
	each := func(format string) (sql string) {
		for i := range n {
			sql += strings.ReplaceAll(format, "#", fmt.Sprint(i)) + ";"
		}
		return sql
	}
	f.exec(each("CREATE TABLE t# (id int PRIMARY KEY); GRANT ALL ON t# TO $ROLE; ALTER PUBLICATION entente ADD TABLE t#"))
	tables := f.openTables(make([]connectors.Cursor, n))
	late := tables[n-1]
	for _, table := range slices.Concat(tables[:n-1], tables[n:]) {
		table.drain()
		table.ack()
	}
	f.exec(each("INSERT INTO t# VALUES (#)"))
	late.until(connectors.Key(fmt.Sprint(n - 1)))
	late.ack()
	f.want("SELECT count(*) FROM pg_replication_slots WHERE database = current_database()", "1")
	f.want("SELECT count(*) FROM pg_stat_replication WHERE usename = current_database()", "1")

	// One table is ahead of the others when the agent restarts, and polls first.
	tables[0].until("0")
	tables[0].ack()
	var cursors []connectors.Cursor
	for _, table := range tables[:n] {
		cursors = append(cursors, table.cursor)
	}
	f.reopen()
	tables = f.openTables(cursors)
	f.exec(each("INSERT INTO t# VALUES (100)"))
	end := f.text("SELECT pg_current_wal_lsn()")
	for i, table := range tables[:n] {
		want := []connectors.Key{"100", connectors.Key(fmt.Sprint(i))}
		if i == 0 {
			want = want[:1]
		}
		if i != n-1 && len(table.until(want...)) != len(want) {
			t.Errorf("table %d listed more than %v", i, want)
		}
		table.ack()
	}
	f.want("("+confirmedSQL+") < '"+end+"'", "true")
	f.eventually("the slot to advance once all tables have", func() bool {
		for _, table := range tables {
			table.drain()
			table.ack()
		}
		return f.text("("+confirmedSQL+") >= '"+end+"'") == "true"
	})

	f.reopen()
	f.dropSlots()
	f.exec("INSERT INTO t0 VALUES (101); INSERT INTO t1 VALUES (101)")
	for _, table := range f.openTables([]connectors.Cursor{tables[0].cursor, tables[1].cursor})[:2] {
		table.untilExpired("replication slot")
		table.until("101")
	}
}

func TestHiddenRowsAreNotAbsent(t *testing.T) {
	f := newFixture(t, 15, itemsSchema+"; INSERT INTO items VALUES (1, 'in'), (2, 'out')")
	f.scope.Filter = "name = 'in'"
	f.reopen()
	for _, c := range []struct {
		sql  string
		want []connectors.Key
	}{{"SELECT", []connectors.Key{"3"}}, {"ALTER TABLE items ENABLE ROW LEVEL SECURITY", nil}} {
		f.exec(c.sql)
		if got, err := f.Absent(t.Context(), []connectors.Key{"1", "2", "3"}); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("after %s: absent keys %v, %v; want %v", c.sql, got, err, c.want)
		}
	}
}

func TestDetachedPartition(t *testing.T) {
	f := newFixture(t, 17, `CREATE TABLE items (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE low PARTITION OF items FOR VALUES FROM (0) TO (9);
		CREATE TABLE high PARTITION OF items DEFAULT; INSERT INTO items VALUES (1), (10)`)
	f.drain()
	f.exec("ALTER TABLE high REPLICA IDENTITY NOTHING")
	f.wantError(f.Check(t.Context()), connectors.ClassUnavailable, "run: ALTER TABLE high REPLICA IDENTITY FULL")
	f.exec("ALTER TABLE high REPLICA IDENTITY FULL; ALTER TABLE items DETACH PARTITION low")
	postgres.ForgetLayout(f.object)
	f.untilExpired("partitions")
	if got, err := f.Absent(t.Context(), []connectors.Key{"1", "10"}); err != nil || !slices.Equal(got, []connectors.Key{"1"}) {
		t.Errorf("absent keys %v, %v", got, err)
	}
}

func TestRenamedEnumLabelIsListed(t *testing.T) {
	const schema = `CREATE TYPE color AS ENUM ('red', 'blue'); CREATE TABLE items (id int PRIMARY KEY, color color); INSERT INTO items VALUES (1, 'blue')`
	for _, mode := range []string{postgres.ModeLogical, postgres.ModePoll} {
		t.Run(mode, func(t *testing.T) {
			f := newFixture(t, 17, schema)
			f.env.Options = postgres.Options{Mode: mode}
			f.reopen()
			before := f.until("1")["1"]
			f.exec("ALTER TYPE color RENAME VALUE 'blue' TO 'navy'")
			f.reopen() // instead of waiting for the cached layout to expire
			f.untilExpired("columns")
			after := f.until("1")["1"]
			if color := after.Record.Fields["color"].AsText(); color != "navy" || after.Revision == before.Revision {
				t.Errorf("the row has %s, and its revision went from %s to %s", color, before.Revision, after.Revision)
			}
		})
	}
}

func TestDeletesAndKeyChanges(t *testing.T) {
	onEachVersion(t, itemsSchema, func(f *fixture) {
		for range 3 {
			must(f.T, f.write(f.create(nil)).Err)
		}
		f.drain()
		f.exec("DELETE FROM items WHERE id IN (1, 3); UPDATE items SET id = 20 WHERE id = 2; INSERT INTO items VALUES (3)")
		items := f.until("1", "2", "20", "3")
		for key, deleted := range map[connectors.Key]bool{"1": true, "2": true, "20": false, "3": false} {
			if item := items[key]; (item.Deleted != nil) != deleted || deleted && item.Deleted.At.IsZero() {
				f.Errorf("row %s: tombstone %v, want deleted = %t", key, item.Deleted, deleted)
			}
		}
		if items["20"].Record.Updated.IsZero() {
			f.Error("a listed change has no commit time")
		}
		f.want("SELECT string_agg(row_key, ' ') FROM entente.correlations WHERE row_key <> '' AND owner NOT LIKE '%/deleted'", "3")
		const deleted = "SELECT string_agg(split_part(row_key, ' ', 2), ' ' ORDER BY row_key) FROM entente.correlations WHERE owner LIKE '%/deleted'"
		f.want(deleted, "1 2")
		f.exec("UPDATE entente.correlations SET row_key = '2000-01-01 1' WHERE row_key LIKE '% 1'; DELETE FROM items WHERE id = 3")
		f.until("3")
		f.want(deleted, "2 3")
	})
}

func TestTruncate(t *testing.T) {
	onEachVersion(t, itemsSchema+"; INSERT INTO items VALUES (1), (2)", func(f *fixture) {
		f.drain()
		f.exec("DELETE FROM items WHERE id = 1; TRUNCATE items; INSERT INTO items VALUES (3)")
		postgres.ForgetLayout(f.object)
		f.untilExpired("truncated")
		f.exec("INSERT INTO items VALUES (4)")
		if f.until("1", "3", "4")["1"].Deleted == nil {
			f.Error("the delete before the TRUNCATE was lost")
		}
		f.exec("INSERT INTO items VALUES (5)")
		f.until("5")
	})
}

func TestUnchangedToastValues(t *testing.T) {
	const schema = `CREATE TABLE items (id text PRIMARY KEY, name text, body text);
		ALTER TABLE items ALTER id SET STORAGE EXTERNAL, ALTER body SET STORAGE EXTERNAL;
		INSERT INTO items VALUES (repeat('k', 2500), 'old', repeat('b', 20000))`
	onEachVersion(t, schema, func(f *fixture) {
		f.drain()
		f.exec("UPDATE items SET name = 'new'")
		key := connectors.Key(strings.Repeat("k", 2500))
		if r := f.until(key)[key].Record; len(r.Fields["body"].AsText()) != 20000 || r.Fields["name"].AsText() != "new" {
			f.Error("the listed record lacks the unchanged value or the change")
		}
	})
}

func TestCompositeKeyOfPartitionedTable(t *testing.T) {
	const schema = `CREATE TABLE items (region text, at timestamptz, name text, PRIMARY KEY (region, at)) PARTITION BY LIST (region);
		CREATE TABLE items_eu PARTITION OF items FOR VALUES IN ('eu'); CREATE TABLE items_rest PARTITION OF items DEFAULT`
	onEachVersion(t, schema, func(f *fixture) {
		f.exec("ALTER ROLE $ROLE SET timezone = -7; ALTER ROLE $ROLE SET datestyle = 'German'")
		f.drain()
		f.exec(`INSERT INTO items VALUES ('eu', '2026-03-01 12:00:00.000001+01'), ('', '2026-03-01Z'), ('a,"b', '2026-03-01Z')`)
		keys := []connectors.Key{`"",2026-03-01 00:00:00+00`, `"a,\"b",2026-03-01 00:00:00+00`, "eu,2026-03-01 11:00:00.000001+00"}
		f.until(keys...)
		var scanned []connectors.Key
		for page := (connectors.Page{More: true}); page.More; {
			var err error
			page, err = f.Scan(f.Context(), connectors.Query{Cursor: page.Next, Limit: 1})
			must(f.T, err)
			for _, item := range page.Items {
				scanned = append(scanned, item.Key)
				must(f.T, f.write(update(item.Key, named("seen"))).Err)
			}
		}
		if !slices.Equal(scanned, keys) {
			f.Errorf("scanned %q, want %q", scanned, keys)
		}
		results := f.Read(f.Context(), []connectors.Key{"eu,no time", keys[2], "eu"}, connectors.Selection{})
		f.wantError(results[0].Err, connectors.ClassNotFound, "")
		must(f.T, results[1].Err)
		f.wantError(results[2].Err, connectors.ClassNotFound, "")
		f.wantError(f.write(update("eu,no time", named("x"))).Err, connectors.ClassNotFound, "")

		f.exec("UPDATE items SET region = 'us' WHERE region = 'eu'")
		if f.until("us,2026-03-01 11:00:00.000001+00")[keys[2]].Deleted == nil {
			f.Error("no tombstone for a row that moved to another partition")
		}
	})
}

func TestKeyOtherThanThePrimaryKey(t *testing.T) {
	onEachVersion(t, "CREATE TABLE items (id int PRIMARY KEY, sku text NOT NULL UNIQUE); INSERT INTO items VALUES (1, 'a')", func(f *fixture) {
		f.scope.Key = []string{"sku"}
		f.reopen()
		_, err := f.page(listing{}, 0)
		f.wantError(err, connectors.ClassUnavailable, "REPLICA IDENTITY")
		f.exec("ALTER TABLE items REPLICA IDENTITY FULL")
		f.until("a")
		f.exec("UPDATE items SET sku = 'b'")
		if f.until("b")["a"].Deleted == nil {
			f.Error("no tombstone for the old key")
		}
		f.exec("ALTER TABLE items REPLICA IDENTITY DEFAULT; DELETE FROM items; ALTER TABLE items REPLICA IDENTITY FULL")
		f.untilExpired("lacks the key")
	})
}

// A commit that waits for a synchronous standby is in the WAL but not visible.
func TestCommitIsListedOnlyOnceVisible(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+"; INSERT INTO items VALUES (1, 'old')")
	f.drain()
	standby := func(names string) {
		must(t, f.db.Server.Exec(context.Background(), "ALTER SYSTEM SET synchronous_standby_names = '"+names+"'", "SELECT pg_reload_conf()"))
	}
	defer standby("")
	standby("absent")
	committed := make(chan error, 1)
	f.eventually("a commit to wait for the standby", func() bool {
		go func() {
			_, err := f.db.Admin.Exec(t.Context(), "UPDATE items SET name = pg_current_xact_id()::text")
			committed <- err
		}()
		for f.text("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND datname = current_database()") == "0" {
			if len(committed) > 0 { // the setting has not reached the session yet
				must(t, <-committed)
				f.until("1")
				return false
			}
		}
		return true
	})
	time.AfterFunc(300*time.Millisecond, func() { standby("") })
	listed := f.until("1")["1"].Record.Fields["name"].AsText()
	must(t, <-committed)
	f.want("SELECT name FROM items", listed)
}

func TestCursorExpires(t *testing.T) {
	for name, c := range map[string]struct{ sql, reason string }{
		"table replaced": {
			"DROP TABLE items; " + itemsSchema + "; GRANT ALL ON items TO $ROLE; ALTER PUBLICATION entente ADD TABLE items; INSERT INTO items VALUES (1)", "replaced",
		},
		"table unpublished":    {"ALTER PUBLICATION entente DROP TABLE items; INSERT INTO items VALUES (1); ALTER PUBLICATION entente ADD TABLE items", "publication"},
		"publication replaced": {"DROP PUBLICATION entente; INSERT INTO items VALUES (1); CREATE PUBLICATION entente FOR TABLE items", "publication"},
	} {
		t.Run(name, func(t *testing.T) {
			onEachVersion(t, itemsSchema, func(f *fixture) {
				f.drain()
				f.reopen() // an open stream would fail at once without its publication
				f.exec(c.sql)
				f.untilExpired(c.reason)
				if name == "publication replaced" {
					f.untilExpired("dropped") // the old slot cannot be read past the drop, so the cursor expires again
				}
				f.until("1")
				f.exec("INSERT INTO items VALUES (2)")
				f.until("2")
			})
		})
	}
}

// growWAL starts n new WAL segments of 16 MB.
func (f *fixture) growWAL(n int) {
	for range n {
		f.exec("INSERT INTO items (name) VALUES ('filler')")
		f.exec("SELECT pg_switch_wal()")
	}
}

func TestGuardDropsASlotOverTheLimit(t *testing.T) {
	onEachVersion(t, itemsSchema, func(f *fixture) {
		f.env.Options = postgres.Options{MaxWALMB: 20}
		f.reopen()
		postgres.SetGuardInterval(f.conn, 10*time.Millisecond)
		f.drain()
		f.growWAL(3)
		f.eventually("the slot to be dropped", func() bool { return f.text(confirmedSQL) == "NULL" })
		f.untilExpired("no longer exists")
		f.until("1", "2", "3")
	})
}

func TestServerInvalidatesTheSlotWhileTheAgentIsDown(t *testing.T) {
	onEachVersion(t, itemsSchema, func(f *fixture) {
		f.drain()
		f.reopen()
		must(f.T, f.db.Server.Exec(f.Context(), "ALTER SYSTEM SET max_slot_wal_keep_size = '1MB'", "SELECT pg_reload_conf()"))
		f.eventually("the slot to be lost", func() bool {
			f.growWAL(1)
			f.exec("CHECKPOINT")
			return f.text("SELECT wal_status FROM pg_replication_slots WHERE database = current_database()") == "lost"
		})
		must(f.T, f.db.Server.Exec(f.Context(), "ALTER SYSTEM RESET max_slot_wal_keep_size", "SELECT pg_reload_conf()"))
		f.untilExpired("invalidated")
		f.until("1")
	})
}

// The server must be able to shut down although changes are not acknowledged.
func TestStreamSurvivesKillAndRestart(t *testing.T) {
	onEachVersion(t, itemsSchema, func(f *fixture) {
		f.drain()
		for i, fault := range []func() error{func() error { return f.db.KillSessions(f.Context()) }, f.db.Server.Restart, f.db.Server.Crash} {
			f.exec(fmt.Sprintf("INSERT INTO items VALUES (%d)", i))
			must(f.T, fault())
			f.db.Admin.Reset()
			items := listing{}
			f.eventually("the change", func() bool {
				if _, err := f.page(items, 0); err != nil {
					f.wantError(err, connectors.ClassUnavailable, "")
				}
				return items[connectors.Key(fmt.Sprint(i))].Record != nil
			})
		}
	})
}

func TestPollSeesALateCommit(t *testing.T) {
	onEachVersion(t, itemsSchema+"; INSERT INTO items VALUES (1)", func(f *fixture) {
		f.env.Options = postgres.Options{Mode: postgres.ModePoll}
		f.reopen()
		f.until("1")
		tx, err := f.db.Admin.Begin(f.Context())
		must(f.T, err)
		_, err = tx.Exec(f.Context(), "SAVEPOINT s; INSERT INTO items VALUES (2)")
		must(f.T, err)
		f.exec("INSERT INTO items VALUES (3)")
		f.until("3")
		must(f.T, tx.Commit(f.Context()))
		f.until("2")
		f.eventually("an empty pass", func() bool { return len(f.drain()) == 0 })
		f.want("SELECT count(*) FROM pg_replication_slots WHERE database = current_database()", "0")
	})
}

// If the agent's own writes filled the pages, the listing would fall behind them, and so would the users' edits.
func TestOwnWritesDoNotFillAPage(t *testing.T) {
	const rows, limit = 25, 10
	f := newFixture(t, 17, itemsSchema+fmt.Sprintf("; INSERT INTO items (id) SELECT generate_series(1, %d)", rows))
	var writes []connectors.Write
	for key := range f.drain() {
		writes = append(writes, update(key, named("written")))
	}
	// A page may end early because the log is still arriving, so it can take several attempts to see a full one.
	f.eventually("a full page of edits behind the agent's writes", func() bool {
		for _, w := range writes {
			must(t, f.write(w).Err)
		}
		f.exec("UPDATE items SET name = 'edited'")
		all := listing{}
		_, err := f.page(all, limit)
		must(t, err)
		first := len(all)
		f.eventually("the other edits", func() bool {
			_, err := f.page(all, limit)
			must(t, err)
			return len(all) == rows
		})
		return first == limit
	})
}
