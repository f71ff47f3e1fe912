// Package transport carries Raft messages between hub nodes, on the node port.
//
// New returns a raft.Transport that wraps the library's network transport and adds:
//
//   - Authentication by mutual TLS. A node's Raft address is its name, which is
//     resolved at each dial, so network addresses never enter the log.
//   - A size limit for every message, and a check that its sender is the node in the certificate.
//   - A handshake before the first message, and the query that audits use.
//   - Other protocols on the same port, selected by ALPN.
//
// Within hub, it may import state/...
package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/hub/state/command"
)

// Config configures a Transport.
type Config struct {
	// Node is the name in this node's certificate.
	Node string
	// Listener accepts connections on the node port. Close closes it.
	Listener net.Listener
	// AddressOf resolves a node name to host:port.
	AddressOf func(node string) (string, error)
	// Security configures TLS.
	Security *Security
	// RPCTimeout limits one request and its response.
	RPCTimeout time.Duration
	// FrameTimeout limits the time between the bytes of an inbound message.
	// Zero means RPCTimeout.
	FrameTimeout time.Duration

	Log     *slog.Logger
	RaftLog hclog.Logger

	// The remaining fields are optional.

	// HandleProtocol receives the connections that negotiate ProtocolNode.
	// It owns the connection and must not block.
	HandleProtocol func(*tls.Conn)
	// IsRemoved reports whether a node was removed from the hub. Such a node cannot
	// open Raft connections. Its open ones work as long as IsMember is true, so that
	// a leader that is being removed can transfer leadership. Set both or neither.
	IsRemoved, IsMember func(node string) bool
	// Handshaker runs at the start of every Raft connection.
	Handshaker Handshaker
	// AuditDigest returns this node's digest for the audit at a log index, if it has one.
	AuditDigest func(index uint64) (command.AuditDigest, bool)
	// OnReplicated is called on the leader when a follower has stored a committed entry.
	OnReplicated func(node string, index uint64)
	// Muted makes AppendEntries fail while it returns true, so that followers elect
	// another leader.
	Muted func() bool
}

// Transport implements raft.Transport. It is safe for concurrent use.
type Transport struct {
	*raft.NetworkTransport // sends requests; see serve for those that arrive

	cfg          *Config
	stream       *streamLayer
	requests     chan raft.RPC
	leaderCommit atomic.Uint64

	mu        sync.Mutex
	followers map[string]Follower
	refusals  map[string]uint64 // by code
}

// New returns a Transport that accepts connections at once.
func New(cfg Config) *Transport {
	cfg.FrameTimeout = cmp.Or(cfg.FrameTimeout, cfg.RPCTimeout)
	t := &Transport{
		cfg: &cfg, stream: newStreamLayer(&cfg), requests: make(chan raft.RPC), followers: map[string]Follower{},
		refusals: map[string]uint64{refusedSize: 0, refusedSender: 0, refusedSlow: 0, refusedRemoved: 0},
	}
	t.NetworkTransport = t.newNetworkTransport()
	go t.acceptLoop()
	return t
}

// newNetworkTransport returns a transport of the library that serves only the given connections.
func (t *Transport) newNetworkTransport(conns ...net.Conn) *raft.NetworkTransport {
	layer := &raftLayer{t.stream, make(chan net.Conn, len(conns))}
	for _, conn := range conns {
		layer.conns <- conn
	}
	return raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:                  layer,
		MaxPool:                 3,
		MaxRPCsInFlight:         1, // pipelining wedges a follower after a disk stall (raft#612)
		Timeout:                 t.cfg.RPCTimeout,
		Logger:                  t.cfg.RaftLog,
		MsgpackUseNewTimeFormat: true,
	})
}

// Consumer implements raft.Transport.
func (t *Transport) Consumer() <-chan raft.RPC { return t.requests }

// Close closes the listener and the connections. It may be called more than once.
func (t *Transport) Close() error { return errors.Join(t.NetworkTransport.Close(), t.stream.Close()) }

// Voters returns the Raft configuration in which all the given nodes vote.
func Voters(nodes ...string) raft.Configuration {
	var c raft.Configuration
	for _, node := range nodes {
		c.Servers = append(c.Servers, raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(node), Address: raft.ServerAddress(node)})
	}
	return c
}

// SetHeartbeatHandler ignores the handler, which disables the library's heartbeat fast
// path. That path runs on the connection's goroutine and races with the main loop over
// term, log and commit index, which can violate log matching (raft#695, open in v1.7.3
// and v1.8.0). Without it heartbeats wait behind disk writes, so election timeouts
// must be several seconds.
func (*Transport) SetHeartbeatHandler(func(raft.RPC)) {}

var errMuted = errors.New("this node's disk is not responding, so it does not act as leader")

// AppendEntries implements raft.Transport and records the follower's progress.
func (t *Transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse,
) error {
	if t.cfg.Muted != nil && t.cfg.Muted() {
		return errMuted
	}
	sent := time.Now()
	if err := t.NetworkTransport.AppendEntries(id, target, args, resp); err != nil {
		return err
	}
	var match uint64
	if resp.Success {
		match = args.PrevLogEntry // 0 in a heartbeat
		if n := len(args.Entries); n > 0 {
			match = args.Entries[n-1].Index
		}
	}
	if resp.Term <= args.Term {
		t.recordResponse(string(id), args.Term, match, sent)
	}
	if t.cfg.OnReplicated != nil {
		t.cfg.OnReplicated(string(id), min(match, args.LeaderCommitIndex))
	}
	return nil
}

// InstallSnapshot implements raft.Transport and records the follower's progress.
func (t *Transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse, data io.Reader,
) error {
	sent := time.Now()
	err := t.NetworkTransport.InstallSnapshot(id, target, args, resp, data)
	if err == nil && resp.Success {
		t.recordResponse(string(id), args.Term, args.LastLogIndex, sent)
	}
	return err
}

// Follower is a follower's replication progress, which the Raft library does not expose.
type Follower struct {
	MatchIndex  uint64 // last entry known to match the leader's log
	LastContact time.Time
	// ConfirmedAt is when the newest request to which it has responded was sent. At that time the
	// follower had not voted in a later term.
	ConfirmedAt time.Time
	term        uint64
}

// Follower returns the progress of node, and whether it has responded in the given term.
func (t *Transport) Follower(node string, term uint64) (Follower, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f, ok := t.followers[node]
	return f, ok && f.term == term
}

// recordResponse updates the progress of a follower that has accepted this node as the leader of term.
// Progress from an earlier term is discarded, because the follower's log may have been truncated since.
func (t *Transport) recordResponse(node string, term, match uint64, sent time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.followers[node]
	if term < f.term {
		return
	}
	if term > f.term {
		f = Follower{term: term}
	}
	f.MatchIndex, f.LastContact = max(f.MatchIndex, match), time.Now()
	if sent.After(f.ConfirmedAt) {
		f.ConfirmedAt = sent
	}
	t.followers[node] = f
}

// LeaderCommit returns the commit index in the latest message from a leader. Raft's own
// commit index never exceeds the end of the local log, so it does not show the lag.
func (t *Transport) LeaderCommit() uint64 { return t.leaderCommit.Load() }

// Refusals returns the number of refused messages and connections for every refusal code.
func (t *Transport) Refusals() map[string]uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.refusals)
}

// Handshake connects to node only to run the Handshaker.
func (t *Transport) Handshake(ctx context.Context, node string, timeout time.Duration) error {
	conn, err := t.stream.dial(ctx, node, timeout)
	if err != nil {
		return err
	}
	return conn.Close()
}
