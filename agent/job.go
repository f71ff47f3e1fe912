package agent

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/jobs"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pauses"
	"github.com/entente-sync/entente/agent/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminhttp"
)

// rereadMax bounds the wait for the session with the hub to end.
const rereadMax = 20 * time.Second

// askSystemMax bounds what a verb asks of a system; it ends before the caller gives up.
const askSystemMax = 20 * time.Second

// Jobs implements admin.Agent.
func (a *Agent) Jobs() ([]admin.Job, error) {
	out, cfg := []admin.Job{}, a.coreWith("", nil)
	err := a.store.View(func(tx store.Tx) error {
		for _, s := range a.config.Systems {
			j, ok, err := jobs.Get(tx, s.Name)
			if err != nil {
				return err
			}
			if !ok {
				continue
			}
			feed, err := inbox.GetFeed(tx, s.Binding.Pact())
			if err != nil {
				return err
			}
			_, paused, err := pauses.Get(tx, s.Name)
			if err != nil {
				return err
			}
			one := a.job(&s, &j, feed.Ready(), paused)
			if j.DryRun { // which takes each record by itself, and so engages no brake
				left, err := brakes.RemainingCreates(tx, cfg, s.Name, a.config.Now().UnixMilli())
				if err != nil {
					return err
				}
				one.BeyondBrake = j.Count.Entered - min(j.Count.Entered, left)
				if one.Warnings, err = plan.NotificationWarnings(tx, cfg, s.Name, model.WriteCount{}, j.Writes); err != nil {
					return err
				}
			}
			out = append(out, one)
		}
		return nil
	})
	return out, err
}

func (a *Agent) job(s *System, j *jobs.Job, met, paused bool) admin.Job {
	c := j.Count
	out := admin.Job{
		Here: string(a.config.Site), System: s.Name, Pact: string(s.Binding.Pact()), Kind: "backfill", DryRun: j.DryRun, Filter: j.Filter,
		State: map[model.JobState]string{
			model.JobRunning: "running", model.JobPaused: "paused", model.JobDone: "done", model.JobCanceled: "cancelled",
		}[j.State],
		Since: unixTime(j.SinceMillis), Rate: j.Rate, By: j.By, Started: time.UnixMilli(j.StartedMillis).UTC(), Ended: unixTime(j.EndedMillis),
		Done: c.Done(), Total: j.Total, Listing: !j.TotalFinal, Count: admin.Counts(c), PerSecond: j.PerSecond(), Followed: j.RebindPending,
	}
	switch j.Kind {
	case model.JobResync:
		out.Kind = "resync"
	case model.JobRebind:
		out.Kind = "rebind"
	}
	if left, ok := j.ETAMillis(a.config.Now().UnixMilli()); ok && met && !paused {
		out.ETASeconds = new((left + 500) / 1000)
	}
	switch {
	case j.State != model.JobRunning:
	case paused:
		out.Waits = "system.paused"
	case !met:
		out.Waits = "hub.catching_up" // nothing is captured before the feed was read to its head
	default:
		out.Waits, out.Until = j.WaitReason, unixTime(j.WaitUntilMillis)
	}
	return out
}

func unixTime(millis int64) *time.Time {
	if millis == 0 {
		return nil
	}
	t := time.UnixMilli(millis).UTC()
	return &t
}

// StartJob implements admin.Agent. A real resync of whole systems also reads the
// hub's feed again from its beginning, first.
func (a *Agent) StartJob(j admin.JobStart) ([]admin.Job, error) {
	started, err := a.jobEvent(&j)
	if err != nil {
		return nil, err
	}
	systems, err := a.jobSystems(&j)
	if err != nil {
		return nil, err
	}
	if err := a.checkFilter(j.Filter, systems); err != nil {
		return nil, err
	}
	if err := a.jobless(systems); err != nil {
		return nil, err
	}
	if j.Kind == "resync" && j.Record == "" && !j.DryRun {
		if err := a.reread(systems); err != nil {
			return nil, err
		}
	}
	for _, s := range systems {
		answer, err := a.ask(func(now int64) event.Event {
			e := started
			e.NowMillis, e.System, e.Key = now, s.name, s.key
			return e
		})
		if err != nil {
			return nil, err
		}
		if answer.Refusal.Code != "" {
			return nil, jobRefusal(answer.Refusal, s.name)
		}
		a.config.Log.Info("audit: a job begins", "kind", j.Kind, "system", s.name, "dry_run", j.DryRun, "rate", j.Rate, "by", j.By)
	}
	return a.jobsOf(systems...)
}

// jobless refuses before anything is done if one of the systems has an open job.
func (a *Agent) jobless(systems []target) error {
	return a.store.View(func(tx store.Tx) error {
		for _, s := range systems {
			if j, _, err := jobs.Get(tx, s.name); err != nil {
				return err
			} else if j.Open() {
				return jobRefusal(jobs.RunningRefusal(), s.name)
			}
		}
		return nil
	})
}

// jobsOf is Jobs of some systems.
func (a *Agent) jobsOf(systems ...target) ([]admin.Job, error) {
	all, err := a.Jobs()
	return slices.DeleteFunc(all, func(j admin.Job) bool {
		return !slices.ContainsFunc(systems, func(s target) bool { return s.name == j.System })
	}), err
}

// jobEvent checks what is asked of a job.
func (a *Agent) jobEvent(j *admin.JobStart) (event.StartJobCommand, error) {
	e := event.StartJobCommand{Kind: model.JobBackfill, Filter: j.Filter, Rate: j.Rate, DryRun: j.DryRun, By: j.By}
	switch j.Kind {
	case "backfill":
	case "resync":
		e.Kind = model.JobResync
	default:
		return e, fmt.Errorf("%w: no job %q (known: backfill, resync)", admin.ErrInvalid, j.Kind)
	}
	if j.Since != nil {
		e.SinceMillis = j.Since.UnixMilli()
	}
	return e, nil
}

// checkFilter compiles a filter, and compares it with the fields of each system that
// tells them.
func (a *Agent) checkFilter(source string, systems []target) error {
	if source == "" {
		return nil
	}
	f, err := binding.NewFilter(source)
	if err != nil {
		return badFilter(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), askSystemMax)
	defer cancel()
	for _, t := range systems {
		d, ok := a.connector(t.name).(connectors.Discoverer)
		if !ok {
			continue
		}
		schema, err := d.Discover(ctx)
		if err != nil {
			return &adminhttp.Error{
				Status: http.StatusServiceUnavailable, Code: "job.no_schema",
				Message: fmt.Sprintf("system %s does not tell its fields, which the filter names: %s", t.name, connectors.ClassOf(err)),
				Next:    "entente doctor; then try again", Impact: adminhttp.Impact{Scope: "system", Who: "you", Retried: "no", Lost: "no"},
			}
		}
		if err := f.CheckSchema(a.binding(t.name), schema); err != nil {
			return badFilter(err)
		}
	}
	return nil
}

func badFilter(err error) error {
	return &adminhttp.Error{
		Status: http.StatusBadRequest, Code: "job.filter", Message: err.Error(),
		Next:   `a filter is CEL over a local record: it.status == "New"`,
		Impact: adminhttp.Impact{Scope: "system", Who: "you", Retried: "no", Lost: "no"},
	}
}

// connector returns that of a system, nil if this agent has no such system.
func (a *Agent) connector(system string) connectors.Object {
	for i := range a.config.Systems {
		if s := &a.config.Systems[i]; s.Name == system {
			return s.Object
		}
	}
	return nil
}

// target is one system that a job is for, and the one record there, if it is for one.
type target struct {
	name string
	pact crdt.Pact
	key  connectors.Key
}

func (a *Agent) jobSystems(j *admin.JobStart) (out []target, err error) {
	for _, s := range a.config.Systems {
		if j.Name == s.Name || j.Kind == "resync" && j.Name == string(s.Binding.Pact()) {
			out = append(out, target{name: s.Name, pact: s.Binding.Pact()})
		}
	}
	if len(out) == 0 {
		return nil, noSuch(map[string]string{"backfill": "system", "resync": "system or pact"}[j.Kind], j.Name)
	}
	if j.Record == "" {
		return out, nil
	}
	at, err := a.one(j.Record, string(out[0].pact))
	if err != nil {
		return nil, err
	}
	var there []target
	err = a.store.View(func(tx store.Tx) error {
		for _, t := range out {
			sh, ok, err := shadow.Get(tx, t.name, at.record)
			if err != nil {
				return err
			}
			if ok {
				t.key = sh.Key
				there = append(there, t)
			}
		}
		return nil
	})
	if err == nil && len(there) == 0 {
		err = &adminhttp.Error{
			Status: http.StatusNotFound, Code: "record.unlinked", Message: "the record has no local key there", Next: "entente holds show --record " + j.Record,
			Impact: adminhttp.Impact{Scope: "record", Who: "you", Retried: "no", Lost: "no"},
		}
	}
	return there, err
}

// reread makes the feeds of pacts be read again from their beginning, between two
// sessions: a slice of the old one must not move the place in the feed.
func (a *Agent) reread(systems []target) error {
	ctx, cancel := context.WithTimeout(context.Background(), rereadMax)
	defer cancel()
	err := a.uplink.RunBetweenSessions(ctx, func() error {
		done := map[crdt.Pact]bool{}
		for _, s := range systems {
			if done[s.pact] {
				continue
			}
			done[s.pact] = true
			if err := a.engine.Step(func(now int64) event.Event { return event.RereadFeed{NowMillis: now, Pact: s.pact} }); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return &adminhttp.Error{
			Status: http.StatusServiceUnavailable, Code: "hub.busy", Message: "the session with the hub did not end in time",
			Next: "entente status; then try again", Impact: adminhttp.Impact{Scope: "hub", Who: "nobody needs to", Retried: "no", Lost: "no"},
		}
	}
	return err
}

// TellJob implements admin.Agent.
func (a *Agent) TellJob(t admin.JobTell) ([]admin.Job, error) {
	state, ok := map[string]model.JobState{
		"pause": model.JobPaused, "resume": model.JobRunning, "cancel": model.JobCanceled,
	}[t.Verb]
	if !ok {
		return nil, fmt.Errorf("%w: no verb %q (known: pause, resume, cancel)", admin.ErrInvalid, t.Verb)
	}
	if a.systems[t.System] == nil {
		return nil, noSuch("system", t.System)
	}
	answer, err := a.ask(func(now int64) event.Event {
		return event.SetJobStateCommand{NowMillis: now, System: t.System, State: state}
	})
	if err != nil {
		return nil, err
	}
	if answer.Refusal.Code != "" {
		return nil, jobRefusal(answer.Refusal, t.System)
	}
	a.config.Log.Info("audit: a word to a job", "verb", t.Verb, "system", t.System, "by", t.By, "reason", t.Reason)
	return a.jobsOf(target{name: t.System})
}

func noSuch(what, name string) error {
	return jobRefusal(effect.Refusal{Code: "job.system", Message: fmt.Sprintf("this agent has no %s %q", what, name)}, "")
}

func jobRefusal(r effect.Refusal, system string) error {
	e := &adminhttp.Error{
		Status: http.StatusConflict, Code: r.Code, Message: r.Message, Next: "entente backfill status",
		Impact: adminhttp.Impact{Scope: "system", Who: "you", Retried: "no", Lost: "no"},
	}
	switch {
	case r.Temporary:
		e.Status, e.Who = http.StatusServiceUnavailable, "nobody needs to"
		e.Next = "try again in a moment"
	case r.Code == "job.running":
		e.Next = "entente backfill status; or entente backfill cancel " + system
	case r.Code == "job.system":
		e.Status, e.Next = http.StatusNotFound, "entente status names the systems"
	}
	return e
}

// filter evaluates the filters of jobs, each compiled once. Jobs are few: one text
// is kept.
func filter() model.Filter {
	var text string
	var compiled *binding.Filter
	return func(source string, local map[string]value.Value) (bool, *model.Problem) {
		if compiled == nil || text != source {
			f, err := binding.NewFilter(source)
			if err != nil {
				return false, &model.Problem{Code: "job.filter", Message: err.Error()}
			}
			text, compiled = source, f
		}
		passes, p := compiled.Passes(local)
		if p != nil {
			return false, &model.Problem{Code: p.Code, Message: p.Message}
		}
		return passes, nil
	}
}
