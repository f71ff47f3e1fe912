package yamlfile

import (
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// Raw returns the source text of n, or "" if n spans several lines.
func (n Node) Raw() string {
	if n.yaml == nil {
		return ""
	}
	d, y := n.doc, n.yaml
	if d == nil { // a node of a Tree
		return y.Value
	}
	i := y.Line - 1 - d.padding
	if i < 0 || i >= len(d.lines) {
		return ""
	}
	from, ok := offset(d.lines[i], y.Column)
	rest := strings.TrimRight(d.lines[i][from:], "\r")
	switch {
	case !ok:
		return ""
	case y.Kind == yaml.ScalarNode && y.Style == 0 && strings.HasPrefix(rest, y.Value):
		return y.Value
	case !isQuoted(y) && !isFlow(y):
		return ""
	}
	return rest[:delimitedLength(rest)]
}

// Replace returns src with text in place of n. src is the source of n's document, in which only
// text after n may have changed. ok is false if n spans several lines.
func (n Node) Replace(src []byte, text string) (out []byte, ok bool) {
	raw, lines := n.Raw(), strings.SplitAfter(string(src), "\n")
	if raw == "" || n.yaml.Line > len(lines) {
		return src, false
	}
	line := lines[n.yaml.Line-1]
	at, ok := offset(line, n.yaml.Column)
	if !ok || !strings.HasPrefix(line[at:], raw) {
		return src, false
	}
	lines[n.yaml.Line-1] = line[:at] + text + line[at+len(raw):]
	return []byte(strings.Join(lines, "")), true
}

// offset returns the byte offset of a column in line.
func offset(line string, column int) (int, bool) {
	at := 0
	for range column - 1 {
		if at >= len(line) {
			return 0, false
		}
		_, size := utf8.DecodeRuneInString(line[at:])
		at += size
	}
	return at, column > 0
}

// delimitedLength returns the length of the quoted or bracketed text at the start of line, or 0 if
// it is not closed.
func delimitedLength(line string) int {
	depth, quote := 0, byte(0)
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case quote == '"' && c == '\\':
			i++
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
		case c == '#' && i > 0 && strings.IndexByte(" \n", line[i-1]) >= 0:
			for i+1 < len(line) && line[i+1] != '\n' {
				i++
			}
			continue
		case c == '"' || c == '\'':
			quote = c
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		}
		if depth == 0 && quote == 0 {
			if i+1 < len(line) && line[i] == '\'' && line[i+1] == '\'' {
				quote = '\'' // an escaped quote
				i++
				continue
			}
			return i + 1
		}
	}
	return 0
}
