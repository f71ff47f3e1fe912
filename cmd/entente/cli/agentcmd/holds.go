package agentcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/codes"
)

func newHolds() *cobra.Command {
	c := newHoldsList("holds", "Review fields and records that could not be synced")
	c.AddCommand(
		newHoldsList("ls", "List holds, grouped by cause"), newHoldsShow(),
		newHoldVerb("retry", "Retry held changes after fixing the cause",
			"Retry held changes after you have fixed the cause. A change that fails again is held again, so nothing is\n"+
				"lost.", "tried again"),
		newHoldVerb("skip", "Skip held changes",
			"Close holds without syncing their changes. An incoming value is ignored until a newer one arrives. A local\n"+
				"edit stays unshared until the field is edited again or overwritten by another site. Holds on whole records\n"+
				"cannot be skipped.", "skipped"),
		newHoldVerb("ack", "Acknowledge holds so that they stop alerting",
			"Acknowledge holds. They stay open but no longer count as needing attention. If a different value is held\n"+
				"later, it opens a new hold.", "known"))
	return c
}

func newHoldsList(use, short string) *cobra.Command {
	var sockets socketsFlag
	c := &cobra.Command{
		Use:   use,
		Short: short,
		Long: "List holds grouped by cause, with a count and an example for each. A hold is a field or record that cannot be\n" +
			"synced until you act, for example because a value has no mapping. Everything else keeps syncing.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			clients, err := sockets.clients()
			if err != nil {
				return err
			}
			each, err := collect(c.Context(), clients, (*admin.Client).Causes)
			if err != nil {
				return err
			}
			all := []admin.Cause{}
			for _, some := range each {
				all = append(all, some...)
			}
			if render.Structured(c) {
				err = render.Print(c, all)
			} else {
				err = writeCauses(c.OutOrStdout(), all, &sockets)
			}
			return cmp.Or(err, render.ExitIfFound(c, slices.ContainsFunc(all, func(k admin.Cause) bool { return k.Waiting > 0 })))
		},
	}
	render.AddExitCodeFlag(c, "a hold needs attention")
	sockets.add(c)
	render.AddOutputFlag(c, "code")
	return c
}

func writeCauses(w io.Writer, all []admin.Cause, sockets *socketsFlag) error {
	t := render.NewTable(w, "AT", "SYSTEM", "CODE", "FIELD", "STOPS", "HOLDS", "WAITING", "OLDEST", "EXAMPLE", "MESSAGE")
	for i := range all {
		k := &all[i]
		t.Row(k.Here, k.System, k.Code, render.OrDash(k.Field), k.Stops, k.Holds, k.Waiting,
			k.Oldest.Format(time.DateTime), render.OneLine(k.Example.RecordName()), render.OneLine(k.Example.Message))
	}
	if len(all) > 0 {
		fmt.Fprintf(t, "next: %s; once the cause is mended: %s\n",
			sockets.at("entente holds show --code CODE"), sockets.at("entente holds retry --code CODE"))
	}
	return t.Flush()
}

// sayCut warns of a list that is as long as an agent's answer may be.
func sayCut(w io.Writer, listed int, next string) {
	if listed >= admin.ListMax {
		fmt.Fprintf(w, "there may be more, since an agent lists %d at most: %s\n", admin.ListMax, next)
	}
}

// pickFlags choose holds.
type pickFlags struct{ pick admin.HoldsPicked }

func (f *pickFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.pick.System, "system", "", "only holds in this system")
	c.Flags().StringVar(&f.pick.Code, "code", "", "only holds with this error code")
	c.Flags().StringVar(&f.pick.Field, "field", "", "only holds on this field")
	c.Flags().StringVar(&f.pick.Record, "record", "", "only holds on this record: a ticket number, local key or record ID")
}

func newHoldsShow() *cobra.Command {
	var sockets socketsFlag
	var pick pickFlags
	c := &cobra.Command{
		Use:   "show",
		Short: "List individual holds",
		Long: "List individual holds with their record, field, cause and any operator decision. Use the flags to filter the\n" +
			"list.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			clients, err := sockets.clients()
			if err != nil {
				return err
			}
			if err := served(c.Context(), clients, "system", pick.pick.System); err != nil {
				return err
			}
			each, err := askKnown(c.Context(), &sockets, func(client *admin.Client, ctx context.Context) ([]admin.Hold, error) {
				return client.HoldsOf(ctx, pick.pick)
			})
			if err != nil {
				return err
			}
			holds := []admin.Hold{}
			for _, h := range each {
				holds = append(holds, h...)
			}
			if len(holds) == 0 && pick.pick.Code != "" { // a newer agent may hold under a code that is not known here
				if _, err := codes.Lookup(pick.pick.Code); err != nil {
					return render.UsageError(err)
				}
			}
			if render.Structured(c) {
				err = render.Print(c, holds)
			} else {
				err = writeHolds(c.OutOrStdout(), holds)
			}
			sayCut(c.ErrOrStderr(), len(holds), sockets.at("entente holds ls")+" counts all; --code, --field and --record choose fewer")
			return cmp.Or(err, render.ExitIfFound(c, len(holds) > 0))
		},
	}
	render.AddExitCodeFlag(c, "a hold is listed")
	sockets.add(c)
	pick.add(c)
	render.AddOutputFlag(c, "record")
	return c
}

func writeHolds(w io.Writer, holds []admin.Hold) error {
	t := render.NewTable(w, "SYSTEM", "KEY", "NUMBER", "FIELD", "CODE", "STOPS", "SINCE", "RECORD", "WORD", "MESSAGE")
	for i := range holds {
		h := &holds[i]
		word := "-"
		switch {
		case h.Word != nil:
			word = h.Word.Verb + " by " + render.OrDash(render.OneLine(h.Word.By))
		case h.Keep:
			word = "keep"
		}
		field := render.OrDash(h.Field)
		if set, _, _ := strings.Cut(h.Field, "/"); h.Element != "" {
			field = fmt.Sprintf("%s %q", set, h.Element)
		}
		t.Row(h.System, render.OrDash(h.Key), render.OrDash(render.OneLine(h.Number)), field, h.Code, h.Stops,
			h.Since.Format(time.DateTime), h.Record, word, render.OneLine(h.Message))
	}
	return t.Flush()
}

// newHoldVerb is a verb that says a word on holds; did is what became of them.
func newHoldVerb(verb, short, long, did string) *cobra.Command {
	var f verbFlags
	var pick pickFlags
	var all, dry bool
	c := &cobra.Command{
		Use:   verb,
		Short: short,
		Long:  long,
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if pick.pick == (admin.HoldsPicked{}) && !all {
				return render.Usagef("say which: --code, --field, --record or --system, or --all of them")
			}
			client, err := f.client()
			if err != nil {
				return err
			}
			done, err := handleHolds(c.Context(), client, admin.HoldVerb{Verb: verb, Pick: pick.pick, DryRun: dry, By: whoami(), Reason: f.reason})
			if err != nil {
				return err
			}
			if dry {
				return render.Done(c, fmt.Sprintf("%d holds fit; nothing was done", done.Picked), "", done)
			}
			summary := fmt.Sprintf("%d holds are %s", done.Done, did)
			if done.Done == 1 {
				summary = "1 hold is " + did
			}
			if done.Refused > 0 && verb == "retry" {
				summary += fmt.Sprintf("; %d are not, since their records were merged and are still there", done.Refused)
			} else if done.Refused > 0 {
				summary += fmt.Sprintf("; %d are not, since they stop whole records", done.Refused)
			}
			return render.Done(c, summary, f.sockets.at("entente holds ls"), done)
		},
	}
	f.add(c)
	f.addReason(c)
	pick.add(c)
	c.Flags().BoolVar(&all, "all", false, "select all holds of the agent")
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "count the selected holds without changing them")
	return c
}

// handleHolds goes through all holds that fit, as many calls as that takes.
func handleHolds(ctx context.Context, client *admin.Client, v admin.HoldVerb) (sum admin.HoldsHandled, err error) {
	for {
		done, err := client.HandleHolds(ctx, v)
		if err != nil {
			return sum, err
		}
		sum.Picked, sum.Done, sum.Refused = sum.Picked+done.Picked, sum.Done+done.Done, sum.Refused+done.Refused
		if v.After = done.Next; v.After == "" {
			return sum, nil
		}
	}
}
