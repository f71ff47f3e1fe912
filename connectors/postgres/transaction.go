package postgres

import (
	"cmp"
	"context"
	"fmt"
	"maps"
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

// setupOriginSQL marks a transaction with the object's replication origin. An
// origin is active in one session at a time, so a session holds it for one
// transaction only. See https://www.postgresql.org/docs/17/replication-origins.html.
//
// Without the reset, the server would record the time of the session's previous
// commit as the commit time.
const setupOriginSQL = `SELECT pg_replication_origin_session_setup('%[1]s');
SELECT pg_replication_origin_session_reset(); SELECT pg_replication_origin_session_setup('%[1]s')`

const createOriginSQL = `
SELECT pg_replication_origin_create('%[1]s') WHERE NOT EXISTS (SELECT FROM pg_replication_origin WHERE roname = '%[1]s')`

// runDeferredSQL runs the deferred triggers and checks the deferred constraints.
const runDeferredSQL = "SET CONSTRAINTS ALL IMMEDIATE"

// transaction applies a batch of statements.
type transaction struct {
	writeMode
	table   *table
	session session
	layout  *layout
	id      string // random; see sqlkit.LastTransactionKey
}

// rejectedWrite is the error of a transaction that was rolled back because of one
// statement.
type rejectedWrite struct {
	statement *statement
	err       error
}

func (r *rejectedWrite) Error() string { return classify(r.err).Error() }
func (r *rejectedWrite) Unwrap() error { return r.err }

func (tx *transaction) usesOrigin() bool { return tx.table.logical() && !tx.dryRun }

// run executes the statements for ws, fills in their results and commits.
func (tx *transaction) run(ctx context.Context, ws []connectors.Write, statements []*statement) error {
	if err := tx.begin(ctx); err != nil {
		_ = tx.session.Close(ctx) // the state of its origin is unknown
		return err
	}
	err := tx.execute(ctx, ws, statements)
	if err == nil && !tx.dryRun {
		return tx.commit(ctx, statements)
	}
	if tx.session.Exec(ctx, "ROLLBACK"+tx.releaseSQL()).Close() != nil {
		_ = tx.session.Close(ctx)
	}
	return err
}

func (tx *transaction) begin(ctx context.Context) error {
	slot, sql := tx.table.scope.Slot, "BEGIN; "+tx.table.lockSQL()
	if tx.usesOrigin() {
		if !tx.table.hasOrigin {
			// Create the origin in a transaction of its own: a rollback would remove it from the
			// catalog but not from the server's shared memory.
			sql += "; " + fmt.Sprintf(createOriginSQL, slot) + "; COMMIT; " + sql
		}
		sql += "; " + fmt.Sprintf(setupOriginSQL, slot)
	}
	err := tx.session.Exec(ctx, sql+"; SET LOCAL lock_timeout = '"+rowLockTimeout+"'").Close()
	tx.table.hasOrigin = tx.usesOrigin() && err == nil // apply repeats a transaction whose origin was dropped
	if serverError(err).Code == codeInsufficientPrivilege {
		return tx.table.errNoOriginGrant()
	}
	return err
}

// releaseSQL returns the SQL that releases the origin, to be appended to COMMIT or ROLLBACK.
func (tx *transaction) releaseSQL() string {
	if tx.usesOrigin() {
		return "; SELECT pg_replication_origin_session_reset()"
	}
	return ""
}

func (tx *transaction) execute(ctx context.Context, ws []connectors.Write, statements []*statement) error {
	t := tx.table
	applied, err := t.loadApplied(ctx, tx.session, tx.layout, ws)
	if err != nil {
		return err
	}
	statements = slices.DeleteFunc(slices.Clone(statements), func(st *statement) (repeated bool) {
		*st.result, repeated = applied.Repeated(*st.write)
		return repeated
	})
	var written sqlkit.Records
	sel := sqlkit.JoinSelections(ws)
	switch {
	case len(t.children) > 0:
		statements, err = tx.sendFamilies(ctx, statements)
	case tx.grouped && len(statements) > 1:
		written, err = tx.sendGroups(ctx, statements, sel)
	default:
		err = tx.send(ctx, statements, true)
	}
	if err != nil {
		return err
	}
	entries := sqlkit.Collect()
	for _, st := range statements {
		if st.result.Key != "" {
			entries.Add(applied, *st.write, st.result.Key)
		}
	}
	if !tx.dryRun {
		if err := tx.storeEntries(ctx, entries); err != nil {
			return err
		}
	}
	if written == nil {
		if written, err = tx.readBack(ctx, statements, sel); err != nil {
			return err
		}
	}
	return tx.completeResults(ctx, statements, written, entries.Created)
}

// storeEntries records the transaction and its statements in the correlations table.
func (tx *transaction) storeEntries(ctx context.Context, entries *sqlkit.NewEntries) error {
	t := tx.table
	if err := t.deleteCorrelations(ctx, tx.session, tx.layout, entries.Deleted); err != nil {
		return err
	}
	if err := t.storeEntries(ctx, tx.session, sqlkit.DeltaOwner(t.scope.Slot), entries.Deltas); err != nil {
		return err
	}
	last := sqlkit.Entries{sqlkit.LastTransactionKey: tx.id}
	if len(entries.Created) < minCopied {
		maps.Copy(last, entries.Created)
	} else if err := t.copyEntries(ctx, tx.session, t.scope.Slot, entries.Created); err != nil {
		return err
	}
	return t.storeEntries(ctx, tx.session, t.scope.Slot, last)
}

// send executes the statements in one round trip and sets the key in the result of each one that
// matched a row. If they are the last, it also runs the deferred triggers, so that readBack sees their
// effects.
func (tx *transaction) send(ctx context.Context, statements []*statement, last bool) error {
	var batch pgconn.Batch
	for i, st := range statements {
		if i > 0 && st.sameSQL(statements[i-1]) {
			batch.ExecPrepared("", st.appendParams(nil), nil, nil) // the server parses and plans the unnamed statement once
		} else {
			batch.ExecParams(st.sql("", ""), st.appendParams(nil), nil, nil, nil)
		}
	}
	if last {
		batch.ExecParams(runDeferredSQL, nil, nil, nil, nil)
	} else if len(statements) == 0 {
		return nil
	}
	results, err := tx.session.ExecBatch(ctx, &batch).ReadAll()
	for i, st := range statements {
		if i == len(results) || results[i].Err != nil {
			if isStatementError(err) {
				return &rejectedWrite{st, err}
			}
			return err
		}
		for _, r := range results[i].Rows {
			if err := st.accept(r); err != nil {
				return &rejectedWrite{st, err}
			}
		}
		if st.child != nil && len(results[i].Rows) == 0 {
			return &rejectedWrite{st, errSkipped()}
		}
	}
	return err
}

func errSkipped() error {
	return sqlkit.Problem(connectors.ClassDenied, "", "a trigger or a row security policy skipped the write")
}

// readBack returns the rows of the statements as the transaction leaves them, after all triggers.
func (tx *transaction) readBack(ctx context.Context, statements []*statement, sel connectors.Selection) (sqlkit.Records, error) {
	keys := make([]connectors.Key, len(statements))
	for i, st := range statements {
		keys[i] = cmp.Or(st.result.Key, st.write.Key)
	}
	return tx.table.selectKeys(ctx, tx.session, tx.layout, keys, sel)
}

// completeResults sets the records in the results, and explains the statements that matched no row. found
// has the rows of the statements, and created the entries of the inserted ones.
func (tx *transaction) completeResults(ctx context.Context, statements []*statement, found sqlkit.Records, created sqlkit.Entries) error {
	t, list := tx.table, found.List()
	created.Mark(list, t.conn.config.User)
	older := slices.DeleteFunc(list, func(r *connectors.Record) bool { return r.CreatedBy.Self })
	if err := t.loadCorrelations(ctx, tx.session, tx.layout, older); err != nil {
		return err
	}
	for _, st := range statements {
		w, current := st.write, found[st.write.Key]
		switch r := found[st.result.Key]; {
		case r != nil && w.Kind != connectors.WriteDelete:
			st.result.Record, st.result.Revision = r, r.Revision
		case st.result.Key != "":
		case w.Kind != connectors.WriteCreate && current == nil:
			st.result.Err = sqlkit.ErrNoRow()
		case current != nil && w.IfRevision != "" && w.IfRevision != current.Revision:
			st.result.Err = sqlkit.ErrConflict()
		default:
			st.result.Err = errSkipped()
		}
	}
	return nil
}

// commit ends the transaction and sets the commit time in the written records.
func (tx *transaction) commit(ctx context.Context, statements []*statement) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	sql := "SELECT pg_current_xact_id_if_assigned()::xid; COMMIT" + tx.releaseSQL()
	results, err := tx.session.Exec(ctx, sql).ReadAll()
	if err != nil {
		_ = tx.session.Close(ctx) // it may still hold the origin
	}
	switch {
	case len(results) > 1 && results[1].CommandTag.String() == "COMMIT":
	case serverError(err).SeverityUnlocalized == "ERROR":
		return err // the server rolled back
	default:
		e := classify(err)
		e.Class, e.Message = connectors.ClassAmbiguous, "no answer to COMMIT: "+e.Message
		return e
	}
	xid := row(results[0].Rows[0]).text(0)
	at, prefix := tx.commitTime(ctx, xid), tx.layout.revisionPrefix(xid)
	for _, st := range statements {
		if r := st.result.Record; r != nil && len(tx.table.children) == 0 && strings.HasPrefix(r.Revision, prefix) {
			r.Updated = at
		}
	}
	if log := connectors.CallLogOf(ctx); log != nil {
		log.Add(fmt.Sprintf("%d writes to %s", len(statements), tx.table.scope.Table), "COMMIT "+xid)
	}
	return nil
}

// commitTime returns the zero time if the server does not track commit times.
func (tx *transaction) commitTime(ctx context.Context, xid string) time.Time {
	if !tx.layout.commitTimes || xid == "" {
		return time.Time{}
	}
	rows, err := tx.session.query(ctx, "SELECT pg_xact_commit_timestamp($1)", xid)
	if err != nil {
		return time.Time{}
	}
	return parseTimestamp(rows[0][0])
}
