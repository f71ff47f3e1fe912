package wiki

import (
	"regexp"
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

// Write writes wiki markup for two parsers: that of Jira Data Center, and Atlassian's converter
// to ADF. It escapes with backslashes, and with joiners where they do not work. The converter does
// not support character references.
func Write(blocks []tree.Node, previous *tree.SourceInfo) string {
	return linemarkup.Write(&writer{previous: previous}, tree.LocalizeAttachments(tree.ImageByRawName, blocks), tree.KindText)
}

// Patch writes newNodes as an edit of the previous text, which was parsed as oldNodes.
func Patch(oldNodes, newNodes []tree.Node, previous *tree.SourceInfo) string {
	return patch.Text(Read, Write, nil, oldNodes, newNodes, previous)
}

var references = &inert.Syntax{
	IsTrigger: func(text string, i int) bool { return inert.IsIssueKeyDash(text, i) || isEmoticon(text, i) },
	UrlEnd:    func(text string, i int) int { return max(urls.JiraEnd(text, i), urls.AddressEnd(text, i)) },
	Risky:     regexp.MustCompile(`^[^:]*$|^www\.|\)$`), // Jira would not link it, or not all of it
}

var emoticons = strings.Fields(":) :-) :( :-( :P :-P :p :-p :D :-D ;) ;-) " +
	"(y) (n) (i) (/) (x) (!) (+) (-) (?) (on) (off) (*) (*y) (*r) (*g) (*b) (flag) (flagoff)")

// isEmoticon reports whether Jira would replace the characters from text[i] with an icon.
func isEmoticon(text string, i int) bool {
	if strings.IndexByte(":;(", text[i]) < 0 {
		return false
	}
	for _, emoticon := range emoticons {
		if rest, ok := strings.CutPrefix(text[i:], emoticon); ok && (!scan.EndsAlphanumeric(emoticon) || scan.PrefixLen(rest, util.IsAlphaNumeric) == 0) {
			return true
		}
	}
	return false
}

type writer struct {
	previous         *tree.SourceInfo
	inQuote, inPanel bool
}

// isTag reports whether text[i] is the brace before one of the macro names.
func isTag(text string, i int, names ...string) bool {
	if text[i] != '{' {
		return false
	}
	for _, name := range names {
		if end := i + 1 + len(name); end <= len(text) && strings.EqualFold(text[i+1:end], name) {
			return true
		}
	}
	return false
}

func (w *writer) CodeBlock(b *tree.Node) string {
	name, options := "code", ""
	if strings.Contains(strings.ToLower(b.Text), "{code") {
		name = "noformat"
	} else if b.Target != "" {
		options = ":" + b.Target
	}
	text := inert.JoinAfter(b.Text, func(text string, i int) bool {
		return isTag(text, i, name) || w.inQuote && isTag(text, i, "quote") || w.inPanel && isTag(text, i, "panel")
	})
	if scan.Indentation(text) > 0 { // the converter trims the code
		text = scan.JoinerText + text
	}
	return "{" + name + options + "}\n" + text + "\n{" + name + "}"
}

func (w *writer) Container(b *tree.Node, parent tree.Kind) (string, bool) {
	inner := *w
	switch {
	case parent == tree.KindItem && !linemarkup.IsParagraphsAndCode(b.Children):
		return "", false // the lines of a list in it would end the outer list
	case b.Kind == tree.KindPanel && !w.inPanel:
		inner.inPanel = true
		return "{panel:bgColor=" + panelColors[b.Text] + "}\n" + linemarkup.Write(&inner, b.Children, b.Kind) + "\n{panel}", true
	case b.Kind == tree.KindQuote && !w.inQuote:
		inner.inQuote = true
		return "{quote}\n" + linemarkup.Write(&inner, b.Children, b.Kind) + "\n{quote}", true
	case b.Kind == tree.KindPanel || parent == tree.KindItem:
		return "", false
	}
	// {quote} does not nest, but it may contain quoted paragraphs.
	parts := make([]string, len(b.Children))
	for i := range b.Children {
		if k := &b.Children[i]; k.Kind == tree.KindParagraph {
			parts[i] = "bq. " + strings.ReplaceAll(w.Inlines(k.Children, tree.KindQuote), "\n", ` \\ `)
		} else {
			parts[i] = linemarkup.Write(w, b.Children[i:i+1], parent)
		}
	}
	return strings.Join(parts, "\n\n"), true
}

func (w *writer) Row(row *tree.Node, header bool, _ string) string {
	bar := map[bool]string{true: "||", false: "|"}[header]
	var b strings.Builder
	for i := range row.Children {
		b.WriteString(bar + " " + w.Inlines(row.Children[i].Children, tree.KindCell) + " ")
	}
	return b.String() + bar
}

// GapAfter adds an empty line after the blocks that consume their line ending. Without it,
// the converter splits the paragraph at its first line break.
func (*writer) GapAfter(block tree.Kind) string {
	if block == tree.KindRule || block == tree.KindBulletList || block == tree.KindOrderedList || block == tree.KindTable {
		return "\n"
	}
	return ""
}

func (*writer) IndentFrom(blocks []tree.Node) int { return len(blocks) }

func (w *writer) Inlines(children []tree.Node, in tree.Kind) string {
	line := inlineWriter{previous: w.previous, counts: &linemarkup.DelimiterCounts{}, inCell: in == tree.KindCell}
	line.counts.Add(children)
	line.hasLinkSyntax = strings.ContainsAny(tree.InlineText(children), "^|")
	return line.nodes(children, ' ')
}

// inlineWriter is the context of inline content.
type inlineWriter struct {
	previous *tree.SourceInfo
	counts   *linemarkup.DelimiterCounts

	inCell, inLink, inMark, inCode bool
	// hasLinkSyntax means that a literal [ could start a link, as in [a|~ada] or [^a.png].
	hasLinkSyntax bool
}

// nodes returns the markup of inline nodes. end is the character that follows them.
func (w inlineWriter) nodes(children []tree.Node, end rune) string {
	var b strings.Builder
	afterURL := false // Jira would take an adjacent delimiter as part of the URL
	for i := range children {
		k := &children[i]
		before, next := scan.LastRune(b.String()), tree.FirstRune(children, i+1, end)
		touches := afterURL || touchesMark(before) || touchesMark(next) || mayStartWithJoiner(children[i+1:])
		var text string
		switch k.Kind {
		case tree.KindText:
			b.WriteString(w.text(k.Text, i == 0 || children[i-1].Kind == tree.KindBreak))
			afterURL = endsInURL(k.Text)
			continue
		case tree.KindBreak:
			text = "\n"
		case tree.KindCode:
			text = w.code(k.Text, touches)
		case tree.KindImage:
			text = w.image(k, afterURL || touchesMark(before), touchesMark(next))
		case tree.KindLink:
			text = w.link(k)
		default:
			inner, delimiter := w, linemarkup.MarkDelimiters[k.Kind]
			inner.inMark = true
			text = inner.nodes(k.Children, tree.UnknownRune)
			if touches || next != ' ' && endsInURL(text) {
				delimiter = "{" + delimiter + "}"
			}
			text = delimiter + text + delimiter
		}
		b.WriteString(text)
		afterURL = false
	}
	return b.String()
}

// touchesMark reports whether a delimiter next to c needs braces.
func touchesMark(c rune) bool {
	return c != '\u00a0' && (c >= utf8.RuneSelf || util.IsAlphaNumeric(byte(c)))
}

// mayStartWithJoiner reports whether the first node may be written with a joiner first.
func mayStartWithJoiner(children []tree.Node) bool {
	return len(children) > 0 && children[0].Kind == tree.KindText && strings.IndexByte(`-*_+^~{[\`, children[0].Text[0]) >= 0
}

// endsInURL reports whether the last word of s contains a URL.
func endsInURL(s string) bool {
	s = s[strings.LastIndexByte(s, ' ')+1:]
	return strings.Contains(s, "://") || strings.Contains(s, "mailto:")
}

// code writes monospaced text, in which Jira still parses markup.
func (w inlineWriter) code(text string, touches bool) string {
	w.inCode = true
	text = w.text(text, false)
	if text[0] == ' ' {
		text = scan.JoinerText + text
	}
	if strings.HasSuffix(text, " ") {
		text += scan.JoinerText
	}
	if touches {
		text = "{}" + text + "{}"
	}
	return "{{" + text + "}}"
}

var altReplacer = strings.NewReplacer("|", " ", "!", " ", ",", " ", `"`, " ", "=", " ", "[", " ", "]", " ", "{", " ", "}", " ", `\`, " ")

// image writes an image, with spaces where it would touch a word.
func (w inlineWriter) image(k *tree.Node, spaceBefore, spaceAfter bool) string {
	text := "!" + encodeURL(k.Target, "!")
	if alt := strings.TrimSpace(altReplacer.Replace(k.Text)); alt != "" {
		text += `|alt="` + inert.JoinAfter(alt, isEmoticon) + `"`
	}
	text += "!"
	if spaceBefore {
		text = " " + text
	}
	if spaceAfter {
		text += " "
	}
	return text
}

// encodeURL encodes brackets and the characters of also.
func encodeURL(to, also string) string {
	return urls.PercentEncode(to, func(s string, i int) bool { return strings.IndexByte("[]"+also, s[i]) >= 0 })
}

func (w inlineWriter) link(k *tree.Node) string {
	to := encodeURL(k.Target, "")
	if urls.Normalize(to) == "" { // an IPv6 address
		return w.text(tree.LabelWithURL(tree.PlainInlines(k.Children), k.Target), true)
	}
	if len(k.Children) == 1 && k.Children[0].Kind == tree.KindText && k.Children[0].Text == to && urls.HasWebScheme(to) {
		return "[" + to + "]"
	}
	w.inLink = true
	label := w.nodes(k.Children, ' ')
	if strings.HasPrefix(label, "mailto:") || label[0] == '~' || label[0] == '^' {
		label = scan.JoinerText + label
	}
	return "[" + label + "|" + to + "]"
}

var blockStart = regexp.MustCompile(`^(?:h[1-6]\.|bq\.|[*#-]+(?: |$)|\|)`)

// text returns the markup of literal text. atLineStart means that Jira looks for a block there.
func (w inlineWriter) text(s string, atLineStart bool) string {
	var b strings.Builder
	classes := references.Classify(s, w.previous)
	// The converter removes one level of backslashes in each mark, and ignores those that
	// follow a URL. Joiners keep the character literal there.
	afterURL := false
	for i := 0; i < len(s); i++ {
		c := s[i]
		if classes[i] == inert.ClassRiskyURL && !w.inCode && !w.inLink && (i == 0 || classes[i-1] != inert.ClassRiskyURL) {
			bare := s[i:inert.ClassEnd(classes, i)]
			if to := urls.Implied(bare); to != "" { // see tree.ExplicitLink
				label := w
				label.inLink = true
				b.WriteString("[" + scan.JoinerText + label.text(bare, false) + "|" + encodeURL(to, "") + "]")
				i += len(bare) - 1
				continue
			}
		}
		afterURL = c != ' ' && (afterURL || classes[i] >= inert.ClassURL && !w.inCode && !w.inLink)
		startsBlock := i == 0 && atLineStart && blockStart.MatchString(s)
		switch {
		case classes[i] == inert.ClassLive && (c == '(' || c == '-' && inert.IsIssueKeyDash(s, i)), classes[i] >= inert.ClassURL && afterURL:
			b.WriteByte(c)
		case c == '|' && (w.inCell || w.inLink), (c == '[' || c == ']') && w.inLink, c == '[' && w.inMark && w.hasLinkSyntax: // a backslash does not help
			b.WriteString("&#" + strconv.Itoa(int(c)) + ";")
			if strings.HasPrefix(s[i+1:], ")") || strings.HasPrefix(s[i+1:], "-)") { // ;) is an emoticon
				b.WriteRune(scan.Joiner)
			}
		case c == '\\':
			if afterURL {
				b.WriteRune(scan.Joiner)
			}
			b.WriteByte(c)
			if scan.PrefixLen(s[i+1:], util.IsAlphaNumeric) == 0 {
				b.WriteRune(scan.Joiner)
			}
		case c == '&' && scan.IsCharacterReference(s[i:]), c != '(' && isEmoticon(s, i) && classes[i] != inert.ClassLive && !w.inCode, startsBlock && util.IsAlphaNumeric(c):
			b.WriteString(s[i:i+1] + scan.JoinerText)
		case !startsBlock && !w.isSpecial(s, i) && !linemarkup.OpensAfterURL(s, i, classes):
			b.WriteByte(c)
		case w.inMark || afterURL || c == '!' && w.inCell:
			b.WriteString(scan.JoinerText + `\` + s[i:i+1] + scan.JoinerText)
		default:
			b.WriteString(`\` + s[i:i+1])
			if isTag(s, i, "adf", "anchor", "code", "color", "loremipsum", "noformat", "panel", "quote", "info", "tip", "note", "warning") {
				b.WriteRune(scan.Joiner) // the search for an end tag ignores backslashes
			}
		}
	}
	return b.String()
}

// isSpecial reports whether Jira could take s[i] for markup.
func (w inlineWriter) isSpecial(s string, i int) bool {
	before, after := scan.Neighbors(s, i, i+1, tree.UnknownRune)
	switch s[i] {
	case '{', '[':
		return true
	case '}':
		return w.inCode
	case '(':
		return isEmoticon(s, i)
	case '!':
		return (before >= utf8.RuneSelf || !util.IsAlphaNumeric(byte(before))) && after != ' '
	case '-':
		if inert.IsIssueKeyDash(s, i) || before == '-' && !scan.IsWordRune(after) || after == '-' && !scan.IsWordRune(scan.LastRune(s[:min(i+3, len(s))])) { // a key, or an en dash
			return true
		}
	case '%', '&':
		return false
	}
	return w.counts.MustEscape(s, i)
}
