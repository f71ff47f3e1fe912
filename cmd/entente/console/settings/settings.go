// Package settings has the console's pages for the settings of the whole site, and for its recovery file.
//
// Within cmd/entente, it may import connections and web.
package settings

import (
	"embed"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/connections"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

//go:embed *.html
var files embed.FS

type pages struct {
	api   *admin.API
	views *web.Templates
}

// Register adds /settings to site.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api, site.Parse(files, nil)}
	site.Handle("GET /settings", p.list)
	site.HandlePage("/settings/{name}", p.edit)
	site.Handle("POST /settings/recovery-file", p.takeRecoveryFile)
}

func (p *pages) list(r *web.Request) (web.Response, error) {
	if !r.Admin { // a viewer gets only the audit log
		return p.views.Page("list.html", "Settings", &adminv1.GetSettingsResponse{}), nil
	}
	all, err := p.api.GetSettings(r.Ctx, &adminv1.GetSettingsRequest{})
	if err != nil {
		return nil, err
	}
	return p.views.Page("list.html", "Settings", all), nil
}

// sectionData is the data of section.html.
type sectionData struct {
	*adminv1.SettingsSection
	connections.Fields
	Hub *adminv1.OwnHub // may be nil
}

func (p *pages) edit(r *web.Request) (web.Response, error) {
	all, err := p.api.GetSettings(r.Ctx, &adminv1.GetSettingsRequest{})
	if err != nil {
		return nil, err
	}
	section := lists.FindBy(all.Sections, (*adminv1.SettingsSection).GetName, r.PathValue("name"))
	if section == nil {
		return nil, web.NotFoundf("there are no such settings")
	}
	data := sectionData{SettingsSection: section, Hub: all.Hub}
	data.Add("", data.Settings, data.Values)
	page := p.views.Page("section.html", data.Title, data)
	if !r.Posted {
		return page, nil
	}
	req := &adminv1.UpdateSettingsRequest{Section: data.Name, Revision: r.Get("revision"), Values: map[string]string{}, Remove: r.Values.Has("remove")}
	for _, setting := range data.Settings {
		req.Values[setting.Key] = r.Get(setting.Key)
	}
	resp, err := p.api.UpdateSettings(r.Ctx, req)
	r.SetError(err)
	for _, rejected := range resp.GetProblems() {
		if rejected.Path == "" {
			r.Reject(rejected.Message)
		} else {
			r.Fail(rejected.Path, rejected.Message)
		}
	}
	if !r.Valid() {
		return page.WithForm(r.Form), nil
	}
	result := web.Banner{Tone: web.ToneOK, Text: "Saved.", Link: "/settings"}
	if resp.Test != nil {
		result.Text += " " + web.Sentence(resp.Test.Message)
	}
	if resp.Test.GetSeverity() >= problem.Warning {
		result.Tone, result.Link = web.ToneWarn, r.URL.Path
	}
	if resp.GeneratedSecret != "" {
		return p.views.Page("secret.html", data.Title, map[string]any{"Result": result, "Secret": resp.GeneratedSecret, "Help": data.Help}), nil
	}
	return web.RedirectWith(result.Link, result.Tone, result.Text), nil
}

func (p *pages) takeRecoveryFile(r *web.Request) (web.Response, error) {
	remove := r.PostForm.Has("remove")
	file, err := p.api.TakeRecoveryFile(r.Ctx, &adminv1.TakeRecoveryFileRequest{Remove: remove})
	if err != nil {
		return web.RedirectError("/settings", err), nil
	}
	if remove {
		return web.Redirect("/settings", "The recovery file is no longer on this machine."), nil
	}
	return web.Download(file.Name, "text/plain; charset=utf-8", file.Content), nil
}
