//go:build integration

package day

import (
	"net/http/httptest"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

// simulate starts a lived-in simulator. Its quota is off, because the day passes in minutes. With personal, the
// agent gets the token of the person who does all the work, as in a trial.
func simulate(t *testing.T, name string, personal bool) *company {
	t.Helper()
	d, ok := simulators.Lookup(name)
	if !ok {
		t.Fatalf("no simulator %q", name)
	}
	sim := simkit.New(d, simkit.Config{Quota: -1})
	server := httptest.NewServer(sim)
	t.Cleanup(sim.Close)
	t.Cleanup(server.Close)
	sim.Use(func(t simkit.Tracker) {
		if g, ok := t.(*githubsim.GitHub); ok {
			g.WebURL = server.URL
		}
	})
	auth := d.SyncAuth
	if personal {
		auth = d.UserAuth
	}
	c := &company{
		Site: Site{Profile: Profiles()[name], System: Simulated{sim}}, connector: d.Connector, secret: auth.Secret.Reveal(), scope: d.Scope,
		connect: []string{"--url", server.URL, "--auth", string(auth.Method)},
	}
	if auth.Username != "" {
		c.connect = append(c.connect, "--username", auth.Username)
	}
	if auth.ClientID != "" {
		c.connect = append(c.connect, "--client-id", auth.ClientID, "--token-url", server.URL+auth.OAuth.TokenURL)
	}
	for key, value := range d.Options {
		c.connect = append(c.connect, "--option", key+"="+value)
	}
	return c
}

func TestOrdinaryDay(t *testing.T) {
	t.Parallel()
	actions := 1000
	if testing.Short() {
		actions = 150
	}
	for _, pair := range []struct {
		name, acme, globex string
		personal           bool
	}{
		{"jira-servicenow", "jira", "servicenow", false},
		{"zendesk-jira", "zendesk", "jira", false},
		{"jsm-azuredevops", "jsm", "azuredevops", false},
		{"salesforce-github", "salesforce", "github", false},
		{"personal-tokens", "jira", "servicenow", true},
	} {
		t.Run(pair.name, func(t *testing.T) {
			t.Parallel()
			runDay(t, simulate(t, pair.acme, pair.personal), simulate(t, pair.globex, pair.personal), actions, 50)
		})
	}
}
