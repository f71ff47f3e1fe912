package cluster

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	clusterv1 "github.com/entente-sync/entente/proto/entente/cluster/v1"
	"github.com/entente-sync/entente/proto/identity"
)

// callTimeout limits one call to another node.
const callTimeout = 10 * time.Second

// viaNode marks a caller that presented a node certificate.
const viaNode = "node"

// isForwarded reports whether the request came from another node.
func isForwarded(ctx context.Context) bool { return adminrpc.CallerFrom(ctx).Via == viaNode }

// HandleConn takes over a node port connection that negotiated a protocol other than
// Raft. It does not block.
func (m *Manager) HandleConn(conn *tls.Conn) {
	leaf := conn.ConnectionState().PeerCertificates[0] // the handshake requires one
	peer, err := identity.NodeFromCertificate(leaf)
	if err != nil {
		conn.Close()
		return
	}
	m.nodeConns.push(conn, func(ctx context.Context) context.Context {
		ctx = context.WithValue(ctx, nodeCertificateKey{}, leaf)
		return adminrpc.WithCaller(ctx, adminrpc.Caller{Name: peer.Name, Via: viaNode})
	})
}

func (m *Manager) serve(ctx context.Context, listener net.Listener, handler http.Handler) {
	if err := adminrpc.Serve(ctx, listener, handler); err != nil && ctx.Err() == nil {
		m.cfg.Log.Error("stopped serving other nodes", "error", err)
	}
}

// nodeHandler serves callers with a node certificate. A node that is not a member may
// only call Probe, and Announce, which is how it joins or learns that it was removed.
func (m *Manager) nodeHandler() http.Handler {
	mux := m.AdminMux()
	mux.Handle(clusterv1.NewNodeServiceHandler(m, adminrpc.HandlerOptions()))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := m.Revocations.checkCaller(r.Context()); err != nil {
			adminrpc.WriteError(w, r, err)
			return
		}
		caller := adminrpc.CallerFrom(r.Context()).Name
		open := r.URL.Path == clusterv1.NodeServiceAnnounceProcedure || r.URL.Path == clusterv1.NodeServiceProbeProcedure
		if !open && !m.isMember(caller) {
			adminrpc.WriteError(w, r, notMemberError(caller))
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// peerClient calls another node.
type peerClient struct {
	adminv1.MemberServiceClient
	adminv1.EnrollmentServiceClient
	clusterv1.NodeServiceClient
	adminv1.HubPactServiceClient
	adminv1.NodeStatusServiceClient
}

// client returns a client for the named node, or for any node of the hub at address.
// Each call fails after timeout, even if the node accepts the connection and hangs.
func (m *Manager) client(node, address string, timeout time.Duration) peerClient {
	return newPeerClient(timeout, func(ctx context.Context) (net.Conn, error) { return m.replica.DialNode(ctx, node, address) })
}

func newPeerClient(timeout time.Duration, dial func(context.Context) (net.Conn, error)) peerClient {
	c := adminrpc.NewClientWithDialer(func(ctx context.Context) (net.Conn, error) { // once per call
		deadline := time.Now().Add(timeout)
		ctx, cancel := context.WithDeadline(ctx, deadline)
		defer cancel()
		conn, err := dial(ctx)
		if err != nil {
			return nil, err
		}
		if err := conn.SetDeadline(deadline); err != nil {
			conn.Close()
			return nil, err
		}
		return conn, nil
	})
	return peerClient{
		adminrpc.Bind(c, adminv1.NewMemberServiceClient), adminrpc.Bind(c, adminv1.NewEnrollmentServiceClient), adminrpc.Bind(c, clusterv1.NewNodeServiceClient),
		adminrpc.Bind(c, adminv1.NewHubPactServiceClient), adminrpc.Bind(c, adminv1.NewNodeStatusServiceClient),
	}
}

// forward calls method on the leader. A request is forwarded at most once.
func forward[Req, Resp any](ctx context.Context, m *Manager, method func(peerClient, context.Context, *Req) (*Resp, error), req *Req) (*Resp, error) {
	leader := m.remoteLeader()
	if leader == "" || isForwarded(ctx) {
		return nil, noLeaderError(m.cfg.Self.Name)
	}
	if caller := adminrpc.CallerFrom(ctx); caller.Via != "" { // the leader logs only this node as the caller
		m.cfg.Log.Info("forwarding an admin request to the leader", "leader", leader, "caller", caller.String())
	}
	// The leader commits a command and then changes the Raft configuration.
	resp, err := method(m.client(leader, "", 3*callTimeout), ctx, req)
	return resp, forwardError(leader, err)
}

// forwardError reports a transport failure as an unknown outcome. It returns nil and
// the leader's own errors unchanged.
func forwardError(leader string, err error) error {
	if err == nil || adminrpc.CodeOf(err) != "" {
		return err
	}
	return adminrpc.Unavailablef(codeLeaderLost, "no response from leader %s: %v", leader, err).WithHint(hintCheckOutcome)
}

// AdminMux returns a mux with the admin services that both operators and other nodes call.
func (m *Manager) AdminMux() *http.ServeMux {
	mux := adminrpc.NewMux()
	mux.Handle(adminv1.NewMemberServiceHandler(m, adminrpc.HandlerOptions()))
	mux.Handle(adminv1.NewEnrollmentServiceHandler(m.agents, adminrpc.HandlerOptions()))
	mux.Handle(adminv1.NewHubPactServiceHandler(m, adminrpc.HandlerOptions()))
	mux.Handle(adminv1.NewNodeStatusServiceHandler(m, adminrpc.HandlerOptions()))
	return mux
}
