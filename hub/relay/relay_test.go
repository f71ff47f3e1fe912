package relay

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

var (
	acme    = identity.Agent{Site: "acme", Name: "main"}
	globex  = identity.Agent{Site: "globex", Name: "main"}
	globex2 = identity.Agent{Site: "globex", Name: "second"}
	file    = wire.BlobRef{Pact: "tickets", Type: "ticket.files", Record: crdt.RecordID{1}}
)

// members of a pact with one live entry, which globex wrote.
type members struct{ acmeLeft atomic.Bool }

func (m *members) Pact(crdt.Pact) (state.PactInfo, error) {
	sites := []crdt.Site{"globex", "acme"}
	if m.acmeLeft.Load() {
		sites = sites[:1]
	}
	return state.PactInfo{Pact: &pact.Pact{
		Name: "tickets", Record: "ticket", Members: sites, Fields: []pact.Field{{Name: "files", Type: pact.TypeAttachments}},
	}}, nil
}

func (m *members) Get(crdt.Key) (*state.StoredRegister, error) {
	s := &state.StoredRegister{}
	s.Register.Op.Author = crdt.Author{Site: globex.Site, Agent: globex.Name}
	s.Register.Op.Value = crdt.Lifecycle{}.Envelope()
	return s, nil
}

func relay(m *members) *Relay {
	return New(Config{State: m, CheckLeader: func() *wire.Error { return nil }, BytesPerSecond: 1 << 20, OnChunk: func(int) {}})
}

// wants opens a call of an agent, and returns what it is told and how it ended.
func wants(t *testing.T, r *Relay, who identity.Agent) (told chan wire.BlobRequest, ended chan error) {
	t.Helper()
	told, ended = make(chan wire.BlobRequest, 100), make(chan error, 1)
	go func() {
		ended <- r.WatchRequests(t.Context(), who, func(w wire.BlobRequest) error {
			if w.ID != 0 {
				told <- w
			}
			return nil
		})
	}()
	synctest.Wait()
	return told, ended
}

func get(ctx context.Context, r *Relay, send func([]byte) error) chan error {
	ended := make(chan error, 1)
	go func() { ended <- r.Get(ctx, acme, file, 0, send) }()
	synctest.Wait()
	return ended
}

func put(ctx context.Context, r *Relay, who identity.Agent, w wire.BlobRequest, recv func() ([]byte, error)) chan error {
	ended := make(chan error, 1)
	go func() { ended <- r.Put(ctx, who, w.ID, recv) }()
	synctest.Wait()
	return ended
}

// ends says how a call ended that must have ended by now.
func ends(t *testing.T, name string, call chan error, want wire.Reason) {
	t.Helper()
	synctest.Wait()
	select {
	case err := <-call:
		if wire.ReasonOf(err) != want {
			t.Errorf("%s ended with %v, want %q", name, err, want)
		}
	default:
		t.Errorf("%s goes on", name)
	}
}

func taken([]byte) error { return nil }

func endless() ([]byte, error) { return make([]byte, wire.MaxChunkBytes), nil }

// in runs a test whose calls all end with it.
func in(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	synctest.Test(t, test)
}

// A receiver that stops reading holds its own call, and not the sender's.
func TestStalledReceiverLetsItsSourceGo(t *testing.T) {
	in(t, func(t *testing.T) {
		r := relay(&members{})
		told, _ := wants(t, r, globex)
		received := get(t.Context(), r, func([]byte) error { <-t.Context().Done(); return t.Context().Err() })
		sent := put(t.Context(), r, globex, <-told, endless)
		time.Sleep(beginMax + time.Second)
		ends(t, "the sender", sent, wire.ReasonBlobInterrupted)
		if len(received) != 0 {
			t.Error("the receiver's call ended before it read")
		}
	})
}

// A sender that is silent is let go with its receiver.
func TestPutEndsWithItsReceiver(t *testing.T) {
	in(t, func(t *testing.T) {
		r := relay(&members{})
		told, _ := wants(t, r, globex)
		ctx, leave := context.WithCancel(t.Context())
		get(ctx, r, taken)
		sent := put(t.Context(), r, globex, <-told, func() ([]byte, error) { <-t.Context().Done(); return nil, t.Context().Err() })
		leave()
		ends(t, "the sender", sent, wire.ReasonBlobInterrupted)
	})
}

// The newest call of an agent gets what an older one was not told of, and ends it.
func TestNewestCallTakesOver(t *testing.T) {
	in(t, func(t *testing.T) {
		r := relay(&members{})
		halfOpen, older := make(chan struct{}), make(chan error, 1)
		go func() {
			older <- r.WatchRequests(t.Context(), globex, func(wire.BlobRequest) error { <-halfOpen; return nil })
		}()
		synctest.Wait()
		get(t.Context(), r, taken)
		get(t.Context(), r, taken)
		told, newer := wants(t, r, globex)
		if len(told) != 2 {
			t.Errorf("told of %d wants, want 2", len(told))
		}
		close(halfOpen)
		ends(t, "the older call", older, wire.ReasonAuthorSuperseded)
		get(t.Context(), r, taken)
		if synctest.Wait(); len(told) != 3 || len(newer) != 0 {
			t.Errorf("told of %d wants, want 3; %d calls ended", len(told), len(newer))
		}
	})
}

// What a sender says reaches the receiver only where it is about the content. That
// a content is unknown only the agent can say that wrote its entry.
func TestSenderSaysOnlyWhatIsItsOwn(t *testing.T) {
	for _, c := range []struct {
		name       string
		from       identity.Agent
		said, want wire.Reason
	}{
		{"gone", globex, wire.ReasonBlobGone, wire.ReasonBlobGone},
		{"unknown", globex, wire.ReasonBlobUnknown, wire.ReasonBlobUnknown},
		{"unknown to another agent", globex2, wire.ReasonBlobUnknown, wire.ReasonBlobUnavailable},
		{"gone, of another agent", globex2, wire.ReasonBlobGone, wire.ReasonBlobGone},
		{"a word of the hub", globex, wire.ReasonLeaderMoved, wire.ReasonBlobInterrupted},
		{"a newer word", globex, "blob.newer", wire.ReasonBlobInterrupted},
	} {
		t.Run(c.name, func(t *testing.T) {
			in(t, func(t *testing.T) {
				r := relay(&members{})
				told, _ := wants(t, r, c.from)
				received := get(t.Context(), r, taken)
				ends(t, "the sender", put(t.Context(), r, c.from, <-told, func() ([]byte, error) {
					return nil, wire.Errorf(c.said, "said by the sender")
				}), "")
				ends(t, "the receiver", received, c.want)
			})
		})
	}
}

// A site that is removed from the pact gets no rest of what it was receiving.
func TestRemovedSiteStopsReceiving(t *testing.T) {
	in(t, func(t *testing.T) {
		m := &members{}
		r := relay(m)
		told, _ := wants(t, r, globex)
		received := get(t.Context(), r, taken)
		sent := put(t.Context(), r, globex, <-told, func() ([]byte, error) {
			time.Sleep(time.Second)
			return endless()
		})
		time.Sleep(2*allowedFor + time.Second/2)
		if len(received) != 0 {
			t.Fatalf("a member is refused: %v", <-received)
		}
		m.acmeLeft.Store(true)
		time.Sleep(allowedFor + 2*time.Second)
		ends(t, "the receiver", received, wire.ReasonPactNotMember)
		ends(t, "the sender", sent, wire.ReasonBlobInterrupted)
	})
}

// All is sent when the sender has ended, and not before.
func TestWholeContentEndsBothCalls(t *testing.T) {
	in(t, func(t *testing.T) {
		r := relay(&members{})
		told, _ := wants(t, r, globex)
		var got string
		received := get(t.Context(), r, func(chunk []byte) error { got += string(chunk); return nil })
		parts := []string{"a ", "whole ", "file"}
		sent := put(t.Context(), r, globex, <-told, func() ([]byte, error) {
			if len(parts) == 0 {
				return nil, io.EOF
			}
			part := parts[0]
			parts = parts[1:]
			return []byte(part), nil
		})
		ends(t, "the sender", sent, "")
		if err := <-received; err != nil || got != "a whole file" {
			t.Errorf("received %q, %v", got, err)
		}
	})
}
