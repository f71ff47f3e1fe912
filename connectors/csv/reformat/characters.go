package reformat

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"
)

var (
	word = regexp.MustCompile(`[\w?[:^ascii:]]+`)
	// strokes has the letters that Unicode does not decompose.
	strokes = strings.NewReplacer("Ł", "L", "ł", "l", "Đ", "D", "đ", "d", "ı", "i")
)

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

// matcher holds the forms that each character of a text may have.
type matcher [][]string

// garbled returns a matcher for text after a trip through a wrong encoding. A character may have become a
// question mark, the letter without its accent, or its UTF-8 bytes read as Windows-1252.
func garbled(text string, lacks func(rune) bool) (m matcher) {
	for _, r := range text {
		forms := []string{string(r)}
		if r >= utf8.RuneSelf {
			var misread []rune
			for _, b := range []byte(string(r)) {
				c := charmap.Windows1252.DecodeByte(b)
				if c == utf8.RuneError {
					c = rune(b) // as Windows does
				}
				misread = append(misread, c)
			}
			forms = append(forms, string(misread), string(utf8.RuneError))
			if r > 0xffff {
				forms = append(forms, "??") // one for each half of a surrogate pair
			}
			forms = append(forms, "?")
			if base := strokes.Replace(norm.NFD.String(string(r))); base[0] < utf8.RuneSelf && lacks(r) {
				forms = append(forms, base[:1])
			}
		}
		m = append(m, forms)
	}
	return m
}

// MatchString reports whether text consists of one form of each character.
func (m matcher) MatchString(text string) bool {
	rests := []string{text}
	for _, forms := range m {
		var next []string
		for _, rest := range rests {
			for _, form := range forms {
				if rest, ok := strings.CutPrefix(rest, form); ok && !slices.ContainsFunc(next, func(s string) bool { return len(s) == len(rest) }) {
					next = append(next, rest)
				}
			}
		}
		if rests = next; rests == nil {
			return false
		}
	}
	return slices.Contains(rests, "")
}

// LosesCharacters reports whether an edited text has lost characters of before to a wrong encoding in the same save. lacks is
// as for [Explains].
func LosesCharacters(before, after string, lacks func(rune) bool) bool {
	if isASCII(before) {
		return false
	}
	words, earlier := word.FindAllString(after, -1), word.FindAllString(before, -1)
	for _, gone := range earlier {
		if isASCII(gone) || slices.Contains(words, gone) {
			continue
		}
		m := garbled(gone, lacks)
		if slices.ContainsFunc(words, func(w string) bool { return m.MatchString(w) && !slices.Contains(earlier, w) }) ||
			strings.ContainsFunc(gone, lacks) && strings.Count(after, "?") > strings.Count(before, "?") {
			return true
		}
	}
	return false
}
