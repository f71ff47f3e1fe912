package yamlfile

import (
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Node is a value in a document. A struct field of this type accepts a value of any shape, which
// the caller then inspects. The zero Node is absent.
type Node struct {
	Path string
	doc  *Document
	yaml *yaml.Node
}

// Shape is the kind of a node.
type Shape uint8

// The shapes of a node.
const (
	Absent  Shape = iota
	Null          // empty, ~ or null
	Scalar        // text, number, boolean
	List          // [a, b]
	Mapping       // {key: value}
)

func (s Shape) String() string {
	return [...]string{"nothing", "nothing", "a single value", "a list", "a mapping"}[s]
}

// Shape returns the node's shape.
func (n Node) Shape() Shape {
	switch {
	case n.yaml == nil:
		return Absent
	case n.yaml.Kind == yaml.SequenceNode:
		return List
	case n.yaml.Kind == yaml.MappingNode:
		return Mapping
	case n.yaml.ShortTag() == "!!null":
		return Null
	}
	return Scalar
}

// Text returns the value of a string scalar, quoted or not.
func (n Node) Text() (string, bool) {
	if n.Shape() != Scalar || n.yaml.ShortTag() != "!!str" && n.yaml.ShortTag() != "!!timestamp" {
		return "", false
	}
	return n.yaml.Value, true
}

// AsText is like Text, and returns "" for any other value.
func (n Node) AsText() string {
	text, _ := n.Text()
	return text
}

// Scalar returns the value of a scalar as a string, int64, float64 or bool. ok is false for other
// shapes and for numbers out of range.
func (n Node) Scalar() (v any, ok bool) {
	if n.Shape() != Scalar {
		return nil, false
	}
	switch n.yaml.ShortTag() {
	case "!!int":
		i, err := strconv.ParseInt(n.yaml.Value, 0, 64)
		return i, err == nil
	case "!!float":
		f, err := strconv.ParseFloat(n.yaml.Value, 64)
		return f, err == nil
	case "!!bool":
		var b bool
		err := n.yaml.Decode(&b)
		return b, err == nil
	}
	return n.yaml.Value, true
}

// Items returns the elements of a list, or nil for other shapes.
func (n Node) Items() []Node {
	if n.Shape() != List {
		return nil
	}
	items := make([]Node, len(n.yaml.Content))
	for i, e := range n.yaml.Content {
		items[i] = Node{Path: n.Path + "/" + strconv.Itoa(i), doc: n.doc, yaml: e}
	}
	return items
}

// Entry is a key of a mapping with its value.
type Entry struct {
	Key   string // as text, even if it looks like a number
	Value Node
}

// Entries returns the entries of a mapping in file order, or nil for other shapes.
func (n Node) Entries() []Entry {
	if n.Shape() != Mapping {
		return nil
	}
	entries := make([]Entry, 0, len(n.yaml.Content)/2)
	for i := 0; i+1 < len(n.yaml.Content); i += 2 {
		key := n.yaml.Content[i].Value
		entries = append(entries, Entry{key, Node{Path: Join(n.Path, key), doc: n.doc, yaml: n.yaml.Content[i+1]}})
	}
	return entries
}

// Get returns the value under key of a mapping.
func (n Node) Get(key string) (Node, bool) {
	child := n.Child(key)
	return child, child.yaml != nil
}

// Child returns the value under a series of keys of nested mappings. It is absent if there is none.
func (n Node) Child(keys ...string) Node {
	for _, key := range keys {
		i := keyIndex(n.yaml, key)
		if i < 0 {
			return Node{}
		}
		n = Node{Path: Join(n.Path, key), doc: n.doc, yaml: n.yaml.Content[i+1]}
	}
	return n
}

// InnerPosition converts a position within a string scalar to one in the file, for errors in
// expressions. line counts from 1 and column from 0. For folded text it returns the scalar's
// position.
func (n Node) InnerPosition(line, column int) Position {
	at := Position{n.yaml.Line, n.yaml.Column}
	block := n.yaml.Style&yaml.LiteralStyle != 0
	switch {
	case line < 1 || column < 0:
		return at
	case block && at.Line+line <= n.doc.padding+len(n.doc.lines):
		return Position{at.Line + line, n.doc.indent(at.Line) + column + 1}
	case block || line > 1 || n.yaml.Style&yaml.FoldedStyle != 0:
		return at
	case isQuoted(n.yaml):
		column++
	}
	return Position{at.Line, at.Column + column}
}

// indent returns the indentation of the block scalar whose key is on the given line.
func (d *Document) indent(line int) int {
	for _, text := range d.lines[line-d.padding:] {
		if inner := strings.TrimLeft(text, " "); strings.TrimSpace(inner) != "" {
			return len(text) - len(inner)
		}
	}
	return 0
}

// Fail adds an error at the node to its document.
func (n Node) Fail(code, suggestion, format string, args ...any) {
	n.doc.Fail(code, n.Path, suggestion, format, args...)
}

// Warn adds a warning at the node to its document.
func (n Node) Warn(code, suggestion, format string, args ...any) {
	n.doc.Warn(code, n.Path, suggestion, format, args...)
}

// FailAt is like Fail, with an explicit position.
func (n Node) FailAt(at Position, code, suggestion, format string, args ...any) {
	f := n.doc.Finding(code, n.Path, suggestion, format, args...)
	f.Line, f.Column = at.Line, at.Column
	n.doc.add(f)
}
