//go:build long

package postgres

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/postgres"
)

// withRows runs test in each mode on a synced pair with the given numbers of customers and stock rows.
func withRows(t *testing.T, customers, stock int, test func(*pair)) {
	for _, mode := range []string{postgres.ModeLogical, postgres.ModePoll} {
		t.Run(mode, func(t *testing.T) {
			p := newPair(t)
			p.acme.options.Mode = mode
			p.acme.exec("INSERT INTO customers (name, seats) SELECT 'c' || n, n FROM generate_series(1, $1::int) n", customers)
			p.acme.exec("INSERT INTO stock SELECT 'east', n, 'A1', 1 FROM generate_series(1, $1::int) n", stock)
			p.start()
			p.converge()
			test(p)
		})
	}
}

func TestRewritesKeepSyncing(t *testing.T) {
	withRows(t, 500, 0, func(p *pair) {
		for i, rewrite := range []string{
			"ALTER TABLE customers ALTER seats TYPE bigint",
			"CLUSTER customers USING customers_pkey",
			`CREATE TABLE copy (LIKE customers INCLUDING ALL); INSERT INTO copy OVERRIDING SYSTEM VALUE SELECT * FROM customers;
				GRANT ALL ON copy TO ` + p.acme.db.Name + `; ALTER PUBLICATION entente ADD TABLE copy;
				DROP TABLE customers; ALTER TABLE copy RENAME TO customers`,
		} {
			p.acme.exec(rewrite)
			for id := 1; id <= 100; id++ {
				p.acme.exec("UPDATE customers SET seats = seats + 1 WHERE id = $1", id)
			}
			p.await("the edits", func() bool {
				if i == 2 { // edits that come before the comparison of a replaced table count as part of its reload
					approveReload(t, p.acme.agent.Admin())
				}
				return p.globex.count("SELECT sum(seats) FROM customers") == 500*501/2+100*(i+1)
			})
			p.converge()
		}
		p.want("SELECT sum(seats) FROM customers", 500*501/2+300)
	})
}

func TestTruncateAndReload(t *testing.T) {
	withRows(t, 0, 100, func(p *pair) {
		p.acme.exec("TRUNCATE stock")
		time.Sleep(time.Second)
		p.acme.exec("INSERT INTO stock SELECT 'east', n, CASE WHEN n <= 10 THEN 'B2' ELSE 'A1' END, 1 FROM generate_series(1, 70) n")
		p.await("the approval", func() bool { return approveReload(t, p.acme.agent.Admin()) })
		p.converge()
		p.want("SELECT count(*) + count(*) FILTER (WHERE shelf = 'B2') FROM stock", 80)
		if written := p.globex.status().Systems[1].Written; written > 100+10+30 {
			p.Errorf("%d writes for 100 new, 10 changed and 30 deleted rows", written)
		}
	})
}

func TestOnlyAccidentsEngageABrake(t *testing.T) {
	const customers, stock = 11000, 100
	withRows(t, customers, stock, func(p *pair) {
		p.acme.exec("UPDATE customers SET seats = 0, active = true, balance = 1, tier = 'pro' WHERE id <= 3000; DELETE FROM customers WHERE id > 10600")
		p.converge()

		p.acme.exec("UPDATE customers SET active = false; TRUNCATE stock")
		p.await("all changes to be held", func() bool { return p.acme.status().Holds == 10600+stock })
		p.await("the agents to be idle", p.idle)
		got := fmt.Sprint(p.globex.count("SELECT count(*) FROM customers WHERE NOT active"), p.globex.count("SELECT count(*) FROM stock"))
		if want := fmt.Sprint(0, stock); got != want {
			p.Errorf("globex has %s changed customers and stock rows, want %s", got, want)
		}
	})
}
