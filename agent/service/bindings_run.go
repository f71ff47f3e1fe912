package service

import (
	"context"
	"errors"
	"time"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// run is one running or finished plan.
type run struct {
	sequence          int
	req               *adminv1.StartPlanRequest
	system            *System
	active, candidate *binding.Binding
	draft             *bindingfile.File // the file with the candidate in it, if that is a draft
	cancel            context.CancelFunc
	plan              *adminv1.Plan // guarded by Service.mu
}

func (s *BindingService) update(r *run, change func(*adminv1.Plan)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(r.plan)
}

// execute computes a plan and applies it if that was requested. A failure of the system
// fails only the plan; the returned errors are those of the store.
func (s *BindingService) execute(ctx context.Context, r *run) error {
	fail := func(state adminv1.Plan_State, message string) error {
		s.update(r, func(p *adminv1.Plan) { p.State, p.Error = state, message })
		return nil
	}
	// The candidate may bind a field that was added since the schema was loaded.
	if err := s.agent.LoadSchema(ctx, r.system.Name); err != nil && ctx.Err() == nil {
		return fail(adminv1.Plan_STATE_FAILED, err.Error())
	}
	hash, err := s.compute(ctx, r)
	_, fromSystem := errors.AsType[*connectors.Error](err)
	switch {
	case ctx.Err() != nil:
		return fail(adminv1.Plan_STATE_CANCELED, "")
	case fromSystem, adminrpc.CodeOf(err) != "":
		return fail(adminv1.Plan_STATE_FAILED, err.Error())
	case err != nil:
		return err
	case !r.req.Apply:
		s.update(r, func(p *adminv1.Plan) { p.State = adminv1.Plan_STATE_DONE })
		return nil
	case r.req.Hash != "" && r.req.Hash != hash, r.system.Binding() != r.active:
		return fail(adminv1.Plan_STATE_STALE, "")
	}
	var version uint64
	if r.draft != nil {
		version, err = s.agent.Save(ctx, r.draft, r.req.Reason, hash)
	} else {
		version, err = s.agent.Apply(ctx, r.candidate, r.req.Reason, hash)
	}
	if adminrpc.CodeOf(err) != "" {
		return fail(adminv1.Plan_STATE_FAILED, err.Error())
	}
	if err != nil {
		return err
	}
	s.env.Audit(ctx, "binding applied", r.req.Reason, "system", r.system.Name, "version", version,
		"from", Revision(r.active.Revision()), "to", Revision(r.system.Binding().Revision()), "plan", hash)
	s.update(r, func(p *adminv1.Plan) { p.State, p.Version = adminv1.Plan_STATE_APPLIED, uint32(version) })
	return nil
}

// compute runs the plan and stores its outcome in r.plan.
func (s *BindingService) compute(ctx context.Context, r *run) (hash string, err error) {
	status, err := s.agent.Status()
	if err != nil {
		return "", err
	}
	p, problems := r.system.Pact, problem.Blocking(status.Problems)
	request := PlanRequest{
		System: r.system.Name, Candidate: s.env.DryRunConfig(r.candidate), Active: s.env.DryRunConfig(nil),
		Source: r.system.Source, Store: s.env.Store, Now: s.env.Now, Sample: int(r.req.Sample),
		Progress: func(done, total int) {
			s.update(r, func(p *adminv1.Plan) { p.Done, p.Total = uint32(done), uint32(total) })
		},
		HashSalt: []string{
			string(s.env.Site), string(s.env.Agent), r.system.Name, string(p.Encode()),
			Revision(r.active.Revision()), Revision(r.candidate.Revision()),
		},
	}
	if r.req.Rate > 0 {
		request.Interval = time.Second / time.Duration(r.req.Rate)
	}
	if request.Paused, err = Read(s.env, r.system.IsPaused); err != nil {
		return "", err
	}
	outcome, hash, err := RunPlan(ctx, request)
	if err != nil {
		return "", err
	}
	err = s.env.Store.View(func(tx store.Tx) error {
		for _, e := range outcome.Effects {
			for _, example := range e.Examples {
				if err := s.env.NameRefs(tx, p, e.Field, example.From, example.To); err != nil {
					return err
				}
			}
		}
		return nil
	})
	s.update(r, func(p *adminv1.Plan) {
		p.Outcome, p.Hash, p.Paused, p.Problems = outcome, hash, request.Paused, problems
	})
	return hash, err
}
