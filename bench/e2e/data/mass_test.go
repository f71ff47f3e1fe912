//go:build servers && long

package data_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// An accident is a sync in which the database a suffers one accident after another. Nobody touches b.
type accident struct {
	t      *testing.T
	a, b   *site
	tables []*table
}

// forEachKind runs f for each kind of database, with a table of the given number of rows from createTables.
func forEachKind(t *testing.T, rows int, f func(*accident)) {
	t.Helper()
	t.Parallel()
	for _, kind := range []string{postgres, mysql, sqlite} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := &accident{t: t, a: newSite(t, "acme", kind), b: newSite(t, "globex", map[string]string{postgres: postgres, mysql: sqlite, sqlite: sqlite}[kind])}
			s.a.administer(createTables("items") + insertRows("items", 0, rows))
			s.tables = s.a.tables()
			onOneAgent(s.a, s.b, "")
			s.sync("first load", "")
			f(s)
		})
	}
}

// sync runs statements, and waits until they have synced without a question.
func (s *accident) sync(stage, statements string) {
	s.t.Helper()
	if statements != "" {
		s.a.exec(statements)
	}
	awaitEqual(s.t, stage, s.tables, s.a, s.b)
}

// awaitQuestion waits until only one item of the inbox has records waiting, and it has the given code and number of records.
func (s *accident) awaitQuestion(code string, records int) {
	s.t.Helper()
	s.a.await("the inbox", fmt.Sprint(code, " ", records), func() string {
		var all []string
		for _, item := range s.a.questions() {
			all = append(all, fmt.Sprint(item.Code, " ", item.Records))
		}
		return strings.Join(all, ", ")
	})
}

// reject causes an accident, checks that it changes nothing in b and asks about the given number of rows, and rejects it. Both
// databases must then be as before.
func (s *accident) reject(stage, code string, records int, cause func()) {
	s.t.Helper()
	before := s.b.contents(s.tables, false)
	cause()
	s.awaitQuestion(code, records)
	s.b.wantContents(stage+", before the decision", s.tables, before)
	s.a.entente("inbox", "resolve", code, "reject")
	s.sync(stage, "")
	s.b.wantContents(stage, s.tables, before)
}

// reloadSQL returns the statements that replace the rows of a table with those that load inserts. SQLite has no TRUNCATE.
func (s *site) reloadSQL(table, load string) string {
	switch s.kind {
	case postgres:
		return "BEGIN; TRUNCATE " + table + " RESTART IDENTITY; " + load + "; COMMIT"
	case mysql:
		return "TRUNCATE " + table + "; " + load
	}
	definition := *s.query("SELECT sql FROM sqlite_schema WHERE name = '%s'", table)[0][0]
	return "BEGIN; DROP TABLE " + table + "; " + definition + "; " + load + "; COMMIT"
}

func TestMassDeleteAsksWhateverTheAgeOfTheRows(t *testing.T) {
	forEachKind(t, 450, func(s *accident) {
		s.sync("more rows", insertRows("items", 450, 550))
		s.reject("no WHERE", "brake.delete_out", 1000, func() { s.a.exec("DELETE FROM items") })
		s.reject("a wrong WHERE", "brake.delete_out", 550, func() { s.a.exec("DELETE FROM items WHERE id >= 450") })

		before := s.b.contents(s.tables, false)
		s.sync("45%", "DELETE FROM items WHERE id < 450")
		s.a.exec("DELETE FROM items WHERE id < 600")
		s.awaitQuestion("brake.delete_out", 100)
		s.b.awaitCount(500, "items")
		s.a.entente("inbox", "resolve", "brake.delete_out", "reject")
		s.b.awaitCount(1000, "items")
		s.sync("two statements", "")
		s.b.wantContents("two statements", s.tables, before)
		s.a.agent.CheckInSync()
	})
}

func TestTableThatWasFilledAfterTheSetupIsGuarded(t *testing.T) {
	t.Parallel()
	s := &accident{t: t, a: newSite(t, "acme", postgres), b: newSite(t, "globex", sqlite)}
	s.a.administer(createTables("items"))
	s.tables = s.a.tables()
	asPartners(s.a, s.b, "")
	s.sync("the rows", insertRows("items", 0, 500))
	s.reject("at once", "brake.delete_out", 500, func() { s.a.exec("DELETE FROM items") })

	s.sync("40%", "DELETE FROM items WHERE id < 200")
	s.a.exec("DELETE FROM items")
	s.awaitQuestion("brake.delete_out", 300)
	s.a.entente("inbox", "resolve", "brake.delete_out", "reject")
	s.b.awaitCount(500, "items")
	s.sync("the partner has its rows again", "")
}

func TestReplacedTableAsks(t *testing.T) {
	forEachKind(t, 100, func(s *accident) {
		reload := func(load string) func() { return func() { s.a.exec(s.a.reloadSQL("items", load)) } }
		dump := strings.TrimSuffix(insertRows("items", 0, 100), ";\n")
		s.sync("work", insertRows("items", 100, 30)+"UPDATE items SET x = 1 WHERE id < 20; DELETE FROM items WHERE id = 99")
		s.reject("an older dump", "brake.restored", 30+20+1, reload(dump))
		s.reject("seed rows", "brake.restored", 129+2, reload("INSERT INTO items VALUES (1, 7, 7), (500, 7, 7), (501, 7, 7)"))
		s.a.agent.CheckInSync()

		s.a.exec("CREATE TABLE saved AS SELECT * FROM items")
		asked := strings.Count(s.a.agent.Log(), brakeEngaged)
		s.sync("equal rows and a new one", s.a.reloadSQL("items", "INSERT INTO items SELECT * FROM saved; INSERT INTO items VALUES (600, 0, 0)"))
		if strings.Count(s.a.agent.Log(), brakeEngaged) != asked {
			s.t.Error("a reload of equal rows has asked")
		}

		reload(dump)()
		s.awaitQuestion("brake.restored", 30+20+1+1)
		s.a.entente("inbox", "resolve", "brake.restored", "always")
		s.sync("always", "")
		s.sync("the next night", s.a.reloadSQL("items", "INSERT INTO items VALUES (1, 7, 7), (500, 7, 7)"))
		s.b.awaitCount(2, "items")
		if n := strings.Count(s.a.agent.Log(), brakeEngaged) - asked; n != 1 {
			s.t.Errorf("the nightly reload has asked %d times", n)
		}
	})
}

func TestSwappedTableAsks(t *testing.T) {
	forEachKind(t, 5, func(s *accident) {
		rebuild := map[string]string{postgres: "VACUUM FULL items", mysql: "OPTIMIZE TABLE items", sqlite: "VACUUM"}[s.a.kind]
		s.a.exec(rebuild)
		s.sync("a rebuild replaces nothing", "UPDATE items SET y = 1 WHERE id = 2")
		swap := createTables("fresh") + "INSERT INTO fresh SELECT * FROM items WHERE id > 0; UPDATE fresh SET x = 9 WHERE id = 1;" + map[string]string{
			postgres: "GRANT ALL ON fresh TO entente; ALTER PUBLICATION entente ADD TABLE fresh; ALTER TABLE items RENAME TO old; ALTER TABLE fresh RENAME TO items",
			mysql:    "RENAME TABLE items TO old, fresh TO items",
			sqlite:   "BEGIN; ALTER TABLE items RENAME TO old; ALTER TABLE fresh RENAME TO items; COMMIT",
		}[s.a.kind]
		s.reject("a swap", "brake.restored", 2, func() { s.a.exec(swap) })
		if s.a.kind != sqlite {
			return
		}
		older := s.a.dump()
		s.sync("work", "UPDATE items SET y = 2 WHERE id = 3;"+insertRows("items", 5, 1))
		s.reject("an older file", "brake.restored", 2, func() { s.a.replace(older) })
	})
}

// questions returns the items of the inbox, except for mere problems such as a new table that is not synced.
func (s *site) questions() []*adminv1.InboxItem {
	items, _ := s.agent.API().Inbox(s.t.Context()) // the callers wait for an agent that does not answer
	return slices.DeleteFunc(items, func(item *adminv1.InboxItem) bool { return item.Kind == adminv1.InboxItem_KIND_PROBLEM })
}

// answerAlways answers each question with "always allow", and counts the questions by record type. Any other item fails the test.
func (s *site) answerAlways(asked map[string]int) {
	s.t.Helper()
	for _, item := range s.questions() {
		if len(item.AlwaysSystems) == 0 {
			s.t.Fatalf("a person was needed for %s:\n%s%s", item.Code, s.reportHolds(), s.agent.LogTail())
		}
		_, record, _ := strings.Cut(item.System.Name, "-shop-")
		asked[record]++
		_, err := s.agent.API().ResolveInboxItem(s.t.Context(), &adminv1.ResolveInboxItemRequest{Id: item.Id, Action: admin.Always})
		must(s.t, err)
		rig.Until(s.t, "the end of the question", func() bool { return len(s.brakes()) == 0 })
	}
}
