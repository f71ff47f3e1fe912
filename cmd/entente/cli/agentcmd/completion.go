package agentcmd

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
)

// completeMax bounds how long a shell waits for names.
const completeMax = time.Second

// CompleteNames completes the names of systems and pacts wherever a verb of an agent
// takes one: as an argument that its usage calls so, or as a flag.
func CompleteNames(c *cobra.Command) {
	for _, sub := range c.Commands() {
		CompleteNames(sub)
	}
	if f := c.Flags().Lookup("socket"); f == nil || f.Value.Type() != "stringArray" {
		return
	}
	for flag, word := range map[string]string{"system": "SYSTEM", "pact": "PACT"} {
		if c.Flags().Lookup(flag) != nil {
			cmdutil.CompleteFlag(c, flag, func() []string { return namesOf(c, word) })
		}
	}
	places := strings.Fields(c.Use)[1:]
	if c.ValidArgsFunction == nil && len(places) > 0 {
		c.ValidArgsFunction = func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) >= len(places) {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return namesOf(c, strings.Trim(places[len(args)], "[]")), cobra.ShellCompDirectiveNoFileComp
		}
	}
}

// namesOf asks the agents that a command is for what may stand in place of a word.
func namesOf(c *cobra.Command, word string) []string {
	systems := strings.Contains(word, "SYSTEM") || word == "NAME"
	pacts := strings.Contains(word, "PACT") || word == "NAME"
	if !systems && !pacts {
		return nil
	}
	var f socketsFlag
	f.paths, _ = c.Flags().GetStringArray("socket") // CompleteNames checked that the flags exist
	f.context.Name, _ = c.Flags().GetString("context")
	f.agent, _ = c.Flags().GetString("agent")
	clients, err := f.clients()
	if err != nil {
		return nil // a shell has nobody to tell
	}
	ctx, cancel := context.WithTimeout(c.Context(), completeMax)
	defer cancel()
	all, err := collect(ctx, clients, (*admin.Client).Status)
	if err != nil {
		return nil
	}
	names := map[string]bool{}
	for _, s := range all {
		for _, one := range s.Systems {
			if systems {
				names[one.System] = true
			}
			if pacts {
				names[one.Pact] = true
			}
		}
	}
	return cmdutil.SortedKeys(names)
}
