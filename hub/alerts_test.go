package hub_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// If no node can be scraped, all series disappear and an ordinary expression never fires. These
// alerts must also test for absence.
func TestAlertsFireWhenNoNodeIsScraped(t *testing.T) {
	rules, err := os.ReadFile(filepath.Join("..", "deploy", "prometheus", "entente-hub.rules.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, alert := range []string{"HubNoLeader", "HubInsufficientMembers"} {
		expr := regexp.MustCompile(`alert: ` + alert + `\n *expr: (.*)`).FindSubmatch(rules)
		if expr == nil || !strings.Contains(string(expr[1]), "or absent(entente_hub_raft_is_leader)") {
			t.Errorf("%s: %s", alert, expr)
		}
	}
}

// A node that stops itself exits before it is scraped again, so no alert may depend on
// entente_hub_stopped.
func TestNoAlertDependsOnAStoppedNode(t *testing.T) {
	rules, err := os.ReadFile(filepath.Join("..", "deploy", "prometheus", "entente-hub.rules.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(rules), "entente_hub_stopped") {
		t.Error("an alert depends on entente_hub_stopped")
	}
}
