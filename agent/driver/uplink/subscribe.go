package uplink

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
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
	timeout := time.AfterFunc(idleTimeout, func() { cancel(errFeedTimeout) })
	defer timeout.Stop()
	recv := func() (*wire.FeedBatch, error) {
		timeout.Reset(idleTimeout)
		batch, err := stream.Recv()
		timeout.Stop() // local processing does not count toward the timeout
		if err != nil {
			return nil, fmt.Errorf("subscribe to %s: %w", pact, streamError(ctx, err))
		}
		l.recordContact()
		return &batch, nil
	}
	return readAhead(func() { cancel(nil) }, recv, func(batches []*wire.FeedBatch) error {
		return l.deliverFeedBatch(pact, batches...)
	})
}

// Limits of one feed event, which must fit in a transaction of the agent's store.
const (
	chunkEntriesMax = 256
	chunkBytesMax   = 256 << 10
	chunkRecordsMax = 128 // each rewrites a row of up to inbox.RecordBytesMax
)

// chunkLen returns how many of the entries go into the next event.
func chunkLen(entries []wire.Entry) int {
	bytes, records := 0, 0
	for n := range entries {
		op := &entries[n].Register.Op
		if n == 0 || op.Key.Record != entries[n-1].Register.Op.Key.Record {
			records++
		}
		if bytes += wire.OpBytes(op); n > 0 && (n == chunkEntriesMax || bytes > chunkBytesMax || records > chunkRecordsMax) {
			return n
		}
	}
	return len(entries)
}

// deliverFeedBatch passes consecutive batches to the core in chunks. A batch without entries (a
// heartbeat) is passed on too, because it has the cursor and the head, which is the feed's newest
// offset. It returns keyring.ErrNewerVersion if it has stopped before an op that cannot be verified yet.
func (l *Loop) deliverFeedBatch(pact crdt.Pact, batches ...*wire.FeedBatch) error {
	var events []event.FeedBatch
	var awaited *wire.Entry
	for _, batch := range batches {
		if events, awaited = l.appendChunks(events, pact, batch); awaited != nil {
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
	l.updatePact(pact, func(p *PactStatus) { p.Head, p.Cursor, p.AwaitedVersion = last.Head, last.Cursor.Offset, version })
	if awaited != nil {
		return keyring.ErrNewerVersion
	}
	l.updateFull(pact, batches[len(batches)-1].Full)
	return nil
}

// appendChunks appends at least one event for a batch. It stops at an entry that addVerified returns.
func (l *Loop) appendChunks(events []event.FeedBatch, pact crdt.Pact, batch *wire.FeedBatch) (_ []event.FeedBatch, awaited *wire.Entry) {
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
			return events, awaited
		}
	}
}

// addVerified adds entries to ev.Entries or ev.Unverified. It stops at the first that needs a newer
// version of the pact, and returns it.
func (l *Loop) addVerified(ev *event.FeedBatch, entries []wire.Entry) (awaited *wire.Entry) {
	ev.Entries = make([]crdt.Register, 0, len(entries))
	for i := range entries {
		r := &entries[i].Register
		switch err := l.config.Engine.Verify(ev.Pact, r); {
		case err == nil:
			ev.Entries = append(ev.Entries, *r)
		case errors.Is(err, keyring.ErrNewerVersion):
			return &entries[i]
		default:
			ev.Unverified = append(ev.Unverified, event.UnverifiedOp{Op: r.Op, Err: err})
		}
	}
	return nil
}
