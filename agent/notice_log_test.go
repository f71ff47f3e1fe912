package agent

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/effect"
)

func TestRepeatedNoticesDoNotFillTheLog(t *testing.T) {
	var out strings.Builder
	log := slog.New(slog.NewTextHandler(&out, nil))
	logNotice(log, effect.Notice{Kind: effect.NoticeBraked, Code: "brake.change_out"})
	logNotice(log, effect.Notice{Kind: effect.NoticeHoldOpened, Code: "brake.change_out", Repeated: true})
	logNotice(log, effect.Notice{Kind: effect.NoticeHoldOpened, Code: "value.unmapped"})
	if got := out.String(); strings.Count(got, "\n") != 2 || strings.Count(got, "brake.change_out") != 1 {
		t.Errorf("got the log:\n%s", got)
	}
}
