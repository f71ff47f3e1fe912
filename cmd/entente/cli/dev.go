//go:build !nodemo

package cli

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/demo"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

// devFlags holds the flags of "entente dev".
type devFlags struct {
	config  demo.Config
	systems []string
}

func (f *devFlags) open(ctx context.Context) (*demo.Demo, error) {
	switch {
	case f.config.OldTickets < 0:
		return nil, render.Usagef("--old-tickets needs a positive number")
	case len(f.systems) != 2:
		return nil, render.Usagef("--systems needs two simulators, such as jira,servicenow; choose from %s", simulatorNames())
	}
	return demo.Open(ctx, f.config, [2]string(f.systems))
}

func newDev() *cobra.Command {
	var f devFlags
	var logs cmdutil.LogFlags
	c := cmdutil.NewCommand("dev", "Run a demo with two simulated systems",
		`Run a hub and two companies, Acme and Globex, in this process, on loopback. Each has a system, and an agent
with its console. Acme's system is called the tracker, and Globex's the desk. The command prints the address of
a start page with both systems, links to the consoles and a guided tour.
Both systems are simulators of the vendors' APIs, by default of Jira and ServiceNow. They are
synced through the built-in pacts that both support: ticket, contact, or catalog and order.
Nothing is written outside a temporary directory, which is removed at the end. Only one demo runs at a time.`)
	c.RunE = func(c *cobra.Command, _ []string) error {
		log, err := logs.Logger(c.ErrOrStderr())
		if err != nil {
			return err
		}
		// Overrides for a real agent, such as its data directory, must not apply to the demo's.
		if err := configfile.ClearEnv(); err != nil {
			return err
		}
		f.config.Log, f.config.Software, f.config.Sockets = log, cmdutil.Software(), cmdutil.DevSocketDir()
		return runDev(c, &f)
	}
	flags := c.Flags()
	flags.StringSliceVar(&f.systems, "systems", []string{"jira", "servicenow"}, "simulators for Acme and Globex: two of "+simulatorNames()+"; the second may be slack")
	flags.StringVar(&f.config.Dir, "dir", "", "empty directory for the state, kept afterward (default: a temporary one)")
	flags.DurationVar(&f.config.Poll, "poll", 250*time.Millisecond, "time between polls of a system")
	flags.BoolVar(&f.config.NoWebhooks, "no-webhooks", false, "find edits only by polling")
	flags.BoolVar(&f.config.Unpaired, "unpaired", false, "start without connections, pact and bindings, to try the console's setup wizard")
	flags.IntVar(&f.config.Ports.Page, "port", 0, "port of the start page (default: any free port)")
	flags.IntVar(&f.config.Ports.Tracker, "tracker-port", 0, "port of the tracker, Acme's system (default: any free port)")
	flags.IntVar(&f.config.Ports.Desk, "desk-port", 0, "port of the desk, Globex's system (default: any free port)")
	flags.IntVar(&f.config.Ports.Hub, "hub-port", 0, "port of the hub (default: any free port)")
	flags.IntVar(&f.config.Ports.Metrics, "metrics-port", 0, "port of /metrics (default: any free port)")
	flags.IntVar(&f.config.OldTickets, "old-tickets", 0, "give Acme's system this many tickets from the last five years, mostly closed")
	logs.Add(c, "error")
	c.AddCommand(newDevSystem())
	return c
}

// runDev runs the demo until it is interrupted.
func runDev(c *cobra.Command, f *devFlags) error {
	d, err := f.open(c.Context())
	if err != nil {
		return devError(err)
	}
	group, ctx := errgroup.WithContext(c.Context())
	group.Go(func() error { return d.Run(ctx) })
	group.Go(func() error {
		if !d.WaitForAgents(ctx) { // the start page must work immediately
			return nil
		}
		return d.Describe(c.OutOrStdout())
	})
	return errors.Join(group.Wait(), d.Close())
}

// devError gives the errors of package demo their exit codes.
func devError(err error) error {
	switch {
	case errors.Is(err, demo.ErrNotEmpty):
		return render.Usagef("--dir: %w", err)
	case errors.Is(err, demo.ErrSystem):
		return render.Usagef("--systems: %w", err)
	case errors.Is(err, demo.ErrRunning):
		return render.EnvironmentError(err)
	}
	return err
}

func simulatorNames() string {
	return strings.Join(simulators.Names(simulators.All(), simulators.Editors()), ", ")
}
