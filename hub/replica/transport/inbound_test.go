package transport

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net"
	"os"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"github.com/entente-sync/entente/proto/identity"
)

// hostile is the name of a misbehaving peer that has a valid node certificate.
const hostile = "mallory"

func encodeMessage(kind byte, message any) []byte {
	out := bytes.NewBuffer([]byte{kind})
	if err := codec.NewEncoder(out, &codec.MsgpackHandle{}).Encode(message); err != nil {
		panic(err)
	}
	return out.Bytes()
}

func headerOf(node string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(node), Addr: []byte(node)}
}

// hostileFrame is one message that must not reach Raft, and the code of its refusal. The code is
// empty if the library itself refuses the message.
type hostileFrame struct {
	name  string
	code  string
	bytes []byte
}

// Message kinds, as numbered by raft.NetworkTransport.
const (
	rpcAppendEntries byte = iota
	rpcRequestVote
	rpcInstallSnapshot
	rpcTimeoutNow
	rpcRequestPreVote
)

func appendEntries(sender string, dataBytes int) []byte {
	entries := []*raft.Log{{Index: 1, Term: 1, Data: make([]byte, dataBytes)}}
	return encodeMessage(rpcAppendEntries, raft.AppendEntriesRequest{RPCHeader: headerOf(sender), Term: 1, Entries: entries})
}

func hostileFrames() []hostileFrame {
	forged := headerOf("n2")
	return []hostileFrame{
		{"entries with a forged sender", refusedSender, appendEntries("n2", 1)},
		{"vote request with a forged sender", refusedSender, encodeMessage(rpcRequestVote, raft.RequestVoteRequest{RPCHeader: forged, Term: 9})},
		{"pre-vote with a forged sender", refusedSender, encodeMessage(rpcRequestPreVote, raft.RequestPreVoteRequest{RPCHeader: forged, Term: 9})},
		{"snapshot with a forged sender", refusedSender, encodeMessage(rpcInstallSnapshot, raft.InstallSnapshotRequest{RPCHeader: forged, Size: 1})},
		{"TimeoutNow with a forged sender", refusedSender, encodeMessage(rpcTimeoutNow, raft.TimeoutNowRequest{RPCHeader: forged})},
		{"oversized message", refusedSize, appendEntries(hostile, maxRequestBytes+1<<20)},
		{"incomplete message", refusedSlow, []byte{rpcAppendEntries, 0x8a, 0xa4, 'T', 'e'}},
		{"unknown message kind", "", []byte{0x2a}},
		{"invalid tag", "", []byte{rpcTimeoutNow, 0xc1}},
	}
}

// newTLSTransport starts the transport of n1, and returns a function that connects to it
// as the hostile peer.
func newTLSTransport(t *testing.T, frameTimeout time.Duration) (*Transport, func() net.Conn) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ca := newAuthority(t)
	tr := New(Config{
		Node: "n1", Listener: listener, Security: securityOf(t, ca, ca, identity.Node{Hub: hubID, Name: "n1"}),
		RPCTimeout: testTimeout, FrameTimeout: frameTimeout,
		Log: slog.New(slog.DiscardHandler), RaftLog: hclog.NewNullLogger(),
	})
	t.Cleanup(func() { tr.Close() })
	client := securityOf(t, ca, ca, identity.Node{Hub: hubID, Name: hostile}).TLSConfig("n1")
	return tr, func() net.Conn {
		conn, err := tls.Dial("tcp", listener.Addr().String(), client)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		if err := conn.SetDeadline(time.Now().Add(testTimeout)); err != nil {
			t.Fatal(err)
		}
		return conn
	}
}

// Each invalid message closes the connection, is counted under its code, and never
// reaches Raft.
func TestHostileFramesAreRefused(t *testing.T) {
	for _, frame := range hostileFrames() {
		t.Run(frame.name, func(t *testing.T) {
			timeout := testTimeout
			if frame.code == refusedSlow {
				timeout = 50 * time.Millisecond
			}
			tr, dial := newTLSTransport(t, timeout)
			want := tr.Refusals()
			if frame.code != "" {
				want[frame.code]++
			}
			conn := dial()
			_, _ = conn.Write(frame.bytes) // may be closed before the last byte
			if _, err := conn.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("Read = %v, want a closed connection", err)
			}
			if got := tr.Refusals(); !maps.Equal(got, want) {
				t.Errorf("refusals = %v, want %v", got, want)
			}
			select {
			case rpc := <-tr.Consumer():
				t.Errorf("Raft received %+v", rpc.Command)
			default:
			}
		})
	}
}

// The size limit applies to each message of a connection, and not to the data of a snapshot.
func TestLargeTransfersArrive(t *testing.T) {
	tr, dial := newTLSTransport(t, testTimeout)
	const snapshotBytes = 2 * maxRequestBytes
	snapshot := encodeMessage(rpcInstallSnapshot, raft.InstallSnapshotRequest{RPCHeader: headerOf(hostile), Size: snapshotBytes})
	large := appendEntries(hostile, maxRequestBytes-1<<10)
	conn := dial()
	responses := codec.NewDecoder(conn, &codec.MsgpackHandle{})
	for _, message := range [][]byte{large, append(snapshot, make([]byte, snapshotBytes)...), large} {
		go func() { _, _ = conn.Write(message) }() // a failure shows as a missing request
		select {
		case rpc := <-tr.Consumer():
			if rpc.Reader != nil {
				if n, err := io.Copy(io.Discard, rpc.Reader); n != snapshotBytes || err != nil {
					t.Fatalf("read %d bytes of the snapshot: %v", n, err)
				}
			}
			rpc.Respond("ok", nil)
		case <-time.After(testTimeout):
			t.Fatalf("no request arrived; refusals: %v", tr.Refusals())
		}
		var errorText, response string
		if err := errors.Join(responses.Decode(&errorText), responses.Decode(&response)); err != nil {
			t.Fatal(err)
		}
	}
}

// A node that has moved on to a later term responds to a former leader, but does not follow it.
func TestResponseFromLaterTermIsNoProgress(t *testing.T) {
	tr, _ := newTLSTransport(t, time.Minute)
	tr.cfg.AddressOf = func(string) (string, error) { return tr.cfg.Listener.Addr().String(), nil }
	const term = 5
	for _, responseTerm := range []uint64{term + 1, term} {
		go func() {
			rpc := <-tr.Consumer()
			rpc.Respond(&raft.AppendEntriesResponse{Term: responseTerm}, nil)
		}()
		request := &raft.AppendEntriesRequest{RPCHeader: headerOf("n1"), Term: term}
		if err := tr.AppendEntries("n1", "n1", request, &raft.AppendEntriesResponse{}); err != nil {
			t.Fatal(err)
		}
		if _, known := tr.Follower("n1", term); known != (responseTerm == term) {
			t.Errorf("after a response in term %d: follows = %t", responseTerm, known)
		}
	}
}
