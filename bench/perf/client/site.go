package client

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// presenceInterval is how often an agent reports to the leader.
const presenceInterval = 10 * time.Second

// siteRegisters is the number of registers that each Site writes.
const siteRegisters = 10_000

// Site keeps the calls open that an agent with one pact has: for publishing, the feed, ledgers and
// attachment requests. It also reports its presence. It is not safe for concurrent use.
type Site struct {
	Feed *Subscriber

	publisher *Publisher
	failed    chan error // receives the errors of the background calls
}

// NewSite opens the calls, which end with ctx. Sites with different seeds write different records.
func NewSite(ctx context.Context, conn *grpc.ClientConn, sealer *workload.Sealer, seed uint64) (*Site, error) {
	c, pact := wire.NewClient(conn), sealer.Pact()
	publisher, err := NewPublisher(ctx, c, sealer, workload.Shape{Registers: siteRegisters, Writers: 1, Seed: seed}, 0, nil)
	if err != nil {
		return nil, err
	}
	s := &Site{publisher: publisher, failed: make(chan error, 3)}
	if s.Feed, err = Subscribe(ctx, c, pact, crdt.Position{}, nil); err != nil {
		return nil, err
	}
	go func() { s.failed <- wire.NewBlobClient(conn).WatchRequests(ctx, func(wire.BlobRequest) {}) }()
	go func() {
		ledgers, err := wire.NewPactClient(conn).Watch(ctx)
		for err == nil {
			_, err = ledgers.Recv()
		}
		s.failed <- err
	}()
	go func() {
		var err error
		for wait := rand.N(presenceInterval); err == nil && retry.Sleep(ctx, wait); wait = presenceInterval {
			_, err = wire.ReportPresence(ctx, conn, map[crdt.Pact]bool{pact: true})
		}
		s.failed <- err
	}()
	return s, nil
}

// Prepare encrypts and signs the next batches, each of n ops, for SendPrepared.
func (s *Site) Prepare(batches, n int) error { return s.publisher.prepare(batches, n) }

// Trickle sends n single ops, each after a pause, and adds their ack latencies to took.
func (s *Site) Trickle(ctx context.Context, n int, pause time.Duration, took *Latencies) error {
	for range n {
		if err := s.Prepare(1, 1); err != nil {
			return err
		}
		time.Sleep(pause)
		began := time.Now()
		if err := s.publisher.roundTrip(ctx); err != nil {
			return err
		}
		took.Add(time.Since(began))
	}
	return nil
}

// SendPrepared sends the prepared batches one at a time, and returns the offset of the last op. It
// also fails if one of the site's other calls has ended.
func (s *Site) SendPrepared(ctx context.Context) (crdt.Offset, error) {
	for len(s.publisher.prepared) > 0 {
		if err := s.publisher.roundTrip(ctx); err != nil {
			return 0, err
		}
	}
	select {
	case err := <-s.failed:
		return 0, fmt.Errorf("a call of site %s has ended: %w", s.publisher.sealer.Author.Site, err)
	default:
		return crdt.Offset(s.publisher.head.Load()), nil
	}
}
