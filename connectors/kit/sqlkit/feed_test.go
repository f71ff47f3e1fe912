package sqlkit

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/connectors"
)

type offset int

func (o offset) Before(other offset) bool { return o < other }

// newTestFeed returns a feed for a log from first to last, in which every table changes at every position.
func newTestFeed(t *testing.T, first, last offset) (f *Feed[offset, string, offset], streams *int) {
	streams = new(int)
	f = NewFeed(time.Minute, func(ctx context.Context, s *Stream[offset, string, offset]) error {
		if *streams++; s.From < first {
			return ErrExpired("purged")
		}
		s.Connected(func() {})
		for at := s.From + 1; at <= last; at++ {
			for i := range s.Tables {
				if err := s.Add(ctx, i, at, at); err != nil {
					return err
				}
			}
			s.Advance(at)
		}
		<-ctx.Done()
		return ctx.Err()
	})
	t.Cleanup(f.Close)
	return f, streams
}

// follow reads every change after from as a table does, and subscribes again when that is needed.
func follow(t *testing.T, s *Subscription[offset, string, offset], from, last offset) {
	t.Helper()
	for from < last {
		if !s.Seek(from) {
			s = s.feed.Subscribe("again", from, func() {})
		}
		changes, next, _, err := s.Next(t.Context(), last, BatchSize)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range changes {
			if from++; c.Change != from {
				t.Fatalf("got change %d, want %d", c.Change, from)
			}
		}
		if next != from {
			t.Fatalf("the position is %d after change %d", next, from)
		}
	}
}

func TestUnreadTableNeitherBlocksOthersNorLosesChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 3 * maxBuffered
		f, streams := newTestFeed(t, 0, last)
		unread, busy := f.Subscribe("unread", 0, func() {}), f.Subscribe("busy", 7, func() {})
		if follow(t, busy, 7, last); *streams != 1 {
			t.Errorf("%d streams for tables that subscribed together", *streams)
		}
		follow(t, unread, 0, last)
	})
}

func TestLostLogExpiresOnlyTheTablesThatNeedIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := newTestFeed(t, 5, 9)
		old, recent := f.Subscribe("old", 4, func() {}), f.Subscribe("recent", 5, func() {})
		if _, _, _, err := old.Next(t.Context(), 9, 1); connectors.ClassOf(err) != connectors.ClassCursorExpired {
			t.Errorf("got %v, want an expired cursor", err)
		}
		follow(t, recent, 5, 9)
	})
}
