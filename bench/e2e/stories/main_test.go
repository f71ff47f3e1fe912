package stories

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

var update = flag.Bool("update", false, "rewrite the stories in testdata")

// binary is the path of the entente program.
var binary string

// TestMain runs all stories at once, because they mostly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	dir, err := os.MkdirTemp("", "stories")
	if err == nil {
		defer os.RemoveAll(dir)
		binary = filepath.Join(dir, "entente")
		err = rig.InstallBinary(context.Background(), "../../..", binary)
	}
	if err == nil {
		err = flag.Set("test.parallel", "10")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}

func TestEscalateFromZendeskToJira(t *testing.T) {
	s := newStory(t, "escalate-zendesk-jira.md")
	team := newJira(t)
	team.askForResolution("Fixed")
	s.escalateToDevelopers(newZendesk(t), team.site)
}

func TestMirrorJiraAndServiceNow(t *testing.T) {
	newStory(t, "mirror-jira-servicenow.md").keepTrackersTheSame(newJira(t).site, newServiceNow(t))
}

func TestTrackGitHubInJira(t *testing.T) {
	newStory(t, "track-github-jira.md").followUpstream(newGitHub(t), newJira(t).site)
}

func TestCopyServiceNowToJira(t *testing.T) {
	newStory(t, "copy-servicenow-jira.md").copyToCustomer(newServiceNow(t), newJira(t).site)
}
