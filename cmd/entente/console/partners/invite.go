package partners

import (
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func (p *pages) cancelInvitation(r *web.Request, c current) (web.Response, error) {
	resp, err := p.api.CancelInvitation(r.Ctx, &adminv1.CancelInvitationRequest{Pact: c.Name, Id: r.PathValue("id")})
	if err != nil || resp.Invitation == nil { // a notice was dismissed
		return c.done("", err)
	}
	message := "The invitation of " + resp.Invitation.Site + " is canceled, and its code no longer works."
	after, err := p.api.GetPact(r.Ctx, &adminv1.GetPactRequest{Pact: c.Name})
	if err != nil { // the pact consisted only of the invitation
		return web.Redirect("/syncs", message), nil
	}
	warning, err := display.CheckCanceled(after.Pact, resp.Invitation)
	if warning != "" {
		return web.RedirectWith(pactPath(c.Name), web.ToneWarn, message+" "+web.Sentence(warning)), nil
	}
	return c.done(message, err)
}
