// Package console assembles the web consoles of an agent and of a hub node. Each section is a
// subpackage that is built with package web and uses only the admin API.
package console

import (
	"log/slog"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
)

// ForAgent returns the console of the agent behind api.
func ForAgent(api *admin.API, log *slog.Logger) *web.Site {
	site := web.NewSite(web.Config{Log: log, Frame: agentFrame(api), Nav: []web.NavItem{
		{Label: "Overview", Path: "/", Icon: "overview"},
		{Label: "Inbox", Path: "/inbox", Icon: "inbox"},
		{Label: "Records", Path: "/records", Icon: "record"},
		{Label: "Mappings", Path: "/mappings", Icon: "mapping"},
		{Label: "Backfills", Path: "/backfills", Icon: "backfill"},
		{Label: "Partners", Path: "/partners", Icon: "partner"},
		{Label: "Connections", Path: "/connections", Icon: "connection"},
		{Label: "Audit log", Path: "/audit", Icon: "audit"},
		{Label: "New sync", Path: "/setup", Icon: "plus", AdminOnly: true},
	}})
	for _, register := range sections() {
		register(site, api)
	}
	return site
}
