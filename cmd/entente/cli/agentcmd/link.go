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
		"Say that a record of the pact is that local one. Nothing is created or deleted: fields that differ are settled by the binding's\n"+
			"on_meet. Undo it with entente unlink.", 2)
}

func newUnlink() *cobra.Command {
	return newTie("unlink", "unlink RECORD", "Say that a record and its local one are not the same",
		"Say that a record and its local one are not the same: both stay as they are, and nothing travels between them any more. Undo it\n"+
			"with entente link.", 1)
}

func newMerge() *cobra.Command {
	c := newTie("merge", "merge RECORD RECORD", "Say that two records of a pact are one thing",
		"Say that two records of a pact are one thing. One leads and takes over what is newer in the other; the other one's local records\n"+
			"stay as they are, and nothing travels to or from them. The pact must let this site do so (merge: {grant: [...]}). Undo it with --undo.", 2)
	return c
}

// newTie makes a verb that is planned first.
func newTie(verb, use, short, long string, args int) *cobra.Command {
	var f verbFlags
	asked := admin.TieAsked{Verb: verb}
	var undo bool
	var pairs pairsFlags
	c := &cobra.Command{
		Use: use, Short: short, Long: long + "\nWithout --plan it only shows what it would do. RECORD is a record id, or the local key of a record.",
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
	f.add(c)
	f.addReason(c)
	c.Flags().StringVar(&asked.Pact, "pact", "", "the record's pact, where its name is not enough")
	c.Flags().StringVar(&asked.System, "system", "", "the system here, where the pact has several")
	c.Flags().StringVar(&asked.Apply, "plan", "", "do it, if it is what the plan with this hash showed")
	if verb == "link" {
		c.Long, c.Args = c.Long+linkPairsHelp, pairs.checkArgs
		pairs.add(c)
	}
	if verb == "merge" {
		c.Flags().BoolVar(&undo, "undo", false, "the two are two again")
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
