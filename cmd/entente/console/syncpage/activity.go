package syncpage

import (
	"slices"

	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// screenRows is the number of notices and events that fit on one screen. The template "notices" shows at most maxNotices, and a link to the others.
	screenRows = 6
	maxNotices = 3
	pageSize   = 25
	// The height of the chart, and that of its lowest bar, in pixels.
	chartHeight  = 30
	minBarHeight = 3
)

// event is the latest thing that happened to a record.
type event struct {
	display.Sentence
	Record *adminv1.SharedRecord
}

// bar is the number of changes in one hour, with its position in the chart.
type bar struct{ Count, X, Y, Height uint64 }

func (p *pages) showActivity(r *web.Request, t *tab) (web.Response, error) {
	activity, err := p.api.GetActivity(r.Ctx, &adminv1.GetActivityRequest{})
	if err != nil {
		return nil, err
	}
	data := struct {
		*tab
		Bars    []bar
		Changes uint64
		Events  []event
		Next    string
		// Desk has the rules of the service desk while an escalation has no tickets, and is nil otherwise.
		Desk *adminv1.EditDraftResponse
	}{tab: t}
	data.Bars, data.Changes = newChart(lists.FilterBy(activity.Systems, (*adminv1.SystemActivity).GetPact, t.Name), len(t.Partners) > 0)
	if r.Query("earlier") != "" {
		data.Events, data.Next, err = p.loadEvents(r, t, pageSize)
		return p.views.Page("earlier.html", t.Title(), data), err
	}
	for _, side := range t.Sides {
		if m := side.Mappings[0]; m.Template == "escalate-from" && !t.IsOver() && display.CountLinked(t.status, t.Name) == 0 {
			// After an error, the page only lacks the advice.
			data.Desk, _ = p.api.EditDraft(r.Ctx, &adminv1.EditDraftRequest{System: m.System, LastKnownFields: true})
		}
	}
	data.Events, _, err = p.loadEvents(r, t, screenRows-min(len(t.Notices), maxNotices+1))
	return p.views.Page("activity.html", t.Title(), data).Live(), err
}

// listRecords returns a page of the sync's records that changed last, or of those that the parameter "q" finds.
func (p *pages) listRecords(r *web.Request, t *tab, size int) (*adminv1.ListRecordsResponse, error) {
	req := &adminv1.ListRecordsRequest{Pact: t.Name, PageSize: int32(size), PageToken: r.Query("page")}
	switch {
	case t.Runs():
		req.Query = r.Get("q")
	case !t.IsOver(), !lists.ContainsBy(t.status.StoppedSystems, (*adminv1.SystemStatus).GetPact, t.Name):
		return &adminv1.ListRecordsResponse{}, nil
	}
	return p.api.ListRecords(r.Ctx, req)
}

// loadEvents returns the latest event of each record on a page, and the token of the next page. The journal has no values:
// titles and values come from the records, so an erased record leaves nothing here.
func (p *pages) loadEvents(r *web.Request, t *tab, size int) (events []event, next string, err error) {
	if t.IsOver() { // the history cannot be read without the keys
		return nil, "", nil
	}
	list, err := p.listRecords(r, t, size)
	if err != nil {
		return nil, "", err
	}
	for _, record := range list.Records {
		trace, err := p.api.TraceRecord(r.Ctx, &adminv1.TraceRecordRequest{Pact: t.Name, Record: record.Record, CopyFields: true})
		if err != nil && adminrpc.CodeOf(err) != "record.unknown" { // which means that it was erased a moment ago
			return nil, "", err
		}
		if history := display.History(t.Names, record, trace); len(history) > 0 {
			events = append(events, event{history[0], record})
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return b.At.AsTime().Compare(a.At.AsTime()) })
	return events, list.NextPageToken, nil
}

// newChart adds up the hours of a sync's systems. A change within one company is both sent and written, so only its write counts.
func newChart(systems []*adminv1.SystemActivity, hasPartner bool) (bars []bar, total uint64) {
	const barWidth = 8
	peak := uint64(1)
	for _, system := range systems {
		for i, h := range system.Hours {
			if i == len(bars) {
				bars = append(bars, bar{X: uint64(i) * barWidth})
			}
			count := h.Written
			if hasPartner {
				count += h.Sent
			}
			bars[i].Count += count
			total, peak = total+count, max(peak, bars[i].Count)
		}
	}
	for i := range bars {
		bars[i].Height = max(bars[i].Count*chartHeight/peak, minBarHeight)
		bars[i].Y = chartHeight - bars[i].Height
	}
	return bars, total
}
