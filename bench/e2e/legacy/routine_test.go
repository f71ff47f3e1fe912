//go:build long

package legacy_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
	"github.com/entente-sync/entente/bench/rig"
)

const routinePostgres = `
CREATE TYPE mood AS ENUM ('ok');
CREATE TABLE stock (sku varchar(10) PRIMARY KEY, qty int, mood mood, changed timestamp(0) DEFAULT '2020-01-01');
CREATE TABLE sale (id serial PRIMARY KEY, sku varchar(10) REFERENCES stock, n int);
CREATE FUNCTION sell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE stock SET qty = qty - NEW.n WHERE sku = NEW.sku; RETURN NULL; END $$;
CREATE TRIGGER sell AFTER INSERT ON sale FOR EACH ROW EXECUTE FUNCTION sell();
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.changed = now(); RETURN NEW; END $$;
CREATE TRIGGER touch BEFORE UPDATE ON stock FOR EACH ROW EXECUTE FUNCTION touch();
CREATE TABLE seat (id int PRIMARY KEY, place int NOT NULL UNIQUE, hall int, UNIQUE (hall, id));
CREATE TABLE booking (id int PRIMARY KEY, hall int, seat int, FOREIGN KEY (hall, seat) REFERENCES seat (hall, id));
INSERT INTO stock VALUES ('A', 100, 'ok');
INSERT INTO seat SELECT n, n, 1 FROM generate_series(1, 200) n;
INSERT INTO booking SELECT n, 1, n FROM generate_series(101, 200) n;`

const routineMySQL = `
ALTER TABLE stock MODIFY changed datetime DEFAULT '2020-01-01' ON UPDATE CURRENT_TIMESTAMP;
CREATE TRIGGER sell AFTER INSERT ON sale FOR EACH ROW UPDATE stock SET qty = qty - NEW.n WHERE sku = NEW.sku;`

// TestRoutineWork follows the guide's commands with a schema that has triggers, and then changes unique values
// and the schema. Acme has PostgreSQL, and Globex MySQL.
func TestRoutineWork(t *testing.T) {
	t.Parallel()
	p := newDatabasePage(t, "bench/e2e/legacy/testdata/share-a-database.md")
	p.EndBefore("## 3. Share the tables")
	p.Run(nil)
	acme, globex := p.Terminal("acme"), p.Terminal("globex")
	clients := map[*page.Terminal]string{acme: "psql shop -XAtq -F ' ' -v ON_ERROR_STOP=1", globex: "mysql shop -NB"}
	sql := func(site *page.Terminal, script string) string {
		site.Write("script.sql", script)
		return strings.ReplaceAll(strings.TrimSpace(site.Run(clients[site]+" < script.sql")), "\t", " ")
	}
	await := func(query, want string) {
		t.Helper()
		p.Await(func() error {
			if a, g := sql(acme, query), sql(globex, query); a != g || !regexp.MustCompile("^"+want+"$").MatchString(a) {
				return fmt.Errorf("%s: acme has %q and globex %q, want %s\n%s", query, a, g, want, globex.Run("entente inbox --all -o wide; entente status"))
			}
			return nil
		})
	}
	const prepareAcme, prepareGlobex = "entente config prepare --from postgres --pact shop.yaml | psql shop -v ON_ERROR_STOP=1",
		"entente config prepare --from mysql --pact shop | mysql shop"

	sql(acme, routinePostgres)
	acme.Run("entente config init --from postgres --new-pact shop.yaml --partner globex")
	acme.Run(prepareAcme)
	code := rig.InvitationCode(acme.Run("entente sync invite globex --pact shop.yaml"))
	globex.Run("entente sync accept --yes " + code)
	globex.Run(prepareGlobex)
	sql(globex, routineMySQL)
	globex.Run("entente config init --from mysql --pact shop")

	sql(acme, "INSERT INTO sale (sku, n) VALUES ('A', 1)")
	globex.Await("entente status --details", `table sale\b.*triggers \(sell\)`)
	globex.Run(prepareGlobex)
	for n := 2; n <= 10; n++ {
		await("SELECT count(*), (SELECT qty FROM stock) FROM sale", fmt.Sprint(n-1, " ", 101-n))
		sql([]*page.Terminal{acme, acme, globex}[n%3], "INSERT INTO sale (sku, n) VALUES ('A', 1)")
	}
	await("SELECT count(*), (SELECT concat(qty, ' ', changed) FROM stock) FROM sale", "10 90 .*")
	await("SELECT count(*) FROM booking", "100")

	sql(acme, "BEGIN; UPDATE seat SET place = -place; UPDATE seat SET place = -place % 200 + 1; COMMIT")
	await("SELECT count(*) FROM seat WHERE place = id % 200 + 1", "200")
	sql(globex, "BEGIN; UPDATE seat SET place = -place; UPDATE seat SET place = 201 + place; COMMIT")
	await("SELECT count(*) FROM seat WHERE place = 200 - id % 200", "200")
	sql(acme, "BEGIN; DELETE FROM seat WHERE id = 1; INSERT INTO seat VALUES (201, 199, 2); INSERT INTO booking VALUES (1, 2, 201); COMMIT")
	await("SELECT place FROM seat JOIN booking ON seat = seat.id WHERE booking.id = 1", "199")

	sql(acme, `ALTER TYPE mood ADD VALUE 'sad'; ALTER TABLE seat ADD price int NOT NULL DEFAULT 7;
		CREATE TABLE tag (id serial PRIMARY KEY, sku varchar(10) REFERENCES stock); INSERT INTO tag (sku) VALUES ('A')`)
	for _, warning := range []string{"seat.price .new", "stock.mood .other allowed values", "tag .new"} {
		acme.Await("entente status --details", warning)
	}
	const statements = ` --dry-run 2>&1 | sed -n '/needs these statements/,/^$/p' | `
	acme.Run("entente sync edit shop --follow --share '*'" + statements + "psql shop -v ON_ERROR_STOP=1")
	acme.Run("entente sync edit shop --follow --share '*' --yes")
	globex.Await("entente sync accept shop --dry-run", "share seat.price")
	globex.Run("entente sync accept shop" + statements + "mysql shop")
	globex.Await("entente sync accept shop --yes", "has taken effect")
	sql(acme, "UPDATE stock SET mood = 'sad'")
	await("SELECT sum(price), (SELECT mood FROM stock), (SELECT sku FROM tag) FROM seat", "1400 sad A")

	// The other direction.
	sql(globex, "ALTER TABLE seat ADD note varchar(20) DEFAULT 'from globex', ADD secret int")
	globex.Run("entente sync edit shop --follow --share seat.note --ignore seat.secret --yes")
	acme.Await("entente sync accept shop --dry-run", "share seat.note")
	acme.Run("entente sync accept shop" + statements + "psql shop -v ON_ERROR_STOP=1")
	acme.Await("entente sync accept shop --yes", "has taken effect")
	sql(acme, "UPDATE seat SET price = 8 WHERE id = 2")
	await("SELECT price FROM seat WHERE id = 2", "8")
	await("SELECT count(*) FROM seat WHERE note = 'from globex'", "200")

	for _, site := range []*page.Terminal{acme, globex} {
		site.Await("entente inbox --all --kind change,approval --json", rig.NoItems)
		if out := site.Await("entente doctor", " 0 failed"); strings.Contains(out, "--follow") || !strings.Contains(out, "trigger sell") {
			t.Errorf("the check reports drift, or does not list the trigger:\n%s", out)
		}
	}
}
