package commonmark

import (
	"bytes"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"

	"github.com/entente-sync/entente/connectors/markup/tree"
)

// goldmark takes quadratic time on unclosed delimiters, nested containers, reference
// definitions and sparse tables. This file wraps its parsers so that such markup is read
// as literal text once it exceeds a limit. The limits apply to each block separately, so
// that a block means the same alone and in a document.
const (
	maxContainers  = 2*tree.MaxDepth + 8 // open quotes, lists and items
	maxDelimiters  = 256                 // unmatched *, _ and ~ in a block
	maxDefinitions = 256                 // link reference definitions in a paragraph
	scansPerByte   = 16                  // how often the inline parsers may scan a block
	lineCost       = 48                  // of scanning one more line, in bytes
	htmlCost       = 4                   // of a tag or a block of HTML, in nodes
	maxEscapedBars = 2048                // \| in the tables of a document
)

// withLimits applies the limits to the parsers that p has so far.
func withLimits(p parser.Parser) parser.Parser {
	p.AddOptions(limitOption{})
	return p
}

type limitOption struct{}

func (limitOption) SetParserOption(c *parser.Config) {
	for i, v := range c.BlockParsers {
		c.BlockParsers[i].Value = limitedBlocks{v.Value.(parser.BlockParser)}
	}
	for i, v := range c.InlineParsers {
		c.InlineParsers[i].Value = limitedInlines{v.Value.(parser.InlineParser)}
	}
	for i, v := range c.ParagraphTransformers {
		c.ParagraphTransformers[i].Value = limitedTransformer{v.Value.(parser.ParagraphTransformer)}
	}
}

// parseCommonMark returns goldmark's tree of a text, or ErrComplex.
func parseCommonMark(source []byte) (ast.Node, error) {
	size := max(len(source), tree.UnitBytes)
	pc := &limitedContext{Context: parser.NewContext(), nodes: tree.MaxNodes(size), continuations: size, urls: tree.MaxExpansion * size}
	doc := gfmParser.Parse(text.NewReader(source), parser.WithContext(pc))
	if pc.exceeded() {
		return nil, tree.ErrTooManyNodes
	}
	return doc, nil
}

// limitedContext holds the remaining budgets of one call of the parser.
type limitedContext struct {
	parser.Context
	nodes         int
	continuations int // of an open block on a further line
	escapedBars   int
	urls          int // in bytes; a reference repeats the URL of its definition

	// The block whose inline content is being parsed, and its state.
	block      ast.Node
	reader     directReader
	scans      int // in bytes
	delimiters []*parser.Delimiter
	unmatched  int // the total length of delimiters
	brackets   []bracket
}

// directReader avoids the search through all lines of a block that goldmark makes for
// each pair of brackets.
type directReader struct{ text.Reader }

func (r *directReader) Value(s text.Segment) []byte {
	if v := r.Source()[s.Start:s.Stop:s.Stop]; bytes.IndexByte(v, '\n') < 0 {
		return v
	}
	return r.Reader.Value(s)
}

// bracket is an open [.
type bracket struct {
	offset, row int
	delimiter   *parser.Delimiter // the last one before it
}

func (c *limitedContext) exceeded() bool {
	return c.nodes < 0 || c.urls < 0 || c.continuations < 0 || c.escapedBars > maxEscapedBars
}

type limitedBlocks struct{ parser.BlockParser }

func (p limitedBlocks) Open(parent ast.Node, r text.Reader, pc parser.Context) (ast.Node, parser.State) {
	c := pc.(*limitedContext)
	if c.exceeded() {
		return nil, parser.NoChildren
	}
	// A list must be able to open its items, and a paragraph has no trigger.
	if len(pc.OpenedBlocks()) >= maxContainers && parent.Kind() != ast.KindList && p.Trigger() != nil && depthOf(parent) >= maxContainers {
		return nil, parser.NoChildren
	}
	n, state := p.BlockParser.Open(parent, r, pc)
	if n != nil {
		c.nodes--
	}
	if n != nil && n.Kind() == ast.KindHTMLBlock {
		c.nodes -= htmlCost
	}
	return n, state
}

func depthOf(n ast.Node) (depth int) {
	for ; n != nil; n = n.Parent() {
		depth++
	}
	return depth
}

func (p limitedBlocks) Continue(n ast.Node, r text.Reader, pc parser.Context) parser.State {
	c := pc.(*limitedContext)
	if c.continuations--; n.Kind() == ast.KindParagraph {
		c.nodes--
	}
	if c.exceeded() {
		return parser.Close
	}
	return p.BlockParser.Continue(n, r, pc)
}

type limitedTransformer struct{ parser.ParagraphTransformer }

func (p limitedTransformer) Transform(n *ast.Paragraph, r text.Reader, pc parser.Context) {
	c, lines := pc.(*limitedContext), n.Lines()
	if lines.Len() == 0 || c.exceeded() {
		return
	}
	source := r.Source()[lines.At(0).Start:lines.At(lines.Len()-1).Stop]
	if p.ParagraphTransformer == parser.LinkReferenceParagraphTransformer {
		if count := bytes.Count(source, []byte("]:")); count == 0 || count > maxDefinitions {
			return
		}
	} else if columns := tableColumns(source); columns > 0 {
		cells := columns * lines.Len()
		if cells > len(source) { // goldmark pads short rows
			return
		}
		c.nodes -= cells
		c.escapedBars += bytes.Count(source, []byte(`\|`))
		if c.exceeded() {
			return
		}
	}
	p.ParagraphTransformer.Transform(n, r, pc)
}

// tableColumns returns the largest number of columns that a delimiter row in a
// paragraph declares, or 0.
func tableColumns(source []byte) (most int) {
	for line := range bytes.Lines(source) {
		if row := bytes.Trim(line, "> \t\n|"); len(bytes.Trim(row, "-:| \t")) == 0 && bytes.IndexByte(row, '-') >= 0 {
			most = max(most, bytes.Count(row, []byte("|"))+1)
		}
	}
	return most
}

type limitedInlines struct{ parser.InlineParser }

func (p limitedInlines) CloseBlock(parent ast.Node, r text.Reader, pc parser.Context) {
	if closer, ok := p.InlineParser.(parser.CloseBlocker); ok {
		closer.CloseBlock(parent, r, pc)
	}
}

func (p limitedInlines) Parse(parent ast.Node, r text.Reader, pc parser.Context) ast.Node {
	c, lines := pc.(*limitedContext), parent.Lines()
	end := lines.At(lines.Len() - 1).Stop
	if c.block != parent {
		c.block, c.scans = parent, scansPerByte*(end-lines.At(0).Start+lineCost*lines.Len())
		c.delimiters, c.unmatched, c.brackets = c.delimiters[:0], 0, c.brackets[:0]
	}
	line, at := r.PeekLine()
	if c.scans < 0 || c.exceeded() {
		return nil
	}
	row, _ := r.Position()
	rest := end - at.Start + lineCost*(lines.Len()-row)
	last := pc.LastDelimiter()

	c.reader.Reader = r
	n := p.InlineParser.Parse(parent, &c.reader, pc)
	if d, ok := n.(*parser.Delimiter); ok && !c.admit(d) {
		n = ast.NewTextSegment(d.Segment)
		parent.AppendChild(parent, d) // RemoveDelimiter needs a parent
		d.Length = 0
		pc.RemoveDelimiter(d)
	}
	switch n := n.(type) {
	case *ast.Link:
		c.urls -= len(n.Destination)
	case *ast.Image:
		c.urls -= len(n.Destination)
	}
	if n != nil || line[0] == ']' {
		c.nodes--
	}
	switch line[0] {
	case '`':
		if n != nil && n.Kind() == ast.KindText { // never closed
			c.scans -= rest
		}
	case '<':
		if n == nil && len(line) > 1 && (line[1] == '!' || line[1] == '?') {
			c.scans -= rest
		}
		if n != nil {
			c.nodes -= htmlCost
		}
	case '~':
		c.scans -= len(line) - len(bytes.TrimLeft(line, "~"))
	case '[', '!':
		if n != nil && n.Kind() != ast.KindText {
			c.brackets = append(c.brackets, bracket{at.Start, row, last})
		}
	case ']':
		c.closeBracket(line, at.Start, n != nil, last, row)
	}
	return n
}

// admit reports whether a delimiter may take part in emphasis. goldmark compares each
// closer with all unmatched delimiters before it.
func (c *limitedContext) admit(d *parser.Delimiter) bool {
	if !d.CanOpen && !d.CanClose {
		return false
	}
	if i := len(c.delimiters) - 1; i >= 0 && d.CanClose {
		if top := c.delimiters[i]; top.CanOpen && top.Char == d.Char && top.Length == d.Length && top.CalcComsumption(d) > 0 {
			c.delimiters, c.unmatched = c.delimiters[:i], c.unmatched-d.Length
			return true
		}
	}
	if c.unmatched+d.Length > maxDelimiters {
		return false
	}
	c.delimiters, c.unmatched = append(c.delimiters, d), c.unmatched+d.Length
	return true
}

// closeBracket charges the work that goldmark does at a ].
func (c *limitedContext) closeBracket(line []byte, offset int, isLink bool, last *parser.Delimiter, row int) {
	if len(c.brackets) == 0 {
		return
	}
	open := c.brackets[len(c.brackets)-1]
	c.brackets = c.brackets[:len(c.brackets)-1]
	if c.scans -= 4 * (offset - open.offset); row != open.row {
		c.scans -= 4 * (c.block.Lines().Len() - open.row)
	}
	switch {
	case isLink && open.delimiter != last: // it searches the block for the first delimiter of the link
		c.scans -= 2 * c.block.ChildCount()
	case isLink:
	case bytes.HasPrefix(line, []byte("](")): // it searches for the end of the URL
		target := bytes.TrimLeft(line[2:], " \t")
		if end := bytes.IndexByte(target, ' '); end >= 0 && target[0] != '<' {
			target = target[:end]
		}
		c.scans -= len(target)
	}
}
