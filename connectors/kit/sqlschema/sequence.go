package sqlschema

import (
	"context"
	"fmt"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// Sequence is a sequence of PostgreSQL, an AUTO_INCREMENT counter of MySQL or the rowid of an SQLite table.
type Sequence struct {
	// Name is a PostgreSQL sequence's name as SQL.
	Name string
	// Next is the next number, or 0 if the user may not read it.
	Next int64
	// Min and Max are a PostgreSQL sequence's bounds.
	Min, Max int64
	// ReadOnly means that the user may read a PostgreSQL sequence, but not advance it.
	ReadOnly bool
	// Fixed means that it cannot be moved as it is: an SQLite table without AUTOINCREMENT. KeyClause is then the
	// part of the table's definition after which that word belongs, or "" if that is not certain.
	Fixed     bool
	KeyClause string
}

// Range is the part of a column's numbers that one database generates.
type Range struct {
	Min, Max int64
	// Step is above 1 if MySQL servers share the range. This one then takes the numbers Offset + n*Step.
	Step, Offset int
}

// Keeps reports whether a sequence generates only numbers of r, as far as this database is concerned. The
// counters of MySQL and SQLite have no upper bound, so they must be given the highest range.
func (s *Schema) Keeps(q *Sequence, r Range) bool {
	if s.Dialect == sqlkit.Postgres {
		return q.Min >= r.Min && q.Max <= r.Max
	}
	return q.Next >= r.Min
}

// Move returns the statements that confine the sequence of an existing column to r.
func (s *Schema) Move(t *Table, c *Column, r Range) []string {
	switch s.Dialect {
	case sqlkit.Postgres:
		name := c.Sequence.Name
		if r.Max > c.Sequence.Max {
			name += " AS bigint"
		}
		return []string{
			fmt.Sprintf("ALTER SEQUENCE %s INCREMENT 1 MINVALUE %d MAXVALUE %d START %[2]d RESTART NO CYCLE", name, r.Min, r.Max),
			s.Advance(t, c, r),
		}
	case sqlkit.MySQL:
		return []string{fmt.Sprintf("ALTER TABLE %s AUTO_INCREMENT = %d", s.QuoteTable(t.Name), r.Min)}
	}
	return append(s.addAutoIncrement(t, c), "DELETE FROM sqlite_sequence WHERE name = "+s.QuoteText(t.Name), s.startAt(t, r))
}

// KeepIDs returns the statements that keep an SQLite table without AUTOINCREMENT from giving the id of a deleted row to a new row.
// c.Sequence must have a KeyClause. The counter must start at the highest id, which could otherwise be used once more.
func (s *Schema) KeepIDs(t *Table, c *Column) []string {
	return append(s.addAutoIncrement(t, c), fmt.Sprintf(
		"INSERT INTO sqlite_sequence (name, seq) SELECT %s, (SELECT max(coalesce(max(%s), 0), 0) FROM %s) WHERE %[1]s NOT IN (SELECT name FROM sqlite_sequence)",
		s.QuoteText(t.Name), s.Quote(c.Name), s.QuoteTable(t.Name)))
}

// startAt returns the statement that sets the counter of an SQLite table that has none yet.
func (s *Schema) startAt(t *Table, r Range) string {
	return fmt.Sprintf("INSERT INTO sqlite_sequence (name, seq) VALUES (%s, %d)", s.QuoteText(t.Name), r.Min-1)
}

// addAutoIncrement edits the definition of an SQLite table, which leaves its rows as they are:
// https://sqlite.org/lang_altertable.html#otheralter. Copying the table instead would lose them if the client went
// on after an error. The temporary table creates sqlite_sequence, and makes other connections reload the schema.
func (s *Schema) addAutoIncrement(t *Table, c *Column) []string {
	if c.Sequence.KeyClause == "" {
		return nil
	}
	return []string{
		"CREATE TABLE entente_trial (id INTEGER PRIMARY KEY AUTOINCREMENT)", "DROP TABLE entente_trial", "PRAGMA writable_schema = ON",
		fmt.Sprintf("UPDATE sqlite_schema SET sql = replace(sql, %s, %[1]s || ' AUTOINCREMENT') WHERE type = 'table' AND name = %s AND sql NOT LIKE '%%AUTOINCREMENT%%'",
			s.QuoteText(c.Sequence.KeyClause), s.QuoteText(t.Name)),
		"PRAGMA writable_schema = RESET",
	}
}

// Advance returns the statement that moves a PostgreSQL sequence past the column's ids in r.
func (s *Schema) Advance(t *Table, c *Column, r Range) string {
	return fmt.Sprintf("SELECT setval(%s, max(%s)::bigint) FROM %s WHERE %[2]s BETWEEN %[4]d AND %[5]d HAVING max(%[2]s) >= (SELECT last_value FROM %[6]s)",
		s.QuoteText(c.Sequence.Name), s.Quote(c.Name), s.QuoteTable(t.Name), r.Min, r.Max, c.Sequence.Name)
}

// Rewind returns the statement that moves a PostgreSQL sequence back to the column's highest id in r.
func (s *Schema) Rewind(t *Table, c *Column, r Range) string {
	return fmt.Sprintf("SELECT setval(%s, coalesce(max(%s), 1)::bigint) FROM %s WHERE %[2]s BETWEEN %[4]d AND %[5]d",
		s.QuoteText(c.Sequence.Name), s.Quote(c.Name), s.QuoteTable(t.Name), r.Min, r.Max)
}

// Interleave returns the statement that makes a MySQL server generate only its share of r, or "" if it does.
// See https://dev.mysql.com/doc/refman/8.4/en/replication-options-source.html#sysvar_auto_increment_increment.
func (s *Schema) Interleave(r Range) string {
	if s.Dialect != sqlkit.MySQL || r.Step <= 1 || s.Step == r.Step && s.Offset == r.Offset {
		return ""
	}
	scope := "PERSIST"
	if s.MariaDB {
		scope = "GLOBAL"
	}
	return fmt.Sprintf("SET %s auto_increment_increment = %d, %[1]s auto_increment_offset = %[3]d", scope, r.Step, r.Offset)
}

// Prober is a [Database] whose sequences do not follow the ids that are inserted.
type Prober interface {
	Database
	// Next returns the current value for q.Next, or 0 if the user may not read it.
	Next(ctx context.Context, q *Sequence) (int64, error)
}
