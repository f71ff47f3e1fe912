// Package sqlschema describes a whole database for its setup, and writes the statements that create tables
// and keep the sequences of several databases apart. A connector's connection implements [Database]. The
// package runs no statements itself.
//
// Within connectors, it may import sqlkit.
package sqlschema

import (
	"context"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// Database is a connection of an SQL connector.
type Database interface {
	// Inspect reads the definitions of all tables. It reads no rows.
	Inspect(ctx context.Context) (*Schema, error)
	// Access returns what the connection's user and the server still lack to sync the tables, which need
	// not exist yet.
	Access(ctx context.Context, uses []Use) (Script, error)
	// Highest returns the column's highest id in r. It reports false if there is none, or if the user may
	// not read the table.
	Highest(ctx context.Context, t *Table, c *Column, r Range) (int64, bool, error)
	// Measure estimates the size of a table, which is named as in scope.table. It reads only a sample of a large table.
	Measure(ctx context.Context, table string, columns []string) (Size, error)
	// Exec runs statements in one session, and stops at the first that fails.
	Exec(ctx context.Context, statements []string) error
}

// Evaluator is a [Database] that can take over the Column.Expression of another database with its dialect.
type Evaluator interface {
	// CanEvaluate reports whether the database has all functions, types and sequences in an expression. It does not run it.
	CanEvaluate(ctx context.Context, expression string) (bool, error)
}

// LogKeeper is a [Database] whose server keeps its change log for the connection, even while that is closed.
type LogKeeper interface {
	// ReleaseLog lets the server discard the log, once no binding uses the connection. It is idempotent.
	// Afterward, the cursors of the connection's objects have expired.
	ReleaseLog(ctx context.Context) error
	// KeptLog measures the log that the server keeps. It returns nil if the connection reads no log.
	KeptLog(ctx context.Context) (*KeptLog, error)
}

// KeptLog is the part of a server's change log that it keeps for one connection.
type KeptLog struct {
	// Bytes is its size. Above LimitBytes the log is discarded, and the tables are listed again.
	Bytes, LimitBytes int64
	// Risk, unless it is "", says that nothing limits the log while the connection is closed, and how to change that.
	Risk string
}

// Use is a table that is to be synced.
type Use struct {
	Table *Table
	// New means that the table does not exist yet.
	New bool
	// Parent is set if its rows are the items of another table's. It is the column that refers to those.
	Parent string
	// Writes and Deletes say what the agent does besides reading, and SkipsTriggers that it keeps triggers from running.
	Writes, Deletes, SkipsTriggers bool
	// StableKeys is scope.stable_keys.
	StableKeys bool
}

// Changes reports whether the agent changes the table's rows.
func (u Use) Changes() bool { return u.Writes || u.Deletes }

// Privileges returns the privileges that the agent needs on the table.
func (u Use) Privileges() []string {
	list := []string{"SELECT"}
	if u.Writes {
		list = append(list, "INSERT", "UPDATE")
	} else if u.Deletes { // PostgreSQL needs it to lock the row first
		list = append(list, "UPDATE")
	}
	if u.Deletes || u.Writes && u.Parent != "" {
		list = append(list, "DELETE")
	}
	return list
}

// Script is work for a database's administrator.
type Script struct {
	// Statements have no final semicolon.
	Statements []string
	// Optional statements follow them. They change the whole server, which few administrators may do, and the sync can start without them.
	Optional []string
	// Remarks are sentences about what no statement can do.
	Remarks []string
}

// All returns the statements, followed by the optional ones.
func (s Script) All() []string { return slices.Concat(s.Statements, s.Optional) }

// Schema is a snapshot of a database's tables.
type Schema struct {
	Dialect sqlkit.Dialect
	// Tables are sorted by name. They include neither partitions nor the connector's own tables.
	Tables []*Table
	Views  []string
	// Unlisted names the partitions and the tables of extensions.
	Unlisted []string
	// Hidden, if it is not empty, explains that the user may not see all tables, and how to change that.
	Hidden string

	// Namespaces are the schemas of PostgreSQL, and Reserved those in which nothing may be created.
	Namespaces, Reserved []string
	// Types maps the qualified names of PostgreSQL's types to their labels, if they are enums.
	Types map[string][]string
	// Step and Offset are MySQL's auto_increment_increment and auto_increment_offset.
	Step, Offset int
	MariaDB      bool
	// Server identifies a MySQL server, all of whose databases have those settings.
	Server string
}

// Table returns the table with exactly that name, or nil.
func (s *Schema) Table(name string) *Table {
	for _, t := range s.Tables {
		if t.Name == name {
			return t
		}
	}
	return nil
}

// Table is a table's definition.
type Table struct {
	// Name is the value for scope.table. In PostgreSQL it begins with the schema, unless that is public.
	Name        string
	Columns     []*Column
	PrimaryKey  []string
	Unique      [][]string
	ForeignKeys []ForeignKey
	// Unsupported, if it is not empty, says why the table cannot be synced and what to do.
	Unsupported string
	// NeverDropped means that the catalog proves that no column has been dropped. Only that of PostgreSQL can.
	NeverDropped bool
}

// Column returns the column with exactly that name, or nil.
func (t *Table) Column(name string) *Column {
	for _, c := range t.Columns {
		if c.Name == name {
			return c
		}
	}
	return nil
}

// Key returns the primary key, or else the first unique index whose columns are NOT NULL, or nil.
func (t *Table) Key() []string {
	if len(t.PrimaryKey) > 0 {
		return t.PrimaryKey
	}
	for _, columns := range t.Unique {
		if !slices.ContainsFunc(columns, func(name string) bool { return t.Column(name) == nil || !t.Column(name).NotNull }) {
			return columns
		}
	}
	return nil
}

// Column is a column's definition.
type Column struct {
	Name string
	// Type is SQL that declares the column's type in this database.
	Type    string
	NotNull bool
	// Labels are the values of an enum or a set.
	Labels []string
	// Default is the text of a constant default, or nil.
	Default *string
	// Generate is one of the generators below, or "".
	Generate string
	// Expression is the SQL of a default in PostgreSQL that Generate does not describe exactly, or "". A pact never has it.
	Expression string
	// Sequence is set if the column takes numbers from one. It may be shared with other columns.
	Sequence *Sequence
}

// IsTouched reports whether an update of a row sets the column to the current time.
func (c *Column) IsTouched() bool {
	return c.Generate == GenerateNowOnUpdate || c.Generate == GenerateNowOnWrite
}

// Generators of a column's value.
const (
	GenerateSequence = "sequence"
	GenerateNow      = "now"
	GenerateToday    = "today"
	GenerateUUID     = "uuid"
	GenerateComputed = "computed" // GENERATED ALWAYS AS (expression)
	// These two are MySQL's ON UPDATE CURRENT_TIMESTAMP, without and with GenerateNow.
	GenerateNowOnUpdate = "now_on_update"
	GenerateNowOnWrite  = "now_on_write"
	GenerateOther       = "other" // any other expression
)

// ForeignKey is a foreign key constraint.
type ForeignKey struct {
	Columns []string
	Table   string
	Targets []string
	// OnDelete and OnUpdate are cascade, restrict, set null, or "".
	OnDelete, OnUpdate string
	Deferred           bool
	// Partial means that some rows may violate it: it is NOT VALID, or only some partitions have it.
	Partial bool
}

// Action converts a catalog's name of a referential action to that in a [ForeignKey].
func Action(name string) string {
	if name = strings.ToLower(name); name == "cascade" || name == "restrict" || name == "set null" {
		return name
	}
	return ""
}

var (
	casts         = regexp.MustCompile(`(::[\w ."]+(\(\d+(,\d+)?\))?[a-z ]*(\[\])*)+$`)
	quotedLiteral = regexp.MustCompile(`^'((?:[^']|'')*)'$`)
	number        = regexp.MustCompile(`^[-+]?\d+(\.\d+)?([eE][-+]?\d+)?$`)
	generators    = map[string]*regexp.Regexp{
		GenerateSequence: regexp.MustCompile(`^nextval\('([^']|'')*'::regclass\)$`),
		GenerateNow: regexp.MustCompile(`^((current_timestamp|localtimestamp|now|(clock|statement|transaction|utc)_timestamp)(\(\d?\))?` +
			`|datetime\('now'\)|timezone\('utc'::text, now\(\)\)|now\(\) at time zone 'utc')$`),
		GenerateToday: regexp.MustCompile(`^((current_date|curdate)(\(\))?|date\('now'\))$`),
		GenerateUUID:  regexp.MustCompile(`^(\w+\.)?(gen_random_uuid|uuid_generate_v(1|1mc|4|7)|uuid(v4|v7)?)\(\)$`),
	}
)

// SetDefault sets c.Default or c.Generate from the SQL of a default, as a catalog has it.
func (c *Column) SetDefault(expression string) {
	text := casts.ReplaceAllString(strings.TrimSpace(expression), "")
	if strings.HasPrefix(text, "(") && strings.HasSuffix(text, ")") {
		c.SetDefault(text[1 : len(text)-1])
		return
	}
	lower := strings.ToLower(text)
	switch m := quotedLiteral.FindStringSubmatch(text); {
	case lower == "" || lower == "null":
	case m != nil:
		c.Default = new(strings.ReplaceAll(m[1], "''", "'"))
	case number.MatchString(text) || lower == "true" || lower == "false":
		c.Default = &lower
	case lower == "b'0'" || lower == "b'1'":
		c.Default = new(lower[2:3])
	case lower == "array[]":
		c.Default = new("{}")
	default:
		c.Generate = GenerateOther
		for name, pattern := range generators {
			if pattern.MatchString(lower) {
				c.Generate = name
			}
		}
	}
}

var integerBits = map[string]int{"tinyint": 8, "smallint": 16, "mediumint": 24, "int": 32, "integer": 32}

// IntMax returns the highest id that a column of the type holds, up to math.MaxInt64.
func IntMax(d sqlkit.Dialect, columnType string) int64 {
	base, arguments := splitType(columnType)
	bits, narrow := integerBits[base]
	switch {
	case d == sqlkit.SQLite:
	case narrow && strings.Contains(columnType, "unsigned"):
		return 1<<bits - 1
	case narrow:
		return 1<<(bits-1) - 1
	case (base == "numeric" || base == "decimal") && len(arguments) > 0:
		limit := int64(0)
		for range arguments[0] - append(arguments, 0)[1] {
			if limit > math.MaxInt64/10-1 {
				return math.MaxInt64
			}
			limit = 10*limit + 9
		}
		return limit
	}
	return math.MaxInt64
}

// Fold returns the letters and digits of a name in lower case, so that InvoiceLine equals invoice_line.
func Fold(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

// IDMax returns the highest id that a column can be given. It must also fit the columns that share its
// sequence, that refer to it, or whose names suggest that they do.
func (s *Schema) IDMax(t *Table, c *Column) int64 {
	limit := IntMax(s.Dialect, c.Type)
	_, table := SplitName(t.Name)
	table = Fold(table)
	for _, other := range s.Tables {
		for _, o := range other.Columns {
			if o.Type == c.Type {
				continue
			}
			named := false
			if strings.ContainsAny(o.Name, "dD") { // folding every name for every table is slow
				stem, isID := strings.CutSuffix(Fold(o.Name), "id")
				named = isID && slices.Contains([]string{stem, stem + "s", stem + "es", strings.TrimSuffix(stem, "y") + "ies"}, table)
			}
			shares := s.Dialect == sqlkit.Postgres && c.Sequence != nil && o.Sequence != nil && o.Sequence.Name == c.Sequence.Name
			if named || shares || slices.ContainsFunc(other.ForeignKeys, func(key ForeignKey) bool {
				i := slices.Index(key.Columns, o.Name)
				return key.Table == t.Name && i >= 0 && key.Targets[i] == c.Name
			}) {
				limit = min(limit, IntMax(s.Dialect, o.Type))
			}
		}
	}
	return limit
}
