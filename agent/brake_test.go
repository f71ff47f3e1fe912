package agent

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/model"
	sandbox "github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/proto/adminhttp"
)

// Every kind of brake has its words, and no other has.
func TestBrakesHaveWords(t *testing.T) {
	for _, kind := range model.BrakeKinds() {
		if says := brakeSays[kind]; says.stops == "" || says.release == "" || says.discard == "" {
			t.Errorf("%s has no words", kind)
		}
	}
	if len(brakeSays) != len(model.BrakeKinds()) {
		t.Errorf("%d words for %d kinds", len(brakeSays), len(model.BrakeKinds()))
	}
}

// The limit of the binding's file engages the brake; the metric and the plan say so,
// over a restart; a word on more than one portion ends it.
func TestBrakeFromFile(t *testing.T) {
	desk := sandbox.New(sandbox.Config{Name: "desk"})
	c := configure(t, &hub{}, desk)
	b, findings := binding.Load("binding.yaml", []byte(bindingText+"brakes: {create_out: 3, change_in: none}\n"), c.Pacts[0])
	if len(findings) > 0 {
		t.Fatal(findings)
	}
	c.Systems[0].Binding = b
	for i := range 143 {
		desk.Create("ana", text(fmt.Sprint("printer ", i)), time.Time{})
	}
	a, stop := start(t, c)
	engaged := func(a *Agent, n int) {
		eventually(t, fmt.Sprintf("%d wait", n), func() bool {
			all, err := a.Brakes()
			return err == nil && (len(all) == 0) == (n == 0) && (n == 0 || all[0].Waiting == n && all[0].Kind == "create_out")
		})
		want := fmt.Sprintf(`entente_brake_engaged{kind="create_out",pact="tickets"} %d`, min(n, 1))
		if code, body := get(a, "/metrics"); code != 200 || !strings.Contains(body, want) {
			t.Errorf("%d, no %s in\n%s", code, want, body)
		}
	}
	engaged(a, 140)
	stop()
	a, stop = start(t, c)
	defer stop()
	engaged(a, 140)
	name := admin.BrakeNamed{System: "desk", Kind: "create_out"}
	plan, err := a.PlanBrake(name)
	if err != nil || plan.Waiting != 140 || len(plan.First) != brakeSample || plan.Release == "" || plan.Pact != "tickets" {
		t.Errorf("plan %+v, %v", plan, err)
	}
	for verb, want := range map[string]string{"stop": "admin.invalid", "discard": "brake.plan_stale"} {
		_, err := a.TellBrake(admin.BrakeVerb{Verb: verb, BrakeNamed: name, Plan: "x"})
		var e *adminhttp.Error
		if err == nil || !errors.Is(err, admin.ErrInvalid) && (!errors.As(err, &e) || e.Code != want) {
			t.Errorf("%s: %v", verb, err)
		}
	}
	if done, err := a.TellBrake(admin.BrakeVerb{Verb: "release", BrakeNamed: name, Plan: plan.Plan}); err != nil || done.Done != 140 {
		t.Errorf("released %+v, %v", done, err)
	}
	eventually(t, "all linked", func() bool {
		s, err := a.Status()
		return err == nil && s.Systems[0].Linked == 143
	})
	engaged(a, 0)
	if _, err := a.PlanBrake(name); err == nil {
		t.Error("a plan for nothing")
	}
}
