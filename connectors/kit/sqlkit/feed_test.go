package sqlkit

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/connectors"
)

type offset int

func (o offset) Before(other offset) bool { return o < other }

// testLog is a log with the given Read, which has ended at end. A table's state is in states.
type testLog struct {
	read   func(context.Context, *Stream[offset, string, offset]) error
	end    offset
	states map[string]string
	err    error
}

func (l *testLog) Read(ctx context.Context, s *Stream[offset, string, offset]) error {
	return l.read(ctx, s)
}

func (l *testLog) Check(_ context.Context, tables []string) (end offset, states []string, err error) {
	for _, table := range tables {
		states = append(states, table+l.states[table])
	}
	return l.end, states, l.err
}

func TestOnlyATableThatWasCheckedAndIsUnchangedIsIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stream *Stream[offset, string, offset]
		log := &testLog{end: 5, states: map[string]string{}, read: func(ctx context.Context, s *Stream[offset, string, offset]) error {
			stream = s
			s.Connected(func() {})
			s.Advance(5)
			<-ctx.Done()
			return nil
		}}
		f := NewFeed(time.Minute, log)
		defer f.Close()
		var notified []string
		tables := map[string]*Subscription[offset, string, offset]{}
		for _, name := range []string{"a", "b"} {
			tables[name] = f.Subscribe(name, 1, func() { notified = append(notified, name) })
		}
		time.Sleep(time.Second)
		// check lets the tables poll, and waits for the next check.
		check := func(stage string, wantIdle, wantNotified []string) {
			t.Helper()
			for _, s := range tables {
				s.TakeAltered()
			}
			time.Sleep(checkInterval)
			synctest.Wait()
			var idle []string
			for _, name := range []string{"a", "b"} {
				if next, age, ok := tables[name].Idle(1); ok && next == log.end && age < time.Second {
					idle = append(idle, name)
				}
			}
			if !slices.Equal(idle, wantIdle) || !slices.Equal(notified, wantNotified) {
				t.Errorf("%s: idle %v, notified %v; want %v and %v", stage, idle, notified, wantIdle, wantNotified)
			}
			notified = nil
		}
		both := []string{"a", "b"}
		check("first check", nil, both)
		check("no change", both, nil)
		log.states["b"] = "altered"
		check("another definition", both[:1], both[1:])
		log.end = 9
		check("the stream is behind", nil, nil)
		stream.Advance(9)
		check("it has caught up", both, nil)
		log.err = ErrExpired("failed")
		check("the check fails", nil, both)
		log.err, log.end = nil, 3
		check("the log was reset", nil, both)
		log.end = 10
		if err := stream.Add(t.Context(), 0, 10, 10); err != nil {
			t.Fatal(err)
		}
		stream.Advance(10)
		check("a change", both[1:], both[:1])
	})
}

// newTestFeed returns a feed for a log from first to last, in which every table changes at every position.
func newTestFeed(t *testing.T, first, last offset) (f *Feed[offset, string, offset], streams *int) {
	streams = new(int)
	f = NewFeed(time.Minute, &testLog{end: last, read: func(ctx context.Context, s *Stream[offset, string, offset]) error {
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
	}})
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
