package console

import (
	"log/slog"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	hubadmin "github.com/entente-sync/entente/hub/admin"
)

// ForHub returns the read-only console of the hub node behind client.
func ForHub(_ *hubadmin.Client, log *slog.Logger) *web.Site {
	return web.NewSite(web.Config{Log: log, Nav: []web.NavItem{{Label: "Hub", Path: "/", Icon: "overview"}}})
}
