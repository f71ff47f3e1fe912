package mapping

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/connectors"
)

// adapt changes text so that a field with the syntax s accepts it, as when a label must not contain spaces. It does not shorten
// the text. A text that the field accepts is returned unchanged.
func adapt(s connectors.Syntax, text string) string {
	if s == (connectors.Syntax{}) {
		return text
	}
	if s.NoEmoji && strings.ContainsFunc(text, isEmoji) {
		text = withoutEmoji(text)
	}
	if s.Space != "" {
		text = strings.Join(strings.Fields(text), s.Space)
	}
	if s.SingleLine && strings.ContainsAny(text, "\r\n") {
		var lines []string
		for line := range strings.FieldsFuncSeq(text, func(c rune) bool { return c == '\r' || c == '\n' }) {
			if line = strings.TrimSpace(line); line != "" {
				lines = append(lines, line)
			}
		}
		text = strings.Join(lines, " ")
	}
	if s.Lower {
		text = strings.ToLower(text)
	}
	return strings.Map(func(c rune) rune {
		unlisted := s.Punctuation != "" && !unicode.In(c, unicode.Letter, unicode.Mark, unicode.Number) && !strings.ContainsRune(s.Punctuation, c)
		if unlisted || strings.ContainsRune(s.Forbidden, c) {
			return '_'
		}
		return c
	}, text)
}

// isEmoji reports whether c is above U+FFFF, is a symbol in one of the blocks that have the older emoji, or
// joins or modifies emoji.
func isEmoji(c rune) bool {
	const joiner, keycap, emojiStyle = 0x200D, 0x20E3, 0xFE0F
	isOlderEmoji := c >= 0x2300 && c <= 0x2BFF && unicode.Is(unicode.So, c)
	isModifier := c == joiner || c == keycap || c == emojiStyle
	return c > 0xFFFF || isOlderEmoji || isModifier
}

// withoutEmoji returns the words of text without its emoji. If text has only emoji, it returns their code points, such as
// "U+1F44D".
func withoutEmoji(text string) string {
	words := strings.FieldsFunc(text, func(c rune) bool { return isEmoji(c) || unicode.IsSpace(c) })
	if len(words) == 0 {
		for _, c := range strings.Join(strings.Fields(text), "") {
			words = append(words, fmt.Sprintf("%U", c))
		}
	}
	return strings.Join(words, " ")
}
