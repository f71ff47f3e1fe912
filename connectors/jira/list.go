package jira

import (
	"context"
	"maps"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	scanCursorVersion    = 1
	changesCursorVersion = 3

	// maxListed bounds the size of a cursor. Issues beyond it are listed at every
	// poll while they are in the overlap, and the agent skips them by revision.
	maxListed = 2000
)

// Scan implements connectors.Source.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return o.scan(ctx, q, o.scopeJQL(), false)
}

// listPast is Changes for a listing of the past.
func (o *object) listPast(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	// JQL promises no finer precision than a minute.
	jql := o.scopeJQL() + " AND updated < " + formatMillis(q.Until.Add(time.Minute-1).Truncate(time.Minute))
	if !q.Since.IsZero() {
		jql += " AND updated >= " + formatMillis(q.Since.Truncate(time.Minute))
	}
	return o.scan(ctx, q, jql, true)
}

func (o *object) scan(ctx context.Context, q connectors.Query, jql string, firstLoad bool) (connectors.Page, error) {
	from, err := cursor.Decode[position](o.env.Name, scanCursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	found, items, err := o.searchItems(ctx, q, jql, from, firstLoad)
	if err != nil {
		return connectors.Page{}, err
	}
	for i, iss := range found.issues {
		items[i].Provisional = o.mayChangeUnnoticed(iss, found.at)
	}
	return cursor.Page(items, scanCursorVersion, found.next, found.next != position{}), nil
}

// searchItems returns the next issues of a search, and an item for each.
func (o *object) searchItems(ctx context.Context, q connectors.Query, jql string, from position, firstLoad bool) (searchPage, []connectors.Item, error) {
	s := search{jql: jql, limit: q.Limit}
	var summaries *reader // of only the fields of Query.Summarize
	var err error
	if q.Summarize != nil {
		if summaries, err = o.newReader(ctx, connectors.Selection{Fields: q.Summarize}); err != nil {
			return searchPage{}, nil, err
		}
		maps.DeleteFunc(summaries.table, func(_ string, f field) bool { return !q.Summarizes(f.FieldSchema) })
		s.fields, s.withCorrelation = lists.SortedSet(append(summaries.table.ids(), "creator")), true
	}
	var found searchPage
	var records map[string]*connectors.Record
	if firstLoad && !o.cloud && !q.KeysOnly {
		found, records, err = o.searchRecords(ctx, s, from, q.Select)
	} else {
		found, err = o.searchPage(ctx, s, from)
	}
	if err != nil {
		return searchPage{}, nil, err
	}
	items := make([]connectors.Item, len(found.issues))
	for i, iss := range found.issues {
		items[i] = connectors.Item{Key: connectors.Key(iss.ID), Revision: iss.revision(), Record: records[iss.ID]}
		if summaries != nil {
			items[i].Summary = summaries.summary(iss)
		}
	}
	return found, items, nil
}

func (r *reader) summary(iss *issue) *connectors.Summary {
	var rec connectors.Record
	if r.setFields(&rec, iss) != nil { // the agent's Read reports the error
		return nil
	}
	foreign := !actor(iss.Fields.Creator, r.account).Self && decodeKeys(iss.Properties[correlationProperty]).PairKey == ""
	return &connectors.Summary{Fields: rec.Fields, Updated: iss.Fields.Updated.Time, Foreign: foreign}
}

// hasCoarseRevision reports whether the issue's update time may have been cut to
// whole seconds, as Data Center does with some databases.
func (c *connection) hasCoarseRevision(iss *issue) bool {
	return !c.cloud && iss.Fields.Updated.Nanosecond() == 0
}

// mayChangeUnnoticed reports whether the issue can still change without a new revision.
func (c *connection) mayChangeUnnoticed(iss *issue, now time.Time) bool {
	return c.hasCoarseRevision(iss) && now.Sub(iss.Fields.Updated.Time) < 2*time.Second
}

// changesCursor is a position in a series of passes. Each pass lists the issues
// that were updated since shortly before the previous pass began.
type changesCursor struct {
	cursor.Watermark
	Position position `json:"position,omitzero"`
	// First marks the first pass, if that has a lower bound.
	First bool `json:"first,omitempty"`
	// Deleted is the sequence number of the last listed deletion.
	Deleted int64 `json:"deleted,omitempty"`
}

// Changes implements connectors.Source.
func (o *object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	if q.ListsPast() {
		return o.listPast(ctx, q)
	}
	return cursor.Advance(o.env.Name, changesCursorVersion, q, func(cur *changesCursor, page *connectors.Page) (err error) {
		if len(q.Cursor) == 0 && !q.Since.IsZero() {
			cur.Since, cur.First = q.Since.Truncate(time.Minute), true
		}
		if page.Items, cur.Deleted, err = o.listDeletions(ctx, cur.Deleted, q.Limit); err != nil {
			return err
		}
		for page.More = true; page.More && len(page.Items) == 0; page.More = cur.Position != (position{}) {
			if page.Items, err = o.listChanges(ctx, cur, q); err != nil {
				return err
			}
		}
		return nil
	})
}

// listChanges reads one page of the current pass and advances cur.
func (o *object) listChanges(ctx context.Context, cur *changesCursor, query connectors.Query) ([]connectors.Item, error) {
	jql := o.scopeJQL()
	if !cur.Since.IsZero() {
		jql += " AND updated >= " + formatMillis(cur.Since)
	}
	found, all, err := o.searchItems(ctx, query, jql, cur.Position, cur.Since.IsZero() || cur.First)
	if err != nil {
		return nil, err
	}
	cur.Observe(o.lowerBound(found.at))
	var items []connectors.Item
	for i, iss := range found.issues {
		if cur.WasListed(iss.ID, iss.Fields.Updated.Time) {
			continue
		}
		// The agent may know a coarse revision from a read between two edits.
		all[i].Provisional = o.hasCoarseRevision(iss)
		items = append(items, all[i])
		if !o.mayChangeUnnoticed(iss, found.at) {
			cur.MarkListed(iss.ID, iss.Fields.Updated.Time, maxListed)
		}
	}
	if cur.Position = found.next; cur.Position == (position{}) {
		cur.First = false
		cur.EndSearchPass()
	}
	return items, nil
}

// searchRecords is searchPage for a first load from Data Center, which has no other
// bulk read. It also returns the records that need no Read, by id: those of issues
// that were last updated before the search lag and that this connection has not
// fetched or created. If the index still lacks an edit of such an issue, the next
// pass lists the issue again.
func (o *object) searchRecords(ctx context.Context, q search, from position, sel connectors.Selection) (searchPage, map[string]*connectors.Record, error) {
	r, err := o.newReader(ctx, sel)
	if err != nil {
		return searchPage{}, nil, err
	}
	detailed := q
	detailed.details = new(r.parts())
	found, err := o.searchPage(ctx, detailed, from)
	if connectors.ClassOf(err) == connectors.ClassMalformed {
		// One oversized or unexpected issue must not block the listing.
		found, err = o.searchPage(ctx, q, from)
		return found, nil, err
	}
	if err != nil {
		return searchPage{}, nil, err
	}
	indexed := lists.Without(found.issues, func(iss *issue) bool {
		_, fetched := o.correlations.get(issueRef(iss.ID))
		// The search omits the correlation key of the account's own issues.
		own := actor(iss.Fields.Creator, r.account).Self
		return fetched || own || !iss.Fields.Updated.Before(o.lowerBound(found.at))
	})
	records := map[string]*connectors.Record{}
	for key, result := range r.records(ctx, indexed) {
		if result.Err == nil { // otherwise the agent's Read reports the error
			records[string(key)] = &result.Record
		}
	}
	return found, records, nil
}
