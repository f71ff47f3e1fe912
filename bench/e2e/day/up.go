package day

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// The functions in this file set up a sync as a user does: with "entente up", a template, and no edited file.

// SyncOwn syncs two systems of one company, with a template of "entente sync create".
func SyncOwn(t *testing.T, binary, template string, first, second *Company) {
	t.Helper()
	agent := rig.Up(t, binary)
	args := []string{"sync", "create", "--template", template, "--existing", "copy"}
	for _, c := range []*Company{first, second} {
		c.ConnectTo(t, agent)
		args = append(args, c.Connector)
		for key, value := range c.Scope {
			args = append(args, "--set", c.Connector+".scope."+key+"="+value)
		}
	}
	agent.Entente(args...)
}

// SyncPartners syncs the systems of two companies. Globex joins acme's hub with its code.
func SyncPartners(t *testing.T, binary string, acme, globex *Company) {
	t.Helper()
	acme.ConnectTo(t, rig.Up(t, binary, "--site", "acme"))
	code := rig.InvitationCode(acme.Pact("invite", "globex", "--pact", "ticket"))
	globex.ConnectTo(t, rig.Up(t, binary, code))
	globex.Pact("accept", code)
}

// ConnectTo waits for the agent, and runs "entente sync connect" with the values in c.Connect.
func (c *Company) ConnectTo(t *testing.T, agent *rig.Server) {
	t.Helper()
	c.ConnectAs(t, agent, c.Connector)
}

// ConnectAs is like ConnectTo, and gives the connection a name.
func (c *Company) ConnectAs(t *testing.T, agent *rig.Server, name string) {
	t.Helper()
	c.use(t, agent)
	secret := filepath.Join(t.TempDir(), "secret")
	rig.WriteFile(t, secret, c.Secret)
	args := []string{"sync", "connect", name, "--connector", c.Connector, "--secret-file", secret}
	settings := map[string]string{"--auth": "auth.method=", "--token-url": "auth.token_url=", "--option": "options."}
	for flag := range slices.Chunk(c.Connect, 2) {
		if prefix, ok := settings[flag[0]]; ok {
			flag = []string{"--set", prefix + flag[1]}
		}
		args = append(args, flag...)
	}
	agent.Entente(args...)
}

// use makes agent the company's, and waits until it responds.
func (c *Company) use(t *testing.T, agent *rig.Server) {
	t.Helper()
	c.Agent, c.API = agent, agent.API()
	rig.Eventually(t, "the admin API", func() error {
		if code := agent.ExitCode(); code >= 0 {
			t.Fatalf("the agent exited with %d", code)
		}
		_, err := c.API.Pacts(t.Context())
		return err
	})
}
