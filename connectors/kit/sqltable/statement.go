package sqltable

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// writeRow executes a statement, whose row is locked unless it is new, and returns the value for st.Key. An
// insert begins with verb.
func (l *Layout) writeRow(ctx context.Context, s Session, st *sqlkit.Statement, verb string) (connectors.Key, error) {
	w, values := st.Write, st.Values
	var err error
	args := make([]any, len(values))
	for i, a := range values {
		if args[i], err = l.param(a.Column, a.Text); err != nil {
			return "", err
		}
	}
	if w.Kind == connectors.WriteCreate {
		return l.insert(ctx, s, verb, values, args, st.Child == nil)
	}
	statement := "DELETE FROM " + l.Quoted
	if w.Kind == connectors.WriteUpdate {
		if len(values) == 0 {
			return w.Key, nil
		}
		sets := make([]string, len(values))
		for i, a := range values {
			if sets[i] = a.Column.Quoted + " = " + l.writtenParam(a.Column, string(a.Text), "?"); a.Delta {
				amount := "?"
				if a.Column.Kind == sqlkit.Decimal { // MySQL would add a text as a float
					amount = "CAST(? AS DECIMAL(65,30))"
				}
				sets[i] = fmt.Sprintf("%[1]s = coalesce(%[1]s, 0) + %s", a.Column.Quoted, amount)
			}
		}
		for _, c := range l.Columns { // a synced time stays that of the site where the change was made
			_, set := w.Fields[c.Name]
			if l.Details[c.Name].Touched && l.skipsTriggers && st.Child == nil && !set && w.Select.HasField(c.Name) {
				sets = append(sets, c.Quoted+" = "+c.Quoted)
			}
		}
		statement = "UPDATE " + l.Quoted + " SET " + strings.Join(sets, ", ")
	}
	condition, keyArgs := l.Match(l.Key, w.Key)
	if w.Kind == connectors.WriteDelete {
		if err := l.clearSelfReferences(ctx, s, condition, keyArgs); err != nil {
			return "", err
		}
	}
	condition, keyArgs = l.matchWritten(w.Key)
	_, err = changeRow(ctx, s, l.inZone(statement+" WHERE "+condition), append(args, keyArgs...))
	return w.Key, err
}

// clearSelfReferences removes the references of a row to itself, which keep InnoDB from deleting it.
func (l *Layout) clearSelfReferences(ctx context.Context, s Session, condition string, args []any) error {
	for _, c := range l.Columns {
		target := l.Details[c.Name].TargetColumn
		if c.References != l.Table || c.NotNull || target == "" {
			continue
		}
		statement := fmt.Sprintf("UPDATE %s SET %s = NULL WHERE %[2]s = %s AND %s", l.Quoted, c.Quoted, Quote(target), condition)
		if err := s.exec(ctx, statement, args...); err != nil {
			return err
		}
	}
	return nil
}

// changeRow executes a statement that must match one row.
func changeRow(ctx context.Context, s Session, statement string, args []any) (sql.Result, error) {
	result, err := s.runner.ExecContext(ctx, statement, args...)
	if err != nil {
		return nil, err
	}
	n, err := result.RowsAffected()
	if err == nil && n != 1 {
		return nil, errSkipped()
	}
	return result, err
}

func errSkipped() error {
	return sqlkit.Problem(connectors.ClassDenied, "", "a trigger skipped the write")
}

func (l *Layout) insert(ctx context.Context, s Session, verb string, values []sqlkit.Assignment, args []any, wantKey bool) (connectors.Key, error) {
	statement := verb + " INTO " + l.Quoted + l.defaultValues
	if len(values) > 0 {
		names := sqlkit.Join(values, func(a sqlkit.Assignment) string { return a.Column.Quoted })
		params := sqlkit.Join(values, func(a sqlkit.Assignment) string { return l.writtenParam(a.Column, string(a.Text), "?") })
		statement = fmt.Sprintf("%s INTO %s (%s) VALUES (%s)", verb, l.Quoted, names, params)
	}
	statement = l.inZone(statement)
	if wantKey && l.Returning && !slices.ContainsFunc(l.Key, l.isShifted) {
		return l.queryKey(ctx, s, statement+" RETURNING "+l.outputs(l.Key), args, errSkipped())
	}
	result, err := changeRow(ctx, s, statement, args)
	if err != nil {
		return "", err
	}
	if !wantKey {
		return "new", nil
	}
	return l.insertedKey(ctx, s, values, result)
}

// insertedKey returns the key of a row that was inserted without RETURNING.
func (l *Layout) insertedKey(ctx context.Context, s Session, values []sqlkit.Assignment, result sql.Result) (connectors.Key, error) {
	parts := make([]string, len(l.Key))
	for i, c := range l.Key {
		given := slices.IndexFunc(values, func(a sqlkit.Assignment) bool { return a.Column == c && a.Text != nil })
		switch {
		case given >= 0:
			parts[i] = string(values[given].Text)
		case l.Details[c.Name].AutoIncrement:
			id, err := result.LastInsertId()
			if err != nil {
				return "", err
			}
			if parts[i] = strconv.FormatUint(uint64(id), 10); len(parts) == 1 { //nolint:gosec // the driver converted it from uint64
				return connectors.JoinKey(parts), nil
			}
		default:
			return "", sqlkit.Problem(connectors.ClassInvalid, c.Name, "the server does not report the default of a key column; bind the column, or make it AUTO_INCREMENT")
		}
	}
	return l.storedKey(ctx, s, connectors.JoinKey(parts))
}

// storedKey returns the key of the row that was written with a key. The stored text may differ, as that of a time with a fraction does.
func (l *Layout) storedKey(ctx context.Context, s Session, written connectors.Key) (connectors.Key, error) {
	condition, args := l.Match(l.Key, written)
	return l.queryKey(ctx, s, "SELECT "+l.outputs(l.Key)+" FROM "+l.Quoted+" WHERE "+condition, args,
		sqlkit.Problem(connectors.ClassInvalid, "", "the database would round or change the key; widen its columns"))
}

// queryKey returns the key that a query yields, or else the error missing.
func (l *Layout) queryKey(ctx context.Context, s Session, query string, args []any, missing error) (connectors.Key, error) {
	rows, err := s.Query(ctx, query, args...)
	if err != nil {
		return "", err
	}
	if len(rows) != 1 {
		return "", missing
	}
	return KeyOf(l.Key, rows[0]), nil
}
