// Package console assembles the web consoles of an agent and of a hub node. Each section is a
// subpackage that is built with package web and uses only the admin API.
//
// Within cmd/entente, it may import audit, backfills, connections, display, hubpage, inbox, manual, mapping, partners,
// records, settings, setup, syncpage and web.
package console

import (
	"log/slog"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/audit"
	"github.com/entente-sync/entente/cmd/entente/console/backfills"
	"github.com/entente-sync/entente/cmd/entente/console/connections"
	"github.com/entente-sync/entente/cmd/entente/console/inbox"
	"github.com/entente-sync/entente/cmd/entente/console/manual"
	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/cmd/entente/console/partners"
	"github.com/entente-sync/entente/cmd/entente/console/records"
	"github.com/entente-sync/entente/cmd/entente/console/settings"
	"github.com/entente-sync/entente/cmd/entente/console/setup"
	"github.com/entente-sync/entente/cmd/entente/console/syncpage"
	"github.com/entente-sync/entente/cmd/entente/console/web"
)

// ForAgent returns the console of the agent behind api.
func ForAgent(api *admin.API, log *slog.Logger) *web.Site {
	site := web.NewSite(web.Config{Log: log, Frame: agentFrame(api), Names: agentNames(api), Logo: agentLogos(api), Manual: manualFor, Nav: []web.NavItem{
		{Label: "Syncs", Path: "/syncs", Icon: "sync", Also: []string{"/", "/mappings", "/partners", "/backfills"}},
		{Label: "Inbox", Path: "/inbox", Icon: "inbox"},
		{Label: "Systems", Path: "/connections", Icon: "connection"},
		{Label: "New sync", Path: "/setup", Icon: "plus", AdminOnly: true},
		{Label: "Find a ticket or record", Path: "/records", Icon: "search", Secondary: true},
		{Label: "Settings", Path: "/settings", Icon: "settings", Secondary: true, Also: []string{"/people", "/audit"}},
	}})
	syncpage.Register(site, api)
	mapping.Register(site, api)
	backfills.Register(site, api)
	setup.Register(site, api)
	connections.Register(site, api)
	inbox.Register(site, api)
	partners.Register(site, api)
	audit.Register(site, api)
	records.Register(site, api)
	settings.Register(site, api)
	manual.Register(site)
	return site
}
