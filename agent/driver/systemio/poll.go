package systemio

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/recording"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// Engine is the part of the agent's engine that the loop uses. StepAll blocks until
// its events are on stable storage.
type Engine interface {
	StepAll(builds ...func(nowMillis int64) event.Event) error
}

// Cursors reads the committed state of a system's listing.
type Cursors interface {
	// Unqueued returns those of keys for which no read is pending.
	Unqueued(system string, keys []connectors.Key) ([]connectors.Key, error)
	// Cursor returns the cursor of the change stream.
	Cursor(system string) (connectors.Cursor, error)
	// LastListing returns when the change stream was last read to its end.
	LastListing(system string) (model.Listing, error)
}

// PollDefault is the default of Config.Poll.
const PollDefault = 5 * time.Second

const (
	// idleFraction sets how fast polling slows: the pause is this fraction of the
	// time since the last change, within Poll and IdlePoll.
	idleFraction = 10
	// maxItemsPerStep keeps a large page within the limits of one transaction.
	maxItemsPerStep = 500
	// maxRecordsPerStep is the limit if the core syncs the records in that step.
	maxRecordsPerStep = 125
	// stepsPerTurn is how many steps of a page the engine gets at once. It handles acks and the feed in
	// between, which must keep up with the ops.
	stepsPerTurn = 4
)

// PollerConfig configures the loop of one system.
type PollerConfig struct {
	System    string
	Connector connectors.Source
	// ReadBatch is Capabilities.ReadBatch.
	ReadBatch int
	// Select returns the parts of a record that the core needs now. Nil selects all.
	Select func() connectors.Selection
	// PageSize is Capabilities.PageSize.
	PageSize int
	// Summarize returns the fields by which the core can exclude a listed record without a read. It returns nil
	// if every record is read, as does a nil function.
	Summarize func() []string
	// Past is core.PastQuery. It is nil unless the connector has Capabilities.TimeRanges.
	Past func() (q *connectors.Query, ready bool, err error)
	// Poll is the pause after a listing that reached the end; 0 means 5 s. While
	// nothing changes, the pause grows up to IdlePoll.
	Poll, IdlePoll time.Duration

	Engine  Engine
	Cursors Cursors
	Now     func() time.Time
	Log     *slog.Logger

	// The following are shared with the system's write loop, and may be nil.
	Failures *Failures
	Gate     *AuthGate
	Listed   *ListedRecords
	Reach    *Reachability
	// Slots limits the calls in progress by its capacity.
	Slots chan struct{}
	// Pace, unless it is nil, is called before the parts of a large page. It may block briefly.
	Pace func()
	// AwaitRun, unless it is nil, is called before each periodic call. It blocks between the runs of a schedule.
	AwaitRun func(context.Context)
	// Inspect, unless it is nil, is called with each record before the core gets it. It may call the system.
	Inspect func(context.Context, *connectors.Record)
	// Explain, unless it is nil, returns the failure of a poll as it is to be reported. It may call the system.
	Explain func(context.Context, *connectors.Error) *connectors.Error
	// Shadows is nil unless the connector has Capabilities.Table.
	Shadows Shadows
}

// Poller reads one system. Its methods are safe for concurrent use.
type Poller struct {
	recent     recentKeys // for WatchScope
	keySpaces  keySpaces
	positions  positions
	restored   atomic.Bool  // a cursor expired with Error.Restored, and WatchDeletes has not looked since
	replaced   atomic.Bool  // likewise, and detectRestore has not looked since
	unmarked   atomic.Bool  // the core has got rows since the last mark
	rollbackMu sync.RWMutex // held during reportRollback, and for reading during any other search for a rollback
	rollbacks  atomic.Int64 // how often reportRollback has reported a rollback
	rewritten  atomic.Bool  // a cursor expired with a rewrittenError, and WatchDeletes has not looked since
	relist     atomic.Bool  // the table was restored, and Run has not begun to list all rows again
	relisting  atomic.Bool  // Run has begun that listing, and has not reached its end
	current    atomic.Bool  // reads need not wait for the listing; see awaitLog
	config     PollerConfig
	listedUnix atomic.Int64 // when the listing last reached the end
	// listFailure is why the last listing failed; nil if it succeeded.
	listFailure   atomic.Pointer[connectors.Error]
	bulkThrottled atomic.Bool              // listFailure is a rate limit during a full listing
	missing       atomic.Pointer[[]string] // see MissingFields
	pollNow       chan struct{}
	requested     atomic.Bool   // PollNow was called since the last listing began
	checkNow      chan struct{} // wakes WatchDeletes
	guardNow      chan struct{} // wakes WatchGuards
	reporting     sync.Mutex    // keeps a guard from ending while the core gets a table's absent rows
	health        health
	reads         [connectors.PrioritySweep + 1]Batcher[effect.Read] // by priority
	cached        Batcher[*connectors.Record]                        // the reads that config.Listed answers

	caughtUp chan struct{} // signaled when a listing from an empty cursor, or the first one of Run, has reached the end
	// The sizes of the pages of polls, of the pages of the past and of scans, and of batches of reads.
	pollLimit, bulkLimit, readLimit BatchLimit
}

// NewPoller returns a loop that is not running yet.
func NewPoller(c PollerConfig) *Poller {
	if c.Poll <= 0 {
		c.Poll = PollDefault
	}
	c.IdlePoll = max(c.IdlePoll, c.Poll)
	if c.Select == nil {
		c.Select = func() connectors.Selection { return connectors.Selection{} }
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	c.Log = c.Log.With("system", c.System)
	if c.Listed == nil {
		c.Listed = &ListedRecords{}
	}
	if c.Shadows != nil {
		c.Listed.readBack = map[connectors.Key]string{}
	}
	if c.AwaitRun == nil {
		c.AwaitRun = func(context.Context) {}
	}
	if c.Summarize == nil {
		c.Summarize = func() []string { return nil }
	}
	c.PageSize = cmp.Or(c.PageSize, defaultPageSize)
	l := &Poller{config: c, pollNow: make(chan struct{}, 1), checkNow: make(chan struct{}, 1), caughtUp: make(chan struct{}, 1)}
	l.guardNow = make(chan struct{}, 1)
	l.cached.Size = maxListedRecords
	for priority := range l.reads {
		b := &l.reads[priority]
		b.Size, b.Limit, b.Slots, b.MaxWait = c.ReadBatch, &l.readLimit, c.Slots, MaxBatchWait(connectors.Priority(priority))
	}
	return l
}

// MaxBatchWait returns how long a call of the given priority may wait for a batch
// to fill while another batch is running.
func MaxBatchWait(p connectors.Priority) time.Duration {
	if p == connectors.PriorityLive {
		return 50 * time.Millisecond
	}
	return 2 * time.Second
}

// progress is the state of Run between two pages.
type progress struct {
	rescan      bool      // the committed cursor expired
	fullListing bool      // a listing from an empty cursor has not reached the end yet
	more        bool      // another page is available now
	signaled    bool      // Loop.caughtUp was signaled since Run or the last full listing began
	started     bool      // a page was listed since Run began
	sampled     bulk      // what the table was sampled for since the last page without More
	idle        bool      // the last listing reached the end
	changedAt   time.Time // when a listing last reported a change
	listedAt    time.Time // when the last listing began
	failedAt    time.Time // when polls began to fail
	rewriteAt   time.Time // when a large table was last sampled for a rewritten column
	// witnessed is the cursor after the last listing that had records. If they were hidden since, the empty
	// listings may have passed changes, and the next one starts there again.
	witnessed connectors.Cursor
	hidden    bool
	marked    *connectors.Record // the last of the previous page, if that had More
}

// Run polls until ctx ends, and then returns nil. It returns an error only if a
// step fails. A failing system is retried.
func (l *Poller) Run(ctx context.Context) error {
	if l.config.Shadows != nil { // the agent may have stopped while it compared a restored table
		checking, err := l.config.Shadows.IsCheckingRestore()
		if err != nil {
			return err
		}
		l.relist.CompareAndSwap(false, checking)
	}
	l.positions.changed.Store(true)
	p := progress{changedAt: l.config.Now()}
	for ctx.Err() == nil {
		l.config.AwaitRun(ctx)
		err := l.list(ctx, &p)
		p.idle = err == nil && !p.more
		if err != nil || p.idle || p.fullListing {
			l.current.Store(err == nil)
		}
		failure, failed := errors.AsType[*connectors.Error](err)
		if failed && failure.Restored {
			l.restored.Store(true)
			l.replaced.Store(true)
		}
		if _, ok := errors.AsType[rewrittenError](err); ok {
			l.rewritten.Store(true)
		}
		if _, ok := errors.AsType[hiddenError](err); ok {
			p.hidden = true
		}
		switch {
		case ctx.Err() != nil:
		case err == nil:
			l.listFailure.Store(nil)
			if !p.more {
				l.listedUnix.Store(l.config.Now().Unix())
				l.pause(ctx, l.idlePause(&p))
			}
		case !failed:
			return err
		case failure.Class == connectors.ClassCursorExpired && !p.fullListing:
			l.config.Failures.Record(err)
			l.config.Log.Warn("the cursor expired; listing all records again", "error", err)
			p.rescan = true
		default:
			p.rescan = p.rescan || failure.Class == connectors.ClassCursorExpired
			l.bulkThrottled.Store(p.fullListing && failure.Class == connectors.ClassThrottled)
			if l.ListFailure() == nil {
				p.failedAt = l.config.Now()
			}
			l.backOff(ctx, failure, outagePause(l.config.Poll, l.config.Now().Sub(p.failedAt)))
		}
	}
	return nil
}

// idlePause returns the pause after a listing that reached the end. A log signals its changes, so its polls slow down at once.
func (l *Poller) idlePause(p *progress) time.Duration {
	pause := l.config.Now().Sub(p.changedAt)
	if _, logged := l.config.Connector.(changeLog); !logged {
		pause /= idleFraction
	}
	return l.positions.untilDue(l.config.Now(), min(max(pause, l.config.Poll), l.config.IdlePoll))
}

// AwaitsBulkQuota reports whether ListFailure is the rate limit of a listing of all records, which
// gets only a part of the quota and may wait for hours.
func (l *Poller) AwaitsBulkQuota() bool { return l.bulkThrottled.Load() }

// backOff records a failed listing and waits before the next attempt.
func (l *Poller) backOff(ctx context.Context, failure *connectors.Error, wait time.Duration) {
	if l.config.Explain != nil {
		failure = l.config.Explain(ctx, failure)
	}
	l.listFailure.Store(failure)
	l.config.Failures.Record(failure)
	if failure.Class == connectors.ClassUnauthenticated && l.config.Gate != nil {
		l.config.Log.Warn("authentication failed; the connection is paused until the credentials work",
			"error", failure)
		return // the gate spaces the attempts
	}
	l.config.Log.Warn("polling failed; trying again, nothing is lost",
		"class", failure.Class, "error", failure, "wait", max(wait, failure.RetryAfter))
	retry.Sleep(ctx, failure.RetryAfter) // PollNow must not shorten the wait that the system asked for
	l.pause(ctx, wait-failure.RetryAfter)
}

// list processes one page of changes. Only the connector's errors are *connectors.Error.
func (l *Poller) list(ctx context.Context, p *progress) error {
	cursor, err := l.config.Cursors.Cursor(l.config.System)
	if err != nil {
		return err
	}
	if p.witnessed == nil {
		p.witnessed = cursor
	} else if p.hidden {
		cursor = p.witnessed
	}
	if l.relist.Load() {
		l.relisting.Store(true)
		l.relist.Store(false)
		p.rescan = true
	}
	if p.rescan {
		cursor = nil
	} else if skipped, err := l.skipIdle(ctx, p, cursor); err != nil || skipped {
		return err
	}
	p.fullListing = p.fullListing || len(cursor) == 0
	if p.more || l.config.Past == nil { // a poll must not wait for the records of the past
		l.waitForRoom(ctx)
	}
	l.config.Gate.Wait(ctx)
	if p.fullListing {
		ctx, p.signaled = connectors.WithPriority(ctx, connectors.PriorityBackfill), false
	}
	if err := l.followRecovery(ctx); err != nil {
		return err
	}
	began := l.config.Now()
	p.listedAt = began
	q := connectors.Query{Cursor: cursor, Select: l.config.Select(), Summarize: l.config.Summarize()}
	page, err := l.poll(ctx, &q)
	if err != nil {
		return err
	}
	log, hasLog := l.config.Connector.(changeLog)
	base := event.Listed{Rescan: p.rescan, Since: q.Since, Behind: hasLog && log.Behind()}
	if len(cursor) > 0 && l.config.Past != nil {
		if restarted, err := l.restartIfSetBack(ctx, q, &page, &base); err != nil {
			return err
		} else if restarted {
			cursor = nil
		}
	}
	if err := awaitAlter(ctx, l, p, &page); err != nil {
		return err
	}
	if err := l.screenPage(ctx, p, &page); err != nil {
		return err
	}
	if err := l.commit(base, cursor, &page, began); err != nil {
		return err
	}
	l.positions.changed.CompareAndSwap(false, len(page.Items) > 0)
	l.unmarked.CompareAndSwap(false, len(page.Items) > 0)
	// An empty table gets a mark too, or a failover could not show that it has lost its first rows.
	l.markSynced(ctx, p.notePage(&page) || len(cursor) == 0, page.More)
	if err := l.savePosition(ctx, page.More); err != nil {
		return err
	}
	if !page.More {
		l.relisting.Store(false)
	}
	if page.UnlistedDeletes || p.rescan || !p.started {
		p.started = true
		retry.Wake(l.checkNow)
	}
	if !page.More && !p.signaled {
		p.signaled = true
		retry.Wake(l.caughtUp)
	}
	if len(page.Items) > 0 && !bytes.Equal(page.Next, cursor) {
		p.changedAt = l.config.Now()
		l.recent.add(page.Items)
	}
	if len(page.Items) > 0 || p.more {
		p.witnessed = page.Next
	}
	p.rescan, p.hidden, p.fullListing, p.more = false, false, p.fullListing && page.More, page.More
	return l.ack(ctx, page.Next)
}

// skipIdle advances the cursor of a table without a query, if its connection knows that nothing has happened since the last listing.
func (l *Poller) skipIdle(ctx context.Context, p *progress, cursor connectors.Cursor) (skipped bool, err error) {
	log, ok := l.config.Connector.(changeLog)
	if !ok || l.requested.Swap(false) || !p.idle || l.positions.isPending() {
		return false, nil
	}
	next, age := log.Idle(cursor)
	checked := l.config.Now().Add(-age)
	if next == nil || !checked.After(p.listedAt) {
		return false, nil
	}
	if err := l.commit(event.Listed{}, cursor, &connectors.Page{Next: next}, checked); err != nil {
		return false, err
	}
	p.listedAt = checked
	l.markSynced(ctx, false, false)
	return true, l.ack(ctx, next)
}

func (l *Poller) ack(ctx context.Context, cursor connectors.Cursor) error {
	if acker, ok := l.config.Connector.(connectors.Acker); ok {
		return l.asConnectorError(acker.Ack(ctx, cursor))
	}
	return nil
}

// restartIfSetBack replaces page with the first one of a new change stream if the system's clock was set back since
// the last poll. Changes after such a correction have times that the cursor has already passed.
func (l *Poller) restartIfSetBack(ctx context.Context, q connectors.Query, page *connectors.Page, base *event.Listed) (bool, error) {
	last, err := l.config.Cursors.LastListing(l.config.System)
	if err != nil {
		return false, err
	}
	back := last.SetBack(ClockOffset(l.config.Connector))
	if back == 0 {
		return false, nil
	}
	l.config.Log.Warn("the system's clock was set back; listing the recent changes again", "by", back.Round(time.Second))
	q.Cursor = nil
	if *page, err = l.poll(ctx, &q); err != nil {
		return false, err
	}
	if l.config.Now().Sub(last.At) > recentTime/2 {
		base.Since = q.Since // the correction may be older than the new stream, so the past is listed again too
	}
	return true, nil
}

// poll returns the next page of the change stream. For its first page, it sets q.Since if the connector can use that.
func (l *Poller) poll(ctx context.Context, q *connectors.Query) (connectors.Page, error) {
	if len(q.Cursor) > 0 || l.config.Past == nil {
		return l.changes(ctx, *q, &l.pollLimit)
	}
	q.Since, _ = l.streamStart()
	page, err := l.changes(ctx, *q, &l.pollLimit)
	if err != nil {
		return page, err
	}
	// The first response shows the system's clock. A start in its future would lose changes.
	switch start, known := l.streamStart(); {
	case !known:
		q.Since = time.Time{}
	case start.Sub(q.Since).Abs() > recentTime/2:
		q.Since = start
	default:
		return page, nil
	}
	return l.changes(ctx, *q, &l.pollLimit)
}

// changes calls Changes and caches the records that the page carries. Only the connector's errors are *connectors.Error.
func (l *Poller) changes(ctx context.Context, q connectors.Query, limit *BatchLimit) (connectors.Page, error) {
	listing, rollbacks := l.config.Listed.beginListing(), l.rollbacks.Load()
	polling := !q.ListsPast() // a slow page of the past does not show that the system is down
	doubted := false
	if polling {
		l.config.Reach.Begin()
		doubted = l.health.begin()
	}
	page, err := l.fetchPage(ctx, recording.Source(l.config.Connector).Changes, q, limit)
	if err == nil && doubted && len(page.Items) == 0 {
		err = l.checkAccess(ctx)
	}
	if polling {
		l.config.Reach.End(cmp.Or(ctx.Err(), err))
		l.health.end(err)
	}
	isStale := false
	if err = l.asConnectorError(err); err == nil {
		isStale, err = l.detectRestore(ctx, rollbacks, page.Items)
	}
	if err != nil || isStale {
		page = connectors.Page{}
	}
	for i := range page.Items {
		l.inspect(ctx, page.Items[i].Record)
	}
	l.markUnchanged(ctx, page.Items)
	l.config.Listed.endListing(listing, page.Items, l.config.Now())
	if err == nil && isStale {
		return l.changes(ctx, q, limit)
	}
	return page, err
}

// commit passes a page to the core, in events that extend base. The cursor advances with the last of them.
func (l *Poller) commit(base event.Listed, cursor connectors.Cursor, page *connectors.Page, began time.Time) error {
	// A deletion is queued before any record is synced, because that record may replace the deleted one.
	current := len(page.Items) > 0 && !slices.ContainsFunc(page.Items, func(item connectors.Item) bool { return item.Record == nil || item.Deleted != nil })
	limit := maxItemsPerStep
	if current {
		limit = maxRecordsPerStep
		l.noteMissingFields(page.Items[len(page.Items)-1].Record, l.config.Select())
	}
	var parts []*event.Listed
	for rest, last := page.Items, false; !last; {
		e := new(base)
		e.System, e.Items, e.Next, e.More, e.ClockAhead = l.config.System, rest, page.Next, page.More, ClockOffset(l.config.Connector)
		if last = len(rest) <= limit; !last {
			e.Items, e.Next, e.More, rest = slices.Clip(rest[:limit]), cursor, true, rest[limit:]
		}
		parts = append(parts, e)
	}
	if base.Until.IsZero() {
		parts[0].Recovered, parts[0].Probe = l.health.takeRecovery(l.config.Now())
	}
	for turn := range slices.Chunk(parts, stepsPerTurn) {
		if l.config.Pace != nil && len(parts) > 1 {
			l.config.Pace()
		}
		if err := l.commitParts(turn, began, current); err != nil {
			return err
		}
	}
	return nil
}

// commitParts passes parts of a page to the core. current means that all its items have records.
func (l *Poller) commitParts(parts []*event.Listed, began time.Time, current bool) error {
	steps := make([]func(int64) event.Event, len(parts))
	for i, e := range parts {
		steps[i] = func(now int64) event.Event {
			e.Items = l.config.Listed.withoutReadBack(e.Items)
			e.NowMillis, e.Elapsed, e.Current = now, l.config.Now().Sub(began), current && l.config.Listed.holdsAll(e.Items)
			return *e
		}
	}
	if err := l.config.Engine.StepAll(steps...); err != nil {
		return err
	}
	for _, e := range parts {
		if !e.Current {
			continue
		}
		synced, err := l.config.Cursors.Unqueued(l.config.System, lists.Map(e.Items, func(item connectors.Item) connectors.Key { return item.Key }))
		if err != nil {
			return err
		}
		for _, key := range synced { // the core will not ask for these
			l.config.Listed.take(key)
		}
	}
	return nil
}

// waitForRoom delays the next page while the core works through a full cache. If
// the core stops taking records, the cache is emptied: a record that is needed
// later is then read again.
func (l *Poller) waitForRoom(ctx context.Context) {
	const step, maxStall = 20 * time.Millisecond, time.Second
	stalled := time.Duration(0)
	for size := l.config.Listed.len(); size >= maxListedRecords && retry.Sleep(ctx, step); {
		before := size
		if size = l.config.Listed.len(); size < before {
			stalled = 0
		} else if stalled += step; stalled >= maxStall {
			l.config.Listed.clear()
			return
		}
	}
}

// Watch polls whenever the connector signals a change, until ctx ends. It returns
// at once if the connector is not a Watcher.
func (l *Poller) Watch(ctx context.Context) {
	watcher, ok := l.config.Connector.(connectors.Watcher)
	if !ok {
		return
	}
	var backoff retry.Backoff
	for ctx.Err() == nil {
		began := l.config.Now()
		err := watcher.Watch(ctx, func() { retry.Wake(l.pollNow) })
		if l.config.Now().Sub(began) > time.Minute {
			backoff.Reset()
		}
		l.config.Log.Debug("watching for changes stopped; polling continues", "error", err)
		retry.Sleep(ctx, backoff.Next())
	}
}

// PollNow makes the loop poll immediately.
func (l *Poller) PollNow() {
	l.requested.Store(true)
	retry.Wake(l.pollNow)
}

// ListedUnix returns when the listing last reached the end, in Unix seconds, or 0.
func (l *Poller) ListedUnix() int64 { return l.listedUnix.Load() }

// ListFailure returns why the last listing failed, or nil if it succeeded.
func (l *Poller) ListFailure() *connectors.Error { return l.listFailure.Load() }

func (l *Poller) pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	case <-l.pollNow:
	}
}

// ClockOffset returns how far the clock of an object's system is ahead of the local one, or 0 if
// that is unknown.
func ClockOffset(object any) time.Duration {
	if clocked, ok := object.(connectors.Clocked); ok {
		if offset, known := clocked.ClockOffset(); known {
			return offset
		}
	}
	return 0
}

// asConnectorError wraps other errors, so that a failing connector never stops the agent. It returns nil for nil.
func (l *Poller) asConnectorError(err error) error {
	if _, ok := errors.AsType[*connectors.Error](err); ok || err == nil {
		return err
	}
	return &connectors.Error{Class: connectors.ClassUnavailable, System: l.config.System, Op: "list", Err: err}
}
