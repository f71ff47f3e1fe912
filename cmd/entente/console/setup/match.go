package setup

import (
	"cmp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/connectors/csv/sheet"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// matchData is the data of match.html.
type matchData struct {
	Sync  *display.Sync
	Terms *pact.Pact
	// Preview is nil for a sync that has been started.
	Preview *adminv1.Proposal
	// AwaitsPartner means that the partner has shared no records to match with.
	AwaitsPartner bool

	// Fields and Suggested are for the question how the two sides belong together.
	Fields    []web.Option
	Suggested *adminv1.PairField

	// File is the text of the uploaded list, which the page passes on to the next request.
	File string
	// Pairs is the answer, whose results are divided into Matched and Problems.
	Pairs             *adminv1.LinkPairsResponse
	Matched, Problems []*adminv1.LinkPairResult
}

// Total returns the number of a side's records that the page accounts for.
func (*matchData) Total(side *adminv1.PairedSide) uint32 {
	return side.Paired + side.Unpaired + side.Excluded
}

// Column names the column of the list that has a side's records.
func (*matchData) Column(side *adminv1.PairedSide) string {
	return admin.PairColumn(side.Column, side.ColumnHeader)
}

// match links the records that another tool has synced, and then starts the sync unless it runs. The links are stored
// first, so a crash in between leaves a sync that has not been started.
func (p *pages) match(r *web.Request) (web.Response, error) {
	s, err := display.FindSync(r.Ctx, p.api, r.Query("sync"))
	if err != nil {
		return nil, err
	}
	version := s.Pact.Active
	if version == nil && len(s.Pact.Proposals) > 0 {
		version = s.Pact.Proposals[0]
	}
	if len(s.Sides) == 0 || version == nil {
		return web.Redirect(s.Path(), ""), nil
	}
	if s.IsDraft() { // the preview's button makes it a sync that can link records
		return web.Redirect(s.FieldsPath(r.Query("partner")), ""), nil
	}
	d, form := &matchData{Sync: s}, r.Submitted()
	if d.Terms, err = display.Terms(version); err != nil {
		return nil, err
	}
	page := p.views.Page("match.html", "Match existing records", d).WithForm(form)
	if !r.Admin {
		return page, nil
	}
	if s.Pending() { // only the start needs a sample
		if d.Preview, err = p.api.ProposeChange(r.Ctx, &adminv1.SyncChange{Pact: s.Name, Sample: form.Get("revision") != ""}); err != nil {
			return nil, err
		}
	}
	d.AwaitsPartner = len(s.Sides) == 1 && len(s.Pact.Active.GetMembers()) < 2
	if len(d.Terms.Key) == 0 && !d.AwaitsPartner {
		p.linkPairs(r, form, d)
	}
	start := &adminv1.Start{Existing: true}
	switch {
	case d.Pairs.GetState() == adminv1.ChangeState_CHANGE_STATE_DONE && d.Preview == nil:
		return web.Redirect(s.Path(), "Linked "+web.Count(d.Pairs.Local.Paired, "pair")+"."), nil
	case d.Pairs.GetState() == adminv1.ChangeState_CHANGE_STATE_DONE:
		start = &adminv1.Start{Distinct: true, Existing: form.Get("later") == "" || display.IsUntimed(d.Preview)}
	case form.Get("unmatched") == "" || d.Preview == nil || len(d.Terms.Key) == 0 && !d.AwaitsPartner:
		return page, nil
	case len(d.Preview.Load.GetShortages()) > 0:
		form.Reject("the tables do not fit, so nothing was started; go back to see what they need")
		return page, nil
	}
	applied, err := display.StartSync(r.Ctx, p.api, d.Preview, form.Get("revision"), start)
	if err != nil {
		form.SetError(err)
		return page, nil
	}
	return p.started(r, s, applied), nil
}

// linkPairs sets d.Pairs if the form has a file or a field, and otherwise d.Fields. It links the pairs if the form also has
// their hash. Failures are shown in the form.
func (p *pages) linkPairs(r *web.Request, form *web.Form, d *matchData) {
	mappings := d.Sync.Sides[0].Mappings
	first := cmp.Or(lists.FindBy(mappings, (*adminv1.Mapping).GetRecordType, string(d.Terms.Record)), mappings[0])
	req := &adminv1.LinkPairsRequest{Pact: d.Sync.Name, System: first.System, Partial: true, Hash: form.Get("hash")}
	if system, field, ok := strings.Cut(form.Get("field"), ":"); ok {
		req.System, req.Field = system, field
	} else if form.Values.Has("field") {
		form.Fail("field", "choose a field")
	} else if form.Values.Has("file") {
		var err error
		if req.Pairs, err = display.ParsePairs("the file", form.File("file")); err != nil {
			form.Fail("file", err.Error())
		}
		d.File = sheet.Text(form.File("file"))
	}
	resp, err := p.api.LinkPairs(r.Ctx, req)
	switch code := adminrpc.CodeOf(err); {
	case code == "link.no_numbers":
		d.AwaitsPartner = true
	case code == adminrpc.CodeBusy:
		form.Reject("some records are still on their way here; reload this page in a moment")
	case err != nil:
		form.SetError(err)
	case req.Field == "" && req.Pairs == nil:
		for _, f := range resp.Fields {
			d.Fields = append(d.Fields, web.Option{Value: f.System + ":" + f.Name, Label: d.Sync.Names.System(f.System) + ": " + f.Label})
			if f.Mentions > d.Suggested.GetMentions() {
				d.Suggested = f
			}
		}
		slices.SortFunc(d.Fields, func(a, b web.Option) int { return cmp.Compare(a.Label, b.Label) })
		d.Fields = slices.Insert(d.Fields, 0, web.Option{Label: "Choose a field"})
	default:
		isValid := func(result *adminv1.LinkPairResult) bool { return result.Code == "" }
		d.Pairs, d.Matched, d.Problems = resp, lists.Filter(resp.Results, isValid), lists.Without(resp.Results, isValid)
		if resp.State == adminv1.ChangeState_CHANGE_STATE_STALE {
			form.Reject("the pairs have changed meanwhile, so nothing was linked; check them again")
		}
	}
}

// started returns the redirect that follows the start of a sync.
func (p *pages) started(r *web.Request, s *display.Sync, applied *adminv1.Proposal) web.Response {
	switch {
	case len(s.Sides)+len(s.Partners) == 1:
		return web.Redirect(web.URL(s.Path()+"/invite", "partner", r.Query("partner")), "")
	case !applied.PactActive:
		return web.Redirect(s.Path(), "The setup is complete. Syncing begins as soon as both sides have confirmed the invitation.")
	}
	return web.Redirect(s.Path(), "The sync has started.")
}
