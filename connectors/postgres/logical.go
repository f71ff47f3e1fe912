package postgres

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// catchUpTimeout limits how long Changes waits for the server to decode its WAL.
const catchUpTimeout = time.Second

// logicalTable finds changes by logical replication. The WAL supplies only keys.
type logicalTable struct {
	*table
	signal  chan struct{} // wakes Watch
	guard   sync.Once
	stream  atomic.Pointer[stream] // opened by Changes
	checked atomic.Pointer[layout] // the layout with which the publication was last checked
}

// logicalPosition is the cursor of a logicalTable.
type logicalPosition struct {
	sqlkit.ScanPosition
	position
	// Scanning is set while all rows are listed, before the stream is read.
	Scanning bool `json:"scanning,omitempty"`
	// Scanned is the end of the WAL when that listing began. Gaps (see change.gap) before it are
	// ignored, because the listing covers their rows.
	Scanned pglogrepl.LSN `json:"scanned"`
	// Publication identifies the table's membership in the publication.
	Publication string `json:"publication"`
}

// Changes implements connectors.Source.
func (t *logicalTable) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	t.guard.Do(func() { t.conn.spawn(t.guardSlot) })
	at, err := cursor.Decode[logicalPosition](t.conn.env.Name, sqlkit.CursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	if len(q.Cursor) == 0 {
		if at, err = t.restart(ctx, q.Select); err != nil {
			return connectors.Page{}, t.Fail("list changes of", err)
		}
	}
	var page connectors.Page
	if at.Scanning {
		page, err = t.ScanFrom(ctx, q, &at.ScanPosition)
		if !page.More {
			at.Scanning, at.After, page.More = false, "", true
		}
	} else {
		page, at.position, err = t.follow(ctx, q, at)
	}
	if err == nil {
		err = t.saveIdentity(ctx)
	}
	if err != nil {
		return connectors.Page{}, t.Fail("list changes of", err)
	}
	page.Next = cursor.Encode(sqlkit.CursorVersion, at)
	return page, nil
}

// restart returns the position at which all rows are listed. The slot exists
// before the first row is read, so no change falls in between.
func (t *logicalTable) restart(ctx context.Context, sel connectors.Selection) (at logicalPosition, err error) {
	t.closeStream()
	t.Layouts.Invalidate()
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return at, err
	}
	if err := t.checkReplication(ctx); err != nil {
		return at, err
	}
	if at.Publication, err = t.checkPublication(ctx, l); err != nil {
		return at, err
	}
	if at.LSN, err = t.ensureSlot(ctx); err != nil {
		return at, err
	}
	rows, err := t.conn.query(ctx, "SELECT pg_current_wal_lsn()")
	if err != nil {
		return at, err
	}
	at.Table, at.Scanning, at.Scanned = l.ListingID(sel), true, parseLSN(rows[0][0])
	return at, nil
}

func (t *logicalTable) closeStream() {
	if s := t.stream.Swap(nil); s != nil {
		s.stop(nil)
	}
}

// follow lists the next changes in the stream and returns the position after them.
func (t *logicalTable) follow(ctx context.Context, q connectors.Query, at logicalPosition) (page connectors.Page, next position, err error) {
	s, err := t.streamAt(ctx, at, q.Select)
	if err != nil {
		return page, next, err
	}
	now, err := t.takeSnapshot(ctx)
	if err != nil {
		return page, next, err
	}
	if err := s.await(ctx, now.flushed, catchUpTimeout); err != nil {
		return page, next, t.streamFailed(ctx, err)
	}
	changes, next, more := s.peek(sqlkit.PageLimit(q))
	gap := slices.IndexFunc(changes, func(c change) bool { return c.gap != "" && c.position.LSN >= at.Scanned })
	if gap > 0 { // list the changes before the gap first; the next call expires the cursor
		changes, next, more = changes[:gap], changes[gap-1].position, true
	}
	if err := t.awaitVisible(ctx, changes, now); err != nil {
		return page, next, err
	}
	if gap == 0 {
		return page, next, sqlkit.ErrExpired(changes[0].gap)
	}
	page.Items, err = t.items(ctx, q, changes)
	page.More = more || next.LSN < now.flushed && at.before(next)
	return page, next, err
}

// streamAt returns a stream that continues at a cursor's position.
func (t *logicalTable) streamAt(ctx context.Context, at logicalPosition, sel connectors.Selection) (*stream, error) {
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return nil, err
	}
	if l.ListingID(sel) != at.Table {
		return nil, sqlkit.ErrTableChanged()
	}
	// The stream does not report that a table left the publication, so that is checked whenever the
	// layout was reloaded.
	if t.checked.Load() != l {
		publication, err := t.checkPublication(ctx, l)
		if err != nil {
			return nil, err
		}
		if publication != at.Publication {
			return nil, sqlkit.ErrExpired("the table left the publication and was added again")
		}
		t.checked.Store(l)
	}
	if s := t.stream.Load(); s != nil && s.ended.Err() == nil && s.seek(at.position) {
		return s, nil
	}

	t.closeStream()
	slot, err := t.releaseSlot(ctx)
	switch {
	case err != nil:
		return nil, err
	case !slot.exists:
		return nil, sqlkit.ErrExpired("replication slot " + t.scope.Slot + " no longer exists")
	case slot.lost:
		return nil, sqlkit.ErrExpired("the server invalidated replication slot " + t.scope.Slot)
	case slot.confirmed > at.LSN:
		// The server would silently start at its own position.
		return nil, sqlkit.ErrExpired("replication slot " + t.scope.Slot + " is ahead of the cursor")
	case slot.walEnd < at.LSN:
		return nil, sqlkit.ErrExpired("the cursor is ahead of the WAL; the server was restored")
	}
	s, err := t.openStream(ctx, l, at.position, slot.confirmed)
	if err != nil {
		return nil, err
	}
	t.stream.Store(s)
	return s, nil
}

// streamFailed returns the error for a stream that ended with err.
func (t *logicalTable) streamFailed(ctx context.Context, err error) error {
	if serverError(err).Code != codeUndefinedObject {
		return err
	}
	// The publication did not exist at this point of the WAL. The server fails
	// there on every attempt, even after the publication was created again.
	if err := t.dropSlot(ctx); err != nil {
		return err
	}
	return sqlkit.ErrExpired("the publication was dropped")
}

// snapshot is the progress of the server at one moment.
type snapshot struct {
	flushed pglogrepl.LSN // the end of the WAL on disk
	xmax    uint32        // this transaction and all later ones have not ended
	running []uint32      // the earlier transactions that have not ended
}

func (t *logicalTable) takeSnapshot(ctx context.Context) (snapshot, error) {
	rows, err := t.conn.query(ctx, "SELECT pg_current_wal_flush_lsn(), pg_snapshot_xmax(s), ARRAY(SELECT pg_snapshot_xip(s)) FROM pg_current_snapshot() s")
	if err != nil {
		return snapshot{}, err
	}
	xid := func(text []byte) uint32 { return uint32(parseUint(text)) } //nolint:gosec // drops the epoch
	s := snapshot{flushed: parseLSN(rows[0][0]), xmax: xid(rows[0][1])}
	for _, text := range parseTextArray(rows[0][2]) {
		s.running = append(s.running, xid([]byte(text)))
	}
	return s, nil
}

// hides reports whether queries did not see c yet. Transaction ids wrap around, and one from the WAL is
// less than 2^31 old.
func (s *snapshot) hides(c change) bool {
	return c.xid-s.xmax < 1<<31 || slices.Contains(s.running, c.xid)
}

// awaitVisible waits until queries see the transactions of changes. The server
// streams a commit as soon as it is in the WAL, which is earlier: by microseconds,
// or by the wait for a synchronous standby. A read in between would return the
// old row, and the edit would be lost. last is any earlier snapshot.
func (t *logicalTable) awaitVisible(ctx context.Context, changes []change, last snapshot) (err error) {
	deadline := time.Now().Add(t.conn.env.Timeout)
	for delay := time.Duration(0); slices.ContainsFunc(changes, last.hides); delay = min(2*delay+time.Millisecond, 200*time.Millisecond) {
		if time.Now().After(deadline) {
			return sqlkit.Problem(connectors.ClassUnavailable, "", "a committed transaction is not visible yet; it may be waiting for a synchronous standby")
		}
		if err := sqlkit.Sleep(ctx, delay); err != nil {
			return err
		}
		if last, err = t.takeSnapshot(ctx); err != nil {
			return err
		}
	}
	return nil
}

// items reads the changed rows.
func (t *logicalTable) items(ctx context.Context, q connectors.Query, changes []change) ([]connectors.Item, error) {
	list := make([]sqlkit.Change, 0, len(changes))
	for _, c := range changes {
		if c.gap == "" {
			list = append(list, c.Change)
		}
	}
	items, deleted, err := sqlkit.ListChanges(q, list, func(keys []connectors.Key) (sqlkit.Records, error) {
		found, err := t.ReadKeys(ctx, keys, sqlkit.Selection(q))
		for _, c := range slices.Backward(changes) {
			r := found[c.Key]
			if r != nil && r.Updated.IsZero() && (len(t.children) > 0 || strings.HasPrefix(r.Revision, strconv.FormatUint(uint64(c.xid), 10)+".")) {
				r.Updated = c.At
			}
		}
		return found, err
	})
	if err != nil {
		return nil, err
	}
	return items, t.Prune(ctx, deleted)
}

// Ack implements connectors.Acker. It is the only call that advances the slot.
// Without an open stream it does nothing, and a later call catches up.
func (t *logicalTable) Ack(_ context.Context, c connectors.Cursor) error {
	at, err := cursor.Decode[logicalPosition](t.conn.env.Name, sqlkit.CursorVersion, c)
	if err != nil {
		return err
	}
	if s := t.stream.Load(); s != nil && !at.Scanning {
		s.ack(at.LSN)
	}
	return nil
}

// Watch implements connectors.Watcher. Signals come from the stream that Changes
// opens.
func (t *logicalTable) Watch(ctx context.Context, notify func()) error {
	t.guard.Do(func() { t.conn.spawn(t.guardSlot) })
	for {
		select {
		case <-t.signal:
			notify()
		case <-ctx.Done():
			return t.Fail("watch", ctx.Err())
		}
	}
}
