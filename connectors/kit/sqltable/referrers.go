package sqltable

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// QuoteName quotes a name that may have several parts.
func QuoteName(parts ...string) string { return strings.Join(lists.Map(parts, Quote), ".") }

func (tx *transaction) ForeignKeys(ctx context.Context, table sqlkit.TableName) ([]sqlkit.ForeignKey, error) {
	return tx.table.db.dialect.ForeignKeys(ctx, tx.Session, tx.layout.Definition, table)
}

func (tx *transaction) Locate(table string) sqlkit.TableName {
	return sqlkit.TableName{Schema: tx.layout.Name.Schema, Name: table}
}

func (tx *transaction) Matching(ctx context.Context, child *sqlkit.Child, keys []connectors.Key, targets []string, condition string) ([]connectors.Key, error) {
	l := tx.layout.of(&sqlkit.Statement{Child: child})
	match, args := l.Match(l.Key, keys...)
	// InnoDB checks a new reference in the index of the referenced columns, whose entries a lock on the row does not cover.
	isKey := slices.EqualFunc(l.Key, targets, func(c *sqlkit.Column, name string) bool { return c.Name == name })
	if join := tx.table.db.syntax.OrderedJoin; join != "" && !isKey {
		on := strings.Join(lists.Map(targets, func(name string) string { return fmt.Sprintf("b.%s = a.%[1]s", Quote(name)) }), " AND ")
		lock := fmt.Sprintf("SELECT 1 FROM (SELECT %s FROM %s WHERE %s) a %s %[2]s b ON %[5]s%s", sqlkit.Join(targets, Quote), l.Quoted, match, join, on, tx.lock)
		if _, err := tx.Query(ctx, lock, args...); err != nil {
			return nil, err
		}
	}
	rows, err := tx.Query(ctx, fmt.Sprintf("SELECT %s FROM %s %s WHERE %s AND %s", l.outputs(l.Key), l.Quoted, sqlkit.RowAlias, match, condition), args...)
	return lists.Map(rows, func(r Row) connectors.Key { return KeyOf(l.Key, r) }), err
}

func (tx *transaction) ChangeKey(ctx context.Context, key connectors.Key, values []sqlkit.Assignment) (connectors.Key, error) {
	l := tx.layout
	update := &sqlkit.Statement{Write: &connectors.Write{Kind: connectors.WriteUpdate, Key: key, Select: sqlkit.NoFields()}, Values: values}
	if _, err := l.writeRow(ctx, tx.Session, update, ""); err != nil {
		return "", err
	}
	parts, _ := sqlkit.SplitKey(key, len(l.Key))
	for _, a := range values {
		parts[slices.Index(l.Key, a.Column)] = string(a.Text)
	}
	return l.storedKey(ctx, tx.Session, connectors.JoinKey(parts))
}

func (tx *transaction) GenerateKey(ctx context.Context, key connectors.Key, skip int, followers []sqlkit.Follower) (connectors.Key, error) {
	l, db := tx.layout, tx.table.db
	old, err := strconv.ParseInt(string(key), 10, 64)
	if err != nil {
		return "", sqlkit.ErrNoRow()
	}
	id, err := db.dialect.NextID(ctx, tx.Session, l.Definition, l.Key[0], skip)
	if err != nil {
		return "", err
	}
	// With followers, the references are broken until the last statement.
	syntax := Unchecked{Update: "UPDATE"}
	if len(followers) > 0 {
		syntax = db.syntax.Unchecked
	}
	return connectors.Key(strconv.FormatInt(id, 10)), tx.between(ctx, syntax.Before, syntax.After, func() error {
		for _, f := range append(slices.Clip(followers), sqlkit.Follower{Table: l.Name, Columns: []string{l.Key[0].Name}}) {
			for _, column := range f.Columns {
				update := fmt.Sprintf("%s %s SET %s = ? WHERE %[3]s = ?", syntax.Update, QuoteName(f.Table.Schema, f.Table.Name), Quote(column))
				if err := tx.exec(ctx, update, id, old); err != nil {
					return err
				}
			}
		}
		return nil
	})
}
