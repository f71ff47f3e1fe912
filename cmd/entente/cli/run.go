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
	"sync"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/agentcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/authoring"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/hubcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/pactcmd"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/cli/upcmd"
	"github.com/entente-sync/entente/proto/platform/lists"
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
		Long: `Entente syncs tickets and other records between your systems, or with a partner's. What cannot sync waits in
the inbox.

To begin, run entente up, and open the link that it prints. To see a demo that needs no accounts, run entente dev.
See ` + render.RepositoryURL + "docs/index.md for the documentation.",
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
		args := c.Flags().Args() // an unknown subcommand makes its flags unknown too
		if c.HasAvailableSubCommands() && len(args) > 0 {
			err = fmt.Errorf("unknown command %q for %q%s", args[0], c.CommandPath(), suggestCommand(c, args))
		}
		return render.Usagef("%w; see %s --help", err, c.CommandPath())
	})
	addCommands(root)
	addHelp(root)
	agentcmd.AcceptNames(root)
	markUsageErrors(root)
	return root
}

// keepOrder makes the help list commands in the order in which they are added, which begins with what a new user needs.
var keepOrder = sync.OnceFunc(func() { cobra.EnableCommandSorting = false })

// addCommands builds the command tree.
func addCommands(root *cobra.Command) {
	keepOrder()
	agent := agentcmd.NewAgent()
	agent.AddCommand(newAgentHealth())
	hub := hubcmd.New()
	hub.AddCommand(hubcmd.NewCert(), newHubHealth())
	pact := pactcmd.New()
	pact.AddCommand(authoring.NewPactInit())

	cmdutil.AddGroup(root, "Everyday commands",
		upcmd.New(), agentcmd.NewConsole(), agentcmd.NewStatus(), agentcmd.NewInbox(), pactcmd.NewSync(), agentcmd.NewRecord(),
		agentcmd.NewVerify(), newDoctor(), newExplain(), upcmd.NewBackup(), upcmd.NewRestore(), newDev())
	cmdutil.AddGroup(root, "For operators",
		agent, hub, newConfig(), pact, authoring.NewConnector(), agentcmd.NewAudit(), agentcmd.NewMCP(), newDebug(), newCompletion(), newVersion())
}

// guesses maps words that users try as a command to the subcommand that they mean. An entry applies wherever that
// subcommand exists, so "ls" serves both "sync ls" and "connector ls".
var guesses = map[string]string{
	"ls": "list", "rm": "remove", "delete": "remove", "leave": "remove", "status": "show",
	"conflicts": "inbox", "partner": "sync invite", "system": "sync connect",
}

// suggestCommand returns a hint for an unknown subcommand of c: the command that a common guess means, a command of
// that name elsewhere, or one with a similar name.
func suggestCommand(c *cobra.Command, args []string) string {
	if !c.HasAvailableSubCommands() || len(args) == 0 {
		return ""
	}
	if meant, rest, err := c.Find(strings.Fields(guesses[args[0]])); err == nil && meant != c && len(rest) == 0 {
		return "; did you mean " + strconv.Quote(meant.CommandPath()) + "?"
	}
	var verbs, nested []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			verbs = append(verbs, sub.Name())
		}
	}
	for _, parent := range append([]*cobra.Command{c.Root()}, c.Commands()...) {
		if verb := lists.FindBy(parent.Commands(), (*cobra.Command).Name, args[0]); verb != nil {
			nested = append(nested, strconv.Quote(verb.CommandPath()))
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
