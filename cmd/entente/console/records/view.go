package records

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// syncWait is how long the button "Check now" waits for the outcome in one system.
	syncWait = 15 * time.Second
	// maxWaiting limits the items of the inbox on a record's page, and the changes of each.
	maxWaiting = 5
	// A record's page has its latest sentences, and its history at most maxEvents.
	latestSentences = 5
	maxEvents       = 500
)

// recordView is the data of view.html and timeline.html.
type recordView struct {
	*adminv1.ExplainRecordResponse
	Trace   *adminv1.TraceRecordResponse
	State   display.State
	Noun    string
	Sides   []side
	Rows    []row
	History []display.Sentence
	// Item is the ID of the inbox's item that stops or delays the record, or "".
	Item string
	// Undoable means that the history offers to undo edits.
	Undoable bool
}

// side is a column of the comparison. A partner's has the shared values, because its own stay with it.
type side struct {
	*adminv1.SystemCopy
	Title, Connector string
}

// Linked returns the sides that are records of the agent's own systems. "Unlink" detaches the last, which is the copy in a
// sync with one direction.
func (v *recordView) Linked() []side {
	return lists.Filter(v.Sides, func(s side) bool { return s.Key != "" })
}

// CanUndo reports whether an op is the current version of a field that an undo can set back.
func (v *recordView) CanUndo(op string) bool {
	isCurrent := func(e *adminv1.TraceEvent) bool { return e.GetVersion().GetOp() == op }
	return op != "" && slices.ContainsFunc(v.Fields, func(f *adminv1.ExplainFieldResponse) bool {
		return isCurrent(f.Current) || slices.ContainsFunc(f.Parts, isCurrent)
	})
}

// load returns a record with its history. field limits the history to one field, unless it is "".
func (p *pages) load(r *web.Request, req *adminv1.ExplainRecordRequest, field string) (*recordView, error) {
	resp, err := p.api.ExplainRecord(r.Ctx, req)
	if err != nil {
		return nil, err
	}
	record, n := resp.Record, web.Names(r.Ctx)
	trace, err := p.api.TraceRecord(r.Ctx, &adminv1.TraceRecordRequest{Pact: record.Pact, Record: record.Record, Field: field, CopyFields: true})
	if err != nil {
		return nil, err
	}
	v := &recordView{ExplainRecordResponse: resp, Trace: trace, State: display.RecordState(n, record), Sides: sidesOf(n, record), History: display.History(n, record, trace)}
	v.Noun = n.Side(cmp.Or(v.Sides...).GetSystem()).Noun()
	return v, nil
}

// sidesOf returns the copies of a record in the order of its sync's title. It adds the partners that have shared no number.
func sidesOf(n *names.Names, record *adminv1.SharedRecord) (sides []side) {
	sync := cmp.Or(lists.Find(n.Syncs, func(s *names.Sync) bool { return s.Pact.Name == record.Pact }), &names.Sync{})
	for _, c := range record.Copies {
		s := side{SystemCopy: c, Title: display.Place(n, c)}
		if display.IsLocal(c) {
			s.Connector = n.Side(c.System).Connection.GetConnector()
		}
		sides = append(sides, s)
	}
	position := func(s side) uint { // a partner's is -1, and thus the last
		return uint(slices.IndexFunc(sync.Sides, func(own names.Side) bool { return s.Connector != "" && own.Has(s.System) }))
	}
	slices.SortStableFunc(sides, func(a, b side) int { return cmp.Compare(position(a), position(b)) })
	for _, partner := range sync.Partners {
		if !lists.ContainsBy(record.Copies, (*adminv1.SystemCopy).GetSite, partner) {
			sides = append(sides, side{SystemCopy: &adminv1.SystemCopy{Site: partner}, Title: partner})
		}
	}
	return sides
}

func (p *pages) view(r *web.Request) (web.Response, error) {
	name, system := r.Get("record"), r.Get("system")
	req := &adminv1.ExplainRecordRequest{Pact: r.Get("pact"), Record: name}
	if _, err := crdt.ParseRecordID(name); err != nil && system != "" {
		req.Record = system + ":" + name
	}
	v, err := p.load(r, req, "")
	switch code := adminrpc.CodeOf(err); {
	case code == codeUnknown && system != "":
		return p.viewUnshared(r, system, name)
	case code == codeUnknown, code == codeAmbiguous:
		return web.Redirect(web.URL("/records", "q", name, "pact", req.Pact), ""), nil
	case err != nil:
		return nil, err
	}
	if v.Record.Title == "" { // an erased record has no values
		erased, err := p.api.ListErasures(r.Ctx, &adminv1.ListErasuresRequest{Pact: v.Record.Pact, Records: []string{v.Record.Record}})
		if err != nil {
			return nil, err
		}
		if erased.Total > 0 {
			return p.views.Page("erasures.html", "This record was erased", erased).Live(), nil
		}
	}
	if err := p.addRows(r, v); err != nil {
		return nil, err
	}
	v.History = v.History[:min(len(v.History), latestSentences)]
	return p.views.Page("view.html", display.RecordTitle(v.Record), v).Live(), nil
}

// addRows compares the sides, and puts the differences first.
func (p *pages) addRows(r *web.Request, v *recordView) error {
	waiting := map[string][]string{} // the records and entries of each item of the inbox
	for _, h := range lists.Filter(v.Record.Holds, display.NeedsPerson) {
		waiting[h.Item] = lists.Add(waiting[h.Item], cmp.Or(h.Key, h.Record))
	}
	slices.SortStableFunc(v.Fields, func(a, b *adminv1.ExplainFieldResponse) int { return cmp.Compare(readingOrder(a), readingOrder(b)) })
	for _, f := range v.Fields {
		if one, isShown := compare(v.Sides, f, v.Trace.CopyFields); isShown {
			v.Rows = append(v.Rows, one)
		}
		for _, c := range lists.FilterBy(f.Conflicts, (*adminv1.Conflict).GetState, adminv1.Conflict_STATE_OPEN) {
			waiting[c.Item] = []string{v.Record.Record}
		}
	}
	for _, id := range lists.SortedKeys(waiting)[:min(len(waiting), maxWaiting)] {
		resp, err := p.api.GetInboxItem(r.Ctx, &adminv1.GetInboxItemRequest{Id: id, Records: waiting[id], PageSize: maxWaiting, Offline: true})
		if adminrpc.CodeOf(err) == admin.CodeNoItem || len(v.Sides) == 0 {
			continue
		}
		if err != nil {
			return err
		}
		resp.Item.Records, resp.Item.Changes, resp.Item.Values = 1, 1, nil // the words are about this record alone
		for _, change := range lists.FilterBy(resp.Records, (*adminv1.InboxRecord).GetDecision, 0) {
			if change.Waiting.GetKey() != "" {
				resp.Item.Values = []*adminv1.InboxValue{change.Waiting}
			}
			v.addWaiting(resp.Item, change)
		}
	}
	slices.SortStableFunc(v.Rows, func(a, b row) int { return cmp.Compare(b.Verdict, a.Verdict) })
	if v.State.Tone == "ok" && (len(v.Unapplied) > 0 || len(v.Rows) > 0 && v.Rows[0].Verdict == verdictOnItsWay) {
		v.State = display.State{Tone: "info", Text: "Syncing"}
	}
	return p.addItem(r, v)
}

// addItem sets v.Item. Nothing is on its way while the whole sync has stopped.
func (p *pages) addItem(r *web.Request, v *recordView) error {
	if v.State.Tone == "wait" {
		v.Item = lists.Find(v.Record.Holds, inboxtext.Delays).GetItem()
	}
	inbox, err := p.api.ListInbox(r.Ctx, &adminv1.ListInboxRequest{Pact: v.Record.Pact})
	stop := lists.FindBy(inbox.GetItems(), (*adminv1.InboxItem).GetSeverity, adminv1.InboxItem_SEVERITY_STOPPED)
	if stop == nil || v.State.Tone == "pause" {
		return err
	}
	v.State, v.Item = display.State{Tone: "bad", Text: "Stopped"}, stop.Id
	return nil
}

// readingOrder puts the title first, and the comments and files last.
func readingOrder(f *adminv1.ExplainFieldResponse) adminv1.ExplainFieldResponse_Shape {
	if f.Field == "title" {
		return 0
	}
	return f.Shape
}

// timeline shows the whole history of a record, or of the field in the parameter "field".
func (p *pages) timeline(r *web.Request) (web.Response, error) {
	v, err := p.load(r, &adminv1.ExplainRecordRequest{Pact: r.Get("pact"), Record: r.Get("record")}, r.Get("field"))
	if err != nil {
		return nil, err
	}
	v.History, v.Undoable = v.History[:min(len(v.History), maxEvents)], true
	v.Trace.Events = v.Trace.Events[max(0, len(v.Trace.Events)-maxEvents):]
	return p.views.Page("timeline.html", "History", v), nil
}

// viewUnshared reads a record that is not linked from its system, and shows why it is not shared.
func (p *pages) viewUnshared(r *web.Request, system, name string) (web.Response, error) {
	resp, err := p.api.CheckRecord(r.Ctx, &adminv1.CheckRecordRequest{System: system, Record: name})
	switch {
	case adminrpc.CodeOf(err) == codeUnknown:
		message := fmt.Sprintf("The synced part of %s has no record %s. An older record may be found only by its number or link.", web.Names(r.Ctx).System(system), name)
		return web.RedirectWith(web.URL("/records", "q", name), web.ToneInfo, message), nil
	case err != nil: // not an error page, which would call the system again every few seconds
		return web.RedirectError(web.URL("/records", "q", name), err), nil
	case len(resp.Matches) > 0:
		return p.views.Page("matches.html", "Records in "+web.Names(r.Ctx).System(system), resp.Matches), nil
	case resp.LinkedTo != "":
		return web.Redirect(display.RecordPath(resp.Result.Pact, resp.LinkedTo), ""), nil
	}
	local := resp.Result.LocalRecord
	return p.views.Page("unshared.html", cmp.Or(clip(resp.Title), local.Number, local.Key), resp), nil
}

// syncCause is display.SyncCause, with the mapping editor's words in place of files and their keys.
func syncCause(r *adminv1.SyncRecordResponse) string {
	const condition = "the condition under “Records to share”"
	return cmp.Or(map[adminv1.SyncRecordResponse_Cause]string{
		adminv1.SyncRecordResponse_CAUSE_NO_MATCH:        "it does not meet " + condition,
		adminv1.SyncRecordResponse_CAUSE_MATCH_FAILED:    condition + " fails on it",
		adminv1.SyncRecordResponse_CAUSE_OUT_OF_SCOPE:    "it no longer meets " + condition + ", or is restricted",
		adminv1.SyncRecordResponse_CAUSE_RESTRICTED:      "it is restricted in its system; lift the restriction, or let the rules share restricted records",
		adminv1.SyncRecordResponse_CAUSE_HUB_UNREACHABLE: "Entente cannot reach its sync server, and continues when that is back",
		adminv1.SyncRecordResponse_CAUSE_NO_FIELDS:       "the rules send no field",
	}[r.Cause], display.SyncCause(r))
}

// sync reads a record in each system of the form, and shares it if it is not shared yet.
func (p *pages) sync(r *web.Request) (web.Response, error) {
	back := web.URL("/records/view", "record", r.Get("record"), "system", r.Get("system"))
	var checked []string
	for _, system := range r.Values["system"] {
		resp, err := p.api.SyncRecord(r.Ctx, &adminv1.SyncRecordRequest{System: system, Record: r.Get("record"), Wait: durationpb.New(syncWait)})
		title := web.Names(r.Ctx).System(system)
		switch {
		case err != nil:
			return web.RedirectError(back, err), nil
		case resp.State == adminv1.SyncRecordResponse_STATE_SHARED && r.Get("offer") != "":
			return web.Redirect(back, "Your partner can now link one of its records to this one."), nil
		case resp.State == adminv1.SyncRecordResponse_STATE_SHARED:
			return web.Redirect(back, "It is shared now."), nil
		case resp.State == adminv1.SyncRecordResponse_STATE_PENDING:
			return web.RedirectWith(back, web.ToneWait, "It is not synced with "+title+" yet: "+syncCause(resp)+"."), nil
		case resp.State == adminv1.SyncRecordResponse_STATE_NOT_SHARED:
			return web.RedirectWith(back, web.ToneWarn, "It does not sync with "+title+": "+syncCause(resp)+"."), nil
		}
		checked = append(checked, title)
	}
	return web.Redirect(back, "Checked "+english.WordSeries(checked, "and")+"."), nil
}
