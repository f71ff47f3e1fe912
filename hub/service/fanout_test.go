package service

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/wire"
)

// fakeFeed is the feed of one pact, with an entry at every offset.
type fakeFeed struct {
	mu    sync.Mutex
	head  crdt.Offset
	reads int
}

func (feed *fakeFeed) grow(f *Fanout, n int) {
	feed.mu.Lock()
	feed.head += crdt.Offset(n)
	feed.mu.Unlock()
	f.Notify([]crdt.Pact{"p"})
}

func (feed *fakeFeed) Feed(_ crdt.Pact, after crdt.Position, maxEntries, _ int) (state.FeedBatch, error) {
	feed.mu.Lock()
	defer feed.mu.Unlock()
	feed.reads++
	switch {
	case after.Offset > 0 && after.Epoch != 1:
		return state.FeedBatch{}, state.ErrEpoch
	case after.Offset > feed.head:
		return state.FeedBatch{}, state.ErrCursor
	}
	s := state.FeedBatch{Cursor: after, Head: feed.head}
	s.Cursor.Epoch = 1
	for s.Cursor.Offset < feed.head && len(s.Entries) < maxEntries {
		s.Cursor.Offset++
		s.Entries = append(s.Entries, state.FeedEntry{Offset: s.Cursor.Offset})
		s.Changes = crdt.AppendChanges(s.Changes, []crdt.Op{{Key: crdt.Key{Pact: "p", Type: "t", Field: "f"}}})
	}
	return s, nil
}

func newFanout(feed *fakeFeed, upToDate bool) *Fanout {
	return NewFanout(FanoutConfig{State: feed, Heartbeat: 10 * time.Second, CatchUpTimeout: 5 * time.Second, UpToDate: func() bool { return upToDate }})
}

func allow() error { return nil }

// A slow subscriber gets larger batches, not more of them.
func TestCoalescing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		feed := &fakeFeed{}
		f := newFanout(feed, true)
		ctx, cancel := context.WithCancel(t.Context())
		var sizes []int
		last := crdt.Offset(0)
		ended := make(chan error, 1)
		serve := func() error {
			return f.Serve(ctx, "p", "acme", crdt.Position{}, allow, func(s wire.FeedBatch) error {
				if len(entriesOf(s)) > 0 {
					first, end := entriesOf(s)[0].Offset, entriesOf(s)[len(entriesOf(s))-1].Offset
					if first != last+1 || end-last != crdt.Offset(len(entriesOf(s))) {
						t.Errorf("%d offsets %d to %d after %d", len(entriesOf(s)), first, end, last)
					}
					last = end
				}
				sizes = append(sizes, len(entriesOf(s)))
				time.Sleep(100 * time.Millisecond)
				return nil
			})
		}
		go func() { ended <- serve() }()
		for range 100 {
			time.Sleep(9 * time.Millisecond)
			feed.grow(f, 1)
		}
		time.Sleep(time.Second)
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("ended with %v", err)
		}
		if last != 100 || len(sizes) > 12 {
			t.Errorf("reached offset %d of 100 with batch sizes %v", last, sizes)
		}
		if n := f.Subscribers(); n != 0 {
			t.Errorf("%d subscribers are left", n)
		}
	})
}

func TestHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		feed := &fakeFeed{head: 3}
		f := newFanout(feed, true)
		ctx, cancel := context.WithTimeout(t.Context(), 65*time.Second)
		defer cancel()
		heartbeats := 0
		err := f.Serve(ctx, "p", "acme", crdt.Position{Epoch: 1, Offset: 3}, allow, func(s wire.FeedBatch) error {
			if len(entriesOf(s)) != 0 || s.Head != 3 || s.Cursor.Offset != 3 {
				t.Errorf("heartbeat %+v", s)
			}
			heartbeats++
			return nil
		})
		if !errors.Is(err, context.DeadlineExceeded) || heartbeats != 7 || feed.reads > 8 {
			t.Errorf("%d heartbeats in 65 s with %d reads, %v", heartbeats, feed.reads, err)
		}
	})
}

// A cursor ahead of a node that may be lagging waits. A cursor ahead of an up-to-date node is an
// error.
func TestCursorAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cursor := crdt.Position{Epoch: 1, Offset: 5}
		discard := func(wire.FeedBatch) error { return nil }
		serve := func(upToDate bool) error {
			return newFanout(&fakeFeed{head: 3}, upToDate).Serve(t.Context(), "p", "acme", cursor, allow, discard)
		}
		if err := serve(true); wire.ReasonOf(err) != wire.ReasonCursorOutOfRange {
			t.Errorf("the leader: %v", err)
		}
		began := time.Now()
		if err := serve(false); wire.ReasonOf(err) != wire.ReasonHubBusy || time.Since(began) != 5*time.Second {
			t.Errorf("a follower after %s: %v", time.Since(began), err)
		}
		feed := &fakeFeed{head: 3}
		f := newFanout(feed, false)
		got := make(chan crdt.Offset, 1)
		stop := errors.New("enough")
		ended := make(chan error, 1)
		go func() {
			ended <- f.Serve(t.Context(), "p", "acme", cursor, allow, func(s wire.FeedBatch) error {
				got <- entriesOf(s)[0].Offset
				return stop
			})
		}()
		time.Sleep(time.Second)
		feed.grow(f, 4)
		if first := <-got; first != 6 {
			t.Errorf("after catching up: from offset %d", first)
		}
		if err := <-ended; err != stop {
			t.Errorf("ended with %v", err)
		}
	})
}

// A subscriber that loses authorization is disconnected before the next batch.
func TestAuthorizationIsCheckedForEachBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		feed := &fakeFeed{}
		f := newFanout(feed, true)
		notMember := wire.Errorf(wire.ReasonPactNotMember, "no")
		var mu sync.Mutex
		var authErr error
		ended := make(chan error, 1)
		go func() {
			ended <- f.Serve(t.Context(), "p", "acme", crdt.Position{}, func() error { mu.Lock(); defer mu.Unlock(); return authErr },
				func(s wire.FeedBatch) error {
					if len(entriesOf(s)) > 0 {
						t.Error("an entry was sent")
					}
					return nil
				})
		}()
		synctest.Wait()
		mu.Lock()
		authErr = notMember
		mu.Unlock()
		feed.grow(f, 1)
		if err := <-ended; err != notMember {
			t.Errorf("ended with %v", err)
		}
	})
}

// Rejected subscriptions use no memory, however many pact names are tried.
func TestRejectedSubscriptionsUseNoMemory(t *testing.T) {
	f := newFanout(&fakeFeed{}, true)
	refused := wire.Errorf(wire.ReasonPactUnknown, "no")
	for i := range 100_000 {
		err := f.Serve(t.Context(), crdt.Pact(strconv.Itoa(i)), "acme", crdt.Position{}, func() error { return refused },
			func(wire.FeedBatch) error { return nil })
		if err != refused {
			t.Fatalf("ended with %v", err)
		}
	}
	if n := len(f.wake); n != 0 {
		t.Errorf("%d pact names are still in memory", n)
	}
}

// The feed is read again after the node is found to be up to date, before the cursor is rejected.
func TestCursorIsRecheckedOnceUpToDate(t *testing.T) {
	feed := &fakeFeed{head: 3}
	f := newFanout(feed, true)
	f.cfg.UpToDate = func() bool { feed.grow(f, 2); return true }
	if s, err := f.read(t.Context(), "p", crdt.Position{Epoch: 1, Offset: 5}); err != nil || s.Head != 5 {
		t.Errorf("head %d, %v", s.Head, err)
	}
}

// A lagging node does not report a pact as unknown to a subscriber that has already read from it.
func TestLaggingNodeDoesNotDenyPact(t *testing.T) {
	unknown := func() error { return wire.Errorf(wire.ReasonPactUnknown, "pact p") }
	for _, c := range []struct {
		offset   crdt.Offset
		upToDate bool
		want     wire.Reason
	}{
		{3, false, wire.ReasonHubBusy},
		{3, true, wire.ReasonPactUnknown},
		{0, false, wire.ReasonPactUnknown},
	} {
		err := newFanout(&fakeFeed{}, c.upToDate).Serve(t.Context(), "p", "acme", crdt.Position{Epoch: 1, Offset: c.offset}, unknown, nil)
		if wire.ReasonOf(err) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// The pact is looked up again after the node is found to be up to date.
func TestPactIsRecheckedOnceUpToDate(t *testing.T) {
	f := newFanout(&fakeFeed{head: 3}, true)
	refusal, served := error(wire.Errorf(wire.ReasonPactUnknown, "pact p")), errors.New("served")
	f.cfg.UpToDate = func() bool { refusal = nil; return true }
	err := f.Serve(t.Context(), "p", "acme", crdt.Position{Epoch: 1, Offset: 2},
		func() error { return refusal }, func(wire.FeedBatch) error { return served })
	if !errors.Is(err, served) {
		t.Error(err)
	}
}

// entriesOf returns the entries of a batch as its subscriber gets them.
func entriesOf(s wire.FeedBatch) []wire.Entry {
	entries, err := s.Encoded.Decode("p")
	if err != nil {
		panic(err)
	}
	return entries
}
