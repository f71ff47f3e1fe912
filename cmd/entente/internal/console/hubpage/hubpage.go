// Package hubpage is the read-only page that a hub node serves to its operators. It shows no record
// data, which the hub's admin API does not have either.
package hubpage

import (
	"context"
	"embed"
	"net/http"
	"sync"
	"time"

	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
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
	Members(context.Context) (*adminv1.ListMembersResponse, error)
	GetNodeStatus(context.Context, *adminv1.GetNodeStatusRequest) (*adminv1.GetNodeStatusResponse, error)
	Enrollments(context.Context) (*adminv1.ListEnrollmentsResponse, error)
	ListHubPacts(context.Context, *adminv1.ListHubPactsRequest) (*adminv1.ListHubPactsResponse, error)
}

// Register adds the page to site.
func Register(site *web.Site, api API) {
	views := site.Parse(files, nil)
	site.Handle("GET /{$}", func(r *http.Request) (web.Response, error) {
		v, err := load(r, api, site.Now())
		if err != nil {
			return nil, err
		}
		return views.Page("hub.html", "Hub", v).Live(), nil
	})
}

func load(r *http.Request, api API, now time.Time) (*view, error) {
	ctx, query := r.Context(), r.URL.Query()
	members, err := api.Members(ctx)
	if err != nil {
		return nil, err
	}
	agents, err := api.Enrollments(ctx)
	if err != nil {
		return nil, err
	}
	pacts, err := api.ListHubPacts(ctx, &adminv1.ListHubPactsRequest{PageSize: pageSize, PageToken: query.Get("pacts")})
	if err != nil {
		return nil, err
	}
	v := &view{now: now, Hub: members, Pacts: pacts, Nodes: make([]node, len(members.Members))}
	var calls sync.WaitGroup
	for i, m := range members.Members {
		v.Nodes[i].Member = m
		if m.Alive != nil && !*m.Alive {
			continue // the call would only time out
		}
		calls.Go(func() {
			resp, _ := api.GetNodeStatus(ctx, &adminv1.GetNodeStatusRequest{Node: m.Name}) // shown as not responding
			v.Nodes[i].Status = resp.GetStatus()
		})
	}
	calls.Wait()
	v.addAgents(agents.Enrollments)
	v.mergeBackups()
	v.addProblems()
	page := &adminv1.ListEnrollmentsRequest{PageSize: pageSize, PageToken: query.Get("agents")}
	v.Agents, v.NextAgents, err = adminrpc.Paginate(page, v.Agents, func(a agent) string { return a.Site + "/" + a.Agent })
	return v, err
}
