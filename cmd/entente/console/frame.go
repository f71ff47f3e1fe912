package console

import (
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/syncpage"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors/kit/cache"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// frameTimeout limits how long a page waits for its frame. Calls wait while the agent reloads.
const frameTimeout = 3 * time.Second

// agentFrame returns the function that provides the name, counts and banners of every page.
func agentFrame(api *admin.API) func(context.Context) web.Frame {
	return func(ctx context.Context) web.Frame {
		ctx, cancel := context.WithTimeout(ctx, frameTimeout)
		defer cancel()
		status, err := api.Status(ctx)
		if err != nil && ctx.Err() != nil {
			return web.Frame{Banners: []web.Banner{{Tone: web.ToneWait, Text: "Entente is starting or applying a change. Pages may be slow for a moment."}}}
		}
		if err != nil {
			return web.Frame{Banners: []web.Banner{{Tone: web.ToneBad, Text: web.ErrorText(err)}}}
		}
		detail := "Entente"
		if status.Agent != "main" { // only a site with several agents gives them names
			detail += " · " + status.Agent
		}
		items := display.LoadInbox(ctx, api, status)
		banners := syncpage.Banners(status, items)
		// The reminder waits until there is something to lose.
		isLinked := slices.ContainsFunc(status.Systems, func(s *adminv1.SystemStatus) bool { return s.Linked > 0 })
		if user, _ := web.UserFrom(ctx); user.Admin && isLinked && problem.Has(status.Problems, admin.CodeRecoveryFile) {
			banners = append(banners, web.Banner{Tone: web.ToneInfo, Text: "To restore a backup, you will need the recovery file.", Link: "/settings", LinkText: "Keep it off this machine"})
		}
		return web.Frame{Name: status.Site, Detail: detail, Counts: map[string]int{"/inbox": len(items)}, Banners: banners}
	}
}

// agentNames returns the function that provides the names of systems and syncs. Without them, a page shows their IDs.
func agentNames(api *admin.API) func(context.Context) *names.Names {
	return func(ctx context.Context) *names.Names {
		ctx, cancel := context.WithTimeout(ctx, frameTimeout)
		defer cancel()
		all, _ := names.Load(ctx, api)
		return all
	}
}

// logoLifetime is how long the logos are reused, and so how long that of a new profile may be missing.
const logoLifetime = time.Minute

// agentLogos returns web.Config.Logo.
func agentLogos(api *admin.API) func(string) *adminv1.Logo {
	recent := &cache.Map[string, []*adminv1.ConnectorInfo]{TTL: logoLifetime}
	return func(connector string) *adminv1.Logo {
		all, _ := recent.Get(context.Background(), "", func(ctx context.Context) ([]*adminv1.ConnectorInfo, error) {
			resp, err := api.ListConnectors(ctx, &adminv1.ListConnectorsRequest{})
			return resp.GetConnectors(), err
		}) // after an error, the tiles have letters
		return lists.FindBy(all, (*adminv1.ConnectorInfo).GetName, connector).GetLogo()
	}
}
