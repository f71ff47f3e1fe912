package config

import (
	"os"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// webhookRelayFile is the hub's webhook_relay key.
type webhookRelayFile struct {
	Listen    string                `yaml:"listen,required" doc:"HOST:PORT on which the node receives webhooks"`
	PublicURL string                `yaml:"public_url,required" doc:"base URL at which vendors reach the listener"`
	TLS       *configfile.ServerTLS `yaml:"tls" doc:"certificate for HTTPS; default plain HTTP, for use behind a reverse proxy"`
}

// load returns the address to listen on, and the relay's settings without a listener.
func (in *webhookRelayFile) load(r *configfile.File) (string, *hub.WebhookRelay) {
	if in == nil {
		return "", nil
	}
	r.CheckListen("/webhook_relay/listen", in.Listen)
	r.CheckPublicURL("/webhook_relay/public_url", in.PublicURL)
	return in.Listen, &hub.WebhookRelay{PublicURL: in.PublicURL, TLS: in.TLS.Load(r, "/webhook_relay/tls", os.ReadFile)}
}
