package setup

import (
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type systemsData struct {
	Pickers []*picker
	// Sync is the one that gets a further system, or nil.
	Sync       *display.Sync
	Unfinished []*display.Sync
}

// chooseSystems is the first screen. With the parameter sync, it continues that setup, or adds a system.
func (p *pages) chooseSystems(r *web.Request) (web.Response, error) {
	d := &systemsData{}
	all, err := display.ListSyncs(r.Ctx, p.api)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		if s.Name == r.Query("sync") || slices.ContainsFunc(s.Sides, func(side display.Side) bool { return side.Has(r.Query("system")) }) {
			d.Sync = s
		} else if s.Pending() {
			d.Unfinished = append(d.Unfinished, s)
		}
	}
	if d.Sync != nil && len(d.Sync.Sides) > 0 && d.Sync.Pending() {
		return web.Redirect(fieldsScreen(d.Sync, ""), ""), nil
	}
	c, err := display.LoadCatalog(r.Ctx, p.api)
	if err != nil {
		return nil, err
	}
	form := r.Submitted()
	if !r.Posted { // the user has come back from the next screen, or from a sign-in
		form.Values = url.Values{"a": {prefixUse + r.Query("a")}, "b": {prefixUse + r.Query("b")}, "partner": {r.Query("partner")}}
		if r.Query("partner") != "" {
			form.Values.Set("b", choicePartner)
		}
	}
	picked, title := applyPick(form), "Which systems should sync?"
	if d.Sync != nil {
		d.Pickers, d.Unfinished, title = []*picker{newPicker(r, c, form, "a", "Your system", false)}, nil, "Add a system to "+d.Sync.Title()
	} else {
		d.Pickers = []*picker{newPicker(r, c, form, "a", "First system", false), newPicker(r, c, form, "b", "Second system", true)}
	}
	for _, k := range d.Pickers {
		k.Focus = k.Name == picked
	}
	page := p.views.Page("systems.html", title, d).WithForm(form)
	if !r.Posted || picked != "" {
		return page, nil
	}
	var next []any
	if d.Sync != nil {
		next = append(next, "sync", d.Sync.Name)
	}
	for _, k := range d.Pickers {
		if k.IsPartner() {
			next = append(next, "partner", readPartner(form))
		} else if p.connect(r.Ctx, k, form) {
			next = append(next, k.Name, k.Connection.Name, k.Name+"."+fieldProject, form.Get(k.Name+"."+fieldProject))
		}
	}
	if !form.Valid() {
		return page, nil
	}
	return web.Redirect(web.URL("/setup/records", next...), ""), nil
}

// readPartner returns the site in the form's field "partner", which may be written as a company's name, or marks that.
func readPartner(form *web.Form) crdt.Site {
	site, err := crdt.ParseSite(strings.Join(strings.Fields(strings.ToLower(form.Required("partner"))), "-"))
	if err != nil {
		form.Fail("partner", "use the letters a to z, digits and hyphens, as in globex")
	}
	return site
}

type invitationData struct {
	*adminv1.PreviewInvitationResponse
	Fields          []display.PactField
	Rules, Warnings []string
	YAML            string
	// Picker is nil if the agent has a system for the pact already.
	Picker *picker
}

// acceptInvitation is an invited partner's first screen: what is offered, and its own system. The agent remembers the code.
func (p *pages) acceptInvitation(r *web.Request) (web.Response, error) {
	preview, err := p.api.PreviewInvitation(r.Ctx, &adminv1.PreviewInvitationRequest{})
	if adminrpc.CodeOf(err) == adminrpc.CodeNotFound {
		return web.Redirect("/setup/code", ""), nil
	} else if err != nil {
		return web.RedirectError("/setup/code", err), nil
	}
	d, err := p.describeInvitation(r, preview)
	if err != nil {
		return nil, err
	}
	inv := preview.Invitation
	form := r.Submitted()
	picked := applyPick(form)
	if s, err := display.FindSync(r.Ctx, p.api, inv.Pact); err != nil || len(s.Sides) == 0 {
		c, err := display.LoadCatalog(r.Ctx, p.api)
		if err != nil {
			return nil, err
		}
		d.Picker = newPicker(r, c, form, "a", "Your system", false)
		d.Picker.Focus = picked != ""
	}
	page := p.views.Page("invitation.html", "Invitation from "+inv.Inviter.GetSigner().GetSite(), d).WithForm(form)
	if !r.Posted || picked != "" || d.Picker != nil && !p.connect(r.Ctx, d.Picker, form) {
		return page, nil
	}
	// The hash is that of the text that the user has seen.
	if hash := form.Required("hash"); hash != "" {
		_, err = p.api.AcceptInvitation(r.Ctx, &adminv1.AcceptInvitationRequest{Hash: hash})
	}
	if form.SetError(err); !form.Valid() {
		return page, nil
	}
	if d.Picker == nil {
		return web.Redirect(display.SyncPath(inv.Pact), "You have accepted the invitation."), nil
	}
	project := d.Picker.Name + "." + fieldProject
	return web.Redirect(web.URL("/setup/records", "sync", inv.Pact, "a", d.Picker.Connection.Name, "invited", 1, "theirs", inv.Template, project, form.Get(project)), ""), nil
}

func (p *pages) describeInvitation(r *web.Request, preview *adminv1.PreviewInvitationResponse) (*invitationData, error) {
	inv := preview.Invitation
	terms, err := display.DecodePact(inv.Document)
	if err != nil {
		return nil, err
	}
	pacts, err := p.api.PactsWithHistories(r.Ctx)
	if err != nil {
		return nil, err
	}
	d := &invitationData{
		PreviewInvitationResponse: preview, Fields: display.PactFields(terms, crdt.Site(preview.Self.GetSite())), Rules: display.PactRules(terms),
		Warnings: display.NamesakeWarnings(pacts, inv.Agents, inv.Site), YAML: string(pactfile.Format(terms)),
	}
	if terms.Unencrypted {
		d.Warnings = append(d.Warnings, display.Unencrypted)
	}
	if len(terms.Members) > 2 {
		d.Warnings = append(d.Warnings, "all members get the shared records: "+display.Join(terms.Members))
	}
	if warning := display.OwnSiteWarning(inv); warning != "" {
		d.Warnings = append(d.Warnings, "installation "+warning)
	}
	if earlier := display.EarlierPacts(pacts, inv.Pact); len(earlier) > 0 {
		d.Warnings = append(d.Warnings, "if "+display.Join(earlier)+" had the same partner and system, its records sync again; a new installation on either side can duplicate records")
	}
	misfits, err := p.api.CheckPactBindings(r.Ctx, &adminv1.CheckPactBindingsRequest{Document: inv.Document})
	if err != nil {
		return nil, err
	}
	for _, m := range misfits.Misfits {
		d.Warnings = append(d.Warnings, web.Names(r.Ctx).System(m.System)+" stops syncing until you correct its fields: "+m.Findings[0].Message)
	}
	return d, nil
}
