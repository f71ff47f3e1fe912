package pacts

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/lists"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// ListPacts implements PactService.
func (s *Service) ListPacts(_ context.Context, req *adminv1.ListPactsRequest) (*adminv1.ListPactsResponse, error) {
	visible := slices.DeleteFunc(s.all(), func(r *replica) bool { return !r.isVisible() })
	page, next, err := adminrpc.Paginate(req, visible, func(r *replica) string { return string(r.name) })
	if err != nil {
		return nil, err
	}
	resp := &adminv1.ListPactsResponse{NextPageToken: next, Self: agentInfo(s.self)}
	for _, r := range page {
		resp.Pacts = append(resp.Pacts, s.markOutdated(r, r.info(false)))
	}
	return resp, nil
}

// GetPact implements PactService.
func (s *Service) GetPact(_ context.Context, req *adminv1.GetPactRequest) (*adminv1.GetPactResponse, error) {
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
			Message: "the hub has revoked this installation, so this is the last state that it has seen; the members may have removed it since",
		})
	} else if s.config.Hub != nil && !r.isOver() && (l.watchErr != nil || !l.isSynced()) {
		info.Connecting = l.watchErr == nil
		info.Notices = append(info.Notices, &adminv1.PactNotice{
			Code:    string(wire.ReasonHubUnreachable),
			Message: "Entente cannot reach the hub, so proposals and newer versions may be missing; this is retried",
		})
	}
	return info
}

// isVisible reports whether there is anything to show about the pact.
func (r *replica) isVisible() bool {
	return r.state != adminv1.PactState_PACT_STATE_UNSPECIFIED || len(r.notices) > 0
}

func (r *replica) info(withHistory bool) *adminv1.PactInfo {
	info := &adminv1.PactInfo{Name: string(r.name), State: r.state, Hub: r.Hub, UploadPending: r.uploadErr != nil && len(r.uploads(false)) > 0}
	if active := r.chain.Active(); active != nil {
		info.Active = r.describe().version(active)
	}
	if withHistory {
		for _, v := range r.chain.Versions {
			info.History = append(info.History, r.describe().version(v))
		}
	}
	for _, v := range r.current().Proposals {
		info.Proposals = append(info.Proposals, r.proposalInfo(r.chain, v))
	}
	if r.Reply != nil && r.view.Proposal(r.Reply.Hash) != nil { // its hash covers the versions of the view
		info.Proposals = append(info.Proposals, r.proposalInfo(r.view, r.view.Proposal(r.Reply.Hash)))
	}
	for _, inv := range r.openInvitations() {
		info.Invitations = append(info.Invitations, r.describe().invitation(inv))
	}
	if r.keys != nil {
		for _, scope := range lists.SortedKeys(r.keys.Current) {
			k := r.chain.Key(r.keys.Current[scope])
			info.Keys = append(info.Keys, &adminv1.PactKey{Id: k.ID, Scope: string(scope), CreatedAt: timestamp(k.CreatedMillis())})
		}
	}
	for _, n := range r.notices {
		info.Notices = append(info.Notices, &adminv1.PactNotice{Code: n.Code, Subject: n.Subject, Message: n.Message, Alarm: n.Alarm})
	}
	return info
}

// describer converts the entries of a ledger for the admin API.
type describer struct{ revoked []ledger.PublicKey }

func (r *record) describe() describer { return describer{r.Revoked} }

func (d describer) version(v *ledger.Version) *adminv1.PactVersion {
	info := &adminv1.PactVersion{
		Number: v.Pact.Version, Hash: hex.EncodeToString(v.Hash[:]), Document: v.Document, Members: lists.Strings(v.Pact.Members), Agents: d.agents(v.Agents),
		Proposer: string(v.Proposer), ProposedAt: timestamp(v.ProposedMillis), Comment: printable(v.Comment),
	}
	info.Signatures = lists.Map(v.Signatures, d.signature)
	return info
}

// proposalInfo describes v, which is proposed as the next version of l.
func (r *replica) proposalInfo(l *ledger.Ledger, v *ledger.Version) *adminv1.PactVersion {
	info := r.describe().version(v)
	info.Missing, info.NeedsAcceptance = lists.Strings(l.Missing(v)), r.needsAcceptance(v)
	info.Unconfirmed = !l.IsEndorsed(v) || r.isListed() && !r.isEndorsed(v)
	if v.Rejection != nil {
		info.Rejection = &adminv1.PactRejection{Signature: r.describe().signature(v.Rejection.Signature), Reason: printable(v.Rejection.Reason)}
	}
	return info
}

func (d describer) invitation(inv *ledger.Invitation) *adminv1.PactInvitation {
	return &adminv1.PactInvitation{
		Id: hex.EncodeToString(inv.ID[:]), Pact: string(inv.Pact.Name), Site: string(inv.Site), Inviter: d.signature(inv.Signature),
		ExpiresAt: timestamp(inv.ExpiresMillis), Document: inv.Pact.Encode(), Agents: d.agents(inv.Agents), Hash: invitationHash(inv),
		Template: inv.Template,
	}
}

func (d describer) signature(s ledger.Signature) *adminv1.PactSignature {
	return &adminv1.PactSignature{Signer: d.agent(s.Signer), At: timestamp(s.AtMillis)}
}

func (d describer) agents(keys []ledger.PublicKey) []*adminv1.PactAgent {
	return lists.Map(keys, d.agent)
}

func (d describer) agent(key ledger.PublicKey) *adminv1.PactAgent {
	info := agentInfo(key)
	info.Revoked = slices.Contains(d.revoked, key)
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
