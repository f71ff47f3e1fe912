package agentcmd

import (
	"strings"
	"testing"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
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
