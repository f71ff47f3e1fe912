package agentcmd

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

func newReload() *cobra.Command {
	return NewCommand("reload", "Make a running agent read its configuration again",
		`Make a running agent read its file, its bindings and their people tables again, and wait for the result. If a
file is invalid, the previous configuration keeps running and the errors are shown. The agent also reloads on
SIGHUP, and by itself when a file changes, unless its file sets manual_reload.`,
		func(c *Session, _ []string) error {
			resp, err := c.ReloadConfig(c.Ctx, &adminv1.ReloadConfigRequest{})
			if err != nil {
				return err
			}
			summary, exitCode := "reloaded the configuration", render.ExitDone
			if len(resp.Findings) > 0 {
				summary, exitCode = "nothing was changed; the previous configuration keeps running", render.ExitInvalid
			}
			return report(c.Command, summary, resp, exitCode, func(w *render.Text) {
				render.Findings(w, lists.Map(resp.Findings, problem.AsFinding))
				for _, stopped := range resp.Stopped {
					fmt.Fprintln(w, render.OneLine(stopped.Message))
				}
				fmt.Fprintln(w, summary)
				if len(resp.Findings) == 0 { // a reload calls no system, so that it works during an outage
					fmt.Fprintln(w, "to check that the bindings fit their systems: entente doctor")
				}
			})
		})
}

// reloadOnHangup returns a task that calls reload after each SIGHUP, and a function that restores
// the signal's default action. The signal no longer ends the process when it returns.
func reloadOnHangup(reload func(context.Context) error, log *slog.Logger) (task func(context.Context) error, stop func()) {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	return func(ctx context.Context) error {
		for {
			select {
			case <-ctx.Done():
				return nil
			case <-hangups:
				if err := reload(ctx); err != nil && ctx.Err() == nil {
					log.Warn("cannot reload the configuration", "error", err)
				}
			}
		}
	}, func() { signal.Stop(hangups) }
}
