package records

import (
	"strings"

	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// pairsPage offers the links of a sync as a file, and asks for one. preview is nil until a file has been read.
func (p *pages) pairsPage(r *web.Request, preview *adminv1.LinkPairsResponse) (web.Response, error) {
	status, err := p.api.Status(r.Ctx)
	if err != nil {
		return nil, err
	}
	var systems []string
	for _, s := range status.Systems {
		if s.Pact == r.Get("pact") {
			systems = append(systems, s.System)
		}
	}
	if len(systems) == 0 {
		return nil, web.NotFoundf("there is no such sync, or it is not running")
	}
	return p.views.Page("pairs.html", "Export or import links", struct {
		Systems []web.Option
		Preview *adminv1.LinkPairsResponse
		Refused bool
	}{web.NamedOptions(systems, web.Names(r.Ctx).System), preview, preview.GetState() == adminv1.ChangeState_CHANGE_STATE_REFUSED}).WithForm(r.Form), nil
}

func (p *pages) exportPairs(r *web.Request) (web.Response, error) {
	system := r.Get("system")
	resp, err := p.api.ListPairs(r.Ctx, &adminv1.ListPairsRequest{System: system})
	if err != nil {
		return nil, err
	}
	return web.CSV("links-"+system+".csv", display.PairRows(resp.Pairs)), nil
}

// importPairs shows the form. A POST previews the pairs of an uploaded file, and links them if the form has the preview's hash.
func (p *pages) importPairs(r *web.Request) (web.Response, error) {
	if !r.Posted {
		return p.pairsPage(r, nil)
	}
	pairs, err := display.ParsePairs("the file", []byte(r.PostForm.Get("file")))
	if err != nil {
		r.Fail("file", err.Error())
		return p.pairsPage(r, nil)
	}
	resp, err := p.api.LinkPairs(r.Ctx, &adminv1.LinkPairsRequest{Pact: r.Get("pact"), System: r.Get("system"), Pairs: pairs, Hash: r.Get("hash")})
	switch r.SetError(err); {
	case resp.GetState() == adminv1.ChangeState_CHANGE_STATE_DONE:
		return web.Redirect("/syncs/"+r.Get("pact"), web.Sentence(pairsSummary(web.Names(r.Ctx), resp))), nil
	case resp.GetState() == adminv1.ChangeState_CHANGE_STATE_STALE:
		r.Reject("the records have changed since the preview, so nothing was linked; check it again")
	}
	return p.pairsPage(r, resp)
}

// pairsSummary is display.PairsSummary with the name of the system in place of its ID.
func pairsSummary(n *names.Names, resp *adminv1.LinkPairsResponse) string {
	return n.System(resp.System) + strings.TrimPrefix(display.PairsSummary(resp), resp.System)
}
