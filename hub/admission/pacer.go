package admission

import (
	"context"
	"sync"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/state"
)

const (
	// pacedCommandBytes limits the size of a paced command, so that it occupies the log hardly
	// longer than a single op does.
	pacedCommandBytes = 8 << 10
	// maxPacingTime limits both how long a batch waits for its turn and how long it is paced.
	// Agents time out after 30 s.
	maxPacingTime = 10 * time.Second
	// maxPause keeps one slow disk write from causing a much longer pause.
	maxPause = 100 * time.Millisecond
)

// pacer slows down floods (see floodDetector.observe). It proposes their batches one at a time,
// alternating between pacts, in small commands with pauses in between. It is safe for concurrent
// use.
type pacer struct {
	log     Log
	percent int           // share of the log's time that floods may use
	active  chan struct{} // semaphore held by the batch being paced

	mu        sync.Mutex
	pactTurns map[crdt.Pact]chan struct{} // semaphore held by each pact's current or next batch
}

func newPacer(log Log, percent int) *pacer {
	return &pacer{log: log, percent: percent, active: make(chan struct{}, 1), pactTurns: map[crdt.Pact]chan struct{}{}}
}

// waitFunc waits for the result of a command.
type waitFunc = func(context.Context) (state.CommandResult, error)

// route describes how the commands of one batch are proposed.
type route struct {
	maxBytes int // per command
	propose  func(command.Command) (waitFunc, error)
	release  func() // must be called after the last command
}

// directRoute returns a route without pacing.
func directRoute(log Log) route {
	return route{maxBytes: replica.MaxCommandBytes, propose: log.ProposeAsync, release: func() {}}
}

// acquire waits for the pact's turn, or returns replica.ErrBusy if ctx ends first. After
// maxPacingTime it returns a direct route. Rejecting the batch instead would make the batches after
// it use up turns only to fail with a gap.
func (p *pacer) acquire(ctx context.Context, pact crdt.Pact) (route, error) {
	turn, overdue := p.pactTurn(pact), time.After(maxPacingTime)
	select {
	case turn <- struct{}{}:
	case <-overdue:
		return directRoute(p.log), nil
	case <-ctx.Done():
		return route{}, replica.ErrBusy
	}
	select {
	case p.active <- struct{}{}:
	case <-overdue:
		<-turn
		return directRoute(p.log), nil
	case <-ctx.Done():
		<-turn
		return route{}, replica.ErrBusy
	}
	// Ignore cancellation, so that a caller cannot skip pacing by disconnecting.
	paced, cancel := context.WithTimeout(context.WithoutCancel(ctx), maxPacingTime)
	return route{
		maxBytes: pacedCommandBytes,
		propose:  func(c command.Command) (waitFunc, error) { return p.proposePaced(paced, c) },
		release:  func() { cancel(); <-p.active; <-turn },
	}, nil
}

func (p *pacer) pactTurn(pact crdt.Pact) chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pactTurns[pact] == nil {
		p.pactTurns[pact] = make(chan struct{}, 1)
	}
	return p.pactTurns[pact]
}

// proposePaced proposes c, waits for it, and then pauses in proportion to the time that it took.
// Once paced has expired it only proposes c, so that a batch finishes even on slow disks.
func (p *pacer) proposePaced(paced context.Context, c command.Command) (waitFunc, error) {
	began := time.Now()
	wait, err := p.log.ProposeAsync(c)
	if err != nil || paced.Err() != nil {
		return wait, err
	}
	result, err := wait(context.WithoutCancel(paced)) // returns if the node stalls, stops or loses leadership
	if err != nil {
		return nil, err
	}
	time.Sleep(min(maxPause, time.Since(began)*time.Duration(100-p.percent)/time.Duration(p.percent)))
	return func(context.Context) (state.CommandResult, error) { return result, nil }, nil
}
