package agent

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// markingBinding adds a "!" to shared titles, or removes it if there is one.
const markingBinding = `apiVersion: entente/v1
kind: Binding
metadata: {name: desk}
pact: tickets@1
system: {name: desk, connector: memory}
fields:
  title:
    field: title
    read: 'it.value.startsWith("!") ? it.value.substring(1) : "!" + it.value'
    write: 'it.startsWith("!") ? it.substring(1) : "!" + it'
`

// startWithOneRecord starts an agent and waits until it has shared one record.
func startWithOneRecord(t *testing.T, h *hub, desk *memory.System) (*runningAgent, Config) {
	t.Helper()
	c := newConfig(t, h, desk)
	desk.Create("ana", titled("printer"), time.Time{})
	a := start(t, c)
	a.waitUntilIdle(1)
	return a, c
}

// runPlan starts a plan and waits until it ends in the given state.
func (a *runningAgent) runPlan(req *adminv1.StartPlanRequest, want adminv1.Scan_State) *adminv1.Scan {
	a.t.Helper()
	started, err := a.StartPlan(a.t.Context(), req)
	if err != nil {
		a.t.Fatal(err)
	}
	p := started.Plan
	eventually(a.t, "the end of the plan", func() bool {
		p, err = a.Scan(a.t.Context(), started.Plan.Id)
		return err == nil && p.State != adminv1.Scan_STATE_RUNNING
	})
	if p.State != want {
		a.t.Fatalf("plan = %v, want %s", p, want)
	}
	return p
}

// wantActiveBinding checks the stored version number and the binding that the agent uses.
func (a *runningAgent) wantActiveBinding(number uint32, source string) {
	a.t.Helper()
	versions, err := a.Bindings(a.t.Context())
	if err != nil {
		a.t.Fatal(err)
	}
	v := versions[slices.IndexFunc(versions, (*adminv1.BindingVersion).GetActive)]
	if _, inUse := a.agent.systems.Running["desk"].Binding.Source(); v.Number != number || v.Source != source || string(inUse) != source {
		a.t.Errorf("active version = %v, want number %d; the agent uses:\n%s", v, number, inUse)
	}
}

func TestChangedBindingHasThePlannedEffect(t *testing.T) {
	h := &hub{}
	a, c := startWithOneRecord(t, h, newDesk())
	p := a.runPlan(&adminv1.StartPlanRequest{File: "new.yaml", Source: markingBinding}, adminv1.Scan_STATE_DONE)
	if e := p.Outcome.Effects; p.Outcome.Counts.Changed != 1 || len(e) != 1 || e[0].Action.Kind != "edited" || e[0].Examples[0].To.Text != "!printer" {
		t.Fatalf("plan = %v", p)
	}
	head := h.head.Load()
	waitForOps := func(description string, n uint64) {
		t.Helper()
		eventually(t, description, func() bool { return h.head.Load() == head+n })
		head += n
	}
	a.stop()
	c.Systems[0].Binding = loadBinding(t, markingBinding, c.Pacts[0])
	a = start(t, c)
	waitForOps("the lease, the planned edit and its shadow digest", 3)
	a.waitForJob(adminv1.Scan_KIND_REBIND)
	a.waitUntilIdle(1)
	a.stop()

	a = start(t, c)
	a.wantActiveBinding(2, markingBinding)
	waitForOps("the lease and nothing else", 1)
	a.waitUntilIdle(1)
	a.stop()

	const edited = bindingText + "# edited by hand\n"
	c.Systems[0].Binding = loadBinding(t, edited, c.Pacts[0])
	start(t, c).wantActiveBinding(3, edited)
	waitForOps("the lease, the original title and its shadow digest", 3)
}

func TestFailedPlanChangesNothing(t *testing.T) {
	desk := newDesk()
	a, _ := startWithOneRecord(t, &hub{}, desk)
	changed := func(from, to string) *adminv1.StartPlanRequest {
		return &adminv1.StartPlanRequest{File: "new.yaml", Source: strings.Replace(bindingText, from, to, 1)}
	}
	for req, want := range map[*adminv1.StartPlanRequest]string{
		{File: "new.yaml", Source: "kind: Binding"}:        "config.invalid",
		changed("name: desk, conn", "name: desc, conn"):    "admin.not_found: there is no system",
		changed("connector: memory", "connector: other"):   "config.file_only",
		changed("memory}", "memory, scope: {project: X}}"): "config.file_only",
	} {
		wantError(t, want)(a.StartPlan(t.Context(), req))
	}
	desk.SetFaults(memory.Fault{Kind: memory.FailBefore, Calls: []memory.Call{memory.CallList}, Class: connectors.ClassInvalid})
	if p := a.runPlan(&adminv1.StartPlanRequest{Source: markingBinding}, adminv1.Scan_STATE_FAILED); p.ErrorMessage == "" {
		t.Error("a failed plan has no error")
	}
	a.wantActiveBinding(1, bindingText)
}

func TestPlanContinuesAfterRestart(t *testing.T) {
	desk := newDesk()
	for range 5 {
		desk.Create("ana", titled("scanner"), time.Time{})
	}
	c := newConfig(t, &hub{}, desk)
	a := start(t, c)
	a.waitUntilIdle(5)
	whole := a.runPlan(&adminv1.StartPlanRequest{Source: markingBinding}, adminv1.Scan_STATE_DONE)
	if p := a.runPlan(&adminv1.StartPlanRequest{Source: markingBinding, Sample: 2}, adminv1.Scan_STATE_DONE); p.Done != 2 || p.Outcome.Counts.Changed != 2 {
		t.Errorf("a sample of two: %v", p)
	}

	started, err := a.StartPlan(t.Context(), &adminv1.StartPlanRequest{Source: markingBinding, Rate: 5})
	if err != nil {
		t.Fatal(err)
	}
	p := started.Plan
	eventually(t, "the first record", func() bool { p, err = a.Scan(t.Context(), started.Plan.Id); return err == nil && p.Done > 0 })
	a.stop()
	a = start(t, c)
	eventually(t, "the end of the plan", func() bool {
		p, err = a.Scan(t.Context(), started.Plan.Id)
		return err == nil && p.State != adminv1.Scan_STATE_RUNNING
	})
	if p.State != adminv1.Scan_STATE_DONE || p.Done != 5 || p.Outcome.Counts.Changed != 5 || p.Hash != whole.Hash {
		t.Errorf("after a restart: %v\nwithout one: %v", p, whole)
	}
}
