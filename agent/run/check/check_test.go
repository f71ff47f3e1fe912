package check

import (
	"fmt"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/problem"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func settings(t *testing.T, prototype any, values map[string]string) any {
	t.Helper()
	v, problems := options.Parse(prototype, values)
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	return v
}

func connect(t *testing.T, connector string, env connectors.Env) (connectors.Spec, connectors.Connection) {
	t.Helper()
	specs, err := all.Specs()
	must(t, err)
	conn, err := specs[connector].Open(env.WithDefaults())
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return specs[connector], conn
}

// readyConfig returns an agent with the connector's ready binding for the first record type of a built-in pact.
func readyConfig(t *testing.T, connector string, env connectors.Env, scope map[string]string, pactName string) *spec.Config {
	t.Helper()
	s, conn := connect(t, connector, env)
	_, p, err := builtin.Pact(pactName, crdt.Pact(pactName), "acme", "globex")
	must(t, err)
	target := builtin.Target{Site: "acme", Name: "b", Connection: "desk", Spec: s, Options: env.Options, Scope: scope, Record: p.Record}
	var system spec.System
	for range 2 { // the second binding fits the account
		text, err := builtin.Binding(p, target)
		must(t, err)
		b, findings := binding.Load("binding.yaml", text, p)
		if b == nil {
			t.Fatal(findings)
		}
		object, err := conn.Object(connectors.ObjectConfig{Name: "desk", Type: b.Object(), Scope: settings(t, s.Scope, b.Scope())})
		must(t, err)
		discoverer, _ := object.(connectors.Discoverer)
		target.Schema, err = discoverer.Discover(t.Context())
		must(t, err)
		system = spec.System{Name: "desk", Object: object, Binding: b}
	}
	return &spec.Config{Site: "acme", Dir: t.TempDir(), Pacts: []*pact.Pact{p}, Systems: []spec.System{system}}
}

func simulated(t *testing.T, d simkit.Definition, pactName string) (*simkit.Server, *spec.Config) {
	t.Helper()
	sim := simkit.New(d, simkit.Config{Quota: -1})
	t.Cleanup(sim.Close)
	server := httptest.NewServer(sim)
	t.Cleanup(server.Close)
	specs, err := all.Specs()
	must(t, err)
	env := connectors.Env{Name: d.Name, URL: server.URL, Auth: d.SyncAuth, Options: settings(t, specs[d.Connector].Options, d.Options), RatePerSecond: 1e6}
	return sim, readyConfig(t, d.Connector, env, d.Scope, pactName)
}

// ownConfig returns an agent with the given fields of a pact and of a binding.
func ownConfig(t *testing.T, object connectors.Object, pactFields, rules string) *spec.Config {
	t.Helper()
	const header = "apiVersion: entente/v1\n"
	p, findings := pactfile.Load("pact.yaml", []byte(header+"kind: Pact\nmetadata: {name: p, version: 1}\nmembers: [acme, globex]\nrecord: ticket\nfields:\n"+pactFields))
	if p == nil {
		t.Fatal(findings)
	}
	b, findings := binding.Load("binding.yaml", []byte(header+"kind: Binding\nmetadata: {name: b}\npact: p@1\nsystem: {name: desk}\nfields:\n"+rules), p)
	if b == nil {
		t.Fatal(findings)
	}
	return &spec.Config{Site: "acme", Dir: t.TempDir(), Pacts: []*pact.Pact{p}, Systems: []spec.System{{Name: "desk", Object: object, Binding: b}}}
}

// preflight returns the results for the first system as lines.
func preflight(t *testing.T, c *spec.Config) string {
	t.Helper()
	var out strings.Builder
	for _, p := range Systems(t.Context(), c) {
		if p.Severity != problem.Info {
			fmt.Fprintf(&out, "%s: %s\n", problem.SeverityName(p.Severity), p.Message)
		}
	}
	return out.String()
}

// want checks that text matches each pattern, except those that start with "!".
func want(t *testing.T, text string, patterns ...string) {
	t.Helper()
	t.Log("\n" + text)
	for _, pattern := range patterns {
		expr, absent := strings.CutPrefix(pattern, "!")
		if regexp.MustCompile("(?m)"+expr).MatchString(text) == absent {
			t.Errorf("want %s", pattern)
		}
	}
}

func TestTicketSimulatorsPassWithoutAWrite(t *testing.T) {
	for _, d := range simulators.All() {
		t.Run(d.Name, func(t *testing.T) {
			t.Parallel()
			sim, c := simulated(t, d, builtin.Ticket)
			var err error
			sim.Use(func(tracker simkit.Tracker) { _, err = tracker.Create(map[string]string{"title": "Printer jams"}) })
			must(t, err)
			want(t, preflight(t, c), "!^critical", "!seems to use the account", "has the permissions|not checked: .*(permission|scopes|role)")
			sim.Use(func(tracker simkit.Tracker) {
				if n := len(tracker.Tickets()); n != 1 {
					t.Errorf("the check left %d tickets", n)
				}
			})
		})
	}
}

func TestStoresAndListsPassAndCanBeginATrial(t *testing.T) {
	for name, pactName := range map[string]string{"shopify": "catalog", "woocommerce": "catalog", "mailchimp": "contact", "hubspot": "contact", "stripe": "contact"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			editors := simulators.Editors()
			_, c := simulated(t, editors[slices.IndexFunc(editors, func(d simkit.Definition) bool { return d.Name == name })], pactName)
			if result := checkSystems(t.Context(), c, "", nil)[0]; result.err != nil { // its findings are about the missing bindings of other types
				t.Error(result.err)
			}
			trials, steps := planTrials(t.Context(), c, TrialRequest{Pact: crdt.Pact(pactName)})
			if len(trials) != 1 || !trials[0].createRecord(t.Context()) {
				t.Fatalf("no trial record: %v %v", steps, trials)
			}
			must(t, editChange(trials[0].trialPlan, trials[0].origin).write(t.Context()))
		})
	}
}

func TestMissingPermissionsAreAllNamed(t *testing.T) {
	sim, c := simulated(t, jirasim.Cloud(), builtin.Ticket)
	sim.Use(func(tracker simkit.Tracker) {
		site, _ := tracker.(*jirasim.Site)
		site.Withheld = []string{"CREATE_ISSUES", "TRANSITION_ISSUES", "ADD_COMMENTS", "DELETE_ISSUES"}
	})
	want(t, preflight(t, c), "^critical: .*Create issues, Transition issues, Add comments", "!Delete issues", "!has the permissions")

	sim, c = simulated(t, shopifysim.Definition(), "contact")
	sim.Edit(func(e simkit.Editor) {
		shop, _ := e.(*shopifysim.Shop)
		shop.Withheld = []string{"write_customers", "write_orders"}
	})
	want(t, preflight(t, c), "^critical: .*scopes: write_customers", "!write_orders")

	sim, c = simulated(t, mailchimpsim.Definition(), "contact")
	sim.Edit(func(e simkit.Editor) {
		account, _ := e.(*mailchimpsim.Account)
		account.Role = "viewer"
	})
	want(t, preflight(t, c), "^critical: .*role viewer")
}

func TestSampleShowsAllProblemsAtOnce(t *testing.T) {
	text := func(name string) connectors.FieldSchema {
		return connectors.FieldSchema{Name: name, Kind: connectors.FieldText}
	}
	system := memory.New(memory.Config{Schema: []connectors.FieldSchema{text("priority"), text("status"), text("title")}})
	system.SetWorkflows(map[string]connectors.Workflow{"status": {"New": {"Doing"}, "Doing": {"New"}}})
	for user, priority := range map[string]string{"ann": "Urgent", "bob": "Urgent", "sync": "Low"} {
		system.Create(user, map[string]value.Value{"title": value.Text("a"), "status": value.Text("New"), "priority": value.Text(priority)}, trialDay)
	}
	c := ownConfig(t, system.Object(), `
  title: {type: text}
  priority: {type: enum, values: [low]}
  status: {type: enum, values: [open, working, done]}
`, `
  title: title
  priority: {field: priority, map: {low: Low}}
  status: {field: status, via: transition, map: {open: New, working: Doing, done: Done}}
`)
	want(t, preflight(t, c), `^warning: 2 of 3 sampled records.*priority: value.unmapped.*Urgent`, "^warning: status: .*leads to done;",
		"^warning: a person .* 1 of 3", "^skipped: not checked: the permissions to write", "!has the permissions")
}
