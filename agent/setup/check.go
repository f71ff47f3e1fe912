package setup

import (
	"context"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/run/check"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var checkOutcomes = map[check.Outcome]adminv1.SetupCheck_Outcome{
	check.Passed: adminv1.SetupCheck_OUTCOME_PASSED, check.Warned: adminv1.SetupCheck_OUTCOME_WARNING,
	check.Failed: adminv1.SetupCheck_OUTCOME_FAILED, check.Unchecked: adminv1.SetupCheck_OUTCOME_SKIPPED,
}

// CheckSetup implements SetupService. It opens its own connections, as the command doctor does.
func (s *Service) CheckSetup(ctx context.Context, req *adminv1.CheckSetupRequest) (*adminv1.CheckSetupResponse, error) {
	loaded, err := config.LoadAgent(s.config.File, s.runtime())
	if err != nil {
		return &adminv1.CheckSetupResponse{Checks: []*adminv1.SetupCheck{{Outcome: adminv1.SetupCheck_OUTCOME_FAILED, Message: err.Error(), Next: "correct the file"}}}, nil //nolint:nilerr // it is the check's result
	}
	c := &loaded.Config
	defer func() { _ = c.CloseConnections() }() // they have only been read, or cleaned up
	if req.Trial {
		return s.runTrial(ctx, c, req)
	}
	c.Systems = slices.DeleteFunc(c.Systems, func(system agent.System) bool { return string(system.BindingHeader().Pact()) != req.Pact })
	resp := &adminv1.CheckSetupResponse{}
	for i, result := range check.Systems(ctx, c) {
		resp.Checks = append(resp.Checks, describeResult(c.Systems[i].Name, &result)...)
	}
	return resp, nil
}

func (s *Service) runTrial(ctx context.Context, c *agent.Config, req *adminv1.CheckSetupRequest) (*adminv1.CheckSetupResponse, error) {
	if !slices.ContainsFunc(c.Systems, func(system agent.System) bool { return string(system.BindingHeader().Pact()) == req.Pact }) {
		return nil, adminrpc.Errorf(adminrpc.NotFound, adminrpc.CodeNotFound, "the agent has no system in the sync %q", req.Pact)
	}
	s.config.Audit.RecordCaller(ctx, "trial requested", "", "pact", req.Pact, "may reach partners or the public", req.Outside)
	steps, outside := check.Trial(ctx, c, admin.NewClient(c.AdminSocket), check.TrialRequest{Pact: crdt.Pact(req.Pact), System: req.System, Outside: req.Outside})
	resp := &adminv1.CheckSetupResponse{Outside: outside}
	for _, step := range steps {
		resp.Checks = append(resp.Checks, &adminv1.SetupCheck{
			System: step.System, Outcome: checkOutcomes[step.Outcome], Message: step.Message, Next: step.Next, Trial: true,
		})
	}
	return resp, nil
}

func describeResult(system string, r *check.Result) (all []*adminv1.SetupCheck) {
	add := func(outcome adminv1.SetupCheck_Outcome, message, next string) {
		all = append(all, &adminv1.SetupCheck{System: system, Outcome: outcome, Message: message, Next: next})
	}
	switch {
	case r.Err == nil:
		add(adminv1.SetupCheck_OUTCOME_PASSED, r.Message, "")
	case connectors.ClassOf(r.Err) == connectors.ClassThrottled:
		add(adminv1.SetupCheck_OUTCOME_WARNING, "some checks were left out, because the system limits the number of requests", "the sync keeps to that limit; to check again, wait a minute")
	default:
		add(adminv1.SetupCheck_OUTCOME_FAILED, r.Message, r.Next)
	}
	for _, item := range slices.Concat(r.Access, r.Sample) {
		add(checkOutcomes[item.Outcome], item.Message, item.Next)
	}
	for _, f := range r.Findings {
		if f.Warning {
			add(adminv1.SetupCheck_OUTCOME_WARNING, f.Message, f.Suggestion)
		} else {
			add(adminv1.SetupCheck_OUTCOME_FAILED, f.Message, f.Suggestion)
		}
	}
	if ahead := r.ClockAhead; ahead != nil && ahead.Abs() > check.MaxClockSkew {
		add(adminv1.SetupCheck_OUTCOME_WARNING, fmt.Sprintf("its clock differs from this machine's by %s", ahead.Abs().Round(check.MaxClockSkew)), "correct the clock that is wrong")
	}
	for _, warning := range r.Warnings {
		add(adminv1.SetupCheck_OUTCOME_WARNING, warning, "")
	}
	for _, note := range r.Notes {
		add(adminv1.SetupCheck_OUTCOME_NOTE, note, "")
	}
	return all
}
