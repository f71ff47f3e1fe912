package hub

import (
	"context"
	"crypto/tls"
	"net"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/hub/webhookrelay"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/publichttp"
	"github.com/entente-sync/entente/proto/wire"
)

// WebhookRelay configures a node's webhook relay; see package webhookrelay.
type WebhookRelay struct {
	// Listener accepts the vendors' requests. The hub closes it.
	Listener net.Listener
	// PublicURL is the base URL at which vendors reach the relay. It should be the
	// same on all nodes.
	PublicURL string
	// TLS is nil for plain HTTP.
	TLS *tls.Config
}

func newWebhookMetric() *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "entente_hub_webhook_relay_requests_total",
		Help: "Requests to the webhook relay, by result: relayed, or unknown if no agent listens for the URL at this node.",
	}, []string{"result"})
}

// memberRelay is a relay that only the members of a pact may use.
type memberRelay struct {
	hub   *Hub
	relay *webhookrelay.Relay
}

func newMemberRelay(h *Hub) *memberRelay {
	count := func(result string) { h.metrics.webhooks.WithLabelValues(result).Inc() }
	return &memberRelay{hub: h, relay: webhookrelay.New(h.cfg.WebhookRelay.PublicURL, count)}
}

// Listen implements rpc.Webhooks.
func (m *memberRelay) Listen(ctx context.Context, agent identity.Agent, secrets []wire.RelaySecret, out wire.RelayReceiver) error {
	if !slices.Contains(m.hub.sites(), agent.Site) {
		return wire.Errorf(wire.ReasonPactNotMember, "site %s is not a member of any pact", agent.Site)
	}
	return m.relay.Listen(ctx, agent, secrets, out)
}

// serve receives the vendors' requests until ctx ends.
func (m *memberRelay) serve(ctx context.Context) {
	config := m.hub.cfg.WebhookRelay
	if err := publichttp.Serve(ctx, config.Listener, config.TLS, m.relay); err != nil {
		m.hub.cfg.Log.Error("the webhook relay stopped; agents keep polling", "error", err)
	}
}
