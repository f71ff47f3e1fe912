package linemarkup

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/yuin/goldmark/util"

	"github.com/entente-sync/entente/connectors/markup/inert"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/urls"
)

// A writer writes the elements in which Jira wiki markup and Textile differ.
type writer interface {
	// Inlines writes the inline content of a block of the given kind.
	Inlines(children []tree.Node, in tree.Kind) string
	CodeBlock(b *tree.Node) string
	// Container writes a quote or a panel. It returns false if the dialect cannot nest b
	// in its parent.
	Container(b *tree.Node, parent tree.Kind) (string, bool)
	Row(row *tree.Node, header bool, align string) string
	// GapAfter returns the additional space between a block and a paragraph of several lines.
	GapAfter(block tree.Kind) string
	// IndentFrom returns the index of a list item's first block that is written indented,
	// after an empty line, or len(blocks).
	IndentFrom(blocks []tree.Node) int
}

// Write writes the blocks of a document (parent is tree.KindText), a quote or a panel, or
// the indented blocks of a list item.
func Write(s writer, blocks []tree.Node, parent tree.Kind) string {
	parts := make([]string, len(blocks))
	for i := range blocks {
		switch b := &blocks[i]; b.Kind {
		case tree.KindHeading:
			parts[i] = "h" + strconv.Itoa(b.Level) + ". " + s.Inlines(b.Children, tree.KindHeading)
		case tree.KindCodeBlock:
			parts[i] = s.CodeBlock(b)
		case tree.KindRule:
			parts[i] = "----"
		case tree.KindQuote, tree.KindPanel:
			text, ok := s.Container(b, parent)
			if !ok {
				text = Write(s, b.Children, parent)
			}
			parts[i] = text
		case tree.KindBulletList, tree.KindOrderedList:
			parts[i] = strings.Join(appendList(nil, s, b, ""), "\n")
		case tree.KindTable:
			rows := make([]string, len(b.Children))
			for j := range rows {
				rows[j] = s.Row(&b.Children[j], j == 0, b.Text)
			}
			parts[i] = strings.Join(rows, "\n")
		default:
			parts[i] = s.Inlines(b.Children, tree.KindParagraph)
			if i > 0 && strings.Contains(parts[i], "\n") {
				parts[i] = s.GapAfter(blocks[i-1].Kind) + parts[i]
			}
		}
	}
	return strings.Join(parts, "\n\n")
}

// appendList appends the lines of a list. markers are those of the enclosing lists.
func appendList(lines []string, s writer, list *tree.Node, markers string) []string {
	markers += map[tree.Kind]string{tree.KindBulletList: "*", tree.KindOrderedList: "#"}[list.Kind]
	for i := range list.Children {
		box := tree.Checkboxes[list.Children[i].Level]
		w := ItemWriter{Syntax: s, markers: markers, Marker: markers + " " + box, Lines: lines}
		blocks := list.Children[i].Children
		from := s.IndentFrom(blocks)
		w.Blocks(blocks[:from])
		w.indented(blocks[from:])
		lines = w.Lines
	}
	return lines
}

// ItemWriter writes the blocks of a list item. An empty line would end the list, so a
// line with only a joiner separates paragraphs.
type ItemWriter struct {
	Syntax  writer
	markers string
	Marker  string // "" once it is written
	Lines   []string
	// afterText means that the last line is part of a paragraph.
	afterText bool
}

func (w *ItemWriter) add(text string, isText bool) {
	if isText && w.afterText {
		w.Lines = append(w.Lines, scan.JoinerText)
	}
	w.Lines = append(w.Lines, w.Marker+text)
	w.Marker, w.afterText = "", isText
}

func (w *ItemWriter) indented(blocks []tree.Node) {
	if len(blocks) == 0 {
		return
	}
	if w.Marker != "" {
		w.add(scan.JoinerText, false)
	}
	w.Lines = append(w.Lines, "", scan.Indent(Write(w.Syntax, blocks, tree.KindItem), "  ", "  "))
}

// IsParagraphsAndCode reports whether blocks has no other kind of block.
func IsParagraphsAndCode(blocks []tree.Node) bool {
	return !slices.ContainsFunc(blocks, func(b tree.Node) bool { return b.Kind != tree.KindParagraph && b.Kind != tree.KindCodeBlock })
}

// Blocks appends the lines of blocks.
func (w *ItemWriter) Blocks(blocks []tree.Node) {
	for i := range blocks {
		switch b := &blocks[i]; b.Kind {
		case tree.KindParagraph:
			w.add(w.Syntax.Inlines(b.Children, tree.KindItem), true)
		case tree.KindCodeBlock:
			w.add(w.Syntax.CodeBlock(b), false)
		case tree.KindBulletList, tree.KindOrderedList:
			if w.Marker != "" {
				w.add(scan.JoinerText, false)
			}
			w.Lines, w.afterText = appendList(w.Lines, w.Syntax, b, w.markers), true
		case tree.KindQuote, tree.KindPanel:
			if text, ok := w.Syntax.Container(b, tree.KindItem); ok {
				w.add(text, false)
			} else {
				w.Blocks(b.Children)
			}
		case tree.KindHeading:
			w.Blocks(tree.Paragraphs([]tree.Node{{Kind: tree.KindStrong, Children: b.Children}}))
		default:
			w.Blocks(tree.Paragraphs([]tree.Node{tree.Text(tree.PlainBlock(b))}))
		}
	}
}

// DelimiterCounts counts, for each ASCII character, the places in a block where it
// could delimit a mark. A character with fewer than two needs no escaping.
type DelimiterCounts [utf8.RuneSelf]int

// Add counts the delimiters in inline nodes.
func (d *DelimiterCounts) Add(children []tree.Node) {
	for i := range children {
		k := &children[i]
		for char, mark := range lineMarks {
			if k.Kind == mark {
				d[char] += 2
			}
		}
		for _, text := range []string{k.Text, k.Target} {
			for j := range len(text) {
				// A pair such as the dashes of --force is one place.
				if mayDelimit(text, j) && (j == 0 || text[j-1] != text[j] || j > 1 && text[j-2] == text[j]) {
					d[text[j]]++
				}
			}
		}
		d.Add(k.Children)
	}
}

// MustEscape reports whether text[i] could pair up with another delimiter.
func (d *DelimiterCounts) MustEscape(text string, i int) bool {
	return mayDelimit(text, i) && d[text[i]] > 1
}

func mayDelimit(text string, i int) bool {
	switch text[i] {
	case '*', '_', '-', '+', '^', '~', '%', '&':
	case '?':
		return strings.HasPrefix(text[i:], "??")
	default:
		return false
	}
	before, after := scan.Neighbors(text, i, i+1, tree.UnknownRune)
	inWord := scan.IsWordRune(before) && scan.IsWordRune(after) && !urls.HasWebScheme(text[i+1:]) // a URL may become a link
	return text[i] == '&' || !inWord && (before != ' ' || after != ' ')
}

// OpensAfterURL reports whether text[i] could open a mark because markup ends the URL before it.
func OpensAfterURL(text string, i int, classes []inert.Class) bool {
	return i > 0 && classes[i-1] >= inert.ClassURL && classes[i] < inert.ClassURL && strings.IndexByte(CommonDelimiters, text[i]) >= 0 && scan.PrefixLen(text[i+1:], util.IsAlphaNumeric) > 0
}

// MarkDelimiters is the inverse of lineMarks.
var MarkDelimiters = map[tree.Kind]string{tree.KindStrong: "*", tree.KindEmph: "_", tree.KindStrike: "-"}
