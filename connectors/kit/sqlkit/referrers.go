package sqlkit

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A write changes only its own row. A foreign key with ON DELETE CASCADE or SET NULL would make a delete destroy data that may exist
// nowhere else, so every foreign key counts as RESTRICT, unless TableConfig.Cascades lists it. The same applies to an update that
// would clear the references to a unique value.
//
// The check follows the lock on the row, which keeps new references out. It reads the catalog each time, because a foreign key may
// have just been added.

// AllForeignKeys stands for every foreign key in TableConfig.Cascades.
const AllForeignKeys = "*"

// TableName locates a table. Schema is the database in MySQL.
type TableName struct{ Schema, Name string }

// Action is what a database does to the rows that refer to a row which is deleted, or whose referenced columns change.
type Action uint8

// Actions.
const (
	Refuse  Action = iota // NO ACTION or RESTRICT
	Cascade               // the rows are deleted, or get the new values
	Clear                 // SET NULL or SET DEFAULT
)

// ForeignKey is a foreign key as its target sees it.
type ForeignKey struct {
	// Table has the foreign key. It is zero in an entry that stands for all keys which the catalog hides.
	Table TableName
	// Only means that the key does not apply to the tables that inherit from Table.
	Only bool
	// Columns of Table refer to Targets.
	Columns, Targets []string
	// Operators and Collations, unless they are nil, have the SQL with which each pair of columns is compared.
	Operators, Collations []string
	OnDelete, OnUpdate    Action
	// Grant is "" if the connection can read Columns in all rows. Otherwise it is the statement that allows that.
	Grant string
}

// name returns the key as TableConfig.Cascades lists it, such as invoices.customer_id. It differs from the name of the constraint,
// which SQLite lacks and migrations change.
func (k *ForeignKey) name(from *Layout) string {
	if k.Table == (TableName{}) {
		return AllForeignKeys
	}
	name := k.Table.Name + "." + strings.Join(k.Columns, "+")
	if k.Table.Schema != from.Name.Schema {
		name = k.Table.Schema + "." + name
	}
	return strings.ReplaceAll(name, ",", "_") // a comma separates the items of a setting
}

// refersTo reports whether one of the columns is among k.Targets.
func (k *ForeignKey) refersTo(columns []string) bool {
	return slices.ContainsFunc(k.Targets, func(target string) bool { return hasName(columns, target) })
}

// hasName ignores case, because the catalogs of MySQL and SQLite spell a foreign key's columns as its definition did.
func hasName(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}

// joins reports whether k leads from the rows of c to their parent.
func (k *ForeignKey) joins(c *Child) bool {
	return k.Table == c.Layout.Name && len(k.Columns) == 1 && hasName(k.Columns, c.Parent.Name)
}

// RowAlias is the name of the table in a condition for Tx.Matching.
const RowAlias = "entente_0"

// A chain leads from a table to the rows that refer to its rows, then to those that refer to them, and so on.
type chain []ForeignKey

func (c chain) has(k *ForeignKey) bool {
	return slices.ContainsFunc(c, func(other ForeignKey) bool { return other.Table == k.Table && slices.Equal(other.Columns, k.Columns) })
}

func (c chain) with(k ForeignKey) chain { return append(slices.Clip(c), k) }

// sql returns the condition that the chain leads from a row of l to another row.
func (c chain) sql(l *Layout, quote func(...string) string) string {
	var sql strings.Builder
	for i, k := range c {
		target, referrer := fmt.Sprint("entente_", i), fmt.Sprint("entente_", i+1)
		var terms []string
		for n, column := range k.Columns {
			operator, collation := "=", ""
			if k.Operators != nil {
				operator, collation = k.Operators[n], k.Collations[n]
			}
			// The target comes first, so that SQLite uses its collation.
			terms = append(terms, fmt.Sprintf("%s.%s %s %s.%s%s", target, quote(k.Targets[n]), operator, referrer, quote(column), collation))
		}
		if k.Table == l.Name {
			same := lists.Map(l.Key, func(key *Column) string { return fmt.Sprintf("%s.%s = %s.%[2]s", RowAlias, key.Quoted, referrer) })
			terms = append(terms, "("+strings.Join(same, " AND ")+") IS NOT TRUE")
		}
		from := quote(k.Table.Schema, k.Table.Name)
		if k.Only {
			from = "ONLY " + from
		}
		if i > 0 {
			sql.WriteString(" AND ")
		}
		fmt.Fprintf(&sql, "EXISTS (SELECT 1 FROM %s %s WHERE %s", from, referrer, strings.Join(terms, " AND "))
	}
	return sql.String() + strings.Repeat(")", len(c))
}

// layoutOf returns the layout of a child table, or that of the table itself for nil.
func (tx transaction) layoutOf(child *Child) *Layout {
	if child == nil {
		return tx.layout
	}
	return child.Layout
}

// referenced returns the keys of the locked rows from which a chain leads to another row. If the rows at its end cannot be read, that
// is all keys.
func (tx transaction) referenced(ctx context.Context, child *Child, keys []connectors.Key, c chain) ([]connectors.Key, error) {
	if len(keys) == 0 || c[len(c)-1].Grant != "" {
		return keys, nil
	}
	return tx.Matching(ctx, child, keys, c[0].Targets, c.sql(tx.layoutOf(child), tx.Quote))
}

func (tx transaction) allows(k *ForeignKey) bool {
	return slices.Contains(tx.Cascades, AllForeignKeys) || slices.Contains(tx.Cascades, k.name(tx.layout))
}

// errReferenced returns the error of a write that k blocks. action is what the write would make the database do.
func (tx transaction) errReferenced(k *ForeignKey, action Action) *connectors.Error {
	name := k.name(tx.layout)
	e := Problem(connectors.ClassInvalid, "", "other rows still refer to this row through the foreign key %s", name)
	switch {
	case name == AllForeignKeys:
		e.Message = "the account cannot see which tables refer to this one; run: " + k.Grant
	case k.Grant != "":
		e.Message = fmt.Sprintf("the account cannot see whether rows refer to this row through the foreign key %s; run: %s", name, k.Grant)
	}
	e.ForeignKey, e.Referrer = true, connectors.Referrer{Name: name, Grant: k.Grant, Cascades: action != Refuse}
	return e
}

// blockedRows has the errors of the writes that foreign keys block, by the key of their row.
type blockedRows map[connectors.Key]*connectors.Error

// findBlocked returns those of the statements, which all write to locked rows of one table, that must wait for other rows. isCyclic
// means that a row of the table may refer to another.
func (tx transaction) findBlocked(ctx context.Context, child *Child, statements []*Statement) (blocked blockedRows, isCyclic bool, err error) {
	l, blocked := tx.layoutOf(child), blockedRows{}
	all, err := tx.ForeignKeys(ctx, l.Name)
	if err != nil {
		return nil, false, err
	}
	isCyclic = slices.ContainsFunc(all, func(k ForeignKey) bool { return k.Table == l.Name })
	for _, k := range all {
		cleared := lists.Filter(statements, func(st *Statement) bool { return !tx.allows(&k) && k.isClearedBy(st) })
		keys, err := tx.referenced(ctx, child, rowKeys(cleared), chain{k})
		if err != nil {
			return nil, false, err
		}
		for _, st := range lists.Filter(cleared, func(st *Statement) bool { return slices.Contains(keys, st.Write.Key) }) {
			e := tx.errReferenced(&k, Clear)
			e.Message += "; the update would clear their references; to allow that, add the foreign key to the setting Cascades"
			blame(e, *st.Write, k.Targets)
			blocked[st.Write.Key] = e
		}
	}
	runsTriggers := slices.ContainsFunc(l.Triggers.List, func(t Trigger) bool { return t.Effect == TriggerRuns })
	all = slices.DeleteFunc(all, func(k ForeignKey) bool {
		// The database may accept such a delete, if the batch or a trigger also removes the referring rows.
		mayPass := k.OnDelete == Refuse && (k.Table == l.Name || runsTriggers)
		return mayPass || slices.ContainsFunc(l.Children, k.joins) // the items are part of the record
	})
	return blocked, isCyclic, tx.blockDeletes(ctx, child, rowKeys(lists.Filter(statements, isDelete)), nil, all, blocked)
}

// blockDeletes adds to blocked those of keys from which via, and then one of the foreign keys, leads to another row. It follows an
// allowed cascade, once, to the foreign keys of the rows that it would delete.
func (tx transaction) blockDeletes(ctx context.Context, child *Child, keys []connectors.Key, via chain, foreignKeys []ForeignKey, blocked blockedRows) error {
	for _, k := range foreignKeys {
		allowed, hidden := tx.allows(&k), k.Grant != ""
		if via.has(&k) || k.OnDelete == Refuse && hidden || allowed && (k.OnDelete != Cascade || hidden) {
			continue
		}
		open := lists.Filter(keys, func(key connectors.Key) bool { return blocked[key] == nil })
		found, err := tx.referenced(ctx, child, open, via.with(k))
		if err != nil {
			return err
		}
		if !allowed {
			for _, key := range found {
				blocked[key] = tx.errReferenced(&k, k.OnDelete)
			}
		} else if len(found) > 0 {
			next, err := tx.ForeignKeys(ctx, k.Table)
			if err != nil {
				return err
			}
			if err := tx.blockDeletes(ctx, child, found, via.with(k), next, blocked); err != nil {
				return err
			}
		}
	}
	return nil
}

// isClearedBy reports whether st is an update that would remove the references of k to its row.
func (k *ForeignKey) isClearedBy(st *Statement) bool {
	return st.Write.Kind == connectors.WriteUpdate && slices.ContainsFunc(st.Values, func(a Assignment) bool {
		return hasName(k.Targets, a.Column.Name) && (k.OnUpdate == Clear || k.OnUpdate == Cascade && a.Text == nil)
	})
}

// setsUnique reports whether st sets a column that a foreign key could refer to.
func (l *Layout) setsUnique(st *Statement) bool {
	return st.Write.Kind == connectors.WriteUpdate && slices.ContainsFunc(st.Values, func(a Assignment) bool { return l.isUnique(a.Column) })
}

func (l *Layout) isUnique(c *Column) bool {
	return slices.ContainsFunc(l.Unique, func(index Index) bool { return slices.Contains(index.Columns, c.Name) })
}

// mayBeBlocked returns the predicate for the statements that findBlocked must check. For updates it relies on foreign keys that may
// be LayoutTTL old, so that an ordinary edit costs no query.
func (tx transaction) mayBeBlocked(ctx context.Context, statements []*Statement) (func(*Statement) bool, error) {
	if !slices.ContainsFunc(statements, tx.layout.setsUnique) {
		return isDelete, nil
	}
	all, err := tx.foreignKeys.Get(ctx, func(ctx context.Context) ([]ForeignKey, error) { return tx.ForeignKeys(ctx, tx.layout.Name) })
	return func(st *Statement) bool {
		return isDelete(st) || slices.ContainsFunc(all, func(k ForeignKey) bool { return k.isClearedBy(st) })
	}, err
}

// dropBlocked returns the statements that no foreign key blocks, and stores the errors of the others in results. The rows of those
// that need the check must be locked.
func (tx transaction) dropBlocked(ctx context.Context, statements []*Statement, needsCheck func(*Statement) bool, results []connectors.WriteResult) ([]*Statement, error) {
	checked := lists.Filter(statements, needsCheck)
	if len(checked) == 0 {
		return statements, nil
	}
	blocked, isCyclic, err := tx.findBlocked(ctx, nil, checked)
	if err != nil {
		return nil, err
	}
	for _, st := range checked {
		if e := blocked[st.Write.Key]; e != nil {
			if st.created != nil { // its key has changed already
				return nil, &StatementError{st, e}
			}
			results[st.Index] = connectors.WriteResult{Err: e}
		}
	}
	statements = slices.DeleteFunc(statements, func(st *Statement) bool { return needsCheck(st) && blocked[st.Write.Key] != nil })
	if isCyclic { // another statement of the batch could add a reference after the check
		statements = slices.Concat(lists.Filter(statements, isDelete), lists.Without(statements, isDelete))
	}
	return statements, nil
}

// checkChildRows fails if a foreign key blocks one of the statements for locked child rows.
func (tx transaction) checkChildRows(ctx context.Context, statements []*Statement) error {
	for _, c := range tx.layout.Children {
		checked := lists.Filter(statements, func(st *Statement) bool { return st.Child == c && (isDelete(st) || c.Layout.setsUnique(st)) })
		if len(checked) == 0 {
			continue
		}
		blocked, _, err := tx.findBlocked(ctx, c, checked)
		if err != nil {
			return err
		}
		for _, st := range checked {
			if e := blocked[st.Write.Key]; e != nil {
				return &StatementError{st, e}
			}
		}
	}
	return nil
}

func rowKeys(statements []*Statement) []connectors.Key {
	return lists.Map(statements, func(st *Statement) connectors.Key { return st.Write.Key })
}
