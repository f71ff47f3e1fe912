package postgres

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/crdt/value"
)

const cursorVersion = 1

// records holds the rows that a query found.
type records map[connectors.Key]*connectors.Record

// Read implements connectors.Source.
func (t *table) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	read := func(ctx context.Context, keys []connectors.Key) (map[connectors.Key]connectors.ReadResult, error) {
		found, err := t.read(ctx, keys, sel)
		results := make(map[connectors.Key]connectors.ReadResult, len(found))
		for key, r := range found {
			results[key] = connectors.ReadResult{Record: *r}
		}
		return results, t.fail("read", err)
	}
	return batch.ReadChunks(ctx, t.conn.env.Name, keys, batchSize, read)
}

// read returns the rows in scope that have one of the keys.
func (t *table) read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) (found records, err error) {
	err = t.withLayout(ctx, sel, func(ctx context.Context, s session, l *layout) error {
		found, err = t.selectKeys(ctx, s, l, keys, sel)
		if !isDataError(err) {
			return err
		}
		// One key that does not fit the columns' types fails the whole query.
		valid, err := validKeys(ctx, s, l, keys)
		if err != nil {
			return err
		}
		found, err = t.selectKeys(ctx, s, l, valid, sel)
		return err
	})
	return found, err
}

// validKeys returns the keys that the server can convert to the key columns' types.
func validKeys(ctx context.Context, s session, l *layout, keys []connectors.Key) ([]connectors.Key, error) {
	var valid []connectors.Key
	for _, key := range keys {
		sql, args := l.keyRows([]connectors.Key{key})
		if _, err := s.query(ctx, sql, args...); err == nil {
			valid = append(valid, key)
		} else if !isDataError(err) {
			return nil, err
		}
	}
	return valid, nil
}

// keyRows returns a query that yields the key columns for each well-formed key.
func (l *layout) keyRows(keys []connectors.Key) (sql string, args []string) {
	byColumn := make([][]string, len(l.key))
	for _, key := range keys {
		if parts, ok := splitKey(key, len(l.key)); ok {
			for i, p := range parts {
				byColumn[i] = append(byColumn[i], p)
			}
		}
	}
	var casts []string
	for i, c := range l.key {
		casts = append(casts, fmt.Sprintf("unnest($%d::text[])::%s", i+1, c.sqlType))
		args = append(args, textArray(byColumn[i]))
	}
	return "SELECT " + strings.Join(casts, ", "), args
}

func (t *table) selectKeys(ctx context.Context, s session, l *layout, keys []connectors.Key, sel connectors.Selection) (records, error) {
	sql, args := l.keyRows(keys)
	list, err := t.selectRows(ctx, s, l, sel, "("+l.keyList()+") IN ("+sql+")", args)
	found := make(records, len(list))
	for _, r := range list {
		found[r.Key] = r
	}
	return found, err
}

// selectRows returns the rows in scope that match a condition, which may be
// followed by ORDER BY and LIMIT.
func (t *table) selectRows(ctx context.Context, s session, l *layout, sel connectors.Selection, condition string, args []string) ([]*connectors.Record, error) {
	columns := l.selected(sel)
	outputs := []string{
		"xmin", "NULL", `pg_relation_filenode(tableoid) AS "?column?"`,
		// A column that was dropped and added again causes no error in the query, so select the
		// highest attribute number to detect it.
		`(SELECT relnatts FROM pg_class WHERE oid = ` + l.oidText() + `) AS "?column?"`, l.keyList(),
	}
	if l.commitTimes {
		outputs[1] = "pg_xact_commit_timestamp(xmin)"
	}
	for _, c := range columns {
		// The alias keeps ORDER BY unambiguous when a key column is selected too.
		outputs = append(outputs, c.quoted+` AS "?column?"`)
	}
	sql := fmt.Sprintf("SELECT %s FROM %s WHERE %s AND %s", strings.Join(outputs, ", "), l.from, t.filter, condition)
	rows, err := s.query(ctx, sql, args...)
	if err != nil {
		return nil, err
	}
	list, first := make([]*connectors.Record, len(rows)), 4+len(l.key)
	for i, r := range rows {
		if r.text(3) != l.lastNumber {
			return nil, errStaleLayout
		}
		space, err := t.keySpace(l, r.text(2))
		if err != nil {
			return nil, err
		}
		list[i] = &connectors.Record{
			Key: joinKey(r.texts(4, first)), KeySpace: space, Revision: l.revisionPrefix(r.text(0)) + space, Updated: parseTimestamp(r[1]),
			Fields: make(map[string]value.Value, len(columns)), FieldSerials: l.numbers,
		}
		for j, c := range columns {
			if v, ok := c.decode(r[first+j]); ok {
				list[i].Fields[c.name] = v
			} else {
				t.warnOnce("a JSON value is nested too deeply or has too large a number, and is not synced; list the column in scope.as_text", c.name)
			}
		}
	}
	return list, t.loadCorrelations(ctx, s, l, list)
}

// scanPosition is the position of a listing in key order.
type scanPosition struct {
	Table string         `json:"table"` // layout.listingID
	After connectors.Key `json:"after,omitempty"`
}

// Scan implements connectors.Source.
func (t *table) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	at, err := cursor.Decode[scanPosition](t.conn.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	page, at, err := t.scan(ctx, q, at, "true")
	page.Next = cursor.Encode(cursorVersion, at)
	return page, t.fail("scan", err)
}

// scan lists the next rows that match condition and returns the position after
// them. It leaves Page.Next unset.
func (t *table) scan(ctx context.Context, q connectors.Query, at scanPosition, condition string) (connectors.Page, scanPosition, error) {
	var list []*connectors.Record
	limit, sel := pageLimit(q), selection(q)
	err := t.withLayout(ctx, sel, func(ctx context.Context, s session, l *layout) (err error) {
		after, ok := splitKey(at.After, len(l.key))
		if len(q.Cursor) > 0 && at.Table != l.listingID(q.Select) || at.After != "" && !ok {
			return errTableChanged()
		}
		at.Table = l.listingID(q.Select)
		where := condition
		if ok {
			where += " AND (" + l.keyList() + ") > (" + l.keyParams(1) + ")"
		}
		list, err = t.selectRows(ctx, s, l, sel, where+" ORDER BY "+l.keyList()+" LIMIT "+strconv.Itoa(limit), after)
		return err
	})
	page := connectors.Page{More: len(list) == limit}
	for _, r := range list {
		page.Items, at.After = append(page.Items, item(r, q)), r.Key
	}
	return page, at, err
}

func errTableChanged() error {
	return errExpired("the table was truncated, rewritten or replaced, or its columns, partitions or filter changed")
}

// keyParams returns placeholders for the key columns, numbered from first.
func (l *layout) keyParams(first int) string {
	params := make([]string, len(l.key))
	for i, c := range l.key {
		params[i] = fmt.Sprintf("$%d::%s", first+i, c.sqlType)
	}
	return strings.Join(params, ", ")
}

func pageLimit(q connectors.Query) int {
	if q.Limit <= 0 {
		return batchSize
	}
	return min(q.Limit, batchSize)
}

// noFields selects only the key and the revision.
var noFields = connectors.Selection{Fields: []string{}}

func selection(q connectors.Query) connectors.Selection {
	if q.KeysOnly {
		return noFields
	}
	return q.Select
}

func item(r *connectors.Record, q connectors.Query) connectors.Item {
	if q.KeysOnly {
		return connectors.Item{Key: r.Key, Revision: r.Revision}
	}
	return connectors.Item{Key: r.Key, Revision: r.Revision, Record: r}
}
