package pacts

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// Each pact is on one hub. Only that hub gets its entries, and only that hub's views and revocations
// count. A pact stays at the hub of its invitation until a version names another hub by its ID. The
// agent then stores its own name for that hub, so that it finds it again without asking every hub.

const hintJoin = "ask the operator of that hub for a token, with which the person who runs Entente joins it"

// link is the service's state of one hub. Service.mu guards the fields that change.
type link struct {
	service *Service
	name    string        // in the agent's file; "" for the first hub
	synced  chan struct{} // see Service.Synced
	wake    chan struct{} // there may be something to upload

	client   Hub                   // nil if the agent's file has no such hub
	id       string                // as reported by the hub; "" before that
	views    map[crdt.Pact]hubView // nil before the first update
	revoked  []wire.Revocation     // as last reported by the hub
	watchErr error                 // why the last watch ended, or nil while one is running
	cutOff   bool                  // the hub has refused this agent as revoked, and has sent nothing since
}

// hubView has the valid entries that a hub shows of a pact, and the error of the first invalid one.
type hubView struct {
	*ledger.Ledger
	invalid error
}

func (l *link) viewOf(name crdt.Pact) hubView {
	if view, shown := l.views[name]; shown {
		return view
	}
	return hubView{Ledger: ledger.New(name)}
}

func (l *link) isSynced() bool {
	select {
	case <-l.synced:
		return true
	default:
		return false
	}
}

// hubLabel returns the name of a hub for display.
func hubLabel(name string) string { return cmp.Or(name, admin.FirstHub) }

func (s *Service) link(name string) *link {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.linkLocked(name)
}

// linkLocked returns the link with the given name, which it creates if necessary.
func (s *Service) linkLocked(name string) *link {
	if s.links[name] == nil {
		s.links[name] = &link{service: s, name: name, synced: make(chan struct{}), wake: make(chan struct{}, 1)}
	}
	return s.links[name]
}

// hubOf returns the name of the hub of the pact that find returns, or "".
func (s *Service) hubOf(name string) string {
	if r, err := s.find(name); err == nil {
		return r.Hub
	}
	return ""
}

// clients returns the client of each hub in the agent's file, by name.
func (s *Service) clients() map[string]Hub {
	s.mu.Lock()
	defer s.mu.Unlock()
	clients := map[string]Hub{}
	for name, l := range s.links {
		if l.client != nil {
			clients[name] = l.client
		}
	}
	return clients
}

// hubNames returns the names of the hubs by their IDs. It leaves out an ID that two hubs claim. s.mu must
// be held.
func (s *Service) hubNames() map[string]string {
	names, taken := map[string]string{}, map[string]bool{"": true}
	for _, l := range s.links {
		if delete(names, l.id); !taken[l.id] {
			names[l.id], taken[l.id] = l.name, true
		}
	}
	return names
}

// findHub returns the hub that an operator has named, once it has sent its views. "" means the first.
func (s *Service) findHub(ctx context.Context, name string) (*link, error) {
	if name == admin.FirstHub {
		name = ""
	}
	if name != "" && s.clients()[name] == nil {
		return nil, adminrpc.NotFoundf(codeHubUnknown, "Entente has not joined a hub named %q", name).WithHint("%s", hintJoin)
	}
	l := s.link(name)
	return l, l.awaitViews(ctx)
}

func (s *Service) appendAt(ctx context.Context, hub string, name crdt.Pact, entries ...ledger.Entry) error {
	client := s.clients()[hub]
	if client == nil {
		return wire.Errorf(wire.ReasonHubUnreachable, "Entente's configuration has no hub %s", hubLabel(hub))
	}
	return client.Append(ctx, name, entries...)
}

// findInvitationAtHubs asks all hubs at once, so that one that is down does not delay the answer. If none
// has the invitation, it prefers an error other than wire.ReasonInviteUnknown.
func (s *Service) findInvitationAtHubs(ctx context.Context, id ledger.InvitationID) (_ *link, _ crdt.Pact, err error) {
	type answer struct {
		hub  string
		name crdt.Pact
		err  error
	}
	clients := s.clients()
	answers := make(chan answer, len(clients))
	for hub, client := range clients {
		go func() {
			name, err := client.FindInvitation(ctx, id)
			answers <- answer{hub, name, err}
		}()
	}
	err = wire.Errorf(wire.ReasonInviteUnknown, "no hub has the invitation")
	for range clients {
		if a := <-answers; a.err == nil {
			return s.link(a.hub), a.name, nil
		} else if wire.ReasonOf(a.err) != wire.ReasonInviteUnknown {
			err = a.err
		}
	}
	return nil, "", err
}

// isHomeless reports whether nothing ties the pact's name to a hub yet.
func isHomeless(r *replica) bool {
	return r.chain.Active() == nil && r.Reply == nil && len(r.Invitations) == 0
}

// awaitsHub reports whether the pact has moved to a hub for which the agent has no name yet.
func awaitsHub(r *replica) bool {
	v := r.chain.Active()
	return v != nil && v.Pact.Hub != "" && v.Pact.Hub != r.HubID
}

// adopt makes l the hub of a pact. Service.mu must be held.
func (l *link) adopt(r *replica) {
	r.Hub, r.HubID, r.uploadErr = l.name, l.id, nil
	view := l.viewOf(r.name)
	r.setView(view.Ledger, view.invalid)
	r.hasView = l.views != nil
}

// show passes on what the hub shows of a pact. Another hub than the pact's own can only supply a pact that
// the agent lacks, or the versions that have moved the pact there, in case the old hub is gone. Service.mu
// must be held.
func (l *link) show(r *replica) {
	switch view := l.viewOf(r.name); {
	case r.Hub == l.name:
		r.setView(view.Ledger, view.invalid)
	case isHomeless(r):
		if view.HasListed(r.self) || len(r.view.Entries()) == 0 && len(view.Entries()) > 0 {
			l.adopt(r)
		}
	case hasVersion(view.Ledger, activeHash(r.chain)) && view.Active().Pact.Hub == l.id && l.id != "":
		next, _ := applyValid(r.chain, view.Lacking(r.chain)) // adopt reports an invalid entry
		r.advance(next)
	}
}

// reconcile follows the pact to its hub, and derives the consequences of a change. It also finds a hub
// whose name in the agent's file has changed. s.mu must be held.
func (s *Service) reconcile(r *replica) {
	r.hubNames = s.hubNames()
	for awaitsHub(r) || s.following && r.Hub != "" && s.linkLocked(r.Hub).client == nil {
		id := r.HubID
		if awaitsHub(r) {
			id = r.chain.Active().Pact.Hub
		}
		name, joined := r.hubNames[id]
		if !joined {
			break
		}
		r.log(audit.ByAgent, "sync moved", "", "from", hubLabel(r.Hub), "to", hubLabel(name), "hub_id", id)
		s.links[name].adopt(r)
	}
	inherit(r, s.config.Former)
	r.reconcile(s.linkLocked(r.Hub).revoked)
}

// describeMove returns the end of the notice about a proposal with the given terms.
func describeMove(r *replica, terms *pact.Pact) string {
	switch name, joined := r.hubNames[terms.Hub]; {
	case terms.Hub == r.chain.Active().Pact.Hub:
		return ""
	case joined:
		return ". It moves the sync to hub " + hubLabel(name)
	}
	return fmt.Sprintf(". It moves the sync to hub %s, which Entente has not joined or cannot reach; %s", terms.Hub, hintJoin)
}

// moveTarget returns the ID of the hub to which an operator wants to move a pact.
func (s *Service) moveTarget(ctx context.Context, r *replica, hub string) (string, error) {
	l, err := s.findHub(ctx, hub)
	if err != nil {
		return "", err
	}
	if l.name == r.Hub {
		return "", adminrpc.Refusedf(codeUnchanged, "sync %s is on hub %s already", r.name, hubLabel(r.Hub))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return l.id, nil
}

// checkMove returns an error if terms move the pact to a hub that this agent has not joined, or that
// cannot take the pact now. Every signer checks this, because a move cannot be taken back.
//
// A pact cannot return to a hub that it has left. That hub may still hold ops that no member read from its feed.
// Their authors published them again at the next hub, where they got other origins. The old hub would
// therefore treat later edits as concurrent with those ops, and a conflict policy could restore an old value.
func (s *Service) checkMove(ctx context.Context, r *replica, terms *pact.Pact) error {
	if terms.Hub == r.chain.Active().Pact.Hub {
		return nil
	}
	s.mu.Lock()
	name, joined := s.hubNames()[terms.Hub]
	client, view := s.linkLocked(name).client, s.linkLocked(name).viewOf(r.name)
	s.mu.Unlock()
	if !joined {
		return adminrpc.Refusedf(codeHubUnknown, "version %d moves sync %s to hub %s, which Entente has not joined or cannot reach; nothing was signed",
			terms.Version, r.name, terms.Hub).WithHint("%s; then try again", hintJoin)
	}
	ctx, cancel := context.WithTimeout(ctx, hubTimeout)
	defer cancel()
	reason, err := client.Refusal(ctx, r.name)
	switch {
	case err != nil:
		return adminrpc.Unavailablef(string(wire.ReasonHubUnreachable), "hub %s cannot take sync %s now, so nothing was signed: %s",
			hubLabel(name), r.name, printable(err.Error())).WithHint("see entente status, and try again")
	case slices.ContainsFunc(view.Versions, func(v *ledger.Version) bool { return hasVersion(r.chain, v.Hash) }):
		return adminrpc.Refusedf(codeHubUsed, "sync %s has been on hub %s before, and cannot return to it; nothing was signed", r.name, hubLabel(name)).
			WithHint("choose a hub that has never had the sync")
	case reason != wire.ReasonPactUnknown || len(view.Entries()) > 0:
		return adminrpc.Refusedf(codeNameTaken, "hub %s has another sync named %s; nothing was signed", hubLabel(name), r.name).
			WithHint("choose another hub")
	}
	return nil
}
