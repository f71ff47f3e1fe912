// Package cli is the command line: it parses words, calls the packages that do
// the work, and turns errors into exit codes. It holds no logic of its own.
package cli

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/agentcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/authoring"
	"github.com/entente-sync/entente/cmd/entente/cli/hubcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// Streams are the standard streams of one run.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
}

// Run executes one command line and returns its exit code. A graceful stop
// through ctx is success.
func Run(ctx context.Context, args []string, streams Streams) int {
	root := newRoot(streams)
	root.SetArgs(args)
	c, err := root.ExecuteContextC(ctx)
	return render.Error(c, err)
}

func newRoot(streams Streams) *cobra.Command {
	root := &cobra.Command{
		Use:   "entente",
		Short: "Two-way sync for business systems across companies",
		Long: "Entente syncs tickets and other records in both directions between the systems of different companies.\n" +
			"\n" +
			"Each company (a site) runs an agent next to its own systems. Agents exchange changes through a hub. A pact\n" +
			"defines the shared fields, and each site's binding maps them to its own system.\n" +
			"\n" +
			"To see a demo that needs no accounts, run entente dev.",
		Version:       readVersion().String(),
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          cobra.NoArgs,
		RunE:          func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	root.SetVersionTemplate("{{.Version}}\n")
	root.Flags().Bool("version", false, "print the version")
	root.SetIn(streams.In)
	root.SetOut(streams.Out)
	root.SetErr(streams.Err)
	root.CompletionOptions.DisableDefaultCmd = true // there is one with an example
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		// A mistyped verb has none of the flags behind it.
		return render.Usagef("%w%s", err, meantVerb(c, c.Flags().Args()))
	})
	addCommands(root)
	addHelp(root)
	agentcmd.CompleteNames(root)
	markUsage(root)
	return root
}

// addCommands builds the command tree.
func addCommands(root *cobra.Command) {
	agent := agentcmd.NewAgent()
	agent.AddCommand(newCheck())
	hub := hubcmd.New()
	hub.AddCommand(hubcmd.NewCert())
	binding := agentcmd.NewBinding()
	binding.AddCommand(authoring.BindingCommands()...)

	addGroup(root, "Try and run", newDev(), agent, hub)
	addGroup(root, "Configure", authoring.NewPact(), binding, authoring.NewConnector(), newConfig())
	addGroup(root, "Operate", agentcmd.OperationCommands()...)
	addGroup(root, "Troubleshoot", newDoctor(), newExplain())
	addGroup(root, "Other", newContext(), newCompletion(), newVersion())
}

func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, c := range commands {
		c.GroupID = title
		root.AddCommand(c)
	}
}

// meantVerb names the verb that a mistyped one is near to.
func meantVerb(c *cobra.Command, args []string) string {
	if !c.HasAvailableSubCommands() || len(args) == 0 {
		return ""
	}
	var verbs []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			verbs = append(verbs, sub.Name())
		}
	}
	if hint := yamlfile.DidYouMean(args[0], verbs); hint != "" {
		return "; " + hint
	}
	return ""
}

// markUsage makes wrong arguments and missing flags of every command an error of
// usage, which is printed as --output says.
func markUsage(c *cobra.Command) {
	if check := c.Args; check != nil {
		c.Args = func(c *cobra.Command, args []string) error {
			err := render.CheckOutputFlag(c)
			if err == nil {
				err = check(c, args)
			}
			if err == nil {
				err = errors.Join(c.ValidateRequiredFlags(), c.ValidateFlagGroups())
			}
			if err != nil {
				return render.Usagef("%w%s; see %s --help", err, meantVerb(c, args), c.CommandPath())
			}
			return nil
		}
	}
	for _, sub := range c.Commands() {
		markUsage(sub)
	}
}
