// Package literal represents the values of SQL columns that no ordinary value holds exactly, such as NaN, a
// time with microseconds, or the text of a JSON document.
//
// A literal is a map with the entry "$sql.KIND", which has the value's text: {"$sql.number": "1.50"}. SQL
// connectors return an ordinary value wherever that loses nothing, and a literal otherwise. An exact field of a
// pact carries a literal unchanged. All other fields, and all other systems, see the result of [Plain].
//
// Within crdt, it may import value.
package literal

import (
	"encoding/hex"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/crdt/value"
)

// Kind says how to read the text of a literal.
type Kind string

// Kinds. They are stored in pacts' values and must not change.
const (
	Text    Kind = "text"    // invalid UTF-8, or a text in an SQLite column of another type
	Numeral Kind = "numeral" // a number in an SQLite column without a type
	Bool    Kind = "bool"    // a boolean that is stored as neither 0 nor 1: 2, t
	Number  Kind = "number"  // 1.50, -0, NaN, Infinity, or more than 64 digits
	Date    Kind = "date"    // a date or a time outside the years 1 to 9999: infinity, 0044-03-15 BC, 0000-00-00
	Instant Kind = "instant" // a point in time with more than milliseconds, in InstantLayout
	Wall    Kind = "wall"    // a time without a zone, in WallLayout; see WallTime
	JSON    Kind = "json"    // a document
	Bounds  Kind = "bounds"  // the last element of an array whose subscripts do not begin at 1: [0:2]
	Null    Kind = "null"    // a written NULL in an item, whose null parts are left out
)

const prefix = "$sql."

// New returns a literal. text may be invalid UTF-8.
func New(k Kind, text string) value.Value {
	if !utf8.ValidString(text) {
		return value.Map(map[string]value.Value{prefix + string(k): value.Bytes([]byte(text))})
	}
	return value.Map(map[string]value.Value{prefix + string(k): value.Text(text)})
}

// Split reverses [New]. The kind is "" if v is not a literal.
func Split(v value.Value) (k Kind, text string) {
	keys := v.Keys()
	if len(keys) == 0 || !strings.HasPrefix(keys[0], prefix) {
		return "", ""
	}
	content := v.At(0)
	if content.Kind() == value.KindBytes {
		return Kind(keys[0][len(prefix):]), string(content.AsBytes())
	}
	return Kind(keys[0][len(prefix):]), content.AsText()
}

// KindOf returns the kind of a literal, or "" for another value.
func KindOf(v value.Value) Kind {
	k, _ := Split(v)
	return k
}

// Plain returns the ordinary value that is nearest to v: a time in milliseconds, a number without trailing
// zeros, a parsed document, or null for MySQL's zero date. It also converts the elements of a list. A literal
// that has no such value, like NaN, is returned unchanged, as are all other values.
func Plain(v value.Value) value.Value {
	if v.Kind() == value.KindList {
		return plainList(v)
	}
	k, text := Split(v)
	plain, ok := value.Null(), false
	switch k {
	case Text, Numeral:
		plain, ok = value.Text(text), utf8.ValidString(text)
	case Bool:
		plain, ok = value.Bool(!slices.Contains([]string{"f", "false", "0", ""}, strings.ToLower(text))), true
	case Number:
		plain, ok = parseDecimal(trimZeros(text))
	case Date:
		ok = strings.HasPrefix(text, ZeroDate)
	case Instant, Wall:
		t, _, valid := TimeOf(v)
		plain, ok = value.Time(t), valid
	case JSON:
		plain, ok = ParseJSON(text)
	case Null:
		ok = true
	case Bounds:
	}
	if !ok {
		return v
	}
	return plain
}

func plainList(v value.Value) value.Value {
	if !Contains(v) {
		return v
	}
	list := make([]value.Value, 0, v.Len())
	for i := range v.Len() {
		if e := v.At(i); KindOf(e) != Bounds {
			list = append(list, Plain(e))
		}
	}
	return value.List(list...)
}

// Contains reports whether v is a literal, or a list that contains one.
func Contains(v value.Value) bool {
	if v.Kind() != value.KindList {
		return KindOf(v) != ""
	}
	for i := range v.Len() {
		if Contains(v.At(i)) {
			return true
		}
	}
	return false
}

// Format returns the text of v as PostgreSQL reads it. Lists and maps become JSON. ok is false for null, and
// for a list with a malformed document.
func Format(v value.Value) (text string, ok bool) {
	if k, text := Split(v); k != "" {
		return text, k != Null
	}
	switch v.Kind() {
	case value.KindText:
		return v.AsText(), true
	case value.KindBool, value.KindInt, value.KindDecimal, value.KindDate:
		return v.String(), true
	case value.KindTime:
		return v.AsTime().Format(InstantLayout), true
	case value.KindBytes:
		return `\x` + hex.EncodeToString(v.AsBytes()), true
	case value.KindList, value.KindMap:
		return FormatJSON(v)
	default:
		return "", false
	}
}

// ParseBytes reverses [Format] for bytes: \x and hex digits.
func ParseBytes(text string) (v value.Value, ok bool) {
	digits, ok := strings.CutPrefix(text, `\x`)
	if !ok {
		return v, false
	}
	b, err := hex.DecodeString(digits)
	return value.Bytes(b), err == nil
}
