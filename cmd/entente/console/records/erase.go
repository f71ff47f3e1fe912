package records

import (
	"net/http"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const maxErasuresShown = 200

// findPerson takes the address only from a POST, so that it is in no URL, proxy log or browser history.
func (p *pages) findPerson(r *http.Request) (web.Response, error) {
	var data struct {
		Found *adminv1.FindPersonResponse
		More  int
	}
	form := web.ReadForm(r)
	if r.Method == http.MethodPost && form.Required("email") != "" {
		var err error
		data.Found, err = p.api.FindPerson(r.Context(), &adminv1.FindPersonRequest{Email: form.Get("email"), SkipSystems: form.Get("skip") != ""})
		form.SetError(err)
		if data.More = max(0, len(data.Found.GetRecords())-display.MaxErasures); data.More > 0 {
			data.Found.Records = data.Found.Records[:display.MaxErasures]
		}
	}
	return p.views.Page("person.html", "Erase a person’s records", data).WithForm(form), nil
}

// erase shows the plan for the records, each given as PACT/ID, or carries out the plan with the given hash.
func (p *pages) erase(r *http.Request) (web.Response, error) {
	form := web.ReadForm(r)
	req := &adminv1.EraseRecordsRequest{DeleteLocal: form.Get("local") == "delete"}
	for _, name := range form.Values["records"] {
		pact, record, _ := strings.Cut(name, "/")
		req.Records = append(req.Records, &adminv1.RecordName{Pact: pact, Record: record})
	}
	if len(req.Records) == 0 {
		return web.RedirectWith("/records/person", web.ToneInfo, "No record was selected, so nothing was erased."), nil
	}
	if err := display.CheckErasureReason(form.Get("reason")); err != nil {
		form.Fail("reason", web.Sentence(err.Error()))
	} else {
		req.Hash, req.Reason = form.Get("hash"), form.Get("reason")
	}
	resp, err := p.api.EraseRecords(r.Context(), req)
	if err != nil {
		return web.RedirectError("/records/erasures", err), nil
	}
	if resp.State == adminv1.ChangeState_CHANGE_STATE_DONE {
		return web.Redirect("/records/erasures", "The erasure of "+web.Count(len(resp.Records), "record")+" has started."), nil
	}
	data := struct {
		*adminv1.EraseRecordsResponse
		Request *adminv1.EraseRecordsRequest
		Effect  string
		Stale   bool
	}{resp, req, display.ErasureEffect, resp.State == adminv1.ChangeState_CHANGE_STATE_STALE}
	return p.views.Page("erase.html", "Erase "+web.Count(len(resp.Records), "record")+"?", data).WithForm(form), nil
}

func (p *pages) erasures(r *http.Request) (web.Response, error) {
	resp, err := p.api.ListErasures(r.Context(), &adminv1.ListErasuresRequest{Incomplete: web.ReadForm(r).Get("incomplete") != "", Limit: maxErasuresShown})
	if err != nil {
		return nil, err
	}
	return p.views.Page("erasures.html", "Erasures", resp).Live(), nil
}
