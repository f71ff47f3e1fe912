package agentcmd

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type eraseFlags struct {
	search              adminv1.FindPersonRequest
	reason              string
	deleteLocal, dryRun bool
}

// erasure is the plan and the result of entente record erase.
type erasure struct {
	records  []*adminv1.ErasurePlan
	found    []*adminv1.PersonRecord
	traces   []*adminv1.AddressTrace
	warnings []string
	erased   bool

	requests []*adminv1.EraseRecordsRequest // with the hashes of their dry runs
	address  *adminv1.EraseAddressRequest   // nil unless an address is erased
	partial  bool                           // the search has failed in part, or a record cannot be erased
}

func newErase() *cobra.Command {
	var f eraseFlags
	c := NewCommand("erase RECORD... | --email ADDRESS", "Erase records from Entente, also at your partners",
		`Erase records from the hub and from every member's agent, with their comments, files, conflicts and history. This
cannot be undone. RECORD is a ticket number, local key or record ID. --email selects the records that contain a
person's address, and reads all linked records from your systems for that. It also removes the address from the
history of other records. The command shows what will happen to each copy, and asks first. A partner's copy is
deleted if the pact and its binding allow that; otherwise its operator gets a task.
The exit code is 1 if the search fails in part or a found record cannot be erased.`, f.run)
	c.Args = cobra.ArbitraryArgs
	c.PreRunE = func(_ *cobra.Command, args []string) error {
		if (len(args) == 0) == (f.search.Email == "") {
			return render.Usagef("name either records or --email ADDRESS")
		}
		if err := display.CheckErasureReason(f.reason); err != nil {
			return render.UsageError(err)
		}
		return nil
	}
	cmdutil.AddReasonFlag(c, &f.reason)
	flags := c.Flags()
	flags.StringVar(&f.search.Email, "email", "", "erase the records that contain this e-mail address, which is not logged")
	flags.StringVar(&f.search.Pact, "sync", "", "only records of this sync")
	flags.BoolVar(&f.search.SkipSystems, "skip-systems", false, "with --email, do not read your systems; misses addresses that are not shared")
	flags.BoolVar(&f.deleteLocal, "delete-local", false, "also delete the records in your own systems, instead of opening a task for each")
	cmdutil.AddDryRunFlag(c, &f.dryRun, "only show what would be erased")
	cmdutil.AddYesFlag(c)
	c.AddCommand(newErasureList())
	return c
}

func (f *eraseFlags) run(c *Session, names []string) error {
	e, err := f.plan(c, names)
	if err != nil {
		return err
	}
	e.warnOfOtherPacts()
	if yes, _ := c.Flags().GetBool("yes"); !render.Structured(c.Command) {
		e.write(c.OutOrStdout())
	} else if !yes && !f.dryRun {
		e.write(c.ErrOrStderr())
	}
	count := admin.Count(len(e.records), "record")
	summary, next, exitCode := "preview only: nothing was changed", "", render.ExitDone
	question, done := "Permanently erase "+count+" at all sites?", "started the erasure of "+count
	if len(e.records) == 0 {
		question, done = "Permanently remove the address?", "removed the address"
	}
	switch {
	case len(e.records) == 0 && e.address == nil:
		summary = "found no record to erase"
	case !f.dryRun:
		if err := c.Confirm(question); err != nil {
			return err
		}
		if err := e.apply(c); err != nil {
			return err
		}
		if summary = done; len(e.records) > 0 {
			next = c.CommandLine("record erase list")
		}
	}
	if e.partial {
		summary, exitCode = summary+"; other records may remain, see the warnings", render.ExitFailed
	}
	result := render.Object{"records": e.records, "found": e.found, "traces": e.traces, "warnings": e.warnings, "erased": e.erased}
	return report(c.Command, summary, result, exitCode, func(w *render.Text) {
		fmt.Fprintln(w, summary)
		render.Next(w, next)
	})
}

// plan finds the records, and makes the dry runs.
func (f *eraseFlags) plan(c *Session, names []string) (*erasure, error) {
	e := &erasure{warnings: []string{}}
	var records []*adminv1.RecordName
	if len(names) > 0 {
		for _, name := range names {
			records = append(records, &adminv1.RecordName{Pact: f.search.Pact, Record: name})
		}
		return e, f.addRecords(c, e, records)
	}
	found, err := c.FindPerson(c.Ctx, &f.search)
	if err != nil {
		return nil, err
	}
	e.found, e.traces = found.Records, found.Traces
	if display.HasErasableTrace(e.traces) {
		e.address = &adminv1.EraseAddressRequest{Email: f.search.Email, Pact: f.search.Pact, Reason: f.reason, Confirm: true}
	}
	for _, gap := range found.Gaps {
		e.warnings = append(e.warnings, display.SearchGap(gap))
		e.partial = e.partial || gap.Kind != adminv1.SearchGap_KIND_SEALED && gap.Kind != adminv1.SearchGap_KIND_INACTIVE_PACT
	}
	// The right to erase depends on the type, and a missing one must not stop the other types.
	for i, r := range e.found {
		records = append(records, &adminv1.RecordName{Pact: r.Pact, Record: r.Record})
		if i+1 < len(e.found) && e.found[i+1].Pact == r.Pact && e.found[i+1].Type == r.Type {
			continue
		}
		if err := f.addRecords(c, e, records); adminrpc.CodeOf(err) == "erase.denied" {
			e.warnings, e.partial = append(e.warnings, fmt.Sprintf("%s cannot be erased: %v", admin.Count(len(records), "record"), err)), true
		} else if err != nil {
			return nil, err
		}
		records = nil
	}
	return e, nil
}

func (f *eraseFlags) addRecords(c *Session, e *erasure, records []*adminv1.RecordName) error {
	for batch := range slices.Chunk(records, display.MaxErasures) {
		req := &adminv1.EraseRecordsRequest{Records: batch, DeleteLocal: f.deleteLocal, Reason: f.reason}
		resp, err := c.EraseRecords(c.Ctx, req)
		if err != nil {
			return err
		}
		req.Hash = resp.Hash
		e.requests, e.records = append(e.requests, req), append(e.records, resp.Records...)
	}
	return nil
}

// warnOfOtherPacts adds a warning for each record that stays in another pact.
func (e *erasure) warnOfOtherPacts() {
	planned := map[[2]string]bool{}
	for _, r := range e.records {
		planned[[2]string{r.Pact, r.Record}] = true
	}
	for _, r := range e.records {
		for _, other := range r.AlsoShared {
			if !planned[[2]string{other.Pact, other.Record}] {
				e.warnings = append(e.warnings, fmt.Sprintf("%s %s is also shared in pact %s, which keeps its data as record %s", r.Type, r.Record, other.Pact, other.Record))
			}
		}
	}
}

func (e *erasure) apply(c *Session) error {
	done := 0
	for _, req := range e.requests {
		resp, err := c.EraseRecords(c.Ctx, req)
		if err == nil && resp.State != adminv1.ChangeState_CHANGE_STATE_DONE {
			err = render.Usagef("the records have changed since the preview")
		}
		if err != nil {
			return fmt.Errorf("stopped after %d of %d records; run the command again: %w", done, len(e.records), err)
		}
		done += len(resp.Records)
	}
	if e.address != nil {
		if _, err := c.EraseAddress(c.Ctx, e.address); err != nil {
			return fmt.Errorf("the address is not removed everywhere; run the command again: %w", err)
		}
	}
	e.erased = true
	return nil
}

func (e *erasure) write(w io.Writer) {
	reasons := map[[2]string]string{}
	for _, r := range e.found {
		reasons[[2]string{r.Pact, r.Record}] = display.PersonMatches(r.Matches)
	}
	for _, r := range e.records {
		render.Linef(w, "%s %s in pact %s%s", r.Type, r.Record, r.Pact, prefixed(": ", fmt.Sprintf("%.80s", r.Title)))
		if why := reasons[[2]string{r.Pact, r.Record}]; why != "" {
			render.Linef(w, "  found: %s", why)
		}
		if r.MergedWith != "" {
			render.Linef(w, "  merged with %s", r.MergedWith)
		}
		if r.AlreadyDone {
			render.Linef(w, "  erased already")
		}
		if r.Entries > 0 {
			render.Linef(w, "  comments, worklogs and files: %d", r.Entries)
		}
		for _, c := range r.Copies {
			render.Linef(w, "  %s: the copy%s in %s %s", c.Site, prefixed(" ", c.Number), c.System, display.CopyAction(c))
		}
	}
	if len(e.records) > 0 {
		render.Linef(w, "%s", display.ErasureEffect)
	}
	for _, trace := range e.traces {
		render.Linef(w, "%s", display.AddressTrace(trace))
	}
	for _, warning := range e.warnings {
		render.Linef(w, "warning: %s", warning)
	}
}

func newErasureList() *cobra.Command {
	req := &adminv1.ListErasuresRequest{Limit: math.MaxInt32}
	c := newQuery("list [ID...]", "Show each site's progress with erasures",
		`List the erasures by all sites, or those of the records with the given IDs, with the report of each agent. An erasure
is complete when every agent has erased its data, and each copy is deleted or was kept by its operator.`,
		func(agents *selector, args []string) error {
			req.Records = args
			erasures, err := query(agents, func(api *admin.API, ctx context.Context) ([]*adminv1.Erasure, error) {
				resp, err := api.ListErasures(ctx, req)
				return resp.GetErasures(), err
			})
			if err != nil {
				return err
			}
			return showList(agents.cmd, erasures.items, "no erasures", func(e *adminv1.Erasure) bool { return !e.Complete }, func(w *render.Text) {
				for _, e := range erasures.items {
					writeErasure(w, e)
				}
			})
		}, "record")
	c.Args = cobra.ArbitraryArgs
	c.Flags().StringVar(&req.Pact, "sync", "", "only erasures in this sync")
	c.Flags().BoolVar(&req.Incomplete, "incomplete", false, "only erasures that are not complete")
	render.AddExitCodeFlag(c, "an erasure is not complete")
	return c
}

func writeErasure(w io.Writer, e *adminv1.Erasure) {
	state, hub := "in progress", "has not received the erasure yet"
	if e.Complete {
		state = "complete"
	}
	if e.HubAccepted {
		hub = "has dropped the record"
	}
	fmt.Fprintf(w, "%s %s in pact %s, erased by %s at %s: %s\n  hub: %s\n", e.Type, e.Record, e.Pact, e.ErasedBy, dateTime(e.EraseTime), state, hub)
	for _, r := range e.Reports {
		fmt.Fprintf(w, "  %s/%s: %s\n", r.Site, r.Agent, display.ErasureReport(r))
	}
	if len(e.LocalRecords) > 0 {
		fmt.Fprintf(w, "  still in your systems: %s\n", localNames(e.LocalRecords))
	}
}
