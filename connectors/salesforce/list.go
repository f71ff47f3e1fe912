package salesforce

import (
	"cmp"
	"context"
	"maps"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	cursorVersion = 1
	// maxQueryRows is the most rows that one response has.
	maxQueryRows = 2000
)

// position is how far a query in the order of ids has been read. That order is not
// disturbed by edits, and needs no query locator, which would expire.
type position struct {
	After string `json:",omitempty"`
	Done  bool   `json:",omitempty"`
}

func orderByID(soql string, limit int) string {
	return soql + " ORDER BY Id LIMIT " + strconv.Itoa(limit)
}

// advance moves past the first n rows of the result of a query with the given limit.
func (p *position) advance(result queryResult, n, limit int) {
	if n > 0 {
		p.After = result.Records[n-1].id()
	}
	p.Done = n == len(result.Records) && n < limit && *result.Done
}

// pageSize returns the most items for a page.
func pageSize(q connectors.Query) int {
	size := batchSize
	if q.KeysOnly {
		size = maxQueryRows
	}
	return q.PageSize(size)
}

// listColumns returns the SELECT list for a listing.
func (r reader) listColumns(q connectors.Query) []string {
	switch {
	case !q.KeysOnly:
		return r.columns()
	case q.Summarize == nil:
		return []string{"Id"}
	}
	columns := r.m.existing("Id", "CreatedById", "LastModifiedDate", "SystemModstamp")
	for _, f := range r.m.fields {
		if q.Summarizes(f.FieldSchema) {
			columns = append(columns, f.columnNames()...)
		}
	}
	return lists.SortedSet(columns)
}

// summarize sets the summaries that q asks for. rows has the row of each item.
func (r reader) summarize(ctx context.Context, q connectors.Query, items []connectors.Item, rows []row) error {
	if q.Summarize == nil || len(rows) == 0 {
		return nil
	}
	self, err := r.identity(ctx)
	if err != nil {
		return err
	}
	fields := maps.Clone(r.m.fields)
	maps.DeleteFunc(fields, func(name string, f *field) bool {
		return !q.Summarizes(f.FieldSchema) || !q.KeysOnly && !r.sel.HasField(name) || r.members != nil && name == fieldMemberContact
	})
	records := make([]*connectors.Record, len(rows))
	for i, row := range rows {
		records[i] = &connectors.Record{Fields: map[string]value.Value{}}
		for name, f := range fields {
			if v, err := f.read(row); err == nil { // otherwise the agent's Read reports the error
				records[i].Fields[name] = v
			}
		}
	}
	if err := r.resolveUsers(ctx, records); err != nil {
		return err
	}
	for i, row := range rows {
		if creator := row.text("CreatedById"); items[i].Deleted == nil {
			items[i].Summary = &connectors.Summary{
				Fields: records[i].Fields, Updated: cmp.Or(row.time("LastModifiedDate"), row.time("SystemModstamp")),
				Foreign: creator != "" && creator != self.UserID,
			}
		}
	}
	return nil
}

// items converts rows that have r.listColumns.
func (r reader) items(ctx context.Context, q connectors.Query, rows []row) ([]connectors.Item, error) {
	var results batch.Records
	if !q.KeysOnly {
		var err error
		if results, err = r.results(ctx, rows); err != nil {
			return nil, err
		}
	}
	items := make([]connectors.Item, len(rows))
	for i, row := range rows {
		if !r.m.isKey(row.key()) {
			return nil, r.Missing("list "+r.m.Name, "Id")
		}
		items[i].Key = row.key()
		switch result, ok := results[items[i].Key]; {
		case !ok || result.Err != nil: // the caller's Read reports a merge or a bad value
		case result.Record.Deleted:
			items[i].Deleted = &connectors.Tombstone{At: row.time("SystemModstamp")}
		default:
			items[i].Record = &result.Record
		}
	}
	return items, r.summarize(ctx, q, items, rows)
}

// Scan implements connectors.Source.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	start, err := cursor.Decode[position](o.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	return withMetadata(ctx, o, func(m *metadata) (connectors.Page, error) {
		r, limit, at := reader{o, m, q.Select}, pageSize(q), start
		results, _, err := o.queryAll(ctx, "list "+m.Name, orderByID(o.selectInScope(r.listColumns(q), m.notDeleted(), idAfter(at.After)), limit))
		if err != nil {
			return connectors.Page{}, err
		}
		rows := results[0].Records
		at.advance(results[0], len(rows), limit)
		items, err := r.items(ctx, q, rows)
		return cursor.Page(items, cursorVersion, at, !at.Done), err
	})
}
