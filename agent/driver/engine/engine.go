package engine

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// ErrStopped is wrapped by the error of the first failed Step and of all later ones. After a
// failure the state of the store is uncertain, and the agent must be reopened.
var ErrStopped = errors.New("agent engine stopped")

// Sink receives the effects of a step. It gets reads as soon as the step has run, before View shows
// its writes, and so does it get early writes; see early.go. It gets the other effects in order after the commit.
// It must not block or call Step.
type Sink func(effect.Effect)

// Config configures an Engine.
type Config struct {
	Store store.Store
	Core  *model.Config
	Now   func() time.Time
	Sink  Sink
	// Flush, if not nil, is called whenever Sink has received all effects that are ready, so that it can
	// start them in batches. It must not block or call Step.
	Flush func()
	// Committed, if not nil, is called with each event after its step is committed. It must not
	// block or call Step.
	Committed func(event.Event)
}

// Engine runs the core. It is safe for concurrent use.
type Engine struct {
	config Config // guarded by turn; Core is written under both turn and mu, so either suffices to read it

	turn    chan struct{} // a lock, held by the goroutine that commits; a channel so that Step can select on it
	pending []*call       // dequeued but not finished; guarded by turn
	mu      sync.Mutex    // guards queue and config.Core
	queue   []*call       // in order of arrival
	queued  chan struct{} // has a value if queue may have grown

	running context.Context // its cause is why the engine stopped
	stop    context.CancelCauseFunc

	startMillis atomic.Int64 // start of the running transaction, or 0
	steps       atomic.Uint64
}

// call is a pending call of Step.
type call struct {
	build         func(nowMillis int64) event.Event
	event         event.Event // nil until build is called
	effects       []effect.Effect
	readsStarted  bool   // its reads were started before the commit
	writesStarted bool   // so were those of its writes that may start early
	earlyRow      []byte // lists the early writes of this and earlier calls, or is nil
	err           error
	done          chan struct{} // closed when effects and err are final
}

// New returns an engine. It starts no goroutines.
func New(c Config) *Engine {
	if c.Flush == nil {
		c.Flush = func() {}
	}
	running, stop := context.WithCancelCause(context.Background())
	return &Engine{config: c, turn: make(chan struct{}, 1), running: running, stop: stop, queued: make(chan struct{}, 1)}
}

// Step calls build with the current time, perhaps more than once, passes the event to the core, commits the result and
// sends the effects to the sink. An error leaves the store unchanged and stops the engine
// permanently, because the same event would fail again.
func (e *Engine) Step(build func(nowMillis int64) event.Event) error {
	return e.step(build).err
}

// StepWithEffects is like Step but also returns the effects, which the sink has already received.
func (e *Engine) StepWithEffects(build func(nowMillis int64) event.Event) ([]effect.Effect, error) {
	c := e.step(build)
	return c.effects, c.err
}

// StepAll is like calling Step for each of builds in order, but the steps can share a transaction.
func (e *Engine) StepAll(builds ...func(nowMillis int64) event.Event) error {
	if len(builds) == 0 {
		return nil
	}
	return e.step(builds...).err
}

// step queues calls, and returns the last one when it has finished. That one fails if any does.
func (e *Engine) step(builds ...func(nowMillis int64) event.Event) (last *call) {
	e.mu.Lock()
	for _, build := range builds {
		last = &call{build: build, done: make(chan struct{})}
		e.queue = append(e.queue, last)
	}
	e.mu.Unlock()
	retry.Wake(e.queued)
	for {
		select {
		case <-last.done:
			return last
		case e.turn <- struct{}{}:
			e.commitQueued()
			<-e.turn
		}
	}
}

// Failed reports whether the engine has stopped. It does not block.
func (e *Engine) Failed() bool {
	return e.running.Err() != nil
}

// Configure replaces the core's configuration, starting with the next step. c must not be modified
// afterward.
func (e *Engine) Configure(c *model.Config) {
	e.turn <- struct{}{}
	defer func() { <-e.turn }()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.config.Core = c
}

// Core returns the core's current configuration, which must not be modified.
func (e *Engine) Core() *model.Config {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.config.Core
}

// Verify checks the authorship of an op from the hub with the current keyring, and returns the errors
// of Keyring.Verify. It runs in the caller's goroutine and does not delay steps, so it also opens the value.
func (e *Engine) Verify(pact crdt.Pact, r *crdt.Register) error {
	c := e.Core()
	err := c.Keyring.Verify(pact, &r.Op)
	if p := c.Pacts[pact]; err == nil && c.Keyring != nil && p != nil && r.Op.PactVersion > p.Version {
		return keyring.ErrNewerVersion // the keyring was replaced before the pact
	}
	if err == nil {
		r.Op.Opened = c.Keyring.Opened(&r.Op)
	}
	return err
}

// View calls fn with a read-only snapshot of the store.
func (e *Engine) View(fn func(store.Tx) error) error { return e.config.Store.View(fn) }

// Wait blocks until ctx ends and returns nil, or until the engine stops and returns the cause.
func (e *Engine) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-e.running.Done():
		return context.Cause(e.running)
	}
}

// Progress returns the number of committed steps, and how long the current transaction has been
// running (0 if there is none).
func (e *Engine) Progress() (steps uint64, stuck time.Duration) {
	if start := e.startMillis.Load(); start != 0 {
		stuck = max(0, time.Duration(e.config.Now().UnixMilli()-start)*time.Millisecond)
	}
	return e.steps.Load(), stuck
}
