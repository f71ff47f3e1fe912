package fieldtable

import (
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Agreement is the state of a sync's pact.
type Agreement struct {
	Site crdt.Site
	// Terms are the active version, or else the one that is offered. They are nil if there is neither.
	Terms *pact.Pact
	// Proposals has those for the next version that are not rejected.
	Proposals []*adminv1.PactVersion

	members []string // of the active version
}

// NewAgreement returns the state of a pact. It fails if the terms cannot be decoded.
func NewAgreement(resp *adminv1.GetPactResponse) (_ *Agreement, err error) {
	a := &Agreement{Site: crdt.Site(resp.Self.GetSite())}
	switch info := resp.Pact; {
	case info.Active != nil:
		a.Terms, err = pact.Decode(info.Active.Document)
		a.members = info.Active.Members
		a.Proposals = lists.Filter(info.Proposals, func(v *adminv1.PactVersion) bool { return v.Rejection == nil })
	case len(info.Proposals) > 0:
		a.Terms, err = pact.Decode(info.Proposals[0].Document)
	case len(info.Invitations) > 0:
		a.Terms, err = pact.Decode(info.Invitations[0].Document)
	}
	return a, err
}

// OwnProposal returns the open proposal that further changes of this site extend, or nil.
func (a *Agreement) OwnProposal() *adminv1.PactVersion {
	for _, v := range a.Proposals {
		if v.Proposer == string(a.Site) && slices.Equal(v.Members, a.members) {
			return v
		}
	}
	return nil
}

// CheckChangeable returns why this site cannot propose a version now, or nil.
func (a *Agreement) CheckChangeable() error {
	if len(a.Proposals) > 0 && a.OwnProposal() == nil {
		return adminrpc.Refusedf("", "another change of this sync is waiting for an answer").WithHint("try again when it has been accepted or rejected")
	}
	return nil
}
