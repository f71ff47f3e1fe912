package pacts

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/wire"
)

// ListPacts implements PactService.
func (s *Service) ListPacts(_ context.Context, req *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	all := lists.Map(visibleDrafts(s), func(p *pact.Pact) *adminv1.PactInfo { return draftInfo(s, p) })
	for _, r := range lists.Filter(s.all(), (*replica).isVisible) {
		all = append(all, s.markOutdated(r, r.info(false)))
	}
	slices.SortFunc(all, func(a, b *adminv1.PactInfo) int { return cmp.Compare(a.Name, b.Name) })
	page, next, err := adminrpc.Paginate(req, all, (*adminv1.PactInfo).GetName)
	if err != nil {
		return nil, err
	}
	return &adminv1.ListPactsResponse{Pacts: page, NextPageToken: next, Self: agentInfo(s.self)}, nil
}

// GetPact implements PactService.
func (s *Service) GetPact(_ context.Context, req *adminv1.GetPactRequest) (*adminv1.GetPactResponse, error) {
	if p := findDraft(s, crdt.Pact(req.Pact)); p != nil {
		return &adminv1.GetPactResponse{Pact: draftInfo(s, p), Self: agentInfo(s.self)}, nil
	}
	r, err := s.find(req.Pact)
	if err != nil {
		return nil, err
	}
	return &adminv1.GetPactResponse{Pact: s.markOutdated(r, r.info(true)), Self: agentInfo(s.self)}, nil
}

// markOutdated adds a notice to the info about r if this agent is revoked, and so cannot learn whether
// it is still a member, or if the hub is unreachable.
func (s *Service) markOutdated(r *replica, info *adminv1.PactInfo) *adminv1.PactInfo {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.linkLocked(r.Hub); l.cutOff && !r.isOver() {
		info.Notices = append(info.Notices, &adminv1.PactNotice{
			Code:    string(wire.ReasonAgentRevoked),
			Message: "the sync server has revoked this installation, so this is the last state that it has seen; the members may have removed it since",
		})
	} else if s.config.Hub != nil && !r.isOver() && (l.watchErr != nil || !l.isSynced()) {
		info.Connecting = l.watchErr == nil
		info.Notices = append(info.Notices, &adminv1.PactNotice{
			Code:    string(wire.ReasonHubUnreachable),
			Message: "Entente cannot reach the sync server, so proposals and newer versions may be missing; this is retried",
		})
	}
	return info
}

// isVisible reports whether there is anything to show about the pact.
func (r *replica) isVisible() bool {
	return r.state != adminv1.PactState_PACT_STATE_UNSPECIFIED || len(r.notices) > 0
}

func (r *replica) info(withHistory bool) *adminv1.PactInfo {
	info := &adminv1.PactInfo{Name: string(r.name), State: r.state, Hub: r.Hub, UploadPending: r.uploadErr != nil && len(r.uploads()) > 0}
	if active := r.chain.Active(); active != nil {
		info.Active = r.versionInfo(active)
	}
	info.Ending = endingOf(r).info()
	if withHistory {
		info.History = lists.Map(r.chain.Versions, r.versionInfo)
	}
	for _, v := range r.current().Proposals {
		info.Proposals = append(info.Proposals, r.proposalInfo(r.chain, v))
	}
	if r.Reply != nil && r.view.Proposal(r.Reply.Hash) != nil { // its hash covers the versions of the view
		info.Proposals = append(info.Proposals, r.proposalInfo(r.view, r.view.Proposal(r.Reply.Hash)))
	}
	info.Invitations = lists.Map(r.openInvitations(), r.invitationInfo)
	if r.keys != nil && r.keys.Current != "" {
		k := r.chain.Key(r.keys.Current)
		info.Key = &adminv1.PactKey{Id: k.ID, CreatedAt: timestamp(k.CreatedMillis())}
	}
	for _, n := range r.notices {
		info.Notices = append(info.Notices, &adminv1.PactNotice{Code: n.Code, Subject: n.Subject, Message: n.Message, Alarm: n.Alarm})
	}
	return info
}

func (r *record) versionInfo(v *ledger.Version) *adminv1.PactVersion {
	return &adminv1.PactVersion{
		Number: v.Pact.Version, Hash: hex.EncodeToString(v.Hash[:]), Document: v.Document, Members: lists.Strings(v.Pact.Members), Agents: lists.Map(v.Agents, r.agentInfo),
		Proposer: string(v.Proposer), ProposedAt: timestamp(v.ProposedMillis), Comment: printable(v.Comment),
		Signatures: lists.Map(v.Signatures, r.signatureInfo),
	}
}

// proposalInfo describes v, which is proposed as the next version of l.
func (r *replica) proposalInfo(l *ledger.Ledger, v *ledger.Version) *adminv1.PactVersion {
	info := r.versionInfo(v)
	info.Missing, info.NeedsAcceptance = lists.Strings(l.Missing(v)), r.needsAcceptance(v)
	info.Unconfirmed = !l.IsEndorsed(v) || r.isListed() && !r.isEndorsed(v)
	if v.Rejection != nil {
		info.Rejection = &adminv1.PactRejection{Signature: r.signatureInfo(v.Rejection.Signature), Reason: printable(v.Rejection.Reason)}
	}
	return info
}

func (r *record) invitationInfo(inv *ledger.Invitation) *adminv1.PactInvitation {
	return &adminv1.PactInvitation{
		Id: hex.EncodeToString(inv.ID[:]), Pact: string(inv.Pact.Name), Site: string(inv.Site), Inviter: r.signatureInfo(inv.Signature),
		ExpiresAt: timestamp(inv.ExpiresMillis), Document: inv.Pact.Encode(), Agents: lists.Map(inv.Agents, r.agentInfo), Hash: invitationHash(inv),
		Template: inv.Template,
	}
}

func (r *record) signatureInfo(s ledger.Signature) *adminv1.PactSignature {
	return &adminv1.PactSignature{Signer: r.agentInfo(s.Signer), At: timestamp(s.AtMillis)}
}

// agentInfo is like the function, and also shows whether this agent has revoked the key.
func (r *record) agentInfo(key ledger.PublicKey) *adminv1.PactAgent {
	info := agentInfo(key)
	info.Revoked = slices.Contains(r.Revoked, key)
	return info
}

func agentInfo(key ledger.PublicKey) *adminv1.PactAgent {
	return &adminv1.PactAgent{Site: string(key.Site), Agent: string(key.Agent), Fingerprint: key.Fingerprint().String()}
}

// timestamp converts a time that a signer claims. It clamps the time to what a Timestamp can hold, so
// that no member can make a response impossible to encode as JSON.
func timestamp(millis int64) *timestamppb.Timestamp {
	const endOfYear9999 = 253402300799000
	return timestamppb.New(time.UnixMilli(min(max(millis, 0), endOfYear9999)))
}

func formatTime(millis int64) string { return timestamp(millis).AsTime().Format(time.RFC3339) }
