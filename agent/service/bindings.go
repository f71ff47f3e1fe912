package service

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

// BindingService implements adminv1.BindingServiceHandler.
type BindingService struct {
	*Env
	// LoadSchema reloads the fields of a system.
	LoadSchema func(ctx context.Context, system string) error
	Status     func() (*adminv1.AgentStatus, error)

	mu   sync.Mutex
	runs map[string]*planRun // by system
}

// ListBindings returns the stored versions of each system's binding.
func (s *BindingService) ListBindings(_ context.Context, req *adminv1.ListBindingsRequest) (*adminv1.ListBindingsResponse, error) {
	all, err := Read(s.Env, func(tx store.Tx) (all []*adminv1.BindingVersion, err error) {
		for _, system := range s.Systems {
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
					Site: string(s.Site), System: system.Name, Number: uint32(v.Number), Revision: Revision(v.Revision), Active: v.Number == state.Number,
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
	candidate, system, err := s.loadCandidate(req)
	if err != nil {
		return nil, err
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
	err = s.scanCommand(system.Name, func(now int64) event.Event {
		e.NowMillis = now
		return e
	})
	if err != nil {
		return nil, err
	}
	s.Audit(ctx, "plan started", "", "system", system.Name)
	plan, err := Read(s.Env, func(tx store.Tx) (*adminv1.Scan, error) { return s.describeScan(tx, system, model.PlanSlot) })
	return &adminv1.StartPlanResponse{Plan: plan}, err
}

// firstReport returns the encoded report of a plan without records.
func (s *BindingService) firstReport(system *System, candidate *binding.Binding) ([]byte, error) {
	status, err := s.Status()
	if err != nil {
		return nil, err
	}
	report := &adminv1.Scan{
		ActiveRevision: Revision(system.Binding.Revision()), CandidateRevision: Revision(candidate.Revision()),
		Changed: binding.Diff(system.Binding, candidate), Problems: problem.Blocking(status.Problems),
	}
	if report.Paused, err = Read(s.Env, system.IsPaused); err != nil {
		return nil, err
	}
	return proto.Marshal(report)
}

// loadCandidate parses the binding that a request names, and checks that it can replace
// the active one while the agent runs.
func (s *BindingService) loadCandidate(req *adminv1.StartPlanRequest) (*binding.Binding, *System, error) {
	file, source := req.File, []byte(req.Source)
	if system := s.System(req.System); system != nil {
		file, source = system.Binding.Source()
	} else if req.System != "" {
		return nil, nil, notFound("system", req.System)
	}
	candidate, findings := binding.Load(file, source, s.Pacts...)
	if candidate == nil {
		return nil, nil, InvalidBinding(file, findings)
	}
	system := s.System(candidate.System())
	if system == nil {
		return nil, nil, notFound("system", candidate.System())
	}
	if part := candidate.Differs(&system.Binding.Header, system.Pact); part != "" {
		return nil, nil, adminrpc.Refusedf("config.file_only", "a change of the %s of a binding cannot be planned", part).
			WithHint("change the agent's own binding file, which the agent reloads")
	}
	_, findings = candidate.Targets(s.Bindings())
	if findings = slices.Concat(findings, candidate.Checks().CheckWrites(system.Capabilities())); len(findings) > 0 {
		return nil, nil, InvalidBinding(file, findings)
	}
	return candidate, system, nil
}
