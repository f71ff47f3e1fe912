package setup_test

import (
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/hubspotsim"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// generate returns the ticket binding for a part of a simulator.
func generate(t *testing.T, d simkit.Definition, name string, scope map[string]string) setup.Draft {
	t.Helper()
	return generateFrom(t, d, setup.DraftOptions{Part: config.Part{Name: name, Scope: scope}})
}

// generateFrom is like generate, with further options.
func generateFrom(t *testing.T, d simkit.Definition, opts setup.DraftOptions) setup.Draft {
	t.Helper()
	result, err := tryGenerate(t, d, opts)
	must(t, err)
	return result
}

// tryGenerate is like generateFrom, but returns the error of Generate. opts.Runtime.Specs may replace connectors.
func tryGenerate(t *testing.T, d simkit.Definition, opts setup.DraftOptions) (setup.Draft, error) {
	t.Helper()
	specs, err := all.Specs()
	must(t, err)
	maps.Copy(specs, opts.Runtime.Specs)
	opts.AgentFile, opts.Runtime, opts.Part.Connection = simulatedAgent(t, d), config.Runtime{Specs: specs}, "main"
	source, err := setup.OpenSource(t.Context(), opts)
	must(t, err)
	defer source.Close()
	_, p, err := builtin.PactWith(builtin.Ticket, setup.ExtrasFor(builtin.Ticket, &adminv1.SetupSide{Template: opts.Template}), "support", "acme", "globex")
	must(t, err)
	return source.Generate(t.Context(), p, nil)
}

// simulatedAgent starts a simulator, and returns the file of an agent whose connection main leads to it.
func simulatedAgent(t *testing.T, d simkit.Definition) string {
	t.Helper()
	sim := simkit.New(d, simkit.Config{Quota: -1})
	t.Cleanup(sim.Close)
	server := httptest.NewServer(sim)
	t.Cleanup(server.Close)
	dir, auth := t.TempDir(), map[string]string{"method": string(d.SyncAuth.Method), "secret_file": "secret"}
	if d.SyncAuth.Username != "" {
		auth["username"] = d.SyncAuth.Username
	}
	if d.SyncAuth.ClientID != "" {
		auth["client_id"], auth["token_url"] = d.SyncAuth.ClientID, server.URL+d.SyncAuth.OAuth.TokenURL
	}
	options := maps.Clone(d.Options) // the others only shorten waits
	maps.DeleteFunc(options, func(key, _ string) bool {
		return !slices.Contains([]string{"api_version", "deployment", "portal", "secret_host"}, key)
	})
	file := filepath.Join(dir, "agent.yaml")
	must(t, os.WriteFile(filepath.Join(dir, "secret"), []byte(d.SyncAuth.Secret.Reveal()), 0o600))
	must(t, os.WriteFile(file, fmt.Appendf(nil, `apiVersion: entente/v1
kind: Agent
metadata: {site: acme, name: main}
dir: store
connections:
  main: {connector: %s, url: %q, rate: 100000, auth: %s, options: %s}
`, d.Connector, server.URL, yamlfile.FormatMapping(auth), yamlfile.FormatMapping(options)), 0o600))
	return file
}

func TestTicketBindingNeedsNoEdit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		system  simkit.Definition
		name    string
		scope   map[string]string
		lines   []string
		warning string
	}{
		{system: jirasim.Cloud(), name: jirasim.StrictProject, lines: []string{"done: [Resolved, Closed]"}},
		{system: jirasim.TeamManaged(), name: jirasim.TeamManaged().Scope["project"], warning: `"priority" is not on the create and edit screens`},
		{
			system: azuredevopssim.Services(), name: azuredevopssim.AgileProject,
			lines: []string{"open: New", "in_progress: [Active, Resolved]", "done: [Closed, Removed]"},
		},
		{
			system: azuredevopssim.Services(), name: azuredevopssim.ScrumProject,
			lines: []string{"open: [New, Approved, To Do]", "in_progress: [Committed, Open, In Progress]", "done: [Done, Closed, Removed]"},
		},
		{system: hubspotsim.Definition(), name: "76001", lines: []string{`scope: {pipeline: "76001"}`, `done: "76003" # Settled`}},
		{system: salesforcesim.Definition(), lines: []string{"in_progress: [Working, Escalated, On Hold]"}},
		{system: servicenowsim.Definition(), name: "problem", lines: []string{`open: "101"`, `done: ["106", "107"]`, "direction: send", "on_change:"}},
		{system: servicenowsim.Definition(), name: "sc_req_item", lines: []string{`in_progress: ["2", "-5"]`, `done: ["3", "4", "7"]`}},
		{system: servicenowsim.Definition(), name: "change_request", lines: []string{`open: "-5"`, `done: ["3", "4"]`, "direction: send", "on_change:"}},
		{system: servicenowsim.Definition(), name: "sc_task", lines: []string{`open: "1"`, `done: ["3", "4", "7"]`}},
	} {
		t.Run(c.system.Name+" "+c.name, func(t *testing.T) {
			result := generate(t, c.system, c.name, c.scope)
			if c.warning == "" && len(result.Findings) > 0 ||
				c.warning != "" && (len(result.Findings) != 1 || !result.Findings[0].Warning || !strings.Contains(result.Findings[0].Message, c.warning)) {
				t.Errorf("the findings are %v, want only the warning %q", result.Findings, c.warning)
			}
			for _, line := range c.lines {
				if !strings.Contains(string(result.Text), line) {
					t.Errorf("the binding lacks %s:\n%s", line, result.Text)
				}
			}
		})
	}
}

// The tables that Prepare creates for orders must sync without an edit, and their lines must name the catalog's variants.
func TestOrdersFitTheTablesOfTheCatalog(t *testing.T) {
	dir := t.TempDir()
	file, database := filepath.Join(dir, "agent.yaml"), filepath.Join(dir, "warehouse.db")
	must(t, os.WriteFile(database, nil, 0o600))
	must(t, os.Mkdir(filepath.Join(dir, "bindings"), 0o700))
	must(t, os.WriteFile(file, fmt.Appendf(nil, `apiVersion: entente/v1
kind: Agent
metadata: {site: acme, name: main}
dir: store
bindings: [bindings]
connections:
  main: {connector: sqlite, url: %q}
`, "file:///"+strings.TrimPrefix(filepath.ToSlash(database), "/")), 0o600))
	specs, err := all.Specs()
	must(t, err)
	open := func(prepare bool) *setup.Source {
		source, err := setup.OpenSource(t.Context(), setup.DraftOptions{
			AgentFile: file, Runtime: config.Runtime{Specs: specs}, Part: config.Part{Connection: "main"}, Prepare: prepare,
		})
		must(t, err)
		t.Cleanup(func() { must(t, source.Close()) })
		return source
	}
	var result setup.Draft
	for _, name := range []string{"catalog", builtin.Order} {
		_, p, err := builtin.Pact(name, crdt.Pact(name), "acme", "globex")
		must(t, err)
		plan, err := open(true).Prepare(t.Context(), p, nil)
		must(t, err)
		must(t, plan.Apply(t.Context()))
		result, err = open(false).Generate(t.Context(), p, nil)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, "bindings", name+".yaml"), result.Text, 0o600))
	}
	text := string(result.Text)
	if strings.Contains(text, "# UNSURE") || len(result.Findings)+len(result.Warnings) > 0 {
		t.Errorf("the binding has the findings %v and the warnings %q:\n%s", result.Findings, result.Warnings, text)
	}
	if !regexp.MustCompile(`table: variant\b.*\nrecord: product\ncreate: false`).MatchString(text) {
		t.Errorf("the products of orders are not linked to the variants:\n%s", text)
	}
}

// A ready binding must not share tickets if the user has named another object.
func TestNamedObjectIsNotReplacedByTickets(t *testing.T) {
	t.Parallel()
	for name, object := range map[string]string{"deals": "deal", "tickets": "ticket"} {
		result := generate(t, hubspotsim.Definition(), name, nil)
		if !strings.Contains(string(result.Text), "object: "+object) || result.Ready != (object == "ticket") {
			t.Errorf("%s: the binding is ready: %t\n%s", name, result.Ready, result.Text)
		}
	}
}
