package postgres

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// rowLockTimeout is below the server's default deadlock_timeout, so that the
// connector usually gives way before a deadlock aborts a user's transaction.
const rowLockTimeout = "500ms"

// runDeferredSQL runs the deferred triggers and checks the deferred constraints.
const runDeferredSQL = "SET CONSTRAINTS ALL IMMEDIATE"

// executor implements sqlkit.Executor.
type executor struct{ *table }

func (e executor) Load(ctx context.Context) (l *layout, err error) {
	err = e.conn.session(ctx, func(ctx context.Context, s session) error {
		l, err = e.loadLayout(ctx, s)
		return err
	})
	return l, err
}

func (executor) Classify(err error) *sqlkit.Failure { return failure(err) }

// transaction implements sqlkit.Tx.
type transaction struct {
	session
	table    *table
	layout   *layout
	mode     sqlkit.Mode
	replica  bool                 // session_replication_role is replica
	returned []*connectors.Record // gets the commit time
}

func (e executor) Transact(ctx context.Context, l *layout, m sqlkit.Mode, id string, f func(context.Context, sqlkit.Tx) error) error {
	return e.conn.session(ctx, func(ctx context.Context, s session) error {
		tx := &transaction{session: s, table: e.table, layout: l, mode: m}
		err := tx.begin(ctx, id)
		if err == nil {
			err = f(ctx, tx)
		}
		if err == nil && (m == sqlkit.Locked || m == sqlkit.Commit) {
			return tx.commit(ctx)
		}
		_ = tx.rollBack(ctx) // the pool discards a session that is still in a transaction
		return err
	})
}

func (tx *transaction) begin(ctx context.Context, id string) error {
	t := tx.table
	if tx.mode == sqlkit.ReadOnly {
		if len(t.children) == 0 {
			return nil
		}
		// Without a common snapshot, a row that is being deleted could be read without its children.
		return tx.Exec(ctx, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY").Close()
	}
	sql := "BEGIN; " + t.lockSQL()
	if id != "" {
		sql += "; " + t.upsertSQL(fmt.Sprintf("VALUES ('%s', '%s', '%s')", t.Owner, sqlkit.LastTransactionKey, id))
	}
	return tx.Exec(ctx, sql+"; SET LOCAL lock_timeout = '"+rowLockTimeout+"'").Close()
}

func (tx *transaction) rollBack(ctx context.Context) error {
	if tx.TxStatus() == 'I' {
		return nil
	}
	return tx.Exec(ctx, "ROLLBACK").Close()
}

// Send also runs the deferred triggers after the last statements, so that the rows are read back with their
// effects.
func (tx *transaction) Send(ctx context.Context, statements []*sqlkit.Statement, o sqlkit.SendOptions) (written sqlkit.Records, err error) {
	rest := tx.bind(statements)
	if o.Grouped && slices.ContainsFunc(rest, (*statement).asReplica) {
		slices.SortStableFunc(rest, func(a, b *statement) int { return cmp.Compare(b.Write.Kind, a.Write.Kind) })
	}
	if len(rest) == 0 {
		return nil, tx.send(ctx, nil, o.Last)
	}
	for len(rest) > 0 {
		n := slices.IndexFunc(rest, func(st *statement) bool { return st.asReplica() != rest[0].asReplica() })
		if n < 0 {
			n = len(rest)
		}
		if err = tx.setRole(ctx, rest[:n]); err != nil {
			return nil, err
		}
		if o.Grouped && n > 1 {
			written, err = tx.sendGroups(ctx, rest[:n], o.Select)
		} else {
			err = tx.send(ctx, rest[:n], o.Last && n == len(rest))
		}
		if rest = rest[n:]; err != nil {
			return nil, err
		}
		if n < len(statements) {
			written = nil // it is incomplete
		}
	}
	return written, nil
}

// send executes the statements in one round trip.
func (tx *transaction) send(ctx context.Context, statements []*statement, last bool) error {
	var batch pgconn.Batch
	for i, st := range statements {
		if i > 0 && st.sameSQL(statements[i-1]) {
			batch.ExecPrepared("", st.appendParams(nil), nil, nil) // the server parses and plans the unnamed statement once
		} else {
			batch.ExecParams(st.sql("", ""), st.appendParams(nil), nil, nil, nil)
		}
	}
	if slices.ContainsFunc(statements, (*statement).needsZone) {
		batch.ExecParams(resetZoneSQL, nil, nil, nil, nil)
	}
	if last {
		batch.ExecParams(runDeferredSQL, nil, nil, nil, nil)
	} else if len(statements) == 0 {
		return nil
	}
	results, err := tx.ExecBatch(ctx, &batch).ReadAll()
	for i, st := range statements {
		if i == len(results) || results[i].Err != nil {
			if failure(err).ConcernsStatement() {
				return &sqlkit.StatementError{Statement: st.Statement, Err: err}
			}
			return err
		}
		for _, r := range results[i].Rows {
			if err := st.accept(r); err != nil {
				return &sqlkit.StatementError{Statement: st.Statement, Err: err}
			}
		}
	}
	return err
}

// commit ends the transaction and sets the commit time in the written records.
func (tx *transaction) commit(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	results, err := tx.Exec(ctx, "SELECT pg_current_xact_id_if_assigned()::xid; COMMIT").ReadAll()
	switch {
	case len(results) > 1 && results[1].CommandTag.String() == "COMMIT":
	case serverError(err).SeverityUnlocalized == "ERROR":
		return err // the server rolled back
	default:
		e := classify(err)
		e.Class, e.Message = connectors.ClassAmbiguous, "no answer to COMMIT: "+e.Message
		return e
	}
	if tx.mode != sqlkit.Commit || len(tx.table.children) > 0 || len(tx.returned) == 0 {
		return nil
	}
	xid := row(results[0].Rows[0]).Text(0)
	at, prefix := tx.commitTime(ctx, xid), tx.layout.revisionPrefix(xid)
	for _, r := range tx.returned {
		if strings.HasPrefix(r.Revision, prefix) {
			r.Updated = at
		}
	}
	return nil
}

const commitTimeSQL = "SELECT pg_xact_commit_timestamp($1)"

// commitTime returns the zero time if the server does not track commit times.
func (tx *transaction) commitTime(ctx context.Context, xid string) time.Time {
	if !tx.layout.commitTimes || xid == "" {
		return time.Time{}
	}
	rows, err := tx.query(ctx, commitTimeSQL, xid)
	if err != nil {
		return time.Time{}
	}
	return parseTimestamp(rows[0][0])
}
