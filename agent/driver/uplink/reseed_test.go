package uplink_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/proto/wire"
)

// partsOf splits a reseed of n registers of helpdesk into parts of two. The last part ends the
// reseed.
func partsOf(n int) (parts []feed.ReseedPart) {
	for from := 0; from < n; from += 2 {
		part := feed.ReseedPart{Next: []byte{byte(from + 2)}}
		for i := from; i < min(from+2, n); i++ {
			op := crdttest.Op(crdt.StampOf(1000, uint16(i)), "acme", crdt.Seq(i+1), "held")
			op.Key.Pact = helpdesk
			part.Registers = append(part.Registers, crdt.NewRegister(op, crdt.Position{Epoch: 7, Offset: crdt.Offset(i + 1)}))
		}
		parts = append(parts, part)
	}
	parts[0].OldLineage = crdt.Lineage{{Child: 7, Parent: 6, At: 3}}
	last := &parts[len(parts)-1]
	last.End, last.Covered = true, []crdt.Position{{Epoch: 7, Offset: crdt.Offset(n)}}
	return parts
}

// withReseed prepares an agent that has n registers to upload.
func withReseed(n int) func(*config, *agent) {
	return func(_ *config, a *agent) { a.reseeds = map[crdt.Pact][]feed.ReseedPart{helpdesk: partsOf(n)} }
}

// received records the parts that a scripted hub receives, in order.
type received struct {
	mu  sync.Mutex
	all []wire.ReseedBatch
}

func (r *received) parts() []wire.ReseedBatch {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.all)
}

// add records o and returns the number of parts so far.
func (r *received) add(o wire.ReseedBatch) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = append(r.all, o)
	return len(r.all)
}

// serve returns a handler that responds to each part with the result of answer.
func (r *received) serve(answer func(o wire.ReseedBatch, turn int) wire.BatchResult) func(context.Context, wire.ReseedStream) error {
	return func(_ context.Context, s wire.ReseedStream) error {
		for {
			o, err := s.Recv()
			if err != nil {
				return eof(err)
			}
			if err := s.Send(answer(o, r.add(o))); err != nil {
				return err
			}
		}
	}
}

// answer returns the same result for every register and for the end marker.
func answer(o wire.ReseedBatch, one wire.OpResult) wire.BatchResult {
	out := wire.BatchResult{Batch: o.ID, TimeMillis: 1000}
	n := len(o.Registers)
	if o.End != nil {
		n++
	}
	out.Results = slices.Repeat([]wire.OpResult{one}, n)
	return out
}

var accepted = wire.OpResult{Outcome: wire.OutcomeApplied, Offset: 1}

func deferred(reason wire.Reason) wire.OpResult {
	return wire.OpResult{Outcome: wire.OutcomeRetry, Reason: reason}
}

// Each part is sent after the previous result is stored, with its origins and lineage unchanged.
// The feed is read only after the last part.
func TestReseedPrecedesTheFeed(t *testing.T) {
	var r received
	h := &hub{}
	h.onReseed = r.serve(func(o wire.ReseedBatch, _ int) wire.BatchResult { return answer(o, accepted) })
	var early atomic.Bool
	h.subscribe = func(ctx context.Context, pact crdt.Pact, _ crdt.Position, s wire.FeedStream) error {
		if pact == helpdesk && len(r.parts()) < 3 {
			early.Store(true)
		}
		return heartbeat(ctx, s, wire.FeedBatch{Cursor: crdt.Position{Epoch: 1}})
	}
	withLoop(t, h, withReseed(5), func(t *testing.T, w *fixture) {
		if len(r.parts()) != 3 || early.Load() {
			t.Fatalf("%d parts, feed read before the end: %v", len(r.parts()), early.Load())
		}
		for i, o := range r.parts() {
			if o.Pact != helpdesk || o.Epoch != 1 || (len(o.Lineage) > 0) != (i == 0) || (o.End != nil) != (i == 2) {
				t.Errorf("part %d: %+v", i, o)
			}
			if first := o.Registers[0]; first.Origin != (crdt.Position{Epoch: 7, Offset: crdt.Offset(2*i + 1)}) || !first.ReadAt.IsZero() {
				t.Errorf("part %d begins with a register with origin %s", i, first.Origin)
			}
		}
		if cursors := r.parts()[2].End.Cursors; len(cursors) != 1 || cursors[0] != (crdt.Position{Epoch: 7, Offset: 5}) {
			t.Errorf("the end marker has cursors %v", cursors)
		}
		var count int
		events := eventsOf[event.ReseedAcked](w.agent)
		for _, e := range events {
			count += e.Accepted
		}
		if len(events) != 3 || count != 5 || !events[2].Done || events[0].Done || events[2].Epoch != 1 {
			t.Errorf("the core received %+v", events)
		}
	})
}

// A deferred part is sent again, no sooner than the hub requested. Meanwhile the status shows the
// reason.
func TestDeferredReseedIsRetried(t *testing.T) {
	for _, reason := range []wire.Reason{wire.ReasonMemberOutdated, wire.ReasonHubDiskLow, wire.ReasonQuotaBytes, "unknown.reason"} {
		t.Run(string(reason), func(t *testing.T) {
			var r received
			h := &hub{onReseed: r.serve(func(o wire.ReseedBatch, turn int) wire.BatchResult {
				if turn > 1 {
					return answer(o, accepted)
				}
				out := answer(o, deferred(reason))
				out.RetryAfter = 20 * time.Second
				return out
			})}
			withLoop(t, h, withReseed(1), func(t *testing.T, w *fixture) {
				if at := w.loop.Status().Pacts[helpdesk]; at.Delayed != reason {
					t.Errorf("the status is %q", at.Delayed)
				}
				time.Sleep(19 * time.Second)
				synctest.Wait()
				if n := len(r.parts()); n != 1 {
					t.Fatalf("%d parts before the requested delay", n)
				}
				time.Sleep(2 * time.Second)
				synctest.Wait()
				if len(r.parts()) != 2 || r.parts()[0].Registers[0].Op.ID() != r.parts()[1].Registers[0].Op.ID() || h.handshakeCount() != 1 {
					t.Fatalf("%d parts in %d sessions", len(r.parts()), h.handshakeCount())
				}
				if at := w.loop.Status().Pacts[helpdesk]; at.Delayed != "" {
					t.Errorf("after the retry, Delayed = %q", at.Delayed)
				}
			})
		})
	}
}

// A refused register is counted and does not affect the others.
func TestReseedCountsRefusedRegisters(t *testing.T) {
	var r received
	h := &hub{onReseed: r.serve(func(o wire.ReseedBatch, turn int) wire.BatchResult {
		out := answer(o, accepted)
		if turn == 1 {
			out.Results[1] = wire.OpResult{Outcome: wire.OutcomeRefused, Reason: wire.ReasonAuthorForged}
		}
		return out
	})}
	withLoop(t, h, withReseed(3), func(t *testing.T, w *fixture) {
		events := eventsOf[event.ReseedAcked](w.agent)
		if len(events) != 2 || events[0].Accepted != 1 || events[0].Refused != 1 || events[1].Accepted != 1 || !events[1].Done {
			t.Errorf("the core received %+v", events)
		}
	})
}

// After these results, the core gets no event, the status shows the problem, and the agent starts a
// new session.
func TestReseedErrorEndsTheSession(t *testing.T) {
	refusedEnd := func(o wire.ReseedBatch) wire.BatchResult {
		out := answer(o, accepted)
		out.Results[len(out.Results)-1] = wire.OpResult{Outcome: wire.OutcomeRefused, Reason: wire.ReasonAuthorForged}
		return out
	}
	moved := func(o wire.ReseedBatch) wire.BatchResult {
		out := answer(o, deferred(wire.ReasonLeaderMoved))
		out.Leader = "three"
		return out
	}
	for name, tc := range map[string]struct {
		answer func(wire.ReseedBatch) wire.BatchResult
		want   string // substring of Status.Problem
		dialed string // the node dialed next
	}{
		"another epoch":  {func(o wire.ReseedBatch) wire.BatchResult { return answer(o, deferred(wire.ReasonEpochChanged)) }, "changed", "two"},
		"another leader": {moved, "another node is the leader", "three"},
		"a forged end":   {refusedEnd, "the hub refused the end marker: author.forged", "two"},
		"of another part": {func(o wire.ReseedBatch) wire.BatchResult {
			o.ID += 7
			return answer(o, accepted)
		}, "answered part 8 with", "two"},
		"too few results": {func(o wire.ReseedBatch) wire.BatchResult {
			out := answer(o, accepted)
			out.Results = out.Results[1:]
			return out
		}, "with 1 results, want part 1 with 2", "two"},
	} {
		t.Run(name, func(t *testing.T) {
			var r received
			h := &hub{onReseed: r.serve(func(o wire.ReseedBatch, turn int) wire.BatchResult {
				if turn > 1 {
					return answer(o, accepted)
				}
				return tc.answer(o)
			})}
			withLoop(t, h, withReseed(1), func(t *testing.T, w *fixture) {
				if s := w.loop.Status(); s.Connected || !strings.Contains(s.Problem, tc.want) {
					t.Errorf("status %+v, want %q", s, tc.want)
				}
				if events := eventsOf[event.ReseedAcked](w.agent); len(events) != 0 {
					t.Errorf("the core received %+v", events)
				}
				time.Sleep(time.Minute)
				synctest.Wait()
				if len(r.parts()) != 2 || !w.loop.Status().Connected || len(w.dialed) < 2 || w.dialed[1] != tc.dialed {
					t.Errorf("%d parts, dialed %v, %+v", len(r.parts()), w.dialed, w.loop.Status())
				}
			})
		})
	}
}

// The session ends if the hub never responds to a part.
func TestReseedTimesOut(t *testing.T) {
	h := &hub{onReseed: func(ctx context.Context, s wire.ReseedStream) error {
		if _, err := s.Recv(); err != nil {
			return err
		}
		<-ctx.Done()
		return ctx.Err()
	}}
	withLoop(t, h, withReseed(1), func(t *testing.T, w *fixture) {
		time.Sleep(29 * time.Second)
		synctest.Wait()
		if n := h.handshakeCount(); n != 1 {
			t.Fatalf("%d sessions in the first half minute", n)
		}
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if n := h.handshakeCount(); n != 2 {
			t.Errorf("%d sessions after half a minute of silence", n)
		}
	})
}

// An oversized register is not sent, and the status shows why.
func TestReseedRejectsOversizedRegister(t *testing.T) {
	var r received
	h := &hub{onReseed: r.serve(func(o wire.ReseedBatch, _ int) wire.BatchResult { return answer(o, accepted) })}
	prepare := func(_ *config, a *agent) {
		part := partsOf(1)[0]
		part.Registers[0].Op.Value = make([]byte, crdt.ValueBytesMax+1)
		a.reseeds = map[crdt.Pact][]feed.ReseedPart{helpdesk: {part}}
	}
	withLoop(t, h, prepare, func(t *testing.T, w *fixture) {
		if s := w.loop.Status(); !strings.Contains(s.Problem, string(wire.ReasonOpOversize)) || len(r.parts()) != 0 {
			t.Errorf("%d parts were sent, the status is %q", len(r.parts()), s.Problem)
		}
	})
}
