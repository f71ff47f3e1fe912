package postgres

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// table implements everything that logicalTable and polledTable share.
type table struct {
	conn         *connection
	scope        Scope
	schema, name string
	quoted       string // schema.name for SQL
	filter       string // Scope.Filter for SQL, or true
	correlations string // name of the correlations table for SQL
	stateKey     string // key of the table's identity in Env.State

	// children are the tables of Scope.Children, sorted by field. They only build statements.
	children []*table
	field    string        // of a child table; otherwise ""
	poller   sqlkit.Poller // for a table with children in ModePoll

	layouts cache.Value[*layout]
	saved   atomic.Pointer[savedIdentity]
	// writing admits one write transaction at a time, because a replication origin
	// can be active in only one session.
	writing   chan struct{}
	hasOrigin bool // the last transaction found the origin; guarded by writing
	warnings  sqlkit.Warnings
}

func newTable(c *connection, name string, scope Scope) *table {
	t := &table{
		conn: c, scope: scope, filter: "true", correlations: quoteIdent(c.options.Schema, "correlations"),
		stateKey: "table_" + sqlkit.Digest(name), writing: make(chan struct{}, 1),
	}
	t.schema, t.name, _ = strings.Cut(scope.Table, ".")
	t.quoted = quoteIdent(t.schema, t.name)
	if scope.Filter != "" {
		t.filter = "(" + scope.Filter + "\n)" // the line break ends a trailing comment
	}
	t.layouts.TTL = sqlkit.LayoutTTL
	for _, field := range slices.Sorted(maps.Keys(scope.Children)) {
		child := newTable(c, name+"/"+field, Scope{
			Table: qualify(scope.Children[field].Table), StableKeys: scope.StableKeys,
			AsText: sqlkit.ChildColumns(field, scope.AsText), NoRefs: sqlkit.ChildColumns(field, scope.NoRefs),
		})
		child.field, t.children = field, append(t.children, child)
	}
	return t
}

// Capabilities implements connectors.Object.
func (t *table) Capabilities() connectors.Capabilities {
	c := sqlkit.Capabilities(t.scope.Counters)
	c.UniqueRevisions = true // transaction IDs are not reused
	if t.logical() {
		// An asynchronous commit reaches the WAL within three times wal_writer_delay.
		c.DeleteEvidence, c.MaxStaleness = true, time.Second
	}
	return c
}

func (t *table) logical() bool { return t.conn.options.Mode == ModeLogical }

// ClockOffset implements connectors.Clocked.
func (t *table) ClockOffset() (time.Duration, bool) {
	if offset := t.conn.offset.Load(); offset != nil {
		return *offset, true
	}
	return 0, false
}

// Discover implements connectors.Discoverer.
func (t *table) Discover(ctx context.Context) (connectors.Schema, error) {
	l, err := t.Describe(ctx)
	if err != nil {
		return connectors.Schema{}, err
	}
	return l.Schema(), nil
}

// Describe implements sqlkit.Describer.
func (t *table) Describe(ctx context.Context) (*sqlkit.Layout, error) {
	t.layouts.Invalidate()
	l, err := t.layout(ctx, nil)
	if err != nil {
		return nil, t.fail("discover", err)
	}
	return l.Layout, nil
}

// layout returns the table's definition. It bypasses the cache if that lacks one
// of the named columns, which may have just been added. The caller must not hold
// a session, or the pool could run out.
func (t *table) layout(ctx context.Context, columns []string) (*layout, error) {
	if l := t.layouts.Peek(); l != nil && !l.HasAll(columns) {
		t.layouts.Invalidate()
	}
	return t.layouts.Get(ctx, func(ctx context.Context) (l *layout, err error) {
		err = t.conn.session(ctx, func(ctx context.Context, s session) error {
			l, err = t.loadLayout(ctx, s)
			return err
		})
		return l, err
	})
}

// withLayout calls f, which must be safe to repeat, with a session and the table's definition. If
// the definition turns out to be stale, it calls f once more.
func (t *table) withLayout(ctx context.Context, sel connectors.Selection, f func(context.Context, session, *layout) error) error {
	if sel.Fields == nil {
		t.layouts.Invalidate() // "all columns" includes one that was just added
	}
	for retried := false; ; retried = true {
		l, err := t.layout(ctx, sel.Fields)
		if err != nil {
			return err
		}
		t.warnings.Missing(t.conn.env.Log, l.Layout, sel)
		err = t.conn.session(ctx, func(ctx context.Context, s session) error { return f(ctx, s, l) })
		if retried || !isSchemaError(err) {
			return err
		}
		t.layouts.Invalidate()
	}
}

// fail returns err as the error of an operation that had no effect.
func (t *table) fail(op string, err error) error {
	if err == nil {
		return nil
	}
	e := classify(err)
	e.System, e.Op = t.conn.env.Name, op+" "+t.scope.Table
	return e
}
