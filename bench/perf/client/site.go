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

// Site keeps the calls open that an agent with one pact has: for publishing, the feed, ledgers and
// attachment requests. It also reports its presence. It is not safe for concurrent use.
type Site struct {
	*Sender
	Feed *Subscriber

	stream   *wire.PublishClient
	prepared []wire.Batch
	failed   chan error // receives the errors of the background calls
}

// NewSite opens the calls, which end with ctx. Sites with different seeds write different records.
func NewSite(ctx context.Context, conn *grpc.ClientConn, sealer *workload.Sealer, seed uint64) (*Site, error) {
	c, pact := wire.NewClient(conn), sealer.Pact()
	sender, err := NewSender(ctx, c, sealer, seed)
	if err != nil {
		return nil, err
	}
	s := &Site{Sender: sender, failed: make(chan error, 3)}
	if s.stream, err = c.Publish(ctx); err != nil {
		return nil, err
	}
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
func (s *Site) Prepare(batches, n int) error {
	for i := range batches {
		b, err := s.batch(s.Applied()+uint64(i*n), n)
		if err != nil {
			return err
		}
		s.prepared = append(s.prepared, b)
	}
	return nil
}

// SendPrepared sends the prepared batches one at a time, and returns the offset of the last op. It
// also fails if one of the site's other calls has ended.
func (s *Site) SendPrepared() (head crdt.Offset, err error) {
	for _, b := range s.prepared {
		if head, err = s.roundTrip(s.stream, b); err != nil {
			return 0, err
		}
	}
	s.prepared = nil
	select {
	case err := <-s.failed:
		return 0, fmt.Errorf("a call of site %s has ended: %w", s.sealer.Author.Site, err)
	default:
		return head, nil
	}
}
