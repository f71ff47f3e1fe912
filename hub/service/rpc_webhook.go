package service

import (
	"context"

	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// maxRelayStreams is the limit per agent. An agent needs one; the others leave room
// for broken streams that have not timed out yet.
const maxRelayStreams = 4

// Webhooks reports the requests to an authenticated agent's relay URLs.
type Webhooks interface {
	Listen(ctx context.Context, agent identity.Agent, secrets []wire.RelaySecret, out wire.RelayReceiver) error
}

// WebhookRelay returns a server that authenticates the callers of w and ends their
// streams when s drains.
func (s *Server) WebhookRelay(w Webhooks) wire.WebhookRelayServer {
	return &relayServer{server: s, webhooks: w, streams: newStreams(maxRelayStreams)}
}

type relayServer struct {
	server   *Server
	webhooks Webhooks
	streams  *streams
}

func (r *relayServer) ListenWebhooks(ctx context.Context, secrets []wire.RelaySecret, out wire.RelayReceiver) error {
	agent, release, err := r.server.openStream(ctx, r.streams)
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := r.server.untilDraining(ctx)
	defer cancel()
	return r.webhooks.Listen(ctx, agent, secrets, out)
}
