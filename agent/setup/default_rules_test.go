package setup_test

import (
	"cmp"
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/sim/profilesim"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

var update = flag.Bool("update", false, "rewrite testdata/default-rules.txt")

// The file has a line for each system, built-in pact and template. A changed line changes what users share by default.
func TestDefaultRules(t *testing.T) {
	t.Parallel()
	const file = "testdata/default-rules.txt"
	specs, err := all.Specs()
	must(t, err)
	var lines []string
	for _, name := range simulators.Names(simulators.All(), simulators.Editors(), simulators.Sinks(), profilesim.Definitions()) {
		d, _ := simulators.Lookup(name)
		spec, agentFile := specs[d.Connector], simulatedAgent(t, d)
		for _, kind := range builtin.Names() {
			if !spec.WriteOnly && !slices.Contains(builtin.Supported(spec), kind) {
				continue
			}
			for _, template := range templatesFor(spec, kind) {
				opts := setup.DraftOptions{
					AgentFile: agentFile, Runtime: config.Runtime{Specs: specs}, Template: template, Part: config.Part{Connection: "main", Scope: d.Scope},
				}
				_, p, err := builtin.PactWith(kind, setup.ExtrasFor(kind, &adminv1.SetupSide{Template: template}, spec), "sync", "acme", "globex")
				must(t, err)
				lines = append(lines, fmt.Sprintf("%s %s %s: %s\n", d.Name, kind, template, describeRules(t, opts, p)))
			}
		}
	}
	if *update {
		must(t, os.WriteFile(file, []byte(strings.Join(lines, "")), 0o644))
	}
	want, err := os.ReadFile(file)
	must(t, err)
	for _, line := range lines {
		if !strings.Contains("\n"+string(want), "\n"+line) {
			t.Errorf("these rules have changed; if that is intended, run the test with -update:\n%s", line)
		}
	}
	if n := strings.Count(string(want), "\n"); n != len(lines) {
		t.Errorf("%s has %d lines, want %d", file, n, len(lines))
	}
}

func templatesFor(spec connectors.Spec, kind string) (names []string) {
	switch {
	case spec.WriteOnly:
		return []string{"copy-to"}
	case kind != builtin.Ticket:
		return []string{"mirror", "copy-from", "copy-to"}
	}
	for _, t := range setup.Templates() {
		if !strings.HasPrefix(t.Name, "busy-") {
			names = append(names, t.Name)
		}
	}
	return names
}

// describeRules returns a digest of all values in the generated rules, their condition, and the fields that they send.
func describeRules(t *testing.T, opts setup.DraftOptions, p *pact.Pact) string {
	t.Helper()
	source, err := setup.OpenSource(t.Context(), opts)
	must(t, err)
	defer source.Close()
	draft, err := source.Generate(t.Context(), p, nil)
	if err != nil {
		return "refused: " + err.Error()
	}
	var documents []any
	for _, text := range yamlfile.Split(draft.Text) {
		var document any
		parsed, findings := yamlfile.Parse("", text)
		must(t, yamlfile.Err(findings))
		parsed.Root().Decode(&document)
		documents = append(documents, document)
	}
	values := fmt.Sprint(documents) // it sorts the keys
	summary := fmt.Sprintf("%.4x", sha256.Sum256([]byte(values)))
	bindings, findings := binding.LoadAll("", draft.Text, p)
	for _, b := range bindings {
		if sent, _ := binding.Directions(b); len(sent) > 0 {
			summary += fmt.Sprintf("; %s if %s sends %s", b.Record(), cmp.Or(b.Match(), fmt.Sprint(!b.Manual())), strings.Join(sent, " "))
		}
	}
	for _, f := range yamlfile.Errors(findings) {
		summary += "; ERROR " + f.Code + " at " + f.Path
	}
	return summary
}
