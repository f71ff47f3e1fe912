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

// Pace is the batch size and schedule of a publisher.
type Pace struct {
	Batch int           // ops per batch
	Every time.Duration // interval between batches; 0 sends as fast as the hub responds
	First time.Duration // delay before the first batch
}

// Publisher sends the ops of one writer over one stream, with as many batches in flight as the
// protocol allows. It is not safe for concurrent use.
type Publisher struct {
	writer *workload.Writer
	shape  workload.Shape
	author crdt.Author
	number int
	epoch  crdt.Epoch
	clock  *Clock
	stream *wire.PublishClient

	ops         []crdt.Op
	omitOrigins bool            // send ops without origins; see Contest
	origins     []atomic.Uint64 // offset of the latest acked version of each owned register
	slots       chan struct{}   // semaphore for the batches in flight
	inFlight    chan sentBatch
	failed      chan struct{} // closed when err is set
	err         error

	acked atomic.Int64
	head  atomic.Uint64
}

// sentBatch is a batch that awaits its result.
type sentBatch struct {
	id        uint64
	registers []uint32
}

// NewPublisher opens a publish stream for a writer. The stream ends with ctx. clock may be nil if
// latency is not measured.
func NewPublisher(ctx context.Context, c *wire.Client, shape workload.Shape, number int, clock *Clock) (*Publisher, error) {
	author := workload.Author(number)
	w, err := handshake(ctx, c, wire.HandshakeRequest{Software: "bench", Incarnation: author.Incarnation, Pacts: []crdt.Pact{workload.Pact}})
	if err != nil {
		return nil, err
	}
	stream, err := c.Publish(ctx)
	if err != nil {
		return nil, fmt.Errorf("publish: %w", err)
	}
	p := &Publisher{
		writer: shape.Writer(number), shape: shape, author: author, number: number, epoch: w.Epoch, clock: clock,
		stream: stream, ops: make([]crdt.Op, 0, wire.MaxBatchOps),
		origins: make([]atomic.Uint64, shape.Registers/shape.Writers+1),
		slots:   make(chan struct{}, wire.MaxInFlight), inFlight: make(chan sentBatch, wire.MaxInFlight),
		failed: make(chan struct{}),
	}
	go p.receive()
	return p, nil
}

// handshake retries while the pact is unknown, because a hub's first leader activates it shortly
// after becoming ready.
func handshake(ctx context.Context, c *wire.Client, req wire.HandshakeRequest) (wire.HandshakeResponse, error) {
	const maxAttempts, every = 1000, 10 * time.Millisecond
	for try := 1; ; try++ {
		w, err := c.Handshake(ctx, req)
		if err != nil {
			return w, fmt.Errorf("handshake: %w", markDisturbed(err))
		}
		refused := w.Pacts[0].Refused
		if refused == "" {
			return w, nil
		}
		if refused != wire.ReasonPactUnknown || try == maxAttempts {
			return w, fmt.Errorf("handshake: %s", refused)
		}
		select {
		case <-time.After(every):
		case <-ctx.Done():
			return w, fmt.Errorf("handshake: %w", context.Cause(ctx))
		}
	}
}

// Writer returns the op generator. Do not use it while Send generates ops.
func (p *Publisher) Writer() *workload.Writer { return p.writer }

// Contest makes one in oneIn ops concurrent; 0 turns that off. After the first call, ops name their
// base version but not its origin, because the offset in a result is the origin only if the op won.
// Do not call Contest during Send.
func (p *Publisher) Contest(oneIn int) {
	p.writer.Contest(oneIn)
	p.omitOrigins = true
}

// Epoch returns the hub's epoch at the handshake.
func (p *Publisher) Epoch() crdt.Epoch { return p.epoch }

// Send sends batches while more returns true, and then waits for their results.
func (p *Publisher) Send(ctx context.Context, pace Pace, more func() bool) error {
	due := time.Now().Add(pace.First)
	for more() {
		began := time.Now()
		if pace.Every > 0 {
			var err error
			if began, err = p.waitUntil(ctx, due); err != nil {
				return err
			}
			due = due.Add(pace.Every)
		}
		select {
		case p.slots <- struct{}{}:
		case <-p.failed:
			return p.err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if err := p.sendBatch(pace.Batch, began); err != nil {
			return err
		}
	}
	return p.flush(ctx)
}

// waitUntil waits until due and returns the time from which the batch's latency counts. That is
// normally the wake-up time, because timer delay is not the hub's fault. If earlier batches have
// already delayed this one, it is due.
func (p *Publisher) waitUntil(ctx context.Context, due time.Time) (time.Time, error) {
	wait := time.Until(due)
	if wait <= 0 {
		return due, nil
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return time.Now(), nil
	case <-p.failed:
		return due, p.err
	case <-ctx.Done():
		return due, context.Cause(ctx)
	}
}

func (p *Publisher) sendBatch(n int, began time.Time) error {
	b := wire.Batch{Pact: workload.Pact, Epoch: p.epoch}
	if before := p.writer.Seq(); before > 0 {
		b.After = crdt.OpID{Author: p.author, Seq: crdt.Seq(before)}
	}
	p.ops = p.ops[:0]
	registers := make([]uint32, 0, n)
	filling := !p.writer.Filled()
	for len(p.ops) < n {
		op := p.writer.Next()
		var origin crdt.Position
		if op.Pred > 0 && !p.omitOrigins {
			if at := p.origins[int(op.Register)/p.shape.Writers].Load(); at > 0 {
				origin = crdt.Position{Epoch: p.epoch, Offset: crdt.Offset(at)}
			}
		}
		p.ops = append(p.ops, p.shape.CRDT(op, p.author, origin))
		registers = append(registers, op.Register)
		if p.clock != nil {
			p.clock.recordSend(p.number, op.Seq, began)
		}
		if filling && p.writer.Filled() {
			break // the fill ends with its last register
		}
	}
	b.ID, b.Ops = p.writer.Seq(), p.ops
	p.inFlight <- sentBatch{b.ID, registers} // never blocks: it has the capacity of slots
	if err := p.stream.Send(b); err != nil {
		<-p.failed // Recv returns the cause
		return p.err
	}
	return nil
}

// flush waits until no batch is in flight.
func (p *Publisher) flush(ctx context.Context) error {
	for range cap(p.slots) {
		select {
		case p.slots <- struct{}{}:
		case <-p.failed:
			return p.err
		case <-ctx.Done():
			return context.Cause(ctx)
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
	if result.Batch != f.id || len(result.Results) != len(f.registers) {
		return fmt.Errorf("got a response to batch %d with %d results, want batch %d with %d",
			result.Batch, len(result.Results), f.id, len(f.registers))
	}
	for i, r := range result.Results {
		if r.Outcome == wire.OutcomeRetry {
			return fmt.Errorf("%w: op %d of batch %d: %s", ErrDisturbed, i, f.id, r.Reason)
		}
		if r.Outcome != wire.OutcomeApplied {
			return fmt.Errorf("op %d of batch %d: %s %s", i, f.id, r.Outcome, r.Reason)
		}
		if register := int(f.registers[i]); register%p.shape.Writers == p.number {
			p.origins[register/p.shape.Writers].Store(uint64(r.Offset))
		}
		p.head.Store(max(p.head.Load(), uint64(r.Offset)))
	}
	p.acked.Add(int64(len(result.Results)))
	return nil
}
