// Package client generates load on a hub and times it. Its publishers and subscribers use
// proto/wire over TLS, like agents. A Publisher does not retry: any outcome other than "applied"
// ends the measurement, because a figure that includes a leader change is meaningless.
package client

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// ErrDisturbed means that the hub temporarily rejected ops, because of a leader change or a full
// queue. The measurement is invalid and should be repeated.
var ErrDisturbed = errors.New("the measurement was disturbed")

// markDisturbed wraps err in ErrDisturbed if it is caused by an election or a busy hub.
func markDisturbed(err error) error {
	if isTemporary(err) || wire.ReasonOf(err) == wire.ReasonLeaderMoved {
		return fmt.Errorf("%w: %w", ErrDisturbed, err)
	}
	return err
}

// Publisher sends the ops of one writer over one stream, with as many batches in flight as the
// protocol allows. It is not safe for concurrent use.
type Publisher struct {
	// Writer generates the ops. Do not use it during Publishers.Send, except in the function more.
	Writer *workload.Writer
	// Epoch is the hub's epoch at the handshake.
	Epoch crdt.Epoch

	shape  workload.Shape
	sealer *workload.Sealer
	number int
	clock  *Clock
	stream *wire.PublishClient

	prepared []wire.Batch  // generated but not yet sent, oldest first
	slots    chan struct{} // semaphore for the batches in flight
	inFlight chan sentBatch
	failed   chan struct{} // closed when err is set
	err      error

	acked atomic.Int64
	head  atomic.Uint64
}

// sentBatch is a batch that awaits its result.
type sentBatch struct {
	id  uint64
	ops int
}

// NewPublisher opens a publish stream for a writer, whose pact the hub must have. The stream ends with ctx. clock may be nil.
func NewPublisher(ctx context.Context, c *wire.Client, sealer *workload.Sealer, shape workload.Shape, number int, clock *Clock) (*Publisher, error) {
	w, err := c.Handshake(ctx, wire.HandshakeRequest{Software: "bench", Incarnation: sealer.Author.Incarnation, Pacts: []crdt.Pact{sealer.Pact()}})
	if err != nil {
		return nil, fmt.Errorf("handshake: %w", markDisturbed(err))
	}
	if refused := w.Pacts[0].Refused; refused != "" {
		return nil, fmt.Errorf("handshake: %s", refused)
	}
	stream, err := c.Publish(ctx)
	if err != nil {
		return nil, fmt.Errorf("publish: %w", err)
	}
	p := &Publisher{
		Writer: shape.Writer(number), shape: shape, sealer: sealer, number: number, Epoch: w.Epoch, clock: clock, stream: stream,
		slots: make(chan struct{}, wire.MaxInFlight), inFlight: make(chan sentBatch, wire.MaxInFlight),
		failed: make(chan struct{}),
	}
	go p.receive()
	return p, nil
}

// send sends batches of size ops while more returns true, and then waits for their results. It uses the prepared
// batches first.
func (p *Publisher) send(ctx context.Context, size int, schedule *Schedule, more func(*Publisher) bool) error {
	for more(p) {
		if len(p.prepared) == 0 {
			if err := p.prepare(1, size); err != nil {
				return err
			}
		}
		began, err := schedule.Wait(ctx)
		if err != nil {
			return err
		}
		if err := p.sendNext(ctx, began); err != nil {
			return err
		}
	}
	return p.flush(ctx)
}

// prepare generates, encrypts and signs batches of n ops.
func (p *Publisher) prepare(batches, n int) error {
	for range batches {
		b := wire.Batch{Pact: p.sealer.Pact(), Epoch: p.Epoch, Ops: make([]crdt.Op, 0, n)}
		if before := p.Writer.Seq(); before > 0 {
			b.After = crdt.OpID{Author: p.sealer.Author, Seq: crdt.Seq(before)}
		}
		filling := !p.Writer.Filled()
		for len(b.Ops) < n && (!filling || !p.Writer.Filled()) { // the fill ends with its last register
			b.Ops = append(b.Ops, p.shape.CRDT(p.Writer.Next(), p.sealer.Author))
		}
		if err := p.sealer.Seal(b.Ops); err != nil {
			return err
		}
		b.ID = p.Writer.Seq()
		p.prepared = append(p.prepared, b)
	}
	return nil
}

// takeSlot waits until one more batch may be in flight.
func (p *Publisher) takeSlot(ctx context.Context) error {
	select {
	case p.slots <- struct{}{}:
		return nil
	case <-p.failed:
		return p.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// roundTrip sends the next prepared batch, and waits for its result.
func (p *Publisher) roundTrip(ctx context.Context) error {
	if err := p.sendNext(ctx, time.Now()); err != nil {
		return err
	}
	return p.flush(ctx)
}

func (p *Publisher) sendNext(ctx context.Context, began time.Time) error {
	if err := p.takeSlot(ctx); err != nil {
		return err
	}
	b := p.prepared[0]
	p.prepared[0], p.prepared = wire.Batch{}, p.prepared[1:]
	if p.clock != nil {
		for i := range b.Ops {
			p.clock.recordSend(p.number, uint64(b.Ops[i].Seq), began)
		}
	}
	p.inFlight <- sentBatch{b.ID, len(b.Ops)} // never blocks: it has the capacity of slots
	if err := p.stream.Send(b); err != nil {
		<-p.failed // Recv returns the cause
		return p.err
	}
	return nil
}

// flush waits until no batch is in flight.
func (p *Publisher) flush(ctx context.Context) error {
	for range cap(p.slots) {
		if err := p.takeSlot(ctx); err != nil {
			return err
		}
	}
	for range cap(p.slots) {
		<-p.slots
	}
	return nil
}

func (p *Publisher) receive() {
	defer close(p.failed)
	for {
		result, err := p.stream.Recv()
		if err != nil {
			p.err = fmt.Errorf("publisher %d: %w", p.number, markDisturbed(err))
			return
		}
		f := <-p.inFlight
		if err := p.handleResult(f, result); err != nil {
			p.err = fmt.Errorf("publisher %d: %w", p.number, err)
			return
		}
		<-p.slots
	}
}

func (p *Publisher) handleResult(f sentBatch, result wire.BatchResult) error {
	if result.Batch != f.id || len(result.Results) != f.ops {
		return fmt.Errorf("got a response to batch %d with %d results, want batch %d with %d",
			result.Batch, len(result.Results), f.id, f.ops)
	}
	for i, r := range result.Results {
		if r.Outcome == wire.OutcomeRetry {
			return fmt.Errorf("%w: op %d of batch %d: %s", ErrDisturbed, i, f.id, r.Reason)
		}
		if r.Outcome != wire.OutcomeApplied {
			return fmt.Errorf("op %d of batch %d: %s %s", i, f.id, r.Outcome, r.Reason)
		}
		p.head.Store(max(p.head.Load(), uint64(r.Offset)))
	}
	p.acked.Add(int64(len(result.Results)))
	return nil
}
