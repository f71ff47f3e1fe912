package service

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func (s *StatusService) partners(pact crdt.Pact) (all []*adminv1.PartnerStatus) {
	for _, p := range s.Hubs.Of(pact).Presence.Partners(pact) {
		all = append(all, &adminv1.PartnerStatus{
			Site: string(p.Site), Connected: p.Connected, Syncing: p.Syncing,
			LastSeen: optionalTime(p.LastSeen), LastSyncing: optionalTime(p.LastSyncing), NeededVersion: p.Needs.Release(),
		})
	}
	return all
}

// Syncing returns the pacts of a session with a hub, each with whether it can
// sync. It can if the pact has a system here, and all its systems run, are up, accept their
// credentials, can be polled and written, and are not paused.
func (s *StatusService) Syncing(up uplink.Status) map[crdt.Pact]bool {
	if !up.Connected {
		return nil
	}
	pauses, err := s.Pauses()
	healthy := err == nil && len(s.LivenessProblems()) == 0
	syncing := map[crdt.Pact]bool{}
	for name, p := range up.Pacts {
		if p.Refused != "" {
			continue
		}
		syncing[name] = healthy && len(s.SystemsOf(name)) > 0 &&
			!lists.ContainsBy(pauses, (*adminv1.Pause).GetPact, string(name)) &&
			!lists.ContainsBy(s.Stopped, (*adminv1.SystemStatus).GetPact, string(name)) &&
			!slices.ContainsFunc(s.Systems, func(system *System) bool { return system.Pact.Name == name && system.Fault() != 0 })
	}
	return syncing
}

// Fault returns why the calls to the system fail, or zero.
func (s *System) Fault() reports.Reason {
	if !s.Reach.Up() || s.Gate.Failure() != nil || s.Poller.ListFailure() != nil {
		return reports.ReasonSystemDown
	}
	if s.Streak.Failure() != nil {
		return reports.ReasonWritesFailing
	}
	return 0
}
