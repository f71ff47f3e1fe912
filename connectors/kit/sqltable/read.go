package sqltable

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
)

func (tx *transaction) Select(ctx context.Context, keys []connectors.Key, sel connectors.Selection) ([]*connectors.Record, error) {
	l := tx.layout
	condition, args := l.Match(l.Key, keys...)
	var list []*connectors.Record
	var images sqlkit.Images
	err := tx.forEach(ctx, l.selectSQL(condition), args, func(r Row) bool {
		if list == nil && tx.readOnly && tx.table.Images != nil { // as late as possible, so that the log has what the query sees
			images = tx.table.Images(keys)
		}
		record := l.record(r, sel)
		record.Edits = images.Edits(record.Key, l.Columns, r, sel)
		list = append(list, record)
		return true
	})
	if err != nil || len(list) == 0 {
		return nil, err
	}
	return list, tx.checkKeySpace(ctx, l)
}

func (tx *transaction) SelectAfter(ctx context.Context, after connectors.Key, condition string, limit int, sel connectors.Selection) (list []*connectors.Record, more bool, err error) {
	l := tx.layout
	later, args, ok := l.after(after)
	if !ok {
		return nil, false, sqlkit.ErrTableChanged()
	}
	query := l.selectSQL(fmt.Sprintf("%s AND %s ORDER BY %s LIMIT %d", condition, later, l.KeyList(), limit))
	room, full := cmp.Or(tx.table.db.syntax.PageBytes, math.MaxInt), false
	err = tx.forEach(ctx, query, args, func(r Row) bool {
		for _, text := range r {
			room -= len(text)
		}
		list, full = append(list, l.record(r, sel)), room <= 0
		return !full
	})
	if err != nil {
		return nil, false, err
	}
	if len(list) == 0 {
		return nil, false, nil
	}
	return list, full || len(list) == limit, tx.checkKeySpace(ctx, l)
}

func (tx *transaction) SelectChildren(ctx context.Context, child int, parents []connectors.Key, locked bool) ([]*connectors.Record, string, error) {
	c, l := tx.layout.Children[child], tx.layout.ChildLayouts[child]
	condition, args := l.Match([]*sqlkit.Column{c.Parent}, parents...)
	if condition += " ORDER BY " + c.OrderList(); locked {
		condition += tx.lock
	}
	rows, err := tx.selectRows(ctx, l, connectors.Selection{}, condition, args)
	if err == nil && !locked {
		err = tx.checkKeySpace(ctx, l)
	}
	return rows, l.keySpace, err
}

// checkKeySpace must follow a query of the table, which then cannot be truncated before the transaction ends. In a
// database without key spaces, it notices a table that was rebuilt with another definition.
func (tx *transaction) checkKeySpace(ctx context.Context, l *Layout) error {
	if query := tx.table.db.syntax.Statement; query != "" {
		rows, err := tx.Query(ctx, query, l.Table)
		if err != nil {
			return err
		}
		if len(rows) == 0 || rows[0].Text(0) != l.Statement {
			return errStaleLayout
		}
	}
	if reader, ok := tx.table.db.dialect.(StorageReader); ok {
		file, err := reader.StorageFile(ctx, tx.Session, l.Definition)
		if err == nil && file != l.Storage.Files[0] {
			return errStaleLayout
		}
		return err
	}
	if tx.table.scope.StableKeys {
		return nil
	}
	space, err := tx.table.db.dialect.KeySpace(ctx, tx.Session, l.Definition)
	if err == nil && space != l.keySpace {
		return errStaleLayout
	}
	return err
}

// outputs returns the expressions that yield the texts of the columns.
func (l *Layout) outputs(columns []*sqlkit.Column) string {
	return sqlkit.Join(columns, func(c *sqlkit.Column) string { return cmp.Or(l.Details[c.Name].Select, c.Quoted) })
}

// selectSQL returns the query for all columns of the rows in scope that match a condition.
func (l *Layout) selectSQL(condition string) string {
	return "SELECT " + l.outputs(l.Columns) + " FROM " + l.Quoted + " WHERE " + l.filter + " AND " + condition
}

// selectRows returns the rows of one table, without their children and correlations.
func (s Session) selectRows(ctx context.Context, l *Layout, sel connectors.Selection, condition string, args []any) ([]*connectors.Record, error) {
	var list []*connectors.Record
	err := s.forEach(ctx, l.selectSQL(condition), args, func(r Row) bool {
		list = append(list, l.record(r, sel))
		return true
	})
	if err != nil {
		return nil, err
	}
	return list, nil
}

// record converts a row of selectSQL.
func (l *Layout) record(r Row, sel connectors.Selection) *connectors.Record {
	key, fields := make(Row, len(l.Key)), map[string]value.Value{}
	for j, c := range l.Columns {
		if k := slices.Index(l.Key, c); k >= 0 {
			key[k] = r[j]
		}
		if sel.HasField(c.Name) {
			fields[c.Name] = c.Read(columnText(c, r[j]), sel)
		}
	}
	return &connectors.Record{Key: KeyOf(l.Key, key), KeySpace: l.keySpace, Revision: l.revision(r), Fields: fields, Columns: l.Types()}
}

// revision returns 96 bits of a digest of a row and of what gives it meaning.
func (l *Layout) revision(r Row) string {
	data := []byte(l.version + l.keySpace)
	for _, text := range r {
		size := int64(len(text))
		if text == nil {
			size = -1
		}
		data = append(binary.AppendVarint(data, size), text...)
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:12])
}
