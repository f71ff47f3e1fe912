package sqlkit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Write implements connectors.Sink. Up to BatchSize writes share one transaction.
func (t *Table[L]) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	results := make([]connectors.WriteResult, 0, len(ws))
	for chunk := range slices.Chunk(ws, BatchSize) {
		results = append(results, t.write(ctx, chunk, Commit)...)
	}
	return results
}

// DryRun implements connectors.DryRunner with a transaction that is rolled back. Generated keys may be used
// up. Only PostgreSQL checks deferred constraints.
func (t *Table[L]) DryRun(ctx context.Context, w connectors.Write) error {
	if w.Kind != connectors.WriteCreate && w.Kind != connectors.WriteUpdate {
		return t.Fail("dry run on", Problem(connectors.ClassInvalid, "", "only a create or an update can be tried"))
	}
	w.IfRevision = ""
	return t.write(ctx, []connectors.Write{w}, DryRun)[0].Err
}

func (t *Table[L]) lockWrites(ctx context.Context) (unlock func(), err error) {
	select {
	case t.writing <- struct{}{}:
		return func() { <-t.writing }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (t *Table[L]) write(ctx context.Context, ws []connectors.Write, m Mode) []connectors.WriteResult {
	results := make([]connectors.WriteResult, len(ws))
	unlock, err := t.lockWrites(ctx)
	if err == nil {
		defer unlock()
		err = t.prepare(ctx, ws, m)
	}
	if err == nil && m == Commit {
		t.reserveKeys(ctx, ws)
	}
	if err == nil {
		b := &writer[L]{Table: t, mode: m, grouped: true}
		columns := t.ColumnsDigest()
		b.apply(ctx, ws, results)
		b.retryIfAltered(ctx, columns, ws, results)
		b.unblock(ctx, ws, results)
	}
	for i, w := range ws {
		t.poller.Observe(cmp.Or(w.Key, results[i].Key), results[i].Revision)
		if err := cmp.Or(err, results[i].Err); err != nil {
			results[i] = connectors.WriteResult{Err: t.Fail(w.Kind.String()+" row of", err)}
		}
	}
	return results
}

// prepare loads the columns that ws need and creates the correlations table.
func (t *Table[L]) prepare(ctx context.Context, ws []connectors.Write, m Mode) error {
	l, err := t.Layout(ctx, writtenFields(ws))
	if err != nil {
		return err
	}
	if m != Commit {
		return nil
	}
	if !l.Base().HasCorrelations {
		err := t.exec.CreateCorrelations(ctx)
		if t.Layouts.Invalidate(); err != nil {
			return err
		}
	}
	return t.exec.SaveKey(ctx)
}

// writer applies the writes of one call.
type writer[L Loaded] struct {
	*Table[L]
	mode      Mode
	grouped   bool // as in SendOptions
	atomic    bool // the error of any write rolls back all
	unchecked bool // as in Statement
}

// rejected is the error of a transaction that was rolled back because of the write at index.
type rejected struct {
	index   int
	err     error
	inCycle bool // the write needs Statement.Unchecked
}

func (r *rejected) Error() string { return r.err.Error() }

// errSplit is the error of a transaction that was rolled back because of an unknown one of its writes.
var errSplit = errors.New("one write of the batch failed")

// apply stores the outcome of each write in results. If one write rolls a transaction back, the others are
// attempted again. Savepoints would avoid that, but they cost round trips, and more than 64 in a transaction
// slow down a whole PostgreSQL server.
func (b *writer[L]) apply(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult) {
	if len(ws) == 0 {
		return
	}
	err := b.attempt(ctx, ws, results)
	if err == nil {
		return
	}
	rest := 0
	if r, ok := errors.AsType[*rejected](err); ok {
		b.apply(ctx, ws[:r.index], results[:r.index])
		rest = r.index + 1
		if results[r.index] = (connectors.WriteResult{Err: r.err}); r.inCycle {
			(&writer[L]{Table: b.Table, mode: b.mode, unchecked: true}).apply(ctx, ws[r.index:rest], results[r.index:rest])
		}
	} else if !errors.Is(err, errSplit) {
		for i := range results {
			results[i] = connectors.WriteResult{Err: err}
		}
		return
	}
	// Halving the rest bounds the repeated work when many writes are rejected.
	half := (rest + len(ws)) / 2
	b.apply(ctx, ws[rest:half], results[rest:half])
	b.apply(ctx, ws[half:], results[half:])
}

// retryIfAltered repeats the writes with an invalid value if the table no longer has the columns for which they were
// converted. That makes a widened column apply at once.
func (b *writer[L]) retryIfAltered(ctx context.Context, columns string, ws []connectors.Write, results []connectors.WriteResult) {
	hasInvalidValue := func(r connectors.WriteResult) bool {
		e, ok := errors.AsType[*connectors.Error](r.Err)
		return ok && e.Class == connectors.ClassInvalid && !e.ForeignKey && !e.Taken
	}
	if !slices.ContainsFunc(results, hasInvalidValue) {
		return
	}
	if _, err := b.Reload(ctx); err != nil || b.ColumnsDigest() == columns {
		return // the agent repeats a refused write
	}
	for i := range ws {
		if hasInvalidValue(results[i]) {
			b.apply(ctx, ws[i:i+1], results[i:i+1])
		}
	}
}

// attempt executes ws in one transaction. If it returns an error, results are invalid. The error is a
// *rejected or errSplit if it does not concern all writes.
func (b *writer[L]) attempt(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult) error {
	l, sent, err := b.run(ctx, ws, results)
	if err != nil && b.exec.Classify(err).Stale {
		b.Layouts.Invalidate()
		l, sent, err = b.run(ctx, ws, results)
	}
	if errors.Is(err, ErrGroupFailed) {
		b.grouped = false // for the rest of the call, which may have more bad rows
		return b.attempt(ctx, ws, results)
	}
	if err == nil {
		return nil
	}
	if failed, ok := errors.AsType[*StatementError](err); ok {
		return b.reject(ctx, l, failed.Statement, failed.Err)
	}
	// A locked row or a deferred constraint does not identify its write.
	switch f := b.exec.Classify(err); {
	case len(sent) == 0 || !f.Locked && f.Err.Class != connectors.ClassInvalid:
		return err
	case len(sent) > 1:
		return errSplit
	}
	return b.reject(ctx, l, sent[0], err)
}

// run runs one transaction. It returns the statements for ws, unless the transaction failed to begin.
func (b *writer[L]) run(ctx context.Context, ws []connectors.Write, results []connectors.WriteResult) (l L, sent []*Statement, err error) {
	if l, err = b.Layout(ctx, nil); err != nil {
		return l, nil, err
	}
	if err := l.Base().CheckTriggers(); err != nil {
		return l, nil, err
	}
	clear(results)
	var id string
	if b.mode == Commit && !ws[0].Trial {
		if id, err = b.newTransactionID(ctx); err != nil {
			return l, nil, err
		}
	}
	err = b.transact(ctx, l, b.mode, id, func(ctx context.Context, tx transaction) error {
		sent = tx.statements(ws, results)
		for _, st := range sent {
			st.Unchecked = b.unchecked
		}
		err := tx.write(ctx, sent, results, b.mode, b.grouped)
		if i := slices.IndexFunc(results, func(r connectors.WriteResult) bool { return r.Err != nil }); err == nil && b.atomic && i >= 0 {
			return &StatementError{&Statement{Write: &ws[i], Index: i}, results[i].Err}
		}
		return err
	})
	if err != nil && id != "" && b.exec.Classify(err).Err.Class == connectors.ClassAmbiguous {
		err = b.resolveCommit(ctx, l, id, err)
		b.recent.forget()
	}
	if err != nil || b.mode != Commit {
		return l, sent, err
	}
	b.noteCommit(id, l.Base(), 0)
	for i := range results {
		if r := results[i].Record; r != nil {
			r.Mark = parseMark(id)
		}
	}
	if log := connectors.CallLogOf(ctx); log != nil {
		log.Add(fmt.Sprintf("%d writes to %s", len(ws), b.Name), "COMMIT")
	}
	return l, sent, nil
}

// resolveCommit determines the outcome of a transaction whose COMMIT got no response. It returns nil if
// the transaction committed, ClassUnavailable if it was rolled back, and ambiguous if Env.Timeout passes first.
func (t *Table[L]) resolveCommit(ctx context.Context, l L, id string, ambiguous error) error {
	ctx, cancel := context.WithTimeout(ctx, t.Env.Timeout)
	defer cancel()
	for {
		var last Entries
		err := t.transact(ctx, l, Locked, "", func(ctx context.Context, tx transaction) (err error) {
			last, err = tx.Entries(ctx, t.Owner, []connectors.Key{LastTransactionKey})
			return err
		})
		switch {
		case err == nil && last[LastTransactionKey] == id:
			return nil
		case err == nil:
			return Problem(connectors.ClassUnavailable, "", "the session was lost and the transaction was rolled back")
		case connectors.Sleep(ctx, 100*time.Millisecond) != nil:
			return ambiguous
		}
	}
}

// reject returns the error of the write that needs st, which failed with err. It names the field at fault.
func (b *writer[L]) reject(ctx context.Context, l L, st *Statement, err error) error {
	f, child := b.exec.Explain(ctx, l, st, err), st.Child
	table, w := l.Base(), *st.Write
	if child != nil {
		table = child.Layout
	}
	for _, c := range table.Children { // a deferred constraint
		if table.Constraints[f.Constraint] == nil && c.Layout.Constraints[f.Constraint] != nil {
			child, table, w = c, c.Layout, connectors.Write{}
		}
	}
	columns := table.Constraints[f.Constraint]
	if columns == nil {
		columns = slices.DeleteFunc(f.Columns, func(name string) bool { return table.ByName[name] == nil })
	}
	if f.Err.ForeignKey && st.Write.Kind == connectors.WriteDelete && f.Err.Referrer.Name == "" {
		f.Err.Message, columns = f.Err.Message+"; other rows still refer to this row", nil
	}
	blame(f.Err, w, columns)
	if f.Err.ForeignKey && slices.ContainsFunc(columns, func(name string) bool { return table.ByName[name].isCaseSensitive() }) {
		f.Err.Message += "; the referenced row is missing, or its key is spelled differently, including case, accents and trailing spaces"
	}
	if child != nil {
		return &rejected{index: st.Index, err: child.Blame(f.Err)}
	}
	if f.Err.Taken && w.Kind == connectors.WriteCreate {
		f.Err.KeyTaken = b.isKeyTaken(ctx, table, st, columns)
	}
	return &rejected{st.Index, f.Err, f.Err.ForeignKey && w.Kind == connectors.WriteCreate && !b.unchecked && b.exec.InCycle(ctx, l, f)}
}

// isKeyTaken reports whether a row has the key that an insert gives. columns are those of the unique index
// that the database named, which is any one of those that are violated.
func (t *Table[L]) isKeyTaken(ctx context.Context, l *Layout, st *Statement, columns []string) bool {
	key := l.assignedKey(st)
	if key == "" {
		return false // a sequence that is behind gives another value next time
	}
	if len(columns) == len(l.Key) && !slices.ContainsFunc(l.Key, func(c *Column) bool { return !slices.Contains(columns, c.Name) }) {
		return true
	}
	found, _ := t.readKeys(ctx, []connectors.Key{key}, NoFields()) // the agent repeats the write either way
	return len(found) > 0
}

// writtenFields returns the fields that ws change.
func writtenFields(ws []connectors.Write) []string {
	names := map[string]bool{}
	for i := range ws {
		for name := range ws[i].Fields {
			names[name] = true
		}
		for name := range ws[i].Deltas {
			names[name] = true
		}
	}
	return lists.SortedKeys(names)
}
