package agentcmd

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/daemon"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/connectors/profiles"
	"github.com/entente-sync/entente/proto/adminrpc"
)

func newAgentRun() *cobra.Command {
	var file string
	var takeOver, paused bool
	var logs cmdutil.LogFlags
	var record cmdutil.RecordFlag
	c := cmdutil.NewCommand("run", "Run an agent",
		`Run an agent in the foreground. It connects to its hub and its systems, and listens for webhooks only if they
are configured. Configuration errors are reported with line and column before any connection is made. Changed
files apply without a restart; see entente agent reload. On SIGTERM, the agent finishes the writes in progress
and exits.`)
	c.RunE = func(c *cobra.Command, _ []string) error {
		log, err := logs.Logger(c.ErrOrStderr())
		if err != nil {
			return err
		}
		specs, err := all.SpecsFor(file)
		if err != nil {
			return err
		}
		cmdutil.LogEnvWarnings(log, file, specs)
		recorder, err := record.Start(log)
		if err != nil {
			return render.EnvironmentError(err)
		}
		return RunAgent(c.Context(), daemon.Options{
			File: file, TakeOver: takeOver, Paused: paused,
			Runtime: config.Runtime{Log: log, Metrics: cmdutil.NewRegistry(), Recorder: recorder},
		})
	}
	cmdutil.AddAgentFileFlag(c, &file)
	c.Flags().BoolVar(&takeOver, "take-over", false, "resume work after another copy of this agent took over; the other copy stops")
	c.Flags().BoolVar(&paused, "paused", false, "start with all systems paused, to preview with entente sync plan")
	logs.Add(c, "info")
	record.Add(c)
	return c
}

// RunAgent runs an agent as the only one of this process, until ctx ends. opts.Runtime needs only Log, Metrics and Recorder.
func RunAgent(ctx context.Context, opts daemon.Options) error {
	go cmdutil.TuneAgentMemory(ctx)
	opts.Runtime.Software = cmdutil.Software()
	opts.Runtime.Profiles = &config.Profiles{
		Dir:  filepath.Join(filepath.Dir(opts.File), profiles.Dir),
		Read: func() (map[string]connectors.Spec, error) { return all.SpecsFor(opts.File) },
	}
	log := opts.Runtime.Log
	if dir, err := config.DataDir(opts.File); err == nil { // daemon.Open reports the error
		if err := cmdutil.UpgradeInLog(ctx, log, dir); err != nil {
			return err
		}
	}
	var process *daemon.Process
	hangups, stop := reloadOnHangup(func(ctx context.Context) error {
		_, err := process.Supervisor.Reload(adminrpc.WithCaller(ctx, adminrpc.Caller{Via: "SIGHUP"}))
		return err
	}, log)
	defer stop()
	opts.Tasks = append(opts.Tasks, hangups, func(context.Context) error {
		cmdutil.NotifyStarted(log)
		return nil
	})
	process, err := daemon.Open(opts)
	if _, ok := errors.AsType[*daemon.ListenError](err); ok {
		return render.EnvironmentError(err)
	} else if err != nil {
		return err
	}
	return cmdutil.RunWithMetrics(ctx, process.Initial.MetricsListener, process.Supervisor, cmdutil.LogShutdown(log, "agent", process.Run))
}
