package config_test

import (
	"os"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent/config"
)

func TestConsoleSettings(t *testing.T) {
	const oidc = `listen: "localhost:1", oidc: {issuer: "https://id.example", client_id: c`
	for settings, want := range map[string]string{
		`listen: "[::1]:1"`: "",
		`listen: ":1", behind_proxy: true, url: "https://c.example/"`:              "",
		`listen: ":1", behind_proxy: true, url: "http://127.0.0.1:2"`:              "",
		`listen: ":1", url: "https://c.example"`:                                   "without encryption",
		`listen: "192.0.2.1:1"`:                                                    "without encryption",
		`listen: ":1", behind_proxy: true`:                                         "add url",
		`listen: ":1", behind_proxy: true, url: "http://c.example"`:                "not a secure base URL",
		`listen: "localhost:1", url: "https://c.example/entente"`:                  "not a secure base URL",
		`listen: "localhost:1", tls: {cert: missing, key: missing}`:                "config.tls",
		`listen: "localhost:1", oidc: {issuer: "http://id.example", client_id: c}`: "not a secure URL",
		oidc + `, admins: [a@b.example], viewers: ["group:it"]}`:                   "",
		oidc + `}`:                           "no user could sign in",
		oidc + `, admins: [it]}`:             "/console/oidc/admins/0",
		oidc + `, viewers: ["*@b.example"]}`: "/console/oidc/viewers/0",
	} {
		t.Run(settings, func(t *testing.T) {
			unpackFile(t, "testdata/hub-good.txtar", "console: {"+settings+"}\n")
			_, err := config.LoadHub("hub.yaml", nil, prometheus.NewRegistry())
			if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}

// A user who is removed from the file must not seem to have lost access while the old list applies.
func TestConsoleChangeNeedsRestart(t *testing.T) {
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
		if c := loaded.Console.Config; c.TLS == nil || c.OIDC.ClientSecret() != testSecret || c.OIDC.GroupsClaim != "groups" {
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
	if _, err := loader.Load(); err == nil || !strings.Contains(err.Error(), "config.restart") {
		t.Errorf("got %v, want config.restart", err)
	}
}
