package sqltable

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Layout is a snapshot of the definition of a table in a scope. It is immutable.
type Layout struct {
	*Definition
	// Quoted is the table's name for SQL.
	Quoted string
	// ChildLayouts has the layout of each of Children.
	ChildLayouts []*Layout

	filter        string // for SQL
	typeless      bool
	defaultValues string // as in Syntax
	skipsTriggers bool
	// version changes with the columns, and so with the content of every row.
	version  string
	keySpace string
}

// errStaleLayout means that a query found another key space than its layout has.
var errStaleLayout = sqlkit.Problem(connectors.ClassUnavailable, "", "the table was truncated or altered during the call")

// HasKeySpace reports whether l.Contents changes when the table is created again with the same definition.
func (l *Layout) HasKeySpace() bool { return l.keySpace != "" }

// Family returns l and its ChildLayouts.
func (l *Layout) Family() []*Layout { return append([]*Layout{l}, l.ChildLayouts...) }

func (e executor) Load(ctx context.Context) (l *Layout, err error) {
	select {
	case e.db.loading <- struct{}{}:
		defer func() { <-e.db.loading }()
	case <-ctx.Done(): // Do fails
	}
	err = e.db.Do(ctx, func(ctx context.Context, s Session) error {
		l, err = e.loadFamily(ctx, s)
		return err
	})
	return l, err
}

func (t *Table) loadFamily(ctx context.Context, s Session) (*Layout, error) {
	l, err := t.db.loadLayout(ctx, s, t.scope)
	if err != nil {
		return nil, err
	}
	if err := t.checkKey(l); err != nil {
		return nil, err
	}
	for _, field := range lists.SortedKeys(t.scope.Children) {
		child, err := t.db.loadLayout(ctx, s, Scope{
			Table: t.scope.Children[field].Table, StableKeys: t.scope.StableKeys, Triggers: t.scope.Triggers,
			NoRefs: sqlkit.ChildColumns(field, t.scope.NoRefs),
		})
		if err != nil {
			return nil, err
		}
		if err := l.AddChild(field, t.scope.Children[field], child.Layout); err != nil {
			return nil, err
		}
		l.ChildLayouts = append(l.ChildLayouts, child)
	}
	correlations, err := t.db.dialect.Describe(ctx, s, CorrelationsTable)
	l.HasCorrelations = correlations != nil
	return l, err
}

func (db *DB) loadLayout(ctx context.Context, s Session, scope Scope) (*Layout, error) {
	d, err := db.dialect.Describe(ctx, s, scope.Table)
	if err != nil {
		return nil, err
	}
	if d == nil {
		return nil, sqlkit.MissingTable("table %s does not exist, or the user has no privilege on it", scope.Table)
	}
	l := &Layout{Definition: d, Quoted: Quote(d.Table), filter: "1 = 1", typeless: db.syntax.Typeless, defaultValues: db.syntax.DefaultValues}
	if scope.Filter != "" {
		l.filter = "(" + scope.Filter + "\n)" // the line break ends a trailing comment
	}
	if err := l.SetReferences(scope.Refs, scope.NoRefs); err != nil {
		return nil, err
	}
	if err := l.SetKey(scope.Key, d.Indexes); err != nil {
		return nil, err
	}
	for _, c := range l.Key {
		if !d.Details[c.Name].Keyable {
			return nil, sqlkit.Misconfigured("column %s of table %s cannot be part of a key because of its type; name other unique columns in the setting Key", c.Name, d.Table)
		}
		if l.typeless { // such a database also allows NULL in a primary key
			l.filter += " AND " + c.Quoted + " IS NOT NULL"
		}
	}
	if !scope.StableKeys {
		if l.keySpace, err = db.dialect.KeySpace(ctx, s, d); err != nil {
			return nil, err
		}
	}
	if file, err := db.storageFile(ctx, s, d, l.keySpace); err != nil {
		return nil, err
	} else if file != "" {
		l.Storage.Files = []string{file}
	}
	l.skipsTriggers = scope.Triggers != sqlkit.TriggersRun
	if l.Triggers, err = db.dialect.Triggers(ctx, s, d, !l.skipsTriggers); err != nil {
		return nil, err
	}
	var definition []string
	for _, c := range l.Columns {
		definition = append(definition, c.Name, c.Type, string(c.FieldKind()), d.Details[c.Name].Charset)
	}
	l.version = sqlkit.Digest(definition...)
	l.Contents = sqlkit.Digest(l.Table, l.version, l.KeyList(), scope.Filter, l.keySpace)
	if reader, ok := db.dialect.(StorageReader); ok {
		if l.Storage.Schema, l.Storage.Entry, err = reader.SchemaEntry(ctx, s, l.Definition); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// A StorageReader is a Dialect that can tell when a table was replaced, although it has no key spaces.
type StorageReader interface {
	// StorageFile returns the table's entry for sqlkit.Storage.Files.
	StorageFile(ctx context.Context, s Session, d *Definition) (string, error)
	// SchemaEntry returns sqlkit.Storage.Schema and Entry.
	SchemaEntry(ctx context.Context, s Session, d *Definition) (schema, entry string, err error)
}

// storageFile returns the entry for sqlkit.Storage.Files of a table with the given key space, or "" if there is none.
func (db *DB) storageFile(ctx context.Context, s Session, d *Definition, keySpace string) (string, error) {
	if reader, ok := db.dialect.(StorageReader); ok {
		return reader.StorageFile(ctx, s, d)
	}
	return keySpace, nil
}

// keyColumn is a column by which the agent has linked the table's rows.
type keyColumn struct {
	Name    string `json:"name"`
	Ordinal int    `json:"ordinal"`
}

func (l *Layout) keyColumns() []keyColumn {
	return lists.Map(l.Key, func(c *sqlkit.Column) keyColumn { return keyColumn{c.Name, l.Details[c.Name].Ordinal} })
}

// checkKey fails if l has other key columns than the stored ones. A column may be renamed.
func (t *Table) checkKey(l *Layout) error {
	var old []keyColumn
	if _, err := t.LoadKey(&old); err != nil {
		return err
	}
	current := l.keyColumns()
	if old == nil || slices.EqualFunc(old, current, func(a, b keyColumn) bool { return a.Name == b.Name || a.Ordinal == b.Ordinal && !l.Has(a.Name) }) {
		return nil
	}
	name := func(c keyColumn) string { return c.Name }
	return sqlkit.ErrKeyChanged(lists.Map(old, name), lists.Map(current, name))
}

// SaveKey stores the key columns in Env.State. Changes and Write call it before they return a key. Calls
// that change nothing, such as Check, do not.
func (t *Table) SaveKey(ctx context.Context) error {
	l, err := t.Layout(ctx, nil)
	if err != nil {
		return err
	}
	columns := l.keyColumns()
	if saved := t.savedKey.Load(); saved != nil && slices.Equal(*saved, columns) {
		return nil
	}
	if err := t.StoreKey(columns); err != nil {
		return err
	}
	t.savedKey.Store(&columns)
	return nil
}
