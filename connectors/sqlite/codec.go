package sqlite

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// Any column of SQLite can hold an integer, a float, a text or a blob, so the text of a value also has to say
// which it is. A blob is \x and hex digits. A text has textMark before it if it could be mistaken for something else.
// That is rare, because a column with an affinity stores either all numbers as texts or all numerals as numbers:
// https://sqlite.org/datatype3.html#type_affinity.
const textMark = `\t`

// affinity is how a column converts what is written to it.
type affinity uint8

const (
	noAffinity affinity = iota
	textAffinity
	numericAffinity // also that of integers
	realAffinity
)

// affinityOf returns the affinity of a declared type in upper case.
func affinityOf(declared string) affinity {
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(declared, word) })
	}
	switch {
	case has("INT"):
		return numericAffinity
	case has("CHAR", "CLOB", "TEXT"):
		return textAffinity
	case has("BLOB"), declared == "ANY": // as in a strict table; otherwise ANY converts numerals, which does no harm
		return noAffinity
	case has("REAL", "FLOA", "DOUB"): //nolint:misspell // substrings of type names
		return realAffinity
	}
	return numericAffinity
}

var (
	// numeral matches the texts that the driver returns for a number.
	numeral = regexp.MustCompile(`^([-+]Inf|-?(0|[1-9]\d*)(\.\d+)?(e[-+]\d+)?)$`)
	// numeralCharacters is the pattern of selectText.
	numeralCharacters = regexp.MustCompile(`^[-+.0-9eInf]+$`)
)

// codec is the sqlkit.Codec of every column.
type codec struct {
	sqlkit.Codec // for the values of the declared type
	kind         sqlkit.Kind
	affinity     affinity
	name         string
}

// selectText returns the expression that yields the text of a column. It also hides the declared type from
// the driver, which would parse dates.
func (c *codec) selectText(quoted string) string {
	ambiguous, float := `%[1]s GLOB '\*'`, ""
	if c.affinity == noAffinity {
		ambiguous += ` OR %[1]s <> '' AND %[1]s NOT GLOB '*[^-+.0-9eInf]*'`
		float = ` WHEN 'real' THEN iif(%[1]s = CAST(%[1]s AS INTEGER), CAST(%[1]s AS INTEGER) || '.0', %[1]s)`
	}
	return fmt.Sprintf(`CASE typeof(%[1]s) WHEN 'blob' THEN '\x' || lower(hex(%[1]s)) WHEN 'text' THEN iif(`+ambiguous+`, '`+textMark+`' || %[1]s, %[1]s)`+
		float+` ELSE %[1]s END`, quoted)
}

// Decode returns a literal for a value that does not have the declared type, unless it is a blob.
func (c *codec) Decode(raw []byte) value.Value {
	if raw == nil {
		return value.Null()
	}
	if blob, ok := literal.ParseBytes(string(raw)); ok {
		return blob
	}
	text, marked := strings.CutPrefix(string(raw), textMark)
	switch {
	case (c.affinity == noAffinity || c.kind == sqlkit.Other) && !marked && numeral.MatchString(text):
		return literal.New(literal.Numeral, text)
	case c.kind == sqlkit.Bytes:
		return literal.New(literal.Text, text)
	case c.kind == sqlkit.Bool && text != "0" && text != "1":
		return literal.New(literal.Bool, text)
	case c.kind == sqlkit.Int:
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return value.Int(n)
		}
		return literal.New(literal.Text, text)
	case c.kind == sqlkit.Decimal && c.affinity != textAffinity && numeral.MatchString(text) && strings.ContainsAny(text, "eI"):
		f, _ := strconv.ParseFloat(text, 64)
		return literal.Float(f, 64)
	}
	return c.Codec.Decode(append([]byte{}, text...))
}

func (c *codec) Encode(v value.Value) ([]byte, error) {
	switch k, text := literal.Split(v); {
	case v.Kind() == value.KindBytes:
		return sqlkit.Bytes.Encode(v)
	case k == literal.Numeral:
		return []byte(text), nil
	case k == literal.Text, k == literal.Bool, k == literal.Date:
		return []byte(textMark + text), nil
	}
	raw, err := c.Codec.Encode(v)
	isNumber := v.Kind() == value.KindInt || v.Kind() == value.KindDecimal
	if strings.HasPrefix(string(raw), `\`) || c.affinity == noAffinity && !isNumber && numeralCharacters.Match(raw) {
		return append([]byte(textMark), raw...), err
	}
	return raw, err
}

// param converts the text of a value to a parameter. Unless the text has textMark, it must be one of the
// declared type. Numbers are converted here, because SQLite's own conversion may be off in the last bit.
func (c *codec) param(text string) (any, error) {
	if blob, ok := literal.ParseBytes(text); ok {
		return append([]byte{}, blob.AsBytes()...), nil
	}
	text, marked := strings.CutPrefix(text, textMark)
	if !marked {
		if b, err := strconv.ParseBool(text); err == nil && c.kind == sqlkit.Bool {
			return b, nil
		}
		if err := c.check(text); err != nil {
			return nil, err
		}
	}
	isInfinite := c.kind == sqlkit.Decimal && strings.TrimPrefix(text, "-") == "Infinity"
	if c.affinity == textAffinity || c.affinity == noAffinity && marked || !numeral.MatchString(text) && !isInfinite {
		return text, nil
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n, nil
	}
	if f, err := strconv.ParseFloat(text, 64); err == nil {
		return f, nil
	}
	return text, nil
}

// check rejects the texts that SQLite would silently round or store with another type.
func (c *codec) check(text string) error {
	_, err := strconv.ParseInt(text, 10, 64)
	isInteger, valid := err == nil, true
	switch c.kind {
	case sqlkit.Int, sqlkit.Bool:
		valid = isInteger
	case sqlkit.Bytes:
		valid = numeral.MatchString(text)
	case sqlkit.Date, sqlkit.Timestamp:
		_, _, valid = literal.ParseTime(text)
	case sqlkit.Decimal:
		v, ok := literal.ParseFixed(text)
		if ok && c.affinity != textAffinity && (c.affinity == realAffinity || !isInteger) && !fitsFloat(v) {
			return sqlkit.Problem(connectors.ClassInvalid, c.name, "the column would round the number; give it the type DECIMAL_TEXT")
		}
		valid = ok
	default:
	}
	if !valid {
		return sqlkit.Problem(connectors.ClassInvalid, c.name, sqlkit.MessageBadValue)
	}
	return nil
}

// fitsFloat reports whether a number is read back unchanged after it was stored as a float.
func fitsFloat(number value.Value) bool {
	text, _ := literal.Format(number)
	f, err := strconv.ParseFloat(text, 64)
	return err == nil && (math.IsNaN(f) || literal.Float(f, 64).Equal(number))
}
