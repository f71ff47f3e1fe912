package postgres

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

// layout is a snapshot of a table's definition. It is immutable.
type layout struct {
	oid     uint32
	columns []*column // in table order
	byName  map[string]*column
	numbers map[string]int // attribute numbers, which are never reused
	// lastNumber is the highest attribute number, including those of dropped columns.
	lastNumber string
	key        []*column
	// from is the table for FROM, UPDATE and DELETE. It excludes inheritance
	// children, which the table's unique indexes do not cover.
	from string
	// version changes with the columns, and so with the content of every row.
	version  string
	identity identity
	// contents is a digest that changes when rows may have changed without being listed: the table
	// was replaced or rewritten, or lost a column, or the filter changed.
	contents string
	// constraints maps the name of a single-column constraint to its column.
	constraints map[string]string

	serverVersion   int  // 170002 for 17.2
	commitTimes     bool // track_commit_timestamp is on
	hasCorrelations bool // the correlations table exists
}

// column is one column of a layout.
type column struct {
	codec
	name       string
	quoted     string
	sqlType    string // without a length, so that a cast never truncates
	notNull    bool
	hasDefault bool
	readOnly   bool
	maxLength  int      // in characters; 0 if unlimited
	labels     []string // the values of an enum
}

const tableSQL = `
SELECT c.oid, c.relkind, current_setting('server_version_num'), current_setting('track_commit_timestamp')::bool,
	EXISTS (SELECT FROM pg_tables WHERE schemaname = $3 AND tablename = 'correlations'), clock_timestamp(),
	c.relfilenode, pg_snapshot_xmin(pg_current_snapshot()),
	(SELECT count(*) FROM pg_attribute WHERE attrelid = c.oid AND attisdropped),
	(WITH RECURSIVE part(oid) AS (SELECT c.oid UNION ALL SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = part.oid WHERE c.relkind = 'p')
		SELECT array_agg(relfilenode ORDER BY oid) FROM part JOIN pg_class USING (oid)), c.relnatts
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE n.nspname = $1 AND c.relname = $2`

// columnsSQL follows domains and one level of array down to the base type.
const columnsSQL = `
WITH RECURSIVE step(attnum, type, typmod, is_array, not_null, has_default, depth) AS (
	SELECT attnum, atttypid, atttypmod, false, attnotnull, atthasdef OR attidentity <> '', 0
	FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
	UNION ALL
	SELECT attnum, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, greatest(typmod, typtypmod),
		is_array OR typtype <> 'd', not_null OR typnotnull AND NOT is_array, has_default OR typdefault IS NOT NULL, depth + 1
	FROM step JOIN pg_type t ON t.oid = step.type
	WHERE typtype = 'd' OR typcategory = 'A' AND typinput = 'array_in'::regproc AND typdelim = ',' AND NOT is_array
)
SELECT DISTINCT ON (attnum) attname, format_type(atttypid, -1), step.type, typmod, is_array, not_null, has_default,
	attgenerated <> '' OR attidentity = 'a',
	ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = step.type ORDER BY enumsortorder), attnum
FROM step JOIN pg_attribute USING (attnum) WHERE attrelid = $1
ORDER BY attnum, depth DESC`

// constraintsSQL lists unique indexes and other constraints: the name, the
// columns, whether it is the primary key, and whether it can serve as a key.
const constraintsSQL = `
SELECT relname, ARRAY(SELECT attname FROM unnest(indkey) WITH ORDINALITY k(attnum, n) JOIN pg_attribute USING (attnum)
		WHERE attrelid = $1 AND n <= indnkeyatts ORDER BY n),
	indisprimary, indisvalid AND indpred IS NULL AND indexprs IS NULL
FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE indrelid = $1 AND indisunique
UNION ALL
SELECT conname, ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = $1 AND attnum = ANY (conkey)), false, false
FROM pg_constraint WHERE conrelid = $1 AND contype IN ('c', 'f')`

// loadLayout reads the table's definition and the server's clock.
func (t *table) loadLayout(ctx context.Context, s session) (*layout, error) {
	sent := t.conn.env.Now()
	rows, err := s.query(ctx, tableSQL, t.schema, t.name, t.conn.options.Schema)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return nil, misconfigured("table %s does not exist; names are case-sensitive", t.scope.Table)
	}
	r := rows[0]
	offset := parseTimestamp(r[5]).Sub(sent) - t.conn.env.Now().Sub(sent)/2
	t.conn.offset.Store(&offset)

	l := &layout{
		oid: uint32(parseUint(r[0])), serverVersion: parseInt(r[2]), commitTimes: r.bool(3), hasCorrelations: r.bool(4), //nolint:gosec // an OID has 32 bits
		byName: map[string]*column{}, numbers: map[string]int{}, constraints: map[string]string{}, from: t.quoted, lastNumber: r.text(10),
	}
	switch kind := r.text(1); {
	case l.serverVersion < 150000:
		return nil, misconfigured("the server must be PostgreSQL 15 or later")
	case kind == "r":
		l.from = "ONLY " + t.quoted
	case kind != "p":
		return nil, misconfigured("%s is not a table; views and foreign tables are not supported", t.scope.Table)
	}

	if rows, err = s.query(ctx, columnsSQL, r.text(0)); err != nil {
		return nil, err
	}
	definition := []string{r.text(0)}
	for _, r := range rows {
		c := newColumn(r, slices.Contains(t.scope.AsText, r.text(0)))
		l.columns, l.byName[c.name], l.numbers[c.name] = append(l.columns, c), c, parseInt(r[9])
		definition = append(definition, c.name, c.sqlType, string(c.fieldKind()), r.text(8), r.text(9))
	}
	l.version = digest(definition...)[:6]

	if rows, err = s.query(ctx, constraintsSQL, r.text(0)); err != nil {
		return nil, err
	}
	for _, r := range rows {
		if names := parseTextArray(r[1]); len(names) == 1 {
			l.constraints[r.text(0)] = names[0]
		}
	}
	if l.key, err = t.findKey(l, rows); err != nil {
		return nil, err
	}
	l.identity = identity{OID: l.oid, File: r.text(6), KeySpace: r.text(6), Horizon: parseUint(r[7])}
	for _, c := range l.key {
		l.identity.Key, l.identity.KeyNumbers = append(l.identity.Key, c.name), append(l.identity.KeyNumbers, l.numbers[c.name])
	}
	if err := t.continueIdentity(ctx, s, l); err != nil {
		return nil, err
	}
	files := r.text(9)
	if l.identity.File != partitionedFile {
		files = l.identity.KeySpace // unlike the file number, this survives VACUUM FULL
	}
	l.contents = digest(r.text(0), l.keyList(), t.scope.Filter, r.text(8), files, strconv.FormatBool(t.scope.StableKeys))
	return l, nil
}

// newColumn converts a row of columnsSQL.
func newColumn(r row, asText bool) *column {
	c := &column{
		name: r.text(0), quoted: quoteIdent(r.text(0)), sqlType: r.text(1),
		notNull: r.bool(5), hasDefault: r.bool(6), readOnly: r.bool(7),
	}
	if asText {
		return c
	}
	c.codec = codec{kind: kinds[parseUint(r[2])], array: r.bool(4)}
	if labels := parseTextArray(r[8]); len(labels) > 0 {
		c.kind, c.labels = kindEnum, labels
	}
	if (c.kind == kindText || c.kind == kindPadded) && !c.array {
		c.maxLength = max(0, parseInt(r[3])-4) // the modifier includes a 4-byte header
	}
	return c
}

// findKey returns the columns of Scope.Key or of the primary key. constraints holds
// the rows of constraintsSQL.
func (t *table) findKey(l *layout, constraints []row) ([]*column, error) {
	want := slices.Sorted(slices.Values(t.scope.Key))
	var names []string
	for _, r := range constraints {
		columns := parseTextArray(r[1])
		if len(want) == 0 && r.bool(2) {
			names = columns
		}
		if len(want) > 0 && r.bool(3) && slices.Equal(slices.Sorted(slices.Values(columns)), want) {
			names = t.scope.Key
		}
	}
	if len(names) == 0 && len(want) == 0 {
		return nil, misconfigured("table %s has no primary key; add one, or name unique columns in scope.key", t.scope.Table)
	}
	if len(names) == 0 {
		return nil, misconfigured("table %s has no unique index on exactly the columns of scope.key (%s)", t.scope.Table, strings.Join(want, ", "))
	}
	key := make([]*column, len(names))
	for i, name := range names {
		if key[i] = l.byName[name]; key[i] == nil || !key[i].notNull {
			return nil, misconfigured("key column %s of table %s must be NOT NULL", name, t.scope.Table)
		}
	}
	return key, nil
}

// keyList returns the key columns as an SQL list.
func (l *layout) keyList() string {
	names := make([]string, len(l.key))
	for i, c := range l.key {
		names[i] = c.quoted
	}
	return strings.Join(names, ", ")
}

// selected returns the columns that sel asks for.
func (l *layout) selected(sel connectors.Selection) []*column {
	return slices.DeleteFunc(slices.Clone(l.columns), func(c *column) bool { return !sel.HasField(c.name) })
}

// revisionPrefix returns the revision of a row with the given xmin, without the key
// space that ends it.
func (l *layout) revisionPrefix(xmin string) string { return xmin + "." + l.version + "." }

// listingID returns the text that a cursor stores; the cursor expires when it differs. It changes
// with l.contents and when a selected column disappears or returns, neither of which changes a
// row's xmin.
func (l *layout) listingID(sel connectors.Selection) string {
	missing := slices.DeleteFunc(slices.Clone(sel.Fields), func(name string) bool { return l.byName[name] != nil })
	return digest(append(missing, l.contents)...)
}

// parseUint and parseInt convert numbers that the server formatted. NULL is 0.
func parseUint(raw []byte) uint64 {
	n, _ := strconv.ParseUint(string(raw), 10, 64)
	return n
}

func parseInt(raw []byte) int {
	n, _ := strconv.Atoi(string(raw))
	return n
}
