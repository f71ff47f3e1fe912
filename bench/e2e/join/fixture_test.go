//go:build servers

package join_test

import (
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/durationpb"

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

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantCode(t *testing.T, what string, err error, code string) {
	t.Helper()
	if got := adminrpc.CodeOf(err) + string(wire.ReasonOf(err)); got != code {
		t.Errorf("%s: %v, want %s", what, err, code)
	}
}

// start returns a hub whose nodes are all ready.
func start(t *testing.T, size int, configure func(*hub.Config)) *hubtest.Cluster {
	t.Helper()
	begin := hubtest.StartStable
	if size == 1 {
		begin = hubtest.Start
	}
	c := begin(t, size, nil, configure)
	awaitReady(t, c)
	return c
}

func awaitReady(t *testing.T, c *hubtest.Cluster) {
	t.Helper()
	for _, n := range c.Nodes() {
		hubtest.Eventually(t, "node "+n.Name, func() bool { return n.Hub().Readyz() == nil })
	}
}

// at returns the way to some nodes.
func at(nodes ...*hubtest.Node) credentials.Hub {
	h := credentials.Hub{Dialer: &hubdial.Dialer{}}
	for _, n := range nodes {
		h.Addresses = append(h.Addresses, n.Address())
	}
	return h
}

// newToken creates a token on the last node, which is not the leader if there are several.
func newToken(t *testing.T, c *hubtest.Cluster, site, agent string) agenttoken.Token {
	t.Helper()
	resp, err := c.Nodes()[len(c.Nodes())-1].Hub().Cluster().Agents().CreateAgentToken(t.Context(),
		&adminv1.CreateAgentTokenRequest{Site: site, Agent: agent, Ttl: durationpb.New(time.Minute)})
	check(t, err)
	token, err := agenttoken.Parse(resp.Token)
	check(t, err)
	return token
}

// join enrolls an agent in dir at the addresses in a new token.
func join(t *testing.T, c *hubtest.Cluster, dir, site, agent string, mode credentials.JoinMode) *credentials.Credentials {
	t.Helper()
	token := newToken(t, c, site, agent)
	creds, err := credentials.Join(t.Context(), dir, credentials.JoinOptions{
		Token: token, Hub: credentials.Hub{Addresses: token.Addresses, Dialer: &hubdial.Dialer{}}, Mode: mode,
	})
	check(t, err)
	return creds
}

func revoke(t *testing.T, n *hubtest.Node, req *adminv1.RevokeAgentRequest) error {
	_, err := n.Hub().Cluster().Agents().RevokeAgent(t.Context(), req)
	return err
}

func dial(t *testing.T, n *hubtest.Node, creds *credentials.Credentials) *grpc.ClientConn {
	t.Helper()
	conn, err := config.Dialer(creds.TLSConfig())(n.Address())
	check(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

// handshake makes one call on a new connection.
func handshake(t *testing.T, n *hubtest.Node, creds *credentials.Credentials) error {
	t.Helper()
	conn := dial(t, n, creds)
	defer conn.Close()
	_, err := wire.NewClient(conn).Handshake(t.Context(), wire.HandshakeRequest{Protocol: wire.Protocol})
	return err
}
