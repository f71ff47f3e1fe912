package pacts

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/ledger"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// Hub is the hub's pact service, as in [wire.PactClient]. It must be safe for concurrent use. Its
// errors are a *wire.Error.
type Hub interface {
	// Watch calls receive for each update of one stream, and returns why the stream has ended.
	Watch(ctx context.Context, receive func(wire.LedgerUpdate)) error
	Append(ctx context.Context, name crdt.Pact, entries ...ledger.Entry) error
	FindInvitation(ctx context.Context, id ledger.InvitationID) (crdt.Pact, error)
	// Close releases the connection.
	Close()
}

// idleTimeout is how long a stream may be silent. The hub sends an update every 10 s.
const idleTimeout = 30 * time.Second

// NewHub returns a Hub that keeps one connection and follows the leader. It calls nodes for each new
// connection, to get the addresses of the hub's nodes and a function that dials one.
func NewHub(nodes func() ([]string, uplink.Dialer)) Hub {
	return &hubClient{nodes: nodes}
}

type hubClient struct {
	nodes func() ([]string, uplink.Dialer)

	mu       sync.Mutex
	conn     *grpc.ClientConn // nil if there is none
	rotation uplink.Rotation
	closed   bool
}

func (h *hubClient) connect() (*grpc.ClientConn, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.conn != nil {
		return h.conn, nil
	}
	addresses, dial := h.nodes()
	if h.closed || len(addresses) == 0 {
		return nil, errors.New("this installation is stopping, or has no hub")
	}
	var err error
	h.conn, err = dial(h.rotation.Next(addresses))
	return h.conn, err
}

// use calls f on the connection. After an error that is not the hub's last word, it closes the
// connection, so that the next call goes to the leader or to another node.
func (h *hubClient) use(f func(*grpc.ClientConn) error) *wire.Error {
	conn, err := h.connect()
	if err == nil {
		if err = f(conn); err == nil {
			return nil
		}
	}
	e, ok := errors.AsType[*wire.Error](err)
	if !ok {
		e = wire.Errorf(wire.ReasonHubUnreachable, "%w", err)
	}
	if e.Retryable() {
		h.disconnect(conn, e.Leader)
	}
	return e
}

func (h *hubClient) disconnect(conn *grpc.ClientConn, leader string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if conn != nil && conn == h.conn {
		_ = conn.Close() // fails only if it is closed already
		h.conn, h.rotation.Leader = nil, leader
	}
}

// call retries f during an election, and otherwise until it has tried every node.
func (h *hubClient) call(ctx context.Context, f func(*grpc.ClientConn) error) error {
	addresses, _ := h.nodes()
	attempts := len(addresses) + 2 // a redirect, and a connection that the watch has closed
	for backoff := (retry.Backoff{Min: 20 * time.Millisecond, Max: 500 * time.Millisecond}); ; {
		e := h.use(f)
		switch {
		case e == nil:
			return nil
		case e.Reason != wire.ReasonLeaderNone && e.Reason != wire.ReasonLeaderLost:
			attempts--
		}
		if !e.Retryable() || attempts == 0 || !retry.Sleep(ctx, backoff.Next()) {
			return e
		}
	}
}

func (h *hubClient) Append(ctx context.Context, name crdt.Pact, entries ...ledger.Entry) error {
	return h.call(ctx, func(conn *grpc.ClientConn) error { return wire.NewPactClient(conn).Append(ctx, name, entries...) })
}

func (h *hubClient) FindInvitation(ctx context.Context, id ledger.InvitationID) (name crdt.Pact, err error) {
	err = h.call(ctx, func(conn *grpc.ClientConn) (err error) {
		name, err = wire.NewPactClient(conn).FindInvitation(ctx, id)
		return err
	})
	return name, err
}

func (h *hubClient) Watch(ctx context.Context, receive func(wire.LedgerUpdate)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	idle := time.AfterFunc(idleTimeout, cancel)
	defer idle.Stop()
	conn, _ := h.connect() // use reports the error
	defer h.disconnect(conn, "")
	return h.use(func(conn *grpc.ClientConn) error {
		stream, err := wire.NewPactClient(conn).Watch(ctx)
		if err != nil {
			return err
		}
		for {
			u, err := stream.Recv()
			if err != nil {
				return err
			}
			idle.Stop()
			receive(u)
			idle.Reset(idleTimeout)
		}
	})
}

func (h *hubClient) Close() {
	h.mu.Lock()
	conn := h.conn
	h.closed = true
	h.mu.Unlock()
	h.disconnect(conn, "")
}
