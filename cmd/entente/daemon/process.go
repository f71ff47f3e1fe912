package daemon

import (
	"context"
	"net"
	"os/user"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/health/notify"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/agent/setup"
	"github.com/entente-sync/entente/cmd/entente/console/access"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Options configures [Open].
type Options struct {
	// File is the path of agent.yaml.
	File    string
	Runtime config.Runtime
	// TakeOver resumes work after another copy of the agent took over.
	TakeOver bool
	// Paused starts all systems paused.
	Paused bool
	// WebhookListener, if set, is already bound to the address in webhooks.listen.
	WebhookListener net.Listener
	// OwnHub is nil if the agent's first hub runs elsewhere.
	OwnHub OwnHub
	// Problems returns what the caller's Tasks have found. It may be nil.
	Problems func() []*adminv1.Problem
	// Tasks start once the store is open and the admin socket listens. An error stops the agent.
	Tasks []func(context.Context) error
	// Started is as in agent.SupervisorConfig.
	Started func([]*pact.Pact)
}

// Process is an agent that is ready to run.
type Process struct {
	// File is the absolute path of agent.yaml.
	File string
	// Runtime has the connector specs and the logger.
	Runtime config.Runtime
	// Initial is the configuration at the start. A reload does not update it, but cannot change the
	// site, the data directory or the admin socket. The caller closes its MetricsListener.
	Initial    *config.Agent
	Supervisor *agent.Supervisor
	Pacts      *pacts.Service
	Audit      *audit.Log

	console *access.Server
	files   *setup.Service
	ownHub  OwnHub     // may be nil
	joining sync.Mutex // held by joinHub

	taskProblems  func() []*adminv1.Problem // may be nil
	notifications notify.Failures
}

// ListenError is the error of [Open] if a port, a directory or the admin socket cannot be used.
type ListenError struct{ Err error }

func (e *ListenError) Error() string { return e.Err.Error() }

// Unwrap returns e.Err.
func (e *ListenError) Unwrap() error { return e.Err }

// Open loads and validates the agent's files and opens its ports. It makes no connection.
func Open(opts Options) (*Process, error) {
	log := opts.Runtime.Log
	p := &Process{Runtime: opts.Runtime, ownHub: opts.OwnHub, taskProblems: opts.Problems}
	loader := setupLoader{config.NewAgentLoader(opts.File, opts.Runtime), log, p}
	loaded, err := loader.AgentLoader.Load()
	if err != nil {
		return nil, err
	}
	loaded.Config.TakeOver, loaded.Config.Webhooks.Listener = opts.TakeOver, opts.WebhookListener
	if opts.Paused {
		loaded.Config.PausedBy = CurrentUser()
	}
	if err := ListenAgent(loaded); err != nil {
		return nil, &ListenError{err}
	}
	dir := loaded.Config.Dir
	if copied, err := loaded.Credentials.Install(); err != nil {
		return nil, err
	} else if copied {
		log.Info("copied the provided credentials to the data directory", "dir", dir)
	}
	if err := loaded.Secrets.EncryptData(); err != nil {
		return nil, err
	}
	first, err := loader.setup(loaded)
	if err != nil {
		return nil, err
	}
	p.File, p.Initial, p.Audit = loaded.Config.File, loaded, audit.New(dir, log, time.Now)
	consoleConfig := access.ConfigFrom(loaded.Console, dir)
	consoleConfig.Command, consoleConfig.Accounts = "entente console", loaded.Config.AtRest
	p.console = access.New(consoleConfig, p.Audit.Record, log)
	p.Pacts, err = pacts.Open(pacts.Config{
		Dir: dir, Identity: loaded.Credentials.Identity(), Former: loaded.Credentials.Former(), AtRest: loaded.Config.AtRest, Log: log,
		Hub:             pacts.NewHub(func() ([]string, uplink.Dialer) { return p.Supervisor.Hub() }),
		EraseData:       func(ctx context.Context, name crdt.Pact) error { return p.Supervisor.ErasePact(ctx, name) },
		Template:        func(name crdt.Pact) string { return p.Supervisor.Template(name) },
		CheckInvitation: func(name crdt.Pact) error { return p.files.CheckInvitation(name) },
		FindMisfits:     p.findMisfits, OwnHub: opts.OwnHub, JoinHub: p.joinHub,
	})
	if err != nil {
		return nil, err
	}
	tasks := []func(context.Context) error{p.runConsole, p.Pacts.Run, p.finishRemoval}
	p.Supervisor = agent.NewSupervisor(agent.SupervisorConfig{
		Setup: first, StartedBy: CurrentUser(), Loader: loader, Started: opts.Started,
		Pacts: p.Pacts, Problems: p.problems, Services: p.mountServices, Tasks: append(tasks, opts.Tasks...),
	})
	return p, nil
}

// Run runs the agent until ctx ends, and then returns nil. It can be called only once.
func (p *Process) Run(ctx context.Context) error { return p.Supervisor.Run(ctx) }

// CurrentUser returns the name of the process's user, for the audit log.
func CurrentUser() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return "operator"
}
