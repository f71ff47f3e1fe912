package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sandbox"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// SandboxDemo is two companies that each use a sandbox system. Create it with Open, call Run once,
// and then Close.
type SandboxDemo struct {
	*host
	Sides []*Side
}

// Side is one company of a SandboxDemo.
type Side struct {
	company
	Sandbox *sandbox.Server
	URL     string // of the ticket system
	Token   string // API token of the company's first user
	Socket  string // of the agent's admin API
}

// Admin returns a client for the agent's socket.
func (s *Side) Admin() *admin.API { return admin.NewClient(s.Socket) }

// Open starts the hub and two sandboxes with initial tickets. Run starts the agents.
func Open(ctx context.Context, cfg Config) (*SandboxDemo, error) {
	text, p, err := loadPact()
	if err != nil {
		return nil, err
	}
	if cfg.editPact != nil {
		cfg.editPact(p)
	}
	h, err := openHost(ctx, cfg, p)
	if err != nil {
		return nil, err
	}
	demo := &SandboxDemo{host: h}
	if err := os.WriteFile(filepath.Join(demo.Dir, pactFile), text, 0o600); err != nil {
		return nil, errors.Join(err, demo.Close())
	}
	for i, c := range []company{acme(), globex()} {
		if err := demo.openSandbox(c, cfg.Ports.system(i)); err != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w", c.name, err), demo.Close())
		}
	}
	demo.page.Comments = true
	demo.page.Gap = &tourGap{Site: string(sites[0]), Value: "Urgent", MapsTo: "high"}
	if err := demo.serveTour(true, "Open a ticket by its title, and add an internal comment. It is not synced."); err != nil {
		return nil, errors.Join(err, demo.Close())
	}
	return demo, nil
}

// openSandbox starts one company's sandbox and opens its agent.
func (demo *SandboxDemo) openSandbox(c company, port int) error {
	s := &Side{company: c, Socket: demo.socket(c.site)}
	account, err := randomToken()
	if err != nil {
		return err
	}
	if s.Token, err = randomToken(); err != nil {
		return err
	}
	s.Sandbox = sandbox.New(sandbox.Config{
		Company: c.name, Vocabulary: c.vocabulary, Token: connectors.NewSecret(account),
		UserTokens: map[string]string{s.Token: c.users[0]}, Users: c.users,
	})
	if err := addSeeds(s.Sandbox, c, c.seeds); err != nil {
		return err
	}
	if s.URL, err = demo.serve(port, s.Sandbox); err != nil {
		return err
	}
	text, err := readBinding(s.bindingFile, demo.pacts[0])
	if err != nil {
		return err
	}
	if err := demo.writeBinding(s.site, s.bindingFile, text); err != nil {
		return err
	}
	demo.Sides = append(demo.Sides, s)
	return demo.openSide(s.site, &tourSide{
		Product: "Sandbox " + c.system, Page: s.URL + "/", TicketPage: s.URL + "/tickets/", UserToken: s.Token, Started: c.started,
		Use: func(f func(simkit.Tracker)) { f(sandboxTracker{s}) },
		Connection: tourConnection{
			Name: c.system, Connector: sandbox.Spec().Name, URL: s.URL, Method: string(connectors.AuthToken), Secret: account,
			Options: map[string]string{"vocabulary": c.vocabulary.Name},
		},
	}, nil)
}
