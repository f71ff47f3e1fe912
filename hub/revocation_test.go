//go:build servers

package hub_test

import (
	"context"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/wire"
)

// urlSignal closes itself when the webhook relay has sent its URLs.
type urlSignal chan struct{}

func (s urlSignal) URLs([]string) error { close(s); return nil }
func (urlSignal) Posted([]int) error    { return nil }

// openStreams opens a stream of each kind, and returns functions that block until they end.
func openStreams(t *testing.T, conn *grpc.ClientConn, isLeader bool) []func() error {
	t.Helper()
	ctx, client := t.Context(), wire.NewClient(conn)
	feed, err := client.Subscribe(ctx, "tickets", crdt.Position{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := feed.Recv(); err != nil {
		t.Fatal(err)
	}
	publish, err := client.Publish(ctx)
	if err != nil {
		t.Fatal(err)
	}
	listening, webhooks, blobs := make(urlSignal), make(chan error, 1), make(chan error, 1)
	go func() { webhooks <- wire.ListenWebhooks(ctx, conn, []wire.RelaySecret{{1}}, listening) }()
	select {
	case <-listening:
	case err := <-webhooks:
		t.Fatal(err)
	}
	streams := []func() error{
		func() (err error) {
			for err == nil {
				_, err = feed.Recv()
			}
			return err
		},
		func() error { _, err := publish.Recv(); return err },
		func() error { return <-webhooks },
	}
	if isLeader {
		go func() { blobs <- wire.NewBlobClient(conn).WatchRequests(ctx, func(wire.BlobRequest) {}) }()
		streams = append(streams, func() error { return <-blobs })
	}
	return streams
}

func TestHostileRevokedAgentLosesItsStreamsOnEveryNode(t *testing.T) {
	t.Parallel()
	c := hubtest.StartStable(t, 3, tickets(), func(cfg *hub.Config) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		cfg.WebhookRelay = &hub.WebhookRelay{Listener: l, PublicURL: "https://hub.example"}
	})
	leader := c.Leader()
	var streams []func() error
	for _, n := range c.Nodes() {
		hubtest.Eventually(t, "the pact at "+n.Name, func() bool { return n.Hub().Readyz() == nil && len(n.Hub().State().Pacts()) == 1 })
		streams = append(streams, openStreams(t, c.Dial(n, acme), n == leader)...)
	}
	partner, err := c.Client(leader, globex).Subscribe(t.Context(), "tickets", crdt.Position{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := partner.Recv(); err != nil {
		t.Fatal(err)
	}

	if _, err := c.Nodes()[2].Hub().Cluster().Agents().RevokeAgent(t.Context(), &adminv1.RevokeAgentRequest{Site: "acme"}); err != nil {
		t.Fatal(err)
	}
	limit, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	ended := make(chan error, len(streams))
	for _, wait := range streams {
		go func() { ended <- wait() }()
	}
	for i := range streams {
		select {
		case err := <-ended:
			if err == nil {
				t.Error("a stream ended without an error")
			}
		case <-limit.Done():
			t.Fatalf("only %d of %d streams ended within 5 s", i, len(streams))
		}
	}

	for _, n := range c.Nodes() {
		conn := c.Dial(n, acme)
		_, unary := wire.NewClient(conn).Handshake(t.Context(), wire.HandshakeRequest{Protocol: wire.Protocol})
		for _, err := range []error{unary, wire.NewBlobClient(conn).WatchRequests(t.Context(), nil), wire.ListenWebhooks(t.Context(), conn, []wire.RelaySecret{{1}}, nil)} {
			if wire.ReasonOf(err) != wire.ReasonAgentRevoked {
				t.Errorf("a new call at %s: %v", n.Name, err)
			}
		}
	}
	if err := newPublisher(c, globex).publish(t.Context(), 1, 1); err != nil {
		t.Fatal(err)
	}
	if _, err := partner.Recv(); err != nil {
		t.Errorf("the partner's stream: %v", err)
	}
}
