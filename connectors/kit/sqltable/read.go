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
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
)

// Changes implements connectors.Source by polling.
func (t *Table) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	page, err := t.Poller.Changes(ctx, t.db.Env.Name, q, t.ScanFrom)
	if err == nil {
		err = t.SaveKey(ctx)
	}
	return page, t.Fail("poll", err)
}

// ListChanges returns the items for up to sqlkit.BatchSize changes from a log.
func (t *Table) ListChanges(ctx context.Context, q connectors.Query, changes []sqlkit.Change) ([]connectors.Item, error) {
	items, deleted, err := sqlkit.ListChanges(q, changes, func(keys []connectors.Key) (sqlkit.Records, error) {
		return t.ReadKeys(ctx, keys, sqlkit.Selection(q))
	})
	if err != nil {
		return nil, err
	}
	return items, t.Prune(ctx, deleted)
}

func (tx *transaction) Select(ctx context.Context, keys []connectors.Key, sel connectors.Selection) ([]*connectors.Record, error) {
	condition, args := tx.layout.Match(tx.layout.Key, keys...)
	list, err := tx.table.selectRows(ctx, tx.Session, tx.layout, sel, condition, args)
	if len(list) == 0 {
		return nil, err
	}
	return list, tx.checkKeySpace(ctx, tx.layout)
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
	rows, err := tx.table.selectRows(ctx, tx.Session, l, connectors.Selection{}, condition, args)
	if err == nil && !locked {
		err = tx.checkKeySpace(ctx, l)
	}
	return rows, l.keySpace, err
}

// checkKeySpace must follow a query of the table, which then cannot be truncated before the transaction ends.
func (tx *transaction) checkKeySpace(ctx context.Context, l *Layout) error {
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
	list := make([]string, len(columns))
	for i, c := range columns {
		list[i] = cmp.Or(l.Details[c.Name].Select, c.Quoted)
	}
	return strings.Join(list, ", ")
}

// selectSQL returns the query for all columns of the rows in scope that match a condition.
func (l *Layout) selectSQL(condition string) string {
	return "SELECT " + l.outputs(l.Columns) + " FROM " + l.Quoted + " WHERE " + l.filter + " AND " + condition
}

// selectRows returns the rows of one table, without their children and correlations.
func (t *Table) selectRows(ctx context.Context, s Session, l *Layout, sel connectors.Selection, condition string, args []any) ([]*connectors.Record, error) {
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
	return &connectors.Record{Key: KeyOf(l.Key, key), KeySpace: l.keySpace, Revision: l.revision(r), Fields: fields}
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
