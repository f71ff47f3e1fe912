package yamlfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// ErrLayout means that an edit would have made the document invalid.
var ErrLayout = errors.New("the YAML at this place has a layout that can only be edited by hand")

// Set returns the document src with value under the keys of path. It adds missing keys at the end
// of their mapping. It changes no byte outside the old value.
//
// value is YAML: either one line, or a line break followed by an unindented block. Lines in src
// must end with "\n" alone. Set fails if src is invalid or path leads through a list or scalar.
func Set(src, value string, path ...string) (string, error) { return SetAfter(src, "", value, path...) }

// SetAfter is like Set, but adds a missing key after its sibling with the name after, if that exists.
func SetAfter(src, after, value string, path ...string) (string, error) {
	e, err := locate(src, path)
	if err != nil {
		return "", err
	}
	if e.depth == len(path) {
		return e.replace(value)
	}
	for _, key := range slices.Backward(path[e.depth+1:]) {
		value = "\n" + FormatText(key) + ":" + indentValue(value, 2)
	}
	key := FormatText(path[e.depth]) + ":"
	switch n := e.node; {
	case e.depth > 0 && (n.ShortTag() == "!!null" || n.Kind == yaml.MappingNode && len(n.Content) == 0):
		return e.replace("\n" + key + indentValue(value, 2))
	case n.Kind != yaml.MappingNode || len(n.Content) == 0:
		return "", ErrLayout
	}
	i := keyIndex(e.node, after)
	if after == "" || i < 0 {
		i = len(e.node.Content) - 2
	}
	indent := e.node.Content[i].Column - 1
	end := e.end(e.node.Content[i+1], indent)
	if isFlow(e.node) {
		return e.splice(end, end, ", "+key+" "+flowValue(value))
	}
	end = e.lineEnd(end)
	return e.splice(end, end, "\n"+strings.Repeat(" ", indent)+key+indentValue(value, indent+2))
}

// Remove returns the document src without the last key of path and its value, or src if it has no
// such key. The comments on the removed lines are removed too. See [Set] for the requirements.
func Remove(src string, path ...string) (string, error) {
	e, err := locate(src, path)
	if err != nil || e.depth < len(path) {
		return src, err
	}
	entries, key := e.parent.Content, e.parent.Content[e.index]
	start, end := e.start(key), e.end(e.node, key.Column-1)
	switch {
	case len(entries) == 2 && len(path) > 1:
		return Set(src, "{}", path[:len(path)-1]...)
	case !isFlow(e.parent):
		return e.splice(e.lines[key.Line-1], min(e.lineEnd(end)+1, len(e.src)), "")
	case e.index+2 < len(entries):
		return e.splice(start, e.start(entries[e.index+2]), "")
	case e.index == 0:
		return e.splice(start, end, "")
	}
	return e.splice(e.end(entries[e.index-1], 0), end, "")
}

// Editor makes a series of edits to a document. It ignores those that follow a failed one.
type Editor struct {
	Text string
	// Err is the error of the failed edit, which has left Text as it was.
	Err error
}

// Set is like the function [Set], and removes the key if value is "".
func (e *Editor) Set(value string, path ...string) {
	if value == "" {
		e.Update(Remove(e.Text, path...))
	} else {
		e.Update(Set(e.Text, value, path...))
	}
}

// Update takes the result of any edit of Text.
func (e *Editor) Update(text string, err error) {
	if e.Err = cmp.Or(e.Err, err); e.Err == nil {
		e.Text = text
	}
}

// Extract returns the text of the last key of path and its value, without their indentation. It
// returns "" if src has no such key.
func Extract(src string, path ...string) string {
	e, err := locate(src, path)
	if err != nil || e.depth < len(path) {
		return ""
	}
	key := e.parent.Content[e.index]
	text := e.src[e.start(key):e.end(e.node, key.Column-1)]
	return strings.ReplaceAll(text, "\n"+strings.Repeat(" ", key.Column-1), "\n")
}

// location is the deepest node of a path that a document has.
type location struct {
	src    string
	lines  []int // the offset of each line
	node   *yaml.Node
	depth  int        // the number of keys that lead to node
	parent *yaml.Node // nil if depth is 0
	index  int        // of node's key in parent.Content
}

func locate(src string, path []string) (*location, error) {
	src = string(UTF8([]byte(src)))
	doc, findings := Parse("", []byte(src))
	if doc == nil {
		return nil, fmt.Errorf("%w: %w", ErrLayout, Err(findings))
	}
	// The parser also counts these as line breaks.
	if len(path) == 0 || strings.ContainsAny(src, "\r\u0085\u2028\u2029") {
		return nil, ErrLayout
	}
	e := &location{src: src, lines: []int{0}, node: doc.root}
	for _, line := range strings.Split(src, "\n") {
		e.lines = append(e.lines, min(e.lines[len(e.lines)-1]+len(line)+1, len(src)))
	}
	for _, key := range path {
		i := keyIndex(e.node, key)
		if i < 0 {
			break
		}
		e.parent, e.index, e.node, e.depth = e.node, i, e.node.Content[i+1], e.depth+1
	}
	return e, nil
}

func keyIndex(n *yaml.Node, key string) int {
	for i := 0; n != nil && n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			return i
		}
	}
	return -1
}

func isQuoted(n *yaml.Node) bool { return n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0 }

func isFlow(n *yaml.Node) bool { return n.Style&yaml.FlowStyle != 0 }

func (e *location) start(n *yaml.Node) int {
	line := e.lines[min(n.Line, len(e.lines))-1]
	at, _ := offset(e.src[line:], n.Column)
	return line + at
}

func (e *location) lineEnd(at int) int {
	if i := strings.IndexByte(e.src[at:], '\n'); i >= 0 {
		return at + i
	}
	return len(e.src)
}

// end returns the offset after the last character of n, whose key has the given indentation.
func (e *location) end(n *yaml.Node, indent int) int {
	at := e.start(n)
	switch {
	case n.Kind != yaml.ScalarNode:
		if last := len(n.Content) - 1; last >= 0 {
			at = e.end(n.Content[last], n.Column-1)
		}
		for ; isFlow(n) && at < len(e.src); at++ {
			switch e.src[at] {
			case '#':
				at = e.lineEnd(at)
			case ']', '}':
				return at + 1
			}
		}
		return min(at, len(e.src))
	case isQuoted(n):
		return at + delimitedLength(e.src[at:])
	case n.Style == 0 && strings.HasPrefix(e.src[at:], n.Value):
		return at + len(n.Value)
	}
	// A text of several lines continues while the lines are indented more than its key.
	end := e.lineEnd(at)
	for at = end; at < len(e.src); {
		line := e.src[at+1 : e.lineEnd(at+1)]
		at += 1 + len(line)
		if text := strings.TrimLeft(line, " "); text != "" && len(line)-len(text) <= indent {
			break
		} else if text != "" {
			end = at
		}
	}
	return end
}

// replace replaces e.node with value.
func (e *location) replace(value string) (string, error) {
	key := e.parent.Content[e.index]
	start, end := e.start(e.node), e.end(e.node, key.Column-1)
	if isFlow(e.parent) {
		value = flowValue(value)
	}
	if start < end && e.node.Line == key.Line && !strings.HasPrefix(value, "\n") {
		return e.splice(start, end, value) // which keeps the alignment
	}
	start = e.end(key, 0)
	colon := strings.IndexByte(e.src[start:max(start, end)], ':')
	if colon < 0 {
		return "", ErrLayout
	}
	return e.splice(start+colon+1, end, indentValue(value, key.Column+1))
}

func (e *location) splice(start, end int, text string) (string, error) {
	if start > end {
		return "", ErrLayout
	}
	out := e.src[:start] + text + e.src[end:]
	if doc, _ := Parse("", []byte(out)); doc == nil {
		return "", ErrLayout
	}
	return out, nil
}

// indentValue returns value as it follows the colon of its key.
func indentValue(value string, indent int) string {
	if !strings.HasPrefix(value, "\n") {
		return " " + value
	}
	return strings.ReplaceAll(value, "\n", "\n"+strings.Repeat(" ", indent))
}

// flowValue returns value on one line. It returns an invalid value unchanged, for splice to reject.
func flowValue(value string) string {
	var doc yaml.Node
	if !strings.HasPrefix(value, "\n") || yaml.Unmarshal([]byte(value), &doc) != nil || len(doc.Content) == 0 {
		return value
	}
	doc.Content[0].Style = yaml.FlowStyle
	text, err := yaml.Marshal(doc.Content[0])
	if err != nil {
		return value
	}
	return strings.TrimSpace(string(text))
}
