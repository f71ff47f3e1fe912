package sqltable

import (
	"context"
	"database/sql/driver"
	"fmt"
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

// FailSetup returns err as the error of an operation on the whole database, or nil.
func (db *DB) FailSetup(op string, err error) error {
	if err == nil {
		return nil
	}
	e := db.Classify(err)
	e.System, e.Op = db.Env.Name, op
	return e
}
