package client

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// Subscriber reads the feed until its context ends. It is safe for concurrent use.
type Subscriber struct {
	clock   *Clock
	cursor  atomic.Uint64
	entries atomic.Int64
	record  atomic.Pointer[Latencies]
	ended   chan struct{}
	err     error // valid once ended is closed
}

// Subscribe starts reading after cursor. clock may be nil if latency is not measured.
func Subscribe(ctx context.Context, c *wire.Client, pact crdt.Pact, cursor crdt.Position, clock *Clock) (*Subscriber, error) {
	feed, err := c.Subscribe(ctx, pact, cursor)
	if err != nil {
		return nil, fmt.Errorf("subscribe: %w", err)
	}
	s := &Subscriber{clock: clock, ended: make(chan struct{})}
	s.cursor.Store(uint64(cursor.Offset))
	go func() {
		defer close(s.ended)
		// A node that lags behind the leader rejects subscriptions, so retry.
		for s.err = s.follow(feed); isTemporary(s.err) && s.entries.Load() == 0; {
			time.Sleep(10 * time.Millisecond)
			if feed, s.err = c.Subscribe(ctx, pact, cursor); s.err == nil {
				s.err = s.follow(feed)
			}
		}
	}()
	return s, nil
}

func isTemporary(err error) bool {
	reason := wire.ReasonOf(err)
	return reason == wire.ReasonHubBusy || reason == wire.ReasonLeaderNone
}

// Cursor returns the offset up to which the feed has been read.
func (s *Subscriber) Cursor() crdt.Offset { return crdt.Offset(s.cursor.Load()) }

// Record adds the latency of each later entry to to; nil stops recording.
func (s *Subscriber) Record(to *Latencies) { s.record.Store(to) }

// WaitFor waits until the cursor reaches offset.
func (s *Subscriber) WaitFor(ctx context.Context, offset crdt.Offset) error {
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for s.Cursor() < offset {
		select {
		case <-tick.C:
		case <-s.ended:
			return fmt.Errorf("the feed ended at %d of %d: %w", s.Cursor(), offset, markDisturbed(s.err))
		case <-ctx.Done():
			return fmt.Errorf("the feed is at %d of %d: %w", s.Cursor(), offset, context.Cause(ctx))
		}
	}
	return nil
}

func (s *Subscriber) follow(feed *wire.FeedClient) error {
	sites := workload.Sites()
	var samples []time.Duration
	for {
		batch, err := feed.Recv()
		if err != nil {
			return err
		}
		if to := s.record.Load(); to != nil {
			now := time.Now()
			samples = samples[:0]
			for i := range batch.Entries {
				op := &batch.Entries[i].Register.Op
				if op.Key.Field.IsConflict() {
					continue
				}
				if writer := slices.Index(sites, string(op.Author.Site)); writer >= 0 {
					samples = append(samples, s.clock.age(writer, uint64(op.Seq), now))
				}
			}
			to.Add(samples...)
		}
		s.entries.Add(int64(len(batch.Entries)))
		s.cursor.Store(uint64(batch.Cursor.Offset))
	}
}

// verifyOneIn is odd, so that the sample has all fields and the records of all writers.
const verifyOneIn = 1001

// CatchUp reads the whole feed as a new subscriber and compares every register with its expected
// winner. It also verifies and decrypts a sample of the ops. It returns the number of entries,
// including conflict records, and the time it took to read them.
func CatchUp(ctx context.Context, c *wire.Client, publishers Publishers) (int, time.Duration, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	feed, err := c.Subscribe(ctx, workload.Pact, crdt.Position{})
	if err != nil {
		return 0, 0, err
	}
	shape := publishers[0].shape
	found := make([]workload.Version, shape.Registers)
	sites := workload.Sites()
	entries := 0
	var sample []crdt.Op
	began := time.Now()
	for {
		batch, err := feed.Recv()
		if err != nil {
			return 0, 0, fmt.Errorf("catch up: %w", markDisturbed(err))
		}
		for i := range batch.Entries {
			op := &batch.Entries[i].Register.Op
			if op.Key.Field.IsConflict() {
				continue
			}
			register, ok := shape.Register(op.Key.Record, string(op.Key.Field))
			if !ok {
				return 0, 0, fmt.Errorf("catch up: the feed contains the unknown key %s", op.Key)
			}
			if register%verifyOneIn == 0 {
				sample = append(sample, *op)
			}
			found[register] = workload.Version{Stamp: uint64(op.Stamp), Writer: slices.Index(sites, string(op.Author.Site))}
		}
		entries += len(batch.Entries)
		if batch.Cursor.Offset >= batch.Head {
			break
		}
	}
	took := time.Since(began)
	for i := range sample {
		if err := publishers[0].sealer.Verify(&sample[i]); err != nil {
			return 0, 0, fmt.Errorf("catch up: op %s: %w", sample[i].ID(), err)
		}
	}
	var writers []*workload.Writer
	for _, p := range publishers {
		writers = append(writers, p.Writer)
	}
	for register := range found {
		if want := workload.Winner(writers, uint32(register)); found[register] != want {
			return 0, 0, fmt.Errorf("catch up: register %d has %+v, want %+v", register, found[register], want)
		}
	}
	return entries, took, nil
}
