// Package textile reads, writes and patches Redmine's variant of Textile.
//
// Within connectors, it may import inert, linemarkup, patch, scan, tree and urls.
package textile

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/yuin/goldmark/util"

	"github.com/entente-sync/entente/connectors/markup/linemarkup"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/urls"
)

// Read is the [tree.ReadFunc] of Textile.
func Read(source string, info *tree.SourceInfo) ([]tree.Node, error) {
	return dialect.Read(source, info)
}

// dialect is the Textile dialect of Redmine.
// https://www.redmine.org/projects/redmine/wiki/RedmineTextFormattingTextile
var dialect = &linemarkup.Dialect{
	Extract: extract, Block: parseBlock, Atom: parseAtom, Delimiter: parseDelimiter, Cell: parseCell,
	Item: regexp.MustCompile(`^[*#]+\s`), Indents: true,
}

var (
	rawTag         = regexp.MustCompile(`<(pre|code|kbd|notextile)(?: [^<>\n]*)?>`)
	codeTag        = regexp.MustCompile(`^\s*<code(?: class=["']([^"'<>]*)["'])?>`)
	paragraphStart = regexp.MustCompile(`^(p|bq)(?:[<>=]|\([^)]*\)|\{[^}]*\})*\.\s+`)
	cellModifiers  = regexp.MustCompile(`^\|_?(?:[\\/]\d+)*([<>=]?)[<>^~-]?(?:\{[^{}|]*\})?\.`)
)

// extract extracts the elements whose content Redmine does not parse. One
// without an end tag extends to the end of the text.
func extract(p *linemarkup.Parser, source string) string {
	var b strings.Builder
	from := 0
	for _, at := range rawTag.FindAllStringSubmatchIndex(source, -1) {
		if at[0] < from {
			continue
		}
		name := source[at[2]:at[3]]
		content, rest, _ := strings.Cut(source[at[1]:], "</"+name+">")
		n := tree.Node{Kind: tree.KindCode, Text: content}
		switch {
		case content == "":
			n = tree.Node{}
		case name == "notextile":
			n = linemarkup.EscapedText(content)
		case name == "pre" || strings.Contains(content, "\n"):
			n.Kind = tree.KindCodeBlock
			if m := codeTag.FindStringSubmatch(content); m != nil {
				n.Target = strings.TrimPrefix(m[1], "language-")
				n.Text = strings.TrimSuffix(strings.TrimRight(content[len(m[0]):], " \n"), "</code>")
			}
		}
		b.WriteString(source[from:at[0]] + p.Token(source[at[0]:len(source)-len(rest)], n))
		from = len(source) - len(rest)
	}
	return b.String() + source[from:]
}

// panelTitle is the first line of a quote that represents a panel.
func panelTitle(kind string) string { return "*" + kind[:1] + strings.ToLower(kind[1:]) + ":*" }

func parseBlock(p *linemarkup.Parser, lines []string, depth int) ([]tree.Node, int) {
	if m := paragraphStart.FindStringSubmatch(lines[0]); m != nil {
		n := linemarkup.ParagraphEnd(lines)
		found := p.Paragraphs(append([]string{lines[0][len(m[0]):]}, lines[1:n]...))
		if m[1] == "bq" {
			found = []tree.Node{{Kind: tree.KindQuote, Children: found}}
		}
		return found, n
	}
	var inner []string
	for len(inner) < len(lines) && strings.HasPrefix(lines[len(inner)], ">") {
		inner = append(inner, strings.TrimLeft(lines[len(inner)][1:], " "))
	}
	if len(inner) == 0 {
		return nil, 0
	}
	if depth >= tree.MaxDepth {
		for i := range inner {
			inner[i] = strings.TrimLeft(inner[i], "> ")
		}
		return p.Paragraphs(inner), len(inner)
	}
	for _, kind := range tree.Panels {
		if len(inner) > 1 && inner[0] == panelTitle(kind) {
			return []tree.Node{{Kind: tree.KindPanel, Text: kind, Children: p.Blocks(inner[1:], depth+1)}}, len(inner)
		}
	}
	return []tree.Node{{Kind: tree.KindQuote, Children: p.Blocks(inner, depth+1)}}, len(inner)
}

func parseCell(s string) (align byte, consumed int) {
	m := cellModifiers.FindStringSubmatch(s[:min(len(s), 128)])
	if m == nil {
		return '-', 1
	}
	return map[string]byte{"": '-', "<": 'l', "=": 'c', ">": 'r'}[m[1]], len(m[0])
}

const delimiters = "*_-+^~%"

func parseDelimiter(text string, i int) linemarkup.Delimiter {
	c := text[i]
	if strings.IndexByte(delimiters, c) < 0 {
		return linemarkup.Delimiter{}
	}
	d := linemarkup.Delimiter{Char: c, Size: 1}
	if strings.HasPrefix(text[i:], "--") {
		return linemarkup.Delimiter{Char: c, Size: 2}
	} else if strings.HasPrefix(text[i:], "**") || strings.HasPrefix(text[i:], "__") {
		d.Size = 2
	}
	before, after := scan.Neighbors(text, i, i+d.Size, ' ')
	d.Closes = before != ' ' && (after == ' ' || scan.IsPunct(after) || after == rune(linemarkup.TokenStart[0]))
	outer := i // before the delimiters of up to two enclosing marks
	for outer > 0 && outer > i-2 && strings.IndexByte(delimiters, text[outer-1]) >= 0 {
		outer--
	}
	d.Opens = after != ' ' && (outer == 0 || strings.IndexByte(" \t(>"+linemarkup.TokenEnd, text[outer-1]) >= 0)
	if d.Opens && c == '%' && after == '{' { // a style
		d.Size += linemarkup.IndexWithin(text[i+1:], "}") + 1
	}
	return d
}

func parseAtom(line *linemarkup.InlineParser, i int) ([]tree.Node, int) {
	s := line.Text[i:]
	switch s[0] {
	case '@':
		return parseCode(line, i)
	case '"':
		return parseLink(line, s)
	case '!':
		if i == 0 || strings.IndexByte(" \t>|"+linemarkup.TokenEnd, line.Text[i-1]) >= 0 {
			return parseImage(line, s)
		}
	case '{', '[':
		if n := macroSize(s); n > 0 && (i == 0 || line.Text[i-1] != '!') {
			return []tree.Node{line.Info.RecordLabel(s[:n], s[:n])}, n
		}
	}
	return nil, 0
}

// parseCode parses @code@. Neither @ may touch a word on the outside.
func parseCode(line *linemarkup.InlineParser, i int) ([]tree.Node, int) {
	text := line.Text
	if before, after := scan.Neighbors(text, i, i+1, ' '); line.Unclosed || isASCIIWord(before) || after == ' ' {
		return nil, 0
	}
	for end := i + 2; end < len(text); end++ {
		if text[end] != '@' {
			continue
		}
		if before, after := scan.Neighbors(text, end, end+1, ' '); before != ' ' && !isASCIIWord(after) {
			return []tree.Node{{Kind: tree.KindCode, Text: line.Literal(text[i+1 : end])}}, end + 1 - i
		}
	}
	line.Unclosed = true
	return nil, 0
}

func isASCIIWord(c rune) bool {
	return c <= unicode.MaxASCII && (util.IsAlphaNumeric(byte(c)) || c == '_')
}

// parseLink parses "label":URL.
func parseLink(line *linemarkup.InlineParser, s string) ([]tree.Node, int) {
	label, rest, _ := strings.Cut(s[1:], `"`)
	to := parseTarget(rest)
	if label == "" || to == "" {
		return nil, 0
	}
	n := len(label) + len(`"":`) + len(to)
	children := linemarkup.InlineOnly(line.Inlines(label))
	if urls.IsRelative(to) {
		return []tree.Node{tree.RelativeLink(line.Info, tree.InlineText(children), to, `"`+line.Literal(label)+`":`+to)}, n
	}
	return []tree.Node{tree.ExplicitLink(to, children)}, n
}

// parseTarget returns the URL after the colon at the start of s, or "".
func parseTarget(s string) string {
	s, ok := strings.CutPrefix(s, ":")
	isPath := len(s) > 1 && s[0] == '/' && util.IsAlphaNumeric(s[1])
	if !ok || !isPath && !strings.HasPrefix(s, "mailto:") && !urls.HasHostScheme(s) {
		return ""
	}
	s = s[:scan.PrefixLen(s, func(c byte) bool { return c > ' ' && c != '|' && c != '<' })]
	unopened := strings.Count(s, ")") - strings.Count(s, "(")
	return strings.TrimRightFunc(s, func(c rune) bool {
		if c == ')' {
			unopened--
			return unopened >= 0
		}
		return !canEndURL(c)
	})
}

// canEndURL reports whether Redmine takes c as part of a URL if it is the last character.
func canEndURL(c rune) bool { return scan.IsWordRune(c) || strings.ContainsRune("_=/;()-", c) }

// parseImage parses !URL(alternative text)! with an optional link.
func parseImage(line *linemarkup.InlineParser, s string) ([]tree.Node, int) {
	from := 1 + scan.PrefixLen(s[1:], func(c byte) bool { return c == '<' || c == '>' || c == '=' })
	if strings.HasPrefix(s[from:], "{") { // a style
		from += linemarkup.IndexWithin(s[from:], "}") + 1
	}
	n := from + scan.PrefixLen(s[from:], func(c byte) bool { return c > ' ' && c != '(' && c != '!' && c != '|' })
	image := tree.Node{Kind: tree.KindImage, Target: s[from:n]}
	if strings.HasPrefix(s[n:], "(") {
		if end := linemarkup.IndexWithin(s[n:], ")!"); end > 0 {
			image.Text = s[n+1 : n+end]
			n += end + 1
		}
	}
	if image.Target == "" || !strings.HasPrefix(s[n:], "!") {
		return nil, 0
	}
	n++
	if !strings.Contains(image.Target, "://") { // an attachment
		return []tree.Node{line.Info.RecordAttachment(image.Target, image.Text, s[:n])}, n
	}
	if to := parseTarget(s[n:]); to != "" {
		return []tree.Node{{Kind: tree.KindLink, Target: to, Children: []tree.Node{image}}}, n + 1 + len(to)
	}
	return []tree.Node{image}, n
}

// macroSize returns the size of the {{macro(arguments)}} or [[wiki link]] at the
// start of s, or 0.
func macroSize(s string) int {
	if strings.HasPrefix(s, "[[") {
		n := 2 + scan.PrefixLen(s[2:], func(c byte) bool { return c != '[' && c != ']' && c >= ' ' })
		if n > 2 && strings.HasPrefix(s[n:], "]]") {
			return n + 2
		}
	}
	if !strings.HasPrefix(s, "{{") {
		return 0
	}
	n := 2 + scan.PrefixLen(s[2:], func(c byte) bool { return c >= 'a' && c <= 'z' || c == '_' })
	if n == 2 {
		return 0
	}
	if strings.HasPrefix(s[n:], "(") {
		n += linemarkup.IndexWithin(s[n:], ")") + 1
	}
	if strings.HasPrefix(s[n:], "}}") {
		return n + 2
	}
	return 0
}
