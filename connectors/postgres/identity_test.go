//go:build servers

package postgres_test

import (
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/postgres"
)

func TestChangedKeyStopsEveryCall(t *testing.T) {
	for _, mode := range []string{postgres.ModeLogical, postgres.ModePoll} {
		t.Run(mode, func(t *testing.T) {
			f := newFixture(t, 17, itemsSchema+"; INSERT INTO items VALUES (1, 'ann', 2), (2, 'bob', 1)")
			f.env.Options = postgres.Options{Mode: mode}
			f.reopen()
			f.drain()
			for _, key := range []string{"qty", "id, qty"} {
				f.exec("ALTER TABLE items DROP CONSTRAINT items_pkey, ADD PRIMARY KEY (" + key + ")")
				f.reopen()
				_, listErr := f.Changes(t.Context(), connectors.Query{})
				_, readErr := connectors.ReadOne(t.Context(), f, "1", connectors.Selection{})
				for _, err := range []error{listErr, readErr, f.write(update("1", named("x"))).Err, f.Check(t.Context())} {
					f.wantError(err, connectors.ClassUnavailable, "(id) to ("+key+")")
				}
			}

			// Apply the remedy that the message suggests. The key column is also renamed, which
			// does not count as a change of key.
			f.exec("ALTER TABLE items ADD UNIQUE (id), REPLICA IDENTITY FULL; ALTER TABLE items RENAME id TO number")
			f.scope.Key = []string{"number"}
			f.reopen()
			must(t, f.write(update("1", named("x"))).Err)
			f.want("SELECT qty FROM items WHERE name = 'x'", "2")
		})
	}
}

// The key space changes exactly when keys may have been reused for other rows.
func TestKeySpace(t *testing.T) {
	const (
		plain       = "CREATE TABLE items (id int PRIMARY KEY);"
		partitioned = "CREATE TABLE items (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE low PARTITION OF items FOR VALUES FROM (0) TO (9);"
		insert      = "INSERT INTO items VALUES (1), (2);"
	)
	for name, c := range map[string]struct {
		schema, sql     string
		stable, changes bool
	}{
		"truncate":           {plain, "TRUNCATE items;" + insert, false, true},
		"stable keys":        {plain, "TRUNCATE items;" + insert, true, false},
		"recreate":           {plain, "DROP TABLE items;" + plain + insert + "GRANT ALL ON items TO $ROLE", false, true},
		"vacuum full":        {plain, "VACUUM FULL items", false, false},
		"truncate partition": {partitioned, "TRUNCATE low;" + insert, false, true},
		"add partition":      {partitioned, "CREATE TABLE rest PARTITION OF items DEFAULT", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 15, c.schema+insert)
			f.scope.StableKeys = c.stable
			f.reopen()
			before := f.until("1")["1"].Record.KeySpace
			f.exec(c.sql)
			for _, when := range []string{"with a cached layout", "after a restart"} {
				r, err := connectors.ReadOne(t.Context(), f, "1", connectors.Selection{Fields: []string{"id"}})
				must(t, err)
				if (r.KeySpace != before) != c.changes {
					t.Errorf("%s: the key space went from %q to %q", when, before, r.KeySpace)
				}
				f.reopen()
			}
		})
	}
}
