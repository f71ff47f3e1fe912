package uplink_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/proto/wire"
)

func TestHandshakeReachesTheCore(t *testing.T) {
	author := crdt.Author{Site: "acme", Agent: "main", Incarnation: 3}
	h := &hub{onHandshake: func(w *wire.HandshakeResponse) error {
		w.Pacts[0].Head = 9
		w.Pacts[0].Authors = []wire.AuthorState{{Author: author, Seen: 5, Applied: 4}}
		return nil
	}}
	withLoop(t, h, nil, func(t *testing.T, w *fixture) {
		handshakes := eventsOf[event.Handshake](w.agent)
		if len(handshakes) != 2 {
			t.Fatalf("handshakes for %d pacts", len(handshakes))
		}
		g := handshakes[0]
		if g.Pact != helpdesk || g.Epoch != 1 || g.HubMillis != 1000 || g.Head != 9 ||
			!slices.Equal(g.Authors, []event.AuthorState{{Author: author, Seen: 5, Applied: 4}}) {
			t.Errorf("event %+v", g)
		}
	})
}

func TestConnectingEndsWithTheFirstFailure(t *testing.T) {
	for _, c := range []struct {
		reason wire.Reason
		want   []bool // during each of the first attempts
	}{
		{wire.ReasonHubUnreachable, []bool{true, false}},
		{wire.ReasonLeaderMoved, []bool{true, true, false}},
	} {
		var results chan error
		h := &hub{onHandshake: func(*wire.HandshakeResponse) error { return <-results }}
		withLoop(t, h, func(*config, *agent) { results = make(chan error) }, func(t *testing.T, w *fixture) {
			for i, want := range c.want {
				time.Sleep(time.Second) // the backoff
				if s := w.loop.Status(); s.Connecting != want {
					t.Errorf("%s, attempt %d: status %+v", c.reason, i, s)
				}
				results <- wire.Errorf(c.reason, "not here")
			}
			close(results)
		})
	}
}

// The status shows the stored cursor before the hub has sent any feed batch.
func TestStatusAfterHandshake(t *testing.T) {
	h := &hub{
		onHandshake: func(w *wire.HandshakeResponse) error { w.Pacts[0].Head = 9; return nil },
		subscribe: func(ctx context.Context, _ crdt.Pact, _ crdt.Position, _ wire.FeedStream) error {
			<-ctx.Done()
			return ctx.Err()
		},
	}
	withLoop(t, h, nil, func(t *testing.T, w *fixture) {
		s := w.loop.Status()
		if !s.Connected || s.Address != "one" || s.Epoch != 1 || s.Problem != "" {
			t.Errorf("status %+v", s)
		}
		if at := s.Pacts[helpdesk]; at.Head != 9 || at.Cursor != 7 {
			t.Errorf("helpdesk is at %+v, want cursor 7 and head 9", at)
		}
	})
}

func TestFeedReachesTheCore(t *testing.T) {
	h := &hub{}
	h.subscribe = func(ctx context.Context, pact crdt.Pact, from crdt.Position, s wire.FeedStream) error {
		if from != (crdt.Position{Epoch: 1, Offset: 7}) {
			return errors.New("subscribed from another position than the stored cursor")
		}
		op := crdttest.Op(crdt.StampOf(1000, 0), "globex", 1, "hello")
		op.Key.Pact = pact
		batch := wire.FeedBatch{Cursor: crdt.Position{Epoch: 1, Offset: 8}, Head: 10}
		batch.Entries = []wire.Entry{{Offset: 8, Register: crdt.NewRegister(op, crdt.Position{Epoch: 1, Offset: 8})}}
		return heartbeat(ctx, s, batch)
	}
	withLoop(t, h, nil, func(t *testing.T, w *fixture) {
		ev := eventsOf[event.FeedBatch](w.agent)
		if len(ev) != 2 || len(ev[0].Entries) != 1 || ev[0].Cursor.Offset != 8 || ev[0].Head != 10 {
			t.Fatalf("event %+v", ev)
		}
		if at := w.loop.Status().Pacts[bugs]; at.Cursor != 8 || at.Head != 10 {
			t.Errorf("status %+v", at)
		}
	})
}

// A new epoch causes a new handshake before its feed is read.
func TestEpochChange(t *testing.T) {
	for _, where := range []string{"the feed", "an answer"} {
		t.Run(where, func(t *testing.T) {
			h := &hub{onHandshake: func(w *wire.HandshakeResponse) error { w.Epoch = 2; return nil }}
			changed := &wire.Error{Reason: wire.ReasonEpochChanged}
			h.subscribe = func(ctx context.Context, _ crdt.Pact, _ crdt.Position, s wire.FeedStream) error {
				if where == "the feed" && h.handshakeCount() == 1 {
					return changed
				}
				return heartbeat(ctx, s, wire.FeedBatch{Cursor: crdt.Position{Epoch: 2}})
			}
			h.publish = func(_ context.Context, s wire.PublishStream) error {
				return eof(h.serve(s, func(b wire.Batch) wire.BatchResult {
					if where == "an answer" && h.handshakeCount() == 1 {
						return deferBatch(b, wire.ReasonEpochChanged, time.Second)
					}
					return applied(b)
				}))
			}
			withLoop(t, h, func(_ *config, a *agent) { a.fill(helpdesk, 1) }, func(t *testing.T, w *fixture) {
				time.Sleep(time.Second)
				synctest.Wait()
				if n := h.handshakeCount(); n != 2 {
					t.Errorf("%d handshakes, want two", n)
				}
				if n := w.waiting(); n != 0 || h.batches[len(h.batches)-1].Epoch != 2 {
					t.Errorf("%d ops wait, newest batch is for epoch %s", n, h.batches[len(h.batches)-1].Epoch)
				}
			})
		})
	}
}

// The agent backs off from a hub that keeps rejecting the cursor.
func TestRejectedCursorBacksOff(t *testing.T) {
	h := &hub{subscribe: func(context.Context, crdt.Pact, crdt.Position, wire.FeedStream) error {
		return &wire.Error{Reason: wire.ReasonCursorOutOfRange}
	}}
	withLoop(t, h, nil, func(t *testing.T, w *fixture) {
		time.Sleep(5 * time.Minute)
		if n := h.handshakeCount(); n < 15 || n > 60 {
			t.Errorf("%d handshakes in 5 minutes", n)
		}
		if s := w.loop.Status(); s.Connected || !strings.Contains(s.Problem, "cursor.out_of_range") {
			t.Errorf("status %+v", s)
		}
	})
}

func TestReconnectHonorsRetryAfter(t *testing.T) {
	h := &hub{onHandshake: func(*wire.HandshakeResponse) error {
		return &wire.Error{Reason: wire.ReasonHubDraining, RetryAfter: 20 * time.Second}
	}}
	withLoop(t, h, nil, func(t *testing.T, w *fixture) {
		time.Sleep(19 * time.Second)
		if n := h.handshakeCount(); n != 1 {
			t.Fatalf("%d handshakes before the deadline", n)
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if n := h.handshakeCount(); n != 2 || !slices.Equal(w.dialed, []string{"one", "two"}) {
			t.Errorf("%d handshakes, dialed %q", n, w.dialed)
		}
	})
}

// A redirect from a node that was serving resets the backoff, so the other nodes are tried
// immediately, even if one of them is down. After other short sessions the backoff keeps growing.
func TestRedirectResetsBackoff(t *testing.T) {
	for reason, within := range map[wire.Reason]time.Duration{
		wire.ReasonHubDraining: time.Second, wire.ReasonLeaderMoved: time.Second, wire.ReasonHubInternal: 0,
	} {
		t.Run(string(reason), func(t *testing.T) {
			const dead, served = 6, 20 * time.Second
			h := &hub{}
			h.onHandshake = func(*wire.HandshakeResponse) error {
				if n := len(h.handshakes); n <= dead || n == dead+2 {
					return errors.New("node is down")
				}
				return nil
			}
			h.subscribe = func(ctx context.Context, _ crdt.Pact, _ crdt.Position, s wire.FeedStream) error {
				if h.handshakeCount() > dead+1 {
					return heartbeat(ctx, s, wire.FeedBatch{Cursor: crdt.Position{Epoch: 1}})
				}
				time.Sleep(served)
				return &wire.Error{Reason: reason}
			}
			withLoop(t, h, nil, func(t *testing.T, w *fixture) {
				time.Sleep(5 * time.Minute)
				synctest.Wait()
				if n := h.handshakeCount(); n != dead+3 {
					t.Fatalf("%d handshakes, want %d", n, dead+3)
				}
				wait := h.handshakes[dead+2].Sub(h.handshakes[dead]) - served
				if within > 0 && wait > within || within == 0 && wait < 5*time.Second {
					t.Errorf("served again after %s", wait)
				}
			})
		})
	}
}

func TestSilentFeedTimesOut(t *testing.T) {
	h := &hub{}
	h.subscribe = func(ctx context.Context, _ crdt.Pact, _ crdt.Position, s wire.FeedStream) error {
		if h.handshakeCount() > 1 {
			return heartbeat(ctx, s, wire.FeedBatch{Cursor: crdt.Position{Epoch: 1}})
		}
		if err := s.Send(wire.FeedBatch{Cursor: crdt.Position{Epoch: 1}}); err != nil {
			return err
		}
		<-ctx.Done()
		return ctx.Err()
	}
	withLoop(t, h, nil, func(t *testing.T, w *fixture) {
		time.Sleep(29 * time.Second)
		if n := h.handshakeCount(); n != 1 {
			t.Fatalf("%d sessions before the deadline", n)
		}
		time.Sleep(10 * time.Minute) // heartbeats keep the second session alive
		if n := h.handshakeCount(); n != 2 {
			t.Errorf("%d sessions", n)
		}
		if d := time.Since(time.Unix(w.loop.LastContactUnix(), 0)); d > 11*time.Second {
			t.Errorf("last contact %s ago", d)
		}
	})
}

// Time spent on a slow local disk does not count toward the idle timeout.
func TestSlowStepDoesNotTimeOut(t *testing.T) {
	slow := func(_ *config, a *agent) { a.feedDelay = time.Minute }
	withLoop(t, &hub{}, slow, func(t *testing.T, w *fixture) {
		time.Sleep(10 * time.Minute)
		if n := w.hub.handshakeCount(); n != 1 {
			t.Errorf("%d sessions", n)
		}
	})
}

// A pact that differs from the accepted one is excluded while the others run. It joins
// automatically once the documents match.
func TestPactWithDifferentDocumentIsExcluded(t *testing.T) {
	var log bytes.Buffer
	var fixed atomic.Bool
	prepare := func(c *config, a *agent) {
		a.fill(helpdesk, 1)
		a.fill(bugs, 1)
		c.Log = slog.New(slog.NewTextHandler(&log, nil))
		c.CheckDocument = func(p wire.PactState) error {
			if p.Pact == helpdesk && !fixed.Load() {
				return errors.New("the hub has version 4, this site accepted version 3")
			}
			return nil
		}
	}
	withLoop(t, &hub{}, prepare, func(t *testing.T, w *fixture) {
		time.Sleep(3 * time.Minute)
		synctest.Wait()
		if got := w.hub.sent(); !slices.Equal(got, []string{"bugs 0<1-1"}) || w.hub.handshakeCount() < 3 {
			t.Fatalf("sent %q, %d handshakes", got, w.hub.handshakeCount())
		}
		s := w.loop.Status()
		if at := s.Pacts[helpdesk]; !s.Connected || at.Refused != "pact.version: the hub has version 4, this site accepted version 3" {
			t.Errorf("status %+v", s)
		}
		if handshakes := eventsOf[event.Handshake](w.agent); len(handshakes) != 1 || handshakes[0].Pact != bugs {
			t.Errorf("the core received %+v", handshakes)
		}
		if text := log.String(); strings.Count(text, "level=ERROR") != 1 || !strings.Contains(text, "version 4") {
			t.Errorf("log:\n%s", text)
		}
		fixed.Store(true)
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if n := w.waiting(); n != 0 || w.loop.Status().Pacts[helpdesk].Refused != "" {
			t.Errorf("%d ops wait, status %+v", n, w.loop.Status())
		}
	})
}

func TestAllPactsRefused(t *testing.T) {
	var member atomic.Bool
	h := &hub{onHandshake: func(w *wire.HandshakeResponse) error {
		for i := range w.Pacts {
			if !member.Load() {
				w.Pacts[i].Refused = wire.ReasonPactNotMember
			}
		}
		return nil
	}}
	fill := func(_ *config, a *agent) { a.fill(helpdesk, 1) }
	withLoop(t, h, fill, func(t *testing.T, w *fixture) {
		time.Sleep(5 * time.Minute)
		synctest.Wait()
		s := w.loop.Status()
		const want = "none of this agent's pacts can run: bugs: pact.not_member: This site is not a member of the pact.; helpdesk: pact.not_member"
		if s.Connected || !s.AllRefused || !strings.Contains(s.Problem, want) || s.Pacts[bugs].Refused == "" {
			t.Errorf("status %+v", s)
		}
		if n := h.handshakeCount(); n < 250 || n > 320 || len(eventsOf[event.Handshake](w.agent)) != 0 {
			t.Errorf("%d handshakes in 5 minutes", n)
		}
		member.Store(true)
		time.Sleep(1500 * time.Millisecond)
		synctest.Wait()
		if n := w.waiting(); n != 0 || !w.loop.Status().Connected {
			t.Errorf("%d ops wait, status %+v", n, w.loop.Status())
		}
	})
}

// A local failure ends the loop, because reconnecting would not help.
func TestEngineFailureEndsLoop(t *testing.T) {
	broken := errors.New("the disk is full")
	withLoop(t, &hub{}, nil, func(t *testing.T, w *fixture) {
		w.mu.Lock()
		w.fail = broken
		w.mu.Unlock()
		time.Sleep(11 * time.Second)
		synctest.Wait()
		if err := <-w.failed; !errors.Is(err, broken) {
			t.Errorf("Run returned %v", err)
		}
		w.failed <- nil
	})
}

func TestStatusIsACopy(t *testing.T) {
	withLoop(t, &hub{}, nil, func(t *testing.T, w *fixture) {
		clear(w.loop.Status().Pacts)
		if n := len(w.loop.Status().Pacts); n != 2 {
			t.Errorf("%d pacts left", n)
		}
	})
}
