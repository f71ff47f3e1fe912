package literal

import (
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/crdt/value"
)

// digitsMax is the most digits that a number of PostgreSQL has, plus a sign and a point.
const digitsMax = 131072 + 16383 + 2

var fixedPoint = regexp.MustCompile(`^-?\d+(\.\d+)?$`)

// IsFinite reports whether text is a number with neither an exponent nor a plus sign.
func IsFinite(text string) bool { return len(text) <= digitsMax && fixedPoint.MatchString(text) }

// ParseNumber returns a decimal if that prints as text, and otherwise a literal. ok is false unless text
// is finite, NaN, Infinity or -Infinity.
func ParseNumber(text string) (v value.Value, ok bool) {
	if v, ok := value.ParseDecimal(text); ok && v.AsDecimal() == text {
		return v, true
	}
	return New(Number, text), IsFinite(text) || text == "NaN" || text == "Infinity" || text == "-Infinity"
}

// ParseFixed is [ParseNumber] for a column with a fixed scale, in which trailing zeros mean nothing.
func ParseFixed(text string) (v value.Value, ok bool) {
	text = trimZeros(text)
	if v, ok := value.ParseDecimal(text); ok {
		return v, true
	}
	return ParseNumber(text)
}

// Float returns the shortest number that stands for f as a float of 32 or 64 bits.
func Float(f float64, bits int) value.Value {
	text := strconv.FormatFloat(f, 'f', -1, bits)
	if math.IsInf(f, 0) {
		text = strings.TrimPrefix(text, "+") + "inity"
	}
	v, _ := ParseNumber(text)
	return v
}

// Round rounds a number to at most the given places, half away from zero as SQL does. It returns other
// values unchanged.
func Round(v value.Value, places int) value.Value {
	text, ok := finiteText(v)
	if !ok {
		return v
	}
	if _, fraction, _ := strings.Cut(text, "."); len(fraction) > places {
		exact, _ := new(big.Rat).SetString(text) // finiteText has validated it
		text = exact.FloatString(places)
	}
	v, _ = ParseFixed(text)
	return v
}

// RoundToFloat returns the float of 32 or 64 bits that is nearest to a number. It returns other values
// unchanged, and also the numbers that would become zero or infinite.
func RoundToFloat(v value.Value, bits int) value.Value {
	text, ok := finiteText(v)
	if f, err := strconv.ParseFloat(text, bits); ok && err == nil && f != 0 {
		return Float(f, bits)
	}
	return v
}

func finiteText(v value.Value) (string, bool) {
	if v.Kind() == value.KindDecimal || v.Kind() == value.KindInt {
		return v.String(), true
	}
	k, text := Split(v)
	return text, k == Number && IsFinite(text)
}

// trimZeros removes the zeros that end a fraction, and then a point that ends the number.
func trimZeros(text string) string {
	if !strings.Contains(text, ".") || !IsFinite(text) {
		return text
	}
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}
