// Package hubcmd implements "entente hub": the commands that run and administer hub nodes.
package hubcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/config"
	"github.com/entente-sync/entente/hub"
)

// New returns "entente hub".
func New() *cobra.Command {
	c := cmdutil.NewGroup("hub", "Run a node of a hub, and administer it",
		"Run a node of a hub, and administer it. Commands talk to a node's admin socket: that of hub.yaml here, of -f FILE, --socket or --context.")
	c.AddCommand(newHubRun(), newHubMembers(), newHubDigest(), newHubSnapshot(), newHubInit(), newHubToken(), newHubJoin(),
		newHubRemove(), newHubReplace(), newHubTransfer(), newHubRecover())
	return c
}

func newHubRun() *cobra.Command {
	var file string
	var logs cmdutil.LogFlags
	c := &cobra.Command{
		Use:   "run -f FILE",
		Short: "Run a hub node until it is told to stop",
		Long:  "Run a hub node until it is told to stop. Mistakes in its files are named by line and column before anything listens. A node that doubts\nits disk or its state stops itself and says why.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			log, err := logs.Logger(c.ErrOrStderr())
			if err != nil {
				return err
			}
			go cmdutil.TendMemory(c.Context())
			registry := cmdutil.NewRegistry()
			loaded, err := config.LoadHub(file, log, registry)
			if err != nil {
				return err
			}
			if err := loaded.Listen(); err != nil {
				return render.EnvironmentError(err)
			}
			beside, err := cmdutil.ListenMetrics(loaded.Metrics)
			if err != nil {
				return err
			}
			failed := make(chan error, 1)
			loaded.Config.SoftwareVersion = cmdutil.Software()
			loaded.Config.OnFatal = func(err error) { failed <- err }
			h, err := hub.Open(c.Context(), loaded.Config)
			if err != nil {
				return err
			}
			log.Info("hub node runs", "agents", loaded.Config.AgentListener.Addr().String(), "nodes", loaded.Nodes,
				"admin", loaded.Config.AdminSocket)
			return cmdutil.RunWithMetrics(c.Context(), beside, h.Handler(), func(ctx context.Context) error {
				return runHub(ctx, h, failed)
			})
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "", "the node's configuration")
	cmdutil.RequireFlag(c, "file")
	logs.Add(c, "info")
	return c
}

// runHub closes h when ctx ends. A node that stopped itself is not closed: its
// disk or its state is in doubt, and nothing more may be written.
func runHub(ctx context.Context, h *hub.Hub, failed <-chan error) error {
	select {
	case <-ctx.Done():
		return h.Close()
	case err := <-failed:
		return fmt.Errorf("the node stopped itself: %w", err)
	}
}
