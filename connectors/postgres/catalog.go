package postgres

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// layout is a snapshot of a table's definition. It is immutable.
type layout struct {
	*sqlkit.Layout
	oid     uint32
	numbers map[string]int // attribute numbers, which are never reused
	// baseTypes has each column's type without domains. A cast to a domain would truncate a text that is
	// too long for it.
	baseTypes map[string]string
	// lastNumber is the highest attribute number, including those of dropped columns.
	lastNumber string
	// from is the table for FROM, UPDATE and DELETE. It excludes inheritance
	// children, which the table's unique indexes do not cover.
	from string
	// version changes with the columns, and so with the content of every row. It also changes with the
	// server's timeline, which is Layout.Server, because transaction ids are used again after a restore or a failover.
	version  string
	identity identity
	// children has the layout of each of table.children.
	children []*layout
	// relations are the foreign keys that a write checks if it skips triggers.
	relations []relation

	zone          *time.Location // of the connection; see needsZone
	serverVersion int            // 170002 for 17.2
	commitTimes   bool           // track_commit_timestamp is on
}

// hasCorrelationsSQL overlooks a correlations table that the role cannot read, because a role that only reads does not need it.
const hasCorrelationsSQL = `EXISTS (SELECT FROM pg_class o JOIN pg_namespace s ON s.oid = o.relnamespace
	WHERE s.nspname = own.schema AND o.relname = 'correlations' AND has_schema_privilege(s.oid, 'USAGE') AND has_table_privilege(o.oid, 'SELECT'))`

const tableSQL = `
SELECT c.oid, c.relkind, current_setting('server_version_num'), current_setting('track_commit_timestamp')::bool, ` + hasCorrelationsSQL + `,
	clock_timestamp(),
	c.relfilenode, pg_snapshot_xmin(pg_current_snapshot()),
	(SELECT count(*) FROM pg_attribute WHERE attrelid = c.oid AND attisdropped),
	(WITH RECURSIVE part(oid) AS (SELECT c.oid UNION ALL SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = part.oid WHERE c.relkind = 'p')
		SELECT array_agg(relfilenode ORDER BY oid) FROM part JOIN pg_class USING (oid)), c.relnatts
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace, (SELECT $3::name) own(schema)
WHERE n.nspname = $1 AND c.relname = $2`

// columnsSQL follows domains and one level of array down to the base type. The subqueries hide the table from the planner,
// which would otherwise plan again for each.
const columnsSQL = `
WITH RECURSIVE step(attnum, type, typmod, is_array, not_null, has_default, depth) AS (
	SELECT attnum, atttypid, atttypmod, false, attnotnull, atthasdef OR attidentity <> '', 0
	FROM pg_attribute WHERE attrelid = (SELECT $1::oid) AND attnum > 0 AND NOT attisdropped
	UNION ALL
	SELECT attnum, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, greatest(typmod, typtypmod),
		is_array OR typtype <> 'd', not_null OR typnotnull AND NOT is_array, has_default OR typdefault IS NOT NULL, depth + 1
	FROM step JOIN pg_type t ON t.oid = step.type
	WHERE typtype = 'd' OR typcategory = 'A' AND typinput = 'array_in'::regproc AND typdelim = ',' AND NOT is_array
)
SELECT DISTINCT ON (attnum) attname, format_type(atttypid, -1), step.type, typmod, is_array, not_null, has_default,
	attgenerated <> '',
	ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = step.type ORDER BY enumsortorder), attnum,
	format_type(step.type, -1) || CASE WHEN is_array THEN '[]' ELSE '' END, attidentity = 'a',
	format_type(step.type, typmod), (SELECT collname FROM pg_collation WHERE oid = attcollation AND NOT collisdeterministic)
FROM step JOIN pg_attribute USING (attnum) WHERE attrelid = (SELECT $1::oid)
ORDER BY attnum, depth DESC`

// constraintsSQL lists unique indexes and other constraints: the name, the
// columns, whether it is the primary key, whether it can serve as a key, and the
// table whose whole primary key a foreign key refers to. A primary key that all partitions have counts as
// the table's, and so does a foreign key of any partition. The planner expects hundreds of partitions, and
// would scan whole catalogs for a plain join with them.
const constraintsSQL = `
WITH leaf AS (SELECT relid FROM pg_partition_tree($1::oid) WHERE isleaf AND relid <> $1::oid)
SELECT min(name), columns, true, true, NULL FROM (
	SELECT c.relname::text AS name, ARRAY(SELECT attname FROM unnest(indkey) WITH ORDINALITY k(attnum, n) JOIN pg_attribute USING (attnum)
		WHERE attrelid = relid AND n <= indnkeyatts ORDER BY n) AS columns
	FROM leaf JOIN pg_index ON indrelid = relid JOIN pg_class c ON c.oid = indexrelid WHERE EXISTS (TABLE leaf) AND indisprimary AND NOT c.relispartition
) k GROUP BY columns HAVING count(*) = (SELECT count(*) FROM leaf)
UNION ALL
SELECT relname, ARRAY(SELECT attname FROM unnest(indkey) WITH ORDINALITY k(attnum, n) JOIN pg_attribute USING (attnum)
		WHERE attrelid = $1 AND n <= indnkeyatts ORDER BY n),
	indisprimary, indisvalid AND indpred IS NULL AND indexprs IS NULL, NULL
FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE indrelid = $1 AND indisunique
UNION ALL
SELECT conname, ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = conrelid AND attnum = ANY (conkey)), false, false,
	(SELECT nspname || '.' || relname FROM pg_class r JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_index ON indrelid = r.oid
		WHERE r.oid = confrelid AND indexrelid = conindid AND indisprimary AND conparentid = 0)
FROM pg_constraint WHERE conrelid = $1 AND contype IN ('c', 'f') OR contype = 'f' AND conrelid = ANY (ARRAY(TABLE leaf))`

// loadLayout reads the table's definition and the server's clock.
func (t *table) loadLayout(ctx context.Context, s session) (*layout, error) {
	sent := t.Env.Now()
	rows, err := s.query(ctx, tableSQL, t.schema, t.name, t.conn.options.Schema)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return nil, sqlkit.MissingTable("table %s does not exist; names are case-sensitive", t.scope.Table)
	}
	r := rows[0]
	offset := parseTimestamp(r[5]).Sub(sent) - t.Env.Now().Sub(sent)/2
	t.conn.offset.Store(&offset)

	l := &layout{
		oid: uint32(parseUint(r[0])), serverVersion: r.Int(2), commitTimes: r.Bool(3), //nolint:gosec // an OID has 32 bits
		numbers: map[string]int{}, baseTypes: map[string]string{}, Layout: sqlkit.NewLayout(t.scope.Table), from: t.quoted, lastNumber: r.Text(10),
	}
	l.Name, l.HasCorrelations = sqlkit.TableName{Schema: t.schema, Name: t.name}, r.Bool(4)
	switch kind := r.Text(1); {
	case l.serverVersion < 150000:
		return nil, sqlkit.Misconfigured("the server must be PostgreSQL 15 or later")
	case kind == "r":
		l.from = "ONLY " + t.quoted
	case kind != "p":
		return nil, sqlkit.Misconfigured("%s is not a table; views and foreign tables are not supported", t.scope.Table)
	}

	if rows, err = s.query(ctx, columnsSQL, r.Text(0)); err != nil {
		return nil, err
	}
	for _, r := range rows {
		c, err := newColumn(ctx, s, r, t.conn.zone)
		if err != nil {
			return nil, err
		}
		l.Add(c)
		l.numbers[r.Text(0)], l.baseTypes[r.Text(0)] = r.Int(9), r.Text(10)
	}
	if l.zone, err = zoneFor(ctx, s, t.conn.zone, sqlkit.ColumnType{Dialect: sqlkit.Postgres, Name: "timestamp without time zone"}); err != nil {
		return nil, err
	}
	if err := t.loadConstraints(ctx, s, l); err != nil {
		return nil, err
	}
	if err := l.SetReferences(t.scope.Refs, t.scope.NoRefs); err != nil {
		return nil, err
	}
	if err := t.loadTriggers(ctx, s, l); err != nil {
		return nil, err
	}
	if l.Server, err = readTimeline(ctx, s); err != nil {
		return nil, err
	}
	definition := []string{r.Text(0), l.Server}
	for i, c := range l.Columns {
		definition = append(definition, c.Name, c.Type, string(c.FieldKind()), rows[i].Text(8), rows[i].Text(9))
	}
	l.version = sqlkit.Digest(definition...)[:6]

	l.identity = identity{OID: l.oid, File: r.Text(6), KeySpace: r.Text(6), Horizon: parseUint(r[7])}
	for _, c := range l.Key {
		l.identity.Key, l.identity.KeyNumbers = append(l.identity.Key, c.Name), append(l.identity.KeyNumbers, l.numbers[c.Name])
	}
	if err := t.continueIdentity(ctx, s, l); err != nil {
		return nil, err
	}
	files := r.Text(9)
	if !l.partitioned() {
		files = l.identity.KeySpace // unlike the file number, this survives VACUUM FULL
	}
	l.Storage = sqlkit.Storage{Table: r.Text(0), Files: strings.Split(strings.Trim(files, "{}"), ",")}
	contents := []string{r.Text(0), l.KeyList(), t.scope.Filter, r.Text(8), files, strconv.FormatBool(t.scope.StableKeys)}
	for _, column := range rows {
		if labels := column.Text(8); labels != "{}" { // renaming an enum's label changes rows without writing them
			contents = append(contents, labels)
		}
	}
	l.Contents = sqlkit.Digest(contents...)
	return l, t.loadChildLayouts(ctx, s, l)
}

// readTimeline returns the server's timeline, or "" if the server rejects the WAL functions. A standby
// does, and so does Amazon Aurora. s must not be in a transaction.
func readTimeline(ctx context.Context, s session) (string, error) {
	rows, err := s.query(ctx, "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)")
	if err == nil {
		return rows[0].Text(0), nil
	}
	if serverError(err).Code == codeWrongState || classify(err).Class != connectors.ClassUnavailable {
		return "", nil
	}
	return "", err
}

// newColumn converts a row of columnsSQL.
func newColumn(ctx context.Context, s session, r row, connectionZone *sqlkit.Zone) (*sqlkit.Column, error) {
	c := &sqlkit.Column{
		Name: r.Text(0), Quoted: quoteIdent(r.Text(0)),
		Type:    r.Text(1), // without a length, so that a cast never truncates
		NotNull: r.Bool(5), HasDefault: r.Bool(6), ReadOnly: r.Bool(7), Identity: r.Bool(11), Serial: r.Int(9),
	}
	t := sqlkit.ColumnType{Dialect: sqlkit.Postgres, Name: r.Text(12), Labels: parseTextArray(r[8]), Collation: r.Text(13)}
	if len(t.Labels) > 0 {
		t.Name = "enum"
	} else {
		t.Labels = nil
	}
	isMoney, isArray := t.Name == "money", r.Bool(4)
	if isArray {
		t.Name += "[]"
	} else if element, ok := strings.CutSuffix(t.Name, "[]"); ok {
		// The elements of box[] or geometry[] have another delimiter, so it is carried as a text, under its internal name.
		dot := strings.LastIndexByte(element, '.') + 1
		t.Name = element[:dot] + "_" + element[dot:]
	}
	zone, err := zoneFor(ctx, s, connectionZone, t)
	if err != nil {
		return nil, err
	}
	c.SetType(t, zone)
	if isMoney {
		c.Codec = moneyCodec{c.Codec}
	}
	if isArray {
		c.Codec = arrayCodec{c.Codec}
	}
	return c, nil
}

// zoneSQL returns the zone that a session of the role has before sessionSettings, and its offsets at two times.
const zoneSQL = `
SELECT reset_val, extract(epoch FROM timezone(reset_val, $1::timestamp::timestamptz) - $1::timestamp)::int,
	extract(epoch FROM timezone(reset_val, $2::timestamp::timestamptz) - $2::timestamp)::int
FROM pg_settings WHERE name = 'TimeZone'`

// loadConstraints sets the constraints, the references and the key of l.
func (t *table) loadConstraints(ctx context.Context, s session, l *layout) error {
	rows, err := s.query(ctx, constraintsSQL, l.oidText())
	if err != nil {
		return err
	}
	var indexes []sqlkit.Index
	for _, r := range rows {
		columns := parseTextArray(r[1])
		l.Constraints[r.Text(0)] = columns
		if r.Bool(2) || r.Bool(3) {
			indexes = append(indexes, sqlkit.Index{Columns: columns, Primary: r.Bool(2)})
		}
		if r[4] != nil && len(columns) == 1 && l.ByName[columns[0]] != nil {
			l.ByName[columns[0]].References = r.Text(4)
		}
	}
	return l.SetKey(t.scope.Key, indexes)
}

// checkTimeline fails if a cursor is from another timeline than l.
func (l *layout) checkTimeline(timeline string) error {
	if timeline != "" && l.Server != "" && timeline != l.Server {
		return sqlkit.ErrRestored("the server was restored, or a standby was promoted")
	}
	return nil
}

func (l *layout) partitioned() bool { return l.identity.File == partitionedFile }

// revisionPrefix returns the revision of a row with the given xmin, without the key
// space that ends it.
func (l *layout) revisionPrefix(xmin string) string { return xmin + "." + l.version + "." }

// parseUint converts a number that the server formatted. NULL is 0.
func parseUint(raw []byte) uint64 {
	n, _ := strconv.ParseUint(string(raw), 10, 64)
	return n
}
