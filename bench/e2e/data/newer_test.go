//go:build servers

package data_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/hubspotsim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// conflictFields returns the sorted fields of the open conflicts.
func (s *site) conflictFields() string {
	all, err := s.agent.API().Conflicts(s.t.Context(), &adminv1.ListConflictsRequest{})
	must(s.t, err)
	var fields []string
	for _, c := range all {
		fields = append(fields, c.Field)
	}
	return strings.Join(slices.Sorted(slices.Values(fields)), " ")
}

// Each side has the newer price in one row, and afterward changes another column of the row in which it has the older one. The
// application sets updated_at.
func TestTheNewerEditOfAColumnWins(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, mysql}, {postgres, postgres}}, func(t *testing.T, a, b *site) {
		a.administer(`CREATE TABLE products (id integer PRIMARY KEY, price integer, name text, due_at timestamptz, updated_at timestamptz);
			INSERT INTO products (id, price, name) VALUES (1, 1, 'a'), (2, 1, 'b'), (3, 1, 'c');
			INSERT INTO products (id, price) SELECT n, 1 FROM generate_series(101, 700) n;`)
		createSync(a, b, a.name, b.name)
		awaitEqual(t, "first load", a.tables(), a, b)

		must(t, a.agent.Stop(rig.Timeout))
		a.exec("UPDATE products SET price = 11 WHERE id = 1")
		b.exec("UPDATE products SET price = 11 WHERE id = 2")
		a.exec("UPDATE products SET price = 3, due_at = '2030-01-02 00:00:00', updated_at = '2026-01-01 00:00:02' WHERE id = 3")
		time.Sleep(time.Second)
		a.exec("UPDATE products SET price = 22 WHERE id = 2")
		b.exec("UPDATE products SET price = 22 WHERE id = 1")
		b.exec("UPDATE products SET name = 'd', due_at = '2030-01-01 00:00:00', updated_at = '2026-01-01 00:00:01' WHERE id = 3")
		time.Sleep(time.Second)
		a.exec("UPDATE products SET price = 2 WHERE id > 100") // more than a page lies between the entries of a row
		b.exec("UPDATE products SET name = 'bulk' WHERE id > 100")
		a.exec("UPDATE products SET name = 'later' WHERE id = 1")
		b.exec("UPDATE products SET name = 'later' WHERE id = 2")
		a.agent.Up()

		for _, s := range []*site{a, b} {
			s.awaitRow("products WHERE id = 1 AND price = 22 AND name = 'later'")
			s.awaitRow("products WHERE id = 2 AND price = 22 AND name = 'later'")
			s.awaitRow("products WHERE id = 3 AND price = 3 AND name = 'd' AND due_at = '2030-01-01 00:00:00' AND updated_at = '2026-01-01 00:00:02'")
		}
		awaitEqual(t, "after the start", a.tables(), a, b)
		a.await("the conflicts", "due_at price price", a.conflictFields)
	})
}

func TestAConflictWithoutTimesAsks(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{sqlite, sqlite}, {postgres, sqlite}}, func(t *testing.T, a, b *site) {
		a.administer(`CREATE TABLE products (id integer PRIMARY KEY, price integer, name text, updated_at timestamp);
			INSERT INTO products VALUES (1, 1, 'a', '2026-01-01 00:00:00');`)
		source, target := a.name, b.file
		if a.kind == sqlite {
			source = a.file
		}
		createSync(a, b, source, target)
		a.awaitLinked(2)

		must(t, a.agent.Stop(rig.Timeout))
		b.exec("UPDATE products SET price = 11, updated_at = '2026-01-01 00:00:01'")
		a.exec("UPDATE products SET price = 22, name = 'b', updated_at = '2026-01-01 00:00:02'")
		a.agent.Up()

		a.awaitOutput(`"conflict.ask"`, 1, "inbox", "--json")
		a.await("the conflicts", "price", a.conflictFields)
		a.awaitRow("products WHERE price = 22 AND name = 'b' AND updated_at = '2026-01-01 00:00:02'")
		b.awaitRow("products WHERE price = 11 AND name = 'b' AND updated_at = '2026-01-01 00:00:02'")

		a.entente("inbox", "resolve", "conflict.ask", "keep")
		a.await("equal prices", "true", func() string {
			return fmt.Sprint(*a.query("SELECT price FROM products")[0][0] == *b.query("SELECT price FROM products")[0][0])
		})
		rig.Eventually(t, "an empty inbox", func() error { return a.agent.CheckInbox() })
	})
}

// One column has ON UPDATE, and a trigger sets the other. Neither name says what it is for.
func TestChangeTimesCauseNoConflict(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{mysql, mysql}}, func(t *testing.T, a, b *site) {
		for _, s := range []*site{a, b} {
			s.exec(`CREATE TABLE products (id integer PRIMARY KEY, price integer, name text, seen datetime(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6),
				ts timestamp(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6))`)
			s.exec("CREATE TRIGGER touch BEFORE UPDATE ON products FOR EACH ROW IF @entente_agent IS NULL THEN SET NEW.seen = NOW(6); END IF")
		}
		a.exec("INSERT INTO products (id, price, name) VALUES (1, 1, 'a'), (2, 1, 'b')")
		tables := a.tables()
		createSync(a, b, a.name, b.name)
		awaitEqual(t, "first load", tables, a, b)

		must(t, a.agent.Stop(rig.Timeout))
		a.exec("UPDATE products SET price = 2")
		b.exec("UPDATE products SET name = 'new'")
		later := b.query("SELECT ts, seen FROM products WHERE id = 1")[0]
		a.agent.Up()

		awaitEqual(t, "after the start", tables, a, b)
		a.awaitRow(fmt.Sprintf("products WHERE id = 1 AND price = 2 AND name = 'new' AND ts = '%s' AND seen = '%s'", *later[0], *later[1]))
		a.await("verify and status", "0 ", func() string { return fmt.Sprint(a.agent.Verify().ExitCode, " ", a.warnings(), a.conflictFields()) })
	})
}

func TestTablesThatSyncBothWaysLeaveNoRowsOut(t *testing.T) {
	t.Parallel()
	a, b := newSite(t, "acme", postgres, "track_commit_timestamp=on"), newSite(t, "globex", postgres, "track_commit_timestamp=on")
	for _, s := range []*site{a, b} {
		s.administer("CREATE TABLE products (id integer PRIMARY KEY, name text); INSERT INTO products VALUES (1, 'a'), (2, 'b');")
	}
	a.install(b)
	createSync(a, b, a.name, b.name, "--no-start")
	proposal, err := a.agent.API().ProposeChange(t.Context(), &adminv1.SyncChange{Pact: "shop", Sample: true})
	must(t, err)
	if previews := proposal.Previews; len(previews) != 2 || !previews[0].Untimed || !previews[1].Untimed {
		t.Errorf("the setup would offer to leave the rows out: %v", previews)
	}

	// An earlier version has started the sync in that way.
	time.Sleep(time.Second)
	must(t, a.agent.Stop(rig.Timeout))
	a.agent.Write("agent.yaml", strings.ReplaceAll(a.agent.Read("agent.yaml"), "await_start: true", "backfill_before: "+time.Now().UTC().Format(time.RFC3339)))
	a.agent.Up()
	a.exec("INSERT INTO products VALUES (3, 'c')")
	b.awaitRow("products WHERE id = 3")
	a.exec("DELETE FROM products WHERE id = 1")
	a.awaitOutput(`"record.deleted_here"`, 1, "inbox", "--json")
	b.exec("UPDATE products SET name = 'edited' WHERE id = 1; UPDATE products SET name = 'later' WHERE id = 3")
	a.awaitRow("products WHERE name = 'later'")
	a.awaitLinked(3)
	a.awaitOutput(`"record.deleted_here"`, 1, "inbox", "--json")
	if a.count("products WHERE id = 1") > 0 {
		t.Error("the deleted row has come back")
	}
}

// The CRMs are simulators.
func TestADeletedContactStaysAwayInTheNextSync(t *testing.T) {
	t.Parallel()
	hubspot, marketing := simulate(t, hubspotsim.Definition())
	salesforce, sales := simulate(t, salesforcesim.Definition())
	salesforce.name = "globex"
	add := func(sim *simkit.Server, name string) {
		sim.Edit(func(e simkit.Editor) {
			_, err := e.CreateRow("contact", "contact", simkit.Values{"email": value.Text(name + "@example.com"), "last_name": value.Text(name)})
			must(t, err)
		})
	}
	people := func(sim *simkit.Server) map[string]connectors.Key {
		keys := map[string]connectors.Key{}
		sim.Edit(func(e simkit.Editor) {
			for _, r := range e.Rows("contact", "contact") {
				keys[r.Fields["last_name"].AsText()] = r.Key
			}
		})
		return keys
	}
	await := func(sim *simkit.Server, want string) {
		t.Helper()
		hubspot.await("the people", want, func() string { return strings.Join(slices.Sorted(maps.Keys(people(sim))), " ") })
	}
	remove := func(name string) {
		key := people(marketing)[name]
		marketing.Use(func(account simkit.Tracker) { must(t, account.(*hubspotsim.Account).Delete("contacts", key)) })
	}
	awaitHolds := func(want string) {
		t.Helper()
		hubspot.await("the holds", want, func() string { return fmt.Sprint(hubspot.status().Holds) })
	}
	create := func(name string) {
		hubspot.entente("sync", "create", "acme", "globex", "--name", name, "--kind", "contact", "--existing", "copy")
	}

	add(marketing, "ada")
	add(marketing, "bo")
	add(sales, "cy")
	hubspot.install(salesforce)
	create("people")
	await(marketing, "ada bo cy")
	await(sales, "ada bo cy")
	hubspot.awaitLinked(6)
	remove("bo")
	hubspot.awaitOutput(`"record.deleted_`, 1, "inbox", "--all", "--json")
	hubspot.entente("sync", "remove", "people", "--yes")
	remove("cy")
	add(sales, "dee")

	create("people-again")
	hubspot.awaitOutput(`"record.deleted_here"`, 1, "inbox", "--json")
	awaitHolds("2")
	await(marketing, "ada dee")

	add(marketing, "bo") // on purpose
	awaitHolds("1")
	hubspot.entente("inbox", "resolve", "record.deleted_here", "skip")
	await(marketing, "ada bo cy dee")
	await(sales, "ada bo cy dee")
	awaitHolds("0")
}
