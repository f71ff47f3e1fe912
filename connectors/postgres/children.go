package postgres

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// loadChildLayouts adds the child tables to l.
func (t *table) loadChildLayouts(ctx context.Context, s session, l *layout) error {
	for _, child := range t.children {
		cl, err := child.loadLayout(ctx, s)
		if err != nil {
			return err
		}
		cl.hasCorrelations = false // only the parent has entries
		if err := l.AddChild(child.field, t.scope.Children[child.field], cl.Layout); err != nil {
			return err
		}
		l.children = append(l.children, cl)
	}
	return nil
}

// recordKey returns the columns that hold a record's key in the table with the OID, or nil if that is
// neither l's table nor a child table.
func (l *layout) recordKey(oid uint32) []*sqlkit.Column {
	if oid == l.oid {
		return l.Key
	}
	for i, child := range l.children {
		if oid == child.oid {
			return []*sqlkit.Column{l.Children[i].Parent}
		}
	}
	return nil
}

// selectRows returns the rows in scope that match a condition, which may be followed by ORDER BY and LIMIT.
// See loadCorrelations for the fields that it leaves empty.
func (t *table) selectRows(ctx context.Context, s session, l *layout, sel connectors.Selection, condition string, args []string) (list []*connectors.Record, err error) {
	if len(t.children) > 0 && s.TxStatus() == 'I' {
		// Without a common snapshot, a row that is being deleted could be read without its children.
		if err := s.Exec(ctx, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY").Close(); err != nil {
			return nil, err
		}
		defer func() { err = cmp.Or(err, s.Exec(ctx, "ROLLBACK").Close()) }()
	}
	if list, err = t.selectOwnRows(ctx, s, l, sel, condition, args); err != nil {
		return nil, err
	}
	if _, err := t.attachChildren(ctx, s, l, list, sel); err != nil {
		return nil, err
	}
	return list, nil
}

// attachChildren completes parents with their child rows, and returns those for each child table.
func (t *table) attachChildren(ctx context.Context, s session, l *layout, parents []*connectors.Record, sel connectors.Selection) ([]sqlkit.ChildRows, error) {
	all := make([]sqlkit.ChildRows, len(t.children))
	if len(t.children) == 0 || len(parents) == 0 {
		return all, nil
	}
	keys, args := l.keyRows(sqlkit.Keys(parents))
	for i, child := range t.children {
		c, cl := l.Children[i], l.children[i]
		rows, err := child.selectOwnRows(ctx, s, cl, connectors.Selection{}, c.Parent.Quoted+" IN ("+keys+") ORDER BY "+c.OrderList(), args)
		if err != nil {
			return nil, err
		}
		// After TRUNCATE there may be no row that reveals the new file.
		file, err := s.query(ctx, "SELECT coalesce(pg_relation_filenode($1::oid), 0)", cl.oidText())
		if err != nil {
			return nil, err
		}
		if file[0].text(0) != cl.identity.File {
			return nil, errStaleLayout
		}
		all[i] = c.Group(rows)
		c.Attach(parents, all[i], cl.identity.KeySpace, sel)
	}
	return all, nil
}

// sendFamilies is send for a table with children. It returns the statements that did not conflict.
func (tx *transaction) sendFamilies(ctx context.Context, statements []*statement) ([]*statement, error) {
	current, rows, err := tx.lockFamilies(ctx, statements)
	if err != nil {
		return nil, err
	}
	statements = slices.DeleteFunc(statements, func(st *statement) bool {
		switch r := current[st.write.Key]; {
		case st.write.Kind == connectors.WriteCreate:
		case r == nil:
			st.result.Err = sqlkit.ErrNoRow()
		case st.write.IfRevision != "" && st.write.IfRevision != r.Revision:
			st.result.Err = sqlkit.ErrConflict()
		}
		return st.result.Err != nil
	})
	// Child rows are deleted before their parent, and inserted after it.
	var first, second []*statement
	for _, st := range statements {
		if st.write.Kind == connectors.WriteDelete {
			if first, err = tx.appendChildStatements(first, st, st.write.Key, rows); err != nil {
				return nil, err
			}
		}
		first = append(first, st)
	}
	if err := tx.send(ctx, first, false); err != nil {
		return nil, err
	}
	for _, st := range statements {
		switch {
		case st.result.Key == "":
			return nil, &rejectedWrite{st, errSkipped()}
		case st.write.Kind != connectors.WriteDelete:
			if second, err = tx.appendChildStatements(second, st, st.result.Key, rows); err != nil {
				return nil, err
			}
		}
	}
	return statements, tx.send(ctx, second, true)
}

// lockFamilies locks and reads the rows that the statements update or delete, with their child rows. The
// revision depends on all of them, so no single statement can check it. With a foreign key, the lock on
// the parent also keeps new child rows out.
func (tx *transaction) lockFamilies(ctx context.Context, statements []*statement) (sqlkit.Records, []sqlkit.ChildRows, error) {
	t, l := tx.table, tx.layout
	var keys []connectors.Key
	var locks []*statement
	for _, st := range statements {
		if st.write.Kind == connectors.WriteCreate {
			continue
		}
		lock := func(from string, key *sqlkit.Column) {
			// HAVING keeps the query from returning a row, which send would verify.
			sql := fmt.Sprintf("SELECT FROM (SELECT FROM %s WHERE %s = %s FOR UPDATE) r HAVING count(*) < 0", from, key.Quoted, l.keyParams())
			locks = append(locks, &statement{write: st.write, index: st.index, layout: l, lockSQL: sql, key: st.key})
		}
		lock(l.from, l.Key[0])
		for i, c := range l.Children {
			if _, written := st.write.Fields[c.Field]; written || st.write.Kind == connectors.WriteDelete {
				lock(l.children[i].from, c.Parent)
			}
		}
		keys = append(keys, st.write.Key)
	}
	if err := tx.send(ctx, locks, false); err != nil {
		return nil, nil, err
	}
	sql, args := l.keyRows(keys)
	parents, err := t.selectOwnRows(ctx, tx.session, l, sqlkit.NoFields(), l.KeyList()+" IN ("+sql+")", args)
	if err != nil {
		return nil, nil, err
	}
	rows, err := t.attachChildren(ctx, tx.session, l, parents, sqlkit.NoFields())
	return sqlkit.ByKey(parents), rows, err
}

// appendChildStatements appends the statements for the child rows of parent's write.
func (tx *transaction) appendChildStatements(list []*statement, parent *statement, key connectors.Key, rows []sqlkit.ChildRows) ([]*statement, error) {
	for i, c := range tx.layout.Children {
		ws, err := c.Plan(*parent.write, key, rows[i][key])
		if err != nil {
			return nil, &rejectedWrite{parent, err}
		}
		for _, w := range ws {
			st, err := tx.table.children[i].newStatement(tx.layout.children[i], &w)
			if err != nil {
				return nil, &rejectedWrite{parent, c.Blame(classify(err))}
			}
			st.index, st.child, st.result = parent.index, c, &connectors.WriteResult{}
			list = append(list, st)
		}
	}
	return list, nil
}
