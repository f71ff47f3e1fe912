package pacts

import (
	"bytes"
	"context"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// minHashDigits is the shortest prefix by which a proposal can be named.
const minHashDigits = 8

// find returns the replica of a pact that concerns this agent. An empty name means the only one.
func (s *Service) find(name string) (*replica, error) {
	matches := slices.DeleteFunc(s.all(), func(r *replica) bool { return !r.isVisible() || name != "" && name != string(r.name) })
	switch {
	case len(matches) == 1:
		return matches[0], nil
	case findDraft(s, crdt.Pact(name)) != nil:
		return nil, errDraft(findDraft(s, crdt.Pact(name)).Name)
	case name != "":
		return nil, errUnknown(crdt.Pact(name))
	case len(matches) == 0:
		return nil, adminrpc.NotFoundf(codeNoMatch, "this agent has no pact").WithHint("invite a partner, or accept an invitation").WithCommand("entente sync invite, or entente sync accept")
	}
	return nil, adminrpc.NotFoundf(codeNoMatch, "this agent has %d pacts", len(matches)).WithHint("name one of them").WithCommand("entente sync list")
}

// command makes a change that takes effect without the hub, and then tries once to upload it.
func (s *Service) command(ctx context.Context, name string, change func(r *replica, caller string) error) (*replica, error) {
	r, err := s.find(name)
	if err != nil {
		return nil, err
	}
	if err := s.update(r.name, func(r *replica) error { return change(r, adminrpc.CallerFrom(ctx).String()) }); err != nil {
		return nil, err
	}
	s.upload(ctx, r.name)
	return s.replica(r.name), nil
}

// checkChangeable returns an error unless this agent can sign the next version.
func (r *replica) checkChangeable() error {
	switch r.state {
	case adminv1.PactState_PACT_STATE_ACTIVE, adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS:
		return nil
	default:
		return r.stateError("is in the state %q", admin.PactStateName(r.state)).WithHint("look at the sync").WithCommand("entente sync show")
	}
}

// sign sends a version that this agent has signed on the basis of r to the hub, and records action in
// the audit log. If the signature completes a removal, the hub cannot prevent it.
func (s *Service) sign(ctx context.Context, r *replica, e ledger.Entry, action, reason string) (*ledger.Version, error) {
	v, complete, err := signed(r.current(), e)
	if err != nil {
		return nil, refusal(err)
	}
	log := func(r *replica) {
		r.log(adminrpc.CallerFrom(ctx).String(), action, reason, "version", v.Pact.Version, "hash", v.Hash, "changed", r.changedKeys(v))
	}
	m := r.removalIn(v, complete)
	if m.suspends() {
		_, err := s.command(ctx, string(r.name), func(r *replica, _ string) error {
			if err := r.checkChangeable(); err != nil {
				return err
			}
			r.Removal = m
			log(r)
			return nil
		})
		return v, err
	}
	ctx, cancel := context.WithTimeout(ctx, hubTimeout)
	defer cancel()
	hub := r.Hub
	if err := s.appendAt(ctx, hub, r.name, e); err != nil {
		return nil, refusal(err)
	}
	s.observe(r.name, func(r *replica) {
		if log(r); m != nil && !r.Removal.suspends() {
			r.Removal = m
		}
		r.acknowledge(s.linkLocked(hub), []ledger.Entry{e})
	})
	return v, nil
}

// propose signs d as the next version.
func (s *Service) propose(ctx context.Context, r *replica, d ledger.Draft, action, reason string) (*ledger.Version, error) {
	d.Comment = reason
	return s.sign(ctx, r, r.chain.Propose(r.id, d, s.config.Now().UnixMilli()), action, reason)
}

// findChangeable is like find, for a pact whose next version this agent can sign.
func (s *Service) findChangeable(name string) (*replica, error) {
	r, err := s.find(name)
	if err != nil {
		return nil, err
	}
	return r, r.checkChangeable()
}

// ProposePact implements PactService.
func (s *Service) ProposePact(ctx context.Context, req *adminv1.ProposePactRequest) (*adminv1.ProposePactResponse, error) {
	terms, err := parseDocument(req.Document)
	if err != nil {
		return nil, err
	}
	r, err := s.findChangeable(string(terms.Name))
	if err != nil {
		return nil, err
	}
	d, active := r.chain.Draft(terms), r.chain.Active()
	if req.BaseVersion != 0 && req.BaseVersion != active.Pact.Version {
		return nil, r.stateError("has version %d now, and the change is based on version %d", active.Pact.Version, req.BaseVersion).WithHint("repeat the change in the current version")
	}
	same := *d.Pact
	if same.Version = active.Pact.Version; bytes.Equal(same.Encode(), active.Document) {
		return nil, adminrpc.Refusedf(codeUnchanged, "the document has the same terms as version %d of sync %s", same.Version, r.name)
	}
	var v *ledger.Version
	if d.Comment = req.Reason; req.DryRun {
		if v, _, err = signed(r.chain, r.chain.Propose(r.id, d, s.config.Now().UnixMilli())); err != nil {
			return nil, refusal(err)
		}
	} else if v, err = s.propose(ctx, r, d, "sync version proposed", req.Reason); err != nil {
		return nil, err
	}
	return &adminv1.ProposePactResponse{Proposal: r.proposalInfo(r.chain, v), Pact: s.replica(r.name).info(true)}, nil
}

// CheckPactBindings implements PactService.
func (s *Service) CheckPactBindings(_ context.Context, req *adminv1.CheckPactBindingsRequest) (*adminv1.CheckPactBindingsResponse, error) {
	terms, err := parseDocument(req.Document)
	if err != nil {
		return nil, err
	}
	resp := &adminv1.CheckPactBindingsResponse{}
	if s.config.FindMisfits != nil {
		resp.Misfits, err = s.config.FindMisfits(terms)
	}
	return resp, err
}

// findProposal returns the proposal whose hash starts with prefix.
func (r *replica) findProposal(prefix string) (*ledger.Version, error) {
	if len(prefix) < minHashDigits {
		return nil, adminrpc.Invalidf("give at least %d digits of the proposal's hash", minHashDigits)
	}
	matches := lists.Filter(r.current().Proposals, func(v *ledger.Version) bool {
		return strings.HasPrefix(hex.EncodeToString(v.Hash[:]), strings.ToLower(prefix))
	})
	if len(matches) != 1 {
		return nil, adminrpc.NotFoundf(codeNoMatch, "%d open proposals for sync %s match %q", len(matches), r.name, prefix).WithHint("choose one of the open proposals").WithCommand("entente sync show")
	}
	return matches[0], nil
}

// isEndorsed reports whether an agent that is in the pact and not revoked has signed a proposal.
func (r *replica) isEndorsed(v *ledger.Version) bool {
	active := r.chain.Active()
	return active != nil && slices.ContainsFunc(except(active.Agents, r.Revoked), v.SignedBy)
}

// needsAcceptance reports whether a proposal waits for this site's operator.
func (r *replica) needsAcceptance(v *ledger.Version) bool {
	return r.takesPart() && v.Rejection == nil && r.isEndorsed(v) && r.chain.NeedsConsent(v, r.self.Site)
}

// AcceptProposal implements PactService.
func (s *Service) AcceptProposal(ctx context.Context, req *adminv1.AcceptProposalRequest) (*adminv1.AcceptProposalResponse, error) {
	r, err := s.findChangeable(req.Pact)
	if err != nil {
		return nil, err
	}
	v, err := r.findProposal(req.Hash)
	switch {
	case err != nil:
		return nil, err
	case v.Rejection != nil:
		return nil, adminrpc.Refusedf(ledger.ErrRejected.Error(), "%s has rejected proposal %s", v.Rejection.Signer.Site, v.Hash)
	case !r.isEndorsed(v):
		return nil, adminrpc.Refusedf(codeUnconfirmed, "no trusted installation in sync %s has signed proposal %s, so its new keys may be anybody's", r.name, v.Hash).
			WithHint("wait until the inviter's installation has confirmed it")
	case !v.SignedBy(s.self):
		if _, err := s.sign(ctx, r, v.Accept(r.id, s.config.Now().UnixMilli()), "sync version accepted", req.Reason); err != nil {
			return nil, err
		}
	}
	return &adminv1.AcceptProposalResponse{Pact: s.replica(r.name).info(true)}, nil
}

// RejectProposal implements PactService.
func (s *Service) RejectProposal(ctx context.Context, req *adminv1.RejectProposalRequest) (*adminv1.RejectProposalResponse, error) {
	r, err := s.find(req.Pact)
	if err != nil {
		return nil, err
	}
	v, err := r.findProposal(req.Hash)
	if err != nil {
		return nil, err
	}
	if v.Rejection == nil {
		e := r.chain.Reject(r.id, v.Hash, req.Reason, s.config.Now().UnixMilli())
		if _, err := r.current().Apply(e); err != nil {
			return nil, refusal(err)
		}
		if err := s.submit(ctx, r.Hub, r.name, e); err != nil {
			return nil, refusal(err)
		}
		s.audit.RecordCaller(ctx, "sync version rejected", req.Reason, "pact", r.name, "version", v.Pact.Version, "hash", v.Hash)
	}
	return &adminv1.RejectProposalResponse{Pact: s.replica(r.name).info(true)}, nil
}

// LeavePact implements PactService. For a pact that has not started, it withdraws this agent's reply
// and cancels its invitations.
func (s *Service) LeavePact(ctx context.Context, req *adminv1.LeavePactRequest) (*adminv1.LeavePactResponse, error) {
	r, err := s.command(ctx, req.Pact, func(r *replica, caller string) error {
		switch {
		case r.Removal != nil && slices.Contains(r.Removal.Sites, r.self.Site):
			return nil
		case r.takesPart():
			d := r.chain.DraftWithout(r.self.Site)
			d.Comment = req.Reason
			v, _, err := signed(r.chain, r.chain.Propose(r.id, d, r.now))
			if err != nil {
				return refusal(err)
			}
			r.Removal = r.removalIn(v, true)
		case r.Reply == nil && len(r.Invitations) == 0:
			return r.checkChangeable()
		}
		for _, own := range r.Invitations {
			if own.Confirmed != nil {
				r.Withdrawn = append(r.Withdrawn, own.Confirmed.Hash)
			}
		}
		r.withdrawReply()
		r.Invitations = nil
		r.log(caller, "sync left", req.Reason)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &adminv1.LeavePactResponse{Pact: r.info(true)}, nil
}

// RemoveFromPact implements PactService.
func (s *Service) RemoveFromPact(ctx context.Context, req *adminv1.RemoveFromPactRequest) (*adminv1.RemoveFromPactResponse, error) {
	if (len(req.Sites) == 0) == (req.Agent == "") {
		return nil, adminrpc.Invalidf("give either sites or one agent")
	}
	r, err := s.findChangeable(req.Pact)
	if err != nil {
		return nil, err
	}
	d, err := r.draftRemoval(req)
	if err != nil {
		return nil, err
	}
	v, err := s.propose(ctx, r, d, "removal of "+strings.Join(req.Sites, ", ")+req.Agent+" proposed", req.Reason)
	if err != nil {
		return nil, err
	}
	return &adminv1.RemoveFromPactResponse{Proposal: r.proposalInfo(r.chain, v), Pact: s.replica(r.name).info(true)}, nil
}

func (r *replica) draftRemoval(req *adminv1.RemoveFromPactRequest) (ledger.Draft, error) {
	active := r.chain.Active()
	var sites []crdt.Site
	for _, name := range req.Sites {
		switch site := crdt.Site(name); {
		case site == r.self.Site:
			return ledger.Draft{}, adminrpc.Invalidf("%s is this site; use entente sync remove", site)
		case !active.Pact.IsMember(site):
			return ledger.Draft{}, r.stateError("has no member %q", site)
		default:
			sites = append(sites, site)
		}
	}
	d := r.chain.DraftWithout(sites...)
	if req.Agent == "" {
		return d, nil
	}
	i := slices.IndexFunc(d.Agents, func(k ledger.PublicKey) bool { return k.Name() == req.Agent })
	if i < 0 {
		return d, r.stateError("lists no agent %q", req.Agent)
	}
	if site := d.Agents[i].Site; len(active.AgentsOf(site)) == 1 {
		return d, r.stateError("lists no other agent of site %s", site).WithHint("remove that partner, or invite it to replace its keys").WithCommand("invite it with --replace")
	}
	d.Agents = slices.Delete(d.Agents, i, i+1)
	return d, nil
}

// RotatePactKeys implements PactService.
func (s *Service) RotatePactKeys(ctx context.Context, req *adminv1.RotatePactKeysRequest) (*adminv1.RotatePactKeysResponse, error) {
	r, err := s.command(ctx, req.Pact, func(r *replica, caller string) error {
		if err := r.checkChangeable(); err != nil {
			return err
		}
		if r.chain.Active().Pact.Unencrypted {
			return r.stateError("is not encrypted")
		}
		r.log(caller, "sync key rotation requested", req.Reason)
		if err := r.createKey(); err != nil {
			return refusal(err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &adminv1.RotatePactKeysResponse{Pact: r.info(true)}, nil
}

// RestoreTrust implements PactService.
func (s *Service) RestoreTrust(ctx context.Context, req *adminv1.RestoreTrustRequest) (*adminv1.RestoreTrustResponse, error) {
	fingerprint, err := ledger.ParseFingerprint(req.Fingerprint)
	if err != nil {
		return nil, adminrpc.Invalidf("a fingerprint has 64 hexadecimal digits")
	}
	if err := s.link(s.hubOf(req.Pact)).awaitViews(ctx); err != nil {
		return nil, err
	}
	r, err := s.command(ctx, req.Pact, func(r *replica, caller string) error {
		i := slices.IndexFunc(r.Revoked, func(k ledger.PublicKey) bool { return k.Fingerprint() == fingerprint })
		if i < 0 {
			return r.stateError("has no revoked agent with this fingerprint").WithHint("look at the sync").WithCommand("entente sync show")
		}
		key := r.Revoked[i]
		if isCovered(s.linkLocked(r.Hub).revoked, key) { // s.mu is held
			return adminrpc.Refusedf(codeRevoked, "the hub still reports agent %s as revoked", key.Name()).
				WithHint("it must first join the hub again with its recovery key")
		}
		r.Revoked = slices.Delete(r.Revoked, i, i+1)
		r.log(caller, "installation trusted again", req.Reason, "agent", key.Name(), "fingerprint", fingerprint)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &adminv1.RestoreTrustResponse{Pact: r.info(true)}, nil
}

// ErasePact implements PactService. The ledger's versions stay, as the proof of what was agreed.
func (s *Service) ErasePact(ctx context.Context, req *adminv1.ErasePactRequest) (*adminv1.ErasePactResponse, error) {
	if !req.Hub && !req.Local {
		return nil, adminrpc.Invalidf("choose to erase the pact at the hub, locally, or both")
	}
	r, err := s.find(req.Pact)
	if err != nil {
		return nil, err
	}
	if r.takesPart() && r.state != adminv1.PactState_PACT_STATE_LEFT {
		return nil, adminrpc.Refusedf(ledger.ErrNotEnded.Error(), "this agent still takes part in pact %s", r.name).WithHint("leave it first")
	}
	if req.Hub && r.view.Erasure == nil {
		e := r.chain.Erase(r.id, s.config.Now().UnixMilli())
		if _, err := r.chain.Apply(e); err != nil {
			return nil, refusal(err)
		}
		if err := s.submit(ctx, r.Hub, r.name, e); err != nil {
			return nil, refusal(err)
		}
		s.audit.RecordCaller(ctx, "sync erased at the hub", req.Reason, "pact", r.name)
	}
	if req.Local {
		if s.config.EraseData == nil {
			return nil, r.stateError("has no local data in this process")
		}
		if err := s.config.EraseData(ctx, r.name); err != nil {
			return nil, err
		}
		s.audit.RecordCaller(ctx, "local data of the sync erased", req.Reason, "pact", r.name)
		s.observe(r.name, func(r *replica) { r.dismiss(func(p report) bool { return !p.Alarm }) })
	}
	return &adminv1.ErasePactResponse{Pact: s.replica(r.name).info(true)}, nil
}
