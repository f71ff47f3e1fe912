package uplink_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/proto/wire"
)

func wantSent(t *testing.T, w *fixture, want ...string) {
	t.Helper()
	if got := w.hub.sent(); !slices.Equal(got, want) {
		t.Errorf("sent %q, want %q; %+v", got, want, w.loop.Status())
	}
	if n := w.waiting(); n != 0 {
		t.Errorf("%d ops are unacknowledged", n)
	}
}

func TestBatchesAreSentInOrder(t *testing.T) {
	withLoop(t, &hub{}, nil, func(t *testing.T, w *fixture) {
		w.put(helpdesk, 5)
		synctest.Wait()
		w.put(bugs, 1)
		synctest.Wait()
		w.put(helpdesk, 1)
		synctest.Wait()
		wantSent(t, w, "helpdesk 0<1-2", "helpdesk 2<3-4", "helpdesk 4<5-5", "bugs 0<1-1", "helpdesk 5<6-6")
		for _, e := range eventsOf[event.Acked](w.agent) {
			if e.Epoch != 1 || e.HubMillis != 1000 || e.NowMillis == 0 {
				t.Errorf("the core received %+v", e)
			}
		}
	})
}

func TestOutcomesReachTheCore(t *testing.T) {
	for from, want := range map[wire.Outcome]event.Outcome{
		wire.OutcomeApplied: event.OutcomeApplied, wire.OutcomeRefused: event.OutcomeRefused,
		wire.OutcomeRetry: event.OutcomeRetry, wire.OutcomeGap: event.OutcomeGap,
	} {
		if event.Outcome(from) != want {
			t.Errorf("outcome %d of the wire is %d, want %d", from, event.Outcome(from), want)
		}
	}
}

// The batches in flight are limited to the protocol's window.
func TestBatchesInFlightAreLimited(t *testing.T) {
	var answer chan struct{}
	h := &hub{}
	h.publish = func(ctx context.Context, s wire.PublishStream) error {
		return h.serve(s, func(b wire.Batch) wire.BatchResult {
			select {
			case <-answer:
			case <-ctx.Done():
			}
			return applied(b)
		})
	}
	prepare := func(_ *config, a *agent) {
		answer = make(chan struct{})
		a.fill(helpdesk, opsPerBatch*(wire.MaxInFlight+3))
	}
	withLoop(t, h, prepare, func(t *testing.T, w *fixture) {
		if got, want := w.pendingCalls(), wire.MaxInFlight+1; got != want {
			t.Errorf("Pending was called %d times, want %d: the window plus one blocked batch", got, want)
		}
		close(answer)
		synctest.Wait()
		if w.waiting() != 0 {
			t.Errorf("%d ops are unacknowledged", w.waiting())
		}
	})
}

// After a disconnect, all unacknowledged ops are sent again.
func TestResendAfterDisconnect(t *testing.T) {
	h := &hub{}
	h.publish = func(_ context.Context, s wire.PublishStream) error {
		if h.handshakeCount() > 1 {
			return eof(h.serve(s, applied))
		}
		first, err := h.receive(s)
		if err != nil {
			return err
		}
		if _, err := h.receive(s); err != nil {
			return err
		}
		if err := s.Send(applied(first)); err != nil {
			return err
		}
		time.Sleep(time.Second) // lets the agent process the result before the stream ends
		return errors.New("the node dies")
	}
	withLoop(t, h, func(_ *config, a *agent) { a.fill(helpdesk, 4) }, func(t *testing.T, w *fixture) {
		time.Sleep(5 * time.Second)
		synctest.Wait()
		wantSent(t, w, "helpdesk 0<1-2", "helpdesk 2<3-4", "helpdesk 2<3-4")
		if n := h.handshakeCount(); n != 2 {
			t.Errorf("%d handshakes, want one per session", n)
		}
	})
}

// A gap causes one rewind, regardless of the results of later batches in flight.
func TestGapRewindsOnce(t *testing.T) {
	h := &hub{}
	h.publish = func(_ context.Context, s wire.PublishStream) error {
		var first []wire.Batch
		for range 3 {
			b, err := h.receive(s)
			if err != nil {
				return err
			}
			first = append(first, b)
		}
		for _, b := range first {
			if err := s.Send(gap(b)); err != nil {
				return err
			}
		}
		return eof(h.serve(s, applied))
	}
	withLoop(t, h, func(_ *config, a *agent) { a.fill(helpdesk, 6) }, func(t *testing.T, w *fixture) {
		time.Sleep(time.Second)
		synctest.Wait()
		wantSent(t, w, "helpdesk 0<1-2", "helpdesk 2<3-4", "helpdesk 4<5-6",
			"helpdesk 0<1-2", "helpdesk 2<3-4", "helpdesk 4<5-6")
		gaps := 0
		for _, e := range eventsOf[event.Acked](w.agent) {
			if e.Results[0].Outcome == event.OutcomeGap {
				gaps++
			}
		}
		if gaps != 1 {
			t.Errorf("the core received %d gaps, want only the first", gaps)
		}
	})
}

// A pact whose ops are deferred waits as long as the hub requested. Other pacts continue.
func TestRetryWaits(t *testing.T) {
	h, first := &hub{}, true
	h.publish = func(_ context.Context, s wire.PublishStream) error {
		return eof(h.serve(s, func(b wire.Batch) wire.BatchResult {
			if b.Pact == helpdesk && first {
				first = false
				return deferBatch(b, wire.ReasonQuotaOps, 20*time.Second)
			}
			return applied(b)
		}))
	}
	withLoop(t, h, nil, func(t *testing.T, w *fixture) {
		w.put(helpdesk, 1)
		synctest.Wait()
		if got := w.loop.Status().Pacts[helpdesk].Delayed; got != wire.ReasonQuotaOps {
			t.Errorf("Delayed = %q", got)
		}
		w.put(bugs, 1)
		w.put(helpdesk, 1) // new ops do not shorten the wait
		time.Sleep(25 * time.Second)
		synctest.Wait()
		wantSent(t, w, "helpdesk 0<1-1", "bugs 0<1-1", "helpdesk 0<1-2")
		if d := h.arrivals[1].Sub(h.arrivals[0]); d > time.Second {
			t.Errorf("the other pact waited %s", d)
		}
		if d := h.arrivals[2].Sub(h.arrivals[0]); d < 20*time.Second || d > 21*time.Second {
			t.Errorf("sent again after %s, want the 20 s that the hub asked for", d)
		}
		if got := w.loop.Status().Pacts[helpdesk].Delayed; got != "" {
			t.Errorf("Delayed is still %q", got)
		}
	})
}

// The agent backs off from a hub that keeps deferring ops or reporting gaps without a retry time.
func TestRetryBacksOff(t *testing.T) {
	for name, answer := range map[string]func(wire.Batch) wire.BatchResult{
		"retry": func(b wire.Batch) wire.BatchResult { return deferBatch(b, wire.ReasonHubReadonly, 0) },
		"gap":   gap,
	} {
		t.Run(name, func(t *testing.T) {
			h := &hub{}
			h.publish = func(_ context.Context, s wire.PublishStream) error { return eof(h.serve(s, answer)) }
			withLoop(t, h, nil, func(t *testing.T, w *fixture) {
				w.put(helpdesk, 1)
				time.Sleep(5 * time.Minute)
				synctest.Wait()
				if n := len(h.sent()); n < 20 || n > 60 {
					t.Errorf("sent %d times in 5 minutes", n)
				}
				if n := h.handshakeCount(); n != 1 {
					t.Errorf("%d sessions, want one", n)
				}
			})
		})
	}
}

func TestLeaderMoved(t *testing.T) {
	moved := &wire.Error{Reason: wire.ReasonLeaderMoved, Leader: "three"}
	for name, script := range map[string]func(*hub){
		"an answer": func(h *hub) {
			h.publish = func(_ context.Context, s wire.PublishStream) error {
				return eof(h.serve(s, func(b wire.Batch) wire.BatchResult {
					if h.handshakeCount() > 1 {
						return applied(b)
					}
					r := deferBatch(b, wire.ReasonLeaderMoved, 0)
					r.Leader = "three"
					return r
				}))
			}
		},
		"the handshake": func(h *hub) {
			h.onHandshake = func(*wire.HandshakeResponse) error {
				if len(h.handshakes) > 1 {
					return nil
				}
				return moved
			}
		},
		"the stream": func(h *hub) {
			h.publish = func(_ context.Context, s wire.PublishStream) error {
				if h.handshakeCount() > 1 {
					return eof(h.serve(s, applied))
				}
				return moved
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := &hub{}
			script(h)
			withLoop(t, h, func(_ *config, a *agent) { a.fill(helpdesk, 1) }, func(t *testing.T, w *fixture) {
				time.Sleep(time.Second)
				synctest.Wait()
				if !slices.Equal(w.dialed, []string{"one", "three"}) || w.waiting() != 0 {
					t.Errorf("dialed %q, %d ops wait; want the leader within a second", w.dialed, w.waiting())
				}
			})
		})
	}
}

// An unanswered batch ends the session even though the feed is alive.
func TestUnansweredBatch(t *testing.T) {
	h := &hub{}
	h.publish = func(ctx context.Context, s wire.PublishStream) error {
		if h.handshakeCount() > 1 {
			return eof(h.serve(s, applied))
		}
		_, err := h.receive(s)
		<-ctx.Done()
		return err
	}
	withLoop(t, h, nil, func(t *testing.T, w *fixture) {
		time.Sleep(10 * time.Minute) // no result is outstanding, so there is no timeout
		w.put(helpdesk, 1)
		time.Sleep(29 * time.Second)
		if n := h.handshakeCount(); n != 1 {
			t.Fatalf("%d sessions before the deadline", n)
		}
		time.Sleep(3 * time.Second)
		synctest.Wait()
		wantSent(t, w, "helpdesk 0<1-1", "helpdesk 0<1-1")
	})
}

// A result that does not match its batch is discarded and ends the session.
func TestMismatchedResultIsDiscarded(t *testing.T) {
	for name, answer := range map[string]func(wire.Batch) wire.BatchResult{
		"another batch":   func(b wire.Batch) wire.BatchResult { r := applied(b); r.Batch++; return r },
		"too few results": func(b wire.Batch) wire.BatchResult { r := applied(b); r.Results = nil; return r },
	} {
		t.Run(name, func(t *testing.T) {
			h := &hub{}
			h.publish = func(_ context.Context, s wire.PublishStream) error {
				return eof(h.serve(s, func(b wire.Batch) wire.BatchResult {
					if h.handshakeCount() > 1 {
						return applied(b)
					}
					return answer(b)
				}))
			}
			withLoop(t, h, func(_ *config, a *agent) { a.fill(helpdesk, 1) }, func(t *testing.T, w *fixture) {
				time.Sleep(time.Second)
				synctest.Wait()
				wantSent(t, w, "helpdesk 0<1-1", "helpdesk 0<1-1")
				if n := len(eventsOf[event.Acked](w.agent)); n != 1 {
					t.Errorf("the core received %d results", n)
				}
			})
		})
	}
}
