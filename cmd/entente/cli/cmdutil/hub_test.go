package cmdutil

import (
	"os"
	"path/filepath"
	"testing"
)

func TestHubFileAt(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{
		"up/agent.yaml", "up/hub/hub.yaml", "agent/agent.yaml", "parent/hub/hub.yaml", "both/agent.yaml", "both/hub.yaml", "both/hub/hub.yaml",
	} {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for path, want := range map[string]string{
		"up": "up/hub/hub.yaml", "up/agent.yaml": "up/hub/hub.yaml", "up/hub": "up/hub/hub.yaml", "up/hub/hub.yaml": "up/hub/hub.yaml",
		"up/other.yaml": "up/other.yaml", "both": "both/hub.yaml", "parent": "parent/hub.yaml",
		"agent": "agent/hub.yaml", "agent/agent.yaml": "agent/agent.yaml", ".": "hub.yaml",
	} {
		if got := HubFileAt(filepath.FromSlash(path)); got != filepath.FromSlash(want) {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}
