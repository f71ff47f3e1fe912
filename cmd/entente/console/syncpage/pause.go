package syncpage

import (
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func (p *pages) askPause(r *web.Request) (web.Response, error) {
	name := r.Query("name")
	if name == "" {
		return web.Redirect("/syncs", ""), nil
	}
	return p.pausePage(r, name), nil
}

func (p *pages) pausePage(r *web.Request, name string) *web.Page {
	return p.views.Page("pause.html", "Pause "+titleOf(r, name), map[string]string{"Name": name, "Back": returnPath(r)})
}

// titleOf returns the display name of a sync or a system.
func titleOf(r *web.Request, name string) string {
	n := web.Names(r.Ctx)
	return n.System(n.Sync(name))
}

// returnPath returns the page in the parameter "back", or else the list.
func returnPath(r *web.Request) string { return r.Back("/syncs") }

func (p *pages) pause(r *web.Request) (web.Response, error) {
	// An empty name would select all systems.
	req := &adminv1.PauseSystemsRequest{Name: r.Required("name"), Reason: r.Get("reason"), Notice: r.Get("notice")}
	if text := r.Get("for"); text != "" {
		d, err := time.ParseDuration(text)
		if err != nil || d <= 0 {
			r.Fail("for", "choose how long the pause lasts")
		}
		req.Until = timestamppb.New(p.now().Add(d))
	}
	if r.Valid() {
		_, err := p.api.PauseSystems(r.Ctx, req)
		r.SetError(err)
	}
	if !r.Valid() {
		return p.pausePage(r, req.Name).WithForm(r.Form), nil
	}
	return web.Redirect(returnPath(r), "Paused "+titleOf(r, req.Name)+"."), nil
}

func (p *pages) resume(r *web.Request) (web.Response, error) {
	name := r.Get("name")
	if name == "" {
		return nil, web.NotFoundf("the request names nothing to resume")
	}
	if _, err := p.api.ResumeSystems(r.Ctx, &adminv1.ResumeSystemsRequest{Name: name}); err != nil {
		return web.RedirectError(returnPath(r), err), nil
	}
	return web.Redirect(returnPath(r), "Resumed "+titleOf(r, name)+". The changes that were made meanwhile sync now."), nil
}
