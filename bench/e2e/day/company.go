package day

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/realtest"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

// Company is a system, what its administrator enters to connect it, and its agent.
type Company struct {
	Site
	Connector, Secret string
	Connect           []string // flags of "agent init"
	Scope             map[string]string
	// Prepare, unless it is nil, is called between "agent init" and the agent's start.
	Prepare func()

	// One of these is set.
	Sim     *simkit.Server
	Redmine *realtest.RedmineServer
	RT      *realtest.RTServer
	Gitea   *realtest.GiteaServer

	// Join, SyncOwn and SyncPartners set these two.
	Agent *rig.Server
	API   *admin.API
}

// Simulate starts a lived-in simulator. Its quota is off, because the day passes in minutes. With personal, the
// agent gets the token of the person who does all the work, as in a trial.
func Simulate(t *testing.T, name string, personal bool) *Company {
	t.Helper()
	return SimulateWith(t, name, personal, simkit.Config{Quota: -1}, func(sim http.Handler) http.Handler { return sim })
}

// SimulateWith is like Simulate for a simulator with the given configuration, in front of which wrap puts a handler.
func SimulateWith(t *testing.T, name string, personal bool, config simkit.Config, wrap func(sim http.Handler) http.Handler) *Company {
	t.Helper()
	d, ok := simulators.Lookup(name)
	if !ok {
		t.Fatalf("no simulator %q", name)
	}
	sim := simkit.New(d, config)
	server := httptest.NewServer(wrap(sim))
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
	c := &Company{
		Site: Site{Profile: Profiles()[name], System: Simulated{sim}}, Sim: sim,
		Connector: d.Connector, Secret: auth.Secret.Reveal(), Scope: d.Scope, Connect: []string{"--url", server.URL, "--auth", string(auth.Method)},
	}
	if auth.Username != "" {
		c.Connect = append(c.Connect, "--username", auth.Username)
	}
	if auth.ClientID != "" {
		c.Connect = append(c.Connect, "--client-id", auth.ClientID, "--token-url", server.URL+auth.OAuth.TokenURL)
	}
	for key, value := range d.Options {
		c.Connect = append(c.Connect, "--option", key+"="+value)
	}
	return c.prepareSite(t, server.URL, d.UserAuth, d.Options)
}

// Join starts an agent that uses a separate hub, as an operator does. It uses the hub's program.
func (c *Company) Join(t *testing.T, hub *rig.Server, site string) {
	t.Helper()
	c.Agent = rig.NewServer(t, hub.Command[0], "agent")
	c.Agent.Entente(append([]string{"agent", "init", hub.Token(site), "--connector", c.Connector, "--metrics", c.Agent.Metrics}, c.Connect...)...)
	rig.WriteFile(t, filepath.Join(c.Agent.Dir, "secrets", c.Connector), c.Secret)
	if c.Prepare != nil {
		c.Prepare()
	}
	c.Agent.Start()
	c.use(t, c.Agent)
}

// ReviewBindings appends a comment to each binding of the company's agent, and makes the agent read them.
func (c *Company) ReviewBindings(t *testing.T) {
	t.Helper()
	for _, path := range c.bindingFiles() {
		rig.WriteFile(t, path, rig.ReadFile(t, path)+"# reviewed\n")
	}
	c.Agent.Entente("agent", "reload")
}

func (c *Company) bindingFiles() []string {
	files, _ := filepath.Glob(filepath.Join(c.Agent.Dir, "bindings", "*.yaml")) // the pattern is valid
	return files
}

// Binding returns the company's only binding file.
func (c *Company) Binding(t *testing.T) (path, text string) {
	t.Helper()
	files := c.bindingFiles()
	if len(files) != 1 {
		t.Fatalf("%s has the bindings %v, want one", c.Name, files)
	}
	return files[0], rig.ReadFile(t, files[0])
}

// prepareSite sets the site's Reload and, if people can edit comments there, its Author. It returns c.
func (c *Company) prepareSite(t *testing.T, url string, person connectors.Auth, settings map[string]string) *Company {
	t.Helper()
	c.Reload = func() { c.ReviewBindings(t) }
	if c.AppendOnly || c.Name == "" {
		return c
	}
	conn, author, err := signIn(c.Connector, url, person, settings, c.Scope)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := conn.Close(); err != nil {
			t.Error(err)
		}
	})
	c.Author = author
	return c
}

// Pact runs "sync invite" or "sync accept" with the flags that write the ready binding. The tickets from
// before the pairing are no copies of each other.
func (c *Company) Pact(args ...string) string {
	args = append(append([]string{"sync"}, args...), "--yes", "--from", c.Connector, "--existing", "copy")
	for key, value := range c.Scope {
		args = append(args, "--scope", key+"="+value)
	}
	if c.ShareLabel != "" {
		args = append(args, "--match", fmt.Sprintf("%q in it.tags", c.ShareLabel))
	}
	return c.Agent.Entente(args...)
}
