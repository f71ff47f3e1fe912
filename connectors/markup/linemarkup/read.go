// Package linemarkup implements the syntax that Jira wiki markup and Textile share. Each
// of them supplies a [Dialect] for reading and a [Writer] for writing.
//
// Within connectors, it may import inert, scan, tree and urls.
package linemarkup

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

// A Dialect describes how to read Jira wiki markup or Textile. In both, a marker at the
// start of a line opens a block, and inline marks are pairs of delimiters.
type Dialect struct {
	// Extract replaces the elements that have an end tag, such as code blocks, with tokens.
	Extract func(p *Parser, source string) string
	// Block parses a block that is specific to the dialect, starting at the first line. It
	// returns the number of lines consumed, or 0. It may be nil.
	Block func(p *Parser, lines []string, depth int) (found []tree.Node, consumed int)
	// Atom parses code, a link, an image or an escape at line.text[i]. It returns the number
	// of bytes consumed, or 0.
	Atom func(line *InlineParser, i int) (found []tree.Node, consumed int)
	// Delimiter parses the delimiter of a mark at text[i], if there is one.
	Delimiter func(text string, i int) Delimiter
	// Cell parses the bar at the start of s with its modifiers. align is one of "-lcr".
	Cell func(s string) (align byte, consumed int)
	// Item matches the marker of a list item.
	Item *regexp.Regexp
	// Indents means that indented blocks after an empty line belong to the last list item.
	Indents bool
}

var lineHeading = regexp.MustCompile(`^h([1-6])\.\s`)

// Parser holds the state of parsing one text in a dialect.
type Parser struct {
	*Dialect
	Info *tree.SourceInfo
	// extracted holds the nodes that tokens stand for.
	extracted [][]tree.Node
	// sources holds the text that tokens stand for.
	sources []string
}

// A token is an index into Parser.extracted between these two control characters.
const (
	TokenStart = "\x00"
	TokenEnd   = "\x01"
)

var withoutTokens = strings.NewReplacer(TokenStart, "", TokenEnd, "")

// Token stores nodes with their source, and returns the token that replaces them in the text.
func (p *Parser) Token(source string, nodes ...tree.Node) string {
	p.extracted, p.sources = append(p.extracted, nodes), append(p.sources, source)
	return TokenStart + strconv.Itoa(len(p.extracted)-1) + TokenEnd
}

// Read is the [tree.ReadFunc] of the dialect.
func (d *Dialect) Read(source string, info *tree.SourceInfo) ([]tree.Node, error) {
	p := &Parser{Dialect: d, Info: info}
	lines := strings.Split(d.Extract(p, withoutTokens.Replace(source)), "\n")
	return p.segments(lines, 0, info.Root != nil), nil
}

// Blocks parses lines. depth is the number of enclosing blocks.
func (p *Parser) Blocks(lines []string, depth int) []tree.Node {
	return p.segments(lines, depth, false)
}

// Paragraphs parses lines of inline content. A token of a block ends a paragraph.
func (p *Parser) Paragraphs(lines []string) []tree.Node {
	parsed, count := make([][]tree.Node, len(lines)), len(lines)
	for i, line := range lines {
		parsed[i] = p.Inlines(line)
		count += len(parsed[i])
	}
	var out []tree.Node
	children := make([]tree.Node, 0, count) // shared by the paragraphs
	for _, words := range parsed {
		for _, n := range words {
			if n.IsBlock() {
				out, children = append(out, tree.Paragraph(slices.Clip(children)...), n), children[len(children):]
			} else {
				children = append(children, n)
			}
		}
		children = append(children, tree.Break())
	}
	if len(children) > 0 {
		out = append(out, tree.Paragraph(children...))
	}
	return out
}

func isEmptyLine(line string) bool { return strings.Trim(line, " \t") == "" }

// ParagraphEnd returns the number of lines before the first empty one.
func ParagraphEnd(lines []string) int {
	if n := slices.IndexFunc(lines, isEmptyLine); n >= 0 {
		return n
	}
	return len(lines)
}

// nextBlock parses the block that starts at the first line, and returns the number of lines
// consumed: 0 for a line of a paragraph.
func (p *Parser) nextBlock(lines []string, depth int) ([]tree.Node, int) {
	line := strings.Trim(lines[0], " \t")
	if line == "" {
		return nil, 1
	}
	if p.Block != nil {
		if found, consumed := p.Block(p, lines, depth); consumed > 0 {
			return found, consumed
		}
	}
	if m := lineHeading.FindStringSubmatch(line); m != nil {
		return []tree.Node{{Kind: tree.KindHeading, Level: int(m[1][0] - '0'), Children: InlineOnly(p.Inlines(line[len(m[0]):]))}}, 1
	}
	switch {
	case strings.HasPrefix(line, "bq. "):
		return []tree.Node{{Kind: tree.KindQuote, Children: p.Paragraphs([]string{line[len("bq. "):]})}}, 1
	case len(line) >= 3 && strings.Trim(line, "-") == "":
		return []tree.Node{{Kind: tree.KindRule}}, 1
	case p.Item.MatchString(line):
		return p.list(lines, depth)
	case line[0] == '|':
		return p.table(lines)
	}
	return nil, 0
}

// InlineOnly replaces blocks with their text, for contexts that cannot hold a block.
func InlineOnly(children []tree.Node) []tree.Node {
	for i := range children {
		if k := &children[i]; k.Kind == tree.KindCodeBlock {
			*k = tree.Node{Kind: tree.KindCode, Text: strings.TrimSpace(k.Text)}
		} else if k.IsBlock() {
			*k = tree.Text(" " + tree.BlockText(k) + " ")
		}
	}
	return children
}

// item is a line of a list, with the markers of all enclosing lists.
type item struct {
	markers string
	lines   []string
	// indented holds the blocks that follow the lines.
	indented []tree.Node
}

// list parses items with their continuation lines and indented blocks.
func (p *Parser) list(lines []string, depth int) ([]tree.Node, int) {
	var items []item
	n := 0
	for ; n < len(lines); n++ {
		line := strings.Trim(lines[n], " \t")
		if line == "" {
			if !p.Indents || depth >= tree.MaxDepth || scan.Indentation(lines[0]) > 0 {
				break
			}
			inner := p.indentedLines(lines[n:])
			if len(inner) == 0 {
				break
			}
			items[len(items)-1].indented = p.Blocks(inner, depth+1)
			n += len(inner) - 1
			continue
		}
		if marker := p.Item.FindString(line); marker != "" {
			markers := strings.ReplaceAll(strings.TrimSpace(marker), "-", "*")
			items = append(items, item{markers: markers[:min(len(markers), tree.MaxDepth)], lines: []string{strings.TrimLeft(line[len(marker):], " ")}})
			continue
		}
		if lineHeading.MatchString(line) || line[0] == '>' && p.Block != nil {
			break
		}
		last := &items[len(items)-1]
		last.lines = append(last.lines, lines[n])
	}
	return p.nest(items, 1), n
}

// indentedLines returns the leading lines that form the indented blocks of a list item,
// without their common indentation. The first of lines is empty. A line without
// indentation continues a block, unless it follows an empty line or starts an item, a
// heading or a quote.
func (p *Parser) indentedLines(lines []string) []string {
	end, common := 0, math.MaxInt
	for i, line := range lines {
		if isEmptyLine(line) {
			continue
		}
		if width := scan.Indentation(line); width > 0 {
			common = min(common, width)
		} else if end < i || line[0] == '>' || p.Item.MatchString(line) || lineHeading.MatchString(line) {
			break
		}
		end = i + 1
	}
	inner := make([]string, end)
	for i, line := range lines[:end] {
		inner[i] = line[min(common, scan.Indentation(line)):]
	}
	return inner
}

// nest builds the lists at one depth.
func (p *Parser) nest(items []item, depth int) []tree.Node {
	var out []tree.Node
	for i := 0; i < len(items); {
		sign := items[i].markers[min(depth, len(items[i].markers))-1]
		l := tree.Node{Kind: tree.KindBulletList}
		if sign == '#' {
			l = tree.Node{Kind: tree.KindOrderedList, Level: 1}
		}
		for i < len(items) && (len(items[i].markers) < depth || items[i].markers[depth-1] == sign) {
			it := tree.Node{Kind: tree.KindItem}
			if len(items[i].markers) <= depth {
				it.Level, it.Children = p.itemContent(items[i].lines)
				it.Children = append(it.Children, items[i].indented...)
				i++
			}
			end := i
			for end < len(items) && len(items[end].markers) > depth && items[end].markers[depth-1] == sign {
				end++
			}
			it.Children = append(it.Children, p.nest(items[i:end], depth+1)...)
			l.Children, i = append(l.Children, it), end
		}
		out = append(out, l)
	}
	return out
}

func (p *Parser) itemContent(lines []string) (box int, children []tree.Node) {
	if m := tree.CheckboxPattern.FindStringSubmatch(lines[0]); m != nil {
		box = tree.TaskLevel(m[1] != " ")
		lines[0] = lines[0][len(m[0]):]
	}
	return box, p.Paragraphs(lines)
}

func (p *Parser) table(lines []string) ([]tree.Node, int) {
	out := tree.Node{Kind: tree.KindTable}
	n := 0
	for ; n < len(lines) && strings.HasPrefix(strings.TrimSpace(lines[n]), "|"); n++ {
		cells, align := p.cells(strings.TrimSpace(lines[n]))
		if n == 0 {
			out.Text = string(align)
		}
		out.Children = append(out.Children, tree.Node{Kind: tree.KindRow, Children: cells})
	}
	return []tree.Node{out}, n
}

// cells splits a row at its bars, except within links, code and images.
func (p *Parser) cells(row string) (cells []tree.Node, align []byte) {
	line := &InlineParser{Parser: p, Text: row}
	for i := 0; i < len(row); {
		a, consumed := p.Cell(row[i:])
		from := i + consumed
		for i = from; i < len(row) && row[i] != '|'; {
			_, consumed := p.Atom(line, i)
			i += max(consumed, 1)
		}
		if from < len(row) {
			cells, align = append(cells, tree.Node{Kind: tree.KindCell, Children: InlineOnly(p.Inlines(row[from:i]))}), append(align, a)
		}
	}
	return cells, align
}

// segments implements Blocks. If tracking is set, it records the source of each block with the
// empty lines after it.
func (p *Parser) segments(lines []string, depth int, tracking bool) []tree.Node {
	var out []tree.Node
	record := func(lines []string, blocks []tree.Node) {
		if tracking && len(lines) > 0 {
			var b strings.Builder
			p.expand(&b, strings.Join(lines, "\n")+"\n")
			p.Info.RecordSegment(b.String(), blocks)
		}
		out = append(out, blocks...)
	}
	from := 0 // the first line of the current paragraph
	for i := 0; i < len(lines); {
		found, consumed := p.nextBlock(lines[i:], depth)
		if consumed == 0 {
			i++
			continue
		}
		end := i + consumed
		for end < len(lines) && isEmptyLine(lines[end]) {
			end++
		}
		if isEmptyLine(lines[i]) {
			record(lines[from:end], p.Paragraphs(lines[from:i]))
		} else {
			record(lines[from:i], p.Paragraphs(lines[from:i]))
			record(lines[i:end], found)
		}
		from, i = end, end
	}
	record(lines[from:], p.Paragraphs(lines[from:]))
	return out
}

// expand writes text with the source of its tokens.
func (p *Parser) expand(b *strings.Builder, text string) {
	for text != "" {
		before, rest, _ := strings.Cut(text, TokenStart)
		index, after, _ := strings.Cut(rest, TokenEnd)
		b.WriteString(before)
		if i, err := strconv.Atoi(index); err == nil && i < len(p.sources) {
			p.expand(b, p.sources[i])
		}
		text = after
	}
}
