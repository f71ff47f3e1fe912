package agentcmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestStatusTableHasHoldsPerSystemAndConflictsPerPact(t *testing.T) {
	var out strings.Builder
	w := render.NewText(&out)
	writeStatusTable(w, []*adminv1.AgentStatus{{
		Site: "acme", Agent: "main", Holds: 2,
		Pacts: []*adminv1.PactStatus{{Pact: "contact", Version: 1, Conflicts: 5}, {Pact: "ticket", Version: 3}},
		Systems: []*adminv1.SystemStatus{
			{System: "company", Pact: "contact"}, {System: "desk", Pact: "ticket"}, {System: "lead", Pact: "contact", Holds: 2},
		},
	}}, false)
	err := w.Flush()
	var rows []string
	for line := range strings.Lines(out.String()) {
		rows = append(rows, strings.Join(strings.Fields(line), " "))
	}
	want := []string{"acme main no disconnected contact@1 0/0 0 5 company 0 0 0 0", "lead 0 0 0 2", "ticket@3 0/0 0 0 desk 0 0 0 0"}
	if err != nil || !slices.Equal(rows[1:], want) {
		t.Errorf("got %v and\n%s\nwant the rows %q", err, &out, want)
	}
}
