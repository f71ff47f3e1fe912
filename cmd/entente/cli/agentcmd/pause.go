package agentcmd

import (
	"cmp"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// addPauseFlags adds the flags and the argument check that pause and resume share.
func addPauseFlags(c *cobra.Command, reason *string) {
	cmdutil.AddReasonFlag(c, reason)
	all := c.Flags().Bool("all", false, "select all syncs")
	c.Args = cobra.MatchAll(cobra.MaximumNArgs(1), func(_ *cobra.Command, args []string) error {
		if *all == (cmdutil.OptionalArg(args, 0) != "") {
			return errors.New("name a sync or a system, or add --all")
		}
		return nil
	})
}

func newPause() *cobra.Command {
	req := &adminv1.PauseSystemsRequest{}
	c := NewCommand("pause SYNC|SYSTEM | --all", "Pause a sync, or one of its systems",
		`Stop syncing in both directions until you resume, even across restarts. Entente keeps noting which records
change on either side, so nothing is lost.`,
		func(c *Session, args []string) error {
			req.Name = cmdutil.OptionalArg(args, 0)
			resp, err := c.PauseSystems(c.Ctx, req)
			if err != nil {
				return err
			}
			return c.Done(pausedSystems(c, resp.Pauses), c.CommandLine("sync resume", cmp.Or(req.Name, "--all")), resp.Pauses)
		})
	addPauseFlags(c, &req.Reason)
	c.Flags().StringVar(&req.Notice, "notice", "", "message for your partners, shown in their status (default: they are not notified)")
	c.Flags().Var(&timeValue{target: &req.Until, future: true}, "until", "resume automatically after a duration (2h, 1d), or at a time (RFC 3339) or date (2026-01-31)")
	return c
}

func newResume() *cobra.Command {
	req := &adminv1.ResumeSystemsRequest{}
	c := NewCommand("resume SYNC|SYSTEM | --all", "Resume a paused sync or system",
		"Resume syncing. Changes made on either side during the pause are synced. To see them first, use entente sync plan.",
		func(c *Session, args []string) error {
			req.Name = cmdutil.OptionalArg(args, 0)
			resp, err := c.ResumeSystems(c.Ctx, req)
			if err != nil {
				return err
			}
			return c.Done("resumed; "+pausedSystems(c, resp.Pauses), c.CommandLine("status"), resp.Pauses)
		})
	addPauseFlags(c, &req.Reason)
	return c
}

func pausedSystems(c *Session, pauses []*adminv1.Pause) string {
	titles := lists.Map(lists.Map(pauses, (*adminv1.Pause).GetSystem), c.Names().System)
	return cmp.Or(prefixed("paused: ", strings.Join(titles, ", ")), "nothing is paused")
}
