package agentcmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newUndo() *cobra.Command {
	req := &adminv1.UndoEditsRequest{}
	c := NewCommand("undo", "Revert the edits of a partner, a user or a version of the rules",
		`Revert the edits that a site, user or binding revision made in a period. Each field gets its previous value
back as a new edit, unless it has been edited again since. Creations and deletions of records are not
reverted. The pact's limits.history_days must be above 0. To revert an undo itself, pass its ID to --id.
`+previewHelp,
		func(c *Session, _ []string) error {
			resp, err := c.UndoEdits(c.Ctx, req)
			if err != nil {
				return err
			}
			hash := resp.Hash
			if display.CountReverts(resp) == 0 {
				hash = ""
			}
			return reportChange(c.Command, display.UndoSummary(resp), resp, resp.State, hash, func(w *render.Text) {
				w.Row("RECORD ID", "LOCAL RECORD", "FIELD", "AUTHOR", "EDITED", "CURRENT VALUE", "REVERT TO", "SKIP REASON")
				for _, f := range resp.Fields {
					w.Row(f.Record, localNames(f.LocalRecords), f.Field, author(f.Current, ""), dateTime(f.Current.At),
						cell(f.Current.Value), cell(f.Previous), render.OrDash(f.Code))
				}
				fmt.Fprintf(w, "%s: %s\n", resp.Site, display.UndoSummary(resp))
				if resp.Number != 0 {
					fmt.Fprintln(w, "to revert this undo:", c.CommandLine("record undo", "--id", fmt.Sprint(resp.Number)))
				}
			})
		})
	cmdutil.AddReasonFlag(c, &req.Reason)
	addConfirmFlag(c, &req.Hash)
	flags := c.Flags()
	flags.Var(pastTime(&req.Since), "since", "only edits since a date (2026-01-31), time (RFC 3339) or duration ago (7d, 12h)")
	flags.Var(pastTime(&req.Until), "until", "only edits before a date, time or duration ago")
	flags.StringVar(&req.Site, "site", "", "only edits from this site")
	flags.StringVar(&req.User, "user", "", "only edits by this user, as named in this agent's system")
	flags.StringVar(&req.Binding, "binding-revision", "", "only edits made with this binding revision, as listed by entente sync show -o wide")
	flags.Uint32Var(&req.Undo, "id", 0, "revert the undo with this ID, as listed by entente record undo list")
	flags.StringVar(&req.Pact, "sync", "", "only edits in this sync; required if there are several")
	flags.StringVar(&req.Record, "record", "", "only edits of this record: its ticket number (OPS-12), local key (10042) or record ID")
	flags.StringVar(&req.Field, "field", "", "only edits of this field")
	c.AddCommand(newUndoList())
	return c
}

func newUndoList() *cobra.Command {
	return newQuery("list", "List earlier undos",
		"List earlier undos with their ID, operator and reason.",
		func(agents *selector, _ []string) error {
			undos, err := query(agents, (*admin.API).Undos)
			if err != nil {
				return err
			}
			return render.Show(agents.cmd, undos.items, func(w *render.Text) {
				w.Row("SITE", "ID", "TIME", "BY", "PACT", "FIELDS", "SELECTION", "REASON")
				for _, u := range undos.items {
					w.Row(u.Site, u.Number, dateTime(u.At), u.By, u.Pact, u.Fields, u.Selection, render.OrDash(u.Reason))
				}
			})
		}, "number")
}
