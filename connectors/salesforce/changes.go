package salesforce

import (
	"context"
	"hash/fnv"
	"maps"
	"net/url"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Changes works in passes. A pass lists the records, comments and file links whose SystemModstamp
// is not before a fixed time, with one API call per page.
//
// A row gets its SystemModstamp before its transaction commits, so passes must overlap. Most go
// back only by shortOverlap, because repeating minutes of changes with every poll would use up the
// API limit. Once per Options.CommitLag, a pass covers all the time since the watermark.

const (
	shortOverlap = 10 * time.Second
	// maxSeen bounds a cursor to about 80 kB. Further rows only cause repeated reads.
	maxSeen = maxQueryRows
	// deleteLogInterval is how often the delete log is read. It is only needed for
	// records that left the recycle bin before a pass saw them there.
	deleteLogInterval = 6 * time.Hour
)

// changeCursor is the state of Changes. Its times are on the org's clock.
type changeCursor struct {
	// Listed is when the last complete pass began. It is zero during the first load.
	Listed time.Time `json:",omitzero"`
	// Watermark is the time before which every change has been listed. The first load starts there.
	Watermark time.Time `json:",omitzero"`
	// DeleteLog is how far the delete log has been read.
	DeleteLog time.Time `json:",omitzero"`
	// Seen holds the hashes of the child rows in the last complete pass. Their
	// records need not be read again.
	Seen []uint64 `json:",omitempty"`
	Pass pass     `json:",omitzero"`
}

// pass is the state of a pass in progress.
type pass struct {
	Began                    time.Time `json:",omitzero"`
	Records, Comments, Files position  `json:",omitzero"`
	Seen                     []uint64  `json:",omitempty"`
	Bulk                     bulkState `json:",omitzero"`
}

// since returns the time from which the current pass lists changes.
func (c *changeCursor) since(lag time.Duration) time.Time {
	if c.Listed.IsZero() || c.Listed.Sub(c.Watermark) >= 2*lag {
		return c.Watermark
	}
	return c.Listed.Add(-shortOverlap)
}

func (c *changeCursor) endPass(lag time.Duration) {
	if !c.since(lag).After(c.Watermark) {
		c.Watermark = c.Pass.Began.Add(-max(lag, shortOverlap))
	}
	if c.DeleteLog.IsZero() {
		c.DeleteLog = c.Pass.Began
	}
	c.Listed, c.Seen, c.Pass = c.Pass.Began, c.Pass.Seen, pass{}
}

// Changes implements connectors.Source.
func (o *object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	start, err := cursor.Decode[changeCursor](o.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	if len(q.Cursor) == 0 {
		start.Watermark = q.Since
	}
	if q.ListsPast() {
		return withMetadata(ctx, o, func(m *metadata) (connectors.Page, error) {
			c := start
			items, done, err := reader{o, m, q.Select}.loadFirst(ctx, q, &c)
			return cursor.Page(items, cursorVersion, c, !done), err
		})
	}
	if !o.polling.Swap(true) {
		o.pollers.Add(1)
	}
	if o.skipsPoll(!start.Listed.IsZero() && start.Pass.Began.IsZero()) {
		return connectors.Page{Next: q.Cursor}, nil
	}
	page, err := withMetadata(ctx, o, func(m *metadata) (connectors.Page, error) {
		c, r := start, reader{o, m, q.Select}
		list := r.listChanges
		if c.Listed.IsZero() {
			list = r.loadFirst
		}
		items, done, err := list(ctx, q, &c)
		if err != nil {
			return connectors.Page{}, err
		}
		if done {
			c.endPass(o.opts.CommitLag)
		}
		return cursor.Page(items, cursorVersion, c, !done), nil
	})
	if err == nil {
		o.pace.polled(o.env.Now(), len(page.Items) > 0)
	}
	return page, err
}

// queryPass runs the queries for a page, and notes when the pass began.
func (r reader) queryPass(ctx context.Context, p *pass, queries ...string) ([]queryResult, error) {
	op := "list changes of " + r.m.Name
	results, clock, err := r.queryAll(ctx, op, queries...)
	switch {
	case err != nil:
		return nil, err
	case clock.IsZero():
		return nil, r.Malformed(op, "the response has no Date header; check whether a proxy removes it")
	case p.Began.IsZero():
		p.Began = clock
	}
	return results, nil
}

// childStream lists the changed rows of a child object.
type childStream struct {
	at *position
	// parent is the column with the id of the record.
	parent string
	soql   string
}

func (r reader) childStreams(p *pass, since time.Time) []childStream {
	var streams []childStream
	add := func(at *position, relationship, parent string, columns []string, condition string) {
		if relationship != "" && !at.Done {
			columns = append(columns, parent, "IsDeleted", "SystemModstamp")
			streams = append(streams, childStream{at, parent, selectFrom(columns, r.m.children[relationship], condition, modstamp(">=", since), idAfter(at.After))})
		}
	}
	add(&p.Comments, r.relationship(connectors.Comments), "ParentId", r.comments.columns(r.m), r.comments.condition)
	// Salesforce refuses to list links without a filter on one of their ids.
	add(&p.Files, r.relationship(connectors.Attachments), "LinkedEntityId", []string{"Id", "Visibility"},
		"LinkedEntityId IN ("+selectFrom([]string{"Id"}, r.m.Name)+")")
	return streams
}

// listChanges returns one page of a pass, and whether that was the last.
func (r reader) listChanges(ctx context.Context, q connectors.Query, c *changeCursor) (items []connectors.Item, done bool, err error) {
	p, since, limit := &c.Pass, c.since(r.opts.CommitLag), min(pageSize(q), batchSize)
	streams := r.childStreams(p, since)
	queries := lists.Map(streams, func(s childStream) string { return orderByID(s.soql, batchSize) })
	// The records come last, so that they include the child rows of this page.
	queries = append(queries, orderByID(r.selectInScope(r.listColumns(q), modstamp(">=", since), idAfter(p.Records.After)), limit))
	results, err := r.queryPass(ctx, p, queries...)
	if err != nil {
		return nil, false, err
	}
	records := results[len(streams)]
	p.Records.advance(records, len(records.Records), limit)
	keys := map[connectors.Key]bool{} // true for those that remain to be read
	for _, row := range records.Records {
		keys[row.key()] = false
	}
	done = p.Records.Done
	for i, s := range streams {
		s.at.advance(results[i], c.addParents(keys, limit, s.parent, results[i].Records), batchSize)
		done = done && s.at.Done
	}
	maps.DeleteFunc(keys, func(key connectors.Key, unread bool) bool { return !unread || !r.m.isKey(key) })
	rows := records.Records
	if len(keys) > 0 {
		parents, err := r.queryRows(ctx, "read "+r.m.Name, r.selectInScope(r.listColumns(q), idIn(lists.SortedKeys(keys))))
		if err != nil {
			return nil, false, err
		}
		rows = append(rows, parents...)
	}
	if items, err = r.items(ctx, q, rows); err != nil || !done {
		return items, false, err
	}
	purged, err := r.readDeleteLog(ctx, c)
	return append(items, purged...), true, err
}

// addParents adds the records of new child rows to keys, until that has limit
// elements. It returns the number of rows that it consumed.
func (c *changeCursor) addParents(keys map[connectors.Key]bool, limit int, parent string, rows []row) int {
	for i, r := range rows {
		key, hash := connectors.Key(r.text(parent)), r.hash()
		if _, listed := keys[key]; !listed && !slices.Contains(c.Seen, hash) {
			if len(keys) >= limit {
				return i
			}
			keys[key] = true
		}
		if len(c.Pass.Seen) < maxSeen {
			c.Pass.Seen = append(c.Pass.Seen, hash)
		}
	}
	return len(rows)
}

// hash covers the content, because a row can change twice within one timestamp.
func (r row) hash() uint64 {
	h := fnv.New64a()
	for _, name := range lists.SortedKeys(r) {
		h.Write(r[name])
	}
	return h.Sum64()
}

// deleteLog is the response of the sObject Get Deleted resource.
type deleteLog struct {
	DeletedRecords []struct{ ID, DeletedDate string }
}

// readDeleteLog returns tombstones for the records that are no longer in the recycle
// bin. The log cannot be filtered, so it is not used for a scope with a condition.
func (r reader) readDeleteLog(ctx context.Context, c *changeCursor) ([]connectors.Item, error) {
	const retention = 14 * 24 * time.Hour // the log has 15 days
	op, now, start := "read the delete log of "+r.m.Name, c.Pass.Began, c.DeleteLog
	if r.scope.Where != "" || now.Sub(start) < deleteLogInterval {
		return nil, nil
	}
	if oldest := now.Add(-retention); start.Before(oldest) {
		start = oldest
	}
	var log deleteLog
	err := r.Get(ctx, op, apiPath+httpx.Path("sobjects", r.m.Name, "deleted"),
		url.Values{"start": {start.Add(-time.Hour).UTC().Format(time.RFC3339)}, "end": {now.UTC().Format(time.RFC3339)}}, &log)
	c.DeleteLog = now
	if httpx.IsRefusal(err) {
		r.env.Log.Warn("the delete log is not available; a record that leaves the recycle bin early opens a hold", "error", err)
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var items []connectors.Item
	for chunk := range slices.Chunk(log.DeletedRecords, batchSize) {
		purged := map[string]string{}
		for _, d := range chunk {
			purged[d.ID] = d.DeletedDate
		}
		// A record that can still be read was listed by a pass, which can distinguish a merge from
		// a deletion.
		rows, err := r.queryRows(ctx, op, selectFrom([]string{"Id"}, r.m.Name, idIn(lists.SortedKeys(purged))))
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			delete(purged, row.id())
		}
		for _, id := range lists.SortedKeys(purged) {
			at, _ := parseTime(purged[id]) // zero means unknown
			items = append(items, connectors.Item{Key: connectors.Key(id), Deleted: &connectors.Tombstone{At: at}})
		}
	}
	return items, nil
}
