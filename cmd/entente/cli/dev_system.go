//go:build !nodemo

package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/demo"
)

func newDevSystem() *cobra.Command {
	var name string
	var o demo.SimulatorOptions
	c := cmdutil.NewCommand("system --connector NAME", "Run one simulated system, for an agent in another process",
		`Run a simulator of a vendor's API on loopback, with a web page for its users, and print its credentials and
connection settings. It starts empty, and its data is lost when it stops, unless it has a --data-file.`)
	c.RunE = func(c *cobra.Command, _ []string) error {
		s, err := demo.OpenSimulator(name, o)
		if err != nil {
			return devSystemError(err)
		}
		if err := s.Describe(c.OutOrStdout()); err != nil {
			return err
		}
		return s.Run(c.Context())
	}
	flags := c.Flags()
	flags.StringVar(&name, "connector", "", "simulator to run: "+simulatorNames()+", slack")
	flags.StringVar(&o.Address, "listen", "127.0.0.1:0", "loopback address to listen on")
	flags.StringVar(&o.DataFile, "data-file", "", "file in which a simulator of Jira or ServiceNow keeps its tickets across restarts")
	flags.BoolVar(&o.AllowRemote, "allow-remote", false, "listen on any address, as in a container; the page needs no password, and the credentials are public")
	flags.BoolVar(&o.NoLimits, "no-limits", false, "turn off the vendor's rate limits and delays")
	flags.StringVar(&o.Company, "company", "", "company whose people have accounts; use it for a second simulator of one vendor")
	flags.IntVar(&o.OldTickets, "old-tickets", 0, "start with this many tickets from the last five years, mostly closed")
	cmdutil.RequireFlag(c, "connector")
	c.MarkFlagsMutuallyExclusive("old-tickets", "data-file")
	return c
}

func devSystemError(err error) error {
	if errors.Is(err, demo.ErrSystem) || errors.Is(err, demo.ErrNotLoopback) {
		return render.UsageError(err)
	}
	return render.EnvironmentError(err)
}
