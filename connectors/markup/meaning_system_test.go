//go:build servers && long

package markup

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"unicode"

	"golang.org/x/net/html"
)

// This file defines what a rendered text means. It uses none of the code under test.
//
// The meaning is a sequence of symbols: the start and end of each block (with a heading's
// level and a numbered list's first number), and each visible character with its marks and
// its link target. Line breaks, checkboxes, image URLs and the indentation of code count.
// These do not, because a reader does not see them in the text:
//
//   - joiners, repeated spaces, and the marks of a space;
//   - blocks without content, and empty lines at the ends of a code block;
//   - whether two paragraphs are separate blocks or are separated by an empty line;
//   - bold in a table's header, which is bold anyway;
//   - tooltips, the language of a code block, and percent-encoding in a URL.
//
// The alignment of table columns is not compared. A system may also link a bare URL or
// e-mail address to itself.

type symbol struct {
	text  string // a character, or a tag such as "<ul>"
	style textStyle
}

type textStyle struct {
	bold, italic, strike, code bool
	link                       string
	selfLink                   bool // the link's text is its URL
	header                     bool
}

// meaning is built by walking an oracle's output.
type meaning struct {
	symbols []symbol
	text    strings.Builder // with alternative texts, for counting words
	gap     string          // "", " ", "\n" or "\n\n": the pending space before the next character
}

func (m *meaning) space(s string) {
	m.text.WriteByte(' ')
	if s == "\n" && strings.HasPrefix(m.gap, "\n") {
		s = "\n\n"
	}
	if len(s) > len(m.gap) || m.gap == " " {
		m.gap = s
	}
}

func (m *meaning) add(text string, st textStyle) {
	if n := len(m.symbols); m.gap != "" && n > 0 && !m.symbols[n-1].isTag() {
		m.symbols = append(m.symbols, symbol{text: m.gap})
	}
	st.bold, st.header, m.gap = st.bold || st.header, false, ""
	m.symbols = append(m.symbols, symbol{text, st})
}

func (s symbol) isTag() bool { return len(s.text) > 2 && s.text[0] == '<' }

func (m *meaning) characters(text string, st textStyle) {
	for _, c := range strings.ReplaceAll(text, "\u2060", "") {
		if unicode.IsSpace(c) {
			m.space(" ")
		} else {
			m.add(string(c), st)
			m.text.WriteRune(c)
		}
	}
}

func (m *meaning) block(tag string, content func()) {
	m.text.WriteByte(' ')
	start := len(m.symbols)
	if tag == "p" {
		m.space("\n\n")
		content()
		m.space("\n\n")
		return
	}
	m.symbols = append(m.symbols, symbol{text: "<" + tag + ">"})
	content()
	if len(m.symbols) == start+1 && tag != "hr" && tag != "cell" {
		m.symbols = m.symbols[:start]
		m.space("\n\n")
		return
	}
	m.symbols, m.gap = append(m.symbols, symbol{text: "</" + tag + ">"}), ""
	m.text.WriteByte(' ')
}

func (m *meaning) codeBlock(text string) {
	m.block("pre", func() {
		lines := strings.Split(strings.NewReplacer("\u2060", "", "\t", "    ", "\r", "").Replace(text), "\n")
		for i := range lines {
			lines[i] = strings.TrimRight(lines[i], " ")
		}
		if text = strings.Trim(strings.Join(lines, "\n"), "\n"); text != "" {
			m.symbols = append(m.symbols, symbol{text: "code " + text})
			m.text.WriteString(text)
		}
	})
}

func (m *meaning) image(src, alt string, st textStyle) {
	m.add("image "+decodeURL(src), textStyle{link: st.link})
	m.text.WriteString(" " + strings.ReplaceAll(alt, "\u2060", "") + " ")
}

func decodeURL(s string) string {
	if decoded, err := url.PathUnescape(s); err == nil {
		s = decoded
	}
	if scheme, rest, ok := strings.Cut(s, ":"); ok {
		s = strings.ToLower(scheme) + ":" + rest
	}
	return strings.TrimSuffix(s, "/")
}

func (st textStyle) linked(to, label string) textStyle {
	st.link = decodeURL(to)
	label = decodeURL(strings.ReplaceAll(label, "\u2060", ""))
	st.selfLink = slices.Contains([]string{label, "mailto:" + label, "http://" + label}, st.link)
	return st
}

func meaningOfHTML(t *testing.T, source string) *meaning {
	t.Helper()
	doc, err := html.Parse(strings.NewReader("<body>" + source))
	if err != nil {
		t.Fatal(err)
	}
	m := &meaning{}
	m.html(doc, textStyle{})
	return m
}

func htmlText(n *html.Node) string {
	var b strings.Builder
	for d := range n.Descendants() {
		if d.Type == html.TextNode {
			b.WriteString(d.Data)
		}
	}
	return b.String()
}

func htmlAttribute(n *html.Node, name string) (string, bool) {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val, true
		}
	}
	return "", false
}

func (m *meaning) html(n *html.Node, st textStyle) {
	attribute := func(name string) string { v, _ := htmlAttribute(n, name); return v }
	content := func() {
		for c := range n.ChildNodes() {
			m.html(c, st)
		}
	}
	if n.Type == html.TextNode {
		m.characters(n.Data, st)
		return
	}
	switch n.Data {
	case "script", "style":
		return
	case "strong", "b":
		st.bold = true
	case "em", "i":
		st.italic = true
	case "del":
		st.strike = true
	case "code":
		st.code = true
	case "a":
		st = st.linked(attribute("href"), htmlText(n))
	case "br":
		m.space("\n")
	case "img":
		m.image(attribute("src"), attribute("alt"), st)
	case "input":
		_, checked := htmlAttribute(n, "checked")
		m.characters(map[bool]string{false: "[ ] ", true: "[x] "}[checked], st)
	case "pre":
		m.codeBlock(htmlText(n))
		return
	case "ol":
		m.block("ol "+cmp.Or(attribute("start"), "1"), content)
		return
	case "th", "td":
		st.header = n.Data == "th"
		m.block("cell", content)
		return
	case "p", "div", "h1", "h2", "h3", "h4", "h5", "h6", "blockquote", "ul", "li", "table", "tr", "hr", "ins", "sup", "sub", "cite", "abbr", "span":
		m.block(n.Data, content) // the inline elements among these are formatting that no source has
		return
	}
	content()
}

// oracleADF is a node of a document that one of Atlassian's oracles returned.
type oracleADF struct {
	Type, Text     string
	Attrs          map[string]any
	Content, Marks []oracleADF
}

func (n *oracleADF) attribute(name, fallback string) string {
	if v := n.Attrs[name]; v != nil {
		return fmt.Sprint(v)
	}
	return fallback
}

func meaningOfADF(doc *oracleADF) *meaning {
	m := &meaning{}
	if doc != nil {
		m.adf(doc, textStyle{})
	}
	return m
}

func (m *meaning) adf(n *oracleADF, st textStyle) {
	content := func() {
		for i := range n.Content {
			m.adf(&n.Content[i], st)
		}
	}
	for _, mark := range n.Marks {
		switch mark.Type {
		case "strong":
			st.bold = true
		case "em":
			st.italic = true
		case "strike":
			st.strike = true
		case "code":
			st.code = true
		case "link":
			st = st.linked(mark.attribute("href", ""), n.Text)
		default:
			m.add("<"+mark.Type+">", st)
		}
	}
	switch n.Type {
	case "doc", "mediaSingle":
		content()
	case "text":
		m.characters(n.Text, st)
	case "hardBreak":
		m.space("\n")
	case "media":
		m.image(n.attribute("url", "attachment"), n.attribute("alt", ""), st)
	case "codeBlock":
		var b strings.Builder
		for _, c := range n.Content {
			b.WriteString(c.Text)
		}
		m.codeBlock(b.String())
	case "heading":
		m.block("h"+n.attribute("level", ""), content)
	case "orderedList":
		m.block("ol "+n.attribute("order", "1"), content)
	case "tableHeader", "tableCell":
		st.header = n.Type == "tableHeader"
		m.block("cell", content)
	case "taskItem":
		m.block("li", func() {
			m.characters(map[string]string{"TODO": "[ ] ", "DONE": "[x] "}[n.attribute("state", "")], st)
			content()
		})
	case "emoji", "mention", "inlineCard":
		m.add("<"+n.Type+">", st)
	default:
		tags := map[string]string{"paragraph": "p", "bulletList": "ul", "taskList": "ul", "listItem": "li", "tableRow": "tr", "rule": "hr"}
		m.block(cmp.Or(tags[n.Type], n.Type), content)
	}
}

// difference describes where got stops meaning the same as want, or returns "".
func (m *meaning) difference(got *meaning) string {
	for i := range max(len(m.symbols), len(got.symbols)) {
		var a, b symbol
		if i < len(m.symbols) {
			a = m.symbols[i]
		}
		if i < len(got.symbols) {
			b = got.symbols[i]
		}
		if a.style.link == "" && b.style.selfLink {
			b.style.link = ""
		}
		if a.style.selfLink, b.style.selfLink = false, false; a != b {
			return fmt.Sprintf("symbol %d is %.60q %v, want %.60q %v", i, b.text, b.style, a.text, a.style)
		}
	}
	return ""
}

// lostWord returns the first word of m that got does not have in the same order, or "".
func (m *meaning) lostWord(got string) string {
	got = strings.ToLower(got) // Atlassian's parser shows a quoted heading in capitals
	for _, word := range strings.FieldsFunc(strings.ToLower(m.text.String()), func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }) {
		var found bool
		if _, got, found = strings.Cut(got, word); !found {
			return word
		}
	}
	return ""
}
