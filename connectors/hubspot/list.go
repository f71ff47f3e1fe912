package hubspot

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

const (
	cursorVersion = 2
	listPage      = 100
	searchPage    = 200
)

// position is the content of a cursor.
//
// Changes works in passes. A pass searches for the records modified since Since, in the order of
// their ids. Each page is a new search for larger ids, so no offset reaches HubSpot's limit of
// 10,000 results, and neither edits nor equal timestamps can shift a record out of view. Some
// passes then list the deleted records, which a search leaves out.
type position struct {
	cursor.Watermark
	// After is the last id of a search, or the paging token of a listing.
	After string `json:"after,omitempty"`
	// Archive is set while the deleted records are listed, and Archived is their watermark.
	Archive  bool             `json:"archive,omitempty"`
	Archived cursor.Watermark `json:"archived,omitzero"`
}

func (o *object) inScope(r row) bool {
	return o.scope.Pipeline == "" || r.Properties[o.pipeline] == o.scope.Pipeline
}

// Scan implements connectors.Source. The listing is ordered by id and does not lag.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return cursor.Advance(o.env.Name, cursorVersion, q, func(p *position, page *connectors.Page) error {
		l, err := o.list(ctx, q, p.After, false)
		if err != nil {
			return err
		}
		// Without a revision, a sweep reads the record and finds what changed outside its properties.
		external := o.name == typeTicket && q.Select.HasCollection(connectors.Comments) ||
			slices.ContainsFunc(o.extraFields(), func(f connectors.FieldSchema) bool { return q.Select.HasField(f.Name) })
		summaries, err := o.summarize(ctx, q, l.Results)
		if err != nil {
			return err
		}
		*p = position{After: l.Paging.Next.After}
		page.More = p.After != ""
		for _, r := range l.Results {
			item := connectors.Item{Key: r.key(), Summary: summaries[r.ID]}
			if !external {
				item.Revision = r.revision()
			}
			if r.damaged || o.inScope(r) {
				page.Items = append(page.Items, item)
			}
		}
		return nil
	})
}

// summaryProperties returns the properties that summarize needs. HubSpot ignores those that do not exist.
func summaryProperties(q connectors.Query) []string {
	if q.Summarize == nil {
		return nil
	}
	return append([]string{correlationProperty, propertySource, propertySourceID, propertyCreator}, q.Summarize...)
}

// summarize returns the summaries that q asks for, by id.
func (o *object) summarize(ctx context.Context, q connectors.Query, rows []row) (map[string]*connectors.Summary, error) {
	if q.Summarize == nil || len(rows) == 0 {
		return nil, nil
	}
	m, err := o.metadata(ctx)
	if err != nil {
		return nil, err
	}
	sel := connectors.Selection{Fields: []string{}}
	for _, f := range m.table {
		if q.Summarizes(f.FieldSchema) {
			sel.Fields = append(sel.Fields, f.Name)
		}
	}
	summaries := make(map[string]*connectors.Summary, len(rows))
	for _, r := range rows {
		if r.damaged {
			continue
		}
		rec := o.record(m, r, sel)
		summaries[r.ID] = &connectors.Summary{Fields: rec.Fields, Updated: rec.Updated, Foreign: rec.Correlation == "" && !rec.CreatedBy.Self}
	}
	return summaries, nil
}

func (o *object) list(ctx context.Context, q connectors.Query, after string, archived bool) (list[row], error) {
	properties := append([]string{cmp.Or(o.pipeline, propertyID)}, summaryProperties(q)...)
	query := url.Values{
		"limit": {strconv.Itoa(q.PageSize(listPage))}, "properties": {strings.Join(properties, ",")}, "archived": {strconv.FormatBool(archived)},
	}
	if after != "" {
		query.Set("after", after)
	}
	return fetchListing(ctx, o.connection, httpx.Get("list "+o.plural, objectsPath+o.plural, query))
}

// Changes implements connectors.Source.
// https://developers.hubspot.com/docs/guides/api/crm/search
func (o *object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return cursor.Advance(o.env.Name, cursorVersion, q, func(p *position, page *connectors.Page) error {
		if p.Archive {
			return o.listArchive(ctx, q, p, page)
		}
		if len(q.Cursor) == 0 {
			p.Since = q.Since
		}
		filter := func(name, operator, text string) body {
			return body{"propertyName": name, "operator": operator, "value": text}
		}
		filters := []body{filter(o.modified, "GTE", strconv.FormatInt(max(0, p.Since.UnixMilli()), 10)), filter(propertyID, "GT", cmp.Or(p.After, "0"))}
		if o.scope.Pipeline != "" {
			filters = append(filters, filter(o.pipeline, "EQ", o.scope.Pipeline))
		}
		if q.ListsPast() {
			filters = append(filters, filter(o.modified, "LT", strconv.FormatInt(q.Until.UnixMilli(), 10)))
		}
		limit := q.PageSize(searchPage)
		l, err := fetchListing(ctx, o.connection, httpx.Request{
			Op: "search " + o.plural, Method: http.MethodPost, Safe: true, Bucket: "search", Path: objectsPath + o.plural + "/search",
			Body: body{
				"filterGroups": []body{{"filters": filters}}, "sorts": []body{{"propertyName": propertyID, "direction": "ASCENDING"}},
				"properties": append([]string{propertyMerged}, summaryProperties(q)...), "limit": limit, "after": 0,
			},
		})
		if err != nil {
			return err
		}
		p.Observe(l.date.Add(-o.opts.SearchLag))
		summaries, err := o.summarize(ctx, q, l.Results)
		if err != nil {
			return err
		}
		for _, r := range l.Results {
			page.Items, p.After = append(page.Items, connectors.Item{Key: r.key(), Revision: r.revision(), Summary: summaries[r.ID]}), r.ID
		}
		for _, r := range l.Results { // as far as they fit; a sweep finds the others
			for _, key := range r.mergedKeys() {
				if len(page.Items) < limit {
					page.Items = append(page.Items, connectors.Item{Key: key})
				}
			}
		}
		if page.More = l.Paging.Next.After != "" && len(l.Results) > 0; !page.More && !q.ListsPast() {
			page.More = o.env.Now().UnixNano() >= o.archiveDue.Load()
			p.After, p.Archive = "", page.More
			p.Archived.Since = cmp.Or(p.Archived.Since, p.Next)
			p.EndSearchPass()
		}
		return nil
	})
}

// archivePageWait is how long each page of a listing of deleted records puts off the next listing, up to Options.ArchivePoll.
const archivePageWait = time.Minute

// listArchive lists one page of the deleted records, which HubSpot keeps for 90 days and cannot
// filter by time. The items have no tombstone, because only a read tells a deletion from a merge.
func (o *object) listArchive(ctx context.Context, q connectors.Query, p *position, page *connectors.Page) error {
	l, err := o.list(ctx, q, p.After, true)
	// HubSpot does not list the deleted records of every type. A sweep finds those.
	if err != nil && !httpx.IsInvalid(err) {
		return err
	}
	p.Archived.Observe(l.date.Add(-o.opts.SearchLag))
	for _, r := range l.Results {
		if o.inScope(r) && !r.ArchivedAt.Before(p.Archived.Since) {
			page.Items = append(page.Items, connectors.Item{Key: r.key()})
		}
	}
	p.After = l.Paging.Next.After
	o.archivePages.Add(1)
	if page.More = p.After != ""; !page.More {
		p.Archive = false
		p.Archived.EndPass()
		wait := min(time.Duration(o.archivePages.Swap(0))*archivePageWait, o.opts.ArchivePoll)
		o.archiveDue.Store(o.env.Now().Add(wait).UnixNano())
	}
	return nil
}
