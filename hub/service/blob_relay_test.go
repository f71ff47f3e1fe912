package service

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/ledger/ledgertest"
	"github.com/entente-sync/entente/proto/wire"
)

var (
	blobOwner = identity.Agent{Site: "acme", Name: "main"}
	globex    = identity.Agent{Site: "globex", Name: "main"}
	globex2   = identity.Agent{Site: "globex", Name: "second"}
	file      = wire.BlobRef{Pact: "tickets", Type: "ticket.files", Record: crdt.RecordID{1}}
)

var blobPact = ledgertest.FoundWithoutKeys(&pact.Pact{
	Name: "tickets", Version: 1, Record: "ticket", Members: []crdt.Site{"acme", "globex"},
	Fields: []pact.Field{
		{Name: "files", Type: pact.TypeAttachments, Since: 1},
		{Name: "scan", Type: pact.TypeJSON, Since: 1},
	},
}, "main", "second")

// fakeBlobState has a pact with one live attachment entry, written by globex.
type fakeBlobState struct{ acmeLeft atomic.Bool }

func (m *fakeBlobState) Pact(crdt.Pact) (state.PactInfo, error) {
	p := *blobPact.Active().Pact
	if m.acmeLeft.Load() {
		p.Members = []crdt.Site{"globex"}
	}
	return state.PactInfo{Pact: &p, Ledger: blobPact}, nil
}

func (m *fakeBlobState) Get(crdt.Key) (*state.StoredRegister, error) {
	s := &state.StoredRegister{}
	s.Register.Op.Author = crdt.Author{Site: globex.Site, Agent: globex.Name}
	s.Register.Op.Value = crdt.Lifecycle{}.Envelope()
	return s, nil
}

func newRelay(m *fakeBlobState) *BlobRelay {
	return NewBlobRelay(BlobConfig{State: m, CheckLeader: func() *wire.Error { return nil }, BytesPerSecond: 1 << 20, OnChunk: func(int) {}})
}

// watch calls WatchRequests and returns channels for the requests and for the call's result.
func watch(t *testing.T, r *BlobRelay, agent identity.Agent) (requests chan wire.BlobRequest, ended chan error) {
	t.Helper()
	requests, ended = make(chan wire.BlobRequest, 100), make(chan error, 1)
	go func() {
		ended <- r.WatchRequests(t.Context(), agent, func(w wire.BlobRequest) error {
			if w.ID != 0 {
				requests <- w
			}
			return nil
		})
	}()
	synctest.Wait()
	return requests, ended
}

func get(ctx context.Context, r *BlobRelay, send func([]byte) error) chan error {
	ended := make(chan error, 1)
	go func() { ended <- r.Get(ctx, blobOwner, file, 0, send) }()
	synctest.Wait()
	return ended
}

func put(ctx context.Context, r *BlobRelay, agent identity.Agent, w wire.BlobRequest, recv func() ([]byte, error)) chan error {
	ended := make(chan error, 1)
	go func() { ended <- r.Put(ctx, agent, w.ID, recv) }()
	synctest.Wait()
	return ended
}

// wantEnded checks that a call has ended with the given reason.
func wantEnded(t *testing.T, name string, call chan error, want wire.Reason) {
	t.Helper()
	synctest.Wait()
	select {
	case err := <-call:
		if wire.ReasonOf(err) != want {
			t.Errorf("%s ended with %v, want %q", name, err, want)
		}
	default:
		t.Errorf("%s is still running", name)
	}
}

func discard([]byte) error { return nil }

func endless() ([]byte, error) { return make([]byte, wire.MaxChunkBytes), nil }

func TestLargeValueIsRelayedOnlyBetweenMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelay(&fakeBlobState{})
		requests, _ := watch(t, r, globex)
		for _, blob := range []wire.BlobRef{
			{Field: "files", Source: "globex"}, {Field: "other", Source: "globex"}, {Field: "scan", Source: "initech"},
		} {
			blob.Pact, blob.Type = "tickets", "ticket"
			if err := r.Get(t.Context(), blobOwner, blob, 0, discard); wire.ReasonOf(err) != wire.ReasonBlobUnknown {
				t.Errorf("field %s from %s: got %v", blob.Field, blob.Source, err)
			}
		}
		scan := wire.BlobRef{Pact: "tickets", Type: "ticket", Field: "scan", Source: "globex"}
		go func() { _ = r.Get(t.Context(), blobOwner, scan, 0, discard) }()
		if got := <-requests; got.Blob != scan || got.Site != "acme" {
			t.Errorf("the source was asked for %+v", got)
		}
	})
}

// A receiver that stops reading blocks only its own call, not the sender's.
func TestStalledReceiverReleasesSender(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelay(&fakeBlobState{})
		requests, _ := watch(t, r, globex)
		received := get(t.Context(), r, func([]byte) error { <-t.Context().Done(); return t.Context().Err() })
		sent := put(t.Context(), r, globex, <-requests, endless)
		time.Sleep(idleTimeout + time.Second)
		wantEnded(t, "the sender", sent, wire.ReasonBlobInterrupted)
		if len(received) != 0 {
			t.Error("the receiver's call ended before it read")
		}
	})
}

// The call of an idle sender ends when the receiver disconnects.
func TestPutEndsWithItsReceiver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelay(&fakeBlobState{})
		requests, _ := watch(t, r, globex)
		ctx, leave := context.WithCancel(t.Context())
		get(ctx, r, discard)
		sent := put(t.Context(), r, globex, <-requests, func() ([]byte, error) { <-t.Context().Done(); return nil, t.Context().Err() })
		leave()
		wantEnded(t, "the sender", sent, wire.ReasonBlobInterrupted)
	})
}

// A newer WatchRequests call ends the older one and inherits its queued requests.
func TestNewestCallTakesOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelay(&fakeBlobState{})
		halfOpen, older := make(chan struct{}), make(chan error, 1)
		go func() {
			older <- r.WatchRequests(t.Context(), globex, func(wire.BlobRequest) error { <-halfOpen; return nil })
		}()
		synctest.Wait()
		get(t.Context(), r, discard)
		get(t.Context(), r, discard)
		requests, newer := watch(t, r, globex)
		if len(requests) != 2 {
			t.Errorf("got %d requests, want 2", len(requests))
		}
		close(halfOpen)
		wantEnded(t, "the older call", older, wire.ReasonAuthorSuperseded)
		get(t.Context(), r, discard)
		if synctest.Wait(); len(requests) != 3 || len(newer) != 0 {
			t.Errorf("got %d requests, want 3; %d calls ended", len(requests), len(newer))
		}
	})
}

// Only blob errors of a sender reach the receiver, and only the entry's author can report a blob as
// unknown.
func TestSenderErrorsAreFiltered(t *testing.T) {
	for _, c := range []struct {
		name       string
		from       identity.Agent
		sent, want wire.Reason
	}{
		{"gone", globex, wire.ReasonBlobGone, wire.ReasonBlobGone},
		{"unknown", globex, wire.ReasonBlobUnknown, wire.ReasonBlobUnknown},
		{"unknown to another agent", globex2, wire.ReasonBlobUnknown, wire.ReasonBlobUnavailable},
		{"gone, reported by another agent", globex2, wire.ReasonBlobGone, wire.ReasonBlobGone},
		{"a reason that only the hub may send", globex, wire.ReasonLeaderMoved, wire.ReasonBlobInterrupted},
		{"an unknown reason", globex, "blob.newer", wire.ReasonBlobInterrupted},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRelay(&fakeBlobState{})
				requests, _ := watch(t, r, c.from)
				received := get(t.Context(), r, discard)
				wantEnded(t, "the sender", put(t.Context(), r, c.from, <-requests, func() ([]byte, error) {
					return nil, wire.Errorf(c.sent, "from the sender")
				}), "")
				wantEnded(t, "the receiver", received, c.want)
			})
		})
	}
}

// A transfer stops when the receiving site is removed from the pact.
func TestRemovedSiteStopsReceiving(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &fakeBlobState{}
		r := newRelay(m)
		requests, _ := watch(t, r, globex)
		received := get(t.Context(), r, discard)
		sent := put(t.Context(), r, globex, <-requests, func() ([]byte, error) {
			time.Sleep(time.Second)
			return endless()
		})
		time.Sleep(2*reauthorizeInterval + time.Second/2)
		if len(received) != 0 {
			t.Fatalf("a member is refused: %v", <-received)
		}
		m.acmeLeft.Store(true)
		time.Sleep(reauthorizeInterval + 2*time.Second)
		wantEnded(t, "the receiver", received, wire.ReasonPactNotMember)
		wantEnded(t, "the sender", sent, wire.ReasonBlobInterrupted)
	})
}

// Get returns nil after the sender has sent everything.
func TestCompleteTransferEndsBothCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRelay(&fakeBlobState{})
		requests, _ := watch(t, r, globex)
		var got string
		received := get(t.Context(), r, func(chunk []byte) error { got += string(chunk); return nil })
		parts := []string{"a ", "whole ", "file"}
		sent := put(t.Context(), r, globex, <-requests, func() ([]byte, error) {
			if len(parts) == 0 {
				return nil, io.EOF
			}
			part := parts[0]
			parts = parts[1:]
			return []byte(part), nil
		})
		wantEnded(t, "the sender", sent, "")
		if err := <-received; err != nil || got != "a whole file" {
			t.Errorf("received %q, %v", got, err)
		}
	})
}
