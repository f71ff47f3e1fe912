package agentcmd

import (
	"fmt"
	"time"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// comparisonPoll is the time between two looks at a comparison after a migration.
	comparisonPoll = 250 * time.Millisecond
	// shownDifferences limits the rows that are shown of each item.
	shownDifferences = 5
)

// followMigration is "sync edit --follow". With pause, it first pauses the sync for a migration, and goes on only if a user at a
// terminal says that the migration has run. If the sync is paused for a migration, it ends by resuming and comparing.
func followMigration(c *Session, change *adminv1.SyncChange, pause, dryRun bool) error {
	sync := c.SyncID(change.Pact)
	if pause {
		if migrated, err := pauseForMigration(c, sync, change); err != nil || !migrated {
			return err
		}
	}
	m, err := display.LoadMigration(c.Ctx, c.API, sync)
	if err != nil {
		return err
	}
	if !m.Paused || dryRun {
		return changeSync(c, change, dryRun)
	}
	return applyChange(c, change, false, func(summary, _ string, result map[string]any) error {
		return resumeAfterMigration(c, sync, change, summary, result)
	})
}

// pauseForMigration pauses a sync, and reports whether the user has said since that all databases are migrated.
func pauseForMigration(c *Session, sync string, change *adminv1.SyncChange) (migrated bool, err error) {
	resp, err := c.PauseSystems(c.Ctx, &adminv1.PauseSystemsRequest{Name: sync, Migration: true, Reason: change.Reason})
	if err != nil {
		return false, err
	}
	summary := "paused " + c.Names().Sync(sync) + "; run the migration on each database now"
	if yes, _ := c.Flags().GetBool("yes"); !yes && render.CanAsk(c.Command) { // --yes cannot know that the migration has run
		c.PrintErrln(summary)
		if c.Confirm("Has it run on all of them?") == nil {
			return true, nil
		}
	}
	return false, c.Done(summary, c.CommandLine("sync edit", change.Pact, "--follow"), resp.Pauses)
}

// resumeAfterMigration ends the pause, waits for the comparison, and shows the differences. They stay in the inbox. summary and
// result describe the change that has followed the tables.
func resumeAfterMigration(c *Session, sync string, change *adminv1.SyncChange, summary string, result map[string]any) error {
	if _, err := c.ResumeSystems(c.Ctx, &adminv1.ResumeSystemsRequest{Name: sync, Reason: change.Reason}); err != nil {
		return err
	}
	m := display.Migration{Checking: true}
	for m.Checking {
		if !retry.Sleep(c.Ctx, comparisonPoll) {
			return fmt.Errorf("the comparison goes on, and its differences will be in the inbox: %w", c.Ctx.Err())
		}
		var err error
		if m, err = display.LoadMigration(c.Ctx, c.API, sync); err != nil {
			return err
		}
	}
	if len(m.Differences) == 0 {
		return c.Done(summary+"; resumed, and no difference was found", c.CommandLine("status"), result)
	}
	var shown []*adminv1.GetInboxItemResponse
	for _, item := range m.Differences {
		resp, err := c.GetInboxItem(c.Ctx, &adminv1.GetInboxItemRequest{Id: item.Id, PageSize: shownDifferences})
		if err != nil {
			return err
		}
		shown = append(shown, resp)
	}
	result["differences"] = m.Differences
	summary += "; resumed, but the differences wait until the databases are equal or you decide"
	return render.Report(c.Command, render.Result{Summary: summary, Result: result}, render.ExitFound, func(w *render.Text) {
		for _, resp := range shown {
			writeItem(w, c, resp, &adminv1.GetInboxItemRequest{})
			fmt.Fprintln(w)
		}
	})
}
