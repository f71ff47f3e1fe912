package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/connectors"
)

// Write implements connectors.Sink. Up to batchSize writes share one transaction.
func (t *table) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	results := make([]connectors.WriteResult, 0, len(ws))
	for chunk := range slices.Chunk(ws, batchSize) {
		results = append(results, t.write(ctx, chunk, false)...)
	}
	return results
}

// DryRun implements connectors.DryRunner with a transaction that is rolled back.
// Triggers run, and sequences advance.
func (t *table) DryRun(ctx context.Context, w connectors.Write) error {
	if w.Kind != connectors.WriteCreate && w.Kind != connectors.WriteUpdate {
		return t.fail("dry run on", problem(connectors.ClassInvalid, "", "only a create or an update can be tried"))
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
	named := map[string]bool{}
	for _, w := range ws {
		for name := range w.Fields {
			named[name] = true
		}
		for name := range w.Deltas {
			named[name] = true
		}
	}
	l, err := t.layout(ctx, slices.Collect(maps.Keys(named)))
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
	t.apply(ctx, ws, results, dryRun)
	return nil
}

// apply executes ws in one transaction. A write that the server rejects aborts
// the transaction, so the others are executed again without it. Savepoints would
// avoid that, but more than 64 in a transaction slow down the whole server.
func (t *table) apply(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult, dryRun bool) {
	l, err := t.attempt(ctx, ws, results, dryRun)
	if isSchemaError(err) {
		t.layouts.Invalidate()
		l, err = t.attempt(ctx, ws, results, dryRun)
	}
	rejected, ok := errors.AsType[*rejectedWrite](err)
	switch {
	case err == nil:
	case ok:
		i := rejected.statement.index
		results[i].Err = rejected.statement.rejection(l, rejected.err)
		// Halving the rest bounds the repeated work when many writes are rejected.
		half := (i + 1 + len(ws)) / 2
		for _, part := range [][2]int{{0, i}, {i + 1, half}, {half, len(ws)}} {
			if from, to := part[0], part[1]; from < to {
				t.apply(ctx, ws[from:to], results[from:to], dryRun)
			}
		}
	case len(ws) > 1 && classify(err).Class == connectors.ClassInvalid:
		// A deferred constraint failed, and the server does not report for which write.
		half := len(ws) / 2
		t.apply(ctx, ws[:half], results[:half], dryRun)
		t.apply(ctx, ws[half:], results[half:], dryRun)
	default:
		for i := range results {
			results[i].Err = err
		}
	}
}

// attempt runs one transaction. If it returns an error, results are invalid.
func (t *table) attempt(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult, dryRun bool) (*layout, error) {
	l, err := t.layout(ctx, nil)
	if err != nil {
		return nil, err
	}
	clear(results)
	var statements []*statement
	for i, w := range ws {
		st, err := t.newStatement(l, w)
		if err != nil {
			results[i].Err = err
			continue
		}
		st.index, st.result = i, &results[i]
		statements = append(statements, st)
	}
	if len(statements) == 0 {
		return l, nil
	}
	id := rand.Text()
	err = t.conn.session(ctx, func(ctx context.Context, s session) error {
		tx := transaction{table: t, session: s, layout: l, dryRun: dryRun, id: id}
		return tx.run(ctx, statements)
	})
	if err != nil && classify(err).Class == connectors.ClassAmbiguous {
		err = t.resolveCommit(ctx, id, err)
	}
	return l, err
}
