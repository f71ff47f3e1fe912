//go:build servers

package join_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/connectivity"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity/agenttoken"
	"github.com/entente-sync/entente/proto/wire"
)

func TestHostileTokensAreRefused(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	c := start(t, 1, func(cfg *hub.Config) {
		cfg.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	n := c.Nodes()[0]
	try := func(token agenttoken.Token) error {
		dir := t.TempDir()
		_, err := credentials.Join(t.Context(), dir, credentials.JoinOptions{Token: token, Hub: at(n)})
		if _, loadErr := credentials.Load(dir, nil); err != nil && !errors.Is(loadErr, credentials.ErrMissing) {
			t.Errorf("a failure left credentials: %v", loadErr)
		}
		return err
	}
	expired := newToken(t, c, "globex", "main")
	ahead.Store(int64(2 * time.Minute))
	replaced, good := newToken(t, c, "acme", "main"), newToken(t, c, "acme", "main")
	otherSecret, otherSite, otherPin := good, good, good
	otherSecret.Secret[0]++
	otherSite.Agent.Site = "initech"
	otherPin.Pin[0]++
	wantCode(t, "expired", try(expired), "token.invalid")
	wantCode(t, "replaced", try(replaced), "token.invalid")
	wantCode(t, "another secret", try(otherSecret), "token.invalid")
	wantCode(t, "another site", try(otherSite), "token.invalid")
	wantCode(t, "another pin", try(otherPin), "enroll.wrong_hub")
	check(t, try(good))
	wantCode(t, "reused", try(good), "token.used")
	hubtest.Eventually(t, "the rate limit", func() bool {
		return adminrpc.CodeOf(try(expired)) == "enroll.rate_limited"
	})
}

// The root certificate is public, so a server that merely presents it must not get the token.
func TestHostileServerWithPinnedRootGetsNoToken(t *testing.T) {
	t.Parallel()
	c := start(t, 1, nil)
	token := newToken(t, c, "acme", "main")
	member := join(t, c, t.TempDir(), "globex", "main", credentials.JoinNew)
	cert := *member.Certificate()
	cert.Certificate = append(cert.Certificate[:2:2], c.RootCA().Root().Raw)
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{cert}, NextProtos: []string{agenttoken.Protocol}})
	check(t, err)
	var server sync.WaitGroup
	server.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if n, _ := conn.Read(make([]byte, 1)); n > 0 {
				t.Error("the agent sent a request")
			}
			conn.Close()
		}
	})
	way := credentials.Hub{Addresses: []string{l.Addr().String()}, Dialer: &hubdial.Dialer{}}
	if _, err := credentials.Join(t.Context(), t.TempDir(), credentials.JoinOptions{Token: token, Hub: way}); err == nil {
		t.Error("joined a server that has an agent's certificate")
	}
	l.Close()
	server.Wait()
}

func TestHostileTokenRaceHasOneWinner(t *testing.T) {
	t.Parallel()
	c := start(t, 3, nil)
	token := newToken(t, c, "acme", "main")
	var winners atomic.Int32
	var all sync.WaitGroup
	for i := range 6 {
		all.Go(func() {
			_, err := credentials.Join(t.Context(), t.TempDir(), credentials.JoinOptions{Token: token, Hub: at(c.Nodes()[i%3])})
			if err == nil {
				winners.Add(1)
				return
			}
			wantCode(t, "loser", err, "token.used")
		})
	}
	all.Wait()
	if winners.Load() != 1 {
		t.Errorf("%d winners", winners.Load())
	}
}

func TestHostileCallersReachOnlyTheirOwnServices(t *testing.T) {
	t.Parallel()
	c := start(t, 2, nil)
	n, creds := c.Nodes()[0], join(t, c, t.TempDir(), "acme", "main", credentials.JoinNew)
	check(t, handshake(t, n, creds))

	for _, protocols := range [][]string{{"h2"}, {agenttoken.Protocol}, {agenttoken.Protocol, "h2"}, {"h2", agenttoken.Protocol}} {
		anonymous := &tls.Config{RootCAs: c.Authority().Pool(), NextProtos: protocols}
		conn, err := config.Dialer(anonymous)(n.Address())
		check(t, err)
		_, err = wire.NewClient(conn).Handshake(t.Context(), wire.HandshakeRequest{Protocol: wire.Protocol})
		wantCode(t, "a call without a certificate", err, "hub.unreachable")
		conn.Close()
	}

	// The node port has Raft and the intermediate's key. TLS 1.3 reports a refusal at the first read.
	for _, protocols := range [][]string{nil, {"entente-node/2"}} {
		settings := creds.TLSConfig()
		settings.NextProtos = protocols
		conn, err := tls.Dial("tcp", n.NodeAddress(), settings)
		check(t, err)
		if _, err := conn.Read(make([]byte, 1)); err == nil || err.Error() != "remote error: tls: bad certificate" {
			t.Errorf("an agent on the node port with %q: %v", protocols, err)
		}
		conn.Close()
	}
}

// Join is repeated after a lost response, after a crash between its renames, and after a success.
func TestJoinCanBeRepeated(t *testing.T) {
	t.Parallel()
	c := start(t, 1, nil)
	dir, n := t.TempDir(), c.Nodes()[0]
	first := join(t, c, dir, "acme", "main", credentials.JoinNew)
	o := credentials.JoinOptions{Token: newToken(t, c, "acme", "main"), Hub: at(n)}
	_, err := credentials.Join(t.Context(), dir, o)
	wantCode(t, "existing keys", err, "agent.keys_exist")

	o.Mode, o.Recovery = credentials.JoinRekey, &first.Recovery
	_, err = credentials.Join(t.Context(), dir, o)
	check(t, err)
	current, pending, old := credentials.Dir(dir), credentials.Dir(dir)+".new", credentials.Dir(dir)+".old"
	check(t, errors.Join(os.Rename(current, pending), os.Rename(old, current), os.Remove(filepath.Join(pending, "agent.crt"))))
	rekeyed, err := credentials.Join(t.Context(), dir, o)
	check(t, err)
	if rekeyed.Recovery.Seed != first.Recovery.Seed || rekeyed.Recovery.Identity == first.Recovery.Identity {
		t.Error("a rekey must keep the seed and replace the identity")
	}

	check(t, os.Rename(current, pending))
	o.Hub = at()
	for range 2 {
		again, err := credentials.Join(t.Context(), dir, o)
		check(t, err)
		if again.Recovery != rekeyed.Recovery || !again.Certificate().Leaf.Equal(rekeyed.Certificate().Leaf) {
			t.Error("repeating changed the credentials")
		}
	}
	check(t, handshake(t, n, rekeyed))
	wantCode(t, "the replaced key", handshake(t, n, first), "agent.revoked")

	o = credentials.JoinOptions{Token: newToken(t, c, "acme", "main"), Hub: at(n), Recovery: &rekeyed.Recovery}
	newDisk := t.TempDir()
	restored, err := credentials.Join(t.Context(), newDisk, o)
	check(t, err)
	if restored.Recovery != rekeyed.Recovery {
		t.Error("a new disk has another recovery key")
	}
	if !credentials.IsUnused(dir) || credentials.IsUnused(newDisk) {
		t.Error("a generated recovery key must be unused until the agent starts, and a restored one never")
	}
}

// The load balancer's certificate has nothing to do with the hub's CA.
func TestJoinRenewAndRevokeThroughWebSocket(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	c := start(t, 1, func(cfg *hub.Config) { cfg.WebSocketListener = l })
	balancer := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: l.Addr().String()}))
	defer balancer.Close()
	roots := x509.NewCertPool()
	roots.AddCert(balancer.Certificate())
	way := credentials.Hub{Addresses: []string{balancer.Listener.Addr().String()}, Dialer: &hubdial.Dialer{Roots: roots}}
	creds, err := credentials.Join(t.Context(), t.TempDir(), credentials.JoinOptions{Token: newToken(t, c, "acme", "main"), Hub: way})
	check(t, err)
	check(t, creds.Renew(t.Context(), way))

	conn, err := way.Dialer.NewClient(way.Addresses[0], creds.TLSConfig(), wire.DialOptions()...)
	check(t, err)
	defer conn.Close()
	_, err = wire.NewClient(conn).Handshake(t.Context(), wire.HandshakeRequest{Protocol: wire.Protocol})
	check(t, err)
	check(t, revoke(t, c.Leader(), &adminv1.RevokeAgentRequest{Site: "acme"}))
	hubtest.Eventually(t, "the hub to close the connection", func() bool { return conn.GetState() != connectivity.Ready })
	wantCode(t, "a renewal", creds.Renew(t.Context(), way), "agent.revoked")
}
