package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	agentadmin "github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/config"
	hubadmin "github.com/entente-sync/entente/hub/admin"
)

func newContext() *cobra.Command {
	c := cmdutil.NewGroup("context", "Save and select the agents and hubs to connect to",
		"A context is a saved set of admin sockets, of agents and of a hub node. Commands choose their target from the\n"+
			"first of: a flag (--agent, -f, --socket or --context), the variable ENTENTE_CONTEXT, an agent.yaml or hub.yaml\n"+
			"in the working directory, and the selected context.")
	c.AddCommand(newContextAdd(), newContextList(), newContextSelect(), newContextPrevious(), newContextEdit(), newContextValidate(), newContextRemove())
	return c
}

// changeContexts loads the contexts file, calls change, and saves it.
func changeContexts(change func(*config.Contexts) error) error {
	path, all, err := cmdutil.LoadContexts()
	if err != nil {
		return err
	}
	if err := change(all); err != nil {
		return err
	}
	return all.Save(path)
}

func newContextAdd() *cobra.Command {
	var agents []string
	var hub string
	c := &cobra.Command{
		Use:   "add NAME",
		Short: "Add or replace a context",
		Long:  "Add a context, or replace the one with that name. The first context that you add is selected.",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			var target config.Context
			for _, path := range agents {
				socket, err := socketAt(path, cmdutil.AgentSocket)
				if err != nil {
					return err
				}
				target.Agents = append(target.Agents, socket)
			}
			if hub != "" {
				var err error
				if target.Hub, err = socketAt(hub, config.HubSocket); err != nil {
					return err
				}
			}
			if len(agents) == 0 && hub == "" {
				return render.Usagef("a context needs --agent PATH or --hub PATH")
			}
			err := changeContexts(func(all *config.Contexts) error {
				all.Contexts[args[0]] = target
				if len(all.Contexts) == 1 {
					all.Selected = args[0]
				}
				return nil
			})
			if err != nil {
				return err
			}
			return render.Done(c, "saved context "+args[0], "entente context select "+args[0], target)
		},
	}
	c.Flags().StringArrayVar(&agents, "agent", nil, "an agent's admin socket, configuration file or directory; may be repeated")
	c.Flags().StringVar(&hub, "hub", "", "a hub node's admin socket or configuration file")
	render.AddOutputFlag(c)
	return c
}

// socketAt returns the absolute path of an admin socket, given the socket itself, a
// configuration file or a directory.
func socketAt(path string, socketOf func(path string) (string, error)) (string, error) {
	info, err := os.Stat(path)
	if ext := filepath.Ext(path); ext == ".yaml" || ext == ".yml" || err == nil && info.IsDir() {
		if path, err = socketOf(path); err != nil {
			return "", err
		}
	}
	return filepath.Abs(path)
}

// contextRow is one row of "context ls".
type contextRow struct {
	Name     string `json:"name"`
	Selected bool   `json:"selected"`
	config.Context
}

func newContextList() *cobra.Command {
	c := &cobra.Command{
		Use:   "ls",
		Short: "List the saved contexts",
		Long:  "List the saved contexts. An asterisk marks the selected one.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			_, all, err := cmdutil.LoadContexts()
			if err != nil {
				return err
			}
			rows := []contextRow{}
			for _, name := range cmdutil.SortedKeys(all.Contexts) {
				rows = append(rows, contextRow{name, name == all.Selected, all.Contexts[name]})
			}
			if render.Structured(c) {
				return render.Print(c, rows)
			}
			t := render.NewTable(c.OutOrStdout(), "NAME", "AGENTS", "HUB")
			for _, r := range rows {
				if r.Selected {
					r.Name += " *"
				}
				t.Row(r.Name, render.OrDash(strings.Join(r.Agents, ", ")), render.OrDash(r.Hub))
			}
			return t.Flush()
		},
	}
	render.AddOutputFlag(c, "name")
	return c
}

// newContextVerb returns a command that modifies the contexts file. change returns the
// name of the affected context, and done is the past tense of the verb.
func newContextVerb(use, short, long, done string, args cobra.PositionalArgs, change func(all *config.Contexts, args []string) (string, error)) *cobra.Command {
	c := &cobra.Command{
		Use: use, Short: short, Long: long, Args: args,
		RunE: func(c *cobra.Command, args []string) error {
			var name string
			err := changeContexts(func(all *config.Contexts) (err error) {
				name, err = change(all, args)
				return err
			})
			if err != nil {
				return err
			}
			return render.Done(c, done+" context "+name, "entente context ls", nil)
		},
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return cmdutil.ContextNames(), cobra.ShellCompDirectiveNoFileComp
		},
	}
	render.AddOutputFlag(c)
	return c
}

func newContextSelect() *cobra.Command {
	return newContextVerb("select NAME", "Select the default context", "Select the context that commands use by default.",
		"selected", cobra.ExactArgs(1), func(all *config.Contexts, args []string) (string, error) { return args[0], all.Select(args[0]) })
}

func newContextPrevious() *cobra.Command {
	return newContextVerb("previous", "Select the previous context", "Select the previous context. Repeat the command to switch back.",
		"selected", cobra.NoArgs, func(all *config.Contexts, _ []string) (string, error) {
			if all.Previous == "" {
				return "", render.Usagef("there is no previous context")
			}
			name := all.Previous
			return name, all.Select(name)
		})
}

func newContextRemove() *cobra.Command {
	return newContextVerb("remove NAME", "Remove a context", "Remove a context. Its agents and hub are not affected.",
		"removed", cobra.ExactArgs(1), func(all *config.Contexts, args []string) (string, error) { return args[0], all.Remove(args[0]) })
}

func newContextEdit() *cobra.Command {
	return &cobra.Command{
		Use:   "edit",
		Short: "Edit the contexts file",
		Long:  "Open the contexts file in the editor set by VISUAL or EDITOR, and validate it afterward.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			editor := strings.Fields(os.Getenv("VISUAL"))
			if len(editor) == 0 {
				editor = strings.Fields(os.Getenv("EDITOR"))
			}
			if len(editor) == 0 {
				return render.Usagef("neither VISUAL nor EDITOR is set; set one, or use entente context add")
			}
			path, err := config.ContextsFile()
			if err != nil {
				return render.EnvironmentError(err)
			}
			if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
				none := config.Contexts{Contexts: map[string]config.Context{}}
				if err := none.Save(path); err != nil {
					return render.EnvironmentError(err)
				}
			}
			run := exec.CommandContext(c.Context(), editor[0], append(editor[1:], path)...)
			run.Stdin, run.Stdout, run.Stderr = c.InOrStdin(), c.OutOrStdout(), c.ErrOrStderr()
			if err := run.Run(); err != nil {
				return render.EnvironmentError(fmt.Errorf("%s: %w", editor[0], err))
			}
			_, err = config.LoadContexts(path)
			return err
		},
	}
}

// socketCheck is the result of calling one socket of a context.
type socketCheck struct {
	Context string `json:"context"`
	Kind    string `json:"kind"` // agent or hub
	Socket  string `json:"socket"`
	OK      bool   `json:"ok"`
	Message string `json:"message,omitempty"`
}

func newContextValidate() *cobra.Command {
	c := &cobra.Command{
		Use:   "validate",
		Short: "Check that the sockets of all contexts respond",
		Long: "Check that an agent or hub node responds on each socket of each context. The exit code is 2 if the contexts\n" +
			"file is invalid, and 3 if a socket does not respond.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			_, all, err := cmdutil.LoadContexts()
			if err != nil {
				return err
			}
			rows, failed := []socketCheck{}, 0
			record := func(name, kind, socket string, err error) {
				r := socketCheck{Context: name, Kind: kind, Socket: socket, OK: err == nil}
				if err != nil {
					r.Message = err.Error()
					failed++
				}
				rows = append(rows, r)
			}
			for _, name := range cmdutil.SortedKeys(all.Contexts) {
				target := all.Contexts[name]
				for _, socket := range target.Agents {
					_, err := agentadmin.NewClient(socket).Status(c.Context())
					record(name, "agent", socket, err)
				}
				if target.Hub != "" {
					_, err := hubadmin.NewClient(target.Hub).Members(c.Context())
					record(name, "hub", target.Hub, err)
				}
			}
			return reportSockets(c, rows, failed)
		},
	}
	render.AddOutputFlag(c)
	return c
}

func reportSockets(c *cobra.Command, rows []socketCheck, failed int) error {
	result := render.Result{OK: failed == 0, Summary: fmt.Sprintf("%d of %d sockets respond", len(rows)-failed, len(rows)), Result: rows}
	return render.Report(c, result, render.ExitEnvironment, func(w io.Writer) error {
		t := render.NewTable(w, "CONTEXT", "KIND", "RESPONDS", "SOCKET", "MESSAGE")
		for _, r := range rows {
			t.Row(r.Context, r.Kind, render.YesNo(r.OK), r.Socket, render.OrDash(r.Message))
		}
		return t.Flush()
	})
}
