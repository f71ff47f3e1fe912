package mapping

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// Change is a change of a table that needs no plan.
type Change struct {
	// Field is the field of the pact that it concerns.
	Field string
	// Terms is the whole new pact, or nil if that stays as it is.
	Terms *pact.Pact
	Edits Edits
	// Reason appears in the histories, which the partners can read.
	Reason string
}

// CheckChangeable returns why this site cannot propose a version now, or nil.
func (s *Sync) CheckChangeable() error {
	if len(s.Proposals) > 0 && s.OwnProposal() == nil {
		return adminrpc.Errorf(adminrpc.Refused, "", "another change of this sync is waiting for an answer").WithHint("try again when it has been accepted or rejected")
	}
	return nil
}

// Apply makes a change of a table that was loaded with [Sync.OwnProposal]. It returns the sites that have yet to accept it.
// The sync keeps running meanwhile.
func (s *Sync) Apply(ctx context.Context, c *Change) (waitingFor []string, err error) {
	if c.Terms == nil {
		return nil, s.saveEdits(ctx, c.Edits, &adminv1.SaveEditsRequest{Reason: c.Reason})
	}
	if err := s.CheckChangeable(); err != nil {
		return nil, err
	}
	base, edits := s.OwnProposal(), maps.Clone(c.Edits)
	req := &adminv1.ProposePactRequest{Document: c.Terms.Encode(), BaseVersion: s.Pact.Active.GetNumber(), Reason: c.Reason, DryRun: true}
	if base != nil { // the edits that wait for it move to the new proposal, in all systems
		req.Reason = "Several changes"
		for _, side := range s.Sides {
			for _, m := range side.Mappings {
				edits[m.System] = c.Edits[m.System]
			}
		}
	}
	resp, err := s.api.ProposePact(ctx, req) // the agent completes the document
	if err != nil {
		return nil, err
	}
	if err := s.saveEdits(ctx, edits, &adminv1.SaveEditsRequest{Terms: resp.Proposal.Document, BaseTerms: base.GetDocument(), Reason: c.Reason}); err != nil {
		return nil, err
	}
	req.DryRun = false
	if resp, err = s.api.ProposePact(ctx, req); err != nil {
		return nil, err
	}
	if resp.Pact.GetActive().GetNumber() >= resp.Proposal.Number {
		s.awaitEdits(ctx, c.Edits)
		return nil, nil
	}
	if slices.ContainsFunc(resp.Pact.GetProposals(), func(v *adminv1.PactVersion) bool { return v.Hash == base.GetHash() && v.Rejection == nil }) {
		_, err = s.api.RejectProposal(ctx, &adminv1.RejectProposalRequest{Pact: s.Name, Hash: base.Hash, Reason: "Replaced by a proposal with more changes"})
	}
	return slices.DeleteFunc(slices.Clone(resp.Proposal.Members), func(site string) bool { return site == string(s.Site) }), err
}

// saveEdits checks the edits of all systems, and then saves them. like has the other parts of each request.
func (s *Sync) saveEdits(ctx context.Context, edits Edits, like *adminv1.SaveEditsRequest) error {
	for _, dryRun := range []bool{true, false} {
		for _, system := range slices.Sorted(maps.Keys(edits)) {
			_, err := s.api.SaveEdits(ctx, &adminv1.SaveEditsRequest{
				System: system, Edits: edits[system], Terms: like.Terms, BaseTerms: like.BaseTerms, Reason: like.Reason, DryRun: dryRun,
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitEdits waits briefly until the agent has saved the queued edits, so that the next page shows them.
func (s *Sync) awaitEdits(ctx context.Context, edits Edits) {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	for system := range edits {
		for {
			resp, err := s.api.EditDraft(ctx, &adminv1.EditDraftRequest{System: system, LastKnownFields: true})
			if err == nil && len(resp.QueuedEdits) == 0 || !retry.Sleep(ctx, 100*time.Millisecond) {
				break
			}
		}
	}
}
