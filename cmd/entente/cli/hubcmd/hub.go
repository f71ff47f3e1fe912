// Package hubcmd implements "entente hub": the commands that run and administer hub nodes.
//
// Within cmd/entente, it may import console/..., cmdutil, daemon, display and render.
package hubcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/console/access"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// New returns "entente hub".
func New() *cobra.Command {
	return cmdutil.NewGroup("hub", "Run and administer a hub",
		`Run and administer a hub, the cluster of one or more nodes that merges changes and
distributes them to agents.

Most commands call a running node through its admin socket. They use the hub of the current
directory: its hub.yaml, or the hub of entente up. Elsewhere, they use the hub of entente up
--install-service. To select another node, use -f, --socket or --context.`,
		newInit(), newRun(), newStatus(), newConsole(), newToken(), newAgents(), newRevoke(), newMembers(), newRemove(), newTransfer(),
		newPacts(), newErase(), newDigest(), newBackup(), newRecover())
}

func newRun() *cobra.Command {
	var file string
	var logs cmdutil.LogFlags
	c := cmdutil.NewCommand("run", "Run a hub node",
		`Run a hub node in the foreground until it receives SIGINT or SIGTERM.

The configuration is validated before any port is opened. If the node detects disk corruption, or
that its state differs from the other nodes', it prints the cause and exits.`)
	c.RunE = func(c *cobra.Command, _ []string) error {
		log, err := logs.Logger(c.ErrOrStderr())
		if err != nil {
			return err
		}
		go cmdutil.TuneMemory(c.Context())
		cmdutil.LogEnvWarnings(log, file, nil)
		node, err := OpenNode(c.Context(), file, nil, log)
		if err != nil {
			return err
		}
		cmdutil.NotifyStarted(log)
		return node.Run(c.Context())
	}
	addConfigFlag(c, &file)
	logs.Add(c, "info")
	return c
}

// Node is a hub node in this process.
type Node struct {
	Hub *hub.Hub
	// Client calls the node's admin API.
	Client *admin.Client

	loaded  *config.Hub
	current atomic.Pointer[config.Hub] // as of the last Reload
	agents  *movableListener
	console *access.Server
	fatal   chan error
	log     *slog.Logger
}

// OwnAgent describes an agent that runs in the same process as a node.
type OwnAgent struct {
	// Site is hub.Config.OwnSite.
	Site crdt.Site
	// Metrics is the registry that the agent serves. The node adds its metrics, unless it has a metrics port of its own.
	Metrics *prometheus.Registry
}

// OpenNode starts the node of a config file. agent is nil if the node has the process to itself. The caller must call Run.
func OpenNode(ctx context.Context, file string, agent *OwnAgent, log *slog.Logger) (*Node, error) {
	loaded, err := config.LoadHub(file, log, cmdutil.NewRegistry())
	if err != nil {
		return nil, err
	}
	if agent != nil {
		leavePortsToAgent(loaded)
		loaded.Config.OwnSite = agent.Site
		if loaded.Metrics == "" {
			loaded.Config.Metrics = agent.Metrics
		}
	}
	if err := cmdutil.UpgradeInLog(ctx, log, loaded.DataDir()); err != nil {
		return nil, err
	}
	if err := daemon.ListenHub(loaded); err != nil {
		return nil, render.EnvironmentError(err)
	}
	if err := loaded.IssueCertificate(); err != nil {
		return nil, err
	}
	n := &Node{loaded: loaded, console: newConsoleServer(access.ConfigFrom(loaded.Console, loaded.Config.Dir), log), fatal: make(chan error, 1), log: log}
	n.agents, n.Client = &movableListener{current: loaded.Config.AgentListener}, admin.NewClient(loaded.Config.AdminSocket)
	n.current.Store(loaded)
	loaded.Config.AgentListener = n.agents
	loaded.Config.SoftwareVersion = cmdutil.Software()
	loaded.Config.OnFatal = func(err error) { n.fatal <- err }
	loaded.Config.AdminServices = n.console.Handle
	// A signal during the start takes effect afterward, as an ordinary shutdown.
	if n.Hub, err = hub.Open(context.WithoutCancel(ctx), loaded.Config); err != nil {
		return nil, err
	}
	log.Info("hub node started", "agents", loaded.Config.AgentListener.Addr().String(), "nodes", loaded.Nodes, "admin", loaded.Config.AdminSocket)
	return n, nil
}

// leavePortsToAgent turns off the metrics and the console of a hub in an agent's process if environment variables set
// them. The agent reads the same variables, so both would listen on one port.
func leavePortsToAgent(h *config.Hub) {
	isSet := func(at string) bool { return os.Getenv(configfile.EnvName(at)) != "" }
	if isSet("/metrics") {
		h.Metrics = ""
	}
	if isSet("/console/listen") || isSet("/console/oidc/issuer") {
		h.Console = configfile.Console{}
	}
}

// Run serves the node's metrics and console until ctx ends, and then closes the node.
func (n *Node) Run(ctx context.Context) error {
	return cmdutil.RunWithMetrics(ctx, n.loaded.MetricsListener, n.Hub.Handler(), cmdutil.LogShutdown(n.log, "hub node", func(ctx context.Context) error {
		go n.logWhenReady(ctx)
		consoleDone := make(chan error, 1)
		go func() { consoleDone <- n.console.Run(ctx, n.newSite) }()
		select {
		case err := <-consoleDone: // ctx has ended, and no page reads the node's state any more
			return errors.Join(err, n.Hub.Close())
		case err := <-n.fatal: // no Close: after a fatal error, nothing more may be written
			return fmt.Errorf("the node stopped itself: %w", err)
		}
	}))
}

// PublicAddresses returns cluster.public_addresses.
func (n *Node) PublicAddresses() []string { return n.current.Load().Config.PublicAddresses }

// Addr returns the address on which the node accepts agents.
func (n *Node) Addr() *net.TCPAddr { return n.agents.Addr().(*net.TCPAddr) }

// Reload applies listen.agents, the result of PublicAddresses, limits.site_stored_bytes, and changes of an existing backup
// schedule from the node's file. After an error, nothing has changed. Calls must not overlap.
func (n *Node) Reload(ctx context.Context, file string) error {
	next, err := config.LoadHub(file, n.log, nil)
	if err != nil {
		return err
	}
	if next.Agents != n.current.Load().Agents {
		if err := n.agents.move(next.Agents); err != nil {
			return adminrpc.Refusedf("start.listen", "the hub cannot accept other machines, so nothing was changed: %v", err).
				WithHint("stop the program that uses port %d", n.Addr().Port)
		}
	}
	n.Hub.RescheduleBackups(ctx, next.Config.Backup)
	n.Hub.SetSiteStoredBytes(next.Config.Limits.SiteStoredBytes)
	n.current.Store(next)
	return nil
}

// logWhenReady logs the first time that the node can serve agents.
func (n *Node) logWhenReady(ctx context.Context) {
	for retry.Sleep(ctx, 100*time.Millisecond) {
		if n.Hub.Readyz() == nil {
			n.log.Info("hub node is ready", "leader", n.Hub.Status().Leader)
			return
		}
	}
}
