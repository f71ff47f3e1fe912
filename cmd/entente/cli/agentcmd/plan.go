package agentcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/yamlfile"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newPlan() *cobra.Command {
	var f planFlags
	var asked admin.PlanStart
	var since string
	c := &cobra.Command{
		Use:   "plan -f FILE | --system SYSTEM",
		Short: "Preview the effect of a binding change on live data",
		Long: "Preview the effect of a changed binding on live data, without writing anything. The agent reads the system's\n" +
			"records, simulates a sync with both the active and the new binding, and shows the differences. Pass the\n" +
			"printed hash to entente binding apply.\n" +
			"For a paused system, the plan shows everything that would happen on resuming. If the system offers its own dry\n" +
			"run, each write is validated with it.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if since != "" {
				at, err := timeOf("since", since, time.Now())
				if err != nil {
					return render.UsageError(err)
				}
				asked.Since = &at
			}
			if asked.System != "" {
				return f.follow(c, asked)
			}
			return f.run(c, asked)
		},
	}
	f.add(c)
	c.Flags().StringVar(&asked.System, "system", "", "plan this system's active binding instead of a file")
	c.MarkFlagsOneRequired("file", "system")
	c.MarkFlagsMutuallyExclusive("file", "system")
	c.Flags().StringVar(&since, "since", "", "also replay the edits since a date (2026-01-31), time (RFC 3339) or duration ago (7d, 12h)")
	render.AddExitCodeFlag(c, "the plan has changes")
	c.Flags().IntVar(&asked.Sample, "sample", 0, "plan only this many records, evenly spread; such a plan cannot be applied (0: all)")
	c.AddCommand(newPlanList(), newPlanCancel())
	return c
}

func newApply() *cobra.Command {
	var f planFlags
	var hash string
	c := &cobra.Command{
		Use:   "apply -f FILE --plan HASH",
		Short: "Activate a binding change that you have planned",
		Long: "Activate a changed binding. The agent plans the change again first. If the result differs from the plan with\n" +
			"the given hash, nothing is applied and the new plan is shown. Otherwise all records are resynced with the new\n" +
			"binding in the background.",
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			return f.run(c, admin.PlanStart{Apply: hash})
		},
	}
	f.add(c)
	f.addReason(c)
	c.Flags().StringVar(&hash, "plan", "", "hash printed by entente binding plan")
	cmdutil.RequireFlag(c, "plan")
	cmdutil.RequireFlag(c, "file")
	return c
}

// planFlags are those of commands that plan.
type planFlags struct {
	verbFlags
	file string
	rate int
}

func (f *planFlags) add(c *cobra.Command) {
	c.Flags().StringVarP(&f.file, "file", "f", "", "file with the new binding; - reads standard input")
	f.verbFlags.add(c)
	f.addRate(c)
}

func (f *planFlags) addRate(c *cobra.Command) {
	c.Flags().IntVar(&f.rate, "rate", 0, "maximum records to read per second, up to 1000 (0: no limit)")
}

func (f *planFlags) run(c *cobra.Command, p admin.PlanStart) error {
	source, err := readDraft(c.InOrStdin(), f.file)
	if err != nil {
		return err
	}
	p.File, p.Source = f.file, string(source)
	return f.follow(c, p)
}

// follow begins a plan, shows how far it is, and what came out.
func (f *planFlags) follow(c *cobra.Command, p admin.PlanStart) error {
	if f.rate < 0 || f.rate > rateMax || p.Sample < 0 {
		return render.Usagef("--rate is 0 to %d, --sample 0 or more", rateMax)
	}
	p.Rate, p.By, p.Reason = f.rate, whoami(), f.reason
	client, err := f.client()
	if err != nil {
		return err
	}
	made, err := client.StartPlan(c.Context(), p)
	if err == nil {
		made, err = awaitPlan(c.Context(), client, made, render.NewProgress(c.ErrOrStderr()))
	}
	if err != nil {
		return err
	}
	good := made.State == "done" || made.State == "applied"
	if render.Structured(c) {
		err = render.Print(c, render.Result{OK: good, Summary: planSummary(&made), Result: made})
	} else {
		err = writePlan(c.OutOrStdout(), &made, f.file, &f.sockets)
	}
	switch {
	case err != nil:
		return err
	case good:
		return render.ExitIfFound(c, len(made.Effects) > 0 || made.Past != nil && made.Past.Differ > 0)
	case made.State == "stale":
		return render.Exit(render.ExitInvalid)
	}
	return render.Exit(render.ExitFailed)
}

func readDraft(in io.Reader, file string) ([]byte, error) {
	if file == "-" {
		return io.ReadAll(io.LimitReader(in, draftBytesMax))
	}
	source, err := os.ReadFile(file)
	if err != nil {
		return nil, render.UsageError(err)
	}
	source, findings := binding.Bundle(file, source, func(path string) ([]byte, error) {
		return os.ReadFile(filepath.Join(filepath.Dir(file), path))
	})
	if len(findings) > 0 {
		return nil, render.UsageError(yamlfile.Err(findings))
	}
	return source, nil
}

// draftBytesMax bounds what is read from the standard input.
const draftBytesMax = 1 << 20

// awaitPlan waits until a plan is made. Ctrl-C cancels it.
func awaitPlan(ctx context.Context, client *admin.Client, p admin.Plan, bar *render.Progress) (admin.Plan, error) {
	defer bar.Clear()
	for p.State == "running" {
		select {
		case <-ctx.Done():
			return p, errors.Join(ctx.Err(), client.CancelPlan(context.WithoutCancel(ctx), p.ID))
		case <-time.After(render.ProgressInterval):
		}
		all, err := client.Plans(ctx)
		if err != nil {
			return p, err
		}
		found := false
		for i := range all {
			if all[i].ID == p.ID {
				p, found = all[i], true
			}
		}
		if !found {
			return p, errors.New("the agent was started again; plan again")
		}
		bar.Update(time.Now(), p.Done, p.Total, "")
	}
	return p, nil
}

func planSummary(p *admin.Plan) string {
	k := &p.Count
	text := fmt.Sprintf("%d records: %d unchanged, %d changed, %d enter the pact, %d connect, %d held, %d stay out",
		p.Done, k.Unchanged, k.Changed, k.Entered, k.Connected, k.Held, k.Left)
	if k.Failed > 0 {
		text += fmt.Sprintf(", %d not shown by the system", k.Failed)
	}
	if p.Busy > 0 {
		text += fmt.Sprintf(", %d not planned: a write is under way", p.Busy)
	}
	return text
}

func writePlan(w io.Writer, p *admin.Plan, file string, sockets *socketsFlag) error {
	fmt.Fprintf(w, "%s: system %s, binding %s -> %s", p.Here, p.System, p.From, p.To)
	if len(p.Changed) > 0 {
		fmt.Fprintf(w, ", other: %s", strings.Join(p.Changed, ", "))
	}
	fmt.Fprintln(w)
	if p.State == "failed" || p.State == "cancelled" {
		fmt.Fprintf(w, "%s: %s\nnothing was written\n", p.State, render.OneLine(p.Problem))
		return nil
	}
	fmt.Fprintln(w, planSummary(p))
	if err := writeOutcome(w, p); err != nil {
		return err
	}
	again := "entente binding apply -f " + file
	if file == "" {
		again = "entente binding rollback " + p.System
	}
	switch p.State {
	case "stale":
		fmt.Fprintf(w, "nothing was done: %s\nnext: %s\n", p.Problem, sockets.at(again+" --plan "+p.Hash))
	case "applied":
		fmt.Fprintf(w, "in force as version %d; all records are compared under it now\n", p.Version)
		if p.Problem != "" {
			fmt.Fprintln(w, p.Problem)
		}
		fmt.Fprintf(w, "next: %s; to take it back: %s\n",
			sockets.at("entente backfill status "+p.System), sockets.at("entente binding rollback "+p.System))
	case "done":
		fmt.Fprintln(w, "nothing was written")
		if p.Sample > 0 {
			fmt.Fprintf(w, "of a sample: plan all records before you apply it\n")
			return nil
		}
		switch {
		case p.From == p.To && p.Paused:
			fmt.Fprintln(w, "next:", sockets.at("entente agent resume "+p.System))
		case p.From != p.To || file != "":
			fmt.Fprintln(w, "next:", sockets.at(again+" --plan "+p.Hash))
		}
	}
	return nil
}

// writeOutcome says what would happen, by side and by field, and what would have.
func writeOutcome(w io.Writer, p *admin.Plan) error {
	if p.Paused {
		fmt.Fprintf(w, "%s is paused: this is all that would happen once it is resumed\n", p.System)
	}
	if len(p.Effects) > 0 {
		fmt.Fprintf(w, "in %s: %s\nat the other sites: %s\n", p.System, sideText(&p.Inward), sideText(&p.Outward))
	}
	err := writeEffects(w, p.Effects)
	if p.Asked > 0 {
		fmt.Fprintf(w, "%s was asked about %d writes, in a dry run of its own\n", p.System, p.Asked)
	}
	if p.Past != nil {
		err = errors.Join(err, writeComparison(w, p.Past))
	}
	for _, warning := range p.Warnings {
		fmt.Fprintln(w, "warning: "+render.OneLine(warning))
	}
	for _, limit := range p.Limits {
		fmt.Fprintln(w, "note: "+limit)
	}
	return err
}

func sideText(s *admin.Side) string {
	text := fmt.Sprintf("would create %d, change %d fields", s.Creates, s.Fields)
	for _, field := range cmdutil.SortedKeys(s.Moves) {
		text += fmt.Sprintf(", move %s of %d", field, s.Moves[field])
	}
	if s.Entries > 0 {
		text += fmt.Sprintf(", write %d entries of logs", s.Entries)
	}
	for _, code := range cmdutil.SortedKeys(s.Holds) {
		text += fmt.Sprintf(", hold %d: %s", s.Holds[code], code)
	}
	return text
}

func effectText(what, code string) string {
	return strings.TrimSuffix(effectWords[what]+": "+code, ": ")
}

// effectWords say what an effect is to a person.
var effectWords = map[string]string{
	"shared": "enters the pact", "edited": "to the other sites", "writing": "to this system", "held": "held",
	"left_scope": "leaves the match", "reentered_scope": "shared again", "created": "created in this system", "refused": "refused by this system", "": "nothing",
}

func writeEffects(w io.Writer, all []admin.Effect) error {
	t := render.NewTable(w)
	for i := range all {
		e := &all[i]
		fmt.Fprintf(t, "  %d\t%s\t%s\t%s\n", e.Count, render.OrDash(e.Field), effectText(e.What, e.Code), examples(e.Examples, e.Count))
	}
	return t.Flush()
}

func examples(some []admin.EffectExample, of uint64) string {
	var out []string
	for _, x := range some {
		text := x.Key
		switch {
		case x.From != nil:
			text += ": " + render.Clip(x.From) + " -> " + render.Clip(x.To)
		case x.To != nil:
			text += ": " + render.Clip(x.To)
		}
		out = append(out, text)
	}
	if of > uint64(len(some)) {
		out = append(out, "...")
	}
	return strings.Join(out, "; ")
}

func newPlanList() *cobra.Command {
	var sockets socketsFlag
	c := &cobra.Command{
		Use:   "ls",
		Short: "List recent plans and their progress",
		Long:  "List recent plans and their progress. Plans are not kept when the agent restarts.",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			clients, err := sockets.clients()
			if err != nil {
				return err
			}
			each, err := collect(c.Context(), clients, (*admin.Client).Plans)
			if err != nil {
				return err
			}
			all := []admin.Plan{}
			for _, some := range each {
				all = append(all, some...)
			}
			if render.Structured(c) {
				return render.Print(c, all)
			}
			t := render.NewTable(c.OutOrStdout(), "AT", "ID", "SYSTEM", "STATE", "READ", "FROM", "TO", "HASH", "STARTED")
			for i := range all {
				p := &all[i]
				fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%d/%d\t%s\t%s\t%s\t%s\n", p.Here, p.ID, p.System, p.State, p.Done, p.Total, p.From, p.To,
					render.OrDash(p.Hash), p.Started.Format(time.DateTime))
			}
			return t.Flush()
		},
	}
	sockets.add(c)
	render.AddOutputFlag(c, "id")
	return c
}

func newPlanCancel() *cobra.Command {
	var f verbFlags
	c := &cobra.Command{
		Use:   "cancel ID",
		Short: "Cancel a running plan",
		Long:  "Cancel a running plan. This has no effect on any data, because plans do not write.",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			client, err := f.client()
			if err != nil {
				return err
			}
			if err := client.CancelPlan(c.Context(), args[0]); err != nil {
				return err
			}
			return render.Done(c, "the plan "+args[0]+" ends; nothing was written", f.sockets.at("entente binding plan ls"), nil)
		},
	}
	f.add(c)
	return c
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
