// Package scan provides the character classes and string helpers that the markup parsers
// and writers share.
//
// It imports nothing else of connectors.
package scan

import (
	"html"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/yuin/goldmark/util"
)

// Clean returns a text that every format can carry: valid UTF-8 with LF line endings,
// and without tabs, control characters or the joiners that neutralize mentions.
func Clean(s string) string {
	if !utf8.ValidString(s) {
		s = strings.ToValidUTF8(s, "\uFFFD")
	}
	if strings.IndexFunc(s, isUnsupported) < 0 {
		return s
	}
	s = strings.ReplaceAll(s, "\r\n", "\n")
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\r' || r == '\u2028' || r == '\u2029' || r == '\u0085':
			return '\n'
		case r == '\t':
			return ' '
		case isUnsupported(r):
			return -1
		}
		return r
	}, s)
}

func isUnsupported(r rune) bool {
	return r < ' ' && r != '\n' || r >= 0x7f && r < 0xa0 || r == '\u2028' || r == '\u2029' || r == Joiner || r == '\ufeff'
}

// Joiner is a zero-width character that keeps a system from interpreting the characters around it;
// see package inert.
const Joiner = '\u2060'

// JoinerText is Joiner as a string.
const JoinerText = string(Joiner)

// Indent prefixes the first line with first and the others with rest. Empty lines get
// no trailing spaces.
func Indent(text, first, rest string) string {
	var b strings.Builder
	b.Grow(len(first) + len(text) + len(rest)*strings.Count(text, "\n"))
	for before, more := first, true; more; before = rest {
		var line string
		if line, text, more = strings.Cut(text, "\n"); line == "" {
			before = strings.TrimRight(before, " ")
		}
		b.WriteString(before)
		b.WriteString(line)
		if more {
			b.WriteByte('\n')
		}
	}
	return b.String()
}

// Indentation returns the number of leading spaces and tabs.
func Indentation(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }

// Neighbors returns the characters around text[from:to]. The ends of text count as edge.
func Neighbors(text string, from, to int, edge rune) (before, after rune) {
	before, after = edge, edge
	if from > 0 {
		before, _ = utf8.DecodeLastRuneInString(text[:from])
	}
	if to < len(text) {
		after, _ = utf8.DecodeRuneInString(text[to:])
	}
	return before, after
}

// IsWordRune reports whether c is a letter or a digit.
func IsWordRune(c rune) bool { return unicode.IsLetter(c) || unicode.IsDigit(c) }

// SeparatesWords is the negation of IsWordRune.
func SeparatesWords(c rune) bool { return !IsWordRune(c) }

// LastRune returns the last character of s, or a space at the start of a line.
func LastRune(s string) rune {
	c, size := utf8.DecodeLastRuneInString(s)
	if size == 0 || c == '\n' {
		return ' '
	}
	return c
}

// Tokens splits a text into words and single punctuation characters.
func Tokens(s string) []string {
	var out []string
	for s != "" {
		end := strings.IndexFunc(s, SeparatesWords)
		if end < 0 {
			end = len(s)
		}
		if end == 0 {
			_, end = utf8.DecodeRuneInString(s)
		}
		out, s = append(out, s[:end]), s[end:]
	}
	return out
}

// Set returns the set of the space-separated names.
func Set(names string) map[string]bool {
	set := map[string]bool{}
	for name := range strings.FieldsSeq(names) {
		set[name] = true
	}
	return set
}

// EndsAlphanumeric reports whether s ends with an ASCII letter or digit.
func EndsAlphanumeric(s string) bool { return s != "" && util.IsAlphaNumeric(s[len(s)-1]) }

// IsUpper reports whether c is an uppercase ASCII letter.
func IsUpper(c byte) bool { return c >= 'A' && c <= 'Z' }

// PrefixLen returns the number of leading bytes of s that match.
func PrefixLen(s string, match func(byte) bool) int {
	n := 0
	for n < len(s) && match(s[n]) {
		n++
	}
	return n
}

// CharacterReference decodes the character reference at the start of s. It returns a size
// of 0 if there is none.
func CharacterReference(s string) (decoded string, size int) {
	const longest = 40
	if s == "" || s[0] != '&' {
		return "", 0
	}
	end := 1 + PrefixLen(s[1:min(len(s), longest)], func(c byte) bool { return util.IsAlphaNumeric(c) || c == '#' })
	if end == len(s) || s[end] != ';' {
		return "", 0
	}
	name := s[1:end]
	if entity, ok := util.LookUpHTML5EntityByName(name); ok {
		return string(entity.Characters), end + 1
	}
	if n := len(name); n > 1 && name[0] == '#' &&
		(n <= 8 && PrefixLen(name[1:], util.IsNumeric) == n-1 || n > 2 && n <= 8 && name[1]|0x20 == 'x' && PrefixLen(name[2:], util.IsHexDecimal) == n-2) {
		return html.UnescapeString(s[:end+1]), end + 1
	}
	return "", 0
}

// IsCharacterReference reports whether s starts with a character reference such as &amp;.
func IsCharacterReference(s string) bool {
	_, size := CharacterReference(s)
	return size > 0
}

// LineEndings converts CommonMark's three line endings to LF.
var LineEndings = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// Terms splits a text into names and single other characters, and returns the offset of
// each, followed by len(s). A name is a word with any @ before it and any -, _ or . inside
// it, so that @ann is no part of @anna or @ann.lee.
func Terms(s string) (out []string, starts []int) {
	parts := Tokens(s)
	isWord := func(i int) bool { return i < len(parts) && strings.IndexFunc(parts[i], IsWordRune) == 0 }
	out, starts = parts[:0], make([]int, 0, len(parts)+1)
	for i, at := 0, 0; i < len(parts); {
		end := i + 1
		if parts[i] == "@" && isWord(end) {
			end++
		}
		for isWord(end-1) && isWord(end+1) && strings.Contains("-_.@", parts[end]) {
			end += 2
		}
		from := at
		for ; i < end; i++ {
			at += len(parts[i])
		}
		out, starts = append(out, s[from:at]), append(starts, from)
	}
	return out, append(starts, len(s))
}

// IsPunct reports whether c is punctuation or a symbol, as CommonMark defines punctuation.
func IsPunct(c rune) bool { return unicode.IsPunct(c) || unicode.IsSymbol(c) }

// IsLetterLike reports whether c is neither punctuation, a symbol nor a space.
func IsLetterLike(c rune) bool { return !IsPunct(c) && !unicode.IsSpace(c) }

// HasBalancedParens reports whether the parentheses in s are balanced. A user's query condition, without its quoted
// texts, must be so, or it could escape from the parentheses that a connector puts around it.
func HasBalancedParens(s string) bool {
	depth := 0
	for i := 0; i < len(s) && depth >= 0; i++ {
		switch s[i] {
		case '(':
			depth++
		case ')':
			depth--
		}
	}
	return depth == 0
}
