package linemarkup

import (
	"slices"
	"strconv"
	"strings"

	"github.com/yuin/goldmark/util"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

// lineMarks lists the inline delimiters that both dialects have. The formatting of the
// others is dropped.
var lineMarks = map[byte]tree.Kind{'*': tree.KindStrong, '_': tree.KindEmph, '-': tree.KindStrike}

// A Delimiter may open or close a mark. Its size is 0 if there is none.
type Delimiter struct {
	Char          byte
	Size          int
	Opens, Closes bool
}

// InlineParser parses one line in a single pass.
type InlineParser struct {
	*Parser
	Text string
	// Unclosed means that a search for the end of a code span has failed, and that
	// later ones would too.
	Unclosed bool
}

// Inlines parses the inline content of a line. The result has blocks where the line has
// their tokens.
func (p *Parser) Inlines(text string) []tree.Node {
	type opener struct {
		char byte
		at   int // index of its text node
	}
	var (
		line = &InlineParser{Parser: p, Text: text}
		out  []tree.Node
		open []opener // at most one for each character
		from int      // start of the pending text
	)
	flush := func(to, next int) {
		if from < to {
			out = append(out, tree.Text(text[from:to]))
		}
		from = next
	}
	for i := 0; i < len(text); {
		if found, consumed := line.next(i); consumed > 0 {
			flush(i, i+consumed)
			out = append(out, found...)
			if len(found) > 0 && found[0].IsBlock() {
				open = nil
			}
			i += consumed
			continue
		}
		d := p.Delimiter(text, i)
		if d.Size == 0 {
			i++
			continue
		}
		k := slices.IndexFunc(open, func(o opener) bool { return o.char == d.Char })
		switch {
		case k >= 0 && d.Closes && (from < i || open[k].at < len(out)-1):
			flush(i, i+d.Size)
			out, open = closeMark(out, open[k].at, d.Char), open[:k]
		case k < 0 && d.Opens:
			flush(i, i+d.Size)
			open = append(open, opener{d.Char, len(out)})
			out = append(out, tree.Text(text[i:i+d.Size]))
		}
		i += d.Size
	}
	flush(len(text), 0)
	return out
}

// closeMark applies a mark to the nodes after its opening delimiter, nodes[at].
func closeMark(nodes []tree.Node, at int, char byte) []tree.Node {
	if mark, ok := lineMarks[char]; ok {
		return append(nodes[:at], tree.Node{Kind: mark, Children: slices.Clone(nodes[at+1:])})
	}
	nodes[at].Text = ""
	if char == '^' { // 10^3 is not 103
		nodes[at].Text = "^"
	}
	return nodes
}

// next parses a token, a character reference or an atom of the dialect at text[i].
func (line *InlineParser) next(i int) ([]tree.Node, int) {
	s := line.Text[i:]
	switch s[0] {
	case TokenStart[0]:
		digits := scan.PrefixLen(s[1:], util.IsNumeric)
		if n, err := strconv.Atoi(s[1 : 1+digits]); err == nil && n < len(line.extracted) {
			return line.extracted[n], min(digits+2, len(s))
		}
	case '&':
		if decoded, n := scan.CharacterReference(s); n > 0 {
			return []tree.Node{EscapedText(decoded)}, n
		}
	}
	return line.Atom(line, i)
}

// EscapedText returns the node for text that was escaped, and so is not part of a live
// reference.
func EscapedText(s string) tree.Node { return tree.Text(scan.JoinerText + s + scan.JoinerText) }

// MaxAtomBytes limits the search for the end of a macro or of an image's attributes.
const MaxAtomBytes = 1024

// IndexWithin returns the index of sub in s, or -1 if it is not within MaxAtomBytes or
// follows a token.
func IndexWithin(s, sub string) int {
	n := strings.Index(s[:min(len(s), MaxAtomBytes)], sub)
	if n < 0 || strings.Contains(s[:n], TokenStart) {
		return -1
	}
	return n
}

// Literal resolves only the tokens and character references in s.
func (p *Parser) Literal(s string) string {
	var b strings.Builder
	line := &InlineParser{Parser: p, Text: s}
	for i := 0; i < len(s); {
		if s[i] == '&' || s[i] == TokenStart[0] {
			if found, consumed := line.next(i); consumed > 0 {
				b.WriteString(tree.BlockText(&tree.Node{Kind: tree.KindItem, Children: found}))
				i += consumed
				continue
			}
		}
		b.WriteByte(s[i])
		i++
	}
	return b.String()
}

// CommonDelimiters lists the mark delimiters that both dialects have.
const CommonDelimiters = "*_-+^~"
