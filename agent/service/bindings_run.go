package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// planRun is the part of a plan that is in memory. After a restart it is rebuilt from the stored scan, but without
// the examples so far, because the store must not keep values that are not shared.
type planRun struct {
	id        model.ScanID
	req       *adminv1.StartPlanRequest
	system    *System
	candidate *binding.Binding
	report    *adminv1.Scan // guarded by BindingService.mu; replaced, and never changed
}

// Plan performs an effect of a plan, and passes the core its result. A failure of the system fails at most the
// plan; the returned errors are those of the store.
func (s *BindingService) Plan(ctx context.Context, e effect.Plan) error {
	stored, err := s.latestScan(e.System, model.PlanSlot)
	if err != nil {
		return err
	}
	if stored.StartedMillis != e.Scan.StartedMillis || !stored.Open() {
		return nil
	}
	result := event.Planned{System: e.System, Scan: e.Scan}
	report, err := s.extend(adminrpc.WithCaller(ctx, adminrpc.Caller{Name: stored.By, Via: stored.Via}), stored, &e, &result)
	switch {
	case ctx.Err() != nil:
		return nil // requested again at the next start
	case adminrpc.CodeOf(err) != "":
		report = &adminv1.Scan{State: adminv1.Scan_STATE_FAILED, ErrorCode: adminrpc.CodeOf(err), ErrorMessage: err.Error()}
	case err != nil:
		return err
	}
	if result.Report, err = proto.Marshal(withoutExamples(report)); err != nil {
		return err
	}
	result.Ended = report.State != adminv1.Scan_STATE_UNSPECIFIED
	return s.Engine.Step(func(now int64) event.Event {
		result.NowMillis = now
		return result
	})
}

// extend returns the report of a plan after the records of e. It has a state if the plan has ended.
func (s *BindingService) extend(ctx context.Context, stored scan.Scan, e *effect.Plan, result *event.Planned) (*adminv1.Scan, error) {
	r, report, err := s.resume(ctx, stored, e)
	if err != nil {
		return nil, err
	}
	if report.ActiveRevision != Revision(r.system.Binding.Revision()) || report.CandidateRevision != Revision(r.candidate.Revision()) {
		return nil, adminrpc.Refusedf(adminrpc.CodeInvalid, "one of the two bindings has changed during the plan; plan again")
	}
	request := PlanRequest{
		System: e.System, Candidate: s.DryRunConfig(r.candidate), Active: s.DryRunConfig(nil),
		Source: r.system.Source, Store: s.Store, Now: s.Now, Paused: report.Paused,
	}
	if r.req.Rate > 0 {
		request.Interval = time.Second / time.Duration(r.req.Rate)
	}
	result.Records, result.Matched, err = request.Extend(ctx, report, e.Keys, e.Uncreated)
	if _, fromSystem := errors.AsType[*connectors.Error](err); fromSystem {
		result.Fault = model.FaultOf(err)
	} else if err != nil {
		return nil, err
	} else if e.Last {
		if err := s.finish(r, report); err != nil {
			return nil, err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r.report = report
	return report, nil
}

// resume returns the run of a stored plan, and a copy of its report.
func (s *BindingService) resume(ctx context.Context, stored scan.Scan, e *effect.Plan) (_ *planRun, report *adminv1.Scan, err error) {
	s.mu.Lock()
	r := s.runs[e.System]
	if r != nil && r.id == e.Scan {
		defer s.mu.Unlock()
		return r, proto.CloneOf(r.report), nil
	}
	s.mu.Unlock()
	r = &planRun{id: e.Scan, req: &adminv1.StartPlanRequest{}, report: &adminv1.Scan{}}
	if err := errors.Join(proto.Unmarshal(stored.Request, r.req), proto.Unmarshal(stored.Report, r.report)); err != nil {
		return nil, nil, err
	}
	if r.candidate, r.system, err = s.loadCandidate(r.req); err != nil {
		return nil, nil, err
	}
	// The candidate may bind a field that was added since the schema was loaded.
	if err := s.LoadSchema(ctx, e.System); err != nil {
		return nil, nil, adminrpc.Unavailablef("connection.failed", "%v", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.runs == nil {
		s.runs = map[string]*planRun{}
	}
	s.runs[e.System] = r
	return r, proto.CloneOf(r.report), nil
}

// finish completes a report.
func (s *BindingService) finish(r *planRun, report *adminv1.Scan) error {
	err := s.Store.View(func(tx store.Tx) error {
		for _, e := range report.Outcome.Effects {
			for _, example := range e.Examples {
				if err := s.NameRefs(tx, r.system.Pact, e.Field, example.From, example.To); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	// This comes last, so that a hash from before a change of the pact approves nothing after it.
	addToHash(report, fmt.Appendf(nil, "%q %q %q %q %s %s", s.Site, s.Agent, r.system.Name, r.system.Pact.Encode(), report.ActiveRevision, report.CandidateRevision))
	report.State = adminv1.Scan_STATE_DONE
	return nil
}

func withoutExamples(report *adminv1.Scan) *adminv1.Scan {
	report = proto.CloneOf(report)
	for _, e := range report.Outcome.GetEffects() {
		e.Examples = nil
	}
	return report
}

// describePlan adds the stored report of a plan to out.
func describePlan(from scan.Scan, out *adminv1.Scan) error {
	report := &adminv1.Scan{}
	if err := proto.Unmarshal(from.Report, report); err != nil {
		return err
	}
	if from.State != model.ScanDone {
		report.Hash, report.Outcome = "", nil
	}
	proto.Merge(out, report)
	out.Total, out.Listing = uint32(from.Total), from.Open() && from.CurrentPhase() <= scan.Sampling
	out.ErrorMessage = cmp.Or(out.ErrorMessage, out.ErrorCode)
	return nil
}

// addExamples adds the examples to a finished plan, and audits that. A read-only caller gets none, because a
// candidate can select records and fields that are not shared.
func (s *BindingService) addExamples(ctx context.Context, plan *adminv1.Scan) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.runs[plan.System]; r != nil && scanID(plan.System, r.id) == plan.Id && !adminrpc.CallerFrom(ctx).ReadOnly {
		plan.Outcome = proto.CloneOf(r.report.Outcome)
		s.AuditRead(ctx, "dry run of rules "+plan.Id, plan.System, "all")
	}
}
