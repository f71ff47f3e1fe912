package service

import (
	"context"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxNoticeBytes limits the message that other sites receive about a pause.
const maxNoticeBytes = 500

// PauseSystems pauses the named systems.
func (s *StatusService) PauseSystems(ctx context.Context, req *adminv1.PauseSystemsRequest) (*adminv1.PauseSystemsResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	if len(req.Notice) > maxNoticeBytes {
		return nil, adminrpc.Invalidf("the notice is %d bytes long and the limit is %d", len(req.Notice), maxNoticeBytes)
	}
	if req.Until != nil && !req.Until.AsTime().After(s.Now()) {
		return nil, adminrpc.Invalidf("the end of the pause is in the past")
	}
	if req.Migration && req.Until != nil {
		return nil, adminrpc.Invalidf("a pause for a migration cannot end by itself")
	}
	if systems := s.SystemsNamed(req.Name); req.Migration && len(systems) > 0 {
		if err := s.drain(ctx, lists.Without(systems, func(system *System) bool { return system.AwaitStart })); err != nil {
			return nil, err
		}
	}
	all, err := s.sendToSystems(ctx, req.Name, "system paused", req.Reason, func(now int64, system string) event.Event {
		return event.PauseCommand{
			NowMillis: now, System: system, UntilMillis: Millis(req.Until), By: Operator(ctx), Reason: req.Reason, Notice: req.Notice,
			Migration: req.Migration,
		}
	})
	return &adminv1.PauseSystemsResponse{Pauses: all}, err
}

// ResumeSystems resumes the named systems.
func (s *StatusService) ResumeSystems(ctx context.Context, req *adminv1.ResumeSystemsRequest) (*adminv1.ResumeSystemsResponse, error) {
	if err := CheckLimits(req); err != nil {
		return nil, err
	}
	all, err := s.sendToSystems(ctx, req.Name, "system resumed", req.Reason, func(now int64, system string) event.Event {
		return event.ResumeCommand{NowMillis: now, System: system}
	})
	if err == nil && (req.Name == "" || len(all) == 0) && s.ResumedAll != nil { // the console resumes one sync at a time
		s.ResumedAll()
	}
	return &adminv1.ResumeSystemsResponse{Pauses: all}, err
}

// sendToSystems sends a command for each named system, and returns the pauses afterward.
func (s *StatusService) sendToSystems(ctx context.Context, name, action, reason string, build func(nowMillis int64, system string) event.Event) ([]*adminv1.Pause, error) {
	systems := s.SystemsNamed(name)
	if len(systems) == 0 {
		return nil, adminrpc.NotFoundf(adminrpc.CodeNotFound, "there is no sync or system %q", name).WithHint("check the name").WithCommand("entente sync list")
	}
	systems = lists.Without(systems, func(system *System) bool { return system.AwaitStart })
	if len(systems) == 0 {
		return nil, adminrpc.Refusedf("setup.unfinished", "the system cannot be paused or resumed before its setup is finished").
			WithHint("finish its setup first")
	}
	for _, system := range systems {
		if _, err := s.Command(func(now int64) event.Event { return build(now, system.Name) }); err != nil {
			return nil, err
		}
		s.Audit(ctx, action, reason, "system", system.Name)
	}
	return s.Pauses()
}

// Pauses returns the pauses of the agent's systems.
func (s *StatusService) Pauses() ([]*adminv1.Pause, error) {
	return Read(s.Env, func(tx store.Tx) (all []*adminv1.Pause, err error) {
		for _, system := range s.Systems {
			pause, err := s.pauseOf(tx, system)
			if err != nil {
				return nil, err
			}
			if pause != nil {
				all = append(all, pause)
			}
		}
		return all, nil
	})
}

// pauseOf returns the pause of a system, or nil.
func (s *StatusService) pauseOf(tx store.Tx, system *System) (*adminv1.Pause, error) {
	p, paused, err := scan.GetPause(tx, system.Name)
	if err != nil {
		return nil, err
	}
	if !paused {
		return nil, nil
	}
	return &adminv1.Pause{
		Site: string(s.Site), System: system.Name, Pact: string(system.Pact.Name),
		Since: Time(p.SinceMillis), Until: Time(p.UntilMillis), By: p.By, Reason: p.Reason, Notice: p.Notice, Migration: p.Migration,
	}, nil
}

// partnerPauses returns the pauses that the other agents of a pact have announced.
func (s *StatusService) partnerPauses(tx store.Tx, p *pact.Pact) (all []*adminv1.Pause, err error) {
	announced, err := feed.AnnouncedPauses(tx, s.Keyring(), p, s.Now().UnixMilli())
	for _, a := range announced {
		pause := &adminv1.Pause{
			Site: string(a.Author.Site), System: a.System, Pact: string(p.Name),
			Since: Time(a.SinceMillis), Until: Time(a.UntilMillis), Notice: a.Notice,
		}
		// A partner's out-of-range time would make the status fail to encode as JSON.
		valid := pause.Since.IsValid() && (pause.Until == nil || pause.Until.IsValid())
		if valid && (a.Author.Site != s.Site || a.Author.Agent != s.Agent) {
			all = append(all, pause)
		}
	}
	return all, err
}
