package agentcmd

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newUndo() *cobra.Command {
	var f verbFlags
	var asked admin.UndoAsked
	var since, until string
	c := &cobra.Command{
		Use:   "undo",
		Short: "Revert the edits of a site, person or binding revision",
		Long: "Revert the edits that a site, person or binding revision made in a period. Each field gets its previous value\n" +
			"back as a new edit, unless it has been edited again since. Creations and deletions of records are not\n" +
			"reverted. The pact must keep history.\n" +
			"Without --plan, the command only shows a preview. Each undo gets a number, which you can pass to --number to\n" +
			"revert the undo itself.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			for _, at := range []struct {
				flag, text string
				to         **time.Time
			}{{"since", since, &asked.Since}, {"until", until, &asked.Until}} {
				if at.text == "" {
					continue
				}
				when, err := timeOf(at.flag, at.text, time.Now())
				if err != nil {
					return render.UsageError(err)
				}
				*at.to = &when
			}
			asked.By, asked.Reason = whoami(), f.reason
			client, err := f.client()
			if err != nil {
				return err
			}
			out, err := client.Undo(c.Context(), asked)
			if err != nil {
				return err
			}
			if render.Structured(c) {
				err = render.Print(c, render.Result{OK: out.State != "stale", Summary: undoSummary(&out), Result: out})
			} else {
				err = writeUndo(c.OutOrStdout(), &out, &f.sockets)
			}
			if err == nil && out.State == "stale" {
				return render.Exit(render.ExitInvalid)
			}
			return err
		},
	}
	f.add(c)
	f.addReason(c)
	c.Flags().StringVar(&since, "since", "", "only edits since a date (2026-01-31), time (RFC 3339) or duration ago (7d, 12h)")
	c.Flags().StringVar(&until, "until", "", "only edits before a date, time or duration ago")
	c.Flags().StringVar(&asked.Site, "site", "", "only edits from this site")
	c.Flags().StringVar(&asked.Person, "person", "", "only edits by this person, as named in this agent's system")
	c.Flags().StringVar(&asked.Binding, "binding", "", "only edits made with this binding revision")
	c.Flags().Uint64Var(&asked.Undo, "number", 0, "revert the undo with this number")
	c.Flags().StringVar(&asked.Pact, "pact", "", "only edits in this pact; required if the agent has several")
	c.Flags().StringVar(&asked.Record, "record", "", "only edits of this record: a ticket number, local key or record ID")
	c.Flags().StringVar(&asked.Field, "field", "", "only edits of this field")
	c.Flags().StringVar(&asked.Apply, "plan", "", "make the change, if it still matches the preview with this hash")
	c.AddCommand(newUndoList())
	return c
}

func undoSummary(u *admin.Undo) string {
	put := 0
	for i := range u.Fields {
		if u.Fields[i].Code == "" {
			put++
		}
	}
	word := map[string]string{"planned": "would be put back", "stale": "would be put back", "done": "are put back"}[u.State]
	return fmt.Sprintf("%d fields %s, %d stay as they are", put, word, len(u.Fields)-put)
}

func writeUndo(w io.Writer, u *admin.Undo, sockets *socketsFlag) error {
	t := render.NewTable(w, "RECORD", "KEY", "FIELD", "BY", "EDITED", "STANDS", "BACK TO", "STAYS BECAUSE")
	for i := range u.Fields {
		f := &u.Fields[i]
		t.Row(f.Record, keysOf(f.Keys), f.Field, by(f.Stands), f.Stands.At.Format(time.DateTime),
			render.Clip(f.Stands.Value), render.Clip(f.Back), render.OrDash(f.Code))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	fmt.Fprintf(w, "%s: %s\n", u.Here, undoSummary(u))
	switch u.State {
	case "planned":
		fmt.Fprintf(w, "nothing was written\nnext: the same with --plan %s\n", u.Hash)
	case "stale":
		fmt.Fprintf(w, "nothing was done: this is not what the plan showed\nnext: the same with --plan %s\n", u.Hash)
	case "done":
		if u.Number != 0 {
			fmt.Fprintln(w, "to take it back:", sockets.at(fmt.Sprint("entente record undo --number ", u.Number)))
		}
	}
	return nil
}

func newUndoList() *cobra.Command {
	var sockets socketsFlag
	c := &cobra.Command{
		Use:   "ls",
		Short: "List earlier undos",
		Long:  "List earlier undos with their number, operator and reason.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			clients, err := sockets.clients()
			if err != nil {
				return err
			}
			each, err := collect(c.Context(), clients, (*admin.Client).Undos)
			if err != nil {
				return err
			}
			all := []admin.UndoDone{}
			for _, some := range each {
				all = append(all, some...)
			}
			if render.Structured(c) {
				return render.Print(c, all)
			}
			t := render.NewTable(c.OutOrStdout(), "AT", "UNDO", "DONE", "BY", "PACT", "FIELDS", "WHAT", "REASON")
			for i := range all {
				u := &all[i]
				t.Row(u.Here, u.Number, u.At.Format(time.DateTime), render.OrDash(u.By), u.Pact, u.Fields, u.What,
					render.OrDash(render.OneLine(u.Reason)))
			}
			return t.Flush()
		},
	}
	sockets.add(c)
	render.AddOutputFlag(c, "number")
	return c
}
