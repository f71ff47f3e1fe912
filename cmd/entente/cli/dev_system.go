//go:build !nodemo

package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/demo"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

func newDevSystem() *cobra.Command {
	var tokenFile, simulator, company string
	var noLimits bool
	var oldTickets int
	var o demo.SystemOptions
	c := &cobra.Command{
		Use:   "system --connector NAME | acme|globex --token-file FILE",
		Short: "Run one simulated system, for an agent in another process",
		Long: "Run an empty system on loopback, with an API for agents and a web page. Its data is lost when it stops,\n" +
			"unless it has a --data-file.\n" +
			"With --connector, it is a simulator of that vendor's API, and its credentials and connection settings are printed.\n" +
			"With acme or globex, it is that company's demo system from entente dev, which accepts the token in --token-file.",
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case (simulator == "") == (len(args) == 0):
				return render.Usagef("give either --connector NAME, or acme or globex")
			case simulator != "":
				return runSimulator(c, simulator, company, o.Address, noLimits, max(oldTickets, 0))
			case tokenFile == "":
				return render.UsageError(errors.New(`required flag "token-file" not set`))
			}
			return runSandbox(c, args[0], tokenFile, o)
		},
	}
	c.Flags().StringVar(&simulator, "connector", "", "simulator to run: "+strings.Join(simulators.Names(simulators.All(), simulators.Editors()), ", ")+", slack")
	c.Flags().StringVar(&o.Address, "listen", "127.0.0.1:0", "loopback address to listen on")
	c.Flags().StringVar(&tokenFile, "token-file", "", "file with the token that the demo system accepts; - reads standard input")
	c.Flags().StringVar(&o.DataFile, "data-file", "", "file in which the demo system keeps its tickets across restarts")
	c.Flags().BoolVar(&o.AllowRemote, "allow-remote", false, "let the demo system listen on any address, as in a container; its page needs no password")
	c.Flags().BoolVar(&noLimits, "no-limits", false, "with --connector, turn off the vendor's rate limits and delays")
	c.Flags().StringVar(&company, "company", "", "with --connector, the company whose people have accounts; use it for a second simulator of one vendor")
	c.Flags().IntVar(&oldTickets, "old-tickets", 0, "with --connector, start with this many tickets from the last five years, mostly closed")
	c.MarkFlagsMutuallyExclusive("no-limits", "token-file")
	c.MarkFlagsMutuallyExclusive("old-tickets", "token-file")
	c.MarkFlagsMutuallyExclusive("company", "token-file")
	for _, flag := range []string{"token-file", "data-file", "allow-remote"} {
		c.MarkFlagsMutuallyExclusive("connector", flag)
	}
	return c
}

func runSimulator(c *cobra.Command, name, company, address string, noLimits bool, oldTickets int) error {
	s, err := demo.OpenSimulator(name, company, address, noLimits, oldTickets)
	if err != nil {
		return devSystemError(err)
	}
	if err := s.Describe(c.OutOrStdout()); err != nil {
		return err
	}
	return s.Run(c.Context())
}

func runSandbox(c *cobra.Command, site, tokenFile string, o demo.SystemOptions) error {
	text, err := cmdutil.ReadSecret(c, tokenFile)
	if err != nil {
		return err
	}
	token := strings.TrimSpace(text)
	if token == "" {
		return render.Usagef("--token-file: the file is empty")
	}
	o.Token = connectors.NewSecret(token)
	s, err := demo.OpenSystem(site, o)
	if err != nil {
		return devSystemError(err)
	}
	fmt.Fprintln(c.OutOrStdout(), s.URL())
	return s.Run(c.Context())
}

func devSystemError(err error) error {
	if errors.Is(err, demo.ErrSystem) || errors.Is(err, demo.ErrNotLoopback) {
		return render.UsageError(err)
	}
	return render.EnvironmentError(err)
}
