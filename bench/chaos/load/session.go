package load

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/chaos/ledger"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// session is one connection of a publisher.
type session struct {
	publisher *Publisher
	peer      Peer
	stream    *wire.PublishClient
	epoch     crdt.Epoch
	flight    chan flight
	rewind    chan struct{} // signaled after a gap or retry result
	resetIdle func()
}

// flight is a batch without a response.
type flight struct {
	attempt *ledger.Attempt
	id      uint64
	from    int
}

// maxInFlight limits the queue of batches without a response.
const maxInFlight = 4

// errNotLeader ends a session with a node that is not the leader.
var errNotLeader = errors.New("the node is not the leader")

func (s *session) run(ctx context.Context) {
	p := s.publisher
	resp, err := p.handshake(ctx, s.peer)
	if err != nil || resp.Pacts[0].Refused != "" {
		return
	}
	s.epoch = resp.Epoch
	conn, err := hubtest.Connect(s.peer.Address, p.tls)
	if err != nil {
		return
	}
	defer conn.Close()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	group, ctx := errgroup.WithContext(ctx)
	if s.stream, err = wire.NewClient(conn).Publish(ctx); err != nil {
		return
	}
	var stop func()
	s.resetIdle, stop = watchIdle(cancel)
	defer stop()
	s.flight, s.rewind = make(chan flight, maxInFlight), make(chan struct{}, 1)
	group.Go(func() error { return s.send(ctx) })
	group.Go(func() error { return s.receive(ctx) })
	_ = group.Wait() // the next session retries, whatever the cause
	close(s.flight)
	for f := range s.flight {
		s.abandon(f)
	}
}

// abandon gives up on the response to a batch.
func (s *session) abandon(f flight) {
	f.attempt.Abandon()
	s.publisher.inFlight.Add(-1)
}

func (s *session) send(ctx context.Context) error {
	p := s.publisher
	next := 0
	var id uint64
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		select {
		case <-s.rewind:
			next = 0
		default:
		}
		p.mu.Lock()
		dice, size := p.rng.IntN(60), 1+p.rng.IntN(24)
		p.mu.Unlock()
		b, from, to := p.unacked(next, size)
		if from > to {
			if p.inFlight.Load() == 0 {
				s.resetIdle()
			}
			retry.Sleep(ctx, 3*time.Millisecond)
			continue
		}
		skipped := false
		switch {
		case dice == 0: // repeat an acknowledged batch
			if again, f, t := p.ackedBatch(size); f <= t {
				b, from, to, skipped = again, f, t, true
			}
		case dice == 1: // send a batch before its predecessor
			if ahead, f, t := p.unacked(to, size); f <= t {
				b, from, to, skipped = ahead, f, t, true
			}
		}
		id++
		b.ID, b.Epoch = id, s.epoch
		if err := s.sendBatch(ctx, b, from, to); err != nil {
			return err
		}
		if !skipped {
			next = to
		}
	}
}

func (s *session) sendBatch(ctx context.Context, b wire.Batch, from, to int) error {
	s.publisher.inFlight.Add(1)
	f := flight{attempt: s.publisher.outbox.Send(from, to), id: b.ID, from: from}
	select {
	case s.flight <- f:
	case <-ctx.Done():
		s.abandon(f)
		return ctx.Err()
	}
	if err := s.stream.Send(b); err != nil {
		<-ctx.Done() // receive gets the cause
		return err
	}
	return nil
}

func (s *session) receive(ctx context.Context) error {
	p := s.publisher
	for {
		result, err := s.stream.Recv()
		if err != nil {
			return err
		}
		s.resetIdle()
		var f flight
		select {
		case f = <-s.flight:
		case <-ctx.Done():
			return ctx.Err()
		}
		if result.Batch != f.id {
			s.abandon(f)
			return errors.New("the hub responded to the wrong batch")
		}
		err = f.attempt.Finish(result.Results)
		p.inFlight.Add(-1)
		if err != nil {
			return err
		}
		p.recordResults(f.from, result.Results)
		if err := s.handleRetry(ctx, &result); err != nil {
			return err
		}
	}
}

// handleRetry rewinds or ends the session if a result asks for a retry or reports a gap.
func (s *session) handleRetry(ctx context.Context, result *wire.BatchResult) error {
	for _, r := range result.Results {
		if r.Outcome != wire.OutcomeRetry && r.Outcome != wire.OutcomeGap {
			continue
		}
		if r.Reason == wire.ReasonLeaderMoved {
			s.publisher.mu.Lock()
			s.publisher.leader = result.Leader
			s.publisher.mu.Unlock()
			return errNotLeader
		}
		if r.Reason == wire.ReasonLeaderNone {
			return errNotLeader
		}
		select {
		case s.rewind <- struct{}{}:
		default:
		}
		retry.Sleep(ctx, min(max(result.RetryAfter, time.Millisecond), 50*time.Millisecond))
		return nil
	}
	return nil
}
