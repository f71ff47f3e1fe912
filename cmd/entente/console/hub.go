package console

import (
	"context"
	"log/slog"

	"github.com/entente-sync/entente/cmd/entente/console/hubpage"
	"github.com/entente-sync/entente/cmd/entente/console/web"
)

// ForHub returns the read-only console of the hub node behind api.
func ForHub(api hubpage.API, log *slog.Logger) *web.Site {
	site := web.NewSite(web.Config{
		Log: log, Nav: []web.NavItem{{Label: "Hub", Path: "/", Icon: "hub"}},
		Frame: func(context.Context) web.Frame { return web.Frame{Detail: "Hub operations"} },
	})
	hubpage.Register(site, api)
	return site
}
