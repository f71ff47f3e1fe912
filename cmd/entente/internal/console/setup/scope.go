package setup

import (
	"net/http"

	"github.com/entente-sync/entente/cmd/entente/internal/console/connections"
	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// Names of the controls that are not scope settings. A setting's key has no hyphen.
const (
	fieldObject = "with-object"
	fieldRecord = "with-record"
	fieldSystem = "with-system"
)

type scopeData struct {
	*connections.ScopeForm
	Pact *pact.Pact
}

func (p *pages) newScopeForm(r *http.Request) (*scopeData, error) {
	terms, err := p.terms(r.Context(), r.URL.Query().Get("pact"))
	if err != nil {
		return nil, err
	}
	form, err := connections.NewScopeForm(r.Context(), p.api, r.URL.Query().Get("connection"), len(terms.Related) > 0)
	if err != nil {
		return nil, err
	}
	d, connector := &scopeData{form, terms}, form.Connector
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

func (p *pages) scope(r *http.Request) (web.Response, error) {
	d, err := p.newScopeForm(r)
	if err != nil {
		return nil, err
	}
	page := p.views.Page("scope.html", "Choose what to sync", d)
	if r.Method != http.MethodPost {
		// The pact may have been drafted from a scope.
		if scope := connections.DecodeScope(r.URL.Query().Get("source")); len(scope) > 0 {
			form := d.Fill(scope)
			d.ReadColumns(r.Context(), form, d.Pact)
			return page.WithForm(form), nil
		}
		return page, nil
	}
	form := web.ReadForm(r)
	if !d.ReadColumns(r.Context(), form, d.Pact) {
		return page.WithForm(form), nil
	}
	resp, err := p.api.CreateSetup(r.Context(), &adminv1.CreateSetupRequest{
		Connection: d.Connection.Name, Pact: string(d.Pact.Name), Scope: d.Scope(form),
		Object: form.Get(fieldObject), Record: form.Get(fieldRecord), System: form.Get(fieldSystem),
	})
	form.SetError(err)
	d.Mark(form, resp.GetProblems(), map[string]string{"record": fieldRecord, "system": fieldSystem})
	if !form.Valid() {
		return page.WithForm(form), nil
	}
	return web.Redirect(fieldsStep(resp.Setup.Systems[0]), "Entente has drafted a mapping. Nothing syncs until you start it in the last step."), nil
}
