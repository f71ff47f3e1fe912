package service

import (
	"context"
	"errors"
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// LinkPairs links each pair in its own transaction, so an interrupted request is
// completed by repeating it.
func (s *RecordService) LinkPairs(ctx context.Context, req *adminv1.LinkPairsRequest) (*adminv1.LinkPairsResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	systems := slices.DeleteFunc(s.env.SystemsNamed(req.System), func(system *System) bool {
		return req.Pact != "" && req.Pact != string(system.Pact.Name)
	})
	switch {
	case (len(req.Pairs) == 0) == (req.Field == ""):
		return nil, adminrpc.Invalidf("either pairs or a field is required")
	case req.Since.AsTime().After(s.env.Now()):
		return nil, adminrpc.Invalidf("--since is in the future")
	case len(systems) != 1:
		return nil, adminrpc.Invalidf("%d systems match", len(systems)).WithHint("name one with --system")
	}
	system := systems[0]
	s.env.AuditRead(ctx, "plan of links", system.Name, "all")
	plan, err := planPairing(connectors.WithPriority(ctx, connectors.PriorityBackfill), pairingRequest{
		LinkPairsRequest: req, System: system.Name, Config: s.env.DryRunConfig(nil), Store: s.env.Store, Source: system.Source, Now: s.env.Now,
	})
	if err != nil {
		return nil, pairingError(system.Name, req.Field, err)
	}
	resp := &adminv1.LinkPairsResponse{
		System: system.Name, Hash: plan.Hash(Millis(req.Since)), UnpairedLocal: uint32(plan.UnpairedLocal), UnpairedPartner: uint32(plan.UnpairedPartner),
	}
	for i := range plan.Rows {
		resp.Results = append(resp.Results, plan.Rows[i].LinkPairResult)
	}
	if resp.Paused, err = Read(s.env, system.IsPaused); err != nil {
		return nil, err
	}
	switch {
	case !req.Partial && slices.ContainsFunc(plan.Rows, func(row pairingRow) bool { return row.Code != "" }):
		resp.State = adminv1.ChangeState_CHANGE_STATE_REFUSED
	case req.Hash == "":
		resp.State = adminv1.ChangeState_CHANGE_STATE_PLANNED
	case req.Hash != resp.Hash:
		resp.State = adminv1.ChangeState_CHANGE_STATE_STALE
	default:
		s.env.Audit(ctx, "linking pairs", req.Reason, "system", system.Name, "pairs", len(plan.Rows))
		resp.State = adminv1.ChangeState_CHANGE_STATE_DONE
		err = s.applyPairs(ctx, plan)
	}
	return resp, err
}

// applyPairs links the valid pairs. It excludes the records of an invalid pair, which
// would otherwise be created on the other side a second time.
func (s *RecordService) applyPairs(ctx context.Context, plan *pairingPlan) error {
	for _, row := range plan.Rows {
		if err := ctx.Err(); err != nil {
			return err
		}
		if row.Command.Key == "" || row.AlreadyDone {
			continue
		}
		result, err := s.env.Command(func(now int64) event.Event {
			if row.Code != "" {
				return event.ExcludeCommand{NowMillis: now, System: row.Command.System, Key: row.Command.Key, Record: row.Command.Record}
			}
			row.Command.NowMillis = now
			return row.Command
		})
		if err != nil {
			return err
		}
		if result.Refusal.Code != "" {
			row.Code, row.Message = result.Refusal.Code, result.Refusal.Message
		}
	}
	return nil
}

func pairingError(system, field string, err error) error {
	switch _, fromSystem := errors.AsType[*connectors.Error](err); {
	case errors.Is(err, ErrNoNumbers):
		return adminrpc.Errorf(adminrpc.Refused, "link.no_numbers", "%v", err).
			WithHint("the partner must set share_number: true in its binding and run its agent unpaused; check --partner if you gave it")
	case errors.Is(err, ErrNoField):
		return adminrpc.Errorf(adminrpc.Refused, adminrpc.CodeInvalid, "no record of system %s has a value in field %q", system, field).
			WithHint("use the name of the local field, as in a binding")
	case errors.Is(err, reports.ErrFeedBehind):
		return adminrpc.Errorf(adminrpc.Unavailable, adminrpc.CodeBusy, "%v", err).WithHint("try again in a moment, or check the hub connection with: entente status")
	case fromSystem:
		return readError(system, err)
	}
	return err
}
