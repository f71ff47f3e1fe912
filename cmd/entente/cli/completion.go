package cli

import (
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func newCompletion() *cobra.Command {
	shells := map[string]func(*cobra.Command) error{
		"bash":       func(c *cobra.Command) error { return c.Root().GenBashCompletionV2(c.OutOrStdout(), true) },
		"zsh":        func(c *cobra.Command) error { return c.Root().GenZshCompletion(c.OutOrStdout()) },
		"fish":       func(c *cobra.Command) error { return c.Root().GenFishCompletion(c.OutOrStdout(), true) },
		"powershell": func(c *cobra.Command) error { return c.Root().GenPowerShellCompletionWithDesc(c.OutOrStdout()) },
	}
	c := cmdutil.NewCommand("completion bash|zsh|fish|powershell", "Print a shell completion script",
		`Print a script that completes commands, flags, and the names of contexts, systems and pacts. Load it in your
shell's profile, for example with: source <(entente completion bash).`)
	c.Args = cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs)
	c.ValidArgs = lists.SortedKeys(shells)
	c.RunE = func(c *cobra.Command, args []string) error { return shells[args[0]](c) }
	return c
}
