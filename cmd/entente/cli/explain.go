package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/codes"
)

func newExplain() *cobra.Command {
	c := cmdutil.NewCommand("explain [CODE]", "Explain an error code",
		`Explain an error or hold code: what it means, who can fix it, whether it is retried, what happens to the data,
and what to do next. Without CODE, list all codes. This command works offline.`)
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(args) == 0 {
			all := codes.All()
			return render.Show(c, all, func(w *render.Text) {
				for _, e := range all {
					fmt.Fprintf(w, "%-28s %s\n", e.Code, render.LinkDocs(e.Meaning))
				}
			})
		}
		e, err := codes.Lookup(args[0])
		if err != nil {
			return render.UsageError(err)
		}
		return render.Show(c, e, func(w *render.Text) {
			text := fmt.Sprintf("%s\n\n%s\n\n  who can act  %s\n  retried      %s\n  data         %s\n  next         %s\n", e.Code, e.Meaning, e.Who, e.Retried, e.Data, e.Next)
			fmt.Fprint(w, render.LinkDocs(text))
		})
	}
	c.ValidArgsFunction = func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		return codes.Names(), cobra.ShellCompDirectiveNoFileComp
	}
	render.AddOutputFlag(c, "code")
	return c
}
