// Package formula keeps a spreadsheet from running the text of a CSV cell as a formula (OWASP, "CSV Injection").
//
// A spreadsheet in another locale splits a line at another delimiter than the file's, and then ignores the quotes. So
// each part of a text that may become a cell is checked.
//
// It imports nothing else of connectors.
package formula

import (
	"regexp"
	"strings"
	"unicode"
)

const signs = "=+-@＝＋－＠"

// signedNumber matches a text that begins with a sign, but computes nothing.
var signedNumber = regexp.MustCompile(`^'*[+-][\d.,]*\d$`)

// Escape puts an apostrophe before each character that could begin a formula. delimiter is that of the file.
// An apostrophe that is already there gets another, so that [Unescape] returns the same text.
func Escape(text, delimiter string) string {
	return rewrite(text, delimiter, func(lead string) string { return lead + "'" })
}

// Unescape removes the apostrophes that [Escape] adds.
func Unescape(cell, delimiter string) string {
	if !strings.Contains(cell, "'") {
		return cell
	}
	return rewrite(cell, delimiter, func(lead string) string {
		if i := strings.LastIndexByte(lead, '\''); i >= 0 {
			return lead[:i] + lead[i+1:]
		}
		return lead
	})
}

// rewrite replaces the lead of each formula: the spaces, quotes and apostrophes between the start of a part and its sign.
// At the start of the text, a tab or a line break counts as a sign too.
func rewrite(text, delimiter string, replace func(lead string) string) string {
	if signedNumber.MatchString(text) {
		return text
	}
	separators := ";\t\r\n"
	if delimiter != "," {
		separators += ","
	}
	var out strings.Builder
	copied, start := 0, 0 // start is -1 once a part has begun with other text
	for at, r := range text {
		if start >= 0 && strings.ContainsRune(signs, r) || start == 0 && strings.ContainsRune("\t\r\n", r) {
			out.WriteString(text[copied:start] + replace(text[start:at]))
			copied = at
		}
		if strings.ContainsRune(separators, r) {
			start = at + 1
		} else if r != '"' && r != '\'' && !unicode.IsSpace(r) {
			start = -1
		}
	}
	if out.Len() == 0 {
		return text[copied:]
	}
	return out.String() + text[copied:]
}
