//go:build servers && long

package data_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var accidentSeed = flag.Uint64("accident-seed", 1, "the seed of TestRandomAccidentsAreTakenBack")

// moment returns a time between all past and all future changes. Some logs have whole seconds.
func moment() string {
	at := time.Now().Truncate(time.Second).Add(time.Second)
	time.Sleep(time.Until(at) + 20*time.Millisecond)
	return at.Format(time.RFC3339)
}

// previewUndo returns the result of "entente record undo".
func (s *site) previewUndo(args ...string) *adminv1.UndoEditsResponse {
	s.t.Helper()
	var out struct{ Result json.RawMessage }
	must(s.t, json.Unmarshal([]byte(s.entente(append([]string{"record", "undo", "--json"}, args...)...)), &out))
	resp := &adminv1.UndoEditsResponse{}
	must(s.t, protojson.Unmarshal(out.Result, resp))
	return resp
}

// undo previews an undo, and confirms it.
func (s *site) undo(args ...string) *adminv1.UndoEditsResponse {
	s.t.Helper()
	return s.previewUndo(append(args, "--confirm", s.previewUndo(args...).Hash)...)
}

func wantCounts(t *testing.T, resp *adminv1.UndoEditsResponse, want string) {
	t.Helper()
	got := fmt.Sprintf("%d reverted, %d skipped, %d restored, %d deleted, %d kept",
		resp.Reverted, resp.Skipped, resp.RestoredRecords, resp.DeletedRecords, resp.KeptRecords)
	if got != want {
		t.Fatalf("undo: %s, want %s\n%.3000v", got, want, resp)
	}
}

func TestUndoPutsRowsBack(t *testing.T) {
	forEachKind(t, 2500, func(s *accident) {
		before, since := s.b.contents(s.tables, false), moment()
		s.sync("the accident", "UPDATE items SET x = 9 WHERE id >= 100; DELETE FROM items WHERE id < 100 OR id = 2400;"+insertRows("items", 5000, 3))
		after := s.b.contents(s.tables, false)
		planned := s.a.previewUndo("--since", since)
		if planned.KeptRecords != 3 || planned.RestoredRecords != 101 || planned.Records != 2500 || len(planned.Fields) != 2000 {
			s.t.Fatalf("preview: %d kept, %d restored, %d records, %d shown", planned.KeptRecords, planned.RestoredRecords, planned.Records, len(planned.Fields))
		}

		done := s.a.undo("--since", since, "--delete-new")
		s.b.awaitCount(2500, "items WHERE x = 0 AND id < 5000")
		s.b.awaitCount(2500, "items")
		s.sync("the undo", "")
		s.b.wantContents("the undo", s.tables, before)
		wantCounts(s.t, s.a.previewUndo("--since", since, "--delete-new"), "0 reverted, 0 skipped, 0 restored, 0 deleted, 0 kept")

		s.a.undo("--id", fmt.Sprint(done.Number))
		s.b.awaitCount(2399, "items WHERE x = 9")
		s.b.awaitCount(2402, "items")
		s.sync("the undo of the undo", "")
		s.b.wantContents("the undo of the undo", s.tables, after)
		s.a.agent.CheckInSync()
	})
}

// The database goes on changing between the preview and the undo.
func TestUndoLeavesLaterEditsAndOlderRowsAlone(t *testing.T) {
	t.Parallel()
	s := &accident{t: t, a: newSite(t, "acme", postgres), b: newSite(t, "globex", postgres)}
	beforeSync := moment()
	s.a.administer(createTables("items") + insertRows("items", 0, 50))
	s.tables = s.a.tables()
	onOneAgent(s.a, s.b, "")
	s.sync("first load", "")
	wantCounts(t, s.a.previewUndo("--since", beforeSync, "--delete-new"), "0 reverted, 0 skipped, 0 restored, 0 deleted, 0 kept")
	s.b.administer("ALTER TABLE items ADD cost integer; UPDATE items SET cost = 100 + id")

	since := moment()
	s.a.exec("UPDATE items SET x = 9 WHERE id < 5; DELETE FROM items WHERE id = 7")
	s.b.awaitCount(5, "items WHERE x = 9")
	s.b.awaitCount(49, "items")
	if file := s.a.entente("record", "undo", "--since", since, "--csv"); !strings.Contains(file, ",cost,") || !strings.Contains(file, ",107,") {
		t.Errorf("the file lacks the deleted row's own column:\n%s", file)
	}
	planned := s.a.previewUndo("--since", since)
	s.b.exec("UPDATE items SET x = 1 WHERE id IN (0, 20)")
	s.a.awaitCount(2, "items WHERE x = 1")
	wantCounts(t, s.a.previewUndo("--since", since, "--confirm", planned.Hash), "5 reverted, 1 skipped, 1 restored, 0 deleted, 0 kept")
	for _, db := range []*site{s.a, s.b} {
		db.awaitCount(48, "items WHERE x = 0")
		db.awaitCount(2, "items WHERE x = 1")
	}
	s.b.awaitRow("items WHERE id = 7 AND cost = 107")
}

// A third database gets the work, but none of the accidents. The second database has a table that is not synced.
func TestRandomAccidentsAreTakenBack(t *testing.T) {
	t.Parallel()
	const schema = `CREATE TABLE items (id integer PRIMARY KEY, x integer NOT NULL, y integer NOT NULL);
		CREATE TABLE parts (id integer PRIMARY KEY, item integer, x integer, FOREIGN KEY (item) REFERENCES items (id) ON DELETE CASCADE);`
	for _, kind := range []string{postgres, mysql, sqlite} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(*accidentSeed, uint64(len(kind))))
			s, oracle := &accident{t: t, a: newSite(t, "acme", kind), b: newSite(t, "globex", postgres)}, newSite(t, "initech", kind)
			for _, db := range []*site{s.a, oracle} {
				db.administer(schema + insertRows("items", 0, 100) + "INSERT INTO parts SELECT id, id, 0 FROM items WHERE id % 2 = 0;")
			}
			s.tables = s.a.tables()
			onOneAgent(s.a, s.b, "")
			s.sync("first load", "")
			s.b.administer("CREATE TABLE invoices (item integer REFERENCES items (id) ON DELETE CASCADE); " +
				"INSERT INTO invoices VALUES (1), (2); GRANT SELECT ON invoices TO PUBLIC;")
			for round := range 8 {
				stage := fmt.Sprintf("seed %d, round %d", *accidentSeed, round)
				for i := range 5 {
					statement := randomWork(random, 1000+10*round+i)
					oracle.exec(statement)
					[]*site{s.a, s.b}[random.IntN(2)].exec(statement)
					s.sync(stage, "")
				}
				since, statement := moment(), randomAccident(random, s.a)
				t.Logf("%s: %s", stage, statement)
				s.a.exec(statement)
				s.takeBack(since, oracle)
				s.sync(stage, "")
				s.a.wantContents(stage, s.tables, oracle.contents(s.tables, false))
				s.b.awaitCount(2, "invoices")
			}
			s.b.administer("DROP TABLE invoices") // a verification names a table that it cannot compare
			s.a.agent.CheckInSync()
		})
	}
}

func randomWork(random *rand.Rand, newID int) string {
	switch id := 3 + random.IntN(97); random.IntN(4) {
	case 0:
		return fmt.Sprintf("INSERT INTO items VALUES (%d, 1, 1); INSERT INTO parts VALUES (%[1]d, %[1]d, 1)", newID)
	case 1:
		return fmt.Sprintf("DELETE FROM parts WHERE id = %d", id)
	case 2:
		return fmt.Sprintf("UPDATE parts SET x = %d WHERE id = %d", newID, id)
	default:
		return fmt.Sprintf("UPDATE items SET x = %d WHERE id = %d", newID, id)
	}
}

func randomAccident(random *rand.Rand, db *site) string {
	switch low := 3 + random.IntN(60); random.IntN(6) {
	case 0:
		return fmt.Sprintf("UPDATE items SET y = -1 WHERE id >= %d", low)
	case 1: // the statement for parts is the cascade, which SQLite performs only on request
		return fmt.Sprintf("DELETE FROM parts WHERE item BETWEEN %d AND %d; DELETE FROM items WHERE id BETWEEN %[1]d AND %[2]d", low, low+15)
	case 2:
		return "DELETE FROM parts"
	case 3:
		return db.reloadSQL("parts", "INSERT INTO parts SELECT id, id, 0 FROM items WHERE id % 2 = 0 AND id < 60")
	case 4:
		return "INSERT INTO items SELECT id + 5000, x, y FROM items WHERE id < 30"
	default:
		return "UPDATE parts SET item = 3"
	}
}

// takeBack rejects each question about an accident. Whatever has synced instead, it undoes.
func (s *accident) takeBack(since string, oracle *site) {
	s.t.Helper()
	s.a.await("the rows that differ from the independent copy", "0 0", func() string {
		for _, item := range s.a.questions() {
			_, err := s.a.agent.API().ResolveInboxItem(s.t.Context(), &adminv1.ResolveInboxItemRequest{Id: item.Id, Action: admin.Reject})
			s.t.Logf("rejected %s: %v", item.Code, err)
		}
		if compare(s.tables, s.a, s.b).differing == 0 && compare(s.tables, s.a, oracle).differing > 0 {
			s.a.undo("--since", since, "--delete-new")
		}
		time.Sleep(time.Second)
		return fmt.Sprint(compare(s.tables, s.a, oracle).differing, compare(s.tables, s.b, oracle).differing)
	})
}
