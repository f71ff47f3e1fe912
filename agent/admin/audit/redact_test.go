package audit

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestRedactKeepsEventsAndActors(t *testing.T) {
	const ann = "ann@example.org"
	redact := func(text string) string { return strings.ReplaceAll(text, ann, "*") }
	l := New(t.TempDir(), slog.New(slog.DiscardHandler), time.Now)
	if _, _, err := l.Redact(redact, false); err != nil {
		t.Errorf("without a file: %v", err)
	}
	if err := os.WriteFile(l.path, []byte(`{"action":"cut short","reason":"`+ann), 0o600); err != nil {
		t.Fatal(err)
	}
	l.Record("bob", "edits undone", "<"+ann+"> asked", "selection", "user "+ann, "undo", 1)
	l.Record(ann, "system paused", "")
	for i, c := range []struct {
		dryRun  bool
		changed int
	}{{true, 2}, {false, 2}, {false, 0}} {
		if changed, actors, err := l.Redact(redact, c.dryRun); err != nil || changed != c.changed || actors != 1 {
			t.Fatalf("call %d: %d changed, %d actors, error %v", i, changed, actors, err)
		}
	}
	resp, err := l.ListAuditEvents(t.Context(), &adminv1.ListAuditEventsRequest{})
	if err != nil || len(resp.Events) != 3 {
		t.Fatalf("got %v, %v", resp, err)
	}
	if e := resp.Events[1]; e.By != "bob" || e.Reason != "<*> asked" || e.Details["selection"] != "user *" || e.Details["undo"] != "1" || resp.Events[2].By != ann {
		t.Errorf("got %v", resp.Events)
	}
	if content, err := os.ReadFile(l.path); err != nil || strings.Count(string(content), ann) != 1 {
		t.Errorf("the file has %s; error %v", content, err)
	}
}
