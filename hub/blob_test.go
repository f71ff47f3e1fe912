//go:build integration

package hub_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

func withFiles() []*pact.Pact {
	p := tickets()
	p[0].Fields = append([]pact.Field{{Name: "files", Type: pact.TypeAttachments, Withdraw: true}}, p[0].Fields...)
	return p
}

// entry publishes the entry of an attachment of globex, and returns its content's
// name.
func entry(t *testing.T, c *hubtest.Cluster, seq crdt.Seq, deleted bool) wire.BlobRef {
	t.Helper()
	b := wire.Batch{ID: 1, Pact: "tickets", Epoch: epochOf(c)}
	if seq > 1 {
		b.After = crdt.OpID{Author: author(globex), Seq: seq - 1}
	}
	for i, field := range []crdt.Field{pact.FieldEntry, crdt.FieldLifecycle} {
		o := op(globex, seq+crdt.Seq(i), field)
		o.Key.Type, o.Key.Record = "ticket.files", crdt.RecordID{1, byte(seq)}
		if o.Value = crdt.Plain(value.Text("opaque to the hub")); field == crdt.FieldLifecycle {
			o.Value = crdt.Plain(crdt.Lifecycle{Deleted: deleted}.Value())
		}
		b.Ops = append(b.Ops, o)
	}
	result, err := publishOnce(t.Context(), c.Client(c.Leader(), globex), b)
	if err != nil || result.Results[1].Outcome != wire.OutcomeApplied {
		t.Fatalf("%+v, %v", result, err)
	}
	return wire.BlobRef{Pact: "tickets", Type: "ticket.files", Record: crdt.RecordID{1, byte(seq)}, Sum: [32]byte{7}}
}

func blobs(c *hubtest.Cluster, n *hubtest.Node, who identity.Agent) *wire.BlobClient {
	return wire.NewBlobClient(c.Dial(n, who))
}

// serve answers wants of an agent until the test ends; it returns once the hub has
// heard of the agent.
func serve(t *testing.T, client *wire.BlobClient, answer func(context.Context, wire.BlobRequest) error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	heard := make(chan struct{}, 100)
	go func() {
		_ = client.WatchRequests(ctx, func(w wire.BlobRequest) {
			if heard <- struct{}{}; w.ID != 0 {
				go func() { _ = answer(ctx, w) }()
			}
		})
	}()
	<-heard
}

// A content goes from the agent that has it to a member that asks, whole and from
// any place on, through a hub that keeps nothing of it.
func TestContentPasses(t *testing.T) {
	c := hubtest.Start(t, 1, withFiles(), nil)
	n := c.Leader()
	live, dead := entry(t, c, 1, false), entry(t, c, 3, true)
	large := bytes.Repeat([]byte("0123456789"), 300_000)
	source := blobs(c, n, globex)
	serve(t, source, func(ctx context.Context, w wire.BlobRequest) error {
		if w.Blob != live || w.Site != "acme" {
			t.Errorf("asked for %+v", w)
		}
		return source.Put(ctx, w.ID, bytes.NewReader(large[w.From:]))
	})
	client := blobs(c, n, acme)
	for _, from := range []int{0, 1_234_567, len(large)} {
		var got bytes.Buffer
		if err := client.Get(t.Context(), live, int64(from), &got); err != nil || !bytes.Equal(got.Bytes(), large[from:]) {
			t.Errorf("from %d: %d bytes, %v", from, got.Len(), err)
		}
	}
	if n := gauge(t, n.Hub(), "entente_hub_attachment_bytes_total"); int(n) != 2*len(large)-1_234_567 {
		t.Errorf("%v bytes counted", n)
	}
	other1, other2, other3 := live, live, live
	other1.Record[5], other2.Type, other3.Pact = 9, "ticket", "secrets"
	for name, ask := range map[string]struct {
		who  identity.Agent
		what wire.BlobRef
		want wire.Reason
	}{
		"no member":     {other, live, wire.ReasonPactNotMember},
		"deleted entry": {acme, dead, wire.ReasonBlobUnknown},
		"no entry":      {acme, other1, wire.ReasonBlobUnknown},
		"no log":        {acme, other2, wire.ReasonBlobUnknown},
		"no pact":       {acme, other3, wire.ReasonPactUnknown},
		"itself":        {globex, live, wire.ReasonBlobUnavailable},
	} {
		if err := blobs(c, n, ask.who).Get(t.Context(), ask.what, 0, io.Discard); wire.ReasonOf(err) != ask.want {
			t.Errorf("%s: %v, want %s", name, err, ask.want)
		}
	}
}

// Whatever goes wrong at the sender's end, the receiver hears of it, and never
// takes a part for the whole.
func TestContentBreaksOff(t *testing.T) {
	c := hubtest.Start(t, 1, withFiles(), nil)
	n := c.Leader()
	live := entry(t, c, 1, false)
	client := blobs(c, n, acme)
	if err := client.Get(t.Context(), live, 0, io.Discard); wire.ReasonOf(err) != wire.ReasonBlobUnavailable {
		t.Errorf("nobody is connected: %v", err)
	}
	source, thief := blobs(c, n, globex), blobs(c, n, acme)
	// The source breaks off once something has arrived: sooner, the hub might never hear of it.
	rest, cut := io.Pipe()
	half := func() io.Reader {
		return io.MultiReader(strings.NewReader(strings.Repeat("x", 100_000)), rest)
	}
	answers := []struct {
		name   string
		answer func(context.Context, wire.BlobRequest) error
		want   wire.Reason
	}{
		{"the source breaks off", func(ctx context.Context, w wire.BlobRequest) error { return source.Put(ctx, w.ID, half()) }, wire.ReasonBlobInterrupted},
		{"the system has it no more", func(ctx context.Context, w wire.BlobRequest) error {
			return source.Refuse(ctx, w.ID, wire.ReasonBlobGone)
		}, wire.ReasonBlobGone},
		{"somebody else answers first", func(ctx context.Context, w wire.BlobRequest) error {
			if err := thief.Put(ctx, w.ID, strings.NewReader("forged")); wire.ReasonOf(err) != wire.ReasonBlobUnknown {
				t.Errorf("a want of another agent: %v", err)
			}
			return source.Refuse(ctx, w.ID, wire.ReasonBlobUnknown)
		}, wire.ReasonBlobUnknown},
	}
	turn := make(chan func(context.Context, wire.BlobRequest) error, 1)
	serve(t, source, func(ctx context.Context, w wire.BlobRequest) error { return (<-turn)(ctx, w) })
	for _, a := range answers {
		turn <- a.answer
		if err := client.Get(t.Context(), live, 0, breaker{cut}); wire.ReasonOf(err) != a.want {
			t.Errorf("%s: %v, want %s", a.name, err, a.want)
		}
	}
	// A receiver that goes away stops the sender.
	ended := make(chan error, 1)
	turn <- func(ctx context.Context, w wire.BlobRequest) error {
		err := source.Put(ctx, w.ID, zeros{})
		ended <- err
		return err
	}
	if err := client.Get(t.Context(), live, 0, &full{left: 1 << 20}); !errors.Is(err, errFull) {
		t.Errorf("a receiver without room: %v", err)
	}
	select {
	case err := <-ended:
		if wire.ReasonOf(err) != wire.ReasonBlobInterrupted {
			t.Errorf("the sender hears %v", err)
		}
	case <-time.After(hubtest.Timeout):
		t.Error("the sender goes on without a receiver")
	}
}

// breaker breaks a pipe when it is written to.
type breaker struct{ pipe *io.PipeWriter }

func (b breaker) Write(p []byte) (int, error) {
	return len(p), b.pipe.CloseWithError(io.ErrUnexpectedEOF)
}

var errFull = errors.New("full")

type full struct{ left int }

func (f *full) Write(p []byte) (int, error) {
	if f.left -= len(p); f.left < 0 {
		return 0, errFull
	}
	return len(p), nil
}

// Agents at any nodes meet at the leader.
func TestContentMeetsAtTheLeader(t *testing.T) {
	c := hubtest.StartStable(t, 3, withFiles(), nil)
	leader := c.Leader()
	for _, n := range c.Nodes() {
		if n == leader {
			continue
		}
		hubtest.Eventually(t, "a follower that knows who leads", func() bool {
			err := blobs(c, n, acme).WatchRequests(t.Context(), func(wire.BlobRequest) {})
			var e *wire.Error
			return errors.As(err, &e) && e.Reason == wire.ReasonLeaderMoved && e.Leader == leader.Address()
		})
	}
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { return len(b), nil }
