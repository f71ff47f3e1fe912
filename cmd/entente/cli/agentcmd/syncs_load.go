package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// loader holds the flags of "sync load".
type loader struct {
	req                 adminv1.StartScanRequest
	again, wait, cancel bool
}

func newLoad() *cobra.Command {
	var l loader
	c := NewCommand("load SYSTEM|SYNC", "Sync the records that a system had before the sync began",
		`Read all records of a system, and share those that its rules select. A record that the other side already has is
linked, not duplicated. The load runs in the background, gives way to live edits, and continues after a restart.
entente sync show has its progress. After --cancel, the loaded records stay synced, and a new load skips them.

With --again, read the records that already sync, and sync whatever differs. Nothing is deleted. To only see the
differences, use entente verify. To read one record again, use entente record sync.`,
		l.run)
	flags := c.Flags()
	cmdutil.AddDryRunFlag(c, &l.req.DryRun, "read and count the records without writing anything")
	flags.Var(pastTime(&l.req.Since), "since", "only records changed since a date (2026-01-31), time (RFC 3339) or duration ago (30d, 12h)")
	flags.StringVar(&l.req.Filter, "filter", "", "only records that match this CEL expression, such as 'it.status == \"New\"'")
	addRateFlag(c, &l.req.Rate)
	flags.BoolVar(&l.again, "again", false, "read the records that already sync again")
	flags.BoolVar(&l.wait, "wait", false, "show progress until the load ends; Ctrl-C leaves it running")
	flags.BoolVar(&l.cancel, "cancel", false, "cancel the running load")
	c.MarkFlagsMutuallyExclusive("again", "cancel", "dry-run")
	c.MarkFlagsMutuallyExclusive("again", "cancel", "since")
	c.MarkFlagsMutuallyExclusive("again", "cancel", "filter")
	return c
}

func (l *loader) run(c *Session, args []string) (err error) {
	l.req.Kind, l.req.Name = adminv1.Scan_KIND_RESYNC, args[0]
	if !l.again {
		l.req.Kind = adminv1.Scan_KIND_BACKFILL
		if l.req.Name, err = c.systemID(args[0]); err != nil {
			return err
		}
	}
	if l.cancel {
		return cancelScan(c, l.req.Kind, l.req.Name)
	}
	resp, err := c.StartScan(c.Ctx, &l.req)
	if err != nil {
		return err
	}
	jobs, titles, next := resp.Scans, c.Names(), c.CommandLine("sync show", args[0])
	name := scanKinds[l.req.Kind] + " of " + titles.Sync(titles.System(l.req.Name))
	if l.req.DryRun {
		name = "dry run of the " + name
	}
	if !l.wait {
		return c.Done("started the "+name, next, jobs)
	}
	if err := awaitScans(c.Command, scansAt(c, jobs...)); errors.Is(err, context.Canceled) {
		return c.Done("stopped waiting; the "+name+" continues", next, jobs)
	} else if err != nil {
		return err
	}
	summary, exitCode := "done", render.ExitDone
	for _, job := range jobs {
		if job.State != adminv1.Scan_STATE_DONE {
			summary, exitCode = enumName(job.State)+prefixed(": ", job.ErrorMessage), render.ExitFailed
		}
	}
	return report(c.Command, summary, jobs, exitCode, func(w *render.Text) { writeJobs(w, titles, jobs) })
}

// scanKinds has the word for each kind of scan that "entente sync" starts. An update follows a change of the rules.
var scanKinds = map[adminv1.Scan_Kind]string{
	adminv1.Scan_KIND_BACKFILL: "load", adminv1.Scan_KIND_RESYNC: "reload", adminv1.Scan_KIND_REBIND: "update", adminv1.Scan_KIND_PLAN: "plan",
}

// cancelScan cancels the load or the plan of a system.
func cancelScan(c *Session, kind adminv1.Scan_Kind, system string) error {
	resp, err := c.SetScanState(c.Ctx, &adminv1.SetScanStateRequest{Kind: kind, State: adminv1.Scan_STATE_CANCELED, Name: system})
	if err != nil {
		return err
	}
	if len(resp.Scans) == 0 {
		return render.Usagef("no %s is running", scanKinds[kind])
	}
	return c.Done("canceled the "+scanKinds[resp.Scans[0].Kind]+" of "+c.Names().System(system), "", resp.Scans[0])
}

func writeJobs(w *render.Text, titles *names.Names, jobs []*adminv1.Scan) {
	w.Row("SYSTEM", "KIND", "STATE", "DONE", "ETA", "SHARED", "LINKED", "CHANGED", "IN INBOX", "UNCHANGED", "SKIPPED", "FAILED", "WAITING FOR")
	for _, j := range jobs {
		state, progress, eta, n := enumName(j.State), fmt.Sprintf("%d/%d", j.Done, j.Total), "-", cmp.Or(j.Counts, &adminv1.RecordCounts{}) // a running plan has none
		if j.Listing {
			progress += "+"
		}
		if j.DryRun {
			state += " (dry run)"
		}
		if j.RebindPending {
			state += ", then an update"
		}
		if j.Remaining != nil {
			eta = j.Remaining.AsDuration().String()
		}
		w.Row(titles.System(j.System), scanKinds[j.Kind], state, progress, eta,
			n.Shared, n.Linked, n.Changed, n.Held, n.Unchanged, n.Skipped, n.Failed, waitReason(j))
	}
	for _, j := range jobs {
		if j.BeyondBrake > 0 {
			render.Linef(w, "%s may share %d more new records in this hour, so %d of the %d may wait for your approval",
				titles.System(j.System), j.Counts.Shared-j.BeyondBrake, j.BeyondBrake, j.Counts.Shared)
		}
		writeWarnings(w, j.Warnings)
	}
}
