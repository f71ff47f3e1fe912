package config

import (
	"crypto/tls"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/atrest"
	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

type webhooksFile struct {
	Listen    string         `yaml:"listen,required" doc:"HOST:PORT on which the agent receives webhooks"`
	PublicURL string         `yaml:"public_url" doc:"base URL at which vendors reach the listener; needed for webhook.register"`
	TLS       *serverTLSFile `yaml:"tls" doc:"certificate for HTTPS; default plain HTTP, for use behind a reverse proxy"`
}

// webhookRelayFile is the hub's webhook_relay key.
type webhookRelayFile struct {
	Listen    string         `yaml:"listen,required" doc:"HOST:PORT on which the node receives webhooks"`
	PublicURL string         `yaml:"public_url,required" doc:"base URL at which vendors reach the listener"`
	TLS       *serverTLSFile `yaml:"tls" doc:"certificate for HTTPS; default plain HTTP, for use behind a reverse proxy"`
}

type serverTLSFile struct {
	Cert string `yaml:"cert,required" doc:"PEM file with a certificate chain that the clients trust; a renewal applies without a restart"`
	Key  string `yaml:"key,required" doc:"PEM file with the key of cert"`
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
	r.checkListen("/webhooks/listen", in.Listen)
	if in.PublicURL != "" {
		r.checkPublicURL("/webhooks/public_url", in.PublicURL)
	}
	return webhook.Server{Listen: in.Listen, PublicURL: in.PublicURL, TLS: in.TLS.load(r, "/webhooks/tls")}
}

// load returns the address to listen on, and the relay's settings without a listener.
func (in *webhookRelayFile) load(r *reader) (string, *hub.WebhookRelay) {
	if in == nil {
		return "", nil
	}
	r.checkListen("/webhook_relay/listen", in.Listen)
	r.checkPublicURL("/webhook_relay/public_url", in.PublicURL)
	return in.Listen, &hub.WebhookRelay{PublicURL: in.PublicURL, TLS: in.TLS.load(r, "/webhook_relay/tls")}
}

// checkListen reports a required address that is empty or malformed.
func (r *reader) checkListen(at, address string) {
	if address == "" {
		r.doc.Fail("yaml.value", at, "write HOST:PORT", "is empty")
	}
	r.address(at, address)
}

// checkPublicURL reports a base URL to which no path can be appended.
func (r *reader) checkPublicURL(at, text string) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		r.doc.Fail("yaml.value", at, "write https://HOST, without credentials or a query", "is not a base URL")
	}
}

// load returns the TLS settings of a public listener, or nil for plain HTTP.
func (in *serverTLSFile) load(r *reader, at string) *tls.Config {
	if in == nil {
		return nil
	}
	files := &certFiles{cert: r.path(in.Cert), key: r.path(in.Key), atRest: r.key()}
	if _, err := files.get(nil); err != nil {
		r.doc.Fail("config.tls", at+"/cert", "set cert and key to a matching pair of PEM files", "%v", err)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: files.get}
}

// certReloadInterval is how often a public listener rereads its certificate.
const certReloadInterval = 10 * time.Second

// certFiles is a certificate that follows changes to its files.
type certFiles struct {
	cert, key string
	atRest    *atrest.Key

	mu      sync.Mutex
	current *tls.Certificate
	loaded  time.Time
}

// get keeps the previous certificate while the files do not match, as they may
// during a renewal.
func (f *certFiles) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.current != nil && time.Since(f.loaded) < certReloadInterval {
		return f.current, nil
	}
	f.loaded = time.Now()
	cert, err := loadKeyPair(f.cert, f.key, f.atRest)
	if err == nil {
		f.current = &cert
	} else if f.current == nil {
		return nil, err
	}
	return f.current, nil
}

// webhookSettings validates the webhook key of a connection. It returns nil if the
// connection has none. systems may include those of other connections.
func (r *reader) webhookSettings(c *connection, server *webhooksFile, systems []agent.System) *webhook.Settings {
	in, at := c.file.Webhook, yamlfile.Join("/connections", c.env.Name)+"/webhook"
	if in == nil {
		return nil
	}
	cannotRegister := slices.ContainsFunc(systems, func(s agent.System) bool {
		_, ok := s.Object.(connectors.WebhookRegistrar)
		return s.Connection == c.env.Name && !ok
	})
	_, parses := c.conn.(connectors.WebhookParser)
	switch {
	case !parses:
		r.doc.Fail("config.invalid", at, "remove this key; the agent polls the system", "connector %s does not support webhooks", c.spec.Name)
	case !in.Relay && server == nil:
		r.doc.Fail("config.invalid", at, "add webhooks: {listen: HOST:PORT} at the top level, or set relay: true", "the agent has no webhook listener")
	case in.SecretFile == "" && (in.Register || !in.Relay):
		r.doc.Fail("config.invalid", at, "create one with: openssl rand -hex 32", "needs the key \"secret_file\"")
	case in.Register && cannotRegister:
		r.doc.Fail("config.invalid", at+"/register", "create the webhook by hand", "connector %s cannot register webhooks", c.spec.Name)
	case in.Relay && !in.AllowContent && !connectors.CanOmitWebhookContent(c.conn, !in.Register):
		advice := "use the agent's listener or polling"
		if connectors.CanOmitWebhookContent(c.conn, false) {
			advice = "set register: true, so that the agent creates them without content"
		}
		r.doc.Fail("config.invalid", at+"/relay", advice+", or accept that with allow_content: true",
			"the hub's operator could read the records in these %s webhooks, including unshared ones", c.spec.Name)
	case in.Register && !in.Relay && server.PublicURL == "":
		r.doc.Fail("config.invalid", at+"/register", "set webhooks.public_url", "the agent's public URL is not known")
	}
	out := &webhook.Settings{Register: in.Register, Relay: in.Relay, AllowContent: in.AllowContent}
	if in.SecretFile != "" {
		out.Secret = r.secret(at+"/secret_file", in.SecretFile)
	}
	return out
}
