package postgres

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// Write implements connectors.Sink. Up to sqlkit.BatchSize writes share one transaction.
func (t *table) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	results := make([]connectors.WriteResult, 0, len(ws))
	for chunk := range slices.Chunk(ws, sqlkit.BatchSize) {
		results = append(results, t.write(ctx, chunk, false)...)
	}
	return results
}

// DryRun implements connectors.DryRunner with a transaction that is rolled back.
// Triggers run, and sequences advance.
func (t *table) DryRun(ctx context.Context, w connectors.Write) error {
	if w.Kind != connectors.WriteCreate && w.Kind != connectors.WriteUpdate {
		return t.fail("dry run on", sqlkit.Problem(connectors.ClassInvalid, "", "only a create or an update can be tried"))
	}
	w.IfRevision = ""
	return t.write(ctx, []connectors.Write{w}, true)[0].Err
}

func (t *table) write(ctx context.Context, ws []connectors.Write, dryRun bool) []connectors.WriteResult {
	results := make([]connectors.WriteResult, len(ws))
	err := t.writeInto(ctx, ws, results, dryRun)
	for i, w := range ws {
		if err != nil {
			results[i].Err = err
		}
		t.poller.Observe(cmp.Or(w.Key, results[i].Key), results[i].Revision)
		if results[i].Err != nil {
			results[i] = connectors.WriteResult{Err: t.fail(w.Kind.String()+" row of", results[i].Err)}
		}
	}
	return results
}

// writeInto stores the outcome of each write in results. It returns an error if
// it did not attempt any.
func (t *table) writeInto(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult, dryRun bool) error {
	select {
	case t.writing <- struct{}{}:
		defer func() { <-t.writing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	l, err := t.layout(ctx, sqlkit.WrittenFields(ws))
	if err != nil {
		return err
	}
	if !dryRun && !l.hasCorrelations {
		if err := t.createCorrelations(ctx); err != nil {
			return err
		}
	}
	if !dryRun {
		if err := t.saveIdentity(ctx); err != nil {
			return err
		}
	}
	mode := writeMode{dryRun: dryRun, grouped: true}
	sqlkit.Apply(ws, results, func(ws []connectors.Write, results []connectors.WriteResult) error {
		return t.apply(ctx, ws, results, &mode)
	})
	return nil
}

// writeMode selects how a transaction applies its writes.
type writeMode struct {
	dryRun  bool
	grouped bool // use sendGroups where it applies
}

// apply executes ws in one transaction, as an attempt of sqlkit.Apply.
func (t *table) apply(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult, mode *writeMode) error {
	statements, err := t.attempt(ctx, ws, results, *mode)
	if isSchemaError(err) {
		t.layouts.Invalidate()
		statements, err = t.attempt(ctx, ws, results, *mode)
	}
	if errors.Is(err, errGroupFailed) {
		mode.grouped = false // for the rest of the batch, which may have more bad rows
		return t.apply(ctx, ws, results, mode)
	}
	if rejected, ok := errors.AsType[*rejectedWrite](err); ok {
		return rejected.statement.rejection(rejected.err)
	}
	switch {
	case err == nil || classify(err).Class != connectors.ClassInvalid:
		return err
	case len(statements) == 1:
		return statements[0].rejection(err)
	}
	return sqlkit.ErrSplit // a deferred constraint failed, and the server does not report for which write
}

// attempt runs one transaction. If it returns an error, results are invalid.
func (t *table) attempt(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult, mode writeMode) ([]*statement, error) {
	l, err := t.layout(ctx, nil)
	if err != nil {
		return nil, err
	}
	clear(results)
	statements := make([]*statement, 0, len(ws))
	for i := range ws {
		st, err := t.newStatement(l, &ws[i])
		if err != nil {
			results[i].Err = err
			continue
		}
		st.index, st.result = i, &results[i]
		statements = append(statements, st)
	}
	if len(statements) == 0 {
		return nil, nil
	}
	id := rand.Text()
	err = t.conn.session(ctx, func(ctx context.Context, s session) error {
		tx := transaction{writeMode: mode, table: t, session: s, layout: l, id: id}
		return tx.run(ctx, ws, statements)
	})
	if err != nil && classify(err).Class == connectors.ClassAmbiguous {
		err = sqlkit.ResolveCommit(ctx, t.conn.env.Timeout, err, func(ctx context.Context) (bool, error) { return t.committed(ctx, id) })
	}
	return statements, err
}
