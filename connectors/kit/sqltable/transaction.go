package sqltable

import (
	"context"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// executor implements sqlkit.Executor.
type executor struct{ *Table }

// transaction implements sqlkit.Tx.
type transaction struct {
	Session
	table  *Table
	layout *Layout
	lock   string // ends the queries that lock rows
	// readOnly means that the transaction has the mode sqlkit.ReadOnly.
	readOnly bool
}

func (e executor) Transact(ctx context.Context, l *Layout, m sqlkit.Mode, id string, f func(context.Context, sqlkit.Tx) error) error {
	return e.db.transact(ctx, m, func(ctx context.Context, s Session) (err error) {
		// The entry LastTransactionKey is the object's lock.
		tx := &transaction{Session: s, table: e.Table, layout: l, readOnly: m == sqlkit.ReadOnly}
		if id != "" {
			err = tx.PutEntries(ctx, e.Owner, sqlkit.Entries{sqlkit.LastTransactionKey: id}, false)
		} else if m == sqlkit.Locked || m == sqlkit.Commit {
			_, err = s.Query(ctx, "SELECT 1 FROM "+CorrelationsTable+" WHERE owner = ? AND row_key = ?"+e.db.syntax.Lock, e.Owner, sqlkit.LastTransactionKey)
		}
		if err != nil {
			return err
		}
		if e.db.syntax.Mark == "" || !l.HasCorrelations || m != sqlkit.Commit && m != sqlkit.DryRun {
			return f(ctx, tx)
		}
		return s.between(ctx, e.db.syntax.Mark, e.db.syntax.Unmark, func() error { return f(ctx, tx) })
	})
}

// between calls f between two statements, which may both be "". It stops at the first error.
func (s Session) between(ctx context.Context, before, after string, f func() error) error {
	if before == "" {
		return f()
	}
	if err := s.exec(ctx, before); err != nil {
		return err
	}
	if err := f(); err != nil {
		return err
	}
	return s.exec(ctx, after)
}

// Lock does not wait for the rows of a batch, because a deadlock would abort the smaller transaction, which
// is usually the user's.
func (tx *transaction) Lock(ctx context.Context, statements []*sqlkit.Statement, sel connectors.Selection) ([]*connectors.Record, error) {
	if tx.lock = tx.table.db.syntax.Lock; len(statements) > 1 {
		tx.lock = tx.table.db.syntax.LockNoWait
	}
	keys := make([]connectors.Key, len(statements))
	for i, st := range statements {
		keys[i] = st.Write.Key
	}
	condition, args := tx.layout.Match(tx.layout.Key, keys...)
	return tx.selectRows(ctx, tx.layout, sel, condition+tx.lock, args)
}

func (tx *transaction) Send(ctx context.Context, statements []*sqlkit.Statement, _ sqlkit.SendOptions) (sqlkit.Records, error) {
	for _, st := range statements {
		syntax := Unchecked{Insert: "INSERT"}
		if st.Unchecked {
			syntax = tx.table.db.syntax.Unchecked
		}
		err := tx.between(ctx, syntax.Before, syntax.After, func() (err error) {
			st.Key, err = tx.layout.of(st).writeRow(ctx, tx.Session, st, syntax.Insert)
			return err
		})
		if err == nil {
			continue
		}
		if tx.table.db.failure(err).ConcernsStatement() {
			return nil, &sqlkit.StatementError{Statement: st, Err: err}
		}
		return nil, err
	}
	return nil, nil
}

// of returns the layout of the table that st writes to.
func (l *Layout) of(st *sqlkit.Statement) *Layout {
	if st.Child == nil {
		return l
	}
	return l.ChildLayouts[slices.Index(l.Children, st.Child)]
}

func (e executor) Classify(err error) *Failure { return e.db.failure(err) }

// Explain finds the foreign keys whose target is missing or cannot be read. SQLite never names the column, and
// MySQL only to a user who may read the target.
func (e executor) Explain(ctx context.Context, l *Layout, st *sqlkit.Statement, err error) *Failure {
	f, l := e.db.failure(err), l.of(st)
	if !f.Err.ForeignKey || f.Err.Referrer.Name != "" || l.Constraints[f.Constraint] != nil {
		return f
	}
	for _, a := range st.Values {
		if a.Column.References == "" || a.Text == nil || st.Child != nil && a.Column == st.Child.Parent { // a new parent was rolled back
			continue
		}
		param, _ := l.param(a.Column, a.Text) // it was sent, so it is valid
		rows, _ := e.db.Query(ctx, "SELECT 1 FROM "+Quote(a.Column.References)+" WHERE "+Quote(l.Details[a.Column.Name].TargetColumn)+" = ?", param)
		if len(rows) == 0 {
			f.Columns = append(f.Columns, a.Column.Name)
		}
	}
	return f
}

func (e executor) InCycle(ctx context.Context, l *Layout, f *Failure) (found bool) {
	var tables []string
	follow := func(c *sqlkit.Column) {
		if c != nil && c.NotNull && c.References != "" {
			tables = lists.Add(tables, c.References)
		}
	}
	for _, name := range slices.Concat(l.Constraints[f.Constraint], f.Columns) {
		follow(l.ByName[name])
	}
	tables = slices.DeleteFunc(tables, func(name string) bool { return strings.EqualFold(name, l.Table) })
	for i := 0; i < len(tables) && !found; i++ {
		found = strings.EqualFold(tables[i], l.Table)
		_ = e.db.Do(ctx, func(ctx context.Context, s Session) error { // the agent repeats the write
			d, err := e.db.dialect.Describe(ctx, s, tables[i])
			if d != nil {
				for _, c := range d.Columns {
					follow(c)
				}
			}
			return err
		})
	}
	return found
}
