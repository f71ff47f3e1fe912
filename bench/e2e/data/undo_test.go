//go:build servers && long

package data_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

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
