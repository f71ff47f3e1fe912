package yamlfile

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Tree is a document that a program builds or changes as values, and then prints. It keeps the comments, but not the spacing, so a
// user's own file is edited with [Set] instead. The zero Tree is not usable.
//
// A value is a string, a bool, a []string, a []any of values, a map[string]string, a [Line], a [Block], or a [Node], which is copied.
type Tree struct {
	document *yaml.Node
	// source is the text that the tree was parsed from, until the tree is changed.
	source []byte
}

// Pair is a key of a mapping with its value. Comment follows the value on its line, and must be empty in a [Line].
type Pair struct {
	Key     string
	Value   any
	Comment string
}

type (
	// Line is a mapping that is printed on one line.
	Line []Pair
	// Block is a mapping that is printed with a line for each key.
	Block []Pair
)

// NewTree returns a document with the given keys.
func NewTree(keys ...Pair) *Tree {
	return &Tree{document: &yaml.Node{Kind: yaml.DocumentNode, Content: []*yaml.Node{nodeOf(Block(keys))}}}
}

// ParseTree returns the tree of one document, which must be a mapping.
func ParseTree(src []byte) (*Tree, error) {
	parsed, findings := Parse("", src)
	if parsed == nil {
		return nil, Err(findings)
	}
	if parsed.Root().Shape() != Mapping {
		return nil, parsed.Finding("yaml.value", "", "", "the file must be a mapping of keys to values")
	}
	return &Tree{document: parsed.whole, source: bytes.TrimLeft(src, "\n")}, nil
}

// Bytes prints the tree.
func (t *Tree) Bytes() []byte {
	if t.source != nil {
		return t.source
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	_ = encoder.Encode(t.document) // every node is valid, and a buffer takes all writes
	return out.Bytes()
}

// Clone returns a copy that later changes of t do not affect.
func (t *Tree) Clone() *Tree { return &Tree{document: copyNode(t.document), source: t.source} }

// Node returns the value under the keys of path. It has no position, so it cannot get findings.
func (t *Tree) Node(path ...string) Node { return Node{yaml: t.document.Content[0]}.Child(path...) }

// Has reports whether the tree has the keys of path.
func (t *Tree) Has(path ...string) bool { return t.Node(path...).yaml != nil }

// Set puts a value under the keys of path. A missing key is added at the end of its mapping. A list or a scalar on the way to the
// last key is replaced by a mapping.
func (t *Tree) Set(value any, path ...string) { t.SetBefore("", value, path...) }

// SetBefore is like Set, but adds a missing last key before its sibling with the name before, if that exists.
func (t *Tree) SetBefore(before string, value any, path ...string) {
	t.source = nil
	parent, key := t.document.Content[0], path[len(path)-1]
	if outer := path[:len(path)-1]; len(outer) > 0 {
		if t.Node(outer...).Shape() != Mapping {
			t.Set(Line{}, outer...)
		}
		parent = t.Node(outer...).yaml
	}
	next := nodeOf(value)
	if _, isBlock := value.(Block); isBlock { // a line has no room for it
		for i := range path {
			t.Node(path[:i]...).yaml.Style &^= yaml.FlowStyle
		}
	}
	if i := keyIndex(parent, key); i >= 0 {
		replaceValue(parent.Content[i], parent.Content[i+1], next)
		return
	}
	at := keyIndex(parent, before)
	if before == "" || at < 0 {
		at = len(parent.Content)
	}
	parent.Content = slices.Insert(parent.Content, at, textNode(key), next)
}

// replaceValue overwrites the value old of a key, and keeps the comment on the key's line.
func replaceValue(key, old, next *yaml.Node) {
	comment := strings.TrimSpace(key.LineComment + " " + old.LineComment)
	*old, key.LineComment = *next, ""
	if old.LineComment == "" {
		setLineComment(key, old, comment)
	}
}

// setLineComment puts a comment where the printer keeps it on the line of the key.
func setLineComment(key, value *yaml.Node, comment string) {
	if len(value.Content) > 0 && !isFlow(value) {
		key.LineComment = comment
	} else {
		value.LineComment = comment
	}
}

// Remove removes the last key of path, if the tree has it. The comments above and below the key stay.
func (t *Tree) Remove(path ...string) {
	parent := t.Node(path[:len(path)-1]...).yaml
	i := keyIndex(parent, path[len(path)-1])
	if i < 0 {
		return
	}
	key := parent.Content[i]
	t.source, parent.Content = nil, slices.Delete(parent.Content, i, i+2)
	switch comments := joinComments(key.HeadComment, key.FootComment); {
	case i < len(parent.Content):
		parent.Content[i].HeadComment = joinComments(comments, parent.Content[i].HeadComment)
	case i > 0:
		parent.Content[i-2].FootComment = joinComments(parent.Content[i-2].FootComment, comments)
	}
}

func joinComments(first, second string) string { return strings.TrimSpace(first + "\n" + second) }

// Rename changes the last key of path, if the tree has it.
func (t *Tree) Rename(name string, path ...string) {
	if key := t.key(path); key != nil {
		key.Value = name
	}
}

// SetHeading replaces the comment above the last key of path, if the tree has that key.
func (t *Tree) SetHeading(comment string, path ...string) {
	if key := t.key(path); key != nil {
		key.HeadComment = comment
	}
}

// key returns the node of the last key of path for a change, or nil.
func (t *Tree) key(path []string) *yaml.Node {
	parent := t.Node(path[:len(path)-1]...).yaml
	i := keyIndex(parent, path[len(path)-1])
	if i < 0 {
		return nil
	}
	t.source = nil
	return parent.Content[i]
}

// Append adds the keys of other, with their comments, after those of t. t must not have any of them.
func (t *Tree) Append(other *Tree) {
	added, root := copyNode(other.document), t.document.Content[0]
	if keys := added.Content[0].Content; len(keys) > 0 {
		keys[0].HeadComment = joinComments(added.HeadComment, keys[0].HeadComment)
		t.source, root.Content, t.document.FootComment = nil, append(root.Content, keys...), added.FootComment
	}
}

// Equal reports whether two nodes have the same values, whatever their comments, their layout and the order of their keys.
func (n Node) Equal(other Node) bool {
	switch {
	case n.Shape() != other.Shape():
		return false
	case n.Shape() == Scalar:
		return n.yaml.Value == other.yaml.Value && n.yaml.ShortTag() == other.yaml.ShortTag()
	case n.Shape() == Mapping:
		differs := func(e Entry) bool { return !e.Value.Equal(other.Child(e.Key)) }
		return len(n.Entries()) == len(other.Entries()) && !slices.ContainsFunc(n.Entries(), differs)
	}
	return slices.EqualFunc(n.Items(), other.Items(), Node.Equal)
}

func nodeOf(value any) *yaml.Node {
	switch v := value.(type) {
	case string:
		return textNode(v)
	case bool:
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!bool", Value: strconv.FormatBool(v)}
	case []string:
		return listNode(v)
	case []any:
		return listNode(v)
	case map[string]string:
		var pairs Line
		for _, key := range slices.Sorted(maps.Keys(v)) {
			pairs = append(pairs, Pair{Key: key, Value: v[key]})
		}
		return nodeOf(pairs)
	case Line:
		return mappingNode(v, yaml.FlowStyle)
	case Block:
		return mappingNode(v, 0)
	case Node:
		return copyNode(v.yaml)
	}
	panic(fmt.Sprintf("yamlfile: a tree cannot hold a value of the type %T", value))
}

// versioned matches a name with a version, such as tickets@2.
var versioned = regexp.MustCompile(`^[a-z][a-z0-9-]*@\d+$`)

// textNode quotes a text as [FormatText] does. A text with double quotes, such as an expression, gets single ones.
func textNode(text string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: strings.ToValidUTF8(text, "\uFFFD")}
	switch {
	case FormatText(text) == text, versioned.MatchString(text):
	case strings.Contains(text, `"`) && !strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }):
		n.Style = yaml.SingleQuotedStyle
	default:
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

func listNode[T any](items []T) *yaml.Node {
	n := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
	for _, item := range items {
		n.Content = append(n.Content, nodeOf(item))
	}
	return n
}

func mappingNode(pairs []Pair, style yaml.Style) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode, Style: style}
	for _, pair := range pairs {
		key, value := textNode(pair.Key), nodeOf(pair.Value)
		if n.Content = append(n.Content, key, value); pair.Comment != "" {
			setLineComment(key, value, "# "+strings.Join(strings.Fields(pair.Comment), " "))
		}
	}
	return n
}

func copyNode(n *yaml.Node) *yaml.Node {
	out := *n
	out.Content = nil
	for _, child := range n.Content {
		out.Content = append(out.Content, copyNode(child))
	}
	return &out
}
