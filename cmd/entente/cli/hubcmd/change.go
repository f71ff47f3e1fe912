package hubcmd

import (
	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/hub/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const membersCommand = "entente hub members"

func newRemove() *cobra.Command {
	req := &adminv1.RemoveMemberRequest{}
	c := cmdutil.NewCommand("remove NODE", "Remove a node from the hub permanently",
		`Remove a node from the hub permanently. Its data cannot be used again. NODE may omit the random suffix.

The hub refuses if the remaining nodes could not survive another failure. A failed node needs no
removal: a new node with the same cluster.name and an empty directory replaces it.`)
	cmdutil.AddYesFlag(c)
	c.Flags().BoolVar(&req.Force, "force", false, "override the safety checks, unless the hub would lose its majority; needs --reason")
	c.Flags().StringVar(&req.Reason, "reason", "", "reason for the removal, which the hub logs and stores")
	return new(nodeFlags).connect(c, func(client *admin.Client, args []string) error {
		req.Node = args[0]
		if req.Force && req.Reason == "" {
			return render.Usagef("--force needs --reason")
		}
		if err := render.Confirm(c, "Remove node "+req.Node+" permanently?"); err != nil {
			return err
		}
		if _, err := client.RemoveMember(c.Context(), req); err != nil {
			return err
		}
		return render.Done(c, "removed node "+req.Node+"; stop it and delete its data directory", render.Command(c, membersCommand), nil)
	})
}

func newTransfer() *cobra.Command {
	c := cmdutil.NewCommand("transfer [NODE]", "Make another node the leader",
		`Make another node the leader, for example before maintenance. Without NODE, the hub picks the
node with the least lag. Agents reconnect to the new leader automatically.`)
	return new(nodeFlags).connect(c, func(client *admin.Client, args []string) error {
		resp, err := client.TransferLeadership(c.Context(), &adminv1.TransferLeadershipRequest{Node: cmdutil.OptionalArg(args, 0)})
		if err != nil {
			return err
		}
		summary := "transferred leadership from " + resp.OldLeader + " to " + resp.NewLeader
		if resp.OldLeader == resp.NewLeader {
			summary = resp.NewLeader + " is already the leader"
		}
		return render.Done(c, summary, render.Command(c, membersCommand), resp)
	})
}
