package postgres

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// createCorrelationsSQL creates the table that sqlkit.LastTransactionKey describes. All synced tables
// share it. The owner is the name of the replication slot (Scope.Slot), which is set in polling mode too.
// Correlations are random, and for those a hash index is smaller and faster than a B-tree.
const createCorrelationsSQL = `
SELECT pg_advisory_xact_lock(hashtextextended('entente correlations', 0));
CREATE TABLE %[1]s (owner text COLLATE "C", row_key text COLLATE "C", correlation text COLLATE "C" NOT NULL, PRIMARY KEY (owner, row_key));
CREATE INDEX ON %[1]s USING hash (correlation)`

// createCorrelations creates the correlations table.
func (t *table) createCorrelations(ctx context.Context) error {
	defer t.layouts.Invalidate()
	err := t.conn.session(ctx, func(ctx context.Context, s session) error {
		return s.Exec(ctx, fmt.Sprintf(createCorrelationsSQL, t.correlations)).Close()
	})
	switch serverError(err).Code {
	case codeDuplicateTable: // another object was faster
		return nil
	case codeInsufficientPrivilege, codeInvalidSchemaName:
		return t.errNoSchema()
	}
	return err
}

func (t *table) errNoSchema() error {
	return sqlkit.Misconfigured("the role cannot create or use table %s; run: CREATE SCHEMA %s AUTHORIZATION %s",
		t.correlations, quoteIdent(t.conn.options.Schema), quoteIdent(t.conn.config.User))
}

// Find implements connectors.Finder. It waits for a write transaction that is
// still running, so an empty result is final. It also finds a row that a user has deleted.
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
	var keys []connectors.Key
	err := t.withLayout(ctx, sqlkit.NoFields(), func(ctx context.Context, s session, l *layout) (err error) {
		keys, err = t.find(ctx, s, l, correlation)
		return err
	})
	return keys, t.fail("find in", err)
}

func (t *table) find(ctx context.Context, s session, l *layout, correlation string) ([]connectors.Key, error) {
	if !l.hasCorrelations {
		return nil, nil
	}
	rows, err := s.query(ctx, "SELECT row_key, owner FROM (SELECT row_key, owner FROM "+t.correlations+" WHERE correlation = $1 OFFSET 0) m WHERE owner IN ($2, $3)",
		correlation, t.scope.Slot, sqlkit.DeletedOwner(t.scope.Slot))
	if len(rows) == 0 {
		return nil, err
	}
	candidates := sqlkit.Candidates{}
	for _, r := range rows {
		candidates.Add(r.text(0), r.text(1) != t.scope.Slot)
	}
	existing, err := t.selectKeys(ctx, s, l, slices.Collect(maps.Keys(candidates)), sqlkit.NoFields())
	if err != nil {
		return nil, err
	}
	return candidates.Found(existing), nil
}

// committed waits for the transaction with the given id to end, and reports whether it committed.
func (t *table) committed(ctx context.Context, id string) (ok bool, err error) {
	err = t.conn.session(ctx, func(ctx context.Context, s session) error {
		if _, err := s.query(ctx, t.lockSQL()); err != nil {
			return err
		}
		entries, err := t.selectEntries(ctx, s, t.scope.Slot, []connectors.Key{sqlkit.LastTransactionKey})
		ok = entries[sqlkit.LastTransactionKey] == id
		return err
	})
	return ok, err
}

// lockSQL returns the statement that takes the advisory lock which every write transaction of this
// object holds.
func (t *table) lockSQL() string {
	return "SELECT pg_advisory_xact_lock(hashtextextended('" + t.scope.Slot + "', 0))"
}

// selectCorrelated returns the rows that were created with one of the correlations. OFFSET 0 keeps
// the planner from merging the subquery into a join, so that each correlation is looked up by index
// even before the table has statistics.
func (t *table) selectCorrelated(ctx context.Context, s session, l *layout, correlations []string) (sqlkit.Records, error) {
	if !l.hasCorrelations || len(correlations) == 0 {
		return nil, nil
	}
	rows, err := s.query(ctx, "SELECT row_key FROM unnest($2::text[]) c, LATERAL (SELECT row_key, owner FROM "+t.correlations+
		" WHERE correlation = c OFFSET 0) m WHERE owner = $1", t.scope.Slot, textArray(correlations))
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
	found, err := t.selectKeys(ctx, s, l, keys, sqlkit.NoFields())
	if err != nil {
		return nil, err
	}
	return found, t.loadCorrelations(ctx, s, l, found.List())
}

// loadCorrelations sets Correlation and CreatedBy of the records that the
// connector inserted.
func (t *table) loadCorrelations(ctx context.Context, s session, l *layout, list []*connectors.Record) error {
	if !l.hasCorrelations || len(list) == 0 {
		return nil
	}
	entries, err := t.selectEntries(ctx, s, t.scope.Slot, sqlkit.Keys(list))
	entries.Mark(list, t.conn.config.User)
	return err
}

// selectEntries returns an owner's entries for the keys.
func (t *table) selectEntries(ctx context.Context, s session, owner string, keys []connectors.Key) (sqlkit.Entries, error) {
	// A subquery per key uses the index even before the table has statistics.
	sql := "SELECT k, (SELECT correlation FROM " + t.correlations + " WHERE owner = $1 AND row_key = k) FROM unnest($2::text[]) k"
	entries := make(sqlkit.Entries, len(keys))
	err := s.forEach(ctx, sql, []string{owner, textArray(keys)}, func(r row) error {
		if r[1] != nil {
			entries[connectors.Key(r[0])] = r.text(1)
		}
		return nil
	})
	return entries, err
}

// storeEntries adds or replaces entries of an owner.
func (t *table) storeEntries(ctx context.Context, s session, owner string, entries sqlkit.Entries) error {
	if len(entries) == 0 {
		return nil
	}
	var keys, correlations []string
	for key, correlation := range entries {
		keys, correlations = append(keys, string(key)), append(correlations, correlation)
	}
	_, err := s.query(ctx, "INSERT INTO "+t.correlations+" (owner, row_key, correlation) SELECT $1, unnest($2::text[]), unnest($3::text[]) "+
		"ON CONFLICT (owner, row_key) DO UPDATE SET correlation = excluded.correlation", owner, textArray(keys), textArray(correlations))
	return err
}

// minCopied is the number of entries from which COPY is worth its savepoint and round trip.
const minCopied = 32

// copyEscaper escapes a value for the text format of COPY.
var copyEscaper = strings.NewReplacer(`\`, `\\`, "\t", `\t`, "\n", `\n`, "\r", `\r`)

// copyEntries is storeEntries for keys that rarely have an entry yet, for which COPY is much cheaper than
// ON CONFLICT. s must be in a transaction. Its later statements may run in a subtransaction.
func (t *table) copyEntries(ctx context.Context, s session, owner string, entries sqlkit.Entries) error {
	lines := make([]byte, 0, len(entries)*(len(owner)+64))
	for key, correlation := range entries {
		lines = append(append(lines, owner...), '\t')
		lines = append(append(lines, copyEscaper.Replace(string(key))...), '\t')
		lines = append(append(lines, copyEscaper.Replace(correlation)...), '\n')
	}
	_, err := s.CopyFrom(ctx, bytes.NewReader(lines), "SAVEPOINT entries; COPY "+t.correlations+" (owner, row_key, correlation) FROM STDIN")
	if serverError(err).Code != codeUniqueViolation {
		return err
	}
	// A key was used before, by a row that was truncated or whose delete is not listed yet.
	if err := s.Exec(ctx, "ROLLBACK TO entries").Close(); err != nil {
		return err
	}
	return t.storeEntries(ctx, s, owner, entries)
}

// loadApplied returns the entries that show which of ws took effect earlier.
func (t *table) loadApplied(ctx context.Context, s session, l *layout, ws []connectors.Write) (applied sqlkit.Applied, err error) {
	correlations, keys := sqlkit.Lookups(ws)
	if applied.Created, err = t.selectCorrelated(ctx, s, l, correlations); err != nil {
		return applied, err
	}
	if l.hasCorrelations && len(keys) > 0 {
		applied.Deltas, err = t.selectEntries(ctx, s, sqlkit.DeltaOwner(t.scope.Slot), keys)
	}
	return applied, err
}

// deleteCorrelations removes the entries of deleted rows.
func (t *table) deleteCorrelations(ctx context.Context, s session, l *layout, keys []connectors.Key) error {
	if !l.hasCorrelations || len(keys) == 0 {
		return nil
	}
	_, err := s.query(ctx, "DELETE FROM "+t.correlations+" WHERE owner IN ($1, $2) AND row_key = ANY ($3::text[])",
		t.scope.Slot, sqlkit.DeltaOwner(t.scope.Slot), textArray(keys))
	return err
}

// keepDeleted copies the entries of deleted rows to sqlkit.DeletedOwner, and removes those that have
// expired there.
func (t *table) keepDeleted(ctx context.Context, s session, keys []connectors.Key) error {
	entries, err := t.selectEntries(ctx, s, t.scope.Slot, keys)
	if err != nil || len(entries) == 0 {
		return err
	}
	owner, now := sqlkit.DeletedOwner(t.scope.Slot), t.conn.env.Now()
	if err := t.storeEntries(ctx, s, owner, entries.AsDeleted(now)); err != nil {
		return err
	}
	_, err = s.query(ctx, "DELETE FROM "+t.correlations+" WHERE owner = $1 AND row_key < $2", owner, sqlkit.DeletedBefore(now))
	return err
}

// pruneCorrelations moves the entries of rows that users deleted to sqlkit.DeletedOwner. It keeps the
// entry of a row that exists again.
func (t *table) pruneCorrelations(ctx context.Context, keys []connectors.Key) error {
	if len(keys) == 0 {
		return nil
	}
	return t.withLayout(ctx, sqlkit.NoFields(), func(ctx context.Context, s session, l *layout) error {
		if !l.hasCorrelations {
			return nil
		}
		if err := s.Exec(ctx, "BEGIN; "+t.lockSQL()).Close(); err != nil {
			return err
		}
		found, err := t.selectKeys(ctx, s, l, keys, sqlkit.NoFields())
		if err != nil {
			return err
		}
		gone := slices.DeleteFunc(slices.Clone(keys), func(k connectors.Key) bool { return found[k] != nil })
		if err := t.keepDeleted(ctx, s, gone); err != nil {
			return err
		}
		if err := t.deleteCorrelations(ctx, s, l, gone); err != nil {
			return err
		}
		return s.Exec(ctx, "COMMIT").Close()
	})
}
