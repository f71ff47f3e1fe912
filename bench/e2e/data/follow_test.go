//go:build servers && long

package data_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// withStatements previews a command, lets the administrators run the statements that it prints, and runs it, which
// must need no more. It returns the preview.
func withStatements(at, other *site, args ...string) string {
	at.t.Helper()
	preview := at.report(append(args, "--dry-run")...)
	if *transcript {
		at.t.Log(preview)
	}
	for _, m := range neededStatements.FindAllStringSubmatch(preview, -1) {
		if s := map[string]*site{at.name: at, other.name: other}[m[1]]; s.kind != sqlite {
			s.administer(m[2])
		}
		// The statements for SQLite create and drop a table of their own.
		if s := strings.ReplaceAll(m[2], "DROP TABLE entente_trial;", ""); strings.Contains(s, "DROP COLUMN") || strings.Contains(s, "DROP TABLE") {
			at.t.Errorf("the statements drop something:\n%s", m[2])
		}
	}
	at.entente(append(args, "--yes")...)
	return preview
}

// follow lets the sync follow its databases at one site. A partner accepts that. It returns the previews.
func follow(at, other *site, args ...string) string {
	at.t.Helper()
	out := withStatements(at, other, append([]string{"sync", "edit", "shop", "--follow"}, args...)...)
	if at.agent == other.agent {
		return out
	}
	other.await("the proposal", "true", func() string {
		return fmt.Sprint(strings.Contains(other.report("status", "--details"), "pact.proposal"))
	})
	return out + withStatements(other, at, "sync", "accept", "shop")
}

// awaitFollowed waits until the databases are equal, and neither status nor verify finds anything.
func awaitFollowed(t *testing.T, stage string, a, b *site) {
	t.Helper()
	awaitEqual(t, stage, slices.DeleteFunc(a.tables(), func(t *table) bool { return t.name == "entente_correlations" }), a, b)
	awaitQuiet(a, b)
}

func awaitQuiet(a, b *site) {
	a.t.Helper()
	for _, s := range agentsOf(a, b) {
		s.await("verify and status", "0 <nil>", func() string {
			code := s.agent.Verify().ExitCode
			_, err := s.agent.Try("status", "--exit-code")
			return fmt.Sprint(code, " ", err)
		})
	}
}

// keepWriting inserts and updates customers at both sites. The result stops that, and checks that no write was lost.
func keepWriting(t *testing.T, a, b *site) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var applications sync.WaitGroup
	rounds := make([]int, 2)
	for i, s := range []*site{a, b} {
		applications.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(500 * time.Millisecond) {
				rounds[i]++
				_, err := s.db.ExecContext(context.WithoutCancel(ctx), fmt.Sprintf("INSERT INTO customers (name) VALUES ('%s'); UPDATE customers SET visits = %d WHERE id = %d", s.name, rounds[i], i+1))
				if err != nil {
					t.Errorf("the application at %s: %v", s.name, err)
				}
			}
		})
	}
	t.Cleanup(applications.Wait)
	return func() {
		cancel()
		applications.Wait()
		for i, s := range []*site{a, b} {
			other := []*site{b, a}[i]
			other.awaitRow(fmt.Sprintf("customers WHERE id = %d AND visits = %d AND visits = (SELECT count(*) FROM customers WHERE name = '%s')", i+1, rounds[i], s.name))
		}
	}
}

func (s *site) retype(table, column, definition string) {
	s.t.Helper()
	s.exec(fmt.Sprintf(map[string]string{postgres: "ALTER TABLE %s ALTER %s TYPE %s", mysql: "ALTER TABLE %s MODIFY %s %s"}[s.kind], table, column, definition))
}

func TestSyncFollowsMigrations(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		a, b  string
		setUp setup
	}{
		"postgres": {postgres, postgres, onOneAgent}, "mysql": {mysql, mysql, onOneAgent},
		"mixed": {mysql, postgres, onOneAgent}, "partners": {postgres, mysql, asPartners}, "mysql-partners": {mysql, mysql, asPartners},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := newSite(t, "acme", c.a), newSite(t, "globex", c.b)
			a.administer(`CREATE TABLE archive (id int PRIMARY KEY, line text); INSERT INTO archive VALUES (1, 'old');
				CREATE TABLE customers (id ` + generatedKey[a.kind] + `, name varchar(20), visits int, fax varchar(20), mail varchar(20), total numeric(10,2));
				INSERT INTO customers (name, fax, mail) VALUES ('Ada', '1', 'a@x'), ('Bo', '2', 'b@x'), ('Cy', '3', 'c@x');
				CREATE TABLE tags (id int PRIMARY KEY, word varchar(5) NOT NULL, weight int NOT NULL); INSERT INTO tags VALUES (1, 'a', 1), (2, 'b', 1), (3, 'c', 1)`)
			c.setUp(a, b, "")
			awaitFollowed(t, "first load", a, b)
			wantText(t, a.entente("sync", "edit", "shop", "--follow"), "needs no change")
			stop := keepWriting(t, a, b)
			migrateBothSides(t, a, b)
			migrateOneSide(t, a, b)
			stop()
			awaitFollowed(t, "migrations", a, b)
			if a.count("customers WHERE fax IS NOT NULL")+a.count("archive WHERE line = 'old'") > 0 {
				t.Error("a column or table that was created again has got the values of the dropped one")
			}
			for _, s := range agentsOf(a, b) {
				wantText(t, s.entente("sync", "edit", "shop", "--follow"), "needs no change")
				wantNoText(t, s.entente("doctor"), "the ids")
			}
		})
	}
}

func migrateBothSides(t *testing.T, a, b *site) {
	for _, s := range []*site{a, b} {
		s.exec(`ALTER TABLE customers DROP fax; ALTER TABLE customers RENAME COLUMN mail TO email; ALTER TABLE customers ADD city varchar(20), ADD salary int;
			DROP TABLE archive; ALTER TABLE tags DROP weight; ALTER TABLE tags RENAME TO labels;
			CREATE TABLE notes (id ` + generatedKey[s.kind] + `, customer_id int, body text, FOREIGN KEY (customer_id) REFERENCES customers (id))`)
		s.retype("customers", "total", "numeric(16,4)")
	}
	a.exec(`UPDATE customers SET email = 'new@x', city = 'Rome', salary = 7, total = 1.2345 WHERE id = 3;
		INSERT INTO notes (customer_id, body) VALUES (1, 'early'); DELETE FROM labels WHERE id = 1; INSERT INTO labels VALUES (4, 'd')`)
	b.exec("UPDATE customers SET city = 'Oslo' WHERE id = 2; UPDATE labels SET word = 'bb' WHERE id = 2")
	a.await("the only remedy", "true", func() string { // a poll during the migration may fail once
		status := a.report("status", "--details")
		return fmt.Sprint(strings.Contains(status, "notes (new)") && strings.Contains(status, "sync edit shop --follow") && !strings.Contains(status, "binding"))
	})
	wantText(t, a.entente("sync", "edit", "shop", "--follow", "--dry-run"), "--rename customers.mail=customers.email", "--rename tags=labels", "not shared: ")

	out := follow(a, b, "--rename", "customers.mail=email,tags=labels", "--share", "customers.city,notes", "--ignore", "customers.salary")
	wantText(t, out, "dropped column customers.fax", "dropped table archive", "widen customers.total")
	wantNoText(t, out, "ADD COLUMN", "CREATE TABLE")
	b.awaitRow("customers WHERE email = 'new@x' AND city = 'Rome' AND total = 1.2345 AND salary IS NULL")
	b.awaitRow("notes")
	a.awaitRow("customers WHERE city = 'Oslo'")
	a.awaitRow("labels WHERE word = 'bb'")
	b.awaitRow("labels WHERE id = 4 AND NOT EXISTS (SELECT 1 FROM labels WHERE id = 1)")
	a.exec("INSERT INTO notes (body) VALUES ('one')")
	b.exec("INSERT INTO notes (body) VALUES ('other'); DELETE FROM notes WHERE body = 'early'")
	a.awaitRow("notes WHERE body = 'other' AND (SELECT count(*) FROM notes) = 2")
	for _, s := range []*site{a, b} {
		s.exec("ALTER TABLE customers DROP salary")
	}
}

// migrateOneSide migrates the database that was not the source. The other catches up later.
func migrateOneSide(t *testing.T, a, b *site) {
	const later = "ALTER TABLE customers DROP city; ALTER TABLE labels RENAME COLUMN word TO title"
	b.exec(later + "; ALTER TABLE customers ADD fax varchar(20), ADD born date; CREATE TABLE archive (id " + generatedKey[b.kind] + ", line text)")
	b.retype("customers", "email", "varchar(90)")
	b.exec("UPDATE customers SET born = '1990-01-02', email = 'more-than-twenty-letters@x' WHERE id = 3; INSERT INTO archive (line) VALUES ('new')")
	refusal, _ := b.agent.Try("sync", "edit", "shop", "--follow", "--share", "*", "--yes")
	wantText(t, refusal, "may have renamed", "customers.city=customers.fax")
	if out := follow(b, a, "--share", "*,customers.fax", "--rename", "labels.word=title"); a.kind == b.kind {
		wantNoText(t, out, "auto_increment_offset =") // the ids of the other tables depend on it
	}
	a.awaitRow("customers WHERE born = '1990-01-02' AND email = 'more-than-twenty-letters@x' AND city = 'Rome'")
	a.exec("INSERT INTO archive (line) VALUES ('one'); UPDATE labels SET word = 'cc' WHERE id = 3")
	b.exec("INSERT INTO archive (line) VALUES ('other')")
	b.awaitRow("labels WHERE title = 'cc'")

	a.exec(later + "; INSERT INTO labels VALUES (5, 'e')")
	wantText(t, a.entente("sync", "edit", "shop", "--follow", "--yes"), "changed ") // no partner has to accept that
}

func TestPartnerKeepsWhatItHasLeftOut(t *testing.T) {
	t.Parallel()
	a, b := newSite(t, "acme", postgres), newSite(t, "globex", postgres)
	a.administer("CREATE TYPE size AS ENUM ('m'); CREATE TABLE shirt (id int PRIMARY KEY, size size, hue text); INSERT INTO shirt VALUES (1)")
	b.administer("CREATE TABLE payroll (id int PRIMARY KEY); INSERT INTO payroll VALUES (1)")
	asPartners(a, b, "")
	b.awaitRow("shirt")
	a.exec("ALTER TABLE shirt ADD cost int")
	a.entente("sync", "edit", "shop", "--follow", "--ignore", "shirt.cost", "--yes")
	a.administer(`ALTER TYPE size ADD VALUE 's' BEFORE 'm'; ALTER TYPE size ADD VALUE 'l'; CREATE TABLE brand (id int PRIMARY KEY); INSERT INTO brand VALUES (1);
		ALTER TABLE shirt ADD "Brand" int REFERENCES brand, ADD fits size; CREATE TABLE payroll (id int PRIMARY KEY); UPDATE shirt SET fits = 's', "Brand" = 1`)
	withStatements(a, b, "sync", "edit", "shop", "--follow", "--share", "brand") // the next proposal includes this one
	follow(a, b, "--share", "*")
	b.awaitRow(`shirt WHERE fits = 's' AND "Brand" = 1 AND enum_range(fits)::text = '{s,m,l}' AND (SELECT count(*) FROM pg_constraint WHERE contype = 'f') = 1`)
	awaitQuiet(a, b)
	if a.count("payroll")+b.count("information_schema.columns WHERE table_name = 'shirt' AND column_name = 'cost'") > 0 {
		t.Error("a table or column that was left out is shared")
	}
	b.exec("ALTER TABLE shirt DROP hue")
	wantNoText(t, b.entente("config", "prepare", "--from", b.name, "--pact", "shop"), "hue")
}

func TestCopyFollowsItsSource(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, sqlite}}, func(t *testing.T, a, b *site) {
		a.administer("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a')")
		createSync(a, b, a.name, b.name, "--template", "copy")
		b.awaitRow("t")
		a.exec("ALTER TABLE t RENAME id TO nr; ALTER TABLE t ADD n int DEFAULT 5; CREATE TABLE u (id serial PRIMARY KEY); INSERT INTO u DEFAULT VALUES")
		b.exec("CREATE TABLE reports (id int PRIMARY KEY)")
		wantNoText(t, follow(a, b, "--share", "*"), "UPDATE, DELETE", "new table reports")
		b.awaitRow("t, u WHERE n = 5")
		b.exec("INSERT INTO u DEFAULT VALUES")
		a.exec("INSERT INTO t VALUES (2)")
		if b.awaitRow("t WHERE id = 2"); a.count("u") != 1 {
			t.Error("a row of the copy has reached the source")
		}
	})
}
