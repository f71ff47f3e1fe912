package cluster

import (
	"context"
	"net"
	"sync"
)

// maxConns limits the connections of the node protocol, both waiting and being served.
const maxConns = 64

// connQueue is a net.Listener for connections that a port has already accepted.
type connQueue struct {
	queue chan net.Conn
	slots chan struct{} // each connection holds one until it is closed
	done  chan struct{}
	once  sync.Once
}

func newConnQueue(limit int) *connQueue {
	return &connQueue{queue: make(chan net.Conn, limit), slots: make(chan struct{}, limit), done: make(chan struct{})}
}

// push queues conn without blocking. It closes conn if the queue is full or closed. identify adds
// the caller to the context of its requests.
func (q *connQueue) push(conn net.Conn, identify func(context.Context) context.Context) {
	select {
	case <-q.done:
		conn.Close()
		return
	default:
	}
	select {
	case q.slots <- struct{}{}:
		q.queue <- &queuedConn{Conn: conn, identify: identify, release: sync.OnceFunc(func() { <-q.slots })}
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
func IdleListener() net.Listener { return newConnQueue(0) }

// queuedConn implements adminrpc.ContextConn. It also hides the *tls.Conn from
// net/http, which would reject its application protocol.
type queuedConn struct {
	net.Conn
	identify func(context.Context) context.Context
	release  func()
}

func (c *queuedConn) Context(ctx context.Context) context.Context {
	return c.identify(ctx)
}

func (c *queuedConn) Close() error {
	defer c.release()
	return c.Conn.Close()
}
