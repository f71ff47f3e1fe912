//go:build servers

package postgres

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/postgres"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const fullCustomer = `INSERT INTO customers (name, tier, seats, balance, active, renews_on, seen_at, token, tags, scores, settings, logo)
	VALUES ($1, 'pro', 3, 1234567890.10, false, '2027-02-28', '2026-03-01 12:00:00.123+05:30', gen_random_uuid(), '{"a,b",c}',
		'{{1,2},{3,NULL}}', '{"theme": "dark", "limits": [1, 2.5, null, {}]}', '\x00ff')`

// TestExample syncs the tables in testdata.
func TestExample(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	conn := p.acme.open()
	for _, system := range p.acme.config.Systems {
		must(t, system.Object.(connectors.Checker).Check(t.Context()))
		schema, err := system.Object.(connectors.Discoverer).Discover(t.Context())
		must(t, err)
		if findings := append(system.Binding.Checks().CheckSchema(schema), system.Binding.Checks().CheckWrites(system.Object.Capabilities())...); len(findings) > 0 {
			t.Fatal(findings)
		}
	}
	must(t, conn.Close())

	// Both customers have id 1, and both sides already have one of the stock rows.
	for _, s := range p.sites {
		s.exec(fullCustomer, "of "+s.name)
		s.exec("INSERT INTO stock VALUES ('east', 'both', 'A1', 10), ('east, annex', $1, NULL, 5)", s.name)
	}
	p.start()
	p.converge()
	p.want("SELECT count(*) FROM customers WHERE balance = 1234567890.10 AND logo = '\\x00ff' AND settings->>'theme' = 'dark'", 2)
	p.want("SELECT sum(quantity) FROM stock", 20)

	p.acme.exec(`UPDATE customers SET tier = 'free', seats = -1, balance = 0.05, active = true, renews_on = '1969-12-31', seen_at = '2001-01-01Z',
		token = gen_random_uuid(), tags = '{c,d}', scores = '{}', settings = '[false]', logo = '\x' WHERE name = 'of globex'`)
	p.globex.exec(`UPDATE customers SET (tier, seats, balance, active, renews_on, seen_at, token, tags, scores, settings, logo) =
		(NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL) WHERE name = 'of acme'`)
	p.acme.exec("UPDATE stock SET quantity = quantity - 3 WHERE sku = 'both'")
	p.globex.exec("UPDATE stock SET quantity = quantity + 5 WHERE sku = 'both'")
	p.converge()
	p.want("SELECT count(*) FROM customers WHERE seats = -1 OR num_nonnulls(tier, seats, tags[1], settings, logo) = 0", 2)
	p.want("SELECT quantity FROM stock WHERE sku = 'both'", 12)

	p.acme.exec("DELETE FROM customers WHERE name = 'of globex'")
	p.globex.exec("UPDATE stock SET sku = 'renamed' WHERE sku = 'acme'")
	p.converge()
	p.want("SELECT count(*) FROM customers", 1)
	if f := p.acme.status().Systems[0].LastFailure; f != nil && f.Code == "system.not_found" {
		t.Errorf("a delete left the failure %+v", f)
	}
	p.want("SELECT sum(quantity) FROM stock WHERE sku IN ('acme', 'renamed')", 5)

	p.acme.exec("DELETE FROM stock WHERE sku = 'globex'")
	p.converge()
	p.acme.exec("INSERT INTO stock VALUES ('east, annex', 'globex', 'B2', 7)")
	p.converge()
	p.want("SELECT quantity FROM stock WHERE sku = 'globex'", 7)

	// Edits and deletes that are made while the replication slot is missing are found by a new full listing.
	p.globex.stop()
	p.await("the slots to be dropped", func() bool {
		_, err := p.globex.db.Admin.Exec(t.Context(), "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
		return err == nil
	})
	p.globex.exec("UPDATE customers SET seats = 77; DELETE FROM stock WHERE sku = 'both'")
	p.globex.start()
	p.converge()
	p.want("SELECT seats FROM customers", 77)
	p.want("SELECT count(*) FROM stock WHERE sku = 'both'", 0)
}

// TestDifferentDefinitions changes globex's tables under the same bindings.
func TestDifferentDefinitions(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	p.globex.exec("ALTER TABLE stock DROP CONSTRAINT stock_pkey, ADD id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, ADD UNIQUE (warehouse, sku)")
	p.acme.exec("INSERT INTO stock VALUES ('east', 'a', 'A1', 1)")
	p.acme.exec(fullCustomer, "first")
	p.start()
	p.converge()

	// A deleted natural key comes back under another generated id.
	p.acme.exec("DELETE FROM stock")
	p.converge()
	p.globex.exec("INSERT INTO stock VALUES ('east', 'a', 'B2', 1)")
	p.converge()
	p.want("SELECT count(*) FROM stock WHERE shelf = 'B2' AND quantity = 1", 1)

	// The status names a dropped column, and the other columns keep syncing.
	p.globex.exec("ALTER TABLE customers DROP seats; UPDATE customers SET tier = 'free'")
	p.await("the edit from globex", func() bool {
		return p.acme.count("SELECT count(*) FROM customers WHERE tier = 'free' AND seats = 3") == 1
	})
	p.acme.exec("UPDATE customers SET seats = 4, active = true")
	p.await("the edit from acme", func() bool {
		return p.globex.count("SELECT count(*) FROM customers WHERE active") == 1 && slices.Equal(p.globex.status().Systems[0].MissingFields, []string{"seats"})
	})

	// A truncated table may be an accident, so its deletes need approval.
	p.globex.exec("TRUNCATE stock")
	p.await("the approval", func() bool { return approveReload(t, p.globex.agent.Admin()) })
	p.await("the truncated row to be deleted", func() bool { return p.acme.count("SELECT count(*) FROM stock") == 0 })
	if got := p.acme.count("SELECT count(*) FROM customers WHERE seats = 4"); got != 1 {
		t.Error("acme lost its edit")
	}
}

func TestPollingSite(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	p.acme.options.Mode = postgres.ModePoll
	p.acme.exec("ALTER ROLE " + p.acme.db.Name + " NOREPLICATION; DROP PUBLICATION entente")
	p.start()
	for _, s := range p.sites {
		s.exec(fullCustomer, "of "+s.name)
	}
	p.converge()
	p.acme.exec("UPDATE customers SET seats = 8")
	p.globex.exec("UPDATE customers SET active = true")
	p.converge()
	p.globex.exec("DELETE FROM customers WHERE name = 'of globex'")
	p.converge()
	p.want("SELECT count(*) FROM customers WHERE seats = 8 AND active", 1)
	p.acme.exec("DELETE FROM customers")
	p.converge()
	p.want("SELECT count(*) FROM customers", 0)
}

func TestConcurrentEditsOfDifferentColumns(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	p.start()
	p.acme.exec("INSERT INTO customers (name, tier, seats, balance, token) SELECT 'c' || n, 'pro', 0, n, gen_random_uuid() FROM generate_series(1, 100) n")
	p.converge()

	// Both transactions are open at once, so neither site has seen the other's edit.
	tx, err := p.acme.db.Admin.Begin(t.Context())
	must(t, err)
	_, err = tx.Exec(t.Context(), "UPDATE customers SET seats = -1")
	must(t, err)
	p.globex.exec("UPDATE customers SET balance = -1")
	must(t, tx.Commit(t.Context()))
	p.converge()
	p.want("SELECT count(*) FROM customers WHERE seats = -1 AND balance = -1", 100)
}

// approveReload approves the changes of a truncated or replaced table, and reports whether there was such a question.
func approveReload(t *testing.T, api *admin.API) bool {
	t.Helper()
	_, err := api.ResolveItems(t.Context(), "brake.restored", &adminv1.ResolveInboxItemRequest{Action: admin.Approve})
	return err == nil
}
