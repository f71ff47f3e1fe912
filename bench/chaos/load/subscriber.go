package load

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/bench/chaos/ledger"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// Subscriber follows a pact's feed and keeps a replica of it. It is safe for concurrent use.
type Subscriber struct {
	Name string // for reports
	client
	ledger *ledger.Ledger
	served atomic.Bool // a batch arrived since Run last checked

	mu      sync.Mutex
	replica *ledger.Replica
	session context.CancelCauseFunc
}

// NewSubscriber returns a subscriber. Call Run to start it.
func NewSubscriber(l *ledger.Ledger, name string, tlsConfig *tls.Config, pact crdt.Pact, peers []Peer) *Subscriber {
	return &Subscriber{ledger: l, Name: name, client: client{tlsConfig, pact, peers}, replica: ledger.NewReplica()}
}

// Run follows the feed until ctx ends.
func (s *Subscriber) Run(ctx context.Context, rng *rand.Rand) {
	var backoff outage
	for ctx.Err() == nil {
		peer := s.peers[rng.IntN(len(s.peers))]
		if err := s.follow(ctx, peer); err != nil && ctx.Err() == nil {
			s.checkError(peer, err)
		}
		retry.Sleep(ctx, backoff.pause(s.served.Swap(false)))
	}
}

// Reconnect ends the current stream. The next one resumes at the cursor.
func (s *Subscriber) Reconnect() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.session != nil {
		s.session(errIdleTimeout)
	}
}

// Replica returns a copy of the subscriber's replica.
func (s *Subscriber) Replica() *ledger.Replica {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replica.Clone()
}

// Cursor returns the subscriber's offset in the feed.
func (s *Subscriber) Cursor() crdt.Offset {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replica.Cursor.Offset
}

// Current returns the subscriber's version of a register.
func (s *Subscriber) Current(key crdt.Key) ledger.Version {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replica.Registers[key]
}

// follow reads one stream until it fails or times out.
func (s *Subscriber) follow(ctx context.Context, peer Peer) error {
	conn, err := hubtest.Connect(peer.Address, s.tls)
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	resetIdle, stop := watchIdle(cancel)
	defer stop()
	s.mu.Lock()
	s.session = cancel
	from := s.replica.Cursor
	s.mu.Unlock()
	feed, err := wire.NewClient(conn).Subscribe(ctx, s.pact, from)
	if err != nil {
		return errors.Join(err, context.Cause(ctx))
	}
	for first := true; ; first = false {
		batch, err := feed.Recv()
		if err != nil {
			return errors.Join(err, context.Cause(ctx))
		}
		resetIdle()
		s.served.Store(true)
		s.apply(peer, &batch, first)
	}
}

func (s *Subscriber) apply(peer Peer, batch *wire.FeedBatch, first bool) {
	for i := range batch.Entries {
		s.ledger.Observe(s.pact, batch.Cursor.Epoch, &batch.Entries[i])
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, problem := range s.replica.Apply(batch, first) {
		s.ledger.Violate(ledger.Order, "feed of %s at node %s (%s): %s", s.pact, peer.Name, s.Name, problem)
	}
}

// checkError records a violation if err shows that the hub lost the subscriber's position.
func (s *Subscriber) checkError(peer Peer, err error) {
	switch reason := wire.ReasonOf(err); reason {
	case wire.ReasonCursorOutOfRange, wire.ReasonEpochChanged, wire.ReasonPactUnknown, wire.ReasonPactNotMember,
		wire.ReasonMalformed, wire.ReasonOpMalformed:
		if s.Cursor() > 0 {
			s.ledger.Violate(ledger.Lost, "feed of %s at node %s (%s) from %d: %v", s.pact, peer.Name, s.Name, s.Cursor(), err)
		}
	}
}

// Read reads a pact's feed at one node, from the cursor of from up to head, and returns the
// resulting replica.
func Read(ctx context.Context, l *ledger.Ledger, tlsConfig *tls.Config, pact crdt.Pact, peer Peer,
	from *ledger.Replica, head crdt.Offset,
) (*ledger.Replica, error) {
	s := NewSubscriber(l, "reader", tlsConfig, pact, []Peer{peer})
	s.replica = from.Clone()
	var err error
	for range maxAttempts {
		if err = s.readTo(ctx, peer, head); !temporary(err) || ctx.Err() != nil {
			break
		}
		retry.Sleep(ctx, 50*time.Millisecond)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s at %s from %d: %w", pact, peer.Name, from.Cursor.Offset, err)
	}
	return s.Replica(), nil
}

// readTo follows one stream until the cursor is at head.
func (s *Subscriber) readTo(ctx context.Context, peer Peer, head crdt.Offset) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	done := make(chan error, 1)
	go func() { done <- s.follow(ctx, peer) }()
	for {
		select {
		case err := <-done:
			if s.Cursor() >= head {
				return nil // canceled below, or failed after the last batch
			}
			return err
		case <-time.After(2 * time.Millisecond):
			if s.Cursor() >= head {
				cancel(nil)
			}
		}
	}
}
