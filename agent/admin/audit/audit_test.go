package audit

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// newLog returns a log whose clock advances by a second with each event.
func newLog(dir string, log *slog.Logger) *Log {
	now := time.Unix(0, 0)
	return New(dir, log, func() time.Time {
		now = now.Add(time.Second)
		return now
	})
}

// actions lists the matching events one page at a time.
func actions(t *testing.T, l *Log, req *adminv1.ListAuditEventsRequest) (out []string) {
	t.Helper()
	req.PageSize = 1
	for {
		resp, err := l.ListAuditEvents(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range resp.Events {
			out = append(out, e.Action)
		}
		if req.PageToken = resp.NextPageToken; req.PageToken == "" {
			return out
		}
	}
}

func TestEventsAreListedAndFiltered(t *testing.T) {
	dir := t.TempDir()
	l := newLog(dir, slog.New(slog.DiscardHandler))
	ctx := adminrpc.WithCaller(t.Context(), adminrpc.Caller{Name: "alice", Via: adminrpc.ViaSocket})
	l.RecordCaller(ctx, "pact accepted", "agreed\nby phone", "pact", "ops", "version", 2)
	l.Record(ByHub, "agent revoked", "")
	l.Record(ByAgent, "key rotated", "", "pact", "ops")

	text, err := os.ReadFile(filepath.Join(dir, FileName))
	const want = `{"time":"1970-01-01T00:00:01Z","by":"alice (socket)","action":"pact accepted","reason":"agreed\nby phone","details":{"pact":"ops","version":"2"}}` + "\n"
	if err != nil || !strings.HasPrefix(string(text), want) {
		t.Errorf("the file has %s (%v)", text, err)
	}
	if got := actions(t, l, &adminv1.ListAuditEventsRequest{Pact: "ops"}); !slices.Equal(got, []string{"pact accepted", "key rotated"}) {
		t.Errorf("by pact: %q", got)
	}
	second := timestamppb.New(time.Unix(2, 0))
	if got := actions(t, l, &adminv1.ListAuditEventsRequest{Since: second, Until: second}); !slices.Equal(got, []string{"agent revoked"}) {
		t.Errorf("by time: %q", got)
	}
}

func TestTornLineIsReportedAndDoesNotHideLaterEvents(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, FileName), []byte(`{"time":"20`), 0o600); err != nil {
		t.Fatal(err)
	}
	l := newLog(dir, slog.New(slog.DiscardHandler))
	l.Record(ByAgent, "key rotated", "")
	if got := actions(t, l, &adminv1.ListAuditEventsRequest{}); !slices.Equal(got, []string{actionDamaged, "key rotated"}) {
		t.Errorf("got %q", got)
	}
}

func TestFailedWriteIsLogged(t *testing.T) {
	var out bytes.Buffer
	newLog(filepath.Join(t.TempDir(), "missing"), slog.New(slog.NewTextHandler(&out, nil))).Record(ByAgent, "key rotated", "")
	if !strings.Contains(out.String(), "audit: key rotated") || !strings.Contains(out.String(), "cannot write the audit log") {
		t.Errorf("the log has %s", &out)
	}
}

func TestNewestFirstIsTheReverseOrder(t *testing.T) {
	dir := t.TempDir()
	l := newLog(dir, slog.New(slog.DiscardHandler))
	l.Record("Ana (console)", "first", "", "pact", "ops")
	l.Record(`R&D "Ána"`, "long", strings.Repeat("x", 3*blockBytes))
	l.Record("bob (socket)", "System paused", "asked by ana", "pact", "ops2")
	f, err := os.OpenFile(filepath.Join(dir, FileName), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteString(`{"time":"20`); err != nil {
		t.Fatal(err)
	}
	for want, req := range map[string]*adminv1.ListAuditEventsRequest{
		"System paused,long,first": {},
		"first":                    {By: "ANA", Pact: "ops"},
		"long":                     {By: `r&d "ána`},
		"System paused":            {Action: "system P"},
		"long,first":               {Until: timestamppb.New(time.Unix(2, 0))},
		"":                         {By: "asked"},
	} {
		req.NewestFirst = true
		if got := strings.Join(actions(t, l, req), ","); got != want {
			t.Errorf("%v: got %q, want %q", req, got, want)
		}
	}
}

// BenchmarkList lists one page of a log of 500,000 lines. The filters match nothing, so they read all of it.
func BenchmarkList(b *testing.B) {
	const event = `{"time":"2026-01-31T10:00:00.123Z","by":"alice (console)","action":"record linked","reason":"duplicate",` +
		`"details":{"pact":"ops","record":"9d385017c611228701d22104cc95c371","system":"jira"}}` + "\n"
	dir := b.TempDir()
	if err := os.WriteFile(filepath.Join(dir, FileName), bytes.Repeat([]byte(event), 500_000), 0o600); err != nil {
		b.Fatal(err)
	}
	l := newLog(dir, slog.New(slog.DiscardHandler))
	for name, req := range map[string]*adminv1.ListAuditEventsRequest{
		"newest": {}, "person": {By: "bob"}, "pact": {Pact: "other"}, "period": {Until: timestamppb.New(time.Unix(1, 0))},
	} {
		req.NewestFirst = true
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if _, err := l.ListAuditEvents(b.Context(), req); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

type fingerprint [2]byte

func (fingerprint) String() string { return "e0d8" }

func TestJSONLogHasFingerprintsAsText(t *testing.T) {
	var out bytes.Buffer
	newLog(t.TempDir(), slog.New(slog.NewJSONHandler(&out, nil))).Record("jane", "join", "", "fingerprint", fingerprint{0xe0, 0xd8}, "version", 1)
	if want := `"fingerprint":"e0d8","version":1,"by":"jane"`; !strings.Contains(out.String(), want) {
		t.Errorf("the log has %s, want %s", &out, want)
	}
}
