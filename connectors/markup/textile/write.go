package textile

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/yuin/goldmark/util"

	"github.com/entente-sync/entente/connectors/markup/inert"
	"github.com/entente-sync/entente/connectors/markup/linemarkup"
	"github.com/entente-sync/entente/connectors/markup/patch"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/urls"
)

// Write returns blocks as Textile for Redmine's renderer, RedCloth3. It escapes with character
// references, and with joiners where Redmine would show a reference as typed.
func Write(blocks []tree.Node, previous *tree.SourceInfo) string {
	text := linemarkup.Write(&writer{previous: previous}, tree.LocalizeAttachments(tree.ImageByName, blocks), tree.KindText)
	return strings.ReplaceAll(text, codeNewline, "\n")
}

// Patch writes newNodes as an edit of the previous text, which was parsed as oldNodes.
func Patch(oldNodes, newNodes []tree.Node, previous *tree.SourceInfo) string {
	return patch.Text(Read, Write, nil, oldNodes, newNodes, previous)
}

const (
	// separator is invisible, and lets a mark or a link touch a word.
	separator = "<notextile></notextile>"
	// codeNewline stands for a newline in a code block, where quotes must not add their marker.
	codeNewline = "\x00"
)

// References describes the references that Redmine finds in Textile and in plain text.
var References = &inert.Syntax{
	IsTrigger: inert.IsTrackerTrigger,
	Risky:     inert.RiskyURL,
	UrlEnd: func(text string, i int) int {
		return urls.BareEnd(text, i, func(text string, i int) bool {
			return text[i] == '|' || isEntity(text[i:]) || isMarkInURL(text, i) || strings.HasPrefix(text[i:], "x%x%")
		})
	},
}

// isEntity reports whether Redmine passes the & at the start of s to the browser.
func isEntity(s string) bool {
	if s[0] != '&' {
		return false
	}
	n := 1 + scan.PrefixLen(s[1:], func(c byte) bool { return util.IsAlphaNumeric(c) || c == '#' })
	return n > 1 && strings.HasPrefix(s[n:], ";")
}

// isMarkInURL reports whether url[i] could open a mark or a code span.
func isMarkInURL(url string, i int) bool {
	before, after := scan.Neighbors(url, i, i+1, ' ')
	return before == '(' && strings.IndexByte(delimiters+"?", url[i]) >= 0 && url[i] != '%' || url[i] == '@' && !isASCIIWord(after)
}

type writer struct {
	previous *tree.SourceInfo
	quotes   int // enclosing quotes
}

// isCodeTag reports whether Redmine would interpret the markup at text[i] even in code.
func isCodeTag(text string, i int) bool {
	if text[i] != '<' {
		return strings.HasPrefix(text[i:], "x%x%") // Redmine's placeholder for &
	}
	name := strings.TrimPrefix(text[i+1:], "/")
	name = strings.ToLower(name[:scan.PrefixLen(name, util.IsAlphaNumeric)])
	return slices.Contains([]string{"pre", "code", "kbd", "notextile", "redpre"}, name)
}

var (
	blockMacro       = regexp.MustCompile(`(?m)\{\{\w+(\(.*\))?$`)
	languageReplacer = strings.NewReplacer("++", "pp", "#", "sharp", "+", "", "-", "_", ".", "_") // Redmine allows only \w
)

func (w *writer) CodeBlock(b *tree.Node) string {
	text := inert.JoinAfter(b.Text, isCodeTag)
	// Redmine ignores references in <pre>, except that it drops quoted lines before it
	// looks for mentions, and that a macro with a body extends past </pre>.
	if w.quotes > 0 || strings.Contains("\n"+text, "\n>") || blockMacro.MatchString(text) {
		text = inert.JoinAfter(text, inert.IsCodeTrigger)
	}
	// Redmine merges empty lines, and only then removes control characters. Unlike a
	// joiner, a form feed is not in the code that a user copies from the page.
	for range 2 { // the matches overlap
		text = strings.ReplaceAll(text, "\n\n\n", "\n\n\f\n")
	}
	text = codeNewline + strings.ReplaceAll(text, "\n", codeNewline) + codeNewline
	if language := languageReplacer.Replace(b.Target); language != "" {
		text = `<code class="` + language + `">` + text + "</code>"
	}
	return "<pre>" + text + "</pre>"
}

func (w *writer) Container(b *tree.Node, parent tree.Kind) (string, bool) {
	if parent == tree.KindItem {
		return w.quoteInItem(b)
	}
	w.quotes++
	text := linemarkup.Write(w, b.Children, b.Kind)
	w.quotes--
	switch {
	case b.Kind == tree.KindPanel && b.Children[0].Kind == tree.KindParagraph && !strings.HasPrefix(text, "p. "):
		text = panelTitle(b.Text) + "\n" + text
	case b.Kind == tree.KindPanel:
		text = panelTitle(b.Text) + "\n\n" + text
	case slices.ContainsFunc(tree.Panels, func(kind string) bool { return strings.HasPrefix(text, panelTitle(kind)+"\n") }):
		text = "p. " + text
	}
	return scan.Indent(text, "> ", "> "), true
}

// quoteInItem writes a quote as one "bq." block, because a line with > would end the list.
func (w *writer) quoteInItem(b *tree.Node) (string, bool) {
	if w.quotes > 0 || b.Kind != tree.KindQuote || !linemarkup.IsParagraphsAndCode(b.Children) {
		return "", false
	}
	quote := linemarkup.ItemWriter{Syntax: w, Marker: "bq. "}
	quote.Blocks(b.Children)
	return strings.Join(quote.Lines, "\n"), true
}

// IndentFrom selects the blocks that cannot continue the line of an item. Redmine
// removes all indentation within a quote.
func (w *writer) IndentFrom(blocks []tree.Node) int {
	from := 0
	for from < len(blocks) && linemarkup.IsParagraphsAndCode(blocks[from:from+1]) {
		from++
	}
	if w.quotes > 0 || !slices.ContainsFunc(blocks[from:], func(b tree.Node) bool { return b.Kind != tree.KindBulletList && b.Kind != tree.KindOrderedList }) {
		return len(blocks)
	}
	return from
}

func (w *writer) Row(row *tree.Node, header bool, align string) string {
	var b strings.Builder
	for i := range row.Children {
		modifiers := map[byte]string{'l': "<", 'c': "=", 'r': ">"}[align[i]]
		if header {
			modifiers = "_" + modifiers
		}
		if modifiers != "" {
			modifiers += "."
		}
		b.WriteString("|" + modifiers + " " + w.Inlines(row.Children[i].Children, tree.KindCell) + " ")
	}
	return b.String() + "|"
}

func (*writer) GapAfter(tree.Kind) string { return "" }

func (w *writer) Inlines(children []tree.Node, in tree.Kind) string {
	line := inlineWriter{previous: w.previous, inCell: in == tree.KindCell}
	line.counts.Add(children)
	line.counts['%'] += 2 * line.counts['&'] // Redmine replaces & with x%x% while it parses
	line.nodes(children, ' ')
	text := line.String()
	if in == tree.KindParagraph && strings.HasPrefix(text, "<") {
		return "p. " + text // otherwise Redmine takes it for an HTML block
	}
	return text
}

// inlineWriter writes the inline content of one block.
type inlineWriter struct {
	strings.Builder
	previous *tree.SourceInfo
	counts   linemarkup.DelimiterCounts
	inCell   bool
	inLink   bool
	marks    string // delimiters of the open marks
	opened   int    // position after the last opening delimiter or quotation mark
}

// nodes writes inline nodes. end is the character that follows them.
func (w *inlineWriter) nodes(children []tree.Node, end rune) {
	for i := range children {
		switch k := &children[i]; k.Kind {
		case tree.KindText:
			w.text(k.Text, tree.FirstRune(children, i+1, end))
		case tree.KindBreak:
			w.WriteByte('\n')
		case tree.KindCode: // not @code@, in which Redmine finds a mention of the user "code"
			w.WriteString("<code>" + inert.JoinAfter(inert.JoinAfter(k.Text, isCodeTag), inert.IsCodeTrigger) + "</code>")
		case tree.KindImage:
			if w.image(k); tree.FirstRune(children, i+1, end) == ':' {
				w.WriteString(separator)
			}
		case tree.KindLink:
			if w.link(k) && !endsURL(children[i+1:], end) {
				w.WriteString(separator)
			}
		default:
			w.mark(k, tree.FirstRune(children, i+1, end))
		}
	}
}

// endsURL reports whether Redmine ends a URL before the nodes that follow it.
func endsURL(next []tree.Node, end rune) bool {
	if len(next) == 0 || next[0].Kind != tree.KindText {
		return tree.FirstRune(next, 0, end) == ' '
	}
	if rest := strings.TrimLeft(strings.TrimPrefix(next[0].Text, ")"), ".,:"); rest != "" {
		return rest[0] == ' '
	}
	return tree.FirstRune(next, 1, end) == ' '
}

func (w *inlineWriter) mark(k *tree.Node, next rune) {
	delimiter, outer := linemarkup.MarkDelimiters[k.Kind], w.marks
	if !strings.ContainsRune(" (>", scan.LastRune(w.String())) && (outer == "" || w.opened != w.Len()) {
		w.WriteString(separator)
	}
	w.WriteString(delimiter)
	w.marks, w.opened = outer+delimiter, w.Len()
	w.nodes(k.Children, rune(delimiter[0]))
	w.marks = outer
	w.WriteString(delimiter)
	if next != ' ' && (next >= utf8.RuneSelf || next == '&' || !scan.IsPunct(next)) {
		w.WriteString(separator)
	}
}

// link writes a link, and reports whether it ends with a URL.
func (w *inlineWriter) link(k *tree.Node) bool {
	if parseTarget(":"+k.Target) == "" { // Redmine has no syntax for tel: and the like
		w.text(tree.LabelWithURL(tree.PlainInlines(k.Children), k.Target), tree.UnknownRune)
		return false
	}
	if len(k.Children) == 1 && k.Children[0].Kind == tree.KindImage {
		w.image(&k.Children[0])
		w.WriteString(":" + encodeURL(k.Target, ";-"))
		return true
	}
	w.WriteByte('"')
	w.inLink, w.opened = true, w.Len()
	w.nodes(k.Children, '"')
	w.inLink = false
	w.WriteString(`":` + encodeURL(k.Target, ""))
	return true
}

// encodeURL encodes the characters that Redmine would not take as part of a link's URL,
// and those of notLast at its end.
func encodeURL(to, notLast string) string {
	isBalanced := scan.HasBalancedParens(to)
	to = urls.PercentEncode(to, func(s string, i int) bool {
		c := rune(s[i])
		return i == len(s)-1 && (!canEndURL(c) || strings.ContainsRune(notLast, c)) ||
			(c == '(' || c == ')') && !isBalanced || isMarkInURL(s, i) || inert.IsRedmineMention(s+scan.JoinerText, i)
	})
	if inert.JoinAfter(to, inert.IsRedmineMention) != to {
		return to + scan.JoinerText // Redmine leaves it out of the URL, and no longer sees a mention
	}
	return to
}

var altReplacer = strings.NewReplacer("(", " ", ")", " ", "|", " ", `"`, "'")

func (w *inlineWriter) image(k *tree.Node) {
	if !strings.ContainsRune(" >", scan.LastRune(w.String())) { // Redmine needs a boundary
		w.WriteString(separator)
	}
	w.WriteString("!" + urls.PercentEncode(k.Target, func(s string, i int) bool {
		return strings.IndexByte("()!", s[i]) >= 0 || inert.IsRedmineMention(s, i) || isMarkInURL(s, i)
	}))
	if alt := strings.TrimSpace(altReplacer.Replace(k.Text)); alt != "" && len(alt) < linemarkup.MaxAtomBytes/8 {
		alt = inert.JoinAfter(alt, func(s string, i int) bool { return inert.IsTrackerTrigger(s, i) || strings.IndexByte("<=", s[i]) >= 0 })
		w.WriteString("(" + alt + ")!")
	} else if w.WriteByte('!'); alt != "" {
		w.text(" "+alt, tree.UnknownRune)
	}
}

// text writes literal text. next is the character that follows it.
func (w *inlineWriter) text(s string, next rune) {
	classes := References.Classify(s, w.previous)
	for i := 0; i < len(s); {
		if classes[i] >= inert.ClassLive && !w.inLink {
			end := inert.ClassEnd(classes, i)
			isLink := w.verbatim(s[i:end], classes[i])
			if classes[i] != inert.ClassLive && !endsURL([]tree.Node{tree.Text(s[end:])}, next) && (isLink || !w.isSafeURLTail(s, end, next)) {
				w.WriteString(separator)
			}
			i = end
			continue
		}
		c, size := utf8.DecodeRuneInString(s[i:])
		switch {
		case c == '<':
			w.WriteString("&lt;")
		case classes[i] == inert.ClassTrigger || inert.IsTrackerTrigger(s, i) || w.isSpecial(s, i, next) || linemarkup.OpensAfterURL(s, i, classes):
			w.WriteString("&#" + strconv.Itoa(int(c)) + ";")
		default:
			w.WriteRune(c)
		}
		i += size
	}
}

// isSafeURLTail reports whether a bare URL that ends at s[end] continues with one
// character that needs no escaping, such as the dash at the end of an identifier.
func (w *inlineWriter) isSafeURLTail(s string, end int, next rune) bool {
	_, after := scan.Neighbors(s, end, end+1, next)
	return end < len(s) && after == ' ' && s[end] != '<' && !inert.IsTrackerTrigger(s, end) && !w.isSpecial(s, end, next)
}

// verbatim writes a live reference or a bare URL, and reports whether that took an explicit link.
func (w *inlineWriter) verbatim(s string, class inert.Class) bool {
	closesMark := false
	for i := 1; i < len(s) && class != inert.ClassLive; i++ {
		closesMark = closesMark || strings.IndexByte(w.marks, s[i-1]) >= 0 && !util.IsAlphaNumeric(s[i])
	}
	if class != inert.ClassRiskyURL && !closesMark {
		w.WriteString(s)
		return false
	}
	w.WriteString(`"` + scan.JoinerText)
	w.inLink = true
	w.text(s, '"')
	w.inLink = false
	to := urls.PercentEncode(cmp.Or(urls.Implied(s), s), func(s string, i int) bool { return closesMark && strings.IndexByte(w.marks, s[i]) >= 0 })
	w.WriteString(`":` + encodeURL(to, ""))
	return true
}

var blockStart = regexp.MustCompile(`^(?:(?:p|bq|h[1-6]|fn\d+|table)(?:\.|[^\pL\d\s].*\.)|[*#=|{>]|[-_][-_ ]*$|\[[ xX]\] )`)

// isSpecial reports whether Redmine could take the character at s[i] for markup.
func (w *inlineWriter) isSpecial(s string, i int, next rune) bool {
	written := w.String()
	c, size := utf8.DecodeRuneInString(s[i:])
	before, after := scan.Neighbors(s, i, i+size, next)
	if i == 0 {
		before = scan.LastRune(written)
		if (written == "" || strings.HasSuffix(written, "\n")) && blockStart.MatchString(s) {
			return true
		}
		// The start of a mark or a link may have attributes, and a mark needs two characters or a letter.
		if w.opened == len(written) && written != "" && (strings.ContainsRune("([{#", c) || size == len(s) && !scan.IsWordRune(c)) {
			return true
		}
	}
	switch c {
	case '&':
		return isEntity(s[i:])
	case '@':
		return !isASCIIWord(after) || !isASCIIWord(before) || inert.IsRedmineMention(s, i)
	case '"':
		return w.inLink || after == ':'
	case '!':
		return !scan.IsWordRune(before) && after != ' '
	case '=':
		return after == '=' && (i == 0 || before == ' ')
	case '|':
		return w.inCell || i+1 == len(s)
	case '(': // an acronym with its title
		return i > 1 && (scan.IsUpper(s[i-1]) || util.IsNumeric(s[i-1])) && (scan.IsUpper(s[i-2]) || util.IsNumeric(s[i-2]))
	case ')': // a link's title
		return w.inLink && i+1 == len(s)
	case '[': // a footnote
		return scan.IsWordRune(before) && after < utf8.RuneSelf && util.IsNumeric(byte(after))
	case ':': // a link in a link
		return w.inLink && after == '/' && (w.marks != "" || len(written)-w.opened > len("https"))
	case '%':
		return i > 0 && isCodeTag(s, i-1) && s[i-1] == 'x' || after == '{' || w.counts.MustEscape(s, i)
	}
	return w.counts.MustEscape(s, i)
}
