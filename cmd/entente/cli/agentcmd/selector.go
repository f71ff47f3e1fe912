package agentcmd

import (
	"cmp"
	"errors"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// selector holds the flags that select the agents to connect to.
type selector struct {
	cmd     *cobra.Command
	paths   []string
	agent   string
	context cmdutil.ContextFlag
}

// add adds the flags to c.
func (f *selector) add(c *cobra.Command) {
	f.cmd = c
	c.Flags().StringVar(&f.agent, "agent", "", "the agent's configuration file or directory (default: ./"+cmdutil.AgentFile+", the selected context, or entente dev)")
	c.Flags().StringArrayVar(&f.paths, "socket", nil, "admin socket of an agent; may be repeated")
	f.context.Add(c)
	selectors := []string{"agent", "socket", "context"}
	for _, flag := range selectors {
		render.MarkSelector(c, "agent", flag, flag)
	}
	c.Flags().StringVarP(&f.agent, "file", "f", "", "same as --agent")
	render.MarkSelector(c, "agent", "file", "agent")
	c.MarkFlagsMutuallyExclusive(append(selectors, "file")...)
}

// sockets returns the admin sockets of the selected agents. In order of precedence,
// it uses the flags, ENTENTE_CONTEXT, ENTENTE_CONFIG, agent.yaml in the working directory, the
// selected context, and a running "entente dev".
func (f *selector) sockets() ([]string, error) {
	if len(f.paths) > 0 {
		return f.paths, nil
	}
	agent := f.agent
	if cmdutil.HasDefaultFile(cmdutil.AgentFile) && f.context.Explicit() == "" {
		agent = cmp.Or(agent, cmdutil.DefaultFile(cmdutil.AgentFile))
	}
	if agent != "" {
		socket, err := cmdutil.AgentSocket(agent)
		return []string{socket}, err
	}
	saved, name, err := f.context.Resolve()
	switch {
	case err != nil:
		return nil, err
	case len(saved.Agents) > 0:
		return saved.Agents, nil
	case name != "":
		return nil, render.Usagef("context %s has no agent; select one with --agent or --context", name)
	}
	paths, err := filepath.Glob(filepath.Join(cmdutil.DevSocketDir(), "*.sock"))
	if err == nil && len(paths) == 0 {
		err = render.EnvironmentError(errors.New("no agent found: there is no " + cmdutil.AgentFile + " here; start an agent with entente up, or select an agent with --agent PATH"))
	}
	return paths, err
}

// NewCommand is [cmdutil.NewCommand] for a command that calls one agent. It has the flags that select the agent and
// the output format. nameKeys are as in render.AddOutputFlag.
func NewCommand(use, short, long string, run func(c *Session, args []string) error, nameKeys ...string) *cobra.Command {
	return newQuery(use, short, long, func(agents *selector, args []string) error {
		c, err := agents.session()
		if err != nil {
			return err
		}
		return run(c, args)
	}, nameKeys...)
}

// newQuery is like NewCommand for a command that may call several agents.
func newQuery(use, short, long string, run func(agents *selector, args []string) error, nameKeys ...string) *cobra.Command {
	var agents selector
	c := cmdutil.NewCommand(use, short, long)
	c.RunE = func(_ *cobra.Command, args []string) error { return run(&agents, args) }
	agents.addFlags(c, nameKeys...)
	return c
}
