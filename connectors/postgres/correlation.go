package postgres

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// createCorrelationsSQL creates the table that sqlkit.LastTransactionKey describes. All synced tables
// share it.
// Correlations are random, and for those a hash index is smaller and faster than a B-tree.
const createCorrelationsSQL = `
SELECT pg_advisory_xact_lock(hashtextextended('entente correlations', 0));
CREATE TABLE %[1]s (owner text COLLATE "C", row_key text COLLATE "C", correlation text COLLATE "C" NOT NULL, PRIMARY KEY (owner, row_key));
CREATE INDEX ON %[1]s USING hash (correlation)`

func (e executor) CreateCorrelations(ctx context.Context) error {
	t := e.table
	err := t.conn.session(ctx, func(ctx context.Context, s session) error {
		return s.Exec(ctx, fmt.Sprintf(createCorrelationsSQL, t.correlations)).Close()
	})
	switch serverError(err).Code {
	case codeDuplicateTable: // another object was faster
		return nil
	case codeInsufficientPrivilege:
		return t.errNoSchema(true)
	case codeInvalidSchemaName:
		return t.errNoSchema(false)
	}
	return err
}

func (t *table) errNoSchema(schemaExists bool) error {
	return sqlkit.Misconfigured("the role cannot create or use table %s; run: %s", t.correlations, t.conn.setup.provideSchema(schemaExists))
}

// lockSQL returns the statement that takes the advisory lock which every write transaction of this
// object holds.
func (t *table) lockSQL() string {
	return "SELECT pg_advisory_xact_lock(hashtextextended('" + t.Owner + "', 0))"
}

// Correlated uses OFFSET 0 to keep the planner from merging the subquery into a join, so that each
// correlation is looked up by index even before the table has statistics.
func (tx *transaction) Correlated(ctx context.Context, owner string, correlations []string) ([]connectors.Key, error) {
	rows, err := tx.query(ctx, "SELECT row_key FROM unnest($2::text[]) c, LATERAL (SELECT row_key, owner FROM "+tx.table.correlations+
		" WHERE correlation = c OFFSET 0) m WHERE owner = $1", owner, textArray(correlations))
	return sqlkit.Texts[connectors.Key](rows, 0), err
}

func (tx *transaction) Entries(ctx context.Context, owner string, keys []connectors.Key) (sqlkit.Entries, error) {
	if len(keys) == 1 { // as for the mark, which every page and write reads
		sql := "SELECT row_key, correlation FROM " + tx.table.correlations + " WHERE owner = $1 AND row_key = $2"
		if _, err := tx.prepare(ctx, sql); err != nil {
			return nil, err
		}
		return tx.queryEntries(ctx, sql, owner, string(keys[0]))
	}
	// A subquery per key uses the index even before the table has statistics.
	sql := "SELECT k, (SELECT correlation FROM " + tx.table.correlations + " WHERE owner = $1 AND row_key = k) FROM unnest($2::text[]) k"
	return tx.queryEntries(ctx, sql, owner, textArray(keys))
}

func (tx *transaction) ListEntries(ctx context.Context, owner string, limit int) (sqlkit.Entries, error) {
	return tx.queryEntries(ctx, "SELECT row_key, correlation FROM "+tx.table.correlations+" WHERE owner = $1 LIMIT $2", owner, strconv.Itoa(limit))
}

// queryEntries runs a query for row keys and their correlations, which may be NULL.
func (tx *transaction) queryEntries(ctx context.Context, sql string, params ...string) (sqlkit.Entries, error) {
	entries := sqlkit.Entries{}
	err := tx.forEach(ctx, sql, params, func(r row) error {
		if r[1] != nil {
			entries[connectors.Key(r[0])] = r.Text(1)
		}
		return nil
	})
	return entries, err
}

// upsertSQL returns the statement that adds or replaces the entries that a query yields.
func (t *table) upsertSQL(query string) string {
	return "INSERT INTO " + t.correlations + " (owner, row_key, correlation) " + query + " ON CONFLICT (owner, row_key) DO UPDATE SET correlation = excluded.correlation"
}

func (tx *transaction) PutEntries(ctx context.Context, owner string, entries sqlkit.Entries, fresh bool) error {
	if fresh && len(entries) >= minCopied {
		return tx.copyEntries(ctx, owner, entries)
	}
	var keys, correlations []string
	for key, correlation := range entries {
		keys, correlations = append(keys, string(key)), append(correlations, correlation)
	}
	sql := tx.table.upsertSQL("SELECT $1, unnest($2::text[]), unnest($3::text[])")
	if _, err := tx.prepare(ctx, sql); err != nil {
		return err
	}
	_, err := tx.query(ctx, sql, owner, textArray(keys), textArray(correlations))
	return err
}

// minCopied is the number of entries from which COPY is worth its savepoint and round trip.
const minCopied = 32

// copyEscaper escapes a value for the text format of COPY.
var copyEscaper = strings.NewReplacer(`\`, `\\`, "\t", `\t`, "\n", `\n`, "\r", `\r`)

// copyEntries is PutEntries for keys that rarely have an entry yet, for which COPY is much cheaper than
// ON CONFLICT. The transaction's later statements may run in a subtransaction.
func (tx *transaction) copyEntries(ctx context.Context, owner string, entries sqlkit.Entries) error {
	lines := make([]byte, 0, len(entries)*(len(owner)+64))
	for key, correlation := range entries {
		lines = append(append(lines, owner...), '\t')
		lines = append(append(lines, copyEscaper.Replace(string(key))...), '\t')
		lines = append(append(lines, copyEscaper.Replace(correlation)...), '\n')
	}
	_, err := tx.CopyFrom(ctx, bytes.NewReader(lines), "SAVEPOINT entries; COPY "+tx.table.correlations+" (owner, row_key, correlation) FROM STDIN")
	if serverError(err).Code != codeUniqueViolation {
		return err
	}
	// A key was used before, by a row that was truncated or whose delete is not listed yet.
	if err := tx.Exec(ctx, "ROLLBACK TO entries").Close(); err != nil {
		return err
	}
	return tx.PutEntries(ctx, owner, entries, false)
}

func (tx *transaction) DeleteEntries(ctx context.Context, owner string, keys []connectors.Key) error {
	_, err := tx.query(ctx, "DELETE FROM "+tx.table.correlations+" WHERE owner IN ($1, $2) AND row_key = ANY ($3::text[])", owner, sqlkit.DeltaOwner(owner), textArray(keys))
	return err
}

func (tx *transaction) ExpireEntries(ctx context.Context, owner, before string) error {
	_, err := tx.query(ctx, "DELETE FROM "+tx.table.correlations+" WHERE owner = $1 AND row_key < $2", owner, before)
	return err
}
