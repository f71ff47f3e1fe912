// Package config loads the configuration file of a hub node, and the files that it refers to. Start with
// LoadHub. Errors in the file wrap configfile.ErrInvalid and include the line and column.
//
// Within hub, it may import hub, backup/..., replica/... and cluster.
package config

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"os"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/replica/recovery"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/migrate"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

type hubFile struct {
	Dir    string `yaml:"dir,required" doc:"directory for the node's data, key and certificate"`
	Listen struct {
		Agents string `yaml:"agents,required" doc:"HOST:PORT on which agents connect"`
		Nodes  string `yaml:"nodes" doc:"HOST:PORT on which other nodes connect; required for more than one node"`

		WebSocket string `yaml:"websocket" doc:"HOST:PORT on which a load balancer passes on the WebSockets of agents; plain HTTP unless websocket_tls is set; see docs/operate/hub.md"`
	} `yaml:"listen,required" doc:"addresses to listen on"`
	Cluster clusterFile `yaml:"cluster,required" doc:"the hub's CA and its nodes, from which the hub forms by itself"`
	Admin   string      `yaml:"admin" doc:"path of the admin socket; default admin.sock in dir"`
	Metrics string      `yaml:"metrics" doc:"HOST:PORT for /metrics, /healthz and /readyz; default none"`
	Limits  hub.Limits  `yaml:"limits" doc:"rate, queue and storage limits; entente config show prints the defaults"`
	Timing  hub.Timing  `yaml:"timing" doc:"timeouts and intervals; the defaults suit ordinary disks and networks"`
	Storage storageFile `yaml:"storage" doc:"sizes on disk and in memory; entente config show prints the defaults"`
	Backup  backupFile  `yaml:"backup" doc:"backup encryption and schedule; see docs/operate/backup.md"`

	WebSocketTLS *configfile.ServerTLS `yaml:"websocket_tls" doc:"public certificate for WebSockets on listen.websocket and listen.agents"`
	WebhookRelay *webhookRelayFile     `yaml:"webhook_relay" doc:"receive webhooks on behalf of agents; see docs/manual/15-notifications-and-webhooks.md"`

	Console *configfile.ConsoleSection `yaml:"console" doc:"the read-only web console, in which admins are viewers too; default: off until entente hub console starts it on loopback; see docs/manual/01-start.md"`
}

type peerFile struct {
	Agents string `yaml:"agents,required" doc:"HOST:PORT at which agents reach the node"`
	Nodes  string `yaml:"nodes" doc:"HOST:PORT at which other nodes reach the node; required with listen.nodes"`
}

// HubSchema returns the JSON Schema of a hub node's config file.
func HubSchema() *yamlfile.Schema {
	return yamlfile.Shapes{}.Describe(configfile.KindHub, "the configuration of a hub node, usually hub.yaml", hubFile{})
}

// Hub is the loaded config file of a hub node.
type Hub struct {
	Config hub.Config
	// Metrics is the address for /metrics, /healthz and /readyz, or "" to disable them.
	Metrics string
	// Agents and Nodes are the addresses to listen on; Nodes may be "".
	Agents, Nodes string
	// WebSocket is the address for WebSockets, or "" if only the agent port serves them.
	WebSocket string
	// WebhookRelay is the address for webhooks, or "" if the relay is disabled.
	WebhookRelay string
	// MetricsListener is nil until the caller listens on Metrics.
	MetricsListener net.Listener
	Console         configfile.Console

	// Document is the parsed file, for findings about its keys.
	Document *yamlfile.Document
	// BackupDir is "" unless backups go to a directory.
	BackupDir string

	issue func() (*tls.Config, error)
}

// LoadHub reads a hub node's config file and the files that it names. It writes nothing, and refuses data
// in a newer format. To run the node, open its listeners and call IssueCertificate.
func LoadHub(path string, log *slog.Logger, metrics *prometheus.Registry) (*Hub, error) {
	var in hubFile
	r, err := configfile.Open(path, configfile.KindHub, &in)
	if err != nil {
		return nil, err
	}
	return in.load(r, path, log, metrics)
}

// DataDir describes the node's data directory, for an upgrade.
func (h *Hub) DataDir() configfile.DataDir {
	d := recovery.Upgrade(h.Config.Dir)
	convert := d.Convert
	d.Convert = func(ctx context.Context, u *migrate.Upgrade) error {
		return configfile.OtherFormat(h.Document, convert(ctx, u))
	}
	return configfile.DataDir{Directory: d, Doc: h.Document}
}

// CheckHub validates src as the next content of the hub config file at path.
func CheckHub(path string, src []byte) error {
	var in hubFile
	r, err := configfile.Load(path, src, configfile.KindHub, &in)
	if err != nil {
		return err
	}
	_, err = in.load(r, path, nil, nil)
	return err
}

func (in *hubFile) load(r *configfile.File, path string, log *slog.Logger, metrics *prometheus.Registry) (*Hub, error) {
	r.CheckAddress("/listen/agents", in.Listen.Agents)
	r.CheckAddress("/listen/nodes", in.Listen.Nodes)
	r.CheckAddress("/listen/websocket", in.Listen.WebSocket)
	r.CheckAddress("/metrics", in.Metrics)
	checkLimits(r, in.Limits)
	checkTiming(r, in.Timing)
	out := &Hub{Metrics: in.Metrics, Agents: in.Listen.Agents, Nodes: in.Listen.Nodes, Config: hub.Config{
		Dir: r.Path(in.Dir), AdminSocket: in.socket(r),
		Log: log, Metrics: metrics, ClusterFile: path + ".cluster",
		Limits: in.Limits, Timing: in.Timing, Sizes: in.Storage.load(r), Backup: in.Backup.load(r),
	}}
	out.WebhookRelay, out.Config.WebhookRelay = in.WebhookRelay.load(r)
	out.WebSocket, out.Config.WebSocketTLS = in.Listen.WebSocket, in.WebSocketTLS.Load(r, "/websocket_tls", os.ReadFile)
	out.Console = in.Console.Load(r, os.ReadFile)
	out.Document = r.Doc
	if !strings.HasPrefix(in.Backup.To, schemeS3) {
		out.BackupDir = r.Path(in.Backup.To)
	}
	issuer := in.Cluster.load(r, in.Listen.Nodes != "", &out.Config)
	if err := r.Err(); err != nil {
		return nil, err
	}
	if err := recovery.CheckFormat(out.Config.Dir); err != nil {
		return nil, configfile.OtherFormat(r.Doc, err)
	}
	out.issue = func() (*tls.Config, error) { return selfIssue(r, issuer, out.Config.CA, log) }
	return out, nil
}

// IssueCertificate completes h.Config with the node's key and certificate, which it creates in the
// node's directory if necessary.
func (h *Hub) IssueCertificate() (err error) {
	h.Config.TLS, err = h.issue()
	return err
}

// HubSocket returns the admin socket path of a hub config file. It reads no other file.
func HubSocket(path string) (string, error) {
	var in hubFile
	r, err := configfile.Open(path, configfile.KindHub, &in)
	if err != nil {
		return "", err
	}
	return in.socket(r), nil
}

func (in *hubFile) socket(r *configfile.File) string {
	return cmp.Or(r.Path(in.Admin), configfile.AdminSocket(r.Path(in.Dir)))
}
