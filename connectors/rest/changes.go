package rest

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/rest/jsonpath"
)

const cursorVersion = 2

// progress is the content of a cursor. A pass is one listing from its first page to its last. The
// order of records does not matter, because the start of the next pass is set only at the end.
type progress struct {
	// All changes up to Since, Token or Serial were reported by earlier passes.
	cursor.Watermark
	Token    string `json:"token,omitempty"`
	Instance string `json:"instance,omitempty"` // see digests
	Serial   uint64 `json:"serial,omitempty"`
	// Comments is like Since, for Comments.Changes.
	Comments time.Time `json:"comments,omitzero"`

	At position `json:"at,omitzero"`
	// Newest is the latest time of change that the pass has seen.
	Newest time.Time `json:"newest,omitzero"`

	// Held names the rest of an oversized page, which starts at Skip. Then is the progress after it.
	Held string    `json:"held,omitempty"`
	Skip int       `json:"skip,omitempty"`
	Then *progress `json:"then,omitempty"`
}

// digests detects changes in full listings. It is kept in memory, so the first pass after a restart
// reports every record.
type digests struct {
	instance string

	mu      sync.Mutex
	serial  uint64
	records map[connectors.Key]digestEntry
}

type digestEntry struct {
	sum     string
	changed uint64 // the serial at which sum was first seen
	listed  bool   // in the current pass
}

// observe stores the digest of a record and reports whether it is newer than p.
func (d *digests) observe(key connectors.Key, sum string, p progress) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.records == nil {
		d.records = map[connectors.Key]digestEntry{}
	}
	e := d.records[key]
	if e.sum != sum {
		d.serial++
		e.sum, e.changed = sum, d.serial
	}
	e.listed = true
	d.records[key] = e
	return p.Instance != d.instance || e.changed > p.Serial
}

// endPass forgets the records that were not listed, and returns the current serial.
func (d *digests) endPass() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	for key, e := range d.records {
		if !e.listed {
			delete(d.records, key)
			continue
		}
		e.listed = false
		d.records[key] = e
	}
	return d.serial
}

// Scan implements connectors.Source.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.limited(q, func(p progress) ([]connectors.Item, progress, error) {
		op := o.op("list", "")
		page, err := o.listPage(ctx, op, o.list, p)
		if err != nil {
			return nil, p, err
		}
		var items []connectors.Item
		for _, r := range page.rows {
			key, err := o.keyOf(ctx, r)
			if err != nil {
				return nil, p, o.malformed(op, err)
			}
			if key != "" {
				items = append(items, o.item(ctx, key, r, o.list, q))
			}
		}
		if page.next == nil {
			return items, progress{}, nil
		}
		return items, progress{At: *page.next}, nil
	})
}

// Changes implements connectors.Source.
func (o *object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	if err := o.memory.save(); err != nil {
		return connectors.Page{}, err
	}
	return o.limited(q, func(p progress) ([]connectors.Item, progress, error) {
		op, l := o.op("list changes of", ""), o.list
		if o.changes != nil && (p.Token != "" || o.token == nil && !p.Since.IsZero()) {
			l = o.changes
		}
		page, err := o.listPage(ctx, op, l, p)
		if err != nil {
			return nil, p, err
		}
		o.merges.Polling(p.Since)
		var items []connectors.Item
		for _, r := range page.rows {
			key, changed, err := o.observe(ctx, r, &p)
			if err != nil {
				return nil, p, o.malformed(op, err)
			}
			if !changed {
				continue
			}
			if err := o.merges.Listed(key, ""); err != nil {
				return nil, p, err
			}
			items = append(items, o.item(ctx, key, r, l, q))
		}
		if p.At.Pages == 0 {
			p.Observe(o.final(page.raw, p))
			if p.Comments, items, err = o.addCommented(ctx, p.Comments, page.raw, items); err != nil {
				return nil, p, err
			}
		}
		if page.next != nil {
			p.At = *page.next
			return items, p, nil
		}
		if p, err = o.nextPass(p, page); err != nil {
			return nil, p, o.malformed(op, err)
		}
		return items, p, nil
	})
}

// addCommented adds the records that have got comments since a time to items, and returns the next such time. The
// first pass lists all records anyway. resp belongs to a request that preceded this call.
func (o *object) addCommented(ctx context.Context, since time.Time, resp *httpx.Response, items []connectors.Item) (time.Time, []connectors.Item, error) {
	if o.comments == nil || o.comments.changes == nil {
		return time.Time{}, items, nil
	}
	if !since.IsZero() {
		keys, err := o.commentedRecords(ctx, since)
		if err != nil {
			return since, nil, err
		}
		for _, key := range keys {
			if !slices.ContainsFunc(items, func(item connectors.Item) bool { return item.Key == key }) {
				items = append(items, connectors.Item{Key: key})
			}
		}
	}
	return cmp.Or(resp.Date, resp.Sent).Add(-o.overlap), items, nil
}

func (o *object) listPage(ctx context.Context, op string, l *listing, p progress) (page, error) {
	vars, start := o.vars.With("since", o.since.formatSince(p)), ""
	if l == o.changes && isURL(p.Token) {
		start = p.Token
	}
	page, err := o.conn.fetchPage(ctx, op, l, vars, p.At, start)
	// APIs reject an old cursor or token in many ways. If the cause is another, it recurs on the first page.
	if e, ok := errors.AsType[*connectors.Error](err); ok && (p.At.Next != "" || p.Token != "") &&
		(e.Class == connectors.ClassNotFound || e.Class == connectors.ClassInvalid && e.Status != 0) {
		return page, o.conn.reclassify(op, connectors.ClassCursorExpired, err)
	}
	return page, o.conn.notARecord(op, err)
}

func (f timeFormat) formatSince(p progress) any {
	if p.Token != "" || f.zone == nil {
		return p.Token
	}
	return f.format(p.Since)
}

// observe reports whether a row has changed since the last pass, and advances p.Newest.
func (o *object) observe(ctx context.Context, r row, p *progress) (key connectors.Key, changed bool, err error) {
	if key, err = o.keyOf(ctx, r); key == "" || err != nil {
		return "", false, err
	}
	pick := r.picker()
	var updated time.Time
	if !r.isBare() && !isSet(pick.optional(o.deleted)) {
		updated = pick.time(o.updated, o.conn.times)
	}
	if pick.err != nil && !errors.Is(pick.err, jsonpath.ErrMissing) {
		return key, true, nil // reading the record reports its bad time, and holds up no other
	}
	if updated.After(p.Newest) {
		p.Newest = updated
	}
	if o.changes != nil {
		return key, o.token != nil || updated.IsZero() || updated.After(p.Since), pick.err
	}
	differs := o.digests.observe(key, digest(r.json), *p)
	return key, differs || o.reread || r.isBare() || updated.After(p.Since), pick.err
}

// final returns the time up to which all changes were visible to a request.
func (o *object) final(resp *httpx.Response, p progress) time.Time {
	if !resp.Date.IsZero() {
		return resp.Date.Add(-o.overlap)
	}
	if p.Newest.IsZero() {
		return p.Since
	}
	return o.clock.Final(resp, p.Since, p.Newest)
}

// nextPass returns the progress after the last page.
func (o *object) nextPass(p progress, last page) (progress, error) {
	// Staying at the newest record is safe even if the API's times are in an unexpected zone.
	if o.updated != nil && p.Newest.Before(p.Next) && !(p.Newest.IsZero() && p.Since.IsZero()) {
		p.Next = p.Newest
	}
	if p.Since.After(p.Next) {
		p.Next = p.Since
	}
	p.EndPass()
	next := progress{Watermark: p.Watermark, Comments: p.Comments}
	switch {
	case o.changes == nil:
		next.Instance, next.Serial = o.digests.instance, o.digests.endPass()
	case o.token != nil:
		pick := last.picker()
		if next.Token = pick.id(o.token); isURL(next.Token) {
			next.Token = o.conn.resolve("", next.Token)
		}
		return next, pick.err
	}
	return next, nil
}

// item returns the item of a row, with its record if that costs no request.
func (o *object) item(ctx context.Context, key connectors.Key, r row, l *listing, q connectors.Query) connectors.Item {
	item := connectors.Item{Key: key}
	p := r.picker()
	complete := l.complete || o.read == nil && l == o.list
	switch {
	case isSet(p.optional(o.deleted)):
		item.Deleted = &connectors.Tombstone{}
	case q.KeysOnly, !complete, o.needsRequests(q.Select):
	case o.version != nil && o.version.expression.Uses("header"): // the ETag is that of the page
	default:
		// After an error the agent reads the record, which holds up no other.
		if rec, err := o.record(ctx, key, r.document, q.Select); err == nil {
			item.Record = &rec
		}
	}
	return item
}

// limited returns the page that fetch gets, in pieces of at most q.Limit items. The rest waits in
// memory. If it is lost, the page is fetched again.
func (o *object) limited(q connectors.Query, fetch func(progress) ([]connectors.Item, progress, error)) (connectors.Page, error) {
	p, err := cursor.Decode[progress](o.conn.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	items := o.oversized.Peek(p.Held)
	if p.Then == nil || p.Skip <= 0 || p.Skip >= len(items) {
		var then progress
		p.Held, p.Skip, p.Then = "", 0, nil
		if items, then, err = fetch(p); err != nil {
			return connectors.Page{}, err
		}
		p.Then = &then
	}
	rest := append([]connectors.Item(nil), items[p.Skip:]...)
	if q.Limit <= 0 || len(rest) <= q.Limit {
		o.oversized.Delete(p.Held)
		return cursor.Page(rest, cursorVersion, p.Then, p.Then.At.Pages > 0), nil
	}
	if p.Held == "" {
		for i := range items {
			items[i].Record = nil // it would be stale in a later call
		}
		p.Held = rand.Text()
		o.oversized.Put(p.Held, items)
	}
	p.Skip += q.Limit
	return cursor.Page(rest[:q.Limit], cursorVersion, p, true), nil
}
