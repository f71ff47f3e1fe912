package uplink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// followFeed calls subscribe. While the feed's next op needs a newer version of the pact, it subscribes
// again after a delay, so that the session's other pacts keep running.
func (l *Loop) followFeed(ctx context.Context, client *wire.Client, pact crdt.Pact) error {
	backoff := retry.Backoff{Min: 200 * time.Millisecond, Max: 15 * time.Second}
	for {
		if err := l.subscribe(ctx, client, pact); !errors.Is(err, keyring.ErrNewerVersion) {
			return err
		}
		if !retry.Sleep(ctx, backoff.Next()) {
			return ctx.Err()
		}
	}
}

// subscribe passes one pact's feed to the core until the stream breaks or times out, or ctx ends.
func (l *Loop) subscribe(ctx context.Context, client *wire.Client, pact crdt.Pact) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	cursor, err := l.config.Store.FeedCursor(pact)
	if err != nil {
		return asLocalError(err)
	}
	stream, err := client.Subscribe(ctx, pact, cursor)
	if err != nil {
		return fmt.Errorf("subscribe to %s: %w", pact, markIfHandshakeNeeded(err))
	}
	stream.IsOwn = l.takeSent
	timeout := time.AfterFunc(idleTimeout, func() { cancel(errFeedTimeout) })
	defer timeout.Stop()
	recv := func() (verifiedBatch, error) {
		timeout.Reset(idleTimeout)
		batch, err := stream.Recv()
		timeout.Stop() // local processing does not count toward the timeout
		if err != nil {
			return verifiedBatch{}, fmt.Errorf("subscribe to %s: %w", pact, streamError(ctx, err))
		}
		defer batch.Release()
		l.recordContact()
		return l.verifyChunks(pact, &batch), nil
	}
	return readAhead(func() { cancel(nil) }, recv, func(batches []verifiedBatch) error {
		return l.deliverFeedBatch(pact, batches...)
	})
}

// verifiedBatch is a batch of the feed, divided into events.
type verifiedBatch struct {
	events    []event.FeedBatch // at least one
	awaited   *wire.Entry       // the entry at which addVerified has stopped, or nil
	full      []quota.Full
	siteLimit int64
}

// Limits of one feed event, which must fit in a transaction of the agent's store.
const (
	chunkEntriesMax = 512
	chunkBytesMax   = 256 << 10
	chunkRecordsMax = 64 // each rewrites a row of up to localfeed.RecordBytesMax, and its shadows
)

// chunkLen returns how many of the entries go into the next event. It divides a signed batch only if that alone exceeds the limits.
func chunkLen(entries []wire.Entry) int {
	bytes, records, whole := 0, 0, 0
	for n := range entries {
		op := &entries[n].Register.Op
		if n == 0 || op.Key.Record != entries[n-1].Register.Op.Key.Record {
			records++
		}
		if n > 0 && (op.Batch == nil || op.Batch != entries[n-1].Register.Op.Batch) {
			whole = n
		}
		if bytes += wire.OpBytes(op); n > 0 && (n == chunkEntriesMax || bytes > chunkBytesMax || records > chunkRecordsMax) {
			return cmp.Or(whole, n)
		}
	}
	return len(entries)
}

// deliverFeedBatch passes consecutive batches to the core in chunks. A batch without entries (a
// heartbeat) is passed on too, because it has the cursor and the head, which is the feed's newest
// offset. It returns keyring.ErrNewerVersion if it has stopped before an op that cannot be verified yet.
func (l *Loop) deliverFeedBatch(pact crdt.Pact, batches ...verifiedBatch) error {
	var events []event.FeedBatch
	var awaited *wire.Entry
	for _, batch := range batches {
		if events, awaited = append(events, batch.events...), batch.awaited; awaited != nil {
			break
		}
	}
	if err := l.stepFeed(pact, events); err != nil {
		return asLocalError(err)
	}
	last, version := &events[len(events)-1], uint32(0)
	if awaited != nil {
		version = awaited.Register.Op.PactVersion
	}
	l.updatePact(pact, func(p *PactStatus) {
		p.Head, p.Cursor, p.AwaitedVersion = last.Head, last.Cursor.Offset, version
		p.SiteLimit = batches[len(batches)-1].siteLimit
	})
	if awaited != nil {
		return keyring.ErrNewerVersion
	}
	l.updateFull(pact, batches[len(batches)-1].full)
	return nil
}

// verifyChunks divides a batch into events and verifies their entries.
func (l *Loop) verifyChunks(pact crdt.Pact, batch *wire.FeedBatch) verifiedBatch {
	var events []event.FeedBatch
	var awaited *wire.Entry
	for rest := batch.Entries; ; {
		n := chunkLen(rest)
		ev := event.FeedBatch{Pact: pact, Cursor: batch.Cursor, Head: batch.Head, Lineage: batch.Lineage}
		if awaited = l.addVerified(&ev, rest[:n]); awaited != nil {
			ev.Cursor.Offset, ev.Head = awaited.Offset-1, max(ev.Head, awaited.Offset)
		} else if n < len(rest) {
			ev.Cursor.Offset = rest[n-1].Offset
		}
		events = append(events, ev)
		if rest = rest[n:]; len(rest) == 0 || awaited != nil {
			return verifiedBatch{events, awaited, batch.Full, batch.SiteLimit}
		}
	}
}

// addVerified adds entries to ev.Entries or ev.Unverified. It stops at the first that needs a newer
// version of the pact, and returns it.
func (l *Loop) addVerified(ev *event.FeedBatch, entries []wire.Entry) (awaited *wire.Entry) {
	ev.Entries = make([]crdt.Register, 0, len(entries))
	for i := range entries {
		r := &entries[i].Register
		var err error
		if !entries[i].Own {
			err = l.config.Engine.Verify(ev.Pact, r)
		}
		switch {
		case err == nil:
			ev.Entries = append(ev.Entries, *r)
		case errors.Is(err, keyring.ErrNewerVersion):
			return new(entries[i])
		default:
			ev.Unverified = append(ev.Unverified, event.UnverifiedOp{Op: r.Op, Err: err})
		}
	}
	return nil
}
