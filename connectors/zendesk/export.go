package zendesk

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/lookup"
)

const (
	cursorVersion  = 1
	maxExportSize  = 1000
	maxSharedPages = 64
	// sharedPageTTL exceeds the time between two polls of an idle object.
	sharedPageTTL = 5 * time.Minute

	// At the end of the export, a connection uses only one in N of the allowed calls. These are the
	// values of N until activePeriod after the first call or the last change, and from then on.
	busyDivisor  = 2
	idleDivisor  = 10
	activePeriod = 5 * time.Minute

	// A poll within probeWindow after a refused call is not skipped, because the agent makes it to tell an
	// outage from a missing ticket. At most one per probeInterval fits within the limit.
	probeWindow   = 2 * time.Second
	probeInterval = 15 * time.Second
)

// position is the content of a cursor.
type position struct {
	// After is Zendesk's cursor, or "" for the start of the export.
	After string `json:"after"`
	// Since is the start of the export in Unix seconds, until Zendesk has returned a cursor.
	Since int64 `json:"since,omitempty"`
}

type exportRequest struct {
	position
	size int
}

// exportPage is the part of an export response that listings need.
type exportPage struct {
	rows []exportRow
	next string
	end  bool
	at   time.Time
	// interval is the time per call that the rate limit allows, or 0 if there is no limit.
	interval time.Duration
	limit    limit
}

type exportRow struct {
	item         connectors.Item
	group, brand int64
	updated      time.Time
	ticket       *ticket // nil if it is damaged, or was dropped to save memory
	damaged      bool    // see httpx.Partial; the group and brand may be missing
}

// export reads one page of all tickets of the account, in the order of their last change.
// https://developer.zendesk.com/api-reference/ticketing/ticket-management/incremental_exports/
func (c *connection) export(ctx context.Context, r exportRequest) (*exportPage, error) {
	const op = "export tickets"
	query := url.Values{"per_page": {strconv.Itoa(r.size)}, "include": {"comment_count"}}
	if r.After == "" {
		query.Set("start_time", strconv.FormatInt(r.Since, 10))
	} else {
		query.Set("cursor", r.After)
	}
	var body struct {
		Tickets     []httpx.Partial[ticket]
		AfterCursor string `json:"after_cursor"`
		EndOfStream *bool  `json:"end_of_stream"`
	}
	resp, err := c.JSON(ctx, httpx.Request{Op: op, Path: apiPath + "incremental/tickets/cursor", Query: query, Bucket: bucketExport}, &body)
	if e, ok := errors.AsType[*connectors.Error](err); ok {
		if e.Class == connectors.ClassInvalid && e.Status >= http.StatusBadRequest && r.After != "" {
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
		return nil, c.Lacks(op, "tickets or end_of_stream")
	}
	page := &exportPage{next: cmp.Or(body.AfterCursor, r.After), end: *body.EndOfStream, at: c.env.Now()} // an empty page has no cursor
	if page.next == r.After && !page.end {
		return nil, c.Lacks(op, "a new after_cursor")
	}
	if l, ok := parseLimit(resp.Header, headerExportCursor, headerExport); ok {
		page.limit, page.interval = l, time.Minute/time.Duration(l.total)
	}
	for _, listed := range body.Tickets {
		t := listed.Value
		row := exportRow{connectors.Item{Key: t.key()}, t.GroupID, t.BrandID, t.UpdatedAt, &t, listed.Damaged}
		switch {
		case t.ID <= 0 && listed.Damaged:
			return nil, c.Lacks(op, "the id of a ticket: "+listed.Err.Error())
		case t.ID <= 0:
			return nil, c.Lacks(op, "the id of a ticket")
		case t.Status == statusDeleted:
			row.item.Deleted = &connectors.Tombstone{At: t.UpdatedAt}
		case row.damaged:
			row.ticket = nil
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
	probedAt   time.Time // of the last poll that came before quietUntil
	activeAt   time.Time // of the first page, or the last one with tickets

	// bulkFrom is when bulkExport may make its next call, in Unix nanoseconds. It needs no lock.
	bulkFrom atomic.Int64
	// refusedAt is when a call last got a 403, 404 or 503, likewise.
	refusedAt atomic.Int64
}

// noteRefusal is called for each error response.
func (f *feed) noteRefusal(status int, now time.Time) {
	if status == http.StatusForbidden || status == http.StatusNotFound || status == http.StatusServiceUnavailable {
		f.refusedAt.Store(now.UnixNano())
	}
}

// bulkExport is like export, but leaves half of each minute's calls to the polls. The client's reserve would leave
// them only two.
func (c *connection) bulkExport(ctx context.Context, r exportRequest) (*exportPage, error) {
	wait := time.Unix(0, c.feed.bulkFrom.Load()).Sub(c.env.Now())
	if wait > 0 && wait <= time.Minute && connectors.PriorityOf(ctx) != connectors.PriorityLive {
		return nil, &connectors.Error{
			Class: connectors.ClassThrottled, System: c.env.Name, Op: "export tickets", RetryAfter: wait,
			Message: "the rest of this minute's exports is reserved for polls",
		}
	}
	page, err := c.export(ctx, r)
	if err == nil && len(page.rows) >= r.size && page.limit.total > 0 && page.limit.remaining <= page.limit.total/busyDivisor {
		c.feed.bulkFrom.Store(c.env.Now().Add(page.limit.resets).UnixNano())
	}
	return page, err
}

// forSharing returns the page as the feed keeps it. Other objects get no summaries from a large one.
func (p *exportPage) forSharing() *exportPage {
	const maxTickets = 200
	if len(p.rows) <= maxTickets {
		return p
	}
	shared := *p
	shared.rows = slices.Clone(p.rows)
	for i := range shared.rows {
		shared.rows[i].ticket = nil
	}
	return &shared
}

// nextChanges is like export, but saves calls if Zendesk reports a rate limit.
func (c *connection) nextChanges(ctx context.Context, r exportRequest) (*exportPage, error) {
	f := &c.feed
	select {
	case f.turn <- struct{}{}:
		defer func() { <-f.turn }()
	case <-ctx.Done():
		return nil, c.Unavailable("export tickets", "", ctx.Err())
	}
	// A recent page is as good as a new one: a ticket that changed since appears again later.
	if page := f.pages.Peek(r); page != nil && c.env.Now().Sub(page.at) < sharedPageTTL {
		return &exportPage{rows: page.rows, next: page.next}, nil
	}
	if now := c.env.Now(); r.After == f.tail && now.Before(f.quietUntil) {
		if now.Sub(time.Unix(0, f.refusedAt.Load())) > probeWindow || now.Sub(f.probedAt) < probeInterval {
			return &exportPage{next: r.After, end: true}, nil
		}
		f.probedAt, f.quietUntil = now, time.Time{}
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
	if page.next != r.After {
		f.pages.Put(r, page.forSharing())
	}
	if len(page.rows) > 0 || f.activeAt.IsZero() {
		f.activeAt = page.at
	}
	if page.end {
		pause := busyDivisor * page.interval
		if page.at.Sub(f.activeAt) >= activePeriod {
			pause = idleDivisor * page.interval
		}
		f.tail, f.quietUntil = page.next, c.env.Now().Add(pause)
	}
	return page, nil
}

// Changes implements connectors.Source.
func (o *object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	if q.ListsPast() {
		return o.list(ctx, q, o.bulkExport, true)
	}
	return o.list(ctx, q, o.nextChanges, true)
}

// Scan implements connectors.Source. It uses the export because the list of tickets
// leaves out the archived ones.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.list(ctx, q, o.bulkExport, false)
}

func (o *object) list(ctx context.Context, q connectors.Query, fetch func(context.Context, exportRequest) (*exportPage, error), tombstones bool) (connectors.Page, error) {
	return cursor.Advance(o.env.Name, cursorVersion, q, func(at *position, page *connectors.Page) error {
		scope, err := o.filter(ctx)
		if err != nil {
			return err
		}
		if len(q.Cursor) == 0 && !q.Since.IsZero() {
			at.Since = q.Since.Unix()
		}
		exported, err := fetch(ctx, exportRequest{*at, q.PageSize(maxExportSize)})
		if err != nil {
			return err
		}
		if exported.next != "" {
			*at = position{After: exported.next}
		}
		page.More = !exported.end
		var tickets []*ticket // by item
		for _, row := range exported.rows {
			mayMatch := scope.includes(cmp.Or(row.group, scope.group), cmp.Or(row.brand, scope.brand))
			switch deleted := row.item.Deleted; {
			case q.ListsPast() && !row.updated.Before(q.Until):
				// The export is ordered by a time that is at least updated_at, so a later period has all further rows.
				page.More = false
			case deleted == nil && scope.includes(row.group, row.brand),
				deleted == nil && row.damaged && mayMatch:
				page.Items, tickets = append(page.Items, row.item), append(tickets, row.ticket)
			// Zendesk scrubs the fields of deleted tickets, so a missing group proves nothing.
			case deleted != nil && tombstones && mayMatch:
				page.Items, tickets = append(page.Items, connectors.Item{Key: row.item.Key, Deleted: new(*deleted)}), append(tickets, nil)
			}
		}
		return o.summarize(ctx, q, page.Items, tickets)
	})
}

// summarize sets the summaries that q asks for. tickets has the ticket of each item, or nil.
func (o *object) summarize(ctx context.Context, q connectors.Query, items []connectors.Item, tickets []*ticket) error {
	if q.Summarize == nil || len(items) == 0 {
		return nil
	}
	m, err := o.metadataWith(ctx, func(m *metadata) bool {
		return !slices.ContainsFunc(tickets, func(t *ticket) bool { return t != nil && !m.describes(t) })
	})
	if err != nil {
		return err
	}
	self, err := o.account(ctx)
	if err != nil {
		return err
	}
	table := m.table.Summarized(q)
	var ids []int64
	for _, t := range tickets {
		if t != nil && slices.Contains(q.Summarize, fieldAssignee) {
			ids = append(ids, t.AssigneeID)
		}
		if t != nil && (slices.Contains(q.Summarize, fieldRequester) || slices.Contains(q.Summarize, fieldRequesterName)) {
			ids = append(ids, t.RequesterID)
		}
	}
	users, err := o.usersByID(ctx, ids)
	if err != nil {
		return err
	}
	b := &recordBuilder{self: self.ID, users: users, rec: connectors.Record{People: map[string]connectors.Person{}}}
	for i, t := range tickets {
		if t == nil {
			continue
		}
		fields, err := table.Read(o.env.Name, t.values(), connectors.Selection{})
		if err != nil { // the agent's Read reports it
			continue
		}
		for name, v := range fields {
			fields[name] = b.resolvePerson(name, v)
		}
		lookup.Rename(&connectors.Record{Fields: fields}, fieldGroup, m.groupNames)
		delete(fields, fieldOrganization) // its name takes a call
		items[i].Summary = &connectors.Summary{Fields: fields, Updated: t.UpdatedAt, Foreign: t.correlation() == "" && t.pairKey() == ""}
	}
	return nil
}
