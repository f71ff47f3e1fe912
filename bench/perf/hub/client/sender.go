package client

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// senderRegisters is how many registers a Sender writes, again and again.
const senderRegisters = 10_000

// Sender is one member of any pact, polite or not. An op follows from its seq, so
// that it can be sent again. Applied is for all goroutines, the rest for one.
type Sender struct {
	client  *wire.Client
	pact    crdt.Pact
	epoch   crdt.Epoch
	author  crdt.Author
	shape   workload.Shape
	first   workload.Op
	applied atomic.Uint64 // seq
}

// NewSender greets the hub as a writer that has sent nothing in that pact.
func NewSender(ctx context.Context, c *wire.Client, pact crdt.Pact, writer int) (*Sender, error) {
	s := &Sender{client: c, pact: pact, author: workload.Author(writer), shape: workload.Shape{Registers: senderRegisters, Writers: 1}}
	w, err := greet(ctx, c, wire.HandshakeRequest{Software: "bench", Incarnation: s.author.Incarnation, Pacts: []crdt.Pact{pact}})
	s.epoch, s.first = w.Epoch, s.shape.Writer(0).Next()
	return s, err
}

// Applied returns how many ops were applied.
func (s *Sender) Applied() uint64 { return s.applied.Load() }

// batch has the n ops behind a seq, which is its id.
func (s *Sender) batch(after uint64, n int) wire.Batch {
	b := wire.Batch{ID: after, Pact: s.pact, Epoch: s.epoch, Ops: make([]crdt.Op, n)}
	if after > 0 {
		b.After = crdt.OpID{Author: s.author, Seq: crdt.Seq(after)}
	}
	for i := range b.Ops {
		op := s.first
		op.Seq = after + 1 + uint64(i)
		op.Stamp += op.Seq
		op.Register, op.Pred = uint32(op.Seq%senderRegisters), op.Seq-min(op.Seq, senderRegisters)
		b.Ops[i] = s.shape.CRDT(op, s.author, crdt.Position{})
		b.Ops[i].Key.Pact = s.pact
	}
	return b
}

// Trickle sends n single ops, each after a pause, and adds how long each waited
// for its ack.
func (s *Sender) Trickle(ctx context.Context, n int, pause time.Duration, took *Latencies) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := s.client.Publish(ctx)
	if err != nil {
		return err
	}
	for range n {
		time.Sleep(pause)
		began := time.Now()
		_ = stream.Send(s.batch(s.Applied(), 1)) // Recv knows why
		answer, err := stream.Recv()
		if err != nil {
			return fmt.Errorf("%w: %w", ErrDisturbed, err)
		}
		if r := answer.Results[0]; r.Outcome != wire.OutcomeApplied {
			return fmt.Errorf("%w: %s %s", ErrDisturbed, r.Outcome, r.Reason)
		}
		took.Add(time.Since(began))
		s.applied.Add(1)
	}
	return nil
}

// Flood keeps as many full batches under way as the protocol allows while more
// reports true, and returns when they are answered. What is turned away it sends
// again at once, whatever wait the hub asks for.
func (s *Sender) Flood(ctx context.Context, more func() bool) error {
	group, ctx := errgroup.WithContext(ctx)
	stream, err := s.client.Publish(ctx)
	if err != nil {
		return err
	}
	flying := make(chan struct{}, wire.MaxInFlight-1) // and the one whose answer is awaited
	var again atomic.Bool
	group.Go(func() error {
		defer close(flying)
		for after := s.Applied(); more(); after += wire.MaxBatchOps {
			select {
			case flying <- struct{}{}:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
			if again.Swap(false) {
				after = s.Applied()
			}
			_ = stream.Send(s.batch(after, wire.MaxBatchOps)) // Recv knows why
		}
		return nil
	})
	group.Go(func() error {
		for range flying {
			answer, err := stream.Recv()
			if err != nil {
				return fmt.Errorf("%w: %w", ErrDisturbed, err)
			}
			switch last := answer.Results[wire.MaxBatchOps-1]; {
			case last.Outcome == wire.OutcomeRefused:
				return fmt.Errorf("the flood is refused: %s", last.Reason)
			case last.Outcome == wire.OutcomeApplied:
				s.applied.Store(max(s.Applied(), answer.Batch+wire.MaxBatchOps))
			case answer.Batch == s.Applied(): // those behind it fail for its sake
				again.Store(true)
			}
		}
		return nil
	})
	return group.Wait()
}
