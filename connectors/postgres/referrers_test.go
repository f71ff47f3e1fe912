//go:build servers

package postgres_test

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqltest"
	"github.com/entente-sync/entente/connectors/postgres"
	"github.com/entente-sync/entente/crdt/value"
)

func TestReferrers(t *testing.T) {
	onEachVersion(t, itemsSchema+";"+sqltest.ReferrersSchema("bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY"), func(f *fixture) {
		f.exec("GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO $ROLE; GRANT USAGE ON ALL SEQUENCES IN SCHEMA public TO $ROLE")
		f.env.Options = postgres.Options{Mode: postgres.ModePoll}
		f.reopen()
		sqltest.RunReferrers(func(s sqltest.ReferrersScope) *sqltest.Table {
			o, err := f.conn.Object(connectors.ObjectConfig{Name: s.Table, Scope: postgres.Scope{Table: s.Table, Cascades: s.Cascades, Children: s.Children}})
			must(f.T, err)
			return &sqltest.Table{T: f.T, Object: o.(sqltest.Object), Exec: f.exec}
		})
	})
}

func TestReferrersThatTheRoleCannotSee(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+`; INSERT INTO items VALUES (1), (2), (3); CREATE TABLE loan (item bigint REFERENCES items);
		CREATE SCHEMA billing; CREATE TABLE billing.bill (item bigint REFERENCES items ON DELETE CASCADE); INSERT INTO billing.bill VALUES (1);
		ALTER TABLE billing.bill ENABLE ROW LEVEL SECURITY; CREATE POLICY tenant ON billing.bill USING (item < 0)`)
	table, want := &sqltest.Table{T: t}, connectors.Referrer{Name: "billing.bill.item", Cascades: true}
	want.Grant = fmt.Sprintf(`GRANT USAGE ON SCHEMA "billing" TO %q; GRANT SELECT ON "billing"."bill" TO %[1]q; ALTER ROLE %[1]q BYPASSRLS`, f.db.Name)
	table.WantReferrer(f.write(remove("2")).Err, want)
	f.exec(want.Grant)
	must(t, f.write(remove("2")).Err)

	f.exec("ALTER ROLE $ROLE NOBYPASSRLS; CREATE POLICY entente ON billing.bill TO $ROLE USING (true)")
	must(t, f.write(remove("3")).Err)
	want.Grant = ""
	table.WantReferrer(f.write(remove("1")).Err, want)
}

func TestReferrersOfPartitionsAndOtherCollations(t *testing.T) {
	f := newFixture(t, 17, `CREATE TABLE items (code text COLLATE "C" PRIMARY KEY) PARTITION BY RANGE (code);
		CREATE TABLE low PARTITION OF items FOR VALUES FROM ('a') TO ('m'); CREATE TABLE high PARTITION OF items DEFAULT;
		CREATE TABLE part (item text COLLATE "POSIX" DEFAULT 'z' REFERENCES items ON DELETE SET DEFAULT) PARTITION BY HASH (item);
		CREATE TABLE all_parts PARTITION OF part FOR VALUES WITH (MODULUS 1, REMAINDER 0); CREATE TABLE tag (item text REFERENCES low ON DELETE CASCADE);
		INSERT INTO items VALUES ('a'), ('b'), ('x'), ('z'); INSERT INTO part VALUES ('x'); INSERT INTO tag VALUES ('a')`)
	f.exec("GRANT SELECT ON part, tag TO $ROLE")
	table, results := &sqltest.Table{T: t}, f.Write(t.Context(), []connectors.Write{remove("a"), remove("b"), remove("x")})
	table.WantReferrer(results[0].Err, connectors.Referrer{Name: "tag.item", Cascades: true})
	must(t, results[1].Err)
	table.WantReferrer(results[2].Err, connectors.Referrer{Name: "part.item", Cascades: true})
}

func TestReferenceThatCommitsDuringADelete(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+"; INSERT INTO items VALUES (1); CREATE TABLE part (item bigint REFERENCES items ON DELETE CASCADE)")
	f.exec("GRANT SELECT ON part TO $ROLE")
	user, err := f.db.Admin.Begin(t.Context())
	must(t, err)
	_, err = user.Exec(t.Context(), "INSERT INTO part VALUES (1)")
	must(t, err)
	done := make(chan error, 1)
	go func() { done <- f.write(remove("1")).Err }()
	f.eventually("the delete to wait", func() bool { return len(done) > 0 || f.text("SELECT count(*) FROM pg_locks WHERE NOT granted") != "0" })
	if must(t, user.Commit(t.Context())); <-done == nil {
		t.Error("the row was deleted")
	}
	f.want("SELECT count(*) FROM part", "1")
}

func TestLogNamesTheNewKey(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+"; INSERT INTO items VALUES (1), (2), (3)")
	f.drain()
	f.exec("UPDATE items SET id = id + 10 WHERE id < 3; UPDATE items SET id = 21 WHERE id = 11; DELETE FROM items WHERE id IN (3, 12)")
	items := f.until("1", "2", "3", "21")
	for key, want := range map[connectors.Key]connectors.Key{"1": "21", "2": "", "3": ""} {
		if got := items[key].Deleted; got == nil || cmp.Or(got.Successor, &connectors.Record{}).Key != want {
			t.Errorf("row %s is listed with %+v, want the new key %q", key, got, want)
		}
	}
}

func TestNewKeyIsFoundBeyondThePage(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+"; INSERT INTO items VALUES (1)")
	f.drain()
	f.exec("UPDATE items SET id = 11")
	f.exec("UPDATE items SET id = 21")
	items := listing{}
	f.eventually("the first change", func() bool {
		_, err := f.page(items, 1)
		must(t, err)
		return items["1"].Deleted != nil
	})
	if got := items["1"].Deleted.Successor; got == nil || got.Key != "21" {
		t.Errorf("the row has become %+v, want the key 21", got)
	}
}

func TestManyDeletesWithReferrers(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+`; INSERT INTO items SELECT generate_series(1, 2000);
		CREATE TABLE part (item bigint REFERENCES items ON DELETE CASCADE); INSERT INTO part SELECT generate_series(2, 2000, 2)`)
	f.exec("GRANT SELECT ON part TO $ROLE")
	var ws []connectors.Write
	for id := range int64(2000) {
		ws = append(ws, remove(connectors.Key(value.Int(id+1).String())))
	}
	for i, r := range f.Write(t.Context(), ws) {
		if (r.Err == nil) != (i%2 == 0) {
			t.Fatalf("delete %d: %v", i, r.Err)
		}
	}
	f.want("SELECT count(*) FROM part", "1000")
}
