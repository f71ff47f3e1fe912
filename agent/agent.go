// Package agent syncs one site's systems with one or more hubs.
//
// It only wires the parts together: the store, the deterministic core and the engine that
// runs it, the drivers that perform the core's effects on the systems and the hub, and
// the services of the admin API. Call [Open], [Agent.Run] and [Agent.Close], or use a
// [Supervisor], which also reloads the configuration, follows changes of the pacts and survives a
// full disk. Package agent/config builds a
// [Config] from YAML files.
//
// Within agent, it may import admin/..., binding/..., core/..., driver/..., health/..., keys/..., run/...,
// service/... and store/....
package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/driver/transfer"
	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/run"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// The types of an agent's configuration.
type (
	// Config configures an agent.
	Config = spec.Config
	// System is one object of a connection together with its binding.
	System = spec.System
	// Connection is one account on a business system.
	Connection = spec.Connection
	// Hub is one of the hubs that an agent has joined.
	Hub = spec.Hub
)

// Agent is one site's sync process. It can be run only once.
type Agent struct {
	config    Config
	store     *store.Badger
	engine    *engine.Engine
	hubs      service.Hubs
	spool     *transfer.Spool
	wakeTimer *engine.WakeTimer
	webhooks  *webhook.Service
	systems   *run.Systems
	status    *service.StatusService
	metrics   *metrics.Metrics
	activity  *health.Activity
	inbox     *service.InboxService
	api       *admin.API
	records   *service.RecordService
	plans     *service.BindingService

	// reload means that an earlier agent of this process has run the open store, and stopped in order.
	reload  bool
	started chan struct{}  // closed when Run has started the drivers
	batches []func() error // opened by dispatch and not started yet; the engine serializes the accesses

	// Run sets these before the first step.
	group *errgroup.Group
	ctx   context.Context
}

// Open opens the store and builds the agent. It makes no network calls.
func Open(c Config) (*Agent, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("agent configuration: %w", err)
	}
	c.SetDefaults()
	db, err := datadir.OpenStore(&c)
	if err != nil {
		return nil, datadir.AddAdvice(&c, err)
	}
	c.Hooks.Health, c.Hooks.Schemas = &health.Tracker{}, &sync.Map{}
	c.Hooks.Metrics = metrics.NewMetrics(c.Process, c.Hooks.Health.Last)
	a, err := build(c, db, nil)
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	if err := c.Metrics.Register(c.Hooks.Metrics); err != nil {
		return nil, errors.Join(fmt.Errorf("agent metrics: %w", err), db.Close())
	}
	return a, nil
}

// build builds an agent on an open store. c must be valid and have its defaults. previous is the
// agent that this process ran last, or nil.
func build(c Config, db *store.Badger, previous *Agent) (*Agent, error) {
	if c.Hooks.IsOver != nil {
		ending := pactrows.Ending{
			Site: c.Site, NowMillis: c.Now().UnixMilli(), IsOver: c.Hooks.IsOver, KeepTrace: record.KeepTrace,
			IsConfigured: func(name string) bool {
				return slices.ContainsFunc(c.Systems, func(s System) bool { return s.Name == name })
			},
		}
		if err := pactrows.Retire(db, ending); err != nil {
			return nil, fmt.Errorf("keep the links of an ended sync: %w", err)
		}
	}
	for _, p := range c.Pacts {
		if replaced, err := pactrows.Claim(db, p.Name, c.Keyring.PactID(p.Name)); err != nil {
			return nil, err
		} else if replaced {
			c.Log.Info("erased the local data of an earlier pact with the same name", "pact", p.Name)
		}
	}
	a := &Agent{config: c, store: db, metrics: c.Hooks.Metrics, started: make(chan struct{})}
	a.activity = health.LoadActivity(c.Dir, c.Log)
	var err error
	if a.systems, err = run.LoadSystems(&a.config, db); err != nil {
		return nil, err
	}
	a.engine = engine.New(engine.Config{Store: db, Core: a.systems.CoreConfig(nil), Now: c.Now, Sink: a.dispatch, Flush: a.startBatches, Committed: a.onCommit})
	a.wakeTimer = engine.NewWakeTimer(c.Now, a.engine.Step)
	pacts := make([]crdt.Pact, len(c.Pacts))
	for i, p := range c.Pacts {
		pacts[i] = p.Name
	}
	for _, h := range c.Hubs() {
		a.hubs = append(a.hubs, a.newHubDrivers(h))
	}
	if err := a.openTransfers(pacts); err != nil {
		return nil, err
	}
	if err := a.openWebhooks(); err != nil {
		return nil, err
	}
	a.buildServices() // before Connect, which needs a.records
	a.systems.Connect(run.Drivers{
		Engine: a.engine, Spool: a.spool, Wake: a.wakeTimer.Schedule, Hubs: a.hubs, RunCommand: a.records.RunCommand,
		Context: func() context.Context { return a.ctx },
	})
	if previous != nil {
		a.inherit(previous)
	}
	a.metrics.Attach(a.metricsStatus, a.systems.MetricsScope(pacts))
	return a, nil
}

// inherit continues the counters of an agent that has stopped.
func (a *Agent) inherit(previous *Agent) {
	a.reload = previous.store == a.store && !previous.engine.Failed() && !a.config.TakeOver
	a.systems.Inherit(previous.systems)
	for _, h := range a.hubs {
		if old := lists.Find(previous.hubs, func(old *service.Hub) bool { return old.Name == h.Name }); old != nil {
			h.Presence.Inherit(old.Presence)
		}
	}
	a.webhooks.Inherit(previous.webhooks)
	steps, _ := previous.engine.Progress()
	a.status.EarlierSteps = previous.status.EarlierSteps + steps
}

// openTransfers opens the spool, deletes the files of the pacts that have ended, and creates the transfer
// services.
func (a *Agent) openTransfers(active []crdt.Pact) (err error) {
	c := &a.config
	if a.spool, err = transfer.OpenSpool(datadir.Spool(c.Dir), c.SpoolBytes, c.Now); err != nil {
		return err
	}
	a.spool.CheckSpace = func(bytes int64) error { return datadir.CheckSpoolSpace(c, bytes) }
	_ = a.spool.KeepPacts(active) // cleanSpool tries again, and logs the error
	objects := map[string]connectors.Object{}
	for _, s := range c.Systems {
		objects[s.Name] = s.Object
	}
	for i, h := range c.Hubs() {
		a.hubs[i].Transfers = transfer.New(transfer.Config{
			Site: c.Site, Addresses: h.Addresses, Dial: h.Dial, Spool: a.spool, Engine: a.engine, Keyring: a.systems.Keyring, Systems: objects, Log: c.Log,
		})
	}
	return nil
}

// cleanSpool deletes the files that were not delivered in time, until ctx ends.
func (a *Agent) cleanSpool(ctx context.Context) error {
	for ; ctx.Err() == nil; retry.Sleep(ctx, time.Minute) {
		if err := a.spool.DropIdle(); err != nil {
			a.config.Log.Warn("cannot delete a spooled attachment; retrying in a minute", "error", err)
		}
	}
	return nil
}

// SetKeyring replaces the keyring; see [run.Systems.SetKeyring].
func (a *Agent) SetKeyring(k *keyring.Keyring) { a.systems.SetKeyring(k) }

// Hint makes the systems of a connection read the hinted records; see [run.Systems.Hint].
func (a *Agent) Hint(connection string, hints []connectors.Hint) error {
	return a.systems.Hint(connection, hints)
}

// Admin returns the agent's admin API, for use in this process. Only its methods that
// read may be called before Run has started the agent.
func (a *Agent) Admin() *admin.API { return a.api }

// metricsStatus reads the state that a scrape reports.
func (a *Agent) metricsStatus() (*metrics.Status, error) {
	agent, err := a.status.Status()
	if err != nil {
		return nil, err
	}
	status := &metrics.Status{Agent: agent}
	if status.Inbox, err = a.inbox.ItemsFor(agent); err != nil {
		return nil, err
	}
	return status, a.store.View(func(tx store.Tx) (err error) {
		status.Holds, err = waits.CountAlertingBySystem(tx)
		return err
	})
}

// Handler serves /metrics, /healthz and /readyz. gatherer must gather Config.Metrics.
func (a *Agent) Handler(gatherer prometheus.Gatherer) http.Handler {
	return metrics.Handler(gatherer, a.status)
}

// Run syncs until ctx ends, and then returns nil after giving the writes in progress ten
// seconds to finish. It returns an error if the store fails or its disk is full.
func (a *Agent) Run(ctx context.Context) error {
	// A store that has lost rows must not reach a system or the hub. Under a supervisor, the check has passed already.
	if err := a.store.Verify(ctx); err != nil {
		return datadir.AddAdvice(&a.config, err)
	}
	if !a.store.IsVerified() {
		return nil // ctx has ended
	}
	opened := event.Opened{
		Recovery: a.config.Recovery.Seed, RecoveryUnused: credentials.IsUnused(a.config.Dir), Reload: a.reload, TakeOver: a.config.TakeOver,
		Pauses: a.systems.InitialPauses(),
	}
	if _, err := io.ReadFull(a.config.Random, opened.Entropy[:]); err != nil {
		return fmt.Errorf("agent: read random bytes: %w", err)
	}
	if err := datadir.CheckSeed(&a.config, a.store); err != nil {
		return err
	}
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	a.group, a.ctx = errgroup.WithContext(running)
	a.group.Go(func() error {
		select {
		case <-ctx.Done():
			a.systems.Drain()
			stop()
		case <-a.ctx.Done():
		}
		return nil
	})
	a.group.Go(func() error { return a.start(opened) })
	defer a.activity.Save()
	return datadir.AddAdvice(&a.config, a.group.Wait())
}

// spawn runs task in the agent's group. An error stops the agent.
func (a *Agent) spawn(task func(context.Context) error) {
	a.group.Go(func() error { return task(a.ctx) })
}

// start runs the first step and starts the drivers. It runs in the group, so that the
// effects of that step can add goroutines to it.
func (a *Agent) start(opened event.Opened) error {
	err := a.engine.Step(func(now int64) event.Event {
		opened.NowMillis = now
		return opened
	})
	if err != nil {
		return err
	}
	if err := credentials.SetUnused(a.config.Dir, false); err != nil {
		return fmt.Errorf("mark the recovery key as used: %w", err)
	}
	if err := a.systems.CatchUp(); err != nil {
		return err
	}
	a.spawn(a.engine.Wait)
	a.spawn(func(ctx context.Context) error { return datadir.WatchSpace(ctx, &a.config) })
	a.spawn(a.wakeTimer.Run)
	a.spawn(a.webhooks.Run)
	a.spawn(a.cleanSpool)
	a.spawn(a.status.WatchProblems)
	a.spawn(func(ctx context.Context) error { a.activity.Run(ctx); return nil })
	a.spawn(func(ctx context.Context) error { a.status.Summaries.Run(ctx); return nil })
	for _, h := range a.hubs {
		a.spawn(h.Uplink.Run)
		a.spawn(func(ctx context.Context) error { h.Presence.Run(ctx); return nil })
		if slices.ContainsFunc(a.config.Pacts, transfer.IsNeeded) {
			a.spawn(h.Transfers.Run)
		}
	}
	a.systems.Start(a.spawn)
	if a.config.AdminSocket != "" {
		a.spawn(func(ctx context.Context) error { return admin.Serve(ctx, a.config.AdminSocket, admin.Handler(a.api)) })
	}
	close(a.started)
	return nil
}

// dispatch passes an effect of the core to its driver. The core limits the calls in
// progress for each system. A stopping agent leaves new calls to its next start.
func (a *Agent) dispatch(eff effect.Effect) {
	stopping := a.ctx.Err() != nil
	switch e := eff.(type) {
	case effect.Publish:
		a.hubs.Of(e.Pact).Uplink.Publish(e)
	case effect.Wake:
		a.wakeTimer.Schedule(e.AtMillis)
	case effect.Poll:
		if s := a.systems.Running[e.System]; s != nil {
			s.Poller.PollNow()
		}
	case effect.Notice:
		a.metrics.Count(e)
		metrics.LogNotice(a.config.Log, a.systems.HandleNotice(e, a.activity))
	case effect.Read:
		if s := a.systems.Running[e.System]; s != nil && !stopping {
			a.addBatch(s.Poller.Read(a.ctx, e))
		}
	case effect.List:
		if s := a.systems.Running[e.System]; s != nil && !stopping {
			a.group.Go(func() error { return s.Poller.List(a.ctx, e) })
		}
	case effect.Plan:
		if !stopping {
			a.group.Go(func() error { return a.plans.Plan(a.ctx, e) })
		}
	case effect.Inspect:
		if s := a.systems.Running[e.System]; s != nil && !stopping {
			a.group.Go(func() error { return s.Poller.Inspect(a.ctx, e) })
		}
	case effect.Write:
		// While the agent stops, the writer still gets the write and reports it as not sent.
		// Otherwise it would be in doubt at the next start, and a counter that changed meanwhile
		// would be held. After a failure, creates are left for the next start to look up: the core is
		// not draining then, so reporting one would make it request the next.
		if s := a.systems.Running[e.System]; s != nil && (!stopping || a.systems.IsDraining() || e.Write.Kind != connectors.WriteCreate) {
			a.addBatch(s.Writer.Write(a.ctx, e))
		}
	case effect.Find:
		if s := a.systems.Running[e.System]; s != nil && !stopping {
			a.group.Go(func() error { return s.Writer.Find(a.ctx, e) })
		}
	case effect.ReadAttachment:
		if !stopping { // a download needs no hub
			a.group.Go(func() error { return a.hubs[0].Transfers.Download(a.ctx, e) })
		}
	case effect.FetchAttachment:
		if !stopping {
			a.group.Go(func() error { return a.hubs.Of(e.Entry.Pact).Transfers.Fetch(a.ctx, e) })
		}
	}
}

// addBatch keeps a new batch of calls, unless run is nil, until the engine has dispatched the effects
// that may join it.
func (a *Agent) addBatch(run func() error) {
	if run != nil {
		a.batches = append(a.batches, run)
	}
}

func (a *Agent) startBatches() {
	for _, run := range a.batches {
		a.group.Go(run)
	}
	a.batches = nil
}

// onCommit counts ops, and passes committed feed batches to the note writers.
func (a *Agent) onCommit(e event.Event) {
	a.metrics.CountOps(e, a.config.Site, a.config.Name)
	if batch, ok := e.(event.FeedBatch); ok {
		for _, s := range a.systems.Running {
			s.Notes.HandleFeedBatch(&batch)
		}
	}
}

// Close unregisters the metrics and closes the store and the connections. Run must have
// returned.
func (a *Agent) Close() error {
	a.config.Metrics.Unregister(a.metrics)
	a.metrics.Detach()
	return errors.Join(a.store.Close(), a.config.CloseConnections())
}
