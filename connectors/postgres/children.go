package postgres

import (
	"context"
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

func (tx *transaction) SelectChildren(ctx context.Context, child int, parents []connectors.Key, _ bool) ([]*connectors.Record, string, error) {
	c, l := tx.layout.Children[child], tx.layout.children[child]
	keys, args := tx.layout.keyRows(parents)
	rows, err := tx.table.children[child].selectRows(ctx, tx.session, l, connectors.Selection{}, c.Parent.Quoted+" IN ("+keys+") ORDER BY "+c.OrderList(), args, nil)
	if err != nil {
		return nil, "", err
	}
	// After TRUNCATE there may be no row that reveals the new file.
	file, err := tx.query(ctx, "SELECT coalesce(pg_relation_filenode($1::oid), 0)", l.oidText())
	if err == nil && file[0].Text(0) != l.identity.File {
		err = errStaleLayout
	}
	return rows, l.identity.KeySpace, err
}

// Lock also locks the child rows that will be written. With a foreign key, the lock on the parent keeps new
// child rows out.
func (tx *transaction) Lock(ctx context.Context, statements []*sqlkit.Statement, sel connectors.Selection) ([]*connectors.Record, error) {
	l := tx.layout
	// A delete takes this lock anyway. Taking it first keeps out a new foreign key, which the locks on rows do not.
	if slices.ContainsFunc(statements, func(st *sqlkit.Statement) bool { return st.Write.Kind == connectors.WriteDelete }) {
		if err := tx.Exec(ctx, "LOCK TABLE ONLY "+tx.table.quoted+" IN ROW EXCLUSIVE MODE").Close(); err != nil {
			return nil, err
		}
	}
	var keys []connectors.Key
	var locks []*statement
	for _, st := range tx.bind(statements) {
		locks = append(locks, st.lock(l.from, l.KeyList()))
		for i, c := range l.Children {
			if _, written := st.Write.Fields[c.Field]; written || st.Write.Kind == connectors.WriteDelete {
				locks = append(locks, st.lock(l.children[i].from, c.Parent.Quoted))
			}
		}
		keys = append(keys, st.Write.Key)
	}
	if err := tx.send(ctx, locks, false); err != nil {
		return nil, err
	}
	return tx.selectKeys(ctx, keys, sel)
}
