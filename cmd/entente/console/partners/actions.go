package partners

import (
	"fmt"
	"slices"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func (p *pages) rotate(r *web.Request, c current) (web.Response, error) {
	resp, err := p.api.RotatePactKeys(r.Ctx, &adminv1.RotatePactKeysRequest{Pact: c.Name})
	return c.done("Your changes are now encrypted with new keys."+uploadNote(resp.GetPact()), err)
}

// confirmation is the data of confirm.html, which asks before a step that cannot be undone.
type confirmation struct {
	Pact         current
	Consequences []string
	Button       string
}

const recordsStay = "The records in every system stay as they are, and each side keeps what it has received."

const webhooksEnd = "Entente deletes the webhooks that it has registered only for this sync. Delete those that you have created by hand."

func (p *pages) leave(r *web.Request, c current) (web.Response, error) {
	if c.Over() {
		return web.RedirectWith(pactPath(c.Name), web.ToneInfo, "You no longer take part in this sync."), nil
	}
	form := r.Submitted()
	if r.Posted {
		resp, err := p.api.LeavePact(r.Ctx, &adminv1.LeavePactRequest{Pact: c.Name, Reason: form.Get("reason")})
		if form.SetError(err); err == nil {
			return web.Redirect("/syncs", "You have left sync "+web.Names(r.Ctx).Sync(c.Name)+"."+uploadNote(resp.Pact)), nil
		}
	}
	data := confirmation{c, []string{"Syncing stops at once. No other member has to agree.", recordsStay, webhooksEnd}, "Leave the sync"}
	switch {
	case c.Active == nil:
		data.Consequences = []string{"Your invitations to this sync, or your acceptance, are withdrawn. Nothing has been shared."}
	case display.EndsWithout(c.PactInfo, 1):
		data.Consequences = append(data.Consequences, "The sync ends permanently. A new one with the same partners links the same records again.")
	default:
		data.Consequences = append(data.Consequences, "The other members continue with new keys. To return, you need a new invitation.")
	}
	data.Consequences = append(data.Consequences, display.Losses(r.Ctx, p.api, c.Name)...)
	return p.views.Page("confirm.html", "Leave "+web.Names(r.Ctx).Sync(c.Name)+"?", data).WithForm(form), nil
}

func (p *pages) remove(r *web.Request, c current) (web.Response, error) {
	site := r.Query("site")
	if err := c.checkChangeable(); err != nil {
		return nil, err
	}
	if site == c.Self.GetSite() || !slices.Contains(c.Active.GetMembers(), site) {
		return nil, web.NotFoundf("sync %s has no such partner", c.Name)
	}
	form := r.Submitted()
	if r.Posted && r.Query("version") != fmt.Sprint(c.Active.Number) { // the consequences depend on the members
		return web.RedirectWith(pactPath(c.Name), web.ToneWarn, "The sync has changed meanwhile, so "+site+" was not removed. Check it, and try again."), nil
	}
	if r.Posted {
		resp, err := p.api.RemoveFromPact(r.Ctx, &adminv1.RemoveFromPactRequest{Pact: c.Name, Sites: []string{site}, Reason: form.Get("reason")})
		if form.SetError(err); err == nil {
			return c.done(outcome(resp.Pact, resp.Proposal, "You have proposed the removal as version %d."), nil)
		}
	}
	data := confirmation{c, []string{"After its removal, " + site + " cannot read new changes.", recordsStay}, "Remove " + site}
	if display.EndsWithout(c.PactInfo, 1) {
		data.Consequences = append(append(data.Consequences, "Syncing stops at once, and the sync ends permanently."), display.Losses(r.Ctx, p.api, c.Name)...)
	} else {
		data.Consequences = append(data.Consequences, "The other remaining members must accept. Until then, "+site+" keeps syncing.")
	}
	return p.views.Page("confirm.html", "Remove "+site+" from "+web.Names(r.Ctx).Sync(c.Name)+"?", data).WithForm(form), nil
}
