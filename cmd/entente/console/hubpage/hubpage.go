// Package hubpage is the read-only page that a hub node serves to its operators. It shows no record
// data, which the hub's admin API does not have either.
//
// Within cmd/entente, it may import web.
package hubpage

import (
	"context"
	"embed"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// pageSize limits the lists of agents and of pacts.
const pageSize = 100

//go:embed *.html
var files embed.FS

// API is the part of a node's admin API that the page reads. The Client of package hub/admin
// implements it.
type API interface {
	GetHubStatus(context.Context, *adminv1.GetHubStatusRequest) (*adminv1.GetHubStatusResponse, error)
	Enrollments(context.Context) (*adminv1.ListEnrollmentsResponse, error)
	ListHubPacts(context.Context, *adminv1.ListHubPactsRequest) (*adminv1.ListHubPactsResponse, error)
}

// Register adds the page to site.
func Register(site *web.Site, api API) {
	views := site.Parse(files, nil)
	site.Handle("GET /{$}", func(r *web.Request) (web.Response, error) {
		v, err := load(r, api)
		if err != nil {
			return nil, err
		}
		return views.Page("hub.html", "Hub", v).Live(), nil
	})
}

func load(r *web.Request, api API) (*view, error) {
	status, err := api.GetHubStatus(r.Ctx, &adminv1.GetHubStatusRequest{})
	if err != nil {
		return nil, err
	}
	agents, err := api.Enrollments(r.Ctx)
	if err != nil {
		return nil, err
	}
	pacts, err := api.ListHubPacts(r.Ctx, &adminv1.ListHubPactsRequest{PageSize: pageSize, PageToken: r.Query("pacts")})
	if err != nil {
		return nil, err
	}
	v := &view{Hub: status.Hub, Problems: status.Problems, Pacts: pacts}
	v.addNodes(status.Nodes)
	v.addAgents(agents.Enrollments)
	v.mergeBackups()
	page := &adminv1.ListEnrollmentsRequest{PageSize: pageSize, PageToken: r.Query("agents")}
	v.Agents, v.NextAgents, err = adminrpc.Paginate(page, v.Agents, func(a agent) string { return a.Site + "/" + a.Agent })
	return v, err
}
