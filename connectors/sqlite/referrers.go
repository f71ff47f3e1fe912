package sqlite

import (
	"context"
	"fmt"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqltable"
)

// mainSchema is the name that SQLite gives the file of a connection.
const mainSchema = "main"

// referrersSQL has a row for each column of the foreign keys that refer to a table. A key that names no target refers to the primary key.
const referrersSQL = `
SELECT t.name, f.seq, f."from", coalesce(f."to", (SELECT name FROM pragma_table_info(f."table") WHERE pk = f.seq + 1)), f.on_delete, f.on_update
FROM sqlite_schema t, pragma_foreign_key_list(t.name) f WHERE t.type = 'table' AND f."table" = ? COLLATE NOCASE ORDER BY t.name, f.id, f.seq`

var referentialActions = map[string]sqlkit.Action{"CASCADE": sqlkit.Cascade, "SET NULL": sqlkit.Clear, "SET DEFAULT": sqlkit.Clear}

func (dialect) ForeignKeys(ctx context.Context, s sqltable.Session, _ *sqltable.Definition, table sqlkit.TableName) (all []sqlkit.ForeignKey, err error) {
	rows, err := s.Query(ctx, referrersSQL, table.Name)
	for _, r := range rows {
		if r.Int(1) == 0 {
			all = append(all, sqlkit.ForeignKey{
				Table: sqlkit.TableName{Schema: mainSchema, Name: r.Text(0)}, OnDelete: referentialActions[r.Text(4)], OnUpdate: referentialActions[r.Text(5)],
			})
		}
		k := &all[len(all)-1]
		k.Columns, k.Targets = append(k.Columns, r.Text(2)), append(k.Targets, r.Text(3))
	}
	return all, err
}

// NextID also raises the table's counter, which an update does not. The transaction has locked the file.
func (dialect) NextID(ctx context.Context, s sqltable.Session, d *sqltable.Definition, key *sqlkit.Column, skip int) (int64, error) {
	if key.Type != "INTEGER" {
		return 0, sqlkit.ErrNoSequence()
	}
	rows, err := s.Query(ctx, fmt.Sprintf("SELECT max(max(%s), 0) + ? FROM %s", key.Quoted, sqltable.Quote(d.Table)), 1+skip)
	if err != nil {
		return 0, err
	}
	id := rows[0].Int64(0)
	if d.Details[key.Name].AutoIncrement {
		if rows, err = s.Query(ctx, "UPDATE sqlite_sequence SET seq = max(seq + ?, ?) WHERE name = ? RETURNING seq", 1+skip, id, d.Table); err != nil {
			return 0, err
		}
		if len(rows) > 0 {
			id = rows[0].Int64(0)
		}
	}
	if id == 0 { // the sum has overflowed into a float
		return 0, sqlkit.ErrNoSequence()
	}
	return id, nil
}
