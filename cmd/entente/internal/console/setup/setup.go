// Package setup serves the console's setup wizard, except for the connection's form (package
// connections), the partner (package partners) and the fields (package mapping). Each step saves its
// result in the agent, so the wizard can be left and resumed at any point.
package setup

import (
	"context"
	"embed"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/internal/console/connections"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	"github.com/entente-sync/entente/crdt/pact"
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
		"nextStep": connections.NextStep, "fieldsStep": fieldsStep, "columns": columns, "notification": admin.NotificationText,
		"initial": func(title string) string { return strings.ToUpper(string([]rune(title + " ")[0])) },
	})}
	site.Handle("GET /setup", p.index)
	site.Handle("GET /setup/scope", p.ifWritable(p.scope))
	site.Handle("POST /setup/scope", p.scope)
	site.Handle("GET /setup/preview", p.preview)
	site.Handle("POST /setup/dry-run", p.startDryRun)
	site.Handle("GET /setup/dry-run", p.dryRun)
	site.Handle("GET /setup/start", p.ifWritable(p.start))
	site.Handle("POST /setup/start", p.start)
	site.Handle("POST /setup/discard", p.discard)
}

func fieldsStep(system string) string { return "/mappings/" + url.PathEscape(system) + "?setup=1" }

func previewStep(system string) string { return web.URL("/setup/preview", "system", system) }

func (p *pages) index(r *http.Request) (web.Response, error) {
	var data struct {
		*adminv1.ListConnectionsResponse
		*adminv1.ListConnectorsResponse
		*adminv1.ListSetupsResponse
	}
	var err error
	if data.ListConnectionsResponse, err = p.api.ListConnections(r.Context(), &adminv1.ListConnectionsRequest{}); err != nil {
		return nil, err
	}
	if data.ListConnectorsResponse, err = p.api.ListConnectors(r.Context(), &adminv1.ListConnectorsRequest{}); err != nil {
		return nil, err
	}
	if data.ListSetupsResponse, err = p.api.ListSetups(r.Context(), &adminv1.ListSetupsRequest{}); err != nil {
		return nil, err
	}
	return p.views.Page("index.html", "Set up a sync", data), nil
}

// ifWritable returns a handler that shows a step's form only if the agent could save it. Otherwise it
// leads to the first step, which has the reason.
func (p *pages) ifWritable(step func(*http.Request) (web.Response, error)) func(*http.Request) (web.Response, error) {
	return func(r *http.Request) (web.Response, error) {
		list, err := p.api.ListConnections(r.Context(), &adminv1.ListConnectionsRequest{})
		if err != nil {
			return nil, err
		}
		if list.ReadOnly || list.HasStandby {
			return web.Redirect("/setup", ""), nil
		}
		return step(r)
	}
}

func (p *pages) discard(r *http.Request) (web.Response, error) {
	system := r.PostFormValue("system")
	if _, err := p.api.DiscardSetup(r.Context(), &adminv1.DiscardSetupRequest{System: system}); err != nil {
		return web.RedirectError("/setup", err), nil
	}
	return web.Redirect("/setup", "Discarded the setup of "+system+". Its connection and its pact remain."), nil
}

// terms returns the active version of a pact, or else one that is proposed or offered.
func (p *pages) terms(ctx context.Context, name string) (*pact.Pact, error) {
	resp, err := p.api.GetPact(ctx, &adminv1.GetPactRequest{Pact: name})
	if err != nil {
		return nil, err
	}
	documents := [][]byte{resp.Pact.GetActive().GetDocument()}
	for _, proposal := range slices.Backward(resp.Pact.Proposals) {
		documents = append(documents, proposal.Document)
	}
	for _, invitation := range slices.Backward(resp.Pact.Invitations) {
		documents = append(documents, invitation.Document)
	}
	for _, document := range documents {
		if terms, err := pact.Decode(document); err == nil {
			return terms, nil
		}
	}
	return nil, web.NotFoundf("the invitation to pact %s has expired or was canceled", name)
}
