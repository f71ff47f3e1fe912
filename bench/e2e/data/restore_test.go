//go:build servers && long

package data_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const smallShop = `
CREATE TABLE authors (id integer PRIMARY KEY, name varchar(40));
CREATE TABLE posts (id integer PRIMARY KEY, author_id integer NOT NULL, title varchar(40), FOREIGN KEY (author_id) REFERENCES authors (id));
CREATE TABLE countries (id integer PRIMARY KEY, name varchar(40));
CREATE TABLE roles (id integer PRIMARY KEY, name varchar(40));
CREATE TABLE cart (id integer PRIMARY KEY, name varchar(40));
INSERT INTO authors VALUES (1, 'Ann'), (2, 'Bob'), (3, 'Cy'), (4, 'Di'), (5, 'Ed'), (6, 'Flo');
INSERT INTO posts VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'c'), (4, 4, 'd'), (5, 5, 'e');
INSERT INTO countries VALUES (1, 'de'), (2, 'fr'), (3, 'it'), (4, 'es'), (5, 'pl'), (6, 'nl');
INSERT INTO roles VALUES (1, 'admin'), (2, 'user'), (3, 'guest');
INSERT INTO cart VALUES (1, 'x'), (2, 'y'), (3, 'z');`

// forEachSmallShop runs f for each kind of database at the site a, once b has a copy of smallShop.
func forEachSmallShop(t *testing.T, f func(t *testing.T, tables []*table, a, b *site)) {
	t.Helper()
	id := column{name: "id", isKey: true}
	tables := []*table{{name: "posts", columns: []column{id, {name: "author_id"}, {name: "title"}}}}
	for _, name := range []string{"authors", "countries", "roles", "cart"} {
		tables = append(tables, &table{name: name, columns: []column{id, {name: "name"}}})
	}
	for _, kind := range []string{postgres, mysql, sqlite} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			a, b := newSite(t, "acme", kind), newSite(t, "globex", sqlite)
			a.administer(smallShop)
			map[string]setup{postgres: asPartners, mysql: onOneAgent, sqlite: onOneAgent}[kind](a, b, "")
			awaitEqual(t, "first load", tables, a, b)
			f(t, tables, a, b)
			a.agent.CheckInSync()
			b.agent.CheckInSync()
		})
	}
}

func (s *site) run(program string, args ...string) {
	s.t.Helper()
	if out, err := exec.CommandContext(s.t.Context(), program, args...).CombinedOutput(); err != nil {
		s.t.Fatalf("site %s: %s: %v: %s", s.name, program, err, out)
	}
}

// tool returns the path of a program that comes with the database's client.
func (s *site) tool(name string) string { return filepath.Join(filepath.Dir(s.client[0]), name) }

// dump saves the database with its own tool, and returns the file.
func (s *site) dump() string {
	s.t.Helper()
	path := filepath.Join(s.t.TempDir(), "dump")
	switch s.kind {
	case postgres:
		s.run(s.tool("pg_dump"), "-Fc", "-f", path, s.client[len(s.client)-1])
	case mysql:
		s.run(s.tool("mysqldump"), append(slices.Clone(s.client[1:]), "--single-transaction", "--result-file", path)...)
	case sqlite:
		s.run("sqlite3", s.file, ".timeout 30000", ".backup "+path)
	}
	return path
}

// restore loads a dump over the database while the agent runs.
func (s *site) restore(path string) {
	s.t.Helper()
	switch s.kind {
	case postgres:
		s.run(s.tool("pg_restore"), "--clean", "--if-exists", "-d", s.client[len(s.client)-1], path)
	case mysql:
		script, err := os.ReadFile(path)
		must(s.t, err)
		s.administer(string(script))
	case sqlite:
		s.run("sqlite3", s.file, ".timeout 30000", ".restore "+path)
	}
}

// replace stops the agent, and replaces the database with a new one from a dump.
func (s *site) replace(path string) {
	s.t.Helper()
	must(s.t, s.agent.Stop(time.Minute))
	switch s.kind {
	case postgres:
		other := strings.Replace(s.client[len(s.client)-1], "/shop", "/postgres", 1)
		s.run(s.client[0], other, "-v", "ON_ERROR_STOP=1", "-c", "DROP DATABASE shop", "-c", "CREATE DATABASE shop")
		s.restore(path)
	case mysql:
		s.administer("DROP DATABASE shop; CREATE DATABASE shop")
		s.restore(path)
	case sqlite:
		s.exec("PRAGMA wal_checkpoint(TRUNCATE)")
		s.run("cp", path, s.file)
	}
	s.agent.Up()
}

// brakes returns a sorted list of "RECORD KIND WAITING". An item of the inbox counts all tables of a restore together.
func (s *site) brakes() (all []string) {
	status, _ := s.agent.API().Status(s.t.Context()) // the callers wait for an agent that does not answer
	for _, system := range status.GetSystems() {
		for _, kind := range system.ActiveBrakes {
			holds, _ := s.agent.API().Holds(s.t.Context(), &adminv1.HoldFilter{System: system.System, Code: "brake." + kind})
			waiting := lists.Filter(holds, func(h *adminv1.Hold) bool { return !h.Quiet && h.Resolution == nil })
			if _, table, _ := strings.Cut(system.System, "-shop-"); !system.CheckingRestore {
				all = append(all, fmt.Sprint(table, " ", kind, " ", len(waiting)))
			}
		}
	}
	slices.Sort(all)
	return all
}

// awaitBrakes waits for a result of brakes.
func (s *site) awaitBrakes(want ...string) {
	s.t.Helper()
	s.await("brakes", strings.Join(want, ", "), func() string { return strings.Join(s.brakes(), ", ") })
}

var polled, noReads = regexp.MustCompile(`"last_poll": *"`), regexp.MustCompile(`"pending_reads": *0\b`)

// awaitIdle waits until the agent has polled each table since its start, and has nothing left to read.
func (s *site) awaitIdle(tables []*table) {
	s.t.Helper()
	if s.hasBothSides {
		tables = slices.Concat(tables, tables)
	}
	// A status may combine a poll with the counts from before it, so the reads need a later one.
	for _, perTable := range []*regexp.Regexp{polled, noReads} {
		s.await("tables with "+perTable.String(), strconv.Itoa(len(tables)), func() string {
			return strconv.Itoa(len(perTable.FindAllString(s.report("status", "--json"), -1)))
		})
	}
}

func (s *site) wantContents(stage string, tables []*table, want contents) {
	s.t.Helper()
	var differences []string
	for table, got := range s.contents(tables, false) {
		keys := maps.Clone(got)
		maps.Copy(keys, want[table])
		for key := range keys {
			if !slices.Equal(got[key], want[table][key]) {
				differences = append(differences, fmt.Sprintf("row %s of %s is %.80s, want %.80s", key, table, got[key], want[table][key]))
			}
		}
	}
	if len(differences) > 0 {
		s.t.Fatalf("%s: site %s has %d wrong rows:\n%.4000s", stage, s.name, len(differences), strings.Join(differences, "\n"))
	}
}

func TestRestoreFromDump(t *testing.T) {
	t.Parallel()
	forEachSmallShop(t, func(t *testing.T, tables []*table, a, b *site) {
		path := a.dump()
		a.exec(`INSERT INTO authors VALUES (7, 'Gil'); INSERT INTO posts VALUES (7, 7, 'new'); UPDATE authors SET name = 'Anna' WHERE id = 1;
			DELETE FROM posts WHERE id = 5; DELETE FROM authors WHERE id = 5`)
		b.exec(`INSERT INTO posts VALUES (8, 2, 'by globex'); UPDATE posts SET title = 'edited' WHERE id = 2; DELETE FROM posts WHERE id = 4`)
		awaitEqual(t, "after the dump", tables, a, b)
		latest := b.contents(tables, false)
		a.restore(path)
		a.awaitBrakes("author restored 3", "post restored 5")
		if status := a.report("status", "--details"); strings.Count(status, "(brake.restored") != 1 {
			t.Errorf("the status does not name the command once:\n%s", status)
		}
		b.wantContents("before the decision", tables, latest)
		a.entente("inbox", "resolve", "brake.restored", "reject")
		awaitEqual(t, "brought up to date", tables, a, b)
		b.wantContents("brought up to date", tables, latest)

		// Only this site's users change the rows, so the agent has written none since the dump.
		path, dumped := a.dump(), latest
		a.exec(`INSERT INTO authors VALUES (9, 'Hal'); UPDATE roles SET name = 'root' WHERE id = 1; DELETE FROM cart WHERE id = 1`)
		awaitEqual(t, "after the second dump", tables, a, b)
		latest = b.contents(tables, false)
		a.replace(path)
		a.awaitBrakes("author restored 1", "cart restored 1", "role restored 1")
		b.wantContents("before the second decision", tables, latest)
		a.entente("inbox", "resolve", "brake.restored", "approve")
		awaitEqual(t, "the old state is shared", tables, a, b)
		b.wantContents("the old state is shared", tables, dumped)

		a.replace(a.dump())
		b.exec(`INSERT INTO roles VALUES (4, 'editor')`)
		awaitEqual(t, "a dump of the synced state", tables, a, b)
		a.awaitIdle(tables) // an edit would be held until all rows have been compared

		must(t, a.agent.Stop(time.Minute))
		a.exec(`UPDATE authors SET name = 'Ann' WHERE id = 1; DELETE FROM posts WHERE id = 3`)
		a.administer(map[string]string{
			postgres: `VACUUM FULL; CLUSTER authors USING authors_pkey; ALTER TABLE posts ALTER id TYPE bigint;
				SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots`,
			mysql: `OPTIMIZE TABLE authors, posts; FLUSH BINARY LOGS; PURGE BINARY LOGS BEFORE now() + INTERVAL 1 DAY`,
			sqlite: `CREATE TABLE next (id integer PRIMARY KEY, author_id integer NOT NULL REFERENCES authors (id), title varchar(40));
				INSERT INTO next SELECT * FROM posts; DROP TABLE posts; ALTER TABLE next RENAME TO posts; VACUUM`,
		}[a.kind])
		a.agent.Up()
		if a.kind == sqlite { // its rebuild has replaced the table, which lacks a row
			a.awaitBrakes("post restored 1")
			a.entente("inbox", "resolve", "brake.restored", "approve")
		}
		awaitEqual(t, "routine work", tables, a, b)
		a.awaitBrakes()
	})
}

// The dump has a value that the agent has never seen, because it was stopped. That value is not an edit.
func TestDumpFromWhileEntenteWasStopped(t *testing.T) {
	t.Parallel()
	forEachSmallShop(t, func(t *testing.T, tables []*table, a, b *site) {
		a.awaitIdle(tables)
		must(t, a.agent.Stop(time.Minute))
		a.exec(`UPDATE roles SET name = 'dumped' WHERE id = 1`)
		path := a.dump()
		a.exec(`UPDATE roles SET name = 'latest' WHERE id = 1`)
		time.Sleep(2 * time.Second)
		a.agent.Up()
		awaitEqual(t, "after the dump", tables, a, b)
		latest := b.contents(tables, false)
		a.replace(path)
		a.exec(`UPDATE roles SET name = 'later' WHERE id = 2`)
		a.awaitBrakes("role restored 1")
		a.entente("inbox", "resolve", "brake.restored", "reject")
		awaitEqual(t, "brought up to date", tables, a, b)
		b.awaitRow("roles WHERE id = 2 AND name = 'later'")
		b.exec(`UPDATE roles SET name = 'user' WHERE id = 2`)
		awaitEqual(t, "the later write is reverted", tables, a, b)
		a.wantContents("brought up to date", tables, latest)
	})
}

// This follows the manual, with the commit times that it recommends. A restored row then looks newer than its delete.
func TestRestoreWithinOneCompany(t *testing.T) {
	t.Parallel()
	const commitTimes, insert = "track_commit_timestamp=on", `INSERT INTO authors (name) VALUES ('Ann'), ('Bob'), ('Cy'), ('Di')`
	a, b := newSite(t, "acme", postgres, commitTimes), newSite(t, "globex", postgres, commitTimes)
	a.administer(`CREATE TABLE authors (id serial PRIMARY KEY, name varchar(40)); CREATE TABLE tags (id serial PRIMARY KEY, name text);` + insert)
	tables := a.tables()
	onOneAgent(a, b, "")
	awaitEqual(t, "first load", tables, a, b)
	for i, restored := range []*site{a, b} {
		other, path := []*site{b, a}[i], restored.dump()
		restored.exec(insert)
		a.exec(fmt.Sprintf(`DELETE FROM authors WHERE id = %d`, 1+i))
		awaitEqual(t, "after the dump", tables, a, b)
		latest := other.contents(tables, false)
		restored.replace(path)
		a.awaitBrakes("author restored 5")
		a.entente("inbox", "resolve", "brake.restored", "reject")
		awaitEqual(t, "brought up to date", tables, a, b)
		other.wantContents("brought up to date", tables, latest)
		restored.administer(a.entente("config", "prepare", "--from", restored.name, "--pact", "shop"))
		a.exec(insert)
		b.exec(insert)
		awaitEqual(t, "new rows", tables, a, b)
	}
	a.agent.CheckInSync()
}

// The schema of TestDatabaseCopy has cycles, cascades, unique values, triggers and sequences.
func TestRestoreOfAWholeSchema(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			script, err := os.ReadFile("testdata/" + kind + ".sql")
			must(t, err)
			a, b := newSite(t, "acme", kind), newSite(t, "globex", kind)
			a.administer(strings.ReplaceAll(string(script), "SCALE", "40"))
			tables := a.tables()
			asPartners(a, b, "")
			awaitEqual(t, "first load", tables, a, b)
			path := a.dump()
			doRoutineWork(t, tables, a, b)
			latest := b.contents(tables, false)
			if kind == postgres { // pg_restore --clean reports errors for partitions
				a.replace(path)
			} else {
				a.restore(path)
			}
			a.await("brakes that no longer change", "true", func() string {
				before := strings.Join(a.brakes(), ", ")
				time.Sleep(15 * time.Second) // missing rows are held after five seconds
				return strconv.FormatBool(strings.Contains(before, "restored") && strings.Join(a.brakes(), ", ") == before)
			})
			b.wantContents("before the decision", tables, latest)
			a.entente("inbox", "resolve", "brake.restored", "reject")
			awaitEqual(t, "brought up to date", tables, a, b)
			b.wantContents("brought up to date", tables, latest)
			a.administer(a.entente("config", "prepare", "--from", a.name, "--pact", "shop"))
			writeOnBothSides(t, tables, a, b)
			a.agent.CheckInSync()
			b.agent.CheckInSync()
		})
	}
}

func TestEmptiedTablesAreFilledFromThePartner(t *testing.T) {
	t.Parallel()
	forEachSmallShop(t, func(t *testing.T, tables []*table, a, b *site) {
		for id := 10; id < 25; id++ { // the posts are then enough to ask, and the authors are not
			a.exec(fmt.Sprintf(`INSERT INTO posts VALUES (%d, 6, 'more')`, id))
		}
		awaitEqual(t, "more posts", tables, a, b)
		before := b.contents(tables, false)
		a.exec(`DELETE FROM posts; DELETE FROM authors`)
		a.awaitBrakes("post delete_out 20")
		b.awaitItem("the authors' deletes", func(item *adminv1.InboxItem) bool { return item.Code == "record.referenced" })
		a.entente("inbox", "resolve", "brake.delete_out", "reject")
		awaitEqual(t, "discard", tables, a, b)
		b.wantContents("discard", tables, before)
		a.exec(`UPDATE authors SET name = 'Al' WHERE id = 1`)
		b.exec(`DELETE FROM posts WHERE id = 2`)
		awaitEqual(t, "later changes", tables, a, b)
	})
}

func TestSmallTableIsEmptied(t *testing.T) {
	t.Parallel()
	forEachSmallShop(t, func(t *testing.T, tables []*table, a, b *site) {
		a.exec(`DELETE FROM roles WHERE id = 3; DELETE FROM cart; DELETE FROM countries`)
		awaitEqual(t, "fewer than 20 deletes", tables, a, b)
		before := b.contents(tables, false)
		a.exec(a.reloadSQL("roles", "SELECT 1"))
		a.awaitBrakes("role restored 2")
		b.wantContents("before the decision", tables, before)
		a.entente("inbox", "resolve", "brake.restored", "approve")
		awaitEqual(t, "release", tables, a, b)
	})
}
