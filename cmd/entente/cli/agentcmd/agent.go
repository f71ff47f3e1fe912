package agentcmd

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/config"
	"github.com/entente-sync/entente/connectors/all"
)

func newAgent() *cobra.Command {
	c := cmdutil.NewGroup("agent", "Run a company's agent",
		"Run a company's agent. What it does is seen with entente status, and changed with the commands beside this one.")
	c.AddCommand(newAgentRun(), newTestNotifications())
	return c
}

func newAgentRun() *cobra.Command {
	var file string
	var takeOver, paused bool
	var logs cmdutil.LogFlags
	c := &cobra.Command{
		Use:   "run -f FILE",
		Short: "Run an agent until it is told to stop",
		Long:  "Run an agent until it is told to stop. It dials its hub and its systems, and listens for webhooks only if its file says so.\nMistakes in its files are named by line and column before anything is dialled; SIGTERM lets writes under way finish.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			log, err := logs.Logger(c.ErrOrStderr())
			if err != nil {
				return err
			}
			go cmdutil.TendMemory(c.Context())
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
				loaded.Config.PausedBy = cmp.Or(whoami(), "somebody")
			}
			beside, err := cmdutil.ListenMetrics(loaded.Metrics)
			if err != nil {
				return err
			}
			service := agent.NewService(loaded.Config, func() (agent.Config, error) {
				again, err := load()
				if err != nil {
					return agent.Config{}, err
				}
				return again.Config, nil
			})
			return cmdutil.RunWithMetrics(c.Context(), beside, service, withNotifications(loaded.Notifications, log, service.Run))
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "", "the agent's configuration")
	c.Flags().BoolVar(&takeOver, "take-over", false, "work again although another copy of this agent has taken over; that one stops")
	c.Flags().BoolVar(&paused, "paused", false, "pause every system first: entente plan --system shows what would happen, entente resume lets it")
	cmdutil.RequireFlag(c, "file")
	logs.Add(c, "info")
	return c
}
