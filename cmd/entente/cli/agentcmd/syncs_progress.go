package agentcmd

import (
	"context"
	"sync"
	"time"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// withProgress makes a call of SetupService, and shows its steps while it takes long.
func withProgress[Req, Resp any](c *Session, call func(context.Context, Req) (Resp, error), req Req) (Resp, error) {
	ctx, stop := context.WithCancel(c.Ctx)
	var polling sync.WaitGroup
	defer polling.Wait()
	defer stop()
	polling.Go(func() {
		bar := render.NewProgress(c.ErrOrStderr())
		defer bar.Clear()
		for retry.Sleep(ctx, 5*render.ProgressInterval) {
			if resp, err := c.GetSetupProgress(ctx, &adminv1.GetSetupProgressRequest{}); err == nil && resp.Step != "" {
				bar.Show(time.Now(), render.OneLine(resp.Step))
			}
		}
	})
	return call(c.Ctx, req)
}
