package commonmark

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

// Render returns the canonical CommonMark of normalized blocks. Parsing it
// returns the same blocks.
func Render(blocks []tree.Node) string { return (&writer{}).blocks(blocks) }

// escaping is a level of escaping. Less is more readable; parsing the result shows
// whether it is enough.
type escaping int

const (
	escapeMinimal escaping = iota
	escapeMore
	escapeAll // every special character
)

type writer struct {
	escaping escaping
	previous *tree.SourceInfo // from the target system; nil for the canonical text
	budget   *tree.Budget

	inLabel     bool // of a link or an image
	afterCaret  bool // a ^ was written, which Redmine may take for a superscript
	touchesNext bool // no space follows the current node
	// codeTrigger selects the references to make inert in code blocks; see Write.
	codeTrigger func(text string, i int) bool
}

// blocks writes each block with the least escaping that preserves its meaning. It
// drops a mark that CommonMark cannot express in that place.
func (s *writer) blocks(blocks []tree.Node) string { return joinBlocks(blocks, s.writeVerified) }

// joinBlocks writes blocks with empty lines between them.
func joinBlocks(blocks []tree.Node, write func(b *tree.Node, altMarker bool) string) string {
	parts := make([]string, len(blocks))
	altMarker := false
	for i := range blocks {
		altMarker = i > 0 && !altMarker && blocks[i].Kind == blocks[i-1].Kind // otherwise two adjacent lists would merge
		parts[i] = write(&blocks[i], altMarker)
	}
	return strings.Join(parts, "\n\n")
}

func (s *writer) writeVerified(b *tree.Node, altMarker bool) string {
	if s.escaping = escapeMinimal; isProse(b) {
		return s.block(b, altMarker)
	}
	for _, drop := range []bool{false, true} {
		tried := b
		if drop {
			tried = withoutMarks(b)
		}
		for s.escaping = escapeMinimal; s.escaping <= escapeAll; s.escaping++ {
			out := s.block(tried, altMarker)
			if s.escaping == escapeMinimal && strings.Count(out, "[") > tree.MaxBrackets {
				continue
			}
			if !s.budget.Spend(out, []tree.Node{*tried}) {
				return ""
			}
			if read, err := Read(out, &tree.SourceInfo{}); err == nil && tree.Equal(tree.Normalize(read), []tree.Node{*tried}) {
				return out
			}
		}
	}
	if b.Kind == tree.KindParagraph {
		s.escaping = escapeAll
		return s.inlines([]tree.Node{tree.Text(tree.InlineText(b.Children))})
	}
	return s.blocks(tree.Paragraphs([]tree.Node{tree.Text(tree.BlockText(b))}))
}

// withoutMarks returns b without bold, italics and strikethrough.
func withoutMarks(b *tree.Node) *tree.Node {
	out := *b
	if len(b.Children) > 0 && b.Children[0].IsBlock() {
		out.Children = make([]tree.Node, len(b.Children))
		for i := range b.Children {
			out.Children[i] = *withoutMarks(&b.Children[i])
		}
		return &out
	}
	runs := tree.FlatRuns(b.Children)
	for i := range runs {
		runs[i].Marks = 0
	}
	out.Children = tree.NestRuns(runs)
	return &out
}

// block writes one block without a trailing newline. altMarker selects the alternative list marker.
func (s *writer) block(b *tree.Node, altMarker bool) string {
	switch b.Kind {
	case tree.KindHeading:
		return strings.Repeat("#", b.Level) + " " + s.inlines(b.Children)
	case tree.KindCodeBlock:
		return s.codeBlock(b)
	case tree.KindRule:
		return "___"
	case tree.KindQuote:
		return scan.Indent(joinBlocks(b.Children, s.block), "> ", "> ")
	case tree.KindPanel:
		between := "\n"
		if b.Children[0].Kind != tree.KindParagraph {
			between = "\n\n"
		}
		return scan.Indent("[!"+b.Text+"]"+between+joinBlocks(b.Children, s.block), "> ", "> ")
	case tree.KindBulletList, tree.KindOrderedList:
		return s.list(b, altMarker)
	case tree.KindTable:
		return s.table(b)
	}
	return s.inlines(b.Children)
}

// backticks returns more backticks than text has in a row, and at least n.
func backticks(text string, n int) string {
	run := 0
	for _, c := range text {
		if run++; c != '`' {
			run = 0
		}
		n = max(n, run+1)
	}
	return strings.Repeat("`", n)
}

func (s *writer) list(b *tree.Node, altMarker bool) string {
	items := make([]string, len(b.Children))
	between := "\n"
	for i := range b.Children {
		item := &b.Children[i]
		sign := map[bool]string{false: "- ", true: "* "}[altMarker]
		if b.Kind == tree.KindOrderedList {
			sign = strconv.Itoa(min(b.Level+i, tree.MaxNumber)) + map[bool]string{false: ". ", true: ") "}[altMarker]
		}
		var body string
		if len(item.Children) == 2 && item.Children[0].Kind == tree.KindParagraph && item.Children[1].Kind == tree.KindBulletList {
			body = s.inlines(item.Children[0].Children) + "\n" + s.block(&item.Children[1], false)
		} else {
			body = joinBlocks(item.Children, s.block)
			if len(item.Children) > 1 {
				between = "\n\n"
			}
		}
		box := tree.Checkboxes[item.Level]
		items[i] = scan.Indent(box+body, sign, strings.Repeat(" ", len(sign)))
	}
	return strings.Join(items, between)
}

func (s *writer) table(b *tree.Node) string {
	var out strings.Builder
	for i := range b.Children {
		for j := range b.Children[i].Children {
			out.WriteString("| " + strings.ReplaceAll(s.cell(b.Children[i].Children[j].Children), "\n", " ") + " ")
		}
		out.WriteString("|")
		if i == 0 {
			out.WriteString("\n")
			for _, a := range []byte(b.Text) {
				out.WriteString("| " + map[byte]string{'-': "---", 'l': ":--", 'c': ":-:", 'r': "--:"}[a] + " ")
			}
			out.WriteString("|")
		}
		if i < len(b.Children)-1 {
			out.WriteString("\n")
		}
	}
	return out.String()
}

// cell escapes the bars that would end a cell, including those in code.
func (s *writer) cell(children []tree.Node) string {
	out := s.inlines(children)
	var b strings.Builder
	for i := 0; i < len(out); i++ {
		if out[i] == '|' && (i == 0 || out[i-1] != '\\') {
			b.WriteByte('\\')
		}
		b.WriteByte(out[i])
	}
	return b.String()
}

func (s *writer) inlines(children []tree.Node) string {
	var b strings.Builder
	touches := s.touchesNext
	for i := range children {
		k := &children[i]
		s.touchesNext = i+1 == len(children) && touches || tree.FirstRune(children, i+1, ' ') != ' '
		switch k.Kind {
		case tree.KindText:
			b.WriteString(s.text(k.Text, i == 0 || children[i-1].Kind == tree.KindBreak))
		case tree.KindBreak:
			b.WriteByte('\n')
		case tree.KindCode:
			b.WriteString(s.codeSpan(k.Text))
		case tree.KindImage:
			b.WriteString("![" + s.label([]tree.Node{tree.Text(k.Text)}) + "](" + s.destination(k.Target) + ")")
		case tree.KindStrong:
			b.WriteString("**" + s.inlines(k.Children) + "**")
		case tree.KindEmph:
			b.WriteString("*" + s.inlines(k.Children) + "*")
		case tree.KindStrike:
			b.WriteString("~~" + s.inlines(k.Children) + "~~")
		case tree.KindLink:
			b.WriteString(s.link(k))
		}
	}
	s.touchesNext = touches
	return b.String()
}

func (s *writer) link(k *tree.Node) string {
	if len(k.Children) == 1 && k.Children[0].Kind == tree.KindText && k.Children[0].Text == k.Target && strings.HasPrefix(k.Target, "http") && s.destination(k.Target) == k.Target {
		return "<" + k.Target + ">"
	}
	return "[" + s.label(k.Children) + "](" + s.destination(k.Target) + ")"
}

// backtickSpan encloses code in more backticks than it contains in a row.
func backtickSpan(text string) string {
	marks := backticks(text, 1)
	if text[0] == '`' || text[len(text)-1] == '`' || text[0] == ' ' && text[len(text)-1] == ' ' {
		text = " " + text + " "
	}
	return marks + text + marks
}

// escape puts a backslash before each character that would be markup. atLineStart means that the
// text is at the start of a line.
func (s *writer) escape(text string, atLineStart bool) string {
	var b strings.Builder
	last, urlEnd := ' ', 0
	for i, c := range text {
		if i >= urlEnd && s.escaping < escapeAll {
			urlEnd = references.UrlEnd(text, i)
		}
		_, width := utf8.DecodeRuneInString(text[i:]) // 1 for an invalid byte, unlike that of c
		next, _ := utf8.DecodeRuneInString(text[i+width:])
		if i+width >= len(text) {
			next = ' '
		}
		if i >= urlEnd && (s.isSpecial(c, last, next, atLineStart && i == 0) || scan.IsCharacterReference(text[i:])) {
			b.WriteByte('\\')
		}
		b.WriteRune(c)
		last = c
	}
	return b.String()
}

func (s *writer) isSpecial(c, last, next rune, atLineStart bool) bool {
	if c > '~' || !scan.IsPunct(c) || c == '@' { // Redmine would find a mention in a\@b
		return false
	}
	switch {
	case s.escaping == escapeAll:
		return true
	case c == '\\':
		return next <= '~' && scan.IsPunct(next)
	case c == '`':
		return true
	case c == '*':
		return !unicode.IsSpace(last) || !unicode.IsSpace(next)
	case c == '_':
		return !scan.IsLetterLike(last) || !scan.IsLetterLike(next)
	case c == '<':
		return scan.IsLetterLike(next) || next == '/' || next == '!' || next == '?'
	case atLineStart && (c == '#' || c == '>' || c == '|' || c == '=' || (c == '-' || c == '+') && unicode.IsSpace(next)):
		return true
	case s.escaping == escapeMinimal:
		return false
	}
	return strings.ContainsRune("[]()!~|#>+-=.:", c)
}

// isProse reports whether a block has only unformatted words, which no CommonMark parser
// can mistake for markup. Such a block needs no verification.
func isProse(n *tree.Node) bool {
	switch n.Kind {
	case tree.KindText:
		digits := strings.TrimLeft(n.Text, "0123456789")
		if first, _ := utf8.DecodeRuneInString(n.Text); !scan.IsWordRune(first) {
			return false
		}
		if len(digits) < len(n.Text) && (digits == "." || digits == ")" || strings.HasPrefix(digits, ". ") || strings.HasPrefix(digits, ") ")) {
			return false
		}
		return !strings.ContainsAny(n.Text, "\\`*_~[]<>&|#@:") && !strings.Contains(n.Text, "www.") && strings.TrimSpace(n.Text) == n.Text
	case tree.KindBreak, tree.KindParagraph, tree.KindHeading, tree.KindTable, tree.KindRow, tree.KindCell:
	case tree.KindBulletList, tree.KindOrderedList:
		for i := range n.Children {
			if item := &n.Children[i]; len(item.Children) != 1 || item.Children[0].Kind != tree.KindParagraph || !isProse(&item.Children[0]) {
				return false
			}
		}
		return true
	default:
		return false
	}
	for i := range n.Children {
		if !isProse(&n.Children[i]) {
			return false
		}
	}
	return true
}

// RenderWithin is Render with a limit on its work: the budget for a text that was read from size bytes.
func RenderWithin(blocks []tree.Node, size int) (string, error) {
	b := tree.NewBudget(size)
	text := (&writer{budget: b}).blocks(blocks)
	if err := b.Err(); err != nil {
		return "", err
	}
	return text, nil
}

// Literal returns text as one line in which every special character is escaped.
func Literal(text string) string {
	return (&writer{escaping: escapeAll}).inlines(tree.OneLine([]tree.Node{tree.Text(text)}))
}
