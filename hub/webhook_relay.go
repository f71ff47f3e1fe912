package hub

import (
	"context"
	"crypto/tls"
	"net"
	"slices"

	"github.com/entente-sync/entente/hub/service"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/publichttp"
	"github.com/entente-sync/entente/proto/wire"
)

// WebhookRelay configures a node's webhook relay; see package service.
type WebhookRelay struct {
	// Listener accepts the vendors' requests. The hub closes it.
	Listener net.Listener
	// PublicURL is the base URL at which vendors reach the relay. It should be the
	// same on all nodes.
	PublicURL string
	// TLS is nil for plain HTTP.
	TLS *tls.Config
}

func (h *Hub) startWebhookRelay(ctx context.Context) {
	cfg := h.cfg.WebhookRelay
	r := service.NewWebhookRelay(cfg.PublicURL, h.metrics.ObserveWebhook)
	wire.RegisterWebhookRelayServer(h.grpc, h.server.WebhookRelay(memberRelay{h, r}))
	h.tasks.Go(func() {
		if err := publichttp.Serve(ctx, cfg.Listener, cfg.TLS, r); err != nil {
			h.cfg.Log.Error("the webhook relay stopped; agents keep polling", "error", err)
		}
	})
}

// memberRelay restricts a relay to the members of active pacts.
type memberRelay struct {
	hub   *Hub
	relay *service.WebhookRelay
}

// Listen implements service.Webhooks.
func (m memberRelay) Listen(ctx context.Context, agent identity.Agent, secrets []wire.RelaySecret, out wire.RelayReceiver) error {
	if !slices.Contains(m.hub.State().Sites(), agent.Site) {
		return wire.Errorf(wire.ReasonPactNotMember, "site %s is not a member of any pact", agent.Site)
	}
	return m.relay.Listen(ctx, agent, secrets, out)
}
