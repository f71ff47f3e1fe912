// Package engine runs the pure core: one event at a time, and its effects, but for reads,
// only after its transaction is on stable storage. Events that wait share a transaction.
package engine

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
)

// ErrStopped is wrapped by every Step after the first failed one: an agent whose
// store failed knows no longer what it knows, and must be opened again.
var ErrStopped = errors.New("agent engine stopped")

// Sink takes the effects of one step: its reads as soon as it is made, when no View shows it
// yet, and the others in order once it is committed. It must not block and must not step.
type Sink func(core.Effect)

// Config of an engine.
type Config struct {
	Store store.Store
	Core  *core.Config
	Now   func() time.Time
	Sink  Sink
	// Committed, if not nil, is called with each event once its step is committed. It must
	// not block and must not step.
	Committed func(core.Event)
}

// Engine steps the core. It is safe for concurrent use.
type Engine struct {
	config Config // guarded by turn; Core is written under mu, too, so that either is enough to read it

	turn   chan struct{} // held by whoever commits
	taken  []*call       // out of the queue and not finished; guarded by turn
	mu     sync.Mutex    // guards queue and err, and config.Core
	queue  []*call       // in the order of their steps
	err    error         // why the engine stopped
	failed chan struct{}

	begunMillis atomic.Int64 // of the steps under way, 0 between them
	steps       atomic.Uint64
}

// call is a step that somebody waits for.
type call struct {
	build   func(nowMillis int64) core.Event
	event   core.Event // once it is built
	effects []core.Effect
	reading bool // its reads were begun before the commit
	err     error
	done    chan struct{} // closed when effects and err are final
}

// New returns an engine; nothing happens before the first Step.
func New(c Config) *Engine {
	return &Engine{config: c, turn: make(chan struct{}, 1), failed: make(chan struct{})}
}

// Step runs the event that build makes of the clock's reading, commits what the
// core decided, and hands the effects on. An error leaves the store as it was and
// stops the engine for good: the same event would fail again.
func (e *Engine) Step(build func(nowMillis int64) core.Event) error {
	_, err := e.StepWithEffects(build)
	return err
}

// StepWithEffects is Step; it returns the effects, too, which the sink took already.
func (e *Engine) StepWithEffects(build func(nowMillis int64) core.Event) ([]core.Effect, error) {
	c := &call{build: build, done: make(chan struct{})}
	e.mu.Lock()
	e.queue = append(e.queue, c)
	e.mu.Unlock()
	for {
		select {
		case <-c.done:
			return c.effects, c.err
		case e.turn <- struct{}{}:
			e.commit()
			<-e.turn
		}
	}
}

// Failed reports whether the engine stopped; it never waits for a step.
func (e *Engine) Failed() bool {
	select {
	case <-e.failed:
		return true
	default:
		return false
	}
}

// Configure puts another configuration into force from the next step on. It must
// not be changed afterwards.
func (e *Engine) Configure(c *core.Config) {
	e.turn <- struct{}{}
	defer func() { <-e.turn }()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.config.Core = c
}

// Core returns the configuration in force; read-only.
func (e *Engine) Core() *core.Config {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.config.Core
}

// Flush waits until View shows every step whose reads were begun.
func (e *Engine) Flush() {
	e.turn <- struct{}{}
	<-e.turn
}

// View reads the store on one consistent state.
func (e *Engine) View(fn func(store.Tx) error) error { return e.config.Store.View(fn) }

// Wait returns when ctx ends (nil) or the engine stopped (why).
func (e *Engine) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-e.failed:
		return e.stopped()
	}
}

// Progress says how far the engine is: steps made since it began, and for how
// long those under way have been running (0 between steps).
func (e *Engine) Progress() (steps uint64, stuck time.Duration) {
	if begun := e.begunMillis.Load(); begun != 0 {
		stuck = max(0, time.Duration(e.config.Now().UnixMilli()-begun)*time.Millisecond)
	}
	return e.steps.Load(), stuck
}
