package agentcmd

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// maxStdinBindingBytes limits a binding that is read from standard input.
const maxStdinBindingBytes = 1 << 20

func newPlan() *cobra.Command {
	var p planner
	c := cmdutil.NewCommand("plan -f FILE | --system SYSTEM", "Preview the effect of a binding change on live data",
		`Preview the effect of a changed binding on live data, without writing anything. The agent reads the system's
records, simulates a sync with both the active and the new binding, and shows the differences. Pass the
printed hash to entente binding apply.
For a paused system, the plan shows everything that would happen on resuming. If the system offers its own dry
run, each write is validated with it.`)
	c.RunE = p.run
	p.addFileFlag(c)
	p.addFlags(c)
	c.Flags().StringVar(&p.req.System, "system", "", "plan this system's active binding; with -f, select its binding in a file that has several")
	c.MarkFlagsOneRequired("file", "system")
	c.Flags().Uint32Var(&p.req.Sample, "sample", 0, "plan only this many records, evenly spread; such a plan cannot be applied (0: all)")
	render.AddExitCodeFlag(c, "the plan has changes")
	c.AddCommand(newPlanList(), newPlanCancel())
	return c
}

func newApply() *cobra.Command {
	var p planner
	c := cmdutil.NewCommand("apply -f FILE --confirm HASH", "Activate a binding change that you have planned",
		`Activate a changed binding. Preview it first with entente binding plan, then run this command with the hash that
the preview prints. The agent plans the change again. If the result differs, nothing is applied and the new plan
is shown. Otherwise the agent writes it to its binding file, and resyncs all records in the background.`)
	c.RunE = func(c *cobra.Command, args []string) error {
		if p.change.Confirmed == "" { // it would apply the binding unconditionally
			return render.Usagef("--confirm needs the hash printed by entente binding plan")
		}
		p.applies = true
		return p.run(c, args)
	}
	p.addFileFlag(c)
	p.addFlags(c)
	cmdutil.AddReasonFlag(c, &p.change.Reason)
	c.Flags().StringVar(&p.req.System, "system", "", "select this system's binding in a file that has several")
	c.Flags().StringVar(&p.change.Confirmed, "confirm", "", "hash printed by entente binding plan")
	cmdutil.RequireFlag(c, "confirm")
	cmdutil.RequireFlag(c, "file")
	return c
}

// planner holds the flags of the commands that run a plan.
type planner struct {
	agents   selector
	req      adminv1.StartPlanRequest
	selected string // the value of --system if there is also a file
	version  uint32 // to roll back to, or 0
	applies  bool
	change   adminv1.SyncChange
}

func (p *planner) addFileFlag(c *cobra.Command) {
	c.Flags().StringVarP(&p.req.File, "file", "f", "", "file with the new binding; - reads standard input")
}

func (p *planner) addFlags(c *cobra.Command) {
	p.agents.addFlags(c)
	addRateFlag(c, &p.req.Rate)
}

// run starts a plan, shows its progress and prints the outcome.
func (p *planner) run(c *cobra.Command, _ []string) error {
	if p.req.File != "" && p.version == 0 {
		source, err := readBinding(c.InOrStdin(), p.req.File, p.req.System)
		if err != nil {
			return render.UsageError(err)
		}
		p.req.Source, p.selected, p.req.System = string(source), p.req.System, ""
	}
	agent, err := p.agents.session()
	if err != nil {
		return err
	}
	started, err := agent.StartPlan(c.Context(), &p.req)
	if err != nil {
		return err
	}
	plan, err := p.finish(agent, started.Plan)
	if err != nil {
		return err
	}
	exitCode := render.ExitFailed
	switch plan.State {
	case adminv1.Scan_STATE_DONE, adminv1.Scan_STATE_APPLIED:
		exitCode = render.ExitDone
	case adminv1.Scan_STATE_STALE:
		exitCode = render.ExitInvalid
	}
	if err := report(c, planSummary(plan), plan, exitCode, func(w *render.Text) { p.writePlan(w, agent, plan) }); err != nil {
		return err
	}
	return render.ExitIfFound(c, len(plan.Outcome.Effects) > 0)
}

// readBinding returns the text of a binding, with the files that it refers to inlined. system selects
// one of several documents.
func readBinding(stdin io.Reader, file, system string) (source []byte, err error) {
	if file == "-" {
		source, err = io.ReadAll(io.LimitReader(stdin, maxStdinBindingBytes))
	} else {
		source, err = os.ReadFile(file)
	}
	if err != nil {
		return nil, err
	}
	if source, err = binding.Select(file, source, system); err != nil || file == "-" {
		return source, err
	}
	source, findings := binding.Bundle(file, source, func(path string) ([]byte, error) {
		return os.ReadFile(filepath.Join(filepath.Dir(file), path))
	})
	if len(findings) > 0 {
		return nil, yamlfile.Err(findings)
	}
	return source, nil
}

// finish waits for a plan, and applies its binding if the command is to and the plan has the confirmed hash.
func (p *planner) finish(c *Session, plan *adminv1.Scan) (*adminv1.Scan, error) {
	if p.applies {
		p.change.Bindings = []*adminv1.BindingEdit{{System: plan.System, Source: &p.req.Source}}
		proposal, err := c.ProposeChange(c.Ctx, &p.change)
		if err != nil {
			c.CancelScans(c.Ctx, plan)
			return nil, err
		}
		p.change.Revision = proposal.Revision
	}
	plans, err := awaitPlans(c, plan)
	if err != nil {
		return nil, err
	}
	if plan = plans[0]; !p.applies || plan.State != adminv1.Scan_STATE_DONE {
		return plan, nil
	}
	if p.change.Confirmed = cmp.Or(p.change.Confirmed, plan.Hash); p.change.Confirmed != plan.Hash {
		plan.State = adminv1.Scan_STATE_STALE
		return plan, nil
	}
	if _, err := c.ApplyChange(c.Ctx, &p.change); err != nil {
		return nil, err
	}
	active, err := findVersion(&p.agents, plan.System, 0, 0)
	plan.State, plan.Version = adminv1.Scan_STATE_APPLIED, active.GetNumber()
	return plan, err
}

// awaitPlans is awaitScans for plans. It cancels them if the user stops waiting.
func awaitPlans(c *Session, plans ...*adminv1.Scan) ([]*adminv1.Scan, error) {
	all := scansAt(c, slices.Clone(plans)...)
	err := awaitScans(c.Command, all)
	if ctx := c.Ctx; ctx.Err() != nil {
		c.CancelScans(ctx, plans...)
		return nil, ctx.Err()
	}
	return all.items, err
}

func planSummary(p *adminv1.Scan) string {
	if p.Outcome == nil {
		return enumName(p.State) + prefixed(": ", p.ErrorMessage)
	}
	n := p.Outcome.Counts
	text := fmt.Sprintf("%s: %d unchanged, %d changed, %d newly shared, %d linked, %d held, %d skipped",
		display.Count(p.Done, "record"), n.Unchanged, n.Changed, n.Shared, n.Linked, n.Held, n.Skipped)
	if n.Failed > 0 {
		text += fmt.Sprintf(", %d unreadable", n.Failed)
	}
	if p.Outcome.Busy > 0 {
		text += fmt.Sprintf(", %d not planned because a write is in progress", p.Outcome.Busy)
	}
	return text
}

func (p *planner) writePlan(w *render.Text, agent *Session, plan *adminv1.Scan) {
	fmt.Fprintf(w, "%s: system %s, binding %s -> %s%s\n", plan.Site, plan.System, plan.ActiveRevision, plan.CandidateRevision,
		prefixed(", changed: ", strings.Join(plan.Changed, ", ")))
	fmt.Fprintln(w, planSummary(plan))
	if plan.Outcome != nil {
		writeOutcome(w, plan)
	}
	apply := agent.CommandLine("binding apply", "-f", p.req.File, "--confirm", plan.Hash)
	if p.selected != "" {
		apply += " --system " + render.Quote(p.selected)
	}
	if p.version != 0 {
		apply = agent.CommandLine("binding rollback", plan.System, "--to", fmt.Sprint(p.version), "--confirm", plan.Hash)
	}
	switch plan.State {
	case adminv1.Scan_STATE_APPLIED:
		fmt.Fprintf(w, "applied as version %d; all records are now being compared under it\n", plan.Version)
		fmt.Fprintln(w, "to revert:", agent.CommandLine("binding rollback", plan.System))
		render.Next(w, agent.CommandLine("backfill status", plan.System))
		return
	case adminv1.Scan_STATE_STALE:
		fmt.Fprintln(w, "not applied: the records, the pact or the active binding changed since the plan with that hash")
		render.Next(w, apply)
		return
	}
	fmt.Fprintln(w, "nothing was written")
	switch {
	case plan.State != adminv1.Scan_STATE_DONE:
	case plan.Sample > 0:
		fmt.Fprintln(w, "this is a sample; plan all records before you apply the binding")
	case plan.ActiveRevision == plan.CandidateRevision && plan.Paused:
		render.Next(w, agent.CommandLine("agent resume", plan.System))
	case plan.ActiveRevision == plan.CandidateRevision && p.req.System == "" && p.version == 0:
		fmt.Fprintln(w, "this binding is already active; a saved binding file applies by itself, so plan a copy, or set manual_reload in the agent's file")
	case p.req.System == "":
		render.Next(w, apply)
	}
}

func writeOutcome(w *render.Text, plan *adminv1.Scan) {
	outcome := plan.Outcome
	if plan.Paused {
		fmt.Fprintf(w, "%s is paused, so the plan shows everything that happens when it resumes\n", plan.System)
	}
	if len(outcome.Effects) > 0 {
		verb := "would"
		if plan.State == adminv1.Scan_STATE_APPLIED {
			verb = "will"
		}
		fmt.Fprintf(w, "in %s: %s %s%s\n", plan.System, verb, describeTotals(outcome.Incoming), describeHolds(outcome))
		fmt.Fprintf(w, "at the other sites: %s %s\n", verb, describeTotals(outcome.Outgoing))
		w.Row("  COUNT", "FIELD", "EFFECT", "EXAMPLES")
	}
	for _, e := range outcome.Effects {
		w.Row(fmt.Sprint("  ", e.Count), render.OrDash(e.Field), admin.PlanActionText(e.Action)+prefixed(": ", e.Action.Code), describeExamples(e.Examples, e.Count))
	}
	if outcome.ValidatedWrites > 0 {
		fmt.Fprintf(w, "%s validated %s with its own dry run\n", plan.System, display.Count(outcome.ValidatedWrites, "write"))
	}
	writeWarnings(w, outcome.Warnings)
	for _, problem := range plan.Problems {
		fmt.Fprintln(w, "note: the agent is not ready, so changes from other sites may be missing:", render.OneLine(problem.Message))
	}
}

func describeTotals(t *adminv1.PlanTotals) string {
	text := fmt.Sprintf("create %s, change %s", display.Count(t.Creates, "record"), display.Count(t.Fields, "field"))
	for _, field := range lists.SortedKeys(t.Transitions) {
		text += fmt.Sprintf(", change the %s of %d", field, t.Transitions[field])
	}
	if t.Entries > 0 {
		text += fmt.Sprintf(", write %d comments or other entries", t.Entries)
	}
	return text
}

// describeHolds sums the holds of both directions, because all of them open at this site.
func describeHolds(outcome *adminv1.PlanOutcome) (text string) {
	holds := map[string]uint32{}
	maps.Copy(holds, outcome.Incoming.Holds)
	for code, n := range outcome.Outgoing.Holds {
		holds[code] += n
	}
	for _, code := range lists.SortedKeys(holds) {
		text += fmt.Sprintf(", hold %d (%s)", holds[code], code)
	}
	return text
}

func describeExamples(examples []*adminv1.PlanExample, total uint32) string {
	texts := lists.Map(examples, func(e *adminv1.PlanExample) string {
		name := cmp.Or(e.Number, e.Key)
		switch {
		case e.From != nil:
			return name + ": " + cell(e.From) + " -> " + cell(e.To)
		case e.To != nil:
			return name + ": " + cell(e.To)
		}
		return name
	})
	if int(total) > len(examples) {
		texts = append(texts, "...")
	}
	return strings.Join(texts, "; ")
}

func newPlanList() *cobra.Command {
	return newQuery("ls", "List the latest plan of each system",
		"List the latest plan of each system, and its progress. A plan continues after a restart.",
		func(agents *selector, _ []string) error {
			plans, err := query(agents, (*admin.API).Plans)
			if err != nil {
				return err
			}
			return render.Show(agents.cmd, plans.items, func(w *render.Text) {
				w.Row("SITE", "ID", "SYSTEM", "STATE", "READ", "FROM", "TO", "HASH", "STARTED")
				for _, p := range plans.items {
					w.Row(p.Site, p.Id, p.System, enumName(p.State), fmt.Sprintf("%d/%d", p.Done, p.Total),
						p.ActiveRevision, p.CandidateRevision, render.OrDash(p.Hash), dateTime(p.Started))
				}
			})
		}, "id")
}

func newPlanCancel() *cobra.Command {
	return NewCommand("cancel ID", "Cancel a running plan",
		"Cancel a running plan. This has no effect on any data, because plans do not write.",
		func(c *Session, args []string) error {
			if _, err := c.SetScanState(c.Ctx, &adminv1.SetScanStateRequest{State: adminv1.Scan_STATE_CANCELED, Id: args[0]}); err != nil {
				return err
			}
			return c.Done("canceled plan "+args[0], c.CommandLine("binding plan ls"), nil)
		})
}
