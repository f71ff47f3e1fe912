package mysql

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cache"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// dialect implements sqltable.Dialect.
type dialect struct {
	zone       *sqlkit.Zone
	zeroIsNull bool                         // see Options.ZeroDates
	tableIDs   *cache.Value[[]sqltable.Row] // the result of tableIDsSQL
}

// An index has at most 3072 bytes.
const createCorrelations = "CREATE TABLE IF NOT EXISTS " + sqltable.CorrelationsTable + ` (owner varbinary(128), row_key varbinary(2800),
	correlation mediumblob NOT NULL, PRIMARY KEY (owner, row_key), KEY (correlation(32))) ENGINE = InnoDB ROW_FORMAT = DYNAMIC`

func (dialect) Syntax() sqltable.Syntax {
	return sqltable.Syntax{
		CreateCorrelations: createCorrelations,
		CheckCorrelations:  "PREPARE entente_check FROM '" + createCorrelations + "'",
		Upsert:             " ON DUPLICATE KEY UPDATE correlation = VALUES(correlation)",
		Lock:               " FOR UPDATE",
		LockNoWait:         " FOR UPDATE NOWAIT",
		OrderedJoin:        "STRAIGHT_JOIN",
		DefaultValues:      " () VALUES ()",
		Unchecked:          sqltable.Unchecked{Insert: unchecked("INSERT"), Update: unchecked("UPDATE")},
	}
}

// unchecked returns the beginning of a statement that ignores foreign keys. MariaDB reads the first comment, and MySQL the second.
func unchecked(verb string) string {
	return "/*M! SET STATEMENT foreign_key_checks = 0 FOR */ " + verb + " /*+ SET_VAR(foreign_key_checks = OFF) */"
}

const (
	ofTable = " WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = ?"

	tableSQL   = "SELECT TABLE_NAME, TABLE_SCHEMA, TABLE_TYPE, ENGINE, VERSION() LIKE '%MariaDB%', @@server_id FROM information_schema.TABLES" + ofTable
	columnsSQL = `SELECT COLUMN_NAME, DATA_TYPE, COLUMN_TYPE, IS_NULLABLE = 'NO', COLUMN_DEFAULT, EXTRA, CHARACTER_MAXIMUM_LENGTH, CHARACTER_SET_NAME,
		NUMERIC_PRECISION, NUMERIC_SCALE, ORDINAL_POSITION, COLLATION_NAME FROM information_schema.COLUMNS` + ofTable + " ORDER BY ORDINAL_POSITION"
	indexesSQL     = "SELECT INDEX_NAME, COLUMN_NAME FROM information_schema.STATISTICS" + ofTable + " AND NON_UNIQUE = 0 ORDER BY SEQ_IN_INDEX"
	foreignKeysSQL = `SELECT CONSTRAINT_NAME, COLUMN_NAME, REFERENCED_TABLE_SCHEMA = DATABASE(), REFERENCED_TABLE_NAME, REFERENCED_COLUMN_NAME
		FROM information_schema.KEY_COLUMN_USAGE` + ofTable + " AND REFERENCED_TABLE_NAME IS NOT NULL ORDER BY ORDINAL_POSITION"

	primaryIndex = "PRIMARY"
)

// tableCondition matches the part of a query that selects one table.
var tableCondition = regexp.MustCompile(`(?s)^SELECT (.*) AND (\w+) = \?`)

// readCatalog runs a query of information_schema for one table. Under sqlkit.WithMemo it reads the rows of all tables at once, because
// the server takes far longer to plan such a query than to return a row.
func readCatalog(ctx context.Context, s sqltable.Session, query, table string) ([]sqltable.Row, error) {
	if !sqlkit.HasMemo(ctx) {
		return s.Query(ctx, query, table)
	}
	byTable, err := sqlkit.Memoize(ctx, s.Connection, query, []string{}, func() (map[string][]sqltable.Row, error) {
		rows, err := s.Query(ctx, tableCondition.ReplaceAllString(query, "SELECT $2, $1"))
		all := map[string][]sqltable.Row{}
		for _, r := range rows {
			all[r.Text(0)] = append(all[r.Text(0)], r[1:])
		}
		return all, err
	})
	return byTable[table], err
}

// isMariaDB reports whether d describes a table of MariaDB, which unlike MySQL has RETURNING.
func isMariaDB(d *sqltable.Definition) bool { return d.Returning }

func (dl dialect) Describe(ctx context.Context, s sqltable.Session, table string) (*sqltable.Definition, error) {
	rows, err := readCatalog(ctx, s, tableSQL, table)
	if err == nil && len(rows) == 0 && sqlkit.HasMemo(ctx) { // the server may ignore the case of the name
		rows, err = s.Query(ctx, tableSQL, table)
	}
	if len(rows) == 0 {
		return nil, err
	}
	switch r := rows[0]; {
	case r.Text(2) != "BASE TABLE":
		return nil, sqlkit.Misconfigured("%s is not a plain table; views and system-versioned tables are not supported", table)
	case r.Text(3) != "InnoDB":
		return nil, sqlkit.Misconfigured("table %s needs transactions; run: ALTER TABLE %s ENGINE = InnoDB", table, sqltable.Quote(table))
	}
	d := &sqltable.Definition{
		Layout: sqlkit.NewLayout(rows[0].Text(0)), Database: rows[0].Text(1), Returning: rows[0].Int(4) == 1, Details: map[string]*sqltable.Detail{},
	}
	d.Name, d.Server = sqlkit.TableName{Schema: d.Database, Name: d.Table}, rows[0].Text(5)
	if table == sqltable.CorrelationsTable { // only its existence matters
		return d, nil
	}
	if rows, err = readCatalog(ctx, s, columnsSQL, d.Table); err != nil {
		return nil, err
	}
	for _, r := range rows {
		t := columnType(r)
		zone, err := dl.zoneFor(ctx, s, t)
		if err != nil {
			return nil, err
		}
		c, detail := newColumn(r, t, zone)
		if c.Kind == sqlkit.JSON && !isMariaDB(d) {
			c.Codec = jsonCodec{c.Codec}
		}
		d.Add(c)
		d.Details[c.Name] = detail
	}
	if err := dl.setWriteZone(ctx, s, d); err != nil {
		return nil, err
	}
	if err := markJSON(ctx, s, d); err != nil {
		return nil, err
	}
	if d.Constraints, err = uniqueIndexes(ctx, s, d.Table); err != nil {
		return nil, err
	}
	for name, columns := range d.Constraints {
		d.Indexes = append(d.Indexes, sqlkit.Index{Columns: columns, Primary: name == primaryIndex})
	}
	if dl.zeroIsNull {
		readZeroDatesAsNull(d)
	}
	return d, addForeignKeys(ctx, s, d)
}

// readZeroDatesAsNull applies Options.ZeroDates. A column that could be part of a key needs its values.
func readZeroDatesAsNull(d *sqltable.Definition) {
	for _, c := range d.Columns {
		codec, isDate := c.Codec.(dateCodec)
		if isDate && !slices.ContainsFunc(d.Indexes, func(index sqlkit.Index) bool { return slices.Contains(index.Columns, c.Name) }) {
			c.Codec, c.NotNull, c.HasDefault = nullDateCodec{codec, c.NotNull}, false, c.HasDefault || c.NotNull
		}
	}
}

// zoneSQL returns the server's default zone and its offsets at two times. The zone may be SYSTEM.
const zoneSQL = `SELECT @@global.time_zone, TIMESTAMPDIFF(SECOND, ?, CONVERT_TZ(?, '+00:00', @@global.time_zone)),
	TIMESTAMPDIFF(SECOND, ?, CONVERT_TZ(?, '+00:00', @@global.time_zone))`

// columnType returns the type in a row of columnsSQL.
func columnType(r sqltable.Row) sqlkit.ColumnType {
	name, _, _ := strings.Cut(r.Text(2), " /*") // MariaDB notes an old storage format
	t := sqlkit.ColumnType{Dialect: sqlkit.MySQL, Name: name, Collation: r.Text(11)}
	if dataType := r.Text(1); dataType == "enum" || dataType == "set" {
		t.Name, t.Labels = dataType, parseLabels(r.Text(2))
	}
	return t
}

// unkeyable lists the types that are compared inexactly, or are sorted otherwise than they are compared.
var unkeyable = []string{"float", "double", "bit", "enum", "set", "json"}

// newColumn converts a row of columnsSQL.
func newColumn(r sqltable.Row, t sqlkit.ColumnType, zone *time.Location) (*sqlkit.Column, *sqltable.Detail) {
	dataType, extra := r.Text(1), strings.ToLower(r.Text(5))
	d := &sqltable.Detail{Ordinal: r.Int(10) - 1, Charset: r.Text(7), AutoIncrement: strings.Contains(extra, "auto_increment"), Keyable: !slices.Contains(unkeyable, dataType)}
	c := &sqlkit.Column{
		Name: r.Text(0), Quoted: sqltable.Quote(r.Text(0)), Type: r.Text(2), NotNull: r.Int(3) == 1,
		ReadOnly: strings.Contains(extra, "virtual generated") || strings.Contains(extra, "stored generated"),
	}
	d.Touched = strings.Contains(extra, "on update")
	c.HasDefault = r[4] != nil || d.AutoIncrement || c.ReadOnly
	c.SetType(t, zone)
	switch {
	case dataType == "bit":
		d.Select = c.Quoted + " + 0"
	case dataType == "float": // the server would print only six digits
		d.Select = c.Quoted + " * 1e0"
	case dataType == "decimal" && c.Kind != sqlkit.Int: // a text would be compared as a float
		d.Placeholder = fmt.Sprintf("CAST(? AS DECIMAL(%d,%d))", r.Int(8), r.Int(9))
		d.Keyable = !strings.Contains(c.Type, "zerofill") // the log has no padding
	case dataType == "set":
		c.Codec = setCodec{t.Labels}
	case dataType == "time":
		c.Codec = durationCodec{c.Codec}
	case c.Kind.HasDate():
		c.Codec = dateCodec{Codec: c.Codec, zeroDefault: strings.Contains(r.Text(4), literal.ZeroDate)}
	}
	return c, d
}

var (
	quotedLabel    = regexp.MustCompile(`'((?:[^']|'')*)'`)
	labelUnescaper = strings.NewReplacer("''", "'", `\\`, `\`, `\n`, "\n", `\r`, "\r")
)

// parseLabels returns the values in a type such as enum('low','high').
func parseLabels(columnType string) (labels []string) {
	for _, m := range quotedLabel.FindAllStringSubmatch(columnType, -1) {
		labels = append(labels, labelUnescaper.Replace(m[1]))
	}
	return labels
}

// markJSON finds MariaDB's JSON columns, which are texts with a check. Unlike CHECK_CONSTRAINTS, the
// table's definition is visible to a user who may only read.
func markJSON(ctx context.Context, s sqltable.Session, d *sqltable.Definition) error {
	if !isMariaDB(d) || !slices.ContainsFunc(d.Columns, func(c *sqlkit.Column) bool { return c.Type == "longtext" }) {
		return nil
	}
	rows, err := s.Query(ctx, "SHOW CREATE TABLE "+sqltable.Quote(d.Table))
	if len(rows) == 0 {
		return err
	}
	for _, c := range d.Columns {
		if c.Type == "longtext" && strings.Contains(rows[0].Text(1), "CHECK (json_valid("+c.Quoted+"))") {
			c.SetType(sqlkit.ColumnType{Dialect: sqlkit.MySQL, Name: "json"}, time.UTC)
		}
	}
	return nil
}

// uniqueIndexes returns the columns of a table's unique indexes by name.
func uniqueIndexes(ctx context.Context, s sqltable.Session, table string) (map[string][]string, error) {
	rows, err := readCatalog(ctx, s, indexesSQL, table)
	return columnsByName(rows), err
}

// columnsByName groups rows that begin with the name of an index or a constraint, and one of its columns.
func columnsByName(rows []sqltable.Row) map[string][]string {
	columns := map[string][]string{}
	for _, r := range rows {
		columns[r.Text(0)] = append(columns[r.Text(0)], r.Text(1))
	}
	return columns
}

func addForeignKeys(ctx context.Context, s sqltable.Session, d *sqltable.Definition) error {
	rows, err := readCatalog(ctx, s, foreignKeysSQL, d.Table)
	if err != nil {
		return err
	}
	keys := columnsByName(rows)
	maps.Copy(d.Constraints, keys)
	for _, r := range rows {
		c := d.ByName[r.Text(1)]
		if len(keys[r.Text(0)]) != 1 || r.Int(2) != 1 || c == nil {
			continue
		}
		target, err := uniqueIndexes(ctx, s, r.Text(3))
		if err != nil {
			return err
		}
		// The indexes of a table on which the user has no privilege are hidden.
		if len(target) == 0 || slices.Equal(target[primaryIndex], []string{r.Text(4)}) {
			c.References, d.Details[c.Name].TargetColumn = r.Text(3), r.Text(4)
		}
	}
	return nil
}

// MySQL loads the definition of every table for a query of INNODB_TABLES, but finds a table's own tablespace by an index.
const (
	tablespaceSQL = "SELECT SPACE FROM information_schema.INNODB_TABLESPACES_BRIEF WHERE NAME = ?"
	tableIDsSQL   = "SELECT SPACE, TABLE_ID FROM information_schema.INNODB_TABLES"
)

// KeySpace identifies the InnoDB tables that hold the table or its partitions. TRUNCATE replaces them.
func (dl dialect) KeySpace(ctx context.Context, s sqltable.Session, d *sqltable.Definition) (string, error) {
	view := "INNODB_TABLES"
	if isMariaDB(d) {
		view = "INNODB_SYS_TABLES"
	} else if id := dl.recentTableID(ctx, s, d); id != "" {
		return sqlkit.Digest(id), nil
	}
	rows, err := s.Query(ctx, "SELECT TABLE_ID FROM information_schema."+view+" WHERE SUBSTRING_INDEX(NAME, '#', 1) LIKE ? ORDER BY TABLE_ID",
		fileNamePattern(d.Database)+"/"+fileNamePattern(d.Table))
	if f := dl.Classify(err); f != nil && f.Err.Class == connectors.ClassDenied || err == nil && len(rows) == 0 {
		return "", sqlkit.Misconfigured("cannot tell whether table %s was truncated; run GRANT PROCESS ON *.* for the user, or turn on the setting Stable keys", d.Table)
	}
	return sqlkit.Digest(sqlkit.Texts[string](rows, 0)...), err
}

// recentTableID returns the ID that a table had a few seconds ago, if it has its own tablespace and TRUNCATE has not replaced
// that since. Otherwise, and after any error, it returns "".
func (dl dialect) recentTableID(ctx context.Context, s sqltable.Session, d *sqltable.Definition) string {
	space, _ := s.Query(ctx, tablespaceSQL, d.Database+"/"+d.Table)
	if len(space) != 1 {
		return ""
	}
	rows := dl.tableIDs.Peek()
	if s.Connection != "" { // a transaction must not wait for a query that waits for its session
		rows, _ = dl.tableIDs.Get(ctx, func(ctx context.Context) ([]sqltable.Row, error) { return s.Query(ctx, tableIDsSQL) })
	}
	for _, r := range rows {
		if r.Text(0) == space[0].Text(0) {
			return r.Text(1)
		}
	}
	return ""
}

// fileNamePattern returns a LIKE pattern for a name as InnoDB encodes it: my-items is my@002ditems. See
// https://dev.mysql.com/doc/refman/8.4/en/identifier-mapping.html. A name that is not ASCII may match
// another table too, which at worst costs a listing.
func fileNamePattern(name string) string {
	var pattern []byte
	for _, r := range name {
		switch {
		case r >= utf8.RuneSelf:
			pattern = append(pattern, "@__%"...)
		case r == '_':
			pattern = append(pattern, `\_`...)
		case unicode.IsLetter(r) || unicode.IsDigit(r):
			pattern = utf8.AppendRune(pattern, r)
		default:
			pattern = fmt.Appendf(pattern, "@%04x", r)
		}
	}
	return string(pattern)
}
