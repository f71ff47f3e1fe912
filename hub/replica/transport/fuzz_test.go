package transport

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
)

// fakeConn is a net.Conn that reads from a fixed input and discards writes.
type fakeConn struct {
	io.Reader
	closed bool
}

func (*fakeConn) Write(b []byte) (int, error)      { return len(b), nil }
func (g *fakeConn) Close() error                   { g.closed = true; return nil }
func (*fakeConn) LocalAddr() net.Addr              { return nodeAddr("n1") }
func (*fakeConn) RemoteAddr() net.Addr             { return nodeAddr(hostile) }
func (*fakeConn) SetDeadline(time.Time) error      { return nil }
func (*fakeConn) SetReadDeadline(time.Time) error  { return nil }
func (*fakeConn) SetWriteDeadline(time.Time) error { return nil }

// FuzzRaftPort checks that the guard passes on only a prefix of its input, and that Raft can decode
// that prefix without a panic or a nil entry.
func FuzzRaftPort(f *testing.F) {
	for _, frame := range hostileFrames() { // testdata adds valid messages
		f.Add(frame.bytes)
	}
	f.Fuzz(func(t *testing.T, sent []byte) {
		if len(sent) == 0 {
			return
		}
		g := newGuard(&Config{RPCTimeout: time.Second, Log: slog.New(slog.DiscardHandler), ValidateCommands: true})
		raw := &fakeConn{Reader: bytes.NewReader(sent[1:])}
		conn, ok := g.admit(hostile, raw, sent[:1])
		if !ok {
			t.Fatal("the first connection was refused")
		}
		got, err := io.ReadAll(conn)
		if !bytes.HasPrefix(sent, got) {
			t.Fatalf("sent %x, got %x", sent, got)
		}
		if err != nil && !raw.closed {
			t.Fatalf("still open after %v", err)
		}
		if err := conn.Close(); err != nil {
			t.Fatal(err)
		}
		if g.open != 0 || len(g.peers) != 0 {
			t.Fatalf("%d connections are left of %d peers", g.open, len(g.peers))
		}
		decodeAsRaft(t, got)
	})
}

// decodeAsRaft decodes a stream the way the library's transport and main loop do.
func decodeAsRaft(t *testing.T, stream []byte) {
	t.Helper()
	in := bufio.NewReader(bytes.NewReader(stream))
	decoder := codec.NewDecoder(in, &codec.MsgpackHandle{})
	for {
		kind, err := in.ReadByte()
		if errors.Is(err, io.EOF) {
			return
		}
		var appendReq raft.AppendEntriesRequest
		var install raft.InstallSnapshotRequest
		switch kind {
		case rpcAppendEntries:
			err = decoder.Decode(&appendReq)
		case rpcInstallSnapshot:
			err = decoder.Decode(&install)
		case rpcRequestVote:
			err = decoder.Decode(&raft.RequestVoteRequest{})
		case rpcRequestPreVote:
			err = decoder.Decode(&raft.RequestPreVoteRequest{})
		default:
			err = decoder.Decode(&raft.TimeoutNowRequest{})
		}
		if err != nil {
			t.Fatalf("kind %d: %v", kind, err)
		}
		for _, e := range appendReq.Entries {
			if e.Type == raft.LogConfiguration {
				raft.DecodeConfiguration(e.Data)
			}
		}
		if kind == rpcInstallSnapshot {
			raft.DecodeConfiguration(install.Configuration)
			if _, err := io.CopyN(io.Discard, in, install.Size); err != nil {
				return // the snapshot is truncated
			}
		}
	}
}
