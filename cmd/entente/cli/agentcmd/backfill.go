package agentcmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newBackfill() *cobra.Command {
	return cmdutil.NewGroup("backfill", "Sync the records that already exist in a system",
		`Sync the records that already exist in a system, in a background job. Live edits have priority over the job.
The job creates no duplicates and continues after a restart.`,
		newBackfillStart(), newResync(), newBackfillStatus(),
		newSetJobState("pause", "Pause a backfill or resync", adminv1.Scan_STATE_PAUSED, "backfill resume"),
		newSetJobState("resume", "Resume a paused backfill or resync", adminv1.Scan_STATE_RUNNING, "backfill status"),
		newSetJobState("cancel", "Cancel a backfill or resync", adminv1.Scan_STATE_CANCELED, "backfill status"))
}

// newJob returns a command that starts the job that req describes.
func newJob(use, short, long string, req *adminv1.StartScanRequest) *cobra.Command {
	var wait bool
	c := NewCommand(use, short, long, func(c *Session, args []string) error {
		req.Name, req.Record = args[0], cmdutil.OptionalArg(args, 1)
		resp, err := c.StartScan(c.Ctx, req)
		if err != nil {
			return err
		}
		jobs, name := resp.Scans, enumName(req.Kind)+" of "+req.Name
		if req.DryRun {
			name = "dry run of the " + name
		}
		if !wait {
			return c.Done("started the "+name, c.CommandLine("backfill status"), jobs)
		}
		if err := awaitScans(c.Command, scansAt(c, jobs...)); errors.Is(err, context.Canceled) {
			return c.Done("stopped waiting; the "+name+" continues", c.CommandLine("backfill status"), jobs)
		} else if err != nil {
			return err
		}
		summary, exitCode := "done", render.ExitDone
		for _, job := range jobs {
			if job.State != adminv1.Scan_STATE_DONE {
				summary, exitCode = enumName(job.State)+prefixed(": ", job.ErrorMessage), render.ExitFailed
			}
		}
		return report(c.Command, summary, jobs, exitCode, func(w *render.Text) { writeJobs(w, jobs) })
	})
	addRateFlag(c, &req.Rate)
	c.Flags().BoolVar(&wait, "wait", false, "show progress until the job ends; Ctrl-C leaves the job running")
	return c
}

func newBackfillStart() *cobra.Command {
	req := &adminv1.StartScanRequest{Kind: adminv1.Scan_KIND_BACKFILL}
	c := newJob("start SYSTEM", "Share a system's existing records",
		`Read all records of a system and share those that the binding's match rule selects. A record that the pact
already has is linked, not duplicated. Live edits have priority, and the job continues after a restart.`,
		req)
	flags := c.Flags()
	cmdutil.AddDryRunFlag(c, &req.DryRun, "read and count the records without writing anything")
	flags.Var(pastTime(&req.Since), "since", "only records changed since a date (2026-01-31), time (RFC 3339) or duration ago (30d, 12h)")
	flags.StringVar(&req.Filter, "filter", "", "only records that match this CEL expression, such as 'it.status == \"New\"'")
	return c
}

func newResync() *cobra.Command {
	return newJob("resync SYSTEM|PACT [RECORD]", "Read the shared records and the linked records again, and sync them",
		`Read all data from the hub and all linked records from the system again, and sync whatever differs. Nothing is
deleted. With RECORD, only that record is read. To see what differs, use "entente verify".
`+recordHelp,
		&adminv1.StartScanRequest{Kind: adminv1.Scan_KIND_RESYNC})
}

func newBackfillStatus() *cobra.Command {
	return newQuery("status [SYSTEM]", "Show the progress of backfills and resyncs",
		`Show the progress and results of backfills and resyncs, and the reason if a job is waiting. A + after the
total means that records are still being listed.`,
		func(agents *selector, args []string) error {
			jobs, err := querySystem(agents, args, (*admin.API).Jobs)
			if err != nil {
				return err
			}
			return render.Show(agents.cmd, jobs.items, func(w *render.Text) { writeJobs(w, jobs.items) })
		}, "system")
}

func writeJobs(w *render.Text, jobs []*adminv1.Scan) {
	w.Row("SITE", "SYSTEM", "KIND", "STATE", "DONE", "PER SECOND", "ETA",
		"SHARED", "LINKED", "CHANGED", "HELD", "UNCHANGED", "SKIPPED", "FAILED", "WAITING FOR")
	for _, j := range jobs {
		state, progress, eta, n := enumName(j.State), fmt.Sprintf("%d/%d", j.Done, j.Total), "-", j.Counts
		phase := ": reading"
		if j.Listing {
			phase, progress = ": listing", progress+"+"
		}
		if j.State == adminv1.Scan_STATE_RUNNING {
			state += phase
		}
		if j.DryRun {
			state += " (dry run)"
		}
		if j.RebindPending {
			state += ", then a rebind"
		}
		if j.Remaining != nil {
			eta = j.Remaining.AsDuration().String()
		}
		w.Row(j.Site, j.System, enumName(j.Kind), state, progress, fmt.Sprintf("%.1f", j.PerSecond), eta,
			n.Shared, n.Linked, n.Changed, n.Held, n.Unchanged, n.Skipped, n.Failed, waitReason(j))
	}
	for _, j := range jobs {
		if j.BeyondBrake > 0 {
			fmt.Fprintf(w, "%s/%s: the create_out brake allows %d more records in this hour, so it may hold %d of the %d new ones\n",
				j.Site, j.System, j.Counts.Shared-j.BeyondBrake, j.BeyondBrake, j.Counts.Shared)
		}
		writeWarnings(w, j.Warnings)
	}
}

// newSetJobState returns a command that moves a job to a state and suggests nextCommand.
func newSetJobState(name, short string, state adminv1.Scan_State, nextCommand string) *cobra.Command {
	req := &adminv1.SetScanStateRequest{Kind: adminv1.Scan_KIND_BACKFILL, State: state}
	c := NewCommand(name+" SYSTEM", short,
		short+". Records that the job has already processed stay synced, and live edits are not affected.",
		func(c *Session, args []string) error {
			req.Name = args[0]
			resp, err := c.SetScanState(c.Ctx, req)
			if err != nil {
				return err
			}
			job := resp.Scans[0]
			summary := fmt.Sprintf("the %s of %s is %s", enumName(job.Kind), req.Name, enumName(job.State))
			return c.Done(summary, c.CommandLine(nextCommand, job.System), job)
		})
	cmdutil.AddReasonFlag(c, &req.Reason)
	return c
}
