package fanout

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
)

// Member is a site in one pact.
type Member struct {
	Pact crdt.Pact
	Site crdt.Site
}

// readers are the subscribers of one member.
type readers struct {
	open           map[*reader]struct{} // under Fanout.mu
	progressMillis atomic.Int64
}

// ProgressMillis returns when each member was last sent a slice, be it an empty one, in
// Unix time; 0 for never. A member that has hung up stays in it.
func (f *Fanout) ProgressMillis() map[Member]int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := make(map[Member]int64, len(f.serving))
	for member, readers := range f.serving {
		out[member] = readers.progressMillis.Load()
	}
	return out
}

// Lag is how far the slowest subscriber of a member is behind.
type Lag struct {
	Sent   crdt.Offset   // up to which it was sent the feed; a head below means that nothing is missing
	Behind time.Duration // for how long it has not had all that was there; 0 if it waits at the head
}

// Lags returns the lag of every member that is being served.
func (f *Fanout) Lags() map[Member]Lag {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	out := make(map[Member]Lag, len(f.serving))
	for member, readers := range f.serving {
		for r := range readers.open {
			l := r.lag(now)
			if other, ok := out[member]; ok {
				l = Lag{min(other.Sent, l.Sent), max(other.Behind, l.Behind)}
			}
			out[member] = l
		}
	}
	return out
}

// reader is where one subscriber stands. Safe for concurrent use.
type reader struct {
	progressMillis *atomic.Int64 // its member's

	mu    sync.Mutex
	sent  crdt.Offset
	since time.Time // it has all that was there then; zero while it waits at the head

	// The head at one moment, which becomes since once the reader has got that far.
	markHead crdt.Offset
	markAt   time.Time // zero: no mark
}

// enter counts a subscriber, at cursor, until leave is called.
func (f *Fanout) enter(member Member, cursor crdt.Position) (r *reader, leave func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := f.serving[member]
	if all == nil {
		all = &readers{open: map[*reader]struct{}{}}
		f.serving[member] = all
	}
	r = &reader{progressMillis: &all.progressMillis, sent: cursor.Offset, since: time.Now()}
	all.open[r] = struct{}{}
	return r, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(all.open, r)
	}
}

// read notes what the head was when s was read, if no older head is to be reached.
func (r *reader) read(s *state.FeedBatch, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.markAt.IsZero() {
		r.markHead, r.markAt = s.Head, at
	}
}

// passed notes that the feed was sent up to cursor.
func (r *reader) passed(cursor crdt.Offset) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sent = cursor
	if cursor >= r.markHead && !r.markAt.IsZero() {
		r.since, r.markAt = r.markAt, time.Time{}
	}
}

// rests notes that the reader has everything and waits.
func (r *reader) rests() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.since = time.Time{}
}

// wakes notes that the reader had everything until now.
func (r *reader) wakes() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.since = time.Now()
}

func (r *reader) lag(now time.Time) Lag {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.since.IsZero() {
		return Lag{Sent: r.sent}
	}
	return Lag{r.sent, now.Sub(r.since)}
}
