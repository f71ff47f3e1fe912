// Package tree is the document model that all markup formats share.
//
// A format's [ReadFunc] builds [Node] values. [Parse] calls it, enforces the size limits and
// normalizes the result. While the previous version of a text is parsed, a [SourceInfo]
// records the [Origin] of each node, so that package patch can keep unchanged source.
//
// Within connectors, it may import scan and urls.
package tree

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Kind is the type of a node.
type Kind uint8

// Node kinds.
const (
	KindText Kind = iota
	KindBreak
	KindCode // a span
	KindStrong
	KindEmph
	KindStrike
	KindLink  // Target: URL
	KindImage // Target: URL; Text: alternative text

	KindParagraph // the first kind of block
	KindHeading   // Level: 1 to 6
	KindQuote
	KindPanel       // Text: one of Panels
	KindCodeBlock   // Text: code; Target: its language
	KindRule        // a horizontal rule
	KindBulletList  // the children are items
	KindOrderedList // Level: the first number
	KindItem        // Level: 0, TaskOpen or TaskDone
	KindTable       // the children are rows, starting with the header; Text: one letter of "-lcr" per column
	KindRow
	KindCell
)

// Levels of a list item that is a task.
const (
	TaskOpen = 1
	TaskDone = 2
)

// TaskLevel returns the level of a task.
func TaskLevel(done bool) int {
	if done {
		return TaskDone
	}
	return TaskOpen
}

// Checkboxes has the text before the words of a list item, by its level.
var Checkboxes = [...]string{TaskOpen: "[ ] ", TaskDone: "[x] "}

// Panels are GitHub's alerts.
var Panels = []string{"NOTE", "TIP", "IMPORTANT", "WARNING", "CAUTION"}

// Node is an element of a text's tree. The comments on the kinds describe which fields each kind
// uses. Functions do not modify the nodes that they receive unless they are documented to work in
// place.
type Node struct {
	Kind     Kind
	Level    int
	Text     string
	Target   string
	Children []Node
	// Origin is the node's place in the previous text. It is set only while that text is
	// read in order to restore its content, and is ignored in comparisons.
	Origin *Origin
}

// Text returns a text node.
func Text(s string) Node { return Node{Kind: KindText, Text: s} }

// Break returns a line break node.
func Break() Node { return Node{Kind: KindBreak} }

// Paragraph returns a paragraph node.
func Paragraph(children ...Node) Node { return Node{Kind: KindParagraph, Children: children} }

// IsBlock reports whether n is a block, as opposed to an inline node.
func (n *Node) IsBlock() bool { return n.Kind >= KindParagraph }

// Equal reports whether two trees are equal, ignoring origins.
func Equal(a, b []Node) bool {
	return slices.EqualFunc(a, b, func(x, y Node) bool {
		return x.Kind == y.Kind && x.Level == y.Level && x.Text == y.Text && x.Target == y.Target && Equal(x.Children, y.Children)
	})
}

// InlineText returns the text of inline nodes without formatting.
func InlineText(children []Node) string {
	var b strings.Builder
	writeInlineText(&b, children)
	return b.String()
}

func writeInlineText(b *strings.Builder, children []Node) {
	for i := range children {
		switch k := &children[i]; k.Kind {
		case KindText, KindCode, KindImage, KindCodeBlock:
			b.WriteString(k.Text)
		case KindBreak:
			b.WriteByte('\n')
		default:
			writeInlineText(b, k.Children)
		}
	}
}

// IsBlank reports whether inline nodes have no visible content.
func IsBlank(children []Node) bool {
	return !slices.ContainsFunc(children, func(k Node) bool { return k.Text != "" || k.Kind == KindImage || !IsBlank(k.Children) })
}

// Walk calls visit for each node of a tree, before its children.
func Walk(nodes []Node, visit func(*Node)) {
	for i := range nodes {
		visit(&nodes[i])
		Walk(nodes[i].Children, visit)
	}
}

// EachImage calls visit for each image in a tree.
func EachImage(nodes []Node, visit func(image *Node)) {
	Walk(nodes, func(n *Node) {
		if n.Kind == KindImage {
			visit(n)
		}
	})
}

// UnknownRune stands for the character beyond the end of a text node, which may be any
// delimiter.
const UnknownRune = '\x00'

// FirstRune returns the first character that children[i] is written with: a space for a line
// break, end if there is no such node, and unknown for markup.
func FirstRune(children []Node, i int, end rune) rune {
	switch {
	case i >= len(children):
		return end
	case children[i].Kind == KindBreak:
		return ' '
	case children[i].Kind == KindText:
		c, _ := utf8.DecodeRuneInString(children[i].Text)
		return c
	}
	return UnknownRune
}

// AppendLeaves appends the blocks of a tree that hold inline content or code.
func AppendLeaves(out []*Node, blocks []Node) []*Node {
	for i := range blocks {
		if b := &blocks[i]; HasInlines(b) || b.Kind == KindCodeBlock {
			out = append(out, b)
		} else {
			out = AppendLeaves(out, b.Children)
		}
	}
	return out
}

// Clone returns a deep copy of nodes without their origins.
func Clone(nodes []Node) []Node {
	out := slices.Clone(nodes)
	for i := range out {
		out[i].Origin, out[i].Children = nil, Clone(out[i].Children)
	}
	return out
}

// HasInlines reports whether the children of a normalized block are inline nodes.
func HasInlines(b *Node) bool {
	return slices.Contains([]Kind{KindParagraph, KindHeading, KindCell}, b.Kind)
}
