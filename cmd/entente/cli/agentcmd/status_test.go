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

func TestStatusHasOneLineForTheTablesOfASync(t *testing.T) {
	s := &adminv1.AgentStatus{Pacts: []*adminv1.PactStatus{{Pact: "shop"}}}
	for _, name := range strings.Fields("a1 a2 a3 a4 b1 b2 b3 b4") {
		s.Systems = append(s.Systems, &adminv1.SystemStatus{System: name, Connection: name[:1], Pact: "shop", Table: true, Linked: 12, Detached: 2, Holds: 1})
		s.Problems = append(s.Problems, &adminv1.Problem{Code: "system.paused", Subject: name})
	}
	foldTables(s)
	if got := s.Systems[0]; len(s.Systems) != 1 || got.System != "a, b (4 tables)" || got.Linked != 40 || got.Holds != 8 {
		t.Errorf("got the systems %v", s.Systems)
	}
	if len(s.Problems) != 5 || !strings.Contains(s.Problems[4].Message, "3 more") {
		t.Errorf("got the problems %v", s.Problems)
	}
}
