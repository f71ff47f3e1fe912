package sqlite

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// The shadow tables of a virtual table are left out.
	allTablesSQL = `SELECT l.name, l.type, l.wr, s.sql FROM pragma_table_list l JOIN sqlite_schema s ON s.name = l.name AND s.type <> 'trigger'
WHERE l.schema = 'main' AND l.type <> 'shadow' AND l.name NOT GLOB 'sqlite_*' AND l.name <> '` + sqltable.CorrelationsTable + `' ORDER BY l.name`
	inspectColumnsSQL = `SELECT name, type, "notnull" OR pk, dflt_value, hidden > 1, pk FROM pragma_table_xinfo(?) ORDER BY cid`
	inspectIndexesSQL = `SELECT (SELECT json_group_array(name) FROM pragma_index_info(i.name)) AS columns FROM pragma_index_list(?) i
WHERE "unique" AND NOT partial AND origin <> 'pk' ORDER BY columns`
	inspectForeignKeysSQL = `SELECT seq, "table", "from", "to", on_delete, on_update FROM pragma_foreign_key_list(?) ORDER BY id DESC, seq`
)

// Inspect implements sqlschema.Database.
func (c connection) Inspect(ctx context.Context) (*sqlschema.Schema, error) {
	const op = "list the tables"
	rows, err := c.Query(ctx, allTablesSQL)
	if err != nil {
		return nil, c.FailSetup(op, err)
	}
	s := &sqlschema.Schema{Dialect: sqlkit.SQLite}
	for _, r := range rows {
		if r.Text(1) != "table" {
			s.Views = append(s.Views, r.Text(0))
			continue
		}
		t, err := c.inspectTable(ctx, r.Text(0))
		if err == nil && r.Int(2) == 0 {
			err = c.inspectRowID(ctx, t, r.Text(3))
		}
		if err != nil {
			return nil, c.FailSetup(op, err)
		}
		s.Tables = append(s.Tables, t)
	}
	for _, t := range s.Tables {
		t.ForeignKeys = slices.DeleteFunc(t.ForeignKeys, func(key sqlschema.ForeignKey) bool { return findTable(s, key.Table) == nil })
		for i := range t.ForeignKeys {
			resolveTargets(&t.ForeignKeys[i], findTable(s, t.ForeignKeys[i].Table))
		}
	}
	return s, nil
}

func (c connection) inspectTable(ctx context.Context, name string) (*sqlschema.Table, error) {
	var results [3][]sqltable.Row
	for i, query := range []string{inspectColumnsSQL, inspectIndexesSQL, inspectForeignKeysSQL} {
		var err error
		if results[i], err = c.Query(ctx, query, name); err != nil {
			return nil, err
		}
	}
	t := &sqlschema.Table{Name: name}
	if strings.Contains(name, "`") {
		t.Unsupported = "has a backtick in its name; rename it"
	}
	for _, r := range results[0] {
		column := &sqlschema.Column{Name: r.Text(0), Type: r.Text(1), NotNull: r.Int(2) != 0}
		if column.SetDefault(r.Text(3)); r.Int(4) != 0 {
			column.Generate = sqlschema.GenerateComputed
		}
		t.Columns = append(t.Columns, column)
	}
	inKeyOrder := slices.SortedFunc(slices.Values(results[0]), func(a, b sqltable.Row) int { return a.Int(5) - b.Int(5) })
	for _, r := range inKeyOrder {
		if r.Int(5) > 0 {
			t.PrimaryKey = append(t.PrimaryKey, r.Text(0))
		}
	}
	for _, r := range results[1] {
		var columns []string
		if err := json.Unmarshal(r[0], &columns); err != nil {
			return nil, err
		}
		if !slices.Contains(columns, "") { // an expression has no name
			t.Unique = append(t.Unique, columns)
		}
	}
	for _, r := range results[2] {
		if r.Int(0) == 0 {
			t.ForeignKeys = append(t.ForeignKeys, sqlschema.ForeignKey{Table: r.Text(1), OnDelete: sqlschema.Action(r.Text(4)), OnUpdate: sqlschema.Action(r.Text(5))})
		}
		key := &t.ForeignKeys[len(t.ForeignKeys)-1]
		key.Columns, key.Targets = append(key.Columns, r.Text(2)), append(key.Targets, r.Text(3))
	}
	return t, nil
}

// keyClause matches the plain forms of a primary key, as a table's constraint or as a column's, up to where
// AUTOINCREMENT belongs.
var keyClause = regexp.MustCompile(`(?i)(PRIMARY +KEY *\( *[\["\x60]?\w+[\]"\x60]?) *\)|(PRIMARY +KEY)\s*(?:[,)]|NOT\s+NULL|UNIQUE)`)

// inspectRowID adds the sequence of an INTEGER PRIMARY KEY: https://sqlite.org/autoinc.html. A key that is
// also a foreign key gets its value from the application.
func (c connection) inspectRowID(ctx context.Context, t *sqlschema.Table, create string) error {
	if len(t.PrimaryKey) != 1 || !strings.EqualFold(t.Column(t.PrimaryKey[0]).Type, "integer") ||
		slices.ContainsFunc(t.ForeignKeys, func(key sqlschema.ForeignKey) bool { return slices.Equal(key.Columns, t.PrimaryKey) }) {
		return nil
	}
	column, autoIncrement := t.Column(t.PrimaryKey[0]), strings.Contains(strings.ToUpper(create), "AUTOINCREMENT")
	query, args := "SELECT coalesce(max(%s), 0) FROM %s", []any(nil)
	if autoIncrement {
		query, args = "SELECT max(coalesce(max(%s), 0), coalesce((SELECT seq FROM sqlite_sequence WHERE name = ?), 0)) FROM %s", []any{t.Name}
	}
	rows, err := c.Query(ctx, fmt.Sprintf(query, sqltable.Quote(column.Name), sqltable.Quote(t.Name)), args...)
	if err != nil {
		return err
	}
	last, err := strconv.ParseInt(rows[0].Text(0), 10, 64)
	column.Generate, column.Sequence = sqlschema.GenerateSequence, &sqlschema.Sequence{Next: max(last, last+1), Fixed: !autoIncrement}
	if m := keyClause.FindAllStringSubmatch(create, -1); !autoIncrement && len(m) == 1 && strings.Count(strings.ToUpper(create), "PRIMARY") == 1 {
		column.Sequence.KeyClause = m[0][1] + m[0][2]
	}
	return err
}

// findTable ignores case, as SQLite does in a foreign key.
func findTable(s *sqlschema.Schema, name string) *sqlschema.Table {
	return lists.Find(s.Tables, func(t *sqlschema.Table) bool { return strings.EqualFold(t.Name, name) })
}

// resolveTargets replaces the names that a foreign key was declared with by those of its target.
func resolveTargets(key *sqlschema.ForeignKey, target *sqlschema.Table) {
	if key.Table = target.Name; key.Targets[0] == "" && len(key.Targets) == len(target.PrimaryKey) {
		key.Targets = target.PrimaryKey
		return
	}
	for i, name := range key.Targets {
		for _, c := range target.Columns {
			if strings.EqualFold(c.Name, name) {
				key.Targets[i] = c.Name
			}
		}
	}
}

// Access implements sqlschema.Database. A file has no privileges, but write-ahead logging keeps the agent's
// reads from blocking the application.
func (c connection) Access(ctx context.Context, uses []sqlschema.Use) (out sqlschema.Script, err error) {
	const useWAL = "PRAGMA journal_mode = WAL"
	switch rows, err := c.Query(ctx, "PRAGMA journal_mode"); {
	case err != nil:
		return out, c.FailSetup("read the journal mode", err)
	case rows[0].Text(0) == "wal":
	case slices.ContainsFunc(uses, sqlschema.Use.Changes):
		out.Statements = []string{useWAL}
	default:
		out.Remarks = []string{"an application's write waits while Entente reads the file; to avoid that, run: " + useWAL}
	}
	return out, nil
}
