package uplink_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/proto/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	helpdesk = crdt.Pact("helpdesk")
	bugs     = crdt.Pact("bugs")
)

// hub is a scripted wire.Server. By default it accepts every handshake, applies every batch, and
// sends heartbeats on feeds.
type hub struct {
	onHandshake func(*wire.HandshakeResponse) error
	publish     func(context.Context, wire.PublishStream) error
	subscribe   func(context.Context, crdt.Pact, crdt.Position, wire.FeedStream) error
	onReseed    func(context.Context, wire.ReseedStream) error
	versions    []wire.Version // the answer to History, and to AsOf if not nil

	mu         sync.Mutex
	handshakes []time.Time
	batches    []wire.Batch
	arrivals   []time.Time // arrival time of each batch
}

func (h *hub) Handshake(_ context.Context, request wire.HandshakeRequest) (wire.HandshakeResponse, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.handshakes = append(h.handshakes, time.Now())
	w := wire.HandshakeResponse{Protocol: wire.Protocol, Hub: strings.Repeat("a", 32), Epoch: 1, TimeMillis: 1000}
	for _, p := range request.Pacts {
		w.Pacts = append(w.Pacts, wire.PactState{Pact: p, Document: []byte("as accepted")})
	}
	if h.onHandshake != nil {
		return w, h.onHandshake(&w)
	}
	return w, nil
}

func (h *hub) Publish(ctx context.Context, s wire.PublishStream) error {
	if h.publish != nil {
		return h.publish(ctx, s)
	}
	return h.serve(s, applied)
}

// serve responds to every batch of s with the result of answer.
func (h *hub) serve(s wire.PublishStream, answer func(wire.Batch) wire.BatchResult) error {
	for {
		b, err := h.receive(s)
		if err != nil {
			return err
		}
		if err := s.Send(answer(b)); err != nil {
			return err
		}
	}
}

func (h *hub) receive(s wire.PublishStream) (wire.Batch, error) {
	b, err := s.Recv()
	if err == nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.batches, h.arrivals = append(h.batches, b), append(h.arrivals, time.Now())
	}
	return b, err
}

func (h *hub) Reseed(ctx context.Context, s wire.ReseedStream) error {
	if h.onReseed != nil {
		return h.onReseed(ctx, s)
	}
	return wire.Errorf(wire.ReasonHubReadonly, "no reseed expected")
}

func (h *hub) History(_ context.Context, span wire.HistoryQuery) (wire.HistoryPage, error) {
	return wire.HistoryPage{Versions: h.versions, Next: span.After + 1}, nil
}

func (h *hub) AsOf(_ context.Context, at wire.AsOfQuery) (wire.AsOfPage, error) {
	if h.versions != nil {
		return wire.AsOfPage{Versions: h.versions}, nil
	}
	return wire.AsOfPage{}, wire.Errorf(wire.ReasonHistoryOutOfRange, "at %d", at.Millis)
}

func (h *hub) Subscribe(ctx context.Context, p crdt.Pact, from crdt.Position, s wire.FeedStream) error {
	if h.subscribe != nil {
		return h.subscribe(ctx, p, from, s)
	}
	return heartbeat(ctx, s, wire.FeedBatch{Cursor: crdt.Position{Epoch: 1}})
}

// heartbeat sends batch every 10 s.
func heartbeat(ctx context.Context, s wire.FeedStream, batch wire.FeedBatch) error {
	for {
		if err := s.Send(batch); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(10 * time.Second):
		}
	}
}

// sent describes each received batch as "pact after<first-last", using sequence numbers: "bugs
// 2<3-4" has the ops 3 and 4, and names op 2 as their predecessor.
func (h *hub) sent() (out []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, b := range h.batches {
		out = append(out, fmt.Sprintf("%s %d<%d-%d", b.Pact, b.After.Seq, b.Ops[0].Seq, b.Ops[len(b.Ops)-1].Seq))
	}
	return out
}

func (h *hub) handshakeCount() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.handshakes)
}

func results(b wire.Batch, r wire.OpResult) wire.BatchResult {
	out := wire.BatchResult{Batch: b.ID, TimeMillis: 1000}
	for range b.Ops {
		out.Results = append(out.Results, r)
	}
	return out
}

func applied(b wire.Batch) wire.BatchResult {
	return results(b, wire.OpResult{Outcome: wire.OutcomeApplied, Offset: 1})
}

func gap(b wire.Batch) wire.BatchResult {
	return results(b, wire.OpResult{Outcome: wire.OutcomeGap, Reason: wire.ReasonSeqGap})
}

func deferBatch(b wire.Batch, reason wire.Reason, wait time.Duration) wire.BatchResult {
	r := results(b, wire.OpResult{Outcome: wire.OutcomeRetry, Reason: reason})
	r.RetryAfter = wait
	return r
}

// agent fakes the engine, core and store. It has an outbox per pact, drops ops when they are
// acknowledged, and requests rewinds as the core does.
type agent struct {
	loop *uplink.Loop
	fail error // returned by Step
	keys *keyring.Keyring

	mu           sync.Mutex
	outboxes     map[crdt.Pact][]crdt.Op
	acked        map[opKey]bool
	events       []event.Event
	feedDelay    time.Duration // duration of a FeedBatch step
	pendingCount int           // calls of Pending for helpdesk
	reseeds      map[crdt.Pact][]feed.ReseedPart
}

// opKey identifies an op across outboxes.
type opKey struct {
	pact crdt.Pact
	id   crdt.OpID
}

// opsPerBatch is the most ops that Pending returns at once.
const opsPerBatch = 2

// config is the configuration that a test may modify.
type config = uplink.Config

// put adds n ops to an outbox and signals the loop.
func (a *agent) put(pact crdt.Pact, n int) {
	a.fill(pact, n)
	a.loop.Publish(effect.Publish{Pact: pact})
}

func (a *agent) fill(pact crdt.Pact, n int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for range n {
		op := crdttest.Op(crdt.StampOf(1000, uint16(len(a.outboxes[pact]))), "acme", crdt.Seq(len(a.outboxes[pact])+1), "hello")
		op.Key.Pact = pact
		a.outboxes[pact] = append(a.outboxes[pact], op)
	}
}

func (a *agent) StepAll(builds ...func(int64) event.Event) error {
	for _, build := range builds {
		if err := a.Step(build); err != nil {
			return err
		}
	}
	return nil
}

func (a *agent) Step(build func(int64) event.Event) error {
	ev := build(time.Now().UnixMilli())
	if _, ev := ev.(event.FeedBatch); ev {
		time.Sleep(a.feedDelay)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fail != nil {
		return a.fail
	}
	a.events = append(a.events, ev)
	switch e := ev.(type) {
	case event.ReseedAcked:
		a.reseeds[e.Pact] = a.reseeds[e.Pact][1:]
	case event.Handshake:
		a.loop.Publish(effect.Publish{Pact: e.Pact, Rewind: true})
	case event.Acked:
		for _, r := range e.Results {
			if r.Outcome == event.OutcomeApplied || r.Outcome == event.OutcomeRefused {
				a.acked[opKey{e.Pact, r.Op}] = true
			} else {
				a.loop.Publish(effect.Publish{Pact: e.Pact, Rewind: true})
			}
		}
	}
	return nil
}

func (a *agent) Verify(p crdt.Pact, r *crdt.Register) error { return a.keys.Verify(p, &r.Op) }

func (a *agent) Incarnation() (uint64, error) { return 1, nil }

func (a *agent) FeedCursor(crdt.Pact) (crdt.Position, error) {
	return crdt.Position{Epoch: 1, Offset: 7}, nil
}

func (a *agent) Pending(pact crdt.Pact, from uint64, _, _ int) (after crdt.OpID, ops []crdt.Op, next uint64, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if pact == helpdesk {
		a.pendingCount++
	}
	for i, op := range a.outboxes[pact] {
		if at := uint64(i + 1); at < from || a.acked[opKey{pact, op.ID()}] {
			continue
		} else if next = at + 1; len(ops) == 0 && i > 0 {
			after = a.outboxes[pact][i-1].ID()
		}
		if ops = append(ops, op); len(ops) == opsPerBatch {
			break
		}
	}
	return after, ops, next, nil
}

func (a *agent) NextReseed(pact crdt.Pact) (feed.ReseedPart, bool, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	parts := a.reseeds[pact]
	if len(parts) == 0 {
		return feed.ReseedPart{}, false, nil
	}
	return parts[0], true, nil
}

// pendingCalls returns how often the loop requested ops of helpdesk.
func (a *agent) pendingCalls() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.pendingCount
}

// waiting returns the number of unacknowledged ops.
func (a *agent) waiting() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	n := -len(a.acked)
	for _, box := range a.outboxes {
		n += len(box)
	}
	return n
}

func eventsOf[E event.Event](a *agent) (out []E) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, e := range a.events {
		if e, ok := e.(E); ok {
			out = append(out, e)
		}
	}
	return out
}

// fixture is one agent's uplink and the hub that it dials.
type fixture struct {
	*agent
	hub    *hub
	dialed []string
	failed chan error // receives the result of Run
	stop   context.CancelFunc
}

// withLoop runs test with a running loop in virtual time.
func withLoop(t *testing.T, h *hub, prepare func(*config, *agent), test func(t *testing.T, w *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{
			agent:  &agent{outboxes: map[crdt.Pact][]crdt.Op{}, acked: map[opKey]bool{}},
			hub:    h,
			failed: make(chan error, 1),
		}
		listener := bufconn.Listen(1 << 20)
		server := grpc.NewServer(wire.ServerOptions()...)
		wire.RegisterServer(server, h)
		served := make(chan error, 1)
		go func() { served <- server.Serve(listener) }()
		config := uplink.Config{
			Addresses: []string{"one", "two"}, Pacts: []crdt.Pact{helpdesk, bugs}, Software: "test",
			Engine: w, Store: w, Now: time.Now, Log: slog.New(slog.DiscardHandler),
			CheckDocument: func(wire.PactState) error { return nil },
			Dial: func(address string) (*grpc.ClientConn, error) {
				w.dialed = append(w.dialed, address)
				return grpc.NewClient("passthrough:///"+address, append(wire.DialOptions(),
					grpc.WithTransportCredentials(insecure.NewCredentials()),
					grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return listener.Dial() }))...)
			},
		}
		if prepare != nil {
			prepare(&config, w.agent)
		}
		w.loop = uplink.New(config)
		ctx, cancel := context.WithCancel(t.Context())
		w.stop = cancel
		go func() { w.failed <- w.loop.Run(ctx) }()
		synctest.Wait()
		test(t, w)
		cancel()
		if err := <-w.failed; err != nil {
			t.Errorf("a stopped loop returned %v", err)
		}
		server.Stop()
		if err := <-served; err != nil && !errors.Is(err, grpc.ErrServerStopped) {
			t.Error(err)
		}
	})
}

// eof converts io.EOF to nil, as a hub does when the agent closes the stream.
func eof(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
