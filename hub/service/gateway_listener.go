package service

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// queue is a net.Listener for connections that were accepted elsewhere.
type queue struct {
	addr  net.Addr
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

func newQueue(addr net.Addr) *queue {
	return &queue{addr: addr, conns: make(chan net.Conn), done: make(chan struct{})}
}

// push waits until conn is accepted. It closes conn if the queue is closed first.
func (q *queue) push(conn net.Conn) {
	select {
	case q.conns <- conn:
	case <-q.done:
		_ = conn.Close() // the node is shutting down
	}
}

func (q *queue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.done:
		return nil, net.ErrClosed
	}
}

func (q *queue) Close() error {
	q.once.Do(func() { close(q.done) })
	return nil
}

func (q *queue) Addr() net.Addr { return q.addr }

// agentListener merges the connections of a TCP listener with those that are pushed.
type agentListener struct {
	*queue
	tcp  net.Listener
	errs chan error // of tcp.Accept
}

func newAgentListener(tcp net.Listener, outer *queue) *agentListener {
	l := &agentListener{queue: newQueue(tcp.Addr()), tcp: tcp, errs: make(chan error)}
	go func() {
		for {
			conn, err := tcp.Accept()
			if err == nil {
				l.push(&sharedConn{Conn: conn, outer: outer})
				continue
			}
			select {
			case l.errs <- err: // the server backs off, or closes the listener
			case <-l.done:
				return
			}
		}
	}()
	return l
}

func (l *agentListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case err := <-l.errs:
		return nil, err
	case <-l.done:
		return nil, net.ErrClosed
	}
}

func (l *agentListener) Close() error { return errors.Join(l.queue.Close(), l.tcp.Close()) }

var errDiverted = errors.New("the connection belongs to the WebSocket endpoint")

// sharedConn is a TCP connection to the agent port. Its first Read inspects the TLS ClientHello, so
// that the wait for it counts against the port's limits. A connection of an HTTPS client then moves
// to outer, and this value no longer affects it.
type sharedConn struct {
	net.Conn
	outer    *queue
	reader   io.Reader // nil before the first Read
	diverted atomic.Bool
}

func (c *sharedConn) Read(p []byte) (int, error) {
	if c.reader == nil {
		var https bool
		if c.reader, https = peekHello(c.Conn); https {
			c.diverted.Store(true)
			c.outer.push(&replayConn{c.Conn, c.reader})
		}
	}
	if c.diverted.Load() {
		return 0, errDiverted
	}
	return c.reader.Read(p)
}

func (c *sharedConn) Write(p []byte) (int, error) {
	if c.diverted.Load() {
		return 0, errDiverted
	}
	return c.Conn.Write(p)
}

func (c *sharedConn) SetDeadline(t time.Time) error {
	if c.diverted.Load() {
		return errDiverted
	}
	return c.Conn.SetDeadline(t)
}

func (c *sharedConn) Close() error {
	if c.diverted.Load() {
		return nil
	}
	return c.Conn.Close()
}

// replayConn is a connection that is read through reader.
type replayConn struct {
	net.Conn
	reader io.Reader
}

func (c *replayConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

// muteConn is a replayConn that discards what is written.
type muteConn struct{ replayConn }

func (*muteConn) Write(p []byte) (int, error) { return len(p), nil }

// maxHelloBytes limits how much of a ClientHello is inspected. Real ones have about 2 kB.
const maxHelloBytes = 32 << 10

// peekHello reads the TLS ClientHello from conn, and returns a reader of the whole stream. https
// reports whether the client offers HTTP/1.1 or no application protocol, which an agent's mutual
// TLS never does.
func peekHello(conn net.Conn) (replay io.Reader, https bool) {
	var read bytes.Buffer
	inspect := &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		https = len(hello.SupportedProtos) == 0 || slices.Contains(hello.SupportedProtos, "http/1.1")
		return nil, errors.ErrUnsupported
	}}
	_ = tls.Server(&muteConn{replayConn{conn, io.TeeReader(io.LimitReader(conn, maxHelloBytes), &read)}}, inspect).Handshake() //nolint:noctx // it always fails, and ends when conn is closed
	if read.Len() >= maxHelloBytes {                                                                                           // the protocols may be unknown, and a larger hello must not pass for an agent's
		https = true
	}
	return io.MultiReader(&read, conn), https
}
