package yamlfile

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// documentStart matches a leading "---", which a file with one document does not need.
var documentStart = regexp.MustCompile(`\A((?:[ \t]*(?:#.*)?\n)*)---[ \t]*\n`)

// Format returns src in the standard layout: two spaces per level, keys in the order of s, single
// spaces inside brackets, and aligned trailing comments. Values stay aligned if the author aligned
// any of them. Comments stay with their keys, and multi-line texts are only reindented. Format is
// idempotent. If there are findings, the result must not be used.
func Format(file string, src []byte, s *Schema) ([]byte, []Finding) {
	src = append(bytes.TrimRight(bytes.ReplaceAll(src, []byte("\r\n"), []byte("\n")), " \t\n"), '\n')
	src = documentStart.ReplaceAll(src, []byte("$1"))
	d, findings := Parse(file, src)
	if d == nil {
		return src, findings
	}
	l := layout{doc: d}
	if d.root.Kind != yaml.MappingNode || d.root.Style&yaml.FlowStyle != 0 {
		return src, []Finding{d.Finding("yaml.type", "", "write each KEY: VALUE on its own line", "the file must be a mapping of keys to values")}
	}
	out := renderRows(l.mapping(d.root, s, 0, -1, 0, len(d.lines)))
	if l.unsupported || !l.preserves(out) {
		return src, []Finding{d.Finding("yaml.layout", "", "write each KEY: VALUE and each list element on its own line", "the formatter does not support this layout; the file is unchanged")}
	}
	return out, nil
}

// layout converts nodes to output rows. Its line numbers count from 0.
type layout struct {
	doc         *Document
	unsupported bool // the source has a layout that cannot be formatted
}

// row is one line of the result.
type row struct {
	text    string
	comment string // the trailing comment, or ""
}

// entry is a formatted key of a mapping with its value.
type entry struct {
	comments []row // the lines above the key
	rows     []row
	rank     int // the sort order of the key
	// The following fields are set if the entry is on one line.
	key, value string
	gap        int // the spaces between key and value in the source
}

// mapping formats a block mapping in the source lines [from, to). outer is the column of its
// parent, or -1 for the root.
func (l *layout) mapping(n *yaml.Node, s *Schema, indent, outer, from, to int) []row {
	s = s.variantFor(n)
	entries := make([]entry, 0, len(n.Content)/2)
	var head []row
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		limit := to
		if i+2 < len(n.Content) {
			limit = n.Content[i+2].Line - 1
		}
		e := entry{comments: l.comments(from, key.Line-1, indent), rank: s.rank(key.Value)}
		if i == 0 && outer < 0 {
			head, e.comments = e.comments, nil // the file's header comment stays at the top
		}
		from = l.end(value, key.Line-1, n.Column-1, limit)
		l.entry(&e, key, value, s.valueSchema(key.Value), indent, n.Column-1, from)
		entries = append(entries, e)
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return cmp.Compare(a.rank, b.rank) })
	align(entries, indent)
	out := head
	for _, e := range entries {
		out = append(appendComments(out, e.comments), e.rows...)
	}
	return appendComments(out, l.comments(from, to, indent))
}

// appendComments appends comment rows, without a blank line at the start of out or after another
// blank line.
func appendComments(out, lead []row) []row {
	if len(lead) > 0 && lead[0].text == "" && (len(out) == 0 || out[len(out)-1].text == "") {
		lead = lead[1:]
	}
	return append(out, lead...)
}

// entry formats a key and its value, which ends before line to.
func (l *layout) entry(e *entry, key, value *yaml.Node, s *Schema, indent, column, to int) {
	name := l.doc.raw(key)
	line := key.Line - 1
	at, _ := offset(l.doc.lines[line], key.Column)
	rest, ok := strings.CutPrefix(l.doc.lines[line][min(len(l.doc.lines[line]), at+len(name)):], ":")
	if name == "" || !ok {
		l.unsupported = true
		return
	}
	blank := len(rest) - len(strings.TrimLeft(rest, " \t"))
	oneLine := value.Line == key.Line && to == line+1 && value.Style&(yaml.LiteralStyle|yaml.FoldedStyle) == 0
	switch {
	case value.Kind != yaml.ScalarNode && value.Style&yaml.FlowStyle == 0:
		e.rows = []row{{strings.Repeat(" ", indent) + name + ":", l.comment(rest)}}
		e.rows = append(e.rows, l.block(value, s, indent+2, column, line+1, to)...)
	case oneLine || value.ShortTag() == "!!null" && value.Value == "":
		raw := l.doc.raw(value)
		if e.key, e.value = name+":", l.flow(value, s); e.value != "" {
			e.gap = blank
		}
		e.rows = []row{{comment: l.comment(rest[min(len(rest), blank+len(raw)):])}}
	default:
		e.rows = l.multiline(strings.Repeat(" ", indent)+name+":"+strings.TrimRight(" "+rest[blank:], " "), value, indent, column, line+1, to)
	}
}

// block formats a mapping or list in block style.
func (l *layout) block(n *yaml.Node, s *Schema, indent, outer, from, to int) []row {
	if n.Kind == yaml.MappingNode {
		return l.mapping(n, s, indent, outer, from, to)
	}
	return l.list(n, s, indent, from, to)
}

func (l *layout) list(n *yaml.Node, s *Schema, indent, from, to int) []row {
	s = s.variantFor(n)
	var out []row
	for i, item := range n.Content {
		limit, line := to, item.Line-1
		if i+1 < len(n.Content) {
			limit = n.Content[i+1].Line - 1
		}
		dash := strings.Repeat(" ", indent) + "- "
		out = appendComments(out, l.comments(from, line, indent))
		if at, _ := offset(l.doc.lines[line], n.Column); !strings.HasPrefix(l.doc.lines[line][at:], "- ") {
			l.unsupported = true
			return nil
		}
		from = l.end(item, line, n.Column-1, limit)
		start, _ := offset(l.doc.lines[line], item.Column)
		rest := l.doc.lines[line][start:]
		var rows []row
		switch {
		case item.Kind != yaml.ScalarNode && item.Style&yaml.FlowStyle == 0:
			rows = l.block(item, s.itemSchema(), indent+2, n.Column-1, line, from)
		case from == line+1:
			rows = []row{{dash + l.flow(item, s.itemSchema()), l.comment(rest[min(len(rest), len(l.doc.raw(item))):])}}
		default:
			rows = l.multiline(dash+rest, item, indent, n.Column-1, line+1, from)
		}
		for len(rows) > 0 && strings.HasPrefix(strings.TrimSpace(rows[0].text), "#") { // sorting moved a commented key to the front; its comments go above the dash
			out = append(out, row{text: strings.Repeat(" ", indent) + strings.TrimSpace(rows[0].text)})
			if rows = rows[1:]; len(rows) > 0 && rows[0].text == "" {
				rows = rows[1:]
			}
		}
		if len(rows) == 0 || len(rows[0].text) < len(dash) {
			l.unsupported = true
			return nil
		}
		rows[0].text = dash + rows[0].text[len(dash):]
		out = append(out, rows...)
	}
	return appendComments(out, l.comments(from, to, indent))
}

// multiline reindents a value that spans several lines.
func (l *layout) multiline(first string, n *yaml.Node, indent, column, from, to int) []row {
	out := []row{{text: strings.TrimRight(first, " ")}}
	shift := indent - column
	if n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 && !regexp.MustCompile(`[|>][-+]?[0-9]`).MatchString(first) {
		shift = indent + 2 - l.doc.indent(from)
	}
	for _, line := range l.doc.lines[from:to] {
		inner := strings.TrimLeft(line, " ")
		width := len(line) - len(inner) + shift
		if inner == "" && width <= indent+2 {
			width = 0
		}
		out = append(out, row{text: strings.Repeat(" ", max(0, width)) + inner})
	}
	return out
}

// comments returns the comment lines in [from, to), and collapses consecutive blank lines.
func (l *layout) comments(from, to, indent int) []row {
	var out []row
	for _, line := range l.doc.lines[min(from, to):to] {
		line = strings.TrimSpace(line)
		switch {
		case line == "":
			if len(out) == 0 || out[len(out)-1].text != "" {
				out = append(out, row{})
			}
		case line[0] == '#':
			out = append(out, row{text: strings.Repeat(" ", indent) + line})
		default:
			l.unsupported = true
		}
	}
	return out
}

// comment returns the trailing comment in the text after a value.
func (l *layout) comment(rest string) string {
	rest = strings.TrimSpace(rest)
	l.unsupported = l.unsupported || rest != "" && rest[0] != '#'
	return rest
}

// align aligns the values of consecutive one-line entries if any of them had extra spaces in the
// source.
func align(entries []entry, indent int) {
	for i := 0; i < len(entries); {
		end, width, aligned := i, 0, false
		for end < len(entries) && entries[end].key != "" && (end == i || len(entries[end].comments) == 0) {
			width = max(width, utf8.RuneCountInString(entries[end].key))
			aligned = aligned || entries[end].gap > 1
			end++
		}
		for j := i; j < end; j++ {
			gap := 1
			if aligned {
				gap += width - utf8.RuneCountInString(entries[j].key)
			}
			entries[j].rows[0].text = strings.TrimRight(strings.Repeat(" ", indent)+entries[j].key+strings.Repeat(" ", gap)+entries[j].value, " ")
		}
		i = max(end, i+1)
	}
}

// renderRows joins rows, and aligns the trailing comments of consecutive rows unless they are long.
func renderRows(rows []row) []byte {
	const maxLine = 80
	var b strings.Builder
	for i := 0; i < len(rows); {
		end, width := i, 0
		for end < len(rows) && rows[end].comment != "" && utf8.RuneCountInString(rows[end].text) <= maxLine {
			width = max(width, utf8.RuneCountInString(rows[end].text))
			end++
		}
		for ; i < end; i++ {
			b.WriteString(rows[i].text + strings.Repeat(" ", width-utf8.RuneCountInString(rows[i].text)+2) + rows[i].comment + "\n")
		}
		if i < len(rows) {
			text := rows[i].text
			if rows[i].comment != "" {
				text += "  " + rows[i].comment
			}
			b.WriteString(text + "\n")
			i++
		}
	}
	return []byte(strings.Trim(b.String(), "\n") + "\n")
}
