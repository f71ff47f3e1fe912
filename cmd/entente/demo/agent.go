package demo

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const (
	// dataDir is an agent's data directory, relative to its file.
	dataDir = "data"
	// agentRate is the agents' limit in calls per second. The simulators have no rate limits, because
	// a demo polls far more often than an agent normally does.
	agentRate = 200
)

const agentHeader = `# Written by entente dev. Paths are relative to this file, and the agent applies changes by itself.
apiVersion: entente/v1
kind: Agent
metadata: {site: %s, name: main}
dir: %s  # the agent's keys and its store
admin: %q

hub:
  addresses: [%q]

# Each *.yaml file in this directory maps the fields of one system to a pact.
bindings: [%s]

`

const agentConnection = `connections:
  %s:
    connector: %s
    url: %q  # a simulator
    auth: %s
    poll: %s  # far more often than a real system would allow
    rate: %d
    ambiguous_wait: 1s  # there is no gateway that could delay a write
`

const agentWebhooks = `    webhook: {secret_file: %s, register: %t}

webhooks: {listen: %q, public_url: "http://%[3]s"}
`

// webhookSetup creates a webhook as an administrator of the system. It is nil if the agent's account may
// do that itself.
type webhookSetup func(url, secret string)

// agentFile returns the path of a site's agent.yaml.
func (h *host) agentFile(site crdt.Site) string {
	return filepath.Join(h.Dir, string(site), "agent.yaml")
}

// writeFile writes a file at a path that is relative to a site's agent.yaml.
func (h *host) writeFile(site crdt.Site, name string, content []byte) error {
	path := filepath.Join(h.Dir, string(site), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o600)
}

// writeBinding writes a binding file, unless the demo is unpaired.
func (h *host) writeBinding(site crdt.Site, name string, text []byte) error {
	if h.cfg.Unpaired {
		return nil
	}
	// The demo's systems start with different records.
	text = bytes.ReplaceAll(text, []byte("\nfields:"), []byte("\non_existing: copy\nfields:"))
	return h.writeFile(site, filepath.Join(config.BindingsDir, name), text)
}

// openAgent writes a site's agent.yaml and its secrets, and opens the agent. Run starts it.
func (h *host) openAgent(site crdt.Site, c tourConnection, setUp webhookSetup) (err error) {
	specs, err := all.Specs()
	if err != nil {
		return err
	}
	opts := daemon.Options{
		File:    h.agentFile(site),
		Runtime: config.Runtime{Specs: specs, Log: h.members[site].log, Software: h.cfg.Software},
	}
	socket, err := filepath.Abs(h.socket(site))
	if err != nil {
		return err
	}
	text := fmt.Appendf(nil, agentHeader, site, dataDir, socket, h.HubAddress, config.BindingsDir)
	if h.cfg.Unpaired {
		err = h.writeFile(site, filepath.Base(opts.File), append(text, "connections: {}\n"...))
	} else {
		opts.WebhookListener, err = h.writeConnected(site, text, c, opts.Runtime, setUp)
	}
	if err != nil {
		return err
	}
	opts.Runtime.Metrics = siteRegistry{prometheus.WrapRegistererWith(prometheus.Labels{"process": string(site)}, h.agentMetrics), h.agentMetrics}
	p, err := daemon.Open(opts)
	if err != nil {
		return err
	}
	h.onClose(func() error {
		if h.started {
			return nil
		}
		return closeConnections(p.Initial)
	})
	h.mux.Handle("/"+string(site)+"/", http.StripPrefix("/"+string(site), p.Supervisor))
	h.agents = append(h.agents, p)
	return nil
}

// writeConnected writes an agent.yaml that starts with header and has one connection. If the connector
// can register webhooks, the file enables them on the returned listener.
func (h *host) writeConnected(site crdt.Site, header []byte, c tourConnection, rt config.Runtime, setUp webhookSetup) (net.Listener, error) {
	file, secretFile := h.agentFile(site), config.SecretsDir+"/"+c.Name
	text := fmt.Appendf(header, agentConnection, c.Name, c.Connector, c.URL, formatAuth(c, secretFile), h.cfg.Poll, agentRate)
	if len(c.Options) > 0 {
		text = fmt.Appendf(text, "    options: %s\n", yamlfile.FormatMapping(c.Options))
	}
	if err := h.writeFile(site, secretFile, []byte(c.Secret+"\n")); err != nil {
		return nil, err
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return nil, err
	}
	rt.Metrics = prometheus.NewRegistry()
	loaded, err := config.NewAgentLoader(file, rt).Load()
	if err != nil {
		return nil, err
	}
	if err := closeConnections(loaded); err != nil {
		return nil, err
	}
	if h.cfg.NoWebhooks || slices.ContainsFunc(loaded.Config.Systems, func(s agent.System) bool {
		_, ok := s.Object.(connectors.WebhookRegistrar)
		return !ok
	}) {
		return nil, nil
	}
	secret := rand.Text()
	if err := h.writeFile(site, secretFile+"-webhook", []byte(secret+"\n")); err != nil {
		return nil, err
	}
	listener, err := listen(0)
	if err != nil {
		return nil, err
	}
	h.onClose(func() error {
		_ = listener.Close() // an agent that ran has closed it already
		return nil
	})
	if setUp != nil {
		setUp(fmt.Sprintf("http://%s/webhooks/%s", listener.Addr(), c.Name), secret)
	}
	return listener, os.WriteFile(file, fmt.Appendf(text, agentWebhooks, secretFile+"-webhook", setUp == nil, listener.Addr().String()), 0o600)
}

// formatAuth returns the value of a connection's auth key.
func formatAuth(c tourConnection, secretFile string) string {
	auth := map[string]string{"method": c.Method, "secret_file": secretFile}
	for key, text := range map[string]string{"username": c.Username, "client_id": c.ClientID, "token_url": c.TokenURL} {
		if text != "" {
			auth[key] = text
		}
	}
	return yamlfile.FormatMapping(auth)
}

func closeConnections(loaded *config.Agent) (err error) {
	for _, c := range loaded.Config.Connections {
		err = errors.Join(err, c.Connection.Close())
	}
	return err
}

// siteRegistry registers metrics with a site's label, and gathers those of all agents.
type siteRegistry struct {
	prometheus.Registerer
	prometheus.Gatherer
}
