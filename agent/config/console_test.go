package config_test

import (
	"os"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/config"
)

func TestOnlyTheConsolesListenerNeedsRestart(t *testing.T) {
	unpackFile(t, "testdata/agent-webhooks-good.txtar", `console:
  listen: ":1"
  url: https://c.example
  tls: {cert: certs/node.crt, key: certs/node.key}
  oidc: {issuer: "https://id.example", client_id: c, client_secret_file: secret, admins: [ann@c.example]}
`)
	loader := config.NewAgentLoader("agent.yaml", runtime())
	for range 2 {
		loaded, err := loader.Load()
		if err != nil {
			t.Fatal(err)
		}
		if c := loaded.Console; c.TLS == nil || c.OIDC.ClientSecret() != testSecret || c.OIDC.GroupsClaim != "groups" {
			t.Errorf("console = %+v", c)
		}
	}
	text, err := os.ReadFile("agent.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("agent.yaml", []byte(strings.Replace(string(text), "ann@", "bob@", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	if loaded, err := loader.Load(); err != nil || loaded.Console.OIDC.Admins[0] != "bob@c.example" {
		t.Errorf("the new administrator was not loaded: %v", err)
	}
	if err := os.WriteFile("agent.yaml", []byte(strings.Replace(string(text), "https://c.", "https://d.", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := loader.Load(); err == nil || !strings.Contains(err.Error(), "config.restart") {
		t.Errorf("got %v, want config.restart", err)
	}
}
