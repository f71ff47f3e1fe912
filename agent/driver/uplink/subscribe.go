package uplink

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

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
	for {
		timeout.Reset(idleTimeout)
		batch, err := stream.Recv()
		timeout.Stop() // local processing does not count toward the timeout
		if err != nil {
			if cause := context.Cause(ctx); cause != nil {
				err = cause
			} else if errors.Is(err, io.EOF) {
				err = errors.New("the hub ended the stream")
			}
			return fmt.Errorf("subscribe to %s: %w", pact, markIfHandshakeNeeded(err))
		}
		l.recordContact()
		if err := l.deliverFeedBatch(pact, &batch); err != nil {
			return asLocalError(err)
		}
	}
}

// Limits of one feed event, which must fit in a transaction of the agent's store.
const (
	chunkEntriesMax = 256
	chunkBytesMax   = 256 << 10
)

// deliverFeedBatch passes a batch to the core in chunks. A batch without entries (a heartbeat) is
// passed on too, because it has the cursor and the head, which is the feed's newest offset.
func (l *Loop) deliverFeedBatch(pact crdt.Pact, batch *wire.FeedBatch) error {
	rest := batch.Entries
	for {
		n, bytes := 0, 0
		for n < len(rest) && n < chunkEntriesMax && (n == 0 || bytes+wire.OpBytes(&rest[n].Register.Op) <= chunkBytesMax) {
			bytes += wire.OpBytes(&rest[n].Register.Op)
			n++
		}
		ev := event.FeedBatch{Pact: pact, Entries: make([]crdt.Register, n), Cursor: batch.Cursor, Head: batch.Head, Lineage: batch.Lineage}
		for i := range ev.Entries {
			ev.Entries[i] = rest[i].Register
		}
		if n < len(rest) {
			ev.Cursor.Offset = rest[n-1].Offset
		}
		err := l.config.Engine.Step(func(now int64) event.Event {
			ev.NowMillis = now
			return ev
		})
		if err != nil {
			return err
		}
		if rest = rest[n:]; len(rest) == 0 {
			break
		}
	}
	l.updatePact(pact, func(p *PactStatus) { p.Head, p.Cursor = batch.Head, batch.Cursor.Offset })
	return nil
}
