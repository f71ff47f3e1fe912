package postgres

import (
	"cmp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// table implements everything that logicalTable and polledTable share.
type table struct {
	*sqlkit.Table[*layout]
	conn         *connection
	scope        Scope
	schema, name string
	quoted       string // schema.name for SQL
	filter       string // Scope.Filter for SQL, or true
	correlations string // name of the correlations table for SQL

	// children are the tables of Scope.Children, sorted by field. They only build statements.
	children []*table
	field    string // of a child table; otherwise ""

	saved atomic.Pointer[savedIdentity]
	// following is logicalTable.subscription, for the reads that run beside a listing. It is nil in ModePoll.
	following atomic.Pointer[subscription]
}

func newTable(c *connection, name string, scope Scope) *table {
	t := &table{
		conn: c, scope: scope, filter: "true", correlations: quoteIdent(c.options.Schema, "correlations"),
	}
	t.schema, t.name, _ = strings.Cut(scope.Table, ".")
	t.quoted = quoteIdent(t.schema, t.name)
	if scope.Filter != "" {
		t.filter = "(" + scope.Filter + "\n)" // the line break ends a trailing comment
	}
	t.Table = sqlkit.NewTable(sqlkit.TableConfig{
		Env: c.env, Name: scope.Table, Owner: uniqueName(name, c.config.Database, qualify(cmp.Or(scope.FirstName, scope.Table))),
		StateKey: "table_" + sqlkit.Digest(name), Counters: scope.Counters, Cascades: scope.Cascades, Quote: quoteIdent, ComparesRevisions: true,
	}, executor{t})
	for _, field := range lists.SortedKeys(scope.Children) {
		child := newTable(c, name+"/"+field, Scope{
			Table: qualify(scope.Children[field].Table), StableKeys: scope.StableKeys, Triggers: scope.Triggers,
			NoRefs: sqlkit.ChildColumns(field, scope.NoRefs),
		})
		child.field, t.children = field, append(t.children, child)
	}
	return t
}

// Capabilities implements connectors.Object.
func (t *table) Capabilities() connectors.Capabilities {
	c := t.Table.Capabilities()
	c.UniqueRevisions = true // transaction IDs are not reused
	if t.logical() {
		// An asynchronous commit reaches the WAL within three times wal_writer_delay.
		c.Log, c.DeleteEvidence, c.MaxStaleness = true, true, time.Second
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
