package sqlkit

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
)

const (
	// maxBuffered limits the changes that a subscription holds in memory.
	maxBuffered = 20 * BatchSize
	// maxStall is how long a full subscription may hold up the others before it is ended.
	maxStall = 10 * time.Second
	// maxUnread is how long a subscription that is not read still decides where a new stream starts.
	maxUnread = 10 * time.Minute
	// joinDelay lets the tables that subscribe together share one new stream.
	joinDelay = 25 * time.Millisecond
	// catchUpTimeout limits how long Subscription.Next waits for the server to send its log.
	catchUpTimeout = time.Second
	// reconnectDelay keeps a failing stream from spinning.
	reconnectDelay = 250 * time.Millisecond
	// checkInterval is the time between two calls of Log.Check. The stream's heartbeat has the same timer.
	checkInterval = LayoutTTL
)

// LogPosition is a place in a database's log.
type LogPosition[P any] interface {
	Before(other P) bool
}

// Logged is a change with the position just after it.
type Logged[P, C any] struct {
	Change   C
	Position P
}

// Log is the log of a database. T describes a table to the decoder, and C is a change.
type Log[P LogPosition[P], T, C any] interface {
	// Read connects, and passes the log to out until ctx ends or it fails.
	Read(ctx context.Context, out *Stream[P, T, C]) error
	// Check returns the end of the log, and for each table a text that changes with what the log may not show: its
	// definition and its mark. The number of its queries does not depend on the number of tables.
	Check(ctx context.Context, tables []T) (end P, states []string, err error)
}

// Feed reads a database's log through one stream for all tables of a connection, and checks them with one timer.
//
// Each table has its own position. When one subscribes, the stream starts again at the earliest of them, and a
// table skips the changes before its own. A Feed is safe for concurrent use.
type Feed[P LogPosition[P], T, C any] struct {
	log     Log[P, T, C]
	timeout time.Duration
	joined  chan struct{} // has an element while a new stream is due
	closed  context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu         sync.Mutex // also guards the streams and subscriptions
	started    bool
	members    []*Subscription[P, T, C]
	stopStream context.CancelFunc
	changed    chan struct{} // closed at the next change of any state; nil if nobody waits
}

// NewFeed returns a feed that does no I/O before the first subscription. timeout limits the wait for the stream to connect.
func NewFeed[P LogPosition[P], T, C any](timeout time.Duration, log Log[P, T, C]) *Feed[P, T, C] {
	f := &Feed[P, T, C]{log: log, timeout: timeout, joined: make(chan struct{}, 1), stopStream: func() {}}
	f.closed, f.cancel = context.WithCancel(context.Background())
	return f
}

// Close ends the stream and waits for it.
func (f *Feed[P, T, C]) Close() {
	f.mu.Lock()
	f.cancel()
	f.mu.Unlock()
	f.running.Wait()
}

// Go runs task in a goroutine that Close cancels and waits for, unless the feed is already closed.
func (f *Feed[P, T, C]) Go(task func(context.Context)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed.Err() == nil {
		f.running.Go(func() { task(f.closed) })
	}
}

// Subscribe starts to buffer a table's changes after from. notify is called when there are new ones, or the
// subscription has ended. It must not block.
func (f *Feed[P, T, C]) Subscribe(table T, from P, notify func()) *Subscription[P, T, C] {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := &Subscription[P, T, C]{feed: f, table: table, notify: notify, start: from, readAt: time.Now()}
	if !f.started && f.closed.Err() == nil {
		f.started = true
		f.running.Go(f.run)
	}
	f.members = append(f.members, s)
	f.stopStream()
	Signal(f.joined)
	return s
}

func (f *Feed[P, T, C]) run() {
	for {
		select {
		case <-f.joined:
		case <-f.closed.Done():
			return
		}
		if connectors.Sleep(f.closed, joinDelay) != nil {
			return
		}
		ctx, cancel := context.WithCancel(f.closed)
		if s := f.newStream(cancel); s != nil {
			f.running.Go(func() {
				for connectors.Sleep(ctx, checkInterval) == nil {
					s.check(ctx)
				}
			})
			if err := f.log.Read(ctx, s); ctx.Err() == nil {
				s.fail(err)
			}
		}
		cancel()
	}
}

// newStream returns a stream for all subscriptions. It returns nil if there are none, or more are still joining.
func (f *Feed[P, T, C]) newStream(stop context.CancelFunc) *Stream[P, T, C] {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.joined) > 0 {
		return nil
	}
	s := &Stream[P, T, C]{feed: f}
	for _, m := range slices.Clone(f.members) {
		if time.Since(m.readAt) > maxUnread {
			m.end(nil)
			continue
		}
		if len(s.members) == 0 || m.start.Before(s.From) {
			s.From = m.start
		}
		m.stream, m.changes = s, nil
		s.members, s.Tables = append(s.members, m), append(s.Tables, m.table)
	}
	if len(s.members) == 0 {
		return nil
	}
	s.sent, f.stopStream = s.From, stop
	return s
}

// broadcast wakes all callers of wait. The caller holds mu.
func (f *Feed[P, T, C]) broadcast() {
	if f.changed != nil {
		close(f.changed)
		f.changed = nil
	}
}

// wait releases mu until the next broadcast. It reports false if the deadline has passed first.
func (f *Feed[P, T, C]) wait(ctx context.Context, deadline time.Time) (bool, error) {
	if f.changed == nil {
		f.changed = make(chan struct{})
	}
	changed := f.changed
	f.mu.Unlock()
	defer f.mu.Lock()
	select {
	case <-changed:
		return time.Now().Before(deadline), nil
	case <-time.After(time.Until(deadline)):
		return false, nil
	case <-f.closed.Done():
		return false, net.ErrClosed
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// Stream is one connection to the log. Its methods are for the goroutine that reads it.
type Stream[P LogPosition[P], T, C any] struct {
	// From is where to start.
	From P
	// Tables are the tables to decode.
	Tables []T

	feed        *Feed[P, T, C]
	members     []*Subscription[P, T, C] // of Tables
	unannounced []*Subscription[P, T, C]
	prompt      func() // nil until Connected
	sent        P
	stalled     bool      // Add waits for room
	end         P         // of the log, at the last check
	checkedAt   time.Time // when that check began; zero if it failed
}

// check notifies the tables whose state has changed since the last check, or all if it fails.
func (s *Stream[P, T, C]) check(ctx context.Context) {
	s.feed.mu.Lock()
	sent, prompt := s.sent, s.prompt
	s.feed.mu.Unlock()
	if prompt == nil {
		return
	}
	prompt() // also first, because the check may wait for a lock
	defer prompt()
	began := time.Now()
	end, states, err := s.feed.log.Check(ctx, s.Tables)

	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	failed := err != nil || end.Before(sent) // the tables' own calls report the reason
	if s.end, s.checkedAt = end, began; failed {
		s.checkedAt = time.Time{}
	}
	for i, m := range s.members {
		if m.stream != s || !failed && m.state == states[i] {
			continue
		}
		if m.altered = true; !failed {
			m.state = states[i]
		}
		m.notify()
	}
}

// Connected reports that the server has accepted From. prompt asks the server for its position.
func (s *Stream[P, T, C]) Connected(prompt func()) {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	s.prompt = prompt
	s.feed.broadcast()
}

// Add passes a change to the subscription of Tables[table], and waits while that is full.
func (s *Stream[P, T, C]) Add(ctx context.Context, table int, at P, change C) error {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	m := s.members[table]
	if m.stream != s || !m.start.Before(at) {
		return nil
	}
	m.changes = append(m.changes, Logged[P, C]{change, at})
	if len(m.changes)%BatchSize == 0 {
		s.feed.broadcast()
		m.notify()
	} else if !slices.Contains(s.unannounced, m) {
		s.unannounced = append(s.unannounced, m)
	}
	if len(m.changes) < maxBuffered {
		return nil // without reading the clock
	}
	s.stalled = true
	defer func() { s.stalled = false }()
	s.feed.broadcast()
	for deadline := time.Now().Add(maxStall); m.stream == s && len(m.changes) >= maxBuffered; {
		if inTime, err := s.feed.wait(ctx, deadline); err != nil {
			return err
		} else if !inTime {
			m.end(nil)
		}
	}
	return nil
}

// Advance reports that all changes up to a position were added. Call it at the end of each transaction at least.
func (s *Stream[P, T, C]) Advance(to P) {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	if !to.Before(s.sent) {
		s.sent = to
	}
	for _, m := range s.unannounced {
		m.notify()
	}
	s.unannounced = s.unannounced[:0]
	s.feed.broadcast()
}

// fail ends the subscriptions of a stream that has failed. A part of the log that is lost does not concern those
// that start after it.
func (s *Stream[P, T, C]) fail(err error) {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	expired := connectors.ClassOf(err) == connectors.ClassCursorExpired
	for _, m := range s.members {
		switch {
		case m.stream != s:
		case expired && s.sent.Before(m.start):
			m.stream = nil
			Signal(s.feed.joined)
		default:
			m.end(err)
			time.AfterFunc(reconnectDelay, m.notify)
		}
	}
}

// Subscription holds the changes of one table.
type Subscription[P LogPosition[P], T, C any] struct {
	feed   *Feed[P, T, C]
	table  T
	notify func()

	stream  *Stream[P, T, C] // nil before the first one, and after the end
	start   P
	changes []Logged[P, C] // those after start
	readAt  time.Time
	ended   bool
	err     error
	state   string // the last result of Log.Check
	altered bool   // state has changed since the last call of TakeAltered
	behind  bool   // see Behind
}

// end stops adding changes to s. The caller holds mu.
func (s *Subscription[P, T, C]) end(err error) {
	f := s.feed
	s.stream, s.ended, s.err = nil, true, err
	f.members = slices.DeleteFunc(f.members, func(m *Subscription[P, T, C]) bool { return m == s })
	f.broadcast()
}

// Close ends the subscription. s may be nil.
func (s *Subscription[P, T, C]) Close() {
	if s == nil {
		return
	}
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	s.end(nil)
	s.changes = nil
}

// Seek discards the changes up to p. It reports false if s cannot continue there, so that the table must subscribe
// again. s may be nil.
func (s *Subscription[P, T, C]) Seek(p P) bool {
	if s == nil {
		return false
	}
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	if p.Before(s.start) {
		return false
	}
	if len(s.changes) >= maxBuffered {
		s.feed.broadcast() // Add waits for room
	}
	for len(s.changes) > 0 && !p.Before(s.changes[0].Position) {
		s.changes = s.changes[1:]
	}
	if len(s.changes) == 0 {
		s.changes = nil
	}
	s.start, s.readAt = p, time.Now()
	return !s.ended || len(s.changes) > 0
}

// TakeAltered reports whether the table's definition or mark may have changed since the last call. s may be nil.
func (s *Subscription[P, T, C]) TakeAltered() (altered bool) {
	if s == nil {
		return false
	}
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	altered, s.altered = s.altered, false
	return altered
}

// Idle reports whether nothing has happened to the table from position p to the last check. If so, it returns a later
// position that skips no change, and the age of that check. It does no I/O. s may be nil.
func (s *Subscription[P, T, C]) Idle(p P) (next P, age time.Duration, idle bool) {
	if !s.Seek(p) {
		return p, 0, false
	}
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	stream := s.stream
	if stream == nil || len(s.changes) > 0 || s.altered || stream.checkedAt.IsZero() || stream.sent.Before(stream.end) || stream.sent.Before(p) {
		return p, 0, false
	}
	return stream.sent, time.Since(stream.checkedAt), true
}

// Next returns up to limit read-only changes, the position after them, and whether more are available. It waits briefly for the
// server to send a change, or its log up to target.
func (s *Subscription[P, T, C]) Next(ctx context.Context, target P, limit int) (changes []Logged[P, C], next P, more bool, err error) {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	if err := s.await(ctx, target); err != nil {
		return nil, next, false, err
	}
	changes, next = slices.Clip(s.changes[:min(limit, len(s.changes))]), s.start
	if len(changes) > 0 {
		next = changes[len(changes)-1].Position
	}
	more = len(s.changes) > limit || s.ended
	if !more && s.stream != nil && !s.stream.sent.Before(next) {
		next = s.stream.sent
	}
	s.behind = next.Before(target)
	return changes, next, more || s.behind && s.start.Before(next), nil
}

// Behind reports whether the last call of Next has ended before its target, because the server was slow to send its log. s may be nil.
func (s *Subscription[P, T, C]) Behind() bool {
	if s == nil {
		return false
	}
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	return s.behind
}

// After returns the read-only changes that follow the position p, and consumes none. It first waits briefly for the log up to target.
func (s *Subscription[P, T, C]) After(ctx context.Context, p, target P) []Logged[P, C] {
	s.CatchUp(ctx, target)
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	if i := slices.IndexFunc(s.changes, func(c Logged[P, C]) bool { return p.Before(c.Position) }); i >= 0 {
		return slices.Clip(s.changes[i:])
	}
	return nil
}

// await is the wait of Next. The caller holds mu.
func (s *Subscription[P, T, C]) await(ctx context.Context, target P) error {
	var prompted *Stream[P, T, C]
	for deadline := time.Now().Add(s.feed.timeout); len(s.changes) == 0; {
		stream := s.stream
		connected := stream != nil && stream.prompt != nil
		switch {
		case s.ended:
			return s.err
		case connected && !stream.sent.Before(target):
			return nil
		case connected && prompted != stream:
			prompted, deadline = stream, time.Now().Add(catchUpTimeout)
			s.feed.mu.Unlock()
			stream.prompt()
			s.feed.mu.Lock()
			continue
		}
		switch inTime, err := s.feed.wait(ctx, deadline); {
		case err != nil:
			return err
		case !inTime && prompted == nil:
			return context.DeadlineExceeded
		case !inTime:
			return nil
		}
	}
	return nil
}

// Signal wakes the receiver of a channel with capacity 1 without blocking.
func Signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Watch implements connectors.Watcher for a table that calls [Signal] with signals. It returns the error of ctx.
func Watch(ctx context.Context, signals <-chan struct{}, notify func()) error {
	for {
		select {
		case <-signals:
			notify()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
