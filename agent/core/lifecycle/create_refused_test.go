package lifecycle

import (
	"slices"
	"strings"
	"testing"

	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

func TestNextOmission(t *testing.T) {
	for name, c := range map[string]struct {
		// named has the field that each error names. Further errors name none.
		named  []string
		stages []fieldKinds
		want   string // the fields that each attempt leaves out
	}{
		"no field": {nil, invalidStages, "assignee | type status | text | assignee type status | assignee type status text"},
		"denied":   {nil, deniedStages, "assignee | assignee type status | assignee type status text"},
		"a required field": {
			[]string{"title"}, deniedStages, "assignee | assignee type status | assignee type status text",
		},
		"a wrong field": {
			[]string{"status"}, deniedStages, "status | assignee status | assignee type status | assignee type status text",
		},
		"a field that the system needs": {
			[]string{"", "", "type"}, deniedStages, "assignee | assignee type status | assignee status | assignee status text",
		},
	} {
		suspects := []suspect{
			{name: "assignee", optional: true, kind: people},
			{name: "type", optional: true, kind: enums},
			{name: "status", optional: true, kind: enums},
			{name: "text", optional: true, kind: texts},
			{name: "title", kind: texts},
		}
		var search agentv1.CreateSearch
		var omit, attempts []string
		for ok := true; ok && len(attempts) < 20; {
			for i, s := range suspects {
				suspects[i].omitted, suspects[i].named = slices.Contains(omit, s.name), len(attempts) < len(c.named) && c.named[len(attempts)] == s.name
			}
			if omit, ok = nextOmission(&search, suspects, c.stages); ok {
				attempts = append(attempts, strings.Join(omit, " "))
			}
		}
		if got := strings.Join(attempts, " | "); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}
