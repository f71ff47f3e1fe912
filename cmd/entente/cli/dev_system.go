package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/dev"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all/simulators"
)

func newDevSystem() *cobra.Command {
	var address, tokenFile, simulator string
	c := &cobra.Command{
		Use:   "system --connector NAME | acme|globex --token-file FILE",
		Short: "Run one simulated ticket system, for an agent in another process",
		Long: "Run an empty ticket system on loopback, with an API for agents and a web page. Its data is lost when it stops.\n" +
			"With --connector, it is a simulator of that vendor's API, and its credentials and connection settings are printed.\n" +
			"With acme or globex, it is that company's demo system from entente dev, which accepts the token in --token-file.",
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case (simulator == "") == (len(args) == 0):
				return render.Usagef("give either --connector NAME, or acme or globex")
			case simulator != "":
				return runSimulator(c, simulator, address)
			case tokenFile == "":
				return render.UsageError(errors.New(`required flag "token-file" not set`))
			}
			return runSandbox(c, args[0], address, tokenFile)
		},
	}
	c.Flags().StringVar(&simulator, "connector", "", "simulator to run: "+strings.Join(simulators.Names(), ", ")+", slack")
	c.Flags().StringVar(&address, "listen", "127.0.0.1:0", "loopback address to listen on")
	c.Flags().StringVar(&tokenFile, "token-file", "", "file with the token that the demo system accepts; - reads standard input")
	c.MarkFlagsMutuallyExclusive("connector", "token-file")
	return c
}

func runSimulator(c *cobra.Command, name, address string) error {
	s, err := dev.OpenSimulator(name, address)
	if err != nil {
		return devSystemError(err)
	}
	if err := s.Describe(c.OutOrStdout()); err != nil {
		return err
	}
	return s.Run(c.Context())
}

func runSandbox(c *cobra.Command, site, address, tokenFile string) error {
	text, err := cmdutil.ReadSecret(c, tokenFile)
	if err != nil {
		return err
	}
	token := strings.TrimSpace(text)
	if token == "" {
		return render.Usagef("--token-file: the file is empty")
	}
	s, err := dev.OpenSystem(site, address, connectors.NewSecret(token))
	if err != nil {
		return devSystemError(err)
	}
	fmt.Fprintln(c.OutOrStdout(), s.URL())
	return s.Run(c.Context())
}

func devSystemError(err error) error {
	if errors.Is(err, dev.ErrSystem) || errors.Is(err, dev.ErrNotLoopback) {
		return render.UsageError(err)
	}
	return render.EnvironmentError(err)
}
