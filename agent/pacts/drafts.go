package pacts

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A draft is the terms of a setup that has not been started. Nobody has signed it, and no hub knows it. So its name stays free, and it
// leaves no trace when the setup is abandoned. Package setup stores the drafts, and this service only lists them beside the pacts.

// SetDrafts replaces the drafts. The only member of each must be this site. A pact hides the draft of the same name.
func (s *Service) SetDrafts(all []*pact.Pact) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drafts = all
}

func visibleDrafts(s *Service) []*pact.Pact {
	s.mu.Lock()
	defer s.mu.Unlock()
	return lists.Without(s.drafts, func(p *pact.Pact) bool { return s.replicaLocked(p.Name).isVisible() })
}

// findDraft returns the draft with a name, or nil. Like find, it takes "" for the only one, if there are no pacts.
func findDraft(s *Service, name crdt.Pact) *pact.Pact {
	all := visibleDrafts(s)
	if name == "" && len(all) == 1 && len(lists.Filter(s.all(), (*replica).isVisible)) == 0 {
		return all[0]
	}
	return lists.Find(all, func(p *pact.Pact) bool { return p.Name == name })
}

func draftInfo(s *Service, p *pact.Pact) *adminv1.PactInfo {
	version := &adminv1.PactVersion{Number: p.Version, Document: p.Encode(), Members: lists.Strings(p.Members), Proposer: string(s.self.Site)}
	return &adminv1.PactInfo{Name: string(p.Name), State: adminv1.PactState_PACT_STATE_DRAFT, Active: version}
}

func errDraft(name crdt.Pact) *adminrpc.Error {
	return adminrpc.Refusedf("setup.unfinished", "the setup of %s is not finished", name).WithHint("start that sync first, or discard its setup")
}
