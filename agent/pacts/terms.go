package pacts

import (
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Terms returns the version of a pact that a new binding is written for, and that version's agents. It
// is the first of these that has this site as a member: the active version, the newest open proposal,
// the newest open invitation, a draft. The pact is nil if there is none, or if this agent no longer takes part.
func (s *Service) Terms(name crdt.Pact) (*pact.Pact, []*adminv1.PactAgent) {
	if p := findDraft(s, name); p != nil {
		return p, nil
	}
	r, err := s.find(string(name))
	if err != nil || r.isOver() {
		return nil, nil
	}
	info, self := r.info(false), agentInfo(s.self)
	versions := []*adminv1.PactVersion{info.Active}
	for _, p := range slices.Backward(info.Proposals) {
		signed := slices.ContainsFunc(p.Signatures, func(s *adminv1.PactSignature) bool { return s.Signer.Fingerprint == self.Fingerprint })
		if p.Rejection == nil && (signed || !p.Unconfirmed) {
			versions = append(versions, p)
		}
	}
	for _, i := range slices.Backward(info.Invitations) {
		versions = append(versions, &adminv1.PactVersion{Document: i.Document, Agents: i.Agents})
	}
	for _, v := range versions {
		if p, err := pact.Decode(v.GetDocument()); err == nil && p.IsMember(s.self.Site) {
			return p, v.Agents
		}
	}
	return nil, nil
}
