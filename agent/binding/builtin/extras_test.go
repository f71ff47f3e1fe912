package builtin_test

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt/value"
)

// loadWithExtras loads the ready binding for the ticket pact with all extras, and checks that it accepts every value.
func loadWithExtras(t *testing.T, target builtin.Target) *binding.Binding {
	t.Helper()
	var extras []string
	for _, e := range builtin.Extras(builtin.Ticket) {
		extras = append(extras, e.Name)
	}
	_, p, err := builtin.PactWith(builtin.Ticket, extras, "ticket", "acme", "globex")
	check(t, err)
	target.Name, target.Connection = "acme-main", "main"
	text, err := builtin.Binding(p, target)
	check(t, err)
	b, findings := binding.Load("binding.yaml", text, p)
	if b != nil {
		findings = append(findings, b.Checks().TestFindings()...)
	}
	if len(findings) > 0 {
		t.Fatalf("%v\n%s", findings, text)
	}
	for _, name := range b.Fields() {
		f, _ := p.Field(name)
		for _, v := range f.Values {
			if _, problem := b.Put(name, value.Text(v), nil); problem != nil {
				t.Errorf("%s %s cannot be written: %v", name, v, problem)
			}
		}
	}
	checkWaiting(t, b)
	return b
}

// checkWaiting checks that a ticket whose work has begun does not start over because of a wait.
func checkWaiting(t *testing.T, b *binding.Binding) {
	t.Helper()
	waiting, inProgress := value.Text("waiting"), value.Text("in_progress")
	before, _ := b.Put("status", waiting, nil)
	after, _ := b.Put("status", inProgress, nil)
	if slices.ContainsFunc(b.Meanings("status", after), waiting.Equal) { // the system has no waiting status
		if writes, _ := b.Put("status", waiting, after.Map()); len(writes) > 0 {
			t.Errorf("waiting changes a ticket in progress to %v", writes)
		}
		return
	}
	if got, problem := b.Merge("status", waiting, before, after); b.Sends("status") && (problem != nil || !got.Equal(inProgress)) {
		t.Errorf("the change from %v to %v is sent as %v, %v", before, after, got, problem)
	}
}

func TestReadyBindingsWithExtras(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	for name, spec := range specs {
		if slices.Contains(builtin.Supported(spec), builtin.Ticket) {
			t.Run(name, func(t *testing.T) {
				loadWithExtras(t, builtin.Target{Spec: spec, Options: parse(t, spec.Options, nil)})
			})
		}
	}
}

func TestExtrasFitSimulators(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	for _, d := range simulators.All() {
		t.Run(d.Name, func(t *testing.T) {
			spec, sim := specs[d.Connector], simkit.New(d, simkit.Config{})
			defer sim.Close()
			server := httptest.NewServer(sim)
			defer server.Close()
			target := builtin.Target{Spec: spec, Options: parse(t, spec.Options, d.Options), Scope: d.Scope}
			conn, err := spec.Open(connectors.Env{Name: "main", URL: server.URL, Auth: d.SyncAuth, Options: target.Options, RatePerSecond: 1e6})
			check(t, err)
			defer conn.Close()
			b := loadWithExtras(t, target)
			object, err := conn.Object(connectors.ObjectConfig{Name: b.System(), Type: b.Object(), Scope: parse(t, spec.Scope, b.Scope())})
			check(t, err)
			target.Schema, err = object.(connectors.Discoverer).Discover(t.Context())
			check(t, err)
			b = loadWithExtras(t, target)
			t.Log(b.Fields())
			checkReadsEveryValue(t, b, target.Schema)
			for _, f := range slices.Concat(b.Checks().CheckSchema(target.Schema), b.Checks().CheckWrites(object.Capabilities())) {
				t.Error(f)
			}
		})
	}
}

func TestOwnFieldWithTheNameOfAnExtraGetsNoRule(t *testing.T) {
	specs, err := all.Specs()
	check(t, err)
	text, _, err := builtin.PactWith(builtin.Ticket, []string{"type", "due_date"}, "ticket", "acme", "globex")
	check(t, err)
	p, findings := pactfile.Load("pact.yaml", []byte(strings.Replace(string(text), "task, bug", "incident", 1)))
	if p == nil {
		t.Fatal(findings)
	}
	text, err = builtin.Binding(p, builtin.Target{Name: "main", Connection: "main", Spec: specs["jira"]})
	if check(t, err); strings.Contains(string(text), "issuetype") || !strings.Contains(string(text), "duedate") {
		t.Errorf("want a rule for due_date and none for type:\n%s", text)
	}
	if _, _, err := builtin.PactWith(builtin.Ticket, []string{"due"}, "ticket", "acme", "globex"); err == nil {
		t.Error("an unknown extra was accepted")
	}
}
