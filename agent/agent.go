package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/driver/authgate"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/driver/poller"
	"github.com/entente-sync/entente/agent/driver/transfer"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/agent/driver/writer"
	"github.com/entente-sync/entente/agent/notes"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Agent is one open agent. Open it, Run it once, Close it.
type Agent struct {
	config   Config
	store    *store.Badger
	engine   *engine.Engine
	memory   memory
	uplink   *uplink.Loop
	waker    *waker
	metrics  *metrics
	courier  *transfer.Service // nil while no binding has attachments
	systems  map[string]*system
	gates    map[string]*authgate.Gate // by connection
	webhooks *webhook.Service
	bindings inForce
	changed  []string // systems whose file was changed since they were last served
	plans    plans
	undoing  sync.Mutex // one undo at a time

	schemas     map[string]*atomic.Pointer[connectors.Schema] // by system; nil until loaded
	configuring sync.Mutex                                    // keeps a stale configuration from replacing a newer one

	// group and runs are set by Run before the first step.
	group *errgroup.Group
	runs  context.Context
}

// system is the pair of loops around one system, and what they did since the agent
// began.
type system struct {
	source   connectors.Source
	capture  *poller.Loop
	apply    *writer.Loop
	failures *poller.Failures
	notes    *notes.Writer // nil for a system that is read-only or write-only
	// sent counts edits and new records that left; written what was written there.
	sent, written atomic.Uint64
	// draft is nil while none runs. It and its rows are changed under drafting.
	draft    atomic.Pointer[draft]
	drafting sync.Mutex
}

// count counts what a notice tells of.
func (s *system) count(kind effect.NoticeKind) {
	switch kind {
	case effect.NoticeEdit, effect.NoticeShared:
		s.sent.Add(1)
	case effect.NoticeUpdated, effect.NoticeCreated, effect.NoticeEntryWritten:
		s.written.Add(1)
	}
}

// Open opens the store and puts the parts together; nothing is dialled and no
// system is called before Run.
func Open(c Config) (*Agent, error) {
	a, err := assemble(c)
	if err != nil && a != nil {
		return nil, errors.Join(err, a.store.Close())
	}
	return a, err
}

// assemble is Open, except that it returns the agent with an error too once its store is open.
func assemble(c Config) (*Agent, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("agent configuration: %w", err)
	}
	c.setDefaults()
	db, err := c.openStore()
	if err != nil {
		return nil, c.told(err)
	}
	a := &Agent{config: c, store: db, memory: memory{db}, systems: map[string]*system{}}
	a.initSchemas()
	if a.changed, err = a.loadBindings(); err != nil {
		return a, err
	}
	a.engine = engine.New(engine.Config{Store: db, Core: a.coreWith("", nil), Now: c.Now, Sink: a.dispatch, Committed: a.committed})
	a.waker = newWaker(c.Now, a.engine.Step)
	pacts := make([]crdt.Pact, len(c.Pacts))
	for i, p := range c.Pacts {
		pacts[i] = p.Name
	}
	a.uplink = uplink.New(uplink.Config{
		Addresses: c.Hub, Dial: c.Dial, Software: c.Software, Pacts: pacts,
		Engine: a.engine, Store: a.memory, CheckDocument: a.config.checkDocument, Document: a.document, Now: c.Now, Log: c.Log,
	})
	files, err := a.openFiles()
	if err != nil {
		return a, err
	}
	a.openSystems(files)
	a.openNotes()
	if err := a.openWebhooks(); err != nil {
		return a, err
	}
	if err := a.loadDrafts(); err != nil {
		return a, err
	}
	if a.metrics, err = newMetrics(a, c.Metrics); err != nil {
		return a, err
	}
	return a, nil
}

// Run works until ctx ends, which is a graceful stop and returns nil, or until
// the store fails or its disk is full (see Service). Writes under way get ten seconds to finish.
func (a *Agent) Run(ctx context.Context) error {
	var opened event.Opened
	if _, err := io.ReadFull(a.config.Random, opened.Entropy[:]); err != nil {
		return fmt.Errorf("agent: no randomness: %w", err)
	}
	var err error
	if opened.Recovery, err = a.readRecovery(); err != nil {
		return err
	}
	opened.TakeOver, opened.Pauses = a.config.TakeOver, a.firstPauses()
	a.group, a.runs = errgroup.WithContext(ctx)
	a.group.Go(func() error { return a.work(opened) })
	return a.config.told(a.group.Wait())
}

// work begins everything. It runs within the group, so that the effects of its
// first step may join.
func (a *Agent) work(opened event.Opened) error {
	err := a.engine.Step(func(now int64) event.Event {
		opened.NowMillis = now
		return opened
	})
	if err != nil {
		return err
	}
	if err := a.keepRecovery(); err != nil {
		return err
	}
	for _, system := range a.changed {
		if err := a.compareAgain(system, ""); err != nil {
			return err
		}
		a.config.Log.Info("the binding was changed in its file: all records are compared under it", "system", system)
	}
	a.group.Go(func() error { return a.engine.Wait(a.runs) })
	a.group.Go(func() error { return a.watchSpace(a.runs) })
	a.group.Go(func() error { return a.waker.run(a.runs) })
	a.group.Go(func() error { return a.uplink.Run(a.runs) })
	a.group.Go(func() error { return a.webhooks.Run(a.runs) })
	if a.courier != nil {
		a.group.Go(func() error { return a.courier.Run(a.runs) })
	}
	for _, s := range a.systems {
		a.group.Go(func() error { return s.capture.Run(a.runs) })
		if s.notes != nil {
			a.group.Go(func() error { return s.notes.Run(a.runs) })
		}
		a.group.Go(func() error {
			s.capture.Watch(a.runs)
			return nil
		})
	}
	for i := range a.config.Systems {
		a.group.Go(func() error {
			a.watchSchema(a.runs, &a.config.Systems[i])
			return nil
		})
	}
	if a.config.Admin != "" {
		a.group.Go(func() error { return admin.Serve(a.runs, a.config.Admin, a) })
	}
	return nil
}

// dispatch is the engine's sink. The core bounds what is under way per system.
// Calls that a stopping agent is asked for wait for its next start.
func (a *Agent) dispatch(eff effect.Effect) {
	stopping := a.runs.Err() != nil
	switch e := eff.(type) {
	case effect.Publish:
		a.uplink.Publish(e)
	case effect.Wake:
		a.waker.ask(e.AtMillis)
	case effect.Notice:
		a.metrics.notice(e)
		if s := a.systems[e.System]; s != nil {
			s.count(e.Kind)
			s.notes.Notice(e)
		}
		a.logNotice(e)
	case effect.Read:
		if s := a.systems[e.System]; s != nil && !stopping {
			a.group.Go(func() error { return s.capture.Read(a.runs, e) })
		}
	case effect.List:
		if s := a.systems[e.System]; s != nil && !stopping {
			a.group.Go(func() error { return s.capture.List(a.runs, e) })
		}
	case effect.Write:
		// While stopping, apply reports the write as not sent. Otherwise it would be
		// ambiguous at the next start, which holds a counter that changed meanwhile.
		// A create can be looked up, and reporting it would release the next one.
		if s := a.systems[e.System]; s != nil && (!stopping || e.Write.Kind != connectors.WriteCreate) {
			a.group.Go(func() error {
				if e.Write.Kind == connectors.WriteCreate {
					a.compareCreate(e.System, e.Intent)
				}
				s.notes.Wait(e.Write.Key)
				return s.apply.Write(a.runs, e)
			})
		}
	case effect.ReadAttachment:
		if a.courier != nil && !stopping {
			a.group.Go(func() error { return a.courier.Download(a.runs, e) })
		}
	case effect.FetchAttachment:
		if a.courier != nil && !stopping {
			a.group.Go(func() error { return a.courier.Fetch(a.runs, e) })
		}
	case effect.Find:
		if s := a.systems[e.System]; s != nil && !stopping {
			a.group.Go(func() error { return s.apply.Find(a.runs, e) })
		}
	}
}

func (a *Agent) logNotice(n effect.Notice) {
	attrs := []any{"kind", string(n.Kind)}
	if n.System != "" {
		attrs = append(attrs, "system", n.System)
	}
	if n.Pact != "" {
		attrs = append(attrs, "pact", string(n.Pact))
	}
	if !n.Record.IsZero() {
		attrs = append(attrs, "record", n.Record.String(), "field", string(n.Field))
	}
	if n.Code != "" {
		attrs = append(attrs, "code", n.Code)
	}
	switch n.Kind {
	case effect.NoticeHoldOpened, effect.NoticeRefused, effect.NoticeInDoubt, effect.NoticeStaleStore, effect.NoticeNewEpoch, effect.NoticeBraked, effect.NoticeSuperseded,
		effect.NoticeUnsent, effect.NoticeClamped, effect.NoticeLateWrite:
		a.config.Log.Warn("sync", attrs...)
	case effect.NoticeRestored, effect.NoticeResumed:
		a.config.Log.Info("sync", attrs...)
	default:
		a.config.Log.Debug("sync", attrs...)
	}
}

// Close releases the store and the metrics. Run must have returned.
func (a *Agent) Close() error {
	if a.metrics != nil { // nil if assemble failed
		a.metrics.withdraw(a.config.Metrics)
	}
	return errors.Join(a.store.Close(), a.config.closeConnections())
}

func (c *Config) closeConnections() (err error) {
	for _, conn := range c.Connections {
		err = errors.Join(err, conn.Connection.Close())
	}
	return err
}
