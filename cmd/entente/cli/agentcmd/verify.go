package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// verifier holds the flags of "entente verify".
type verifier struct {
	agents                    selector
	req                       adminv1.StartScanRequest
	all, last, repair, cancel bool
}

// NewVerify returns "entente verify".
func NewVerify() *cobra.Command {
	var v verifier
	c := cmdutil.NewCommand("verify [SYNC|SYSTEM]", "Compare the records of your systems, and list every difference",
		`Read all records of a system afresh and compare them with the shared records. Count the pairs that are in
sync, which means that they are what the rules produce. List each differing field and reference, and each missing or
extra record, comment and file, with its reason and remedy. Nothing is changed without --repair.

The check runs in the agent, within the API quota, and continues after a restart. Ctrl-C leaves it running; repeat
the command to wait for it again.

The exit code is 0 only if everything is in sync. It is 1 if records differ, 3 if something
was not compared, and 4 if the only differences are changes under way, or if a sync of tables
has open conflicts.`)
	c.RunE = v.run
	v.agents.addFlags(c, "system")
	render.AddCSVFormat(c)
	flags := c.Flags()
	flags.Uint32Var(&v.req.Sample, "sample", 0, "compare only this many shared records, chosen at random (0: all)")
	flags.Var(pastTime(&v.req.Since), "since", "only records changed on either side since a date (2026-01-31), time (RFC 3339) or duration ago (30d, 12h)")
	flags.BoolVar(&v.all, "all", false, "also list the intended differences, the converted values, and the counts of each system")
	flags.StringSliceVar(&v.req.Acknowledge, "ack", nil, "accept from now on that the system cannot store or return this field")
	flags.StringSliceVar(&v.req.Unacknowledge, "unack", nil, "undo --ack for this field")
	flags.BoolVar(&v.last, "last", false, "show the last check, or wait for the running one, instead of starting another")
	flags.BoolVar(&v.repair, "repair", false, "show what syncing the differing records and the edited one-way copies would do, and do that after a confirmation")
	flags.BoolP("yes", "y", false, "repair without asking")
	flags.BoolVar(&v.cancel, "cancel", false, "cancel the running check")
	c.MarkFlagsMutuallyExclusive("sample", "since", "last", "cancel")
	c.MarkFlagsMutuallyExclusive("ack", "unack", "last", "cancel")
	c.MarkFlagsMutuallyExclusive("repair", "cancel")
	return c
}

func (v *verifier) run(c *cobra.Command, args []string) error {
	v.req.Kind, v.req.Name = adminv1.Scan_KIND_VERIFY, cmdutil.OptionalArg(args, 0)
	if v.cancel {
		return v.runCancel(c)
	}
	all, err := v.start()
	if err != nil {
		return err
	}
	switch {
	case len(all.items) == 0 && v.last:
		return render.Usagef("there has been no check yet; run the command without --last")
	case len(all.items) == 0:
		return render.Usagef("there is no system; see entente status")
	}
	if err := awaitVerifications(c, all); err != nil {
		return err
	}
	var repaired []differenceRow
	if v.repair {
		if repaired, err = runRepair(c, all); err != nil {
			return err
		}
	}
	return v.report(c, all, repaired)
}

// start starts the verifications, or with --last finds them.
func (v *verifier) start() (scans, error) {
	return query(&v.agents, func(api *admin.API, ctx context.Context) ([]*adminv1.Scan, error) {
		if v.last {
			return api.Verifications(ctx, v.req.Name)
		}
		resp, err := api.StartScan(ctx, &v.req)
		return resp.GetScans(), err
	})
}

func (v *verifier) runCancel(c *cobra.Command) error {
	canceled, err := query(&v.agents, func(api *admin.API, ctx context.Context) ([]*adminv1.Scan, error) {
		resp, err := api.SetScanState(ctx, &adminv1.SetScanStateRequest{Name: v.req.Name, Kind: v.req.Kind, State: adminv1.Scan_STATE_CANCELED})
		return resp.GetScans(), err
	})
	if err != nil {
		return err
	}
	return render.Done(c, "canceled "+admin.Count(len(canceled.items), "check"), "", canceled.items)
}

// awaitVerifications is awaitScans, with errors that say how to get the result.
func awaitVerifications(c *cobra.Command, all scans) error {
	err := awaitScans(c, all)
	if err == nil || errors.Is(err, errScanReplaced) {
		return err
	}
	i := slices.IndexFunc(all.items, admin.IsOpenScan)
	resume := all.agents[i].CommandLine("verify", all.items[i].System, "--last")
	if c.Context().Err() != nil { // exit code 0 would claim that all is equal
		return errors.New("stopped waiting; the check continues, and its result is shown by: " + resume)
	}
	return render.EnvironmentError(fmt.Errorf("%w; the check continues when the agent runs, and its result is shown by: %s", err, resume))
}

// runRepair previews the repair, asks, and runs it. It updates all in place, and returns the differences from before.
// It does nothing if there is nothing to repair.
func runRepair(c *cobra.Command, all scans) (before []differenceRow, err error) {
	w := c.OutOrStdout()
	if render.Structured(c) || render.CSV(c) {
		w = c.ErrOrStderr()
	}
	t, rows := render.NewText(w), 0
	records, systems := map[string]bool{}, map[[2]string]bool{}
	err = eachDifference(c.Context(), all, true, func(row differenceRow) error {
		if row.Outcome != outcomeDiffering && row.Reason != display.ReasonEdited {
			return nil
		}
		if rows++; rows == 1 {
			t.Row("SITE", "SYSTEM", "RECORD", "WHAT", "REPAIR")
		}
		t.Row(row.Site, row.System, row.name(), row.what(), row.Repair)
		records[cmp.Or(row.Record, row.System+" "+row.Key)], systems[[2]string{row.Site, row.System}] = true, true
		if render.Structured(c) {
			before = append(before, row)
		}
		return flushLong(t, rows)
	})
	if err != nil {
		return nil, err
	}
	if rows == 0 {
		return nil, nil
	}
	if err := t.Flush(); err != nil {
		return nil, err
	}
	if err := render.Confirm(c, "Sync "+admin.Count(len(records), "record")+" like this? Holds and brakes apply as usual."); err != nil {
		return nil, err
	}
	for i, v := range all.items {
		if !systems[[2]string{v.Site, v.System}] {
			continue
		}
		resp, err := all.agents[i].RepairVerification(c.Context(), &adminv1.RepairVerificationRequest{System: v.System, Started: v.Started})
		if err != nil {
			return nil, err
		}
		all.items[i] = resp.Scan
	}
	if err := awaitVerifications(c, all); err != nil {
		return nil, err
	}
	fmt.Fprint(w, "\nafter the repair:\n")
	return before, nil
}

// report prints the summary and the differences, and returns the error for the exit code.
func (v *verifier) report(c *cobra.Command, all scans, repaired []differenceRow) error {
	pairs, err := display.CountPairs(c.Context(), verificationsOf(all))
	if err != nil {
		return err
	}
	summary, exitCode := summarizeVerifications(all.items, pairs)
	caveats, err := findCaveats(c.Context(), all)
	if err != nil {
		return err
	}
	if text := caveats.String(); text != "" {
		summary += " " + text + " To review that, run: " + all.agents[0].CommandLine("inbox")
		if caveats.PartialTables > 0 && exitCode != render.ExitFailed {
			exitCode = render.ExitEnvironment
		}
		exitCode = cmp.Or(exitCode, render.ExitFound)
	}
	if render.CSV(c) {
		if err := writeDifferencesCSV(c.Context(), c.OutOrStdout(), all, v.all); err != nil {
			return err
		}
		c.PrintErrln(summary)
		return render.Exit(exitCode)
	}
	result := render.Object{"verifications": all.items, "open_conflicts": caveats.Conflicts}
	if render.Structured(c) {
		rows := []differenceRow{}
		if err := eachDifference(c.Context(), all, v.all, func(row differenceRow) error { rows = append(rows, row); return nil }); err != nil {
			return err
		}
		if result["differences"] = rows; repaired != nil {
			result["before_repair"] = repaired
		}
	}
	return report(c, summary, result, exitCode, func(w *render.Text) {
		fmt.Fprintln(w, render.OneLine(summary))
		if pairs.Edited > 0 {
			fmt.Fprintln(w, "To give them the values of their originals, add --repair.")
		}
		if err := writeDifferences(c.Context(), w, all, v.all); err != nil {
			w.Fail(err)
			return
		}
		if v.all || v.last && !v.repair { // an earlier check needs its time
			writeSystemCounts(w, all.items)
		}
	})
}

// findCaveats returns the caveats of the verified syncs.
func findCaveats(ctx context.Context, all scans) (caveats display.Caveats, err error) {
	counted := map[string]bool{}
	for i, v := range all.items {
		if counted[v.Pact] {
			continue
		}
		status, err := all.agents[i].Status(ctx)
		if err != nil {
			return caveats, err
		}
		caveats.Add(status, v.Pact)
		counted[v.Pact] = true
	}
	return caveats, nil
}

// writeSystemCounts prints a table of the local records that each system's verification has compared.
func writeSystemCounts(w *render.Text, all []*adminv1.Scan) {
	fmt.Fprintln(w)
	w.Row("SITE", "SYSTEM", "EQUAL", "DIFFERING", "UNREADABLE", "UNDER WAY", "INTENDED", "NOT SHARED", "CHECKED (UTC)")
	for _, v := range all {
		w.Row(v.Site, v.System, v.Equal, v.Differing, v.Unreadable, v.UnderWay, v.Intended, v.Unshared, describeEnd(v))
	}
}

// describeEnd returns when a verification finished, or else how it ended, since its counts are then incomplete.
func describeEnd(v *adminv1.Scan) string {
	if v.State != adminv1.Scan_STATE_DONE {
		return enumName(v.State)
	}
	return dateTime(v.Finished)
}

// describeUnfinished returns a sentence for each cause that ended verifications early. The tables of a database share one.
func describeUnfinished(all []*adminv1.Scan) (sentences []string) {
	var causes []string
	systems := map[string][]string{}
	for _, v := range all {
		var cause string
		switch v.State {
		case adminv1.Scan_STATE_FAILED:
			cause = fmt.Sprintf("failed (%s: %s), so run it again when the system is back", v.ErrorCode, cmp.Or(v.ErrorMessage, "no reason given"))
		case adminv1.Scan_STATE_CANCELED:
			cause = "was canceled"
		default:
			continue
		}
		causes = lists.Add(causes, cause)
		systems[cause] = append(systems[cause], v.System)
	}
	for _, cause := range causes {
		sentences = append(sentences, "the check of "+strings.Join(systems[cause], ", ")+" "+cause)
	}
	return sentences
}

// summarizeVerifications returns the conclusion from verifications that have ended, and its exit code.
func summarizeVerifications(all []*adminv1.Scan, pairs *display.Pairs) (summary string, exitCode int) {
	var uncompared, leftOut []string
	for _, v := range all {
		uncompared, leftOut = append(uncompared, v.Uncompared...), append(leftOut, v.LeftOut...)
	}
	unfinished := describeUnfinished(all)
	switch {
	case pairs.Differing+pairs.Missing > 0:
		exitCode = render.ExitFailed
	case pairs.Unreadable+len(uncompared)+len(unfinished) > 0:
		exitCode = render.ExitEnvironment
	case pairs.Waiting > 0:
		exitCode = render.ExitFound
	}
	if len(unfinished) > 0 {
		return strings.Join(unfinished, "; "), exitCode
	}
	summary = pairs.String()
	if len(uncompared) > 0 {
		summary += " Not compared: " + strings.Join(uncompared, "; ") + "."
	}
	if len(leftOut) > 0 {
		summary += " Left out on purpose: " + strings.Join(lists.SortedSet(leftOut), ", ") + "."
	}
	return summary, exitCode
}
