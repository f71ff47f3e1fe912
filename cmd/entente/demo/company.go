package demo

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
)

// pairingTimeout limits the invitation and its acceptance.
const pairingTimeout = 30 * time.Second

// company is one side of a demo: a simulator and its agent.
type company struct {
	Site    string `json:"site"`
	Company string `json:"company"`
	// Product is the name of the simulated product: "Jira".
	Product string `json:"product"`
	// Page is the URL of the simulator's own web page.
	Page string `json:"page"`
	// Console is the URL that redirects to a login link. newTour sets it.
	Console string `json:"console"`
	// Socket and File are the paths of the agent's admin socket and of its agent.yaml.
	Socket     string         `json:"socket"`
	File       string         `json:"file"`
	Connection tourConnection `json:"connection"`
	// UserToken is the API credential of a person.
	UserToken string `json:"user_token"`

	// HasTickets is set if tickets are synced, rather than other records.
	HasTickets bool `json:"-"`
	// ReadOnly is set if users cannot create or edit tickets.
	ReadOnly bool `json:"-"`
	// TicketPage is the URL of a ticket's page, without the key at its end.
	TicketPage string `json:"-"`
	// Started is a status, in the system's terms, that means something else than that of a new ticket.
	Started string `json:"-"`

	spec   connectors.Spec
	server *simkit.Server
	terms  simkit.Terms
	// manualWebhook is set if only an administrator can create the system's webhook.
	manualWebhook bool

	dir      string // the agent's data directory
	creds    *credentials.Credentials
	bindings []*binding.Binding
	log      *slog.Logger
	api      *admin.API
}

// companyNames are the display names of the sides.
var companyNames = [2]string{"Acme", "Globex"}

// newCompany starts the named simulator of a side. The first one gets the old tickets.
func newCompany(cfg Config, side int, simulator string) (*company, error) {
	d, spec, err := lookupSimulator(simulator)
	if err != nil {
		return nil, err
	}
	site := string(sites[side])
	return &company{
		Site: site, Company: companyNames[side], Product: spec.Title, UserToken: d.UserAuth.Secret.Reveal(),
		Socket: filepath.Join(cfg.Sockets, site+".sock"), spec: spec, terms: d.Terms, log: cfg.Log.With("part", "agent", "site", site),
		server: simkit.New(d, simkit.Config{Quota: -1, Company: site, OldTickets: [2]int{cfg.OldTickets, 0}[side]}),
	}, nil
}

// enroll creates the keys and the certificate of a company's agent.
func (h *Demo) enroll(s *company) (err error) {
	s.File, s.dir = filepath.Join(h.Dir, s.Site, "agent.yaml"), filepath.Join(h.Dir, s.Site, dataDir)
	s.creds, err = credentials.Issue(s.dir, h.ca, identity.Agent{Site: crdt.Site(s.Site), Name: "main"}, credentials.NewRecovery())
	return err
}

// foundPacts lets Acme invite Globex, and Globex accept. That happens before the agents start, so that
// the demo syncs as soon as its admin sockets respond.
func (h *Demo) foundPacts(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(adminrpc.WithCaller(ctx, adminrpc.Caller{Name: "entente dev", Via: "demo"}), pairingTimeout)
	var running errgroup.Group
	defer func() {
		cancel()
		err = errors.Join(err, running.Wait())
	}()
	var services []*pacts.Service
	for _, s := range h.sides {
		dial := config.Dialer(s.creds.TLSConfig())
		service, err := pacts.Open(pacts.Config{
			Dir: s.dir, Identity: s.creds.Identity(), Log: s.log,
			Hub: pacts.NewHub(func() ([]string, uplink.Dialer) { return []string{h.Hub.Address}, dial }),
		})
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
