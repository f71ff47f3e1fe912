package postgres

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// maxEchoes limits the memory of echoes. Beyond it, the agent's own writes are listed, which is harmless.
const maxEchoes = 40 * sqlkit.BatchSize

// pagesAhead is how many pages of the log one listing passes if they have only echoes. In a bulk change, the agent writes more
// than a page between two listings. These would otherwise fall behind, along with the users' edits, until maxEchoes is reached.
const pagesAhead = 4

// logicalTable finds changes by logical replication. The WAL supplies only keys and the times of edits.
type logicalTable struct {
	*table
	object string        // ObjectConfig.Name
	signal chan struct{} // wakes Watch
	echoes echoes
	times  commitTimes

	mu           sync.Mutex // held during Changes
	subscription *subscription
	checked      *layout // the layout with which the publication was last checked
}

// echoes has the transaction of each row version that a write has returned, until the stream reports it. The agent
// knows that version. Other rows that the same transaction changed, by a trigger or a cascade, are listed.
type echoes struct {
	mu   sync.Mutex
	xids map[connectors.Key]uint32
}

// Write implements connectors.Sink.
func (t *logicalTable) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	results := t.table.Write(ctx, ws)
	if len(t.children) > 0 { // the revision is not a transaction id
		return results
	}
	e := &t.echoes
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.xids == nil || len(e.xids) > maxEchoes {
		e.xids = map[connectors.Key]uint32{}
	}
	for i := range results {
		if r := results[i].Record; r != nil && results[i].Err == nil {
			xid := xidOf(r.Revision)
			e.xids[r.Key] = xid
			t.times.add(xid, time.Time{}) // as in this result; a time that appeared later would look like a user's change
		}
	}
	return results
}

// has reports whether c is an echo. The caller must hold e.mu.
func (e *echoes) has(c *change) bool { return !c.Deleted && e.xids[c.Key] == c.xid }

// pageLen returns how many of changes fit into a page of limit items, in which echoes take no room.
func (e *echoes) pageLen(changes []loggedChange, limit int) int {
	e.mu.Lock()
	defer e.mu.Unlock()
	for i := range changes {
		if limit == 0 {
			return i
		}
		if !e.has(&changes[i].Change) {
			limit--
		}
	}
	return len(changes)
}

// remove returns changes without the echoes and gaps.
func (e *echoes) remove(changes []loggedChange) []change {
	e.mu.Lock()
	defer e.mu.Unlock()
	var rest []change
	for i := range changes {
		switch c := changes[i].Change; {
		case c.gap != "":
		case e.has(&c):
			delete(e.xids, c.Key)
		default:
			rest = append(rest, c)
		}
	}
	return rest
}

func (t *logicalTable) notify() { sqlkit.Signal(t.signal) }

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
	Timeline    string `json:"timeline"`
	// Horizon is a transaction ID, with its epoch, before which all changes were listed. It is 0 until the stream was read to its end.
	Horizon uint64 `json:"horizon,omitempty"`
}

// Changes implements connectors.Source.
func (t *logicalTable) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	t.conn.slot.startGuard()
	t.mu.Lock()
	defer t.mu.Unlock()
	at, err := cursor.Decode[logicalPosition](t.Env.Name, sqlkit.CursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	if len(q.Cursor) == 0 || at.Scanning {
		defer t.conn.takeTurn(ctx)()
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
			at.Scanning, at.After, page.More, page.UnlistedDeletes = false, "", true, true
		}
	} else {
		page, err = t.follow(ctx, q, &at)
	}
	if err == nil {
		err = t.storeIdentity(t.Layouts.Peek())
	}
	if err != nil {
		return connectors.Page{}, t.Fail("list changes of", err)
	}
	page.Next = cursor.Encode(sqlkit.CursorVersion, at)
	return page, nil
}

// Behind reports whether the log had further entries when the last call of Changes ended.
func (t *logicalTable) Behind() bool { return t.following.Load().Behind() }

// Idle is like Changes for a table to which nothing has happened until age ago. It does no I/O, and returns nil if it cannot tell.
func (t *logicalTable) Idle(c connectors.Cursor) (next connectors.Cursor, age time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	at, err := cursor.Decode[logicalPosition](t.Env.Name, sqlkit.CursorVersion, c)
	if err != nil || at.Scanning {
		return nil, 0
	}
	var idle bool
	if at.position, age, idle = t.subscription.Idle(at.position); !idle {
		return nil, 0
	}
	return cursor.Encode(sqlkit.CursorVersion, at), age
}

// restart returns the position at which all rows are listed. The slot exists
// before the first row is read, so no change falls in between.
func (t *logicalTable) restart(ctx context.Context, sel connectors.Selection) (at logicalPosition, err error) {
	t.subscription.Close()
	l, err := t.Reload(ctx)
	if err != nil {
		return at, err
	}
	if err := t.checkReplication(ctx); err != nil {
		return at, err
	}
	if at.Publication, err = t.checkPublication(ctx, l); err != nil {
		return at, err
	}
	t.conn.slot.claim(t)
	if at.LSN, err = t.conn.slot.ensure(ctx, l.serverVersion >= failoverSlotsVersion); err != nil {
		return at, err
	}
	rows, err := t.conn.query(ctx, "SELECT pg_current_wal_lsn()")
	if err != nil {
		return at, err
	}
	at.Table, at.Timeline, at.Scanning, at.Scanned = l.ListingID(sel), l.Server, true, parseLSN(rows[0][0])
	return at, nil
}

// follow lists the next changes in the stream and moves at past them.
func (t *logicalTable) follow(ctx context.Context, q connectors.Query, at *logicalPosition) (page connectors.Page, err error) {
	if err := t.subscribe(ctx, at, q.Select); err != nil {
		return page, err
	}
	now, err := t.takeSnapshot(ctx)
	if err != nil {
		return page, err
	}
	limit := q.PageSize(sqlkit.BatchSize)
	logged, next, more, err := t.subscription.Next(ctx, position{LSN: now.flushed}, pagesAhead*limit)
	if err != nil {
		return page, err
	}
	if n := t.echoes.pageLen(logged, limit); n < len(logged) {
		logged, next, more = logged[:n], logged[n-1].Position, true
	}
	gap := slices.IndexFunc(logged, func(c loggedChange) bool { return c.Change.gap != "" && c.Position.LSN >= at.Scanned })
	if gap > 0 { // list the changes before the gap first; the next call expires the cursor
		logged, next, more = logged[:gap], logged[gap-1].Position, true
	}
	if err := t.awaitVisible(ctx, logged, now); err != nil {
		return page, err
	}
	if gap == 0 {
		return page, sqlkit.ErrRewritten(logged[0].Change.gap)
	}
	changes := t.echoes.remove(logged)
	if len(changes) > 0 {
		t.subscription.CatchUp(ctx, position{LSN: now.flushed})
	}
	page.Items, err = t.items(ctx, q, changes, next)
	if page.More, at.position = more, next; !more && next.LSN >= now.flushed {
		at.Horizon = now.xmin
	}
	return page, err
}

// Unchanged reports, for each row, whether its last transaction precedes a cursor. That is also true of a missing row, because
// Changes lists the deletes that the slot has.
func (t *logicalTable) Unchanged(ctx context.Context, since connectors.Cursor, rows []connectors.Item) ([]bool, error) {
	const op = "compare the transactions of"
	at, err := cursor.Decode[logicalPosition](t.Env.Name, sqlkit.CursorVersion, since)
	if err != nil {
		return nil, err
	}
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return nil, t.Fail(op, err)
	}
	now, err := t.takeSnapshot(ctx)
	if err != nil {
		return nil, t.Fail(op, err)
	}
	// A row's transaction ID has no epoch, so it is ordered only within 2^31 transactions. A frozen row may look newer than it is.
	comparable := len(t.children) == 0 && l.Server == at.Timeline && at.Horizon != 0 && now.xmin-at.Horizon < 1<<30
	unchanged := make([]bool, len(rows))
	for i, row := range rows {
		unchanged[i] = row.Revision == "" || comparable && (uint64(xidOf(row.Revision))-at.Horizon)&(1<<31) != 0
	}
	return unchanged, nil
}

// subscribe makes t.subscription continue at a cursor's position.
func (t *logicalTable) subscribe(ctx context.Context, at *logicalPosition, sel connectors.Selection) error {
	defer t.conn.takeTurn(ctx)()
	subscribed := t.subscription.Seek(at.position)
	if t.subscription.TakeAltered() || !subscribed { // a stream may have ended because of a failover
		t.Layouts.Invalidate()
	}
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return err
	}
	if err := t.followTimeline(ctx, l, at); err != nil {
		return err
	}
	if l.ListingID(sel) != at.Table {
		return sqlkit.ErrTableChanged()
	}
	// The stream does not report that a table left the publication, so that is checked whenever the
	// layout was reloaded.
	if t.checked != l {
		publication, err := t.checkPublication(ctx, l)
		if err != nil {
			return err
		}
		if publication != at.Publication {
			return sqlkit.ErrExpired("the table left the publication and was added again")
		}
		t.checked = l
	}
	if subscribed {
		return nil
	}
	t.subscription.Close()
	slot := t.conn.slot
	state, err := slot.state(ctx)
	if err != nil {
		return err
	}
	if err := slot.checkPosition(state, at.position); err != nil {
		return err
	}
	t.subscription = slot.feed.Subscribe(decodedTable{l, t.Owner, t.Layouts.Invalidate, &t.times, at.position}, at.position, t.notify)
	t.following.Store(t.subscription)
	return nil
}

// snapshot is the progress of the server at one moment.
type snapshot struct {
	flushed pglogrepl.LSN // the end of the WAL on disk
	xmin    uint64        // all earlier transactions have ended; it includes the epoch
	xmax    uint32        // this transaction and all later ones have not ended
	running []uint32      // the earlier transactions that have not ended
}

const snapshotSQL = "SELECT pg_current_wal_flush_lsn(), pg_snapshot_xmax(s), ARRAY(SELECT pg_snapshot_xip(s)), pg_snapshot_xmin(s) FROM pg_current_snapshot() s"

func (t *logicalTable) takeSnapshot(ctx context.Context) (snapshot, error) {
	rows, err := t.conn.query(ctx, snapshotSQL)
	if err != nil {
		return snapshot{}, err
	}
	xid := func(text []byte) uint32 { return uint32(parseUint(text)) } //nolint:gosec // drops the epoch
	s := snapshot{flushed: parseLSN(rows[0][0]), xmin: parseUint(rows[0][3]), xmax: xid(rows[0][1])}
	for _, text := range parseTextArray(rows[0][2]) {
		s.running = append(s.running, xid([]byte(text)))
	}
	return s, nil
}

// hides reports whether queries did not see c yet. Transaction ids wrap around, and one from the WAL is
// less than 2^31 old.
func (s *snapshot) hides(c loggedChange) bool {
	return c.Change.xid-s.xmax < 1<<31 || slices.Contains(s.running, c.Change.xid)
}

// awaitVisible waits until queries see the transactions of changes. The server
// streams a commit as soon as it is in the WAL, which is earlier: by microseconds,
// or by the wait for a synchronous standby. A read in between would return the
// old row, and the edit would be lost. last is any earlier snapshot.
func (t *logicalTable) awaitVisible(ctx context.Context, changes []loggedChange, last snapshot) (err error) {
	deadline := time.Now().Add(t.Env.Timeout)
	for delay := time.Duration(0); slices.ContainsFunc(changes, last.hides); delay = min(2*delay+time.Millisecond, 200*time.Millisecond) {
		if time.Now().After(deadline) {
			return sqlkit.Problem(connectors.ClassUnavailable, "", "a committed transaction is not visible yet; it may be waiting for a synchronous standby")
		}
		if err := connectors.Sleep(ctx, delay); err != nil {
			return err
		}
		if last, err = t.takeSnapshot(ctx); err != nil {
			return err
		}
	}
	return nil
}

// items reads the changed rows. end is the position after them.
func (t *logicalTable) items(ctx context.Context, q connectors.Query, changes []change, end position) ([]connectors.Item, error) {
	list := make([]sqlkit.Change, 0, len(changes))
	for _, c := range changes {
		list = append(list, c.Change)
	}
	later := func(ctx context.Context) (rest []sqlkit.Change, err error) {
		now, err := t.takeSnapshot(ctx)
		if err != nil {
			return nil, err
		}
		logged := t.subscription.After(ctx, end, position{LSN: now.flushed})
		for _, c := range logged {
			rest = append(rest, c.Change.Change)
		}
		return rest, t.awaitVisible(ctx, logged, now)
	}
	return t.ListChanges(ctx, q, list, later, func(found sqlkit.Records) {
		for _, c := range slices.Backward(changes) {
			r := found[c.Key]
			if r != nil && r.Updated.IsZero() && (len(t.children) > 0 || xidOf(r.Revision) == c.xid) {
				r.Updated = c.At
			}
		}
	})
}

// Ack implements connectors.Acker. It is the only call that advances the slot.
func (t *logicalTable) Ack(_ context.Context, c connectors.Cursor) error {
	at, err := cursor.Decode[logicalPosition](t.Env.Name, sqlkit.CursorVersion, c)
	if err != nil {
		return err
	}
	t.conn.slot.ack(t, at.LSN)
	return nil
}

// Watch implements connectors.Watcher. Signals come from the subscription that Changes makes.
func (t *logicalTable) Watch(ctx context.Context, notify func()) error {
	t.conn.slot.startGuard()
	return t.Fail("watch", sqlkit.Watch(ctx, t.signal, notify))
}
