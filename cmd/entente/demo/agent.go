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
	"github.com/entente-sync/entente/connectors/sim/simkit"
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

// writeFile writes a file at a path that is relative to the company's agent.yaml.
func (s *company) writeFile(name string, content []byte) error {
	path := filepath.Join(filepath.Dir(s.File), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o600)
}

// writeBinding writes a binding file, unless the demo is unpaired.
func (h *Demo) writeBinding(s *company, name string, text []byte) error {
	if h.cfg.Unpaired {
		return nil
	}
	// The demo's systems start with different records.
	text = bytes.ReplaceAll(text, []byte("\nfields:"), []byte("\non_existing: copy\nfields:"))
	return s.writeFile(filepath.Join(config.BindingsDir, name), text)
}

// openAgent writes a site's agent.yaml and its secrets, and opens the agent. Run starts it.
func (h *Demo) openAgent(s *company) error {
	specs, err := all.Specs()
	if err != nil {
		return err
	}
	opts := daemon.Options{
		File:    s.File,
		Runtime: config.Runtime{Specs: specs, Log: s.log, Software: h.cfg.Software},
	}
	socket, err := filepath.Abs(s.Socket)
	if err != nil {
		return err
	}
	text := fmt.Appendf(nil, agentHeader, s.Site, dataDir, socket, h.Hub.Address, config.BindingsDir)
	if h.cfg.Unpaired {
		err = s.writeFile(filepath.Base(opts.File), append(text, "connections: {}\n"...))
	} else {
		opts.WebhookListener, err = h.writeConnected(s, text, opts.Runtime)
	}
	if err != nil {
		return err
	}
	opts.Runtime.Metrics = siteRegistry{prometheus.WrapRegistererWith(prometheus.Labels{"process": s.Site}, h.agentMetrics), h.agentMetrics}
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
	h.mux.Handle("/"+s.Site+"/", http.StripPrefix("/"+s.Site, p.Supervisor))
	h.agents = append(h.agents, p)
	return nil
}

// writeConnected writes an agent.yaml that starts with header and has one connection. If the connector
// can register webhooks, the file enables them on the returned listener.
func (h *Demo) writeConnected(s *company, header []byte, rt config.Runtime) (net.Listener, error) {
	file, c := s.File, s.Connection
	secretFile := config.SecretsDir + "/" + c.Name
	text := fmt.Appendf(header, agentConnection, c.Name, c.Connector, c.URL, formatAuth(c, secretFile), h.cfg.Poll, agentRate)
	if len(c.Options) > 0 {
		text = fmt.Appendf(text, "    options: %s\n", yamlfile.FormatMapping(c.Options))
	}
	if err := s.writeFile(secretFile, []byte(c.Secret+"\n")); err != nil {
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
	if err := s.writeFile(secretFile+"-webhook", []byte(secret+"\n")); err != nil {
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
	if s.manualWebhook {
		url := fmt.Sprintf("http://%s/webhooks/%s", listener.Addr(), c.Name)
		s.server.Use(func(t simkit.Tracker) { t.(simkit.WebhookAdmin).SetUpWebhook(url, secret) })
	}
	return listener, os.WriteFile(file, fmt.Appendf(text, agentWebhooks, secretFile+"-webhook", !s.manualWebhook, listener.Addr().String()), 0o600)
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
