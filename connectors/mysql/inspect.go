package mysql

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

const (
	ofDatabase = " WHERE TABLE_SCHEMA = DATABASE()"

	// MariaDB has no server_uuid, and skips the comment.
	countersSQL = "SELECT @@GLOBAL.auto_increment_increment, @@GLOBAL.auto_increment_offset, VERSION() LIKE '%MariaDB%', " +
		"CONCAT_WS(' ', /*!80000 @@server_uuid, */ @@hostname, @@port, @@server_id)"
	allTablesSQL  = "SELECT TABLE_NAME, TABLE_TYPE, ENGINE FROM information_schema.TABLES" + ofDatabase
	allColumnsSQL = "SELECT TABLE_NAME, COLUMN_NAME, COLUMN_TYPE, COLLATION_NAME, IS_NULLABLE = 'NO', COLUMN_DEFAULT, EXTRA FROM information_schema.COLUMNS" +
		ofDatabase + " ORDER BY ORDINAL_POSITION"
	allIndexesSQL = "SELECT TABLE_NAME, INDEX_NAME, IF(SUB_PART IS NULL OR INDEX_NAME = 'PRIMARY', COLUMN_NAME, '') FROM information_schema.STATISTICS" +
		ofDatabase + " AND NON_UNIQUE = 0 ORDER BY INDEX_NAME, SEQ_IN_INDEX"
	allForeignKeysSQL = "SELECT TABLE_NAME, CONSTRAINT_NAME, COLUMN_NAME, REFERENCED_TABLE_NAME, REFERENCED_COLUMN_NAME FROM information_schema.KEY_COLUMN_USAGE" +
		ofDatabase + " AND REFERENCED_TABLE_SCHEMA = DATABASE() ORDER BY CONSTRAINT_NAME, ORDINAL_POSITION"

	errorDatabaseDenied = 1044
)

// Inspect implements sqlschema.Database.
func (c *connection) Inspect(ctx context.Context) (*sqlschema.Schema, error) {
	s, err := c.inspect(ctx)
	if hasNumber(err, errorDatabaseDenied) {
		err = sqlkit.Problem(connectors.ClassDenied, "", "the user cannot see the database, or it does not exist; "+
			"leave out TRIGGER if the database only sends, and first run as an administrator: GRANT SELECT, TRIGGER ON %s.* TO %s", sqltable.Quote(c.server.Database), sqltable.Quote(c.Env.Auth.Username))
	}
	return s, c.FailSetup("list the tables", err)
}

func (c *connection) inspect(ctx context.Context) (*sqlschema.Schema, error) {
	var results [5][]sqltable.Row
	for i, query := range []string{countersSQL, allTablesSQL, allColumnsSQL, allIndexesSQL, allForeignKeysSQL} {
		var err error
		if results[i], err = c.Query(ctx, query); err != nil {
			return nil, err
		}
	}
	server := results[0][0]
	s := &sqlschema.Schema{Dialect: sqlkit.MySQL, Step: server.Int(0), Offset: server.Int(1), MariaDB: server.Int(2) == 1, Server: server.Text(3)}
	addTables(s, results[1])
	for _, r := range results[2] {
		if t := s.Table(r.Text(0)); t != nil {
			t.Columns = append(t.Columns, inspectColumn(r, s.MariaDB))
		}
	}
	for _, t := range s.Tables {
		addIndexes(t, groupByName(results[3], t))
		if err := c.readDefinition(ctx, t, groupByName(results[4], t)); err != nil {
			return nil, err
		}
	}
	grants, err := readGrants(ctx, c.Query, "*")
	if err != nil {
		return nil, err
	}
	if !grants.has("SELECT", c.server.Database, "*") {
		s.Hidden = "the user sees only the tables on which it has privileges; to see all, run: GRANT SELECT ON " +
			sqltable.Quote(c.server.Database) + ".* TO " + grants.account
	}
	return s, nil
}

// addTables adds the rows of allTablesSQL.
func addTables(s *sqlschema.Schema, rows []sqltable.Row) {
	for _, r := range slices.SortedFunc(slices.Values(rows), func(a, b sqltable.Row) int { return strings.Compare(a.Text(0), b.Text(0)) }) {
		t := &sqlschema.Table{Name: r.Text(0)}
		switch {
		case t.Name == sqltable.CorrelationsTable || r.Text(1) == "SEQUENCE":
			continue
		case r.Text(1) == "VIEW":
			s.Views = append(s.Views, t.Name)
			continue
		case r.Text(1) != "BASE TABLE":
			t.Unsupported = "is system-versioned, which is not supported"
		case r.Text(2) != "InnoDB":
			t.Unsupported = "has no transactions; run: ALTER TABLE " + sqltable.Quote(t.Name) + " ENGINE = InnoDB"
		case strings.Contains(t.Name, "`"):
			t.Unsupported = "has a backtick in its name; rename it"
		}
		s.Tables = append(s.Tables, t)
	}
}

// introducedText matches a constant in the default of a text column, as MySQL prints it: _utf8mb4\'a\'.
var introducedText = regexp.MustCompile(`^_\w+\\'([^\\']*)\\'$`)

// inspectColumn converts a row of allColumnsSQL.
func inspectColumn(r sqltable.Row, mariaDB bool) *sqlschema.Column {
	c := &sqlschema.Column{Name: r.Text(1), Type: r.Text(2), NotNull: r.Int(4) == 1}
	if strings.HasPrefix(c.Type, "enum(") || strings.HasPrefix(c.Type, "set(") {
		c.Labels = parseLabels(c.Type)
	}
	if r[3] != nil {
		c.Type += " COLLATE " + r.Text(3)
	}
	switch extra, text := strings.ToLower(r.Text(6)), r.Text(5); {
	case strings.Contains(extra, "auto_increment"):
		c.Generate, c.Sequence = sqlschema.GenerateSequence, &sqlschema.Sequence{Next: 1}
	case strings.Contains(extra, "virtual generated") || strings.Contains(extra, "stored generated"):
		c.Generate = sqlschema.GenerateComputed
	case r[5] == nil:
	case mariaDB && strings.Contains(text, `\`):
		c.Generate = sqlschema.GenerateOther
	case mariaDB || strings.Contains(extra, "default_generated") || strings.HasPrefix(c.Type, "bit"):
		c.SetDefault(introducedText.ReplaceAllString(text, "'$1'"))
	default: // MySQL does not quote a constant
		c.Default = &text
	}
	if touched := strings.Contains(strings.ToLower(r.Text(6)), "on update"); touched && c.Generate == sqlschema.GenerateNow {
		c.Generate = sqlschema.GenerateNowOnWrite
	} else if touched {
		c.Generate = sqlschema.GenerateNowOnUpdate
	}
	return c
}

// groupByName returns the rows of t, whose first two columns name a table and an index or constraint.
func groupByName(rows []sqltable.Row, t *sqlschema.Table) (groups [][]sqltable.Row) {
	for _, r := range rows {
		switch last := len(groups) - 1; {
		case r.Text(0) != t.Name:
		case last >= 0 && groups[last][0].Text(1) == r.Text(1):
			groups[last] = append(groups[last], r)
		default:
			groups = append(groups, []sqltable.Row{r})
		}
	}
	return groups
}

func addIndexes(t *sqlschema.Table, indexes [][]sqltable.Row) {
	for _, rows := range indexes {
		if columns := sqlkit.Texts[string](rows, 2); rows[0].Text(1) == primaryIndex {
			t.PrimaryKey = columns
		} else if !slices.Contains(columns, "") { // an expression or a prefix
			t.Unique = append(t.Unique, columns)
		}
	}
}

var (
	nextID   = regexp.MustCompile(`(?m)^\) ENGINE=\w+ AUTO_INCREMENT=(\d+)`)
	onDelete = regexp.MustCompile(` ON DELETE (CASCADE|RESTRICT|SET NULL)|$`)
	onUpdate = regexp.MustCompile(` ON UPDATE (CASCADE|RESTRICT|SET NULL)|$`)
)

// readDefinition adds the counter and the foreign keys. It reads the table's CREATE statement, because
// information_schema has a counter that may be a day old, and hides the actions from a user who may only read.
func (c *connection) readDefinition(ctx context.Context, t *sqlschema.Table, foreignKeys [][]sqltable.Row) error {
	rows, err := c.Query(ctx, "SHOW CREATE TABLE "+sqltable.Quote(t.Name))
	if c.IsDenied(err) {
		t.Unsupported = "cannot be read by the user; grant SELECT on it"
		return nil
	}
	if len(rows) == 0 {
		return err
	}
	create := rows[0].Text(1)
	for _, column := range t.Columns {
		if m := nextID.FindStringSubmatch(create); m != nil && column.Sequence != nil {
			column.Sequence.Next, _ = strconv.ParseInt(m[1], 10, 64) // a larger number yields the maximum
		}
	}
	for _, key := range foreignKeys {
		_, line, _ := strings.Cut(create, "CONSTRAINT "+sqltable.Quote(key[0].Text(1))+" FOREIGN KEY")
		line, _, _ = strings.Cut(line, "\n")
		t.ForeignKeys = append(t.ForeignKeys, sqlschema.ForeignKey{
			Columns: sqlkit.Texts[string](key, 2), Table: key[0].Text(3), Targets: sqlkit.Texts[string](key, 4),
			OnDelete: sqlschema.Action(onDelete.FindStringSubmatch(line)[1]), OnUpdate: sqlschema.Action(onUpdate.FindStringSubmatch(line)[1]),
		})
	}
	return nil
}
