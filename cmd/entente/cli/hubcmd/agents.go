package hubcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
	"github.com/entente-sync/entente/proto/wire"
)

// The commands with which an agent uses its token.
const (
	firstJoinCommand = "  entente agent init TOKEN --connector NAME --url URL    # its system; entente connector list lists the names\n" +
		"or, to connect the system in a browser:\n" +
		"  entente agent init TOKEN\n" +
		"  entente agent run\n" +
		"  entente console    # in a second terminal; prints the link to open\n"
	rejoinCommands = "  entente agent init TOKEN --recovery-key-file FILE            # if its disk was lost\n" +
		"  entente agent init TOKEN --rejoin                            # if it still has its keys\n" +
		"  entente agent init TOKEN --rekey --recovery-key-file FILE    # if its keys were stolen\n"
)

// RequestAgentToken is client.CreateAgentToken with retries for a node that is still starting.
func RequestAgentToken(ctx context.Context, client *admin.Client, req *adminv1.CreateAgentTokenRequest) (*adminv1.CreateAgentTokenResponse, error) {
	resp, err := client.CreateAgentToken(ctx, req)
	for start := time.Now(); time.Since(start) < startupWait(err) && retry.Sleep(ctx, 100*time.Millisecond); {
		resp, err = client.CreateAgentToken(ctx, req)
	}
	return resp, err
}

func createAgentToken(c *cobra.Command, client *admin.Client, req *adminv1.CreateAgentTokenRequest, save cmdutil.SaveFlag) error {
	resp, err := RequestAgentToken(c.Context(), client, req)
	if err != nil {
		return err
	}
	if resp.ReplacesKey && !render.Structured(c) {
		c.PrintErrf("Agent %s/%s has joined already, and using this token revokes its current key. For a second agent, use --agent NAME.\n", req.Site, req.Agent)
	}
	if save.Path != "" {
		if err := save.Write(resp.Token); err != nil {
			return err
		}
		return render.Done(c, "wrote the token to "+save.Path+"; it is valid once, until "+formatTime(resp.ExpireTime), "", nil)
	}
	return render.Show(c, resp, func(w *render.Text) {
		commands := firstJoinCommand
		if resp.HasJoined {
			commands = rejoinCommands
		}
		c.PrintErrf("The token is valid once, until %s. Send it to %s, who runs:\n%s", formatTime(resp.ExpireTime), req.Site, commands)
		fmt.Fprintln(w, resp.Token)
	})
}

// startupWait returns for how long to retry after err. A token is often the first thing that an
// operator asks of a node that is still starting.
func startupWait(err error) time.Duration {
	switch adminrpc.CodeOf(err) {
	case adminrpc.CodeNotRunning:
		return 2 * time.Second
	case string(wire.ReasonLeaderNone), string(wire.ReasonHubReadonly):
		return 15 * time.Second
	}
	return 0
}

func newRevoke() *cobra.Command {
	req := &adminv1.RevokeAgentRequest{}
	c := cmdutil.NewCommand("revoke SITE[/AGENT]", "Revoke an agent or all agents of a site",
		`Revoke the keys and tokens of one agent, or of all agents of a site. Every node closes their
connections within 5 seconds, and refuses new connections and renewals.

A revoked key stays revoked. To let the agent in again with a new key, create a new token.`)
	c.Flags().StringVar(&req.Reason, "reason", "", "reason to log and to show in entente hub agents")
	c.Flags().BoolVar(&req.Force, "force", false, "revoke a name that the hub does not know, as after a restore from an older backup")
	return new(nodeFlags).connect(c, func(client *admin.Client, args []string) error {
		site, agent, hasAgent := strings.Cut(args[0], "/")
		if hasAgent && agent == "" {
			return render.Usagef("%q names no agent: write SITE or SITE/AGENT", args[0])
		}
		req.Site, req.Agent = site, agent
		if _, err := client.RevokeAgent(c.Context(), req); err != nil {
			return err
		}
		summary := "revoked agent " + args[0]
		if !hasAgent {
			summary = "revoked all agents of site " + site
		}
		return render.Done(c, summary, "", nil)
	})
}

func newAgents() *cobra.Command {
	c := cmdutil.NewCommand("agents", "List the agents that have joined, have a token or were revoked",
		`List the agents that have joined, have an unused token or were revoked. The agent "*" stands for
a whole site. KEY is the start of the hash of the agent's TLS key.

After a restore, an agent that joined later than the backup is listed again at its next renewal.`)
	return new(nodeFlags).connect(c, func(client *admin.Client, _ []string) error {
		resp, err := client.Enrollments(c.Context())
		if err != nil {
			return err
		}
		return render.Show(c, resp, func(w *render.Text) {
			w.Row("SITE", "AGENT", "STATE", "JOINED", "KEY", "TOKEN EXPIRES", "REVOKED", "REASON")
			for _, e := range resp.Enrollments {
				state := "invited"
				if e.RevokeTime != nil {
					state = "revoked"
				} else if e.EnrollTime != nil {
					state = "active"
				}
				w.Row(e.Site, cmp.Or(e.Agent, "*"), state, formatTime(e.EnrollTime), fmt.Sprintf("%.*s", shortDigest, render.OrDash(e.KeyHash)),
					formatTime(e.TokenExpireTime), formatTime(e.RevokeTime), render.OrDash(e.RevokeReason))
			}
		})
	})
}

// formatTime returns t in RFC 3339, or "-" for nil.
func formatTime(t *timestamppb.Timestamp) string {
	if t == nil {
		return "-"
	}
	return t.AsTime().Format(time.RFC3339)
}
