//go:build servers

package data_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

// Both databases change while Entente is stopped. They have PostgreSQL's defaults, so only the log has the times of the edits.
func TestChangesWhileStopped(t *testing.T) {
	t.Parallel()
	const tables = 8
	a, b := newSite(t, "acme", postgres), newSite(t, "globex", postgres)
	for i := range tables {
		a.administer(fmt.Sprintf("CREATE TABLE t%d (id integer PRIMARY KEY, city text); INSERT INTO t%[1]d VALUES (1, 'first'), (2, 'first');", i))
	}
	a.administer(`CREATE TABLE customers (id text PRIMARY KEY); INSERT INTO customers VALUES ('PARIS'), ('ROME');
		CREATE TABLE orders (id integer PRIMARY KEY, customer text REFERENCES customers);`)
	onOneAgent(a, b, "")
	awaitEqual(t, "first load", a.tables(), a, b)

	must(t, a.agent.Stop(rig.Timeout))
	for turn, city := range []string{"older", "newer"} {
		for i := range tables {
			a.exec(fmt.Sprintf("UPDATE t%d SET city = '%s' WHERE id = %d", i, city, 1+turn))
			b.exec(fmt.Sprintf("UPDATE t%d SET city = '%s' WHERE id = %d", i, city, 2-turn))
		}
		time.Sleep(time.Second)
	}
	a.exec("DELETE FROM customers WHERE id = 'PARIS'")
	b.exec("INSERT INTO orders VALUES (1, 'PARIS')")
	a.agent.Up()

	a.awaitOutput("check column customer", 1, "inbox", "--all", "--json")
	wantText(t, a.report("inbox", "--all", "--json"), `"title": "id 1"`)
	for range 20 {
		if len(a.query("SELECT id FROM orders")) > 0 {
			t.Error("the order was inserted without its customer")
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	a.exec("INSERT INTO customers VALUES ('PARIS')")
	awaitEqual(t, "after the start", a.tables(), a, b)
	for i := range tables {
		for _, row := range a.query("SELECT id FROM t%d WHERE city <> 'newer'", i) {
			t.Errorf("the older edit has won in row %s of t%d", *row[0], i)
		}
	}

	must(t, a.agent.Stop(rig.Timeout))
	a.exec("INSERT INTO t0 VALUES (3, 'here')")
	b.exec("INSERT INTO t0 VALUES (3, 'there')")
	a.agent.Up()
	a.awaitOutput("key.collision", 1, "inbox", "--all", "--kind=change,approval", "-o=wide")
	if out := a.report("verify", "--json"); strings.Count(out, `"key.collision"`) < 2 || strings.Contains(out, "working on it") {
		t.Errorf("verify does not name the collision as the cause for both rows:\n%s", out)
	}
}
