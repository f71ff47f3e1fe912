package transport

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxPeerConns limits the Raft connections from one node, which needs five. Half-open
	// connections count, so a new one evicts the oldest.
	maxPeerConns = 32
	// maxConns limits the Raft connections from all nodes.
	maxConns = 512
	// maxLargeFrames limits how many of one node's messages above largeFrameBytes are in memory at
	// once. A leader sends them one at a time.
	maxLargeFrames  = 2
	largeFrameBytes = 1 << 20
	// maxResponseBytes limits a node's response to one message.
	maxResponseBytes = 64 << 10
	// snapshotBytesPerTimeout is the slowest snapshot transfer that the sender's own deadline
	// allows, in bytes per RPC timeout.
	snapshotBytesPerTimeout = 256 << 10
)

// guard limits and validates inbound Raft connections, so that an authenticated but faulty peer
// cannot harm this node. It is safe for concurrent use.
type guard struct {
	timeout          time.Duration
	log              *slog.Logger
	validateCommands bool
	hasLeft          func(peer string) bool // see streamLayer.hasLeft; may be nil

	// leaderCommit is the commit index in the latest message from a leader.
	leaderCommit atomic.Uint64

	mu       sync.Mutex
	peers    map[string]*peerConns
	open     int
	counters map[string]uint64 // refusals by code
}

// peerConns holds the connections from one node.
type peerConns struct {
	conns      []*inboundConn // oldest first
	largeSlots chan struct{}
}

func newGuard(cfg *Config) *guard {
	g := &guard{
		timeout: cmp.Or(cfg.FrameTimeout, cfg.RPCTimeout), log: cfg.Log, validateCommands: cfg.ValidateCommands,
		peers: map[string]*peerConns{}, counters: map[string]uint64{},
	}
	for _, code := range refusalCodes {
		g.counters[code] = 0
	}
	return g
}

// refusals returns the number of refusals for each code.
func (g *guard) refusals() map[string]uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return maps.Clone(g.counters)
}

func (g *guard) recordRefusal(peer string, from net.Addr, err error) {
	code := refusedShape
	var refusal *refusalError
	if errors.As(err, &refusal) {
		code = refusal.code
	}
	g.mu.Lock()
	g.counters[code]++
	g.mu.Unlock()
	g.log.Warn("refused a peer on the node port and closed the connection", "code", code, "peer", peer, "address", from.String(), "error", err)
}

// admit wraps a connection from peer, of which prefix was already read. If the port is full, it
// closes the connection and returns false. An empty peer (no TLS) is subject only to maxConns.
func (g *guard) admit(peer string, conn net.Conn, prefix []byte) (net.Conn, bool) {
	c := &inboundConn{Conn: conn, guard: g, peer: peer, validator: validator{peer: peer}, snapshotBudget: g.timeout}
	c.in = bufio.NewReaderSize(io.MultiReader(bytes.NewReader(prefix), conn), readChunkBytes)
	if g.validateCommands {
		c.validator.checkCommand = newCommandCheck()
	}
	g.mu.Lock()
	if g.open >= maxConns {
		g.mu.Unlock()
		g.recordRefusal(peer, conn.RemoteAddr(), refuse(refusedCrowded, "%d connections are open", maxConns))
		conn.Close()
		return nil, false
	}
	g.open++
	peerState := g.peers[peer]
	if peerState == nil {
		peerState = &peerConns{largeSlots: make(chan struct{}, maxLargeFrames)}
		g.peers[peer] = peerState
	}
	c.largeSlots = peerState.largeSlots
	var oldest *inboundConn
	if peer != "" && len(peerState.conns) >= maxPeerConns {
		oldest, peerState.conns = peerState.conns[0], peerState.conns[1:] // removed now, so that a concurrent admit evicts the next one
	}
	peerState.conns = append(peerState.conns, c)
	g.mu.Unlock()
	if oldest != nil {
		g.recordRefusal(peer, oldest.RemoteAddr(), refuse(refusedCrowded, "evicted the oldest of %d connections", maxPeerConns+1))
		oldest.Close()
	}
	return c, true
}

func (g *guard) remove(c *inboundConn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	peerState := g.peers[c.peer]
	g.open--
	if peerState == nil { // c was evicted, and the peer's other connections have closed since
		return
	}
	peerState.conns = slices.DeleteFunc(peerState.conns, func(other *inboundConn) bool { return other == c })
	if len(peerState.conns) == 0 {
		delete(g.peers, c.peer)
	}
}

// inboundConn passes only complete, validated messages to Raft's decoder, and closes at the first
// refused one. One goroutine reads and writes; Close may be called concurrently.
type inboundConn struct {
	net.Conn
	guard      *guard
	peer       string
	validator  validator
	in         *bufio.Reader
	largeSlots chan struct{} // semaphore for this peer's large messages
	holdsSlot  atomic.Bool   // this connection holds one of largeSlots

	frame          frame
	unread         []byte        // the part of frame not yet returned by Read
	snapshotLeft   int64         // snapshot bytes still expected
	snapshotBudget time.Duration // time left to wait for them
	readErr        error

	closeOnce sync.Once
	closeErr  error
}

// Read implements net.Conn.
func (c *inboundConn) Read(b []byte) (int, error) {
	if c.readErr != nil || len(b) == 0 {
		return 0, c.readErr
	}
	if len(c.unread) > 0 {
		n := copy(b, c.unread)
		c.unread = c.unread[n:]
		return n, nil
	}
	var n int
	var err error
	if c.snapshotLeft > 0 {
		n, err = c.readSnapshot(b)
	} else if err = c.readFrame(); err == nil {
		return c.Read(b)
	}
	if err == nil {
		return n, nil
	}
	c.readErr = err
	c.releaseSlot()
	var refusal *refusalError
	if errors.As(err, &refusal) || errors.Is(err, errMalformed) {
		c.guard.recordRefusal(c.peer, c.RemoteAddr(), err)
	}
	c.Close()
	return n, err
}

// readFrame waits indefinitely for a message to begin, then reads and validates it within the
// timeout.
func (c *inboundConn) readFrame() error {
	if c.releaseSlot() {
		c.frame.bytes = nil
	}
	kind, err := c.in.ReadByte()
	if err != nil {
		return err
	}
	if kind >= rpcKinds {
		return refuse(refusedKind, "%#x", kind)
	}
	if c.guard.hasLeft != nil && c.peer != "" && c.guard.hasLeft(c.peer) { // it may have left since it connected
		return refuse(refusedRemoved, "the node was removed from the hub")
	}
	deadline := time.Now().Add(c.guard.timeout)
	if err := c.SetReadDeadline(deadline); err != nil {
		return err
	}
	if err := c.frame.read(kind, c.frameReader(deadline)); err != nil {
		return refuseIfTimeout(err)
	}
	snapshotBytes, err := c.validator.validate(c.frame.bytes)
	if err != nil {
		return err
	}
	if c.validator.leaderCommit > 0 {
		c.guard.leaderCommit.Store(c.validator.leaderCommit)
	}
	c.unread, c.snapshotLeft, c.snapshotBudget = c.frame.bytes, snapshotBytes, c.guard.timeout
	return c.SetReadDeadline(time.Time{})
}

// releaseSlot releases the slot for a large message and reports whether c held one.
func (c *inboundConn) releaseSlot() bool {
	held := c.holdsSlot.CompareAndSwap(true, false)
	if held {
		<-c.largeSlots
	}
	return held
}

// frameReader returns a reader for one message, which acquires a slot once the message exceeds
// largeFrameBytes.
func (c *inboundConn) frameReader(until time.Time) *thresholdReader {
	return &thresholdReader{in: c.in, left: largeFrameBytes, onThreshold: func() error {
		ctx, cancel := context.WithDeadline(context.Background(), until)
		defer cancel()
		if c.peer == "" {
			return nil
		}
		select {
		case c.largeSlots <- struct{}{}:
			c.holdsSlot.Store(true)
			return nil
		case <-ctx.Done():
			return refuse(refusedSlow, "%d large messages are already in progress", maxLargeFrames)
		}
	}}
}

// thresholdReader calls onThreshold once, after left bytes have been read.
type thresholdReader struct {
	in          io.Reader
	left        int
	onThreshold func() error
}

func (r *thresholdReader) Read(b []byte) (int, error) {
	if r.left <= 0 && r.onThreshold != nil {
		if err := r.onThreshold(); err != nil {
			return 0, err
		}
		r.onThreshold = nil
	}
	n, err := r.in.Read(b)
	r.left -= n
	return n, err
}

// readSnapshot reads the data that follows an InstallSnapshot message. It enforces a minimum
// transfer rate, because Raft's main loop is blocked meanwhile.
func (c *inboundConn) readSnapshot(b []byte) (int, error) {
	began := time.Now()
	if err := c.SetReadDeadline(began.Add(c.snapshotBudget)); err != nil {
		return 0, err
	}
	n, err := c.in.Read(b[:min(int64(len(b)), c.snapshotLeft)])
	if err != nil {
		return n, refuseIfTimeout(unexpectedEOF(err))
	}
	c.snapshotLeft -= int64(n)
	earned := time.Duration(int64(c.guard.timeout) * int64(n) / snapshotBytesPerTimeout)
	c.snapshotBudget = min(c.snapshotBudget-time.Since(began)+earned, c.guard.timeout)
	if c.snapshotLeft == 0 {
		return n, c.SetReadDeadline(time.Time{})
	}
	return n, nil
}

func refuseIfTimeout(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return &refusalError{refusedSlow, err}
	}
	return err
}

// Write implements net.Conn. It times out if the peer does not read its responses.
func (c *inboundConn) Write(b []byte) (int, error) {
	if err := c.SetWriteDeadline(time.Now().Add(c.guard.timeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

// Close implements net.Conn.
func (c *inboundConn) Close() error {
	c.closeOnce.Do(func() {
		c.guard.remove(c)
		c.releaseSlot()
		c.closeErr = c.Conn.Close()
	})
	return c.closeErr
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
