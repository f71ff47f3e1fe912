package agent

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/pauses"
	"github.com/entente-sync/entente/agent/plan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/revision"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminhttp"
	"github.com/entente-sync/entente/proto/wire"
)

// plans are the plans that were asked for. One runs at a time; the newest stay.
type plans struct {
	mu   sync.Mutex
	runs []*planRun
}

// plansMax bounds the plans that are remembered.
const plansMax = 16

// planRun is one plan, made or being made.
type planRun struct {
	asked  admin.PlanStart
	draft  *binding.Binding
	base   *binding.Binding
	system *System

	mu     sync.Mutex
	shown  admin.Plan
	cancel context.CancelFunc
}

func (r *planRun) see(change func(*admin.Plan)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.shown)
}

func (r *planRun) now() admin.Plan {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.shown
}

// StartPlan implements admin.Agent: it begins to plan, or, with the hash of a plan,
// to plan again and to put the draft in force if the same comes out.
func (a *Agent) StartPlan(asked admin.PlanStart) (admin.Plan, error) {
	run, err := a.newPlan(asked)
	if err != nil {
		return admin.Plan{}, err
	}
	a.plans.mu.Lock()
	defer a.plans.mu.Unlock()
	for _, other := range a.plans.runs {
		if other.now().State == "running" {
			return admin.Plan{}, planRefusal("plan.running", http.StatusConflict, "a plan is being made",
				"wait for it, or entente binding plan cancel "+other.now().ID)
		}
	}
	ctx, cancel := context.WithCancel(a.runs)
	run.cancel = cancel
	a.plans.runs = append(a.plans.runs, run)
	a.plans.runs = a.plans.runs[max(0, len(a.plans.runs)-plansMax):]
	a.group.Go(func() error {
		defer cancel()
		return a.plan(ctx, run)
	})
	return run.now(), nil
}

// loadDraft reads a binding that could take the place of one in force.
func (a *Agent) loadDraft(from string, source []byte) (*binding.Binding, error) {
	draft, findings := binding.Load(from, source, a.config.Pacts...)
	if draft == nil {
		e := planRefusal("plan.invalid", http.StatusBadRequest, "the draft is no valid binding", "mend the file: entente config lint "+from)
		for _, f := range findings {
			e.Message += "\n" + f.Error()
		}
		return nil, e
	}
	base := a.binding(draft.System())
	if base == nil {
		return nil, noSystem(draft.System())
	}
	if err := sameGround(base, draft); err != nil {
		return nil, err
	}
	if unguarded := draft.CheckWrites(a.capabilities(draft.System())); len(unguarded) > 0 {
		return nil, planRefusal("plan.invalid", http.StatusBadRequest, unguarded[0].Error(), "mend the file")
	}
	return draft, nil
}

func noSystem(name string) error {
	return planRefusal("plan.system", http.StatusNotFound, fmt.Sprintf("this agent has no system %q", name), "entente status names the systems")
}

func (a *Agent) newPlan(asked admin.PlanStart) (*planRun, error) {
	source, from, err := a.draftOf(&asked)
	if err != nil {
		return nil, err
	}
	draft, err := a.loadDraft(from, source)
	if err != nil {
		return nil, err
	}
	base := a.binding(draft.System())
	if asked.Apply != "" && asked.Sample > 0 {
		return nil, planRefusal("plan.sampled", http.StatusBadRequest, "a plan of a sample cannot be applied", "plan all records, then apply that plan")
	}
	id := make([]byte, 4)
	if _, err := rand.Read(id); err != nil {
		return nil, err
	}
	run := &planRun{asked: asked, draft: draft, base: base}
	for i := range a.config.Systems {
		if a.config.Systems[i].Name == draft.System() {
			run.system = &a.config.Systems[i]
		}
	}
	run.shown = admin.Plan{
		ID: hex.EncodeToString(id), Here: string(a.config.Site), System: draft.System(), Pact: string(draft.Pact()), State: "running",
		From: revisionText(base), To: revisionText(draft), Sample: asked.Sample, Changed: binding.Difference(base, draft), Started: a.config.Now().UTC(),
	}
	return run, nil
}

// draftOf returns the text of the draft: what was sent, what is in force, or an older
// version.
func (a *Agent) draftOf(asked *admin.PlanStart) (source []byte, file string, err error) {
	switch b := a.binding(asked.System); {
	case asked.System == "":
		return []byte(asked.Source), asked.File, nil
	case b == nil:
		return nil, "", noSystem(asked.System)
	case asked.Version == 0:
		file, source = b.Source()
		return source, file, nil
	}
	v := &revision.Version{}
	err = a.store.View(func(tx store.Tx) (err error) {
		v, err = revision.Get(tx, asked.System, asked.Version)
		return err
	})
	if errors.Is(err, revision.ErrUnknown) {
		err = planRefusal("plan.version", http.StatusNotFound, err.Error(), "entente binding ls")
	}
	return v.Source, v.File, err
}

// sameGround refuses a draft that needs more than other rules.
func sameGround(base, draft *binding.Binding) error {
	refuse := func(what string) error {
		return planRefusal("plan.restart", http.StatusConflict, "the draft has another "+what+" than the binding in force",
			"change the agent's own file and start the agent again; nothing of the system is read under the new one before")
	}
	switch {
	case base.Pact() != draft.Pact():
		return refuse("pact")
	case base.Connector() != draft.Connector():
		return refuse("connector")
	case fmt.Sprint(base.Scope()) != fmt.Sprint(draft.Scope()), base.Connection() != draft.Connection(), base.Object() != draft.Object():
		return refuse("scope")
	}
	return nil
}

func revisionText(b *binding.Binding) string { return fmt.Sprintf("%08x", b.Revision()) }

// request says what to plan, and what that cannot know.
func (a *Agent) request(run *planRun) (r plan.Request, limits []string, err error) {
	r = plan.Request{
		System: run.system.Name, Draft: a.coreWith(run.system.Name, run.draft), Now: a.coreWith("", nil),
		Connector: a.systems[run.system.Name].source, Store: a.store, Clock: a.config.Now, Sample: run.asked.Sample,
		Progress: func(done, total int) { run.see(func(p *admin.Plan) { p.Done, p.Total = done, total }) },
	}
	if run.asked.Rate > 0 {
		r.Pause = time.Second / time.Duration(run.asked.Rate)
	}
	for _, problem := range a.notReady() {
		limits = append(limits, "the agent is not ready, and may not know all that others said: "+problem)
	}
	if since := run.asked.Since; since != nil {
		r.Since = *since
		days := a.pact(run.draft.Pact()).Limits.HistoryDays
		if days > 0 {
			r.Log = a.opsOf
		}
		if since.Before(a.config.Now().AddDate(0, 0, -days).Add(-askMax)) || days == 0 {
			limits = append(limits, fmt.Sprintf("the pact keeps %d days of history (limits.history_days): versions that were replaced before are not replayed", days))
		}
	}
	err = a.store.View(func(tx store.Tx) (err error) {
		_, r.Paused, err = pauses.Get(tx, r.System)
		return err
	})
	return r, limits, err
}

// opsOf asks the hub for the versions of a register.
func (a *Agent) opsOf(ctx context.Context, key crdt.Key) (ops []crdt.Op, err error) {
	ctx, cancel := context.WithTimeout(ctx, askMax)
	defer cancel()
	versions, err := a.versionsOf(ctx, wire.HistoryQuery{Key: key})
	for i := range versions {
		ops = append(ops, versions[i].Register.Op)
	}
	return ops, err
}

// plan makes a plan; its failures are the plan's own. Only the store's end the agent.
func (a *Agent) plan(ctx context.Context, run *planRun) error {
	if err := a.loadSchema(ctx, run.system); err != nil && ctx.Err() == nil { // the draft may bind a new field
		run.see(func(p *admin.Plan) { p.State, p.Problem = "failed", err.Error() })
		return nil
	}
	r, limits, err := a.request(run)
	if err != nil {
		return err
	}
	out, err := plan.Run(ctx, r)
	switch class, hub := (*connectors.Error)(nil), (*adminhttp.Error)(nil); {
	case ctx.Err() != nil:
		run.see(func(p *admin.Plan) { p.State, p.Problem = "cancelled", "" })
		return nil
	case errors.As(err, &class), errors.As(err, &hub):
		run.see(func(p *admin.Plan) { p.State, p.Problem = "failed", err.Error() })
		return nil
	case err != nil:
		return err
	}
	version, _ := a.document(run.draft.Pact())
	hash := out.Hash(string(a.config.Site), string(a.config.Name), run.system.Name, revisionText(run.base), revisionText(run.draft), string(version))
	told := effects(out.Effects)
	if err := a.nameLinks(run.draft.Pact(), func(one func(string, *string)) {
		for _, e := range told {
			for _, x := range e.Examples {
				one(e.Field, x.From)
				one(e.Field, x.To)
			}
		}
	}); err != nil {
		return err
	}
	run.see(func(p *admin.Plan) {
		p.Hash = hash
		if run.asked.Apply == "" {
			p.State = "done"
		}
		p.Count, p.Busy, p.Effects = admin.Counts(out.Count), out.Busy, told
		p.Inward, p.Outward, p.Asked, p.Paused, p.Limits = admin.Side(out.Here), admin.Side(out.There), out.Asked, r.Paused, limits
		p.Warnings = out.Warnings
		if out.Past != nil {
			p.Past = new(comparison(out.Past, r.Since))
		}
	})
	if run.asked.Apply == "" {
		return nil
	}
	return a.applyPlan(run, hash)
}

// applyPlan puts a draft in force whose plan came out as it was approved.
func (a *Agent) applyPlan(run *planRun, hash string) error {
	if run.asked.Apply != hash && run.asked.Apply != admin.ApplyAnything {
		run.see(func(p *admin.Plan) {
			p.State = "stale"
			p.Problem = "records, the pact or the binding in force changed since the plan that was approved: this is what would happen now"
		})
		return nil
	}
	name := run.system.Name
	if a.binding(name) != run.base {
		run.see(func(p *admin.Plan) { p.State, p.Problem = "stale", "another binding was put in force meanwhile" })
		return nil
	}
	file, source := run.draft.Source()
	var number uint64
	err := a.store.Update(func(tx store.Tx) (err error) {
		number, err = revision.Put(tx, name, &revision.Version{
			Revision: run.draft.Revision(), AtMillis: a.config.Now().UnixMilli(), By: run.asked.By, Reason: run.asked.Reason, Plan: hash, File: file, Source: source,
		}, run.system.Binding.Revision())
		return err
	})
	if err != nil {
		return err
	}
	a.bindings[name].Store(run.draft)
	a.systems[name].notes.Rescan()
	a.reconfigure()
	a.config.Log.Info("audit: a binding is put in force", "system", name, "version", number, "from", revisionText(run.base), "to", revisionText(run.draft),
		"plan", hash, "by", run.asked.By, "reason", run.asked.Reason)
	if err := a.endDraft(name); err != nil {
		return err
	}
	err = a.compareAgain(name, run.asked.By)
	run.see(func(p *admin.Plan) { p.State, p.Version = "applied", number })
	return err
}

// Plans implements admin.Agent.
func (a *Agent) Plans() ([]admin.Plan, error) {
	a.plans.mu.Lock()
	defer a.plans.mu.Unlock()
	out := []admin.Plan{}
	for _, run := range a.plans.runs {
		out = append(out, run.now())
	}
	return out, nil
}

// CancelPlan implements admin.Agent.
func (a *Agent) CancelPlan(id string) error {
	a.plans.mu.Lock()
	defer a.plans.mu.Unlock()
	for _, run := range a.plans.runs {
		if run.now().ID == id {
			run.cancel()
			return nil
		}
	}
	return planRefusal("plan.unknown", http.StatusNotFound, fmt.Sprintf("no plan %q is remembered", id), "entente binding plan ls")
}

// Bindings implements admin.Agent.
func (a *Agent) Bindings() ([]admin.BindingVersion, error) {
	out := []admin.BindingVersion{}
	err := a.store.View(func(tx store.Tx) error {
		for _, s := range a.config.Systems {
			state, err := revision.StateOf(tx, s.Name)
			if err != nil {
				return err
			}
			all, err := revision.List(tx, s.Name)
			if err != nil {
				return err
			}
			for _, v := range all {
				out = append(out, admin.BindingVersion{
					Here: string(a.config.Site), System: s.Name, Number: v.Number, Revision: fmt.Sprintf("%08x", v.Revision), InForce: v.Number == state.Number,
					At: time.UnixMilli(v.AtMillis).UTC(), By: v.By, Reason: v.Reason, Plan: v.Plan, File: v.File, Source: string(v.Source),
				})
			}
		}
		return nil
	})
	return out, err
}

func effects(all []plan.Effect) []admin.Effect {
	out := make([]admin.Effect, 0, len(all))
	for _, e := range all {
		if e.Inner {
			continue
		}
		one := admin.Effect{What: string(e.What), Field: string(e.Field), Code: e.Code, Count: e.Count}
		for _, x := range e.Examples {
			one.Examples = append(one.Examples, admin.EffectExample{Key: string(x.Key), From: textOf(x.From), To: textOf(x.To)})
		}
		out = append(out, one)
	}
	return out
}

func textOf(v *value.Value) *string {
	if v == nil {
		return nil
	}
	text := showValue(*v)
	return &text
}

func planRefusal(code string, status int, message, next string) *adminhttp.Error {
	return &adminhttp.Error{
		Status: status, Code: code, Message: message, Next: next,
		Impact: adminhttp.Impact{Scope: "system", Who: "you", Retried: "no", Lost: "no"},
	}
}

// capabilities says what a system can do.
func (a *Agent) capabilities(system string) connectors.Capabilities {
	for i := range a.config.Systems {
		if a.config.Systems[i].Name == system {
			return a.config.Systems[i].capabilities()
		}
	}
	return connectors.Capabilities{}
}
