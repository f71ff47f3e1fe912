package markup

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/markup/commonmark"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

// URLs returns the targets of the images and of the links that a text displays, in order. Hidden parts and
// code display none, and neither does an unreadable text.
func URLs(f Format, text string) (images, links []string) {
	markdown, _ := Read(f, text) // "" after an error
	blocks, _ := parse(Markdown, markdown)
	tree.Walk(blocks, func(n *tree.Node) {
		if n.Kind == tree.KindImage {
			images = append(images, n.Target)
		} else if n.Kind == tree.KindLink {
			links = append(links, n.Target)
		}
	})
	return images, links
}

// Mentions has the names of the people that the texts of one record mention. A key is a mention as [Read]
// returns it, such as "@jdoe" or "@<GUID>", and its value is the text to show, such as "@Jane Doe".
type Mentions map[string]string

// ToNames replaces the mentions in canonical CommonMark with the names. Code stays as it is, and so does a
// text that cannot be converted.
func (m Mentions) ToNames(markdown string) string {
	return replaceWords(markdown, m, func(string) bool { return true })
}

// FromNames reverses ToNames for the mentions that current, the system's text in format f, has. [Write] then
// keeps those live. A name that occurs more often than its mention does in current stays a name.
func (m Mentions) FromNames(markdown string, f Format, current string) string {
	if len(m) == 0 || current == "" {
		return markdown
	}
	visible, _ := Read(f, current) // an unreadable text has no mentions to keep
	left, mentions := map[string]int{}, map[string]string{}
	replaceWords(visible, m, func(mention string) bool {
		left[m[mention]]++
		mentions[m[mention]] = mention
		return false
	})
	return replaceWords(markdown, mentions, func(name string) bool {
		left[name]--
		return left[name] >= 0
	})
}

// replaceWords replaces each key of words that stands by itself in the text of markdown, if accept agrees.
// All keys start with "@".
func replaceWords(markdown string, words map[string]string, accept func(word string) bool) string {
	if len(words) == 0 || !strings.Contains(markdown, "@") {
		return markdown
	}
	blocks, err := parse(Markdown, markdown)
	if err != nil {
		return markdown
	}
	longestFirst := slices.SortedFunc(maps.Keys(words), func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	added, changed := 0, false
	tree.Walk(blocks, func(n *tree.Node) {
		if n.Kind != tree.KindText {
			return
		}
		var b strings.Builder
		for text, from := n.Text, 0; from < len(text); {
			at := from + strings.IndexByte(text[from:], '@')
			if at < from {
				b.WriteString(text[from:])
				break
			}
			b.WriteString(text[from:at])
			i := slices.IndexFunc(longestFirst, func(word string) bool { return isWordAt(text, at, word) })
			if i < 0 || !accept(longestFirst[i]) {
				b.WriteByte('@')
				from = at + 1
				continue
			}
			b.WriteString(words[longestFirst[i]])
			from, added, changed = at+len(longestFirst[i]), added+len(words[longestFirst[i]]), true
		}
		n.Text = b.String()
	})
	if !changed {
		return markdown
	}
	text, err := commonmark.RenderWithin(tree.Normalize(blocks), len(markdown)+added)
	if err != nil {
		return markdown
	}
	return text
}

// isWordAt reports whether text has word at an index, and not as a part of a longer login or an address.
func isWordAt(text string, at int, word string) bool {
	rest, found := strings.CutPrefix(text[at:], word)
	before, _ := utf8.DecodeLastRuneInString(text[:at])
	after, _ := utf8.DecodeRuneInString(strings.TrimLeft(rest, "-._/@"))
	isASCIIWord := func(c rune) bool { return c < utf8.RuneSelf && scan.IsWordRune(c) }
	return found && !isASCIIWord(before) && before != '/' && !isASCIIWord(after)
}
