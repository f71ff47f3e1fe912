package cli

import (
	"errors"
	"fmt"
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
	c := cmdutil.NewGroup("context", "Name the agents and hubs that you talk to",
		"A context is a name for the admin sockets of agents and of a hub's node, so that nobody types paths. Commands use the context\n"+
			"that --context names, else "+config.ContextEnv+", else the one that was selected; --socket comes before all of them,\n"+
			"and a "+cmdutil.HubFile+" in the current directory before a selected one.")
	c.AddCommand(newContextAdd(), newContextList(), newContextSelect(), newContextPrevious(), newContextEdit(), newContextValidate(), newContextRemove())
	return c
}

// changeContexts reads the contexts, lets change do its work, and writes them.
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
		Short: "Give a place a name, or another meaning to a name",
		Long:  "Give a place a name, or another meaning to a name. A place is an admin socket, or the configuration that says where that is.\nThe first context is selected at once.",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			var place config.Context
			for _, path := range agents {
				socket, err := socketAt(path, config.AgentSocket)
				if err != nil {
					return err
				}
				place.Agents = append(place.Agents, socket)
			}
			if hub != "" {
				var err error
				if place.Hub, err = socketAt(hub, config.HubSocket); err != nil {
					return err
				}
			}
			if len(agents) == 0 && hub == "" {
				return render.Usagef("say what it names: --agent PATH or --hub PATH")
			}
			err := changeContexts(func(all *config.Contexts) error {
				all.Contexts[args[0]] = place
				if len(all.Contexts) == 1 {
					all.Selected = args[0]
				}
				return nil
			})
			if err != nil {
				return err
			}
			return render.Done(c, "context "+args[0]+" is known", "entente context select "+args[0], place)
		},
	}
	c.Flags().StringArrayVar(&agents, "agent", nil, "an agent's admin socket or configuration (repeatable)")
	c.Flags().StringVar(&hub, "hub", "", "a hub node's admin socket or configuration")
	render.AddOutputFlag(c)
	return c
}

// socketAt returns the admin socket that a path is, or whose configuration it is.
func socketAt(path string, socket func(file string) (string, error)) (string, error) {
	if strings.HasSuffix(path, ".yaml") || strings.HasSuffix(path, ".yml") {
		var err error
		if path, err = socket(path); err != nil {
			return "", err
		}
	}
	return filepath.Abs(path)
}

// contextRow is one context as a list shows it.
type contextRow struct {
	Name     string `json:"name"`
	Selected bool   `json:"selected"`
	config.Context
}

func newContextList() *cobra.Command {
	c := &cobra.Command{
		Use:   "ls",
		Short: "List the places that have names",
		Long:  "List the places that have names. A star marks the one that is used.",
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

// newContextVerb is a verb that changes which contexts are known or used.
func newContextVerb(use, short, long, did string, args cobra.PositionalArgs, change func(all *config.Contexts, args []string) (string, error)) *cobra.Command {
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
			return render.Done(c, "context "+name+" is "+did, "entente context ls", nil)
		},
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return cmdutil.ContextNames(), cobra.ShellCompDirectiveNoFileComp
		},
	}
	render.AddOutputFlag(c)
	return c
}

func newContextSelect() *cobra.Command {
	return newContextVerb("select NAME", "Use a context from now on", "Use a context from now on, wherever a command names no other.",
		"used now", cobra.ExactArgs(1), func(all *config.Contexts, args []string) (string, error) { return args[0], all.Select(args[0]) })
}

func newContextPrevious() *cobra.Command {
	return newContextVerb("previous", "Go back to the context that was used before", "Go back to the context that was used before; twice, and nothing has changed.",
		"used now", cobra.NoArgs, func(all *config.Contexts, _ []string) (string, error) {
			if all.Previous == "" {
				return "", render.Usagef("no other context was used before")
			}
			name := all.Previous
			return name, all.Select(name)
		})
}

func newContextRemove() *cobra.Command {
	return newContextVerb("remove NAME", "Forget a context", "Forget a context. What it names is not touched.",
		"forgotten", cobra.ExactArgs(1), func(all *config.Contexts, args []string) (string, error) { return args[0], all.Remove(args[0]) })
}

func newContextEdit() *cobra.Command {
	return &cobra.Command{
		Use:   "edit",
		Short: "Open the file of contexts in your editor",
		Long:  "Open the file of contexts in the editor that VISUAL or EDITOR names, and read it afterwards. Mistakes are named by line and column.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			editor := strings.Fields(os.Getenv("VISUAL"))
			if len(editor) == 0 {
				editor = strings.Fields(os.Getenv("EDITOR"))
			}
			if len(editor) == 0 {
				return render.Usagef("neither VISUAL nor EDITOR names an editor; entente context add needs none")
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

// reached says whether somebody answers at one socket of a context.
type reached struct {
	Context string `json:"context"`
	What    string `json:"what"` // agent or hub
	Socket  string `json:"socket"`
	OK      bool   `json:"ok"`
	Message string `json:"message,omitempty"`
}

func newContextValidate() *cobra.Command {
	c := &cobra.Command{
		Use:   "validate",
		Short: "Say whether somebody answers at every place that has a name",
		Long:  "Read the file of contexts, and ask at every socket that it names. Exit code 2: the file has mistakes; 3: somebody does not answer.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			_, all, err := cmdutil.LoadContexts()
			if err != nil {
				return err
			}
			rows, silent := []reached{}, 0
			ask := func(name, what, socket string, err error) {
				r := reached{Context: name, What: what, Socket: socket, OK: err == nil}
				if err != nil {
					r.Message = err.Error()
					silent++
				}
				rows = append(rows, r)
			}
			for _, name := range cmdutil.SortedKeys(all.Contexts) {
				place := all.Contexts[name]
				for _, socket := range place.Agents {
					_, err := agentadmin.NewClient(socket).Status(c.Context())
					ask(name, "agent", socket, err)
				}
				if place.Hub != "" {
					_, err := hubadmin.NewClient(place.Hub).Members(c.Context())
					ask(name, "hub", place.Hub, err)
				}
			}
			return sayReached(c, rows, silent)
		},
	}
	render.AddOutputFlag(c)
	return c
}

func sayReached(c *cobra.Command, rows []reached, silent int) error {
	summary := fmt.Sprintf("%d of %d answer", len(rows)-silent, len(rows))
	var err error
	if render.Structured(c) {
		err = render.Print(c, render.Result{OK: silent == 0, Summary: summary, Result: rows})
	} else {
		t := render.NewTable(c.OutOrStdout(), "CONTEXT", "WHAT", "ANSWERS", "SOCKET", "MESSAGE")
		for _, r := range rows {
			t.Row(r.Context, r.What, render.YesNo(r.OK), r.Socket, render.OrDash(render.OneLine(r.Message)))
		}
		fmt.Fprintln(t, summary)
		err = t.Flush()
	}
	if err == nil && silent > 0 {
		err = render.Exit(render.ExitEnvironment)
	}
	return err
}
