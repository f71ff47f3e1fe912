package sqlkit

import (
	"context"
	"errors"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file changes the key of a row: for a create with Write.Replaces, and for Table.Renumber.

// replaceRows prepares the creates that replace a row. It stores the errors of those that fail in results, and leaves them out.
func (tx transaction) replaceRows(ctx context.Context, statements []*Statement, results []connectors.WriteResult) ([]*Statement, error) {
	replaces := func(st *Statement) bool { return st.Write.Kind == connectors.WriteCreate && st.Write.Replaces != "" }
	if !slices.ContainsFunc(statements, replaces) {
		return statements, nil
	}
	var failed []*Statement
	var foreignKeys []ForeignKey
	for _, st := range lists.Filter(statements, replaces) {
		if _, ok := SplitKey(st.Write.Replaces, len(tx.layout.Key)); !ok || tx.layout.assignedKey(st) == "" {
			continue
		}
		former := &Statement{Index: st.Index, Write: &connectors.Write{Kind: connectors.WriteUpdate, Key: st.Write.Replaces, IfRevision: st.Write.IfRevision}}
		old, err := tx.lockRow(ctx, former)
		if err != nil {
			return nil, err
		}
		if old == nil { // the change of its parent's key has moved it, or a user has deleted it
			continue
		}
		if err := checkRevision(former.Write, old); err != nil {
			results[st.Index].Err, failed = err, append(failed, st)
			continue
		}
		if foreignKeys == nil {
			if foreignKeys, err = tx.ForeignKeys(ctx, tx.layout.Name); err != nil {
				return nil, err
			}
			foreignKeys = append([]ForeignKey{}, foreignKeys...) // not nil, so that they are read once
		}
		if err := tx.replaceRow(ctx, st, old, foreignKeys); err != nil {
			return nil, err
		}
	}
	return lists.Without(statements, func(st *Statement) bool { return slices.Contains(failed, st) }), nil
}

// lockRow locks and returns the row of a statement with all its fields, or nil.
func (tx transaction) lockRow(ctx context.Context, st *Statement) (*connectors.Record, error) {
	rows, err := tx.Lock(ctx, []*Statement{st}, connectors.Selection{})
	if err != nil {
		return nil, err
	}
	_, err = tx.attachChildren(ctx, rows, NoFields(), true)
	return ByKey(rows)[st.Write.Key], err
}

// replaceRow gives the row old the key of the create st, and turns st into an update of that row. If the key cannot change, st
// stays an insert, and gets the values of old for the columns that it does not set.
func (tx transaction) replaceRow(ctx context.Context, st *Statement, old *connectors.Record, foreignKeys []ForeignKey) error {
	l := tx.layout
	isKey := func(a Assignment) bool { return slices.Contains(l.Key, a.Column) }
	isKept := func(a Assignment) bool { return sameText(a.Column, a.Column.Decode(a.Text), old.Fields[a.Column.Name]) }
	changed := lists.Filter(st.Values, func(a Assignment) bool { return isKey(a) && !isKept(a) })
	if len(changed) == 0 { // the database tells apart what the connector does not
		changed = lists.Filter(st.Values, isKey)
	}
	possible, err := tx.canChangeKey(ctx, old.Key, changed, foreignKeys)
	if err != nil {
		return err
	}
	if !possible {
		for _, c := range l.Columns {
			if c.ReadOnly || slices.ContainsFunc(st.Values, func(a Assignment) bool { return a.Column == c }) {
				continue
			}
			a, err := l.assign(c.Name, old.Fields[c.Name])
			if err != nil {
				return &StatementError{st, err}
			}
			st.Values = append(st.Values, a)
		}
		return nil
	}
	key, err := tx.ChangeKey(ctx, old.Key, changed)
	if err != nil {
		return &StatementError{st, err}
	}
	update := *st.Write
	update.Kind, update.Key, update.IfRevision = connectors.WriteUpdate, key, ""
	st.created, st.Write = st.Write, &update
	// An identity column accepts no update, and any value for a unique column counts as a change of it.
	st.Values = lists.Without(st.Values, func(a Assignment) bool { return isKey(a) || isKept(a) && (a.Column.Identity || l.isUnique(a.Column)) })
	return nil
}

// canChangeKey reports whether a locked row can get other values in its key, so that all rows which refer to it follow.
func (tx transaction) canChangeKey(ctx context.Context, key connectors.Key, changed []Assignment, foreignKeys []ForeignKey) (bool, error) {
	keepsItems := func(c *Child) bool {
		return slices.ContainsFunc(foreignKeys, func(k ForeignKey) bool { return k.joins(c) && k.OnUpdate == Cascade })
	}
	if slices.ContainsFunc(changed, func(a Assignment) bool { return a.Column.Identity }) || len(lists.Without(tx.layout.Children, keepsItems)) > 0 {
		return false, nil
	}
	columns := lists.Map(changed, func(a Assignment) string { return a.Column.Name })
	for _, k := range foreignKeys {
		if k.OnUpdate == Cascade || k.Targets != nil && !k.refersTo(columns) {
			continue
		}
		if found, err := tx.referenced(ctx, nil, []connectors.Key{key}, chain{k}); err != nil || len(found) > 0 {
			return false, err
		}
	}
	return true, nil
}

// A Follower is a table with columns that hold the key of a row, directly or through other foreign keys.
type Follower struct {
	Table   TableName
	Only    bool // as in ForeignKey
	Columns []string
}

// maxSkippedIDs limits the search for an unused id.
const maxSkippedIDs = 1 << 22

// errIDInUse rolls back a transaction whose new id another database has.
var errIDInUse = errors.New("the id is in use")

// Renumber implements connectors.Renumberer.
func (t *Table[L]) Renumber(ctx context.Context, r connectors.Renumbering) (key connectors.Key, err error) {
	const op = "change an id in"
	unlock, err := t.lockWrites(ctx)
	if err != nil {
		return "", t.Fail(op, err)
	}
	defer unlock()
	if err := t.prepare(ctx, nil, Commit); err != nil {
		return "", t.Fail(op, err)
	}
	// The sequence may be among the ids of lost rows, as after TRUNCATE, and there may be many of them.
	for skip := 0; skip <= maxSkippedIDs; skip = max(1, 2*skip) {
		// Without an id of the transaction, the change is listed like a user's.
		err = t.withLayout(ctx, Commit, NoFields(), func(ctx context.Context, tx transaction) (err error) {
			key, err = tx.renumber(ctx, r, skip)
			return err
		})
		if err == nil || !errors.Is(err, errIDInUse) && !t.exec.Classify(err).Err.Taken {
			return key, t.Fail(op, err)
		}
	}
	return "", t.Fail(op, Problem(connectors.ClassInvalid, "", "the table generates only ids that are in use; move its sequence past them"))
}

func (tx transaction) renumber(ctx context.Context, r connectors.Renumbering, skip int) (connectors.Key, error) {
	l := tx.layout
	if len(l.Key) != 1 || l.Key[0].Kind != Int || !l.Key[0].HasDefault {
		return "", ErrNoSequence()
	}
	row, err := tx.lockRow(ctx, &Statement{Write: &connectors.Write{Kind: connectors.WriteUpdate, Key: r.Key}})
	if err != nil {
		return "", err
	}
	if row == nil {
		return "", ErrNoRow()
	}
	followers, err := tx.findFollowers(ctx, r)
	if err != nil {
		return "", err
	}
	key, err := tx.GenerateKey(ctx, r.Key, skip, followers)
	if err != nil {
		return "", err
	}
	if inUse, err := r.InUse(key); err != nil {
		return "", err
	} else if inUse {
		return "", errIDInUse
	}
	return key, nil
}

// ErrNoSequence returns the error of Tx.GenerateKey for a table that does not generate its key.
func ErrNoSequence() error {
	return Problem(connectors.ClassInvalid, "", "the table does not generate its key from a sequence that the account may use; change the key yourself")
}

// followerSearch collects the columns that hold the key of one row.
type followerSearch struct {
	transaction
	key connectors.Key
	// found has a table after the tables that refer to it.
	found []Follower
	// needed means that the database would not update all of them by itself.
	needed bool
	grant  string // for a table that cannot be read
}

// findFollowers returns the columns to update together with a row's key. It returns none if the database does that by itself.
func (tx transaction) findFollowers(ctx context.Context, r connectors.Renumbering) ([]Follower, error) {
	l := tx.layout
	all, err := tx.ForeignKeys(ctx, l.Name)
	if err != nil {
		return nil, err
	}
	declare := func(table TableName, column string) {
		k := ForeignKey{Table: table, Columns: []string{column}, Targets: []string{l.Key[0].Name}}
		if !chain(all).has(&k) {
			all = append(all, k)
		}
	}
	for _, c := range l.Children {
		declare(c.Layout.Name, c.Parent.Name)
	}
	for _, ref := range r.References {
		declare(tx.Locate(ref.Table), ref.Column)
	}
	s := followerSearch{transaction: tx, key: r.Key}
	switch err := s.follow(ctx, nil, l.Key[0].Name, all); {
	case err != nil || !s.needed:
		return nil, err
	case s.grant != "":
		return nil, Problem(connectors.ClassDenied, "", "the account cannot see all rows that refer to this row; run: %s", s.grant)
	}
	return s.found, nil
}

// follow adds the columns that refer to a column of the rows to which via leads.
func (s *followerSearch) follow(ctx context.Context, via chain, column string, foreignKeys []ForeignKey) error {
	for _, k := range foreignKeys {
		i := slices.IndexFunc(k.Targets, func(target string) bool { return hasName([]string{column}, target) })
		if via.has(&k) || i < 0 && k.Targets != nil {
			continue
		}
		if k.Grant != "" {
			s.grant, s.needed = k.Grant, s.needed || k.OnUpdate != Cascade
			continue
		}
		rows, err := s.referenced(ctx, nil, []connectors.Key{s.key}, via.with(k))
		if err != nil {
			return err
		}
		if len(rows) == 0 && k.Table != s.layout.Name { // the row may refer to itself
			continue
		}
		next, err := s.ForeignKeys(ctx, k.Table)
		if err != nil {
			return err
		}
		if err := s.follow(ctx, via.with(k), k.Columns[i], next); err != nil {
			return err
		}
		at := slices.IndexFunc(s.found, func(f Follower) bool { return f.Table == k.Table })
		if at < 0 {
			at, s.found = len(s.found), append(s.found, Follower{Table: k.Table, Only: k.Only})
		}
		s.found[at].Columns, s.needed = lists.Add(s.found[at].Columns, k.Columns[i]), s.needed || k.OnUpdate != Cascade
	}
	return nil
}
