package cmdutil

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// ConsoleHelp ends the help of the commands that print a login link.
const ConsoleHelp = "The link works once, for 10 minutes. If the configuration has no console key, the console starts on a\n" +
	"loopback port. An administrator's link also lets you reset a lost password. See docs/manual/01-start.md."

// PrintLoginLink creates a login link and prints it. Standard output has only the link.
func PrintLoginLink(c *cobra.Command, console adminv1.ConsoleServiceClient, req *adminv1.CreateLoginLinkRequest) error {
	resp, err := console.CreateLoginLink(c.Context(), req)
	if err != nil {
		return err
	}
	return render.Show(c, resp, func(w *render.Text) {
		c.PrintErrf("Open this link in a browser. It works once, until %s.\n", resp.ExpireTime.AsTime().Local().Format(time.TimeOnly))
		fmt.Fprintln(w, resp.Url)
	})
}
