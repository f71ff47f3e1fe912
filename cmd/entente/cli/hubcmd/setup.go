package hubcmd

import (
	"cmp"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/enroll"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity/authority"
)

func addSetupFlags(c *cobra.Command, s *enroll.Setup) {
	c.Flags().StringVar(&s.Dir, "dir", ".", "directory for the node's config file, certificates and data")
	c.Flags().StringVar(&s.NodeAddress, "nodes", "", "HOST:PORT at which other nodes reach this node (required)")
	c.Flags().StringVar(&s.AgentAddress, "agents", "", "HOST:PORT at which agents reach this node (required)")
	c.Flags().StringArrayVar(&s.PactFiles, "pact-file", nil, "pact file to activate (repeatable)")
	cmdutil.RequireFlag(c, "nodes")
	cmdutil.RequireFlag(c, "agents")
}

func newInit() *cobra.Command {
	var setup enroll.Setup
	c := &cobra.Command{
		Use:   "init NODE --nodes HOST:PORT --agents HOST:PORT",
		Short: "Create a new hub and its first node",
		Long: `Create a new hub and its first node. This writes the hub's certificate authority (CA), the node's
certificate and key, and hub.yaml. Existing files are never overwritten.`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			id, err := setup.Init(args[0])
			if err != nil {
				return err
			}
			summary := fmt.Sprintf("created hub %s\nKeep %s secret and back it up: it can issue certificates for any node or agent.", id, setup.CADir())
			return render.Done(c, summary, runCommand(setup.ConfigFile()), nil)
		},
	}
	addSetupFlags(c, &setup)
	return c
}

func newToken() *cobra.Command {
	req := &adminv1.CreateJoinTokenRequest{}
	var ttl time.Duration
	c := &cobra.Command{
		Use:   "create NODE",
		Short: "Create a join token for a new node",
		Long: `Create a token with which one new node, named NODE, can join the hub.

The token is printed to standard output. It is a secret until it is used or expires, so copy it to
the new machine over a secure channel and pass it to "entente hub join".`,
		Args: cobra.ExactArgs(1),
	}
	c.Flags().StringVar(&req.Replaces, "replaces", "", "node to remove once the new node has caught up and is a full member")
	c.Flags().DurationVar(&ttl, "ttl", cluster.DefaultTokenTTL, "how long the token is valid, at most 24h")
	new(nodeFlags).connect(c, func(client *admin.Client, args []string) error {
		req.Node, req.Ttl = args[0], durationpb.New(ttl)
		resp, err := client.CreateJoinToken(c.Context(), req)
		if err != nil {
			return err
		}
		return render.Show(c, resp, func(w io.Writer) error {
			fmt.Fprintf(c.ErrOrStderr(), "The token is valid once, until %s. On the new machine, fill in its addresses and run:\n"+
				"  entente hub join %s --token-file FILE --nodes HOST:PORT --agents HOST:PORT\n",
				resp.ExpireTime.AsTime().Format(time.RFC3339), cmp.Or(resp.EnrollAddress, "ADDRESS"))
			_, err := fmt.Fprintln(w, resp.Token)
			return err
		})
	})
	return cmdutil.NewGroup("token", "Manage join tokens", "Manage join tokens. A new node needs one to join the hub.", c)
}

func newJoin() *cobra.Command {
	var setup enroll.Setup
	var tokenFile, caDir string
	c := &cobra.Command{
		Use:   "join ADDRESS --token-file FILE --nodes HOST:PORT --agents HOST:PORT",
		Short: "Set up a new node for an existing hub",
		Long: `Set up a new node for an existing hub. This exchanges a join token for a certificate and writes
hub.yaml. The node joins when you start it. Create the token on a running node with
"entente hub token create". The new node copies the pacts from the hub, so it needs no --pact-file.

ADDRESS is the --nodes address of the node that has the hub's certificate authority (CA), usually the
first node. With --authority, it can be that of any node. The private key never leaves this machine.
If the command fails, you can run it again with the same token and directory.`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			line, err := cmdutil.ReadSecret(c, tokenFile)
			if err != nil {
				return err
			}
			token, err := enroll.ParseToken(line)
			if err != nil {
				return render.Usagef("--token-file: %w", err)
			}
			var ca *authority.Authority
			if caDir != "" {
				if ca, err = enroll.CADir(caDir).Load(); err != nil {
					return render.Usagef("--authority: %w", err)
				}
			}
			if err := setup.Join(c.Context(), args[0], token, ca); err != nil {
				return err
			}
			return render.Done(c, "enrolled node "+token.Node+" in hub "+token.Hub, runCommand(setup.ConfigFile()), nil)
		},
	}
	addSetupFlags(c, &setup)
	c.Flags().StringVar(&tokenFile, "token-file", "", "file with the join token, or - for standard input")
	c.Flags().StringVar(&caDir, "authority", "", "directory with a copy of the hub's CA, if the node that had it is lost")
	cmdutil.RequireFlag(c, "token-file")
	return c
}
