package agentcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newBrakes() *cobra.Command {
	c := newBrakesList("brakes", "Review mass changes that were stopped for approval")
	c.AddCommand(
		newBrakesList("ls", "List the engaged brakes"), newBrakeShow(),
		newBrakeVerb("release", "Approve the changes that a brake stopped",
			"Sync all changes that a brake has stopped, and reset its counter. Preview them with entente brakes show, and\n"+
				"pass its hash to --plan to approve exactly those changes.", "flow"),
		newBrakeVerb("discard", "Reject the changes that a brake stopped",
			"Reject all changes that a brake has stopped. The shared data stays as it is, or is restored in your system.\n"+
				"Preview the effect with entente brakes show, and pass its hash to --plan to reject exactly those changes.", "are given up"))
	return c
}

func newBrakesList(use, short string) *cobra.Command {
	var sockets socketsFlag
	c := &cobra.Command{
		Use:   use,
		Short: short,
		Long: "List the engaged brakes and the number of changes that each has stopped. A brake engages when more records are\n" +
			"created, changed or deleted in a short time than the binding allows. Other changes keep syncing.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			clients, err := sockets.clients()
			if err != nil {
				return err
			}
			each, err := collect(c.Context(), clients, (*admin.Client).Brakes)
			if err != nil {
				return err
			}
			all := []admin.Brake{}
			for _, some := range each {
				all = append(all, some...)
			}
			if render.Structured(c) {
				err = render.Print(c, all)
			} else {
				err = writeBrakes(c.OutOrStdout(), all, &sockets)
			}
			return cmp.Or(err, render.ExitIfFound(c, slices.ContainsFunc(all, func(b admin.Brake) bool { return b.Waiting > 0 })))
		},
	}
	render.AddExitCodeFlag(c, "changes are waiting for approval")
	sockets.add(c)
	render.AddOutputFlag(c, "system", "kind")
	return c
}

func writeBrakes(w io.Writer, all []admin.Brake, sockets *socketsFlag) error {
	t := render.NewTable(w, "AT", "SYSTEM", "PACT", "KIND", "WAITING", "LEFT OUT", "SINCE", "STOPS")
	for i := range all {
		b := &all[i]
		t.Row(b.Here, b.System, b.Pact, b.Kind, b.Waiting, b.Left, b.Since.Format(time.DateTime), b.Stops)
	}
	if len(all) > 0 {
		fmt.Fprintln(t, "next:", sockets.at("entente brakes show SYSTEM KIND"))
	}
	return t.Flush()
}

func newBrakeShow() *cobra.Command {
	var f verbFlags
	c := &cobra.Command{
		Use:   "show SYSTEM KIND",
		Short: "Preview the effect of releasing or discarding a brake",
		Long: "Show the first changes that a brake has stopped, and the effect of releasing or discarding them. Nothing is\n" +
			"changed. The printed hash identifies this exact set of changes.",
		Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			client, err := f.client()
			if err != nil {
				return err
			}
			plan, err := client.PlanBrake(c.Context(), admin.BrakeNamed{System: args[0], Kind: args[1]})
			if err != nil {
				return err
			}
			if render.Structured(c) {
				return render.Print(c, plan)
			}
			return writeBrakePlan(c.OutOrStdout(), &plan, &f.sockets)
		},
	}
	f.add(c)
	return c
}

func writeBrakePlan(w io.Writer, p *admin.BrakePlan, sockets *socketsFlag) error {
	fmt.Fprintf(w, "%d %s wait in %s of pact %s, since %s\n", p.Waiting, p.Stops, p.System, p.Pact, p.Since.Format(time.DateTime))
	fmt.Fprintf(w, "release: all %d %s\n", p.Waiting, p.Release)
	fmt.Fprintf(w, "discard: all %d %s\n", p.Waiting, p.Discard)
	if p.Left > 0 {
		fmt.Fprintf(w, "%d were discarded before and stay out\n", p.Left)
	}
	if err := writeHolds(w, p.First); err != nil {
		return err
	}
	if more := p.Waiting - len(p.First); more > 0 {
		fmt.Fprintf(w, "and %d more\n", more)
	}
	_, err := fmt.Fprintln(w, "next:", sockets.at(fmt.Sprintf("entente brakes release|discard %s %s --plan %s", p.System, p.Kind, p.Plan)))
	return err
}

// newBrakeVerb is a verb that says a word on all that a brake holds.
func newBrakeVerb(verb, short, long, did string) *cobra.Command {
	var f verbFlags
	var plan string
	var dry bool
	c := &cobra.Command{
		Use:   verb + " SYSTEM KIND",
		Short: short,
		Long:  long,
		Args:  cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			client, err := f.client()
			if err != nil {
				return err
			}
			v := admin.BrakeVerb{Verb: verb, BrakeNamed: admin.BrakeNamed{System: args[0], Kind: args[1]}, Plan: plan, By: whoami(), Reason: f.reason}
			if dry {
				return dryBrake(c.Context(), c, client, v)
			}
			done, err := client.TellBrake(c.Context(), v)
			if err != nil {
				return err
			}
			return render.Done(c, fmt.Sprintf("%d %s", done.Done, did), f.sockets.at("entente brakes ls"), done)
		},
	}
	f.add(c)
	f.addReason(c)
	c.Flags().StringVar(&plan, "plan", "", "proceed only if the stopped changes match this hash from entente brakes show")
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "show the effect without changing anything")
	return c
}

func dryBrake(ctx context.Context, c *cobra.Command, client *admin.Client, v admin.BrakeVerb) error {
	plan, err := client.PlanBrake(ctx, v.BrakeNamed)
	if err != nil {
		return err
	}
	what := plan.Release
	if v.Verb == "discard" {
		what = plan.Discard
	}
	return render.Done(c, fmt.Sprintf("%d would be: %s; nothing was done", plan.Waiting, what), "", plan)
}
