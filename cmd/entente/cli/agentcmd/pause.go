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

const pauseNameHelp = "NAME is a system, a binding, or a pact, which selects all of this agent's systems in that pact."

// addPauseFlags adds the flags and the argument check that pause and resume share.
func addPauseFlags(c *cobra.Command, reason *string) {
	cmdutil.AddReasonFlag(c, reason)
	all := c.Flags().Bool("all", false, "select all systems of the agent")
	c.Args = cobra.MatchAll(cobra.MaximumNArgs(1), func(_ *cobra.Command, args []string) error {
		if *all == (cmdutil.OptionalArg(args, 0) != "") {
			return errors.New("name a system, a binding or a pact, or add --all for the whole agent")
		}
		return nil
	})
}

func newPause() *cobra.Command {
	req := &adminv1.PauseSystemsRequest{}
	c := NewCommand("pause NAME | --all", "Pause syncing",
		`Stop syncing a system in both directions until it is resumed, even across restarts. The agent keeps recording
which records change on either side, so nothing is lost and no backlog builds up in the system.
`+pauseNameHelp,
		func(c *Session, args []string) error {
			req.Name = cmdutil.OptionalArg(args, 0)
			resp, err := c.PauseSystems(c.Ctx, req)
			if err != nil {
				return err
			}
			return c.Done(pausedSystems(resp.Pauses), c.CommandLine("agent resume", cmp.Or(req.Name, "--all")), resp.Pauses)
		})
	addPauseFlags(c, &req.Reason)
	c.Flags().StringVar(&req.Notice, "notice", "", "message for the other sites, shown in their status (default: they are not notified)")
	c.Flags().Var(&timeValue{target: &req.Until, future: true}, "until", "resume automatically after a duration (2h, 1d), or at a time (RFC 3339) or date (2026-01-31)")
	return c
}

func newResume() *cobra.Command {
	req := &adminv1.ResumeSystemsRequest{}
	c := NewCommand("resume NAME | --all", "Resume syncing",
		"Resume syncing a paused system. Changes made on either side during the pause are synced.\n"+pauseNameHelp,
		func(c *Session, args []string) error {
			req.Name = cmdutil.OptionalArg(args, 0)
			resp, err := c.ResumeSystems(c.Ctx, req)
			if err != nil {
				return err
			}
			return c.Done("resumed; "+pausedSystems(resp.Pauses), c.CommandLine("status"), resp.Pauses)
		})
	addPauseFlags(c, &req.Reason)
	return c
}

func pausedSystems(pauses []*adminv1.Pause) string {
	return cmp.Or(prefixed("paused: ", strings.Join(lists.Map(pauses, (*adminv1.Pause).GetSystem), ", ")), "nothing is paused")
}
