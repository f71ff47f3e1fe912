package config

import (
	"slices"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

type webhooksFile struct {
	Listen    string                `yaml:"listen,required" doc:"HOST:PORT on which the agent receives webhooks"`
	PublicURL string                `yaml:"public_url" doc:"base URL at which vendors reach the listener; needed for webhook.register"`
	TLS       *configfile.ServerTLS `yaml:"tls" doc:"certificate for HTTPS; default plain HTTP, for use behind a reverse proxy"`
}

type webhookFile struct {
	SecretFile string `yaml:"secret_file" doc:"file with the secret that signs deliveries; optional only with relay and without register"`
	Register   bool   `yaml:"register" doc:"create, renew and delete the webhook through the vendor's API"`
	Relay      bool   `yaml:"relay" doc:"receive deliveries through the hub's relay instead of the agent's listener"`

	AllowContent bool `yaml:"allow_content" doc:"use the relay although the webhooks may have the content of records; the hub's operator can then read it, also that of unshared records"`
}

func (in *webhooksFile) load(r *reader) webhook.Server {
	if in == nil {
		return webhook.Server{}
	}
	r.CheckListen("/webhooks/listen", in.Listen)
	if in.PublicURL != "" {
		r.CheckPublicURL("/webhooks/public_url", in.PublicURL)
	}
	return webhook.Server{Listen: in.Listen, PublicURL: in.PublicURL, TLS: in.TLS.Load(r.File, "/webhooks/tls", r.key().ReadFile)}
}

// webhookSettings validates the webhook key of a connection. It returns nil if the
// connection has none. systems may include those of other connections.
func (r *reader) webhookSettings(c *Connection, server *webhooksFile, systems []agent.System) *webhook.Settings {
	in, at := c.file.Webhook, yamlfile.Join("/connections", c.Env.Name)+"/webhook"
	if in == nil {
		return nil
	}
	cannotRegister := slices.ContainsFunc(systems, func(s agent.System) bool {
		_, ok := s.Object.(connectors.WebhookRegistrar)
		return s.Connection == c.Env.Name && !ok
	})
	_, parses := c.Connection.(connectors.WebhookParser)
	switch {
	case !parses:
		r.Fail(at, "remove this key; the agent polls the system", "connector %s does not support webhooks", c.Spec.Name)
	case !in.Relay && server == nil:
		r.Fail(at, "add webhooks: {listen: HOST:PORT} at the top level, or set relay: true", "the agent has no webhook listener")
	case in.SecretFile == "" && (in.Register || !in.Relay):
		r.Fail(at, "create one with: openssl rand -hex 32", "needs the key \"secret_file\"")
	case in.Register && cannotRegister:
		r.Fail(at+"/register", "create the webhook by hand", "connector %s cannot register webhooks", c.Spec.Name)
	case in.Relay && !in.AllowContent && !connectors.CanOmitWebhookContent(c.Connection, !in.Register):
		advice := "use the agent's listener or polling"
		if connectors.CanOmitWebhookContent(c.Connection, false) {
			advice = "set register: true, so that the agent creates them without content"
		}
		r.Fail(at+"/relay", advice+", or accept that with allow_content: true",
			"the hub's operator could read the records in these %s webhooks, including unshared ones", c.Spec.Name)
	case in.Register && !in.Relay && server.PublicURL == "":
		r.Fail(at+"/register", "set webhooks.public_url", "the agent's public URL is not known")
	}
	out := &webhook.Settings{Register: in.Register, Relay: in.Relay, AllowContent: in.AllowContent}
	if in.SecretFile != "" {
		out.Secret = r.secret(at+"/secret_file", in.SecretFile)
	}
	return out
}
