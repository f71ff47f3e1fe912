//go:build servers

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
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

func withFiles() []*pact.Pact {
	p := tickets()
	p[0].Fields = append([]pact.Field{{Name: "files", Type: pact.TypeAttachments, Withdraw: true}}, p[0].Fields...)
	return p
}

// publishAttachment publishes an attachment entry as globex and returns the reference to its
// content.
func publishAttachment(t *testing.T, c *hubtest.Cluster, seq crdt.Seq, deleted bool) wire.BlobRef {
	t.Helper()
	b := wire.Batch{ID: 1, Pact: "tickets", Epoch: epochOf(c)}
	if seq > 1 {
		b.After = crdt.OpID{Author: author(globex), Seq: seq - 1}
	}
	for i, field := range []crdt.Field{pact.FieldEntry, crdt.FieldLifecycle} {
		o := op(globex, seq+crdt.Seq(i), field)
		o.Key.Type, o.Key.Record = "ticket.files", crdt.EntryID(globex.Site, crdt.RecordID{1, byte(seq)})
		if o.Value = crdt.Plain(value.Text("opaque to the hub")); field == crdt.FieldLifecycle {
			o.Value = crdt.Plain(crdt.Lifecycle{Deleted: deleted}.Value())
		}
		b.Ops = append(b.Ops, o)
	}
	result, err := publishOnce(t.Context(), c.Client(c.Leader(), globex), b)
	if err != nil || result.Results[1].Outcome != wire.OutcomeApplied {
		t.Fatalf("%+v, %v", result, err)
	}
	return wire.BlobRef{Pact: "tickets", Type: "ticket.files", Record: crdt.EntryID(globex.Site, crdt.RecordID{1, byte(seq)})}
}

func blobs(c *hubtest.Cluster, n *hubtest.Node, agent identity.Agent) *wire.BlobClient {
	return wire.NewBlobClient(c.Dial(n, agent))
}

// serveContent calls answer for each content request to an agent until the test ends. It returns
// once the hub has registered the agent.
func serveContent(t *testing.T, client *wire.BlobClient, answer func(context.Context, wire.BlobRequest) error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	registered := make(chan struct{}, 100)
	go func() {
		_ = client.WatchRequests(ctx, func(w wire.BlobRequest) {
			if registered <- struct{}{}; w.ID != 0 {
				go func() { _ = answer(ctx, w) }()
			}
		})
	}()
	<-registered
}

// The hub relays content from the agent that has it to another member, from any byte offset.
func TestContentIsRelayed(t *testing.T) {
	c := hubtest.Start(t, 1, withFiles(), nil)
	n := c.Leader()
	live, deleted := publishAttachment(t, c, 1, false), publishAttachment(t, c, 3, true)
	large := bytes.Repeat([]byte("0123456789"), 300_000)
	source := blobs(c, n, globex)
	serveContent(t, source, func(ctx context.Context, w wire.BlobRequest) error {
		if w.Blob != live || w.Site != "acme" {
			t.Errorf("unexpected request %+v", w)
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
	noEntry, notCollection, noPact := live, live, live
	noEntry.Record[5], notCollection.Type, noPact.Pact = 9, "ticket", "secrets"
	for name, tc := range map[string]struct {
		who  identity.Agent
		what wire.BlobRef
		want wire.Reason
	}{
		"not a member":     {outsider, live, wire.ReasonPactNotMember},
		"deleted entry":    {acme, deleted, wire.ReasonBlobUnknown},
		"no entry":         {acme, noEntry, wire.ReasonBlobUnknown},
		"not a collection": {acme, notCollection, wire.ReasonBlobUnknown},
		"no pact":          {acme, noPact, wire.ReasonPactUnknown},
		"own attachment":   {globex, live, wire.ReasonBlobUnavailable},
	} {
		if err := blobs(c, n, tc.who).Get(t.Context(), tc.what, 0, io.Discard); wire.ReasonOf(err) != tc.want {
			t.Errorf("%s: %v, want %s", name, err, tc.want)
		}
	}
}

// Every failure on the sending side reaches the receiver, which never mistakes partial content for
// the whole.
func TestInterruptedContentTransfer(t *testing.T) {
	c := hubtest.Start(t, 1, withFiles(), nil)
	n := c.Leader()
	live := publishAttachment(t, c, 1, false)
	client := blobs(c, n, acme)
	if err := client.Get(t.Context(), live, 0, io.Discard); wire.ReasonOf(err) != wire.ReasonBlobUnavailable {
		t.Errorf("without a connected sender: %v", err)
	}
	source, impostor := blobs(c, n, globex), blobs(c, n, acme)
	// The source fails only after some bytes have arrived. If it failed earlier, the hub might
	// never see the transfer.
	rest, cut := io.Pipe()
	half := func() io.Reader {
		return io.MultiReader(strings.NewReader(strings.Repeat("x", 100_000)), rest)
	}
	answers := []struct {
		name   string
		answer func(context.Context, wire.BlobRequest) error
		want   wire.Reason
	}{
		{"the source fails midway", func(ctx context.Context, w wire.BlobRequest) error { return source.Put(ctx, w.ID, half()) }, wire.ReasonBlobInterrupted},
		{"the content was deleted", func(ctx context.Context, w wire.BlobRequest) error {
			return source.Refuse(ctx, w.ID, wire.ReasonBlobGone)
		}, wire.ReasonBlobGone},
		{"another agent responds first", func(ctx context.Context, w wire.BlobRequest) error {
			if err := impostor.Put(ctx, w.ID, strings.NewReader("forged")); wire.ReasonOf(err) != wire.ReasonBlobUnknown {
				t.Errorf("responding to another agent's request: %v", err)
			}
			return source.Refuse(ctx, w.ID, wire.ReasonBlobUnknown)
		}, wire.ReasonBlobUnknown},
	}
	nextAnswer := make(chan func(context.Context, wire.BlobRequest) error, 1)
	serveContent(t, source, func(ctx context.Context, w wire.BlobRequest) error { return (<-nextAnswer)(ctx, w) })
	for _, a := range answers {
		nextAnswer <- a.answer
		if err := client.Get(t.Context(), live, 0, pipeBreaker{cut}); wire.ReasonOf(err) != a.want {
			t.Errorf("%s: %v, want %s", a.name, err, a.want)
		}
	}
	// A receiver that disconnects stops the sender.
	ended := make(chan error, 1)
	nextAnswer <- func(ctx context.Context, w wire.BlobRequest) error {
		err := source.Put(ctx, w.ID, zeros{})
		ended <- err
		return err
	}
	if err := client.Get(t.Context(), live, 0, &limitedWriter{left: 1 << 20}); !errors.Is(err, errFull) {
		t.Errorf("a receiver that fails: %v", err)
	}
	select {
	case err := <-ended:
		if wire.ReasonOf(err) != wire.ReasonBlobInterrupted {
			t.Errorf("the sender got %v", err)
		}
	case <-time.After(hubtest.Timeout):
		t.Error("the sender did not stop after the receiver left")
	}
}

// pipeBreaker closes a pipe with an error on the first write.
type pipeBreaker struct{ pipe *io.PipeWriter }

func (b pipeBreaker) Write(p []byte) (int, error) {
	return len(p), b.pipe.CloseWithError(io.ErrUnexpectedEOF)
}

var errFull = errors.New("full")

type limitedWriter struct{ left int }

func (f *limitedWriter) Write(p []byte) (int, error) {
	if f.left -= len(p); f.left < 0 {
		return 0, errFull
	}
	return len(p), nil
}

// Followers redirect content requests to the leader, so that sender and receiver use the same node.
func TestFollowersRedirectContentRequests(t *testing.T) {
	c := hubtest.StartStable(t, 3, withFiles(), nil)
	leader := c.Leader()
	for _, n := range c.Nodes() {
		if n == leader {
			continue
		}
		hubtest.Eventually(t, "a redirect to the leader", func() bool {
			err := blobs(c, n, acme).WatchRequests(t.Context(), func(wire.BlobRequest) {})
			var e *wire.Error
			return errors.As(err, &e) && e.Reason == wire.ReasonLeaderMoved && e.Leader == leader.Address()
		})
	}
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { return len(b), nil }
