package pacts

import (
	"cmp"
	"context"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/wire"
)

// Each pact is on one hub. Only that hub gets its entries, and only that hub's views and revocations
// count. A pact stays at the hub at which it began. The agent stores its own name for that hub, so that
// it finds it again without asking every hub.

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

// linkWithID returns the hub that has reported the given ID. It returns nil if no hub has, or if several claim
// that ID. s.mu must be held.
func (s *Service) linkWithID(id string) (found *link) {
	for _, l := range s.links {
		if id == "" || l.id != id {
			continue
		}
		if found != nil {
			return nil
		}
		found = l
	}
	return found
}

// findHub returns the hub that an operator has named, once it has sent its views. "" means the first.
func (s *Service) findHub(ctx context.Context, name string) (*link, error) {
	if name == admin.FirstHub {
		name = ""
	}
	if name != "" && s.clients()[name] == nil {
		return nil, adminrpc.NotFoundf(codeHubUnknown, "Entente has not joined a hub named %q", name).
			WithHint("ask the operator of that hub for a token, with which the person who runs Entente joins it")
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

// adopt makes l the hub of a pact. Service.mu must be held.
func (l *link) adopt(r *replica) {
	r.Hub, r.HubID, r.uploadErr = l.name, l.id, nil
	view := l.viewOf(r.name)
	r.setView(view.Ledger, view.invalid)
	r.hasView = l.views != nil
}

// show passes on what the hub shows of a pact. Another hub than the pact's own can only supply a pact that
// the agent lacks. Service.mu must be held.
func (l *link) show(r *replica) {
	switch view := l.viewOf(r.name); {
	case r.Hub == l.name:
		r.setView(view.Ledger, view.invalid)
	case isHomeless(r):
		if view.HasListed(r.self) || len(r.view.Entries()) == 0 && len(view.Entries()) > 0 {
			l.adopt(r)
		}
	}
}

// reconcile derives the consequences of a change. It also finds the pact's hub if its name in the agent's
// file has changed, or if it has become the first hub. s.mu must be held.
func (s *Service) reconcile(r *replica) {
	if s.following && r.Hub != "" && s.linkLocked(r.Hub).client == nil {
		if l := s.linkWithID(r.HubID); l != nil {
			r.log(audit.ByAgent, "hub renamed", "", "from", hubLabel(r.Hub), "to", hubLabel(l.name), "hub_id", l.id)
			l.adopt(r)
		}
	}
	inherit(r, s.config.Former)
	r.reconcile(s.linkLocked(r.Hub).revoked)
}
