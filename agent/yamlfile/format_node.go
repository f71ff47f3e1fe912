package yamlfile

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// end returns the line after a value whose key or dash is at the given line and column. Following
// comments that are indented beyond that column belong to the value.
func (l *layout) end(n *yaml.Node, line, column, limit int) int {
	switch {
	case n.Kind == yaml.ScalarNode && n.Value == "" && n.ShortTag() == "!!null":
		return line + 1
	case n.Kind != yaml.ScalarNode && n.Style&yaml.FlowStyle == 0:
		last := n.Content[len(n.Content)-1]
		start := last.Line - 1
		if n.Kind == yaml.MappingNode {
			start = n.Content[len(n.Content)-2].Line - 1
		}
		return l.skipTrailingComments(l.end(last, start, n.Column-1, limit), column, limit)
	case n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
		end := n.Line
		for end < limit && (strings.TrimSpace(l.doc.lines[end]) == "" || l.indentOf(end) > column) {
			end++
		}
		for end > n.Line && strings.TrimSpace(l.doc.lines[end-1]) == "" {
			end--
		}
		return end
	case n.Kind != yaml.ScalarNode, n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0:
		from, _ := offset(l.doc.lines[n.Line-1], n.Column)
		whole := strings.Join(l.doc.lines[n.Line-1:limit], "\n")[from:]
		return n.Line + strings.Count(whole[:delimitedLength(whole)], "\n")
	}
	end := n.Line
	for end < limit && l.indentOf(end) > column && strings.TrimSpace(l.doc.lines[end])[0] != '#' {
		end++
	}
	return end
}

// indentOf returns the indentation of a line, or -1 if it is blank.
func (l *layout) indentOf(line int) int {
	text := strings.TrimRight(l.doc.lines[line], " ")
	if text == "" {
		return -1
	}
	return len(text) - len(strings.TrimLeft(text, " "))
}

// skipTrailingComments advances end past the comments that are indented beyond column.
func (l *layout) skipTrailingComments(end, column, limit int) int {
	for next := end; next < limit; next++ {
		text := strings.TrimSpace(l.doc.lines[next])
		if text != "" && (text[0] != '#' || l.indentOf(next) <= column) {
			break
		}
		if text != "" {
			end = next + 1
		}
	}
	return end
}

// flow formats a value on one line.
func (l *layout) flow(n *yaml.Node, s *Schema) string {
	s = s.variantFor(n)
	var parts []string
	switch n.Kind {
	case yaml.SequenceNode:
		for _, item := range n.Content {
			parts = append(parts, l.flow(item, s.itemSchema()))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case yaml.MappingNode:
		type pair struct {
			rank int
			text string
		}
		var pairs []pair
		for i := 0; i+1 < len(n.Content); i += 2 {
			key := n.Content[i]
			pairs = append(pairs, pair{s.rank(key.Value), l.doc.raw(key) + ": " + l.flow(n.Content[i+1], s.valueSchema(key.Value))})
		}
		slices.SortStableFunc(pairs, func(a, b pair) int { return cmp.Compare(a.rank, b.rank) })
		for _, p := range pairs {
			parts = append(parts, p.text)
		}
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return l.doc.raw(n)
}

// preserves reports whether out has the same values and comments as the document.
func (l *layout) preserves(out []byte) bool {
	d, _ := Parse(l.doc.File, out)
	return d != nil && equal(l.doc.root, d.root) && byteCounts([]byte(strings.Join(l.doc.lines, "\n"))) == byteCounts(out)
}

// equal reports whether two nodes have the same value, ignoring the order of keys.
func equal(a, b *yaml.Node) bool {
	if a.Kind != b.Kind || len(a.Content) != len(b.Content) || a.Kind == yaml.ScalarNode && (a.Value != b.Value || a.ShortTag() != b.ShortTag()) {
		return false
	}
	if a.Kind != yaml.MappingNode {
		return slices.EqualFunc(a.Content, b.Content, equal)
	}
	other := map[string]*yaml.Node{}
	for i := 0; i+1 < len(b.Content); i += 2 {
		other[b.Content[i].Value] = b.Content[i+1]
	}
	for i := 0; i+1 < len(a.Content); i += 2 {
		if same := other[a.Content[i].Value]; same == nil || !equal(a.Content[i+1], same) {
			return false
		}
	}
	return true
}

// byteCounts counts each byte of text, except white space and commas. Formatting only moves the
// other bytes, so a different count means that it dropped something, such as a comment.
func byteCounts(text []byte) [256]int {
	var out [256]int
	for _, c := range text {
		if bytes.IndexByte([]byte(" \t\n,"), c) < 0 {
			out[c]++
		}
	}
	return out
}

// variantFor returns s or the alternative of s that describes n's shape, or nil.
func (s *Schema) variantFor(n *yaml.Node) *Schema {
	if s == nil {
		return nil
	}
	for _, one := range append([]*Schema{s}, s.AnyOf...) {
		if n.Kind == yaml.MappingNode && (one.Properties != nil || one.AdditionalProperties != nil) || n.Kind == yaml.SequenceNode && one.Items != nil {
			return one
		}
	}
	return nil
}

// rank returns the position of key among the properties of s. Unknown keys come last.
func (s *Schema) rank(key string) int {
	if s == nil {
		return 0
	}
	if i := slices.IndexFunc(s.Properties, func(p Property) bool { return p.Name == key }); i >= 0 {
		return i
	}
	return len(s.Properties)
}

// valueSchema returns the schema of a key's value.
func (s *Schema) valueSchema(key string) *Schema {
	if s == nil {
		return nil
	}
	if known := s.Properties.Get(key); known != nil {
		return known
	}
	return s.AdditionalProperties
}

// itemSchema returns the schema of a list's elements.
func (s *Schema) itemSchema() *Schema {
	if s == nil {
		return nil
	}
	return s.Items
}
