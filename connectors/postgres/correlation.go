package postgres

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// The correlations table maps the rows that the connector inserted to their Write.Correlation. An
// entry commits together with its row, which makes inserts exactly-once without an extra column in
// the user's table. All synced tables share it: the owner column identifies the binding by its
// replication slot name (Scope.Slot), which is set in polling mode too. An entry counts only while
// its row exists.
const createCorrelationsSQL = `
SELECT pg_advisory_xact_lock(hashtextextended('entente correlations', 0));
CREATE TABLE IF NOT EXISTS %s (
	owner text COLLATE "C", row_key text COLLATE "C", correlation text COLLATE "C" NOT NULL,
	PRIMARY KEY (owner, row_key), UNIQUE (correlation, owner, row_key))`

// lastTransactionKey is the row_key of a special entry, one per owner, in which every write
// transaction stores its random id. After a lost response to COMMIT, that entry shows whether the
// transaction committed. No row of a user's table has an empty key.
const lastTransactionKey = ""

// createCorrelations creates the correlations table.
func (t *table) createCorrelations(ctx context.Context) error {
	defer t.layouts.Invalidate()
	err := t.conn.session(ctx, func(ctx context.Context, s session) error {
		return s.Exec(ctx, fmt.Sprintf(createCorrelationsSQL, t.correlations)).Close()
	})
	if code := serverError(err).Code; code == codeInsufficientPrivilege || code == codeInvalidSchemaName {
		return t.errNoSchema()
	}
	return err
}

func (t *table) errNoSchema() error {
	return misconfigured("the role cannot create or use table %s; run: CREATE SCHEMA %s AUTHORIZATION %s",
		t.correlations, quoteIdent(t.conn.options.Schema), quoteIdent(t.conn.config.User))
}

// Find implements connectors.Finder. It waits for a write transaction that is
// still running, so an empty result is final.
func (t *table) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	if correlation == "" {
		return nil, nil // creates without a correlation are stored with "", and must not match
	}
	if _, err := t.conn.query(ctx, t.lockSQL()); err != nil {
		return nil, t.fail("find in", err)
	}
	if l := t.layouts.Peek(); l != nil && !l.hasCorrelations {
		t.layouts.Invalidate()
	}
	var found records
	err := t.withLayout(ctx, noFields, func(ctx context.Context, s session, l *layout) (err error) {
		found, err = t.selectCorrelated(ctx, s, l, []string{correlation})
		return err
	})
	return slices.Sorted(maps.Keys(found)), t.fail("find in", err)
}

// resolveCommit determines the outcome of the transaction with the given id, whose COMMIT got no
// response. It returns nil if the transaction committed, ClassUnavailable if it was rolled back,
// and the error ambiguous if the server stays unreachable. The agent cannot work this out by
// reading the row: if users also change a counter, its value does not show whether the agent's
// increment was applied.
func (t *table) resolveCommit(ctx context.Context, id string, ambiguous error) error {
	ctx, cancel := context.WithTimeout(ctx, t.conn.env.Timeout)
	defer cancel()
	for {
		var rows []row
		err := t.conn.session(ctx, func(ctx context.Context, s session) error {
			_, err := s.query(ctx, t.lockSQL()) // waits for the transaction to end
			if err != nil {
				return err
			}
			rows, err = s.query(ctx, "SELECT FROM "+t.correlations+" WHERE owner = $1 AND row_key = $2 AND correlation = $3", t.scope.Slot, lastTransactionKey, id)
			return err
		})
		switch {
		case err == nil && len(rows) > 0:
			return nil
		case err == nil:
			return problem(connectors.ClassUnavailable, "", "the connection was lost and the transaction was rolled back")
		case sleep(ctx, 100*time.Millisecond) != nil:
			return ambiguous
		}
	}
}

// lockSQL returns the statement that takes the advisory lock which every write transaction of this
// object holds.
func (t *table) lockSQL() string {
	return "SELECT pg_advisory_xact_lock(hashtextextended('" + t.scope.Slot + "', 0))"
}

// selectCorrelated returns the rows that were created with one of the correlations. OFFSET 0 keeps
// the planner from merging the subquery into a join, so that each correlation is looked up by index
// even before the table has statistics.
func (t *table) selectCorrelated(ctx context.Context, s session, l *layout, correlations []string) (records, error) {
	if !l.hasCorrelations || len(correlations) == 0 {
		return nil, nil
	}
	rows, err := s.query(ctx, "SELECT row_key FROM unnest($2::text[]) c, LATERAL (SELECT row_key FROM "+t.correlations+
		" WHERE correlation = c AND owner = $1 OFFSET 0) m", t.scope.Slot, textArray(correlations))
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return nil, nil
	}
	keys := make([]connectors.Key, len(rows))
	for i, r := range rows {
		keys[i] = connectors.Key(r[0])
	}
	return t.selectKeys(ctx, s, l, keys, noFields)
}

// loadCorrelations sets Correlation and CreatedBy of the records that the
// connector inserted.
func (t *table) loadCorrelations(ctx context.Context, s session, l *layout, list []*connectors.Record) error {
	if !l.hasCorrelations || len(list) == 0 {
		return nil
	}
	keys := make([]connectors.Key, len(list))
	for i, r := range list {
		keys[i] = r.Key
	}
	// A subquery per key uses the index even before the table has statistics.
	rows, err := s.query(ctx, "SELECT (SELECT correlation FROM "+t.correlations+" WHERE owner = $1 AND row_key = k) "+
		"FROM unnest($2::text[]) WITH ORDINALITY u(k, n) ORDER BY n", t.scope.Slot, textArray(keys))
	if err != nil {
		return err
	}
	for i, r := range rows {
		if r[0] != nil {
			list[i].Correlation = r.text(0)
			list[i].CreatedBy = connectors.Actor{Person: connectors.Person{ID: t.conn.config.User}, Self: true}
		}
	}
	return nil
}

// storeCorrelations records that each key was created with the correlation at the
// same index.
func (t *table) storeCorrelations(ctx context.Context, s session, keys []connectors.Key, correlations []string) error {
	_, err := s.query(ctx, "INSERT INTO "+t.correlations+" (owner, row_key, correlation) SELECT $1, unnest($2::text[]), unnest($3::text[]) "+
		"ON CONFLICT (owner, row_key) DO UPDATE SET correlation = excluded.correlation", t.scope.Slot, textArray(keys), textArray(correlations))
	return err
}

// deleteCorrelations removes the entries of deleted rows.
func (t *table) deleteCorrelations(ctx context.Context, s session, l *layout, keys []connectors.Key) error {
	if !l.hasCorrelations || len(keys) == 0 {
		return nil
	}
	_, err := s.query(ctx, "DELETE FROM "+t.correlations+" WHERE owner = $1 AND row_key = ANY ($2::text[])", t.scope.Slot, textArray(keys))
	return err
}

// pruneCorrelations removes the entries of rows that users deleted. It keeps the
// entry of a row that exists again.
func (t *table) pruneCorrelations(ctx context.Context, keys []connectors.Key) error {
	if len(keys) == 0 {
		return nil
	}
	return t.withLayout(ctx, noFields, func(ctx context.Context, s session, l *layout) error {
		if !l.hasCorrelations {
			return nil
		}
		if err := s.Exec(ctx, "BEGIN; "+t.lockSQL()).Close(); err != nil {
			return err
		}
		found, err := t.selectKeys(ctx, s, l, keys, noFields)
		if err != nil {
			return err
		}
		gone := slices.DeleteFunc(slices.Clone(keys), func(k connectors.Key) bool { return found[k] != nil })
		if err := t.deleteCorrelations(ctx, s, l, gone); err != nil {
			return err
		}
		return s.Exec(ctx, "COMMIT").Close()
	})
}
