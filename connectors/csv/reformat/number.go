package reformat

import (
	"regexp"
	"strings"
	"unicode"
)

const (
	storedDigits     = 15 // what a spreadsheet keeps of a number
	displayedDigits  = 10 // what Excel shows of a fraction in the format General
	scientificDigits = 6  // what it shows of a whole number with 12 digits or more
)

// Number is an exact decimal number.
type Number struct {
	// Unit is a currency symbol, a percent sign, or "".
	Unit string

	negative bool
	digits   string // without leading and trailing zeros
	exponent int    // the value is 0.digits times 10 to this power
	mantissa int    // the number of digits before the E of the scientific notation, or 0
}

// numberSyntax returns the pattern of a number. Groups of two digits are Indian.
func numberSyntax(point, group string) *regexp.Regexp {
	group = `[` + group + ` '’\x{a0}\x{202f}]`
	return regexp.MustCompile(`^(\d*|[1-9]\d{0,2}(?:` + group + `\d{3})+|[1-9]\d?(?:,\d\d)+` + group + `\d{3})(?:` + point + `(\d*))?(?:[eE]([+-]?\d{1,3}))?$`)
}

var (
	withPoint, withComma = numberSyntax(`\.`, ","), numberSyntax(",", ".")
	shortened            = regexp.MustCompile(`^-?[1-9]([.,]\d{1,5})?E\+(1[1-9]|[2-9]\d)$`)
)

// ParseNumber reads a number with a decimal point or, if comma is set, a decimal comma. It may have
// thousands separators, an exponent, a unit, and parentheses for a negative value.
func ParseNumber(text string, comma bool) (n Number, ok bool) {
	text = strings.ReplaceAll(strings.TrimSpace(text), "\u2212", "-") // the typographic minus sign
	if inner, open := strings.CutPrefix(text, "("); open && strings.HasSuffix(inner, ")") {
		text = "-" + strings.TrimSuffix(inner, ")")
	}
	trimUnit := func(text string) string {
		return strings.TrimFunc(text, func(r rune) bool {
			if r == '%' || unicode.Is(unicode.Sc, r) {
				n.Unit = string(r)
				return true
			}
			return unicode.IsSpace(r)
		})
	}
	if text, n.negative = strings.CutPrefix(trimUnit(text), "-"); !n.negative {
		text = strings.TrimPrefix(text, "+")
	}
	syntax := withPoint
	if comma {
		syntax = withComma
	}
	m := syntax.FindStringSubmatch(trimUnit(text))
	if m == nil || m[1]+m[2] == "" {
		return Number{}, false
	}
	whole := strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, m[1])
	significant := strings.TrimLeft(whole+m[2], "0")
	if significant == "" {
		return Number{Unit: n.Unit}, true
	}
	n.digits, n.exponent = strings.TrimRight(significant, "0"), len(significant)-len(m[2])
	if m[3] != "" {
		n.exponent, n.mantissa = n.exponent+atoi(m[3]), len(significant)
	}
	return n, true
}

// String returns the number with a decimal point, and without a unit or an exponent.
func (n Number) String() string {
	sign := ""
	if n.negative {
		sign = "-"
	}
	switch {
	case n.digits == "":
		return "0"
	case n.exponent <= 0:
		return sign + "0." + strings.Repeat("0", -n.exponent) + n.digits
	case n.exponent >= len(n.digits):
		return sign + n.digits + strings.Repeat("0", n.exponent-len(n.digits))
	}
	return sign + n.digits[:n.exponent] + "." + n.digits[n.exponent:]
}

func (n Number) equal(m Number) bool {
	return n.negative == m.negative && n.digits == m.digits && n.exponent == m.exponent
}

func (n Number) truncate(digits int) Number {
	n.digits = strings.TrimRight(n.digits[:min(digits, len(n.digits))], "0")
	return n
}

func (n Number) round(digits int) Number {
	if len(n.digits) <= digits || n.digits[digits] < '5' {
		return n.truncate(digits)
	}
	kept := []byte(strings.TrimRight(n.digits[:digits], "9"))
	if len(kept) == 0 {
		n.digits, n.exponent = "1", n.exponent+1
		return n
	}
	kept[len(kept)-1]++
	n.digits = string(kept)
	return n
}

// Shows reports whether n is original, or what a spreadsheet keeps or displays of it.
func (n Number) Shows(original Number) bool {
	if n.mantissa > 0 {
		return n.equal(original.round(n.mantissa))
	}
	if n.equal(original) || n.equal(original.round(storedDigits)) || n.equal(original.truncate(storedDigits)) {
		return true
	}
	leadingZeros := max(0, 1-original.exponent)
	for digits := max(displayedDigits-leadingZeros, original.exponent, 1); digits < storedDigits; digits++ {
		if n.equal(original.round(digits)) {
			return true
		}
	}
	return false
}

// IsShortened reports whether text is a long number as Excel displays it, such as 4.00638E+12.
func IsShortened(text string) bool {
	return strings.Contains(text, "E+") && shortened.MatchString(strings.TrimSpace(text))
}

// showsNumber does not know the locale of either text, and tries both.
func showsNumber(before, after string) bool {
	for _, commas := range [][2]bool{{false, false}, {false, true}, {true, true}, {true, false}} {
		a, isNumber := ParseNumber(before, commas[0])
		b, stillIs := ParseNumber(after, commas[1])
		if isNumber && stillIs && a.Unit == b.Unit && b.Shows(a) {
			return true
		}
	}
	return false
}
