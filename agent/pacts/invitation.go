package pacts

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	defaultInvitationTTL = 72 * time.Hour
	maxInvitationTTL     = 30 * 24 * time.Hour
)

// invitation is an open invitation by this agent. Deleting it cancels it: no reply can be confirmed
// without the secret, and the agent cancels each of its invitations at the hub that it has not stored.
type invitation struct {
	Entry  ledger.Entry `json:"entry"`
	Secret [16]byte     `json:"secret"`
	Site   crdt.Site    `json:"site"`
	// Fingerprint is the only one that may reply, if it is set.
	Fingerprint *ledger.Fingerprint `json:"fingerprint,omitempty"`
	// Confirmed is the only reply that this agent has signed. It is stored before it is sent.
	Confirmed *signedVersion `json:"confirmed,omitempty"`
}

func (r *replica) codeOf(own invitation) ledger.Code { return ledger.NewCode(r.self, own.Secret) }

// invitationIndex returns the index of an invitation in r.Invitations, or -1.
func (r *record) invitationIndex(id ledger.InvitationID) int {
	return slices.IndexFunc(r.Invitations, func(own invitation) bool { return ledger.Code{Secret: own.Secret}.ID() == id })
}

// unanswered returns the invitation of this agent to which v replies, or nil if v is rejected or confirmed already.
func (r *record) unanswered(v *ledger.Version) *invitation {
	i := r.invitationIndex(v.Invitation)
	if i < 0 || v.Rejection != nil {
		return nil
	}
	if c := r.Invitations[i].Confirmed; c != nil && c.Hash == v.Hash {
		return nil
	}
	return &r.Invitations[i]
}

func (r *record) deleteInvitation(id ledger.InvitationID) {
	if i := r.invitationIndex(id); i >= 0 {
		r.Invitations = slices.Delete(r.Invitations, i, i+1)
	}
}

// withInvitation returns the chain with only the stored invitation, so that nothing in it comes from
// the hub. inv is nil if the invitation has lapsed, because a version has taken effect since.
func (r *replica) withInvitation(own invitation) (l *ledger.Ledger, inv *ledger.Invitation) {
	l, err := r.chain.Apply(own.Entry)
	if err != nil {
		return nil, nil
	}
	inv, _ = l.InvitationFor(r.codeOf(own)) // nil if this agent has other keys now
	return l, inv
}

// renewInvitations signs this agent's open invitations again after the chain has grown from old, so that their codes keep working.
// That needs an invitation to the terms as they were, and a single new version that this agent has signed and that has changed only
// those terms. Any other invitation lapses.
func renewInvitations(r *replica, old *ledger.Ledger) {
	before, active := old.Active(), r.chain.Active()
	if before == nil || active.Previous != before.Hash || !active.SignedBy(r.self) || !slices.Equal(active.Agents, before.Agents) {
		return
	}
	previous := *r
	previous.chain = old
	for i, own := range r.Invitations {
		_, inv := previous.withInvitation(own)
		if inv == nil || own.Confirmed != nil || r.now > inv.ExpiresMillis {
			continue
		}
		o := offer{site: own.Site, template: inv.Template}
		if d, err := previous.draftOffer(o); err != nil || !bytes.Equal(d.Pact.Encode(), inv.Pact.Encode()) || !slices.Equal(d.Agents, inv.Agents) {
			continue
		}
		if d, err := r.draftOffer(o); err == nil {
			r.Invitations[i].Entry = r.chain.Invite(r.id, r.codeOf(own), d, own.Site, r.now, inv.ExpiresMillis)
			r.log(audit.ByAgent, "invitation renewed", "the terms have changed", "invitation", invitationName(inv.ID), "site", own.Site, "version", d.Pact.Version)
		}
	}
}

// settleInvitations drops the invitations that are over, and confirms or reports each new reply.
func (r *replica) settleInvitations() {
	r.Invitations = slices.DeleteFunc(r.Invitations, func(own invitation) bool {
		if c := own.Confirmed; c != nil {
			if v := r.view.Proposal(c.Hash); hasVersion(r.chain, c.Hash) || v != nil && v.Rejection != nil {
				return true
			}
		}
		_, inv := r.withInvitation(own)
		if inv == nil {
			id := invitationName(r.codeOf(own).ID())
			r.report(codeLapsed, id+" "+string(own.Site), "the invitation of %s has lapsed, because the sync changed first; "+
				"invite it again, or cancel invitation %s to dismiss this notice", own.Site, id)
		}
		return inv == nil
	})
	if r.isOver() {
		r.dismiss(func(p report) bool { return p.Code == codeLapsed })
	}
	for _, v := range r.view.Proposals {
		own := r.unanswered(v)
		if own == nil {
			continue
		}
		if err := r.checkReply(*own, v); err != nil {
			r.raise(codeBadReply, invitationName(v.Invitation)+" "+err.Error(), "a reply to the invitation of %s was refused, because %v. "+
				"Nothing was shared. Ask the side whether it replied; if so, invite it again, and if not, tell the hub's operator", own.Site, err)
			continue
		}
		own.Confirmed = &signedVersion{v.Accept(r.id, r.now), v.Hash, v.Previous}
		_, inv := r.withInvitation(*own)
		key, _ := inv.Invited(v)
		r.log(audit.ByAgent, "invitation reply confirmed", "", "invitation", invitationName(inv.ID), "agent", key.Name(), "fingerprint", key.Fingerprint())
	}
}

// Reasons to refuse a reply. The invited site sees them too.
var (
	errReplyForged      = errors.New("it was not made with the invitation code")
	errReplyTerms       = errors.New("it does not match the invitation")
	errReplyUsed        = errors.New("the invitation was used already")
	errReplyExpired     = errors.New("the invitation has expired")
	errReplyFingerprint = errors.New("its fingerprint is not the expected one")
)

// checkReply returns nil if this agent may sign v, which claims to accept the invitation.
func (r *replica) checkReply(own invitation, v *ledger.Version) error {
	l, inv := r.withInvitation(own)
	if !r.codeOf(own).Authenticates(v) {
		return errReplyForged
	}
	if inv == nil || v.Previous != activeHash(l) || l.InvitationOf(v) == nil {
		return errReplyTerms
	}
	switch key, _ := inv.Invited(v); {
	case own.Confirmed != nil:
		return errReplyUsed
	case r.now > inv.ExpiresMillis:
		return errReplyExpired
	case own.Fingerprint != nil && *own.Fingerprint != key.Fingerprint():
		return errReplyFingerprint
	case l.Active() != nil:
		return nil
	}
	// The reply to a new pact also chooses the ID key.
	founded, err := l.Apply(v.Accept(r.id, r.now))
	if err != nil || founded.Active() == nil {
		return errReplyTerms
	}
	if _, ok := founded.Unwrap(r.id, founded.Keys[0]); !ok {
		return errReplyTerms
	}
	return nil
}

// invitationUploads returns what the hub lacks about this agent's invitations.
func (r *replica) invitationUploads() (entries []ledger.Entry) {
	for _, inv := range r.view.Invitations {
		if inv.Signer == r.self && r.invitationIndex(inv.ID) < 0 {
			entries = append(entries, r.view.Cancel(r.id, inv.ID, r.now))
		}
	}
	for _, own := range r.Invitations {
		if _, inv := r.withInvitation(own); inv != nil && r.now <= inv.ExpiresMillis && r.view.Invitation(inv.ID) == nil {
			entries = append(entries, own.Entry)
		}
		if own.Confirmed != nil && !r.hubHas(*own.Confirmed) {
			entries = append(entries, own.Confirmed.Entry)
		}
	}
	for _, v := range r.view.Proposals { // tell a holder of the code why its reply is refused
		own := r.unanswered(v)
		if own == nil {
			continue
		}
		if err := r.checkReply(*own, v); err != nil && !errors.Is(err, errReplyForged) {
			entries = append(entries, r.chain.Reject(r.id, v.Hash, err.Error(), r.now))
		}
	}
	return entries
}

// invitationName returns the start of an invitation's ID, for display.
func invitationName(id ledger.InvitationID) string { return hex.EncodeToString(id[:6]) }

// invitationHash identifies everything that an invitation offers.
func invitationHash(inv *ledger.Invitation) string {
	return checksum(inv.Entry)
}

// CreateInvitation implements PactService.
func (s *Service) CreateInvitation(ctx context.Context, req *adminv1.CreateInvitationRequest) (*adminv1.CreateInvitationResponse, error) {
	o, err := parseOffer(req)
	if err != nil {
		return nil, err
	}
	if findDraft(s, o.name) != nil && o.terms == nil {
		return nil, errDraft(o.name)
	} else if findDraft(s, o.name) != nil { // its rules would become those of the invited partner
		return nil, errNameTaken("an unfinished setup is named %s", o.name)
	}
	if s.config.CheckInvitation != nil {
		if err := s.config.CheckInvitation(o.name); err != nil {
			return nil, err
		}
	}
	if o.template == "" && s.config.Template != nil {
		o.template = s.config.Template(o.name)
	}
	hubName := req.Hub
	if r := s.replica(o.name); hubName == "" && !isHomeless(r) {
		hubName = r.Hub
	}
	hub, err := s.findHub(ctx, hubName)
	if err != nil {
		return nil, err
	}
	secret := randomSecret()
	code := ledger.NewCode(s.self, [16]byte(secret[:]))
	var inv *ledger.Invitation
	if err := s.update(o.name, func(r *replica) (err error) {
		if r.Hub != hub.name && !isHomeless(r) {
			return r.stateError("is on hub %s", hubLabel(r.Hub)).WithHint("give a new sync another name, or use the server that this one has").WithCommand("leave out --hub")
		} else if r.Hub != hub.name {
			hub.adopt(r)
		}
		inv, err = r.invite(o, code)
		return err
	}); err != nil {
		return nil, err
	}
	if err := s.submit(ctx, hub.name, o.name, inv.Entry); err != nil {
		s.observe(o.name, func(r *replica) { r.deleteInvitation(inv.ID) })
		if isNameTaken(err) && s.replica(o.name).chain.Active() == nil {
			return nil, errNameTaken("the hub has another sync named %s", o.name)
		}
		return nil, refusal(err)
	}
	resp := &adminv1.CreateInvitationResponse{Code: code.Text(), Invitation: s.replica(o.name).invitationInfo(inv)}
	if s.config.OwnHub != nil && hub.name == "" {
		if err := addToken(ctx, s.config.OwnHub, o, resp); err != nil {
			s.observe(o.name, func(r *replica) { r.deleteInvitation(inv.ID) })
			return nil, err
		}
	}
	caller := adminrpc.CallerFrom(ctx).String()
	s.observe(o.name, func(r *replica) {
		r.log(caller, "invitation created", req.Reason, "invitation", invitationName(inv.ID), "site", o.site, "version", inv.Pact.Version,
			"expires", formatTime(inv.ExpiresMillis), "fingerprint", req.Fingerprint)
		r.dismiss(func(p report) bool { return p.Code == codeLapsed && strings.HasSuffix(p.Subject, " "+string(o.site)) })
		if o.replace {
			for _, key := range r.chain.Active().AgentsOf(o.site) {
				r.revoke(key, caller, req.Reason)
			}
		}
	})
	return resp, nil
}

// invite stores a new invitation.
func (r *replica) invite(o offer, code ledger.Code) (*ledger.Invitation, error) {
	d, err := r.draftOffer(o)
	if err != nil {
		return nil, err
	}
	r.Invitations = slices.DeleteFunc(r.Invitations, func(own invitation) bool {
		_, inv := r.withInvitation(own)
		return own.Site == o.site && own.Confirmed == nil && (inv == nil || r.now > inv.ExpiresMillis)
	})
	open := len(r.Invitations)
	for _, inv := range r.current().Invitations {
		if inv.Signer.Site == r.self.Site && inv.Signer != r.self {
			open++
		}
	}
	if open >= ledger.MaxPending {
		return nil, r.stateError("has %d open invitations by your side", open).WithHint("cancel one first")
	}
	own := invitation{Secret: code.Secret, Site: o.site, Fingerprint: o.fingerprint}
	own.Entry = r.chain.Invite(r.id, code, d, o.site, r.now, r.now+o.ttl.Milliseconds())
	l, err := r.chain.Apply(own.Entry)
	if err != nil {
		return nil, refusal(err)
	}
	r.Invitations = append(r.Invitations, own)
	return l.Invitation(code.ID()), nil
}

// draftOffer returns the version that an invitation offers, without the invited agent.
func (r *replica) draftOffer(o offer) (ledger.Draft, error) {
	members, terms := []crdt.Site{r.self.Site, o.site}, o.terms
	active := r.chain.Active()
	switch {
	case terms != nil && r.isOver():
		return ledger.Draft{}, errNameTaken("your side no longer takes part in sync %s, and a name cannot be used again", r.name)
	case active != nil || r.Reply != nil:
		if err := r.checkChangeable(); err != nil {
			return ledger.Draft{}, err
		}
		if members = append(slices.Clone(active.Pact.Members), o.site); terms == nil {
			terms = active.Pact
		}
	case terms == nil:
		return ledger.Draft{}, errUnknown(r.name)
	case o.site == r.self.Site:
		return ledger.Draft{}, adminrpc.Invalidf("a new sync needs another side than %s", o.site)
	}
	if extra := except(terms.Members, members); len(extra) > 0 {
		return ledger.Draft{}, adminrpc.Invalidf("the document lists %s, which is neither a member nor invited; correct members in the document, and invite one side at a time", extra[0])
	}
	switch isMember := active != nil && active.Pact.IsMember(o.site); {
	case o.replace && !isMember:
		return ledger.Draft{}, r.stateError("has no member %s whose keys could be replaced", o.site)
	case !o.replace && isMember && o.site != r.self.Site:
		return ledger.Draft{}, r.stateError("has the member %s already", o.site).WithHint("it can invite a further installation itself, or replace its keys").WithCommand("after it has run entente agent init --rekey, invite it with --replace")
	}
	next := *terms
	next.Members = lists.SortedSet(members)
	d := r.chain.Draft(&next)
	d.Template = o.template
	if active == nil {
		d.Agents = []ledger.PublicKey{r.self}
	} else if o.replace {
		d.Agents = except(d.Agents, active.AgentsOf(o.site))
	}
	return d, nil
}

// CancelInvitation implements PactService. It takes effect at once, even if the hub is unreachable.
// If this agent has confirmed a reply, it withdraws that too, which binds the others once the hub has it.
// If no open invitation matches, it dismisses the notices of the lapsed ones that do, and the response
// has no invitation.
func (s *Service) CancelInvitation(ctx context.Context, req *adminv1.CancelInvitationRequest) (*adminv1.CancelInvitationResponse, error) {
	resp := &adminv1.CancelInvitationResponse{}
	_, err := s.command(ctx, req.Pact, func(r *replica, caller string) error {
		matches := slices.DeleteFunc(r.openInvitations(), func(inv *ledger.Invitation) bool {
			return req.Id == "" && inv.Signer != r.self || !strings.HasPrefix(hex.EncodeToString(inv.ID[:]), strings.ToLower(req.Id))
		})
		isLapsed := func(p report) bool {
			return p.Code == codeLapsed && strings.HasPrefix(p.Subject, strings.ToLower(req.Id))
		}
		if len(matches) == 0 && r.dismiss(isLapsed) {
			return nil
		}
		if err := r.checkUnused(req.Id); len(matches) == 0 && err != nil {
			return err
		}
		if len(matches) != 1 {
			return adminrpc.NotFoundf(codeNoMatch, "%d open invitations to sync %s match", len(matches), r.name).WithHint("choose one of the open invitations").WithCommand("entente sync show")
		}
		inv := matches[0]
		if inv.Signer != r.self {
			return r.stateError("has this invitation from installation %s", inv.Signer.Name()).WithHint("cancel it on that installation, which has its secret")
		}
		resp.Invitation = r.invitationInfo(inv)
		if c := r.Invitations[r.invitationIndex(inv.ID)].Confirmed; c != nil {
			r.Withdrawn = append(r.Withdrawn, c.Hash)
		}
		r.deleteInvitation(inv.ID)
		r.log(caller, "invitation canceled", req.Reason, "invitation", invitationName(inv.ID), "site", inv.Site)
		return nil
	})
	if site := crdt.Site(resp.Invitation.GetSite()); site != "" && s.config.OwnHub != nil && !hasInvitation(s.all(), site) {
		if err := s.config.OwnHub.Withdraw(ctx, site); err != nil {
			s.config.Log.Warn("the code of a canceled invitation admits to the hub until it expires, but to no pact", "site", site, "error", err)
		}
	}
	return resp, err
}

// checkUnused returns an error if an agent is in the pact through an invitation whose ID starts with
// prefix, and which this agent has signed for.
func (r *replica) checkUnused(prefix string) error {
	for _, v := range slices.Backward(r.chain.Versions) {
		key, active := v.Signatures[0].Signer, r.chain.Active()
		if v.Invitation != (ledger.InvitationID{}) && strings.HasPrefix(hex.EncodeToString(v.Invitation[:]), strings.ToLower(prefix)) &&
			key != r.self && v.SignedBy(r.self) && r.takesPart() && active.Lists(key) {
			return r.stateError("has no such open invitation: invitation %s took effect in version %d, and installation %s has joined", invitationName(v.Invitation), v.Pact.Version, key.Name()).
				WithHint("to take it out again, remove it from the sync").WithCommand("%s", removeCommand(active, key))
		}
	}
	return nil
}

// openInvitations returns this agent's invitations, and then those of the other agents in the pact.
func (r *replica) openInvitations() (all []*ledger.Invitation) {
	for _, own := range r.Invitations {
		if _, inv := r.withInvitation(own); inv != nil {
			all = append(all, inv)
		}
	}
	for _, inv := range r.current().Invitations {
		if inv.Signer != r.self {
			all = append(all, inv)
		}
	}
	return all
}
