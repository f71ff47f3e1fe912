package fanout

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
)

// Member identifies a site in a pact.
type Member struct {
	Pact crdt.Pact
	Site crdt.Site
}

// memberState tracks the subscribers of one member.
type memberState struct {
	open           map[*subscriber]struct{} // guarded by Fanout.mu
	progressMillis atomic.Int64
}

// ProgressMillis returns the Unix time in milliseconds at which each member was last sent a batch,
// including an empty one, or 0. Members that have disconnected are included.
func (f *Fanout) ProgressMillis() map[Member]int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := make(map[Member]int64, len(f.members))
	for member, ms := range f.members {
		out[member] = ms.progressMillis.Load()
	}
	return out
}

// Lag is the lag of a member's slowest subscriber.
type Lag struct {
	Sent   crdt.Offset   // offset up to which the feed was sent
	Behind time.Duration // time since the subscriber was last up to date; 0 while it waits at the head
}

// Lags returns the lag of every member with an open subscription.
func (f *Fanout) Lags() map[Member]Lag {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	out := make(map[Member]Lag, len(f.members))
	for member, ms := range f.members {
		for r := range ms.open {
			l := r.lag(now)
			if other, ok := out[member]; ok {
				l = Lag{min(other.Sent, l.Sent), max(other.Behind, l.Behind)}
			}
			out[member] = l
		}
	}
	return out
}

// subscriber tracks the progress of one subscription. It is safe for concurrent use.
type subscriber struct {
	progressMillis *atomic.Int64 // shared with its memberState

	mu    sync.Mutex
	sent  crdt.Offset
	since time.Time // it has everything that existed at this time; zero while it waits at the head

	// The head and the time at which it was read. When sent reaches markHead, markAt becomes since.
	markHead crdt.Offset
	markAt   time.Time // zero if there is no mark
}

// register adds a subscriber until unregister is called.
func (f *Fanout) register(member Member, cursor crdt.Position) (r *subscriber, unregister func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := f.members[member]
	if all == nil {
		all = &memberState{open: map[*subscriber]struct{}{}}
		f.members[member] = all
	}
	r = &subscriber{progressMillis: &all.progressMillis, sent: cursor.Offset, since: time.Now()}
	all.open[r] = struct{}{}
	return r, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(all.open, r)
	}
}

// setMark records the head of a batch read at the given time, unless an earlier mark is pending.
func (r *subscriber) setMark(s *state.FeedBatch, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.markAt.IsZero() {
		r.markHead, r.markAt = s.Head, at
	}
}

// setSent records that the feed was sent up to cursor.
func (r *subscriber) setSent(cursor crdt.Offset) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sent = cursor
	if cursor >= r.markHead && !r.markAt.IsZero() {
		r.since, r.markAt = r.markAt, time.Time{}
	}
}

// startWaiting records that the subscriber is waiting at the head.
func (r *subscriber) startWaiting() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.since = time.Time{}
}

// stopWaiting records that the subscriber was up to date until now.
func (r *subscriber) stopWaiting() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.since = time.Now()
}

func (r *subscriber) lag(now time.Time) Lag {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.since.IsZero() {
		return Lag{Sent: r.sent}
	}
	return Lag{r.sent, now.Sub(r.since)}
}
