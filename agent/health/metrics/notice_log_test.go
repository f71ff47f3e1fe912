package metrics

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/crdt"
)

func TestRepeatedNoticesDoNotFillTheLog(t *testing.T) {
	var out strings.Builder
	log := slog.New(slog.NewTextHandler(&out, nil))
	LogNotice(log, effect.Notice{Kind: effect.NoticeBraked, Code: "brake.change_out"})
	LogNotice(log, effect.Notice{Kind: effect.NoticeHoldOpened, Code: "brake.change_out", Repeated: true})
	LogNotice(log, effect.Notice{Kind: effect.NoticeHoldOpened, Code: "value.unmapped"})
	if got := out.String(); strings.Count(got, "\n") != 2 || strings.Count(got, "brake.change_out") != 1 {
		t.Errorf("got the log:\n%s", got)
	}
}

func TestNoticeIsLoggedWithItsLocation(t *testing.T) {
	var log strings.Builder
	logger := slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	LogNotice(logger, effect.Notice{Kind: effect.NoticeHoldOpened, System: "desk", Pact: "tickets", Record: crdt.RecordID{1}, Field: "title", Code: "value.unmapped"})
	LogNotice(logger, effect.Notice{Kind: effect.NoticeEdit, System: "desk"})
	for _, want := range []string{
		`level=WARN msg="opened a hold; see entente inbox" kind=held system=desk pact=tickets record=`, "field=title code=value.unmapped",
		`level=DEBUG msg="captured a local edit" kind=edited system=desk` + "\n",
	} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("no %q in\n%s", want, log.String())
		}
	}
}
