package literal

import (
	"encoding/json"
	"math/big"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/crdt/value"
)

// maxJSONDepth leaves room below value.DepthMax for the structures that hold a
// field's value.
const maxJSONDepth = value.DepthMax - 4

// ParseJSON converts a JSON document. It reports false if the document is malformed or nested
// too deeply, or has a number that no value can hold exactly.
func ParseJSON(text string) (value.Value, bool) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	var doc any
	if d.Decode(&doc) != nil || strings.TrimSpace(text[d.InputOffset():]) != "" {
		return value.Null(), false
	}
	return fromJSON(doc, 0)
}

func fromJSON(doc any, depth int) (v value.Value, ok bool) {
	if depth > maxJSONDepth {
		return v, false
	}
	switch doc := doc.(type) {
	case bool:
		return value.Bool(doc), true
	case string:
		return value.Text(doc), true
	case json.Number:
		v, ok = parseDecimal(string(doc))
		if n, err := strconv.ParseInt(v.AsDecimal(), 10, 64); err == nil {
			return value.Int(n), true
		}
		return v, ok
	case []any:
		list := make([]value.Value, len(doc))
		for i, e := range doc {
			if list[i], ok = fromJSON(e, depth+1); !ok {
				return v, false
			}
		}
		return value.List(list...), true
	case map[string]any:
		entries := make(map[string]value.Value, len(doc))
		for k, e := range doc {
			if entries[k], ok = fromJSON(e, depth+1); !ok {
				return v, false
			}
		}
		return value.Map(entries), true
	}
	return value.Null(), true
}

// FormatJSON returns v as a JSON document. Times and dates become RFC 3339 strings, and bytes and the
// literals that JSON lacks become strings as in [Format]. ok is false for a list with a malformed document.
func FormatJSON(v value.Value) (text string, ok bool) {
	if k, text := Split(v); k == JSON {
		return text, true
	}
	b, err := json.Marshal(toJSON(v))
	return string(b), err == nil
}

// SameJSON reports whether one of two values is a JSON literal, and the other is the same document apart
// from white space, the order of keys and the spelling of numbers and strings.
func SameJSON(a, b value.Value) bool {
	if KindOf(a) != JSON && KindOf(b) != JSON {
		return false
	}
	first, _ := FormatJSON(a)
	second, _ := FormatJSON(b)
	x, xOK := ParseJSON(first)
	y, yOK := ParseJSON(second)
	return xOK && yOK && x.Equal(y)
}

// toJSON returns v in a form that encoding/json marshals.
func toJSON(v value.Value) any {
	switch k, text := Split(v); {
	case k == JSON, k == Number && IsFinite(text):
		return json.RawMessage(text)
	case k != "":
		return text
	}
	switch v.Kind() {
	case value.KindBool:
		return v.AsBool()
	case value.KindInt:
		return v.AsInt()
	case value.KindDecimal:
		return json.Number(v.AsDecimal())
	case value.KindText:
		return v.AsText()
	case value.KindBytes:
		text, _ := Format(v)
		return text
	case value.KindTime, value.KindDate:
		return v.String()
	case value.KindList:
		list := make([]any, 0, v.Len())
		for i := range v.Len() {
			if KindOf(v.At(i)) != Bounds {
				list = append(list, toJSON(v.At(i)))
			}
		}
		return list
	case value.KindMap:
		entries := make(map[string]any, v.Len())
		for _, k := range v.Keys() {
			e, _ := v.Get(k)
			entries[k] = toJSON(e)
		}
		return entries
	default:
		return nil
	}
}

// parseDecimal is value.ParseDecimal for numbers that may have an exponent.
func parseDecimal(text string) (value.Value, bool) {
	if _, exponent, ok := strings.Cut(strings.ToLower(text), "e"); ok {
		// The bound keeps a huge exponent from allocating a huge number.
		if _, err := strconv.ParseInt(exponent, 10, 8); err != nil {
			return value.Null(), false
		}
		r, ok := new(big.Rat).SetString(text)
		if !ok {
			return value.Null(), false
		}
		digits, _ := r.FloatPrec()
		text = r.FloatString(digits)
	}
	return value.ParseDecimal(text)
}
