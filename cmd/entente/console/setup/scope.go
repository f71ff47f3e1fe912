package setup

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/connections"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/pact"
)

// Names of the controls that are not scope settings. A setting's key has no hyphen.
const (
	fieldTyped  = "by-name"
	fieldObject = "with-object"
	fieldRecord = "with-record"
	fieldSystem = "with-system"
)

type scopeData struct {
	connections.Fields
	Connection *adminv1.ConnectionInfo
	Pact       *pact.Pact
	// ListError is why the choices for the first setting are missing.
	ListError string

	settings []*adminv1.ConnectorSetting
}

func (p *pages) newScopeForm(r *http.Request) (*scopeData, error) {
	ctx, name := r.Context(), r.URL.Query().Get("connection")
	list, err := p.api.ListConnections(ctx, &adminv1.ListConnectionsRequest{})
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(list.Connections, func(c *adminv1.ConnectionInfo) bool { return c.Name == name })
	if i < 0 {
		return nil, web.NotFoundf("there is no connection %q", name)
	}
	connector, err := connections.FindConnector(ctx, p.api, list.Connections[i].Connector)
	if err != nil {
		return nil, err
	}
	d := &scopeData{Connection: list.Connections[i], settings: connector.Scope}
	if d.Pact, err = p.terms(ctx, r.URL.Query().Get("pact")); err != nil {
		return nil, err
	}
	if d.Add(connector.Scope, nil); len(d.Basic) > 0 {
		resp, err := p.api.ListScopes(ctx, &adminv1.ListScopesRequest{Connection: name})
		if err != nil {
			d.ListError = web.ErrorText(err)
		}
		d.offer(resp.GetScopes())
	}
	if len(d.Pact.Related) > 0 {
		options := web.Options("=All that " + connector.Title + " has a ready mapping for, or else the first")
		for _, t := range d.Pact.RecordTypes() {
			options = append(options, web.Options(string(t.Name))...)
		}
		d.Basic = append(d.Basic, web.Field{Name: fieldRecord, Label: "Record types of the pact", Options: options})
	}
	if len(connector.Objects) > 1 {
		d.Advanced = append(d.Advanced, web.Field{
			Name: fieldObject, Label: "Kind of records in " + connector.Title, Options: web.Options(append([]string{"=Default"}, connector.Objects...)...),
			Help: "Only for a pact that has no ready mapping.",
		})
	}
	d.Advanced = append(d.Advanced, web.Field{Name: fieldSystem, Label: "Name of this system", Help: "How Entente refers to these records. The default is the connection's name."})
	return d, nil
}

// offer turns the first setting into a list. A value that is not listed can still be typed.
func (d *scopeData) offer(scopes []*adminv1.ScopeChoice) {
	if len(scopes) == 0 {
		return
	}
	first := &d.Basic[0]
	typed := web.Field{Name: fieldTyped, Label: "Another " + strings.ToLower(first.Label), Help: "Replaces the choice above. " + first.Help}
	if first.Name == "table" && len(d.Pact.Related) > 0 {
		typed.Help = "Replaces the choice above. In a database, list one table for each record type, and add child tables with a plus: customers,orders+order_lines."
	}
	first.Help, first.Options = "", web.Options("=Choose…")
	for _, s := range scopes {
		option := web.Option{Value: s.Value, Label: s.Value}
		if s.Title != s.Value {
			option.Label = s.Title + " (" + s.Value + ")"
		}
		first.Options = append(first.Options, option)
	}
	d.Advanced = slices.Insert(d.Advanced, 0, typed)
}

func (p *pages) scope(r *http.Request) (web.Response, error) {
	d, err := p.newScopeForm(r)
	if err != nil {
		return nil, err
	}
	page := p.views.Page("scope.html", "Choose what to sync", d)
	if r.Method != http.MethodPost {
		return page, nil
	}
	form := web.ReadForm(r)
	req := &adminv1.CreateSetupRequest{
		Connection: d.Connection.Name, Pact: string(d.Pact.Name), Scope: map[string]string{},
		Object: form.Get(fieldObject), Record: form.Get(fieldRecord), System: form.Get(fieldSystem),
	}
	controls := map[string]string{"record": fieldRecord, "system": fieldSystem}
	for i, s := range d.settings {
		controls[s.Key] = s.Key
		if i == 0 && form.Get(fieldTyped) != "" {
			controls[s.Key] = fieldTyped
		}
		req.Scope[s.Key] = form.Get(controls[s.Key])
	}
	resp, err := p.api.CreateSetup(r.Context(), req)
	form.SetError(err)
	for _, problem := range resp.GetProblems() {
		if name := cmp.Or(controls[problem.Key], problem.Key); d.Has(name) {
			form.Fail(name, problem.Message)
		} else {
			form.SetError(errors.New(problem.Message))
		}
	}
	if !form.Valid() {
		return page.WithForm(form), nil
	}
	return web.Redirect(fieldsStep(resp.Setup.Systems[0]), "Entente has drafted a mapping. Nothing syncs until you start it in the last step."), nil
}
