//go:build servers

package postgres_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// The entries of the row span pages, one is in a subtransaction, and the later ones leave out the large value.
func TestEachColumnHasTheTimeOfItsEntry(t *testing.T) {
	f := newFixture(t, 15, "CREATE TABLE items (id int PRIMARY KEY, price int, name text, body text); INSERT INTO items VALUES (1, 1, 'a', ''), (2, 1, 'b', '')")
	f.until("1", "2")
	between := map[string][2]time.Time{}
	for _, edit := range [][2]string{
		{"body", "UPDATE items SET body = (SELECT string_agg(md5(n::text), '') FROM generate_series(1, 500) n) WHERE id = 1"},
		{"price", "UPDATE items SET price = 11 WHERE id = 1"},
		{"", "UPDATE items SET price = 2 WHERE id = 2"},
		{"name", "BEGIN; SAVEPOINT s; UPDATE items SET name = NULL WHERE id = 1; RELEASE s; COMMIT"},
	} {
		before := time.Now()
		f.exec(edit[1])
		between[edit[0]] = [2]time.Time{before, time.Now()}
	}
	delete(between, "")
	items := listing{}
	f.eventually("the first page", func() bool {
		_, err := f.page(items, 1)
		must(t, err)
		return len(items) > 0
	})
	for source, r := range map[string]connectors.Record{"listing": *items["1"].Record, "read": f.read("1")} {
		times := map[string]time.Time{}
		for _, e := range r.Edits {
			times[e.Field] = e.At
		}
		for column, span := range between {
			if at := times[column]; at.Before(span[0]) || at.After(span[1]) {
				t.Errorf("%s: %s has the time %v, want one in %v", source, column, at, span)
			}
		}
	}
}
