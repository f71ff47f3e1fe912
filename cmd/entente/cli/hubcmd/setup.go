package hubcmd

import (
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/cluster"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newInit() *cobra.Command {
	var setup cluster.Setup
	var root rootKey
	c := cmdutil.NewCommand("init NODE --nodes HOST:PORT --agents HOST:PORT", "Create a new hub and its first node",
		`Create a new hub of one node. This writes hub.yaml, and the directory ca with the hub's root
certificate and an intermediate certificate authority (CA). Existing files are never overwritten.
To add nodes, list them in hub.yaml, and give each a copy of that file and of ca.

The root key is printed once and not stored. Keep it offline. It is needed only every two years, for
"entente hub cert renew".`)
	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := setup.Init(args[0], root.saver(setup.Dir))
		if err != nil {
			return err
		}
		return render.Done(c, "created hub "+id+"\n"+root.advice(), runCommand(setup.ConfigFile()), nil)
	}
	flags := c.Flags()
	flags.StringVar(&setup.Dir, "dir", ".", "directory for the node's config file, certificates and data")
	flags.StringVar(&setup.NodeAddress, "nodes", "", "HOST:PORT at which other nodes reach this node (required)")
	flags.StringVar(&setup.AgentAddress, "agents", "", "HOST:PORT at which agents reach this node (required)")
	cmdutil.AddMetricsFlag(c, &setup.Metrics, "127.0.0.1:9443")
	cmdutil.RequireFlag(c, "nodes")
	cmdutil.RequireFlag(c, "agents")
	c.PreRunE = func(*cobra.Command, []string) error { return cmdutil.CheckDir("--dir", setup.Dir) }
	root.addFlag(c)
	return c
}

func newToken() *cobra.Command {
	req := &adminv1.CreateAgentTokenRequest{}
	var ttl time.Duration
	var save cmdutil.SaveFlag
	c := cmdutil.NewCommand("create --site SITE", "Create a token for a new agent",
		`Create a token with which one agent of the site --site can join the hub, with "entente agent init".

The token is printed to standard output. It is a secret until it is used or expires, so send it over
a secure channel. A new token for the same agent invalidates the previous one.`)
	flags := c.Flags()
	flags.StringVar(&req.Site, "site", "", "site of the agent, such as the company's short name (required)")
	flags.StringVar(&req.Agent, "agent", "main", "name of the agent within its site")
	flags.StringArrayVar(&req.Addresses, "address", nil, "HOST:PORT or wss:// URL at which the agent reaches the hub (repeatable; default: the nodes' addresses)")
	flags.BoolVar(&req.Guest, "guest", false, "let the site only join the pacts that it is invited to; a token without this ends that")
	flags.DurationVar(&ttl, "ttl", 0, "how long the token is valid (default: 24h, at most 720h)")
	cmdutil.RequireFlag(c, "site")
	new(nodeFlags).connect(c, func(client *admin.Client, _ []string) error {
		req.Ttl = durationpb.New(ttl)
		return createAgentToken(c, client, req, save)
	})
	save.Add(c, "token")
	save.Wrap(c)
	return cmdutil.NewGroup("token", "Manage join tokens", "Manage join tokens. A new agent needs one to join the hub.", c)
}
