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
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// maxStdinBindingBytes limits a binding that is read from standard input.
const maxStdinBindingBytes = 1 << 20

// ProposeFunc proposes the new version of a pact that a file has, or with dryRun only shows it.
type ProposeFunc func(c *Session, file, reason string, dryRun bool) error

func newPlan(propose ProposeFunc) *cobra.Command {
	req := &adminv1.StartPlanRequest{}
	var cancel bool
	var selected string
	c := NewCommand("plan FILE|SYSTEM|SYNC", "Preview what a changed file, or the end of a pause, would do",
		`Preview the effect of a changed file, without writing anything. FILE has the rules of a system (kind: Binding), or the
terms of a sync (kind: Pact). For rules, Entente reads the system's records, simulates a sync with the active and
with the new rules, and shows the differences. - reads rules from standard input.

Without a file, show everything that would happen if a paused system were resumed. If the system offers its own dry
run, each write is validated with it.`,
		func(c *Session, args []string) (err error) {
			switch info, err := os.Stat(args[0]); {
			case isPactFile(args[0]):
				return propose(c, args[0], "", true)
			case args[0] == "-", filepath.Ext(args[0]) == ".yaml", err == nil && !info.IsDir():
				source, err := readBinding(c.InOrStdin(), args[0], selected)
				if err != nil {
					return render.UsageError(err)
				}
				if req.File, req.Source = args[0], string(source); selected != "" {
					args = append(args, "--system", selected)
				}
				return runPlan(c, req, c.CommandLine("sync apply", args...))
			}
			if req.System, err = c.systemID(args[0]); err != nil {
				return err
			}
			if cancel {
				return cancelScan(c, adminv1.Scan_KIND_PLAN, req.System)
			}
			return runPlan(c, req, "")
		})
	c.Flags().StringVar(&selected, "system", "", selectUsage)
	addRateFlag(c, &req.Rate)
	c.Flags().Uint32Var(&req.Sample, "sample", 0, "plan only this many records, evenly spread; such a plan cannot be applied (0: all)")
	c.Flags().BoolVar(&cancel, "cancel", false, "cancel the running plan of SYSTEM")
	render.AddExitCodeFlag(c, "the plan has changes")
	return c
}

func newApply(propose ProposeFunc) *cobra.Command {
	change := &adminv1.SyncChange{}
	var selected string
	c := NewCommand("apply FILE", "Put a changed file into effect",
		`Show the effect of a changed file, as entente sync plan does, and put the file into effect. If records
would change, ask first.

New rules (kind: Binding) replace the system's file, and all records are compared under them in the background. With
--confirm and the hash that the plan has printed, nothing is applied if the effect has changed since.

New terms (kind: Pact) are proposed to your partners, and take effect when all have accepted them. The version in the
file must be the active one or the next. To add a partner, use entente sync invite --add-member.

To get a file to edit, use entente sync export with --rules or --terms.`,
		func(c *Session, args []string) error {
			switch isPact := isPactFile(args[0]); {
			case c.Flags().Changed("confirm") && (isPact || change.Confirmed == ""):
				return render.Usagef("--confirm takes the hash that entente sync plan prints for a file of rules")
			case isPact:
				return propose(c, args[0], change.Reason, false)
			}
			source, err := readBinding(c.InOrStdin(), args[0], selected)
			if err != nil {
				return render.UsageError(err)
			}
			h, findings := binding.LoadHeader(args[0], source, binding.Sources{})
			if h == nil {
				return render.UsageError(yamlfile.Err(findings))
			}
			return applyBinding(c, change, h.System(), string(source))
		})
	c.Flags().StringVar(&selected, "system", "", selectUsage)
	addConfirmFlag(c, &change.Confirmed)
	cmdutil.AddYesFlag(c)
	c.Flags().StringVar(&change.Reason, "reason", "", "reason to record in the audit log; your partners can read that of new terms")
	return c
}

const selectUsage = "select this system's rules in a file that has several"

// applyBinding replaces the binding of a system.
func applyBinding(c *Session, change *adminv1.SyncChange, system, source string) error {
	change.Bindings = []*adminv1.BindingEdit{{System: system, Source: &source}}
	return changeSync(c, change, false)
}

// isPactFile reports whether a path is that of a regular file with a pact. It does not read a pipe, which would drain it.
func isPactFile(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	source, _ := os.ReadFile(path) // reading it as rules reports the error
	return yamlfile.ReadHeader(source).Kind == pactfile.Kind
}

// runPlan starts a plan, shows its progress and prints the outcome. apply is the command that puts the planned binding into
// effect, without its flag --confirm, or "" if that binding is the active one.
func runPlan(c *Session, req *adminv1.StartPlanRequest, apply string) error {
	started, err := c.StartPlan(c.Ctx, req)
	if err != nil {
		return err
	}
	plans, err := awaitPlans(c, started.Plan)
	if err != nil {
		return err
	}
	plan, exitCode := plans[0], render.ExitDone
	if plan.State != adminv1.Scan_STATE_DONE {
		exitCode = render.ExitFailed
	}
	if err := report(c.Command, planSummary(plan), plan, exitCode, func(w *render.Text) { writePlan(w, c, plan, apply) }); err != nil {
		return err
	}
	return render.ExitIfFound(c.Command, len(plan.Outcome.Effects) > 0)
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
	text := fmt.Sprintf("%s: %d unchanged, %d changed, %d newly shared, %d linked, %d in the inbox, %d skipped",
		admin.Count(p.Done, "record"), n.Unchanged, n.Changed, n.Shared, n.Linked, n.Held, n.Skipped)
	if n.Failed > 0 {
		text += fmt.Sprintf(", %d unreadable", n.Failed)
	}
	if p.Outcome.Busy > 0 {
		text += fmt.Sprintf(", %d not planned because a write is in progress", p.Outcome.Busy)
	}
	return text
}

func writePlan(w *render.Text, agent *Session, plan *adminv1.Scan, apply string) {
	writeOutcome(w, agent.Names(), plan)
	fmt.Fprintln(w, "nothing was written")
	switch {
	case plan.State != adminv1.Scan_STATE_DONE:
	case plan.Sample > 0:
		fmt.Fprintln(w, "this is a sample; plan all records before you apply the rules")
	case plan.ActiveRevision != plan.CandidateRevision:
		render.Next(w, apply+" --confirm "+plan.Hash)
	case plan.Paused:
		render.Next(w, agent.CommandLine("sync resume", plan.System))
	case apply != "":
		fmt.Fprintln(w, "these rules are already active; a saved file of rules applies by itself, so plan a copy, or set manual_reload in agent.yaml")
	}
}

func writeOutcome(w *render.Text, titles *names.Names, plan *adminv1.Scan) {
	outcome, system := plan.Outcome, render.OneLine(titles.System(plan.System))
	fmt.Fprintf(w, "%s: rules %s -> %s%s\n%s\n", system, plan.ActiveRevision, plan.CandidateRevision, prefixed(", changed: ", strings.Join(plan.Changed, ", ")), planSummary(plan))
	if outcome == nil {
		return
	}
	if plan.Paused {
		fmt.Fprintf(w, "%s is paused, so the plan shows everything that happens when it resumes\n", system)
	}
	if len(outcome.Effects) > 0 {
		fmt.Fprintf(w, "in %s: would %s%s\n", system, describeTotals(outcome.Incoming), describeHolds(outcome))
		fmt.Fprintf(w, "on the other side: would %s\n", describeTotals(outcome.Outgoing))
		w.Row("  COUNT", "FIELD", "EFFECT", "EXAMPLES")
	}
	for _, e := range outcome.Effects {
		w.Row(fmt.Sprint("  ", e.Count), render.OrDash(e.Field), admin.PlanActionText(e.Action)+prefixed(": ", e.Action.Code), describeExamples(e.Examples, e.Count))
	}
	if outcome.ValidatedWrites > 0 {
		fmt.Fprintf(w, "%s validated %s with its own dry run\n", system, admin.Count(outcome.ValidatedWrites, "write"))
	}
	writeWarnings(w, outcome.Warnings)
	for _, problem := range plan.Problems {
		fmt.Fprintln(w, "note: Entente is not ready, so changes from the other side may be missing:", render.OneLine(problem.Message))
	}
}

func describeTotals(t *adminv1.PlanTotals) string {
	text := fmt.Sprintf("create %s, change %s", admin.Count(t.Creates, "record"), admin.Count(t.Fields, "field"))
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
		text += fmt.Sprintf(", put %d in the inbox (%s)", holds[code], code)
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
