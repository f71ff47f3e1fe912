//go:build servers

package simulators_test

import (
	"cmp"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

// The clients were written against the real systems, so they check the simulators from outside.
func TestNodeClients(t *testing.T) {
	tools := filepath.Join(cmp.Or(os.Getenv("ENTENTE_TOOLS"), filepath.Join(os.Getenv("HOME"), ".cache", "entente-tools")), "github")
	for name, client := range map[string]string{"salesforce": "jsforce", "zendesk": "node-zendesk", "azuredevops": "azure-devops-node-api"} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			modules := filepath.Join(tools, "node_modules")
			if _, err := os.Stat(filepath.Join(modules, client)); err != nil {
				t.Skipf("%s is not installed; run .ci/setup-github", client)
			}
			d, _ := simulators.Lookup(name)
			sim := simkit.New(d, simkit.Config{Quota: -1})
			defer sim.Close()
			server := httptest.NewServer(sim)
			defer server.Close()
			node := exec.CommandContext(t.Context(), filepath.Join(tools, "node/bin/node"), "testdata/clients.cjs", name, server.URL, d.UserAuth.Secret.Reveal())
			node.Env = []string{"NODE_PATH=" + modules, "PROJECT=" + d.Scope["project"]} // and no proxy
			if out, err := node.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			sim.Use(func(tracker simkit.Tracker) {
				if !slices.ContainsFunc(tracker.Tickets(), func(ticket simkit.Ticket) bool { return ticket.Fields["title"] == "Renamed" }) {
					t.Errorf("no ticket has the title that the client wrote: %v", tracker.Tickets())
				}
			})
		})
	}
}
