package zendesk

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

const (
	cursorVersion  = 1
	maxExportSize  = 1000
	maxSharedPages = 64
	// sharedPageTTL exceeds the time between two polls of an idle object.
	sharedPageTTL = 5 * time.Minute

	// At the end of the export, a connection uses only one in N of the allowed calls. These are the
	// values of N after a call that found changes, and after one that found none.
	busyDivisor = 2
	idleDivisor = 10
)

// position is the content of a cursor.
type position struct {
	// After is Zendesk's cursor, or "" for the start of the export.
	After string `json:"after"`
}

type exportRequest struct {
	after string
	size  int
}

// exportPage is the part of an export response that listings need.
type exportPage struct {
	rows []exportRow
	next string
	end  bool
	at   time.Time
	// interval is the time per call that the rate limit allows, or 0 if there is no limit.
	interval time.Duration
}

type exportRow struct {
	item         connectors.Item
	group, brand int64
}

// export reads one page of all tickets of the account, in the order of their last change.
// https://developer.zendesk.com/api-reference/ticketing/ticket-management/incremental_exports/
func (c *connection) export(ctx context.Context, r exportRequest) (*exportPage, error) {
	const op = "export tickets"
	query := url.Values{"per_page": {strconv.Itoa(r.size)}, "include": {"comment_count"}}
	if r.after == "" {
		query.Set("start_time", "0")
	} else {
		query.Set("cursor", r.after)
	}
	var body struct {
		Tickets     []ticket
		AfterCursor string `json:"after_cursor"`
		EndOfStream *bool  `json:"end_of_stream"`
	}
	resp, err := c.client.JSON(ctx, httpx.Request{Op: op, Path: apiPath + "incremental/tickets/cursor", Query: query, Bucket: bucketExport}, &body)
	if e, ok := errors.AsType[*connectors.Error](err); ok {
		if e.Class == connectors.ClassInvalid && e.Status >= http.StatusBadRequest && r.after != "" {
			return nil, cursor.Expired(c.env.Name, "Zendesk rejected the export cursor")
		}
		if e.Class == connectors.ClassDenied {
			e.Hint = "only administrators may use the incremental export; give the account that role"
		}
	}
	if err != nil {
		return nil, err
	}
	if body.Tickets == nil || body.EndOfStream == nil {
		return nil, c.lacks(op, "tickets or end_of_stream")
	}
	page := &exportPage{next: cmp.Or(body.AfterCursor, r.after), end: *body.EndOfStream, at: c.env.Now()} // an empty page has no cursor
	if page.next == r.after && !page.end {
		return nil, c.lacks(op, "a new after_cursor")
	}
	if l, ok := parseLimit(resp.Header, headerExportCursor, headerExport); ok {
		page.interval = time.Minute / time.Duration(l.total)
	}
	for _, t := range body.Tickets {
		row := exportRow{connectors.Item{Key: t.key()}, t.GroupID, t.BrandID}
		switch {
		case t.ID <= 0:
			return nil, c.lacks(op, "the id of a ticket")
		case t.Status == statusDeleted:
			row.item.Deleted = &connectors.Tombstone{At: t.UpdatedAt}
		case t.CommentCount != nil:
			row.item.Revision = t.revision(*t.CommentCount)
		}
		page.rows = append(page.rows, row)
	}
	return page, nil
}

// feed shares the export among the objects of a connection. The export cannot be
// filtered, so all of them need the same pages, and it allows only ten calls a minute.
// The object that is ahead fetches a page and the others replay it.
type feed struct {
	turn  chan struct{} // a lock for the fields below; unlike a mutex, waiting can be canceled
	pages cache.Map[exportRequest, *exportPage]
	// tail is the cursor at the end of the export, which is not polled before quietUntil.
	tail       string
	quietUntil time.Time
}

// nextChanges is like export, but saves calls if Zendesk reports a rate limit.
func (c *connection) nextChanges(ctx context.Context, r exportRequest) (*exportPage, error) {
	f := &c.feed
	select {
	case f.turn <- struct{}{}:
		defer func() { <-f.turn }()
	case <-ctx.Done():
		return nil, &connectors.Error{Class: connectors.ClassUnavailable, System: c.env.Name, Op: "export tickets", Err: ctx.Err()}
	}
	// A recent page is as good as a new one: a ticket that changed since appears again later.
	if page := f.pages.Peek(r); page != nil && c.env.Now().Sub(page.at) < sharedPageTTL {
		return &exportPage{rows: page.rows, next: page.next}, nil
	}
	if r.after == f.tail && c.env.Now().Before(f.quietUntil) {
		return &exportPage{next: r.after, end: true}, nil
	}
	page, err := c.export(ctx, r)
	if connectors.ClassOf(err) == connectors.ClassCursorExpired {
		f.pages = cache.Map[exportRequest, *exportPage]{Max: maxSharedPages} // a replay would lead to that cursor again
	}
	if err != nil {
		return nil, err
	}
	if page.interval == 0 {
		return page, nil
	}
	if page.next != r.after {
		f.pages.Put(r, page)
	}
	if page.end {
		pause := busyDivisor * page.interval
		if len(page.rows) == 0 {
			pause = idleDivisor * page.interval
		}
		f.tail, f.quietUntil = page.next, c.env.Now().Add(pause)
	}
	return page, nil
}

// Changes implements connectors.Source.
func (o *object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.list(ctx, q, o.nextChanges, true)
}

// Scan implements connectors.Source. It uses the export because the list of tickets
// leaves out the archived ones.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.list(ctx, q, o.export, false)
}

func (o *object) list(ctx context.Context, q connectors.Query, fetch func(context.Context, exportRequest) (*exportPage, error), tombstones bool) (connectors.Page, error) {
	at, err := cursor.Decode[position](o.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	scope, err := o.filter(ctx)
	if err != nil {
		return connectors.Page{}, err
	}
	exported, err := fetch(ctx, exportRequest{at.After, min(cmp.Or(q.Limit, maxExportSize), maxExportSize)})
	if err != nil {
		return connectors.Page{}, err
	}
	page := connectors.Page{Next: cursor.Encode(cursorVersion, position{exported.next}), More: !exported.end}
	for _, row := range exported.rows {
		switch deleted := row.item.Deleted; {
		case deleted == nil && scope.includes(row.group, row.brand):
			page.Items = append(page.Items, row.item)
		// Zendesk scrubs the fields of deleted tickets, so a missing group proves nothing.
		case deleted != nil && tombstones && scope.includes(cmp.Or(row.group, scope.group), cmp.Or(row.brand, scope.brand)):
			page.Items = append(page.Items, connectors.Item{Key: row.item.Key, Deleted: new(*deleted)})
		}
	}
	return page, nil
}
