package console

import (
	"context"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
)

// agentFrame returns the function that provides the name, counts and banners of every page.
func agentFrame(api *admin.API) func(context.Context) web.Frame {
	return func(ctx context.Context) web.Frame {
		status, err := api.Status(ctx)
		if err != nil {
			return web.Frame{Banners: []web.Banner{{Tone: web.ToneBad, Text: web.ErrorText(err)}}}
		}
		return web.Frame{Name: status.Site, Detail: "Entente agent " + status.Agent, Counts: map[string]int{"/inbox": int(status.Holds)}}
	}
}
