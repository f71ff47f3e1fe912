package pacts

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// reply is this agent's acceptance of an invitation.
type reply struct {
	signedVersion
	Invitation ledger.InvitationID `json:"invitation"`
	Inviter    string              `json:"inviter"` // "site/agent"
}

// withdrawReply gives up the pending reply, if there is one.
func (r *record) withdrawReply() {
	if r.Reply != nil {
		r.Withdrawn, r.Reply = append(r.Withdrawn, r.Reply.Hash), nil
	}
}

// isReplyCurrent reports whether the pending reply answers an open invitation as it is now. The inviter renews an invitation after a
// change of the terms, and a reply to the earlier terms does not count for the new ones.
func isReplyCurrent(r *replica) bool {
	if r.Reply == nil || r.view.Invitation(r.Reply.Invitation) == nil {
		return false
	}
	return r.view.Active() == nil || r.view.Active().Hash == r.Reply.Previous
}

// replyUploads returns what the hub lacks about this agent's replies.
func (r *replica) replyUploads() (entries []ledger.Entry) {
	if isReplyCurrent(r) && !r.hubHas(r.Reply.signedVersion) {
		entries = append(entries, r.Reply.Entry)
	}
	for _, v := range r.view.Proposals {
		if v.Rejection == nil && slices.Contains(r.Withdrawn, v.Hash) {
			entries = append(entries, r.view.Reject(r.id, v.Hash, "withdrawn", r.now))
		}
	}
	return entries
}

// findInvitation returns the pact whose view has the invitation of a code.
func (s *Service) findInvitation(ctx context.Context, text string) (crdt.Pact, ledger.Code, error) {
	code, err := s.opened.resolve(text)
	if err != nil {
		return "", code, err
	}
	for _, r := range s.all() {
		if r.view.Invitation(code.ID()) != nil {
			return r.name, code, nil
		}
		if r.takesPart() && slices.ContainsFunc(r.chain.Versions, func(v *ledger.Version) bool {
			return v.Invitation == code.ID() && v.Signatures[0].Signer == r.self
		}) {
			return "", code, adminrpc.Refusedf(codeAccepted, "Entente has already joined sync %s with this code", r.name)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, hubTimeout)
	defer cancel()
	hub, name, err := s.findInvitationAtHubs(ctx, code.ID())
	if wire.ReasonOf(err) == wire.ReasonInviteUnknown {
		return "", code, adminrpc.NotFoundf(string(wire.ReasonInviteUnknown),
			"the hub has no such invitation: it was used or canceled, has expired, or the sync has changed; ask for a new code").
			WithHint("if the sync is on another sync server, first join that server").WithCommand("entente agent join")
	}
	if err != nil {
		return "", code, refusal(err)
	}
	if !s.await(ctx, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return hub.viewOf(name).Invitation(code.ID()) != nil
	}) {
		return "", code, refusal(wire.Errorf(wire.ReasonHubUnreachable, "the hub has not sent the invitation"))
	}
	s.observe(name, func(r *replica) {
		if isHomeless(r) {
			hub.adopt(r)
		}
		hub.show(r)
	})
	if r := s.replica(name); r.Hub != hub.name {
		return "", code, adminrpc.Refusedf(codeNameTaken, "Entente has another sync named %s, on hub %s", name, hubLabel(r.Hub)).
			WithHint("ask the inviter to give the new sync another name")
	}
	return name, code, nil
}

// checkInvitation returns the invitation of a code if this agent can accept it. fingerprint is the
// inviter's, or empty.
func (r *replica) checkInvitation(code ledger.Code, fingerprint string, now time.Time) (*ledger.Invitation, error) {
	expected, err := parseFingerprint(fingerprint)
	if err != nil {
		return nil, err
	}
	inv, err := r.view.InvitationFor(code)
	if err != nil {
		return nil, refusal(err)
	}
	usedByOther := func(v *ledger.Version) bool {
		return v.Invitation == inv.ID && v.SignedBy(inv.Signer) && !v.SignedBy(r.self)
	}
	switch {
	case expected != nil && *expected != inv.Signer.Fingerprint():
		return nil, adminrpc.Refusedf(codeFingerprint, "the inviter %s has the fingerprint %s, not the expected one", inv.Signer.Name(), inv.Signer.Fingerprint()).
			WithHint("do not accept; ask the inviter for its code and fingerprint again")
	case inv.Site != r.self.Site:
		return nil, refusal(wire.Errorf(wire.ReasonInviteWrongSite, "the invitation is for %s, and you are %s", inv.Site, r.self.Site))
	case now.UnixMilli() > inv.ExpiresMillis:
		return nil, refusal(wire.Errorf(wire.ReasonInviteExpired, "the invitation expired at %s", formatTime(inv.ExpiresMillis)))
	case slices.ContainsFunc(r.view.Proposals, usedByOther):
		return nil, adminrpc.Refusedf(codeUsed, "another installation has used the invitation").WithHint("tell the inviter, who can still reject it, and ask for a new code")
	case r.chain.Active() != nil && !r.isInStep():
		return nil, refusal(wire.Errorf(wire.ReasonLedgerFork, "the invitation does not follow the versions of sync %s that Entente has stored", r.name))
	case r.isListed():
		return nil, r.stateError("lists Entente already")
	case slices.ContainsFunc(inv.Agents, func(k ledger.PublicKey) bool { return k.Name() == r.self.Name() }):
		return nil, r.stateError("lists other keys for %s", r.self.Name()).WithHint("ask for an invitation that replaces them")
	}
	if err := r.view.Active().CheckAgents(append(slices.Clone(inv.Agents), r.self)); err != nil {
		return nil, refusal(err)
	}
	return inv, nil
}

// PreviewInvitation implements PactService.
func (s *Service) PreviewInvitation(ctx context.Context, req *adminv1.PreviewInvitationRequest) (*adminv1.PreviewInvitationResponse, error) {
	name, code, err := s.findInvitation(ctx, req.Code)
	if err != nil {
		return nil, err
	}
	r := s.replica(name)
	inv, err := r.checkInvitation(code, req.Fingerprint, s.config.Now())
	if err != nil {
		return nil, err
	}
	return &adminv1.PreviewInvitationResponse{Invitation: r.invitationInfo(inv), Self: agentInfo(s.self)}, nil
}

// AcceptInvitation implements PactService. Accepting a pending invitation again changes nothing.
func (s *Service) AcceptInvitation(ctx context.Context, req *adminv1.AcceptInvitationRequest) (*adminv1.AcceptInvitationResponse, error) {
	name, code, err := s.findInvitation(ctx, req.Code)
	if err != nil {
		return nil, err
	}
	var entry ledger.Entry
	if err := s.update(name, func(r *replica) error {
		inv, err := r.checkInvitation(code, req.Fingerprint, time.UnixMilli(r.now))
		if err != nil {
			return err
		}
		if !strings.HasPrefix(invitationHash(inv), strings.ToLower(req.Hash)) {
			return adminrpc.Refusedf(adminrpc.CodeStale, "the invitation is not the one that was previewed").WithHint("review it again")
		}
		if !isReplyCurrent(r) || r.Reply.Invitation != inv.ID {
			if err := r.reply(code, inv); err != nil {
				return refusal(err)
			}
			r.log(adminrpc.CallerFrom(ctx).String(), "invitation accepted", req.Reason, "invitation", invitationName(inv.ID),
				"inviter", inv.Signer.Name(), "fingerprint", inv.Signer.Fingerprint(), "version", inv.Pact.Version, "hash", r.Reply.Hash)
		}
		entry = r.Reply.Entry
		return nil
	}); err != nil {
		return nil, err
	}
	if err := s.submit(ctx, s.replica(name).Hub, name, entry); isRefusal(err) {
		s.observe(name, (*replica).withdrawReply)
		if errors.Is(err, ledger.ErrSignature) { // the invitation that the reply depends on is gone
			err = wire.Errorf(wire.ReasonInviteUnknown, "the invitation was canceled")
		}
		return nil, refusal(err)
	} else if err != nil { // the reply stays pending, and is uploaded later
		s.observe(name, func(r *replica) { r.uploadErr = err })
	}
	s.opened.forget(code)
	return &adminv1.AcceptInvitationResponse{Pact: s.replica(name).info(true)}, nil
}

// reply signs the version that an invitation offers.
func (r *replica) reply(code ledger.Code, inv *ledger.Invitation) error {
	e, err := r.view.Reply(r.id, code, randomSecret(), r.now)
	if err != nil {
		return err
	}
	v, _, err := signed(r.view, e)
	if err != nil {
		return err
	}
	r.withdrawReply()
	r.Reply = &reply{signedVersion: signedVersion{e, v.Hash, v.Previous}, Invitation: inv.ID, Inviter: inv.Signer.Name()}
	return nil
}
