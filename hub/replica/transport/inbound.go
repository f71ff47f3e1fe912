package transport

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/state/command"
)

// MaxAppendEntries is the maximum number of log entries in one message. The Raft configuration must
// use the same value.
const MaxAppendEntries = 64

// Limits of one message. Raft's decoder has none.
const (
	maxRequestBytes  = MaxAppendEntries*(command.MaxEntryBytes+entryOverhead) + 64<<10
	entryOverhead    = 512 // bytes of encoding per entry
	maxResponseBytes = 64 << 10
)

// Refusal codes. They are metric labels.
const (
	refusedSize    = "frame.size"   // the message exceeds maxRequestBytes
	refusedSender  = "frame.sender" // the sender differs from the certificate
	refusedSlow    = "frame.slow"   // the sender stopped in the middle of a message
	refusedRemoved = "port.removed" // the sender was removed from the hub
)

// acceptLoop serves the authenticated Raft connections until the transport is closed.
func (t *Transport) acceptLoop() {
	for {
		select {
		case conn := <-t.stream.accepted:
			go t.serve(conn)
		case <-t.stream.done:
			return
		}
	}
}

// serve passes the requests of one connection to Raft. The library does not report from which
// connection a request came, so each connection has a NetworkTransport of its own as its decoder.
func (t *Transport) serve(from peerConn) {
	conn := &inboundConn{peerConn: from, transport: t, closed: make(chan struct{})}
	decoder := t.newNetworkTransport(conn)
	defer decoder.Close()
	defer conn.Close()
	for {
		select {
		case rpc := <-decoder.Consumer():
			if !conn.admit(rpc.Command) {
				return
			}
			select {
			case t.requests <- rpc:
			case <-t.stream.done:
				return
			}
		case <-conn.closed:
			return
		case <-t.stream.done:
			return
		}
	}
}

// inboundConn limits the size and the duration of each request. A peer sends its next request only
// after the response, so a write marks the end of a request.
type inboundConn struct {
	peerConn
	transport *Transport

	received      atomic.Int64 // bytes of the current request
	snapshotBytes atomic.Int64 // bytes that may follow the current request

	closeOnce sync.Once
	closed    chan struct{}
}

// admit reports whether a decoded request may reach Raft. Otherwise it closes the connection.
func (c *inboundConn) admit(request any) bool {
	header := request.(raft.WithRPCHeader).GetRPCHeader() // every kind of request has one
	if string(header.ID) != c.peer || string(header.Addr) != c.peer {
		c.refuse(refusedSender, fmt.Errorf("the header names node %.64q at %.64q", header.ID, header.Addr))
		return false
	}
	if c.transport.stream.hasLeft(c.peer) { // it may have left since it connected
		c.refuse(refusedRemoved, errors.New("the node was removed from the hub"))
		return false
	}
	switch request := request.(type) {
	case *raft.AppendEntriesRequest:
		if request.LeaderCommitIndex > 0 { // 0 in a heartbeat
			c.transport.leaderCommit.Store(request.LeaderCommitIndex)
		}
	case *raft.InstallSnapshotRequest:
		c.transport.leaderCommit.Store(request.LastLogIndex)
		c.snapshotBytes.Store(request.Size)
	}
	return true
}

// refuse counts and logs a refusal, and closes the connection.
func (c *inboundConn) refuse(code string, reason error) {
	t := c.transport
	t.mu.Lock()
	t.refusals[code]++
	t.mu.Unlock()
	t.cfg.Log.Warn("refused a peer on the node port and closed the connection",
		"code", code, "peer", c.peer, "address", c.RemoteAddr().String(), "error", reason)
	c.Close()
}

// Read waits indefinitely for a request to begin. After that it times out, because Raft's main loop
// is blocked while it reads a snapshot. Once the connection is closed, Read returns io.EOF, which the
// library does not log.
func (c *inboundConn) Read(b []byte) (int, error) {
	var deadline time.Time
	switch received := c.received.Load(); {
	case received-c.snapshotBytes.Load() > maxRequestBytes:
		c.refuse(refusedSize, fmt.Errorf("the message exceeds %d bytes", maxRequestBytes))
		return 0, io.EOF
	case received > 0:
		deadline = time.Now().Add(c.transport.cfg.FrameTimeout)
	}
	_ = c.SetReadDeadline(deadline) // fails only on a closed connection, as the read then does
	n, err := c.peerConn.Read(b)
	c.received.Add(int64(n))
	if errors.Is(err, os.ErrDeadlineExceeded) {
		c.refuse(refusedSlow, err)
	}
	select {
	case <-c.closed:
		return 0, io.EOF
	default:
		return n, err
	}
}

// Write times out if the peer does not read its responses.
func (c *inboundConn) Write(b []byte) (int, error) {
	c.received.Store(0)
	c.snapshotBytes.Store(0)
	if err := c.SetWriteDeadline(time.Now().Add(c.transport.cfg.FrameTimeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// Close may be called concurrently, and more than once.
func (c *inboundConn) Close() (err error) {
	c.closeOnce.Do(func() {
		close(c.closed)
		err = c.Conn.Close()
	})
	return err
}

// outboundConn is a connection that this node dialed. It limits the size of each response. It is
// not safe for concurrent use.
type outboundConn struct {
	net.Conn
	left int
}

func (c *outboundConn) Write(b []byte) (int, error) {
	c.left = maxResponseBytes
	return c.Conn.Write(b)
}

func (c *outboundConn) Read(b []byte) (int, error) {
	if c.left <= 0 {
		return 0, errors.New("the response exceeds the size limit")
	}
	n, err := c.Conn.Read(b[:min(len(b), c.left)])
	c.left -= n
	return n, err
}
