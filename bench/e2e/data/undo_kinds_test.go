//go:build servers && long

package data_test

import (
	"fmt"
	"slices"
	"testing"
)

func TestUndoOfAOneWayCopyOnlyReadsItsSource(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{postgres, sqlite}, {sqlite, sqlite}}, func(t *testing.T, a, b *site) {
		a.administer(createTables("items") + insertRows("items", 0, 10))
		createSync(a, b, a.name, b.name, "--template", "copy")
		b.awaitCount(10, "items")
		since := moment()
		a.exec("UPDATE items SET x = 9 WHERE id < 3; DELETE FROM items WHERE id IN (7, 8)")
		b.awaitCount(3, "items WHERE x = 9")
		b.awaitCount(8, "items")
		done := a.undo("--since", since)
		if wantCounts(t, done, "5 reverted, 0 skipped, 2 restored, 0 deleted, 0 kept"); len(done.Unchanged) != 1 {
			t.Errorf("the undo names %q as unchanged, want the source", done.Unchanged)
		}
		b.awaitCount(10, "items WHERE x = 0")
		a.awaitNoHolds()
		a.agent.CheckInSync()
		a.wantCount("items WHERE x = 9", 3)
		a.wantCount("items", 8)

		wantCounts(t, a.undo("--id", fmt.Sprint(done.Number), "--record", "7"), "1 reverted, 0 skipped, 0 restored, 1 deleted, 0 kept")
		b.awaitCount(9, "items")
		a.exec("UPDATE items SET x = 0 WHERE id = 0; UPDATE items SET x = 5 WHERE id = 1; INSERT INTO items VALUES (8, 5, 0)")
		b.awaitCount(2, "items WHERE x = 5")
		a.agent.CheckInSync()
		must(t, a.agent.CheckInbox())
	})
}

// Each database has a column and a table of its own.
func TestUndoChangesAPrimaryKeyBack(t *testing.T) {
	t.Parallel()
	for name, setUp := range map[string]setup{"own": onOneAgent, "partner": asPartners} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &accident{t: t, a: newSite(t, "acme", postgres), b: newSite(t, "globex", postgres)}
			s.a.administer(createTables("items") + insertRows("items", 0, 10))
			s.tables = s.a.tables()
			setUp(s.a, s.b, "")
			s.sync("first load", "")
			both := []*site{s.a, s.b}
			for _, db := range both {
				db.administer(fmt.Sprintf(`ALTER TABLE items ADD %[1]s integer; UPDATE items SET %[1]s = 100 + id;
					CREATE TABLE %[1]s (item integer REFERENCES items ON UPDATE CASCADE ON DELETE CASCADE); INSERT INTO %[1]s VALUES (1);
					GRANT SELECT ON %[1]s TO PUBLIC;`, db.name))
			}
			awaitKey := func(id int) {
				t.Helper()
				for _, db := range both {
					db.awaitRow(fmt.Sprintf("items JOIN %s s ON item = id WHERE id = %d AND items.%[1]s = 101", db.name, id))
					db.wantCount("items", 10)
				}
				s.sync("the key", "")
			}
			for _, undoer := range agentsOf(s.a, s.b) {
				since := moment()
				s.a.exec("UPDATE items SET id = 51, x = 9 WHERE id = 1")
				awaitKey(51)
				s.a.exec("UPDATE items SET id = 61 WHERE id = 51")
				awaitKey(61)
				done := undoer.undo("--since", since)
				wantCounts(t, done, "1 reverted, 0 skipped, 0 restored, 0 deleted, 0 kept")
				if f := done.Fields[0]; f.Field != "id" || f.Current.Value.Text != "61" || f.Previous.Text != "1" {
					t.Errorf("the undo shows %v", f)
				}
				awaitKey(1)
				s.b.awaitCount(10, "items WHERE x = 0")
				again := undoer.undo("--id", fmt.Sprint(done.Number))
				awaitKey(61)
				undoer.undo("--id", fmt.Sprint(again.Number))
				awaitKey(1)
			}

			since := moment()
			s.a.exec("UPDATE items SET id = 71 WHERE id = 1")
			awaitKey(71)
			until := moment()
			s.sync("a later edit", "UPDATE items SET y = 4 WHERE id = 71")
			wantCounts(t, s.a.previewUndo("--since", since, "--until", until), "0 reverted, 1 skipped, 0 restored, 0 deleted, 0 kept")
		})
	}
}

func TestUndoOfRowsWithAPartner(t *testing.T) {
	t.Parallel()
	s := &accident{t: t, a: newSite(t, "acme", postgres), b: newSite(t, "globex", postgres)}
	s.a.administer(createTables("items") + insertRows("items", 0, 10))
	s.tables = s.a.tables()
	asPartners(s.a, s.b, "")
	s.sync("first load", "")
	s.sync("an old delete", "UPDATE items SET x = 1, y = 1 WHERE id = 9")
	s.sync("an old delete", "DELETE FROM items WHERE id = 9")
	s.b.administer("ALTER TABLE items ADD cost integer, ADD gone integer; UPDATE items SET cost = 100 + id, gone = 1")

	since := moment()
	s.sync("an insert", "INSERT INTO items VALUES (9, 2, 2), (10, 2, 2)")
	want := s.a.contents(s.tables, false)
	moment()
	s.sync("the accident", "UPDATE items SET x = 7; DELETE FROM items WHERE id = 3")
	s.b.administer("ALTER TABLE items DROP gone")
	done := s.b.undo("--since", since)
	wantCounts(t, done, "11 reverted, 2 skipped, 1 restored, 0 deleted, 1 kept")
	s.a.awaitCount(9, "items WHERE x = 0")
	s.b.awaitRow("items WHERE id = 3 AND cost = 103")
	s.sync("the partner's undo", "")
	s.a.wantContents("the partner's undo", s.tables, want)

	since = moment()
	for _, db := range []*site{s.a, s.b} {
		db.exec("DELETE FROM items WHERE id = 5")
	}
	s.a.await("the delete", "1", func() string { return fmt.Sprint(s.a.previewUndo("--since", since).RestoredRecords) })
	s.sync("a delete on both sides", "UPDATE items SET y = 3 WHERE id = 6")
	s.a.undo("--since", since)
	s.b.awaitRow("items WHERE id = 5")
	s.sync("the undo of both deletes", "")
	s.a.wantContents("the undo of both deletes", s.tables, want)
	must(t, s.a.agent.CheckInbox())

	// A new row with a later edit stays, and so does an old row whose key is taken.
	since = moment()
	s.sync("new rows", "INSERT INTO items VALUES (20, 0, 0), (21, 0, 0); DELETE FROM items WHERE id = 4")
	until := moment()
	s.b.exec("UPDATE items SET x = 1 WHERE id = 21; INSERT INTO items (id, x, y) VALUES (4, 8, 8)")
	s.sync("later edits", "")
	done = s.a.undo("--since", since, "--until", until, "--delete-new")
	var codes []string
	for _, f := range done.Fields {
		codes = append(codes, f.Code)
	}
	if slices.Sort(codes); !slices.Equal(codes, []string{"", "undo.changed", "undo.key_taken"}) {
		t.Errorf("the undo has the codes %q", codes)
	}
	s.b.awaitCount(1, "items WHERE id >= 20")
	s.sync("the undo of new rows", "")
}

func TestUndoDeletesNoRowThatHasOnlyEnteredTheSync(t *testing.T) {
	t.Parallel()
	forEachPair(t, [][2]string{{sqlite, sqlite}, {postgres, sqlite}}, func(t *testing.T, a, b *site) {
		a.administer(createTables("items") + insertRows("items", 0, 5) + "INSERT INTO items VALUES (5, 1, 0);")
		createSync(a, b, a.name, b.name, "--no-start")
		a.entente("sync", "edit", "shop", "--match", a.name+":it.x == 0", "--yes")
		createSync(a, b, a.name, b.name)
		b.awaitCount(5, "items")
		since := moment()
		a.exec("UPDATE items SET x = 0 WHERE id = 5")
		b.awaitCount(6, "items")
		if done := a.undo("--since", since, "--delete-new"); done.DeletedRecords > 0 {
			t.Errorf("the undo deletes an old row: %v", done)
		}
		a.awaitNoHolds()
		a.wantCount("items", 6)
	})
}
