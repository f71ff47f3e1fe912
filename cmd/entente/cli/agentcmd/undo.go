package agentcmd

import (
	"encoding/csv"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func newUndo() *cobra.Command {
	req := &adminv1.UndoEditsRequest{}
	var asCSV bool
	c := NewCommand("undo", "Take back the changes that a sync has made since a time",
		`Take back the changes of a period, or only those of a site, user or binding revision. Each field gets the value
that each system had before, unless it has been edited again since. Deleted records come back. New records stay,
unless you add --delete-new. To revert an undo itself, pass its ID to --id.
`+previewHelp,
		func(c *Session, _ []string) error {
			req.Complete = asCSV
			resp, err := c.UndoEdits(c.Ctx, req)
			if err != nil {
				return err
			}
			if asCSV {
				rows := lists.Map(display.UndoRows(resp), func(row []string) []string { return lists.Map(row, display.InertCell) })
				return csv.NewWriter(c.OutOrStdout()).WriteAll(rows)
			}
			hash := resp.Hash
			if resp.Reverted == 0 {
				hash = ""
			}
			return reportChange(c.Command, display.UndoSummary(resp), resp, resp.State, hash, func(w *render.Text) { writeUndo(c, w, req, resp) })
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
	flags.BoolVar(&req.DeleteNew, "delete-new", false, "also delete the records that were added in the period")
	flags.BoolVar(&asCSV, "csv", false, "print the whole preview as CSV, with the values of deleted records")
	c.MarkFlagsMutuallyExclusive("csv", "confirm")
	c.AddCommand(newUndoList())
	return c
}

func writeUndo(c *Session, w *render.Text, req *adminv1.UndoEditsRequest, resp *adminv1.UndoEditsResponse) {
	w.Row("RECORD ID", "LOCAL RECORD", "FIELD", "AUTHOR", "EDITED", "CURRENT VALUE", "REVERT TO", "SKIP REASON")
	for _, f := range resp.Fields {
		now, after := display.UndoValues(f)
		w.Row(f.Record, localNames(f.LocalRecords), render.OrDash(f.Field), author(f.Current, ""), dateTime(f.Current.At),
			cell(&adminv1.FieldValue{Text: now}), render.OrDash(cell(&adminv1.FieldValue{Text: after})), render.OrDash(f.Code))
	}
	if hidden := int(resp.Reverted+resp.Skipped) - len(resp.Fields); hidden > 0 {
		fmt.Fprintf(w, "and %d more; --csv prints all\n", hidden)
	}
	if req.Since != nil && req.Since.AsTime().Before(resp.Reach.AsTime()) {
		fmt.Fprintln(w, "note: an undo of this sync reaches back to", dateTime(resp.Reach))
	}
	if note := display.UndoUnchanged(resp); note != "" {
		fmt.Fprintln(w, "note:", note)
	}
	if resp.KeptRecords > 0 {
		fmt.Fprintf(w, "note: --delete-new would also delete %s\n", admin.Count(int(resp.KeptRecords), "new record"))
	}
	fmt.Fprintf(w, "%s: %s\n", resp.Site, display.UndoSummary(resp))
	if resp.Number != 0 {
		fmt.Fprintln(w, "to revert this undo:", c.CommandLine("record undo", "--id", fmt.Sprint(resp.Number)))
	}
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
