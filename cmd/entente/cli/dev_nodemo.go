//go:build nodemo

package cli

import (
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// newDev returns a command that explains why there is no demo, because help texts refer to it.
func newDev() *cobra.Command {
	return &cobra.Command{
		Use:                "dev",
		Short:              "Run a demo (not in this build)",
		Args:               cobra.ArbitraryArgs,
		DisableFlagParsing: true,
		RunE: func(*cobra.Command, []string) error {
			return render.Usagef("the demo and the simulators are missing, because this program was built with the tag nodemo")
		},
	}
}
