package config_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/config"
)

// A key in between would make the file invalid once the user uncomments the options.
func TestKeySourceStaysOutOfTheLastConnection(t *testing.T) {
	const connections = "connections:\n  jira:\n    connector: jira\n    # options: {deployment: cloud}\n"
	src := "apiVersion: entente/v1\nkind: Agent\ndir: data\n" + connections
	got, err := config.SetKeySource(filepath.Join(t.TempDir(), "agent.yaml"), []byte(src), "env:KEY")
	if err != nil || !strings.HasSuffix(string(got), connections) || !strings.Contains(string(got), "env:KEY") {
		t.Errorf("got %v and\n%s", err, got)
	}
}
