package records

import (
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	maxUndosShown   = 20
	maxChangesShown = 200
	// inputTime is the format of an input of type datetime-local.
	inputTime = "2006-01-02T15:04"
)

// undoPage shows the form for an undo in bulk, and the latest undos.
func (p *pages) undoPage(r *web.Request) (web.Response, error) {
	pacts, err := p.api.Pacts(r.Ctx)
	if err != nil {
		return nil, err
	}
	undos, err := p.api.Undos(r.Ctx)
	if err != nil {
		return nil, err
	}
	slices.Reverse(undos)
	listed, err := p.api.ListUndos(r.Ctx, &adminv1.ListUndosRequest{PageSize: 1})
	if err != nil {
		return nil, err
	}
	self, err := p.api.Self(r.Ctx)
	if err != nil {
		return nil, err
	}
	nameSide := func(site string) string {
		if site == self.GetSite() {
			return "Your side"
		}
		return site
	}
	var names, sites []string
	for _, pact := range pacts {
		if pact.Active != nil {
			names, sites = append(names, pact.Name), append(sites, pact.Active.Members...)
		}
	}
	return p.views.Page("undo.html", "Undo edits", struct {
		Pacts, Sites []web.Option
		Since        string
		Undos        []*adminv1.Undo
		Reach        map[string]*timestamppb.Timestamp
	}{
		Pacts: web.NamedOptions(names, web.Names(r.Ctx).Sync), Sites: append(web.Options("=Any side"), web.NamedOptions(lists.SortedSet(sites), nameSide)...),
		Since: time.Now().UTC().Add(-time.Hour).Format(inputTime), Undos: undos[:min(len(undos), maxUndosShown)], Reach: listed.Reach,
	}).WithForm(r.Form), nil
}

// undo shows the form. A POST previews an undo, and performs it if the form has the preview's hash. The form selects one
// edit, an earlier undo, or the edits of a period.
func (p *pages) undo(r *web.Request) (web.Response, error) {
	if !r.Posted || r.Get("change") != "" {
		return p.undoPage(r)
	}
	req, back := readUndo(r.Form), "/records/undo"
	if req.Op != "" {
		back = display.RecordPath(req.Pact, req.Record)
	}
	if !r.Valid() {
		return p.undoPage(r)
	}
	if req.Complete = r.Get("download") != ""; req.Complete {
		req.Hash = ""
	}
	resp, err := p.api.UndoEdits(r.Ctx, req)
	if err == nil {
		resp.Unchanged = lists.Map(resp.Unchanged, web.Names(r.Ctx).Connection)
	}
	switch {
	case err != nil && req.Since == nil:
		return web.RedirectError(back, err), nil
	case adminrpc.CodeOf(err) == "record.unknown":
		r.Fail("record", "no shared record has this number in your systems")
		return p.undoPage(r)
	case err != nil:
		r.SetError(err)
		return p.undoPage(r)
	case req.Complete:
		return web.CSV("undo.csv", display.UndoRows(resp)), nil
	case resp.State == adminv1.ChangeState_CHANGE_STATE_DONE:
		tone, message := web.ToneOK, web.Sentence(display.UndoSummary(resp))
		if field := lists.Find(resp.Fields, func(f *adminv1.UndoField) bool { return f.Code != "" }); field != nil {
			tone, message = web.ToneWarn, message+" "+meaning(field.Code)
		}
		if note := display.UndoUnchanged(resp); note != "" {
			tone, message = web.ToneWarn, message+" "+web.Sentence(note)
		}
		return web.RedirectWith(back, tone, message), nil
	}
	return p.views.Page("undo_preview.html", "Preview of the undo", newUndoPreview(req, resp, back)).WithForm(r.Form), nil
}

// undoPreview is the data of the page that shows what an undo will change.
type undoPreview struct {
	*adminv1.UndoEditsResponse
	Shown        []*adminv1.UndoField
	Total        int // the number of changes, shown or not
	Action, Back string
	Stale, Bulk  bool
	BeyondReach  bool // the period begins earlier than an undo reaches back
}

func newUndoPreview(req *adminv1.UndoEditsRequest, resp *adminv1.UndoEditsResponse, back string) *undoPreview {
	var since time.Time
	if req.AnyAuthor && req.Until == nil {
		since = req.Since.AsTime()
	}
	return &undoPreview{
		UndoEditsResponse: resp, Shown: resp.Fields[:min(len(resp.Fields), maxChangesShown)], Total: int(resp.Reverted + resp.Skipped),
		Action: display.UndoAction(resp, since, time.Now()), Back: back, Stale: resp.State == adminv1.ChangeState_CHANGE_STATE_STALE,
		Bulk: req.Since != nil, BeyondReach: req.Since != nil && req.Since.AsTime().Before(resp.Reach.AsTime()),
	}
}

// UnchangedNote names the systems that the undo does not put back, or is "".
func (p *undoPreview) UnchangedNote() string {
	if len(p.Unchanged) == 0 {
		return ""
	}
	return web.Sentence(display.UndoUnchanged(p.UndoEditsResponse))
}

// IsMessage reports whether f stands for what a chat has got about a record.
func (*undoPreview) IsMessage(f *adminv1.UndoField) bool {
	return f.Kind == adminv1.UndoField_KIND_MESSAGE
}

// IsDeleted reports whether f stands for a deleted record.
func (*undoPreview) IsDeleted(f *adminv1.UndoField) bool {
	return f.Kind == adminv1.UndoField_KIND_DELETED_RECORD
}

func readUndo(form *web.Form) *adminv1.UndoEditsRequest {
	req := &adminv1.UndoEditsRequest{Pact: form.Get("pact"), Record: form.Get("record"), Op: form.Get("op"), Hash: form.Get("hash"), Reason: form.Get("reason")}
	if number, err := strconv.ParseUint(form.Get("undo"), 10, 32); err == nil {
		req.Undo = uint32(number)
	}
	if req.Op != "" || req.Undo != 0 {
		return req
	}
	form.Required("since")
	req.Site, req.User, req.Since, req.Until = form.Get("site"), form.Get("user"), readTime(form, "since"), readTime(form, "until")
	req.AnyAuthor, req.DeleteNew = req.Site == "" && req.User == "", form.Get("delete_new") != ""
	if req.Until != nil && !req.Since.AsTime().Before(req.Until.AsTime()) {
		form.Fail("until", "the end must be later than the start")
	}
	return req
}

// readTime returns the time in a field, in UTC, or nil if the field is empty or invalid.
func readTime(form *web.Form, name string) *timestamppb.Timestamp {
	if form.Get(name) == "" {
		return nil
	}
	t, err := time.Parse(inputTime, form.Get(name))
	if err != nil {
		form.Fail(name, "enter a date and a time, such as 2026-01-31T14:30")
		return nil
	}
	return timestamppb.New(t)
}
