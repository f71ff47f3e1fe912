// Package setup serves the three steps in which a user sets up a sync: choose a job, connect the systems, and preview
// and start.
//
// The second step saves the connections, and then creates the pact and the bindings. They share nothing before the
// start, so the setup can be left and continued at any point.
//
// Within cmd/entente, it may import connections, display and web.
package setup

import (
	"embed"
	"html/template"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

//go:embed *.html
var files embed.FS

type pages struct {
	api   *admin.API
	views *web.Templates
}

// Register adds the pages to a site.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api: api, views: site.Parse(files, template.FuncMap{
		"agentName": display.AgentName, "markdown": renderMarkdown,
		"words": func(fingerprint string) []string { return strings.Fields(display.Words(fingerprint)) },
	})}
	for path, screen := range map[string]web.Handler{
		"/setup/invitation": p.acceptInvitation, "/setup/connect": p.connectSystems, "/setup/preview": p.preview,
	} {
		site.Handle("GET "+path, p.ifPossible(screen))
		site.Handle("POST "+path, screen)
	}
	site.Handle("GET /setup", p.ifPossible(p.chooseJob))
	site.Handle("GET /setup/progress", p.progress)
	site.HandlePage("/setup/match", p.match)
	site.HandlePage("/setup/trial", p.trial)
	site.Handle("GET /setup/overwrites.csv", p.ifPossible(p.exportOverwrites))
	site.Handle("POST /setup/answer", p.storeAnswer)
	site.Handle("POST /setup/discard", p.discard)
}

// progress answers a page that waits for its form with the step that the agent is at.
func (p *pages) progress(r *web.Request) (web.Response, error) {
	resp, err := p.api.GetSetupProgress(r.Ctx, &adminv1.GetSetupProgressRequest{})
	return p.views.Fragment("progress.html", resp), err
}

// ifPossible returns a handler that shows a screen only if the user and the agent could save it.
func (p *pages) ifPossible(screen web.Handler) web.Handler {
	return func(r *web.Request) (web.Response, error) {
		list, err := p.api.ListConnections(r.Ctx, &adminv1.ListConnectionsRequest{})
		if err != nil {
			return nil, err
		}
		var reason string
		switch {
		case !r.Admin:
			reason = "Only an administrator can set up a sync."
		case list.ReadOnly:
			reason = "A sync cannot be set up here, because Entente cannot write its configuration. Ask the person who runs Entente."
		default:
			return screen(r)
		}
		return p.views.Page("refusal.html", "Set up a sync", reason), nil
	}
}

// discard removes a sync that has never been started, or else only its unfinished sides.
func (p *pages) discard(r *web.Request) (web.Response, error) {
	s, err := display.FindSync(r.Ctx, p.api, r.PostFormValue("sync"))
	if err == nil {
		change := &adminv1.SyncChange{Remove: adminv1.SyncChange_REMOVE_SYNC, Pact: s.Name}
		if wasStarted(s) {
			change.Remove = adminv1.SyncChange_REMOVE_WAITING
		}
		_, err = p.api.ApplyChange(r.Ctx, change)
	}
	if err != nil {
		return web.RedirectError("/setup", err), nil
	}
	return web.Redirect("/setup", "Discarded the setup of "+s.Title()+". Your systems stay connected."), nil
}

func wasStarted(s *display.Sync) bool {
	return slices.ContainsFunc(s.Sides, func(side display.Side) bool { return !side.Pending })
}
