//go:build servers

package leak_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"testing"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/proto/wire"
)

// recording is a buffer that is safe for concurrent use.
type recording struct {
	mu   sync.Mutex
	data []byte
}

func (r *recording) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.data = append(r.data, b...)
	return len(b), nil
}

func (r *recording) bytes() []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clip(r.data)
}

// tap records the inside of TLS on all connections of its dialers.
type tap struct {
	mu    sync.Mutex
	conns []*tappedConn
}

func (t *tap) dialer(config *tls.Config) uplink.Dialer {
	return func(address string) (*grpc.ClientConn, error) {
		return grpc.NewClient(address, append(wire.DialOptions(), grpc.WithNoProxy(), grpc.WithTransportCredentials(tappedTLS{credentials.NewTLS(config), t}))...)
	}
}

type tappedTLS struct {
	credentials.TransportCredentials
	tap *tap
}

func (c tappedTLS) Clone() credentials.TransportCredentials { return c }

func (c tappedTLS) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := c.TransportCredentials.ClientHandshake(ctx, authority, raw)
	if err != nil {
		return nil, nil, err
	}
	tapped := &tappedConn{Conn: conn}
	c.tap.mu.Lock()
	defer c.tap.mu.Unlock()
	c.tap.conns = append(c.tap.conns, tapped)
	return tapped, info, nil
}

type tappedConn struct {
	net.Conn
	sent, received recording
}

func (c *tappedConn) Write(b []byte) (int, error) {
	_, _ = c.sent.Write(b)
	return c.Conn.Write(b)
}

func (c *tappedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	_, _ = c.received.Write(b[:n])
	return n, err
}

// collect adds the recorded traffic to seen, both as it is and decoded.
func (t *tap) collect(tt *testing.T, seen evidence) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.conns {
		for where, raw := range map[place][]byte{placeSent: bytes.TrimPrefix(c.sent.bytes(), []byte(http2.ClientPreface)), placeReceived: c.received.bytes()} {
			seen.add(where, raw)
			seen.add(where, decodeHTTP2(tt, raw)...)
		}
	}
}

// decodeHTTP2 returns the data of each stream in one direction of a connection, and all headers. On the
// wire, a frame boundary can split a token, and headers are compressed.
func decodeHTTP2(t *testing.T, raw []byte) [][]byte {
	framer := http2.NewFramer(nil, bytes.NewReader(raw))
	framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	streams := map[uint32][]byte{}
	var headers []byte
	for {
		frame, err := framer.ReadFrame()
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) { // the hub was killed in mid-frame
			return append(slices.Collect(maps.Values(streams)), headers)
		}
		check(t, err)
		switch f := frame.(type) {
		case *http2.DataFrame:
			streams[f.StreamID] = append(streams[f.StreamID], f.Data()...)
		case *http2.MetaHeadersFrame:
			for _, field := range f.Fields {
				headers = appendStrings(headers, field.Name, field.Value)
			}
		}
	}
}
