package agentcmd

import (
	"os/user"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/config"
	"github.com/entente-sync/entente/connectors/all"
)

func newAgentRun() *cobra.Command {
	var file string
	var takeOver, paused bool
	var logs cmdutil.LogFlags
	c := &cobra.Command{
		Use:   "run",
		Short: "Run an agent",
		Long: "Run an agent in the foreground. It connects to its hub and its systems, and listens for webhooks only if they\n" +
			"are configured. Configuration errors are reported with line and column before any connection is made. On\n" +
			"SIGTERM, the agent finishes the writes in progress and exits.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			log, err := logs.Logger(c.ErrOrStderr())
			if err != nil {
				return err
			}
			go cmdutil.TuneMemory(c.Context())
			specs, err := all.Specs()
			if err != nil {
				return err
			}
			load := func() (*config.Agent, error) {
				return config.LoadAgent(file, config.Runtime{Specs: specs, Log: log, Metrics: cmdutil.NewRegistry(), Software: cmdutil.Software()})
			}
			loaded, err := load()
			if err != nil {
				return err
			}
			loaded.Config.TakeOver = takeOver
			if paused {
				loaded.Config.PausedBy = "operator"
				if u, err := user.Current(); err == nil {
					loaded.Config.PausedBy = u.Username
				}
			}
			listener, err := cmdutil.ListenMetrics(loaded.Metrics)
			if err != nil {
				return err
			}
			supervisor := agent.NewSupervisor(loaded.Config, func() (agent.Config, error) {
				reloaded, err := load()
				if err != nil {
					return agent.Config{}, err
				}
				return reloaded.Config, nil
			})
			run := withNotifications(loaded.Notifications, log, supervisor.Run)
			return cmdutil.RunWithMetrics(c.Context(), listener, supervisor, cmdutil.LogShutdown(log, "agent", run))
		},
	}
	cmdutil.AddAgentFileFlag(c, &file)
	c.Flags().BoolVar(&takeOver, "take-over", false, "resume work after another copy of this agent took over; the other copy stops")
	c.Flags().BoolVar(&paused, "paused", false, "start with all systems paused, to preview with entente binding plan --system")
	logs.Add(c, "info")
	return c
}
