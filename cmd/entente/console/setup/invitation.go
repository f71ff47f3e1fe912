package setup

import (
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type invitationData struct {
	*adminv1.PreviewInvitationResponse
	Fields          []display.PactField
	Rules, Warnings []string
	YAML            string
}

// acceptInvitation is an invited partner's first step, which shows what is offered. The agent remembers the code.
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
	page := p.views.Page("invitation.html", "Invitation from "+inv.Inviter.GetSigner().GetSite(), d).WithForm(form)
	if !r.Posted {
		return page, nil
	}
	// The hash is that of the text that the user has seen.
	if hash := form.Required("hash"); hash != "" {
		_, err = p.api.AcceptInvitation(r.Ctx, &adminv1.AcceptInvitationRequest{Hash: hash})
	}
	if form.SetError(err); !form.Valid() {
		return page, nil
	}
	if s, err := display.FindSync(r.Ctx, p.api, inv.Pact); err == nil && len(s.Sides) > 0 {
		return web.Redirect(s.Path(), "You have accepted the invitation."), nil
	}
	return web.Redirect(web.URL("/setup/connect", "sync", inv.Pact, "theirs", inv.Template), ""), nil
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
