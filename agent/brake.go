package agent

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/adminhttp"
)

// brakeSample is how many of what waits a plan names.
const brakeSample = 10

// brakeWords say for people what a brake stops, and what a word on it does.
type brakeWords struct{ stops, release, discard string }

var brakeSays = map[model.BrakeKind]brakeWords{
	model.BrakeDeleteOut: {
		"deletions made here", "deleted in the pact, for every member",
		"live on in the pact; here they stay deleted and are tied to nothing",
	},
	model.BrakeCreateOut: {
		"new records of this system", "enter the pact, and are created at every member", "stay at home; holds retry lets one in later",
	},
	model.BrakeChangeOut: {
		"edits made here", "travel as edits; an edit made elsewhere since is a conflict and kept",
		"given up: what the pact has is written over them here; comments stay at home",
	},
	model.BrakeDeleteIn: {
		"deletions made elsewhere", "carried out here, as the binding says", "the records live on here alone: nothing travels to them or from them",
	},
	model.BrakeCreateIn: {
		"new records from elsewhere", "created here", "not created here; holds retry creates one later",
	},
	model.BrakeChangeIn: {
		"edits from elsewhere", "written here", "not written here, until a newer version comes",
	},
	model.BrakeRestored: {
		"records that went back to an older state, as in a system restored from a backup",
		"what they show now travels as edits; an edit made elsewhere since is a conflict and kept",
		"given up: what the pact has is written over them here",
	},
	model.BrakeSyncLoop: {
		"fields whose system answers each write with another value", "they travel again", "left as they are until a newer version comes",
	},
}

// Brakes implements admin.Agent.
func (a *Agent) Brakes() ([]admin.Brake, error) {
	out := []admin.Brake{}
	all, err := a.brakes()
	for i := range all {
		out = append(out, a.brake(&all[i]))
	}
	return out, err
}

func (a *Agent) brakes() (all []brakes.Brake, err error) {
	return all, a.store.View(func(tx store.Tx) (err error) {
		all, err = brakes.List(tx, a.systemNames())
		return err
	})
}

// systemNames lists the systems of this agent.
func (a *Agent) systemNames() []string {
	names := make([]string, len(a.config.Systems))
	for i := range a.config.Systems {
		names[i] = a.config.Systems[i].Name
	}
	return names
}

func (a *Agent) brake(b *brakes.Brake) admin.Brake {
	return admin.Brake{
		Here: string(a.config.Site), System: b.System, Pact: string(a.pactOf(b.System)), Kind: string(b.Kind),
		Since: time.UnixMilli(b.SinceMillis).UTC(), Waiting: b.Waiting, Left: b.Discarded, Stops: brakeSays[b.Kind].stops,
	}
}

// PlanBrake implements admin.Agent.
func (a *Agent) PlanBrake(n admin.BrakeNamed) (admin.BrakePlan, error) {
	plan, _, err := a.planBrake(n)
	return plan, err
}

// planBrake also returns since when the newest thing of the plan waits.
func (a *Agent) planBrake(n admin.BrakeNamed) (out admin.BrakePlan, newestMillis int64, err error) {
	b, err := a.brakeNamed(n)
	if err != nil {
		return out, 0, err
	}
	out = admin.BrakePlan{Brake: a.brake(&b), First: []admin.Hold{}}
	err = a.store.View(func(tx store.Tx) error {
		braked, err := brakes.ContentsOf(tx, n.System, b.Kind, brakeSample)
		if err != nil {
			return err
		}
		out.Plan, out.Waiting, newestMillis = braked.Digest, braked.Count, braked.NewestMillis
		for i := range braked.Sample {
			one, err := a.hold(tx, &braked.Sample[i])
			if err != nil {
				return err
			}
			out.First = append(out.First, one)
		}
		return nil
	})
	says := brakeSays[b.Kind]
	out.Release, out.Discard = says.release, says.discard
	return out, newestMillis, err
}

func (a *Agent) brakeNamed(n admin.BrakeNamed) (brakes.Brake, error) {
	all, err := a.brakes()
	if err != nil {
		return brakes.Brake{}, err
	}
	i := slices.IndexFunc(all, func(b brakes.Brake) bool { return b.System == n.System && string(b.Kind) == n.Kind })
	if i < 0 {
		return brakes.Brake{}, &adminhttp.Error{
			Status: http.StatusNotFound, Code: "brake.unknown", Message: "no such brake is engaged here, and it holds nothing",
			Next: "entente brakes ls", Impact: adminhttp.Impact{Scope: "agent", Who: "you", Retried: "no", Lost: "no"},
		}
	}
	return all[i], nil
}

// TellBrake implements admin.Agent.
func (a *Agent) TellBrake(v admin.BrakeVerb) (done admin.BrakeDone, err error) {
	if v.Verb != "release" && v.Verb != "discard" {
		return done, fmt.Errorf("%w: no verb %q (known: release, discard)", admin.ErrInvalid, v.Verb)
	}
	plan, newestMillis, err := a.planBrake(v.BrakeNamed)
	if err != nil {
		return done, err
	}
	if v.Plan != "" && v.Plan != plan.Plan {
		return done, &adminhttp.Error{
			Status: http.StatusConflict, Code: "brake.plan_stale", Message: "something else waits now than when that plan was made",
			Next:   "entente brakes show " + v.System + " " + v.Kind,
			Impact: adminhttp.Impact{Scope: "system", Who: "you", Retried: "no", Lost: "no, queued"},
		}
	}
	e := event.ResolveBrakeCommand{
		System: v.System, Kind: model.BrakeKind(v.Kind), Discard: v.Verb == "discard", By: v.By, Reason: v.Reason,
	}
	if v.Plan != "" {
		e.BeforeMillis = newestMillis + 1
	}
	for {
		answer, err := a.tellBrake(e)
		if err != nil {
			return done, err
		}
		done.Done += answer.Done
		if answer.Next == nil {
			break
		}
		e.After = answer.Next
	}
	a.config.Log.Info("audit: a word on a brake", "verb", v.Verb, "system", v.System, "kind", v.Kind, "done", done.Done,
		"by", v.By, "reason", v.Reason)
	return done, nil
}

// tellBrake handles one portion.
func (a *Agent) tellBrake(e event.ResolveBrakeCommand) (effect.ResolveBrakeResult, error) {
	effects, err := a.engine.StepWithEffects(func(now int64) event.Event {
		e.NowMillis = now
		return e
	})
	for _, eff := range effects {
		if answer, ok := eff.(effect.ResolveBrakeResult); ok {
			return answer, err
		}
	}
	return effect.ResolveBrakeResult{}, err
}
