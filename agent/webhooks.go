package agent

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/wire"
)

// relayKeyFile is the file in Config.Dir from which the relay URLs are derived.
const relayKeyFile = "webhook-relay.key"

// checkWebhook reports webhook settings of a connection that cannot work.
func (c *Config) checkWebhook(conn Connection) error {
	w := conn.Webhook
	if w == nil {
		return nil
	}
	_, parses := conn.Connection.(connectors.WebhookParser)
	switch {
	case !parses:
		return fmt.Errorf("connection %s: the connector does not support webhooks", conn.Name)
	case !w.Relay && !c.Webhooks.Enabled():
		return fmt.Errorf("connection %s: webhooks need a listener or the hub's relay", conn.Name)
	case w.Secret.IsZero() && (w.Register || !w.Relay):
		return fmt.Errorf("connection %s: webhooks need a secret", conn.Name)
	case w.Register && !w.Relay && c.Webhooks.PublicURL == "":
		return fmt.Errorf("connection %s: registering webhooks needs a public URL", conn.Name)
	}
	return nil
}

// openWebhooks creates the webhook service. It needs the gates of loadSystems.
func (a *Agent) openWebhooks() error {
	config := webhook.Config{Server: a.config.Webhooks, Log: a.config.Log}
	for _, conn := range a.config.Connections {
		if conn.Webhook == nil {
			continue
		}
		registrars := map[string]connectors.WebhookRegistrar{}
		for _, s := range a.config.Systems {
			if r, ok := s.Object.(connectors.WebhookRegistrar); ok && s.Connection == conn.Name && !s.AwaitStart {
				registrars[s.Name] = r
			}
		}
		config.Connections = append(config.Connections, webhook.Connection{
			Name: conn.Name, Settings: *conn.Webhook, Registrars: registrars,
			Parser: conn.Connection.(connectors.WebhookParser), // checked by Config.Validate
			Paused: func() bool { return a.gates[conn.Name].Failure() != nil },
			Hint:   func(hints []connectors.Hint) error { return a.Hint(conn.Name, hints) },
		})
	}
	if slices.ContainsFunc(config.Connections, func(c webhook.Connection) bool { return c.Relay }) {
		key, err := webhook.LoadRelayKey(filepath.Join(a.config.Dir, relayKeyFile))
		if err != nil {
			return fmt.Errorf("webhook relay: %w", err)
		}
		config.Relay = webhook.Relay{Addresses: a.config.Hub, Listen: a.listenAtRelay, Key: key}
	}
	a.webhooks = webhook.New(config)
	return nil
}

// listenAtRelay implements webhook.Relay.Listen.
func (a *Agent) listenAtRelay(ctx context.Context, address string, secrets []wire.RelaySecret, r wire.RelayReceiver) error {
	conn, err := a.config.Dial(address)
	if err != nil {
		return err
	}
	defer conn.Close()
	return wire.ListenWebhooks(ctx, conn, secrets, r)
}
