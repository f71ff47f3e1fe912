//go:build servers

package data_test

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
)

var (
	dump       = flag.String("dump", "", "copy the database that this `file` of SQL creates, instead of the test's own")
	dumpKind   = flag.String("dump-kind", postgres, "the kind of that file: postgres or mysql")
	seed       = flag.Uint64("seed", 1, "seed of the applications, and of the accidents")
	transcript = flag.Bool("transcript", false, "log each command with its output")
)

// existing is the target that has the source's kind and rows already.
const existing = "existing-copy"

func TestDatabaseCopy(t *testing.T) {
	scale, cases := "1000", []struct {
		source, target string
		connect        setup
	}{
		{postgres, existing, asPartners},
		{postgres, postgres, onOneAgent},
		{postgres, mysql, asPartners},
		{postgres, sqlite, onOneAgent},
		{mysql, existing, onOneAgent},
		{mysql, mysql, asPartners},
		{mysql, postgres, onOneAgent},
	}
	if testing.Short() {
		scale, cases = "40", cases[:2]
	}
	for _, c := range cases {
		source, target := c.source, c.target
		if *dump != "" && source != *dumpKind {
			continue
		}
		t.Run(source+"-to-"+target, func(t *testing.T) {
			t.Parallel()
			path := "testdata/" + source + ".sql"
			if *dump != "" {
				path = *dump
			}
			content, err := os.ReadFile(path)
			must(t, err)
			script := string(content)
			if *dump == "" {
				script = strings.ReplaceAll(script, "SCALE", scale)
			}
			a, b := newSite(t, "acme", source), newSite(t, "globex", strings.Replace(target, existing, source, 1))
			a.administer(script)
			if target == existing {
				b.administer(script)
			}
			tables := a.tables()
			before := a.contents(tables, false)
			c.connect(a, b, "")
			awaitEqual(t, "first load", tables, a, b)
			if target == existing {
				agents := agentsOf(a, b)
				for _, s := range agents {
					s.awaitLinked(countRows(tables, a) * 2 / len(agents))
				}
				awaitEqual(t, "linking", tables, a, b)
			}
			if !reflect.DeepEqual(a.contents(tables, false), before) {
				t.Fatal("the first load changed the source")
			}
			if *dump == "" {
				doRoutineWork(t, tables, a, b)
			}
			writeOnBothSides(t, tables, a, b)
			for _, s := range agentsOf(a, b) {
				s.entente("doctor")
				s.agent.CheckInSync()
			}
		})
	}
}

// doRoutineWork does to the test's own schema what applications and administrators do in any week.
func doRoutineWork(t *testing.T, tables []*table, a, b *site) {
	t.Helper()
	for range 10 {
		a.exec(`INSERT INTO sales (sku, n) VALUES ('BELL', 1)`)
	}
	a.exec(`INSERT INTO customers (email, tier, quota, active) VALUES ('nulls@example.com', NULL, NULL, NULL)`)
	a.exec(`BEGIN; UPDATE tags SET position = 0 WHERE id = 1; UPDATE tags SET position = 1 WHERE id = 2; UPDATE tags SET position = 2 WHERE id = 1; COMMIT`)
	a.exec(`DELETE FROM "order" WHERE id IN (1003, 1004); DELETE FROM "größen" WHERE "größe" = 'S'`)
	a.exec(`UPDATE documents SET body = concat(body, 'end') WHERE id = '00000000-0000-0000-0000-000000000004'`)
	a.exec(`UPDATE payments SET paid_at = '2026-02-01 00:00:00' WHERE id = 9; UPDATE "größen" SET "größe" = 'L' WHERE "größe" = 'M'`)
	a.exec(`UPDATE suppliers SET id = 100 WHERE id = 1`)
	a.exec(`BEGIN; INSERT INTO suppliers VALUES (3, 'new', 3, NULL); UPDATE contracts SET supplier_id = 3 WHERE supplier_id = 2;
		DELETE FROM suppliers WHERE id = 2; UPDATE suppliers SET email = 'b@example.com' WHERE id = 3; COMMIT`)
	a.exec(`BEGIN; UPDATE folders SET up = NULL WHERE id = 30; DELETE FROM folders WHERE id = 31; DELETE FROM folders WHERE id = 30; COMMIT`)
	b.exec(`DELETE FROM "order" WHERE id = 1008; UPDATE customers SET name = 'edited at globex' WHERE id = 3`)
	b.exec(`UPDATE documents SET body = replace(body, 'é', 'è') WHERE id = '00000000-0000-0000-0000-000000000003'`)
	rewrite := map[string]string{postgres: `ALTER TABLE visits ALTER id TYPE bigint`, mysql: `ALTER TABLE visits MODIFY id bigint AUTO_INCREMENT`}
	a.exec(rewrite[a.kind])
	for id := 1; id <= 30; id++ {
		a.exec(fmt.Sprintf(`UPDATE visits SET seconds = -1 WHERE id = %d`, id))
	}
	a.exec(`CREATE TEMPORARY TABLE saved AS SELECT * FROM customer_tags WHERE customer_id > 8; TRUNCATE customer_tags; INSERT INTO customer_tags SELECT * FROM saved`)
	a.await("the approval of the reload", "<nil>", func() string {
		_, err := a.agent.Try("inbox", "resolve", "brake.restored", "approve")
		return fmt.Sprint(err)
	})
	awaitEqual(t, "routine work", tables, a, b)

	b.exec(`INSERT INTO "größen" VALUES ('S', 47)`)
	awaitEqual(t, "a deleted key is used again", tables, a, b)
	for from, want := range map[string]int{
		`stock WHERE sku = 'BELL' AND qty = 90`: 1, `sales`: 10, `tags WHERE id + position = 3 AND id <> position`: 2,
		`customers WHERE email = 'nulls@example.com' AND quota IS NULL`: 1, `customers WHERE name = 'edited at globex'`: 1,
		`order_items WHERE order_id IN (1003, 1004, 1008)`: 0, `"ItemNote" WHERE order_id IN (1003, 1004, 1008)`: 0,
		`documents WHERE body LIKE '%long end' AND length(scan) = 5100000`: 1, `documents WHERE body = repeat('è', 50000)`: 1,
		`visits WHERE seconds = -1`: 30, `customer_tags WHERE customer_id <= 8`: 0, `"größen" WHERE cm IN (47, 52)`: 2,
		`suppliers WHERE (id, email, code) IN ((100, 'a@example.com', 1), (3, 'b@example.com', 3))`: 2, `suppliers`: 2,
		`contracts WHERE supplier_id IN (3, 100)`: 3, `profiles WHERE id = 100`: 1, `folders`: 1,
	} {
		if got := a.count(from); got != want {
			t.Errorf("%s has %d rows, want %d", from, got, want)
		}
	}
}
