package agentcmd

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// linker holds the flags of the commands that call ChangeLink.
type linker struct {
	agents selector
	req    adminv1.ChangeLinkRequest
}

// newCommand returns a command without flags.
func (l *linker) newCommand(action adminv1.LinkAction, use, short, long string) *cobra.Command {
	l.req.Action = action
	c := cmdutil.NewCommand(use, short, long+"\n"+previewHelp+"\n"+recordHelp)
	c.RunE = l.run
	return c
}

func (l *linker) addFlags(c *cobra.Command) {
	l.agents.addFlags(c)
	addPactFlag(c, &l.req.Pact)
	addConfirmFlag(c, &l.req.Hash)
	cmdutil.AddReasonFlag(c, &l.req.Reason)
	c.Flags().StringVar(&l.req.System, "system", "", "the local system, if the sync has several")
}

func newLink() *cobra.Command {
	var l linker
	var pairs pairLinker
	c := l.newCommand(adminv1.LinkAction_LINK_ACTION_LINK, "link [RECORD LOCAL]", "Link existing records, one by one or in bulk",
		`Link a shared record to an existing local record, so that they sync with each other. Nothing is created or
deleted. The preview shows the fields that would be overwritten. To reverse it, use entente record
unlink.`)
	c.Long += "\nLOCAL is the number or key of the local record." +
		"\nWith --follow, RECORD is the number or URL in the developers' system. Any number of local records can follow it.\n" +
		"They receive its status and the developers' comments, and send nothing." + linkPairsHelp
	var follow bool
	c.Args = pairs.checkArgs
	c.RunE = func(c *cobra.Command, args []string) error {
		if pairs.selected() {
			return pairs.run(c, &l)
		}
		if follow {
			l.req.Action = adminv1.LinkAction_LINK_ACTION_FOLLOW
		}
		return l.run(c, args)
	}
	pairs.addFlags(c)
	c.Flags().BoolVar(&follow, "follow", false, "make LOCAL a follower of RECORD")
	c.MarkFlagsMutuallyExclusive("follow", "pairs", "match-field", "export")
	l.addFlags(c)
	return c
}

func newUnlink() *cobra.Command {
	var l linker
	c := l.newCommand(adminv1.LinkAction_LINK_ACTION_UNLINK, "unlink RECORD", "Stop syncing a record with its local copy",
		`Remove the link between a shared record and its local copy. Both keep their content, but no longer sync. To
reverse it, use entente record link. To unlink a follower, name it by its own number.`)
	l.addFlags(c)
	return c
}

func newMerge() *cobra.Command {
	var l linker
	var undo bool
	c := l.newCommand(adminv1.LinkAction_LINK_ACTION_MERGE, "merge RECORD RECORD", "Merge two duplicate records",
		`Merge two duplicate records. One survives and receives the newer field values of the other. The local copies of
the other record keep their content, but no longer sync. The pact must allow this site to merge (merge:
{grant: [...]}). To reverse it, use --undo.`)
	c.RunE = func(c *cobra.Command, args []string) error {
		if undo {
			l.req.Action = adminv1.LinkAction_LINK_ACTION_UNMERGE
		}
		return l.run(c, args)
	}
	l.addFlags(c)
	c.Flags().BoolVar(&undo, "undo", false, "split two merged records again")
	return c
}

func (l *linker) run(c *cobra.Command, args []string) error {
	l.req.Record, l.req.Other = args[0], cmdutil.OptionalArg(args, 1)
	agent, err := l.agents.session()
	if err != nil {
		return err
	}
	resp, err := agent.ChangeLink(c.Context(), &l.req)
	if err != nil {
		return err
	}
	summary, state := display.LinkSummary(&l.req, resp), resp.State
	if resp.AlreadyDone {
		state = adminv1.ChangeState_CHANGE_STATE_DONE
	}
	return reportChange(c, summary, resp, state, resp.Hash, func(w *render.Text) {
		if len(resp.Changes) > 0 {
			w.Row("CHANGED IN", "FIELD", "NEW VALUE")
		}
		for _, change := range resp.Changes {
			w.Row(cmp.Or(change.System, "other systems"), change.Field, cell(change.Value))
		}
		for _, f := range resp.Followers {
			fmt.Fprintf(w, "already follows: %s %s\n", f.System, f.Number)
		}
		fmt.Fprintf(w, "%s: %s\n", resp.Site, summary)
	})
}
