package agentcmd

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newConflicts() *cobra.Command {
	c := newConflictsList("conflicts", "Review concurrent edits and restore overwritten values")
	c.AddCommand(newConflictsList("ls", "List open conflicts"), newConflictsShow(), newConflictsKeep(), newConflictsRestore())
	return c
}

func newConflictsList(use, short string) *cobra.Command {
	req := &adminv1.ListConflictsRequest{}
	c := newQuery(use, short,
		`List open conflicts with both values and their authors. A conflict occurs when two systems change the same field
at the same time. One value wins, and the other is kept so that entente conflicts restore can put it back.
The list also has the local values that the agent overwrote without having shared them, such as discarded edits.`,
		func(agents *selector, _ []string) error {
			if err := agents.checkName("pact", req.Pact); err != nil {
				return err
			}
			conflicts, err := query(agents, withRequest((*admin.API).Conflicts, req))
			if err != nil {
				return err
			}
			return showList(agents.cmd, conflicts.items, "no conflicts", always, func(w *render.Text) {
				w.Row("SITE", "PACT", "RECORD ID", "LOCAL RECORD", "FIELD", "STATE",
					"LOSING AUTHOR", "EDITED", "LOSING VALUE", "CURRENT AUTHOR", "CURRENT VALUE", "OP")
				for _, k := range conflicts.items {
					w.Row(k.Site, k.Pact, k.Record, localNames(k.LocalRecords), k.Field, conflictState(k),
						author(k.Loser, ""), dateTime(k.Loser.At), cell(k.Loser.Value), author(k.Current, ""), cell(k.Current.Value), k.Loser.Op)
				}
				first := conflicts.items[0]
				render.Next(w, conflicts.agents[0].CommandLine("conflicts show", recordArg(first.Record, first.LocalRecords)))
			})
		}, "record")
	render.AddExitCodeFlag(c, "a conflict is listed")
	c.Flags().StringVar(&req.Pact, "pact", "", "only conflicts in this pact")
	c.Flags().BoolVar(&req.IncludeResolved, "all", false, "include resolved conflicts, and routine overwrites such as of a default")
	return c
}

func conflictState(c *adminv1.Conflict) string {
	if c.Overwritten != "" {
		return c.Overwritten
	}
	return enumName(c.State) + prefixed(", waiting for ", c.DecidingSite)
}

func newConflictsShow() *cobra.Command {
	return newQuery("show RECORD [FIELD]", "Show both values of each conflict of a record",
		"Show the winning and the losing value of each conflict of a record, in full.\n"+
			recordHelp,
		func(agents *selector, args []string) error {
			req := &adminv1.ListConflictsRequest{Record: args[0], Field: cmdutil.OptionalArg(args, 1), IncludeResolved: true}
			conflicts, err := query(agents, withRequest((*admin.API).Conflicts, req))
			if err != nil {
				return err
			}
			return showList(agents.cmd, conflicts.items, "no conflicts", always, func(w *render.Text) {
				for i, conflict := range conflicts.items {
					writeConflict(w, conflicts.agents[i], conflict)
				}
			})
		})
}

func writeConflict(w io.Writer, agent *Session, c *adminv1.Conflict) {
	fmt.Fprintf(w, "%s: record %s (%s) of pact %s, field %s: %s\n", c.Site, c.Record, localNames(c.LocalRecords), c.Pact, c.Field, conflictState(c))
	writeVersion(w, "lost", c.Loser)
	writeVersion(w, "won", c.Winner)
	if c.OrderUncertain {
		fmt.Fprintln(w, "  order uncertain: the edit that lost may have been the later one")
	}
	if c.Current.GetOp() != c.Winner.GetOp() {
		writeVersion(w, "current", c.Current)
	}
	if c.Resolver != nil {
		writeVersion(w, "resolved", c.Resolver)
	}
	record := recordArg(c.Record, c.LocalRecords)
	switch open := c.State == adminv1.Conflict_STATE_OPEN; {
	case open && c.Obstacle != "":
		fmt.Fprintln(w, "  the losing value cannot be restored here:", c.Obstacle)
	case open && c.Overruled:
		fmt.Fprintln(w, "  the losing value cannot be restored: only a new opt-in in one of the systems subscribes the person again")
	case open:
		fmt.Fprintln(w, "  to restore the losing value:", agent.CommandLine("conflicts restore", record, c.Field, "--op", c.Loser.GetOp()))
	}
	if admin.CanKeep(c) {
		fmt.Fprintln(w, "  to accept the current value:", agent.CommandLine("conflicts keep", record, c.Field, "--op", c.Loser.GetOp()))
	}
}

func writeVersion(w io.Writer, label string, v *adminv1.FieldVersion) {
	const indent = "\n           "
	value := "(overwritten since; the agent no longer has the value)"
	if v.GetValue() != nil {
		value = strings.ReplaceAll(render.Printable(admin.ValueText(v.Value)), "\n", indent)
	}
	fmt.Fprintf(w, "  %-8s %s  by %s  op %s%s%s\n", label, dateTime(v.GetAt()), author(v, v.GetUser()), v.GetOp(), indent, value)
}

func newConflictsRestore() *cobra.Command {
	req := &adminv1.RestoreConflictRequest{}
	c := NewCommand("restore RECORD FIELD --op OP", "Restore the value that lost a conflict",
		`Write the value that lost a conflict as a new edit, which syncs to all systems and resolves the conflict.
An overwritten value that cannot be sent, as of a receive-only field, is written only to this site's system.
Repeating the command has no further effect.
`+recordHelp,
		func(c *Session, args []string) error {
			req.Record, req.Field = args[0], args[1]
			resp, err := c.RestoreConflict(c.Ctx, req)
			if err != nil {
				return err
			}
			summary := fmt.Sprintf("restored %s of record %s (op %s)", resp.Field, req.Record, resp.Op)
			if resp.Op == "" {
				summary = fmt.Sprintf("restoring %s of record %s in this site's system only, because the value cannot be sent", resp.Field, req.Record)
			}
			if resp.AlreadyDone {
				summary = fmt.Sprintf("%s of record %s was already restored (op %s)", resp.Field, req.Record, resp.Op)
			}
			return c.Done(summary, c.CommandLine("conflicts show", req.Record), resp)
		})
	cmdutil.AddReasonFlag(c, &req.Reason)
	addPactFlag(c, &req.Pact)
	c.Flags().StringVar(&req.Op, "op", "", "ID of the losing edit, from the OP column of entente conflicts ls")
	cmdutil.RequireFlag(c, "op")
	return c
}

func newConflictsKeep() *cobra.Command {
	req := &adminv1.KeepConflictRequest{}
	c := NewCommand("keep RECORD FIELD --op OP", "Close a conflict and keep the current value",
		`Close a conflict at all sites without changing the field. The losing value can no longer be restored.
A conflict whose losing value this site cannot restore, as in a deleted record, is closed only at this site.
`+recordHelp,
		func(c *Session, args []string) error {
			req.Record, req.Field = args[0], args[1]
			resp, err := c.KeepConflict(c.Ctx, req)
			if err != nil {
				return err
			}
			return c.Done(fmt.Sprintf("kept the current %s of record %s", resp.Field, req.Record), c.CommandLine("conflicts ls"), resp)
		})
	cmdutil.AddReasonFlag(c, &req.Reason)
	addPactFlag(c, &req.Pact)
	c.Flags().StringVar(&req.Op, "op", "", "ID of the losing edit, from the OP column of entente conflicts ls")
	cmdutil.RequireFlag(c, "op")
	return c
}
