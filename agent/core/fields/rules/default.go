package rules

import (
	"strings"

	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
	"github.com/entente-sync/entente/proto/pact"
)

// IsDefault reports whether a row may have v only because the column of f was added to it: v is null, an empty text
// or the constant default of the pact's column. A NOT NULL column without one is filled with zero or false.
func IsDefault(f *pact.Field, v value.Value) bool {
	text, ok := literal.Format(v)
	switch {
	case v.IsNull() || ok && text == "":
		return true
	case !ok || f.Column == nil || f.Column.Default == nil && (!f.Column.NotNull || f.Type == pact.TypeText):
		return false
	}
	constant := "0"
	if f.Column.Default != nil {
		constant = *f.Column.Default
	}
	switch {
	case text == constant:
		return true
	case v.Kind() == value.KindBool:
		return constant == "1" && v.AsBool() || constant == "0" && !v.AsBool()
	case f.Type == pact.TypeNumber || f.Type == pact.TypeDecimal:
		a, isNumber := literal.ParseFixed(text)
		b, _ := literal.ParseFixed(constant)
		return isNumber && a.Equal(b)
	case f.Type == pact.TypeDateTime:
		a, _, isTime := literal.ParseTime(text)
		b, _, _ := literal.ParseTime(constant)
		return isTime && a.Equal(b)
	case f.Type == pact.TypeText: // char(n) is padded
		return strings.TrimRight(text, " ") == constant
	}
	parsed, isJSON := literal.ParseJSON(constant)
	return isJSON && (parsed.Equal(v) || literal.SameJSON(parsed, v)) || constant == "{}" && text == "[]" // the latter is an empty array
}
