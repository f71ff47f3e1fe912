package sqlkit

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
)

// Dialect is a kind of database. Its values are the names of the connectors.
type Dialect string

// Dialects.
const (
	Postgres Dialect = "postgres"
	MySQL    Dialect = "mysql" // also MariaDB
	SQLite   Dialect = "sqlite"
)

// ColumnType describes what a column can store. It may come from another company's pact.
type ColumnType struct {
	Dialect Dialect
	// Name is the type as the database prints it, with domains resolved: numeric(10,2), character varying(40)[],
	// bigint unsigned. It is enum, enum[] or set for a type that has Labels, and ANY for a column of SQLite that has
	// no type.
	Name    string
	Labels  []string
	NotNull bool
	// Collation is that of a text in MySQL, or a nondeterministic one in PostgreSQL. It may be "".
	Collation string
	// Zone is the connection's time zone if the column stores times without a zone.
	Zone string
}

// family is a group of types whose values mean the same.
type family uint8

const (
	familyOther family = iota // carried in the database's text format
	familyText
	familyEnum
	familySet
	familyBool
	familyInt
	familyDecimal
	familyFloat
	familyDate
	familyTimestamp
	familyTime
	familyBytes
	familyJSON
	familyUUID
	familyAny // a column of SQLite without a known type
)

// shape is a parsed ColumnType.
type shape struct {
	ColumnType
	family family
	// base is Name in lower case, without its numbers, attributes and brackets.
	base  string
	array bool
	// size is the first number in Name, or 0.
	size int
	// characters and bytes limit a text or a binary string. 0 means no limit.
	characters, bytes int
	bits              int // of an integer or a float
	unsigned          bool
	digits            int  // of a decimal; 0 means no limit
	places            int  // after the point of a decimal or of seconds; -1 means all
	zoned             bool // a timestamp is a point in time
}

var postgresTypes = map[string]shape{
	"text": {family: familyText}, "character varying": {family: familyText}, "character": {family: familyText}, "bpchar": {family: familyText},
	"citext": {family: familyText}, "public.citext": {family: familyText}, "enum": {family: familyEnum}, "boolean": {family: familyBool},
	"smallint": {family: familyInt, bits: 16}, "integer": {family: familyInt, bits: 32}, "bigint": {family: familyInt, bits: 64},
	"numeric": {family: familyDecimal}, "money": {family: familyDecimal, digits: 19, places: 2},
	"real": {family: familyFloat, bits: 32}, "double precision": {family: familyFloat, bits: 64}, "date": {family: familyDate},
	"timestamp without time zone": {family: familyTimestamp, places: 6}, "timestamp with time zone": {family: familyTimestamp, places: 6, zoned: true},
	"time without time zone": {family: familyTime, places: 6}, "bytea": {family: familyBytes},
	"json": {family: familyJSON}, "jsonb": {family: familyJSON}, "uuid": {family: familyUUID},
}

var mysqlTypes = map[string]shape{
	"char": {family: familyText}, "varchar": {family: familyText}, "tinytext": {family: familyText, bytes: 1<<8 - 1},
	"text": {family: familyText, bytes: 1<<16 - 1}, "mediumtext": {family: familyText, bytes: 1<<24 - 1}, "longtext": {family: familyText},
	"enum": {family: familyEnum}, "set": {family: familySet},
	"tinyint": {family: familyInt, bits: 8}, "smallint": {family: familyInt, bits: 16}, "mediumint": {family: familyInt, bits: 24},
	"int": {family: familyInt, bits: 32}, "bigint": {family: familyInt, bits: 64},
	"year": {family: familyInt, bits: 12, unsigned: true}, "bit": {family: familyInt, unsigned: true},
	"decimal": {family: familyDecimal}, "float": {family: familyFloat, bits: 32}, "double": {family: familyFloat, bits: 64},
	"date": {family: familyDate}, "datetime": {family: familyTimestamp}, "timestamp": {family: familyTimestamp, zoned: true}, "time": {family: familyTime},
	"binary": {family: familyBytes}, "varbinary": {family: familyBytes}, "tinyblob": {family: familyBytes, bytes: 1<<8 - 1},
	"blob": {family: familyBytes, bytes: 1<<16 - 1}, "mediumblob": {family: familyBytes, bytes: 1<<24 - 1}, "longblob": {family: familyBytes},
	"json": {family: familyJSON}, "uuid": {family: familyUUID}, "inet4": {}, "inet6": {},
	"geometry": {family: familyBytes}, "point": {family: familyBytes}, "linestring": {family: familyBytes}, "polygon": {family: familyBytes},
	"multipoint": {family: familyBytes}, "multilinestring": {family: familyBytes}, "multipolygon": {family: familyBytes},
	"geomcollection": {family: familyBytes}, "geometrycollection": {family: familyBytes}, "vector": {family: familyBytes},
}

// sqliteTypes refines the rules for a column's affinity, in order:
// https://sqlite.org/datatype3.html#determination_of_column_affinity.
var sqliteTypes = []struct {
	words string
	shape shape
}{
	{"any_blob", shape{family: familyAny}},
	{"bool", shape{family: familyBool}},
	{"datetime timestamp", shape{family: familyTimestamp}},
	{"date", shape{family: familyDate}},
	{"json", shape{family: familyJSON}},
	{"int", shape{family: familyInt, bits: 64}},
	{"dec numeric", shape{family: familyDecimal}},
	{"real floa doub", shape{family: familyFloat, bits: 64}}, //nolint:misspell // substrings of type names
	{"char clob text uuid", shape{family: familyText}},
	{"blob", shape{family: familyBytes}},
}

var (
	typeNumbers = regexp.MustCompile(` ?\((\d{1,9})(?:, ?(-?\d{1,9}))?\)`)
	// typeSuffix matches what follows the name of a type in MySQL.
	typeSuffix = regexp.MustCompile(`\('.*| (unsigned|zerofill|character set|collate)\b.*`)
)

func (t ColumnType) shape() shape {
	name, array := strings.CutSuffix(strings.ToLower(t.Name), "[]")
	var size, scale int
	bare := name
	if t.Dialect == MySQL {
		bare = typeSuffix.ReplaceAllString(name, "")
	}
	numbers := typeNumbers.FindStringSubmatch(bare)
	if numbers != nil {
		size, _ = strconv.Atoi(numbers[1])
		scale, _ = strconv.Atoi(numbers[2])
		bare = strings.Replace(bare, numbers[0], "", 1)
	}
	s := baseShape(t.Dialect, bare)
	s.ColumnType, s.base, s.array, s.size = t, bare, array, size
	s.unsigned = s.unsigned || t.Dialect == MySQL && strings.Contains(name, " unsigned")
	switch hasTime := s.family == familyTimestamp || s.family == familyTime; {
	case t.Dialect == SQLite: // which enforces none of the numbers
		s.places = -1
		if s.family == familyDecimal {
			s.digits, s.places = size, scale
		}
	case hasTime && numbers != nil:
		s.places = min(size, 6)
	case hasTime, bare == "money":
	case s.family == familyDecimal && numbers != nil, s.family == familyFloat && numbers != nil && numbers[2] != "":
		s.digits, s.places = size, scale
	default:
		s.places = -1
		s.applySize()
	}
	return s
}

func baseShape(d Dialect, base string) shape {
	switch d {
	case Postgres:
		return postgresTypes[base]
	case MySQL:
		return mysqlTypes[base]
	default:
		for _, rule := range sqliteTypes {
			for word := range strings.FieldsSeq(rule.words) {
				if strings.Contains(base, word) {
					return rule.shape
				}
			}
		}
		return shape{family: familyAny}
	}
}

// applySize sets what the number in the name of a string or an integer means.
func (s *shape) applySize() {
	switch {
	case s.family == familyText:
		s.characters = s.size
	case s.family == familyBytes:
		s.bytes = cmp.Or(s.size, s.bytes)
	case s.size == 1 && (s.base == "tinyint" || s.base == "bit") && s.Dialect == MySQL:
		s.family = familyBool
	case s.base == "bit" && s.Dialect == MySQL:
		s.bits = min(s.size, 64)
	}
}

// isWall reports whether the column stores a date and a time of day without a zone.
func (s *shape) isWall() bool { return s.family == familyTimestamp && !s.zoned }

// isDecimalText reports whether a decimal column of SQLite stores texts instead of floats.
func (s *shape) isDecimalText() bool { return s.Dialect == SQLite && strings.Contains(s.base, "text") }

// Kind returns the kind of the column's values, or of the elements of an array.
func (t ColumnType) Kind() Kind {
	s := t.shape()
	switch {
	case s.family == familyText && s.size > 0 && t.Dialect != SQLite && (s.base == "char" || s.base == "character"):
		return Padded
	case s.family == familyTimestamp && s.zoned:
		return TimestampTZ
	case s.family == familyDecimal && t.Dialect == MySQL && s.places == 0 && s.digits <= 18:
		return Int
	}
	return map[family]Kind{
		familyText: Text, familyEnum: Enum, familyBool: Bool, familyInt: Int, familyDecimal: Decimal, familyFloat: Decimal,
		familyDate: Date, familyTimestamp: Timestamp, familyBytes: Bytes, familyJSON: JSON,
	}[s.family]
}

// Field returns the definition of the pact field that carries every value of the column, as the content of a YAML
// mapping: "type: datetime, exact: true, zone: UTC". An enum is a text, so that a new value needs no new pact.
func (t ColumnType) Field() string {
	s := t.shape()
	name := map[family]string{
		familyBool: "bool", familyInt: "number", familyDecimal: "decimal", familyFloat: "decimal", familyDate: "date",
		familyTimestamp: "datetime", familyBytes: "json", familyJSON: "json",
	}[s.family]
	switch {
	case s.array && name == "":
		name = "list<text>"
	case s.array:
		name = "json"
	case s.isWall():
		return "type: datetime, exact: true, zone: " + zoneYAML(cmp.Or(t.Zone, "UTC"))
	}
	return "type: " + cmp.Or(name, "text") + ", exact: true"
}

func zoneYAML(zone string) string {
	if strings.Contains(zone, ":") {
		return strconv.Quote(zone)
	}
	return zone
}
