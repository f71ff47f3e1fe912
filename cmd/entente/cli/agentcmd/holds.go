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
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/codes"
)

func newHolds() *cobra.Command {
	c := newHoldsList("holds", "List what waits for a person, by cause")
	c.AddCommand(newHoldsList("ls", "List what waits for a person, by cause"), newHoldsShow(), newRelease())
	c.AddCommand(
		newHoldVerb("retry", "Try again what a hold stopped: its cause is mended",
			"Try again what holds stopped, once their cause is mended. What is stopped again is held again; nothing is lost.", "tried again"),
		newHoldVerb("skip", "Give up what a hold stopped",
			"Give up what holds stopped. A version from elsewhere is left out until a newer one comes; a local edit stays at home\n"+
				"until the field is written from elsewhere, or edited again. Whole records cannot be skipped.", "skipped"),
		newHoldVerb("ack", "Say that a hold is known: it asks nobody any more",
			"Say that holds are known: they go on, but no longer count as waiting. Another value that is held is a new hold.", "known"))
	return c
}

func newHoldsList(use, short string) *cobra.Command {
	var sockets socketsFlag
	c := &cobra.Command{
		Use:   use,
		Short: short,
		Long:  short + ": each line is one reason, how many fields and records it stops, and an example. Everything else goes on.",
		Args:  cobra.NoArgs,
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
	render.AddExitCodeFlag(c, "something waits for a person")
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
	c.Flags().StringVar(&f.pick.System, "system", "", "of one system")
	c.Flags().StringVar(&f.pick.Code, "code", "", "with one code")
	c.Flags().StringVar(&f.pick.Field, "field", "", "of one field")
	c.Flags().StringVar(&f.pick.Record, "record", "", "of one record: its number, id or local key")
}

func newHoldsShow() *cobra.Command {
	var sockets socketsFlag
	var pick pickFlags
	c := &cobra.Command{
		Use:   "show",
		Short: "List holds one by one",
		Long:  "List holds one by one: the record, the field, the reason, and what somebody said of it. Without a flag it shows all.",
		Args:  cobra.NoArgs,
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
	render.AddExitCodeFlag(c, "a hold is shown")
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
	c.Flags().BoolVar(&all, "all", false, "every hold of the agent")
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "count the holds alone")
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

func newRelease() *cobra.Command {
	var socket string
	var r admin.Release
	c := &cobra.Command{
		Use:    "release SYSTEM RECORD [FIELD]",
		Short:  "Say that what one hold named is mended; holds retry says it of many",
		Hidden: true,
		Args:   cobra.RangeArgs(2, 3),
		RunE: func(c *cobra.Command, args []string) error {
			r.System, r.Record = args[0], args[1]
			if len(args) == 3 {
				r.Field = args[2]
			}
			if err := admin.NewClient(socket).Release(c.Context(), r); err != nil {
				return render.EnvironmentError(err)
			}
			return nil
		},
	}
	c.Flags().StringVar(&socket, "socket", "", "admin socket of the agent")
	cmdutil.RequireFlag(c, "socket")
	return c
}
