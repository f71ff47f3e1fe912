package agentcmd

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newLink() *cobra.Command {
	return newTie("link", "link [RECORD LOCALKEY]", "Link existing records, one by one or in bulk",
		"Link a shared record to an existing local record, so that they sync with each other. Nothing is created or\n"+
			"deleted. The binding's on_initial_sync setting decides fields that differ. To reverse it, use entente record\n"+
			"unlink.", 2)
}

func newUnlink() *cobra.Command {
	return newTie("unlink", "unlink RECORD", "Stop syncing a record with its local copy",
		"Remove the link between a shared record and its local copy. Both keep their content, but no longer sync. To\n"+
			"reverse it, use entente record link.", 1)
}

func newMerge() *cobra.Command {
	c := newTie("merge", "merge RECORD RECORD", "Merge two duplicate records",
		"Merge two shared records. One survives and receives the newer field values of the other. The local copies of\n"+
			"the other record keep their content, but no longer sync. The pact must allow this site to merge (merge:\n"+
			"{grant: [...]}). To reverse it, use --undo.", 2)
	return c
}

// newTie makes a verb that is planned first.
func newTie(verb, use, short, long string, args int) *cobra.Command {
	var f verbFlags
	asked := admin.TieAsked{Verb: verb}
	var undo bool
	var pairs pairsFlags
	c := &cobra.Command{
		Use: use, Short: short, Long: long + "\nWithout --plan, the command only shows a preview.\nRECORD is a ticket number, a local key or a record ID.",
		Args: cobra.ExactArgs(args),
		RunE: func(c *cobra.Command, args []string) error {
			if pairs.bulk() {
				return pairs.run(c, &f, &asked)
			}
			asked.Record, asked.By, asked.Reason = args[0], whoami(), f.reason
			if len(args) > 1 {
				asked.Other = args[1]
			}
			if undo {
				asked.Verb = "split"
			}
			client, err := f.client()
			if err != nil {
				return err
			}
			out, err := client.Tie(c.Context(), asked)
			if err != nil {
				return err
			}
			if render.Structured(c) {
				err = render.Print(c, render.Result{OK: out.State != "stale", Summary: tieSummary(&out), Result: out})
			} else {
				err = writeTie(c.OutOrStdout(), &out)
			}
			if err == nil && out.State == "stale" {
				return render.Exit(render.ExitInvalid)
			}
			return err
		},
	}
	c.Flags().StringVar(&asked.Pact, "pact", "", "the record's pact, if RECORD is ambiguous")
	c.Flags().StringVar(&asked.System, "system", "", "the local system, if the pact has several")
	c.Flags().StringVar(&asked.Apply, "plan", "", "make the change, if it still matches the preview with this hash")
	if verb == "link" {
		c.Long, c.Args = c.Long+linkPairsHelp, pairs.checkArgs
		pairs.add(c)
	}
	f.add(c)
	f.addReason(c)
	if verb == "merge" {
		c.Flags().BoolVar(&undo, "undo", false, "split two merged records again")
	}
	return c
}

func tieSummary(t *admin.Tie) string {
	words := map[string]string{
		"link": "record %s is %s", "unlink": "record %s has no local record", "merge": "records %s and %s are one", "split": "records %s and %s are two",
	}
	text := fmt.Sprintf(words[t.Verb], t.Record, t.Other)
	if t.Verb == "unlink" {
		text = fmt.Sprintf("record %s has no local record in %s", t.Record, t.System)
	}
	switch {
	case t.Already:
		return text + " already"
	case t.State == "done":
		return text + " now"
	}
	return fmt.Sprintf("then %s; %d fields change", text, len(t.Changes))
}

func writeTie(w io.Writer, t *admin.Tie) error {
	if len(t.Changes) > 0 {
		table := render.NewTable(w, "WHERE", "FIELD", "BECOMES")
		for i := range t.Changes {
			table.Row(t.Changes[i].Where, t.Changes[i].Field, render.Clip(&t.Changes[i].Value))
		}
		if err := table.Flush(); err != nil {
			return err
		}
	}
	fmt.Fprintf(w, "%s: %s\n", t.Here, tieSummary(t))
	switch {
	case t.Already:
	case t.State == "planned":
		fmt.Fprintf(w, "nothing was written\nnext: the same with --plan %s\n", t.Hash)
	case t.State == "stale":
		fmt.Fprintf(w, "nothing was done: this is not what the plan showed\nnext: the same with --plan %s\n", t.Hash)
	}
	return nil
}
