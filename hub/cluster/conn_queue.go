package cluster

import (
	"context"
	"net"
	"sync"

	"github.com/entente-sync/entente/proto/adminrpc"
)

// maxConns limits the connections of one connQueue, both waiting and being served.
const maxConns = 64

// connQueue is a net.Listener for connections that the node port has already accepted.
type connQueue struct {
	queue chan net.Conn
	slots chan struct{} // each connection holds one until it is closed
	done  chan struct{}
	once  sync.Once
}

func newConnQueue() *connQueue {
	return &connQueue{queue: make(chan net.Conn, maxConns), slots: make(chan struct{}, maxConns), done: make(chan struct{})}
}

// push queues conn without blocking. It closes conn if the queue is full or closed.
func (q *connQueue) push(conn net.Conn, caller adminrpc.Caller) {
	select {
	case <-q.done:
		conn.Close()
		return
	default:
	}
	select {
	case q.slots <- struct{}{}:
		q.queue <- &queuedConn{Conn: conn, caller: caller, release: sync.OnceFunc(func() { <-q.slots })}
	default:
		conn.Close()
	}
}

func (q *connQueue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.queue:
		return conn, nil
	case <-q.done:
		return nil, net.ErrClosed
	}
}

func (q *connQueue) Close() error {
	q.once.Do(func() { close(q.done) })
	for {
		select {
		case conn := <-q.queue:
			conn.Close()
		default:
			return nil
		}
	}
}

func (q *connQueue) Addr() net.Addr { return &net.UnixAddr{Name: "node port"} }

// IdleListener returns a listener that never accepts a connection. It stands in for
// the node port of a single-node hub.
func IdleListener() net.Listener { return newConnQueue() }

// queuedConn implements adminrpc.ContextConn. It also hides the *tls.Conn from
// net/http, which would reject its application protocol.
type queuedConn struct {
	net.Conn
	caller  adminrpc.Caller
	release func()
}

func (c *queuedConn) Context(ctx context.Context) context.Context {
	return adminrpc.WithCaller(ctx, c.caller)
}

func (c *queuedConn) Close() error {
	defer c.release()
	return c.Conn.Close()
}
