package run

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/driver/transfer"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// PactSource provides the pacts that an agent runs. It must be safe for concurrent use.
type PactSource interface {
	// Active returns the active version of each pact, in a stable order, and their keys.
	Active() ([]*pact.Pact, *keyring.Keyring)
	// Changed returns a channel that receives a value after the result of Active has changed.
	Changed() <-chan struct{}
	// Synced returns a channel that is closed once Active reflects what a hub has reported, such as a
	// revocation while the process was not running. Nothing of its pacts is encrypted before that.
	Synced(hub string) <-chan struct{}
	// IsOver reports whether a pact has ended, or the agent has left it or was removed.
	IsOver(crdt.Pact) bool
	// Ended returns the ID of each pact that is over.
	Ended() map[crdt.Pact][32]byte
	// Terms returns the version of a pact that a new binding is written for, which may be only
	// proposed, and its agents. It returns nil if there is none.
	Terms(crdt.Pact) (*pact.Pact, []*adminv1.PactAgent)
	// Problems reports what needs attention in the pacts, such as a proposal. See health.Facts.Reports.
	Problems() []*adminv1.Problem
	// Count counts the pacts by state. It must not block.
	Count() metrics.PactCounts
}

// Agent is what a supervisor uses of an agent.
type Agent struct {
	// Run syncs until ctx ends or the agent fails. It closes Started when the agent serves requests.
	Run     func(ctx context.Context) error
	Started <-chan struct{}

	Config  *spec.Config
	Engine  *engine.Engine
	Systems *Systems
	Spool   *transfer.Spool
	API     *admin.API
	// Handler returns the monitoring endpoints.
	Handler func(prometheus.Gatherer) http.Handler
	// Next builds the agent that continues this one, which must have stopped.
	Next Builder
}

// Builder builds an agent on an open store. c is valid and has its defaults.
type Builder func(c spec.Config, db *store.Badger) (*Agent, error)

// Setup is one version of an agent's configuration.
type Setup struct {
	// Config.Metrics must be nil or a prometheus.Gatherer. The supervisor closes Config.Connections.
	// Only the first setup may have a Config.Webhooks.Listener, which must be a *net.TCPListener.
	Config spec.Config
	// Tasks run until the setup is replaced or the supervisor stops.
	Tasks []func(context.Context)
	// ManualReload means that changed files take effect only through [Supervisor.Reload].
	ManualReload bool
}

// SupervisorConfig configures a [Supervisor]. Setup and Pacts are required.
type SupervisorConfig struct {
	// Setup is the first configuration. Its Log, Metrics, TakeOver and PausedBy apply to all later
	// ones. PausedBy pauses each system when this process first starts it, until all are resumed.
	Setup Setup
	// StartedBy names the user who started the process, for the audit log.
	StartedBy string
	// Loader provides the later configurations.
	Loader Loader
	// Pacts provides each agent's Config.Pacts and Config.Keyring. A system that is to follow new
	// versions must have a Header and no Binding.
	Pacts PactSource
	// Tasks run as long as the supervisor. An error stops it.
	Tasks []func(context.Context) error
	// Services adds handlers to the admin socket. They are also served while no agent runs.
	Services func(*http.ServeMux)
	// Problems returns those of other parts of the process, with their severities. It may be nil.
	Problems func() []*adminv1.Problem
	// Started is called with the active pacts whenever an agent has started, which follows each change of them. It may be nil.
	Started func([]*pact.Pact)

	// WatchInterval is the time between checks of the files; 0 means half a second.
	WatchInterval time.Duration
}

// Supervisor is the part of an agent's process that lives as long as the process. It owns the
// store, the admin socket, the webhook listener and the monitoring endpoints, and runs one [Agent]
// at a time.
//
// When the configuration or a pact changes, it stops the agent and builds another on the open
// store. Requests wait meanwhile. A full disk stops the agent like any other failed commit, which
// loses nothing; the supervisor then answers status requests in its place until there is space.
type Supervisor struct {
	config  SupervisorConfig
	first   *spec.Config // that of config.Setup
	audit   *audit.Log
	gate    *gate
	calls   chan call
	loaded  chan struct{}               // has a value if a stopped system has got its object, or a change is due
	done    chan struct{}               // closed when no more calls are served
	keyed   sync.Map                    // the names of the hubs for which the agent has the keys from after PactSource.Synced
	current atomic.Pointer[spec.Config] // that of setup
	// rejected is the status line for the last reload if it failed, or else nil.
	rejected atomic.Pointer[string]
	resumed  atomic.Bool // whether an operator has resumed all systems, which ends PausedBy
	health   health.Tracker
	schemas  sync.Map // see spec.Hooks
	metrics  *metrics.Metrics
	// metricsErr is why metrics could not be registered.
	metricsErr error
	// adminHandler is shared by the socket and the console, so that the locks of its services cover both.
	adminHandler func() http.Handler

	// Only the goroutine of supervise uses the remaining fields.
	setup        Setup
	builder      Builder          // of the next agent
	stopTasks    func()           // stops setup.Tasks
	webhooks     *net.TCPListener // nil if setup has none
	db           *store.Badger    // nil while it is closed
	agent        *Agent           // the last one that has started, or nil
	stopAgent    func() error     // returns the result of its Run
	exited       <-chan struct{}  // closed when the agent has stopped, or has failed to start
	watch        fileWatch
	purge        purgeTimer
	changedFiles []string // since the last successful reload
}

// call is a function that runs in the goroutine of supervise.
type call struct {
	do   func(context.Context) error
	done chan error
}

// NewSupervisor returns a supervisor that gets its first agent from build. It does no I/O.
func NewSupervisor(c SupervisorConfig, build Builder) *Supervisor {
	c.Setup.Config.SetDefaults()
	s := &Supervisor{config: c, first: &c.Setup.Config, builder: build, gate: newGate(), calls: make(chan call), loaded: make(chan struct{}, 1), done: make(chan struct{})}
	s.audit = audit.New(s.first.Dir, s.first.Log, s.first.Now)
	s.adminHandler = sync.OnceValue(s.newAdminHandler)
	s.setSetup(c.Setup, nil)
	s.metrics = metrics.NewMetrics(s.process, s.health.Last)
	s.metricsErr = s.first.Metrics.Register(s.metrics)
	return s
}

// process returns the part of the metrics that needs no running agent.
func (s *Supervisor) process() metrics.Process {
	p := s.current.Load().Process()
	p.Pacts = s.config.Pacts.Count()
	return p
}

func (s *Supervisor) setSetup(setup Setup, webhooks *net.TCPListener) {
	s.setup, s.webhooks = setup, webhooks
	s.current.Store(&setup.Config)
}

// Hub returns the addresses of the first hub and their dialer, as currently configured.
func (s *Supervisor) Hub() ([]string, uplink.Dialer) {
	c := s.current.Load()
	return c.Hub, c.Dial
}

// Template returns the template of the first system of a pact, or "" if it has none.
func (s *Supervisor) Template(name crdt.Pact) string {
	systems := s.current.Load().Systems
	for i := range systems {
		if h := systems[i].BindingHeader(); h.Pact() == name {
			return h.Template()
		}
	}
	return ""
}

// ServeHTTP serves /metrics, /healthz and /readyz, as an agent does.
func (s *Supervisor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch open, wasOpen := s.gate.state(); {
	case r.URL.Path == "/metrics": // never waits for an agent
		metrics.MetricsHandler(s.first.Metrics.(prometheus.Gatherer)).ServeHTTP(w, r)
	case !wasOpen:
		metrics.WriteHealth(w, []string{"Entente is starting"})
	case !open && r.URL.Path == "/healthz": // a probe that times out would get the process killed
		metrics.WriteHealth(w, nil)
	default:
		s.gate.serve(w, r, func(b *backend) http.Handler { return b.monitor })
	}
}

// Run runs agents until ctx ends, and then returns nil. It returns the error of a task, and that of
// an agent unless a full disk has caused it. It can be called only once.
func (s *Supervisor) Run(ctx context.Context) (err error) {
	defer func() {
		_ = s.webhooks.Close() // it may be nil, and has no data to lose
		if s.db != nil {
			err = errors.Join(err, s.db.Close())
		}
		err = errors.Join(err, s.setup.Config.CloseConnections())
	}()
	c := s.setup.Config
	if s.metricsErr != nil {
		return fmt.Errorf("agent metrics: %w", s.metricsErr)
	}
	defer c.Metrics.Unregister(s.metrics)
	if err := c.Validate(); err != nil {
		return fmt.Errorf("agent configuration: %w", err)
	}
	// The store's lock keeps the tasks of two processes from sharing the directory.
	if s.db, err = datadir.OpenStore(&c); err != nil && !datadir.CausedByFullDisk(&c, err) {
		return datadir.AddAdvice(&c, err)
	}
	if tcp, ok := c.Webhooks.Listener.(*net.TCPListener); ok {
		s.webhooks = tcp
	} else if s.webhooks, err = listenShared(c.Webhooks.Listen); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	if c.AdminSocket != "" {
		listener, err := admin.Listen(c.AdminSocket)
		if err != nil {
			return err
		}
		group.Go(func() error { return adminrpc.Serve(ctx, listener, s.AdminHandler()) })
	}
	for _, task := range s.config.Tasks {
		group.Go(func() error { return task(ctx) })
	}
	group.Go(func() error { return s.supervise(ctx) })
	return group.Wait()
}

// AdminHandler returns a handler of the admin API. Its requests wait while no agent runs.
func (s *Supervisor) AdminHandler() http.Handler { return s.adminHandler() }

func (s *Supervisor) newAdminHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		s.gate.serve(w, r, func(b *backend) http.Handler { return b.admin })
	})
	if s.config.Loader != nil {
		mux.Handle(adminv1.NewConfigServiceHandler(configService{s}, adminrpc.HandlerOptions()))
	}
	if s.config.Services != nil {
		s.config.Services(mux)
	}
	outer := http.NewServeMux()
	outer.Handle("/", mux)
	outer.Handle(admin.FixHandler(mux))
	outer.Handle(names.InboxHandler(mux))
	return adminrpc.WithDiagnostics(outer, s)
}

func errStopping() error {
	return adminrpc.Unavailablef(adminrpc.CodeNotRunning, "Entente is stopping")
}

// supervise runs agents. It pauses while the disk is full, and replaces a store whose files turn out to be damaged.
func (s *Supervisor) supervise(ctx context.Context) error {
	defer s.gate.open(
		http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { adminrpc.WriteError(w, r, errStopping()) }),
		http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			metrics.WriteHealth(w, []string{"Entente is stopping"})
		}))
	defer close(s.done)
	s.startTasks(ctx)
	defer func() { s.stopTasks() }()
	for ctx.Err() == nil {
		err := s.runAgents(ctx)
		if datadir.CausedByFullDisk(s.first, err) {
			s.pause(ctx, err)
			err = nil
		}
		if s.db != nil && s.db.HasDamagedFile() {
			err = nil // opening the store again moves it aside, or reports the damage
		}
		if err := errors.Join(err, s.closeStore(ctx, err == nil)); err != nil {
			return err
		}
	}
	return nil
}

// closeStore closes the store, which needs disk space. If wait is set, it pauses until there is some.
func (s *Supervisor) closeStore(ctx context.Context, wait bool) error {
	db := s.db
	if s.db = nil; db == nil {
		return nil
	}
	err := db.Close()
	for errors.Is(err, store.ErrDiskFull) && wait && ctx.Err() == nil {
		s.pause(ctx, err)
		err = db.Close()
	}
	if errors.Is(err, store.ErrDiskFull) {
		s.first.Log.Warn("the store is left open because the disk is full; the next start recovers it without loss", "dir", s.setup.Config.Dir)
		return nil
	}
	return err
}

// runAgents opens the store if it is closed, checks it, and runs one agent after another until ctx ends or one fails.
func (s *Supervisor) runAgents(ctx context.Context) (err error) {
	c := s.agentConfig()
	if s.db == nil {
		if s.db, err = datadir.OpenStore(&c); err != nil {
			return datadir.AddAdvice(&c, err)
		}
	}
	if err := awaitCheck(ctx, s.gate, c.Log, checkPatience, s.db.Verify); err != nil {
		return datadir.AddAdvice(&c, err)
	}
	if !s.db.IsVerified() {
		return nil // ctx has ended
	}
	defer s.metrics.Forget()
	s.stopAgent = func() error { return nil }
	if s.restart(ctx) == nil {
		c.Log.Info("agent started", "site", c.Site, "agent", c.Name, "admin", s.setup.Config.AdminSocket)
	}
	check := time.Tick(cmp.Or(s.config.WatchInterval, watchInterval))
	for !isClosed(s.exited) && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-s.exited:
		case <-s.config.Pacts.Changed():
			s.applyPacts(ctx)
		case <-s.loaded:
			if s.restart(ctx) == nil {
				c.Log.Info("a stopped system can start; the agent continues with it")
			}
		case call := <-s.calls:
			call.done <- call.do(ctx)
		case <-check:
			s.purgeIfDue(ctx)
			if !isClosed(s.exited) {
				s.checkFiles(ctx)
			}
		}
	}
	return s.stopAgent()
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// agentConfig returns the configuration of the next agent.
func (s *Supervisor) agentConfig() spec.Config {
	c, first := s.setup.Config, s.first
	c.Pacts, c.Keyring = s.config.Pacts.Active()
	c.PactHubs = c.Keyring.Hubs()
	c.Log, c.Metrics, c.PausedBy, c.TakeOver = first.Log, first.Metrics, first.PausedBy, first.TakeOver && s.agent == nil
	if c.Hooks.ResumedAll = func() { s.resumed.Store(true) }; s.resumed.Load() {
		c.PausedBy = ""
	}
	c.AdminSocket, c.Hooks.Reports, c.Hooks.IsOver, c.Hooks.AwaitKeys = "", s.reports, s.config.Pacts.IsOver, s.awaitKeys
	c.Hooks.Health, c.Hooks.Metrics, c.Hooks.Schemas = &s.health, s.metrics, &s.schemas
	c.Hooks.Terms = s.config.Pacts.Terms
	ended := s.config.Pacts.Ended()
	c.Hooks.Ended = lists.Map(lists.SortedKeys(ended), func(name crdt.Pact) model.EndedPact { return model.EndedPact{Name: name, ID: ended[name]} })
	c.Hooks.Rebuild = s.requestRestart
	c.SetDefaults()
	return c
}

// awaitKeys keeps the edits that were made while the process was not running from being encrypted with
// a key that has been stolen since.
func (s *Supervisor) awaitKeys(ctx context.Context, hub string) error {
	if _, ok := s.keyed.Load(hub); ok {
		return nil
	}
	const timeout = 15 * time.Second
	select {
	case <-s.config.Pacts.Synced(hub):
	case <-time.After(timeout):
		return wire.Errorf(wire.ReasonHubUnreachable, "the hub has not sent its syncs and revocations yet")
	case <-ctx.Done():
		return ctx.Err()
	}
	// Unlike Supervisor.do, this stops waiting with ctx, because applyPacts may wait for the caller to stop.
	apply := call{done: make(chan error, 1), do: func(ctx context.Context) error {
		s.applyPacts(ctx)
		s.keyed.Store(hub, true)
		return nil
	}}
	select {
	case s.calls <- apply:
	case <-ctx.Done():
	}
	select {
	case err := <-apply.done:
		return cmp.Or(err, ctx.Err())
	case <-ctx.Done():
		return ctx.Err()
	}
}

// start builds an agent and runs it. An error is also the result of s.stopAgent.
func (s *Supervisor) start(ctx context.Context) error {
	a, err := s.build()
	if err != nil {
		exited := make(chan struct{})
		close(exited)
		s.exited, s.stopAgent = exited, func() error { return err }
		return err
	}
	return s.run(ctx, a)
}

// build builds the next agent. The previous one must have stopped.
func (s *Supervisor) build() (_ *Agent, err error) {
	c := s.agentConfig()
	if s.webhooks != nil {
		if c.Webhooks.Listener, err = lend(s.webhooks); err != nil {
			return nil, err
		}
	}
	return s.builder(c, s.db)
}

// run runs an agent, and opens the gate when it has started. An error is also the result of
// s.stopAgent.
func (s *Supervisor) run(ctx context.Context, a *Agent) error {
	c, exited := a.Config, make(chan struct{})
	s.exited = exited
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // the requests must end first
	var result error
	go func() {
		defer close(exited)
		result = a.Run(ctx)
	}()
	s.stopAgent = sync.OnceValue(func() error {
		stopped := make(chan struct{})
		go func() {
			defer close(stopped)
			s.gate.close()
			cancel()
			<-exited
		}()
		for !isClosed(stopped) {
			select {
			case <-stopped:
			case <-s.config.Pacts.Changed(): // the next agent is built from Active, so it misses nothing
				_, keys := s.config.Pacts.Active()
				a.Systems.HandOverKeys(keys)
			}
		}
		s.metrics.Detach()
		if errors.Is(result, keyring.ErrRetired) {
			return nil
		}
		return result
	})
	select {
	case <-a.Started:
		s.auditFirstStart(c)
		if s.config.Started != nil {
			s.config.Started(c.Pacts)
		}
		s.agent, s.builder = a, a.Next
		s.gate.open(admin.Handler(a.API), a.Handler(c.Metrics.(prometheus.Gatherer)))
		if s.rejected.Load() == nil && s.isChangeDue() { // a pact has changed while the previous agent was stopping
			s.requestRestart()
		}
		return nil
	case <-exited:
		return s.stopAgent()
	}
}

// auditFirstStart records the options with which an operator started the process.
func (s *Supervisor) auditFirstStart(c *spec.Config) {
	if s.agent == nil && c.PausedBy != "" {
		s.audit.Record(c.PausedBy, "started paused", "")
	}
	if c.TakeOver {
		s.audit.Record(cmp.Or(s.config.StartedBy, "unknown"), "agent started with --take-over", "")
	}
}

// startTasks starts the tasks of the setup.
func (s *Supervisor) startTasks(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	for _, task := range s.setup.Tasks {
		tasks.Go(func() { task(ctx) })
	}
	s.stopTasks = func() {
		cancel()
		tasks.Wait()
	}
}

// applyPacts passes new keys to the agent, or replaces it if a pact has changed.
func (s *Supervisor) applyPacts(ctx context.Context) {
	pacts, keys := s.config.Pacts.Active()
	old := s.agent.Config
	if maps.Equal(old.PactHubs, keys.Hubs()) && slices.EqualFunc(old.Pacts, pacts, func(a, b *pact.Pact) bool {
		return bytes.Equal(a.Encode(), b.Encode()) && old.Keyring.PactID(a.Name) == keys.PactID(b.Name)
	}) {
		s.agent.Systems.SetKeyring(keys)
		return
	}
	s.agent.Systems.HandOverKeys(keys)
	if s.restart(ctx) == nil {
		s.first.Log.Info("the pacts have changed; the agent continues with the new versions")
	}
}

func (s *Supervisor) requestRestart() {
	retry.Wake(s.loaded)
}

// isChangeDue is also true after an error, which a reload then reports.
func (s *Supervisor) isChangeDue() bool {
	pacts, _ := s.config.Pacts.Active()
	due, err := s.changes().Due(pacts)
	return s.config.Loader != nil && (err != nil || len(due) > 0)
}

// restart replaces the agent. It first reloads if a change is due, or if files were rejected, which may have been written
// for a new version of a pact. An error is also the result of s.stopAgent.
func (s *Supervisor) restart(ctx context.Context) error {
	needsReload := s.isChangeDue() || s.rejected.Load() != nil && !s.setup.ManualReload
	if needsReload && s.reload(ctx, audit.ByAgent) == nil {
		return nil
	}
	if err := s.stopAgent(); err != nil {
		return err
	}
	return s.start(ctx)
}

// reports returns the supervisor's part of health.Facts.Reports.
func (s *Supervisor) reports() []*adminv1.Problem {
	all := s.config.Pacts.Problems()
	if s.config.Problems != nil {
		all = append(all, s.config.Problems()...)
	}
	if line := s.rejected.Load(); line != nil {
		all = append(all, &adminv1.Problem{Code: admin.CodeConfigRejected, Message: *line})
	}
	return all
}

// do runs a function in the goroutine of supervise, while an agent is running.
func (s *Supervisor) do(ctx context.Context, f func(context.Context) error) error {
	c := call{f, make(chan error, 1)}
	select {
	case s.calls <- c:
		return <-c.done
	case <-s.done:
		return errStopping()
	case <-ctx.Done():
		return ctx.Err()
	}
}
