package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newBackfill() *cobra.Command {
	return cmdutil.NewGroup("backfill", "Sync the records that already exist in a system",
		"Sync the records that already exist in a system, in a background job. Live edits have priority over the job.\n"+
			"The job creates no duplicates and continues after a restart.",
		newBackfillStart(), newResync(), newBackfillStatus(),
		newJobVerb("pause", "Pause a backfill or resync", "is paused", "entente backfill resume "),
		newJobVerb("resume", "Resume a paused backfill or resync", "goes on", "entente backfill status "),
		newJobVerb("cancel", "Cancel a backfill or resync", "is cancelled", "entente backfill status "))
}

// jobFlags are those of verbs that begin a job.
type jobFlags struct {
	verbFlags
	rate int
	dry  bool
	wait bool
}

func (f *jobFlags) add(c *cobra.Command) {
	f.verbFlags.add(c)
	c.Flags().IntVar(&f.rate, "rate", 0, "maximum records to read per second, up to 1000 (0: no limit)")
	c.Flags().BoolVarP(&f.dry, "dry-run", "n", false, "read and count the records without writing anything")
	c.Flags().BoolVar(&f.wait, "wait", false, "show progress until the job ends; Ctrl-C leaves the job running")
}

// rateMax is what the core takes.
const rateMax = 1000

// start begins a job and says how to follow it.
func (f *jobFlags) start(c *cobra.Command, j admin.JobStart) error {
	if f.rate < 0 || f.rate > rateMax {
		return render.Usagef("--rate: %d is not between 0 and %d", f.rate, rateMax)
	}
	j.Rate, j.DryRun, j.By = uint64(f.rate), f.dry, whoami()
	client, err := f.client()
	if err != nil {
		return err
	}
	jobs, err := client.StartJob(c.Context(), j)
	if err != nil {
		return err
	}
	if f.wait {
		return f.await(c, client, jobs)
	}
	summary := fmt.Sprintf("the %s of %s begins", j.Kind, j.Name)
	if j.DryRun {
		summary = fmt.Sprintf("a dry run of the %s of %s begins; nothing is written", j.Kind, j.Name)
	}
	return render.Done(c, summary, f.sockets.at("entente backfill status"), jobs)
}

// await follows jobs to their end, and shows what came of them.
func (f *jobFlags) await(c *cobra.Command, client *admin.Client, jobs []admin.Job) (err error) {
	summary, ok := "done", true
	for i := range jobs {
		jobs[i], err = f.awaitJob(c.Context(), client, jobs[i], render.NewProgress(c.ErrOrStderr()))
		if errors.Is(err, context.Canceled) { // a graceful stop
			summary = fmt.Sprintf("the %s of %s goes on; only the wait has ended", jobs[i].Kind, jobs[i].System)
			return render.Done(c, summary, f.sockets.at("entente backfill status"), jobs)
		}
		if err != nil {
			return err
		}
		if jobs[i].State != "done" {
			summary, ok = jobs[i].State, false
		}
	}
	if render.Structured(c) {
		err = render.Print(c, render.Result{OK: ok, Summary: summary, Result: jobs})
	} else {
		err = writeJobs(c.OutOrStdout(), jobs)
	}
	if err == nil && !ok {
		return render.Exit(render.ExitFailed)
	}
	return err
}

func (f *jobFlags) awaitJob(ctx context.Context, client *admin.Client, j admin.Job, bar *render.Progress) (admin.Job, error) {
	defer bar.Clear()
	for j.State == "running" || j.State == "paused" {
		more := ""
		switch {
		case j.State == "paused":
			more = ", paused"
		case j.Waits != "" && j.Waits != "job.rate": // which is no stall, and would hide the time left
			more = ", waits for " + waitsFor(&j)
		case j.ETASeconds != nil:
			more = fmt.Sprintf(", %s left", time.Duration(*j.ETASeconds)*time.Second)
		}
		bar.Update(time.Now(), int(j.Done), int(j.Total), more)
		time.Sleep(render.ProgressInterval)
		all, err := client.Jobs(ctx)
		i := slices.IndexFunc(all, func(now admin.Job) bool { return now.System == j.System && now.Started.Equal(j.Started) })
		if i < 0 {
			return j, cmp.Or(ctx.Err(), err, errors.New("another job has begun since; see "+f.sockets.at("entente backfill status")))
		}
		j = all[i]
	}
	return j, nil
}

func newBackfillStart() *cobra.Command {
	var f jobFlags
	j := admin.JobStart{Kind: "backfill"}
	var since string
	c := &cobra.Command{
		Use:   "start SYSTEM",
		Short: "Share a system's existing records",
		Long: "Read all records of a system and share those that the binding's match rule selects. A record that the pact\n" +
			"already has is linked, not duplicated. Live edits have priority, and the job continues after a restart.",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			j.Name = args[0]
			if since != "" {
				at, err := timeOf("since", since, time.Now())
				if err != nil {
					return render.UsageError(err)
				}
				j.Since = &at
			}
			return f.start(c, j)
		},
	}
	f.add(c)
	c.Flags().StringVar(&since, "since", "", "only records changed since a date (2026-01-31), time (RFC 3339) or duration ago (30d, 12h)")
	c.Flags().StringVar(&j.Filter, "filter", "", "only records that match this CEL expression, such as 'it.status == \"New\"'")
	return c
}

// spanOf reads a length of time: 30d, 12h.
func spanOf(text string) (time.Duration, bool) {
	if days, err := strconv.ParseUint(strings.TrimSuffix(text, "d"), 10, 16); err == nil && strings.HasSuffix(text, "d") {
		return time.Duration(days) * 24 * time.Hour, true
	}
	span, err := time.ParseDuration(text)
	return span, err == nil && span > 0
}

// timeOf reads what a flag says: a date, a time or an age.
func timeOf(flag, text string, now time.Time) (time.Time, error) {
	if age, ok := spanOf(text); ok {
		return now.Add(-age), nil
	}
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("--%s: %q is no date (2026-01-31), time (2026-01-31T08:00:00Z) or age (30d, 12h)", flag, text)
}

func newResync() *cobra.Command {
	var f jobFlags
	j := admin.JobStart{Kind: "resync"}
	c := &cobra.Command{
		Use:   "resync SYSTEM|PACT [RECORD]",
		Short: "Compare shared records with the hub and repair differences",
		Long: "Read all data from the hub and all linked records from the system again, and sync whatever differs. Nothing is\n" +
			"deleted. With RECORD, only that record is read. RECORD is a ticket number, a local key or a record ID.",
		Args: cobra.RangeArgs(1, 2),
		RunE: func(c *cobra.Command, args []string) error {
			j.Name = args[0]
			if len(args) > 1 {
				j.Record = args[1]
			}
			return f.start(c, j)
		},
	}
	f.add(c)
	return c
}

func newBackfillStatus() *cobra.Command {
	var sockets socketsFlag
	c := &cobra.Command{
		Use:   "status [SYSTEM]",
		Short: "Show the progress of backfills and resyncs",
		Long: "Show the progress and results of backfills and resyncs, and the reason if a job is waiting. A + after the\n" +
			"total means that records are still being listed.",
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			clients, err := sockets.clients()
			if err == nil && len(args) > 0 {
				err = served(c.Context(), clients, "system", args[0])
			}
			if err != nil {
				return err
			}
			each, err := collect(c.Context(), clients, (*admin.Client).Jobs)
			if err != nil {
				return err
			}
			all := []admin.Job{}
			for _, some := range each {
				for i := range some {
					if len(args) == 0 || some[i].System == args[0] {
						all = append(all, some[i])
					}
				}
			}
			if render.Structured(c) {
				return render.Print(c, all)
			}
			return writeJobs(c.OutOrStdout(), all)
		},
	}
	sockets.add(c)
	render.AddOutputFlag(c, "system")
	return c
}

func writeJobs(w io.Writer, all []admin.Job) error {
	t := render.NewTable(w, "AT", "SYSTEM", "KIND", "STATE", "DONE", "PER SECOND", "ETA", "ENTERED", "CONNECTED", "CHANGED", "HELD", "UNCHANGED", "LEFT OUT", "FAILED", "WAITS FOR")
	for i := range all {
		j := &all[i]
		state := j.State
		if j.State == "running" {
			state += ": " + phaseOf(j)
		}
		if j.DryRun {
			state += " (dry run)"
		}
		if j.Followed {
			state += ", then a rebind"
		}
		total := fmt.Sprint(j.Total)
		if j.Listing {
			total += "+"
		}
		eta := "-"
		if j.ETASeconds != nil {
			eta = (time.Duration(*j.ETASeconds) * time.Second).String()
		}
		k := &j.Count
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%d/%s\t%.1f\t%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\t%s\n", j.Here, j.System, j.Kind, state, j.Done, total, j.PerSecond, eta,
			k.Entered, k.Connected, k.Changed, k.Held, k.Unchanged, k.Left, k.Failed, waitsFor(j))
	}
	for i := range all {
		if j := &all[i]; j.BeyondBrake > 0 {
			fmt.Fprintf(t, "%s/%s: the brake create_out lets %d more in this hour: of the %d that would enter, it may hold %d\n",
				j.Here, j.System, j.Count.Entered-j.BeyondBrake, j.Count.Entered, j.BeyondBrake)
		}
		for _, warning := range all[i].Warnings {
			fmt.Fprintln(t, "warning: "+render.OneLine(warning))
		}
	}
	return t.Flush()
}

// phaseOf says what a job that runs is at: records are read while they are listed, too.
func phaseOf(j *admin.Job) string {
	if j.Listing {
		return "listing"
	}
	return "reading"
}

func waitsFor(j *admin.Job) string {
	if j.Waits == "" {
		return "-"
	}
	if j.Until == nil {
		return j.Waits
	}
	return j.Waits + " until " + j.Until.Format(time.TimeOnly+" MST")
}

// newJobVerb is a verb that speaks to a job.
func newJobVerb(verb, short, did, next string) *cobra.Command {
	var f verbFlags
	c := &cobra.Command{
		Use:   verb + " SYSTEM",
		Short: short,
		Long:  short + ". Records that the job has already processed stay synced, and live edits are not affected.",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if strings.TrimSpace(args[0]) == "" {
				return render.Usagef("name the system")
			}
			client, err := f.client()
			if err != nil {
				return err
			}
			jobs, err := client.TellJob(c.Context(), admin.JobTell{System: args[0], Verb: verb, By: whoami(), Reason: f.reason})
			if err != nil {
				return err
			}
			return render.Done(c, fmt.Sprintf("the job of %s %s", args[0], did), f.sockets.at(next+args[0]), jobs)
		},
	}
	f.add(c)
	f.addReason(c)
	return c
}
