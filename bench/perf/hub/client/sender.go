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

// senderRegisters is the number of registers that a Sender cycles through.
const senderRegisters = 10_000

// Sender publishes to any pact, either slowly (Trickle) or ignoring backpressure (Flood). Each op
// is derived from its sequence number, so it can be resent. Only Applied is safe for concurrent
// use.
type Sender struct {
	client  *wire.Client
	pact    crdt.Pact
	epoch   crdt.Epoch
	author  crdt.Author
	shape   workload.Shape
	first   workload.Op
	applied atomic.Uint64 // sequence number of the last applied op
}

// NewSender performs the handshake for a writer that has not yet published to pact.
func NewSender(ctx context.Context, c *wire.Client, pact crdt.Pact, writer int) (*Sender, error) {
	s := &Sender{client: c, pact: pact, author: workload.Author(writer), shape: workload.Shape{Registers: senderRegisters, Writers: 1}}
	w, err := handshake(ctx, c, wire.HandshakeRequest{Software: "bench", Incarnation: s.author.Incarnation, Pacts: []crdt.Pact{pact}})
	s.epoch, s.first = w.Epoch, s.shape.Writer(0).Next()
	return s, err
}

// Applied returns the number of applied ops.
func (s *Sender) Applied() uint64 { return s.applied.Load() }

// batch returns the n ops that follow the sequence number after, which is also the batch's ID.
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

// Trickle sends n single ops, each after a pause, and adds their ack latencies to took.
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
		_ = stream.Send(s.batch(s.Applied(), 1)) // Recv returns the cause
		result, err := stream.Recv()
		if err != nil {
			return fmt.Errorf("%w: %w", ErrDisturbed, err)
		}
		if r := result.Results[0]; r.Outcome != wire.OutcomeApplied {
			return fmt.Errorf("%w: %s %s", ErrDisturbed, r.Outcome, r.Reason)
		}
		took.Add(time.Since(began))
		s.applied.Add(1)
	}
	return nil
}

// Flood keeps the maximum number of full batches in flight while more returns true, and then waits
// for their results. It resends rejected ops at once, ignoring the hub's retry delay.
func (s *Sender) Flood(ctx context.Context, more func() bool) error {
	group, ctx := errgroup.WithContext(ctx)
	stream, err := s.client.Publish(ctx)
	if err != nil {
		return err
	}
	inFlight := make(chan struct{}, wire.MaxInFlight-1) // the receiver holds one more
	var resend atomic.Bool
	group.Go(func() error {
		defer close(inFlight)
		for after := s.Applied(); more(); after += wire.MaxBatchOps {
			select {
			case inFlight <- struct{}{}:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
			if resend.Swap(false) {
				after = s.Applied()
			}
			_ = stream.Send(s.batch(after, wire.MaxBatchOps)) // Recv returns the cause
		}
		return nil
	})
	group.Go(func() error {
		for range inFlight {
			result, err := stream.Recv()
			if err != nil {
				return fmt.Errorf("%w: %w", ErrDisturbed, err)
			}
			switch last := result.Results[wire.MaxBatchOps-1]; {
			case last.Outcome == wire.OutcomeRefused:
				return fmt.Errorf("the hub refused the flood: %s", last.Reason)
			case last.Outcome == wire.OutcomeApplied:
				s.applied.Store(max(s.Applied(), result.Batch+wire.MaxBatchOps))
			case result.Batch == s.Applied(): // later batches fail only because this one did
				resend.Store(true)
			}
		}
		return nil
	})
	return group.Wait()
}
