package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/codes"
)

func newExplain() *cobra.Command {
	c := &cobra.Command{
		Use:   "explain [CODE]",
		Short: "Explain an error code",
		Long: "Explain an error or hold code: what it means, who can fix it, whether it is retried, what happens to the data,\n" +
			"and what to do next. Without CODE, list all codes. This command works offline.",
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			all, err := codes.All()
			if err != nil {
				return err
			}
			if len(args) == 1 {
				entry, err := codes.Lookup(args[0])
				if err != nil {
					return render.UsageError(err)
				}
				all = []codes.Entry{entry}
			}
			switch {
			case render.Structured(c) && len(args) == 1:
				return render.Print(c, all[0])
			case render.Structured(c):
				return render.Print(c, all)
			}
			return writeEntries(c.OutOrStdout(), all, len(args) == 1)
		},
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return codes.Names(), cobra.ShellCompDirectiveNoFileComp
		},
	}
	render.AddOutputFlag(c, "code")
	return c
}

func writeEntries(w io.Writer, all []codes.Entry, detailed bool) error {
	var b strings.Builder
	for _, e := range all {
		if !detailed {
			fmt.Fprintf(&b, "%-28s %s\n", e.Code, e.Meaning)
			continue
		}
		fmt.Fprintf(&b, "%s\n\n%s\n\n  who can act  %s\n  retried      %s\n  data         %s\n  next         %s\n", e.Code, e.Meaning, e.Who, e.Retried, e.Data, e.Next)
	}
	_, err := io.WriteString(w, render.LinkDocs(b.String()))
	return err
}
