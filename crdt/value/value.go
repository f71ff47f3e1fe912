// Package value defines the dynamically typed values that are synced between systems, and their
// canonical encoding. Equal values have equal encodings, so they can be compared and hashed without
// knowing their type.
//
// It imports nothing else of crdt.
package value

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// Kind is the type of a Value.
type Kind uint8

// Kinds. The numbers are part of the canonical encoding and must not change.
const (
	KindNull    Kind = 0 // an empty field
	KindBool    Kind = 1
	KindInt     Kind = 2 // 64 bits, signed
	KindDecimal Kind = 3 // exact; see ParseDecimal
	KindText    Kind = 4 // valid UTF-8
	KindBytes   Kind = 5
	KindTime    Kind = 6 // Unix milliseconds, UTC
	KindDate    Kind = 7 // days since 1970-01-01, no zone
	KindList    Kind = 8
	KindMap     Kind = 9 // text keys, sorted, unique
	// KindLarge stands for a value that is too large for an op; see [Value.Abbreviated].
	KindLarge Kind = 10
)

func (k Kind) String() string {
	names := [...]string{"null", "bool", "int", "decimal", "text", "bytes", "time", "date", "list", "map", "large value"}
	if int(k) < len(names) {
		return names[k]
	}
	return "kind(" + strconv.Itoa(int(k)) + ")"
}

// Value is an immutable value. The zero Value is null. Slices that its methods return must not be
// modified.
type Value struct {
	_     [0]func() // == would compare addresses; use Equal
	kind  Kind
	num   int64     // bool, int, time, date; the size of a large value
	text  string    // text, decimal, bytes; the hash of a large value
	parts *elements // list, map; nil if it is empty. A pointer halves the size of all other values.
}

// elements is the content of a list or a map.
type elements struct {
	list []Value
	keys []string // of a map
}

func collection(kind Kind, list []Value, keys []string) Value {
	if len(list) == 0 {
		return Value{kind: kind}
	}
	return Value{kind: kind, parts: &elements{list, keys}}
}

func (v Value) list() []Value {
	if v.parts == nil {
		return nil
	}
	return v.parts.list
}

// Null returns the value of an empty field.
func Null() Value { return Value{} }

// Bool returns a boolean.
func Bool(b bool) Value {
	v := Value{kind: KindBool}
	if b {
		v.num = 1
	}
	return v
}

// Int returns an integer.
func Int(n int64) Value { return Value{kind: KindInt, num: n} }

// Text returns s as text. Invalid UTF-8 is replaced by U+FFFD.
func Text(s string) Value {
	if !utf8.ValidString(s) {
		s = strings.ToValidUTF8(s, "\uFFFD")
	}
	return Value{kind: KindText, text: s}
}

// Bytes returns a copy of b.
func Bytes(b []byte) Value { return Value{kind: KindBytes, text: string(b)} }

// Time returns t at millisecond precision, UTC.
func Time(t time.Time) Value { return Value{kind: KindTime, num: t.UnixMilli()} }

// Millis returns the time with the given Unix milliseconds.
func Millis(ms int64) Value { return Value{kind: KindTime, num: ms} }

// Date returns the calendar date of t in t's own zone.
func Date(t time.Time) Value {
	y, m, d := t.Date()
	days := time.Date(y, m, d, 0, 0, 0, 0, time.UTC).Unix() / 86400
	return Value{kind: KindDate, num: days}
}

// List returns a list of vs.
func List(vs ...Value) Value { return collection(KindList, slices.Clone(vs), nil) }

// Map returns a map with the given entries. Invalid UTF-8 in keys is replaced as in Text; if that
// makes two keys equal, the entry with the lesser original key is kept.
func Map(m map[string]Value) Value {
	names := make([]string, 0, len(m))
	clean := true
	for k := range m {
		names = append(names, k)
		clean = clean && utf8.ValidString(k)
	}
	slices.Sort(names)
	if !clean {
		return cleanMap(m, names)
	}
	v := collection(KindMap, make([]Value, len(names)), names)
	for i, k := range names {
		v.list()[i] = m[k]
	}
	return v
}

func cleanMap(m map[string]Value, names []string) Value {
	cleaned := make(map[string]Value, len(names))
	for _, k := range names {
		name := Text(k).text
		if _, taken := cleaned[name]; !taken {
			cleaned[name] = m[k]
		}
	}
	return Map(cleaned)
}

// Kind returns the type of v.
func (v Value) Kind() Kind { return v.kind }

// IsNull reports whether v is the value of an empty field.
func (v Value) IsNull() bool { return v.kind == KindNull }

// AsBool returns the boolean, or false for another kind.
func (v Value) AsBool() bool { return v.kind == KindBool && v.num == 1 }

// AsInt returns the integer, or 0 for another kind.
func (v Value) AsInt() int64 {
	if v.kind != KindInt {
		return 0
	}
	return v.num
}

// AsText returns the text, or "" for another kind.
func (v Value) AsText() string {
	if v.kind != KindText {
		return ""
	}
	return v.text
}

// AsDecimal returns the decimal's canonical text, or "" for another kind.
func (v Value) AsDecimal() string {
	if v.kind != KindDecimal {
		return ""
	}
	return v.text
}

// AsBytes returns a copy of the bytes, or nil for another kind.
func (v Value) AsBytes() []byte {
	if v.kind != KindBytes {
		return nil
	}
	return []byte(v.text)
}

// AsTime returns the time in UTC, or the zero time for another kind. For a date it returns
// midnight.
func (v Value) AsTime() time.Time {
	switch v.kind {
	case KindTime:
		return time.UnixMilli(v.num).UTC()
	case KindDate:
		return time.Unix(v.num*86400, 0).UTC()
	}
	return time.Time{}
}

// Len returns the number of elements of a list or map, or 0 for another kind.
func (v Value) Len() int { return len(v.list()) }

// At returns element i of a list; it panics outside 0..Len-1.
func (v Value) At(i int) Value { return v.list()[i] }

// Keys returns the sorted keys of a map. The result must not be modified.
func (v Value) Keys() []string {
	if v.parts == nil {
		return nil
	}
	return v.parts.keys
}

// Get returns the entry of a map under key, and whether there is one.
func (v Value) Get(key string) (Value, bool) {
	if i, ok := slices.BinarySearch(v.Keys(), key); ok && v.kind == KindMap {
		return v.list()[i], true
	}
	return Value{}, false
}

// Equal reports whether v and w have the same canonical encoding.
func (v Value) Equal(w Value) bool {
	return v.kind == w.kind && v.num == w.num && v.text == w.text &&
		slices.Equal(v.Keys(), w.Keys()) && slices.EqualFunc(v.list(), w.list(), Value.Equal)
}

// String formats numbers as in JSON, times and dates as in RFC 3339, and the rest only for display. Field values must not be logged.
func (v Value) String() string {
	switch v.kind {
	case KindNull:
		return "null"
	case KindBool:
		return strconv.FormatBool(v.num == 1)
	case KindInt:
		return strconv.FormatInt(v.num, 10)
	case KindDecimal:
		return v.text
	case KindText:
		return strconv.Quote(v.text)
	case KindBytes:
		return "bytes(" + strconv.Itoa(len(v.text)) + ")"
	case KindLarge:
		return fmt.Sprintf("large value (%d bytes, SHA-256 %x...)", v.num, v.text[:4])
	case KindTime:
		return v.AsTime().Format(time.RFC3339Nano)
	case KindDate:
		return v.AsTime().Format(time.DateOnly)
	}
	parts := make([]string, len(v.list()))
	for i, e := range v.list() {
		parts[i] = e.String()
		if v.kind == KindMap {
			parts[i] = v.Keys()[i] + ": " + parts[i]
		}
	}
	if v.kind == KindMap {
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return "[" + strings.Join(parts, ", ") + "]"
}

// ParseDecimal parses an exact decimal of at most 64 digits, such as "-12.50", into its canonical
// form ("-12.5"), which has no exponent, no leading or trailing zeros, and no "-0".
func ParseDecimal(s string) (Value, bool) {
	body, sign := s, ""
	if strings.HasPrefix(body, "-") {
		body, sign = body[1:], "-"
	}
	whole, frac, dotted := strings.Cut(body, ".")
	if whole == "" || dotted && frac == "" || len(whole)+len(frac) > 64 || !isDigits(whole) || !isDigits(frac) {
		return Value{}, false
	}
	whole = strings.TrimLeft(whole, "0")
	frac = strings.TrimRight(frac, "0")
	if whole == "" {
		whole = "0"
	}
	text := whole
	if frac != "" {
		text += "." + frac
	}
	if text == "0" {
		sign = ""
	}
	return Value{kind: KindDecimal, text: sign + text}, true
}

// Float returns the decimal nearest to f, or false for NaN and infinities.
func Float(f float64) (Value, bool) {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return Value{}, false
	}
	return ParseDecimal(strconv.FormatFloat(f, 'f', -1, 64))
}

func isDigits(s string) bool { return strings.Trim(s, "0123456789") == "" }
