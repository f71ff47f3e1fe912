package sqlite

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"strings"
	"time"

	driver "modernc.org/sqlite"
	codes "modernc.org/sqlite/lib"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// dialect implements sqltable.Dialect.
type dialect struct {
	zone *time.Location
	path string // of the file, for errors
}

func (dialect) Syntax() sqltable.Syntax {
	return sqltable.Syntax{
		CreateCorrelations: "CREATE TABLE IF NOT EXISTS " + sqltable.CorrelationsTable + ` (owner TEXT, row_key TEXT, correlation TEXT NOT NULL,
			PRIMARY KEY (owner, row_key), UNIQUE (correlation, owner, row_key)) WITHOUT ROWID`,
		Upsert:        " ON CONFLICT (owner, row_key) DO UPDATE SET correlation = excluded.correlation",
		DefaultValues: " DEFAULT VALUES",
		Mark:          markSQL, Unmark: unmarkSQL,
		// Turning the pragma off discards the deferred violations.
		Unchecked: sqltable.Unchecked{Before: "PRAGMA defer_foreign_keys = ON", Insert: "INSERT", Update: "UPDATE", After: "PRAGMA defer_foreign_keys = OFF"},
		Statement: statementSQL,
		Typeless:  true,
		PageBytes: 4 << 20, // all other calls wait for the only connection
	}
}

// KeySpace returns "", because SQLite keeps no trace of a table that was emptied.
func (dialect) KeySpace(context.Context, sqltable.Session, *sqltable.Definition) (string, error) {
	return "", nil
}

// storageSQL returns a text that changes when a table is dropped and created again, or another table gets its name.
//
// A new table goes to the end of the schema, and VACUUM keeps the order of the tables. So a table that is older than the
// correlations table has a new rank once it is replaced. A newer table may get its old rank and root page again, and only the
// counter of all changes of the schema shows that something has happened. See https://sqlite.org/schematab.html.
const storageSQL = `
SELECT (SELECT count(*) FROM sqlite_schema o WHERE o.type = 'table' AND o.rowid < t.rowid AND o.name NOT LIKE 'sqlite_%') ||
	iif(t.rowid > (SELECT rowid FROM sqlite_schema WHERE name = '` + sqltable.CorrelationsTable + `'), '.' || (SELECT schema_version FROM pragma_schema_version), '')
FROM sqlite_schema t WHERE t.type = 'table' AND t.name = ?`

// StorageFile implements sqltable.StorageReader.
func (dialect) StorageFile(ctx context.Context, s sqltable.Session, d *sqltable.Definition) (string, error) {
	rows, err := s.Query(ctx, storageSQL, d.Table)
	if len(rows) == 0 {
		return "missing", err
	}
	return rows[0].Text(0), err
}

// schemaEntrySQL leaves out the table's own definition. A dump may spell that differently, and the newest table gets its rowid
// again when it is dropped and created.
const schemaEntrySQL = `
SELECT coalesce(group_concat(iif(own, NULL, sql)), ''), max(iif(own, rowid, 0))
FROM (SELECT rowid, sql, type = 'table' AND name = ? AS own FROM sqlite_schema ORDER BY name)`

// SchemaEntry implements sqltable.StorageReader.
func (dialect) SchemaEntry(ctx context.Context, s sqltable.Session, d *sqltable.Definition) (schema, entry string, err error) {
	rows, err := s.Query(ctx, schemaEntrySQL, d.Table)
	if err != nil {
		return "", "", err
	}
	return sqlkit.Digest(rows[0].Text(0)), rows[0].Text(1), nil
}

const (
	tableSQL     = `SELECT name, sql FROM sqlite_schema WHERE type = 'table' AND name = ? COLLATE NOCASE`
	statementSQL = `SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ?`
	// Generated columns have the values 2 and 3 in hidden.
	columnsSQL = `SELECT name, upper(type), "notnull" OR pk, dflt_value IS NOT NULL, hidden > 1, pk FROM pragma_table_xinfo(?) ORDER BY cid`
	// indexesSQL yields the columns of each unique index as a JSON array.
	indexesSQL = `SELECT (SELECT json_group_array(name) FROM pragma_index_info(i.name)) FROM pragma_index_list(?) i WHERE "unique" AND NOT partial`
	// referencesSQL lists the foreign keys of one column that refer to a whole primary key.
	referencesSQL = `
SELECT f."from", f."table", k.name FROM (SELECT * FROM pragma_foreign_key_list(?) GROUP BY id HAVING count(*) = 1) f, pragma_table_info(f."table") k
WHERE k.pk = 1 AND coalesce(f."to", k.name) = k.name COLLATE NOCASE AND NOT EXISTS (SELECT 1 FROM pragma_table_info(f."table") WHERE pk > 1)`
)

func (dl dialect) Describe(ctx context.Context, s sqltable.Session, table string) (*sqltable.Definition, error) {
	var results [4][]sqltable.Row
	for i, query := range []string{tableSQL, columnsSQL, indexesSQL, referencesSQL} {
		var err error
		if results[i], err = s.Query(ctx, query, table); err != nil {
			return nil, err
		}
	}
	if len(results[0]) == 0 {
		return nil, nil //nolint:nilnil // as the interface requires
	}
	d := &sqltable.Definition{Layout: sqlkit.NewLayout(results[0][0].Text(0)), Details: map[string]*sqltable.Detail{}, Returning: true}
	d.Name = sqlkit.TableName{Schema: mainSchema, Name: d.Table}
	d.Statement = results[0][0].Text(1)
	dl.addColumns(d, results[1], strings.ToUpper(d.Statement))
	for _, r := range results[2] {
		var index sqlkit.Index
		if err := json.Unmarshal(r[0], &index.Columns); err != nil {
			return nil, err
		}
		d.Indexes = append(d.Indexes, index)
	}
	for _, r := range results[3] {
		if c := d.ByName[r.Text(0)]; c != nil {
			c.References, d.Details[c.Name].TargetColumn = r.Text(1), r.Text(2)
		}
	}
	return d, nil
}

// addColumns adds the rows of columnsSQL and the primary key. create is the table's CREATE statement.
func (dl dialect) addColumns(d *sqltable.Definition, rows []sqltable.Row, create string) {
	primary := map[int]string{}
	for i, r := range rows {
		c := &sqlkit.Column{
			Name: r.Text(0), Quoted: sqltable.Quote(r.Text(0)), Type: r.Text(1),
			NotNull: r.Int(2) != 0, HasDefault: r.Int(3)+r.Int(4) != 0, ReadOnly: r.Int(4) != 0,
		}
		c.SetType(sqlkit.ColumnType{Dialect: sqlkit.SQLite, Name: cmp.Or(c.Type, "ANY")}, dl.zone)
		dynamic := &codec{Codec: c.Codec, kind: c.Kind, affinity: affinityOf(cmp.Or(c.Type, "ANY")), name: c.Name}
		c.Codec = dynamic
		d.Add(c)
		d.Details[c.Name] = &sqltable.Detail{Select: dynamic.selectText(c.Quoted), Param: dynamic.param, Ordinal: i, Keyable: true}
		if r.Int(5) > 0 {
			primary[r.Int(5)] = c.Name
		}
	}
	if len(primary) == 0 {
		return
	}
	index := sqlkit.Index{Primary: true}
	for n := range len(primary) {
		index.Columns = append(index.Columns, primary[n+1])
	}
	d.Indexes = append(d.Indexes, index)

	// See https://sqlite.org/autoinc.html.
	if c := d.ByName[primary[1]]; len(primary) == 1 && c.Type == "INTEGER" && !strings.Contains(create, "WITHOUT ROWID") {
		c.HasDefault, d.Details[c.Name].AutoIncrement = true, strings.Contains(create, "AUTOINCREMENT")
		if !d.Details[c.Name].AutoIncrement {
			d.Details[c.Name].KeyWarning = "SQLite gives the key of a deleted row to a new one, which would then overwrite the old record elsewhere; " +
				"declare " + c.Name + " as INTEGER PRIMARY KEY AUTOINCREMENT, name another unique column in the setting Key, " +
				"or turn on the setting Stable keys if keys are never reused"
		}
	}
}

// rejections explains why a row was rejected, by extended result code: https://sqlite.org/rescode.html.
var rejections = map[int]string{
	codes.SQLITE_CONSTRAINT_CHECK:      sqlkit.MessageCheck,
	codes.SQLITE_CONSTRAINT_DATATYPE:   sqlkit.MessageBadValue,
	codes.SQLITE_CONSTRAINT_FOREIGNKEY: sqlkit.MessageForeignKey,
	codes.SQLITE_CONSTRAINT_NOTNULL:    sqlkit.MessageNull,
	codes.SQLITE_CONSTRAINT_PRIMARYKEY: sqlkit.MessageUnique,
	codes.SQLITE_CONSTRAINT_TRIGGER:    sqlkit.MessageTrigger,
	codes.SQLITE_CONSTRAINT_UNIQUE:     sqlkit.MessageUnique,
	codes.SQLITE_MISMATCH:              sqlkit.MessageBadValue,
	codes.SQLITE_TOOBIG:                sqlkit.MessageTooLong,
}

// namedColumn matches a column in "UNIQUE constraint failed: items.a, items.b (2067)".
var namedColumn = regexp.MustCompile(`\.([^.,]+?)(?:,| \(\d+\)$)`)

func (dl dialect) Classify(err error) *sqltable.Failure {
	e, ok := errors.AsType[*driver.Error](err)
	if !ok {
		return nil
	}
	f := &sqltable.Failure{}
	switch primary := e.Code() & 0xff; {
	case rejections[e.Code()] != "" || primary == codes.SQLITE_CONSTRAINT:
		f.Err = sqlkit.Problem(connectors.ClassInvalid, "", "%s", cmp.Or(rejections[e.Code()], "the row violates a constraint"))
		f.Err.Taken, f.Err.ForeignKey = rejections[e.Code()] == sqlkit.MessageUnique, rejections[e.Code()] == sqlkit.MessageForeignKey
		for _, m := range namedColumn.FindAllStringSubmatch(e.Error(), -1) {
			f.Columns = append(f.Columns, m[1])
		}
	case primary == codes.SQLITE_ERROR: // the statement is at fault; values are parameters and not part of it
		f.Err, f.Stale = sqlkit.Problem(connectors.ClassInvalid, "", "%v", e), true
	case primary == codes.SQLITE_BUSY:
		f.Err = sqlkit.Problem(connectors.ClassUnavailable, "", "another program has locked the database")
		f.Err.Hint = "if this lasts, run PRAGMA journal_mode = WAL, so that readers and a writer do not block each other"
	case primary == codes.SQLITE_CANTOPEN || primary == codes.SQLITE_READONLY || primary == codes.SQLITE_NOTADB:
		f.Err = sqlkit.Misconfigured("%s: %v; check the system's address, and that Entente may write to the file and its directory", dl.path, e)
	default:
		f.Err = sqlkit.Problem(connectors.ClassUnavailable, "", "%v", e)
	}
	return f
}
