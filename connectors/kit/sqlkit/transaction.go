package sqlkit

import (
	"cmp"
	"context"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// newStatement validates w and converts its values.
func (l *Layout) newStatement(w *connectors.Write, counters []string) (*Statement, error) {
	if err := l.checkColumns(w); err != nil {
		return nil, err
	}
	values, err := l.Assignments(*w, counters)
	if err != nil {
		return nil, err
	}
	st := &Statement{Write: w, Values: values}
	if w.Kind == connectors.WriteCreate {
		return st, nil
	}
	parts, ok := SplitKey(w.Key, len(l.Key))
	if !ok {
		return nil, ErrNoRow()
	}
	for _, a := range values {
		if i := slices.Index(l.Key, a.Column); i >= 0 {
			old := a.Column.Decode([]byte(parts[i]))
			if v := a.Column.Decode(a.Text); a.Delta || !v.Equal(old) {
				return nil, Problem(connectors.ClassInvalid, a.Column.Name, "a key column cannot be changed")
			}
		}
	}
	// The key is unchanged, but its text may be more exact than its value.
	st.Values = slices.DeleteFunc(values, func(a Assignment) bool { return slices.Contains(l.Key, a.Column) })
	return st, nil
}

// assignedKey returns the key that an insert gives its row, or "" if the database chooses a part of it.
func (l *Layout) assignedKey(st *Statement) connectors.Key {
	parts := make([]string, 0, 4)
	for _, c := range l.Key {
		i := slices.IndexFunc(st.Values, func(a Assignment) bool { return a.Column == c && a.Text != nil })
		if i < 0 {
			return ""
		}
		parts = append(parts, string(st.Values[i].Text))
	}
	return connectors.JoinKey(parts)
}

// assignsKey reports whether an insert gives its row a key, so that it cannot take effect twice.
func (l *Layout) assignsKey(st *Statement, key connectors.Key) bool {
	return key != "" && l.assignedKey(st) == key
}

// statements returns the statements for the valid writes, and stores the errors of the others in results. A
// conditional write that is invalid may have been planned for the table's earlier columns, so it keeps a
// statement without values, which finds out whether it is a conflict instead.
func (tx transaction) statements(ws []connectors.Write, results []connectors.WriteResult) []*Statement {
	list := make([]*Statement, 0, len(ws))
	for i := range ws {
		st, err := tx.layout.newStatement(&ws[i], tx.Counters)
		if results[i].Err = err; err != nil {
			if ws[i].Kind != connectors.WriteUpdate || ws[i].IfRevision == "" || connectors.ClassOf(err) != connectors.ClassInvalid {
				continue
			}
			st = &Statement{Write: &connectors.Write{Kind: connectors.WriteUpdate, Key: ws[i].Key, IfRevision: ws[i].IfRevision, Select: NoFields()}}
		}
		st.Index, list = i, append(list, st)
	}
	return list
}

// write executes the statements and fills in their results.
func (tx transaction) write(ctx context.Context, statements []*Statement, results []connectors.WriteResult, m Mode, grouped bool) error {
	applied, err := tx.loadApplied(ctx, statements)
	if err != nil {
		return err
	}
	statements = lists.Without(statements, func(st *Statement) bool {
		result, repeated := applied.repeated(st.Write)
		if repeated {
			results[st.Index] = result
		}
		return repeated
	})
	if statements, err = tx.replaceRows(ctx, statements, results); err != nil {
		return err
	}
	var written Records
	sel := joinSelections(statements)
	if tx.ComparesRevisions && len(tx.layout.Children) == 0 {
		if statements, _, err = tx.lock(ctx, statements, false, results); err != nil {
			return err
		}
		for _, st := range statements {
			if st.Write.Kind != connectors.WriteCreate {
				st.Revision = st.Write.IfRevision
			}
		}
		written, err = tx.Send(ctx, statements, SendOptions{Last: true, Grouped: grouped, Select: sel})
	} else {
		statements, err = tx.sendLocked(ctx, statements, results)
	}
	if err != nil {
		return err
	}
	entries := applied.collect(tx.layout, statements)
	if m == Commit {
		if err := tx.storeEntries(ctx, entries); err != nil {
			return err
		}
	}
	if written == nil {
		if written, err = tx.readBack(ctx, statements, sel); err != nil {
			return err
		}
	}
	list := written.List()
	entries.created.mark(list, tx.Env.Auth.Username)
	entries.implied.mark(list, tx.Env.Auth.Username)
	if err := tx.markCreated(ctx, slices.DeleteFunc(list, func(r *connectors.Record) bool { return r.CreatedBy.Self })); err != nil {
		return err
	}
	return tx.layout.completeResults(statements, written, results)
}

// joinSelections returns a selection that covers those of all statements.
func joinSelections(statements []*Statement) connectors.Selection {
	sel := NoFields()
	for _, st := range statements {
		if st.Write.Select.Fields == nil {
			return connectors.Selection{}
		}
		for _, name := range st.Write.Select.Fields {
			if !sel.HasField(name) {
				sel.Fields = append(sel.Fields, name)
			}
		}
	}
	return sel
}

// checkRevision returns why an update or a delete does not apply to its row, which may be nil, or nil.
func checkRevision(w *connectors.Write, current *connectors.Record) error {
	switch {
	case w.Kind == connectors.WriteCreate:
	case current == nil:
		return ErrNoRow()
	case w.IfRevision != "" && w.IfRevision != current.Revision:
		return Problem(connectors.ClassConflict, "", "the row changed since it was read")
	}
	return nil
}

func isDelete(st *Statement) bool { return st.Write.Kind == connectors.WriteDelete }

// lock locks and reads the rows that foreign keys may protect or, with all, every row that is updated or deleted. It returns their child
// rows, and sets WriteResult.Deleted. It leaves out of ready the statements whose row lacks the right revision or is protected, and
// stores their errors in results.
func (tx transaction) lock(ctx context.Context, statements []*Statement, all bool, results []connectors.WriteResult) (ready []*Statement, rows []ChildRows, err error) {
	mayBeBlocked, err := tx.mayBeBlocked(ctx, statements)
	if err != nil {
		return nil, nil, err
	}
	needs := func(st *Statement) bool { return all && st.Write.Kind != connectors.WriteCreate || mayBeBlocked(st) }
	var parents []*connectors.Record
	sel := NoFields()
	if slices.ContainsFunc(statements, isDelete) {
		sel = connectors.Selection{}
	}
	if locked := lists.Filter(statements, needs); len(locked) > 0 {
		if parents, err = tx.Lock(ctx, locked, sel); err != nil {
			return nil, nil, err
		}
	}
	if rows, err = tx.attachChildren(ctx, parents, sel, true); err != nil {
		return nil, nil, err
	}
	current := ByKey(parents)
	ready = slices.DeleteFunc(statements, func(st *Statement) bool {
		if !needs(st) {
			return false
		}
		err := checkRevision(st.Write, current[st.Write.Key])
		if err != nil {
			results[st.Index].Err = err
		} else if isDelete(st) {
			results[st.Index].Deleted = tx.layout.insertable(current[st.Write.Key].Fields)
		}
		return err != nil
	})
	ready, err = tx.dropBlocked(ctx, ready, mayBeBlocked, results)
	return ready, rows, err
}

// insertable removes the generated columns from the fields of a row, and returns them.
func (l *Layout) insertable(fields map[string]value.Value) map[string]value.Value {
	for _, c := range l.Columns {
		if c.ReadOnly {
			delete(fields, c.Name)
		}
	}
	return fields
}

// sendLocked locks and reads the rows of the statements, with their child rows, and sends the statements whose
// row has the right revision. It returns those, and stores the errors of the others in results.
func (tx transaction) sendLocked(ctx context.Context, statements []*Statement, results []connectors.WriteResult) ([]*Statement, error) {
	statements, rows, err := tx.lock(ctx, statements, true, results)
	if err != nil {
		return nil, err
	}
	// Child rows are deleted before their parent, and inserted after it.
	var first, second []*Statement
	for _, st := range statements {
		if st.Write.Kind == connectors.WriteDelete {
			if first, err = tx.appendChildStatements(first, st, st.Write.Key, rows); err != nil {
				return nil, err
			}
		}
		first = append(first, st)
	}
	if err := tx.sendAll(ctx, first, false); err != nil {
		return nil, err
	}
	for _, st := range statements {
		if st.Write.Kind != connectors.WriteDelete {
			if second, err = tx.appendChildStatements(second, st, st.Key, rows); err != nil {
				return nil, err
			}
		}
	}
	// A child row that moves to another parent keeps its key, which must be free before it is inserted there.
	return statements, tx.sendAll(ctx, slices.Concat(lists.Filter(second, isDelete), lists.Without(second, isDelete)), true)
}

// sendAll sends statements that must each match a row, in order.
func (tx transaction) sendAll(ctx context.Context, statements []*Statement, last bool) error {
	if err := tx.checkChildRows(ctx, statements); err != nil {
		return err
	}
	if _, err := tx.Send(ctx, statements, SendOptions{Last: last}); err != nil {
		return err
	}
	for _, st := range statements {
		if st.Key == "" {
			return &StatementError{st, ErrSkipped()}
		}
	}
	return nil
}

// ErrSkipped returns the error for a statement that matched no row, although the row exists.
func ErrSkipped() error {
	return Problem(connectors.ClassDenied, "", "a trigger or a row security policy skipped the write")
}

// appendChildStatements appends the statements for the child rows of parent's write.
func (tx transaction) appendChildStatements(list []*Statement, parent *Statement, key connectors.Key, rows []ChildRows) ([]*Statement, error) {
	for i, c := range tx.layout.Children {
		ws, err := c.Plan(*parent.Write, key, rows[i][key])
		if err != nil {
			return nil, &StatementError{parent, err}
		}
		for _, w := range ws {
			st, err := c.Layout.newStatement(&w, nil)
			if err != nil {
				return nil, &StatementError{&Statement{Write: &w, Index: parent.Index, Child: c}, err}
			}
			st.Index, st.Child = parent.Index, c
			list = append(list, st)
		}
	}
	return list, nil
}

// readBack returns the rows of the statements as the transaction leaves them, after all triggers.
func (tx transaction) readBack(ctx context.Context, statements []*Statement, sel connectors.Selection) (Records, error) {
	var keys []connectors.Key
	for _, st := range statements {
		if st.Key == "" || st.Write.Kind != connectors.WriteDelete {
			keys = append(keys, cmp.Or(st.Key, st.Write.Key))
		}
	}
	if len(keys) == 0 {
		return nil, nil
	}
	list, err := tx.Select(ctx, keys, sel)
	if err != nil {
		return nil, err
	}
	_, err = tx.attachChildren(ctx, list, sel, false)
	return ByKey(list), err
}

// completeResults sets the written rows in the results, and explains the statements that matched no row.
func (l *Layout) completeResults(statements []*Statement, found Records, results []connectors.WriteResult) error {
	for _, st := range statements {
		switch result, r := &results[st.Index], found[st.Key]; {
		case st.Key == "" && st.created != nil:
			return &StatementError{st, ErrSkipped()}
		case st.Key == "":
			result.Err = cmp.Or(checkRevision(st.Write, found[st.Write.Key]), ErrSkipped())
		case result.Err != nil: // see statements
		case st.Write.Kind == connectors.WriteDelete:
			result.Key = st.Key
		case r == nil:
			return &StatementError{st, Problem(connectors.ClassInvalid, "", "the written row would not match the setting Filter, or a trigger changed its key")}
		default:
			if err := l.checkExact(st.Write, r); err != nil {
				return &StatementError{st, err}
			}
			result.Key, result.Record, result.Revision = st.Key, r, r.Revision
		}
	}
	return nil
}
