package mysql

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

const (
	// cascadeDelay is the least time between a logged change and the search for its cascades. The server sends a
	// transaction just before it commits.
	cascadeDelay = time.Second
	// cascadePauseFactor keeps those searches from taking more than a fifth of the time.
	cascadePauseFactor = 4
)

// binlogTable finds changes in the binary log.
type binlogTable struct {
	*sqltable.Table
	conn   *connection
	signal chan struct{} // wakes Watch
	drops  dropSearch
	replay replay
	// following is subscription, for the reads that run beside a listing.
	following atomic.Pointer[subscription]

	mu           sync.Mutex // held during Changes
	subscription *subscription
	cascades     *cascades
	// searchAt is when the next search for cascades may begin, and searchTime how long the last one took.
	searchAt   time.Time
	searchTime time.Duration
	wake       *time.Timer // signals at searchAt
}

// binlogCursor is the cursor of a binlogTable.
type binlogCursor struct {
	sqlkit.ScanPosition
	position
	// Scanning is set while all rows are listed, before the log is read.
	Scanning bool `json:"scanning,omitempty"`
	// Searching has the effects of cascades for which rows are listed from ScanPosition on, while the log is read
	// too. Pending has those that were logged since that began.
	Searching effects `json:"searching,omitempty"`
	Pending   effects `json:"pending,omitempty"`
}

// Capabilities implements connectors.Object.
func (t *binlogTable) Capabilities() connectors.Capabilities {
	c := t.Table.Capabilities()
	c.Log, c.DeleteEvidence = true, true
	return c
}

// Check implements connectors.Checker.
func (t *binlogTable) Check(ctx context.Context) error {
	l, err := t.Reload(ctx)
	if err != nil {
		return t.Fail("check", err)
	}
	end, err := t.checkedLogEnd(ctx, l)
	if err == nil {
		_, err = sqlkit.Memoize(ctx, t.Env.Name, "probe", []position{end}, func() (replacement, error) {
			return t.conn.binlog.findReplacement(ctx, l, end, end) // an empty search verifies that the user may read the log
		})
		err = t.conn.explainProbe(err)
	}
	return t.Fail("check", sqlkit.JoinProblems(t.conn.Classify, []error{t.Table.Check(ctx), err}))
}

// explainProbe adds the remedy to the error of a stream that was refused although queries work, as behind a proxy.
func (c *connection) explainProbe(err error) error {
	if err == nil {
		return nil
	}
	e := c.Classify(err)
	if e.Hint != "" || e.Class == connectors.ClassCursorExpired {
		return err
	}
	return sqlkit.Misconfigured("the server answers queries, but its binary log cannot be read (%s); if the address is that of a proxy such as ProxySQL, "+
		"connect directly to the database server, or change the setting Mode to poll", e.Message)
}

// checkedLogEnd is logEnd, but first verifies that the server logs the keys of all changes.
func (t *binlogTable) checkedLogEnd(ctx context.Context, l *sqltable.Layout) (position, error) {
	rows, err := t.conn.Query(ctx, "SELECT @@log_bin, @@global.binlog_format, @@global.binlog_row_image")
	switch {
	case err != nil:
		return position{}, err
	case rows[0].Int(0) != 1:
		return position{}, sqlkit.Misconfigured("the binary log is off; start the server with log_bin, or change the setting Mode to poll")
	case rows[0].Text(1) != "ROW" || rows[0].Text(2) != "FULL":
		return position{}, sqlkit.Misconfigured("the server needs binlog_format = ROW and binlog_row_image = FULL; change them, or change the setting Mode to poll")
	}
	if err := checkLoggedKeys(l); err != nil {
		return position{}, err
	}
	if err := t.checkReplica(ctx, l); err != nil {
		return position{}, err
	}
	return t.conn.logEnd(ctx, l)
}

// checkReplica fails on a replica that leaves the changes of its source out of its own log, as MariaDB does by default.
func (t *binlogTable) checkReplica(ctx context.Context, l *sqltable.Layout) error {
	rows, err := t.conn.Query(ctx, "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('log_slave_updates', 'log_replica_updates') AND Value = 'OFF'")
	if err != nil {
		return err
	}
	if len(rows) == 0 {
		return nil
	}
	if isMariaDB(l.Definition) { // its SHOW REPLICA STATUS needs another privilege
		rows, err = t.conn.Query(ctx, "SHOW GLOBAL STATUS WHERE Variable_name = 'Slaves_running' AND Value <> '0'")
	} else if rows, err = t.conn.Query(ctx, "SHOW REPLICA STATUS"); hasNumber(err, errorSyntax) { // before 8.0.22
		rows, err = t.conn.Query(ctx, "SHOW SLAVE STATUS")
	}
	switch {
	case t.conn.IsDenied(err):
		return errNoReplicationGrant()
	case err == nil && len(rows) > 0:
		return sqlkit.Misconfigured("the server is a replica that does not log the changes of its source; " +
			"start it with log_slave_updates, connect to the source, or change the setting Mode to poll")
	}
	return err
}

// logEnd returns the position at which the server writes next.
func (c *connection) logEnd(ctx context.Context, l *sqltable.Layout) (position, error) {
	statements := []string{"SHOW BINARY LOG STATUS", "SHOW MASTER STATUS"} // MySQL 8.2 renamed it
	if isMariaDB(l.Definition) {
		statements = statements[1:]
	}
	rows, err := c.Query(ctx, statements[0])
	if hasNumber(err, errorSyntax) {
		rows, err = c.Query(ctx, statements[len(statements)-1])
	}
	switch {
	case c.IsDenied(err):
		return position{}, errNoReplicationGrant()
	case err != nil:
		return position{}, err
	case len(rows) == 0:
		return position{}, sqlkit.ErrExpired("the binary log was turned off")
	}
	r := rows[0]
	if only := r.Text(2); only != "" && !slices.Contains(strings.Split(only, ","), l.Database) || slices.Contains(strings.Split(r.Text(3), ","), l.Database) {
		return position{}, sqlkit.Misconfigured("binlog_do_db or binlog_ignore_db keeps the database out of the binary log; change that, or change the setting Mode to poll")
	}
	return position{File: r.Text(0), Offset: uint32(r.Int(1))}, nil //nolint:gosec // the protocol has 32 bits
}

func errNoReplicationGrant() error {
	return sqlkit.Misconfigured("the user cannot read the binary log; run GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* for it, or change the setting Mode to poll")
}

// Changes implements connectors.Source.
func (t *binlogTable) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	at, err := cursor.Decode[binlogCursor](t.Env.Name, sqlkit.CursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.drops.advance(at.position, nil)
	page, err := t.changes(ctx, q, &at)
	if connectors.ClassOf(err) == connectors.ClassCursorExpired {
		err = cmp.Or(t.checkServer(ctx, at.position), err)
	}
	if err != nil {
		return connectors.Page{}, t.Fail("list changes of", err)
	}
	t.drops.advance(at.position, nil)
	page.Next = cursor.Encode(sqlkit.CursorVersion, at)
	return page, t.Fail("list changes of", t.SaveKey(ctx))
}

// Behind reports whether the log had further entries when the last call of Changes ended.
func (t *binlogTable) Behind() bool { return t.following.Load().Behind() }

// Idle is like Changes for a table to which nothing has happened until age ago. It does no I/O, and returns nil if it cannot tell.
func (t *binlogTable) Idle(c connectors.Cursor) (next connectors.Cursor, age time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	at, err := cursor.Decode[binlogCursor](t.Env.Name, sqlkit.CursorVersion, c)
	if err != nil || at.Scanning || at.Searching|at.Pending != 0 {
		return nil, 0
	}
	var idle bool
	if at.position, age, idle = t.subscription.Idle(at.position); !idle {
		return nil, 0
	}
	t.drops.advance(at.position, nil)
	return cursor.Encode(sqlkit.CursorVersion, at), age
}

// checkServer fails if a position is from the log of another server.
func (t *binlogTable) checkServer(ctx context.Context, at position) error {
	rows, err := t.conn.Query(ctx, "SELECT @@server_id")
	if err != nil {
		return err
	}
	if at.Origin != "" && !strings.HasPrefix(at.Origin, rows[0].Text(0)+".") {
		return sqlkit.ErrRestored("another server has taken over")
	}
	return nil
}

func (t *binlogTable) changes(ctx context.Context, q connectors.Query, at *binlogCursor) (connectors.Page, error) {
	if len(q.Cursor) == 0 {
		if err := t.restart(ctx, q.Select, at); err != nil {
			return connectors.Page{}, err
		}
	}
	if !at.Scanning {
		return t.follow(ctx, q, at)
	}
	page, err := t.ScanFrom(ctx, q, &at.ScanPosition)
	if !page.More {
		at.Scanning, at.After, page.More, page.UnlistedDeletes = false, "", true, true
	}
	return page, err
}

// restart sets at to the position at which all rows are listed. The end of the log is read before the
// first row, so no change falls in between.
func (t *binlogTable) restart(ctx context.Context, sel connectors.Selection, at *binlogCursor) error {
	t.subscription.Close()
	l, err := t.Reload(ctx)
	if err != nil {
		return err
	}
	end, err := t.checkedLogEnd(ctx, l)
	if err != nil {
		return err
	}
	if err := t.searchDrop(ctx, l); err != nil {
		return err
	}
	if err := t.subscribe(ctx, l, end); err != nil {
		return err
	}
	if _, _, _, err := t.subscription.Next(ctx, end, 1); err != nil {
		return err
	}
	// The log does not name columns, so its rows must have the layout with which they are decoded. If the
	// table changed before the end of the log was read, this makes the scan expire the cursor.
	if _, err := t.Reload(ctx); err != nil {
		return err
	}
	end.Origin = t.conn.binlog.origin(end.File)
	at.Table, at.position, at.Scanning = l.ListingID(sel), end, true
	return nil
}

// subscribe makes t.subscription continue at a position.
func (t *binlogTable) subscribe(ctx context.Context, l *sqltable.Layout, at position) (err error) {
	if t.subscription.Seek(at) {
		return nil
	}
	t.subscription.Close()
	if t.cascades, err = t.conn.loadCascades(ctx, l); err != nil {
		return err
	}
	d := newDecoder(l, t.cascades)
	d.owner = t.Owner
	t.subscription = t.conn.binlog.feed.Subscribe(d, at, t.notify)
	t.following.Store(t.subscription)
	return nil
}

func (t *binlogTable) notify() { sqlkit.Signal(t.signal) }

// follow lists the next changes in the log and moves at past them.
func (t *binlogTable) follow(ctx context.Context, q connectors.Query, at *binlogCursor) (page connectors.Page, err error) {
	if t.subscription.TakeAltered() {
		t.Layouts.Invalidate()
	}
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return page, err
	}
	if l.ListingID(q.Select) != at.Table {
		return page, sqlkit.ErrTableChanged()
	}
	t.drops.advance(at.position, l)
	logged, next, more, err := t.readLog(ctx, l, at.position, q.PageSize(sqlkit.BatchSize))
	if err != nil {
		return page, err
	}
	var changes []change
	for i := range logged {
		if c := logged[i].Change; c.cascade == 0 {
			changes = append(changes, c)
		} else {
			t.notePending(at, c.cascade)
		}
	}
	if len(changes) > 0 {
		list, err := t.resolve(ctx, changes)
		if err != nil {
			return page, err
		}
		if page.Items, err = t.ListChanges(ctx, q, list, t.changesAfter(l, next), nil); err != nil {
			return page, err
		}
	}
	page.More, at.position = more, next
	return page, t.searchCascades(ctx, q, at, &page)
}

// changesAfter returns the function that lists the deletes and the changes of keys after a position.
func (t *binlogTable) changesAfter(l *sqltable.Layout, p position) sqlkit.LaterChanges {
	return func(ctx context.Context) ([]sqlkit.Change, error) {
		end, err := t.conn.logEnd(ctx, l)
		if err != nil {
			return nil, err
		}
		var changes []change
		for _, logged := range t.subscription.After(ctx, p, end) {
			if logged.Change.deleted {
				changes = append(changes, logged.Change)
			}
		}
		if len(changes) == 0 {
			return nil, nil
		}
		return t.resolve(ctx, changes)
	}
}

// readLog is like Subscription.Next for the changes after from. It returns the changes before a gap first, and fails
// when it is called again.
func (t *binlogTable) readLog(ctx context.Context, l *sqltable.Layout, from position, limit int) (logged []loggedChange, next position, more bool, err error) {
	end, err := t.conn.logEnd(ctx, l)
	if err != nil {
		return nil, next, false, err
	}
	if end.Before(position{File: from.File, Offset: from.Offset}) {
		return nil, next, false, sqlkit.ErrRestored("the cursor is ahead of the binary log; the server was restored or replaced")
	}
	if err := t.subscribe(ctx, l, from); err != nil {
		return nil, next, false, err
	}
	if logged, next, more, err = t.subscription.Next(ctx, end, limit); err != nil {
		return nil, next, false, err
	}
	if len(logged) > 0 {
		t.subscription.CatchUp(ctx, end)
	}
	if origin := t.conn.binlog.origin(from.File); origin != "" && from.Origin != "" && origin != from.Origin {
		return nil, next, false, sqlkit.ErrRestored("the binary log was reset, or the server was replaced")
	}
	switch gap := slices.IndexFunc(logged, func(c loggedChange) bool { return c.Change.gap != "" }); {
	case gap == 0:
		t.drops.suspect()
		return nil, next, false, sqlkit.ErrRewritten(logged[0].Change.gap)
	case gap > 0:
		return logged[:gap], logged[gap-1].Position, true, nil
	}
	return logged, next, more, nil
}

// notePending schedules a search for the effects of a cascade.
func (t *binlogTable) notePending(at *binlogCursor, e effects) {
	if earliest := time.Now().Add(cascadeDelay); at.Pending == 0 && t.searchAt.Before(earliest) {
		t.searchAt = earliest
	}
	at.Pending |= e
}

// searchCascades fills page with the keys and revisions of the next rows that a cascade may have changed. The agent
// reads those whose revision is new, and finds the deleted ones with Absent.
func (t *binlogTable) searchCascades(ctx context.Context, q connectors.Query, at *binlogCursor, page *connectors.Page) error {
	if at.Searching == 0 && at.Pending != 0 {
		if wait := time.Until(t.searchAt); wait > 0 {
			t.wakeAfter(wait)
			return nil
		}
		page.UnlistedDeletes = at.Pending&rowsDeleted != 0
		at.Searching, at.Pending, t.searchTime = at.Pending&^rowsDeleted, 0, 0
	}
	q.Limit, q.KeysOnly = q.PageSize(sqlkit.BatchSize)-len(page.Items), true
	if at.Searching == 0 || q.Limit == 0 {
		page.More = page.More || at.Searching != 0
		return nil
	}
	began := time.Now()
	found, err := t.ScanWhere(ctx, q, &at.ScanPosition, t.cascades.condition(at.Searching))
	if err != nil {
		return err
	}
	t.searchTime += time.Since(began)
	page.Items, page.More = append(page.Items, found.Items...), page.More || found.More || at.Pending != 0
	if !found.More {
		at.Searching, at.After, t.searchAt = 0, "", time.Now().Add(max(cascadeDelay, cascadePauseFactor*t.searchTime))
	}
	return nil
}

func (t *binlogTable) wakeAfter(d time.Duration) {
	if t.wake == nil {
		t.wake = time.AfterFunc(d, t.notify)
	}
	t.wake.Reset(d)
}

// resolve converts changes to keys of records, and waits until queries see them.
func (t *binlogTable) resolve(ctx context.Context, changes []change) ([]sqlkit.Change, error) {
	var list []sqlkit.Change
	err := t.conn.Do(ctx, func(ctx context.Context, s sqltable.Session) error {
		for _, c := range changes {
			key, err := c.table.keyOf(ctx, s, c.table.recordKey, c.record)
			if err != nil {
				return err
			}
			one := sqlkit.Change{Key: key, At: c.at, Deleted: c.deleted, Child: c.table.child}
			if c.moved != nil {
				if one.NewKey, err = c.table.keyOf(ctx, s, c.table.recordKey, c.moved); err != nil {
					return err
				}
			}
			list = append(list, one)
		}
		return awaitVisible(ctx, s, changes[len(changes)-1])
	})
	return list, err
}

// awaitVisible waits for the commit of a change. The server sends a transaction before it commits, and a
// read in between would miss the edit. Transactions commit in the order of the log, so it is enough to
// wait for the lock on the last changed row. A lock that outlasts innodb_lock_wait_timeout is taken to
// be that of a later transaction, which must not stop the sync.
func awaitVisible(ctx context.Context, s sqltable.Session, last change) error {
	l := last.table.Layout
	key, err := last.table.keyOf(ctx, s, l.Key, last.row)
	if err != nil {
		return err
	}
	condition, args := l.Match(l.Key, key)
	_, err = s.Query(ctx, "SELECT * FROM "+l.Quoted+" WHERE "+condition+" LOCK IN SHARE MODE", args...)
	if f := (dialect{}).Classify(err); f != nil && (f.Locked || f.Stale) { // the log also has the change of the table
		return nil
	}
	return err
}

// Watch implements connectors.Watcher. Signals come from the subscription that Changes makes.
func (t *binlogTable) Watch(ctx context.Context, notify func()) error {
	return t.Fail("watch", sqlkit.Watch(ctx, t.signal, notify))
}
