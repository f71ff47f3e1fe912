package sqltable

import (
	"context"
	"database/sql/driver"
	"fmt"

	"github.com/entente-sync/entente/connectors/kit/sqlschema"
)

// Exec implements a part of sqlschema.Database. Its error has the database's own message.
func (db *DB) Exec(ctx context.Context, statements []string) error {
	conn, err := db.pool.Conn(ctx)
	if err != nil {
		return db.FailSetup("connect", err)
	}
	// Discarding the session also ends a transaction that a failed statement has left open.
	defer conn.Raw(func(any) error { return driver.ErrBadConn }) //nolint:errcheck // it returns that error
	for _, statement := range statements {
		if _, err := conn.ExecContext(ctx, statement); err != nil {
			return fmt.Errorf("%.80q: %w", statement, err)
		}
	}
	return nil
}

// Highest implements a part of sqlschema.Database.
func (db *DB) Highest(ctx context.Context, t *sqlschema.Table, c *sqlschema.Column, r sqlschema.Range) (int64, bool, error) {
	rows, err := db.Query(ctx, fmt.Sprintf("SELECT max(%s) FROM %s WHERE %[1]s BETWEEN ? AND ?", Quote(c.Name), Quote(t.Name)), r.Min, r.Max)
	if db.IsDenied(err) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, db.FailSetup("read "+t.Name, err)
	}
	return rows[0].Int64(0), rows[0][0] != nil, nil
}

// FailSetup returns err as the error of an operation on the whole database, or nil.
func (db *DB) FailSetup(op string, err error) error {
	if err == nil {
		return nil
	}
	e := db.Classify(err)
	e.System, e.Op = db.Env.Name, op
	return e
}
