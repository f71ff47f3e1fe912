//go:build servers

package postgres

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// expected is what one site's users did. Each site edits its own columns, so the
// final value of every column is known and a lost edit cannot hide behind two
// databases that agree.
type expected struct {
	inserted, deleted map[string]bool
	values            map[string]int // of the site's column, by customer
	moved             map[string]int // sum of the changes of quantity, by SKU
	writes            int
}

// ownColumn is the column of customers that only this site's users edit.
var ownColumn = map[string]string{"acme": "seats", "globex": "balance"}

const skus = 20

// commit runs a statement that returns one text per changed row. If the
// connection fails during the commit, it asks the server for the outcome.
func (s *site) commit(sql string, args ...any) (result string, ok bool) {
	ctx := context.Background()
	tx, err := s.db.Admin.Begin(ctx)
	if err != nil {
		time.Sleep(20 * time.Millisecond) // the server is restarting
		return "", false
	}
	defer tx.Rollback(ctx) //nolint:errcheck // no effect after Commit
	var xid string
	if tx.QueryRow(ctx, sql+", pg_current_xact_id()::text", args...).Scan(&result, &xid) != nil {
		return "", false
	}
	if tx.Commit(ctx) == nil {
		return result, true
	}
	for deadline := time.Now().Add(waitLimit); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		var status string
		if s.db.Admin.QueryRow(ctx, "SELECT pg_xact_status($1::text::xid8)", xid).Scan(&status) == nil && status != "in progress" {
			return result, status == "committed"
		}
	}
	s.Errorf("the outcome of transaction %s is unknown", xid)
	return "", false
}

// work inserts, updates and deletes rows until ctx ends. Customers named "kept"
// are edited on both sides, and those named "brief" are deleted on either.
func (s *site) work(ctx context.Context, random *rand.Rand) expected {
	e := expected{inserted: map[string]bool{}, deleted: map[string]bool{}, values: map[string]int{}, moved: map[string]int{}}
	const pick = "(SELECT id FROM customers WHERE name LIKE $1 ORDER BY random() LIMIT 1)"
	for n := 1; ctx.Err() == nil; n++ {
		var name string
		var ok bool
		switch dice := random.IntN(10); {
		case dice < 3:
			kind := []string{"kept", "brief", "brief"}[dice]
			if name, ok = s.commit(fullCustomer+" RETURNING name", fmt.Sprint(kind, "-", s.name, "-", n)); ok {
				e.inserted[name] = true
			}
		case dice < 4:
			if name, ok = s.commit("DELETE FROM customers WHERE id = "+pick+" RETURNING name", "brief%"); ok {
				e.deleted[name] = true
			}
		case dice < 7:
			sql := "UPDATE customers SET " + ownColumn[string(s.name)] + " = $2::int WHERE id = " + pick + " RETURNING name"
			if name, ok = s.commit(sql, "kept%", n); ok {
				e.values[name] = n
			}
		case dice < 8: // the same columns on both sides
			_, ok = s.commit("UPDATE customers SET token = gen_random_uuid(), settings = jsonb_build_object('n', $2::int) WHERE id = "+pick+" RETURNING name", "kept%", n)
		default:
			by := random.IntN(21) - 10
			if name, ok = s.commit("UPDATE stock SET quantity = quantity + $1 WHERE sku = $2 RETURNING sku", by, fmt.Sprint(random.IntN(skus))); ok {
				e.moved[name] += by
			}
		}
		if ok {
			e.writes++
		}
		time.Sleep(5 * time.Millisecond)
	}
	return e
}

// TestFaults writes on both sides while agents, sessions and servers fail.
func TestFaults(t *testing.T) {
	t.Parallel()
	rounds := 4
	if testing.Short() {
		rounds = 1
	}
	p := newPair(t)
	p.acme.exec("INSERT INTO stock SELECT 'east', n::text, NULL, 1000 FROM generate_series(0, $1::int - 1) n", skus)
	p.start()
	p.converge()

	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	ctx, cancel := context.WithCancel(t.Context())
	var users sync.WaitGroup
	defer users.Wait()
	defer cancel()
	done := make([]expected, len(p.sites))
	for i, s := range p.sites {
		users.Go(func() { done[i] = s.work(ctx, rand.New(rand.NewPCG(seed, uint64(i)))) })
	}
	faults := p.injectFaults(rand.New(rand.NewPCG(seed, 2)), rounds)
	cancel()
	users.Wait()

	p.decideUnknownOrders()
	p.converge()
	p.verify(done)
	p.verifyRest()
	t.Logf("%d writes by users, %d faults, %d rows compared", done[0].writes+done[1].writes, faults, len(p.acme.rows()))
}

// decideUnknownOrders keeps the current value of each conflict that asks. A fault can make the time of an edit unknown.
func (p *pair) decideUnknownOrders() {
	p.await("the databases to be equal after the decisions", func() bool {
		for _, s := range p.sites {
			items, err := s.agent.Admin().Inbox(p.Context())
			must(p.T, err)
			for _, item := range items {
				if item.Code == "conflict.ask" {
					_, err := s.agent.Admin().ResolveInboxItem(p.Context(), &adminv1.ResolveInboxItemRequest{Id: item.Id, Action: admin.Keep})
					p.Logf("decided %d conflicts: %v", item.Changes, err) // a refused decision is repeated
				}
			}
		}
		return p.idle() && len(p.differences()) == 0 && p.idle()
	})
}

// injectFaults applies every fault to every site once per round.
func (p *pair) injectFaults(random *rand.Rand, rounds int) int {
	var faults []func()
	for range rounds {
		for _, s := range p.sites {
			faults = append(faults,
				func() { s.stop(); s.start() },
				func() { must(p.T, s.db.KillSessions(p.Context())) },
				s.proxy.Cut,
				s.proxy.LoseCommit,
				s.proxy.BlockCommit,
				func() { must(p.T, s.db.Server.Restart()); s.db.Admin.Reset() },
			)
		}
	}
	random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	for _, fault := range faults {
		time.Sleep(time.Duration(200+random.IntN(800)) * time.Millisecond)
		fault()
	}
	return len(faults)
}

// verify compares acme, which equals globex, with what the users did.
func (p *pair) verify(done []expected) {
	rows, want := p.acme.rows(), skus
	for i, e := range done {
		for name := range e.inserted {
			exists := !done[0].deleted[name] && !done[1].deleted[name]
			if exists {
				want++
			}
			if (rows[name] != nil) != exists {
				p.Errorf("%s: exists = %t, want %t", name, !exists, exists)
			}
		}
		column := ownColumn[string(p.sites[i].name)]
		for name, value := range e.values {
			if got := p.acme.count("SELECT "+column+"::bigint FROM customers WHERE name = $1", name); got != value {
				p.Errorf("%s: %s = %d, want %d", name, column, got, value)
			}
		}
	}
	if len(rows) != want {
		p.Errorf("%d rows, want %d", len(rows), want)
	}
	for n := range skus {
		sku := fmt.Sprint(n)
		if got, want := p.acme.count("SELECT quantity FROM stock WHERE sku = $1", sku), 1000+done[0].moved[sku]+done[1].moved[sku]; got != want {
			p.Errorf("SKU %s: quantity = %d, want %d", sku, got, want)
		}
	}
}

// verifyRest checks that no row is written while users are idle, even after both
// agents restart.
func (p *pair) verifyRest() {
	const versionsSQL = "SELECT sum(xmin::text::bigint)::bigint FROM (SELECT xmin FROM customers UNION ALL SELECT xmin FROM stock) t"
	before := p.acme.count(versionsSQL) + p.globex.count(versionsSQL)
	p.acme.stop()
	p.globex.stop()
	p.start()
	time.Sleep(2 * time.Second)
	p.converge()
	if p.acme.count(versionsSQL)+p.globex.count(versionsSQL) != before {
		p.Error("rows were written at rest")
	}
}
