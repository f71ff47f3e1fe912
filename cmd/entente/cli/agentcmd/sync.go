package agentcmd

import (
	"cmp"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newSync() *cobra.Command {
	var timeout time.Duration
	req := &adminv1.SyncRecordRequest{}
	c := NewCommand("sync RECORD", "Share or refresh one record now",
		`Share or refresh one record now, and wait for the outcome. If the binding has manual: true, only this command
shares a record, which then stays in sync. The binding's match, restrictions and brakes still apply. The exit
code is 1 if the record is not shared or the wait ends first.
`+recordHelp,
		func(c *Session, args []string) error {
			req.Record, req.Wait = args[0], durationpb.New(timeout)
			resp, err := c.SyncRecord(c.Ctx, req)
			if err != nil {
				return err
			}
			exitCode := render.ExitFailed
			if resp.State == adminv1.SyncRecordResponse_STATE_SHARED || resp.State == adminv1.SyncRecordResponse_STATE_REFRESHED {
				exitCode = render.ExitDone
			}
			summary := display.SyncSummary(resp, display.SyncCause(resp)) + prefixed("; ", syncAdvice(resp))
			return report(c.Command, summary, resp, exitCode, func(w *render.Text) {
				fmt.Fprintln(w, render.OneLine(summary))
				for _, r := range resp.Copies {
					fmt.Fprintf(w, "  copy: %s (%s) %s%s\n", r.Site, r.System, r.Number, prefixed(" ", r.Url))
				}
				for _, h := range resp.Holds {
					render.Linef(w, "  held: %s: %s (%s)", cmp.Or(h.Field, "the record"), h.Message, h.Code)
				}
			})
		})
	cmdutil.AddReasonFlag(c, &req.Reason)
	flags := c.Flags()
	flags.BoolVar(&req.ShareErased, "share-erased", false, "share the copy of an erased record again, as a new record")
	flags.StringVar(&req.System, "system", "", "the record's system; required if several could have it")
	flags.DurationVar(&timeout, "timeout", time.Minute, "how long to wait for the outcome; the sync continues afterward")
	return c
}

// syncAdvice returns the next step for a record that was not synced, or "".
func syncAdvice(r *adminv1.SyncRecordResponse) string {
	return map[adminv1.SyncRecordResponse_Cause]string{
		adminv1.SyncRecordResponse_CAUSE_IN_PROGRESS: "see entente status",
		adminv1.SyncRecordResponse_CAUSE_PAUSED:      "run entente sync resume SYSTEM, then try again",
		adminv1.SyncRecordResponse_CAUSE_ERASED:      "add --share-erased to share it as a new record",
		adminv1.SyncRecordResponse_CAUSE_UNLINKED:    "run entente record link to link it",
		adminv1.SyncRecordResponse_CAUSE_HELD:        "see entente inbox",
		adminv1.SyncRecordResponse_CAUSE_DELETED:     "see entente record trace",
	}[r.Cause]
}
