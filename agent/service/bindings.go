package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// BindingAgent is the part of the agent that plans need in addition to Env.
type BindingAgent interface {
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

	mu   sync.Mutex
	runs map[string]*planRun // by system
}

// NewBindingService returns the service.
func NewBindingService(env *Env, agent BindingAgent) *BindingService {
	return &BindingService{env: env, agent: agent, runs: map[string]*planRun{}}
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

// StartPlan validates the candidate and starts its plan.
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
	e := event.StartScanCommand{
		System: system.Name, Kind: model.Plan, By: Operator(ctx), Via: adminrpc.CallerFrom(ctx).Via,
		Sample: uint64(req.Sample), Rate: uint64(req.Rate),
	}
	if e.Report, err = s.firstReport(system, candidate); err != nil {
		return nil, err
	}
	if e.Request, err = proto.Marshal(req); err != nil {
		return nil, err
	}
	err = scanCommand(s.env, system.Name, func(now int64) event.Event {
		e.NowMillis = now
		return e
	})
	if err != nil {
		return nil, err
	}
	s.env.Audit(ctx, "plan started", req.Reason, "system", system.Name, "apply", req.Apply)
	plan, err := Read(s.env, func(tx store.Tx) (*adminv1.Scan, error) { return describeScan(s.env, tx, system, model.PlanSlot) })
	return &adminv1.StartPlanResponse{Plan: plan}, err
}

// firstReport returns the encoded report of a plan without records.
func (s *BindingService) firstReport(system *System, candidate *binding.Binding) ([]byte, error) {
	status, err := s.agent.Status()
	if err != nil {
		return nil, err
	}
	report := &adminv1.Scan{
		ActiveRevision: Revision(system.Binding().Revision()), CandidateRevision: Revision(candidate.Revision()),
		Changed: binding.Diff(system.Binding(), candidate), Problems: problem.Blocking(status.Problems),
	}
	if report.Paused, err = Read(s.env, system.IsPaused); err != nil {
		return nil, err
	}
	return proto.Marshal(report)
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
