package sqlkit

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

// In returns the type of a new column in the target dialect that stores the values of t, or as many as it
// can; see [Losses]. indexed means that the column is part of a primary, unique or foreign key.
//
// The result's Name is safe to use in DDL whatever t is. In MySQL it includes the labels of an enum, and
// the character set of a text. An enum of PostgreSQL becomes text. The result's Zone is "".
func (t ColumnType) In(target Dialect, indexed bool) ColumnType {
	s := t.shape()
	out := ColumnType{Dialect: target, NotNull: t.NotNull}
	switch {
	case target == t.Dialect && s.isWellFormed():
		out.Name = t.Name
	case target == Postgres:
		out.Name = s.inPostgres(indexed)
	case target == MySQL:
		out.Name = s.inMySQL(indexed)
	default:
		out.Name = s.inSQLite(indexed)
	}
	if target != MySQL {
		return out
	}
	switch result := out.shape(); {
	case result.family == familyEnum || result.family == familySet:
		out.Name, out.Labels = result.base+"("+mysqlLabels(t.Labels)+") CHARACTER SET utf8mb4 COLLATE utf8mb4_bin", t.Labels
	case result.family == familyText && indexed:
		// The default collation would take a and A, or a text with and without trailing spaces, for the same key.
		out.Name += " CHARACTER SET utf8mb4 /*!80017 COLLATE utf8mb4_0900_bin */ /*M! COLLATE utf8mb4_nopad_bin */"
		out.Collation = "utf8mb4_0900_bin"
	case result.family == familyText:
		out.Name += " CHARACTER SET utf8mb4"
	}
	return out
}

// plainTypes has the column that stores each type of an ordinary pact field. The others are texts.
var plainTypes = map[string]string{
	"number": "bigint", "counter": "bigint", "decimal": "numeric", "bool": "boolean", "date": "date", "datetime": "timestamp(3) with time zone",
	"json": "jsonb", "money": "jsonb", "address": "jsonb", "items": "jsonb", "list<text>": "jsonb", "set<text>": "text[]", "set<ref>": "text[]",
}

// TypeFor is [ColumnType.In] for a pact field that does not come from a column. A ref is a text.
func TypeFor(pactType string, target Dialect, indexed bool) ColumnType {
	return ColumnType{Dialect: Postgres, Name: cmp.Or(plainTypes[pactType], "text")}.In(target, indexed)
}

const postgresName = `([a-z_][a-z0-9_]*|"[\w -]+")`

// wellFormedTypes match the names that are nothing but a type.
var wellFormedTypes = map[Dialect]*regexp.Regexp{
	Postgres: regexp.MustCompile(`^(character varying|double precision|bit varying|interval( (year|month|day|hour|minute|second|to))*|` +
		postgresName + `(\.` + postgresName + `)?)(\(\w+(, ?-?\w+)*\))?( with(out)? time zone)?(\[\])?$`),
	MySQL: regexp.MustCompile(`^[a-z0-9]+(\(\d+(,\d+)?\))?( unsigned)?( zerofill)?$`),
	SQLite: regexp.MustCompile(`(?i)^(\w+|unsigned big int|(varying|native) character|character varying|double precision|` +
		`timestamp with(out)? time zone)( ?\(\d+(, ?\d+)?\))?$`),
}

// isWellFormed reports whether Name can be used in DDL as it is.
func (s *shape) isWellFormed() bool {
	pattern := wellFormedTypes[s.Dialect]
	if pattern == nil || !pattern.MatchString(s.Name) {
		return false
	}
	switch _, known := mysqlTypes[s.base]; s.Dialect {
	case Postgres:
		return s.family != familyEnum
	case MySQL:
		return known
	default:
		return s.family != familyAny || s.base == "time" // any other word could be a constraint
	}
}

// signedBits returns the size of the signed integer that holds every value of an integer column.
func (s *shape) signedBits() int {
	if s.unsigned {
		return s.bits + 1
	}
	return s.bits
}

// integerName chooses among the names of the integers of 16, 32, 64 and more bits. A key stays an integer,
// so that the database can generate it.
func (s *shape) integerName(indexed bool, names ...string) string {
	switch bits := s.signedBits(); {
	case bits <= 16:
		return names[0]
	case bits <= 32:
		return names[1]
	case bits <= 64 || indexed:
		return names[2]
	}
	return names[3]
}

// fraction returns the digits of the seconds of a time, as a modifier.
func (s *shape) fraction() string {
	if s.places < 0 {
		return "(6)"
	}
	return fmt.Sprintf("(%d)", s.places)
}

// isDecimalWithin reports whether s is a decimal with at most the given digits and places.
func (s *shape) isDecimalWithin(digits, places int) bool {
	return s.digits > 0 && s.digits <= digits && s.places >= 0 && s.places <= min(places, s.digits)
}

func (s *shape) inPostgres(indexed bool) string {
	switch {
	case s.array:
		return "text[]"
	case s.family == familyText && s.characters > 0:
		return fmt.Sprintf("character varying(%d)", s.characters)
	case s.base == "tinyint" && s.family == familyBool: // it can hold other numbers than 0 and 1
		return "smallint"
	case s.family == familyInt:
		return s.integerName(indexed, "smallint", "integer", "bigint", "numeric(20,0)")
	case s.family == familyDecimal && s.isDecimalWithin(1000, 1000):
		return fmt.Sprintf("numeric(%d,%d)", s.digits, s.places)
	case s.family == familyFloat && s.bits == 32:
		return "real"
	case s.family == familyTimestamp && s.zoned:
		return "timestamp" + s.fraction() + " with time zone"
	case s.family == familyTimestamp:
		return "timestamp" + s.fraction() + " without time zone"
	case s.family == familyJSON && s.Dialect == MySQL:
		return "json" // unlike jsonb, it keeps MariaDB's text and accepts \u0000
	}
	return cmp.Or(map[family]string{
		familyBool: "boolean", familyDecimal: "numeric", familyFloat: "double precision", familyDate: "date",
		familyTime: "interval", familyBytes: "bytea", familyJSON: "json", familyUUID: "uuid",
	}[s.family], "text")
}

func (s *shape) inMySQL(indexed bool) string {
	const keyLength = 255 // three such columns fit the 3072 bytes of an index
	switch {
	case s.array:
		return "json"
	case s.family == familyText && s.characters > 0 && (s.characters <= keyLength || indexed && s.characters <= 3*keyLength):
		return fmt.Sprintf("varchar(%d)", s.characters)
	case s.family == familyEnum && !indexed && len(s.Labels) > 0:
		return "enum"
	case s.family == familyInt:
		return s.integerName(indexed, "smallint", "int", "bigint", "decimal(20,0)")
	case s.family == familyDecimal && s.isDecimalWithin(65, 30):
		return fmt.Sprintf("decimal(%d,%d)", s.digits, s.places)
	case s.family == familyTimestamp: // a timestamp of MySQL ends in 2038
		return "datetime" + s.fraction()
	case s.family == familyTime:
		return "time" + s.fraction()
	case s.family == familyBytes && indexed:
		return fmt.Sprintf("varbinary(%d)", keyLength)
	}
	name := map[family]string{
		familyBool: "tinyint(1)", familyDecimal: "decimal(65,30)", familyFloat: "double", familyDate: "date",
		familyBytes: "longblob", familyJSON: "json", familyUUID: "char(36)",
	}[s.family]
	if indexed {
		return cmp.Or(name, fmt.Sprintf("varchar(%d)", keyLength))
	}
	return cmp.Or(name, "longtext")
}

// floatDigits is the number of decimal digits that a float of 64 bits always keeps.
const floatDigits = 15

func (s *shape) inSQLite(indexed bool) string {
	switch {
	case s.array:
		return "JSON_TEXT"
	case s.family == familyInt:
		return s.integerName(indexed, "INTEGER", "INTEGER", "INTEGER", "DECIMAL_TEXT")
	case s.family == familyDecimal && s.isDecimalWithin(floatDigits, floatDigits):
		return fmt.Sprintf("NUMERIC(%d,%d)", s.digits, s.places)
	}
	// TEXT in a name keeps SQLite from converting a value that looks like a number.
	return cmp.Or(map[family]string{
		familyBool: "BOOLEAN", familyDecimal: "DECIMAL_TEXT", familyFloat: "REAL", familyDate: "DATE", familyTimestamp: "DATETIME",
		familyBytes: "BLOB", familyJSON: "JSON_TEXT", familyAny: "ANY_BLOB",
	}[s.family], "TEXT")
}

// mysqlLabels quotes the labels of an enum or a set. Without NO_BACKSLASH_ESCAPES, they are read back unchanged, and
// in no mode can one end its quotes.
func mysqlLabels(labels []string) string {
	quoted := make([]string, len(labels))
	for i, label := range labels {
		quoted[i] = "'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(label) + "'"
	}
	return strings.Join(quoted, ",")
}
