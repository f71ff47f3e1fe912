package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/codes"
)

func newExplain() *cobra.Command {
	var asJSON bool
	c := &cobra.Command{
		Use:   "explain [CODE]",
		Short: "Say what a code means, who can act, and whether data is at risk",
		Long:  "Explain knows every code that entente prints (value.unmapped, hub.disk_low). It needs no agent and no\nnetwork. Without a code it lists all.",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			all, err := codes.All()
			if err != nil {
				return err
			}
			if len(args) == 1 {
				if all, err = entryOf(all, args[0]); err != nil {
					return err
				}
			}
			switch {
			case asJSON && len(args) == 1:
				return writeJSON(c.OutOrStdout(), all[0])
			case asJSON:
				return writeJSON(c.OutOrStdout(), all)
			}
			return writeEntries(c.OutOrStdout(), all, len(args) == 1)
		},
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			all, _ := codes.All() // nothing to complete, then
			return codesOf(all), cobra.ShellCompDirectiveNoFileComp
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return c
}

func codesOf(all []codes.Entry) []string {
	out := make([]string, len(all))
	for i, e := range all {
		out[i] = e.Code
	}
	return out
}

func entryOf(all []codes.Entry, code string) ([]codes.Entry, error) {
	at := slices.IndexFunc(all, func(e codes.Entry) bool { return e.Code == code })
	if at < 0 {
		return nil, &usageError{fmt.Errorf("no code is called %q; %s", code, yamlfile.DidYouMean(code, codesOf(all)))}
	}
	return all[at : at+1], nil
}

// knownCode refuses a mistyped code.
func knownCode(code string) error {
	all, err := codes.All()
	if err == nil {
		_, err = entryOf(all, code)
	}
	return err
}

func writeEntries(w io.Writer, all []codes.Entry, whole bool) error {
	var b strings.Builder
	for _, e := range all {
		if !whole {
			fmt.Fprintf(&b, "%-26s %s\n", e.Code, e.Meaning)
			continue
		}
		fmt.Fprintf(&b, "%s\n\n%s\n\n  who can act  %s\n  retried      %s\n  data         %s\n  next         %s\n", e.Code, e.Meaning, e.Who, e.Retried, e.Data, e.Next)
	}
	_, err := io.WriteString(w, b.String())
	return err
}
