package service

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// maxPlans is the number of plans that are kept in memory.
const maxPlans = 16

// BindingAgent is the part of the agent that plans need in addition to Env.
type BindingAgent interface {
	// Go runs task in the background until the agent stops. An error stops the agent.
	Go(task func(context.Context) error)
	// LoadSchema reloads the fields of a system.
	LoadSchema(ctx context.Context, system string) error
	// OpenFile reads the binding file of a system.
	OpenFile(system string) (*bindingfile.File, error)
	// Save writes a file, stores its binding as the next version, activates it and starts a
	// rebind. It returns the version's number. An error with a code has changed nothing.
	Save(ctx context.Context, file *bindingfile.File, reason, planHash string) (uint64, error)
	// Apply is like Save for a binding that is not in its file yet. It refuses to overwrite changes
	// that the agent has not loaded.
	Apply(ctx context.Context, b *binding.Binding, reason, planHash string) (uint64, error)
	// Status returns the state of the agent.
	Status() (*adminv1.AgentStatus, error)
}

// BindingService implements adminv1.BindingServiceHandler.
type BindingService struct {
	env   *Env
	agent BindingAgent

	mu   sync.Mutex // guards runs, and the plan of each run
	runs []*run     // oldest first
}

// NewBindingService returns the service.
func NewBindingService(env *Env, agent BindingAgent) *BindingService {
	return &BindingService{env: env, agent: agent}
}

// ListBindings returns the stored versions of each system's binding.
func (s *BindingService) ListBindings(_ context.Context, req *adminv1.ListBindingsRequest) (*adminv1.ListBindingsResponse, error) {
	all, err := Read(s.env, func(tx store.Tx) (all []*adminv1.BindingVersion, err error) {
		for _, system := range s.env.Systems {
			state, err := journal.BindingStateOf(tx, system.Name)
			if err != nil {
				return nil, err
			}
			versions, err := journal.ListBindings(tx, system.Name)
			if err != nil {
				return nil, err
			}
			for _, v := range versions {
				all = append(all, &adminv1.BindingVersion{
					Site: string(s.env.Site), System: system.Name, Number: uint32(v.Number), Revision: Revision(v.Revision), Active: v.Number == state.Number,
					At: Time(v.AtMillis), By: v.By, Reason: v.Reason, Plan: v.Plan, File: v.File, Source: string(v.Source),
				})
			}
		}
		return all, nil
	})
	if err != nil {
		return nil, err
	}
	page, next, err := adminrpc.Paginate(req, all, func(v *adminv1.BindingVersion) string { return fmt.Sprintf("%s %010d", v.System, v.Number) })
	return &adminv1.ListBindingsResponse{Versions: page, NextPageToken: next}, err
}

// StartPlan validates the candidate and starts its plan in the background.
func (s *BindingService) StartPlan(ctx context.Context, req *adminv1.StartPlanRequest) (*adminv1.StartPlanResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	draft, err := s.openDraft(req)
	if err != nil {
		return nil, err
	}
	candidate, system, err := s.loadCandidate(req, draft)
	if err != nil {
		return nil, err
	}
	if req.Apply && req.Sample > 0 {
		return nil, adminrpc.Errorf(adminrpc.Invalid, adminrpc.CodeInvalid, "the plan of a sample cannot be applied").WithHint("plan all records, then apply that plan")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r := &run{req: req, system: system, active: system.Binding(), candidate: candidate, draft: draft, sequence: 1}
	if len(s.runs) > 0 {
		last := s.runs[len(s.runs)-1]
		if last.plan.State == adminv1.Plan_STATE_RUNNING {
			return nil, adminrpc.Errorf(adminrpc.Refused, "plan.running", "another plan is running").
				WithHint("wait for it, or run: entente binding plan cancel %s", last.plan.Id)
		}
		r.sequence = last.sequence + 1
	}
	r.plan = &adminv1.Plan{
		Id: fmt.Sprintf("%08x", rand.Uint32()), Site: string(s.env.Site), System: system.Name, Pact: string(system.Pact.Name), State: adminv1.Plan_STATE_RUNNING,
		ActiveRevision: Revision(r.active.Revision()), CandidateRevision: Revision(candidate.Revision()),
		Sample: req.Sample, Changed: binding.Diff(r.active, candidate), Started: timestamppb.New(s.env.Now()),
	}
	// The plan outlives the request but keeps its caller.
	ctx, r.cancel = context.WithCancel(context.WithoutCancel(ctx))
	s.runs = append(s.runs[max(0, len(s.runs)+1-maxPlans):], r)
	s.agent.Go(func(agentCtx context.Context) error {
		defer r.cancel()
		defer context.AfterFunc(agentCtx, r.cancel)()
		return s.execute(ctx, r)
	})
	return &adminv1.StartPlanResponse{Plan: proto.CloneOf(r.plan)}, nil
}

// openDraft returns the binding file with the draft of a request in it, or nil if the request has none.
func (s *BindingService) openDraft(req *adminv1.StartPlanRequest) (*bindingfile.File, error) {
	if req.FileHash == "" {
		return nil, nil
	}
	file, err := s.agent.OpenFile(req.System)
	if err != nil {
		return nil, err
	}
	if file.Hash() != req.FileHash {
		return nil, file.Changed()
	}
	return file, file.SetSource(req.Source)
}

// loadCandidate parses the binding that a request names, and checks that it can replace
// the active one while the agent runs.
func (s *BindingService) loadCandidate(req *adminv1.StartPlanRequest, draft *bindingfile.File) (*binding.Binding, *System, error) {
	file, source, err := s.candidateSource(req, draft)
	if err != nil {
		return nil, nil, err
	}
	candidate, findings := binding.Load(file, source, s.env.Pacts...)
	if candidate == nil {
		return nil, nil, InvalidBinding(file, findings)
	}
	system := s.env.System(candidate.System())
	if system == nil {
		return nil, nil, notFound("system", candidate.System())
	}
	if part := candidate.Differs(&system.Binding().Header, system.Pact); part != "" {
		return nil, nil, adminrpc.Errorf(adminrpc.Refused, "config.file_only", "a change of the %s of a binding cannot be planned", part).
			WithHint("change the agent's own binding file, which the agent reloads")
	}
	var others []*binding.Binding
	for _, other := range s.env.Systems {
		others = append(others, other.Binding())
	}
	_, findings = candidate.Targets(others)
	if findings = slices.Concat(findings, candidate.Checks().CheckWrites(system.Capabilities()), candidate.Checks().CheckReaders(s.env.Site)); len(findings) > 0 {
		return nil, nil, InvalidBinding(file, findings)
	}
	return candidate, system, nil
}

func (s *BindingService) candidateSource(req *adminv1.StartPlanRequest, draft *bindingfile.File) (file string, source []byte, err error) {
	switch system := s.env.System(req.System); {
	case req.System == "":
		return req.File, []byte(req.Source), nil
	case system == nil:
		return "", nil, notFound("system", req.System)
	case draft != nil:
		h, findings := draft.Header()
		if h == nil {
			return "", nil, InvalidBinding(draft.Path, findings)
		}
		if h.System() != req.System {
			return "", nil, adminrpc.Invalidf("the draft is for system %s, not %s", h.System(), req.System)
		}
		file, source = h.Source()
		return file, source, nil
	case req.Version == 0:
		file, source = system.Binding().Source()
		return file, source, nil
	}
	v, err := Read(s.env, func(tx store.Tx) (*journal.BindingVersion, error) {
		return journal.GetBinding(tx, req.System, uint64(req.Version))
	})
	if errors.Is(err, journal.ErrUnknownBinding) {
		err = adminrpc.Errorf(adminrpc.NotFound, adminrpc.CodeNotFound, "the binding of %s has no version %d", req.System, req.Version).WithHint("entente binding ls")
	}
	return v.GetFile(), v.GetSource(), err
}

// GetPlan returns the current state of a plan.
func (s *BindingService) GetPlan(ctx context.Context, req *adminv1.GetPlanRequest) (*adminv1.GetPlanResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, err := s.findRun(req.Id)
	if err != nil {
		return nil, err
	}
	return &adminv1.GetPlanResponse{Plan: s.copyForCaller(ctx, r.plan)}, nil
}

// copyForCaller returns a copy of p. That of a read-only caller has no examples, because a candidate
// can select records and fields that are not shared. Any other caller is audited.
func (s *BindingService) copyForCaller(ctx context.Context, p *adminv1.Plan) *adminv1.Plan {
	p = proto.CloneOf(p)
	if adminrpc.CallerFrom(ctx).ReadOnly {
		for _, e := range p.Outcome.GetEffects() {
			e.Examples = nil
		}
	} else if p.Outcome != nil {
		s.env.AuditRead(ctx, "binding plan "+p.Id, p.System, "all")
	}
	return p
}

// CancelPlan cancels a plan if it is still running.
func (s *BindingService) CancelPlan(ctx context.Context, req *adminv1.CancelPlanRequest) (*adminv1.CancelPlanResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, err := s.findRun(req.Id)
	if err != nil {
		return nil, err
	}
	r.cancel()
	s.env.Audit(ctx, "plan canceled", "", "system", r.system.Name, "plan", req.Id)
	return &adminv1.CancelPlanResponse{}, nil
}

// findRun requires s.mu.
func (s *BindingService) findRun(id string) (*run, error) {
	if i := slices.IndexFunc(s.runs, func(r *run) bool { return r.plan.Id == id }); i >= 0 {
		return s.runs[i], nil
	}
	return nil, adminrpc.Errorf(adminrpc.NotFound, adminrpc.CodeNotFound, "the agent has no plan %q; plans do not survive a restart or a reload", id).WithHint("entente binding plan ls")
}

// ListPlans returns the plans in memory, oldest first.
func (s *BindingService) ListPlans(ctx context.Context, req *adminv1.ListPlansRequest) (*adminv1.ListPlansResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	page, next, err := adminrpc.Paginate(req, s.runs, func(r *run) string { return fmt.Sprintf("%010d", r.sequence) })
	resp := &adminv1.ListPlansResponse{NextPageToken: next}
	for _, r := range page {
		resp.Plans = append(resp.Plans, s.copyForCaller(ctx, r.plan))
	}
	return resp, err
}
