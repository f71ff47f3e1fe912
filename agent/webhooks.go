package agent

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/agent/run/datadir"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/wire"
)

// openWebhooks creates the webhook service.
func (a *Agent) openWebhooks() error {
	config := webhook.Config{Server: a.config.Webhooks, Dir: filepath.Join(a.config.Dir, "webhooks"), AtRest: a.config.AtRest, Unregister: a.unregisterWebhook, Log: a.config.Log}
	for _, conn := range a.config.Connections {
		if conn.Webhook == nil {
			continue
		}
		var systems []webhook.System
		for _, s := range a.systems.Configured {
			if pact := s.BindingHeader().Pact(); s.Connection == conn.Name && a.config.Pact(pact) != nil {
				registrar, _ := s.Object.(connectors.WebhookRegistrar)
				systems = append(systems, webhook.System{
					Name: s.Name, Pact: string(pact), Registrar: registrar, Settings: s.WebhookSettings, Stopped: s.AwaitStart || a.systems.Running[s.Name] == nil,
				})
			}
		}
		config.Connections = append(config.Connections, webhook.Connection{
			Name: conn.Name, Address: conn.Address, Settings: *conn.Webhook, Systems: systems,
			Parser: conn.Connection.(connectors.WebhookParser), // checked by Config.Validate
			Paused: func() bool { return a.systems.Gates[conn.Name].Failure() != nil },
			Hint:   func(hints []connectors.Hint) error { return a.systems.Hint(conn.Name, hints) },
		})
	}
	if slices.ContainsFunc(config.Connections, func(c webhook.Connection) bool { return c.Relay }) {
		key, err := webhook.LoadRelayKey(datadir.RelayKey(a.config.Dir), a.config.Recovery.Seed, a.config.AtRest)
		if err != nil {
			return fmt.Errorf("webhook relay: %w", err)
		}
		config.Relay = webhook.Relay{Addresses: a.config.Hub, Listen: a.listenAtRelay, Key: key}
	}
	a.webhooks = webhook.New(config)
	return nil
}

// unregisterWebhook implements webhook.Config.Unregister.
func (a *Agent) unregisterWebhook(ctx context.Context, settings, url string) error {
	if a.config.UnregisterWebhook == nil {
		return errors.New("this agent was not started from a configuration file")
	}
	return a.config.UnregisterWebhook(ctx, settings, url)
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
