package agentcmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/goldentest"
)

func TestNotificationWarnings(t *testing.T) {
	var out strings.Builder
	writeWarnings(&out, []*adminv1.NotificationWarning{
		{Site: "globex", System: "desk", Records: 1, Comments: 3, Advice: "Turn them\noff."},
		{Site: "initech", Attachments: 1},
	})
	const want = "warning: globex/desk cannot suppress notifications, so its users may get an e-mail for each of about 4 writes (1 record, 3 comments). Turn them off.\n" +
		"warning: initech has not connected yet; unless its system can suppress notifications, its users may get an e-mail for 1 write (1 file).\n"
	if out.String() != want {
		t.Errorf("got:\n%swant:\n%s", &out, want)
	}
}

func TestSuggestedCommandQuotesArgumentsAndSelectsItsAgent(t *testing.T) {
	agent := &Session{socket: "/run/my agent.sock", hasOthers: true}
	record := recordArg("00ff", []*adminv1.LocalRecord{{System: "github", Key: "I_kwDO", Number: "#12"}})
	const want = "entente record trace 'github:#12' --socket '/run/my agent.sock'"
	if got := agent.CommandLine("record trace", record); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCSVHasNoFormulas(t *testing.T) {
	for cell, want := range map[string]string{"=A1": "'=A1", "OPS-1;=A1": "OPS-1;'=A1", "＝A1": "'＝A1", "-5": "-5"} {
		if got := inertCell(cell); got != want {
			t.Errorf("inertCell(%q) = %q, want %q", cell, got, want)
		}
	}
}

func TestWordsForAChangeThatWasNotMade(t *testing.T) {
	var out strings.Builder
	c := &cobra.Command{Use: "link"}
	c.SetOut(&out)
	for _, state := range []adminv1.ChangeState{
		adminv1.ChangeState_CHANGE_STATE_PLANNED, adminv1.ChangeState_CHANGE_STATE_STALE, adminv1.ChangeState_CHANGE_STATE_REFUSED,
	} {
		fmt.Fprintln(&out, "#", state)
		resp := &adminv1.LinkPairsResponse{System: "github", State: state, Local: &adminv1.PairedSide{}, Partner: &adminv1.PairedSide{}}
		err := reportChange(c, "", resp, state, "00ff", func(w *render.Text) { writePairs(w, nil, "pairs.csv", resp) })
		if isPlanned := state == adminv1.ChangeState_CHANGE_STATE_PLANNED; (err == nil) != isPlanned {
			t.Errorf("%s: got the error %v", state, err)
		}
	}
	goldentest.Check(t, "testdata/unmade_change.txt", out.String())
}
