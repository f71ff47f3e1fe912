package display

import (
	"strings"
	"testing"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestNamesakeWarnings(t *testing.T) {
	type agents = []*adminv1.PactAgent
	agent := func(site, name, fingerprint string) *adminv1.PactAgent {
		return &adminv1.PactAgent{Site: site, Agent: name, Fingerprint: fingerprint}
	}
	acme, own := agent("acme", "main", "a"), agent("initech", "main", "i")
	left := []*adminv1.PactInfo{{Name: "support", History: []*adminv1.PactVersion{{Agents: agents{acme, own}}, {Agents: agents{own}}}}}
	for name, c := range map[string]struct {
		offered agents
		warns   bool
	}{
		"the known keys":       {agents{acme}, false},
		"with a further agent": {agents{agent("acme", "lab", "b"), acme}, false},
		"an unknown site":      {agents{agent("globex", "main", "g")}, false},
		"a skipped site":       {agents{agent("initech", "lab", "j")}, false},
		"other keys":           {agents{agent("acme", "main", "x")}, true},
		"another agent name":   {agents{agent("acme", "main2", "x")}, true},
	} {
		if got := NamesakeWarnings(left, c.offered, "initech"); strings.Contains(strings.Join(got, ""), "from sync support") != c.warns {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
