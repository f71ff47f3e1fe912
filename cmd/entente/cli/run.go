// Package cli assembles the entente command and runs it. Most commands are in the
// subpackages agentcmd, pactcmd, hubcmd and authoring, and all print through package render.
// To add a command, put it under its noun and give it a line in examples.txt.
//
// Within cmd/entente, it may import agentcmd, authoring, cmdutil, codes, demo, display, doctor, hubcmd, pactcmd,
// render and upcmd.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/agentcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/authoring"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/hubcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/pactcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/cli/upcmd"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Streams are the standard streams of one run.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
}

// Run executes one command line and returns its exit code. Canceling ctx
// stops a server gracefully, which counts as success.
func Run(ctx context.Context, args []string, streams Streams) int {
	root := newRoot(streams)
	root.SetArgs(args)
	c, err := root.ExecuteContextC(ctx)
	return render.Error(c, err)
}

// Tree returns the command tree, from which a release generates man pages and completions.
func Tree() *cobra.Command { return newRoot(Streams{}) }

func newRoot(streams Streams) *cobra.Command {
	root := &cobra.Command{
		Use:   "entente",
		Short: "Two-way sync for business systems across companies",
		Long: `Entente syncs tickets and other records in both directions between the systems of different companies.

Each company (a site) runs an agent next to its own systems. Agents exchange changes through a hub. A pact
defines the shared fields, and each site's binding maps them to its own system.

To sync your own systems, run entente up. To see a demo that needs no accounts, run entente dev.
See ` + render.RepositoryURL + "docs/index.md for the documentation.",
		Example:       "  entente dev",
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
	root.CompletionOptions.DisableDefaultCmd = true // replaced by newCompletion
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		// An unknown subcommand makes its flags unknown too.
		if args := c.Flags().Args(); c.HasAvailableSubCommands() && len(args) > 0 {
			err = fmt.Errorf("unknown command %q for %q%s", args[0], c.CommandPath(), suggestCommand(c, args))
		}
		return render.Usagef("%w; see %s --help", err, c.CommandPath())
	})
	addCommands(root)
	addHelp(root)
	agentcmd.CompleteNames(root)
	markUsageErrors(root)
	return root
}

// addCommands builds the command tree.
func addCommands(root *cobra.Command) {
	agent := agentcmd.NewAgent()
	agent.AddCommand(newHealth("agent", cmdutil.AgentFile))
	hub := hubcmd.New()
	hub.AddCommand(hubcmd.NewCert(), newHealth("hub node", cmdutil.HubFile))
	binding := agentcmd.NewBinding()
	binding.AddCommand(authoring.BindingCommands()...)
	pact := pactcmd.New()
	pact.AddCommand(authoring.NewPactInit())

	addGroup(root, "Try and run", upcmd.New(), agentcmd.NewSync(), newDev(), agent, hub)
	addGroup(root, "Configure", pact, binding, authoring.NewConnector(), newConfig())
	addGroup(root, "Operate", agentcmd.OperationCommands()...)
	addGroup(root, "Troubleshoot", newDoctor(), newExplain(), agentcmd.NewMCP(), newDebug())
	addGroup(root, "Other", newCompletion(), newVersion())
}

func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, c := range commands {
		c.GroupID = title
		root.AddCommand(c)
	}
}

// successors has the command that took the place of each removed one. Both are without "entente".
var successors = map[string]string{
	"holds":            "inbox",
	"brakes":           "inbox",
	"conflicts":        "inbox",
	"record unapplied": "inbox --all --kind unapplied",
}

// suggestCommand returns a hint for an unknown subcommand of c: its successor, a command of that name
// under another noun, or one with a similar name.
func suggestCommand(c *cobra.Command, args []string) string {
	if !c.HasAvailableSubCommands() || len(args) == 0 {
		return ""
	}
	if next, ok := successors[strings.TrimPrefix(c.CommandPath()+" "+args[0], "entente ")]; ok {
		return "; it was replaced by " + strconv.Quote("entente "+next)
	}
	var verbs, nested []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			verbs = append(verbs, sub.Name())
		}
		for _, verb := range sub.Commands() {
			if verb.Name() == args[0] {
				nested = append(nested, strconv.Quote(verb.CommandPath()))
			}
		}
	}
	if len(nested) > 0 {
		return "; did you mean " + strings.Join(nested, " or ") + "?"
	}
	if hint := yamlfile.DidYouMean(args[0], verbs); hint != "" {
		return "; " + hint
	}
	return ""
}

// describeArgsError replaces cobra's error for a wrong number of arguments with one that names the
// first missing argument in c.Use. It returns other errors unchanged.
func describeArgsError(c *cobra.Command, args []string, err error) error {
	if err == nil || !strings.Contains(err.Error(), " arg(s)") {
		return err
	}
	if names := strings.Fields(c.Use)[1:]; len(args) < len(names) && !strings.ContainsAny(names[len(args)][:1], "[-") {
		return fmt.Errorf("missing argument %s", strings.TrimRight(names[len(args)], ".]"))
	}
	return fmt.Errorf("wrong number of arguments for %q", c.Parent().CommandPath()+" "+c.Use)
}

// markUsageErrors makes c and its subcommands report invalid arguments and flags as
// usage errors.
func markUsageErrors(c *cobra.Command) {
	if check := c.Args; check != nil {
		c.Args = func(c *cobra.Command, args []string) error {
			err := render.CheckOutputFlag(c)
			if err == nil {
				err = describeArgsError(c, args, check(c, args))
			}
			if err == nil {
				err = errors.Join(c.ValidateRequiredFlags(), c.ValidateFlagGroups())
			}
			if err != nil {
				return render.Usagef("%w%s; see %s --help", err, suggestCommand(c, args), c.CommandPath())
			}
			return nil
		}
	}
	for _, sub := range c.Commands() {
		markUsageErrors(sub)
	}
}
