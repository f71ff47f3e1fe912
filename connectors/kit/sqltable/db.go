// Package sqltable implements an object of the connector port for a table behind a database/sql driver.
// A connector supplies a [Dialect], and may replace polling with its database's change log.
//
// A record is a row and its key is the text of the key columns. Its revision is a digest of all columns,
// so the table needs no version column. A write locks its row, compares the revision and reads the row
// back in one transaction.
//
// Within connectors, it may import connectors, sqlkit and sqlschema.
package sqltable

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// Dialect is the part of a connector that is specific to its database. Names are quoted with backticks
// and parameters are written as question marks in all dialects.
type Dialect interface {
	Syntax() Syntax
	// Describe returns a table's definition, or nil if the table does not exist.
	Describe(ctx context.Context, s Session, table string) (*Definition, error)
	// KeySpace returns a text that changes when the table is truncated or replaced, or "" if the
	// database has none.
	KeySpace(ctx context.Context, s Session, d *Definition) (string, error)
	// Triggers describes a table's triggers. run means that those without a guard may run.
	Triggers(ctx context.Context, s Session, d *Definition, run bool) (sqlkit.Triggers, error)
	// ForeignKeys returns the foreign keys that refer to a table. d is any table of the connection.
	ForeignKeys(ctx context.Context, s Session, d *Definition, table sqlkit.TableName) ([]sqlkit.ForeignKey, error)
	// NextID returns an id for the key column that no insert will get once a row has it. It leaves out at least skip ids.
	NextID(ctx context.Context, s Session, d *Definition, key *sqlkit.Column, skip int) (int64, error)
	// Classify converts an error of the database. It returns nil for any other error.
	Classify(err error) *Failure
}

// Syntax holds the SQL that differs between databases.
type Syntax struct {
	// CreateCorrelations creates the table [CorrelationsTable] if it is missing. Its columns owner, row_key
	// and correlation compare bytes, the first two are its primary key, and it has an index on correlation.
	CreateCorrelations string
	// CheckCorrelations, if set, needs the privileges of CreateCorrelations, and changes nothing.
	CheckCorrelations string
	// Upsert ends an INSERT into that table, and makes it replace the correlation of an existing entry.
	Upsert string
	// Lock and LockNoWait end a SELECT that locks its rows. They are empty if a write transaction locks
	// the whole database.
	Lock, LockNoWait string
	// OrderedJoin joins two tables in their order. It is empty if Lock is.
	OrderedJoin string
	// DefaultValues ends an INSERT without columns.
	DefaultValues string
	// Mark and Unmark, if set, begin and end a transaction that writes rows, so that triggers can recognize it.
	// They may use the table [CorrelationsTable].
	Mark, Unmark string
	Unchecked    Unchecked
	// Statement, if set, is the query for Definition.Statement, given a table's name.
	Statement string
	// Typeless means that a column can hold a value of any type.
	Typeless bool
	// PageBytes, unless it is 0, ends a page with the row that brings its texts to that size. It suits a database
	// that computes each row when it is fetched; a server would still send the rest.
	PageBytes int
}

// Unchecked is the SQL for sqlkit.Statement.Unchecked: the texts in place of the words INSERT and UPDATE, and the statements
// that run before and after it, if any.
type Unchecked struct{ Before, Insert, Update, After string }

// Definition is a table as its database describes it.
type Definition struct {
	// Layout has the columns and the constraints. Its key is set later.
	*sqlkit.Layout
	Indexes []sqlkit.Index
	// Details has an entry for each column.
	Details map[string]*Detail
	// Database is the name of the table's database in a change log.
	Database string
	// Returning means that INSERT supports RETURNING.
	Returning bool
	// Statement is the table's CREATE statement, if the database has Syntax.Statement.
	Statement string
	// InZone, unless it is nil, makes an INSERT, UPDATE or DELETE run at the offset that the connection's zone has at the time now.
	InZone func(statement string, now time.Time) string
}

// Detail is what a [Definition] adds to a column.
type Detail struct {
	// Select is the expression that yields the column's text. Empty means its name.
	Select string
	// Param converts a text to a parameter. Nil means the conversion of its Kind.
	Param func(text string) (any, error)
	// Placeholder is the expression of a parameter that the column is compared with. Empty means a question mark.
	Placeholder string
	// Ordinal is the column's position in a row, from 0.
	Ordinal int
	// Charset is the character set in which a text is stored, if the database has several.
	Charset string
	// TargetColumn is the column of the table Column.References that the foreign key refers to.
	TargetColumn string
	// AutoIncrement means that the table has a counter for the column. The driver reports its value as the last insert id.
	AutoIncrement bool
	// Touched means that an update that does not set the column sets it to the current time.
	Touched bool
	// Keyable means that the database compares the column exactly with a parameter.
	Keyable bool
	// KeyWarning, if set, explains why the column is unsafe as the only key unless Scope.StableKeys is set.
	KeyWarning string
}

// Failure is an error of the database.
type Failure = sqlkit.Failure

// DB is a connection's pool.
type DB struct {
	Env     connectors.Env
	pool    *sql.DB
	dialect Dialect
	syntax  Syntax
	limiter *rate.Limiter
	// loading limits how many tables read the catalog at once. If hundreds queued for a session before each of their queries, their
	// layouts would expire before they were used.
	loading chan struct{}
}

// NewDB returns a DB that owns pool. env must have its defaults.
func NewDB(env connectors.Env, pool *sql.DB, d Dialect) *DB {
	db := &DB{Env: env, pool: pool, dialect: d, syntax: d.Syntax(), limiter: rate.NewLimiter(rate.Inf, 1), loading: make(chan struct{}, 2)}
	if env.RatePerSecond > 0 {
		db.limiter.SetLimit(rate.Limit(env.RatePerSecond))
	}
	return db
}

// Close closes the pool.
func (db *DB) Close() error { return db.pool.Close() }

// TableNames returns the first column of a query's rows, as the keys of a map with empty values.
func (db *DB) TableNames(ctx context.Context, query string) (map[string]string, error) {
	rows, err := db.Query(ctx, query)
	if err != nil {
		return nil, db.Classify(err)
	}
	names := map[string]string{}
	for _, r := range rows {
		names[r.Text(0)] = ""
	}
	return names, nil
}

// Classify returns a new Error for a call that had no effect. It never wraps the database's error,
// which may contain row values.
func (db *DB) Classify(err error) *connectors.Error { return db.failure(err).Err }

// IsDenied reports whether err, which may be nil, means that the user lacks a privilege.
func (db *DB) IsDenied(err error) bool {
	return err != nil && db.Classify(err).Class == connectors.ClassDenied
}

func (db *DB) failure(err error) *Failure {
	if e, ok := errors.AsType[*connectors.Error](err); ok {
		return &Failure{Err: new(*e), Stale: errors.Is(err, errStaleLayout)}
	}
	if f := db.dialect.Classify(err); f != nil {
		return f
	}
	message, hint := sqlkit.DescribeFailure(err)
	return &Failure{Err: &connectors.Error{Class: connectors.ClassUnavailable, Message: message, Hint: hint, Err: err}}
}

// Do calls f with a session outside a transaction, and a context that is limited by Env.Timeout.
func (db *DB) Do(ctx context.Context, f func(context.Context, Session) error) error {
	if err := db.limiter.Wait(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, db.Env.Timeout)
	defer cancel()
	return f(ctx, Session{db.pool, db.Env.Name})
}

// Query runs one statement outside a transaction.
func (db *DB) Query(ctx context.Context, query string, args ...any) (rows []Row, err error) {
	err = db.Do(ctx, func(ctx context.Context, s Session) error {
		rows, err = s.Query(ctx, query, args...)
		return err
	})
	return rows, err
}

// transact calls f in a transaction. The error of a COMMIT without a response is ClassAmbiguous.
func (db *DB) transact(ctx context.Context, m sqlkit.Mode, f func(context.Context, Session) error) error {
	options := &sql.TxOptions{Isolation: sql.LevelReadCommitted}
	if m == sqlkit.ReadOnly {
		options = &sql.TxOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true}
	}
	return db.Do(ctx, func(ctx context.Context, _ Session) error {
		tx, err := db.pool.BeginTx(ctx, options)
		if err != nil {
			return err
		}
		defer tx.Rollback() //nolint:errcheck // the database also rolls back when the session breaks
		if err := f(ctx, Session{runner: tx}); err != nil {
			return err
		}
		if m == sqlkit.ReadOnly || m == sqlkit.DryRun {
			return nil
		}
		if err = tx.Commit(); err == nil {
			return nil
		}
		if e := db.Classify(err); e.Class == connectors.ClassUnavailable {
			e.Class, e.Message = connectors.ClassAmbiguous, "no answer to COMMIT: "+e.Message
			return e
		}
		return err
	})
}

// Session runs statements in the pool or in a transaction.
type Session struct {
	runner interface {
		QueryContext(context.Context, string, ...any) (*sql.Rows, error)
		ExecContext(context.Context, string, ...any) (sql.Result, error)
	}
	// Connection is the name for sqlkit.Memoize, or "" in a transaction.
	Connection string
}

// Row holds the texts of a result's columns. A nil element is NULL.
type Row = sqlkit.Row

// Query returns all rows of a statement.
func (s Session) Query(ctx context.Context, query string, args ...any) ([]Row, error) {
	if s.Connection == "" {
		return s.readAll(ctx, query, args)
	}
	return sqlkit.Memoize(ctx, s.Connection, query, args, func() ([]Row, error) { return s.readAll(ctx, query, args) })
}

func (s Session) readAll(ctx context.Context, query string, args []any) (list []Row, err error) {
	err = s.forEach(ctx, query, args, func(r Row) bool {
		list = append(list, r)
		return true
	})
	if err != nil {
		return nil, err
	}
	return list, nil
}

// forEach calls f with each row of a statement, until it returns false.
func (s Session) forEach(ctx context.Context, query string, args []any, f func(Row) bool) error {
	rows, err := s.runner.QueryContext(ctx, query, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	names, err := rows.Columns()
	if err != nil {
		return err
	}
	targets := make([]any, len(names))
	for rows.Next() {
		r := make(Row, len(names))
		for i := range r {
			targets[i] = &r[i]
		}
		if err := rows.Scan(targets...); err != nil {
			return err
		}
		if !f(r) {
			break
		}
	}
	return rows.Err()
}

func (s Session) exec(ctx context.Context, query string, args ...any) error {
	_, err := s.runner.ExecContext(ctx, query, args...)
	return err
}

// Quote quotes the name of a table or a column.
func Quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// repeat returns n copies of part with a separator between them.
func repeat(part, separator string, n int) string {
	return strings.Join(slices.Repeat([]string{part}, n), separator)
}
