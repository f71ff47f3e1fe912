package servicedeskplus

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	cursorVersion = 2
	// commitDelay covers the time from setting last_updated_time to the commit.
	commitDelay = 30 * time.Second
)

// position is the content of a cursor. Changes works in passes over the ids.
type position struct {
	// LastID is the last id that the current pass has listed, or "" between passes.
	LastID string `json:"l,omitempty"`
	// Watermark applies to requests. A pass lists those that changed after Since.
	cursor.Watermark
	// InTrash means that the pass has gone on from the requests to the trash.
	InTrash bool `json:"w,omitempty"`
	// Trashed is the watermark of the trash.
	Trashed time.Time `json:"t,omitzero"`
	// For other modules, every change up to Version of the rowTracker named Tracker was listed.
	Version int64  `json:"v,omitempty"`
	Tracker string `json:"r,omitempty"`
}

func (p position) page(items []connectors.Item) connectors.Page {
	return cursor.Page(items, cursorVersion, p, p.LastID != "" || p.InTrash)
}

// Scan implements connectors.Source. Items have no revision, because the vendor does
// not promise that a note or a file changes last_updated_time.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	pos, err := cursor.Decode[position](o.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	page, items, err := o.listItems(ctx, q, after(pos.LastID))
	if err != nil {
		return connectors.Page{}, err
	}
	return position{LastID: page.lastID()}.page(items), nil
}

// Changes implements connectors.Source.
func (o *object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	pos, err := cursor.Decode[position](o.env.Name, cursorVersion, q.Cursor)
	switch {
	case err != nil:
		return connectors.Page{}, err
	case o.module != requests:
		return o.changedRows(ctx, q, pos)
	case pos.InTrash:
		return o.trashedRequests(ctx, q, pos)
	case len(q.Cursor) == 0 && !q.Since.IsZero():
		pos.Since = q.Since.Add(-time.Millisecond)
	}
	return o.updatedRequests(ctx, q, pos)
}

func (o *object) updatedRequests(ctx context.Context, q connectors.Query, pos position) (connectors.Page, error) {
	criteria := after(pos.LastID)
	if !pos.Since.IsZero() {
		// last_updated_time is null until the first update.
		since := strconv.FormatInt(pos.Since.UnixMilli(), 10)
		created := criterion{Field: "created_time", Condition: "greater than", Value: since, Operator: "OR"}
		criteria = append(criteria, criterion{Field: "last_updated_time", Condition: "greater than", Value: since, Children: []criterion{created}})
	}
	if q.ListsPast() {
		criteria = append(criteria, criterion{Field: "created_time", Condition: "lesser than", Value: strconv.FormatInt(q.Until.UnixMilli(), 10)})
	} else {
		o.merges.Polling(pos.Since)
	}
	page, all, err := o.listItems(ctx, q, criteria)
	if err != nil {
		return connectors.Page{}, err
	}
	var items []connectors.Item
	for i, row := range page.rows {
		if all[i].Revision = o.revision(row); q.InRange(updateTime(row)) {
			items = append(items, all[i])
		}
	}
	if q.ListsPast() {
		return position{LastID: page.lastID(), Watermark: pos.Watermark}.page(items), nil
	}
	for _, item := range items {
		if err := o.merges.Listed(item.Key, item.Revision); err != nil {
			return connectors.Page{}, err
		}
	}
	if pos.LastID == "" {
		pos.Observe(o.finalUntil(page, pos.Since))
		if len(q.Cursor) == 0 {
			pos.Trashed = pos.Next
		}
	}
	if pos.LastID = page.lastID(); pos.LastID == "" {
		pos.EndPass()
		due := o.trashDue.Load()
		pos.InTrash = due == nil || !o.env.Now().Before(*due)
	}
	return pos.page(items), nil
}

// finalUntil returns the time up to which the first page of a pass is final.
func (o *object) finalUntil(page rowPage, since time.Time) time.Time {
	newest := page.response.Date
	for _, row := range page.rows {
		if t := updateTime(row); t.After(newest) {
			newest = t
		}
	}
	return o.clock.Final(page.response, since, newest)
}

// listItems returns one page of rows, and an item for each.
func (o *object) listItems(ctx context.Context, q connectors.Query, criteria []criterion) (rowPage, []connectors.Item, error) {
	all, err := o.allFields(ctx)
	if err != nil {
		return rowPage{}, nil, err
	}
	sel := q.Select
	if sel.Fields != nil {
		sel.Fields = append(slices.Clip(sel.Fields), q.Summarize...)
	}
	page, err := o.list(ctx, listInfo{RowCount: q.PageSize(pageSize), Fields: o.requiredFields(all, sel), Criteria: criteria})
	if err != nil {
		return rowPage{}, nil, err
	}
	summarized := o.bindable(all).Summarized(q)
	items := make([]connectors.Item, len(page.rows))
	for i, row := range page.rows {
		items[i].Key = keyOf(row)
		if q.Summarize != nil {
			items[i].Summary = o.summary(summarized, row)
		}
		if q.KeysOnly || !o.isComplete(all, row, q.Select) {
			continue
		}
		// A record that cannot be converted fails by itself when it is read.
		if rec, err := o.record(ctx, all, row, q.Select); err == nil {
			items[i].Record = &rec
		}
	}
	return page, items, nil
}

// summary returns nil if a value cannot be converted, which the agent's Read then reports.
func (o *object) summary(fields schema.Table, row document) *connectors.Summary {
	values, err := fields.Read(o.env.Name, flatten(row), connectors.Selection{})
	if err != nil {
		return nil
	}
	s := &connectors.Summary{Fields: values}
	if o.module == requests { // the listings of other modules lack the creator and the time
		s.Updated, s.Foreign = updateTime(row), row["created_by"] != nil && !o.self.actor(o.creator(row)).Self
	}
	return s
}

// requiredFields returns the members that a listing must include for the selection.
func (o *object) requiredFields(all schema.Table, sel connectors.Selection) []string {
	names := []string{"id", "created_time"}
	if o.module == requests {
		names = append(names, "created_by", "requester", memberResolution, "last_updated_time", "has_notes", "has_attachments")
		if o.cloud {
			names = append(names, "display_id")
		}
	}
	for _, f := range all {
		if sel.HasField(f.Name) || f.Name == o.scope.CorrelationField || slices.Contains(updateTimes, f.Name) {
			name, _, _ := strings.Cut(f.WritePath, ".")
			names = append(names, name)
		}
	}
	return lists.SortedSet(names)
}

// isComplete reports whether a row has all that a Read would return. A listing
// includes neither notes nor files.
func (o *object) isComplete(all schema.Table, row document, sel connectors.Selection) bool {
	if o.module != requests || row["created_by"] == nil || row["requester"] == nil ||
		sel.HasCollection(connectors.Comments) && (row["has_notes"] != false || mayHaveResolution(row)) ||
		sel.HasCollection(connectors.Attachments) && row["has_attachments"] != false {
		return false
	}
	flat := flatten(row)
	return !slices.ContainsFunc(all, func(f schema.Field) bool {
		_, present := flat[member(f)]
		return !present && (sel.HasField(f.Name) || f.Name == o.scope.CorrelationField)
	})
}

// mayHaveResolution reports whether a listed request may have a resolution, whose author a listing may leave out.
func mayHaveResolution(row document) bool {
	_, listed := row[memberResolution]
	return !listed || text(child(row, memberResolution), "content") != ""
}

// trashedRequests lists one page of the trash. Moving a request there does not change
// its last_updated_time.
func (o *object) trashedRequests(ctx context.Context, q connectors.Query, pos position) (connectors.Page, error) {
	deletedOn := "deleted_on"
	if o.cloud {
		deletedOn = "deleted_time"
	}
	page, err := o.list(ctx, listInfo{
		RowCount: q.PageSize(pageSize), View: &view{"TRASH"}, Fields: []string{"id", "is_trashed", deletedOn}, Criteria: after(pos.LastID),
	})
	refused := httpx.IsRefusal(err)
	if refused || slices.ContainsFunc(page.rows, func(row document) bool { return !isTrashed(row) }) {
		// The view is not documented, and a role may lack it.
		o.env.Log.Warn("cannot list the trash; deleted requests are found only by webhooks and sweeps", "connection", o.env.Name, "error", err)
		o.trashDue.Store(new(o.env.Now().Add(metadataTTL)))
		return position{Watermark: pos.Watermark, Trashed: pos.Trashed}.page(nil), nil
	}
	if err != nil {
		return connectors.Page{}, err
	}
	var items []connectors.Item
	for _, row := range page.rows {
		if at := timeOf(child(row, deletedOn)); at.IsZero() || at.After(pos.Trashed) {
			items = append(items, connectors.Item{Key: keyOf(row), Deleted: &connectors.Tombstone{At: at}})
		}
	}
	if pos.LastID = page.lastID(); pos.LastID == "" {
		pos.InTrash, pos.Trashed = false, pos.Since
		o.trashDue.Store(new(o.env.Now().Add(o.trashPoll)))
	}
	return pos.page(items), nil
}
