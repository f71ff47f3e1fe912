//go:build servers && long

package columns_test

import (
	"encoding/hex"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// texts generates the texts of values, or SQL expressions.
type texts = *rapid.Generator[string]

// columnType is a type with its values as SQL expressions.
type columnType struct {
	name string
	// portable generates values for which sqlkit.Losses names no loss in any dialect.
	portable texts
	// extremes are further values, which only an equal column must keep.
	extremes []string
}

func oneOf(all ...string) texts { return rapid.SampledFrom(all) }

func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

func quoteAll(all ...string) []string {
	for i := range all {
		all[i] = quote(all[i])
	}
	return all
}

func quoted(g texts) texts { return rapid.Map(g, quote) }

func hexed(format string, g texts) texts {
	return rapid.Map(g, func(text string) string { return fmt.Sprintf(format, hex.EncodeToString([]byte(text))) })
}

func integers(least, greatest int64) texts {
	return rapid.Map(rapid.Int64Range(least, greatest), func(n int64) string { return strconv.FormatInt(n, 10) })
}

// anyText generates texts of up to n characters without NUL.
func anyText(n int) texts {
	awkward := rapid.SampledFrom([]rune(" \t\r\n'\"\\,{}()x0.e\u00a0\u0301\u200b\ufeff\u2028😀日"))
	return rapid.OneOf(
		oneOf("", " ", "\r\n", "NULL", "null", "007", "1e5", `\x00`, `\t`, "{}", "a ", "A"),
		rapid.StringOfN(rapid.OneOf(awkward, rapid.Rune().Filter(func(r rune) bool { return r != 0 })), 0, n, -1),
	)
}

func anyBytes(n int) texts {
	return rapid.Map(rapid.SliceOfN(rapid.Byte(), 0, n), func(b []byte) string { return string(b) })
}

func floats(bits int) texts {
	g := rapid.Float64Range(-math.MaxFloat64, math.MaxFloat64)
	if bits == 32 {
		g = rapid.Map(rapid.Float32Range(-math.MaxFloat32, math.MaxFloat32), func(f float32) float64 { return float64(f) })
	}
	return rapid.Map(g, func(f float64) string {
		if f == 0 {
			return "0e0" // without a sign
		}
		return strconv.FormatFloat(f, 'e', -1, 64)
	})
}

// times generates times with microseconds between two years. The part of layout after a | is not formatted.
func times(layout string, first, last int) texts {
	layout, suffix, _ := strings.Cut(layout, "|")
	return rapid.Custom(func(t *rapid.T) string {
		year := rapid.OneOf(rapid.IntRange(first, last), rapid.IntRange(max(first, 1990), min(last, 2030))).Draw(t, "year")
		since := time.Duration(rapid.IntRange(0, 363).Draw(t, "day"))*24*time.Hour + time.Duration(rapid.IntRange(0, 86399).Draw(t, "second"))*time.Second
		return quote(time.Date(year, 1, 2, 0, 0, 0, 1000*rapid.IntRange(0, 999999).Draw(t, "microsecond"), time.UTC).Add(since).Format(layout) + suffix)
	})
}

const (
	wallLayout = "2006-01-02 15:04:05.000000"
	// summerTimeGap does not exist in the United States.
	summerTimeGap = "'2026-03-08 02:30:00'"
)

// documents are in the form that jsonb and MySQL print.
func documents() texts {
	return quoted(oneOf(`null`, `""`, `"a"`, `0`, `false`, `[]`, `{}`, `{"a": null, "bb": [1, 2.5, "ü"]}`, `[[], [{"$sql.json": "1"}]]`))
}

func postgresArrays(elements texts) texts {
	return rapid.Map(rapid.SliceOfN(rapid.OneOf(elements, elements, oneOf("NULL")), 1, 4), func(all []string) string {
		return "ARRAY[" + strings.Join(all, ", ") + "]"
	})
}

const postgresTypeDefinitions = `CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE TYPE mood AS ENUM ('good', 'so so', 'NULL', '1');
	CREATE DOMAIN code AS varchar(5); CREATE DOMAIN price AS numeric(6, 2); CREATE TYPE pair AS (a int, b text, c timestamptz);`

func postgresTypes() []columnType {
	deepDocument := strings.Repeat("[", 50) + strings.Repeat("]", 50)
	return []columnType{
		{"text", quoted(anyText(40)), nil},
		{"varchar(8)", quoted(anyText(8)), nil},
		{"char(8)", quoted(anyText(8)), nil},
		{"bpchar", quoted(anyText(8)), nil},
		{"citext", quoted(anyText(8)), nil},
		{"code", quoted(anyText(5)), nil},
		{"mood", oneOf(quoteAll("good", "so so", "NULL", "1")...), nil},
		{"boolean", oneOf("true", "false"), nil},
		{"smallint", quoted(integers(math.MinInt16, math.MaxInt16)), nil},
		{"integer", quoted(integers(math.MinInt32, math.MaxInt32)), nil},
		{"bigint", quoted(integers(math.MinInt64, math.MaxInt64)), nil},
		{"numeric(12,3)", rapid.StringMatching(`-?[0-9]{1,9}\.[0-9]{3}`), quoteAll("NaN")},
		{"numeric(60,25)", rapid.StringMatching(`-?[0-9]{1,35}\.[0-9]{25}`), nil},
		{"numeric(1000,500)", oneOf("1.5", "0"), []string{strings.Repeat("9", 500) + "." + strings.Repeat("7", 500)}},
		{"numeric(3,-2)", oneOf("12300", "0"), nil},
		{"numeric", rapid.StringMatching(`-?[0-9]{1,30}(\.[0-9]{0,25}[1-9])?`), quoteAll("1.50", "0.000", "NaN", "Infinity", "-Infinity", "1e1000", "1e-1000")},
		{"price", rapid.StringMatching(`[0-9]{1,4}\.[0-9]0`), nil},
		{"money", quoted(rapid.StringMatching(`-?[0-9]{1,16}\.[0-9]{2}`)), quoteAll("-92233720368547758.08", "92233720368547758.07")},
		{"real", quoted(floats(32)), quoteAll("NaN", "Infinity", "-0", "3.4028235e38", "1e-45")},
		{"double precision", quoted(floats(64)), quoteAll("NaN", "-Infinity", "-0", "1.7976931348623157e308", "5e-324")},
		{"date", times(time.DateOnly, 1, 9999), quoteAll("infinity", "-infinity", "0044-03-15 BC", "5874897-12-31")},
		{"timestamp", rapid.OneOf(times(wallLayout, 1, 9999), oneOf(summerTimeGap)), quoteAll("infinity", "4713-01-01 00:00:00.000001 BC", "294276-12-31 23:59:59.999999")},
		{"timestamp(0)", times(time.DateTime, 1900, 2100), nil},
		{"timestamptz", times(wallLayout+"|+05:45", 2, 9998), quoteAll("-infinity", "0001-01-01 00:00:00+14", "10000-01-01 00:00:00.5+00")},
		{"time", times("15:04:05.000000", 2000, 2001), quoteAll("24:00:00")},
		{"timetz", times("15:04:05.000000|-03:30", 2000, 2001), nil},
		{"interval", oneOf(quoteAll("0", "1 year -2 mons 3 days -04:05:06.000007", "-178000000 years", "36 hours")...), nil},
		{"interval day to second(2)", oneOf(quoteAll("3 days 00:00:01.25")...), nil},
		{"bytea", hexed(`'\x%s'`, anyBytes(40)), nil},
		{"uuid", quoted(rapid.StringMatching(`[0-9a-f]{32}`)), nil},
		{"jsonb", documents(), quoteAll(`1.50`, `[1e400]`, deepDocument)},
		{"json", documents(), quoteAll(" {\"b\":1,\r\n \"a\":1.0, \"b\":1e999999} ", `"\u0000"`, deepDocument)},
		{"xml", oneOf(quoteAll("", "text", "<a b='1'>\n</a><c/>")...), nil},
		{"bit(5)", quoted(rapid.StringMatching(`[01]{5}`)), nil},
		{"varbit", quoted(rapid.StringMatching(`[01]{0,70}`)), nil},
		{`"char"`, oneOf(quoteAll("x", "", `\377`)...), nil},
		{"inet", oneOf(quoteAll("10.0.0.1", "10.0.0.1/8", "::ffff:1.2.3.4")...), nil},
		{"macaddr", quoted(rapid.StringMatching(`[0-9a-f]{12}`)), nil},
		{"int4range", oneOf(quoteAll("empty", "[1,5)", "(,3]")...), nil},
		{"tstzrange", oneOf(quoteAll(`["2026-01-01 10:00:00.123456+02",infinity)`)...), nil},
		{"nummultirange", oneOf(quoteAll("{}", "{[1.50,2),(3,)}")...), nil},
		{"tsvector", oneOf(quoteAll("", "'it''s':1A,3 b")...), nil},
		{"tsquery", oneOf(quoteAll("a & !b:*")...), nil},
		{"point", oneOf(quoteAll("(0.1,-1e300)", "(NaN,-0)")...), nil},
		{"polygon", oneOf(quoteAll("((0,0),(1,1.0000000000000002),(2,0))")...), nil},
		{"box[]", oneOf(quoteAll("{(1,1),(0,0);(2,2),(1,1)}", "{}")...), nil},
		{"hstore", oneOf(quoteAll("", `a=>NULL, "b c"=>""`)...), nil},
		{"pair", oneOf(quoteAll("(,,)", `(1,"",)`, `(1,"a ""b""","2026-01-01 00:00:00.000001+01")`)...), nil},
		{"pair[]", oneOf(quoteAll(`{"(1,\"a b\",)",NULL}`)...), nil},
		{"text[]", rapid.OneOf(postgresArrays(quoted(anyText(6))), oneOf(quoteAll("{}", "{tar,-x,-f,a,-f}", "{{a,b},{NULL,d}}")...)), quoteAll("[0:1]={a,b}", "[-1:-1][2:3]={{a,b}}")},
		{"mood[]", oneOf(quoteAll(`{"NULL",NULL,good,good}`)...), nil},
		{"code[]", oneOf(quoteAll(`{"",a}`)...), nil},
		{"integer[]", oneOf(quoteAll("{}", "{3,1,1,NULL}", "{{{1},{2}},{{3},{4}}}")...), quoteAll("[5:6]={1,2}")},
		{"boolean[]", oneOf(quoteAll("{t,f,NULL}")...), nil},
		{"numeric[]", oneOf(quoteAll("{1.5,NaN}")...), quoteAll("{1.50,1e100}")},
		{"float8[]", oneOf(quoteAll("{0.1,Infinity}")...), quoteAll("{-0,1e300}")},
		{"timestamptz[]", oneOf(quoteAll(`{"2026-01-01 10:00:00.123456+02","2026-01-01 10:00:00+02",infinity}`)...), nil},
		{"timestamp[]", oneOf(quoteAll(`{"2026-03-08 02:30:00.000001"}`)...), nil},
		{"bytea[]", oneOf(quoteAll(`{"\\x00ff","\\x"}`)...), nil},
		{"jsonb[]", oneOf(quoteAll(`{"[1, 2]","{}"}`)...), quoteAll(`{{"null",NULL},{"[]","1.0"}}`, "{{NULL}}")},
	}
}

func mysqlTypes() []columnType {
	text := func(n int) texts { return hexed("_utf8mb4 x'%s'", anyText(n)) }
	binary := func(n int) texts { return hexed("x'%s'", anyBytes(n)) }
	return []columnType{
		{"longtext", text(40), []string{"_utf8mb4 x'610062'"}},
		{"tinytext", text(40), nil},
		{"varchar(8)", text(8), []string{"_utf8mb4 x'00'", "CONCAT('a' /*M! , _utf8mb4 x'eda080' */)"}}, // MariaDB accepts a surrogate
		{"char(8)", text(8), nil},
		{"varchar(8) CHARACTER SET latin1", oneOf("'Grüße€'", "_latin1 x'81ff'"), nil},
		{"enum('a', 'it''s', '2', '1', '')", oneOf("1", "2", "3", "4", "5"), nil},
		{"set('b', 'a', 'c d')", integers(0, 7), nil},
		{"tinyint(1)", oneOf("0", "1", "2", "-1", "-128"), nil},
		{"tinyint unsigned", integers(0, 255), nil},
		{"mediumint", integers(-1<<23, 1<<23-1), nil},
		{"int(6) unsigned zerofill", integers(0, math.MaxUint32), nil},
		{"bigint", integers(math.MinInt64, math.MaxInt64), nil},
		{"bigint unsigned", oneOf("0", "7", "9223372036854775808", "18446744073709551615"), nil},
		{"bit(1)", oneOf("0", "1"), nil},
		{"bit(64)", oneOf("0", "48", "18446744073709551615"), nil},
		{"year", oneOf("0", "1901", "2155"), nil},
		{"decimal(12,3)", rapid.StringMatching(`-?[0-9]{1,9}\.[0-9]{3}`), nil},
		{"decimal(10,0)", integers(-9999999999, 9999999999), nil},
		{"decimal(65,30)", rapid.StringMatching(`-?[0-9]{1,35}\.[0-9]{30}`), []string{strings.Repeat("9", 35) + "." + strings.Repeat("9", 30)}},
		{"float", floats(32), []string{"3.4028234663852886e38", "16777217", "1.4e-45"}},
		{"float(7,2)", rapid.StringMatching(`[0-9]{1,4}\.[0-9]{2}`), nil},
		{"double", floats(64), []string{"1.7976931348623157e308", "5e-324", "-0e0"}},
		{"date", times(time.DateOnly, 1, 9999), quoteAll("0000-00-00", "2026-00-00", "0000-01-01")},
		{"datetime(6)", rapid.OneOf(times(wallLayout, 1, 9999), oneOf(summerTimeGap)), quoteAll("0000-00-00 00:00:00", "9999-12-31 23:59:59.999999", "2026-01-00 10:00:00.10")},
		{"datetime", times(time.DateTime, 1900, 2100), quoteAll("0000-00-00")},
		{"timestamp(6) NULL", times(wallLayout, 1971, 2037), quoteAll("0000-00-00")},
		{"time(6)", oneOf(quoteAll("00:00:00", "10:00:00.10", "-838:59:59", "100:00:00.000001")...), nil},
		{"binary(4)", binary(4), nil},
		{"varbinary(9)", binary(9), nil},
		{"longblob", binary(40), nil},
		{"json", documents(), quoteAll(`{"b": 1.0, "a": 18446744073709551615}`, `[1e300]`)},
		{"geometry", oneOf("ST_GeomFromText('POINT(0.1 -2)', 4326)", "ST_GeomFromText('LINESTRING(0 0, 1 1)')"), nil},
	}
}

func sqliteTypes() []columnType {
	text := hexed("CAST(x'%s' AS TEXT)", anyText(40))
	// Every column can hold each of these.
	misfits := []string{
		"''", "'abc'", "'5'", "' 5'", "'1.50'", `'\x00'`, `'\t1'`, "'NaN'", "5", "-9223372036854775808", "2.0", "0.1", "1e300", "9e999", "-9e999", "2461000.123456789",
		"x''", "x'00ff'", "x'35'", "CAST(x'610062' AS TEXT)", "CAST(x'ff61' AS TEXT)", "'true'",
	}
	return []columnType{
		{"TEXT", text, misfits},
		{"NVARCHAR(3)", text, misfits},
		{"INTEGER", integers(math.MinInt64, math.MaxInt64), misfits},
		{"REAL", floats(64), misfits},
		{"NUMERIC(10,2)", rapid.StringMatching(`-?[0-9]{1,8}\.[0-9]{2}`), misfits},
		{"NUMERIC", oneOf("1.5", "9007199254740993"), misfits},
		{"DECIMAL_TEXT", quoted(rapid.StringMatching(`-?[1-9][0-9]{0,30}\.[0-9]{0,25}[1-9]`)), append(quoteAll("007", "-0"), misfits...)},
		{"BOOLEAN", oneOf("0", "1"), append(quoteAll("t", "FALSE"), misfits...)},
		{"DATE", times(time.DateOnly, 1, 9999), append(quoteAll("2026-01-01 00:00:00"), misfits...)},
		{
			"DATETIME", rapid.OneOf(times(time.DateTime, 1, 9999), oneOf(summerTimeGap, "'2026-01-01 10:00:00.123456'")),
			append(quoteAll("2026-01-01T10:00:00.000Z", "2026-01-01 10:00:00.500", "2026-01-01T10:00+02:00", "2026-01-01", "2026-01-01 10:00:00.123456789"), misfits...),
		},
		{"BLOB", hexed("x'%s'", anyBytes(40)), misfits},
		{"JSON", documents(), append(quoteAll(`{"b":1, "a":1.0}`, "{broken"), misfits...)},
		{"TIME", oneOf("'10:00:00'"), misfits},
		{"MONEY", oneOf("'$5'"), misfits},
		{"", oneOf("'abc'"), misfits},
	}
}

func typesOf(d sqlkit.Dialect) []columnType {
	return map[sqlkit.Dialect]func() []columnType{sqlkit.Postgres: postgresTypes, sqlkit.MySQL: mysqlTypes, sqlkit.SQLite: sqliteTypes}[d]()
}

// showSQL returns expressions whose texts differ whenever the values of a column do.
func showSQL(d sqlkit.Dialect, c columnType, name string) string {
	switch {
	case d == sqlkit.Postgres:
		return fmt.Sprintf("'' , CASE WHEN num_nulls(%s) = 0 THEN format('%%s', %[1]s) END", name)
	case d == sqlkit.SQLite:
		return fmt.Sprintf("typeof(%s), +%[1]s", name)
	case strings.HasPrefix(c.name, "float"):
		return "'', " + name + " * 1e0"
	}
	return "'', CAST(" + name + " AS BINARY)"
}
