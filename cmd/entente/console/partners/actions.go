package partners

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func (p *pages) rotate(r *http.Request, c current) (web.Response, error) {
	resp, err := p.api.RotatePactKeys(r.Context(), &adminv1.RotatePactKeysRequest{Pact: c.Name})
	return c.done("Your changes are now encrypted with new keys."+uploadNote(resp.GetPact()), err)
}

// confirmation is the data of confirm.html, which asks before a step that cannot be undone.
type confirmation struct {
	Pact         current
	Consequences []string
	Button       string
}

const recordsStay = "The records in every system stay as they are, and each site keeps what it has received."

// undelivered returns the consequence of stopping a pact for the edits that the hub does not have.
func (p *pages) undelivered(r *http.Request, c current) []string {
	status, err := p.api.Status(r.Context())
	if err != nil {
		return []string{"Edits that have not reached the hub will not be delivered. They cannot be counted now."}
	}
	if n := display.Outbox(status, c.Name); n > 0 {
		return []string{web.Count(n, "edit") + " of yours will not be delivered."}
	}
	return nil
}

const webhooksEnd = "The agent deletes the webhooks that it has registered only for this pact. Delete those that you have created by hand."

func (p *pages) leave(r *http.Request, c current) (web.Response, error) {
	if c.Over() {
		return web.RedirectWith(pactPath(c.Name), web.ToneInfo, "You no longer take part in this pact."), nil
	}
	form, posted := web.Submitted(r)
	if posted {
		resp, err := p.api.LeavePact(r.Context(), &adminv1.LeavePactRequest{Pact: c.Name, Reason: form.Get("reason")})
		if form.SetError(err); err == nil {
			return web.Redirect("/syncs", "You have left pact "+c.Name+"."+uploadNote(resp.Pact)), nil
		}
	}
	data := confirmation{c, []string{"Syncing stops at once. No other member has to agree.", recordsStay, webhooksEnd}, "Leave the pact"}
	switch {
	case c.Active == nil:
		data.Consequences = []string{"Your invitations to this pact, or your acceptance, are withdrawn. Nothing has been shared."}
	case display.EndsWithout(c.PactInfo, 1):
		data.Consequences = append(data.Consequences, "The pact ends permanently. A new pact does not inherit the links between the records.")
	default:
		data.Consequences = append(data.Consequences, "The other members continue with new keys. To return, you need a new invitation.")
	}
	data.Consequences = append(data.Consequences, p.undelivered(r, c)...)
	return p.views.Page("confirm.html", "Leave "+c.Name+"?", data).WithForm(form), nil
}

func (p *pages) remove(r *http.Request, c current) (web.Response, error) {
	site := r.URL.Query().Get("site")
	if err := c.checkChangeable(); err != nil {
		return nil, err
	}
	if site == c.Self.GetSite() || !slices.Contains(c.Active.GetMembers(), site) {
		return nil, web.NotFoundf("pact %s has no such partner", c.Name)
	}
	form, posted := web.Submitted(r)
	if posted && r.URL.Query().Get("version") != fmt.Sprint(c.Active.Number) { // the consequences depend on the members
		return web.RedirectWith(pactPath(c.Name), web.ToneWarn, "The pact has changed meanwhile, so "+site+" was not removed. Check it, and try again."), nil
	}
	if posted {
		resp, err := p.api.RemoveFromPact(r.Context(), &adminv1.RemoveFromPactRequest{Pact: c.Name, Sites: []string{site}, Reason: form.Get("reason")})
		if form.SetError(err); err == nil {
			return c.done(outcome(resp.Pact, resp.Proposal, "You have proposed the removal as version %d."), nil)
		}
	}
	data := confirmation{c, []string{"After its removal, " + site + " cannot read new changes.", recordsStay}, "Remove " + site}
	if display.EndsWithout(c.PactInfo, 1) {
		data.Consequences = append(append(data.Consequences, "Syncing stops at once, and the pact ends permanently."), p.undelivered(r, c)...)
	} else {
		data.Consequences = append(data.Consequences, "The other remaining members must accept. Until then, "+site+" keeps syncing.")
	}
	return p.views.Page("confirm.html", "Remove "+site+" from "+c.Name+"?", data).WithForm(form), nil
}
