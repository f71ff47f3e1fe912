package agentcmd

import (
	"os/user"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// verbFlags are those of every verb that acts on one agent.
type verbFlags struct {
	sockets socketsFlag
	reason  string
}

func (f *verbFlags) add(c *cobra.Command) {
	f.sockets.add(c)
	render.AddOutputFlag(c)
}

func (f *verbFlags) addReason(c *cobra.Command) {
	c.Flags().StringVar(&f.reason, "reason", "", "reason to record in the agent's log")
}

// client is the agent to act on: a verb never guesses among several.
func (f *verbFlags) client() (*admin.Client, error) {
	clients, err := f.sockets.clients()
	if err != nil {
		return nil, err
	}
	if len(clients) > 1 {
		return nil, render.Usagef("%d agents run here: name one with --socket: %s", len(clients), strings.Join(cmdutil.SortedKeys(clients), ", "))
	}
	for _, client := range clients {
		return client, nil
	}
	return nil, render.Usagef("name the agent with --socket")
}

// whoami names the person at the command line, for logs.
func whoami() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return ""
}
