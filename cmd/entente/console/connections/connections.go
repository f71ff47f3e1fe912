// Package connections serves the console's pages about accounts on business systems: their health, and
// the form that changes one.
//
// Within cmd/entente, it may import web.
package connections

import (
	"context"
	"embed"
	"net"
	"net/http"
	"net/url"
	"slices"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

//go:embed *.html
var files embed.FS

// callbackPath is where a vendor sends the browser after an OAuth login.
const callbackPath = "/oauth/callback"

type pages struct {
	api   *admin.API
	views *web.Templates
}

// Register adds the pages to a site.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api: api, views: site.Parse(files, nil)}
	site.Handle("GET /connections", p.list)
	site.Handle("GET /connections/{name}", p.show)
	site.Handle("POST /connections/{name}/test", p.test)
	site.Handle("POST /connections/{name}/remove", p.remove)
	site.Handle("POST /connections/{name}/login", p.beginLogin)
	site.Handle("GET "+callbackPath, p.finishLogin)
	site.HandlePage("/connections/{name}/edit", p.change)
	site.HandlePage("/connections/{name}/secret", p.change)
}

// connection is a connection with its health.
type connection struct {
	*adminv1.ConnectionInfo
	Status *adminv1.ConnectionStatus
	Tone   web.Tone
	// State is a few words, Advice the next step, and Failure the system's last error. The last two may be empty.
	State, Advice string
	Failure       *adminv1.CallFailure
}

// Path returns the address of the connection's page.
func (c connection) Path() string { return pathOf(c.Name) }

// Address returns the system's address.
func (c connection) Address() string { return c.Settings["url"] }

func pathOf(name string) string { return "/connections/" + url.PathEscape(name) }

func assess(info *adminv1.ConnectionInfo, title string, status *adminv1.AgentStatus) connection {
	c := connection{ConnectionInfo: info, Tone: web.ToneWait, State: "Not syncing yet"}
	c.Status = lists.FindBy(status.Connections, (*adminv1.ConnectionStatus).GetConnection, info.Name)
	if len(info.Systems) == 0 {
		c.State = "Not used yet"
	}
	for _, s := range status.Systems {
		switch {
		case s.Connection != info.Name:
		case !s.Up:
			c.Tone, c.State, c.Failure = web.ToneBad, "Unreachable", s.LastFailure
			c.Advice = "Entente keeps trying, and no change is lost. Check that " + title + " is running and that the address is correct."
		case c.Tone == web.ToneWait && s.LastPoll != nil:
			c.Tone, c.State = web.ToneOK, "Connected"
		}
	}
	switch failure := c.Status.GetAuthFailure(); {
	case failure.GetCode() == admin.CodeOtherTenant:
		c.Tone, c.State, c.Failure = web.ToneBad, "Another account", failure
		c.Advice = "Nothing syncs with " + title + ". " + web.Sentence(failure.Message)
	case info.UsesLogin && (!info.HasLogin || failure != nil):
		c.Tone, c.State, c.Failure = web.ToneBad, "Sign-in needed", failure
		c.Advice = "Nothing syncs with " + title + " until an administrator signs in."
	case failure != nil:
		c.Tone, c.State, c.Failure = web.ToneBad, "Credentials rejected", failure
		c.Advice = "Nothing syncs with " + title + " until you replace the password or token. No change is lost."
	}
	return c
}

type listData struct {
	*adminv1.ListConnectionsResponse
	All []connection
}

func (p *pages) load(ctx context.Context) (listData, error) {
	resp, err := p.api.ListConnections(ctx, &adminv1.ListConnectionsRequest{})
	if err != nil {
		return listData{}, err
	}
	status, err := p.api.Status(ctx)
	if err != nil {
		return listData{}, err
	}
	data := listData{ListConnectionsResponse: resp}
	for _, info := range resp.Connections {
		data.All = append(data.All, assess(info, web.Names(ctx).Connection(info.Name), status))
	}
	return data, nil
}

func (p *pages) list(r *web.Request) (web.Response, error) {
	data, err := p.load(r.Ctx)
	if err != nil {
		return nil, err
	}
	return p.views.Page("list.html", "Systems", data).Live(), nil
}

type showData struct {
	connection
	List        listData
	Test        *adminv1.Problem
	RedirectURL string
}

func (p *pages) find(r *web.Request) (showData, error) {
	list, err := p.load(r.Ctx)
	if err != nil {
		return showData{}, err
	}
	i := slices.IndexFunc(list.All, func(c connection) bool { return c.Name == r.PathValue("name") })
	if i < 0 {
		return showData{}, web.NotFoundf("there is no system %q", r.PathValue("name"))
	}
	return showData{connection: list.All[i], List: list, RedirectURL: RedirectURL(r)}, nil
}

func (p *pages) show(r *web.Request) (web.Response, error) {
	data, err := p.find(r)
	if err != nil {
		return nil, err
	}
	return p.views.Page("show.html", web.Names(r.Ctx).Connection(data.Name), data).Live(), nil
}

func (p *pages) test(r *web.Request) (web.Response, error) {
	data, err := p.find(r)
	if err != nil {
		return nil, err
	}
	resp, err := p.api.TestConnection(r.Ctx, &adminv1.TestConnectionRequest{Name: data.Name})
	if err != nil {
		return web.RedirectError(data.Path(), err), nil
	}
	data.Test = resp.Test
	return p.views.Page("show.html", web.Names(r.Ctx).Connection(data.Name), data), nil
}

func (p *pages) remove(r *web.Request) (web.Response, error) {
	name := r.PathValue("name")
	title := web.Names(r.Ctx).Connection(name)
	if _, err := p.api.RemoveConnection(r.Ctx, &adminv1.RemoveConnectionRequest{Name: name, Revision: r.PostFormValue("revision")}); err != nil {
		return web.RedirectError(pathOf(name), err), nil
	}
	return web.Redirect("/connections", "Removed the system "+title+"."), nil
}

// RedirectURL returns the address to register for an OAuth client. A console that is not on the
// loopback interface is reached with TLS, which a proxy may have terminated.
func RedirectURL(r *web.Request) string {
	u := url.URL{Scheme: "https", Host: r.Host, Path: callbackPath}
	if host := u.Hostname(); r.TLS == nil && (host == "localhost" || net.ParseIP(host).IsLoopback()) {
		u.Scheme = "http"
	}
	return u.String()
}

func (p *pages) beginLogin(r *web.Request) (web.Response, error) {
	name := r.PathValue("name")
	resp, err := p.api.BeginConnectionLogin(r.Ctx, &adminv1.BeginConnectionLoginRequest{Name: name, RedirectUrl: RedirectURL(r)})
	if err != nil {
		return web.RedirectError(pathOf(name), err), nil
	}
	return http.RedirectHandler(resp.Url, http.StatusSeeOther), nil
}

// finishLogin has a side effect although its method is GET, and any site can cause the request. That is
// safe because the query must have the secret state of a login that the same user has begun.
func (p *pages) finishLogin(r *web.Request) (web.Response, error) {
	resp, err := p.api.FinishConnectionLogin(r.Ctx, &adminv1.FinishConnectionLoginRequest{Query: r.URL.Query().Encode()})
	if err != nil {
		return web.RedirectError("/connections", err), nil
	}
	return web.Redirect(pathOf(resp.Name), "You are signed in, and Entente now uses this account."), nil
}
