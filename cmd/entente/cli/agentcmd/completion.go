package agentcmd

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// completionTimeout limits how long a shell waits for names.
const completionTimeout = time.Second

// CompleteNames registers the completion of system and pact names for every agent command
// under c: for --system, --pact and --sync, and for the arguments SYSTEM, PACT and NAME.
func CompleteNames(c *cobra.Command) {
	for _, sub := range c.Commands() {
		CompleteNames(sub)
	}
	if f := c.Flags().Lookup("socket"); f == nil || f.Value.Type() != "stringArray" {
		return
	}
	for flag, placeholder := range map[string]string{"system": "SYSTEM", "pact": "PACT", "sync": "PACT"} {
		if c.Flags().Lookup(flag) != nil {
			cmdutil.CompleteFlag(c, flag, func() []string { return completions(c, placeholder) })
		}
	}
	placeholders := strings.Fields(c.Use)[1:]
	if c.ValidArgsFunction == nil && len(placeholders) > 0 {
		c.ValidArgsFunction = func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			return completions(c, cmdutil.OptionalArg(placeholders, len(args))), cobra.ShellCompDirectiveNoFileComp
		}
	}
}

// completions returns the names that can replace a placeholder in a usage line.
func completions(c *cobra.Command, placeholder string) (all []string) {
	f := selector{cmd: c}
	f.paths, _ = c.Flags().GetStringArray("socket") // CompleteNames checked that the flags exist
	f.context.Name, _ = c.Flags().GetString("context")
	f.agent, _ = c.Flags().GetString("agent")
	ctx, cancel := context.WithTimeout(c.Context(), completionTimeout)
	defer cancel()
	c.SetContext(ctx)
	for _, kind := range []string{"system", "pact"} {
		if strings.Contains(placeholder, strings.ToUpper(kind)) || placeholder == "NAME" {
			names, _ := f.names(kind) // a shell cannot show an error
			all = append(all, names...)
		}
	}
	return lists.SortedSet(all)
}
