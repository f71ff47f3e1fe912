package setup

import (
	"os"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors/webhook"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestSecretAddressStaysOutOfTheAgentsFile(t *testing.T) {
	f, spec := newFixture(t), webhook.Spec()
	f.config.Runtime.Specs[spec.Name] = spec
	req := &adminv1.SaveConnectionRequest{Name: "hook", Connector: spec.Name, SkipTest: true}
	for _, address := range []string{"https://hooks.example/first-key", "https://hooks.example/second-key"} {
		req.Settings, req.Secret = map[string]string{keyURL: address}, "c2lnbmluZy1zZWNyZXQtb2YtdGhpcnR5LXR3by1ieXRlcw=="
		req.Revision = must(f.ListConnections(t.Context(), nil)).Revision
		if resp := must(f.SaveConnection(t.Context(), req)); len(resp.Problems) > 0 {
			t.Fatal(resp.Problems)
		}
		text := must(os.ReadFile(f.config.File))
		if strings.Contains(string(text), "hooks.example") {
			t.Errorf("the agent's file has the address:\n%s", text)
		}
		if got := must(config.CheckAgent(f.config.File, text, f.runtime())).Envs["hook"].URL; got != address {
			t.Errorf("the agent would call %q, want %q", got, address)
		}
		if got := must(f.ListConnections(t.Context(), nil)).Connections[0].Settings[keyURL]; got != address {
			t.Errorf("the form would show %q, want %q", got, address)
		}
		req.Connector = ""
	}
	must(f.RemoveConnection(t.Context(), &adminv1.RemoveConnectionRequest{Name: "hook", Revision: must(f.ListConnections(t.Context(), nil)).Revision}))
	if left := must(os.ReadDir(f.path(config.SecretsDir))); len(left) > 0 {
		t.Errorf("these secrets are left: %v", left)
	}
}
