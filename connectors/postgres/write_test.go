//go:build servers

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/postgres"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

func TestColumnTypes(t *testing.T) {
	cases := []struct {
		sqlType, literal string
		kind             connectors.FieldKind
		want             value.Kind // of the plain value
	}{
		{"bigint", "-9223372036854775808", connectors.FieldNumber, value.KindInt},
		{"numeric(30,10)", "12345678901234567890.0123456789", connectors.FieldNumber, value.KindDecimal},
		{"numeric", "NaN", connectors.FieldNumber, value.KindMap},
		{"float8", "1.2345678901234567e-20", connectors.FieldNumber, value.KindDecimal},
		{"bool", "false", connectors.FieldBool, value.KindBool},
		{"char(5)", "ab", connectors.FieldText, value.KindText},
		{"uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", connectors.FieldText, value.KindText},
		{"interval", "1 year 2 days 00:00:03", connectors.FieldText, value.KindText},
		{"date", "1969-02-28", connectors.FieldDate, value.KindDate},
		{"timestamptz", "2026-03-01 12:00:00.123+05:30", connectors.FieldTime, value.KindTime},
		{"timestamptz", "infinity", connectors.FieldTime, value.KindMap},
		{"timestamp", "2026-03-01 12:00:00.5", connectors.FieldTime, value.KindTime},
		{"bytea", `\x00ff5c`, connectors.FieldBytes, value.KindBytes},
		{"jsonb", `{"a": [1, 2.5, null, "ü\"", {}], "big": 123456789012345678901234567890}`, connectors.FieldJSON, value.KindMap},
		{"json", `"text"`, connectors.FieldJSON, value.KindText},
		{"mood", "so so", connectors.FieldEnum, value.KindText},
		{"mood[]", `{"so so",good}`, connectors.FieldSet, value.KindList},
		{"text[]", `{"a,b","",NULL,"NULL","q\"\\{"}`, connectors.FieldSet, value.KindList},
		{"int[]", "{{1,2},{3,NULL}}", connectors.FieldJSON, value.KindList},
		{"jsonb[]", `{"[1, 2]","{\"a\": 1}"}`, connectors.FieldJSON, value.KindList},
		{"bytea[]", `{"\\x01"}`, connectors.FieldJSON, value.KindList},
		{"positive", "7", connectors.FieldNumber, value.KindInt},
		{"positive[]", "{7}", connectors.FieldJSON, value.KindList},
		{"timestamptz", "2026-03-01 12:00:00.123456Z", connectors.FieldTime, value.KindTime},
	}
	schema := "CREATE TYPE mood AS ENUM ('good', 'so so'); CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE TABLE items (id int PRIMARY KEY"
	insert := "INSERT INTO items VALUES (1"
	for i, c := range cases {
		schema, insert = fmt.Sprintf("%s, c%02d %s", schema, i, c.sqlType), insert+", '"+c.literal+"'"
	}
	onEachVersion(t, schema+"); "+insert+")", func(f *fixture) {
		f.exec("ALTER ROLE $ROLE SET bytea_output = 'escape'; ALTER ROLE $ROLE SET extra_float_digits = -5")
		f.reopen()
		discovered, err := f.Discover(f.Context())
		must(f.T, err)
		copied := f.read("1").Fields
		withID := func(id int64) fields {
			values := maps.Clone(copied)
			values["id"] = value.Int(id)
			return values
		}
		must(f.T, f.write(f.create(withID(2))).Err)
		f.exec("INSERT INTO items (id) VALUES (5), (6);" + countStatements)
		for _, result := range f.Write(f.Context(), []connectors.Write{f.create(withID(3)), f.create(withID(4)), update("5", withID(5)), update("6", withID(6))}) {
			must(f.T, result.Err)
		}
		f.want(statementsSQL, "INSERT UPDATE")
		for i, c := range cases {
			field := discovered.Fields[i]
			if got := literal.Plain(copied[field.Name]).Kind(); got != c.want || field.Kind != c.kind {
				f.Errorf("%s is a %s field with a %s value, want %s and %s", c.sqlType, field.Kind, got, c.kind, c.want)
			}
			f.want("SELECT count(DISTINCT "+field.Name+"::text) || ' ' || count("+field.Name+") FROM items", "1 6")
		}
	})
}

func TestBadRowsDoNotFailTheirBatch(t *testing.T) {
	const schema = `CREATE TABLE parents (id int PRIMARY KEY);
		CREATE TABLE items (id int PRIMARY KEY, name varchar(10) UNIQUE, qty int CHECK (qty >= 0), due date NOT NULL DEFAULT now(),
			parent int REFERENCES parents DEFERRABLE INITIALLY DEFERRED);
		CREATE FUNCTION veto() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			IF NEW.qty = 13 THEN RAISE 'unlucky %', NEW USING ERRCODE = '42501'; ELSIF NEW.qty = 14 THEN RETURN NULL; END IF; RETURN NEW; END $$;
		CREATE TRIGGER veto BEFORE INSERT ON items FOR EACH ROW EXECUTE FUNCTION veto();
		INSERT INTO items VALUES (0, 'SECRET')`
	bad := map[int]struct {
		values fields
		class  connectors.Class
		field  string
	}{
		0:  {fields{"qty": value.Text("SECRET")}, connectors.ClassInvalid, "qty"},
		7:  {fields{"qty": value.Int(-1), "name": value.Text("SECRET 1")}, connectors.ClassInvalid, "qty"},
		8:  {named("SECRET"), connectors.ClassInvalid, "name"},
		9:  {named("SECRET, and too long"), connectors.ClassInvalid, "name"},
		20: {fields{"due": value.Null(), "name": value.Text("SECRET 2")}, connectors.ClassInvalid, "due"},
		21: {fields{"parent": value.Int(5)}, connectors.ClassInvalid, "parent"},
		22: {fields{"qty": value.Int(13), "name": value.Text("SECRET 3")}, connectors.ClassInvalid, ""},
		23: {fields{"qty": value.Int(14)}, connectors.ClassDenied, ""},
		24: {named("SECRET\x00"), connectors.ClassInvalid, "name"},
		39: {fields{"qty": value.Int(99)}, connectors.ClassInvalid, ""}, // outside the filter
	}
	onEachVersion(t, schema, func(f *fixture) {
		f.scope.Filter = "qty IS DISTINCT FROM 99 -- comment"
		f.reopen()
		var ws []connectors.Write
		for i := range 40 {
			values := fields{"id": value.Int(int64(i + 1))}
			for name, v := range bad[i].values {
				values[name] = v
			}
			ws = append(ws, f.create(values))
		}
		for i, result := range f.Write(f.Context(), ws) {
			e, _ := errors.AsType[*connectors.Error](result.Err)
			if connectors.ClassOf(result.Err) != bad[i].class || e != nil && (e.Field != bad[i].field || strings.Contains(fmt.Sprintf("%+v", e), "SECRET")) {
				f.Errorf("write %d: %v; want class %q, field %q and no values", i, result.Err, bad[i].class, bad[i].field)
			}
		}
		f.want("SELECT count(*) FROM items WHERE id > 0", "30")
		f.want("SELECT count(*) FROM entente.correlations WHERE row_key <> ''", "30")
	})
}

func TestInsertIsExactlyOnce(t *testing.T) {
	onEachVersion(t, itemsSchema, func(f *fixture) {
		proxy, err := f.db.Server.NewProxy()
		must(f.T, err)
		defer proxy.Close()
		f.env.URL = f.db.URL(proxy.Addr)
		f.reopen()
		must(f.T, f.write(f.create(fields{"id": value.Int(0)})).Err)
		w := f.create(named("once"))

		// The role cannot log in again, so the outcome stays unknown until ctx ends.
		f.exec("ALTER ROLE $ROLE NOLOGIN")
		proxy.LoseCommit()
		ctx, cancel := context.WithCancel(f.Context())
		result := make(chan error)
		go func() { result <- connectors.WriteOne(ctx, f, w).Err }()
		f.eventually("the commit", func() bool { return f.text("SELECT name FROM items WHERE id = 1") == "once" })
		cancel()
		f.wantError(<-result, connectors.ClassAmbiguous, "COMMIT")
		f.exec("ALTER ROLE $ROLE LOGIN")
		f.wantError(f.write(w).Err, connectors.ClassAmbiguous, "already inserted")
		f.want("SELECT count(*) FROM items WHERE name = 'once'", "1")
		keys, err := f.Find(f.Context(), w.Correlation)
		must(f.T, err)
		if !slices.Equal(keys, []connectors.Key{"1"}) || f.read("1").Correlation != w.Correlation {
			f.Errorf("Find returned %v", keys)
		}

		f.exec("DELETE FROM items")
		must(f.T, f.write(w).Err) // a record that was deleted can be created again
	})
}

func TestLostCommitIsResolved(t *testing.T) {
	onEachVersion(t, itemsSchema+"; INSERT INTO items VALUES (1, 'a', 0)", func(f *fixture) {
		proxy, err := f.db.Server.NewProxy()
		must(f.T, err)
		defer proxy.Close()
		f.env.URL, f.scope.Counters = f.db.URL(proxy.Addr), []string{"qty"}
		f.reopen()
		w := connectors.Write{Kind: connectors.WriteUpdate, Key: "1", Deltas: map[string]connectors.Delta{"qty": {By: 2}}}
		proxy.LoseCommit()
		must(f.T, f.write(w).Err)
		proxy.BlockCommit()
		f.wantError(f.write(w).Err, connectors.ClassUnavailable, "rolled back")
		f.want("SELECT qty FROM items", "2")
	})
}

func TestConcurrentWriters(t *testing.T) {
	onEachVersion(t, itemsSchema+"; INSERT INTO items VALUES (1, 'a', 0)", func(f *fixture) {
		f.scope.Counters = []string{"qty"}
		f.reopen()
		var writers sync.WaitGroup
		for range 8 {
			writers.Go(func() {
				for range 5 {
					w := connectors.Write{Kind: connectors.WriteUpdate, Key: "1", Deltas: map[string]connectors.Delta{"qty": {By: 2}}}
					if err := f.write(w).Err; err != nil {
						f.Error(err)
					}
				}
			})
		}
		writers.Wait()
		f.want("SELECT qty FROM items", "80")
	})
}

func TestLockedRowDelaysOnlyItself(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+"; INSERT INTO items VALUES (1), (2)")
	tx, err := f.db.Admin.Begin(t.Context())
	must(t, err)
	defer tx.Rollback(t.Context()) //nolint:errcheck // only releases the lock
	_, err = tx.Exec(t.Context(), "UPDATE items SET qty = 1 WHERE id = 1")
	must(t, err)
	results := f.Write(t.Context(), []connectors.Write{update("1", named("x")), update("2", named("x"))})
	f.wantError(results[0].Err, connectors.ClassUnavailable, "lock timeout")
	must(t, results[1].Err)
}

func TestCreateWithGivenKey(t *testing.T) {
	for name, schema := range map[string]string{
		"identity": "CREATE TABLE items (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, n int)",
		"only key columns in partitions": `CREATE TABLE items (id int, n int, PRIMARY KEY (id, n)) PARTITION BY LIST (n);
			CREATE TABLE rest PARTITION OF items DEFAULT`,
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 17, schema)
			row := func(id int64) fields { return fields{"id": value.Int(id), "n": value.Int(1)} }
			first := f.write(f.create(row(0)))
			must(t, first.Err)
			for _, r := range f.Write(t.Context(), []connectors.Write{f.create(row(7)), f.create(row(-3)), update(first.Key, row(0))}) {
				must(t, r.Err)
			}
			f.want("SELECT array_agg(id ORDER BY id) FROM items", "{-3,0,7}")
			if e, _ := errors.AsType[*connectors.Error](f.write(f.create(row(7))).Err); e == nil || !e.KeyTaken {
				t.Errorf("a second row with the key: %v", e)
			}
		})
	}
}

func TestUpdateKeepsTheKey(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+"; INSERT INTO items VALUES (7)")
	must(t, f.write(update("7", fields{"id": value.Int(7), "qty": value.Int(1)})).Err)
	f.wantError(f.write(update("7", fields{"id": value.Int(8)})).Err, connectors.ClassInvalid, "(field id)")
	f.wantError(f.write(update("007", fields{"qty": value.Int(2)})).Err, connectors.ClassNotFound, "")
	f.want("SELECT (id, qty) FROM items", "(7,1)")
}

func TestWriteReturnsTheRowAfterTriggers(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+`; ALTER TABLE items ADD written timestamptz DEFAULT clock_timestamp();
		CREATE FUNCTION restock() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE items SET qty = 5 WHERE id = NEW.id; RETURN NULL; END $$;
		CREATE CONSTRAINT TRIGGER restock AFTER INSERT ON items INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION restock()`)
	for range 2 { // a transaction must not inherit the commit time of an earlier one
		result := f.write(f.create(named("a")))
		must(t, result.Err)
		if r := f.read(result.Key); result.Record.Fields["qty"].AsInt() != 5 || r.Revision != result.Revision || r.Updated != result.Record.Updated {
			t.Errorf("the write returned %+v, a read %+v", result.Record, r)
		}
		f.want("SELECT pg_xact_commit_timestamp(xmin) > written FROM items WHERE id = "+string(result.Key), "true")
	}
}

func TestSchemaChanges(t *testing.T) {
	onEachVersion(t, itemsSchema+"; INSERT INTO items VALUES (1, 'a', 1)", func(f *fixture) {
		before := f.until("1")["1"].Revision
		f.exec("ALTER TABLE items ADD color text DEFAULT 'red'")
		if r := f.read("1"); r.Fields["color"].AsText() != "red" || r.Revision == before {
			f.Errorf("after ADD COLUMN: %+v", r)
		}

		f.exec("UPDATE items SET name = 'b'; ALTER TABLE items DROP qty")
		results := f.Write(f.Context(), []connectors.Write{update("1", fields{"qty": value.Int(2)}), f.create(fields{"id": value.Int(2)})})
		f.wantError(results[0].Err, connectors.ClassInvalid, "(field qty)")
		must(f.T, results[1].Err)
		outdated := update("1", fields{"qty": value.Int(2)})
		outdated.IfRevision = before
		f.wantError(f.write(outdated).Err, connectors.ClassConflict, "")
		f.untilExpired("columns")
		r := f.until("1")["1"].Record
		if _, present := r.Fields["qty"]; present || r.Fields["name"].AsText() != "b" {
			f.Errorf("after DROP COLUMN: %+v", r)
		}

		f.exec("ALTER TABLE items DROP color")
		read, err := connectors.ReadOne(f.Context(), f, "1", connectors.Selection{Fields: []string{"name", "color"}})
		must(f.T, err)
		if len(read.Fields) != 1 {
			f.Errorf("with a stale definition: %+v", read)
		}
	})
}

func TestEmptyValuesInNotNullColumns(t *testing.T) {
	f := newFixture(t, 17, "CREATE TABLE items (id serial PRIMARY KEY, name text NOT NULL, tags text[] NOT NULL)")
	f.env.Options = postgres.Options{Mode: postgres.ModePoll}
	f.reopen()
	w := f.create(fields{"tags": value.Null()})
	w.Select.Fields = []string{"name", "tags"}
	f.wantError(f.write(w).Err, connectors.ClassDenied, "sequence items_id_seq")
	f.exec("GRANT USAGE ON SEQUENCE items_id_seq TO $ROLE")
	must(t, f.write(w).Err)
	f.want("SELECT (name, tags) FROM items", `("",{})`)
}

func TestRevisionIsOutdatedAfterARestore(t *testing.T) {
	f := newFixture(t, 17, itemsSchema+"; INSERT INTO items VALUES (1)")
	w := update("1", named("x"))
	w.IfRevision = f.read("1").Revision
	must(t, f.db.Server.Exec(t.Context(), "ALTER SYSTEM SET restore_command = 'false'", "ALTER SYSTEM SET hot_standby = off"))
	_, err := f.db.Server.WriteFile("recovery.signal", nil)
	must(t, err)
	must(t, f.db.Server.Restart())
	f.db.Admin.Reset()
	f.reopen()
	f.wantError(f.write(w).Err, connectors.ClassConflict, "")
}

func TestTextForeignKeyNamesSpelling(t *testing.T) {
	f := newFixture(t, 17, `CREATE TABLE countries (code varchar(2) PRIMARY KEY); INSERT INTO countries VALUES ('US');
		CREATE TABLE items (id int PRIMARY KEY, code varchar(2) REFERENCES countries, parent int REFERENCES items); INSERT INTO items VALUES (1)`)
	f.wantError(f.write(update("1", fields{"code": value.Text("us")})).Err, connectors.ClassInvalid, "column code; the referenced")
	err := f.write(update("1", fields{"parent": value.Text("2")})).Err
	if f.wantError(err, connectors.ClassInvalid, "foreign key"); strings.Contains(err.Error(), "spelling") {
		t.Errorf("the error for a number mentions its spelling: %v", err)
	}
}
