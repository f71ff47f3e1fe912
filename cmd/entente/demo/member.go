package demo

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
)

// pairingTimeout limits the invitation and its acceptance.
const pairingTimeout = 30 * time.Second

// member is a site with the keys of its agent.
type member struct {
	site  crdt.Site
	dir   string // the agent's data directory
	creds *credentials.Credentials
	dial  uplink.Dialer
	log   *slog.Logger
}

// newMember creates the keys and the certificate of a site's agent.
func (h *host) newMember(site crdt.Site) (*member, error) {
	m := &member{site: site, dir: filepath.Join(h.Dir, string(site), dataDir), log: h.cfg.Log.With("part", "agent", "site", site)}
	var err error
	if m.creds, err = credentials.Issue(m.dir, h.ca, identity.Agent{Site: site, Name: "main"}, credentials.NewRecovery()); err != nil {
		return nil, err
	}
	m.dial = config.Dialer(m.creds.TLSConfig())
	return m, nil
}

// openPacts opens the pacts in a member's data directory.
func (h *host) openPacts(m *member) (*pacts.Service, error) {
	return pacts.Open(pacts.Config{
		Dir: m.dir, Identity: m.creds.Identity(), Log: m.log,
		Hub: pacts.NewHub(func() ([]string, uplink.Dialer) { return []string{h.HubAddress}, m.dial }),
	})
}

// foundPacts lets Acme invite Globex, and Globex accept. That happens before the agents start, so that
// the demo syncs as soon as its admin sockets respond.
func (h *host) foundPacts(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(adminrpc.WithCaller(ctx, adminrpc.Caller{Name: "entente dev", Via: "demo"}), pairingTimeout)
	var running errgroup.Group
	defer func() {
		cancel()
		err = errors.Join(err, running.Wait())
	}()
	var services []*pacts.Service
	for _, site := range sites {
		service, err := h.openPacts(h.members[site])
		if err != nil {
			return err
		}
		running.Go(func() error { return service.Run(ctx) })
		services = append(services, service)
	}
	for _, p := range h.pacts {
		invitation, err := services[0].CreateInvitation(ctx, &adminv1.CreateInvitationRequest{Site: string(sites[1]), Document: p.Encode()})
		if err != nil {
			return fmt.Errorf("invite %s: %w", sites[1], err)
		}
		if _, err := services[1].AcceptInvitation(ctx, &adminv1.AcceptInvitationRequest{Code: invitation.Code}); err != nil {
			return fmt.Errorf("accept the invitation: %w", err)
		}
	}
	for i, service := range services {
		for active, _ := service.Active(); len(active) < len(h.pacts); active, _ = service.Active() {
			select {
			case <-service.Changed():
			case <-ctx.Done():
				return fmt.Errorf("the pact has not taken effect at %s (%q): %w", sites[i], service.Notices(), ctx.Err())
			}
		}
	}
	return nil
}
