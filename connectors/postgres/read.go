package postgres

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
)

func (tx *transaction) Select(ctx context.Context, keys []connectors.Key, sel connectors.Selection) ([]*connectors.Record, error) {
	list, err := tx.selectKeys(ctx, keys, sel)
	if tx.mode != sqlkit.ReadOnly || !isDataError(err) {
		tx.returned = append(tx.returned, list...)
		return list, err
	}
	// One key that does not fit the columns' types fails the whole query.
	if err := tx.rollBack(ctx); err != nil {
		return nil, err
	}
	if keys, err = validKeys(ctx, tx.session, tx.layout, keys); err != nil {
		return nil, err
	}
	if err := tx.begin(ctx, ""); err != nil {
		return nil, err
	}
	return tx.selectKeys(ctx, keys, sel)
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
	byColumn := make([][]string, len(l.Key))
	for _, key := range keys {
		if parts, ok := sqlkit.SplitKey(key, len(l.Key)); ok {
			for i, p := range parts {
				byColumn[i] = append(byColumn[i], p)
			}
		}
	}
	var casts []string
	for i, c := range l.Key {
		casts = append(casts, "unnest("+arrayParam(i+1)+")::"+c.Type)
		args = append(args, textArray(byColumn[i]))
	}
	return "SELECT " + strings.Join(casts, ", "), args
}

func (tx *transaction) selectKeys(ctx context.Context, keys []connectors.Key, sel connectors.Selection) ([]*connectors.Record, error) {
	sql, args := tx.layout.keyRows(keys)
	var dated []connectors.Key
	if tx.mode == sqlkit.ReadOnly {
		dated = keys
	}
	return tx.table.selectRows(ctx, tx.session, tx.layout, sel, "("+tx.layout.KeyList()+") IN ("+sql+")", args, dated)
}

func (tx *transaction) SelectAfter(ctx context.Context, after connectors.Key, condition string, limit int, sel connectors.Selection) ([]*connectors.Record, bool, error) {
	l := tx.layout
	parts, _ := sqlkit.SplitKey(after, len(l.Key))
	if after != "" {
		condition += " AND (" + l.KeyList() + ") > (" + l.keyParams() + ")"
	}
	list, err := tx.table.selectRows(ctx, tx.session, l, sel, condition+" ORDER BY "+l.KeyList()+" LIMIT "+strconv.Itoa(limit), parts, nil)
	return list, len(list) == limit, err
}

// selectRows returns the rows in scope that match a condition, which may be followed by ORDER BY and LIMIT. The rows with
// the keys in dated get connectors.Record.Edits.
func (t *table) selectRows(ctx context.Context, s session, l *layout, sel connectors.Selection, condition string, args []string, dated []connectors.Key) ([]*connectors.Record, error) {
	columns := l.Selected(sel)
	outputs := []string{
		"xmin", "NULL", `pg_relation_filenode(tableoid) AS "?column?"`,
		// A column that was dropped and added again causes no error in the query, so select the
		// highest attribute number to detect it.
		`(SELECT relnatts FROM pg_class WHERE oid = ` + l.oidText() + `) AS "?column?"`, l.KeyList(),
	}
	if l.commitTimes {
		outputs[1] = "pg_xact_commit_timestamp(xmin)"
	}
	for _, c := range columns {
		// The alias keeps ORDER BY unambiguous when a key column is selected too.
		outputs = append(outputs, c.Quoted+` AS "?column?"`)
	}
	sql := fmt.Sprintf("SELECT %s FROM %s WHERE %s AND %s", strings.Join(outputs, ", "), l.from, t.filter, condition)
	var list []*connectors.Record
	var images sqlkit.Images
	builder := recordBuilder{table: t, layout: l, columns: columns, sel: sel}
	err := s.forEach(ctx, sql, args, func(r row) error {
		if string(r[3]) != l.lastNumber {
			return errStaleLayout
		}
		if err := builder.setVersion(r[0], r[2], r[1]); err != nil {
			return err
		}
		if list == nil && dated != nil { // as late as possible, so that the stream has what the query sees
			images = t.images(dated)
		}
		record := builder.build(keyIn(r, 4, len(l.Key)), r[4+len(l.Key):])
		record.Edits = images.Edits(record.Key, columns, r[4+len(l.Key):], sel)
		list = append(list, record)
		return nil
	})
	if err == nil && len(list) == 0 {
		err = t.checkVisible(ctx, s, l)
	}
	if err != nil {
		return nil, err
	}
	return list, nil
}

// recordBuilder converts the rows of one result.
type recordBuilder struct {
	table   *table
	layout  *layout
	columns []*sqlkit.Column
	sel     connectors.Selection

	xmin, file string
	shared     connectors.Record // by consecutive rows of one transaction and file
}

// setVersion sets the transaction, the file and the commit time of the next rows.
func (b *recordBuilder) setVersion(xmin, file, committed []byte) error {
	if string(xmin) == b.xmin && string(file) == b.file {
		return nil
	}
	b.xmin, b.file = string(xmin), string(file)
	space, err := b.table.keySpace(b.layout, b.file)
	b.shared = connectors.Record{KeySpace: space, Revision: b.layout.revisionPrefix(b.xmin) + space, Updated: parseTimestamp(committed), FieldSerials: b.layout.numbers}
	b.shared.Columns = b.layout.Types()
	return err
}

// build returns the record for a row that starts with the values of b.columns.
func (b *recordBuilder) build(key connectors.Key, values row) *connectors.Record {
	record := b.shared
	record.Key, record.Fields = key, make(map[string]value.Value, len(b.columns))
	for i, c := range b.columns {
		record.Fields[c.Name] = c.Read(values[i], b.sel)
	}
	return &record
}

// keyParams returns the parameters for the key columns, numbered from 1.
func (l *layout) keyParams() string {
	params := make([]string, len(l.Key))
	for i, c := range l.Key {
		params[i] = fmt.Sprintf("$%d::%s", 1+i, c.Type)
	}
	return strings.Join(params, ", ")
}
