package sqltable

import (
	"context"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// CorrelationsTable is the table that sqlkit.LastTransactionKey describes. All objects of a database
// share it.
const CorrelationsTable = "entente_correlations"

// emptyCorrelationWrites need the privileges for writing that table, and change nothing.
var emptyCorrelationWrites = []string{
	"INSERT INTO " + CorrelationsTable + " SELECT * FROM " + CorrelationsTable + " WHERE 1 = 0",
	"UPDATE " + CorrelationsTable + " SET correlation = correlation WHERE 1 = 0",
	"DELETE FROM " + CorrelationsTable + " WHERE 1 = 0",
}

func (e executor) CreateCorrelations(ctx context.Context) error {
	err := e.db.Do(ctx, func(ctx context.Context, s Session) error { return s.exec(ctx, e.db.syntax.CreateCorrelations) })
	if e.db.IsDenied(err) { // no record is at fault
		return sqlkit.Misconfigured("cannot create table %s: %s", CorrelationsTable, e.db.Classify(err).Message)
	}
	return err
}

// entryList returns the arguments and the list for a condition on an owner and several texts.
func entryList[S ~string](owner string, texts []S) (list string, args []any) {
	args = []any{owner}
	for _, text := range texts {
		args = append(args, string(text))
	}
	return "(" + repeat("?", ", ", len(texts)) + ")", args
}

func (tx *transaction) Correlated(ctx context.Context, owner string, correlations []string) ([]connectors.Key, error) {
	list, args := entryList(owner, correlations)
	rows, err := tx.Query(ctx, "SELECT row_key FROM "+CorrelationsTable+" WHERE owner = ? AND correlation IN "+list, args...)
	return sqlkit.Texts[connectors.Key](rows, 0), err
}

func (tx *transaction) Entries(ctx context.Context, owner string, keys []connectors.Key) (sqlkit.Entries, error) {
	list, args := entryList(owner, keys)
	return tx.queryEntries(ctx, "AND row_key IN "+list, args...)
}

// queryEntries returns entries of the owner args[0]. rest ends the query.
func (tx *transaction) queryEntries(ctx context.Context, rest string, args ...any) (sqlkit.Entries, error) {
	rows, err := tx.Query(ctx, "SELECT row_key, correlation FROM "+CorrelationsTable+" WHERE owner = ? "+rest, args...)
	return sqlkit.TextsByName[connectors.Key](rows), err
}

func (tx *transaction) ListEntries(ctx context.Context, owner string, limit int) (sqlkit.Entries, error) {
	return tx.queryEntries(ctx, "LIMIT "+strconv.Itoa(limit), owner)
}

func (tx *transaction) PutEntries(ctx context.Context, owner string, entries sqlkit.Entries, _ bool) error {
	var args []any
	for key, correlation := range entries {
		args = append(args, owner, string(key), correlation)
	}
	return tx.exec(ctx, "INSERT INTO "+CorrelationsTable+" (owner, row_key, correlation) VALUES "+repeat("(?, ?, ?)", ", ", len(entries))+tx.table.db.syntax.Upsert, args...)
}

func (tx *transaction) DeleteEntries(ctx context.Context, owner string, keys []connectors.Key) error {
	list, args := entryList(owner, keys)
	return tx.exec(ctx, "DELETE FROM "+CorrelationsTable+" WHERE owner IN (?, ?) AND row_key IN "+list, append([]any{sqlkit.DeltaOwner(owner)}, args...)...)
}

func (tx *transaction) ExpireEntries(ctx context.Context, owner, before string) error {
	return tx.exec(ctx, "DELETE FROM "+CorrelationsTable+" WHERE owner = ? AND row_key < ?", owner, before)
}
