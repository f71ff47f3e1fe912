package phrase

import (
	"fmt"
	"testing"
)

func TestFormatMarksOnlyTheSubjects(t *testing.T) {
	inner := Format("%s of %s", "jira %s", System("jira"))
	p := Format("%s: %q is 100%% in %s, %.2s", Connection("cloud"), "jira", inner, "sync")
	if got, want := Text(p), `cloud: "jira" is 100% in jira %s of jira, sy`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	var subjects []string
	for _, part := range p.Parts {
		if part.Kind != 0 {
			subjects = append(subjects, part.Kind.String()+" "+part.Text)
		}
	}
	if got := fmt.Sprint(subjects); got != "[KIND_CONNECTION cloud KIND_SYSTEM jira]" {
		t.Errorf("the subjects are %s", got)
	}
}
