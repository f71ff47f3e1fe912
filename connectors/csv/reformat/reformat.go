// Package reformat recognizes what a spreadsheet does to the cells of a CSV file that it opens and saves.
//
// A spreadsheet converts each cell that looks like a number, a date or a truth value, and saves it as it is
// displayed in the user's locale. [Explains] tells the result from an edit. [ParseNumber] and [ParseMoment]
// read it. The package is pure.
//
// It imports nothing else of connectors.
package reformat

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

var (
	// formulaError matches what Excel, LibreOffice and Google Sheets show for a formula that fails.
	formulaError = regexp.MustCompile(`^(#[\p{Lu}/0¡¿]+[?!]|#N/?[AV]|(Err|Fehler) ?:\d{3})$`)
	sum          = regexp.MustCompile(`^[+-]\d{1,15}( ?[+-] ?\d{1,15})+$`)
	term         = regexp.MustCompile(`[+-]\d+`)
	zeroOrPlus   = regexp.MustCompile(`^[0+]\d+$`)
	lineEndings  = strings.NewReplacer("\r\n", "\n", "\r", "\n")
)

// Explains reports whether a spreadsheet may turn the text before into after. lacks reports whether the encoding of the
// saved file may lack a character.
func Explains(before, after string, lacks func(rune) bool) bool {
	if before == after || lineEndings.Replace(before) == lineEndings.Replace(after) {
		return true
	}
	if strings.TrimSpace(before) == "" || strings.TrimSpace(after) == "" {
		return false
	}
	if quoted, ok := strings.CutPrefix(before, `="`); ok && strings.TrimSuffix(quoted, `"`) == after {
		return true // exports write ="007" to keep the zeros
	}
	if isEvaluated(before, after) || !isASCII(before) && garbled(lineEndings.Replace(before), lacks).MatchString(lineEndings.Replace(after)) {
		return true
	}
	if a, ok := ParseBool(before); ok {
		if b, ok := ParseBool(after); ok && a == b && after == strings.ToUpper(after) {
			return true
		}
	}
	return showsNumber(before, after) || showsMoment(before, after)
}

// isEvaluated reports whether after is the result of taking before for a formula, as with +49-30-1234.
func isEvaluated(before, after string) bool {
	if strings.ContainsAny(before[:1], "=+-@") && formulaError.MatchString(after) {
		return true
	}
	if !sum.MatchString(before) {
		return false
	}
	var total int64
	for _, text := range term.FindAllString(strings.ReplaceAll(before, " ", ""), -1) {
		n, _ := strconv.ParseInt(text, 10, 64) // the pattern limits it
		total += n
	}
	return after == strconv.FormatInt(total, 10)
}

var (
	trueWords  = strings.Fields("TRUE WAHR VRAI VERDADERO VERDADEIRO VERO WAAR PRAWDA PRAVDA SANT SAND ИСТИНА")
	falseWords = strings.Fields("FALSE FALSCH FAUX FALSO ONWAAR FAŁSZ NEPRAVDA FALSKT FALSK ЛОЖЬ")
)

// ParseBool reads a truth value in the words of a spreadsheet's locale, in any case.
func ParseBool(text string) (truth, ok bool) {
	text = strings.ToUpper(strings.TrimSpace(text))
	truth = slices.Contains(trueWords, text)
	return truth, truth || slices.Contains(falseWords, text)
}

// HasZeroOrPlus reports whether text is digits with a leading zero or plus sign, which a spreadsheet keeps
// only in a cell that is formatted as text.
func HasZeroOrPlus(text string) bool { return zeroOrPlus.MatchString(text) }

// Fingerprint returns a text that most reformatting leaves unchanged, to narrow a search. Different values
// may have the same one. It is unreliable for a text that [IsIrregular].
func Fingerprint(text string) string {
	for _, comma := range []bool{false, true} {
		if n, ok := ParseNumber(text, comma); ok {
			return "#" + n.round(scientificDigits).digits
		}
	}
	if m, ok := ParseMoment(text); ok && len(m.parts) == 3 {
		parts := []int{m.parts[0] % 100, m.parts[1] % 100, m.parts[2] % 100}
		slices.Sort(parts)
		return fmt.Sprint(parts, m.hour, m.minute)
	}
	if truth, ok := ParseBool(text); ok {
		return strconv.FormatBool(truth)
	}
	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf || r == '?' || r == '\r' {
			return -1
		}
		return r
	}, text)
}

// IsIrregular reports whether a spreadsheet may change the [Fingerprint] of text.
func IsIrregular(text string) bool {
	_, isMoment := ParseMoment(text)
	return isMoment || !isASCII(text) || strings.IndexAny(text, "=+-@") == 0
}
