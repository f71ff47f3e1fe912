package rt

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

const (
	// overlap is how long a transaction id may stay uncommitted. Transactions that
	// are newer are listed again, because a lower id can still appear.
	overlap       = 15 * time.Second
	cursorVersion = 1
)

// position is the content of a cursor.
type position struct {
	// Watermark is the id up to which all transactions were listed. No lower id can still be
	// committed.
	Watermark int64 `json:"s"`
	// After is the last transaction of the previous page. It is at least Watermark.
	After int64 `json:"p"`
	// Scanning means that the next page lists the tickets after LastTicket.
	Scanning   bool  `json:"w,omitempty"`
	LastTicket int64 `json:"t,omitempty"`
	// Since is Query.Since of those tickets.
	Since time.Time `json:"f,omitzero"`
}

// row is a ticket or a transaction in a listing.
type row struct {
	ID      json.Number   `json:"id"`
	Ticket  json.Number   `json:"ObjectId"`
	Created time.Time     `json:"Created"`
	Custom  []customField `json:"CustomFields"`
}

// number returns an id that was validated, or 0.
func number(id json.Number) int64 {
	n, _ := id.Int64()
	return n
}

// beginListing returns the metadata and a query's cursor.
func (q *queue) beginListing(ctx context.Context, query connectors.Query) (m *metadata, pos position, err error) {
	if pos, err = cursor.Decode[position](q.env.Name, cursorVersion, query.Cursor); err != nil {
		return nil, pos, err
	}
	m, err = q.metadata.Get(ctx, q.loadMetadata)
	return m, pos, err
}

// Scan lists the tickets by id, with their revisions.
func (q *queue) Scan(ctx context.Context, query connectors.Query) (connectors.Page, error) {
	m, pos, err := q.beginListing(ctx, query)
	if err != nil {
		return connectors.Page{}, err
	}
	page, err := q.ticketPage(ctx, m, query, pos)
	if err != nil {
		return connectors.Page{}, err
	}
	return page, q.addRevisions(ctx, m, page.Items)
}

// Changes lists all tickets first, and then those with new transactions. It records the end of the
// transaction log before it lists any ticket.
func (q *queue) Changes(ctx context.Context, query connectors.Query) (connectors.Page, error) {
	m, pos, err := q.beginListing(ctx, query)
	if err != nil {
		return connectors.Page{}, err
	}
	if query.ListsPast() {
		pos.Since = query.Since
		return q.ticketPage(ctx, m, query, pos)
	}
	if len(query.Cursor) == 0 {
		if pos.Watermark, err = q.initialWatermark(ctx, m); err != nil {
			return connectors.Page{}, err
		}
		pos.After, pos.Scanning, pos.Since = pos.Watermark, true, query.Since
	}
	if pos.Scanning {
		return q.ticketPage(ctx, m, query, pos)
	}
	limit := query.PageSize(pageSize)
	rows, finalUntil, err := q.listTransactions(ctx, m, fmt.Sprintf("id > %d", pos.After), "ASC", limit)
	if err != nil {
		return connectors.Page{}, err
	}
	return transactionPage(pos, rows, finalUntil, limit), nil
}

// summaryFields are the members of a ticket that a summary may need.
const summaryFields = "Subject,Status,Priority,Due,Owner,Creator,CustomFields"

// ticketPage lists the tickets after pos.LastTicket that were last changed from pos.Since to query.Until.
func (q *queue) ticketPage(ctx context.Context, m *metadata, query connectors.Query, pos position) (connectors.Page, error) {
	const op, zoneMargin = "list tickets", 15 * time.Hour // RT reads a time in the account's zone
	limit := query.PageSize(pageSize)
	sql := fmt.Sprintf("Queue = %s AND id > %d", m.queueID, pos.LastTicket)
	if !pos.Since.IsZero() {
		sql += " AND LastUpdated > '" + pos.Since.Add(-zoneMargin).UTC().Format(time.DateTime) + "'"
	}
	if query.ListsPast() {
		sql += " AND LastUpdated < '" + query.Until.Add(zoneMargin).UTC().Format(time.DateTime) + "'"
	}
	params := searchParams(sql, "LastUpdated", "ASC", limit)
	if query.Summarize != nil {
		params.Set("fields", "LastUpdated,"+summaryFields)
		params.Set("fields[Owner]", userFields)
		params.Set("fields[Creator]", userFields)
	}
	tickets, _, err := listPage[ticket](ctx, q.connection, op, apiPath("tickets"), params)
	if err != nil {
		return connectors.Page{}, err
	}
	page := connectors.Page{More: len(tickets) == limit}
	for _, t := range tickets {
		if pos.LastTicket = number(t.ID); pos.LastTicket <= 0 {
			return connectors.Page{}, q.Missing(op, "id")
		}
		if t.LastUpdated.IsZero() || !t.LastUpdated.Before(pos.Since) && query.InRange(t.LastUpdated) {
			page.Items = append(page.Items, connectors.Item{Key: connectors.Key(t.ID), Summary: q.summary(m, query, &t)})
		}
	}
	if pos.Scanning = page.More; !page.More {
		pos.Since = time.Time{}
	}
	page.Next = cursor.Encode(cursorVersion, pos)
	return page, nil
}

// summary returns the summary of a listed ticket, or nil if query asks for none or the ticket is incomplete.
func (q *queue) summary(m *metadata, query connectors.Query, t *ticket) *connectors.Summary {
	if query.Summarize == nil || t.Status == "" || t.Owner.Login == "" || t.Custom == nil {
		return nil
	}
	table := slices.DeleteFunc(m.table.Summarized(query), func(f schema.Field) bool {
		return slices.Contains(linkFields(), f.Name) // a listing has no links
	})
	fields, err := table.Read(q.env.Name, m.document(t), connectors.Selection{})
	if err != nil { // the agent's Read reports it
		return nil
	}
	if slices.Contains(query.Summarize, fieldOwner) {
		fields[fieldOwner] = t.Owner.asOwner()
	}
	foreign := t.Creator.Login != "" && !t.Creator.actor(m).Self && !connectors.HasPairKey(m.correlation(t.Custom))
	return &connectors.Summary{Fields: fields, Updated: t.LastUpdated.UTC(), Foreign: foreign}
}

// addRevisions finds the newest transaction of each ticket, which saves the caller several calls
// per unchanged ticket. Every call resolves at least one ticket, and the next call leaves out the
// resolved ones.
func (q *queue) addRevisions(ctx context.Context, m *metadata, items []connectors.Item) error {
	for range items {
		var pending []string
		for _, item := range items {
			if item.Revision == "" {
				pending = append(pending, "ObjectId = "+string(item.Key))
			}
		}
		if pending == nil {
			break
		}
		rows, _, err := q.listTransactions(ctx, m, "("+strings.Join(pending, " OR ")+")", "DESC", pageSize)
		if err != nil {
			return err
		}
		for i := range items {
			if n := slices.IndexFunc(rows, func(r row) bool { return r.Ticket == json.Number(items[i].Key) }); n >= 0 {
				items[i].Revision = rows[n].ID.String()
			}
		}
		if len(rows) < pageSize {
			break
		}
	}
	return nil
}

// initialWatermark returns a transaction id below which nothing can still be committed.
func (q *queue) initialWatermark(ctx context.Context, m *metadata) (int64, error) {
	rows, finalUntil, err := q.listTransactions(ctx, m, "id > 0", "DESC", pageSize)
	if err != nil {
		return 0, err
	}
	if n := slices.IndexFunc(rows, func(r row) bool { return !r.Created.After(finalUntil) }); n >= 0 {
		return number(rows[n].ID), nil
	}
	if len(rows) == pageSize {
		return number(rows[len(rows)-1].ID) - 1, nil
	}
	return 0, nil
}

// transactionPage lists each ticket once, with its last transaction in rows as the revision. The
// watermark advances over the transactions that were created up to finalUntil. After the last page,
// the cursor returns to the watermark.
func transactionPage(pos position, rows []row, finalUntil time.Time, limit int) connectors.Page {
	page := connectors.Page{More: len(rows) == limit}
	for _, r := range rows {
		item := connectors.Item{Key: connectors.Key(r.Ticket), Revision: r.ID.String()}
		if n := slices.IndexFunc(page.Items, func(i connectors.Item) bool { return i.Key == item.Key }); n >= 0 {
			page.Items[n] = item
		} else {
			page.Items = append(page.Items, item)
		}
		if pos.Watermark == pos.After && !r.Created.After(finalUntil) {
			pos.Watermark = number(r.ID)
		}
		pos.After = number(r.ID)
	}
	if !page.More {
		pos.After = pos.Watermark
	}
	page.Next = cursor.Encode(cursorVersion, pos)
	return page
}

// listTransactions searches the transactions of the queue's tickets. It also returns the time up to
// which the listing is final.
func (q *queue) listTransactions(ctx context.Context, m *metadata, condition, order string, limit int) ([]row, time.Time, error) {
	// Records of outgoing mail need a right of their own, and would shorten pages.
	sql := "ObjectType = 'RT::Ticket' AND TicketType = 'ticket' AND TicketQueue = " + m.queueID +
		" AND Type != 'EmailRecord' AND Type != 'CommentEmailRecord' AND " + condition
	rows, res, err := q.search(ctx, "transactions", sql, "ObjectId,Created", order, limit)
	if err != nil {
		return nil, time.Time{}, err
	}
	if len(rows) == 0 {
		return nil, time.Time{}, nil
	}
	var newest time.Time
	for _, r := range rows {
		if !schema.IsID(r.Ticket) || r.Created.Unix() <= 0 {
			return nil, time.Time{}, q.Missing("list transactions", "items")
		}
		if r.Created.After(newest) {
			newest = r.Created
		}
	}
	return rows, q.clock.Final(res, time.Time{}, newest), nil
}

func searchParams(sql, fields, order string, limit int) url.Values {
	return url.Values{"query": {sql}, "fields": {fields}, "orderby": {"id"}, "order": {order}, "per_page": {strconv.Itoa(limit)}}
}

// search returns the first page of a TicketSQL or TransactionSQL query, by id.
func (q *queue) search(ctx context.Context, collection, sql, fields, order string, limit int) ([]row, *httpx.Response, error) {
	op := "list " + collection
	rows, res, err := listPage[row](ctx, q.connection, op, apiPath(collection), searchParams(sql, fields, order, limit))
	if err != nil {
		return nil, nil, err
	}
	if slices.ContainsFunc(rows, func(r row) bool { return number(r.ID) <= 0 }) {
		return nil, nil, q.Missing(op, "id")
	}
	return rows, res, nil
}

// Find returns the tickets whose correlation field is exactly the key.
func (q *queue) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	m, err := q.metadata.Get(ctx, q.loadMetadata)
	if err != nil {
		return nil, err
	}
	if _, err := q.correlationField(m, "find"); err != nil {
		return nil, err
	}
	if correlation == "" {
		return nil, nil
	}
	literal := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(correlation)
	sql := fmt.Sprintf("Queue = %s AND CF.{%s} = '%s'", m.queueID, q.options.CorrelationField, literal)
	rows, _, err := q.search(ctx, "tickets", sql, "CustomFields", "ASC", pageSize)
	var keys []connectors.Key
	for _, r := range rows {
		if m.correlation(r.Custom) == correlation { // RT's search ignores case
			keys = append(keys, connectors.Key(r.ID))
		}
	}
	return keys, err
}
