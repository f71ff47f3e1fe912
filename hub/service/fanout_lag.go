package service

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
)

// MemberLag identifies a site in a pact.
type MemberLag struct {
	Pact crdt.Pact
	Site crdt.Site
}

// ProgressMillis returns the Unix time in milliseconds at which each member was last sent a batch,
// including an empty one, or 0. Members that have disconnected are included.
func (f *Fanout) ProgressMillis() map[MemberLag]int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := map[MemberLag]int64{}
	for member, millis := range f.progressMillis {
		out[member] = millis.Load()
	}
	return out
}

// Lag is the lag of a member's slowest subscriber.
type Lag struct {
	Sent   crdt.Offset   // offset up to which the feed was sent
	Behind time.Duration // time since the subscriber was last up to date; 0 while it waits at the head
}

// Lags returns the lag of every member with an open subscription.
func (f *Fanout) Lags() map[MemberLag]Lag {
	f.mu.Lock()
	defer f.mu.Unlock()
	now, out := time.Now(), map[MemberLag]Lag{}
	for sub, member := range f.subscribers {
		l := sub.lag(now)
		if other, ok := out[member]; ok {
			l = Lag{min(other.Sent, l.Sent), max(other.Behind, l.Behind)}
		}
		out[member] = l
	}
	return out
}

// subscriber tracks the progress of one subscription. It is safe for concurrent use.
type subscriber struct {
	progressMillis *atomic.Int64 // shared with the member's other subscribers

	mu    sync.Mutex
	sent  crdt.Offset
	since time.Time // the subscriber has every version that existed at this time; zero while it waits at the head

	// The mark is a head that the subscriber has yet to reach, and the time at which that head was
	// read. When sent reaches markHead, since is set to markAt.
	markHead crdt.Offset
	markAt   time.Time // zero if there is no mark
}

// register adds a subscriber until unregister is called.
func (f *Fanout) register(member MemberLag, cursor crdt.Position) (sub *subscriber, unregister func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.progressMillis[member] = cmp.Or(f.progressMillis[member], new(atomic.Int64))
	sub = &subscriber{progressMillis: f.progressMillis[member], sent: cursor.Offset, since: time.Now()}
	f.subscribers[sub] = member
	return sub, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.subscribers, sub)
	}
}

// setMark records the head of a batch read at the given time, unless an earlier mark is pending.
func (sub *subscriber) setMark(s *state.FeedBatch, at time.Time) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if sub.markAt.IsZero() {
		sub.markHead, sub.markAt = s.Head, at
	}
}

// setSent records that the feed was sent up to cursor.
func (sub *subscriber) setSent(cursor crdt.Offset) {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	sub.sent = cursor
	if cursor >= sub.markHead && !sub.markAt.IsZero() {
		sub.since, sub.markAt = sub.markAt, time.Time{}
	}
}

// startWaiting records that the subscriber is waiting at the head.
func (sub *subscriber) startWaiting() {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	sub.since = time.Time{}
}

// stopWaiting records that the subscriber was up to date until now.
func (sub *subscriber) stopWaiting() {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	sub.since = time.Now()
}

func (sub *subscriber) lag(now time.Time) Lag {
	sub.mu.Lock()
	defer sub.mu.Unlock()
	if sub.since.IsZero() {
		return Lag{Sent: sub.sent}
	}
	return Lag{sub.sent, now.Sub(sub.since)}
}
