//go:build servers

package hub_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/publichttp"
	"github.com/entente-sync/entente/proto/wire"
)

// startInspector starts a proxy that terminates TLS and passes HTTP on to the agent port of n. It
// returns the proxy's address and a dialer that trusts its certificate.
func startInspector(t *testing.T, c *hubtest.Cluster, n *hubtest.Node) (string, *hubdial.Dialer) {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: n.Address()})
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: c.Authority().Pool()}}
	proxy.Transport = transport
	s := httptest.NewTLSServer(proxy)
	t.Cleanup(s.Close)
	t.Cleanup(transport.CloseIdleConnections)
	d := &hubdial.Dialer{Roots: x509.NewCertPool()}
	d.Roots.AddCert(s.Certificate())
	return s.Listener.Addr().String(), d
}

func TestWebSocketOnTheAgentPort(t *testing.T) {
	c := hubtest.StartStable(t, 3, nil, nil)
	c.Leader()
	nodes, agent := c.Nodes(), c.TLS(identity.Agent{Site: "acme", Name: "main"})
	front, dialer := startInspector(t, c, nodes[0])
	endpoint := "wss://" + front + hubdial.DefaultPath

	t.Run("fallback, then forwarding", func(t *testing.T) {
		for _, want := range []struct{ address, node string }{
			{front, "n1"}, {nodes[1].Address(), "n2"}, {nodes[0].Address(), "n1"}, {endpoint + "?node=n3", "n3"}, {front, "n1"},
		} {
			conn, err := dialer.Dial(t.Context(), want.address, agent)
			if err != nil {
				t.Fatal(err)
			}
			node, err := identity.NodeFromCertificate(conn.ConnectionState().PeerCertificates[0])
			if conn.Close(); err != nil || node.Name != want.node || !strings.HasPrefix(conn.Path.WebSocket, endpoint) {
				t.Errorf("%s: reached %v by %s, %v; want %s by the WebSocket", want.address, node, conn.Path, err, want.node)
			}
		}
	})

	t.Run("TCP load balancer", func(t *testing.T) {
		// Only the first node's port is reachable, as behind a load balancer that has selected it.
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Host != nodes[0].Address() {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			node, err := net.Dial("tcp", r.Host)
			if err != nil {
				t.Error(err)
				return
			}
			defer node.Close()
			client, _, _ := http.NewResponseController(w).Hijack()
			defer client.Close()
			_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
			go func() { _, _ = io.Copy(node, client) }()
			_, _ = io.Copy(client, node)
		}))
		defer proxy.Close()
		dialer := &hubdial.Dialer{Proxy: &hubdial.Proxy{URL: &url.URL{Scheme: "http", Host: proxy.Listener.Addr().String()}}}
		for _, want := range []*hubtest.Node{nodes[0], nodes[1], nodes[2], nodes[0]} {
			conn, err := dialer.Dial(t.Context(), want.Address(), agent)
			if err != nil {
				t.Fatal(err)
			}
			node, err := identity.NodeFromCertificate(conn.ConnectionState().PeerCertificates[0])
			if conn.Close(); err != nil || node.Name != want.Name {
				t.Errorf("reached %v by %s, %v; want %s", node, conn.Path, err, want.Name)
			}
		}
	})

	t.Run("open streams outlast the limit of HTTP connections", func(t *testing.T) {
		conn, err := dialer.NewClient(endpoint, agent, wire.DialOptions()...)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := wire.NewClient(conn).Handshake(t.Context(), wire.HandshakeRequest{}); err != nil {
			t.Fatal(err)
		}
		state := conn.GetState()
		for range publichttp.MaxConns + 1 {
			idle, err := tls.Dial("tcp", nodes[0].Address(), &tls.Config{RootCAs: c.Authority().Pool(), MaxVersion: tls.VersionTLS12})
			if err != nil {
				t.Fatal(err)
			}
			defer idle.Close()
		}
		if got := conn.GetState(); got != state {
			t.Errorf("the agent's connection is %s, want %s", got, state)
		}
	})
}

func TestHostileWebSocketCallers(t *testing.T) {
	c := hubtest.StartStable(t, 2, nil, nil)
	nodes, agent := c.Nodes(), c.TLS(identity.Agent{Site: "acme", Name: "main"})
	dialer := &hubdial.Dialer{Roots: c.Authority().Pool()}
	endpoint := "wss://" + nodes[0].Address() + hubdial.DefaultPath
	open := func(query string) net.Conn {
		client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: dialer.Roots}}}
		ws, _, err := websocket.Dial(t.Context(), endpoint+query, &websocket.DialOptions{HTTPClient: client, Subprotocols: []string{hubdial.Subprotocol}})
		if err != nil {
			t.Fatal(err)
		}
		stream := hubdial.Stream(ws)
		t.Cleanup(func() { stream.Close() })
		return stream
	}

	for _, target := range []string{nodes[1].NodeAddress(), "127.0.0.1:22", "n9"} {
		if _, err := dialer.Dial(t.Context(), endpoint+"?node="+target, agent); !errors.Is(err, hubdial.ErrWebSocket) || !strings.Contains(err.Error(), "404") {
			t.Errorf("forwarding to %s: %v, want 404", target, err)
		}
	}
	for _, query := range []string{"", "?node=n2"} {
		nested := tls.Client(open(query), &tls.Config{RootCAs: dialer.Roots, ServerName: "127.0.0.1", NextProtos: []string{"http/1.1"}, MaxVersion: tls.VersionTLS12})
		if err := nested.HandshakeContext(t.Context()); err == nil {
			t.Errorf("%q: a WebSocket can be opened inside a WebSocket", query)
		}
		oldest := open(query)
		for range 70 { // more than one address may have without a handshake
			open(query)
		}
		if _, err := io.ReadAll(oldest); err == nil {
			t.Errorf("%q: the oldest silent stream ended normally", query)
		}
		conn, err := dialer.Dial(t.Context(), endpoint+query, agent)
		if err != nil {
			t.Fatalf("%q: silent streams lock an agent out: %v", query, err)
		}
		conn.Close()
	}
}
