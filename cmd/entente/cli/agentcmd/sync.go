package agentcmd

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

func newSync() *cobra.Command {
	var f verbFlags
	var request admin.SyncRequest
	var wait time.Duration
	c := &cobra.Command{
		Use: "sync KEY", Short: "Share or refresh one record now",
		Long: "Share or refresh one record now, and wait for the outcome. KEY is the record's number, such as OPS-12, or its key.\n" +
			"If the binding has manual: true, only this command shares a record, which then stays in sync. The binding's match,\n" +
			"restrictions and brakes still apply. The exit code is 1 if the record is not shared or the wait ends first.",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			request.Record, request.WaitMillis, request.By, request.Reason = args[0], wait.Milliseconds(), whoami(), f.reason
			client, err := f.client()
			if err != nil {
				return err
			}
			out, err := client.Sync(c.Context(), request)
			if err != nil {
				return err
			}
			ok := out.State == admin.SyncShared || out.State == admin.SyncRefreshed
			if !render.Structured(c) {
				writeSync(c.OutOrStdout(), &out)
			} else if err := render.Print(c, render.Result{OK: ok, Summary: syncSummary(&out), Result: out}); err != nil {
				return err
			}
			if !ok {
				return render.Exit(render.ExitFailed)
			}
			return nil
		},
	}
	f.add(c)
	f.addReason(c)
	c.Flags().StringVar(&request.System, "system", "", "the record's system; required if the agent has several")
	c.Flags().DurationVar(&wait, "timeout", time.Minute, "how long to wait for the outcome; the sync continues afterward")
	return c
}

func syncSummary(r *admin.SyncResult) string {
	record := r.System + ": " + r.Number
	switch r.State {
	case admin.SyncShared:
		return fmt.Sprintf("%s is now shared in pact %s", record, r.Pact)
	case admin.SyncRefreshed:
		return fmt.Sprintf("%s was refreshed in pact %s", record, r.Pact)
	case admin.SyncPending:
		return fmt.Sprintf("%s is not synced yet: %s", record, r.Reason)
	}
	return fmt.Sprintf("%s is not shared: %s", record, r.Reason)
}

func writeSync(w io.Writer, r *admin.SyncResult) {
	fmt.Fprintln(w, syncSummary(r))
	for _, p := range r.Partners {
		fmt.Fprintln(w, strings.TrimRight("  copy: "+p.Title+" "+p.URL, " "))
	}
	for i := range r.Holds {
		h := &r.Holds[i]
		fmt.Fprintf(w, "  held: %s: %s (%s)\n", cmp.Or(h.Field, "the record"), h.Message, h.Code)
	}
}
