package partners

import (
	"embed"
	"html/template"
	"net/url"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

//go:embed *.html
var files embed.FS

type pages struct {
	api   *admin.API
	views *web.Templates
}

// Register adds the pages under /partners, and those for invitation codes, to site.
func Register(site *web.Site, api *admin.API) {
	p := &pages{api, site.Parse(files, template.FuncMap{
		"checkText":     func(s *adminv1.PartnerSummary) string { return admin.CheckText(s, site.Now()) },
		"unappliedText": func(s *adminv1.PartnerSummary) string { return admin.UnappliedText(s, site.Now()) },
		"pactPath":      pactPath, "typeName": typeName, "words": display.Words, "fields": strings.Fields,
		"describeState": display.DescribeState, "progress": display.Progress, "agentName": display.AgentName, "setupPath": setupPath,
		"ending": inboxtext.Ending,
	})}
	site.Handle("GET /partners/{pact}", p.withPact(p.show))
	site.Handle("GET /partners/{pact}/versions/{number}", p.withPact(p.showVersion))
	site.HandlePage("/partners/{pact}/proposals/{hash}", p.withPact(p.reviewProposal))
	site.Handle("POST /partners/{pact}/rotate", p.withPact(p.rotate))
	site.Handle("POST /partners/{pact}/invitations/{id}/cancel", p.withPact(p.cancelInvitation))
	site.HandleForm("/partners/{pact}/change", p.withPact(p.change))
	site.HandleForm("/partners/{pact}/remove", p.withPact(p.remove))
	site.HandleForm("/partners/{pact}/leave", p.withPact(p.leave))
	site.HandleForm("/syncs/{name}/invite", p.invite)
	site.HandleForm("/setup/code", p.paste)
}

// current is the pact that a request's path names.
type current struct {
	*adminv1.PactInfo
	Self *adminv1.PactAgent
}

func (p *pages) withPact(h func(*web.Request, current) (web.Response, error)) web.Handler {
	return func(r *web.Request) (web.Response, error) {
		resp, err := p.api.GetPact(r.Ctx, &adminv1.GetPactRequest{Pact: r.PathValue("pact")})
		if err != nil {
			return nil, err
		}
		return h(r, current{resp.Pact, resp.Self})
	}
}

// Changeable reports whether this site can sign a further version.
func (c current) Changeable() bool {
	return c.State == adminv1.PactState_PACT_STATE_ACTIVE || c.State == adminv1.PactState_PACT_STATE_WAITING_FOR_KEYS
}

// Over reports whether this site no longer takes part.
func (c current) Over() bool { return display.IsOver(c.PactInfo) }

// Internal reports whether this site is the only member that the pact has had.
func (c current) Internal() bool { return !c.Over() && len(c.Active.GetMembers()) == 1 }

// checkChangeable returns an error unless c is Changeable.
func (c current) checkChangeable() error {
	if c.Changeable() {
		return nil
	}
	return adminrpc.Refusedf("", "%s, so it cannot be changed", display.DescribeState(c.PactInfo))
}

// done returns to the pact's page with a message, or with err if that is not nil.
func (c current) done(message string, err error) (web.Response, error) {
	if err != nil {
		return web.RedirectError(pactPath(c.Name), err), nil
	}
	return web.Redirect(pactPath(c.Name), message), nil
}

// SyncPath returns the page of the pact's sync. One that is over may have none.
func (c current) SyncPath() string {
	if c.Over() {
		return "/syncs"
	}
	return display.SyncPath(c.Name)
}

func pactPath(name string) string { return "/partners/" + url.PathEscape(name) }

// setupPath returns the wizard's page that adds a system to a pact.
func setupPath(pact string) string { return web.URL("/setup", "sync", pact) }

// uploadNote continues a message about a change that the hub does not have yet.
func uploadNote(info *adminv1.PactInfo) string {
	if !info.GetUploadPending() {
		return ""
	}
	return " The sync server does not have this change yet; it is sent again automatically."
}
