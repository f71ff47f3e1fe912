package records

import (
	"strings"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const maxErasuresShown = 200

// findPerson takes the address only from a POST, so that it is in no URL, proxy log or browser history.
func (p *pages) findPerson(r *web.Request) (web.Response, error) {
	var data struct {
		Found *adminv1.FindPersonResponse
		More  int
	}
	if r.Posted && r.Required("email") != "" {
		var err error
		data.Found, err = p.api.FindPerson(r.Ctx, &adminv1.FindPersonRequest{Email: r.Get("email"), SkipSystems: r.Get("skip") != ""})
		r.SetError(err)
		if data.More = max(0, len(data.Found.GetRecords())-display.MaxErasures); data.More > 0 {
			data.Found.Records = data.Found.Records[:display.MaxErasures]
		}
	}
	return p.views.Page("person.html", "Erase a person’s records", data).WithForm(r.Form), nil
}

// erasureData is the data of erase.html.
type erasureData struct {
	*adminv1.EraseRecordsResponse
	Request *adminv1.EraseRecordsRequest
	Effect  string
	Stale   bool
	// Address is removed from Traces. It is empty if only records are erased.
	Address string
	Traces  []*adminv1.AddressTrace
}

// noRecordsHash confirms an erasure that has only an address.
const noRecordsHash = "none"

// erase shows the plan for the records, each given as PACT/ID, and for an address. With the plan's hash, it carries out the plan.
func (p *pages) erase(r *web.Request) (web.Response, error) {
	req := &adminv1.EraseRecordsRequest{DeleteLocal: r.Get("local") == "delete"}
	for _, name := range r.Values["records"] {
		pact, record, _ := strings.Cut(name, "/")
		req.Records = append(req.Records, &adminv1.RecordName{Pact: pact, Record: record})
	}
	d := erasureData{Request: req, Effect: display.ErasureEffect, Address: r.Get("address")}
	if len(req.Records) == 0 && d.Address == "" {
		return web.RedirectWith("/records/person", web.ToneInfo, "No record was selected, so nothing was erased."), nil
	}
	if err := display.CheckErasureReason(r.Get("reason")); err != nil {
		r.Fail("reason", web.Sentence(err.Error()))
	} else {
		req.Hash, req.Reason = r.Get("hash"), r.Get("reason")
	}
	title, confirmed := "Remove the address?", req.Hash == noRecordsHash
	d.EraseRecordsResponse = &adminv1.EraseRecordsResponse{Hash: noRecordsHash}
	if len(req.Records) > 0 {
		resp, err := p.api.EraseRecords(r.Ctx, req)
		if err != nil {
			return web.RedirectError("/records/erasures", err), nil
		}
		d.EraseRecordsResponse, d.Stale = resp, resp.State == adminv1.ChangeState_CHANGE_STATE_STALE
		title, confirmed = "Erase "+web.Count(len(resp.Records), "record")+"?", resp.State == adminv1.ChangeState_CHANGE_STATE_DONE
	}
	if d.Address != "" {
		resp, err := p.api.EraseAddress(r.Ctx, &adminv1.EraseAddressRequest{Email: d.Address, Confirm: confirmed, Reason: req.Reason})
		if err != nil {
			return web.RedirectError("/records/person", err), nil
		}
		d.Traces = resp.Traces
	}
	switch {
	case !confirmed:
		return p.views.Page("erase.html", title, d).WithForm(r.Form), nil
	case len(d.Records) == 0:
		return web.Redirect("/records/person", "The address was removed."), nil
	}
	return web.Redirect("/records/erasures", "The erasure of "+web.Count(len(d.Records), "record")+" has started."), nil
}

func (p *pages) erasures(r *web.Request) (web.Response, error) {
	resp, err := p.api.ListErasures(r.Ctx, &adminv1.ListErasuresRequest{Incomplete: r.Get("incomplete") != "", Limit: maxErasuresShown})
	if err != nil {
		return nil, err
	}
	return p.views.Page("erasures.html", "Erasures", resp).Live(), nil
}
