package tree

import (
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/urls"
)

// Style is the formatting that an inline element gives its content.
type Style struct {
	Marks Marks
	Link  string
}

// Apply wraps inline nodes in the marks and the link.
func (s Style) Apply(children []Node) []Node {
	for _, level := range markOrder {
		if s.Marks&level.mark != 0 {
			children = []Node{{Kind: level.kind, Children: children}}
		}
	}
	if s.Link != "" {
		children = []Node{{Kind: KindLink, Target: s.Link, Children: children}}
	}
	return children
}

// ScriptPrefixes holds the plain text notation of superscripts and subscripts.
var ScriptPrefixes = map[string]string{"sup": "^", "sub": "_"}

// ScriptText returns ^3 or ^(n+1) for the prefix ^. Signs such as ® need no prefix.
func ScriptText(prefix, text string) string {
	switch {
	case !strings.ContainsFunc(text, scan.IsWordRune):
		return text
	case strings.ContainsFunc(strings.TrimPrefix(text, "-"), scan.SeparatesWords):
		return prefix + "(" + text + ")"
	}
	return prefix + text
}

// SpanGrid keeps the cells of a table in their columns when others are merged. A merged
// cell is followed by empty ones.
type SpanGrid struct {
	row     int
	until   []int // by column: the first row that no cell from above covers
	columns int   // the column of the next cell
	slack   int   // how many empty cells may still be added, beyond a few
}

// Place appends a cell that spans the given numbers of columns and rows to a row.
func (g *SpanGrid) Place(row []Node, cell Node, columns, rows int) []Node {
	const few = 32
	g.slack++
	for len(row) < maxColumns && g.slack > -few && (len(row) < g.columns || len(row) < len(g.until) && g.until[len(row)] > g.row) {
		row, g.slack = append(row, Node{Kind: KindCell}), g.slack-1
	}
	g.columns = min(len(row)+min(max(columns, 1), maxColumns), maxColumns)
	for i := len(row); i < g.columns && rows > 1; i++ {
		g.until = append(g.until, make([]int, max(0, i+1-len(g.until)))...)
		g.until[i] = g.row + min(rows, MaxNumber)
	}
	return append(row, cell)
}

// EndRow moves to the next row.
func (g *SpanGrid) EndRow() { g.row, g.columns = g.row+1, 0 }

// ExplicitLink returns the node for a link. A label that starts with a joiner marks a
// bare address that was written as a link, and is text.
func ExplicitLink(to string, label []Node) Node {
	text := InlineText(label)
	if rest, ok := strings.CutPrefix(text, scan.JoinerText); ok && urls.Implied(scan.Clean(rest)) != "" {
		return Text(text)
	}
	return Node{Kind: KindLink, Target: to, Children: label}
}

// RelativeLink returns the text that stands for a link with a relative URL, which
// would mean something else in another system. source is restored at its origin.
func RelativeLink(info *SourceInfo, label, to, source string) Node {
	if label = strings.Join(strings.Fields(scan.Clean(label)), " "); label == "" || label == to {
		return info.RecordLabel("("+to+")", source)
	}
	return info.RecordLabel(label+" ("+to+")", source)
}

// CheckboxPattern matches the checkbox of a task that is written as text.
var CheckboxPattern = regexp.MustCompile(`^\[([ xX])\] `)
