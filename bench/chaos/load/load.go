// Package load generates the workload of the hub's chaos tests. Publishers send ops as an agent's
// uplink does, repeating each until it has a final result, and subscribers follow the feeds. Both
// record their traffic in a ledger. The workload is derived from a seed, but its timing is not
// deterministic.
package load

import (
	"context"
	"crypto/tls"
	"errors"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/wire"
)

// Peer is a node's name and its address for agents.
type Peer struct {
	Name    string
	Address string
}

// client is what an agent needs to reach a pact.
type client struct {
	tls   *tls.Config
	pact  crdt.Pact
	peers []Peer // the nodes that it may connect to
}

// idleTimeout is the time without a response or heartbeat after which a connection counts as dead.
// It is an agent's 30 s, scaled to the test's faster heartbeat.
const idleTimeout = 1500 * time.Millisecond

// errIdleTimeout ends a session that receives nothing.
var errIdleTimeout = errors.New("idle timeout")

// watchIdle calls cancel if resetIdle is not called for idleTimeout.
func watchIdle(cancel context.CancelCauseFunc) (resetIdle func(), stop func()) {
	timer := time.AfterFunc(idleTimeout, func() { cancel(errIdleTimeout) })
	return func() { timer.Reset(idleTimeout) }, func() { timer.Stop() }
}

// maxAttempts limits the retries of a check's request. Elections can happen even without faults.
const maxAttempts = 400

// temporary reports whether a request that failed with err can be retried.
func temporary(err error) bool {
	var e *wire.Error
	return errors.As(err, &e) && e.Retryable() || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errIdleTimeout)
}

// handshake asks a node for the state of a pact and of the agent's authors.
func (c client) handshake(ctx context.Context, peer Peer) (wire.HandshakeResponse, error) {
	conn, err := hubtest.Connect(peer.Address, c.tls)
	if err != nil {
		return wire.HandshakeResponse{}, err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	return wire.NewClient(conn).Handshake(ctx, wire.HandshakeRequest{Software: "crash", Incarnation: 1, Pacts: []crdt.Pact{c.pact}})
}
