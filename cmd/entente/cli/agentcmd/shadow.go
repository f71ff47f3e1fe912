package agentcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newShadow() *cobra.Command {
	c := cmdutil.NewGroup("shadow", "Run a draft of a binding read-only beside the one in force, and compare them",
		"Run a draft of a binding read-only beside the one in force, and compare what the two make of each edit that comes. The draft\n"+
			"writes nothing, says nothing, and costs the system no call.")
	c.AddCommand(newShadowStart(), newShadowStatus(), newShadowStop())
	return c
}

func newShadowStart() *cobra.Command {
	var f verbFlags
	var file string
	c := &cobra.Command{
		Use:   "start -f FILE",
		Short: "Begin to compare a draft with the binding in force",
		Long:  "Begin to compare a draft with the binding in force. It takes the place of the system's draft before, and runs over restarts until it\nis stopped or another binding is put in force.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			source, err := readDraft(c.InOrStdin(), file)
			if err != nil {
				return err
			}
			d, err := f.tellDraft(c, admin.DraftVerb{Verb: "start", File: file, Source: string(source), By: whoami()})
			if err != nil {
				return err
			}
			return render.Done(c, file+" runs read-only beside the binding of "+d.System, f.sockets.at("entente shadow status"), d)
		},
	}
	f.add(c)
	c.Flags().StringVarP(&file, "file", "f", "", "the draft (- reads the standard input)")
	cmdutil.RequireFlag(c, "file")
	return c
}

func newShadowStop() *cobra.Command {
	var f verbFlags
	c := &cobra.Command{
		Use:   "stop SYSTEM",
		Short: "Compare a draft no more",
		Long:  "Compare a draft no more, and forget what was found.",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			d, err := f.tellDraft(c, admin.DraftVerb{Verb: "stop", System: args[0]})
			if err != nil {
				return err
			}
			return render.Done(c, d.File+" is stopped; "+comparisonSummary(&d.Comparison), f.sockets.at("entente plan -f "+d.File), d)
		},
	}
	f.add(c)
	return c
}

func (f *verbFlags) tellDraft(c *cobra.Command, v admin.DraftVerb) (admin.Draft, error) {
	client, err := f.client()
	if err != nil {
		return admin.Draft{}, err
	}
	return client.TellDraft(c.Context(), v)
}

func newShadowStatus() *cobra.Command {
	var f verbFlags
	c := &cobra.Command{
		Use:   "status",
		Short: "Show where drafts and the bindings in force have parted",
		Long:  "Show where drafts and the bindings in force have parted: by field what was done, what the draft would have done, and examples.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			clients, err := f.sockets.clients()
			if err != nil {
				return err
			}
			each, err := collect(c.Context(), clients, (*admin.Client).Drafts)
			if err != nil {
				return err
			}
			all := append([]admin.Draft{}, slices.Concat(each...)...)
			if render.Structured(c) {
				err = render.Print(c, all)
			} else {
				err = writeDrafts(c.OutOrStdout(), all, &f.sockets)
			}
			return cmp.Or(err, render.ExitIfFound(c, slices.ContainsFunc(all, func(d admin.Draft) bool { return d.Differ > 0 })))
		},
	}
	f.add(c)
	render.AddExitCodeFlag(c, "an edit would have gone otherwise")
	return c
}

func writeDrafts(w io.Writer, all []admin.Draft, sockets *socketsFlag) (err error) {
	if len(all) == 0 {
		fmt.Fprintln(w, "no draft runs\nnext:", sockets.at("entente shadow start -f FILE"))
	}
	for i := range all {
		d := &all[i]
		fmt.Fprintf(w, "%s: system %s, draft %s (%s) by %s\n", d.Here, d.System, d.File, d.Revision, render.OrDash(d.By))
		err = errors.Join(err, writeComparison(w, &d.Comparison))
	}
	return err
}

func comparisonSummary(c *admin.Comparison) string {
	return fmt.Sprintf("%d edits since %s: %d would have gone otherwise", c.Edits, c.Since.Format(time.DateTime+" MST"), c.Differ)
}

func writeComparison(w io.Writer, c *admin.Comparison) error {
	fmt.Fprintln(w, comparisonSummary(c))
	t := render.NewTable(w)
	for i, d := range c.Differences {
		if i == 0 {
			fmt.Fprintln(t, "  EDITS\tFIELD\tIN FORCE\tDRAFT\tEXAMPLES (IN FORCE -> DRAFT)")
		}
		fmt.Fprintf(t, "  %d\t%s\t%s\t%s\t%s\n", d.Count, render.OrDash(d.Field), effectText(d.Now.What, d.Now.Code), effectText(d.Draft.What, d.Draft.Code), examples(d.Examples, d.Count))
	}
	return t.Flush()
}
