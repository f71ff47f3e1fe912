package connections

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// formData describes the form of a connection, or only of its secret.
type formData struct {
	Fields
	Connector  *adminv1.ConnectorInfo
	Auth       *adminv1.ConnectorAuth
	Old        *adminv1.ConnectionInfo
	SecretOnly bool
	List       *adminv1.ListConnectionsResponse
	// Test is the test that kept the submitted form from being saved.
	Test        *adminv1.Problem
	RedirectURL string

	settings []*adminv1.ConnectorSetting
}

// FileOnly returns why the form cannot be used, or "".
func (d *formData) FileOnly() string {
	if d.SecretOnly {
		return ""
	}
	return cmp.Or(d.Old.GetFileOnly(), d.Connector.FileOnly)
}

// KeepsSecret reports whether the secret may be left empty to keep the stored one.
func (d *formData) KeepsSecret() bool {
	return !d.SecretOnly && d.Old.GetHasSecret() && d.Old.Settings["auth.method"] == d.Auth.Method
}

// FindAuth returns a connector's authentication method with a name, or else its first.
func FindAuth(c *adminv1.ConnectorInfo, method string) *adminv1.ConnectorAuth {
	return cmp.Or(lists.FindBy(c.Auth, (*adminv1.ConnectorAuth).GetMethod, method), c.Auth[0])
}

func (p *pages) newForm(r *web.Request, d *formData) error {
	resp, err := p.api.ListConnectors(r.Ctx, &adminv1.ListConnectorsRequest{})
	if err != nil {
		return err
	}
	if d.Connector = lists.FindBy(resp.Connectors, (*adminv1.ConnectorInfo).GetName, d.Old.Connector); d.Connector == nil {
		return web.NotFoundf("there is no kind of system named %q", d.Old.Connector)
	}
	method := d.Old.GetSettings()["auth.method"]
	if !d.SecretOnly {
		method = cmp.Or(r.Query("method"), method)
	}
	d.Auth = FindAuth(d.Connector, method)
	if !d.SecretOnly {
		d.settings = slices.Concat(d.Connector.Settings, d.Auth.Settings)
	}
	d.Add("", d.settings, d.Old.GetSettings())
	d.RedirectURL = RedirectURL(r)
	return nil
}

// change serves the form of a connection, and that of only its secret.
func (p *pages) change(r *web.Request) (web.Response, error) {
	secretOnly := strings.HasSuffix(r.Pattern, "/secret")
	found, err := p.find(r)
	if err != nil {
		return nil, err
	}
	d := &formData{Old: found.ConnectionInfo, List: found.List.ListConnectionsResponse, SecretOnly: secretOnly}
	if err := p.newForm(r, d); err != nil {
		return nil, err
	}
	title := "Edit " + web.Names(r.Ctx).Connection(found.Name)
	if secretOnly {
		title = "Replace the secret of " + web.Names(r.Ctx).Connection(found.Name)
	}
	form := r.Submitted()
	page := p.views.Page("form.html", title, d).WithForm(form)
	if !r.Posted || secretOnly && form.Required("secret") == "" {
		return page, nil
	}
	message, ok := p.save(r, d, form, &adminv1.SaveConnectionRequest{Name: found.Name, Revision: form.Get("revision")})
	if !ok {
		return page, nil
	}
	return web.Redirect(found.Path(), message), nil
}

// save completes and sends req. It returns the message for the next page, or else marks the form.
func (p *pages) save(r *web.Request, d *formData, form *web.Form, req *adminv1.SaveConnectionRequest) (message string, ok bool) {
	req.Secret, req.SkipTest = form.Values.Get("secret"), form.Get("skip_test") != ""
	form.Values.Del("secret")
	req.SameSystem = form.Get("same_system") == "true"
	if !d.SecretOnly {
		req.Settings = map[string]string{"auth.method": d.Auth.Method}
	}
	for _, s := range d.settings {
		req.Settings[s.Key] = form.Get(s.Key)
	}
	resp, err := p.api.SaveConnection(r.Ctx, req)
	form.SetError(err)
	for _, problem := range resp.GetProblems() {
		if problem.Path == "same_system" {
			form.Fail(problem.Path, problem.Message)
		} else {
			d.Mark(form, "", d.Auth, problem)
		}
	}
	message = "Saved the system " + web.Names(r.Ctx).Connection(req.Name) + "."
	switch test := resp.GetTest(); {
	case test.GetSeverity() == problem.Critical:
		d.Test = test
		d.Mark(form, "", d.Auth, test)
	case test != nil:
		message += " " + web.Sentence(test.Message)
	}
	return message, form.Valid()
}
