//go:build servers && long

package postgres

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors/postgres"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// inEachMode runs test on a synced pair in which acme has the customers ann, bob and
// cy with the ids 1, 2 and 3, and one stock row.
func inEachMode(t *testing.T, test func(*pair)) {
	for _, mode := range []string{postgres.ModeLogical, postgres.ModePoll} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			p := newPair(t)
			p.acme.options.Mode = mode
			p.acme.exec(`INSERT INTO customers (name, seats, tags) VALUES ('ann', 2, '{a}'), ('bob', 3, '{b,c}'), ('cy', 1, NULL);
				INSERT INTO stock VALUES ('east', 'a', 'A1', 10)`)
			p.start()
			p.converge()
			test(p)
		})
	}
}

// awaitHolds waits until acme's holds are the given "KEY CODE" pairs, and returns them.
func (p *pair) awaitHolds(want ...string) (holds []*adminv1.Hold) {
	p.Helper()
	p.await("the holds "+strings.Join(want, ", "), func() bool {
		var err error
		holds, err = p.acme.agent.Admin().Holds(context.Background(), nil)
		must(p.T, err)
		var got []string
		for _, h := range holds {
			got = append(got, h.Key+" "+h.Code)
		}
		slices.Sort(got)
		return slices.Equal(got, want)
	})
	return holds
}

func TestChangedPrimaryKeyStopsTheTable(t *testing.T) {
	t.Parallel()
	inEachMode(t, func(p *pair) {
		stopped := func() bool {
			return strings.Contains(admin.ProblemText(p.acme.status()), "changed from (id) to")
		}
		p.acme.exec("ALTER TABLE customers DROP CONSTRAINT customers_pkey, ADD PRIMARY KEY (seats)")
		p.await("the table to stop", stopped)
		p.acme.stop()
		p.acme.exec("ALTER TABLE customers DROP CONSTRAINT customers_pkey, ADD PRIMARY KEY (id, seats)")
		p.globex.exec("UPDATE customers SET active = true WHERE name = 'ann'")
		p.acme.start()
		p.await("the table to stay stopped", stopped)

		p.acme.exec("ALTER TABLE customers DROP CONSTRAINT customers_pkey, ADD PRIMARY KEY (id)")
		p.converge()
		p.want("SELECT count(*) FROM customers", 3)
		p.want("SELECT sum(seats) FROM customers WHERE active", 2)
	})
}

func TestReusedKeyIsHeld(t *testing.T) {
	t.Parallel()
	inEachMode(t, func(p *pair) {
		// ann is reloaded unchanged, zed gets bob's id, and the stock row is identified by its
		// natural key.
		p.acme.exec(`TRUNCATE customers, stock RESTART IDENTITY;
			INSERT INTO customers (name, seats, tags) VALUES ('ann', 2, '{a}'), ('zed', 99, NULL), ('cy', 7, NULL);
			INSERT INTO stock VALUES ('east', 'a', 'B2', 10)`)
		p.await("the approval of the changed stock", func() bool { return approveReload(p.T, p.acme.agent.Admin()) })
		holds := p.awaitHolds("2 record.key_reused", "3 record.key_reused")
		p.globex.exec("UPDATE customers SET active = true")
		p.await("the other rows to sync", func() bool {
			return p.idle() && p.acme.count("SELECT count(*) FROM customers WHERE active AND name = 'ann'") == 1 &&
				p.globex.count("SELECT count(*) FROM stock WHERE shelf = 'B2'") == 1
		})
		if p.acme.count("SELECT count(*) FROM customers WHERE active") != 1 || p.globex.count("SELECT sum(seats) FROM customers") != 6 {
			p.Fatal("a held row was synced\n", p.describe())
		}

		// Apply the fixes that the documentation page recommends.
		for _, h := range holds {
			if h.Key == "3" {
				_, err := p.acme.agent.Admin().ResolveInboxItem(p.Context(), &adminv1.ResolveInboxItemRequest{
					Id: h.Item, Action: admin.Retry, Records: []string{h.Record},
				})
				must(p.T, err)
				continue
			}
			unlink := &adminv1.ChangeLinkRequest{Action: adminv1.LinkAction_LINK_ACTION_UNLINK, Pact: h.Pact, Record: h.Record}
			plan, err := p.acme.agent.Admin().ChangeLink(p.Context(), unlink)
			must(p.T, err)
			unlink.Hash = plan.Hash
			_, err = p.acme.agent.Admin().ChangeLink(p.Context(), unlink)
			must(p.T, err)
		}
		p.acme.exec("UPDATE customers SET id = DEFAULT WHERE name = 'zed'")
		p.awaitHolds()
		p.await("cy and zed to arrive", func() bool {
			return p.globex.count("SELECT sum(seats) FROM customers") == 2+3+7+99
		})
	})
}

func TestOwnInsertUnderAReusedKey(t *testing.T) {
	t.Parallel()
	inEachMode(t, func(p *pair) {
		p.acme.exec("TRUNCATE customers RESTART IDENTITY")
		p.globex.exec("INSERT INTO customers (name) VALUES ('dee')")
		p.await("the approval of the missing rows", func() bool { return approveReload(p.T, p.acme.agent.Admin()) })
		p.awaitHolds(" record.replaced")
		p.await("bob and cy to be deleted", func() bool { return p.globex.count("SELECT count(*) FROM customers") == 2 })
		p.globex.exec("UPDATE customers SET seats = length(name) * 10 + (name = 'dee')::int")
		p.await("dee's edit", func() bool {
			return p.acme.count("SELECT count(*) FROM customers WHERE name = 'dee' AND seats = 31") == 1
		})
	})
}

func TestVacuumFullOpensNoHolds(t *testing.T) {
	t.Parallel()
	inEachMode(t, func(p *pair) {
		p.acme.exec("VACUUM FULL customers")
		p.acme.exec("UPDATE customers SET seats = 8 WHERE name = 'bob'")
		p.converge()
	})
}

func TestColumnThatReturnsIsFilledAgain(t *testing.T) {
	t.Parallel()
	inEachMode(t, func(p *pair) {
		p.acme.exec("ALTER TABLE customers DROP seats, DROP tags; ALTER TABLE stock DROP quantity")
		p.globex.exec("UPDATE customers SET seats = 11, active = true WHERE name = 'ann'")
		p.await("the other column", func() bool { return p.acme.count("SELECT count(*) FROM customers WHERE active") == 1 })
		p.acme.exec("ALTER TABLE customers ADD seats int, ADD tags text[]; ALTER TABLE stock ADD quantity int")
		p.converge()
		p.want("SELECT sum(seats) + sum(cardinality(tags)) FROM customers", 11+3+1+3)
		p.want("SELECT quantity FROM stock", 10)
		if missing := p.acme.status().Systems[0].MissingFields; len(missing) > 0 {
			p.Errorf("the status still lacks %q", missing)
		}

		// The agent never sees this table without the column.
		p.acme.exec("ALTER TABLE customers DROP seats, ADD seats int")
		p.converge()
		p.want("SELECT sum(seats) FROM customers", 11+3+1)
		p.acme.exec("UPDATE customers SET seats = NULL WHERE name = 'ann'")
		p.converge()
		p.want("SELECT sum(seats) FROM customers", 3+1)
	})
}
